// The addresses of off-chain twins.
import { type Address, type Hex, concat, getCreate2Address, pad, parseAbi, zeroAddress, zeroHash } from "viem";
import { readContract } from "viem/actions";
import { twinInitCode } from "./abi.js";
import type { ChainClient } from "./contracts.js";

export const FACTORY = pad("0x8004", { size: 20 });

/** By the token's address on L2, or zero. Computed here, so that no node chooses what is signed or who is paid. */
export function twinOf(token: Address): { address: Address; creation: Hex } {
  const bytecode = token !== zeroAddress ? concat([twinInitCode.token, pad(token)]) : twinInitCode.ether;
  const address = getCreate2Address({ from: FACTORY, salt: zeroHash, bytecode });
  return { address, creation: concat([zeroHash, bytecode]) };
}

/** Of any token. Before a twin is created, or without a node, nothing tells its address from an account's. */
export function isTokenTwin(client: ChainClient, address: Address): Promise<boolean> {
  const abi = parseAbi(["function underlying() view returns (address)"]);
  return readContract(client, { address, abi, functionName: "underlying" }).then(
    (token) => twinOf(token).address.toLowerCase() === address.toLowerCase(),
    () => false,
  );
}
