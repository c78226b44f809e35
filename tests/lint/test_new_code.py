#!/usr/bin/env python3
"""tools/lint/new_code.py on a repository of its own: each tool bites, and only in new files.  `make lint-new` runs
this after it has installed the tools."""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.lib.counted import run_counted

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]

UNTYPED = "def twice(x):\n    return 2 * x\n"
UNUSED = "import os\n"


class NewCode(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (self.root / "tests").mkdir()
        (self.root / "old.py").write_text(UNUSED + UNTYPED)
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "release")
        self.git("tag", "release")

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words], cwd=self.root,
                       capture_output=True, check=True)

    def failures(self, files, *flags):
        for name, text in files.items():
            (self.root / name).write_text(text)
        done = subprocess.run([sys.executable, REPOSITORY / "tools/lint/new_code.py", "--root", self.root,
                               "--build", ".", "--since", "release", *flags],
                              capture_output=True, text=True, check=False)
        failed = [line.split()[1] for line in done.stdout.splitlines() if line.startswith("FAIL ")]
        self.assertEqual(done.returncode, int(bool(failed)), done.stdout + done.stderr)
        return failed

    def test_a_moved_file_is_exempt_and_tests_need_no_types(self):
        self.git("mv", "old.py", "moved.py")
        self.assertEqual(self.failures({"tests/new.py": UNTYPED}), [])

    def test_a_file_that_was_rewritten_and_then_moved_is_exempt(self):
        (self.root / "old.py").write_text("import json\n")
        self.git("commit", "-qam", "rewrite")
        self.git("mv", "old.py", "moved.py")
        self.assertEqual(self.failures({}), [])
        self.git("commit", "-qm", "move")
        self.assertEqual(self.failures({}), [])
        self.assertEqual(self.failures({"new.py": UNTYPED}), ["mypy"])

    def test_tests_are_linted(self):
        self.assertEqual(self.failures({"tests/new.py": UNUSED}), ["flake8"])

    def test_source_needs_types(self):
        self.assertEqual(self.failures({"new.py": UNTYPED}), ["mypy"])

    def test_c_is_linted(self):
        shutil.copy(REPOSITORY / ".clang-tidy", self.root)
        entry = {"directory": str(self.root), "file": "new.c", "command": "cc -c new.c"}
        self.assertEqual(self.failures({"compile_commands.json": json.dumps([entry]), "new.c": "int one;\n"}), [])
        self.assertEqual(self.failures({"new.c": "#define TWICE(x) 2 * x\n"}), ["clang-tidy"])
        self.assertEqual(self.failures({}, "--analyzer"), [])
        null = {"new.c": "int f(int *p) { return p ? 0 : *p; }\n"}
        self.assertEqual(self.failures(null, "--analyzer", "--tenth"), ["analyzer"])

    def test_shell_scripts_are_linted_whatever_their_name(self):
        self.assertEqual(self.failures({"new.sh": '#!/bin/sh\nls "$1"\n'}), [])
        self.assertEqual(self.failures({"run": "#!/usr/bin/env bash\nls $1\n"}), ["shellcheck"])

    def test_contracts_are_formatted(self):
        self.assertEqual(self.failures({"New.sol": "contract New {}\n"}), [])
        self.assertEqual(self.failures({"New.sol": "contract  New {  }\n"}), ["forge-fmt"])

    def test_typescript_is_linted_and_needs_types(self):
        project = json.dumps({"compilerOptions": {"lib": ["es5"]}})
        self.assertEqual(self.failures({"tsconfig.json": project, "new.ts": "export let x: any;\n"}), ["eslint"])
        self.assertEqual(self.failures({"new.ts": "export const same = (x) => x;\n"}), ["tsc"])

    def test_go_java_and_cargo_packages_are_linted(self):
        (self.root / "src").mkdir()
        good = {"Cargo.toml": "", "src/main.rs": "use absent::main;\n", "new.go": "package main\n",
                "New.java": "class New {}\n"}
        self.assertEqual(self.failures(good), [])
        self.assertEqual(self.failures({name: " " + text for name, text in good.items()}),
                         ["rustfmt", "gofmt", "checkstyle"])

    def test_scripts_are_linted(self):
        self.assertEqual(self.failures({"new.mjs": "console.log(1);\n"}), [])
        self.assertEqual(self.failures({"new.mjs": "console.log(nowhere);\n"}), ["eslint"])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
