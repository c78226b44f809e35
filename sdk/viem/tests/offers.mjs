// getOffers and bestOffer against fillers that are slow, broken or false. It needs no chain.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { bestOffer, getOffers } from "@tandem/viem";

const client = { chain: { id: 5 }, l1: { chain: { id: 1 } } },
  destination = { chain: { id: 6 } },
  [filler, token] = ["f1", "ab"].map((byte) => "0x" + byte.repeat(20));
const offer = { source: 5, destination: 6, token: null, flatFee: "10", ratePpm: 500, limit: "9", available: "100000" };
const listing = (...offers) => JSON.stringify({ filler, offers });
const saying = (text) => (response) => response.end(text),
  changed = (members) => saying(listing({ ...offer, ...members }));

const GOOD = {
  plain: saying(listing(offer)),
  several: saying(
    listing(
      null,
      { ...offer, source: 7, flatFee: "not looked at" },
      { ...offer, destination: 1, flatFee: "1" },
      { ...offer, token: token.toUpperCase().replace("X", "x"), flatFee: "2" },
      { ...offer, flatFee: "0", ratePpm: 2000, available: "4000" },
    ),
  ),
};
const SLOW = { silent: () => undefined, unfinished: (response) => response.write("{") };
const BAD = {
  ...SLOW,
  long: saying(listing(offer) + " ".repeat(300_000)),
  failing: (response) => response.writeHead(500).end(listing(offer)),
  redirecting: (response) => response.writeHead(302, { location: "/plain/offers" }).end(),
  closing: (response) => response.destroy(),
  html: saying("<html>"),
  null: saying("null"),
  nameless: saying(JSON.stringify({ filler: "<b>", offers: [offer] })),
  negative: changed({ flatFee: "-10" }),
  hex: changed({ available: "0xffff" }),
  huge: changed({ available: "9".repeat(79) }),
  fraction: changed({ ratePpm: 0.5 }),
  rebate: changed({ ratePpm: -500 }),
};

const server = createServer(({ url }, response) => ({ ...GOOD, ...BAD })[url.split("/")[1]](response));
await once(server.listen(0, "127.0.0.1"), "listening");
const urlsOf = (fillers) => Object.keys(fillers).map((name) => `http://127.0.0.1:${server.address().port}/${name}/`);
const fillers = urlsOf(GOOD),
  failed = new Map();

const offers = await getOffers(client, {
  fillers: [...urlsOf(BAD), "no URL", ...fillers],
  destination,
  timeout: 10_000,
  onError: (url, error) => failed.set(url, error.message),
});
assert.deepEqual([...failed.keys()].sort(), [...urlsOf(BAD), "no URL"].sort());
for (const url of urlsOf(SLOW)) assert.match(failed.get(url), /not answered within 10000 ms/);
assert.deepEqual(offers, [
  { url: fillers[0], filler, flatFee: 10n, ratePpm: 500, available: 100_000n },
  { url: fillers[1], filler, flatFee: 0n, ratePpm: 2000, available: 4000n },
]);
const flatFees = async (route) =>
  (await getOffers(client, { fillers, timeout: 60_000, ...route })).map(({ flatFee }) => flatFee);
assert.deepEqual([await flatFees({}), await flatFees({ destination, token })], [[1n], [2n]]);

// A fee is rounded up and stays below the amount, and an offer ends at what is available.
assert.deepEqual(
  [0n, 1n, 2n, 501n, 4000n, 4001n, 100_000n, 100_001n].map(
    (amount) => bestOffer(offers, amount, { maxFee: amount })?.fee,
  ),
  [undefined, undefined, 1n, 2n, 8n, 13n, 60n, undefined],
);
assert.deepEqual(
  [7n, 8n].map((maxFee) => bestOffer(offers, 4000n, { maxFee })?.fee),
  [undefined, 8n],
);
// By default it is at most 1 %.
assert.deepEqual(
  [999n, 1000n].map((amount) => bestOffer([{ ...offers[0], ratePpm: 0 }], amount)?.fee),
  [undefined, 10n],
);
server.close();
