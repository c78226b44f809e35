#!/usr/bin/env python3
"""The npm package on an L1 with Glamsterdam's prices: its gas limits hold, and the costs that it shows are true.
Proofs are the mock prover's."""
from tests.lib.counted import passed
from tests.lib.package import Project
from tests.lib.walk import arguments, network, play

OPTIONS = arguments(__doc__)
OPTIONS.l1 = "hardhat"


def package(net):
    project = Project(net.folder / "project")
    project.folder.mkdir()
    project.install()
    net.up("--l1-profile", "glamsterdam", "--prover", "mock", "--profile", "single", "-n", 1, "--filler", "on",
           waits=True)
    script = net.enter_context(project.start("repriced.mjs", net.folder / "logs", RPC=net.l2, L1=net.l1,
                                             KEY=net.keys[1], OTHER_KEY=net.keys[2]))
    net.await_end(script, 0, 900)
    passed("; ".join(["overtaken deposits have enough gas", *script.text().splitlines()]))


if __name__ == "__main__":
    with network(OPTIONS, proves=False) as local:
        play(lambda: package(local))
