export * from "./abi.js";
export * from "./actions.js";
export * from "./chains.js";
export * from "./client.js";
export * from "./wallet.js";
export { type BridgeClient, type ChainClient, type Contracts, SYSTEM_BRIDGE } from "./contracts.js";
export type { PoolClaimOptions } from "./delegation.js";
export type { DepositList, ListDepositsParameters } from "./deposits.js";
export type { EnvelopeKeys, EnvelopeOptions } from "./encrypted.js";
export { AlreadySentError, NotInBlockError, PartlyDoneError, RiskError, TandemError } from "./errors.js";
export type { FaucetParameters } from "./faucet.js";
export type { OrderId } from "./fills.js";
export { type FollowParameters, type Followed, followTransaction } from "./follow.js";
export type { DepositTransaction, TandemBlock, TandemReceipt, TandemTransaction } from "./formatters.js";
export type { DepositParameters, FeeOptions, RequestOptions } from "./inbox.js";
export type { RecipientOptions } from "./loss.js";
export type { BatchStage, ListParameters, MessageId, MessageProof, Progress } from "./messages.js";
export type { Mirror, MirrorOrigin, WrapParameters } from "./mirrors.js";
export { type Offer, type OffersParameters, bestOffer } from "./offers.js";
export type { FastOptions, Order, OrderStage, OrderStatus, RepaymentOptions } from "./orders.js";
export type { PoolPay } from "./pool-pay.js";
export type { Pool, PoolId, PoolPosition } from "./pools.js";
export type { InboxEntry, RequestId, RequestStage, RequestStatus } from "./requests.js";
export { type ChainMode, formatDuration } from "./risks.js";
export type { TandemRpcSchema } from "./rpc.js";
export type { Call, SendOptions, Step, StepName, WaitOptions } from "./send.js";
export type { Expected, Happened, Timeline, TimelineStep } from "./timeline.js";
export type { Asset, BridgedToken, TokenMetadata, TokenOptions } from "./tokens.js";
export type { TransferId, TransferParameters, TransferStage, TransferStatus } from "./transfers.js";
export type { Volition } from "./volition.js";
export type {
  ClaimOptions,
  ClaimStatus,
  CollectOptions,
  WithdrawParameters,
  WithdrawalCost,
  WithdrawalId,
  WithdrawalStatus,
} from "./withdrawals.js";
export { type VerifiedTransportParameters, verifiedTransport } from "./light/transport.js";
export { UnverifiedRequestError } from "./light/untrusted.js";
