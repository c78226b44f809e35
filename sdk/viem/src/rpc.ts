// The node's tandem_ methods, as docs/reference/rpc.md describes them. Quantities stay in hex.
import type {
  Address,
  BlockIdentifier,
  BlockTag,
  Client,
  Hash,
  Hex,
  RpcStateOverride,
  RpcTransactionRequest,
} from "viem";

type Quantities<Name extends string> = Record<Name, Hex>;
type Hashes<Name extends string> = Record<Name, Hash>;
type BlockArgument = BlockTag | Hex | BlockIdentifier<Hex>;
type BatchArgument = Hex | "latest" | BlockIdentifier<Hex>;
type MessageArguments = [transaction: Hash, index?: Hex] | [place: RpcPlace];
type ListArguments = [filter?: Partial<RpcPlace> & { to?: Address; recipient?: Address }];

type Mode = "starting" | "active" | "passive" | "follower" | "halted";
type BatchStage = "closed" | "certified" | "committed" | "proven" | "finalized";
type Signed = { epoch: Hex; setHash: Hash; signatures: { signer: Hex; signature: Hex }[] };

export type RpcPlace = { batch: Hex; index: Hex };
export type RpcProof = RpcPlace & { chainId: Hex; sender: Address; payload: Hex; path: Hash[]; root: Hash };
/** A rebuilt node knows no transaction of a message. */
type Listed = RpcPlace & { stage: BatchStage | "open"; transactionHash?: Hash; blockNumber?: Hex };
export type RpcMessage = Listed & { messageCount?: Hex; proof: RpcProof | null };
export type RpcOrder = Quantities<"source" | "destination" | "amount" | "fee" | "fillBy"> &
  Hashes<"id" | "salt"> & { sender: Address; recipient: Address; token: Address | null };
/** With an `order`, `to` is Advance or the order's escrow. */
type Payment = { to: Address; amount: Hex; token?: Address | null; order?: RpcOrder };
type Withdrawal =
  | (Payment & { type: "ether" | "token"; l2Token?: Address })
  | { type: "refund"; entryHash: Hash }
  | { type: "message" };
type Transfer =
  | (Payment & Quantities<"destination" | "total" | "deadline" | "message"> & { type: "transfer"; from: Address })
  | { type: "introduction" };
type Page = { first: Hex; oldest?: Hex; next: RpcPlace | null };

type Rollup = Quantities<"l1Block" | "era" | "councilFreezeUntil"> &
  Partial<Quantities<"bridgeBalance" | "unbacked" | "committee" | "committeeMembers" | "committeeQuorum">> &
  Record<"eraClosed" | "escapeOpen" | "faultFreeze" | "teeFactor" | "upgradesComplete", boolean> & {
    dataMode: "rollup" | "validium";
    upgrades: { id: Hash; readyTime: Hex }[];
  };
type Status = Record<"name" | "version" | "chain", string> &
  Quantities<
    "chainId" | "latest" | "safe" | "finalized" | "ordered" | "executed" | "attested" | "highestKnown" | "headAgeMs"
  > & {
    genesisHash: Hash;
    mode: Mode;
    syncing: boolean;
    /** Missing up to release 0.5. */
    stalled?: boolean;
    peers: Quantities<"in" | "out">;
    singleKeyQuorum: boolean;
    ordering: "tip" | "arrival";
    rollup: Rollup | null;
    volition?: { open: boolean; hasData: boolean; committee: Hex; quorum: Hex; members: Address[] };
  };
type Consensus = Quantities<
  "epoch" | "round" | "finalHeight" | "finalEpoch" | "finalRound" | "attestedHeight" | "highQcRound"
> &
  Quantities<"lastVoted" | "lastTimeout" | "lastCommit" | "headersHeld" | "roundsByCertificate" | "roundsByTimeout"> & {
    mode: Mode;
    halt: string;
    leader: Hex | null;
    signer: Hex | null;
    finalHash: Hash;
  };
type Protocol = Quantities<"blockNumber" | "protocolVersion" | "baseFeeNext" | "nativePerGas" | "gasPerPubdataByte"> &
  Quantities<"gasLimit" | "txGasMax" | "txNativeMax" | "txBytesMax"> &
  Partial<
    Quantities<"nativeLimit" | "nativeThreshold" | "nativeTarget" | "dataTarget" | "nativeExcess" | "dataExcess">
  >;
type Batch = Quantities<"number" | "version" | "epoch" | "firstBlock" | "lastBlock" | "firstTime" | "lastTime"> &
  Quantities<"inboxFrom" | "inboxTo" | "l2TxCount"> &
  Hashes<"hash" | "parent" | "preState" | "postState" | "lastBlockHash" | "inputs" | "inboxAcc" | "messages"> &
  Hashes<"imports" | "daOn" | "daOff"> & { stage: BatchStage; certificate: Signed | null };
