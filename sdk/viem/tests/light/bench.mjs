// Prints the processor time of reading a slot, in milliseconds, for each number of validators among the arguments.
// Without arguments, it prints that of reading a receipt, and the number of requests.
// The node's answers are made beforehand, and are parsed from text as they would be from the network.
import assert from "node:assert/strict";
import { custom, pad, toHex } from "viem";
import { signTransaction } from "./ledger.mjs";
import { CHAIN_ID, MockChain, address, newSet } from "./mock.mjs";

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

/** Of a transfer in a block of `size` transfers, which is `depth` blocks behind the newest. It takes the last of six. */
async function measureReceipt(size, depth) {
  const fees = { chainId: toHex(CHAIN_ID), gas: "0x5208", maxFeePerGas: "0x9", maxPriorityFeePerGas: "0x1" },
    transfer = { ...fees, type: "0x2", to: STORE, value: "0x1", input: "0x", accessList: [] },
    chain = new MockChain({}),
    answers = {};
  chain.next = Array.from({ length: size }, (_, i) => ({
    tx: signTransaction({ ...transfer, nonce: toHex(i) }, pad("0x1")),
  }));
  const { hash } = chain.next[0].tx;
  for (let block = 0; block <= depth; block++) chain.mine();
  let requests, ms;
  const request = async (call) => (
    requests++,
    JSON.parse((answers[JSON.stringify(call)] ??= JSON.stringify(await chain.request(call))))
  );
  for (let round = 0; round < 6; round++) {
    const client = chain.client({ rpc: custom({ request }) });
    await client.getChainId(); // which reads L1
    requests = 0;
    const before = process.cpuUsage();
    assert.equal((await client.getTransactionReceipt({ hash })).status, "success");
    const { user, system } = process.cpuUsage(before);
    ms = (user + system) / 1000;
  }
  return { size, depth, requests, ms };
}

if (process.argv.length === 2)
  console.log(
    JSON.stringify([await measureReceipt(1, 0), await measureReceipt(1, 256), await measureReceipt(1000, 0)]),
  );
for (const validators of process.argv.slice(2)) console.log(JSON.stringify(await measure(Number(validators))));
