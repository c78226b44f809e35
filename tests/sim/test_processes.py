#!/usr/bin/env python3
"""The simulator of whole processes, with small programs inside. Usage: test_processes.py TANDEM"""
import os
import pathlib
import re
import shutil
import signal
import socket
import sys
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import HUNG, UNAVAILABLE, UNSIMULATED, digest, obstacle
from tools.lib.process import Process, run
from tools.lib.waiting import until

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
PYTHON = [os.path.realpath(sys.executable), "-S", "-c"]
CHANCE = """
import os, socket, threading, time
order = []
def work(name):
    for _ in range(400):
        os.stat("/")
        order.append(name)
threads = [threading.Thread(target=work, args=name) for name in "abc"]
[thread.start() for thread in threads]
[thread.join() for thread in threads]
server = socket.create_server(("127.0.0.1", 0))
open("/sim/file", "w").close()
print("".join(order), os.urandom(8).hex(), open("/dev/urandom", "rb").read(8).hex(), sep="\\n")
print(hash("text"), id(order), os.getpid(), time.time_ns(), time.process_time(), os.stat("/sim/file"))
print(os.fstat(os.pipe()[0]), os.statvfs("/usr"), os.statvfs("/sim"), open("/proc/sys/kernel/random/uuid").read())
print(open("/proc/self/maps").read())
print(open("/proc/thread-self/stat").read(), server.getsockname(), os.cpu_count(), open("/proc/uptime").read())
"""
# Each line of output is what one power cut has left. The structure is the simulator's struct simk_fault.
POWER = """
import ctypes, os, struct, subprocess, sys
WRITER = '''
import os, signal, sys
os.chdir(sys.argv[2])
def put(name, letter, syncs):
    fd = os.open(name, os.O_WRONLY | os.O_CREAT)
    os.write(fd, letter * 8192)
    syncs and os.fsync(fd)
put("synced", b"n", True)
put("unsynced", b"o", True)
os.fsync(os.open(".", os.O_RDONLY))
put("unsynced", b"n", False)
put("unlisted", b"n", True)
print(flush=True)
signal.pause()
'''
for number in range(24):
    os.mkdir(home := f"/sim/{number}")
    writer = subprocess.Popen([sys.executable, "-S", "-c", WRITER, "--home", home], stdout=subprocess.PIPE)
    writer.stdout.readline()
    path = ctypes.create_string_buffer(home.encode())
    fault = ctypes.create_string_buffer(struct.pack("IP", 1, ctypes.addressof(path)), 512)
    assert ctypes.CDLL(None).prctl(0x54444D53, 1, fault, 0, 0) == 0
    pages = [open(f"{home}/{name}").read()[::4096] for name in ("synced", "unsynced")]
    print(writer.wait(), *pages, os.path.exists(f"{home}/unlisted"))
"""

# The sync of three changed pages fails. One of them is written again, and the next sync succeeds.
FAILED_SYNC = """
import ctypes, os, struct, subprocess, sys
WRITER = '''
import os, sys
fd = os.open("/sim/m/file", os.O_RDWR | os.O_CREAT)
os.write(fd, b"o" * 8192)
os.sync()
print(flush=True)
input()
os.pwrite(fd, b"n" * 12288, 0)
try:
    os.fsync(fd)
except OSError:
    os.pwrite(fd, b"n", 4096)
    os.fsync(fd)
print(os.pread(fd, 12288, 0)[::4096], flush=True)
'''
def begin(number, *kind_and_site):
    fields = struct.pack("IPII64sI", number, ctypes.addressof(path), *kind_and_site, b"", 1)
    fault = ctypes.create_string_buffer(fields, 512)
    assert ctypes.CDLL(None).prctl(0x54444D53, 1, fault, 0, 0) == 0
os.mkdir("/sim/m")
path = ctypes.create_string_buffer(b"/sim/m")
writer = subprocess.Popen([sys.executable, "-S", "-c", WRITER, "--home", "/sim/m"], stdin=-1, stdout=-1, text=True)
writer.stdout.readline()
begin(1, 1, 5)
print(writer.communicate("go")[0].strip())
begin(2, 0, 0)
print(open("/sim/m/file", "rb").read()[::4096])
"""
THREADS = """
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static void *rest(void *unused) { pause(); return unused; }
int main(int argc, char **argv) {
    pthread_t thread;
    for (int i = atoi(argv[1]); i > 0; i--)
        if (pthread_create(&thread, NULL, rest, NULL) != 0)
            return 1;
}
"""
# It overwrites one page more than 512 MiB of a file that is durable.
OVERWRITES = """
#include <fcntl.h>
#include <unistd.h>
int main(void) {
    const long size = (512L << 20) + 4096;
    const int fd = open("/sim/m/file", O_RDWR | O_CREAT, 0600);
    if (ftruncate(fd, size) != 0 || fsync(fd) != 0)
        return 1;
    for (long at = 0; at < size; at += 4096)
        if (pwrite(fd, "n", 1, at) != 1)
            return 2;
}
"""
# It gives the turn to another thread behind the scheduler's back.
OUT_OF_TURN = """
#include <sys/mman.h>
#include <unistd.h>
#include "testnet/virtual/kernel/state.h"
int main(void) {
    struct simk_state *state = mmap(0, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, SIMK_STATE_FD, 0);
    state->turn++;
    return getppid();
}
"""
# A test of a network begins so. It then says whether it is inside.
ENTERS = """
import os, sys
from tests.lib.simulator import enter_simulator
enter_simulator(sys.argv[1], "PYTHONPATH")
print("inside:", "TD_SIMULATED" in os.environ)
"""


