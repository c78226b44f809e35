"""web3.py pays, and lists a block with requests from L1. See tests/tools/libraries.py."""
from os import environ

from web3 import HTTPProvider, Web3
from web3.middleware import SignAndSendRawMiddlewareBuilder

w3 = Web3(HTTPProvider(environ["RPC_URL"]))
account = w3.eth.account.from_key(environ["PRIVATE_KEY"])
w3.middleware_onion.inject(SignAndSendRawMiddlewareBuilder.build(account), layer=0)
sent = w3.eth.send_transaction({"from": account.address, "to": Web3.to_checksum_address(environ["PAYEE"]),
                                "value": int(environ["WEI"])})
print(w3.eth.wait_for_transaction_receipt(sent)["transactionHash"].to_0x_hex())

number = int(environ["BLOCK"])
block = w3.eth.get_block(number, full_transactions=True)
minted = sum(int(tx.get("mint", "0x0"), 16) for tx in block["transactions"])
assert minted == int(environ["WEI"]), minted
print(block["hash"].to_0x_hex())
for tx, receipt in zip(block["transactions"], w3.eth.get_block_receipts(number)):
    print(receipt["transactionHash"].to_0x_hex(), tx["from"])
