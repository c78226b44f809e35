#!/usr/bin/env python3
"""The tools that decide whether a change is good: tools/check (counting) and tools/deps.sh.
Method: planted test reports, each with the tally it must give; then a miniature meson project with a
real Criterion program that passes, fails, crashes, hangs and skips, run end to end."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tests.lint.miniature import MAIN_TREE, Miniature, row
from tools.check.tally import tally_test

TOOLS = ROOT / "tools"


def criterion(planned, *lines, passing=0, failing=0, crashing=0):
    """What Criterion 2.4.1 logs at verbosity 1, in one suite."""
    return "\n".join([f"[====] Running {planned} tests from m:", *lines,
                      f"[====] Synthesis: Tested: {passing + failing} | Passing: {passing} | Failing:"
                      f" {failing} | Crashing: {crashing} ", ""])


NO_VECTORS = "[SKIP] rlp::vectors: no vectors in ../shared/vectors"
DISABLED = "[SKIP] rlp::later: Test is disabled"

# name: (is Criterion, meson's result, stdout, stderr, (passed, failed, skipped))
REPORTS = {
    "criterion_passes": (True, "OK", "", criterion(3, passing=3), (3, 0, 0)),
    "criterion_two_suites": (True, "OK", "", "[====] Running 2 tests from a:\n" + criterion(3, passing=5),
                             (5, 0, 0)),
    "criterion_program_in_two_builds": (True, "OK", "", criterion(3, passing=3) +
                                        criterion(3, passing=2, failing=1), (5, 1, 0)),
    "criterion_second_build_lost_a_case": (True, "OK", "", criterion(3, passing=3) +
                                           criterion(3, passing=2), (5, 1, 0)),
    "criterion_output_without_line_end": (True, "OK", "", "debug" + criterion(1, passing=1), (1, 0, 0)),
    "criterion_fails": (True, "FAIL", "", criterion(3, passing=1, failing=2, crashing=1), (1, 2, 0)),
    "criterion_skips_with_reason": (True, "OK", "", criterion(3, NO_VECTORS, passing=2), (2, 0, 1)),
    "criterion_disabled_without_reason": (True, "OK", "", criterion(3, DISABLED, passing=2), (2, 1, 0)),
    "criterion_dies_before_report": (True, "FAIL", "", "[====] Running 2 tests from m:\n", (0, 1, 0)),
    "criterion_exits_0_without_report": (True, "OK", "", "", (0, 1, 0)),
    "criterion_times_out": (True, "TIMEOUT", "", "", (0, 1, 0)),
    "criterion_fails_after_clean_report": (True, "FAIL", "", criterion(2, passing=2), (2, 1, 0)),
    "criterion_loses_a_case": (True, "OK", "", criterion(3, passing=2), (2, 1, 0)),
    "criterion_without_cases": (True, "OK", "", criterion(0), (0, 1, 0)),
    "criterion_lies_with_exit_0": (True, "OK", "", criterion(2, passing=1, failing=1), (1, 1, 0)),
    "plain_passes": (False, "OK", "all good\n", "", (1, 0, 0)),
    "plain_fails": (False, "FAIL", "", "", (0, 1, 0)),
    "plain_times_out": (False, "TIMEOUT", "", "", (0, 1, 0)),
    "plain_error": (False, "ERROR", "", "", (0, 1, 0)),
    "plain_interrupted": (False, "INTERRUPT", "", "", (0, 1, 0)),
    "plain_unexpected_pass": (False, "UNEXPECTEDPASS", "", "", (0, 1, 0)),
    "plain_skips_with_reason": (False, "SKIP", "SKIP no vectors\n", "", (0, 0, 1)),
    "plain_skips_without_reason": (False, "SKIP", "bye\n", "", (0, 1, 0)),
    "reporting_passes": (False, "OK", "x\n5 passed, 0 failed, 0 skipped\n", "", (5, 0, 0)),
    "reporting_fails": (False, "FAIL", "4 passed, 1 failed, 0 skipped\n", "", (4, 1, 0)),
    "reporting_last_line_counts": (False, "OK", "9 passed, 9 failed, 0 skipped\n"
                                   "2 passed, 0 failed, 0 skipped\n", "", (2, 0, 0)),
    "reporting_skips_with_reason": (False, "OK", "SKIP a: no spin\n1 passed, 0 failed, 1 skipped\n", "",
                                    (1, 0, 1)),
    "reporting_skips_without_reason": (False, "OK", "1 passed, 0 failed, 1 skipped\n", "", (1, 1, 0)),
    "reporting_nothing": (False, "OK", "0 passed, 0 failed, 0 skipped\n", "", (0, 1, 0)),
    "reporting_crashes_after_report": (False, "FAIL", "5 passed, 0 failed, 0 skipped\n", "", (5, 1, 0)),
}


class Tallies(unittest.TestCase):
    """One test per row of REPORTS, made below."""


def report_case(is_criterion, result, out, err, expected):
    def test(self):
        entry = {"name": "x", "result": result, "stdout": out, "stderr": err, "returncode": 0}
        tally = tally_test(entry, is_criterion)
        self.assertEqual((tally.passed, tally.failed, tally.skipped), expected)
        self.assertEqual(len(tally.reasons), expected[2])
        self.assertEqual(bool(tally.problems), expected[1] > 0)
    return test


for report_name, report in REPORTS.items():
    setattr(Tallies, f"test_{report_name}", report_case(*report))

CASES = {
    "good": "Test(m, a) { cr_assert(1); }\nTest(m, b) { cr_assert(1); }\n"
            'Test(m, c) { cr_skip_test("not chosen in %s", "here"); }\n',
    "bad": "Test(m, a) { cr_assert(1); }\nTest(m, b) { cr_assert(0); }\n"
           "Test(m, c) { abort(); }\nTest(m, d, .timeout = 1) { for (;;) { } }\n",
    "noisy": 'Test(a, wrong) { cr_assert(0, "seven is not eight"); }\n'
             '#include <stdio.h>\nTest(a, crashes) { fputs("last words\\n", stderr); abort(); }\n'
             'Test(x, other) { cr_skip_test("not asked for"); }\n' + "".join(
                 f'Test(y, s{i}) {{ cr_skip_test("not chosen"); }}\nTest(z, p{i}) {{ cr_assert(1); }}\n'
                 for i in range(100)),
    "dead": "__attribute__((constructor)) static void die(void) { abort(); }\nTest(m, a) { cr_assert(1); }\n",
}
PROJECT = "project('mini', 'c')\ncriterion = dependency('criterion')\n"


class EndToEnd(Miniature):
    """The runner on a meson project of its own."""

    def run_project(self, meson_build, selection="*"):
        self.write({"meson.build": meson_build})
        self.table(MAIN_TREE, row("all", meson=selection, load=0.5))
        self.check("all", code=None)
        return self.status, self.said

    def criterion_project(self, *names):
        text = PROJECT
        for name in names:
            (self.root / f"{name}.c").write_text("#include <criterion/criterion.h>\n#include <stdlib.h>\n"
                                                 + CASES[name])
            text += f"test('{name}', executable('{name}', '{name}.c', dependencies: criterion), timeout: 300)\n"
        return text

    def test_good_program_counts_cases_and_prints_the_reason(self):
        status, out = self.run_project(self.criterion_project("good"))
        self.assertEqual(out.splitlines()[-1], "2 passed, 0 failed, 1 skipped")
        self.assertIn("skipped: good m::c: not chosen in here", out)
        self.assertEqual(status, 0)

    def test_failing_crashing_and_dead_programs_fail(self):
        status, out = self.run_project(self.criterion_project("good", "bad", "dead"))
        self.assertEqual(out.splitlines()[-1], "3 passed, 4 failed, 1 skipped")
        self.assertEqual(status, 1)

    def test_the_end_of_the_output_says_which_case_failed_and_why(self):
        _, out = self.run_project(self.criterion_project("noisy"))
        end = "\n".join(out.splitlines()[-13:])
        self.assertRegex(end, r"failed: all: noisy: 2 of 102 cases failed: a::\w+, a::\w+")
        for words in ("a::wrong", "noisy.c:3", "seven is not eight", "a::crashes", "last words"):
            self.assertIn(words, end)

    def test_cases_skipped_for_one_reason_take_one_line(self):
        _, out = self.run_project(self.criterion_project("noisy"))
        lines = [line for line in out.splitlines() if line.startswith("skipped: ")]
        self.assertEqual(len(lines), 2)
        self.assertRegex(out, r"skipped: noisy y::s\d+: not chosen \(and 99 more cases\)")
        self.assertIn("skipped: noisy x::other: not asked for", lines)
        self.assertEqual(out.splitlines()[-1], "100 passed, 2 failed, 101 skipped")
        self.assertEqual(len((self.root / "build/checks/skipped.txt").read_text().splitlines()), 101)

    def test_program_behind_a_wrapper_is_counted(self):
        project = self.criterion_project("good", "dead").replace(
            "test('good', ", "test('good', find_program('env'), args: ").replace(
            "test('dead', ", "test('dead', find_program('env'), args: ")
        status, out = self.run_project(project)
        self.assertEqual(out.splitlines()[-1], "2 passed, 1 failed, 1 skipped")
        self.assertIn("dead: FAIL: died before Criterion's synthesis line", out)
        self.assertEqual(status, 1)

    def test_no_test_at_all_fails(self):
        status, out = self.run_project("project('mini', 'c')\n")
        self.assertEqual(out.splitlines()[-1], "0 passed, 1 failed, 0 skipped")
        self.assertEqual(status, 1)

    def test_everything_skipped_fails(self):
        status, out = self.run_project(
            "project('mini', 'c')\ntest('s', find_program('sh'), args: ['-c', 'echo SKIP not chosen; exit 77'])\n")
        self.assertEqual(out.splitlines()[-1], "0 passed, 1 failed, 1 skipped")
        self.assertEqual(status, 1)

    def test_hanging_program_fails(self):
        status, out = self.run_project(
            "project('mini', 'c')\ntest('s', find_program('sleep'), args: '60', timeout: 1)\n")
        self.assertEqual(out.splitlines()[-1], "0 passed, 1 failed, 0 skipped")
        self.assertEqual(status, 1)

    def test_suites_select(self):
        project = ("project('mini', 'c')\ntest('a', find_program('true'), suite: 'a')\n"
                   "test('b', find_program('false'), suite: 'b')\n")
        status, out = self.run_project(project, "--suite a")
        self.assertEqual((status, out.splitlines()[-1]), (0, "1 passed, 0 failed, 0 skipped"))

    def test_broken_build_fails(self):
        (self.root / "x.c").write_text("int main(void) { return nothing; }\n")
        status, out = self.run_project("project('mini', 'c')\ntest('x', executable('x', 'x.c'))\n")
        self.assertEqual(out.splitlines()[-1], "0 passed, 1 failed, 0 skipped")
        self.assertEqual(status, 1)


class WholeCheck(unittest.TestCase):
    """.ci/run with stand-ins for the programs that it calls."""

    def run_with(self, failing, dying="none", slow="none"):
        root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, root)
        shutil.copytree(ROOT / ".ci", root / ".ci")
        for name in ("make", "meson", "ninja"):
            (root / name).write_text(f"""#!/bin/sh
                seq 500
                [ "$1" = {slow} ] && sleep 2
                [ "$1" = {failing} ] && printf 'the cause\\n1 passed, 1 failed, 0 skipped\\n' && exit 1
                echo 2 passed, 0 failed, 0 skipped
                [ "$1" != {dying} ]""")
            (root / name).chmod(0o755)
        done = subprocess.run([str(root / ".ci/run")], env={"PATH": f"{root}:/usr/bin:/bin"},
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()

    def test_an_early_failure_is_told_again_at_the_end(self):
        status, lines = self.run_with(failing="test")
        self.assertEqual((status, lines[-1]), (1, "3 passed, 1 failed, 0 skipped"))
        self.assertIn("test| the cause", lines[-15:])

    def test_a_late_failure_counts(self):
        status, lines = self.run_with(failing="ci-rows")
        self.assertEqual((status, lines[-1]), (1, "3 passed, 1 failed, 0 skipped"))
        self.assertIn("ci-rows| the cause", lines[-15:])

    def test_a_bad_status_after_a_clean_report_counts(self):
        for stage in ("test", "ci-rows"):
            status, lines = self.run_with(failing="none", dying=stage)
            self.assertEqual((status, lines[-1]), (1, "4 passed, 1 failed, 0 skipped"), stage)

    def test_every_stage_has_its_time_at_the_end(self):
        status, lines = self.run_with(failing="none", slow="test")
        self.assertEqual((status, lines[-1]), (0, "4 passed, 0 failed, 0 skipped"))
        self.assertRegex(lines[-2], r"^tools \d+ s, test [1-9]\d* s, ci-rows \d+ s; \d+ s in all$")


class OwnPath(unittest.TestCase):
    """A PATH of one folder, `bin`, with the machine's programs in REAL and the test's scripts."""
    REAL = ()

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.bin = self.root / "bin"
        self.bin.mkdir()
        for name in self.REAL:
            (self.bin / name).symlink_to(shutil.which(name))

    def script(self, name, text):
        (self.bin / name).write_text(f"#!{shutil.which('bash')}\n{text}\n")
        (self.bin / name).chmod(0o755)


class Configure(OwnPath):
    REAL = ("bash", "grep", "rm", "cat")

    def calls_of_meson(self, command):
        """In a folder that is set up with the same options, and compiles with this command."""
        (folder := self.root / "build").mkdir()
        (folder / "build.ninja").touch()
        (folder / ".make-options").write_text("-Dtests=enabled\n")
        (folder / "compile_commands.json").write_text(f'[{{"command": "{command}"}}]')
        self.script("meson", 'echo "meson $1 $3"')
        done = subprocess.run([TOOLS / "configure.sh", folder, "-Dtests=enabled"], env={"PATH": str(self.bin)},
                              capture_output=True, text=True, check=True)
        return [line for line in done.stdout.splitlines() if line.startswith("meson")]

    def test_a_folder_of_an_older_compiler_is_set_up_anew(self):
        self.assertEqual(self.calls_of_meson("cc -std=c17"), ["meson setup -Dtests=enabled"])

    def test_a_current_folder_stays(self):
        self.assertEqual(self.calls_of_meson("cc --std=c23"), [])


class Toolchain(OwnPath):
    """A copy of tools/toolchain.sh, on a PATH whose programs print the versions that the test gives them."""
    NEW = {"gcc": "16.1.0", "python3": "Python 3.15.0", "node": "v26.0.0"}
    REAL = ("bash", "grep", "head", "sort", "uname", "sed", "mkdir", "rm", "ln", "chmod")

    def setUp(self):
        super().setUp()
        (self.root / "tools").mkdir()
        shutil.copy(TOOLS / "toolchain.sh", self.root / "tools")

    def check(self, **versions):
        for name, version in (self.NEW | versions).items():
            self.script(name, f"echo {version}")
        return subprocess.run([self.root / "tools/toolchain.sh"], env={"PATH": str(self.bin)},
                              capture_output=True, text=True, check=False)

    def test_new_tools_need_nothing(self):
        done = self.check(gcc="17.0.1")
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))

    def test_each_old_tool_is_named(self):
        for name, version in {"gcc": "9.4.0", "python3": "Python 3.9.2", "node": "v18.19.0"}.items():
            done = self.check(**{name: version})
            self.assertEqual(done.returncode, 69)
            self.assertRegex(done.stdout, rf"\Atoolchain: Tandem needs {name} .*\n\Z")
            self.assertIn("install micromamba", done.stderr)

    def test_only_the_old_tool_is_fetched_and_only_once(self):
        self.script("micromamba", f'echo "${{@: -1}}" >>{self.root}/calls; mkdir -p "$5/bin"\n'
                                  'printf "#!/bin/sh\\necho v26.1.0" >"$5/bin/node"; chmod +x "$5/bin/node"')
        for _ in range(2):
            self.assertEqual(self.check(node="v18.19.0").returncode, 0)
        self.assertEqual((self.root / "calls").read_text(), "nodejs=26\n")


class Deps(OwnPath):
    """tools/deps.sh on a PATH that holds only what the test puts there."""
    REAL = ("bash", "tr", "grep", "mktemp", "rm", "env", "cat")

    def deps(self, *arguments):
        return subprocess.run([shutil.which("bash"), str(TOOLS / "deps.sh"), *arguments],
                              env={"PATH": str(self.bin)}, capture_output=True, text=True, check=False)

    def test_without_apt_get_three_lines_say_what_to_do(self):
        done = self.deps("lint")
        self.assertEqual(done.returncode, 69)
        self.assertEqual(len(done.stderr.splitlines()), 3, done.stderr)
        self.assertIn("codespell", done.stderr.splitlines()[-1])

    def test_without_root_and_sudo_it_says_so(self):
        self.script("apt-get", "exit 0")
        self.script("id", "echo 1000")
        done = self.deps("lint")
        self.assertEqual(done.returncode, 69)
        self.assertIn("sudo", done.stderr)

    def test_user_goes_through_sudo(self):
        self.script("id", "echo 1000")
        self.script("apt-get", "exit 1")
        self.script("sudo", f'echo "$@" >>{self.bin}/calls; exit 1')
        self.assertEqual(self.deps("lint").returncode, 69)
        self.assertIn("apt-get update", (self.bin / "calls").read_text())

    def test_installs_only_what_is_missing(self):
        for name in ("python3", "git", "clang-format"):
            self.script(name, "exit 0")
        self.script("id", "echo 0")
        self.script("apt-get", f'echo "$@" >>{self.bin}/calls; printf "#!{self.bin}/bash\\n" '
                               f'>{self.bin}/codespell; chmod +x {self.bin}/codespell')
        (self.bin / "chmod").symlink_to(shutil.which("chmod"))
        done = self.deps("lint")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual((self.bin / "calls").read_text(), "install -y --no-install-recommends codespell\n")
        self.assertIn("missing: codespell\n", done.stdout)

    def test_refreshes_lists_when_the_first_try_fails(self):
        for name in ("python3", "git", "clang-format"):
            self.script(name, "exit 0")
        self.script("id", "echo 0")
        self.script("apt-get", f'echo "$1" >>{self.bin}/calls\n[ "$1" = update ] && exit 0\n'
                               f'[ "$(grep -c install {self.bin}/calls)" = 2 ] || exit 100\n'
                               f'printf "#!{self.bin}/bash\\n" >{self.bin}/codespell; chmod +x {self.bin}/codespell')
        (self.bin / "chmod").symlink_to(shutil.which("chmod"))
        self.assertEqual(self.deps("lint").returncode, 0)
        self.assertEqual((self.bin / "calls").read_text(), "install\nupdate\ninstall\n")

    def test_nothing_missing_touches_nothing(self):
        for name in ("python3", "git", "clang-format", "codespell"):
            self.script(name, "exit 0")
        done = self.deps("lint")
        self.assertEqual((done.returncode, done.stdout), (0, "deps: everything is here\n"))

    def test_a_local_network_needs_no_test_tools(self):
        missing = self.deps("run").stdout.split()
        self.assertIn("meson", missing)
        self.assertFalse({"postgresql", "spin", "libcriterion-dev", "clang-format", "codespell"} & set(missing))

    def test_make_test_needs_no_pip_linter_or_solver(self):
        missing = self.deps().stdout.split()
        self.assertIn("libcriterion-dev", missing)
        self.assertFalse({"python3-venv", "spin", "coq", "clang-format", "codespell"} & set(missing))

    def test_unknown_set_is_a_usage_error(self):
        self.assertEqual(self.deps("everything").returncode, 64)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
