// The light client against a mock node and a mock L1.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { invert } from "@noble/curves/abstract/modular.js";
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { getTokenMetadata, verifiedTransport } from "@tandem/viem";
import * as viem from "viem";
import { MODULUS } from "../../src/light/poseidon2-tables.js";
import { twinOf } from "../../src/twins.js";
import { testArithmetic } from "./arithmetic.mjs";
import { testHistory } from "./history.mjs";
import { refuses, refusesEachLie } from "./lies.mjs";
import * as mock from "./mock.mjs";

const { concat, erc20Abi, keccak256, pad, slice, toHex, zeroHash } = viem;
const { CONTRACT, EPOCH_LENGTH, MockChain, address, domainOf, newSet, sign, skip } = mock;
const CERTIFICATE = "tandem_getQuorumCertificate";
const [ALICE, EMPTIED, NOBODY, STORE, VAULT, TOKEN, IMPOSTOR] = [1, 2, 3, 4, 5, 6, 7].map((i) => address(0xa000 + i));
const [ETHER_TWIN, TOKEN_TWIN] = [viem.zeroAddress, TOKEN].map((token) => twinOf(token).address.toLowerCase());
const cloneOf = (template) => concat(["0x363d3d373d3d3d363d73", template, "0x5af43d82803e903d91602b57fd5bf3"]);
const holding = (amount) => ({ [BigInt(keccak256(concat([pad(ALICE), zeroHash])))]: amount });
const ON_CHAIN = {
  [ALICE]: { nonce: 2n ** 53n - 1n, balance: viem.maxUint256 },
  [EMPTIED]: {},
  [STORE]: { nonce: 2n ** 64n - 1n, code: "0x60016002", storage: { 1: viem.maxUint256, 2: 0n } },
  [TOKEN]: { code: cloneOf(viem.getCreateAddress({ from: mock.L2_BRIDGE, nonce: 1n })), storage: holding(11n) },
};
const ACCOUNTS = {
  ...ON_CHAIN,
  [VAULT]: { code: "0x00", offChain: true, storage: { 1: 5n } },
  [ETHER_TWIN]: { code: "0x00", offChain: true, storage: holding(12n) },
  [TOKEN_TWIN]: { code: concat(["0x7f", pad(TOKEN)]), offChain: true, storage: holding(13n) },
  [IMPOSTOR]: { code: concat(["0x7f", pad(TOKEN)]), offChain: true, storage: holding(14n) },
};
const [A, B, C] = ["first", "second", "third"].map((name) => newSet(name));

const balance = (client, address = ALICE) => client.getBalance({ address });
const slot = async (client, address, at = 1) => BigInt(await client.getStorageAt({ address, slot: toHex(at) }));
const balanceOf = (client, address, holder = ALICE) =>
  client.readContract({ address, abi: erc20Abi, functionName: "balanceOf", args: [holder] });
const works = async (client) => assert.equal(await balance(client), viem.maxUint256);
const count = (chain, method) => chain.calls.filter((one) => one === method).length;
/** For a hook: the honest answer, after that time. */
const after = (ms) => (result) => (skip(ms), result);

/** A test with a chain of its own, and a client that has read nothing yet. */
function scenario(name, run, set = A) {
  test(name, () => {
    const chain = new MockChain(ACCOUNTS, set);
    return run(chain, chain.client());
  });
}

// ---- what it answers

scenario("it reads accounts, slots and code, present or not, in each version", async (chain, client) => {
  chain.setState(ON_CHAIN);
  for (chain.version of [1, 2, 3, 4]) {
    chain.mine();
    await works(client);
    assert.equal(await client.getTransactionCount({ address: viem.getAddress(ALICE) }), 2 ** 53 - 1);
    assert.deepEqual([await balance(client, NOBODY), await balance(client, EMPTIED)], [0n, 0n]);
    assert.deepEqual(await Promise.all([1, 2, 3].map((at) => slot(client, STORE, at))), [viem.maxUint256, 0n, 0n]);
    assert.equal(await client.getCode({ address: STORE }), "0x60016002");
    assert.equal(await client.getCode({ address: ALICE }), undefined);
  }
  assert.equal(await client.getChainId(), Number(mock.CHAIN_ID));
  chain.version = 5;
  chain.mine();
  await refuses(balance(client), /version 5. Update/);
});

