#!/usr/bin/env python3
"""`tandem prover check` on machines that fail it, and when it is stopped. A whole proof on the stand-in for the driver
takes minutes: `make gpu-emulated`. Usage: test_check.py TANDEM MACHINE, where the latter is the library of machine.c"""
import contextlib
import os
import pathlib
import signal
import sys
import unittest
from typing import Any

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import scratch
from tools.lib.process import Process, Result, run
from tools.lib.waiting import until

MACHINE, TANDEM = (pathlib.Path(sys.argv.pop()).resolve() for _ in range(2))
# The stand-in writes to all the memory that it gives out. A segment of five transfers fits the second size.
TINY, ROOMY = "--prover.device_memory=16MiB", "--prover.device_memory=512MiB"
SMALL = "--scale", "0.0001"


class Check(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = self.enterContext(scratch())
        self.report, self.temporary, self.libraries = (self.dir / name for name in ("report", "tmp", "lib"))
        for folder in (self.temporary, self.libraries):
            folder.mkdir()
        for name in ("libcuda.so.1", "libnvidia-ml.so.1"):
            (self.libraries / name).symlink_to(MACHINE)
        self.env = {"LD_LIBRARY_PATH": self.libraries, "TMPDIR": self.temporary, "HOME": self.dir}

    def words(self, *words: str) -> list[Any]:
        self.report.unlink(missing_ok=True)
        return [TANDEM, "prover", "check", *SMALL, "--out", self.report, *words]

    def check(self, *words: str, code: int, **env: Any) -> Result:
        done = run(*self.words("--json", *words), code=code, env=self.env | env)
        self.assertEqual(self.left(), [])
        self.assertEqual(done.stderr, self.report.read_text())
        return done

    def parts(self, *words: str, code: int, **env: Any) -> dict[str, Any]:
        return {part["part"]: part for part in self.check(*words, code=code, **env).json()["parts"]}

    def processes(self) -> dict[int, bytes]:
        """The command line of each that has this test's temporary folder in its environment."""
        found = {}
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"TMPDIR={self.temporary}\0".encode() in (process / "environ").read_bytes():
                    found[int(process.name)] = (process / "cmdline").read_bytes()
        return found

    def left(self) -> list[object]:
        return [*self.processes().values(), *self.temporary.iterdir()]

    def proving(self, *words: str, **env: Any) -> Process:
        """A check whose worker has opened the card, and will not end its proofs for minutes."""
        check: Process = self.enterContext(Process(*self.words("proof", *words, ROOMY), env=self.env | env,
                                                   start_new_session=True))
        check.until("the worker has the card", lambda: any(
            "proving on GPU" in log.read_text() for log in self.temporary.glob("*/worker.log")), 120)
        return check

    def refused(self, why: str, *words: str, **env: Any) -> None:
        parts = self.parts(*words, code=84, **env)
        self.assertRegex(parts.pop("card")["why"], why)
        self.assertEqual({part["result"] for part in parts.values()}, {"skipped"})

    def test_a_good_card_passes_and_no_report_is_replaced(self) -> None:
        parts = self.parts("self-check", "kernels", "--device", "1", TINY, code=0)
        self.assertEqual(parts["card"]["figures"]["name"].split(",")[0], "Stand-in 1")
        self.assertGreater(parts["self-check"]["figures"]["launches"], 0)
        self.assertIn("make gpu-kit", parts["kernels"]["why"])
        report = self.report.read_text()
        self.assertTrue(report.endswith("\n2 passed, 0 failed, 1 skipped\n"), report)
        run(TANDEM, "prover", "check", "--out", self.report, code=73, env=self.env)
        self.assertEqual(self.report.read_text(), report)

    def test_mistakes_are_refused_before_anything_runs(self) -> None:
        for words, said in ((["transfer"], "The parts are: card self-check"), (["--scale", "nan"], "--scale is"),
                            (["--scale", "1x"], "--scale is"), (["--limit", "0"], "--limit is")):
            self.assertIn(said, run(*self.words(*words), code=64, env=self.env).stderr)
            self.assertFalse(self.report.exists())

    def test_a_missing_or_old_card_is_named(self) -> None:
        self.refused("cuInit: CUDA error 100", TD_MACHINE_EMPTY=1)
        self.refused("GPU 7 cannot be used: .*invalid device ordinal", "--device", "7")
        self.refused("sm_60.* is too old", TD_MACHINE_OLD=1)

    def test_an_old_driver_is_named(self) -> None:
        """One that lacks a function, as the C library does."""
        maps = pathlib.Path("/proc/self/maps").read_text().split()
        (self.libraries / "libcuda.so.1").unlink()
        (self.libraries / "libcuda.so.1").symlink_to(next(path for path in maps if path.endswith("/libc.so.6")))
        self.refused("update the NVIDIA driver")

    def test_too_little_memory_is_named(self) -> None:
        self.refused("only 1 of .* MiB are free", TD_STANDIN_FREE=1 << 20)
        self.refused("too little memory: 256 MiB can be had, and a final proof needs", TD_STANDIN_FREE=512 << 20)

    def test_a_card_in_use_is_found_by_its_address(self) -> None:
        address = self.parts("card", "--device", "1", TINY, code=0)["card"]["figures"]["busId"]
        self.refused("GPU 1 is in use: .* 97 % busy", "--device", "1", TINY, TD_MACHINE_BUSY=address)
        self.parts("card", "--device", "0", TINY, code=0, TD_MACHINE_BUSY=address)

    def test_a_wrong_kernel_is_named(self) -> None:
        part = self.parts("self-check", TINY, code=1, TD_STANDIN_IDLE="td_fold")["self-check"]
        self.assertIn("td_fold", part["why"])

    def test_what_the_cpu_would_prove_gives_no_figure(self) -> None:
        names = "proof", "transfers", "latency", "profile"
        parts = self.parts(*names, "self-check", TINY, code=1)
        for name in names:
            self.assertRegex(parts[name]["why"], "the card did not do all the work: .*this proof needs", name)
            self.assertNotIn("figures", parts[name])
        self.assertEqual(parts["self-check"]["result"], "passed")

    def test_a_fault_in_a_proof_gives_no_figure(self) -> None:
        part = self.parts("transfers", ROOMY, code=1, TD_STANDIN_FAULT="td_expand_calls")["transfers"]
        self.assertRegex(part["why"], "the card did not do all the work: .*injected fault")

    def test_a_card_that_is_lost_ends_the_check(self) -> None:
        check = self.proving("self-check", TD_STANDIN_GONE=self.dir / "gone")
        (self.dir / "gone").touch()
        for pid, words in self.processes().items():
            if b"\0work\0" in words:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.assertEqual(check.wait(120), 84)
        self.assertRegex(check.text(), "(?s)proof FAILED.*the card is lost.*self-check is skipped")
        self.assertEqual(self.left(), [])

    def test_a_part_ends_at_its_limit(self) -> None:
        parts = self.parts("proof", "--limit", "8s", ROOMY, code=1)
        self.assertIn("did not end within 8 s", parts["proof"]["why"])

    def test_nothing_is_left_after_a_signal(self) -> None:
        for number, code in ((signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)):
            check = self.proving()
            os.killpg(check.pid, number)
            self.assertEqual(check.wait(120), code)
            until("all is removed", lambda: not self.left(), 60)
            self.assertIn("the check was stopped", self.report.read_text())


if __name__ == "__main__":
    with scratch() as empty:
        said = run(TANDEM, "prover", "check", "card", TINY, code=None, cwd=empty).stdout
    skip_unless("built without CUDA" not in said, "this build is without CUDA")
    sys.exit(run_counted(__name__))
