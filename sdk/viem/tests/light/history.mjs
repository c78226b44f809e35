// Blocks, transactions, receipts and logs of the mock chain. cases.mjs runs these tests with its own.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as viem from "viem";
import { seal, signTransaction } from "./ledger.mjs";
import { refuses, refusesEachLie } from "./lies.mjs";
import { CHAIN_ID, MockChain, address, domainOf, skip } from "./mock.mjs";

const { erc20Abi, keccak256, maxUint64, maxUint256, pad, toHex, zeroHash } = viem;
const BLOCK = "eth_getBlockByNumber",
  HEADER = "eth_getHeaderByNumber",
  RECEIPTS = "eth_getBlockReceipts",
  RECEIPT = "eth_getTransactionReceipt",
  TRANSACTION = "eth_getTransactionByHash";
const [TOKEN, OTHER, ALICE, BOB] = [1, 2, 3, 4].map((i) => address(0xb000 + i)),
  SECRET = keccak256("0x01"),
  TRANSFER = viem.toEventSelector("Transfer(address,address,uint256)"),
  chainId = toHex(CHAIN_ID);

const transfer = (address, to, amount) => ({ address, topics: [TRANSFER, pad(ALICE), pad(to)], data: pad(amount) });
const signed = (type, nonce, more) => {
  const fees = type < 2 ? { gasPrice: "0x9" } : { maxFeePerGas: "0x9", maxPriorityFeePerGas: "0x1" },
    common = { type: toHex(type), nonce: toHex(nonce), chainId, gas: "0xffff", to: TOKEN, value: "0x0", input: "0x" };
  const members = Object.entries({ ...common, ...fees, ...(type > 0 && { accessList: [] }), ...more });
  return signTransaction(Object.fromEntries(members.filter(([, value]) => value !== undefined)), SECRET);
};
const deposit = (sourceHash, to) => ({
  ...{ type: "0x7e", hash: sourceHash, sourceHash, from: ALICE, to, mint: "0x5", value: "0x4", gas: "0xffff", chainId },
  ...{ input: "0x00", nonce: "0x0", gasPrice: "0x0", v: "0x0", r: "0x0", s: "0x0" },
});
// A block may hold any authorization, since an invalid one is only skipped.
const authorizationList = [
  { chainId: toHex(maxUint256), address: BOB, nonce: toHex(maxUint64), yParity: "0xff", r: "0x0", s: "0x1" },
  { chainId: "0x0", address: BOB, nonce: "0x0", yParity: "0x0", r: "0x100", s: "0x0" },
];
const accessList = [{ address: TOKEN, storageKeys: [zeroHash] }];
const ENTRIES = [
  { tx: deposit(pad("0xd1"), TOKEN), logs: [transfer(TOKEN, ALICE, "0x01")] },
  { tx: deposit(pad("0xd2"), null), status: "0x0" },
  { tx: signed(0, 0, { chainId: undefined, value: "0x7" }) },
  { tx: signed(0, 1, { to: null, input: "0x6000" }), gasUsed: "0xd000" },
  { tx: signed(1, 2, { accessList }), status: "0x0" },
  {
    tx: signed(4, 3, { accessList, authorizationList, input: "0x01" }),
    logs: [transfer(TOKEN, BOB, "0x02"), transfer(OTHER, BOB, "0x03"), { address: TOKEN, topics: [], data: "0x" }],
  },
  { tx: signed(2, maxUint64 - 1n, { maxPriorityFeePerGas: "0x9" }) },
];
const RICH = 5,
  { hash } = ENTRIES[RICH].tx,
  LATER = { tx: signed(2, 4), logs: [transfer(TOKEN, BOB, "0x04")] };

const ask = (client, method, ...params) => client.request({ method, params });
const count = (chain, method) => chain.calls.filter((one) => one === method).length;
const bare = (value) => JSON.parse(JSON.stringify(value, (key, v) => (/^(size|tandem)$/.test(key) ? undefined : v)));
const amounts = (logs) => logs.map(({ data }) => (data === "0x" ? 0 : Number(data)));
const mineEmpty = (chain, blocks) => Array.from({ length: blocks }, () => chain.mine());
const add = (chain, ...entries) => ((chain.next = entries), chain.mine());

/** Block 2 has ENTRIES, and block 4 LATER. Block 5 is the newest. */
function scenario(name, run) {
  test(name, () => {
    const chain = new MockChain({}),
      { ledger } = add(chain, ...ENTRIES);
    for (const entries of [[], [LATER], []]) add(chain, ...entries);
    return run(chain, chain.client(), structuredClone(ledger));
  });
}

