"""Small contracts in bytecode, and the development accounts."""
from tools.lib.abi import word

ALICE, BOB = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266", "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
STRANGER, PLACE = "0x" + "5a" * 20, "0x" + "c0" * 20
# Stores the first word of its calldata in slot 0, and logs and returns the old value, with the caller as topic.
NOTE = "0x5f545f52" "5f355f55" "3360205fa1" "60205ff3"
# Logs and returns TIMESTAMP, NUMBER, COINBASE, GASLIMIT, PREVRANDAO and the hash of the block `calldata` back.
SURROUNDINGS = "0x425f52" "43602052" "41604052" "45606052" "44608052" "5f3543034060a052" "60c05fa0" "60c05ff3"
# Reverts with its calldata.
REVERTS = "0x365f5f37365ffd"
# Reverts until the time that is its calldata.
LOCKED = "0x5f354210600857005b5f5ffd"
# Any call reads slot 7, and returns the slot that its last word names.
TOKEN = "0x60075450" "602036033554" "5f5260205ff3"


def creation(code):
    return f"0x60{len(code) // 2 - 1:02x}8060095f395ff3{code[2:]}"


def data(number):
    return "0x" + word(number).hex()


def send(node, to, sender=ALICE, **more):
    """The receipt of a transaction that automine takes. anvil may mine after it has answered."""
    return node.receipt(node("eth_sendTransaction", {"from": sender, "to": to, **more}), every=0.005)


def deploy(node, code):
    return send(node, None, data=creation(code))["contractAddress"]
