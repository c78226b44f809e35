"""`make examples`: types the manual's examples, in a network namespace, where their ports are free.
Usage: python3 -m tests.manual [PART OF A CASE'S NAME…] TANDEM"""
import importlib
import sys

from tests.lib.counted import run_counted
from tools.lib.process import enter_namespaces, run

if __name__ == "__main__":
    enter_namespaces(sys.argv[-1] == "--inside")
    sys.argv.pop()
    run("ip", "link", "set", "lo", "up")
    sys.exit(run_counted(importlib.import_module("tests.manual.examples").__name__))
