"""geth's errors, for mock endpoints. tests/testnet/geth_imitations.py provokes each on a real geth."""
from tools.lib.server import error

NO_HEADER = error("header not found")
NO_STATE = error(f"historical state {'12' * 32} is not available")
REVERTED = {"error": {"code": 3, "message": "execution reverted", "data": "0x"}}
RESERVED = "address already reserved"


def no_method(name):
    return error(f"the method {name} does not exist/is not available", -32601)


def above_allowance(gas):
    return error(f"gas required exceeds allowance ({gas})")