function testAnswers() {
  scenario("it gives blocks, transactions and receipts of each type as the node does", async (chain, client, two) => {
    const blocks = [
      ["Number", "0x2"],
      ["Number", "latest"],
      ["Number", "0x6"],
      ["Hash", two.header.hash],
      ["Hash", two.header.extraData],
      ["Hash", zeroHash],
    ];
    const requests = [
      ...blocks.flatMap(([by, at]) => [true, false].map((full) => [`eth_getBlockBy${by}`, at, full])),
      ...blocks.map(([, at]) => [RECEIPTS, at]),
      ...[zeroHash, ...ENTRIES.map(({ tx }) => tx.hash)].flatMap((one) => [RECEIPT, TRANSACTION].map((m) => [m, one])),
    ];
    for (const request of requests)
      assert.deepEqual(bare(await ask(client, ...request)), bare(await ask(chain, ...request)), request.join());
    for (const at of [{ blockNumber: 2n }, { blockHash: two.header.hash }]) {
      assert.equal(await client.getBlockTransactionCount(at), ENTRIES.length);
      assert.equal((await client.getTransaction({ ...at, index: RICH })).hash, hash);
      await assert.rejects(client.getTransaction({ ...at, index: 7 }), { name: "TransactionNotFoundError" });
    }
    assert.equal(await client.getBlockNumber(), 5n);
    (await ask(client, RECEIPT, hash)).logs.pop();
    assert.equal((await client.getTransactionReceipt({ hash })).logs.length, 3, "a caller changed what is kept");
  });

  scenario("receipts that exceed one answer come in pages, and are checked alike", async (chain, client, two) => {
    const PAGE = "tandem_getReceiptPage";
    chain.hooks[RECEIPTS] = () => Promise.reject(new Error("the answer is too large"));
    assert.deepEqual(bare(await ask(client, RECEIPTS, "0x2")), bare(two.receipts));
    assert.equal(count(chain, PAGE), 4);
    for (const [lie, reason] of [
      [(page) => page.map((one) => ({ ...one, logs: one.logs.slice(1) })), /not those of block 2/],
      [(page) => page.map((one) => ({ ...one, gasUsed: "0x1" })), /gasUsed is not/],
      [() => [], /too large/],
    ]) {
      chain.hooks[PAGE] = lie;
      await refuses(ask(chain.client(), RECEIPT, hash), reason);
    }
  });

  scenario("logs match a filter as at a node, and only blocks whose bloom matches are read", async (chain, client) => {
    const found = async (criteria) => amounts(await ask(client, "eth_getLogs", { fromBlock: "0x1", ...criteria }));
    assert.deepEqual(await found({ address: ALICE }), []);
    assert.deepEqual([await found({ address: OTHER }), count(chain, BLOCK), count(chain, RECEIPTS)], [[3], 1, 1]);
    for (const [criteria, expected] of [
      [{}, [1, 2, 3, 0, 4]],
      [{ address: [], topics: [] }, [1, 2, 3, 0, 4]],
      [{ fromBlock: undefined }, []],
      [{ fromBlock: "0x3", toBlock: "0x4" }, [4]],
      [{ toBlock: "0x3", address: [viem.getAddress(TOKEN), BOB] }, [1, 2, 0]],
      [{ topics: [null] }, [1, 2, 3, 4]],
      [{ topics: [TRANSFER, [], [pad(ALICE), zeroHash]] }, [1]],
      [{ topics: [[zeroHash, null], pad(BOB)] }, []],
      [{ topics: [[zeroHash, null], null, pad(BOB)] }, [2, 3, 4]],
      [{ fromBlock: undefined, blockHash: chain.at(4n).ledger.header.hash }, [4]],
    ])
      assert.deepEqual(await found(criteria), expected, JSON.stringify(criteria));
    const events = await client.getContractEvents({ abi: erc20Abi, address: TOKEN, fromBlock: 2n });
    assert.deepEqual(
      events.map(({ args }) => args.value),
      [1n, 2n, 4n],
    );
    assert.equal(count(chain, "eth_getLogs"), 0);
  });

  scenario("viem waits for a receipt, and notices a replacement", async (chain) => {
    const client = chain.client({}, { pollingInterval: 1 });
    for (const [nonce, mined] of [signed(2, 5), signed(2, 6, { maxFeePerGas: "0xa" })].entries()) {
      chain.pending = signed(2, 5 + nonce);
      chain.hooks[TRANSACTION] = (result) => (result.blockNumber || add(chain, { tx: mined }), result);
      const receipt = await client.waitForTransactionReceipt({ hash: chain.pending.hash });
      assert.deepEqual([receipt.transactionHash, receipt.status], [mined.hash, "success"]);
    }
  });

  scenario("viem's watchers get each block and event", async (chain) => {
    const client = chain.client({}, { pollingInterval: 1 }),
      blocks = [];
    const watch = (start) => new Promise((resolve, onError) => stops.push(start(resolve, onError))),
      stops = [];
    const [events] = await Promise.all([
      watch((onLogs, onError) => client.watchContractEvent({ abi: erc20Abi, fromBlock: 6n, onLogs, onError })),
      watch((resolve, onError) => {
        const onBlock = ({ number }) =>
          blocks.push(number) === 1 ? [chain.mine(), add(chain, LATER)] : number === 7n && resolve();
        return client.watchBlocks({ emitMissed: true, emitOnBegin: true, onBlock, onError });
      }),
    ]).finally(() => stops.forEach((stop) => stop()));
    assert.deepEqual([blocks, events.map(({ blockNumber }) => blockNumber)], [[5n, 6n, 7n], [7n]]);
  });

  scenario("a listed method stays the node's word, on every version", async (chain) => {
    const unverified = [RECEIPT, BLOCK, "eth_getLogs", "eth_blockNumber"],
      client = chain.client({ unverified });
    for (const method of unverified) chain.hooks[method] = () => "unchecked";
    for (chain.version of [3, 4]) {
      chain.mine();
      for (const method of unverified) assert.equal(await ask(client, method, "0x2"), "unchecked");
    }
    assert.equal(chain.l1.readings, 0);
  });

  scenario("wrong parameters of history are named", async (chain, client) => {
    for (const [criteria, reason] of [
      [{ address: [null] }, /address must/],
      [{ topics: ["0x12"] }, /topic must/],
      [{ topics: Array(5).fill(null) }, /at most 4/],
      [{ fromBlock: 2 }, /block number or index must/],
      [{ fromBlock: "0x3", toBlock: "0x2" }, /after its toBlock/],
      [{ toBlock: "0x6" }, /at block 5, behind 6/],
      [{ blockHash: zeroHash }, /lacks the block/],
      [{ blockHash: zeroHash, toBlock: "0x2" }, /not both/],
      [{ fromBlock: "earliest" }, /"earliest" cannot be verified/],
      ["0x2", /must be an object/],
    ])
      await assert.rejects(ask(client, "eth_getLogs", criteria), reason);
    await assert.rejects(ask(client, RECEIPT, "0x12"), /hash must/);
    await refuses(client.getBlock({ blockTag: "finalized" }), /cannot be verified/);
  });
}

