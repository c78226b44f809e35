#!/usr/bin/env node
// Further protocols, with the bytecode that their makers ship on npm.  All are deployed, then each does what it is for.
//
//   npm install here and in ../dapps; node protocols.mjs RPC_URL [--only REGEX] [--json FILE] [--rounds N]
import {
  ETH, NEVER, ROUNDS, at, balanceOf, deploy, events, expect, initCodeOf, me, need, packagesOf, privateKeyToAccount,
  random, rpc, runCases, send, test, times, v, word,
} from "../dapps/harness.mjs";

const { shipped, artifact } = packagesOf(import.meta.url);
const artifactsIn = (folder) => (path) => artifact(`${folder}/${path}.sol/${path.split("/").at(-1)}`);
const [NONE, ZERO] = [v.zeroAddress, v.zeroHash];
const WEEK = 7 * 24 * 3600;
const operations = [];

// `prepare` gets the two tokens, deploys the protocol, and returns its operation, which gets the number of the round.
function protocol(name, operation, prepare) {
  test(`${name} deploy`, () => prepare(...need("tokens deploy")));
  operations.push([`${name}: ${operation}`, async () => {
    for (const round of times(ROUNDS, BigInt)) await need(`${name} deploy`)(round);
  }]);
}

async function approve(spender, ...tokens) {
  for (const token of tokens) await token.write("approve", spender, v.maxUint256);
}

// How much of the token the holder gains by the action.
async function gain(token, holder, action) {
  const before = await token.read("balanceOf", holder);
  await action();
  return (await token.read("balanceOf", holder)) - before;
}

// For calls whose gas depends on the time, which passes after the estimate.
const timed = (contract, ...call) => send({ to: contract.address, data: contract.encode(...call), spare: 200_000n });
const timeOf = async (block) => Number((await rpc("eth_getBlockByNumber", block, false)).timestamp);
const isNear = (amount, wanted) => Math.abs(Number(amount) / wanted - 1) < 1e-9;
const sign712 = (signer, domain, hash) => signer.sign({ hash: v.keccak256(v.concat(["0x1901", domain, hash])) });
const aave = artifactsIn("@aave/core-v3/artifacts/contracts");

test("tokens deploy", async () => {
  const tokens = [];
  for (const name of ["A", "B"]) {
    tokens.push(await deploy(aave("mocks/tokens/MintableERC20"), name, name, 18));
    await tokens.at(-1).write("mint", 10n ** 30n);
  }
  return tokens.sort((a, b) => (a.address < b.address ? -1 : 1));
});

// Deploys the named libraries and links them.  The others, which no workload calls, get the address 0.
async function linkAave(path, ...libraries) {
  const contract = aave(path);
  for (const [name, [{ start }]] of Object.values(contract.linkReferences).flatMap(Object.entries)) {
    const address = libraries.includes(name) ? (await deploy(aave(`protocol/libraries/logic/${name}`))).address : NONE;
    contract.bytecode = contract.bytecode.replaceAll(contract.bytecode.slice(2 + 2 * start, 42 + 2 * start), address.slice(2));
  }
  return contract;
}

async function deployAaveMarket() {
  const provider = await deploy(aave("protocol/configuration/PoolAddressesProvider"), "market", me.address);
  await provider.write("setACLAdmin", me.address);
  const roles = await deploy(aave("protocol/configuration/ACLManager"), provider.address);
  await provider.write("setACLManager", roles.address);
  await roles.write("addPoolAdmin", me.address);
  const oracle = await deploy(aave("mocks/oracle/PriceOracle"));
  await provider.write("setPriceOracle", oracle.address);
  async function behindProxy(name, libraries, ...args) {
    const { abi, address } = await deploy(await linkAave(`protocol/pool/${name}`, ...libraries), ...args);
    await provider.write(`set${name}Impl`, address);
    return at(abi, await provider.read(`get${name}`));
  }
  const pool = await behindProxy("Pool", ["PoolLogic", "SupplyLogic", "BorrowLogic"], provider.address);
  return { provider, oracle, pool, configurator: await behindProxy("PoolConfigurator", ["ConfiguratorLogic"]) };
}

