// A chain's contracts on L1 and its node, in memory. They follow the specifications, and share only Poseidon2 with the
// client; node.mjs compares that with a real node.
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { bridgeAbi, chainAbi, registryAbi, verifiedTransport } from "@tandem/viem";
import * as viem from "viem";
import { publicKeyToAddress } from "viem/accounts";
import { MODULUS } from "../../src/light/poseidon2-tables.js";
import { compress, hash } from "../../src/light/poseidon2.js";
import { seal, signDigest } from "./ledger.mjs";

const { concat, keccak256, pad, toHex, zeroHash } = viem;
export const address = (number) => pad(toHex(number), { size: 20 });
export const CONTRACT = address(0xc0ffee),
  L2_BRIDGE = address(0xb41d6e),
  CHAIN_ID = 271828n,
  EPOCH_LENGTH = 64n;
const REGISTRY = address(0x4e6),
  BRIDGE = address(0xb41),
  SETS_AT = 0x5e7000n;
const be = (value, size) => toHex(value, { size });

/** Moves this program's clock forward. */
export function skip(ms) {
  const now = Date.now;
  Date.now = () => now() + ms;
}

export const domainOf = (salt, verifyingContract = CONTRACT, chainId = 31337) =>
  viem.domainSeparator({ domain: { chainId, verifyingContract, salt } });

/** `members` have an address, a compressed key and a stake. */
export function validatorSet(members) {
  members.sort((a, b) => (BigInt(a.address) < BigInt(b.address) ? -1 : 1));
  const entries = concat(members.map(({ address, key, stake }) => concat([address, key, be(stake, 8)])));
  return {
    members,
    preimage: concat([be(members.length, 2), entries]),
    hash: (epoch) => keccak256(concat([be(epoch, 8), entries])),
  };
}

/** Each name has other keys. `stakes` are in the order of the signers. */
export function newSet(name, stakes = [1, 1, 1, 1]) {
  const keys = stakes.map((_, i) => {
    const secret = keccak256(toHex(`${name} ${i}`)),
      point = secp256k1.Point.BASE.multiply(BigInt(secret));
    return { secret, address: publicKeyToAddress(`0x${point.toHex(false)}`), key: `0x${point.toHex(true)}` };
  });
  keys.sort((a, b) => (BigInt(a.address) < BigInt(b.address) ? -1 : 1));
  return validatorSet(keys.map((member, i) => ({ ...member, stake: stakes[i] })));
}

const bySelector = (abi) =>
  Object.fromEntries(abi.filter(({ type }) => type === "function").map((one) => [viem.toFunctionSelector(one), one]));
const FUNCTIONS = {
  [CONTRACT]: bySelector(chainAbi),
  [REGISTRY]: bySelector(registryAbi),
  [BRIDGE]: bySelector(bridgeAbi),
};

export class MockL1 {
  era = 0n;
  closed = false;
  frozen = false;
  halted = false;
  lagSeconds = 0;
  /** The number of each open epoch's set. */
  opened = [0n];
  readings = 0;
  /** The time of the last committed block, and the highest one that was ever committed. */
  lastTime = 1000n;
  certifiedTime = 1000n;
  eraTime = 0n;
  /** Functions that revert, as in an earlier release. */
  missing = [];

  constructor(domain, sealed, epochLength = EPOCH_LENGTH) {
    Object.assign(this, { domain, sealed, epochLength });
  }

  call(name, [argument] = []) {
    const { era, closed, frozen, halted, opened, sealed, epochLength, lastTime, certifiedTime, eraTime } = this;
    if (this.missing.includes(name)) throw { code: 3, message: "execution reverted" };
    return {
      chainId: () => CHAIN_ID,
      currentEra: () => ({ number: era, closed, l1Time: eraTime }),
      status: () => ({ epochs: opened.length, frozen, lastTime }),
      halted: () => halted,
      haltedAt: () => (certifiedTime > eraTime ? certifiedTime : eraTime) + 86400n,
      delays: () => ({ halt: 86400 }),
      discardableAt: () => 0n,
      rules: () => ({ epochLength }),
      registry: () => REGISTRY,
      bridge: () => BRIDGE,
      l2Bridge: () => L2_BRIDGE,
      domainOf: () => (argument === era ? this.domain : zeroHash),
      setOf: () => opened[argument],
      epochEnd: () => (argument + 1n) * epochLength,
      setCount: () => sealed.length,
      sets: () => [address(SETS_AT + argument), 0n],
    }[name]();
  }

