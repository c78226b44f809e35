"""Every balance of a chain, recomputed from its blocks, receipts and traces by the rules of docs/use/exchanges.md."""
import collections
import json
import pathlib

from tests.lib.counted import expect
from tools.lib.abi import ZERO, address_of, calldata, topic

BRIDGE, DEPOSIT = address_of(0x8001), "0x7e"
Move = collections.namedtuple("Move", "kind sender to wei")


def moves_of_tree(frame) -> list[Move]:
    """What a result of callTracer has done, without what a failure undid."""
    if "error" in frame:
        return []
    own = Move(frame["type"].lower(), frame["from"], frame["to"], int(frame.get("value", "0x0"), 16))
    return [own, *(move for call in frame.get("calls", []) for move in moves_of_tree(call))]


def moves_of_list(traces) -> list[Move]:
    """The same for one transaction's part of trace_block."""
    failed, moves = [trace["traceAddress"] for trace in traces if "error" in trace], []
    for trace in traces:
        if any(trace["traceAddress"][:len(path)] == path for path in failed):
            continue
        action = trace["action"]
        if trace["type"] == "suicide":
            moves.append(Move("selfdestruct", action["address"], action["refundAddress"], int(action["balance"], 16)))
        else:
            moves.append(Move(action.get("callType") or action["creationMethod"], action["from"],
                              action.get("to") or trace["result"]["address"], int(action["value"], 16)))
    return moves


def payments(moves) -> list[Move]:
    return [move for move in moves if move.wei and move.kind not in ("delegatecall", "callcode")]


class Ledger:
    """`ether` has wei by account, and `tokens` has units by token and account."""

    def __init__(self, genesis):
        self.tokens = collections.Counter()
        self.ether = collections.Counter({address_of(int(who, 16)): int(str(account.get("balance", 0)), 0)
                                          for who, account in genesis["alloc"].items()})

    def add_block(self, rpc, block):
        for mint in block["tandem"].get("mints", []):
            self.ether[mint["to"]] += int(mint["value"], 16)
        if not block["transactions"]:
            return
        receipts, flat = (rpc(method, block["number"]) for method in ("eth_getBlockReceipts", "trace_block"))
        trees = rpc("debug_traceBlockByNumber", block["number"], {"tracer": "callTracer"})
        for tx, receipt, tree in zip(block["transactions"], receipts, trees, strict=True):
            name, moves = tx["hash"], moves_of_tree(tree["result"])
            expect({tree["txHash"], *(one["transactionHash"] for one in (receipt, *receipt["logs"]))}, {name},
                   "the hashes of one transaction")
            expect(bool(moves), receipt["status"] == "0x1", f"whether the trace of {name} succeeds")
            expect(payments(moves_of_list([trace for trace in flat if trace["transactionHash"] == name])),
                   payments(moves), f"the payments of {name} in trace_block")
            if moves:
                expect(tx["to"] or receipt["contractAddress"], moves[0].to, f"the recipient of {name}")
            self.add_mint_or_fee(block, tx, receipt)
            self.add_moves(moves)
            self.add_logs(receipt["logs"])

    def add_mint_or_fee(self, block, tx, receipt):
        gas = int(receipt["gasUsed"], 16)
        self.ether[tx["from"]] += int(tx.get("mint", "0x0"), 16) - gas * int(receipt["effectiveGasPrice"], 16)
        if tx["type"] != DEPOSIT:  # a rebate lowers the receipt's price, but not the tip
            self.ether[block["miner"]] += gas * (int(tx["gasPrice"], 16) - int(block["baseFeePerGas"], 16))

    def add_moves(self, moves):
        for move in payments(moves):
            self.ether[move.sender] -= move.wei
            self.ether[move.to] += 0 if (move.kind, move.to) == ("call", BRIDGE) else move.wei
        created = {move.to for move in moves if move.kind in ("create", "create2")}
        for deleted in created & {move.sender for move in moves if move.kind == "selfdestruct"}:  # EIP-6780
            self.ether[deleted] = 0

    def add_logs(self, logs):
        for log in logs:
            if len(log["topics"]) == 3 and log["topics"][0] == topic("Transfer(address,address,uint256)"):
                for word, sign in zip(log["topics"][1:], (-1, 1)):
                    if (who := address_of(int(word, 16))) != ZERO:
                        self.tokens[log["address"], who] += sign * int(log["data"], 16)

    def compare(self, rpc, number, ignored_tokens):
        held = [(token, who) for token, who in self.tokens if token not in ignored_tokens]
        told = rpc.many("eth_getBalance", [[who, number] for who in self.ether]) + rpc.many(
            "eth_call", [[{"to": token, "data": calldata("balanceOf(address)", who)}, number] for token, who in held])
        computed = {**self.ether, **{key: self.tokens[key] for key in held}}
        surplus = {key: int(real, 16) - own for (key, own), real in zip(computed.items(), told, strict=True)}
        expect({key: units for key, units in surplus.items() if units}, {},
               f"what the node has beyond the recomputed balances after block {int(number, 16)}")


def check_balances(rpc, genesis_file, ignored_tokens=()) -> Ledger:
    """Fails unless the node agrees after each block with entries, and after the newest. It must serve `debug`, `trace`
    and the state of all blocks. Ignore the tokens that change a balance without a Transfer event, as WETH does."""
    ledger = Ledger(json.loads(pathlib.Path(genesis_file).read_text()))
    blocks = rpc.many("eth_getBlockByNumber", [[hex(number), True] for number in range(rpc.height() + 1)])
    for block in blocks:
        if block["tandem"]["entries"] != "0x0" or block is blocks[-1]:
            ledger.add_block(rpc, block)
            ledger.compare(rpc, block["number"], ignored_tokens)
    return ledger
