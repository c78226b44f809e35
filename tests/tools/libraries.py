"""The walk's part for libraries in Python, Java, Rust and Go, whose programs are in clients/.

A program gets RPC_URL, PRIVATE_KEY, PAYEE, WEI and the number of a BLOCK that deposits WEI. It pays, and prints the
payment's hash, the block's hash, and the hash and sender of each of the block's transactions. It also fails if its
library no longer stumbles where docs/use/libraries.md says so.
"""
import functools
import re
import typing

from tests.lib.bridge import await_request, submit
from tests.lib.clients import CACHE, SOURCES, build
from tests.lib.counted import expect
from tests.lib.paths import ROOT
from tools.lib import abi
from tools.lib.process import run
from tools.lib.wallet import Key, unsigned

MANUAL = ROOT / "docs/use/libraries.md"
WEI = 12345


class Library(typing.NamedTuple):
    heading: str  # in the manual
    folder: str
    source: str
    command: str


LIBRARIES = {
    "web3.py": Library("web3.py", "python", "with_web3.py", "venv/bin/python with_web3.py"),
    "titanoboa": Library("Vyper and titanoboa", "python", "with_boa.py", "venv/bin/python with_boa.py"),
    "web3j": Library("web3j", "java", "Client.java", "java -cp .:lib/* Client"),
    "alloy": Library("alloy", "rust", "src/main.rs", "target/debug/client"),
    "ethclient": Library("Go's ethclient", "go", "main.go", "./client"),
}


def install(name: str) -> None:
    build(LIBRARIES[name].folder)


def check_recipe(library: Library) -> None:
    """Each piece of code in its section of the manual must be part of the program, apart from white space."""
    section = MANUAL.read_text().split(f"\n## {library.heading}\n")[1].split("\n## ")[0]
    pieces = [piece for code in re.findall(r"(?s)```\w+\n(.*?)```", section) for piece in code.split("\n\n")]
    program = "".join((SOURCES / library.folder / library.source).read_text().split())
    assert pieces, f"{MANUAL.name} has no recipe for {library.heading}"
    expect([piece for piece in pieces if "".join(piece.split()) not in program], [], "the manual's untested code")


@functools.cache
def deposit_block(net) -> dict:
    """It also has a forced transaction, unless L1's finality happens to fall between the two."""
    net.await_l1("version 4", lambda: net.protocol() == 4)
    user = net.accounts[5]
    forced = Key(user.key).signed(unsigned(net.l2.nonce(user.address), user.address, 1))
    submit(user, 1, gas=0, data=bytes.fromhex(forced[2:]))
    return net.l2.block(await_request(net, submit(user, 0, user.address, WEI))["blockNumber"], True)


def run_program(name: str, walk, **env) -> tuple[str, list[str]]:
    """Returns a payee of its own, and the lines that it has printed."""
    library, payee = LIBRARIES[name], abi.topic(name)[:42]
    check_recipe(library)
    done = run(*library.command.split(), cwd=CACHE / library.folder, env=walk.env | {"PAYEE": payee, "WEI": WEI} | env)
    return payee, done.stdout.lower().splitlines()


def pay_and_read(name: str, walk) -> str:
    block = deposit_block(walk.net)
    payee, (sent, *read) = run_program(name, walk, BLOCK=int(block["number"], 16))
    payment = walk.rpc("eth_getTransactionByHash", sent)
    expect((payment["to"], payment["chainId"], walk.rpc.balance(payee)), (payee, hex(walk.net.chain_id), WEI),
           "the payment")
    expect(read, [block["hash"], *(f"{tx['hash']} {tx['from']}" for tx in block["transactions"])], "the block")
    return f"it pays, and reads a block with {len(block['transactions'])} requests from L1, by the manual's recipe"


def titanoboa(walk) -> str:
    payee, _ = run_program("titanoboa", walk)
    logs = walk.rpc.logs(abi.address_of(0x8001), None, None, "0x" + abi.word(payee).hex())
    expect([int(log["data"], 16) for log in logs], [WEI, WEI], "the withdrawals")
    return "a Vyper contract is deployed and withdraws; the manual's recipe removes the false error"


STEPS = {name: functools.partial(pay_and_read, name) for name in LIBRARIES} | {"titanoboa": titanoboa}
