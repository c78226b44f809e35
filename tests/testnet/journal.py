"""The progress of a campaign with real proofs."""
import json
import time
from typing import Any

from tests.lib.network import Network


class Journal:
    """What a campaign has done so far, kept in its folder so that it goes on after an interruption."""

    def __init__(self, network: Network) -> None:
        self.network, self.path, self.noted = network, network.folder / "campaign.json", time.monotonic()
        self.facts: dict[str, Any] = {"seconds": 0.0, "segments": {}}
        if self.path.exists():
            self.facts = json.loads(self.path.read_text())

    def note(self, **facts: object) -> None:
        """These, the time spent, and the segments of the proof in hand, by its first batch."""
        now, proving = time.monotonic(), self.network.settling().get("proving")
        self.facts.update(facts, seconds=self.facts["seconds"] + now - self.noted)
        self.noted = now
        if proving and proving.get("segments", {}).get("total"):
            self.facts["segments"][str(proving["batches"][0])] = proving["segments"]["total"]
        self.path.with_suffix(".new").write_text(json.dumps(self.facts))
        self.path.with_suffix(".new").replace(self.path)

    def prove(self, height: int) -> str:
        """Waits until L1 has finalized that block; returns gas, segments and time for a campaign's last line."""
        state = self.network.wait_finalized(height, self.note)
        batches, last = self.network.settling()["finalized"], self.network.reached("finalized")
        print(f"L1 has finalized block {last}; its finalState() is the node's state commitment, {state}")
        gas = sum(int(self.network.l2.block(n)["gasUsed"], 16) for n in range(1, height + 1))
        segments = sum(count for first, count in self.facts["segments"].items() if int(first) < batches)
        minutes, seconds = divmod(round(self.facts["seconds"]), 60)
        return f"{gas:,} gas, {segments} segments, {minutes} min {seconds} s"
