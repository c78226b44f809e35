// The addresses and topics that eth_getLogs asks for.
import { type Hex, keccak256 } from "viem";
import { TandemError } from "../errors.js";
import type { Log } from "./block.js";

/** Empty if any value matches. */
function alternativesOf(given: unknown, name: string, bytes: number): Hex[] {
  const values: unknown[] = Array.isArray(given) ? given : [given ?? null];
  if (values.includes(null) && (name === "topic" || !Array.isArray(given))) return [];
  return values.map((value) => {
    if (typeof value === "string" && RegExp(`^0x[0-9a-f]{${2 * bytes}}$`, "i").test(value))
      return value.toLowerCase() as Hex;
    throw new TandemError(`A filter's ${name} must be hexadecimal with ${bytes} bytes, and is ${String(value)}.`);
  });
}

/** The three bits that a value sets in a bloom. */
function bloomOf(value: Hex): bigint {
  const hash = keccak256(value);
  return [2, 6, 10].reduce((bits, at) => bits | (1n << BigInt(parseInt(hash.slice(at, at + 4), 16) % 2048)), 0n);
}

export class LogFilter {
  /** The alternatives for the address, and then for each topic. */
  private readonly wanted: Hex[][];
  private readonly blooms: bigint[][];

  constructor({ address, topics }: Record<string, unknown>) {
    const positions = topics ?? [];
    if (!Array.isArray(positions) || positions.length > 4)
      throw new TandemError("A filter's topics must be a list of at most 4.");
    this.wanted = [alternativesOf(address, "address", 20), ...positions.map((one) => alternativesOf(one, "topic", 32))];
    this.blooms = this.wanted.map((values) => values.map(bloomOf));
  }

  /** False if a block with that bloom has no such log. */
  mayMatch(logsBloom: Hex): boolean {
    const bloom = BigInt(logsBloom);
    return bloom !== 0n && this.blooms.every((all) => all.length === 0 || all.some((bits) => (bloom & bits) === bits));
  }

  /** As at a node, a log must have a topic also where any value matches. */
  matches({ address, topics }: Log): boolean {
    const values = [address, ...topics];
    return this.wanted.every((all, i) => i < values.length && (all.length === 0 || all.includes(values[i]!)));
  }
}
