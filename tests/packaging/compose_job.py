#!/usr/bin/env python3
"""Runs the Compose files with Docker Compose on podman, in a network namespace: a lone validator on anvil, with mock
proofs, first with its own job store and then with PostgreSQL. Needs root. Usage: compose_job.py BUILD"""
import os
import pathlib
import re
import resource
import shutil
import sys

from tests.lib import machines
from tests.lib.anvil import Anvil
from tests.lib.counted import check, passed, skip_unless
from tests.lib.paths import ROOT, scratch, secret
from tests.packaging import podman
from tests.packaging.prefix import KUBERNETES
from tools.lib.abi import ETHER
from tools.lib.process import Process, enter_namespaces, run
from tools.lib.rpc import Client, page
from tools.lib.waiting import wait_for

BUILD = pathlib.Path(sys.argv[1]).resolve()
HOST, OWNER = "10.88.0.1", "1234:1234"


def found(folder, l1):
    def tandem(*words):
        printed = run("tandem", *words, cwd=folder).stdout
        for account in re.findall(r"^(?:L1 account|deployer) +(0x\w+)", printed, re.M):
            l1.set_balance(account, 10**6 * ETHER)
    there = "--l1", l1.url
    sender = "--sender", secret(folder / "deployer", "d0" * 32)
    tandem("genesis", "new", "--profile", "development", "--chain-id", 4242, *there, *sender, "profile=single",
           "batch.blocksMin=16", "batch.blocksMax=32")
    tandem("init", "--home", "home", "--light", "--validator", "--genesis", "genesis.json", *there)
    tandem("genesis", "add-validator", "--stake", "32ether", "home/registration.json")
    tandem("l1", "deploy", "--genesis", "genesis.json", *there, *sender, "--home", "founder")
    tandem("testnet", "mock", "--genesis", "genesis.json", *there)
    tandem("init", "--home", "home", "--genesis", "genesis.json")
    (folder / "home/password").rename(folder / "password")
    run("chown", "-R", OWNER, folder / "home", folder / "password")


def walk(folder):
    def compose(*words, **options):
        return run(KUBERNETES / "docker-compose", *words, cwd=folder, **options)

    def finalized():
        return int(Client("http://127.0.0.1:8645")("eth_getBlockByNumber", "finalized", False)["number"], 16)

    for path in (ROOT / "packaging/docker").glob("compose*.yaml"):
        shutil.copy(path, folder)
    # A sandbox may not let limits rise to the file's, or to podman's default for processes.
    limits = f"nofile: {min(65536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])}, nproc: 4096"
    (folder / "compose.yaml").write_text((folder / "compose.yaml").read_text().replace("nofile: 65536", limits))
    (folder / ".env").write_text(f"OWNER={OWNER}\nJOBS_PASSWORD=open\nPOSTGRES_IMAGE={podman.POSTGRES}\n")

    compose("up", "-d")
    wait_for("a settled batch", finalized)
    check("signing" in compose("exec", "-T", "node", "tandem", "status").stdout, "the validator signs and settles")
    podman.podman("healthcheck", "run", "tandem-node-1")
    wait_for("the worker", lambda: "waiting for a job" in compose("logs", "prover").stdout)
    compose("stop")
    codes = podman.podman("ps", "--all", "--format={{.ExitCode}}").stdout.split()
    check(codes == ["0"] * 3, "all three stop with status 0")
    compose("down")

    files = "-f", "compose.yaml", "-f", "compose.fleet.yaml"
    up = Process(KUBERNETES / "docker-compose", *files, "up", "-d", "--scale", "prover=2", cwd=folder)
    # Podman leaves the timing of health checks to systemd.
    check_health = "healthcheck", "run", "tandem-jobs-1"
    wait_for("the fleet", lambda: podman.podman(*check_health, code=None) and up.poll() is not None, every=2)
    assert up.returncode == 0, up.report()
    wait_for("two workers", lambda: 'tandem_fleet_workers{state="idle"} 2' in page("http://127.0.0.1:9646/metrics")[1])
    before = wait_for("the node", finalized)
    wait_for("another settled batch", lambda: finalized() > before)
    passed("with PostgreSQL, two workers wait and the chain goes on")
    check("nvidia" in compose(*files, "-f", "compose.gpu.yaml", "config").stdout, "the file for GPUs merges with them")


def main():
    skip_unless(os.geteuid() == 0, "debootstrap and podman need root")
    podman.base_archive(BUILD / "deb")
    enter_namespaces("--inside" in sys.argv, BUILD)
    with scratch(ignore_cleanup_errors=True) as folder:
        machines.make_bridge(folder, HOST, "")
        podman.set_up(folder, BUILD / "deb")
        os.environ.update(DOCKER_HOST="unix:///run/podman.sock", DOCKER_CONFIG=f"{folder}/docker")
        service = Process("podman", "system", "service", "--time=0", os.environ["DOCKER_HOST"])
        service.until("podman's socket", pathlib.Path("/run/podman.sock").exists)
        try:
            with Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 60_000_000, "--slots-in-an-epoch", 1,
                       "--no-request-size-limit", "--cache-path", folder / "anvil", host=HOST, port=8545) as l1:
                found(folder, l1)
                walk(folder)
        except (SystemExit, AssertionError):
            for name in podman.podman("ps", "--all", "--format={{.Names}}").stdout.split():
                print(f"--- {name}", podman.podman("logs", "--tail=6", name).text(), sep="\n")
            raise
        finally:
            podman.podman("rm", "--all", "--force", "--time=0")
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
