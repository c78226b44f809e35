#!/usr/bin/env python3
"""prover.mode, prover.devices and --device as a shell sees them, with the stand-in for NVIDIA's driver, which has
devices 0 and 1. A whole proof through it takes minutes: `make gpu-emulated`.
Usage: test_devices.py TANDEM HELLO_ELF STANDIN"""
import json
import pathlib
import signal
import subprocess
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import scratch
from tools.lib.process import Process, run
from tools.lib.waiting import scaled

STANDIN, HELLO_ELF, TANDEM = (pathlib.Path(sys.argv.pop()).resolve() for _ in range(3))
ENV = dict(LD_LIBRARY_PATH=str(STANDIN.parent), TD_STANDIN_FREE=str(512 << 20), TANDEM_PROVER_IN_FLIGHT="4")


class Devices(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(scratch())
        self.input = self.home / "input"
        self.input.write_bytes(b"hello, device")

    def tandem(self, *words, **env):
        return run(TANDEM, *words, "--home", self.home, code=None, env=ENV | env, timeout=200)

    def row(self, check, *flags, **env):
        row, = (r for r in json.loads(self.tandem("doctor", "--json", *flags, **env).stdout) if r["check"] == check)
        return row

    def doctor(self, *flags, **env):
        row = self.row("prover", *flags, **env)
        return row["good"], row["text"]

    def need_kernels(self):
        if "built without CUDA" in self.doctor()[1]:
            self.skipTest("this build is without CUDA")

    def test_a_missing_device_is_an_error_only_when_demanded(self):
        self.assertEqual(self.doctor("--prover.mode=cpu"), (True, "prover.mode is cpu; proofs are made on the CPU"))
        self.assertTrue(self.doctor("--prover.devices=7")[0])
        self.assertFalse(self.doctor("--prover.mode=cuda", "--prover.devices=0,7")[0])
        for flags, code, text in ((["--device", "7"], 84, "GPU 7 cannot be used"),
                                  (["--prover.mode=cuda", "--prover.devices=7"], 84, "GPU 7 cannot be used"),
                                  (["--device", "x"], 64, "--device is 0 .. 255")):
            done = self.tandem("prover", "run", self.input, "--elf", HELLO_ELF, *flags)
            self.assertEqual((done.returncode, done.stdout), (code, ""))
            self.assertIn(text, done.stderr)

    def test_the_doctor_warns_of_an_unused_card_and_of_too_few_proofs_at_once(self):
        self.need_kernels()
        self.assertNotIn("warning", self.row("prover"))
        row = self.row("prover", TD_STANDIN_FREE="1000")
        self.assertTrue(row["good"] and row["warning"])
        self.assertRegex(row["text"], "only 0 of .* unless a worker has it already, proofs are made on the CPU")
        row = self.row("prover", TD_STANDIN_GONE=self.home)
        self.assertRegex(row["text"], "injected fault; a card is present, but proofs are made on the CPU")
        self.assertTrue(self.row("GPU's host", "--prover.in_flight=1")["warning"])

    def test_a_worker_takes_more_of_a_large_card_unless_it_is_shared_or_limited(self):
        self.need_kernels()
        for flag, mib in (("--prover.devices=0", 416), ("--prover.devices=0,0", 52),
                          (f"--prover.device_memory={26 << 20}", 26)):
            with Process(TANDEM, "prover", "work", "--elf", HELLO_ELF, "--home", self.home, flag,
                         f"--prover.mem_limit={64 << 20}", env=ENV | {"TD_STANDIN_FREE": str(8 << 30)},
                         stdout=subprocess.PIPE) as work:
                self.assertRegex(work.stdout.readline(), f"proving on GPU 0: .*, {mib} MiB")

    def test_the_cpu_makes_what_the_device_cannot(self):
        self.need_kernels()
        self.assertEqual(self.doctor("--prover.mode=cuda"), (True, "GPU 0: Stand-in 0, sm_90, CUDA 13.1"))
        self.input.write_bytes(bytes(600))  # the smallest shapes fit even the smallest device
        done = self.tandem("prover", "run", self.input, "--elf", HELLO_ELF, "--prover.devices=7,1", "--out",
                           self.home / "proof")
        self.assertRegex(done.stderr, r"^proving on GPU 1: Stand-in 1.*\nGPU 1: this proof needs .* the CPU makes this proof")
        self.assertEqual(self.tandem("prover", "verify", self.home / "proof", "--elf", HELLO_ELF).returncode, 0)

    def test_a_worker_for_each_device_and_none_is_left_behind(self):
        self.need_kernels()
        for stop, code in ((signal.SIGTERM, 0), (signal.SIGKILL, -signal.SIGKILL)):
            work = self.enterContext(Process(TANDEM, "prover", "work", "--elf", HELLO_ELF, "--home", self.home,
                                             "--prover.devices=0,1,7", f"--prover.mem_limit={64 << 20}",
                                             env=ENV, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
            said = sorted(work.stdout.readline().split(":")[0] for _ in range(6))
            work.send_signal(stop)
            errors = work.communicate(timeout=scaled(60))[1]  # until the last child has closed its pipes
            self.assertEqual((work.returncode, errors), (code, ""))
            self.assertEqual(said[:3], ["proving on GPU 0", "proving on GPU 1", "proving on the CPU"])
            self.assertIn("waiting for a job", said[3])

    def after_a_fault(self, gone, news):
        """The CPU ends the job, and the fault is counted; returns how many workers can use a GPU then."""
        self.need_kernels()
        self.tandem("prover", "add", self.input, "--elf", HELLO_ELF)
        env = dict(ENV, TD_STANDIN_FREE=str(1 << 30), TD_STANDIN_FAULT="td_expand_calls", TD_STANDIN_GONE=self.home / "gone")
        work = self.enterContext(Process(
            "timeout", scaled(200), TANDEM, "prover", "work", "--elf", HELLO_ELF, "--home", self.home, "--name", "w",
            "--prover.mode=cuda", env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(work.stop)
        self.assertIn("proving on GPU 0", work.stdout.readline())
        if gone:
            (self.home / "gone").touch()
        for expected in ("injected fault; the CPU makes", "job 1 done", "a new process", news, "waiting for a job"):
            self.assertIn(expected, work.stdout.readline())
        gpu = json.loads(self.tandem("prover", "fleet", "status", "--json").stdout)["gpu"]
        self.assertEqual([gpu["proofs"], gpu["failures"], gpu["fallbacks"]], [0, 1, 1])
        self.assertEqual((gpu["memory_bytes"], gpu["workers"]["unusable"] > 0), (0 if gone else 768 << 20, gone))
        return gpu["workers"]["usable"]

    def test_a_new_process_gets_the_device_back(self):
        self.assertEqual(self.after_a_fault(False, "proving on GPU 0"), 4)

    def test_a_device_that_stays_away_is_reported_and_ends_nothing(self):
        self.assertEqual(self.after_a_fault(True, "proving on the CPU until GPU 0 is back"), 0)

    def test_a_device_that_fails_from_the_start_is_reported_and_tried_again(self):
        self.need_kernels()
        gone = self.home / "gone"
        gone.touch()
        work = self.enterContext(Process(
            "timeout", scaled(200), TANDEM, "prover", "work", "--elf", HELLO_ELF, "--home", self.home, "--name", "w",
            env=dict(ENV, TD_STANDIN_GONE=gone), stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(work.stop)

        def workers_after(*news):
            for expected in (*news, "waiting for a job"):
                self.assertIn(expected, work.stdout.readline())
            return json.loads(self.tandem("prover", "fleet", "status", "--json").stdout)["gpu"]["workers"]

        self.assertGreater(workers_after("proving on the CPU until GPU 0 is back")["unusable"], 0)
        self.assertRegex(self.tandem("prover", "fleet", "status").stdout, "GPU 0: cuInit: .*injected fault, UNUSABLE")
        gone.unlink()
        self.assertEqual(workers_after("a new process", "proving on GPU 0"), {"usable": 4, "unusable": 0})

    def need_plain_kernels(self):
        if not (TANDEM.parent / "prover/cuda/plain.fatbin").exists():
            self.skipTest("this build is without the plain kernels")

    def test_the_doctor_names_a_wrong_kernel(self):
        self.need_plain_kernels()
        good, text = self.doctor("--prover.mode=cuda", TD_STANDIN_IDLE="td_fold")
        self.assertTrue(good)
        self.assertIn("with the slower plain kernels: kernel td_fold differs from the CPU", text)

    def test_a_new_process_takes_the_plain_kernels_after_a_fault_in_the_check(self):
        self.need_plain_kernels()
        work = self.enterContext(Process(
            "timeout", scaled(200), TANDEM, "prover", "work", "--elf", HELLO_ELF, "--home", self.home,
            env=dict(ENV, TD_STANDIN_FAULT="td_scan"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(work.stop)
        for expected in ("kernel td_scan fails", "waiting for a job", "a new process", "with the slower plain kernels"):
            self.assertIn(expected, work.stdout.readline())

    def test_one_worker_that_fails_ends_all(self):
        done = self.tandem("prover", "work", "--elf", HELLO_ELF, "--prover.mode=cuda", "--prover.devices=0,7")
        self.assertEqual(done.returncode, 84, done.stderr)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
