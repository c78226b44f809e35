#!/usr/bin/env python3
"""tools/check on small tables: what fails a tier, what runs at once, and for how long a result stands."""
import os
import re
import signal
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tests.lint.miniature import MAIN_TREE, PASS, Miniature, row
from tools.check.table import Table
from tools.lib.process import is_alive, run
from tools.lib.waiting import until

DAEMON = "setsid sleep 600 & echo $! >build/pid.new; mv build/pid.new build/pid"
MAIN = '#include "value.h"\nint main(void) { return VALUE; }\n'


def skipping(reason, passed=0):
    return f"echo SKIP {reason}; echo {passed} passed, 0 failed, 1 skipped"


class Verdicts(Miniature):
    def test_each_kind_of_bad_row_fails_with_its_name_and_its_last_lines(self):
        bad = {"fails": "exit 3", "crashes": f"{PASS}; kill -SEGV $$", "silent": "true", "no-program": "no-such-tool",
               "lies": "echo 1 passed, 1 failed, 0 skipped", "empty": "echo 0 passed, 0 failed, 0 skipped",
               "no-tool": skipping("no nvcc", 1), "no-case": skipping("not asked for"), "early": f"false; {PASS}"}
        self.table(row("good"), *(row(name, run=f"seq 500; echo end of {name}; {text}") for name, text in bad.items()))
        self.assertEqual(self.check(code=1), {"good", *bad})
        self.assertEqual(set(re.findall(r"^failed: ([\w-]+):", self.said, re.M)), set(bad))
        self.assertEqual(set(re.findall(r"^    end of (.*)", self.said, re.M)), set(bad))
        self.assertRegex(self.said, rf"\n\d+ passed, {len(bad)} failed, 2 skipped\n$")

    def test_a_hang_fails_and_leaves_no_process(self):
        self.table(row("hangs", run=f"{DAEMON}; sleep 600", timeout=0.5, load=0.1))
        self.check(code=1)
        self.assertIn("failed: hangs: TIMEOUT", self.said)
        self.assertFalse(is_alive(int((self.root / "build/pid").read_text())))

    def test_only_make_test_may_lack_a_tool_and_only_one_that_it_does_not_install(self):
        self.table(*(row(name, tier="test", run=skipping(f"no {what}")) for name, what in (
            ("vectors", "eest_osaka.tar.xz"), ("gpu", "nvcc"), ("l1", "anvil"))))
        self.check("vectors", "gpu")
        self.assertIn("skipped: gpu: no nvcc", self.said)
        self.check("l1", code=1)
        self.assertEqual(self.check("vectors", "gpu", "--resume", code=1), {"gpu"})
        self.check("gpu", code=1, CHECK_ALL_TOOLS=1)
        self.check("vectors", CHECK_ALL_TOOLS=1)

    def test_a_failed_setup_fails_the_rows_that_need_it_and_runs_once(self):
        self.table('[setup.tool]\nrun = "echo no registry | tee -a build/tries; exit 77"',
                   '[setup.more]\nneeds = ["tool"]', row("a", needs=["tool"]), row("b", needs=["more"]), row("c"))
        self.check(code=1)
        self.assertRegex(self.said, r"no registry\nfailed: a: `set up tool` has failed\nfailed: b: `set up tool`")
        self.assertIn("1 passed, 2 failed", self.said)
        self.assertRegex(self.said, r"FAILED set up tool .*; see build/checks/setup/tool.log\n")
        self.assertEqual((self.root / "build/tries").read_text(), "no registry\n")

    def test_a_row_over_its_budget_is_named_and_passes_and_its_daemons_count(self):
        self.write({"burn.py": "import time\nwhile time.process_time() < 0.6: pass\nprint(flush=True)\n"
                               "time.sleep(600)"})
        self.table(row("cheap"), row("dear", cpu=0.5, run=f"setsid -f {sys.executable} burn.py | read; {PASS}"))
        self.check()
        self.assertEqual(re.findall(r"over budget: (\w+)", self.said), ["dear"])
        self.check("--table")
        self.assertRegex(self.said, r"dear +0 +[1-9].*\nsum of ci +1000 +[1-9]")

    def test_a_mistake_in_the_table_has_a_place_and_advice(self):
        for text, words in {
            row("a", teir="ci"): "[row.a]: `teir` is unknown; try tier", row("a", tier="CI!"): "try ci, release, test",
            row("a", cpu="5"): "must be a number", row("a", needs="b"): "must be a list", "[row.a]": "a budget",
            row("a", needs=["b"]): "the needs of a", row("a", run=""): "either", "[row.a\n": "line 1",
            '[setup.a]\nneeds = ["a"]': "need each other", "": "no row", row("a", build=["x"]): "the tree of a",
            row("a", short=["1"]): "give it `covers`",
        }.items():
            with self.subTest(text):
                self.table(text)
                self.check(code=64)
                self.assertIn(words, self.said)


