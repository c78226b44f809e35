// Readers for JSON that the node may have made up. Each returns a value of the exact form, or throws.
import { type Hex, BaseError, numberToHex } from "viem";
import { TandemError } from "../errors.js";

/**
 * A request to `verifiedTransport` that has no verified answer.
 * The name's ending tells `ifUnanswered` that the endpoint has failed, and not the contract.
 */
export class UnverifiedRequestError extends TandemError {
  override name = "UnverifiedRequestError";
}

/**
 * Only the text of the node's error goes on. viem would take its data for the revert of a call, and by CCIP-Read repeat
 * the call with arguments that the node has chosen. Characters that control a terminal or reorder a line are replaced.
 */
export function nodeFailure(method: string, error: unknown): UnverifiedRequestError {
  const text = String(error instanceof BaseError ? error.details || error.shortMessage : error).slice(0, 200);
  return new UnverifiedRequestError(
    `The node has failed at ${method}: ${text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "?")}`,
  );
}

/** For a request that no node could prove its answer to. */
export const unverifiable = (what: string, reason: string): UnverifiedRequestError =>
  new UnverifiedRequestError(
    `${what} cannot be verified: ${reason}. To trust the node for it, list the method in \`unverified\`.`,
  );

/** `fault` says what is wrong with the node's answer. */
export const invalid = (fault: string): UnverifiedRequestError =>
  new UnverifiedRequestError(`The node's answer is invalid: ${fault}. Use another node.`);

export function check(condition: unknown, fault: string): asserts condition {
  if (!condition) throw invalid(fault);
}

/** Returns `verified`, whose strings are in lower case, and throws unless the answer has its defined members alike. */
export function checkSame<const T>(answer: unknown, verified: T, name: string): T {
  if (typeof verified !== "object" || verified === null) {
    check((typeof answer === "string" ? answer.toLowerCase() : answer) === verified, `${name} is not the verified one`);
    return verified;
  }
  if (Array.isArray(verified)) readList(answer, name, verified.length);
  const members = readObject(answer, name);
  for (const [key, member] of Object.entries(verified))
    if (member !== undefined) checkSame(members[key], member, `${name}.${key}`);
  return verified;
}

export function readObject(value: unknown, name: string): Record<string, unknown> {
  check(typeof value === "object" && value !== null, `${name} is not an object`);
  return value as Record<string, unknown>;
}

export function readList(value: unknown, name: string, min: number, max = min): unknown[] {
  check(
    Array.isArray(value) && value.length >= min && value.length <= max,
    `${name} is not a list of the right length`,
  );
  return value;
}

/** In lower case, with exactly `size` bytes if that is given. */
export function readBytes(value: unknown, name: string, size?: number): Hex {
  check(typeof value === "string" && value.length % 2 === 0 && /^0x[0-9a-f]*$/i.test(value), `${name} is not bytes`);
  check(size === undefined || value.length === 2 + 2 * size, `${name} does not have ${size} bytes`);
  return value.toLowerCase() as Hex;
}

/** An unsigned integer of at most `bits`, which is a multiple of 4 up to 256. */
export function readQuantity(value: unknown, name: string, bits: number): bigint {
  check(
    typeof value === "string" && value.length <= 2 + bits / 4 && /^0x[0-9a-f]+$/i.test(value),
    `${name} is not a quantity of ${bits} bits`,
  );
  return BigInt(value);
}

/** The same as JSON-RPC writes it, without leading zeros. */
export const readHexQuantity = (value: unknown, name: string, bits: number): Hex =>
  numberToHex(readQuantity(value, name, bits));