function testLies() {
  /** An index or number may name another place, which the client then looks at. */
  const reasons = /answer is invalid|cannot be verified|behind/,
    // A lie about these gives a lower price, or a forced transaction's entry hash, which no answer is named by.
    unbound = /effectiveGasPrice last|transactions\.\d\.hash last/;

  scenario("a change to any field of a header is refused", async (chain, client, { header }) => {
    const read = () => client.getBlock({ blockNumber: 2n });
    assert.ok((await refusesEachLie(chain.hooks, HEADER, header, read, { applies: (at) => at === "0x2" })) > 50);
    const byHash = () => client.getBlock({ blockHash: header.hash });
    await refusesEachLie(chain.hooks, "eth_getHeaderByHash", header, byHash, { reasons });
  });

  for (const index of ENTRIES.keys())
    scenario(
      `a change to any field of transaction ${index}, or of its receipt, is refused`,
      async (chain, client, two) => {
        const { hash } = ENTRIES[index].tx;
        for (const [method, sample] of [
          [TRANSACTION, two.block.transactions[index]],
          [RECEIPT, two.receipts[index]],
        ]) {
          const told = await refusesEachLie(chain.hooks, method, sample, () => ask(client, method, hash), { reasons });
          assert.ok(told > 40);
        }
      },
    );

  for (const index of [0, 3, RICH])
    test(`a change to any field of a block with transaction ${index}, or of its receipts, is refused`, async () => {
      const chain = new MockChain({}),
        { block, receipts } = add(chain, ENTRIES[index]).ledger,
        client = chain.client();
      await refusesEachLie(chain.hooks, BLOCK, block, () => ask(client, BLOCK, "0x2", true), { unbound });
      await refusesEachLie(chain.hooks, RECEIPTS, receipts, () => ask(client, RECEIPTS, "0x2"), { unbound });
      assert.deepEqual(bare(await ask(client, RECEIPTS, "0x2")), receipts);
    });

  scenario("a change to any field of a pending transaction is refused", async (chain, client) => {
    const { hash } = (chain.pending = signed(4, 9, { accessList, authorizationList })),
      read = () => ask(client, TRANSACTION, hash),
      sample = await ask(chain, TRANSACTION, hash);
    assert.deepEqual(await read(), sample);
    await refusesEachLie(chain.hooks, TRANSACTION, sample, read, { reasons });
    chain.pending = deposit(hash, BOB);
    await refuses(read(), /another transaction/);
  });

  test("a consistent block with a changed, added, reordered or withheld part is refused", async () => {
    const { logs } = ENTRIES[RICH],
      withLogs = (other) => ENTRIES.with(RICH, { ...ENTRIES[RICH], logs: other }),
      changes = (list, other) => [list.with(0, other), [...list, other], list.toReversed(), list.slice(0, -1), []];
    const chain = new MockChain({}),
      { header } = add(chain, ...ENTRIES).ledger,
      client = chain.client();
    const forgeries = [
      ...changes(logs, LATER.logs[0]).map(withLogs),
      ...changes(ENTRIES, LATER),
      ENTRIES.with(RICH, { ...ENTRIES[RICH], status: "0x0" }),
      ENTRIES.with(RICH, { ...ENTRIES[RICH], gasUsed: "0x1" }),
    ];
    for (const entries of forgeries) {
      const forged = seal(header, entries),
        disguise = (value) => JSON.parse(JSON.stringify(value).replaceAll(forged.header.hash, header.hash));
      for (const hooks of [
        { [RECEIPTS]: () => disguise(forged.receipts) },
        {
          [RECEIPTS]: () => disguise(forged.receipts),
          [BLOCK]: (block) => ({ ...block, transactions: disguise(forged.block.transactions) }),
        },
        { [RECEIPTS]: () => forged.receipts, [BLOCK]: () => forged.block, [HEADER]: () => forged.header },
      ]) {
        chain.hooks = hooks;
        const reason =
          /not those of block 2|receipts is not a list|not the attested one|block\.\w+ is not the verified/;
        await refuses(client.getLogs({ fromBlock: 2n }), reason);
      }
    }
    for (const method of [BLOCK, RECEIPTS]) {
      chain.hooks = { [method]: () => null, tandem_getReceiptPage: () => null };
      await refuses(client.getLogs({ fromBlock: 2n }), /lacks block 2/);
    }
  });

  scenario("a sender is checked even if all answers agree on another", async (chain, client) => {
    const { from } = ENTRIES[RICH].tx;
    for (const method of [BLOCK, RECEIPTS, RECEIPT, TRANSACTION])
      chain.hooks[method] = (result) => JSON.parse(JSON.stringify(result).replaceAll(from, BOB));
    await refuses(client.getTransactionReceipt({ hash }), /not its signer/);
    await refuses(client.getTransaction({ blockNumber: 4n, index: 0 }), /not its signer/);
    await refuses(ask(client, RECEIPTS, "0x4"), /not its signer/);
  });

  scenario(
    "an entry hash names nothing, so a node cannot give one transaction another's receipt",
    async (chain, client) => {
      const forced = signed(2, 5),
        entryHash = pad("0xe1");
      add(chain, { tx: { ...forced, hash: entryHash }, logs: LATER.logs });
      for (const method of [RECEIPT, TRANSACTION]) {
        await refuses(ask(client, method, entryHash), /by its signed hash/);
        const honest = await ask(chain, method, entryHash);
        chain.hooks[method] = () => honest;
      }
      const { transactionHash, logs, tandem } = await client.getTransactionReceipt(forced),
        [log] = await client.getLogs();
      const names = [
        transactionHash,
        logs[0].transactionHash,
        log.transactionHash,
        (await client.getTransaction(forced)).hash,
      ];
      assert.deepEqual([...names, ...(await client.getBlock()).transactions], Array(5).fill(forced.hash));
      assert.equal(tandem.entryHash, entryHash);
      await refuses(client.getTransactionReceipt({ hash }), /another transaction/);
    },
  );

  scenario("a rebate and a deposit's contract are the node's word, but no price is too high", async (chain, client) => {
    const created = { tx: deposit(pad("0xd3"), null), created: BOB };
    add(chain, created, { tx: signed(2, 5) });
    const priced = (price) => {
      chain.hooks[RECEIPTS] = ([first, second]) => [first, { ...second, effectiveGasPrice: price }];
      return ask(client, RECEIPTS, { blockNumber: "0x6" });
    };
    await refuses(priced("0x9"), /exceeds gasPrice/);
    const [first, second] = await priced("0x1");
    assert.deepEqual([first.contractAddress, second.effectiveGasPrice], [BOB, "0x1"]);
  });
}

