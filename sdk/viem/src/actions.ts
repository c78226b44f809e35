// Every action takes a client first, and becomes a method of it by `tandemActions`.
export { getContracts } from "./contracts.js";
export {
  claimFromPool,
  depositToPool,
  pushPool,
  redeemFromPool,
  reduceStake,
  takeBackFromPool,
} from "./delegation.js";
export { listDeposits } from "./deposits.js";
export { encryptTransaction, getEnvelopeKeys, sendEncryptedTransaction } from "./encrypted.js";
export { requestFunds } from "./faucet.js";
export { fillOrder, getOrderStatus } from "./fills.js";
export { deposit, estimateDepositFee, forceCall, forceTransaction } from "./inbox.js";
export { listMessages } from "./messages.js";
export { exportToken, getMirror, getMirrorOrigin, unwrapToken, wrapToken } from "./mirrors.js";
export { getOffers } from "./offers.js";
export { getPoolPay } from "./pool-pay.js";
export { getPool, getPoolPosition, listPools } from "./pools.js";
export { getRequestStatus, refundDeposit, waitForRequest } from "./requests.js";
export { getChainMode } from "./risks.js";
export { getRequestTimeline, getTransferTimeline, getWithdrawalTimeline } from "./timeline.js";
export { getAssetBalance, getBridgedToken, getTokenMetadata } from "./tokens.js";
export {
  deliverTransfer,
  getTransferDestination,
  getTransferStatus,
  relayTransfer,
  returnTransfer,
  transferToChain,
  waitForTransfer,
} from "./transfers.js";
export { getDataMode, getTwin, getVolition, moveOffChain, moveOnChain } from "./volition.js";
export {
  claimWithdrawal,
  collectOrder,
  estimateWithdrawalCost,
  forceWithdrawal,
  getWithdrawalStatus,
  waitForWithdrawal,
  withdraw,
} from "./withdrawals.js";
