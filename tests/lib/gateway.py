"""`tandem testnet gateway` without nodes, in front of an anvil that the test runs at port `base + 9`."""
import json

from tests.lib.network import Network
from tools.lib.process import stat
from tools.lib.rpc import Client

NO_PROCESS = {"pid": 0, "start": 0}


def describe(net: Network, gateway: dict[str, int]) -> None:
    (net.dir / "testnet.json").write_text(json.dumps({
        "version": 1, "validators": 1, "followers": 0, "basePort": net.base, "intervalMs": 1000, "faults": True,
        "supervisor": NO_PROCESS, "processes": [NO_PROCESS], "l1": "anvil", "services": [NO_PROCESS] * 3 + [gateway]}))


def start_gateway(net: Network) -> Client:
    """Node 0's endpoint. It ends with `net`, whose name must be ""."""
    door = Client(f"http://127.0.0.1:{net.base + 8}")
    describe(net, NO_PROCESS)
    gateway = net.start("testnet", "gateway", "--dir", net.dir)
    gateway.until("the gateway", lambda: door("eth_chainId"), ignore=OSError)
    describe(net, {"pid": gateway.pid, "start": int(stat(gateway.pid)[19])})
    return door
