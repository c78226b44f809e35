// Readers for JSON that the node may have made up. Each returns a value of the exact form, or throws.
import { type Hex, BaseError } from "viem";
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

/** Throws unless `condition` holds. `fault` says what is wrong with the node's answer. */
export function check(condition: unknown, fault: string): asserts condition {
  if (!condition) throw new UnverifiedRequestError(`The node's answer is invalid: ${fault}. Use another node.`);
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