  request = async ({ method, params: [first] }) => {
    if (method === "eth_getCode") return this.sealed[BigInt(first) - SETS_AT].preimage;
    if (method === "eth_getBlockByNumber") {
      this.readings++;
      return { number: "0x1", timestamp: toHex(Math.floor(Date.now() / 1000) - this.lagSeconds) };
    }
    const abi = [FUNCTIONS[first.to.toLowerCase()][first.data.slice(0, 10)]],
      { functionName, args } = viem.decodeFunctionData({ abi, data: first.data }),
      { components } = abi[0].outputs[0];
    const given = this.call(functionName, args),
      zeros = components?.map(({ name, type }) => [name, { bool: false, bytes32: zeroHash }[type] ?? 0]);
    const result = zeros ? { ...Object.fromEntries(zeros), ...given } : given;
    return viem.encodeFunctionResult({ abi, functionName, result });
  };
}

// ---- executor/tree.h

const limbs = (value, count) => [...Array(count).keys()].map((i) => Number((value >> BigInt(30 * i)) % 2n ** 30n));
const stream = (bytes) =>
  limbs(viem.bytesToBigInt(viem.toBytes(bytes).reverse()), Math.ceil((viem.size(bytes) * 8) / 30));
const words = (elements) => `0x${elements.map((element) => element.toString(16).padStart(8, "0")).join("")}`;
const codeDigest = (code) => hash(7, [2 ** 30 + viem.size(code), ...(code === "0x" ? [] : stream(code))]);
export const accountKey = (who) => hash(6, stream(who));
export const slotKey = (who, slot) => hash(6, [...stream(who), ...limbs(BigInt(slot), 9)]);
const NOBODY = { nonce: 0n, balance: 0n, code: "0x", offChain: false, storage: {} };

function record({ nonce, balance, code, offChain }) {
  const [low, middle, top] = limbs(nonce, 3),
    rest = [...limbs(balance, 9), ...stream(keccak256(code)), ...codeDigest(code)];
  return hash(7, [low, middle, top + 16 * offChain + 32 * viem.size(code), ...rest]);
}

class Tree {
  constructor(pairs) {
    const zero = Array(9).fill(0),
      sorted = [[zero, zero], ...pairs].sort(([a], [b]) => (words(a) < words(b) ? -1 : 1));
    this.leaves = sorted.map(([key, value], i) => [key, value, sorted[i + 1]?.[0] ?? Array(9).fill(MODULUS - 1)]);
    this.levels = [];
    let nodes = this.leaves.map((leaf) => hash(4, leaf.flat()));
    for (let empty = zero; this.levels.length < 32; empty = compress(5, empty, empty)) {
      const level = nodes.length % 2 ? [...nodes, empty] : nodes;
      this.levels.push(level);
      nodes = level.flatMap((left, i) => (i % 2 ? [] : [compress(5, left, level[i + 1])]));
    }
    this.root = words(nodes[0]);
  }

  /** Of the key's leaf or its predecessor, or of the leaf that is `shift` places from there. */
  prove(key, shift = 0) {
    const index = this.leaves.findLastIndex(([own]) => words(own) <= words(key)) + shift;
    return [words([index, ...this.leaves[index].flat()]), ...this.levels.map((all, i) => words(all[(index >> i) ^ 1]))];
  }
}

// ---- the node

const ATTEST =
  "Attest(uint64 epoch,bytes32 setHash,uint64 height,bytes32 blockHash,bytes32 parentHash,bytes32 stateCommitment," +
  "bytes32 messagesRoot,bytes32 daCommitment,bytes32 priorityHash,bytes32 nextSetHash)";

export function digestOf(fields, domain) {
  const encoded = ATTEST.match(/\w+(?=[,)])/g).map((name) => pad(fields[name]));
  return keccak256(concat(["0x1901", domain, keccak256(concat([keccak256(toHex(ATTEST)), ...encoded]))]));
}

/** `signers` are indexes, by default the first that are a quorum of equal stakes. */
export function sign(fields, set, domain, signers = [...Array(Math.floor((2 * set.members.length) / 3) + 1).keys()]) {
  const digest = digestOf(fields, domain);
  const signatures = signers.map((signer) => {
    const { r, s, recovery } = signDigest(digest, set.members[signer].secret);
    return { signer: toHex(signer), signature: concat([be(r, 32), be((BigInt(recovery) << 255n) | s, 32)]) };
  });
  return { ...fields, signatures };
}

