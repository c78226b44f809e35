// Every way to falsify one field of an answer, for the mock node and for a proxy in front of a real one.
import assert from "node:assert/strict";
import { UnverifiedRequestError } from "@tandem/viem";
import { skip } from "./mock.mjs";

/** The client must refuse, for a reason that matches. viem's actions may wrap its error. */
export function refuses(read, reason, what = reason) {
  const isRefusal = (error) => error instanceof UnverifiedRequestError;
  return assert.rejects(
    read,
    (error) => reason.test((error.walk?.(isRefusal) ?? (isRefusal(error) && error)).message),
    `not refused: ${what}`,
  );
}

const flip = (text, at) => text.slice(0, at) + (parseInt(text.at(at), 16) ^ 1).toString(16) + text.slice(at).slice(1);

function changesOf(value) {
  if (value === null) return { set: () => `0x${"01".repeat(20)}` };
  if (value === "0x") return { longer: () => "0x00" };
  if (typeof value === "boolean") return { negated: (value) => !value, "as a number": Number };
  if (Array.isArray(value))
    return {
      ...(value.length > 0 && { shorter: (list) => list.slice(1) }),
      longer: (list) => [...list, list[0] ?? {}],
    };
  if (typeof value === "object") return {};
  if (!value.startsWith("0x")) return { swapped: (tree) => (tree === "rollup" ? "committee" : "rollup") };
  const changes = { "last bit": (text) => flip(text, -1), "too long": (text) => text + "01".repeat(33) };
  // A leaf, a signature and the cursor have several parts. Code has none, but is long.
  for (let at = 9; value.length > 128 && at < Math.min(value.length - 8, 800); at += 32)
    changes[`digit ${at}`] = (text) => flip(text, at);
  return changes;
}

/** Names and functions that each falsify an answer of this shape in one place. */
export function* liesAbout(value, path = "result") {
  for (const [name, change] of Object.entries(changesOf(value))) yield [`${path} ${name}`, change];
  if (typeof value !== "object" || value === null) return;
  for (const [key, member] of Object.entries(value)) {
    const within = (change) => (whole) => Object.assign(whole, { [key]: change(whole[key]) });
    const erased = member === null ? [] : [[`${path}.${key} null`, () => null]];
    for (const [name, change] of [...erased, ...liesAbout(member, `${path}.${key}`)]) {
      // The later items of a list have the form of the second, so one lie about each value is enough.
      if (!(Number(key) > 1) || name.endsWith("last bit")) yield [name, within(change)];
    }
  }
}

/**
 * Tells each lie about `sample`, a result of that method, by `hooks`, but for those whose names match `unbound`.
 * `applies` gets a request's parameters. Returns how many lies there were.
 */
export async function refusesEachLie(hooks, method, sample, read, options = {}) {
  const { applies = () => true, reasons = /answer is invalid|protocol version|no certificate|lacks the history/ } =
      options,
    lies = [...liesAbout(sample)].filter(([name]) => !options.unbound?.test(name));
  for (const [name, lie] of lies) {
    let told = 0;
    hooks[method] = (result, ...params) => {
      if (result === null || !applies(...params)) return result;
      // The client would wait for a certificate of the right set.
      if (told++ === 0 && /result\.(setHash|epoch) last/.test(name)) skip(5000);
      return lie(result);
    };
    await refuses(read(), reasons, `${method}: ${name}`);
    assert.ok(told > 0, `${method}: ${name} was refused for another reason`);
  }
  delete hooks[method];
  return lies.length;
}
