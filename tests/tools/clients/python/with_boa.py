"""titanoboa deploys a Vyper contract that withdraws, without and with the manual's recipe."""
from os import environ

import boa
from boa.vm.py_evm import register_raw_precompile
from eth_account import Account

SOURCE = """
interface Bridge:
    def withdraw(to: address): payable

withdrawn: public(uint256)

@external
@payable
def withdraw(to: address):
    self.withdrawn += msg.value
    extcall Bridge(0x0000000000000000000000000000000000008001).withdraw(to, value=msg.value)
"""

boa.set_network_env(environ["RPC_URL"])
boa.env.add_account(Account.from_key(environ["PRIVATE_KEY"]))
contract, wei = boa.loads(SOURCE), int(environ["WEI"])
try:
    contract.withdraw(environ["PAYEE"], value=wei)
except boa.BoaError:
    assert contract.withdrawn() == wei, "the manual says that the error follows a success"
else:
    raise AssertionError("the manual says that a withdrawal raises an error")

register_raw_precompile("0x0000000000000000000000000000000000008001", lambda computation: computation)
contract.withdraw(environ["PAYEE"], value=wei)
assert contract.withdrawn() == 2 * wei
