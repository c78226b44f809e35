"""A chain whose only validator has the key 1."""
# The key 1 of secp256k1: its point is the curve's generator.
KEY = "0x" + "00" * 31 + "01"
POINT = "0x0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"
ADDRESS = "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf"
GENESIS = {
    "version": 1, "name": "t", "l1": {"chainId": 31337, "contract": "0x" + "00" * 20}, "chainId": 271828,
    "timestampMs": 1767225600000, "blockIntervalMs": 1000, "deltaMs": 250, "epochLength": 3600,
    "validatorsMax": 128, "maxBlockTxs": 16384, "maxBlockBytes": 2097152, "gasLimit": 30000000,
    "nativeLimit": 40000000, "txNativeMax": 2200000, "nativePerGas": 100, "gasPerPubdataByte": 16,
    "baseFeeMin": "0x7", "baseFee": "0x3b9aca00", "feeVault": "0xfeee" + "00" * 18,
    "batch": {"blocksMin": 16, "blocksMax": 64, "msMax": 120000, "nativeMax": 2000000000, "bytesMax": 700000},
    "validators": [{"address": ADDRESS, "key": POINT, "stake": 1}],
    "development": True, "alloc": {},
}
