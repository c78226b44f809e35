"""Many blocks on a chain with an L1: the validator prunes, and a follower is an archive."""
import contextlib
import os
import statistics

from tests.endurance.settlement import Contracts
from tests.lib.counted import check, say
from tools.lib import wallet
from tools.lib.waiting import wait_for

# Adds the call's value to slot 0; logs and returns the sum.
COUNTER = bytes.fromhex("5f543401805f555f5260205fa060205ff3")
HISTORY_CONTRACT = "0x0000F90827F1C53a10cb7A02335B175320002935"  # EIP-2935
SAMPLES = 100
FLAT = 1.05


def disk(node):
    total = 0
    for folder, _, files in os.walk(node.home / "data"):
        for name in files:
            with contextlib.suppress(FileNotFoundError):
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
    return total


def answers(rpc, height, account, counter):
    block, call = hex(height), {"to": counter, "from": account}
    return [rpc("eth_getBalance", account, block), rpc("eth_getTransactionCount", account, block),
            rpc("eth_getCode", counter, block), rpc("eth_getStorageAt", counter, "0x0", block),
            rpc("eth_getStorageAt", HISTORY_CONTRACT, "0x1", block), rpc("eth_call", call, block),
            rpc("eth_getProof", account, [], block), rpc("eth_getProof", counter, ["0x0"], block),
            rpc("debug_traceCall", call, block), rpc("debug_traceBlockByNumber", block)]


def run(chain, base, blocks):
    """Returns (height, bytes of the pruned node, bytes of the archive) at a hundred heights."""
    node, *absent = (chain.add(base) for _ in range(4))
    payer, archive, window = wallet.Key(0xf00d), chain.add(base), blocks // 4
    # Pruning waits for L1 and for an epoch's end. Both must stay short beside the window, or they decide the size.
    interval_ms, batch = (0, 1024) if window >= 25_000 else (10, 256)
    chain.found({node: 10**6} | dict.fromkeys(absent, 1), [payer.address],
                {"blockIntervalMs": interval_ms, "deltaMs": 100, "epochLength": 4 * batch,
                 "batch.blocksMin": batch, "batch.blocksMax": batch})
    archive.init()
    archive.options |= {"node.role": "follower", "storage.archive": "true", "storage.snapshot_blocks": 0}
    archive.start()
    node.start()
    contracts = Contracts(chain.l1, node)

    def send(to, value, data=b""):
        return node.rpc("eth_sendRawTransactionSync", *wallet.sign_many(node.rpc, [(payer, to, value, 200_000, data)]))

    counter = send(None, 0, bytes.fromhex(f"60{len(COUNTER):02x}8060095f395ff3") + COUNTER)["contractAddress"]
    heights = [1, int(send(counter, 1)["blockNumber"], 16)]
    wait_for("the archive", lambda: archive.rpc.height() >= heights[-1])
    then = [answers(archive.rpc, height, payer.address, counter) for height in heights]
    node.stop()
    node.options |= {"storage.prune": window, "mempool.idle_wait": "0s"}
    node.start()
    node.start("settle")
    archive.start("settle")  # without an account it only watches L1, and removes finalized blocks from data/l1
    samples = []
    with contracts.stand_in():
        for height in range(blocks // SAMPLES, blocks + 1, blocks // SAMPLES):
            wait_for(f"block {height}",
                     lambda: node.check_alive() or archive.check_alive() or node.rpc.height() >= height)
            send(counter, 1)
            samples.append((height, disk(node), disk(archive)))
            if len(samples) % 10 == 0:
                say("block {:,}: pruned {:,} bytes, archive {:,}".format(*samples[-1]))
    head = node.rpc.height()
    wait_for("the archive", lambda: archive.rpc.height() >= head)
    check(node.status()["oldest"] >= blocks // 2, f"the pruned node's oldest block is {node.status()['oldest']:,}")
    third, fourth = (statistics.median(size for _, size, _ in samples[at:at + SAMPLES // 4]) for at in (50, 75))
    check(fourth <= third * FLAT,
          f"its disk is flat: {third / 1e6:.1f} MB in the third quarter, {fourth / 1e6:.1f} in the last")
    archive.kill()
    archive.start()
    wait_for("the archive", archive.rpc.height)
    for height, old in zip(heights, then):
        check(answers(archive.rpc, height, payer.address, counter) == old
              != answers(archive.rpc, head, payer.address, counter),
              f"after a restart the archive gives the state, proofs and traces of block {height} as it did then")
    return samples