const STATES = new WeakMap();

export class MockChain {
  version = 4;
  escape = false;
  /** The entries of the next block, as ledger.mjs takes them, and a transaction in the mempool. */
  next = [];
  pending;
  /** The set of each epoch; the last one stays. */
  schedule;
  /** A test replaces members, to lie or to delay. Each gets the honest result, and then the parameters. */
  hooks = {};
  calls = [];
  #blocks = new Map();

  constructor(accounts, set = newSet("first")) {
    this.schedule = [set];
    this.l1 = new MockL1(domainOf(zeroHash), [set]);
    this.setState(accounts);
    this.mine(1n);
  }

  /** For the blocks that follow. */
  setState(accounts) {
    this.state = STATES.get(accounts);
    if (this.state) return;
    const all = Object.entries(accounts).map(([who, account]) => [who, { ...NOBODY, ...account }]);
    const slots = (off) =>
      all
        .filter(([, { offChain }]) => offChain === off)
        .flatMap(([who, { storage }]) => Object.entries(storage).map(([at, v]) => [slotKey(who, at), limbs(v, 9)]));
    this.state = {
      accounts: Object.fromEntries(all),
      rollup: new Tree([...all.map(([who, account]) => [accountKey(who), record(account)]), ...slots(false)]),
      committee: new Tree(slots(true)),
    };
    STATES.set(accounts, this.state);
  }

  setOf(epoch) {
    return this.schedule[epoch] ?? this.schedule.at(-1);
  }

  mine(height = this.latest.height + 1n) {
    // Timestamps rise with each block [P-2.6].
    this.latest = this.#block(height, Math.max(Date.now(), Number(this.latest?.tandem.timestampMs ?? 0) + 1));
    this.#blocks.set(height, this.latest);
    this.next = [];
    return this.latest;
  }

  at(height) {
    return this.#blocks.get(height);
  }

