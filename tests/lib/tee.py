"""The TEE factor on a local network whose n0 keeps witnesses, with the software platform."""
import os
import pathlib

from tests.lib.commands import Command
from tests.lib.counted import check
from tests.lib.governance import council_sends, govern
from tests.lib.network import FINALITY_S
from tests.lib.proofs import NO_PROVER, prove
from tools.lib.abi import BATCH, calldata
from tools.lib.waiting import PATIENCE_S

FINALIZED = "Finalized(uint64,bytes32,bytes32,bytes32)"
QUOTE = pathlib.Path(os.environ.get("TD_VECTORS", "")).resolve() / "tdx/tdx_prod_quote_SPR_E4.dat"  # a real one


def start_attester(net) -> Command:
    attester = net.start("attest", "--software", "--home", net.home(), f"--tee.listen=127.0.0.1:{net.base + 6}")
    attester.says("listening")
    return attester


def expect_attested(net, batch):
    sent = net.l1("eth_getTransactionByHash", net.events(FINALIZED)[batch]["transactionHash"])
    assert sent["input"][:10] == calldata(f"finalizeAttested({BATCH}[],(uint64,uint64,bytes32)[][],bytes)"), sent


def finalize_attested(net, **how) -> Command:
    """All blocks so far, with prove()'s options; the factor is on meanwhile. Returns n0's new `tandem settle`, which
    knows the attester's address."""
    govern(net, ["tee-platform", "software"], ["tee-measurement", "software"], ["tee-on"])
    assert net.governor.run("gov", "tee")["on"]
    attester = start_attester(net)
    prove(net, net.height(), **how)
    first, proven = (net.status()[name] for name in ("finalized", "proven"))
    assert first < proven, "nothing is left to finalize"
    daemon = net.restart_settle(0, NO_PROVER, f"--tee.attester=127.0.0.1:{net.base + 6}")
    attester.says(f"batch attested.*batch={first}\\b", PATIENCE_S)
    net.warp(FINALITY_S)
    net.await_finality(proven)
    expect_attested(net, first)
    attester.stop()
    council_sends(net.governor, "tee-off")
    check(not net.governor.run("gov", "tee")["on"], f"batches {first} to {proven - 1} were finalized with attestations "
          "of the software platform; council and proposer switched the factor off")
    return daemon
