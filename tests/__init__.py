"""Tests import `tests.lib`, so the checkout's root must be in PYTHONPATH. Meson and the Makefile put it there;
by hand, run `python3 -m tests.FOLDER.NAME` in the root."""
import os
import sys


def _report_reads(listing):
    """Tells tools/check which of the checkout's files this test imports or opens, and which folders it searches."""
    root, seen = os.path.dirname(os.path.dirname(os.path.realpath(__file__))) + "/", set()
    out = os.open(listing, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)

    def note(event, arguments):
        if event in ("open", "os.scandir", "exec"):
            path = getattr(arguments[0], "co_filename", arguments[0])
            if isinstance(path, (str, os.PathLike)) and (path := os.path.abspath(path)).startswith(root):
                if path not in seen:
                    seen.add(path)
                    os.write(out, os.fsencode(path.removeprefix(root) + "\n"))
    sys.addaudithook(note)
    for path in __file__, sys.argv[0]:
        note("open", [path])


if "CHECK_READS" in os.environ:
    _report_reads(os.environ["CHECK_READS"])
