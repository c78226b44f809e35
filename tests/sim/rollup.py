#!/usr/bin/env python3
"""`tandem sim rollup`, or a skip where the machine cannot simulate. Usage: rollup.py TANDEM [OPTION…]"""
import os
import pathlib
import sys

from tests.lib.counted import skip_unless
from tests.lib.simulator import obstacle
from tools.lib.process import environment

TANDEM, *OPTIONS = sys.argv[1:]

if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    os.execve(TANDEM, [TANDEM, "sim", "rollup", "--dir", pathlib.Path(TANDEM).with_name("rollup"), *OPTIONS],
              environment())
