// What the user types and reads.
import { AlreadySentError, PartlyDoneError, RiskError, type TokenMetadata } from "@tandem/viem";
import { type Address, BaseError, HttpRequestError, formatUnits, getAddress, isAddress, parseUnits } from "viem";

export const short = (hex: string): string => `${hex.slice(0, 6)}…${hex.slice(-4)}`;

/** Cut, never rounded up. Groups are set apart by spaces, since a comma is the decimal sign in many places. */
export function formatAmount(amount: bigint, { decimals, symbol }: TokenMetadata): string {
  const [whole = "", fraction = ""] = formatUnits(amount, decimals).split(".");
  const shown = fraction.slice(0, whole === "0" ? fraction.search(/[1-9]/) + 6 : 6).replace(/0+$/, "");
  return `${whole.replace(/\B(?=(\d{3})+$)/g, "\u202f")}${shown && "." + shown} ${symbol}`;
}

export const ETHER = { name: "Ether", symbol: "ETH", decimals: 18 };
export const formatEther = (wei: bigint): string => formatAmount(wei, ETHER);

/** In percent, rounded up to two decimals. */
export const formatShare = (part: bigint, whole: bigint): string =>
  `${Number((part * 10_000n + whole - 1n) / whole) / 100}\u00a0%`;

export const formatDate = (seconds: number): string =>
  new Date(1000 * seconds).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });

/** Of ether, rounded up to two digits, and in gwei where nobody could count the zeros. */
export function formatEstimate(amount: bigint, ether: TokenMetadata): string {
  const step = 10n ** BigInt(Math.max(0, String(amount).length - 2)),
    unit = amount < 10n ** 12n ? { ...ether, decimals: 9, symbol: "gwei" } : ether;
  return `about ${formatAmount(((amount + step - 1n) / step) * step, unit)}`;
}

export function readAmount(text: string, { decimals }: TokenMetadata): bigint {
  const match = /^(?=.*\d)\d*(?:\.(\d*))?$/.exec(text.trim());
  if (!match || (match[1] ?? "").length > decimals)
    throw new Error(`Write the amount like 1.5, with at most ${decimals} decimals.`);
  return parseUnits(match[0], decimals);
}

export function readAddress(text: string, what: string): Address {
  const address = text.trim();
  if (!isAddress(address, { strict: false })) throw new Error(`The ${what} must be an address: 0x and 40 hex digits.`);
  if (!isAddress(address)) throw new Error(`The ${what}'s checksum is wrong. Copy the address again.`);
  return getAddress(address);
}

const rootOf = (error: unknown) =>
  (error instanceof BaseError ? error.walk() : error) as { code?: number; message?: string } | undefined;
export const isDeclined = (error: unknown): boolean => rootOf(error)?.code === 4001;

/** A contract can choose part of the text, so it is cut and loses its control characters. */
export function explain(error: unknown): string {
  if (error instanceof PartlyDoneError) return `${explain(error.cause)} ${error.message}`;
  if (error instanceof AlreadySentError && error.isUnnamed)
    return "Your wallet may have sent this already. Look there; to send it once more, reload the page.";
  if (error instanceof AlreadySentError)
    return `You have sent this already, as ${error.hash}. To send it once more, reload the page.`;
  if (error instanceof RiskError) return error.risk;
  if (isDeclined(error)) return "You declined in your wallet.";
  const request = error instanceof BaseError && error.walk((cause) => cause instanceof HttpRequestError);
  if (request instanceof HttpRequestError) return `${new URL(request.url).host} does not answer.`;
  const text = error instanceof BaseError ? error.details || error.shortMessage : String(rootOf(error)?.message ?? error);
  return text.replace(/[\p{C}\p{M}]/gu, " ").slice(0, 400);
}
