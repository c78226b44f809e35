#!/usr/bin/env python3
"""Write BUILD/workloads.json: the calls from which `tandem prover check` makes its ERC-20 transfers and swaps.

Usage: python3 -m tools.workloads BUILD

The contracts are OpenZeppelin's ERC-20 and Uniswap V3, read from files of pinned npm packages as predeploys.py
does. cli/prover/check/workload.c describes the format.
"""
import argparse
import json
import pathlib
import sys
from typing import Any

from tools.lib.abi import ETHER, ZERO, calldata, encode
from tools.lib.crypto import keccak, rlp
from tools.predeploys import Source, Unavailable, hex_string, read

TOKEN = Source("@openzeppelin/contracts@4.9.6",
               "sha512-xSmezSupL+y9VkHZJGDoCBpmnB2ogM13ccaYDWqJTfS3dbuHkgjuwDFUmaFauBCboQMGB/S5UqUl2y54X99BmA==",
               "build/contracts/ERC20PresetFixedSupply.json")
FACTORY = Source("@uniswap/v3-core@1.0.1",
                 "sha512-7pVk4hEm00j9tc71Y9+ssYpO6ytkeI0y7WE9P6UcmNzhxPePwyAxImuhVsTqWK9YFvzgtvzJHi64pBl4jUzKMQ==",
                 "artifacts/contracts/UniswapV3Factory.sol/UniswapV3Factory.json")
ROUTER = Source("@uniswap/v3-periphery@1.4.4",
                "sha512-S4+m+wh8HbWSO3DKk4LwUCPZJTpCugIsHrWR86m/OrUyvSqGDTXKFfc2sMuGXCZrD1ZqO3rhQsKgdWg3Hbb2Kw==",
                "artifacts/contracts/SwapRouter.sol/SwapRouter.json")
MANAGER = ROUTER._replace(file="artifacts/contracts/NonfungiblePositionManager.sol/NonfungiblePositionManager.json")
DEPLOYER = "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"  # of secret key 1
FILLED_IN = "0x" + "a5" * 20  # stands for the address that the check puts there
SETUP_GAS, TOKEN_GAS, SWAP_GAS = 16_000_000, 200_000, 1_000_000
FEE, NEVER, ALL = 3000, 2**40, 2**256 - 1
GRANT = 10**6 * ETHER  # of each token, for each sender
SWAPS = 60  # after so many, both directions have had the same amounts

type Call = dict[str, str]


def call(to: str, gas: int, signature: str, *values: Any) -> Call:
    data = calldata(signature, *values)
    place = bytes.fromhex(data[2:]).find(bytes.fromhex(FILLED_IN[2:]))
    return {"to": to, "data": data, "gas": hex(gas)} | ({"addressAt": hex(place)} if place >= 0 else {})


def swap(router: str, a: str, b: str, number: int) -> Call:
    """Of 1, 2 or 5 tokens, so that some cross a tick with liquidity."""
    route = (a, b) if (number + number // 10) % 2 else (b, a)
    return call(router, SWAP_GAS, "exactInputSingle((address,address,uint24,address,uint256,uint256,uint256,uint160))",
                (*route, FEE, FILLED_IN, NEVER, ETHER * (1 + (number % 3)**2), 1, 0))


def workloads(artifacts: dict[Source, str]) -> dict[str, list[Call]]:
    setup: list[Call] = []

    def deploy(source: Source, *values: Any) -> str:
        address = keccak(rlp([bytes.fromhex(DEPLOYER[2:]), len(setup)]))[12:]
        code = hex_string(artifacts[source], "bytecode") + encode(*values)
        setup.append({"data": f"0x{code.hex()}", "gas": hex(SETUP_GAS)})
        return f"0x{address.hex()}"

    a, b = sorted(deploy(TOKEN, name, name, 10**30, DEPLOYER) for name in (b"A", b"B"))
    factory = deploy(FACTORY)
    router, manager = deploy(ROUTER, factory, ZERO), deploy(MANAGER, factory, ZERO, ZERO)  # without wrapped ether
    setup += [call(token, TOKEN_GAS, "approve(address,uint256)", manager, ALL) for token in (a, b)]
    setup.append(call(manager, SETUP_GAS, "createAndInitializePoolIfNecessary(address,address,uint24,uint160)",
                      a, b, FEE, 2**96))
    setup += [call(manager, SETUP_GAS,
                   "mint((address,address,uint24,int24,int24,uint256,uint256,uint256,uint256,address,uint256))",
                   (a, b, FEE, -ticks & ALL, ticks, 100 * ETHER, 100 * ETHER, 0, 0, DEPLOYER, NEVER))
              for ticks in (6000, 60, 120)]
    return {"setup": setup,
            "grants": [call(token, TOKEN_GAS, "transfer(address,uint256)", FILLED_IN, GRANT) for token in (a, b)],
            "approvals": [call(token, TOKEN_GAS, "approve(address,uint256)", router, ALL) for token in (a, b)],
            "erc20": [call(a, TOKEN_GAS, "transfer(address,uint256)", FILLED_IN, 5)],
            "swaps": [swap(router, a, b, number) for number in range(SWAPS)]}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    out = parser.parse_args().build / "workloads.json"
    if out.exists() and out.stat().st_mtime >= pathlib.Path(__file__).stat().st_mtime:
        return 0
    draft = out.with_suffix(".new")
    try:
        draft.write_text(json.dumps(workloads(read({TOKEN, FACTORY, ROUTER, MANAGER})), indent=1) + "\n")
        draft.replace(out)
    except (Unavailable, OSError) as cause:
        sys.exit(f"workloads: {cause}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
