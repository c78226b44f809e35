// For tests/node/test_delegation.py, on anvil and a closed registry. "open" makes a pool for the key VALIDATOR,
// "slash" has that key sign two batches, and "actions" tries each of a delegator's actions on a new pool.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  AlreadySentError,
  type Step,
  chainAbi,
  connect,
  defineTandemChain,
  poolAbi,
  poolsAbi,
  registryAbi,
  rewardsAbi,
  tandemActions,
} from "@tandem/viem";
import {
  type Address,
  type Hash,
  type Hex,
  concat,
  createTestClient,
  createWalletClient,
  custom,
  getAbiItem,
  http,
  keccak256,
  pad,
  parseEther,
  parseSignature,
  signatureToCompactSignature,
  slice,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

const { RPC, L1, OPERATOR, VALIDATOR, KEY } = process.env as Record<
  "RPC" | "L1" | "OPERATOR" | "VALIDATOR" | "KEY",
  Hex
>;
const operator = await connect({ rpc: RPC, l1Rpc: L1, account: privateKeyToAccount(OPERATOR) }),
  { l1 } = operator,
  anvil = createTestClient({ mode: "anvil", transport: http(L1) }),
  { chain, bridge } = await operator.getContracts(),
  chainId = BigInt(operator.chain.id),
  registry = { address: await l1.readContract({ ...chain, functionName: "registry" }), abi: registryAbi },
  rewards = { address: await l1.readContract({ ...chain, functionName: "rewards" }), abi: rewardsAbi },
  validator = privateKeyToAccount(VALIDATOR);
const ether = (count: number) => parseEther(`${count}`);

async function mined(sent: Promise<Hash>) {
  const receipt = await l1.waitForTransactionReceipt({ hash: await sent });
  assert.equal(receipt.status, "success");
  return receipt;
}

async function signed(key: typeof validator, hash: Hash) {
  const { r, yParityAndS } = signatureToCompactSignature(parseSignature(await key.sign({ hash })));
  return { r, vs: yParityAndS };
}

async function appoint(key: Address, weight: bigint) {
  const address = await l1.readContract({ ...registry, functionName: "gatekeeper" });
  await anvil.impersonateAccount({ address });
  await anvil.setBalance({ address, value: ether(1000) });
  await mined(l1.writeContract({ ...registry, functionName: "appoint", args: [key, weight], account: address }));
}

async function registration(key: typeof validator, owner: Address) {
  const hash = await l1.readContract({ ...registry, functionName: "registration", args: [owner] });
  return { x: slice(key.publicKey, 1, 33), y: slice(key.publicKey, 33), ...(await signed(key, hash)) };
}

/** With 2 ether of the operator's and a commission of 5 %. The registry admits 10 ether in all. */
async function open(): Promise<Address> {
  const pools = { address: await l1.readContract({ ...rewards, functionName: "pools" }), abi: poolsAbi },
    args = [chainId, l1.account.address, validator.address] as const,
    pool = await l1.readContract({ ...pools, functionName: "addressOf", args }),
    key = { ...(await registration(validator, pool)), weaker: zeroAddress };
  await appoint(validator.address, 10n);
  await mined(l1.writeContract({ ...pools, functionName: "create", args: [chainId, 500, key], value: ether(2) }));
  return pool;
}

async function slash() {
  const [type] = getAbiItem({ abi: chainAbi, name: "commitChunks" }).inputs,
    era = await l1.readContract({ ...chain, functionName: "era" }),
    domain = await l1.readContract({ ...chain, functionName: "domainOf", args: [era] }),
    words = (...values: (Hex | bigint)[]) =>
      concat(values.map((one) => pad(typeof one === "string" ? one : toHex(one))));
  async function batchOf(last: bigint): Promise<Hex> {
    const batch = words(...Array<bigint>(type.components.length - 1).fill(0n), last),
      head = words(keccak256(toHex("TandemBatch1")), BigInt(l1.chain.id), chain.address, chainId),
      attest = keccak256(toHex("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)")),
      message = keccak256(words(attest, 0n, zeroHash, keccak256(concat([head, batch])))),
      { r, vs } = await signed(validator, keccak256(concat(["0x1901", domain, message])));
    return concat([batch, zeroHash, r, vs]);
  }
  const pair = concat([await batchOf(1n), await batchOf(2n)]);
  await mined(l1.writeContract({ ...registry, functionName: "slashBatches", args: [era, pair] }));
}

/** An endpoint of L1, with what `answer` does in place of or besides a request. */
type Request = { method: string; params: unknown[] };
let answer: (request: Request) => unknown = () => undefined;
const pass = (request: Request) => l1.request(request as never);

/** Its node of the chain is down: a delegator needs none. */
async function delegator() {
  const account = privateKeyToAccount(KEY),
    down = custom({ request: () => Promise.reject(new Error("the node was asked")) }, { retryCount: 0 }),
    remote = { id: operator.chain.id, name: "remote", rpc: "https://node.test", sourceId: l1.chain.id },
    request = async (request: Request) => (await answer(request)) ?? pass(request),
    through = createWalletClient({ account, chain: l1.chain, transport: custom({ request }, { retryCount: 0 }) }),
    clientOf = (contract?: Address) =>
      createWalletClient({ account, chain: defineTandemChain({ ...remote, contract }), transport: down }).extend(
        tandemActions({ l1: through }),
      );
  await assert.rejects(clientOf().listPools(), /remote node is not trusted/);
  return clientOf(chain.address);
}

async function actions() {
  const user = await delegator(),
    pool = await open(),
    position = () => user.getPoolPosition({ pool }),
    steps: string[] = [],
    onStep = ({ name, hash }: Step) => void (hash && steps.push(name));
  const taken = () => steps.splice(0);

  // A copy has the pool's code, and would keep a deposit.
  const copy = privateKeyToAccount(generatePrivateKey()).address;
  await anvil.setCode({ address: copy, bytecode: (await l1.getCode({ address: pool }))! });
  for (const action of [
    user.depositToPool,
    user.redeemFromPool,
    user.takeBackFromPool,
    user.pushPool,
    user.claimFromPool,
  ])
    await assert.rejects(action({ pool: copy, amount: 1n, onStep }), /is no pool of remote/);
  for (const [amount, refusal] of [
    [0n, /above zero/],
    [ether(18) + 1n, /room for 18 ETH/],
  ] as const)
    await assert.rejects(user.depositToPool({ pool, amount, onStep }), refusal);
  await assert.rejects(user.takeBackFromPool({ pool, onStep }), { revert: "NothingOwed" });
  await assert.rejects(user.pushPool({ pool, onStep }), { revert: "NothingToDo" });
  await assert.rejects(user.claimFromPool({ pool, onStep }), { revert: "NothingOwed" });
  await assert.rejects(user.claimFromPool({ pool, to: bridge.address, onStep }), /would be lost/);
  const toPool = { to: pool, amount: 2n, onStep };
  await assert.rejects(operator.withdraw({ ...toPool, fast: { fee: 1n } }), /is a pool/);
  await assert.rejects(operator.forceCall({ ...toPool, value: 1n }), /is a pool/);
  assert.deepEqual(taken(), []);

  // The endpoint takes the deposit, and then fails.
  let isSent = false;
  answer = async (request) => {
    if (request.method === "eth_sendRawTransaction") isSent = Boolean(await mined(pass(request)));
    if (isSent) throw new Error("gone");
  };
  await assert.rejects(user.depositToPool({ pool, amount: ether(6) }), /gone/);
  answer = () => undefined;
  const repeated = await user.depositToPool({ pool, amount: ether(6) }).catch((error: unknown) => error);
  assert(repeated instanceof AlreadySentError);
  await user.depositToPool({ pool, amount: ether(6), again: repeated.hash });
  assert.deepEqual(await position(), { waiting: ether(4), staked: ether(8), redeeming: 0n, claimable: 0n });
  await appoint(validator.address, 11n);
  assert.deepEqual((await user.getPool({ pool })).due, { admission: true, push: false });
  await user.pushPool({ pool });
  await user.takeBackFromPool({ pool });
  assert.deepEqual(await position(), { waiting: 0n, staked: ether(9), redeeming: 0n, claimable: 0n });

  while ((await user.getPoolPay({ pool })).uncollected === 0n) {
    await operator.deposit({ amount: 1n }); // whose fee the validators get
    await sleep(4000);
  }
  const listed = (await user.listPools()).find(({ address }) => address === pool);
  assert.deepEqual(
    [listed?.weight, listed?.commission, listed?.operatorStake, listed?.room, listed?.roomAtOnce],
    [11n, 500, ether(2), ether(9), 0n],
  );
  const atPrice = (wei: bigint) => (answer = ({ method }) => (method === "eth_gasPrice" ? toHex(wei) : undefined));
  atPrice(ether(1));
  await assert.rejects(user.claimFromPool({ pool, onStep }), { revert: "NothingOwed" });
  assert.deepEqual(taken(), []);
  atPrice(1n);
  const pay = await user.getPoolPay({ pool });
  assert(pay.isComplete);
  assert.deepEqual([pay.isWorthGas, pay.part], [true, ((pay.uncollected - pay.uncollected / 20n) * 9n) / 11n]);
  // Whether any is released at once depends on the time of the next block.
  await user.claimFromPool({ pool, onStep }).catch((error: Error) => assert.match(error.message, /steps are taken/));
  assert.match(taken().join(), /^(collection,)+payment to the pool(,claim)?$/);

  atPrice(ether(1));
  await assert.rejects(user.redeemFromPool({ pool, amount: ether(9) + 1n }), /within your stake of 9 ETH/);
  await user.redeemFromPool({ pool, amount: ether(4), onStep });
  assert.deepEqual([taken(), (await position()).redeeming], [["redemption", "push"], ether(4)]);
  console.log("unbonding");
  while (!(await user.getPool({ pool })).due.push) await sleep(2000);
  answer = ({ method }) => assert.notEqual(method, "eth_gasPrice"); // so the pay cannot be weighed
  const before = await l1.getBalance(user.account),
    claim = await mined(user.claimFromPool({ pool, onStep })),
    [claimed] = await l1.getContractEvents({
      address: pool,
      abi: poolAbi,
      eventName: "Claimed",
      blockHash: claim.blockHash,
    });
  assert.deepEqual([taken().at(-1), (await position()).redeeming], ["claim", 0n]);
  assert(claimed!.args.amount! > ether(4) && (await l1.getBalance(user.account)) - before > ether(3.99));

  await mined(l1.writeContract({ address: pool, abi: poolAbi, functionName: "end" }));
  assert.equal((await user.getPool({ pool })).stage, "ended");
  for (const action of [user.depositToPool, user.redeemFromPool])
    await assert.rejects(action({ pool, amount: 1n }), { revert: "Ended" });

  const own = privateKeyToAccount(generatePrivateKey()),
    { x, y, r, vs } = await registration(own, l1.account.address),
    args = [l1.account.address, x, y, r, vs, zeroAddress] as const;
  await appoint(own.address, 3n);
  await mined(l1.writeContract({ ...registry, functionName: "register", args, value: ether(3) }));
  await assert.rejects(user.reduceStake({ validator: own.address, amount: 1n }), /Only the stake's owner/);
  await assert.rejects(operator.reduceStake({ validator: own.address, amount: ether(2) + 1n }), /at most 2 ETH/);
  await operator.reduceStake({ validator: own.address, amount: ether(2) });
  assert.equal((await l1.readContract({ ...registry, functionName: "reductions", args: [own.address] }))[0], ether(2));
}

const [mode] = process.argv.slice(2);
if (mode === "open") console.log(await open());
else await (mode === "slash" ? slash() : actions());