def simulate(*words, flags=(), tandem=TANDEM, **options):
    return run(tandem, "sim", "run", *flags, "--", *words, **options)


class WithFolder(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())

    def compiled(self, source, *flags):
        run("cc", "-x", "c", "-o", self.dir / "program", *flags, "-", input=source)
        return self.dir / "program"


class Replay(WithFolder):
    def test_a_seed_decides_everything(self):
        one, again, other = (simulate(*PYTHON, CHANCE, flags=["--seed", seed]) for seed in (1, 1, 2))
        self.assertEqual((one.stdout, digest(one)), (again.stdout, digest(again)))
        self.assertNotEqual(digest(one), digest(other))
        for mine, theirs in zip(one.stdout.splitlines()[:3], other.stdout.splitlines()):
            self.assertNotEqual(mine, theirs)

    def test_the_digest_covers_what_is_written_and_diff_names_the_call(self):
        digests = []
        for name, content in ("a", "one"), ("b", "one"), ("c", "two"):
            (self.dir / "input").write_text(content)
            digests.append(digest(simulate("cat", self.dir / "input", flags=["--trace", self.dir / name])))
        self.assertEqual([digests[0] == other for other in digests[1:]], [True, False])
        self.assertIn("calls are equal", run(TANDEM, "sim", "diff", self.dir / "a", self.dir / "b").stdout)
        self.assertRegex(run(TANDEM, "sim", "diff", self.dir / "a", self.dir / "c", code=1).stdout, r"\n- .*cat")
        self.assertIn("no list", run(TANDEM, "sim", "diff", self.dir / "a", self.dir / "input", code=78).stderr)

    def test_time_is_virtual_in_children_too(self):
        done = simulate("sh", "-c", "date +%s; env -i timeout 3600 sleep 7200; echo $?; date +%s; exit 3", code=3)
        begin, status, end = map(int, done.stdout.split())
        self.assertEqual((end - begin, status), (3600, 124))

    def test_another_fingerprint_is_named(self):
        own = re.search(r"fingerprint (\S+)", simulate("true").stderr)[1]
        self.assertNotIn("may not replay", simulate("true", flags=["--fingerprint", own]).stderr)
        other = own[:5] + "xxxx" + own[9:]
        self.assertIn("a difference in the kernel", simulate("true", flags=["--fingerprint", other]).stderr)

    @unittest.skipUnless(shutil.which("gdb"), "no gdb here")
    def test_gdb_opens_at_the_printed_call(self):
        program = self.compiled("#include <unistd.h>\nvoid culprit(void) { syscall(999); }\n"
                                "int main(void) { culprit(); }", "-g")
        command = re.search(r"^  tandem (.*)", simulate(program, code=UNSIMULATED).stderr, re.M)[1]
        self.assertIn(" in culprit ", run(TANDEM, *command.split(), input="kill\nquit\n", code=None).stdout)


