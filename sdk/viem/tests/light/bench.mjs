// Prints the processor time of reading a slot, in milliseconds, for each number of validators among the arguments.
// The node's answers are made beforehand, and are parsed from text as they would be from the network.
import assert from "node:assert/strict";
import { custom, pad, toHex } from "viem";
import { MockChain, address, newSet } from "./mock.mjs";

const BLOCKS = 60,
  SLOTS = 4,
  STORE = address(0x5107);

async function measure(validators) {
  const storage = Object.fromEntries([...Array(SLOTS).keys()].map((slot) => [slot, BigInt(slot + 1)])),
    chain = new MockChain({ [STORE]: { code: "0x00", storage } }, newSet("bench", Array(validators).fill(1))),
    answers = {};
  const rpc = custom({ request: async ({ method }) => JSON.parse(answers[method]) }),
    client = chain.client({ rpc }),
    times = { first: [], further: [] };
  for (let block = 0; block <= BLOCKS; block++) {
    answers.tandem_getQuorumCertificate = JSON.stringify(chain.certificate(chain.mine().height));
    for (let slot = 0; slot < SLOTS; slot++) {
      answers.eth_getProof = JSON.stringify(chain.proof(STORE, [pad(toHex(slot))]));
      const before = process.cpuUsage(),
        value = await client.getStorageAt({ address: STORE, slot: toHex(slot) }),
        { user, system } = process.cpuUsage(before);
      assert.equal(BigInt(value), storage[slot]);
      times[slot ? "further" : "first"].push((user + system) / 1000);
    }
  }
  return { start: times.first.shift(), ...times };
}

for (const validators of process.argv.slice(2)) console.log(JSON.stringify(await measure(Number(validators))));