protocol("Aave V3", "supply, borrow and repay", async (a) => {
  const { provider, oracle, pool, configurator } = await deployAaveMarket();
  const rates = [80n, 1n, 4n, 60n, 2n, 60n, 1n, 8n, 20n].map((percent) => percent * 10n ** 25n);
  const strategy = await deploy(aave("protocol/pool/DefaultReserveInterestRateStrategy"), provider.address, ...rates);
  const reserve = {
    underlyingAsset: a.address, underlyingAssetDecimals: 18, interestRateStrategyAddress: strategy.address,
    treasury: me.address, incentivesController: NONE, params: "0x",
  };
  for (const kind of ["aToken", "stableDebtToken", "variableDebtToken"]) {
    const { address } = await deploy(aave(`protocol/tokenization/${kind[0].toUpperCase()}${kind.slice(1)}`), pool.address);
    Object.assign(reserve, { [`${kind}Impl`]: address, [`${kind}Name`]: kind, [`${kind}Symbol`]: kind });
  }
  await configurator.write("initReserves", [reserve]);
  await configurator.write("configureReserveAsCollateral", a.address, 7500n, 8000n, 10_500n);
  await configurator.write("setReserveBorrowing", a.address, true);
  await oracle.write("setAssetPrice", a.address, ETH);
  await approve(pool.address, a);
  const VARIABLE_RATE = 2n;
  const debt = async () => (await pool.read("getUserAccountData", me.address))[1];
  return async () => {
    await timed(pool, "supply", a.address, 10n * ETH, me.address, 0);
    const lent = await gain(a, me.address, () => timed(pool, "borrow", a.address, ETH, VARIABLE_RATE, 0, me.address));
    expect(lent === ETH && (await debt()) > 0n, "no loan");
    await timed(pool, "repay", a.address, v.maxUint256, VARIABLE_RATE, me.address);
    expect((await debt()) === 0n, "debt remains");
  };
});

protocol("Uniswap V4", "swap", async (a, b) => {
  const v4 = artifactsIn("@uniswap/v4-core/out");
  const manager = await deploy(v4("PoolManager"), me.address);
  const positions = await deploy(v4("PoolModifyLiquidityTest"), manager.address);
  const router = await deploy(v4("PoolSwapTest"), manager.address);
  const key = { currency0: a.address, currency1: b.address, fee: 3000, tickSpacing: 60, hooks: NONE };
  await manager.write("initialize", key, 2n ** 96n);
  await approve(positions.address, a, b);
  await approve(router.address, a);
  await positions.write("modifyLiquidity", key, { tickLower: -60_000, tickUpper: 60_000, liquidityDelta: 1000n * ETH, salt: ZERO }, "0x");
  const reserveAfter = (swaps) => 1e24 / (1000 + 0.997 * Number(swaps));
  return async (round) => {
    const swap = { zeroForOne: true, amountSpecified: -ETH, sqrtPriceLimitX96: 2n ** 64n };
    const got = await gain(b, me.address, () => router.write("swap", key, swap, { takeClaims: false, settleUsingBurn: false }, "0x"));
    expect(isNear(got, reserveAfter(round) - reserveAfter(round + 1n)), "not the constant product");
  };
});

const BALANCER = "@balancer-labs/v2-deployments/dist/tasks";

protocol("Balancer V2", "swap in an 80/20 pool", async (a, b) => {
  const vault = await deploy(artifact(`${BALANCER}/20210418-vault/artifact/Vault`), me.address, NONE, 0n, 0n);
  const [abi, { creationCode }] = ["abi", "bytecode"].map((part) => JSON.parse(shipped(`${BALANCER}/20210418-weighted-pool/${part}/WeightedPool.json`)));
  const [assets, amounts, percent] = [[a.address, b.address], [4000n * ETH, 1000n * ETH], ETH / 100n];
  const pool = await deploy({ abi, bytecode: `0x${creationCode}` }, vault.address, "P", "P", assets, [80n * percent, 20n * percent], percent, 0n, 0n, me.address);
  const poolId = await pool.read("getPoolId");
  await approve(vault.address, a, b);
  const userData = v.encodeAbiParameters(v.parseAbiParameters("uint8 kind, uint256[] amounts"), [0, amounts]);
  await vault.write("joinPool", poolId, me.address, me.address, { assets, maxAmountsIn: amounts, userData, fromInternalBalance: false });
  return async () => {
    const [x, y] = (await vault.read("getPoolTokens", poolId))[1].map(Number);
    const funds = { sender: me.address, recipient: random(20), fromInternalBalance: false, toInternalBalance: false };
    await vault.write("swap", { poolId, kind: 0, assetIn: a.address, assetOut: b.address, amount: ETH, userData: "0x" }, funds, 0n, NEVER);
    expect(isNear(await b.read("balanceOf", funds.recipient), y * (1 - (x / (x + 0.99e18)) ** 4)), "not the weighted product");
  };
});

