"""The timelock and the council of a local network."""
from tests.lib.commands import Account
from tests.lib.counted import expect
from tests.lib.network import UPGRADE_S
from tools.lib.abi import address_of, calldata, topic

COUNCIL = [topic("tandem development council" + chr(member)) for member in range(12)]
# The slots of ERC-1967.
IMPLEMENTATION, ADMIN = (int(topic(f"eip1967.proxy.{name}"), 16) - 1 for name in ("implementation", "admin"))


def implementation(net, proxy) -> str:
    return address_of(net.l1.storage(proxy, IMPLEMENTATION))


def schedule(net, *words) -> str:
    """Returns the operation's id."""
    return net.governor.run("gov", "schedule", *words)["id"]


def execute(user, operation, refusal=""):
    said = user.start("gov", "execute", operation).finish(1 if refusal else 0).text()
    assert (refusal or "l1Transaction") in said, said


def govern(net, *operations, meanwhile=lambda: None):
    """Each is a list of words for `tandem gov schedule`. They share one delay, over which L1's clock is moved."""
    scheduled = [schedule(net, *words) for words in operations]
    meanwhile()
    net.warp(UPGRADE_S)
    for operation in scheduled:
        execute(net.governor, operation)


def as_timelock(net, contract, *call):
    """Calls the contract of that name without any delay."""
    net.l1.send(net.contracts["timelock"], net.contracts[contract], calldata(*call))


def council_sends(user, *action):
    """With the signatures of nine members."""
    file = user.net.folder / f"{action[0]}.json"
    file.unlink(missing_ok=True)
    user.run("council", "new", *action, "--out", file)
    for member, key in enumerate(COUNCIL[:9]):
        Account(user.net, f"council{member}", key).run("council", "sign", file)
    user.run("council", "send", file)


def upgrade_contracts(net, *options, meanwhile=lambda: None):
    """`tandem l1 upgrade`, before and after the delay. Returns the result of `tandem l1 verify`."""
    upgrade = "l1", "upgrade", *options, "--sender", net.dir / "l1/deployer", "--json"
    expect(net.run_at(0, *upgrade).result()["next"], "timelock", "the next step")
    meanwhile()
    net.warp(UPGRADE_S)
    done = net.run_at(0, *upgrade).result()
    expect(done["next"], "nothing", "the next step after the delay")
    verified = net.run_at(0, "l1", "verify", "--json").result()
    named = {"verifier": done["verifier"]} | verified["contracts"]
    net.contracts.update({name: address.lower() for name, address in named.items()})
    return verified
