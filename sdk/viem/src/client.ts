import {
  type Account,
  type Address,
  type Chain,
  type Client,
  type EIP1193Provider,
  type ParseAccount,
  type PublicActions,
  type Transport,
  type WalletActions,
  createClient,
  createWalletClient,
  custom,
  http,
  publicActions,
} from "viem";
import { readContract } from "viem/actions";
import { chainAbi } from "./abi.js";
import * as actions from "./actions.js";
import { type TandemChain, defineL1, fetchChain, withSettings, withoutFormatters } from "./chains.js";
import { type ChainClient, checkNamedId, isIdInDoubt, refuseToSign } from "./contracts.js";
import { TandemError } from "./errors.js";
import { formatters } from "./formatters.js";
import type { TandemRpcSchema } from "./rpc.js";
import { walletTransport } from "./wallet.js";

type Bound<Action> = Action extends (client: never, ...rest: infer Rest) => infer Result
  ? (...rest: Rest) => Result
  : never;
export type TandemActions = { [Name in keyof typeof actions]: Bound<(typeof actions)[Name]> };

/** For viem's `extend`, on a client of a Tandem chain. */
export function tandemActions<L1 extends ChainClient>({
  l1,
}: {
  l1: L1;
}): (client: ChainClient) => TandemActions & { l1: L1 } {
  return (client) => {
    const both = { ...client, l1 };
    const bound = Object.entries(actions).map(([name, action]) => [
      name,
      (parameters: never) => action(both, parameters),
    ]);
    return { ...(Object.fromEntries(bound) as TandemActions), l1 };
  };
}

type FullClient<C extends Chain, A extends Account | undefined> = Client<Transport, C, A> &
  PublicActions<Transport, C, A> &
  WalletActions<C, A>;
export type TandemClient<A extends Account | undefined = Account> = Pick<
  Client<Transport, TandemChain, A, TandemRpcSchema>,
  "request"
> &
  FullClient<TandemChain, A> &
  TandemActions & { l1: FullClient<Chain, A> };
export type ConnectParameters<A> = ({ rpc: string } | { chain: Chain }) & {
  contract?: Address;
  /** The chain's id. To sign with a remote `rpc`, give this, or `contract` and `l1Rpc`. */
  chainId?: number;
  /** As for `defineTandemChain`. */
  trusted?: boolean;
  /** Only the bridge needs it. */
  l1Rpc?: string;
  account?: A;
  /** A browser wallet that signs for `account`, which is then an address. */
  provider?: EIP1193Provider;
  /** With `false`, the quantities in `tandem` and `mint` stay in hex, as in release 0.3, whatever their types say. */
  formatters?: boolean;
};

/** The id as the chain's contract on L1 has it. A client without an account reads on while L1 does not tell. */
async function idOnL1(chain: Chain, { l1Rpc, account }: ConnectParameters<unknown>): Promise<number | undefined> {
  const pin = chain.contracts?.tandem,
    address = pin && ("address" in pin ? pin : pin[chain.sourceId ?? 0])?.address;
  if (!address || !l1Rpc) return undefined;
  const l1 = createClient({ transport: http(l1Rpc), ccipRead: false });
  try {
    const id = Number(await readContract(l1, { address, abi: chainAbi, functionName: "chainId" }));
    if (id === 0) throw new Error("The chain has not started yet.");
    return id;
  } catch (error) {
    if (!account) return undefined;
    const advice = `L1 does not tell the id of the chain ${address}. Check both, or give \`chainId\`.`;
    throw new TandemError(advice, undefined, error);
  }
}

/** Ends the doubt about an id that a remote node has named, if the parameters allow it. */
async function withCheckedId(chain: Chain, parameters: ConnectParameters<unknown>): Promise<Chain> {
  checkNamedId(chain.id, parameters.chainId);
  if (!isIdInDoubt(chain)) return chain;
  const id = parameters.trusted ? chain.id : (parameters.chainId ?? (await idOnL1(chain, parameters)));
  checkNamedId(chain.id, id);
  return id === undefined ? chain : { ...chain, serializers: undefined };
}

/** A client with viem's public and wallet actions and Tandem's. With `chain`, connecting asks no node. */
export async function connect<A extends Account | Address | undefined = undefined>(
  parameters: ConnectParameters<A>,
): Promise<TandemClient<ParseAccount<A>>> {
  const { l1Rpc = "", provider, contract, trusted } = parameters,
    account: Account | Address | undefined = parameters.account;
  if ("chain" in parameters && "rpc" in parameters && parameters.rpc !== undefined)
    throw new TandemError("Give `rpc` or `chain`, which has its own URL, but not both.");
  const known =
      "chain" in parameters
        ? withSettings({ formatters, ...parameters.chain }, { contract, trusted })
        : await fetchChain(parameters.rpc, contract, { trusted }),
    chain = await withCheckedId(parameters.formatters === false ? withoutFormatters(known) : known, parameters);
  // With CCIP-Read, any token could have the client fetch a URL.
  const clientOf = (
    chain: Chain,
    transport: Transport = provider ? walletTransport(provider, chain) : http(),
  ): ChainClient => createWalletClient({ account, chain, transport, ccipRead: false }).extend(publicActions);
  const missing = custom(
    { request: () => Promise.reject(new TandemError("The bridge needs l1Rpc, and a chain with a sourceId.")) },
    { retryCount: 0 },
  );
  const l1 = clientOf(defineL1(chain.sourceId ?? 0, l1Rpc), l1Rpc && chain.sourceId ? undefined : missing);
  // An authorization of EIP-7702 has the id too, but no serializer.
  const refuse = async () => refuseToSign(),
    refusals = isIdInDoubt(chain) ? { prepareAuthorization: refuse, signAuthorization: refuse } : {};
  return clientOf(chain)
    .extend(tandemActions({ l1 }))
    .extend(() => refusals) as never;
}
