#!/usr/bin/env python3
"""Follows docs/operate/found.md and docs/operate/join.md, with the commands taken from those pages, on machines
that are network namespaces.  Four validators found a chain with an L1, a fifth joins, and one leaves.

    founder   v1   v3   v4 ── signer   v5   nat ── v2 (private network, one forwarded port)
       ╰──────┴────┴────┴───────┴──────┴─────┴──── bridge, with anvil as l1.test

Everything runs in namespaces of its own and ends with this process.  Needs root or unprivileged user namespaces, and
ip and nft.  Usage: manual.py TANDEM [--keep DIR]"""
import argparse
import json
import pathlib
import re
import shutil
import sys
import tempfile

from tests.lib import anvil, machines
from tests.lib.anvil import NO_ANVIL, Anvil
from tests.lib.counted import check
from tests.lib.machines import PATIENCE_S, commands
from tests.lib.paths import ANVIL
from tools.lib.abi import ETHER, calldata
from tools.lib.process import enter_namespaces
from tools.lib.rpc import Client
from tools.lib.waiting import until

PUBLIC, PRIVATE = "10.77.0.", "192.168.77."
HOSTS = {"l1": 1, "founder": 10, "v1": 11, "nat": 12, "v3": 13, "v4": 14, "v5": 15, "signer": 20}
L1 = "http://l1.test:8545"
FEE_VAULT, TREASURY, GOVERNOR = ("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
                                 "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
                                 "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB")
# All that is added to the manual's commands: short epochs and cheap key files.
QUICKER = {"tandem genesis new": "--light epochLength=64 blockIntervalMs=500 batch.blocksMin=16 batch.blocksMax=32",
           "tandem init": "--light"}
NAT = f"""table ip nat {{
    chain in {{ type nat hook prerouting priority -100; iifname "eth0" tcp dport 30645 dnat to {PRIVATE}2; }}
    chain out {{ type nat hook postrouting priority 100; oifname "eth0" masquerade; }}
}}"""


def wait_for(what, look):
    check(until(what, look, PATIENCE_S, 0.5), what)


def fund(address, ether):
    Client(L1)("anvil_setBalance", address, hex(ether * ETHER))


class Machine(machines.Machine):
    quicker, fund = QUICKER, staticmethod(fund)

    def make_owner(self):
        """The operator's wallet, owner.json."""
        made = self.shell("tandem keys new owner --no-guard --light --home wallet; cp wallet/keys/owner.json .")
        self.env["OWNER"] = re.search(r"address +(0x\w+)", made)[1]
        fund(self.env["OWNER"], 40)


def make_network(folder):
    machines.make_bridge(folder, f"{PUBLIC}1", f"{PUBLIC}{HOSTS['nat']} v2.test\n"
                         + "".join(f"{PUBLIC}{n} {name}.test\n" for name, n in HOSTS.items()))
    m = {name: Machine(folder, name, L1) for name in [*HOSTS, "v2"] if name != "l1"}
    for name in m.keys() - {"v2"}:
        m[name].connect(f"{PUBLIC}{HOSTS[name]}")
    m["nat"].shell(f"ip link add name inside type veth peer name eth0 netns v2; ip addr add {PRIVATE}1/24 dev inside;"
                   f"ip link set inside up; echo 1 > /proc/sys/net/ipv4/ip_forward; echo '{NAT}' | nft -f -")
    m["v2"].shell(f"ip addr add {PRIVATE}2/24 dev eth0; ip link set eth0 up; ip route add default via {PRIVATE}1")
    check(m["v1"].shell(f"ip route get {PRIVATE}2", required=False) is None, "v2's own address cannot be reached")
    return m


def send_genesis(founder, *machines):
    for machine in machines:
        shutil.copy(founder.folder / "genesis.json", machine.folder)


