#!/usr/bin/env python3
"""Programs that check what Linux does pass in the simulator, and replay. Usage: test_linux.py TANDEM"""
import pathlib
import shutil
import sys
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import digest, obstacle
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
PROGRAMS = ROOT / "tests/sim/linux"
TOOLS = """
cd "$TMPDIR"; mkdir -p tree/below; seq 50000 >tree/below/file; ln -s below/file tree/link
cp -a tree copy; mkdir unpacked; mkfifo pipe; tar -czf pipe tree & tar -C unpacked -xzf pipe
diff -r tree copy; diff -r tree unpacked/tree
cd tree; git init -q; git add .; git -c user.name=n -c user.email=e commit -qm one
git clone -q . ../clone; cmp link ../clone/link
"""
# As musl's threads do: one waits until it is requeued, and then unmaps its own stack and ends.
WITHOUT_GLIBC = """
#define _GNU_SOURCE
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
static int word, other, alive = 1;
static int work(void *stack) {
    syscall(SYS_futex, &word, FUTEX_WAIT, 0, 0);
    __asm__ volatile("syscall; mov $60, %%eax; xor %%edi, %%edi; syscall" : : "a"(SYS_munmap), "D"(stack), "S"(65536));
    __builtin_unreachable();
}
int main(void) {
    char *stack = mmap(0, 65536, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    clone(work, stack + 65536, CLONE_VM | CLONE_SIGHAND | CLONE_THREAD | CLONE_CHILD_CLEARTID, stack, 0, 0, &alive);
    usleep(10000);
    word = 1;
    syscall(SYS_futex, &word, FUTEX_REQUEUE, 0, 1, &other);
    syscall(SYS_futex, &other, FUTEX_WAKE, 1);
    syscall(SYS_futex, &alive, FUTEX_WAIT, 1, 0);
    return alive;
}
"""
CANCELS = """
#include <poll.h>
#include <pthread.h>
#include <unistd.h>
static int ends[2];
static void *rest(void *polls) { char letter; polls ? poll(0, 0, -1) : read(ends[0], &letter, 1); return 0; }
int main(void) {
    pthread_t thread;
    void *result = PTHREAD_CANCELED;
    for (long polls = pipe(ends); polls < 2 && result == PTHREAD_CANCELED; polls++) {
        pthread_create(&thread, 0, rest, (void *)polls);
        usleep(10000);
        pthread_cancel(thread);
        pthread_join(thread, &result);
    }
    return result != PTHREAD_CANCELED;
}
"""


class Linux(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())

    def check(self, *words):
        """The run outside shows that the program expects what Linux does."""
        for line in run(*words, env={"TMPDIR": self.dir}).stdout.splitlines():
            if line.startswith("SKIP"):
                print(f"{line} (outside the simulator)")
        one, again, other = (run(TANDEM, "sim", "run", "--seed", seed, "--", *words) for seed in (1, 1, 2))
        self.assertEqual((one.stdout, digest(one)), (again.stdout, digest(again)))
        return one.stdout, other.stdout

    def test_python(self):
        self.assertNotIn("SKIP", self.check(sys.executable, "-B", PROGRAMS / "calls.py")[0])

    @unittest.skipUnless(shutil.which("node"), "no Node.js here")
    def test_node(self):
        self.check("node", PROGRAMS / "calls.mjs")

    def test_tools(self):
        self.check("sh", "-ec", TOOLS)

    def test_a_waiting_thread_is_cancelled(self):
        run("cc", "-x", "c", "-pthread", "-o", self.dir / "program", "-", input=CANCELS)
        self.check(self.dir / "program")

    def test_static_programs(self):
        for flag in "-static", "-static-pie":
            run("cc", "-x", "c", flag, "-o", self.dir / "program", "-", input=WITHOUT_GLIBC)
            self.check(self.dir / "program")

    @unittest.skipUnless(shutil.which("go"), "no Go here")
    def test_go_with_and_without_the_c_library(self):
        for cgo in 0, 1:
            run("go", "build", "-o", self.dir / "program", PROGRAMS / "calls.go", env={"CGO_ENABLED": cgo})
            self.assertNotEqual(*self.check(self.dir / "program"))


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
