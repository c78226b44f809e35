"""A copy of the contracts with switches, for tests that change one place at a time.

The compiler is slow, so the copy is compiled once. A switch asks whether something small is below a large number of
its own, which is always so. Replacing that number by 0 in the compiled code turns the switch."""
import contextlib
import re
import shutil

from tests.lib.paths import FORGE, ROOT
from tools.lib.process import run


class Copy:
    def __init__(self, folder, tests):
        """It has the sources, these tests with what they import, and at first what forge has compiled already."""
        self.folder, self.artifacts = folder, folder / "build/forge/out"
        if not folder.exists() and (ROOT / "build/forge").exists():
            for name in ("out", "cache"):
                shutil.copytree(ROOT / "build/forge" / name, folder / "build/forge" / name)
        for name in ("settlement", "tests", "node_modules"):
            shutil.rmtree(folder / name, ignore_errors=True)
        for name in ("settlement/contracts", "settlement/released", "node_modules/@openzeppelin"):
            shutil.copytree(ROOT / name, folder / name)
        for path in tests:
            self._copy_with_imports(path)
        shutil.copy(ROOT / "foundry.toml", folder)
        (folder / "tools").unlink(missing_ok=True)
        (folder / "tools").symlink_to(ROOT / "tools")
        self._restore()  # after an interruption

    def _copy_with_imports(self, path):
        target = self.folder / path.relative_to(ROOT)
        if not target.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, target)
            for name in re.findall(r'from "(\.[^"]*)";', path.read_text()):
                self._copy_with_imports((path.parent / name).resolve())

    def _restore(self):
        for original in self.artifacts.rglob("*.original"):
            original.replace(original.with_suffix(".json"))

    def build(self):
        run(FORGE, "build", "--quiet", cwd=self.folder, timeout=None)

    def failing(self, *selection, env=None):
        """The names of the tests that fail. A run that gives no results is an error, and no failing test."""
        done = run(FORGE, "test", "--json", *selection, env=env or {}, cwd=self.folder, code=None, timeout=None)
        results = [item for suite in done.json().values() for item in suite["test_results"].items()]
        assert results, f"no test matches {selection}"
        return sorted(name for name, result in results if result["status"] != "Success")

    @contextlib.contextmanager
    def turned(self, number):
        """forge reads the compiled code from the artifacts, and does not notice that they have changed."""
        paths = [path for path in self.artifacts.rglob("*.json") if number in path.read_text()]
        assert paths, f"no compiled code has {number}"
        for path in paths:
            original = path.rename(path.with_suffix(".original"))
            path.write_text(original.read_text().replace(number, "0" * 64))
        try:
            yield
        finally:
            self._restore()
