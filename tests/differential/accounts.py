"""The senders, who sign transactions of every type, valid or not."""
from tools.lib.crypto import keccak, rlp
from tools.lib.wallet import CHAIN_ID, Key

ETHER, CENT = 10**18, 10**16
FRESH = "0x" + "f1" * 20  # is not in the genesis


def raw(text) -> bytes:
    return bytes.fromhex(text[2:])


class Sender(Key):
    def authorize(self, target, nonce=0, chain=CHAIN_ID):
        fields = [chain, raw(target), nonce]
        return fields + self.signature(5, fields)

    def tx(self, to, value=0, data=b"", gas=600000, kind=2, fee=2000, tip=1000, nonce=None, chain=CHAIN_ID, access=(),
           auth=(), spoil=lambda *signature: signature) -> str:
        """Without a `nonce` it takes the next. `spoil` may change y parity, r and s."""
        if nonce is None:
            nonce, self.nonce = self.nonce, self.nonce + 1
        body = [gas, raw(to or "0x"), value, data]
        if kind == 0:
            fields = [nonce, fee, *body]
            y, r, s = self.signature(None, None, keccak(rlp(fields + ([chain, 0, 0] if chain else []))).hex())
            return "0x" + rlp([*fields, y + (35 + 2 * chain if chain else 27), r, s]).hex()
        fields = [chain, nonce, *([fee] if kind == 1 else [tip, fee]), *body,
                  [[raw(at), [slot.to_bytes(32) for slot in slots]] for at, slots in access]]
        fields += {3: [1, [b"\1" * 32]], 4: [list(auth)]}.get(kind, [])
        return f"0x{kind:02x}" + rlp([*fields, *spoil(*self.signature(kind, fields))]).hex()


alice, bob, carol, dave, erin, poor, nobody, newcomer, *POOL = map(Sender, range(1001, 1017))
BALANCES = {sender.address: 1000 * ETHER for sender in (alice, bob, carol, dave, erin, *POOL)} | {poor.address: 10**9}
