#!/usr/bin/env python3
"""Fail if the log on standard input has a skip that installing something would have avoided.

Only the reasons below are accepted, so a test that needs a new tool fails until `make deps-ci` installs it."""
import re
import sys

# As test programs and run_tests.py print them.
SKIP = re.compile(r"^(?:SKIP\b|skipped: ).*", re.M)
ACCEPTED = re.compile("|".join((
    # The public test vectors are not in the repository.
    r"\.(json|tar)\.xz\b", r"poseidon2_koalabear\.json", r"noise_25519_chachapoly\.json", r"kzg_powers_2p14\.bin",
    r"the ceremony's small file", r"no tdx/", r"wan_six_regions\.csv",
    # The case does not apply to Tandem, to this run or to this user.
    r"blob transaction \(type 3\)", r"calls precompile 0x", r"not asked for", r"not chosen", r"scenarios were named",
    r"under ASan", r"root may read everything", r"no small file system here",
    r"its L1 profile runs on another node", r"this geth takes blobs only",
)))


def avoidable(log: str) -> list[str]:
    """Returns the log's lines that report a skip without an accepted reason."""
    return [line for line in SKIP.findall(log) if not ACCEPTED.search(line)]


if __name__ == "__main__":
    found = avoidable(sys.stdin.buffer.read().decode(errors="replace"))
    for skip in found:
        print(f"failed: this test must run (see tools/skips.py): {skip}")
    sys.exit(1 if found else 0)
