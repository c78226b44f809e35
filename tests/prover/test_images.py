#!/usr/bin/env python3
"""Whoever builds these sources gets the programs that L1 knows by their keys: a copy in another folder, built by another
compiler where there is one, gives the same images.  Usage: test_images.py C_COMPILER IMAGE…"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT

COMPILER, *IMAGES = sys.argv[1:]
# What `meson setup` reads without the tests.
PARTS = ["base", "consensus", "executor", "p2p", "prover", "settlement", "storage", "testnet", "sim", "packaging",
         "common", "chain", "home", "l1", "node", "services", "cli", "tools", "meson.build", "meson_options.txt"]


class Images(unittest.TestCase):
    def run_quietly(self, *words, **options):
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False, **options)
        self.assertEqual(done.returncode, 0, done.stdout[-3000:])

    def test_another_folder_and_compiler_give_the_same(self):
        with tempfile.TemporaryDirectory(prefix="tandem images ") as folder:
            copy = pathlib.Path(folder).resolve() / "elsewhere"
            for part in PARTS:
                (copy / part).parent.mkdir(parents=True, exist_ok=True)
                (shutil.copytree if (ROOT / part).is_dir() else shutil.copy)(ROOT / part, copy / part)
            other = next((c for c in ("clang-22", "gcc") if not c.startswith(COMPILER) and shutil.which(c)), COMPILER)
            self.run_quietly("meson", "setup", "out", "-Dtests=disabled", "-Dcuda=disabled", "-Dbuildtype=debug",
                             "-Dguest=compiled", cwd=copy, env={**os.environ, "CC": other})
            names = [pathlib.Path(image).name for image in IMAGES]
            self.run_quietly("ninja", "-C", "out", "-j", str(os.cpu_count()), *names, cwd=copy)
            for image, name in zip(IMAGES, names):
                with self.subTest(name):
                    self.assertTrue(pathlib.Path(image).read_bytes() == (copy / "out" / name).read_bytes(),
                                    f"{name} built by {other} in {copy} is another program")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
