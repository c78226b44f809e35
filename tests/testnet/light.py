#!/usr/bin/env python3
"""The light client against mocks, and against one real node whose L1 is a mock. Usage: light.py TANDEM"""
import json
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.light import check_light_client, script
from tests.lib.network import Network
from tests.lib.paths import scratch
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import FRIEND, PAYEE, Key, pay, sign_many, unsigned

BINARY = sys.argv.pop()


def fill_a_block(net: Network, key: Key) -> str:
    """With creations that log, and with enough transactions for keys of two bytes in the tries. Returns a hash."""
    creations = [(key, None, 0, 100_000, bytes.fromhex(code)) for code in ("3360205fa1", "fe", "5f5fa0")]
    first, *rest = sign_many(net.l2, creations + [(key, key.address, 0, 21000, b"")] * 300)
    net.l2.many("eth_sendRawTransaction", [[raw] for raw in rest])  # which wait behind the gap
    return net.l2("eth_sendRawTransaction", first)


class LightClient(unittest.TestCase):
    def test_the_cases_of_the_mock_chain(self):
        with scratch() as folder:
            report = run("node", script("cases.mjs", folder)).stdout
        self.assertRegex(report, r" pass [1-9]\d*\n. fail 0\n")

    def test_a_real_nodes_proofs_certificates_and_blocks_are_accepted(self):
        with Network(BINARY) as net:
            net.up("--l1", "off", "--profile", "single", "--prover", "off")
            net.restart_node(0, "--mempool.per_account=400")
            until("the node again", net.node_status)
            # Each payment brings a block at once.
            until("version 4", lambda: net.l2.receipt(pay(net.l2, PAYEE, 1))
                  and net.l2("eth_getBlockByNumber", "latest", False)["extraData"] != "0x", every=0)
            # Slot 0 gets a value that fills all its limbs, and the code is one zero byte.
            store = net.accounts[0].create(net.l2, "0x5f195f5560015ff3", value=5)
            self.assertEqual(net.l2.storage(store, 0), 2**256 - 1)
            user, key = net.accounts[1], Key(net.keys[2])
            access = json.dumps([{"address": store, "storageKeys": ["0x" + "00" * 32]}])
            sent = [user.send(net.l2, store, *flags)["transactionHash"]
                    for flags in (["--legacy"], ["--legacy", "--access-list", access])]
            delegation = [*unsigned(0, store, 0, 100_000), [key.authorization(store, 7)]]
            sent += [net.l2("eth_sendRawTransaction", key.signed(delegation, kind=4)),
                     fill_a_block(net, Key(net.keys[3]))]
            receipts = [net.l2.receipt(one) for one in sent]
            self.assertEqual([receipt["type"] for receipt in receipts], ["0x0", "0x1", "0x4", "0x2"])
            self.assertGreater(len(net.l2("eth_getBlockReceipts", receipts[-1]["blockHash"])), 256)
            said = check_light_client(net, [store, net.accounts[0].address, FRIEND, PAYEE], lies=False,
                                      transactions=sent)
            # 40,000 empty logs, which exceed an answer in their usual form.
            code = bytes.fromhex("619c405b5f5fa0600190038060035700")
            noisy = net.l2("eth_sendRawTransaction",
                           key.signed(unsigned(net.l2.nonce(key.address), None, 0, 16_700_000, data=code)))
            block = until("its block", lambda: net.l2("eth_getTransactionByHash", noisy)["blockNumber"])
            self.assertEqual([len(one["logs"]) for one in net.l2("tandem_getReceiptPage", block, "0x0")], [40_000])
            self.assertEqual(net.l2("tandem_getReceiptPage", block, "0x1"), [])
        self.assertIn("in 21 reads and 4 blocks", said)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
