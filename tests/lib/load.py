"""Load: transfers for a founded chain with the keys of GENESIS, and swaps for a local network."""
import concurrent.futures
import time

from tests.lib.counted import check
from tests.lib.network import Network
from tests.lib.paths import WALLETS
from tools.lib import wallet
from tools.lib.process import run
from tools.lib.rpc import batches, fetch
from tools.lib.waiting import wait_for

SENDERS, TRANSFERS_EACH, CLIENTS = 20_000, 3, 3
GENESIS = {"blockIntervalMs": 200, "deltaMs": 100, "epochLength": 128, "gasLimit": 2**29, "nativeTarget": 2**40,
           "dataTarget": 2**40, "batch.blocksMin": 16, "batch.blocksMax": 32, "batch.nativeMax": 2**60,
           "batch.bytesMax": 2**22}


def transfers_a_second(node, bodies, senders):
    """From the first request to the last durable block."""
    began, count = time.monotonic(), 0
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as clients:
        for answer in clients.map(lambda body: fetch(node.rpc.url, body), bodies):
            count += answer.count(b'"result"')
            if b'"error"' in answer:
                check(False, f"transfers are accepted: {answer[answer.index(b'error'):][:200]}")
    wait_for("the transfers", lambda: node.status()["mempool"]["txs"] == 0, every=0.02)
    nonce = int(node.rpc("eth_getTransactionCount", senders[-1].address, "pending"), 16)
    wait_for("the last one",
             lambda: node.rpc("eth_getTransactionCount", senders[-1].address, "latest") == hex(nonce),
             every=0.02)
    return count / (time.monotonic() - began)


def requests(node, senders, recipient):
    calls = [(sender, recipient(), 1, 21000, b"") for _ in range(TRANSFERS_EACH) for sender in senders]
    return batches("eth_sendRawTransaction", [[raw] for raw in wallet.sign_many(node.rpc, calls)])


def swaps(network: Network, rate: int, seconds: int) -> tuple[float, int]:
    said = run("node", WALLETS / "dapps/swaps.mjs", network.l2, rate, seconds, timeout=None).json()
    return said["perSecond"], said["height"]