class Scheduling(Miniature):
    def test_rows_that_wait_run_side_by_side_on_one_core(self):
        meet = f"touch build/at-{{}}; until [ $(ls build/at-* | wc -l) = 4 ]; do sleep 0.05; done; {PASS}"
        self.table(row("waits", run=meet, parts=["@a b c"], load=0.3), row("computes", run=meet, parts=["d"]))
        self.check("--jobs", 1)
        self.assertIn("4 passed", self.said)

    def test_a_lock_or_the_load_keeps_programs_apart(self):
        for keys in {"lock": "x", "load": 0.1}, {"load": 1.5}:
            self.table(row("a", run=f"mkdir held; sleep 0.2; rmdir held; {PASS}", parts=["1", "2"], **keys))
            self.assertEqual(self.check(), {"a"})

    def test_mock_proofs_turn_the_guest_check_on(self):
        self.table(row("a", run=f"echo check=$TANDEM_NODE_GUEST_CHECK.; {PASS}", proof="full"))
        for words, value in ([], "true"), (["--full"], ""):
            self.check(*words)
            self.assertIn(f"check={value}.", self.said)


class Resuming(Miniature):
    def test_only_what_has_failed_runs_again_and_only_a_release_trusts_results(self):
        self.table(row("good"), row("flaky", run=f"echo {{}} >>build/ran; {{}}; {PASS}",
                                    parts=["true", "test -e build/mended"]))
        self.check("--resume", code=1)
        self.write({"build/mended": "", "build/ran": ""})
        self.assertEqual(self.check("--resume"), {"flaky"})
        self.assertEqual((self.root / "build/ran").read_text(), "test -e build/mended\n")
        self.assertIn("3 passed, 0 failed", self.said)
        self.assertEqual(self.check(), {"good", "flaky"})
        self.write({"build/checks/good/record.json": '{"definition'})
        self.assertEqual(self.check("--resume"), {"good"})

    def test_a_stopped_run_ends_its_processes_and_resumes(self):
        self.table(row("quick"), row("slow", run=f"[ -e build/pid ] || {{ {DAEMON}; sleep 600; }}; {PASS}"))
        for how in signal.SIGTERM, signal.SIGKILL:
            run("rm", "-rf", self.root / "build")
            runner = self.start("--resume")
            runner.says("ok +quick")
            daemon = until("the daemon", lambda: int((self.root / "build/pid").read_text()), ignore=OSError)
            self.assertNotEqual(runner.stop(how), 0)
            self.assertEqual(self.check("--resume"), {"slow"})
            self.assertFalse(is_alive(daemon))

    def test_a_pass_stands_only_for_its_size_and_its_variables(self):
        self.table(row("a", run=f": {{}} $ARGS; {PASS}", parts=["100"], short=["10"], covers=["*"]), row("b"))
        self.check("--resume", ARGS="--no-proof")
        self.assertEqual(self.check("--resume"), {"a"})
        self.assertEqual(self.check("--resume", "--full"), {"a"})
        del os.environ["ARGS"]  # which was empty
        self.assertEqual(self.check("--resume"), set())
        self.assertEqual(self.check("--resume", TANDEM_STORAGE_FORM="log"), {"a", "b"})

    def test_a_script_of_the_setup_and_a_vector_are_inputs(self):
        self.table('[setup.tool]\nrun = "sh install.sh"', row("a", needs=["tool"]))
        for path, text in ("install.sh", ""), ("build/v/tdx/a", ""), ("install.sh", ":"), ("build/v/tdx/b", ""):
            self.write({path: text})
            self.assertEqual(self.check("--resume", VECTORS="build/v"), {"a"}, path)
        os.utime(self.root / "build/v/tdx/a", (1, 1))
        self.assertEqual(self.check("--resume", VECTORS="build/v"), set())
        self.write({"build/v/tdx/a": "other"})
        self.assertEqual(self.check("--resume", VECTORS="build/v"), {"a"})

    def test_an_edit_during_the_run_voids_its_result(self):
        self.write({"page.md": ""})
        self.table(row("a", run=f"echo more >>page.md; {PASS}"))
        self.check("--resume")
        self.assertEqual(self.check("--resume"), {"a"})

    def test_a_header_a_contract_and_a_page_each_void_exactly_their_rows(self):
        project = "project('mini', 'c')\nexecutable('unused', 'broken.c')\ntest('c', executable('c', 'main.c'%s))\n"
        self.write({"meson.build": project % "", "main.c": MAIN, "value.h": "#define VALUE 0\n", "broken.c": "?",
                    "contracts/A.sol": "", "docs/a.md": "", "other.md": "", "tests/helper.py": "",
                    "tests/__init__.py": (ROOT / "tests/__init__.py").read_text(),
                    "tests/pages.py": "import pathlib, tests.helper\n"
                                      "[page.read_text() for page in pathlib.Path('docs').glob('*.md')]"})
        self.table(MAIN_TREE, '[setup.solc]\ninputs = ["*.sol"]', row("c", meson="c"), row("forge", needs=["solc"]),
                   row("pages", run=f"{sys.executable} -Bm tests.pages", by_status=True))
        self.assertEqual(self.check("--resume"), {"c", "forge", "pages"})
        for path, text, rows in (
            ("value.h", "#define VALUE (0)\n", {"c"}), ("contracts/A.sol", "//", {"forge"}),
            ("contracts/New.sol", "", {"forge"}), ("docs/a.md", "A", {"pages"}), ("docs/new.md", "", {"pages"}),
            ("tests/helper.py", "#", {"pages"}), ("other.md", "B", set()),
            ("meson.build", project % ", c_args: '-DX'", {"c"}),
        ):
            self.write({path: text})
            self.assertEqual(self.check("--resume"), rows, path)
        (self.root / "contracts/A.sol").unlink()
        self.assertEqual(self.check("--resume", "--dry-run"), set())
        self.assertIn("due    forge: contracts/A.sol has changed\n1 of 3 rows", self.said)

    def test_campaigns_are_chosen_by_what_has_changed(self):
        self.write({"core/a.c": "", "disk/a.c": "", ".gitignore": "build\n"})
        self.table(row("swarm", covers=["core/*"]), row("cuts", covers=["disk/*"]), row("walk"))
        for words in ("init", "add .", "-c user.name=test -c user.email=test@localhost commit -m test"):
            run("git", *words.split(), cwd=self.root)
        self.write({"core/a.c": "int a;"})
        self.assertEqual(self.check("--changed-since", "HEAD"), {"swarm"})
        self.write({"disk/new.c": ""})
        self.assertEqual(self.check("--changed-since", "HEAD"), {"swarm", "cuts"})
        self.check("--changed-since", "0123abc", code=64)


