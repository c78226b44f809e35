"""Batches get proven and final: by a worker if the network `proves`, else by a verifier that accepts everything."""
import contextlib

from tests.lib.counted import expect, passed, say
from tests.lib.network import EPOCH, FINALITY_S, PROOF_S, SETTLE
from tools.lib.waiting import wait_for

NO_PROVER = "--prover.mode=off"  # for a `tandem settle` that leaves all batches to one later proof
CALLDATA = "--l1.data=calldata"  # a blob takes L1 and its sender many seconds


def end_epoch(net) -> int:
    """With transfers, since an idle sequencer would take a minute. Returns the height before them."""
    height = net.height()
    while net.height() // EPOCH == (height - 1) // EPOCH:
        net.start("testnet", "load", "--tps", 100, "--seconds", 1, "--dir", net.dir).wait()
    return height


@contextlib.contextmanager
def planner(net, node):
    """Yields a function that fails unless the node has a `tandem settle` that plans proofs. If the present one does
    not, another takes its place meanwhile, and plans one proof of all committed batches."""
    place = "services", SETTLE + node
    present = net.replaced.get(place)
    if net.is_running(*place):
        yield lambda: expect(net.is_running(*place), True, "`tandem settle` runs")
    elif present and NO_PROVER not in present.words:
        yield present.check_alive
    else:
        data = [CALLDATA] if present and CALLDATA in present.words else []
        yield net.restart_settle(node, *data, "--prover.mode=cpu", "--prover.takeover_after=0s",
                                 "--prover.batch_blocks=100000", "--l1.beneficiary", net.prover.address).check_alive
        net.stop(*place)
        if present:
            net.replace(*place, *present.words[1:])


def plan(net, node=0) -> list[int]:
    """Runs the guest on the committed batches, and proves nothing. Returns the first and the last of the proof."""
    def planned():
        proof = net.settling(net.home(node)).get("proving")
        return proof and proof["stages"] and proof["segments"]["total"] and proof
    with planner(net, node) as check_alive:
        proof = wait_for("the proof is planned", lambda: check_alive() or planned())
    say("a proof of batches {} to {} has {total} segments".format(*proof["batches"], **proof["segments"]))
    return proof["batches"]


def prove(net, height=0, node=0, worker=(), plans=False, batches=0) -> int:
    """So many batches, by default all that L1 has once that block is committed; returns their number. `worker` has the
    options of `tandem prover work`, by default the node's home. With `plans`, a run without proofs is closer to one
    with them: the guest runs, and a later batch is left unproven."""
    batches = batches or net.await_commit(height)
    if net.proves:
        with planner(net, node) as check_alive:
            process = net.start("prover", "work", "--prover.mode=cpu", *worker or ("--home", net.home(node)))
            process.until("the proof is on L1", lambda: check_alive() or net.status()["proven"] >= batches,
                          2 * PROOF_S, 1)
            process.stop()
    else:
        if plans:
            plan(net, node)
        with net.mocked():
            net.mock_prove()
        if plans:
            net.await_commit(net.status()["lastBlock"] + 1)
    return batches


def finalize(net, height=0, **how) -> int:
    """As prove(), and until they are final. L1's clock is moved instead of waiting."""
    batches = prove(net, height, **how)
    net.warp(FINALITY_S)
    net.await_l1(f"{batches} batches are final", lambda: net.status()["finalized"] >= batches)
    return batches


def stop_and_finalize(net, height):
    """The end of a walk: the nodes stop once that block is committed, and leave the machine to the prover."""
    net.await_commit(height)
    for node in range(len(net.pids())):
        net.stop("processes", node)
    passed(f"L1 has finalized {finalize(net)} batches")
