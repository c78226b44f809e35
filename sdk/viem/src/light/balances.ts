// Answers `balanceOf` from a slot, for tokens whose code is known: bridged tokens and off-chain twins.
import {
  type Address,
  type Hash,
  concat,
  getCreateAddress,
  isAddressEqual,
  keccak256,
  pad,
  zeroAddress,
  zeroHash,
} from "viem";
import { twinOf } from "../twins.js";
import type { Read } from "./reader.js";
import type { Account } from "./state-proof.js";
import { UnverifiedRequestError } from "./untrusted.js";

export type BalanceCall = { token: Address; holder: Address };

/** Each bridged token is an ERC-1167 clone of the template, which the L2 bridge creates first. */
export function bridgedCodeHash(l2Bridge: Address): Hash {
  const template = getCreateAddress({ from: l2Bridge, nonce: 1n });
  return keccak256(concat(["0x363d3d373d3d3d363d73", template, "0x5af43d82803e903d91602b57fd5bf3"]));
}

/** A twin's address follows from its token's, which its code contains as the operand of a PUSH32. */
async function isTwin(read: Read, address: Address, account: Account): Promise<boolean> {
  const isTwinOf = (token: Address): boolean => isAddressEqual(twinOf(token).address, address);
  if (!account.offChain) return false;
  if (isTwinOf(zeroAddress)) return true;
  const operands = new Set((await read.code(address, account)).match(/(?<=7f0{24})[0-9a-f]{40}/g));
  return [...operands].some((token) => isTwinOf(`0x${token}`));
}

/** Null for any other contract. Only proven state decides that, so a node cannot make a token look unknown. */
export async function readBalance(read: Read, { token, holder }: BalanceCall, bridged: Hash): Promise<bigint | null> {
  // All three kinds are OpenZeppelin's ERC20, whose mapping of balances has slot 0.
  const { account, values } = await read.state(token, [BigInt(keccak256(concat([pad(holder), zeroHash])))]);
  if (account.codeSize === 0)
    throw new UnverifiedRequestError(`There is no token at ${token}. A bridged one exists from its first deposit on.`);
  return account.codeHash === bridged || (await isTwin(read, token, account)) ? values[0]! : null;
}