def found(m):
    founder, node, signer = m["founder"], m["v4"], m["signer"]
    plain = [m["v1"], m["v2"], m["v3"]]
    remote = commands("found.md", "With a remote signer")
    founder.env |= {"FEE_VAULT": FEE_VAULT, "TREASURY": TREASURY, "GOVERNOR": GOVERNOR, "GATEKEEPER": GOVERNOR,
                    "MEMBERS": ",".join(f"0x{256 + member:040x}" for member in range(12)), "CAPACITY": "5000000",
                    "LOAD": "1"}
    draft = founder.follow(*commands("found.md", "1. Make the draft"))
    fund(re.search(r"^deployer +(0x\w+)", draft, re.M)[1], 4 * 32 + 10 + 5)
    send_genesis(founder, *plain, signer)

    for machine in [*plain, signer]:
        machine.make_owner()
    for machine in plain:
        machine.follow(*commands("found.md", "2. Register each validator"))
    signer.env |= {"NODE_ID": re.search(r" as (\w{64})@", node.follow(remote[0]))[1], "HOST": "v4.test"}
    node.env |= {"SIGNER_ID": re.search(r" as (\w{64})@", signer.follow(remote[1]))[1], "SIGNER_HOST": "signer.test"}
    (founder.folder / "registrations").mkdir()
    for machine in [*plain, signer]:
        shutil.copy(machine.folder / ".tandem/registration.json", founder.folder / f"registrations/{machine.name}.json")

    final = founder.follow(*commands("found.md", "3. Finish the file and deploy"))
    check("the chain is on L1" in final, "the contracts are deployed")
    check("✗" not in founder.shell(f"tandem l1 verify --genesis genesis.json --governor {GOVERNOR} --l1 {L1}"),
          "they are the release's, with production delays and backing")
    send_genesis(founder, *plain, signer, node)
    printed = [machine.follow(*commands("found.md", "4. Start each validator")) for machine in plain]
    printed += [signer.follow(remote[2]), node.follow(remote[3])]
    known = re.search(r"^hash +(0x\w+)", final, re.M)[1]
    check(all(known in text for text in printed), f"every home has the founder's hash {known}")
    check(founder.typed <= 4 and all(machine.typed <= 3 for machine in [*plain, node, signer]),
          "at most four commands for the founder, and three on each other machine")
    check(not list((node.folder / ".tandem/keys").glob("*.json")), "v4's machine has no validator key")

    for machine in [*plain, node]:
        wait_for(f"{machine.name} has blocks and sees four validators online",
                 lambda: machine.height() > 5 and sum(v["online"] for v in machine.validators().values()) == 4)
    for machine, owner in zip([*plain, node], [*plain, signer]):
        info = machine.ask("validator info")
        check((info["l1Owner"], info["l1Stake"]) == (owner.env["OWNER"], str(32 * ETHER)),
              f"L1 has {machine.name}'s stake and its owner")


def join_and_leave(m):
    fifth, leaver = m["v5"], m["v1"]
    before, stake = commands("join.md", "Join a running chain")
    send_genesis(m["founder"], fifth)
    fifth.make_owner()
    fifth.follow(before)
    wait_for("v5 has caught up", lambda: fifth.height() > 0 and not fifth.ask("status")["syncing"])
    l1, chain = anvil.L1(L1), json.loads((fifth.folder / "genesis.json").read_text())["l1"]["contract"]
    l1.send(GOVERNOR, l1.address(chain, "registry()"),
            calldata("admit(address,bool)", fifth.ask("validator info")["address"], 1))
    fifth.follow(stake)
    check(fifth.typed <= 3, "joining takes three commands")
    joined, leaving = (machine.ask("validator info")["address"].lower() for machine in (fifth, leaver))
    wait_for("v5 is in the set", lambda: joined in m["v2"].validators())
    for name in ("v1", "v2", "v3", "v4", "v5", "signer"):
        check(m[name].shell("tandem doctor"), f"doctor passes beside the running {name}")

    leaver.follow(*commands("join.md", "Leave"))
    wait_for("v1 has left", lambda: "has left" in leaver.ask("validator info").get("outlook", ""))
    wait_for("the set has four validators, without v1",
             lambda: len(now := fifth.validators()) == 4 and leaving not in now)
    # Three of four make a quorum, so blocks now need the one behind NAT, the remote signer and the newcomer.
    leaver.stop()
    m["v3"].stop()
    height = max(m[name].height() for name in ("v2", "v4", "v5"))
    wait_for("v2, v4 and v5 alone make blocks", lambda: fifth.height() > height + 10)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the machines' files and logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if ANVIL is None:
        sys.exit(NO_ANVIL)
    enter_namespaces(args.inside, args.tandem.resolve().parent)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        folder = (args.keep or pathlib.Path(scratch) / "machines").resolve()
        folder.mkdir()
        try:
            machines = make_network(folder)
            Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 60_000_000, "--slots-in-an-epoch", 2,
                  "--no-request-size-limit", "--cache-path", folder / "anvil", host=PUBLIC + "1", port=8545)
            found(machines)
            join_and_leave(machines)
        except (SystemExit, AssertionError):
            for log in sorted(folder.glob("*/log")):
                print(f"--- {log.parent.name}", *log.read_text().splitlines()[-12:], sep="\n")
            raise
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