// The only one from Vyper's compiler.
protocol("veBAL", "lock tokens for votes", async (a) => {
  const escrow = await deploy(artifact(`${BALANCER}/20220325-gauge-controller/artifact/VotingEscrow`), a.address, "V", "V", me.address);
  const end = (Math.floor((await timeOf("latest")) / WEEK) + 26) * WEEK;
  await approve(escrow.address, a);
  return async (round) => {
    await (round === 0n ? timed(escrow, "create_lock", ETH, BigInt(end)) : timed(escrow, "increase_amount", ETH));
    const votes = await escrow.read("balanceOf", me.address, BigInt(end - WEEK));
    expect(isNear(votes, Number((round + 1n) * ETH) * 7 / 365), "not the votes of a lock's last week");
  };
});

protocol("Seaport", "fill a signed bid for an NFT", async (a) => {
  const folder = "@opensea/seaport-js/src/artifacts";
  const conduits = await deploy(artifact(`${folder}/seaport/contracts/conduit/ConduitController.sol/LocalConduitController`));
  const seaport = await deploy(artifactsIn(folder)("seaport/contracts/Seaport"), conduits.address);
  const nft = await deploy(artifactsIn(folder)("src/contracts/test/TestERC721"));
  const [bidder, [, domain]] = [await newTrader(a, seaport.address), await seaport.read("information")];
  await nft.write("setApprovalForAll", seaport.address, true);
  await approve(seaport.address, a);
  const item = (itemType, { address }, id, amount, recipient) =>
    ({ itemType, token: address, identifierOrCriteria: id, startAmount: amount, endAmount: amount, recipient });
  const [ERC20, ERC721, ROYALTY] = [1, 2, ETH / 20n];
  return async (id) => {
    await nft.write("mint", me.address, id);
    const parameters = {
      offerer: bidder.address, offer: [item(ERC20, a, 0n, ETH)], totalOriginalConsiderationItems: 2n,
      consideration: [item(ERC721, nft, id, 1n, bidder.address), item(ERC20, a, 0n, ROYALTY, random(20))],
      orderType: 0, startTime: 0n, endTime: NEVER, zone: NONE, zoneHash: ZERO, salt: id, conduitKey: ZERO, counter: 0n,
    };
    const signature = await sign712(bidder, domain, await seaport.read("getOrderHash", parameters));
    const paid = await gain(a, me.address, () => seaport.write("fulfillOrder", { parameters, signature }, ZERO));
    expect(paid === ETH - ROYALTY && (await nft.read("ownerOf", id)) === bidder.address, "no sale");
  };
});

// The EIP-712 hash of a struct whose fields are [type, name, value].
function hashStruct(primaryType, fields) {
  const types = { [primaryType]: fields.map(([type, name]) => ({ type, name })) };
  return v.hashStruct({ primaryType, types, data: Object.fromEntries(fields.map((field) => field.slice(1))) });
}

// An account that only signs.  It holds the token, and has approved the spender by ERC-2612.
async function newTrader(token, spender) {
  const [trader, value] = [privateKeyToAccount(random(32)), BigInt(ROUNDS) * ETH];
  await token.write("transfer", trader.address, value);
  const permit = hashStruct("Permit", [
    ["address", "owner", trader.address], ["address", "spender", spender], ["uint256", "value", value],
    ["uint256", "nonce", 0n], ["uint256", "deadline", NEVER],
  ]);
  const signature = v.parseSignature(await sign712(trader, await token.read("DOMAIN_SEPARATOR"), permit));
  await token.write("permit", trader.address, spender, value, NEVER, signature.v, signature.r, signature.s);
  return trader;
}