type Certificate = Signed &
  Hashes<
    "blockHash" | "parentHash" | "stateCommitment" | "messagesRoot" | "daCommitment" | "priorityHash" | "nextSetHash"
  > & { height: Hex };
type Finality = Record<"final" | "attested" | "safe" | "finalized", boolean> & {
  blockNumber: Hex;
  blockHash: Hash;
  stage: "final" | "attested" | "safe" | "finalized";
};
type ContractName =
  | "registry"
  | "verifierHub"
  | "messageHub"
  | "timelock"
  | "bridge"
  | "l2Bridge"
  | "council"
  | "rewards"
  | "advance"
  | "lockbox";
/** A request that is `consumed` has only its index. */
type Request = Partial<Quantities<"kind" | "value" | "gasLimit" | "l1Block" | "data" | "blockNumber">> &
  Partial<Hashes<"hash" | "transactionHash"> & Record<"sender" | "to", Address>> & {
    index: Hex;
    status: "waiting" | "executed" | "failed" | "skipped" | "consumed";
    refundable?: boolean;
  };
type EnvelopeKeys = Hashes<"hash" | "domain"> &
  Quantities<"threshold" | "gasMax" | "baseFeeNext" | "lastHeight"> & {
    backlogTip?: Hex;
    members: { address: Address; key: Hex; shares: Hex }[];
  };
type Fee = Quantities<"gas" | "gasUsed" | "nativeUsed" | "nativeGas" | "pubdataBytes" | "pubdataGas"> &
  Quantities<"baseFeePerGas" | "backlogTipPerGas" | "fee">;
type Validator = Quantities<"index" | "stake" | "lastVoteRound" | "rttNs"> & {
  address: Address;
  online: boolean;
  self: boolean;
};

type Method<Name, Parameters, ReturnType> = { Method: Name; Parameters: Parameters; ReturnType: ReturnType };
type Getter<Name, ReturnType> = { Method: Name; Parameters?: []; ReturnType: ReturnType };

/** For viem's `rpcSchema<TandemRpcSchema>()`. The clients of `connect` have it. */
export type TandemRpcSchema = [
  Getter<"tandem_status", Status>,
  Getter<"tandem_consensus", Consensus>,
  Getter<"tandem_validators", Validator[]>,
  Getter<"tandem_getEnvelopeKeys", EnvelopeKeys>,
  Getter<
    "tandem_l1Contracts",
    ({ l1ChainId: Hex; chain: Address } & Partial<Record<ContractName, Address | null>>) | null
  >,
  Method<"tandem_getProtocol", [block?: BlockArgument], Protocol>,
  Method<"tandem_getDataMode", [address: Address, block?: BlockArgument], "rollup" | "committee">,
  Method<"tandem_getTwin", [token: Address], { address: Address; factory: Address; creation: Hex; risks: string[] }>,
  Method<"tandem_getFinality", [blockOrTransaction: BlockArgument], Finality | null>,
  Method<"tandem_getQuorumCertificate", [block: BlockArgument], Certificate | null>,
  Method<"tandem_estimateFee", [call: RpcTransactionRequest, block?: BlockArgument, overrides?: RpcStateOverride], Fee>,
  Method<"tandem_getBatch", [batch: BatchArgument], Batch | null>,
  Method<"tandem_getBatchProof", [batch: BatchArgument], Quantities<"firstBatch" | "lastBatch" | "proof"> | null>,
  Method<"tandem_getLeader", [block: BlockArgument], Address | null>,
  Method<"tandem_getChunk", [hash: Hash], Hex | null>,
  Method<"tandem_getMessageProof", [transaction: Hash, index?: Hex], (RpcProof & { stage: BatchStage }) | null>,
  Method<"tandem_getRequest", [indexOrHash: Hex], Request | null>,
  Method<"tandem_getWithdrawal", MessageArguments, (RpcMessage & Withdrawal) | null>,
  Method<"tandem_getTransfer", MessageArguments, (RpcMessage & Transfer) | null>,
  Method<"tandem_getWithdrawals", ListArguments, Page & { withdrawals: (Listed & Withdrawal)[] }>,
  Method<"tandem_getTransfers", ListArguments, Page & { open: Hex; transfers: (Listed & Transfer)[] }>,
];

type Results = { [Entry in TandemRpcSchema[number] as Entry["Method"]]: Entry["ReturnType"] };

/** Calls one of them through a client that need not have the schema. */
export function rpc<M extends keyof Results>(client: Client, method: M, ...params: unknown[]): Promise<Results[M]> {
  return client.request<{ Method: string; Parameters: unknown[]; ReturnType: never }>({ method, params });
}

/** Whether the node shows the orders of fast transfers and withdrawals, for which it must have read L1. */
export async function showsOrders(client: Client): Promise<boolean> {
  return Boolean((await rpc(client, "tandem_l1Contracts"))?.advance);
}