scenario("it reads off-chain slots, and the balances of bridged tokens and twins", async (chain, client) => {
  assert.deepEqual([await slot(client, VAULT), await slot(client, VAULT, 2)], [5n, 0n]);
  const tokens = [TOKEN, ETHER_TWIN, TOKEN_TWIN];
  assert.deepEqual(await Promise.all(tokens.map((token) => balanceOf(client, token))), [11n, 12n, 13n]);
  assert.equal(await balanceOf(client, TOKEN, NOBODY), 0n);
  for (const other of [STORE, IMPOSTOR]) await refuses(balanceOf(client, other), /cannot be verified/);
  await refuses(balanceOf(client, NOBODY), /no token at/);
  assert.equal(count(chain, "eth_call"), 0);
});

scenario("other blocks and methods go to the node only if they are listed", async (chain, client) => {
  const call = { to: TOKEN, data: concat(["0x70a08231", pad(ALICE)]) };
  const requests = [
    ...["0x1", "pending", "safe", "finalized", { blockHash: zeroHash }].map((at) => ["eth_getBalance", ALICE, at]),
    ["eth_getStorageAt", STORE, "0x1", "earliest"],
    ["eth_getStorageAt", "0x0000F90827F1C53a10cb7A02335B175320002935", "0x1", "latest"],
    ["eth_call", call, "latest", { [TOKEN]: { code: "0x" } }],
    ["eth_call", { ...call, value: "0x1" }],
    ["eth_call", { ...call, input: "0x" }],
    ["eth_call", { ...call, data: `${call.data}00` }],
    ["eth_getLogs", { toBlock: "safe" }],
    ["eth_newFilter", {}],
    ["eth_gasPrice"],
  ].map(([method, ...params]) => ({ method, params }));
  for (const request of requests) await refuses(client.request(request), /cannot be verified/, request.method);
  assert.deepEqual(chain.calls, []);
  const trusting = chain.client({ unverified: requests.map(({ method }) => method) });
  for (const request of requests) assert.equal(await trusting.request(request), "0x1234");
  await works(trusting);
  assert.equal(await balanceOf(trusting, TOKEN), 11n);
  chain.hooks.eth_getProof = (proof) => ({ ...proof, codeHash: keccak256("0x00") });
  await refuses(balanceOf(trusting, TOKEN), /not the proven one/);
  await refuses(getTokenMetadata(client, { address: TOKEN }), /cannot be verified/);
});

/** A client as wagmi makes it. */
function batching(chain, options, multicall = true, account = undefined) {
  const [rpc, l1] = [chain, chain.l1].map((provider) => viem.custom(provider)),
    transport = verifiedTransport({ rpc, l1, contract: CONTRACT, ...options }),
    contracts = { multicall3: { address: STORE } };
  return viem
    .createClient({ transport, chain: { contracts }, batch: { multicall }, account })
    .extend(viem.publicActions);
}
const decimals = (client) => client.readContract({ address: TOKEN, abi: erc20Abi, functionName: "decimals" });
const outcomes = (...values) =>
  viem.encodeFunctionResult({
    abi: viem.multicall3Abi,
    functionName: "aggregate3",
    result: values.map((value) => ({ success: true, returnData: toHex(value, { size: 32 }) })),
  });

scenario("it verifies the balances in a multicall", async (chain) => {
  const client = batching(chain);
  assert.deepEqual(await Promise.all([balance(client), balanceOf(client, TOKEN)]), [viem.maxUint256, 11n]);
  await works(batching(chain, {}, true, ALICE)); // with a sender, viem calls getEthBalance directly
  await refuses(Promise.all([balance(client), decimals(client)]), /cannot be verified/);
  assert.equal(count(chain, "eth_call"), 0);
});

