#!/usr/bin/env python3
"""Count the lines of code in the audit's scope, without comments, blank lines and interfaces."""
import pathlib
import re

SOURCES = pathlib.Path(__file__).resolve().parents[1] / "settlement/contracts"
# What a deployment's funds depend on, if proofs are sound.
SCOPE = {
    "chain": ("chain/Chain", "chain/ChainExtension", "chain/ChainState", "chain/IChain", "chain/IPeers", "chain/Inbox",
              "chain/Load", "chain/Capacity", "chain/CommitLib", "chain/ProofLib", "chain/EraLib", "chain/BatchLib",
              "chain/Certificates", "chain/Chunks", "chain/Committees", "chain/FeeFloor", "chain/Verifiers",
              "legacy/Migration"),
    "governance": ("chain/Council", "chain/ICouncil", "chain/Scheduler", "chain/Timelock", "chain/VerifierHub",
                   "chain/MessageHub"),
    "registry": ("chain/Registry", "chain/IRegistry", "chain/Sets", "chain/EvidenceVerifier",
                 "chain/Penalties"),
    "rewards": ("chain/Rewards", "chain/IRewards"),
    "factory": ("chain/ChainFactory", "chain/ChainProxy", "chain/GenesisFiles"),
    "bridge": ("bridge/Bridge", "bridge/IBridge", "bridge/L2Bridge", "bridge/IL2Bridge", "bridge/L2Code",
               "bridge/L2Token", "bridge/TokenMetadata", "bridge/Transfer"),
}
# What needs a review of its own. Every source is in one of the two lists.
OUTSIDE = {
    "verifiers": ("Air", "Context", "Domain", "Header", "Opening", "Plonk", "Program", "ProofVerifier", "Query",
                  "Quintic", "Transcript", "Weights", "WrapVerifier", "chain/Poseidon2", "chain/Statement"),
    "TEE factor": ("chain/TeeFactor", "chain/TdxQuote"),
    "pinned": ("pinned/Advance", "pinned/Escrow", "pinned/EveryLayer", "pinned/Lockbox", "pinned/Mirror"),
    "pools and refunds": ("stake/Pool", "stake/Pools", "stake/Refunds"),
    "applications": ("bridge/Gateway", "bridge/TestReceiver", "bridge/TestToken"),
}


def code_lines(source: str) -> int:
    """Counts in Solidity as `forge fmt` lays it out, where an interface ends with a brace in the first column."""
    code = re.sub(r'("(?:\\.|[^"\\\n])*")|//.*|/\*(?s:.*?)\*/', lambda match: match[1] or "", source)
    code = re.sub(r"^interface [^{]*\{(?:\}|(?s:.*?)^\})", "", code, flags=re.MULTILINE)
    return sum(bool(line.strip()) for line in code.splitlines())


def lines_by_part() -> dict[str, int]:
    return {part: sum(code_lines((SOURCES / f"{name}.sol").read_text()) for name in names)
            for part, names in SCOPE.items()}


if __name__ == "__main__":
    parts = lines_by_part()
    for part, lines in (parts | {"total": sum(parts.values())}).items():
        print(f"{part:<11}{lines:>6,}")
