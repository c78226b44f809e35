// Calls of Multicall3, into which viem and wagmi turn `getBalance` and `readContract` when they batch.
import {
  type Address,
  type Hex,
  decodeFunctionData,
  decodeFunctionResult,
  encodeFunctionData,
  encodeFunctionResult,
  isAddress,
  multicall3Abi,
} from "viem";
import { UnverifiedRequestError, check } from "./untrusted.js";

export type Item = { target: Address; allowFailure: boolean; callData: Hex };
export type Outcome = { success: boolean; returnData: Hex };
export type PlainCall = { to: Address; data: Hex };

const AGGREGATE3 = { abi: multicall3Abi, functionName: "aggregate3" } as const;

/** Null unless `call` has only `to`, its data and perhaps `from`. A value could make it revert, and so could a limit on gas. */
export function readPlainCall(call: unknown): PlainCall | null {
  const { to, input, data = input, ...rest } = Object(call) as Record<string, unknown>;
  if (Object.entries(rest).some(([name, value]) => name !== "from" && value !== undefined)) return null;
  const isPlain = (input ?? data) === data && typeof data === "string" && typeof to === "string";
  return isPlain && isAddress(to, { strict: false }) ? { to, data: data as Hex } : null;
}

/** The address in `data`, if that is a call of the function with this selector and one address. */
export function addressArgument(data: Hex, selector: Hex): Address | null {
  const digits = new RegExp(`^${selector}0{24}([0-9a-f]{40})$`, "i").exec(data)?.[1];
  return digits ? `0x${digits}` : null;
}

/** Null unless `data` is a call of `aggregate3`. */
export function readItems(data: Hex): readonly Item[] | null {
  try {
    const { functionName, args } = decodeFunctionData({ abi: multicall3Abi, data });
    return functionName === "aggregate3" ? args[0] : null;
  } catch {
    return null;
  }
}

export const encodeItems = (items: readonly Item[]): Hex => encodeFunctionData({ ...AGGREGATE3, args: [items] });
export const encodeOutcomes = (result: readonly Outcome[]): Hex => encodeFunctionResult({ ...AGGREGATE3, result });

/** The node's answer to `count` items. */
export function readOutcomes(answer: unknown, count: number): Outcome[] {
  let outcomes: readonly Outcome[] | undefined;
  try {
    outcomes = decodeFunctionResult({ ...AGGREGATE3, data: answer as Hex });
  } catch {
    // The decoder's message would quote the node's bytes.
  }
  check(outcomes?.length === count, "a multicall does not have one result for each call");
  return [...outcomes];
}

/**
 * Throws if `call` has a balance in a multicall that cannot be taken apart, such as a deployless or nested one. It
 * must not go to the node even if eth_call is listed, since the application believes that read to be verified.
 */
export function refuseHiddenBalance(call: unknown): void {
  const { input, data = input } = Object(call) as Record<string, unknown>;
  // getEthBalance, or aggregate3 with that or balanceOf in it. The deployless form has code before aggregate3.
  if (/^0x4d2301cc|82ad56cb0{62}20.*(4d2301cc|70a08231)0{24}/i.test(String(data)))
    throw new UnverifiedRequestError(
      "A balance in this multicall cannot be verified. Let batch.multicall use the chain's deployed Multicall3.",
    );
}
