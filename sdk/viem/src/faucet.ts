import { randomBytes } from "@noble/hashes/utils.js";
import { type Address, type Hash, createClient, encodeFunctionData, formatEther, http, parseEther, toHex } from "viem";
import { testTokenAbi } from "./abi.js";
import type { BridgeClient } from "./contracts.js";
import { PartlyDoneError, TandemError } from "./errors.js";
import { deposit } from "./inbox.js";
import { accountOf, send } from "./send.js";

/** `amount` is in wei, by default 10 ether. `token` is a test token on L1, which anybody may mint. */
export type FaucetParameters = { to?: Address; amount?: bigint; token?: Address };

/**
 * Gives `amount` on L1 and again on L2, and a hundred times as much of `token` on L1. Returns the hash of the deposit.
 * It needs no key, but anvil or Hardhat as L1. The ether on L2 is backed like any other.
 */
export async function requestFunds(client: BridgeClient, parameters: FaucetParameters = {}): Promise<Hash> {
  const { to = accountOf(client).address, amount = parseEther("10"), token } = parameters;
  // A new account each time, so that requests cannot disturb one another.
  const account = toHex(randomBytes(20)),
    { chain } = client.l1;
  const l1 = createClient({ account, chain, transport: http(client.l1.transport.url as string | undefined) });
  const control = (method: string, ...params: string[]) =>
    l1.request<{ Method: string; Parameters: string[]; ReturnType: unknown }>({ method, params });
  await control("hardhat_impersonateAccount", account).catch((cause: unknown) => {
    throw new TandemError(
      "The faucet needs anvil or Hardhat as L1. Get ether from L1's own faucet, and deposit it.",
      undefined,
      cause,
    );
  });
  const given: string[] = [],
    ether = `${formatEther(amount)} ETH`,
    gifts = [`${ether} on L1`, ...(token ? ["test tokens on L1"] : []), `a deposit of ${ether}`];
  try {
    await control("hardhat_setBalance", account, toHex(2n * amount + parseEther("1")));
    given.push(await send(l1, "transfer", { to, value: amount }, {}));
    if (token) {
      const data = encodeFunctionData({ abi: testTokenAbi, functionName: "mint", args: [to, 100n * amount] });
      given.push(await send(l1, "transfer", { to: token, data }, {}));
    }
    return await deposit({ ...client, l1 }, { to, amount });
  } catch (cause) {
    if (given.length === 0) throw cause;
    const [got, left] = [gifts.slice(0, given.length), gifts.slice(given.length)].map((some) => some.join(" and "));
    throw new PartlyDoneError(
      `You got ${got}, but not ${left}. Ask again later, or deposit from what you got.`,
      undefined,
      cause,
    );
  } finally {
    // Its failure must not hide what was paid. The account is never used again.
    await control("hardhat_stopImpersonatingAccount", account).catch(() => undefined);
  }
}
