// The node's tandem_ methods, with the members that this package reads.
import type { Address, Client, Hash, Hex } from "viem";

export type RpcProof = { chainId: Hex; batch: Hex; index: Hex; sender: Address; payload: Hex; path: Hash[] };
export type RpcPlace = { batch: Hex; index: Hex };
export type RpcMessage = RpcPlace & { transactionHash?: Hash; proof: RpcProof | null };
type Payment = { to: Address; amount: Hex; token?: Address | null };
type Listed = RpcPlace & { transactionHash?: Hash };

type Results = {
  tandem_status: {
    chain: string;
    chainId: Hex;
    singleKeyQuorum: boolean;
    rollup: { upgrades: { readyTime: Hex }[]; upgradesComplete: boolean } | null;
    volition?: { open: boolean; quorum: Hex; members: Address[] };
  };
  tandem_l1Contracts: { l1ChainId: Hex; chain: Address } | null;
  tandem_getRequest: {
    hash?: Hash;
    status: "waiting" | "executed" | "failed" | "skipped" | "consumed";
    refundable?: boolean;
  } | null;
  tandem_getWithdrawal:
    (RpcMessage & ((Payment & { type: "ether" | "token" }) | { type: "refund" | "message" })) | null;
  tandem_getTransfer:
    | (RpcMessage &
        ((Payment & { type: "transfer"; destination: Hex; total: Hex; deadline: Hex }) | { type: "introduction" }))
    | null;
  tandem_getWithdrawals: { withdrawals: Listed[]; next: RpcPlace | null };
  tandem_getTransfers: { transfers: Listed[]; next: RpcPlace | null };
  tandem_getTwin: { risks: string[] };
  tandem_getDataMode: "rollup" | "committee";
  tandem_getEnvelopeKeys: {
    domain: Hash;
    members: { address: Address; key: Hex; shares: Hex }[];
    gasMax: Hex;
    baseFeeNext: Hex;
    lastHeight: Hex;
  };
};

export function rpc<M extends keyof Results>(client: Client, method: M, ...params: unknown[]): Promise<Results[M]> {
  return client.request<{ Method: string; Parameters: unknown[]; ReturnType: never }>({ method, params });
}