function testReach() {
  scenario("it goes back 256 blocks or maxDepth, and asks for each header once", async (chain, client) => {
    mineEmpty(chain, 253);
    await Promise.all(ENTRIES.map(({ tx }) => client.getTransactionReceipt(tx)));
    await client.getLogs({ fromBlock: 2n, toBlock: 2n });
    assert.deepEqual(
      [HEADER, BLOCK, RECEIPTS].map((method) => count(chain, method)),
      [257, 1, 1],
    );
    await refuses(client.getBlock({ blockNumber: 1n }), /257 blocks behind the newest, over maxDepth/);
    assert.equal((await chain.client({ maxDepth: 257 }).getBlock({ blockNumber: 1n })).number, 1n);
    await refuses(chain.client({ maxDepth: 0 }).getLogs({ fromBlock: 257n }), /over maxDepth/);
  });

  scenario("it keeps four blocks, and a signal ends its requests", async (chain, client) => {
    for (const blockNumber of [1n, 2n, 3n, 4n, 1n, 5n, 1n, 2n]) await client.getBlock({ blockNumber });
    assert.equal(count(chain, BLOCK), 6);
    mineEmpty(chain, 40);
    const control = new AbortController();
    chain.calls = [];
    chain.hooks[HEADER] = (header) => (control.abort(), header);
    const read = client.request({ method: "eth_getLogs", params: [{ fromBlock: "0x1" }] }, control);
    await assert.rejects(read, { name: "AbortError" });
    await client.getBlock();
    await new Promise(setImmediate);
    assert.equal(count(chain, HEADER), 16);
  });

  test("it gives more than 20,000 logs only of one block", async () => {
    const chain = new MockChain({}),
      client = chain.client();
    add(chain, { ...LATER, logs: Array(20_001).fill({ address: TOKEN, topics: [], data: "0x" }) });
    await refuses(client.getLogs({ fromBlock: 1n }), /more than 20000 logs/);
    assert.equal((await ask(client, "eth_getLogs")).length, 20_001);
  });

  scenario("it refuses blocks of version 3 and of an escape, and those before them", async (chain, client) => {
    for (const [version, escape, reason] of [
      [3, false, /not reached protocol version 4/],
      [4, true, /is an escape block/],
    ]) {
      const { height } = Object.assign(chain, { version, escape }).mine();
      await refuses(client.getBlock(), reason);
      if (version < 4) await refuses(client.getTransactionReceipt({ hash: zeroHash }), reason);
      assert.equal(await client.getBlockNumber({ cacheTime: 0 }), height);
      Object.assign(chain, { version: 4, escape: false }).mine();
      assert.equal((await client.getBlock()).number, height + 1n);
      await refuses(client.getLogs({ fromBlock: height }), RegExp(`block ${height} is an escape block, or precedes`));
      await refuses(client.getTransactionReceipt({ hash }), /cannot be verified/);
    }
  });

  scenario("what it has kept outlasts neither maxAge nor a new era that drops the block", async (chain, client) => {
    const strict = chain.client({ maxAge: 10_000 });
    for (const one of [client, strict]) await one.getTransactionReceipt(LATER.tx);
    skip(11_000);
    await refuses(strict.getTransactionReceipt(LATER.tx), /over maxAge/);
    const dropped = await ask(chain, RECEIPT, LATER.tx.hash);
    Object.assign(chain.l1, { era: 1n, domain: domainOf(pad("0x1")) });
    skip(46_000);
    chain.latest = chain.at(3n);
    mineEmpty(chain, 2);
    chain.hooks[RECEIPT] = () => dropped;
    await refuses(client.getTransactionReceipt(LATER.tx), /no such transaction/);
    assert.deepEqual(await client.getLogs({ fromBlock: 3n }), []);
  });
}

export function testHistory() {
  testAnswers();
  testLies();
  testReach();
}
