#!/usr/bin/env python3
"""`tandem dev` beside anvil: the time to the first answer, and a test with a snapshot and ten transactions."""
import argparse
import contextlib
import http.client
import json
import pathlib
import statistics
import time
from typing import Any

from tests.bench.figures import row
from tests.lib.paths import ANVIL
from tools.lib.ports import free_port
from tools.lib.process import Process
from tools.lib.rpc import request

SENDER, CONTRACT = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266", "0x" + "c0" * 20
COUNTER = "0x5f54600101805f555f5fa1"  # adds one to slot 0, and logs it
POLL_S = 0.0005


def call(connection: http.client.HTTPConnection, method: str, *params: Any) -> Any:
    """Test tools keep their connection, which the tests' own client does not."""
    connection.request("POST", "/", json.dumps(request(method, *params)).encode(), {"Content-Type": "application/json"})
    return json.load(connection.getresponse())["result"]


def one_test(connection: http.client.HTTPConnection) -> float:
    began = time.perf_counter()
    snapshot = call(connection, "evm_snapshot")
    for _ in range(10):
        sent = call(connection, "eth_sendTransaction", {"from": SENDER, "to": CONTRACT})
        while call(connection, "eth_getTransactionReceipt", sent) is None:
            pass
    assert int(call(connection, "eth_getStorageAt", CONTRACT, "0x0", "latest"), 16) == 10
    assert call(connection, "evm_revert", snapshot)
    return time.perf_counter() - began


def one_start(command: list[Any], tests: int) -> tuple[float, float]:
    """Seconds to the first answer, and of the median test."""
    port, began = free_port(), time.perf_counter()
    with (Process(*command, "--quiet", "--port", port) as node,
          contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection):
        while True:
            try:
                call(connection, "eth_chainId")
                break
            except ConnectionRefusedError:
                connection.close()
                node.check_alive()
                time.sleep(POLL_S)
        started = time.perf_counter() - began
        call(connection, "anvil_setCode", CONTRACT, COUNTER)
        median = statistics.median(one_test(connection) for _ in range(tests))
        node.stop()
        return started, median


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("--starts", type=int, default=15)
    parser.add_argument("--tests", type=int, default=20, help="after each start")
    args = parser.parse_args()
    if ANVIL is None:
        parser.error("no anvil: run `make npm`")
    runs = [(*one_start([args.tandem.resolve(), "dev"], args.tests), *one_start([ANVIL], args.tests))
            for _ in range(args.starts)]
    ms = [1000 * statistics.median(column) for column in zip(*runs)]
    for name, ours, anvil in ("first answer", ms[0], ms[2]), ("a snapshot and ten transactions", ms[1], ms[3]):
        row(f"{name}: tandem dev, anvil", f"{ours:.1f}, {anvil:.1f} ms")
        row(f"{name}: over anvil's", f"{ours / anvil:.2f}", "≤ 1.0", ours <= anvil)


if __name__ == "__main__":
    main()
