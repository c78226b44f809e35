"""Signs many transactions quickly, for keys that are no secret. A node's web3_sha3 does the hashing."""
from nodes import CHAIN_ID
from transfer import G, N, keccak, point_add, point_mul, rlp

FEE_CAP = 10**13
# One signing nonce for all signatures gives the keys away, and spares a point multiplication for each.
NONCE = 0x7a6e
NONCE_POINT, NONCE_INVERSE = point_mul(NONCE, G), pow(NONCE, -1, N)


def point_bytes(point):
    return point[0].to_bytes(32) + point[1].to_bytes(32)


class Account:
    def __init__(self, key, digest=None):
        self.key, self.nonce = key, 0
        self.address = "0x" + (digest or keccak(point_bytes(point_mul(key, G))).hex())[-40:]


def accounts(rpc, first_key, count):
    points = [point_mul(first_key, G)]
    while len(points) < count:
        points.append(point_add(points[-1], G))
    digests = rpc.many("web3_sha3", [["0x" + point_bytes(point).hex()] for point in points])
    return [Account(first_key + i, digest) for i, digest in enumerate(digests)]


def sign(rpc, calls):
    """Raw transactions as hex for (account, to, value, gas, data); `to` None creates a contract."""
    unsigned = []
    for account, to, value, gas, data in calls:
        unsigned.append([CHAIN_ID, account.nonce, 1, FEE_CAP, gas, bytes.fromhex(to[2:]) if to else b"",
                         value, data, []])
        account.nonce += 1
    digests = rpc.many("web3_sha3", [["0x02" + rlp(fields).hex()] for fields in unsigned])
    raw, r = [], NONCE_POINT[0] % N
    for call, fields, digest in zip(calls, unsigned, digests):
        s = NONCE_INVERSE * (int(digest, 16) + r * call[0].key) % N
        high = s > N // 2
        raw.append("0x02" + rlp([*fields, (NONCE_POINT[1] & 1) ^ high, r, N - s if high else s]).hex())
    return raw
