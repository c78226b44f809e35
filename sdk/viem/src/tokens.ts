import {
  type Address,
  type Hash,
  type Hex,
  encodeFunctionData,
  erc20Abi,
  erc20Abi_bytes32,
  hexToString,
  parseAbiItem,
  zeroAddress,
} from "viem";
import { getBalance, getCode, readContract } from "viem/actions";
import { type BridgeClient, type ChainClient, getContracts } from "./contracts.js";
import { RiskError, TandemError, ifUnanswered } from "./errors.js";
import { type Call, OSAKA_SLOT_GAS, type SendOptions, type StepName, accountOf, sendNow } from "./send.js";
import { twinOf } from "./twins.js";
import { type Routed, once } from "./unreported.js";
import { afterOwnWrites, inTurn, recall, remember } from "./writes.js";

/** Anybody can give a token any name: show its address too. */
export type TokenMetadata = { name: string; symbol: string; decimals: number };
export type BridgedToken = TokenMetadata & { l1: Address; l2: Address };
/** `amount` is in the smallest unit. Without `token`, or with the zero address, it is ether. */
export type Asset = { token?: Address; amount: bigint };

/** `trustToken` takes in a token that seems to rebase. */
export type TokenOptions = { trustToken?: boolean };

export const isToken = (token?: Address): token is Address => token !== undefined && token !== zeroAddress;

/** Cut to 32 characters, without those that could reorder or cover what stands beside them. */
export const plainName = (text: string): string =>
  [...text.replace(/[\p{C}\p{M}\p{Zl}\p{Zp}]/gu, "").trim()].slice(0, 32).join("");

/** Texts are cut to 32 characters, and lose their control characters. */
export async function getTokenMetadata(client: ChainClient, { address }: { address: Address }): Promise<TokenMetadata> {
  if (!isToken(address)) return client.chain.nativeCurrency;
  if (
    (await readContract(client, { address, abi: erc20Abi, functionName: "totalSupply" }).catch(ifUnanswered(null))) ===
    null
  ) {
    throw new TandemError(
      `${client.chain.name} has no token at that address. A token's addresses on L1 and L2 differ.`,
    );
  }
  async function text(functionName: "name" | "symbol"): Promise<string> {
    const raw =
      (await readContract(client, { address, abi: erc20Abi, functionName }).catch(ifUnanswered(null))) ??
      (await readContract(client, { address, abi: erc20Abi_bytes32, functionName }).then(
        hexToString,
        ifUnanswered(""),
      ));
    return plainName(raw) || "tokens";
  }
  const [name, symbol, decimals] = await Promise.all([
    text("name"),
    text("symbol"),
    readContract(client, { address, abi: erc20Abi, functionName: "decimals" }).catch(ifUnanswered(18)),
  ]);
  return { name, symbol, decimals: decimals < 256 ? decimals : 18 }; // as the bridge reads it
}

export async function l2TokenOf(client: BridgeClient, token?: Address): Promise<Address> {
  if (!isToken(token)) return zeroAddress;
  return readContract(client.l1, { ...(await getContracts(client)).bridge, functionName: "l2Token", args: [token] });
}

/** `token` is its address on L1. On the other layer, either address looks like an ordinary account. */
export async function checkNotToken(client: BridgeClient, token: Address | undefined, to?: Address): Promise<void> {
  if (isToken(token) && [token, await l2TokenOf(client, token)].some((one) => one.toLowerCase() === to?.toLowerCase()))
    throw new TandemError("It would be lost: the recipient is the token itself.");
}

/** Ether's twin credits its sender, which would be the bridge, and a token's twin credits nobody. */
export async function checkNotTwin(client: BridgeClient, token: Address | undefined, to?: Address): Promise<void> {
  if (!to) return;
  const twins = [zeroAddress, await l2TokenOf(client, token)].map((one) => twinOf(one).address.toLowerCase());
  if (twins.includes(to.toLowerCase()))
    throw new TandemError("It would be lost: the recipient is an off-chain twin. Name an account instead.");
}