class Audit(Miniature):
    def test_each_test_without_a_row_is_named(self):
        strays = {"tests/test_built.c": "", "tests/cases.c": "Test(a, b) {}", "tests/test_b.py": "",
                  "tests/walk.py": 'if __name__ == "__main__":', "tests/A.t.sol": "", "tests/fuzz/a/fuzz_b.c": "",
                  "tests/wallet.mjs": "", "tests/test_no_reason.py": ""}
        self.write(strays)
        self.write(dict.fromkeys(["tests/test_a.c", "tests/test_a.py", "tests/test_bench.py", "tests/x.py"], ""))
        self.write({"meson.build": "project('mini', 'c')\ntest('a', executable('a', 'tests/test_a.c'))\n"
                                   "test('lost', executable('b', 'tests/test_built.c'))\n"})
        self.table(MAIN_TREE, row("a", meson="a"), row("b", run="python3 -m tests.test_a", inputs=["gone/*"]),
                   '[unrun]\n"tests/test_bench.py" = "a benchmark"\n"tests/test_no_reason.py" = ""')
        self.check("--dry-run")
        self.check("--audit", code=1)
        self.assertEqual(set(re.findall(r"no row runs (\S+);", self.said)), set(strays))
        self.assertEqual(re.findall(r"Meson's test (\w+)", self.said), ["lost"])
        self.assertIn("no file matches `gone/*`", self.said)


class Targets(unittest.TestCase):
    def make(self, *words):
        return run("make", "-sC", ROOT, *words, env={"MAKEFLAGS": ""}).stdout

    def test_the_help_is_short(self):
        self.assertIn(len(re.findall(r"^  make ", self.make("help"), re.M)), range(10, 41))

    def test_each_row_is_a_target(self):
        names = Table(ROOT).names()
        self.assertEqual(set(re.findall(r"--full (\S+)", self.make("-n", *names))), names)
        self.assertLessEqual({"checked", "lint", "exit-walk", "gpu-emulated"}, names)

    def test_stale_keys_do_not_fail_the_check_that_comes_before_new_ones(self):
        for one in Table(ROOT).named(["checked"]):
            self.assertNotRegex(one.meson, r"--suite|\*|prover_circuit_keys", one.name)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