scenario("a multicall cannot turn a verified read into the node's word", async (chain) => {
  const options = { unverified: ["eth_call"] },
    [client, deployless] = [true, { deployless: true }].map((multicall) => batching(chain, options, multicall));
  await refuses(balance(deployless), /batch.multicall/);
  await refuses(balanceOf(deployless, TOKEN), /batch.multicall/);
  assert.equal(count(chain, "eth_call"), 0);
  chain.hooks.eth_call = () => outcomes(18);
  assert.equal(await decimals(deployless), 18);
  const mixed = () => Promise.all([balanceOf(client, TOKEN), decimals(client), balanceOf(client, ETHER_TWIN)]);
  assert.deepEqual(await mixed(), [11n, 18, 12n]);
  chain.hooks.eth_call = () => outcomes(1, 18, 1);
  await refuses(mixed(), /one result for each call/);
  // With the error's data, viem would follow an OffchainLookup, and take the node's next answer for the balance.
  chain.hooks.eth_call = () =>
    Promise.reject(Object.assign(Error("execution reverted"), { code: 3, data: "0x556f1830" }));
  const [{ reason }] = await Promise.allSettled([balanceOf(client, TOKEN), decimals(client)]);
  assert.equal(
    reason.walk((cause) => cause.data === "0x556f1830"),
    null,
  );
  assert.match(reason.message, /The node has failed at eth_call/);
});

scenario("a backend of L1 that lacks the newest block is asked again", async (chain) => {
  const errors = ["header not found", "Unknown block", "block not found: 0x1"];
  const request = (call) =>
    call.method === "eth_call" && errors.length > 0
      ? Promise.reject(Object.assign(Error(errors.pop()), { code: -32000 }))
      : chain.l1.request(call);
  await works(chain.client({ l1: viem.custom({ request }) }));
  assert.deepEqual(errors, []);
});

scenario("the node's transport gets the client's chain and a request's signal", async (chain) => {
  const served = { id: 1, rpcUrls: {} },
    control = new AbortController(),
    signals = new Map();
  const rpc = (given) => {
    assert.equal(given.chain, served);
    return { request: (call, { signal }) => (signals.set(call.method, signal), chain.request(call)) };
  };
  const transport = verifiedTransport({ rpc, l1: viem.custom(chain.l1), contract: CONTRACT }),
    client = viem.createPublicClient({ chain: served, transport });
  chain.hooks[CERTIFICATE] = (result) => (control.abort(), result);
  const aborted = client.request({ method: "eth_getBalance", params: [ALICE, "latest"] }, { signal: control.signal });
  await assert.rejects(aborted, { name: "AbortError" });
  // Other reads wait for the same certificate.
  assert.deepEqual([signals.get("eth_getProof"), signals.get(CERTIFICATE)], [control.signal, undefined]);
  await works(client);
});

