// Prints tests/chain/envelopes.json. Member i has 32 bytes of i + 1 as its key file, and 20 of them as its address.
import { decryptionShare, encrypt, registration } from "@tandem/viem/envelope";
import { toHex as hex } from "viem";

const [domain, payer, random] = [Buffer.alloc(32, 0xd0), Buffer.alloc(20, 0xa0), Buffer.alloc(32, 0x5e)];
const registered = (i) => registration(Buffer.alloc(32, i + 1), domain, Buffer.alloc(20, i + 1));

const cases = [[[1, 1, 1, 1], 126, 128], [[3, 0, 1, 5, 2, 1, 2], 3, 256]].map(([shares, length, padded]) => {
  const members = shares.map((count, i) =>
    ({ address: Buffer.alloc(20, i + 1), key: registered(i).subarray(20, 68), shares: count }));
  const terms = { nonce: 7, gas: 98304, lastHeight: 1000, padded }, plaintext = Buffer.alloc(length, "swap");
  const envelope = encrypt({ domain, members }, { payer, ...terms }, plaintext, random);
  const bytes = { domain, payer, random, plaintext, envelope, firstRegistration: registered(0),
    firstShare: decryptionShare(Buffer.alloc(32, 1), envelope) };
  return { shares, ...terms, ...Object.fromEntries(Object.entries(bytes).map(([name, value]) => [name, hex(value)])) };
});
console.log(JSON.stringify(cases, null, 1));
