"""The progress of a campaign with real proofs."""
import json
import re
import time
from typing import Any

from tests.lib.network import PROVER, Network
from tools.lib.process import cpu_s


class Journal:
    """What a campaign has done so far, kept in its folder so that it goes on after an interruption."""

    def __init__(self, network: Network) -> None:
        self.network, self.path, self.noted = network, network.folder / "campaign.json", time.monotonic()
        self.facts: dict[str, Any] = {"seconds": 0.0, "cpu": {}}
        if self.path.exists():
            self.facts |= json.loads(self.path.read_text())

    def note(self, **facts: object) -> None:
        """These, the time spent, and the prover's CPU seconds by its process id."""
        now = time.monotonic()
        self.facts.update(facts, seconds=self.facts["seconds"] + now - self.noted)
        self.noted = now
        if self.network.is_running("services", PROVER):
            prover = self.network.pids("services")[PROVER]
            self.facts["cpu"][str(prover)] = cpu_s(prover)
        self.path.with_suffix(".new").write_text(json.dumps(self.facts))
        self.path.with_suffix(".new").replace(self.path)

    def effort(self) -> str:
        """Cells are those of segments; the CPU time includes their aggregation."""
        segments = re.findall(r"a segment of (\d+) cells, (\d+) used", (self.network.dir / "l1/prover.log").read_text())
        cells, used = (sum(map(int, column)) for column in zip(*segments))
        return (f"{len(segments)} segments, {cells / 1e6:,.0f} M cells, {100 - 100 * used / cells:.1f} % padding, "
                f"{sum(self.facts['cpu'].values()) / 60:.1f} core-minutes")

    def finish(self, height: int) -> str:
        """Waits until L1 has finalized that block; returns gas, effort and time for a campaign's last line."""
        state = self.network.wait_finalized(height, self.note)
        last = self.network.reached("finalized")
        print(f"L1 has finalized block {last}; its finalState() is the node's state commitment, {state}")
        gas = sum(int(self.network.l2.block(n)["gasUsed"], 16) for n in range(1, height + 1))
        minutes, seconds = divmod(round(self.facts["seconds"]), 60)
        return f"{gas:,} gas, {self.effort()}, {minutes} min {seconds} s"