protocol("CoW", "settle two opposite orders", async (...tokens) => {
  const cow = (name) => artifact(`@cowprotocol/contracts/lib/contracts/GPv2${name}`);
  const solvers = await deploy(cow("AllowListAuthentication"));
  await solvers.write("initializeManager", me.address);
  await solvers.write("addSolver", me.address);
  const settlement = await deploy(cow("Settlement"), solvers.address, NONE);
  const [relayer, domain] = [await settlement.read("vaultRelayer"), await settlement.read("domainSeparator")];
  const traders = [await newTrader(tokens[0], relayer), await newTrader(tokens[1], relayer)];
  const [addresses, sold] = [tokens.map(({ address }) => address), [ETH, ETH / 2n]];
  return async () => {
    const receiver = random(20);
    const trades = await Promise.all(traders.map(async (trader, i) => {
      const terms = [
        ["address", "receiver", receiver], ["uint256", "sellAmount", sold[i]], ["uint256", "buyAmount", ETH / 4n],
        ["uint32", "validTo", 2 ** 32 - 1], ["bytes32", "appData", ZERO], ["uint256", "feeAmount", 0n],
      ];
      const order = hashStruct("Order", [
        ["address", "sellToken", addresses[i]], ["address", "buyToken", addresses[1 - i]], ...terms, ["string", "kind", "sell"],
        ["bool", "partiallyFillable", false], ["string", "sellTokenBalance", "erc20"], ["string", "buyTokenBalance", "erc20"],
      ]);
      return [i, 1 - i, ...terms.map((term) => term[2]), 0n, 0n, await sign712(trader, domain, order)];
    }));
    await settlement.write("settle", addresses, [1n, 2n], trades, [[], [], []]);
    for (const i of [0, 1]) expect((await tokens[i].read("balanceOf", receiver)) === sold[i], "not the clearing price");
  };
});

protocol("Sablier V2", "open a stream and withdraw", async (a) => {
  const lockup = await deploy(artifact("@sablier/v2-core/artifacts/SablierV2LockupLinear"), me.address, NONE);
  await approve(lockup.address, a);
  return async (round) => {
    const [start, recipient] = [(await timeOf("latest")) - WEEK, random(20)];
    await lockup.write("createWithTimestamps", {
      sender: me.address, recipient, totalAmount: ETH, asset: a.address, cancelable: true, transferable: true,
      timestamps: { start, cliff: 0, end: start + 4 * WEEK }, broker: { account: NONE, fee: 0n },
    });
    const { blockNumber } = await timed(lockup, "withdrawMax", round + 1n, recipient);
    const vested = (ETH * BigInt((await timeOf(blockNumber)) - start)) / BigInt(4 * WEEK);
    expect((await a.read("balanceOf", recipient)) === vested, "not what has vested");
  };
});

protocol("LayerZero V2", "send, verify and deliver a message", async () => {
  const [lz, ID, FEE] = [artifactsIn("@layerzerolabs/lz-evm-protocol-v2/artifacts/contracts"), 1, 100n];
  const endpoint = await deploy(lz("EndpointV2"), ID, me.address);
  const library = await deploy(lz("messagelib/SimpleMessageLib"), endpoint.address, me.address);
  await endpoint.write("registerLibrary", library.address);
  await endpoint.write("setDefaultSendLibrary", ID, library.address);
  await endpoint.write("setDefaultReceiveLibrary", ID, library.address, 0n);
  // PUSH1 1, PUSH0, MSTORE, PUSH1 32, PUSH0, RETURN: a receiver that accepts every sender.
  const { address } = await deploy({ bytecode: initCodeOf("0x60015f5260205ff3") });
  return async (round) => {
    const [message, origin] = [random(200), { srcEid: ID, sender: v.pad(me.address), nonce: round + 1n }];
    const sent = await endpoint.pay(FEE, "send", { dstEid: ID, receiver: v.pad(address), message, options: "0x", payInLzToken: false }, me.address);
    await library.write("validatePacket", events(endpoint, "PacketSent", sent)[0].args.encodedPayload);
    const guid = v.keccak256(v.concat([word(origin.nonce, 8), word(ID, 4), origin.sender, word(ID, 4), v.pad(address)]));
    await endpoint.pay(1n, "lzReceive", origin, address, guid, message, "0x");
    expect((await balanceOf(address)) === origin.nonce, "the receiver was not called");
  };
});

protocol("Conditional Tokens", "split, resolve and redeem", async (a) => {
  const market = await deploy(artifact("@gnosis.pm/conditional-tokens-contracts/build/contracts/ConditionalTokens"));
  await approve(market.address, a);
  return async (round) => {
    await market.write("prepareCondition", me.address, word(round), 2n);
    const position = [a.address, ZERO, await market.read("getConditionId", me.address, word(round), 2n)];
    await market.write("splitPosition", ...position, [1n, 2n], 4n * ETH);
    await market.write("reportPayouts", word(round), [3n, 1n]);
    expect((await gain(a, me.address, () => market.write("redeemPositions", ...position, [1n]))) === 3n * ETH, "not the outcome's share");
  };
});

for (const operation of operations) test(...operation);
await runCases();
