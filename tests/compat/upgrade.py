"""`tandem l1 upgrade` and `verify` on the contracts of a stored network of an earlier release."""
from tests.lib.counted import expect
from tests.lib.governance import upgrade_contracts
from tests.lib.network import PATIENCE_S, UPGRADE_S
from tests.lib.paths import secret
from tools.lib.abi import calldata
from tools.lib.process import run
from tools.lib.waiting import until

CAPACITY, INBOX_RATE = 2_000_000, 15_625
RISKS = {"0.2": ["Chain is that of release 0.2", "Bridge is that of release 0.2",
                 "capacity undeclared: a minority can drop final blocks", "one key decides after a fault",
                 "operations never expire"],
         "0.3": ["Chain is that of release 0.3", "the proposer decides alone"], "0.4": [], "0.5": []}


def tandem(chain, *words, code=0):
    return run(chain.tandem, *words, "--home", chain.home(), "--l1.confirmations", "latest", code=code,
               timeout=PATIENCE_S)


def risks(chain):
    """Those that `verify` names while it passes."""
    said = tandem(chain, "l1", "verify").stdout
    return [risk for release in RISKS for risk in RISKS[release] if risk in said]


def create_chain(net, chain_id):
    """One more in the present factory, with a capacity."""
    home, file = net.folder / f"chain{chain_id}", ["--genesis", net.folder / f"{chain_id}.json"]
    factory = net.l1.address(net.l1.address(net.chain, "messageHub()"), "owner()")
    creator = ["--sender", secret(net.folder / "creator", net.keys[6][2:])]
    for words in (["genesis", "new", "--profile", "development", "profile=single", f"provingCapacity={CAPACITY}",
                   "--chain-id", chain_id, "--l1", net.l1, "--factory", factory, *creator],
                  ["init", "--validator", "--light", "--home", home, "--l1", net.l1],
                  ["genesis", "add-validator", home / "registration.json"]):
        run(net.tandem, *words, *file)
    tandem(net, "chain", "create", *file, *creator)
    return file


def upgrade(net, own, other):
    """From the home of one chain, whose capacity it declares. The other's has an operation of its own."""
    governor = ["--sender", net.dir / "l1/deployer", "--json"]

    def step(chain, *flags):
        return tandem(chain, "l1", "upgrade", *governor, *flags).json()["next"]

    expect(step(own, "--capacity", CAPACITY), "timelock", "the next step")
    expect(step(other), "timelock", "the next step, from the other home")
    operation, = tandem(own, "gov", "list", "--json").json()["operations"]
    expect(sorted(call["function"].split("(")[0] for call in operation["calls"]),
           ["add", *["grantRole"] * 4, "releaseHub", "revokeRole", "revokeRole", "setCapacity", "setMembers",
            "setScheduler", "setTeeFactor", "setVersion", "setVersion", "switchRewards", "takeOver",
            "upgradeAndCall", "upgradeAndCall", "upgradeTo"],
           "its calls")
    second = tandem(other, "gov", "schedule", "set-capacity", 2 * CAPACITY, *governor).json()["id"]
    expect(risks(own), RISKS["0.2"], "the risks while it waits")
    assert f"tandem gov cancel {second[:18]}" in tandem(own, "l1", "upgrade", *governor).stderr
    net.l1.pass_time(UPGRADE_S)
    expect(step(other), "nothing", "the next step after the delay")
    for chain in net.chains:
        chain.contracts["council"] = net.l1.address(chain.chain, "council()")
    tandem(other, "gov", "execute", second, *governor)
    for times, chain in enumerate((own, other), 1):
        expect(net.l1.read(chain.chain, "provingCapacity()") + net.l1.read(chain.chain, "inboxRate()"),
               [times * CAPACITY, times * INBOX_RATE], "capacity and inbox rate")
        expect(risks(chain), [], "the risks afterwards")
    assert "two guests prove version 2, in entries 2 and 3" in tandem(own, "l1", "verify").stdout


def upgrade_running(net):
    """The contracts of releases 0.3 to 0.5, under daemons that go on."""
    net.other.contracts["council"] = upgrade_contracts(net)["contracts"]["council"]
    expect(risks(net.other), [], "the risks afterwards")


def activate(net):
    """Version 4, until L1 has a batch of it."""
    for node in range(len(net.pids())):
        net.restart_node(node, "--upgrade.version=4")
    until("n0 is back", lambda: net.head() >= 0, PATIENCE_S)
    net.await_l1("version 4", lambda: net.protocol() == 4)
    net.await_commit(net.height())


def check_forged_history(net, old):
    """The replaced code counts as release 0.2's only with its instructions, and with this deployment's governor."""
    code, governor = net.l1("eth_getCode", old, "latest"), net.contracts["timelock"][2:]
    for forged in (code.replace(calldata("resume()")[2:], "5a" * 4), code.replace(governor, "5a" * 20)):
        net.l1.set_code(old, forged)
        net.l1.mine()
        assert "the proxy of Chain ran other code" in tandem(net, "l1", "verify", code=1).stdout
