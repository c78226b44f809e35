"""Blocks to prove: transfers of ether from one account."""
import json

from tools.lib.process import run

SENDER = "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"  # of secret key 1


def chain(transfers, blocks=1):
    """So many transfers in each block."""
    return {"chain": {"chainId": "0x1092", "gasLimit": "0x1c9c380", "nativeLimit": hex(max(5000000, 200000 * transfers))},
            "start": {"timestampMs": "0x18bcfe56800", "baseFee": "0x3e8"},
            "pre": {SENDER: {"nonce": "0x0", "balance": "0xde0b6b3a7640000", "code": "0x", "storage": {}}},
            "blocks": [{"transactions": [
                {"nonce": hex(i), "gasLimit": "0xc350", "maxFeePerGas": "0x3b9aca00", "maxPriorityFeePerGas": "0x1",
                 "to": f"0x{0x3300 + i:040x}", "value": "0x5", "secretKey": f"0x{1:064x}"}
                for i in range(block * transfers, (block + 1) * transfers)]} for block in range(blocks)]}


def write_witness(tandem, path, transfers):
    """What `tandem prover` takes; returns the statement's words."""
    block = path.with_suffix(".json")
    block.write_text(json.dumps(chain(transfers)))
    said = run(tandem, "exec", "block", block, "--witness", path).stdout
    assert said.count("success") == transfers, said
    return [line for line in said.splitlines() if line.startswith("statement")][0].split()[1:]


def write_runs(tandem, path, blocks, transfers=1):
    """A run for each block, of so many transfers: what `tandem prover batch` takes."""
    block = path.with_suffix(".json")
    block.write_text(json.dumps(chain(transfers, blocks)))
    said = run(tandem, "exec", "block", block, "--each", "--witness", path).stdout
    assert said.count("success") == blocks * transfers, said
    return [path.with_name(f"{path.name}.{i + 1}") for i in range(blocks)]
