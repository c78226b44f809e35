"""Commands as a person sees them."""
import contextlib
import os
import re
import select
import termios

from tools.lib.process import COMMAND_S, STOP_S, Process
from tools.lib.waiting import scaled


def run_on_terminal(*words) -> str:
    """What it has written to a terminal of 80 columns, without lines that it has drawn over. It must succeed."""
    ours, theirs = os.openpty()
    termios.tcsetwinsize(theirs, (24, 80))
    written = b""
    with Process(*words, env={"NO_COLOR": ""}, stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        with open(ours, "rb", 0) as terminal, contextlib.suppress(OSError):  # EIO once the other end is closed
            while select.select([terminal], [], [], scaled(COMMAND_S))[0]:
                written += terminal.read(4096)
        text = re.sub(r"(?m)^.*\r\x1b\[J|\x1b\[\d*[mK]", "", written.decode().replace("\r\n", "\n"))
        assert process.wait(STOP_S) == 0, text
    return text