class Disk(WithFolder):
    def test_pages_of_a_failed_sync_are_written_only_if_they_change_again(self):
        self.assertEqual(simulate(*PYTHON, FAILED_SYNC).stdout.split(), ["b'nnn'", r"b'on\x00'"])

    def test_a_power_cut_loses_what_sendfile_has_not_synced(self):
        script = POWER.replace("os.write(fd, letter * 8192)", 'os.sendfile(fd, os.open(b"../" + letter, 0), 0, 8192)')
        done = simulate(*PYTHON, f"[open('/sim/' + letter, 'w').write(letter * 8192) for letter in 'no']\n{script}")
        self.assertLessEqual({"oo", "nn"}, {line.split()[2] for line in done.stdout.splitlines()})

    def test_a_power_cut_loses_only_what_is_not_synced(self):
        cuts = map(str.split, simulate(*PYTHON, POWER).stdout.splitlines())
        statuses, synced, unsynced, listed = map(set, zip(*cuts))
        self.assertEqual((statuses, synced, listed), ({"-9"}, {"nn"}, {"True", "False"}))
        self.assertLessEqual({"oo", "nn"}, unsynced)
        self.assertLessEqual(unsynced, {"oo", "on", "no", "nn"})

    def test_the_host_is_read_only_unless_it_is_copied(self):
        (self.dir / "file").write_text("old\n")
        script = f"echo new >{self.dir}/file && cat {self.dir}/file && echo kept >/sim/note"
        self.assertIn("Read-only file system", simulate("sh", "-c", script, code=2).stderr)
        simulate("sh", "-c", "echo new >/proc/1/cwd/file", code=2, cwd=self.dir)
        done = simulate("sh", "-c", script, flags=["--copy", self.dir, "--keep", self.dir / "disk"])
        self.assertEqual((done.stdout, (self.dir / "file").read_text()), ("new\n", "old\n"))
        self.assertEqual((self.dir / "disk/note").read_text(), "kept\n")

    def test_a_socket_among_the_hosts_files_is_out_of_reach(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as own:
            own.bind(path := str(self.dir / "socket"))
            for call in f"connect({path!r})", f"sendto(b'x', {path!r})", f"sendmsg([b'x'], [], 0, {path!r})":
                done = simulate(*PYTHON, f"import socket; socket.socket(1, 2).{call}", code=1)
                self.assertIn("FileNotFoundError", done.stderr)


class Refusals(WithFolder):
    def test_malformed_flags_name_their_range(self):
        for flag, value in (("--seed", "-1"), ("--limit", "0s"), ("--spin-limit", "x"), ("--cores", "65"),
                            ("--stall", "2m"), ("--stop-at", "soon"), ("--fingerprint", "1"), ("--env", "=1")):
            self.assertIn(f"{flag}: ", simulate("true", flags=[flag, value], code=64).stderr)
        for flag, value in ("--swarm", "0"), ("--modes", "old"), ("--faults", "x"), ("--for", "1s"), ("-j", "0"):
            self.assertIn(f"{flag}: ", run(TANDEM, "sim", "rollup", flag, value, code=64).stderr)
        self.assertIn("no such program", simulate("no-such-program", code=66).stderr)

    def test_geth_is_refused_before_anything_starts(self):
        done = run(TANDEM, "testnet", "run", "l1_views", "--virtual", "--l1", "geth", code=64)
        self.assertEqual(done.stdout, "")
        self.assertIn("cannot simulate geth", done.stderr)

    def test_a_static_interpreter_is_named(self):
        program = self.compiled("int main(void) { return 0; }", "-static")
        (script := self.dir / "script").write_text(f"#!{program}\n")
        script.chmod(0o755)
        for words in [script], ["sh", "-c", script]:
            self.assertIn(f"{script} has a static interpreter", simulate(*words, code=UNSIMULATED).stderr)

    def test_a_pseudo_terminal_is_named(self):
        self.assertIn("pseudo-terminal", simulate(*PYTHON, "import os; os.openpty()", code=UNSIMULATED).stderr)

    def test_a_set_uid_program_is_named(self):
        program = self.compiled("int main(void) { return 0; }")
        simulate(program)
        program.chmod(0o4755)
        for words in [program], ["sh", "-c", program]:
            self.assertIn(f"{program} is set-uid", simulate(*words, code=UNSIMULATED).stderr)

    def test_the_limit_of_threads_is_named(self):
        program = self.compiled(THREADS, "-pthread")
        simulate(program, 2000)
        self.assertIn("more than 2048 threads", simulate(program, 2100, code=UNSIMULATED).stderr)

    def test_the_limit_of_unsynced_pages_is_named(self):
        script = "mkdir /sim/m; exec $0 --home /sim/m"
        done = simulate("sh", "-c", script, self.compiled(OVERWRITES), code=UNSIMULATED)
        self.assertIn("more than 131072 pages are overwritten and not synced", done.stderr)

    def test_an_unknown_call_has_a_backtrace(self):
        program = self.compiled("#include <unistd.h>\nint main(void) { return syscall(999); }", "-rdynamic")
        self.assertRegex(simulate(program, code=UNSIMULATED).stderr, r"(?s)call 999 is not.*in `program`.*\(main\+")

    def test_a_static_programs_unknown_call_is_named(self):
        program = self.compiled("#include <unistd.h>\nint main(void) { return syscall(999); }", "-static")
        self.assertRegex(simulate(program, code=UNSIMULATED).stderr, r"(?s)call 999 is not.*in `program`.*\[0x4")

    def test_a_spinning_thread_has_a_backtrace(self):
        program = self.compiled("int main(void) { for (;;); }", "-rdynamic")
        done = simulate(program, flags=["--spin-limit", "1s"], code=HUNG)
        self.assertRegex(done.stderr, r"(?s)--spin-limit.*\(main\+")

    def test_a_hang_lists_what_waits(self):
        done = simulate(*PYTHON, "import os; os.read(os.pipe()[0], 1)", code=HUNG)
        self.assertRegex(done.stderr, r"(?s)every thread waits.*1 for a descriptor")
        self.assertRegex(simulate("sleep", "61", flags=["--limit", "1m"], code=HUNG).stderr, r"(?s)--limit.*`sleep 61`")

    def test_a_filter_of_system_calls_is_refused(self):
        program = self.compiled("#include <unistd.h>\nint main(void) { return syscall(157, 22, 2, 0); }")
        self.assertIn("filter of system calls", simulate(program, code=UNSIMULATED).stderr)

    def test_without_namespaces_it_says_so(self):
        """A process without a mapped user may make none."""
        done = run("unshare", "--user", TANDEM, "sim", "run", "--", "true", code=None)
        self.assertIn("namespaces" if done.returncode == UNAVAILABLE else "unshare failed", done.stderr)


class Invariants(WithFolder):
    def test_a_call_without_the_turn_ends_the_run(self):
        done = simulate(self.compiled(OUT_OF_TURN, "-I", ROOT), code=70)
        self.assertIn("assertion failed: simk->turn ==", done.stderr)


class Fallback(WithFolder):
    def setUp(self):
        super().setUp()
        skipped = run("unshare", "--user", "true", code=None)
        if skipped.returncode != 0:
            self.skipTest("no user namespaces here")
        self.confined = self.dir / "tandem"  # it may make no namespaces, as in a default Docker container
        self.confined.write_text(f'#!/bin/sh\n[ "$1" = sim ] && exec unshare --user {TANDEM} "$@"\n'
                                 f'exec {TANDEM} "$@"\n')
        self.confined.chmod(0o755)

    def test_apparmor_is_named_if_it_restricts_namespaces(self):
        script = ("mount -t tmpfs none /proc/sys/kernel; "
                  "echo $1 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns; exec $0 sim run -- true")
        for value in 0, 1:
            done = run("unshare", "-rm", "sh", "-ec", script, self.confined, value, code=UNAVAILABLE)
            self.assertEqual("AppArmor" in done.stderr, value == 1, done.stderr)

    def test_a_test_of_a_network_runs_in_real_time_and_says_so(self):
        inside, outside = (run(sys.executable, "-c", ENTERS, tandem, env={"PYTHONPATH": ROOT}).stdout
                           for tandem in (TANDEM, self.confined))
        self.assertIn("inside: True", inside)
        self.assertNotIn("in real time", inside)
        self.assertRegex(outside, r"(?s)^in real time, since this machine cannot simulate .*namespaces.*inside: False")


class Lifetime(WithFolder):
    def test_nothing_outlives_a_killed_run(self):
        program = self.compiled('#include <unistd.h>\nint main(void) { write(1, "up\\n", 3); for (;;) getppid(); }')

        def running():
            return run("pgrep", "-f", f"^{program}", code=None).stdout
        for how in signal.SIGINT, signal.SIGKILL:
            with Process(TANDEM, "sim", "run", "--", "sh", "-c", f"setsid {program} & wait") as simulation:
                simulation.until("the program runs", running)
                self.assertNotEqual(simulation.stop(how), 0)
            until("it has ended", lambda: not running())


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
