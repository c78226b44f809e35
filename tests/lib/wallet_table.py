"""One table of what wallets do, against every path on which a transaction can reach a node.

A row's transactions are sent one after the other by an account of its own, which has one ether, without waiting for
receipts. Each ends as RAN, REVERTED, DROPPED (never in a block) or with an error that contains the given text."""
import concurrent.futures
import json
from collections.abc import Callable
from typing import NamedTuple

from tools.lib.abi import ETHER
from tools.lib.rpc import Client, Refused
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID, FEE_CAP, keys, sign_many, unsigned

RAN, REVERTED, DROPPED = "ran", "reverted", "dropped"
CLEAR, ENCRYPTED, PACKAGE = PATHS = "the clear path", "/encrypted", "sendEncryptedTransaction"
GWEI, FIRST_KEY, TO = 10**9, 0x7ab1e000, "0x" + "7a" * 20
PER_ACCOUNT = 64  # transactions in the mempool


class Send(NamedTuple):
    """Without `nonce` it is the path's pending one, and without `cap` twice the base fee and the tip. `data` may
    be a function of the sender's address."""
    to: str = TO
    value: int = 1
    data: str | Callable[[str], str] = "0x"
    gas: int = 100_000
    nonce: int | None = None
    tip: int = GWEI
    cap: int | None = None
    chain: int = CHAIN_ID

    def is_plain(self):
        """The package chooses the other fields itself."""
        return self[4:] == Send()[4:]

    def by(self, sender):
        return self._replace(data=self.data(sender)) if callable(self.data) else self


class Row(NamedTuple):
    sends: list[Send]
    outcomes: list[str]
    differences: dict[str, list[str]] | None = None  # by path; docs/use/encrypted.md lists each


def table(targets):
    """`targets` has by name two calls, of which the second may need the first, and one that reverts."""
    gap, big = Send(nonce=1, cap=100 * GWEI), Send(value=6 * ETHER // 10)
    rows = {
        "three in a row": Row([Send()] * 3, [RAN] * 3),
        "a gap that is filled": Row([Send(nonce=1), Send(nonce=0)], [RAN, RAN]),
        "the same twice": Row([gap, gap, Send(nonce=0)], [RAN, "already known", RAN]),
        "a speed-up by a tenth": Row([gap, gap._replace(tip=11 * GWEI // 10, cap=110 * GWEI), Send(nonce=0)],
                                     [DROPPED, RAN, RAN]),
        "a speed-up by less": Row([gap, gap._replace(cap=200 * GWEI), Send(nonce=0)],
                                  [RAN, "replacement transaction underpriced", RAN]),
        "a cancellation": Row([gap, gap._replace(value=0, tip=2 * GWEI, cap=200 * GWEI), Send(nonce=0)],
                              [DROPPED, RAN, RAN]),
        "more than the balance": Row([Send(value=2 * ETHER), Send()], ["insufficient funds", RAN]),
        "more than the balance together": Row([big, big], [RAN, "insufficient funds"]),
        "too little gas": Row([Send(gas=21_000, data="0x01")], ["intrinsic gas too low"],
                              {PACKAGE: ["a gas limit of at least"]}),
        "another chain": Row([Send(chain=1)], ["chain"]),
        "a tip above the cap": Row([Send(tip=2 * FEE_CAP, cap=FEE_CAP)], ["higher than max fee per gas"]),
        "a fee above the node's cap": Row([Send(tip=10**14, cap=10**14)], ["exceeds the configured cap"]),
        "a cap below any base fee": Row([Send(tip=1, cap=1)], ["underpriced"], {ENCRYPTED: ["max fee per gas"]}),
        "much gas": Row([Send(gas=4_000_000)], [RAN], dict.fromkeys((ENCRYPTED, PACKAGE), ["gas limit"])),
    }
    for name, (first, second, failing) in targets.items():
        rows[f"{name}: two in a row"] = Row([first, second], [RAN, RAN])
        rows[f"{name}: a revert does not hold up the next"] = Row([failing, first], [REVERTED, RAN])
    return rows


def send_raw(rpc, key, sends):
    """A hash or an error for each."""
    results = []
    for send in sends:
        nonce = rpc.nonce(key.address, "pending") if send.nonce is None else send.nonce
        cap = send.cap or 2 * int(rpc("eth_baseFee"), 16) + send.tip
        fields = unsigned(nonce, send.to, send.value, send.gas, bytes.fromhex(send.data[2:]), send.chain, send.tip, cap)
        try:
            results.append(rpc("eth_sendRawTransaction", key.signed(fields)))
        except Refused as refusal:
            results.append(str(refusal))
    return results


def outcomes(rpc, results, wanted):
    def outcome(result, want):
        if not result.startswith("0x"):
            return want if want in result else result
        if want in (RAN, REVERTED):
            until(f"the receipt of {result}", lambda: rpc("eth_getTransactionReceipt", result), 120)
        return result
    # Only once all that must run has run does a missing receipt mean anything.
    waited = [outcome(result, want) for result, want in zip(results, wanted, strict=True)]
    status = {"0x1": RAN, "0x0": REVERTED, None: DROPPED}
    return [status[(rpc("eth_getTransactionReceipt", one) or {}).get("status")] if one.startswith("0x") else one
            for one in waited]


def differences(rpc, funder, project, targets, gift=lambda address: []):
    """Plays the table, and returns how many cells it has and those that are not as it says. `funder` is a Key. It also
    makes the calls (to, value, gas, data) that `gift` returns for each account."""
    cells = [(name, path, row) for name, row in table(targets).items() for path in PATHS
             if path != PACKAGE or all(send.is_plain() for send in row.sends)]
    payer, *users = keys(rpc, FIRST_KEY, len(cells) + 1)
    cells = [(name, path, row._replace(sends=[send.by(key.address) for send in row.sends]))
             for key, (name, path, row) in zip(users, cells)]
    funder.nonce = rpc.nonce(funder.address, "pending")
    calls = [call for key in (payer, *users) for call in ((key.address, ETHER, 100_000), *gift(key.address))]
    gifts = sign_many(rpc, [(funder, *call) for call in calls], cap=100 * GWEI)
    for at in range(0, len(gifts), PER_ACCOUNT):
        rpc.receipt(rpc.many("eth_sendRawTransaction", [[raw] for raw in gifts[at:at + PER_ACCOUNT]])[-1])
    jobs = [{"key": f"0x{key.key:064x}", "sends": [{**send._asdict(), "value": hex(send.value)} for send in row.sends]}
            for key, (_, path, row) in zip(users, cells) if path == PACKAGE]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        packaged = pool.submit(project.run, "node", "src/wallet_table.mjs", rpc, f"0x{payer.key:064x}",
                               json.dumps(jobs))
        raw = [None if path == PACKAGE else
               pool.submit(send_raw, Client(f"{rpc}/encrypted") if path == ENCRYPTED else rpc, key, row.sends)
               for key, (_, path, row) in zip(users, cells)]
        of_package = iter(json.loads(packaged.result()))
    wrong = {}
    for sent, (name, path, row) in zip(raw, cells):
        wanted = (row.differences or {}).get(path, row.outcomes)
        got = outcomes(rpc, sent.result() if sent else next(of_package), wanted)
        if got != wanted:
            wrong[name, path] = got
    return len(cells), wrong