/** By its address on L1. The one on L2 has code from the first deposit on. */
export async function getBridgedToken(client: BridgeClient, { address }: { address: Address }): Promise<BridgedToken> {
  return { ...(await getTokenMetadata(client.l1, { address })), l1: address, l2: await l2TokenOf(client, address) };
}

/** Of ether, or of a token by its address on the client's chain; 0 if that does not exist yet. */
export async function getAssetBalance(
  client: ChainClient,
  parameters: { token?: Address; address?: Address; blockNumber?: bigint },
): Promise<bigint> {
  const { token, address = accountOf(client).address, blockNumber } = parameters;
  if (!isToken(token)) return getBalance(client, { address, blockNumber });
  const there = { address: token, blockNumber };
  if (!(await getCode(client, there))) return 0n;
  return readContract(client, { ...there, abi: erc20Abi, functionName: "balanceOf", args: [address] });
}

export async function checkAmount(client: ChainClient, { token, amount }: Asset): Promise<void> {
  const refusal = new TandemError(`The amount must be above zero and within your balance on ${client.chain.name}.`);
  if (amount <= 0n) throw refusal;
  await afterOwnWrites(client, async () => {
    if (amount > (await getAssetBalance(client, { token }))) throw refusal;
  });
}

/** Rebasing tokens keep shares, and show them: Lido's stETH, Aave's and Ampleforth's tokens, and Origin's. */
const SHARES = ["sharesOf", "scaledBalanceOf", "creditsBalanceOf"] as const;

/** The contract that takes such a token would hold more or less than it owes. */
export async function checkNotRebasing(client: ChainClient, asset: Asset & TokenOptions): Promise<void> {
  const { token, trustToken } = asset;
  if (!isToken(token) || trustToken) return;
  const read = (name: (typeof SHARES)[number] | "balanceOf") =>
    readContract(client, {
      address: token,
      abi: [parseAbiItem(`function ${name}(address) view returns (uint256)` as string)],
      functionName: name,
      args: [accountOf(client).address],
    }).catch(ifUnanswered(null));
  const shares = (await Promise.all(SHARES.map(read))).find((one) => one !== null);
  if (shares !== undefined && shares !== (await read("balanceOf"))) {
    throw new RiskError(
      "The token rebases, so its yield would be lost, or the last holders' money. Use its wrapped form.",
      "its balances change only by transfers",
      "trustToken",
    );
  }
}

/**
 * Sends a call that takes `amount` of the token, after approving its recipient for no more than that. An approval can
 * take any time, so data that age are given as a function.
 */
export function sendWithAllowance(
  client: ChainClient,
  name: StepName,
  call: Call | { to: Address; data: () => Promise<Hex> },
  { token, amount }: { token: Address; amount: bigint },
  parameters: SendOptions & Routed,
): Promise<Hash> {
  const owner = accountOf(client).address,
    fact = `allowance ${token} ${owner} ${call.to}`;
  const approval = (value: bigint) => ({
    to: token,
    data: encodeFunctionData({ abi: erc20Abi, functionName: "approve", args: [call.to, value] }),
  });
  async function approveAndSend(options: SendOptions): Promise<Hash> {
    const shown = await readContract(client, {
        address: token,
        abi: erc20Abi,
        functionName: "allowance",
        args: [owner, call.to],
      }),
      left = recall(client, fact) ?? shown,
      allowed = left < shown ? left : shown;
    // Some tokens change an allowance only from or to zero.
    if (allowed > 0n && allowed < amount) await sendNow(client, "approval reset", approval(0n), options);
    // A provider that lags may estimate an approval with the allowance that has since been used up.
    if (allowed < amount) await sendNow(client, "approval", approval(amount), options, OSAKA_SLOT_GAS);
    const data = typeof call.data === "function" ? await call.data() : call.data,
      hash = await sendNow(client, name, { ...call, data }, options);
    remember(client, fact, allowed > amount ? allowed - amount : 0n);
    return hash;
  }
  return inTurn(client, "sender", owner, () => once(client, owner, name, parameters, approveAndSend));
}
