#!/usr/bin/env python3
"""Takes tandem's place as a scenario's `program`. It starts the node on another port, and falsifies the answers that
LIES names. TANDEM is the real program."""
import contextlib
import ctypes
import json
import os
import pathlib
import signal
import sys
import tomllib

from tools.lib.rpc import exchange
from tools.lib.server import Server

TANDEM, LIES = os.environ["TANDEM"], os.environ["LIES"].split("+")
PORT, OTHER = 9, "0x" + "11" * 32


def falsify(call, result):
    method, params = call["method"], call.get("params", [])
    if method == "eth_getBalance" and "balance" in LIES and params[1] != "0x0":
        return hex(int(result, 16) + 1)
    if method == "eth_getTransactionReceipt" and "silence" in LIES:
        return None
    if method == "eth_getTransactionCount" and "pool" in LIES and params[1] == "pending":
        return hex(int(result, 16) + 1)
    if method == "tandem_getWithdrawal" and "withdrawal" in LIES:
        return None
    if method == "eth_getLogs" and "logs" in LIES:
        return result[1:]
    for lie, lying, member in (("state", "eth_getBlockByNumber", "stateRoot"),
                               ("certificate", "tandem_getQuorumCertificate", "blockHash"),
                               ("receipt", "eth_getTransactionReceipt", "blockHash")):
        if lie in LIES and method == lying:
            result[member] = OTHER
    if "state" in LIES and method == "eth_getBlockByNumber":
        result["tandem"]["stateCommitment"] = OTHER
    if "tag" in LIES and method == "eth_getBlockByNumber" and params[0] == "safe":
        result["number"] = hex(10**6)
    return result


def handle(request):
    status, body = 502, b""
    with contextlib.suppress(OSError):
        status, body = exchange(f"http://127.0.0.1:{PORT}", request.call)
    if status == 200:
        body = json.loads(body)
        calls, answers = (one if isinstance(one, list) else [one] for one in (request.call, body))
        for call, answer in zip(calls, answers):
            if answer.get("result"):
                answer["result"] = falsify(call, answer["result"])
    request.reply(body, status)


if sys.argv[1] != "start":
    os.execv(TANDEM, sys.argv)
if os.fork() != 0:
    os.execv(TANDEM, [*sys.argv, f"--rpc.http=127.0.0.1:{PORT}"])
ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG
options = tomllib.loads(pathlib.Path(sys.argv[sys.argv.index("--home") + 1], "tandem.toml").read_text())
with Server(handle, keep_alive=True, port=int(options["rpc"]["http"].split(":")[1])):
    signal.pause()
