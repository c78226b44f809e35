"""Which reasons a test may give for a skip. Any other is a failure, so a test that needs a new tool fails until its row
installs that."""
import re

# The public test vectors are not in the repository.
NO_VECTORS = "|".join((
    r"\.(json|tar)\.xz\b", r"poseidon2_koalabear\.json", r"noise_25519_chachapoly\.json", r"kzg_powers_2p14\.bin",
    r"the ceremony's small file", r"no tdx/", r"wan_six_regions\.csv",
))
# The case does not apply to Tandem, to this run or to this user.
NOT_APPLICABLE = "|".join((
    r"blob transaction \(type 3\)", r"calls precompile 0x", r"not asked for", r"not chosen", r"scenarios were named",
    r"under ASan", r"root may read everything", r"no small file system here", r"this geth takes blobs only",
    r"its L1 profile runs on another node", r"this run makes no proof", r"this machine cannot simulate",
))
# `make test` does not install these.
OPTIONAL_TOOLS = r"(?i:\b(nvcc|cuda|qemu|chromium|geth|rustc?|clang|nginx|fish|zsh|systemd|cast|ethers|mkdocs|gdb)\b)"


def avoidable(reasons: list[str], has_all_tools: bool) -> list[str]:
    """Returns those that are not accepted. Each is "NAME: REASON"."""
    accepted = f"{NO_VECTORS}|{NOT_APPLICABLE}" + ("" if has_all_tools else f"|{OPTIONAL_TOOLS}")
    return [reason for reason in reasons if not re.search(accepted, reason.partition(": ")[2])]


def excuses_all(reasons: list[str]) -> bool:
    """Returns whether a program with these accepted skips may pass without having run any test."""
    excuses = f"{NO_VECTORS}|{OPTIONAL_TOOLS}|this machine cannot simulate"
    return any(re.search(excuses, reason.partition(": ")[2]) for reason in reasons)