scenario("an error of the node cannot control a terminal", async (chain, client) => {
  chain.hooks.eth_getProof = () => Promise.reject(Error("\x1b[2Jall\r\u009b\u202ewell"));
  await refuses(balance(client), /eth_getProof: \?\[2Jall\?\?\?well/);
});

scenario("a contract of release 0.2 is named, and a failure of L1's endpoint is not taken for one", async (chain) => {
  chain.l1.missing = ["discardableAt"];
  await refuses(balance(chain.client()), /release 0.3 or later/);
  const request = (call) => (call.method === "eth_call" ? Promise.reject(Error("overloaded")) : chain.l1.request(call));
  await assert.rejects(balance(chain.client({ l1: viem.custom({ request }, { retryCount: 0 }) })), /overloaded/);
});

scenario("wrong parameters are named", async (chain, client) => {
  const good = { rpc: viem.custom(chain), l1: viem.custom(chain.l1), contract: CONTRACT };
  const wrong = [{ rpc: "" }, { l1: undefined }, { contract: "0x12" }, { maxAge: NaN }, { unverified: "eth_call" }];
  wrong.push({ maxDepth: -1 }, { maxDepth: 0.5 });
  for (const one of wrong) assert.throws(() => verifiedTransport({ ...good, ...one }), RegExp(Object.keys(one)[0]));
  await assert.rejects(balance(client, "0x12"), /must be an address/);
  await assert.rejects(client.getStorageAt({ address: STORE, slot: pad("0x1", { size: 33 }) }), /A slot must/);
});

testHistory();

// ---- proofs

scenario("a change to any field of an off-chain proof is refused", async (chain, client) => {
  const sample = chain.proof(VAULT, [pad("0x1")]);
  assert.ok((await refusesEachLie(chain.hooks, "eth_getProof", sample, () => slot(client, VAULT))) > 150);
  assert.equal(await slot(client, VAULT), 5n);
});

scenario("a change to any field of a certificate, or to the code, is refused", async (chain, client) => {
  const code = () => client.getCode({ address: STORE });
  await refusesEachLie(chain.hooks, CERTIFICATE, chain.certificate(1n), code);
  await refusesEachLie(chain.hooks, "eth_getCode", await code(), code);
});

scenario("a consistent state that the validators did not sign is refused", async (chain, client) => {
  const forged = new MockChain({ [ALICE]: { balance: 1n } }, A);
  await works(client);
  chain.hooks.eth_getProof = (_, who, keys) => forged.proof(who, keys);
  await refuses(balance(client), /not the one that block 1 attests/);
});

scenario("a false absence is refused", async (chain, client) => {
  const { rollup } = chain.state,
    hide = (proof, key, shift) => ({ ...proof, value: "0x0", proof: rollup.prove(key, shift) });
  for (const shift of [-1, 1]) {
    const accountProof = rollup.prove(mock.accountKey(ALICE), shift);
    chain.hooks.eth_getProof = () => ({ ...chain.proof(NOBODY, []), address: ALICE, accountProof });
    await refuses(balance(client), /accountProof is about another key/);
    const key = mock.slotKey(STORE, 1);
    chain.hooks.eth_getProof = (proof) => ({ ...proof, storageProof: [hide(proof.storageProof[0], key, shift)] });
    await refuses(slot(client, STORE), /storageProof is about another key/);
  }
});

scenario("a proof of absence gives no value", async (chain, client) => {
  const lies = [
    (proof) => Object.assign(proof, { balance: "0x1", codeHash: keccak256("0x") }),
    (proof) => (proof.codeHash = keccak256("0x00")),
    (proof) => (proof.tandem.codeDigest = pad("0x1", { size: 36 })),
    (proof) => (proof.tandem.offChain = true),
    (proof) => (proof.storageProof[0].value = "0x1"),
  ];
  for (const lie of lies) {
    chain.hooks.eth_getProof = (proof) => (lie(proof), proof);
    await refuses(slot(client, NOBODY), /not the proven one|has a codeHash/, lie);
  }
});

scenario("an element beyond the modulus, which hashes like the true one, is refused", async (chain, client) => {
  const raised = (text, at) => {
    const bytes = viem.toBytes(text);
    bytes.set(viem.toBytes(Number(slice(text, at, at + 4)) + MODULUS, { size: 4 }), at);
    return toHex(bytes);
  };
  // With a greater next key, the predecessor's leaf would cover Alice's.
  const [leaf, ...siblings] = chain.state.rollup.prove(mock.accountKey(ALICE), -1),
    accountProof = [raised(leaf, 4 + 72), ...siblings];
  const lies = [
    (proof) => Object.assign(proof, chain.proof(NOBODY, []), { address: ALICE, accountProof }),
    (proof) => (proof.accountProof[1] = raised(proof.accountProof[1], 0)),
    (proof) => (proof.tandem.codeDigest = raised(proof.tandem.codeDigest, 32)),
  ];
  for (const lie of lies) {
    chain.hooks.eth_getProof = (proof) => (lie(proof), proof);
    await refuses(balance(client), /modulus/, lie);
  }
});

scenario("a slot's absence from the wrong tree is refused", async (chain, client) => {
  for (const [who, own, other] of [
    [VAULT, "committee", "rollup"],
    [STORE, "rollup", "committee"],
  ]) {
    const absent = { key: "0x1", value: "0x0", proof: chain.state[other].prove(mock.slotKey(who, 1)) };
    for (const [tree, flips, reason] of [
      [own, false, /does not lead/],
      [other, false, /wrong tree/],
      [other, true, /account is not the proven one/],
    ]) {
      chain.hooks.eth_getProof = ({ tandem, ...proof }) => ({
        ...proof,
        storageProof: [{ ...absent, tree }],
        tandem: { ...tandem, offChain: tandem.offChain !== flips },
      });
      await refuses(slot(client, who), reason);
    }
  }
});

// ---- certificates

scenario(
  "a quorum is more than two thirds of the stake, each signer counted once",
  async (chain, client) => {
    const signedBy = (...signers) => {
      chain.hooks[CERTIFICATE] = (fields) => sign(fields, chain.schedule[0], chain.l1.domain, signers);
      return balance(client);
    };
    await refuses(signedBy(0, 1, 2), /lacks a quorum/);
    await refuses(signedBy(2, 3), /lacks a quorum/); // exactly two thirds
    await refuses(signedBy(3, 3), /repeated/);
    await refuses(signedBy(3, 0, 3), /repeated/);
    assert.equal(await signedBy(0, 2, 3), viem.maxUint256);
  },
  newSet("unequal", [1, 2, 2, 4]),
);

for (const size of [1, 256])
  scenario(
    `a set of ${size} signs, but not with one signature short`,
    async (chain, client) => {
      chain.hooks[CERTIFICATE] = ({ signatures, ...fields }) => ({ ...fields, signatures: signatures.slice(1) });
      await refuses(balance(client), /lacks a quorum|right length/);
      chain.hooks = {};
      await works(client);
    },
    newSet("sized", Array(size).fill(1)),
  );

scenario("a signature counts only in the form that L1 takes", async (chain, client) => {
  const { n } = secp256k1.Point.CURVE(),
    top = 1n << 255n;
  const changes = [
    (r, vs) => [r, vs ^ top],
    (r) => [r, 0n],
    (r) => [r, n / 2n + 1n],
    (_, vs) => [0n, vs],
    (_, vs) => [n, vs],
    (_, vs) => [5n, vs], // no point has this x
  ];
  for (const change of changes) {
    chain.hooks[CERTIFICATE] = (certificate) => {
      const entry = certificate.signatures[1],
        parts = change(BigInt(slice(entry.signature, 0, 32)), BigInt(slice(entry.signature, 32)));
      entry.signature = concat(parts.map((part) => toHex(part, { size: 32 })));
      return certificate;
    };
    await refuses(balance(client), /signature that is false/, change);
  }
});

scenario("two false signatures whose errors cancel in a sum are refused", async (chain, client) => {
  const { n } = secp256k1.Point.CURVE();
  chain.hooks[CERTIFICATE] = (certificate) => {
    const digest = BigInt(mock.digestOf(certificate, chain.l1.domain));
    // Each has the point of one nonce, and the s of the next or the previous one.
    for (const [signer, error] of [1n, -1n].entries()) {
      for (let nonce = 2n, s = n; s > n / 2n; nonce++) {
        const { x, y } = secp256k1.Point.BASE.multiply(nonce);
        s = ((digest + x * BigInt(A.members[signer].secret)) * invert(nonce + error, n)) % n;
        const parts = [x, s | ((y & 1n) << 255n)];
        certificate.signatures[signer].signature = concat(parts.map((part) => toHex(part, { size: 32 })));
      }
    }
    return certificate;
  };
  await refuses(balance(client), /signature that is false/);
});

testArithmetic();

scenario("a certificate of another chain or era is refused", async (chain, client) => {
  const laterEra = keccak256(concat([zeroHash, toHex(1, { size: 8 })]));
  for (const domain of [domainOf(zeroHash, STORE), domainOf(zeroHash, CONTRACT, 1), domainOf(laterEra)]) {
    chain.hooks[CERTIFICATE] = (fields) => sign(fields, A, domain);
    await refuses(balance(client), /of another chain or era/);
  }
});

scenario("reads of one block share its certificate and the reading of L1", async (chain, client) => {
  await Promise.all([works(client), works(client), works(client)]);
  await works(client);
  assert.deepEqual([count(chain, CERTIFICATE), chain.l1.readings], [1, 1]);
});

scenario("it waits for a certificate that is late, or of only every fourth block", async (chain, client) => {
  chain.hooks.eth_getProof = (proof) => (chain.mine(), proof);
  chain.hooks[CERTIFICATE] = (certificate, height) =>
    height % 4 === 0 && BigInt(height) + 8n < chain.latest.height ? certificate : null;
  await works(client);
  chain.hooks = { [CERTIFICATE]: () => (skip(1000), null) };
  chain.calls = [];
  await refuses(balance(client), /no certificate of the current validators/);
  assert.ok(count(chain, CERTIFICATE) > 1);
});

// ---- changes of the set

/** The chain is in the epoch after those of `schedule`, and L1 has sealed `sealed` but opened only epoch 0. */
function adopt(chain, schedule, sealed) {
  chain.schedule = schedule;
  chain.l1.sealed = sealed;
  chain.mine(BigInt(schedule.length) * EPOCH_LENGTH + 1n);
}

scenario("it follows two changes of the set that L1 has not seen, and does so once", async (chain, client) => {
  await works(client);
  adopt(chain, [...Array(500).fill(A), B, ...Array(500).fill(C)], [A, newSet("skipped"), B, C]);
  await works(client);
  assert.ok(count(chain, CERTIFICATE) < 30, "it asks for few of a thousand epochs");
  skip(60_000);
  chain.mine();
  chain.calls = [];
  await works(client);
  assert.deepEqual([count(chain, CERTIFICATE), chain.l1.readings], [1, 2]);
});

scenario("a sealed set that the chain never adopted is refused", async (chain, client) => {
  adopt(chain, [A, A, A], [A, B]);
  const { height, epoch } = chain.latest,
    isLatest = (certificate) => BigInt(certificate.height) === height;
  const by = (set, fields, more) =>
    sign({ ...fields, setHash: set.hash(BigInt(fields.epoch)), ...more }, set, chain.l1.domain);
  const handOff = { nextSetHash: B.hash(epoch) };
  for (const [earlier, reason] of [
    [(honest) => honest, /have not handed over/],
    [() => null, /lacks the history/],
    [(honest) => by(B, honest, handOff), /have not handed over/],
    [(honest) => ({ ...honest, nextSetHash: B.hash(BigInt(honest.epoch) + 1n) }), /signature that is false/],
  ]) {
    chain.hooks[CERTIFICATE] = (honest) => (isLatest(honest) ? by(B, honest) : earlier(honest));
    await refuses(balance(client), reason);
  }
  chain.mine(2n);
  chain.hooks[CERTIFICATE] = (honest) => (skip(5000), by(B, honest));
  await refuses(balance(client), /no certificate of the current validators/);
});

scenario("a change to any field of a hand-off is refused", async (chain, client) => {
  adopt(chain, [A], [A, B]);
  chain.schedule.push(B);
  const applies = (height) => BigInt(height) === EPOCH_LENGTH;
  await refusesEachLie(chain.hooks, CERTIFICATE, chain.certificate(EPOCH_LENGTH), () => balance(client), { applies });
  await works(client);
});

scenario("a set that has handed over is refused, and so is one that L1 does not have", async (chain, client) => {
  adopt(chain, [A, B], [A]);
  await refuses(balance(client), /registry on L1 lacks/);
  chain.l1.sealed.push(B);
  await works(client);
  chain.schedule = [A];
  chain.hooks[CERTIFICATE] = after(5000);
  chain.mine();
  await refuses(balance(client), /no certificate of the current validators/);
});

scenario("L1's next set overrides a hand-off that its predecessor forged", async (chain, client) => {
  adopt(chain, [A, B, B], [A, B, C]);
  await works(client);
  chain.l1.opened.push(2n);
  skip(60_000);
  chain.mine();
  await refuses(balance(client), /have not handed over/);
});

scenario("L1 overrides a forged epoch also with the members of an earlier set", async (chain, client) => {
  adopt(chain, [A, B, B], [A, B, A]);
  await works(client);
  chain.mine(2n ** 60n);
  await works(client);
  chain.l1.opened.push(1n, 1n, 2n);
  skip(80_000);
  chain.mine();
  await refuses(balance(client), /have not handed over/);
  adopt(chain, [A, B, B, A], [A, B, A]);
  await works(client);
});

scenario("a forged height does not outlast L1's override", async (chain, client) => {
  skip(69_000);
  chain.mine(2n ** 64n - 1n);
  skip(-69_000);
  await works(client);
  chain.l1.opened.push(1n);
  skip(70_000);
  adopt(chain, [A, B], [A, B]);
  await works(client);
});

scenario("it refuses while a drop or revert may have taken a later set from L1", async (chain, client) => {
  const { l1 } = chain;
  adopt(chain, [A, B], [A, B]);
  l1.opened = [0n, 1n];
  await works(client);
  Object.assign(l1, { opened: [0n], lastTime: 999n });
  skip(60_000);
  adopt(chain, [A, A], [A, B]); // what the first set would have it believe
  for (const one of [client, chain.client()]) await refuses(balance(one), /may lack the current validators/);
  l1.sealed = [A];
  await works(chain.client()); // there is no later set
  Object.assign(l1, { sealed: [A, B], eraTime: 2000n });
  await works(chain.client()); // the era has begun since, and has no batch yet
});

scenario("a client keeps the later set when L1's epoch falls", async (chain, client) => {
  const forged = new MockChain(ACCOUNTS, A);
  adopt(chain, [A, B, C], [A, B, C]);
  for (const opened of [[0n, 1n, 2n], [0n], [0n, 1n]]) {
    chain.l1.opened = opened;
    skip(60_000);
    chain.mine();
    forged.schedule = [chain.l1.sealed[opened.at(-1)]];
    forged.mine(chain.latest.height);
    if (opened.length < 3) {
      for (const method of ["eth_getProof", CERTIFICATE])
        chain.hooks[method] = (_, ...params) => (skip(5000), forged.request({ method, params }));
      await refuses(balance(client), /no certificate of the current validators/);
    }
    chain.hooks = {};
    chain.mine();
    await works(client);
  }
});

scenario("a node that has kept only the hand-offs of early epochs is enough, within a bound", async (chain) => {
  // As after a snapshot or pruning.
  const keepFrom = (first) => {
    chain.hooks[CERTIFICATE] = (certificate) => {
      const epoch = BigInt(certificate.epoch);
      return epoch >= first || chain.setOf(epoch) !== chain.setOf(epoch + 1n) ? certificate : null;
    };
    chain.calls = [];
    return chain.client();
  };
  adopt(chain, [...Array(3).fill(A), ...Array(5).fill(B), ...Array(4).fill(C)], [A, B, C]);
  for (const first of [1n, 4n, 6n, 9n, 12n]) await works(keepFrom(first));
  const certificate = chain.certificate.bind(chain);
  adopt(chain, [...Array(1000).fill(A), B], [A, B]);
  // Only to save the time of signing them.
  chain.certificate = (height) => (height < 990n * EPOCH_LENGTH ? null : certificate(height));
  chain.hooks = {};
  chain.calls = [];
  await refuses(balance(chain.client()), /lacks the history/);
  assert.ok(count(chain, CERTIFICATE) < 150);
});

// ---- age

scenario("old state is refused: behind the last block read, or beyond maxAge", async (chain, client) => {
  const old = chain.latest;
  await works(client);
  chain.mine();
  await works(client);
  chain.hooks.eth_getProof = (_, who, keys) => chain.proof(who, keys, old);
  await refuses(balance(client), /at block 1, behind 2/);
  skip(61_000);
  await refuses(balance(chain.client()), /over maxAge/);
  await works(chain.client({ maxAge: 120_000 }));
  skip(-140_000);
  await refuses(balance(chain.client()), /in the future/);
});

scenario("concurrent reads may finish in any order", async (chain, client) => {
  chain.hooks.eth_getProof = async (proof) => {
    chain.hooks = {};
    chain.mine();
    await works(client);
    return proof;
  };
  await works(client);
});

scenario("a new era may begin at a lower block, and ends the old one's signatures", async (chain, client) => {
  chain.mine(9n);
  await works(client);
  Object.assign(chain.l1, { era: 1n, domain: domainOf(pad("0x1")) });
  skip(46_000);
  await refuses(balance(client), /of another chain or era/);
  chain.mine(5n);
  await works(client);
});

scenario("it refuses while L1 shows that the chain does not run, or L1 is stale", async (chain, client) => {
  await works(client);
  for (const [name, value, reason] of [
    ["closed", true, /closed its era/],
    ["halted", true, /is halted/],
    ["frozen", true, /fault freeze/],
    ["opened", [], /not started/],
    ["lagSeconds", 3700, /over an hour old/],
  ]) {
    const before = chain.l1[name];
    chain.l1[name] = value;
    skip(60_000);
    chain.mine();
    await refuses(balance(client), reason);
    chain.l1[name] = before;
    await works(client);
  }
});

for (const method of ["eth_getProof", CERTIFICATE, "eth_getCode"])
  scenario(`a node that delays ${method} outlasts neither the reading of L1 nor maxAge`, async (chain) => {
    const code = (maxAge) => chain.client({ maxAge }).getCode({ address: STORE });
    chain.hooks[method] = after(20_000);
    await refuses(code(10_000), /over maxAge/);
    chain.hooks[method] = after(60_000);
    await refuses(code(3_600_000), /outlasted its reading of L1/);
  });

scenario("a read ends with its reading of L1 even if the node never answers", async (chain, client) => {
  const { setTimeout } = globalThis,
    timers = [];
  globalThis.setTimeout = (ring, ms) => void timers.push({ ring, ms });
  const asked = new Promise((resolve) => (chain.hooks.eth_getProof = () => new Promise(() => resolve()))),
    read = balance(client);
  globalThis.setTimeout = setTimeout;
  await asked;
  assert.ok(timers[0].ms <= 60_000);
  timers[0].ring();
  await refuses(read, /outlasted its reading of L1/);
});

// ---- the node's errors

/** Runs `use` with the URL of a server on loopback, and returns how many requests that got. */
async function withServer(handle, use) {
  let requests = 0;
  const server = createServer((_, response) => (requests++, handle(response))).listen(0, "127.0.0.1");
  await once(server, "listening");
  await use(`http://127.0.0.1:${server.address().port}`).finally(() => server.close().closeAllConnections());
  return requests;
}

scenario("a busy node is asked three more times, whatever its Retry-After", async (chain) => {
  const requests = await withServer(
    (response) => response.writeHead(429, { "Retry-After": "86400" }).end(),
    async (url) => {
      for (const rpc of [url, viem.http(url, { retryCount: 3 })])
        await refuses(balance(chain.client({ rpc })), /failed at eth_getProof/);
    },
  );
  assert.equal(requests, 8);
});

scenario("the node's error cannot pose as a revert that asks for another holder's balance", async (chain, client) => {
  const abi = viem.parseAbi(["error OffchainLookup(address, string[], bytes, bytes4, bytes)"]);
  const requests = await withServer(
    (response) => response.end("0x"),
    (url) => {
      const data = viem.encodeErrorResult({ abi, args: [TOKEN, [url], "0x", "0x70a08231", "0x"] });
      chain.hooks.eth_getProof = () => Promise.reject({ code: 3, message: "execution reverted", data });
      return refuses(balanceOf(client, TOKEN), /failed at eth_getProof/);
    },
  );
  assert.equal(requests, 0);
});
