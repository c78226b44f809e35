// Values as text. Quantities are JSON-RPC's hex strings or numbers; amounts go through BigInt and stay exact.

export const count = quantity => BigInt(quantity).toLocaleString("en");
export const hex = number => "0x" + BigInt(number).toString(16);
// Precompiles and system contracts differ only at the end.
export const short = digits => /^0x..0{8}/.test(digits) ? `${digits.slice(0, 6)}…${digits.slice(-4)}`
  : digits.slice(0, 10) + "…";
export const lengthOf = data => (data.length - 2) / 2;
export const time = ms => new Date(Number(ms)).toISOString().replace("T", " ").slice(0, 19) + " UTC";
export const dateOf = day => time(86400000 * day).slice(0, 10);

export function age(ms) {
  if (ms < 10000) return (ms / 1000).toFixed(1) + " s";
  if (ms < 120000) return Math.round(ms / 1000) + " s";
  if (ms < 7200000) return Math.round(ms / 60000) + " min";
  return Math.round(ms / 3600000) + " h";
}

export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let i = 0;
  for (; n >= 1024 && i < units.length - 1; i++) n /= 1024;
  return (i ? n.toFixed(1) : n) + " " + units[i];
}

export function scaled(wei, decimals, unit) {
  const one = 10n ** BigInt(decimals), fraction = String(wei % one).padStart(decimals, "0").replace(/0+$/, "");
  return count(wei / one) + (fraction && "." + fraction) + " " + unit;
}

// In the unit that needs the fewest leading zeros.
export function amount(quantity) {
  const wei = BigInt(quantity);
  if (wei === 0n || wei >= 10n ** 14n) return scaled(wei, 18, "ETH");
  return wei >= 10n ** 6n ? scaled(wei, 9, "gwei") : count(wei) + " wei";
}

export const plural = (n, noun) => count(n) + " " + noun + (BigInt(n) === 1n ? "" : "s");