  /** `cursor` has a zero for the execution hash. */
  #seal(height, timeMs, cursor) {
    const consensusHash = keccak256(toHex(height));
    const given = {
      parentHash: this.latest?.ledger.header.hash ?? zeroHash,
      miner: address(0xfee),
      stateRoot: keccak256(cursor),
      number: toHex(height),
      gasLimit: toHex(30_000_000),
      timestamp: toHex(Math.floor(timeMs / 1000)),
      extraData: consensusHash,
      mixHash: keccak256(keccak256(toHex(height - 1n))),
      baseFeePerGas: "0x7",
    };
    const ledger = seal(given, this.next);
    if (this.version < 4 || this.escape) ledger.header.hash = ledger.block.hash = consensusHash;
    return ledger;
  }

  /** By number, tag or either hash. */
  #ledger(name) {
    const isNamed = ({ header }) => [header.number, header.hash, header.extraData].includes(name);
    return name === "latest" ? this.latest.ledger : this.#ledgers().find(isNamed);
  }

  #ledgers() {
    return [...this.#blocks.values()].map(({ ledger }) => ledger);
  }

  #history([first, second]) {
    const header = () => this.#ledger(first)?.header;
    const block = () => {
      const found = this.#ledger(first)?.block;
      return found && !second ? { ...found, transactions: found.transactions.map(({ hash }) => hash) } : found;
    };
    const { pending } = this,
      nowhere = { blockHash: null, blockNumber: null, blockTimestamp: null, transactionIndex: null };
    return {
      eth_getHeaderByNumber: header,
      eth_getHeaderByHash: header,
      eth_getBlockByNumber: block,
      eth_getBlockByHash: block,
      eth_getBlockReceipts: () => this.#ledger(first)?.receipts,
      tandem_getReceiptPage: () =>
        this.#ledger(first)
          ?.receipts.slice(Number(second), Number(second) + 2)
          .map((one) => ({ ...one, logs: one.logs.map(({ address, topics, data }) => ({ address, topics, data })) })),
      eth_getTransactionReceipt: () =>
        this.#ledgers()
          .flatMap(({ receipts }) => receipts)
          .find(({ transactionHash }) => transactionHash === first),
      eth_getTransactionByHash: () =>
        this.#ledgers()
          .flatMap(({ block }) => block.transactions)
          .concat(pending ? { gasPrice: pending.maxFeePerGas, ...pending, ...nowhere } : [])
          .find(({ hash }) => hash === first),
    };
  }

  #block(height, timeMs = Date.now()) {
    const { version, state } = this,
      epoch = (height - 1n) / EPOCH_LENGTH,
      word = (value, size) => [toHex(value), version === 1 ? 32 : size];
    const members = {
      treeRoot: [state.rollup.root, 36],
      leafCount: word(state.rollup.leaves.length, 4),
      blockNumber: word(height, 8),
      timestampMs: word(timeMs, 8),
      epoch: word(epoch, 8),
      blockHash: [keccak256(toHex(height)), 32],
      baseFeeNext: word(7, 32),
      messageCount: word(8, 8),
      inboxIndex: word(9, 8),
      inboxHash: [be(10, 32), 32],
      ...(version >= 2 && {
        protocolVersion: word(version, 4),
        nativeTarget: word(11, 8),
        dataTarget: word(12, 8),
        nativeExcess: word(13, 8),
        dataExcess: word(14, 8),
        _feesAndHistory: word(15, 32 + 32 + 8 + 8 + 36),
      }),
      ...(version >= 3 && {
        offChainRoot: [state.committee.root, 36],
        offChainLeafCount: word(state.committee.leaves.length, 4),
        _open: word(1, 1),
      }),
    };
    const encoded = Object.values(members).map(([value, size]) => pad(value, { size })),
      start = concat([toHex(version === 1 ? "TandemState1" : "TandemState2"), ...encoded]),
      ledger = this.#seal(height, timeMs, concat([start, zeroHash])),
      cursor = version < 4 ? start : concat([start, ledger.header.hash]),
      shown = Object.entries(members).flatMap(([name, [value]]) => (name.startsWith("_") ? [] : [[name, value]]));
    const tandem = {
      cursor,
      stateRoot: keccak256(cursor),
      protocolVersion: toHex(version),
      ...Object.fromEntries(shown),
      ...(version >= 4 && { executionHash: ledger.header.hash }),
    };
    return { height, epoch, state, tandem, ledger };
  }

  certificate(height) {
    if (height > this.latest.height) return null;
    const block = this.#blocks.get(height) ?? this.#block(height),
      { epoch, tandem } = block;
    const fields = {
      epoch: toHex(epoch),
      setHash: this.setOf(epoch).hash(epoch),
      height: toHex(height),
      blockHash: tandem.blockHash,
      parentHash: keccak256(toHex(height - 1n)),
      stateCommitment: tandem.stateRoot,
      messagesRoot: be(1, 32),
      daCommitment: be(2, 32),
      priorityHash: be(3, 32),
      nextSetHash: height + 12n < (epoch + 1n) * EPOCH_LENGTH ? zeroHash : this.setOf(epoch + 1n).hash(epoch + 1n),
    };
    return (block.certificate ??= sign(fields, this.setOf(epoch), this.l1.domain));
  }

  proof(who, keys, { state, tandem } = this.latest) {
    const { nonce, balance, code, offChain, storage } = state.accounts[who] ?? NOBODY,
      tree = offChain ? "committee" : "rollup";
    return {
      address: who,
      balance: toHex(balance),
      nonce: toHex(nonce),
      codeHash: nonce || balance || code !== "0x" ? keccak256(code) : zeroHash,
      storageHash: zeroHash,
      accountProof: state.rollup.prove(accountKey(who)),
      storageProof: keys.map((key) => ({
        key,
        value: toHex(storage[BigInt(key)] ?? 0n),
        ...(tandem.offChainRoot && { tree }),
        proof: state[tree].prove(slotKey(who, key)),
      })),
      tandem: { ...tandem, codeDigest: words(codeDigest(code)), codeSize: toHex(viem.size(code)), offChain },
    };
  }

  request = async ({ method, params = [] }) => {
    this.calls.push(method);
    const who = params[0]?.toLowerCase?.();
    const honest = {
      eth_getProof: () => this.proof(who, params[1]),
      eth_getCode: () => this.latest.state.accounts[who].code,
      tandem_getQuorumCertificate: () => this.certificate(BigInt(params[0])),
      ...this.#history(params),
    }[method];
    const result = honest ? JSON.parse(JSON.stringify(honest() ?? null)) : "0x1234";
    return this.hooks[method] ? this.hooks[method](result, ...params) : result;
  };

  client(options, settings) {
    const [rpc, l1] = [this, this.l1].map((provider) => viem.custom(provider));
    const transport = verifiedTransport({ rpc, l1, contract: CONTRACT, ...options });
    return viem.createPublicClient({ transport, ...settings });
  }
}
