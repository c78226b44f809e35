"""Orders of fast transfers and withdrawals, made without the commands or the package."""
import secrets
import typing

from tools.lib.abi import ZERO, calldata, encode, topic, word
from tools.lib.crypto import keccak
from tools.lib.wallet import Key, unsigned

ORDER = "(uint64,uint64,address,address,uint256,address,uint256,uint64,bytes32)"
SEND = "send(uint64,address,address,uint256,bytes,uint64)"
FILLED, SETTLED = "Filled(bytes32,address,address,uint256)", "Settled(bytes32,address)"
FILL_S, DEADLINE_S = 600, 365 * 86400


class Order(typing.NamedTuple):
    source: int
    destination: int
    sender: str
    token: str
    amount: int
    recipient: str
    fee: int
    fill_by: int
    salt: int

    @property
    def id(self) -> str:
        return "0x" + keccak(encode(*self)).hex()

    @property
    def message(self) -> bytes:
        return bytes.fromhex(self.recipient[2:]) + word(self.fee) + self.fill_by.to_bytes(8) + word(self.salt)


class Orders:
    """Of one key on one chain."""

    def __init__(self, net, key):
        self.net, self.key = net, Key(key)
        self.advance, self.l1_chain_id = net.l2("tandem_l1Contracts")["advance"], int(net.l1("eth_chainId"), 16)

    def make(self, destination, amount, fee) -> Order:
        """Of ether, for a new recipient."""
        return Order(self.net.chain_id, destination, self.key.address, ZERO, amount, "0x" + secrets.token_hex(20), fee,
                     self.net.l2.time() + FILL_S, secrets.randbits(256))

    def signed(self, order) -> str:
        """The raw transaction that sends an order of ether."""
        net = self.net
        if order.destination == self.l1_chain_id:
            to, data = self.advance, calldata(f"withdraw({ORDER})", order)
        else:
            to, data = net.l2_bridge, calldata(SEND, order.destination, order.token, self.advance, order.amount,
                                               order.message, net.l2.time() + DEADLINE_S)
        return self.key.signed(unsigned(net.l2.nonce(self.key.address, "pending"), to, order.amount, 500_000,
                                        bytes.fromhex(data[2:]), net.chain_id, cap=10**11))

    def events(self, rpc, event, order):
        """Its FILLED or SETTLED logs on the destination."""
        return rpc.logs(self.advance, topic(event), order.id)
