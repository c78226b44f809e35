import { type Abi, type Hash, type Hex, BaseError, decodeErrorResult, isHex } from "viem";
import { errorsAbi, gatewayAbi } from "./abi.js";

/** A refusal by this package or by a contract. `revert` is the name of the contract's error. */
export class TandemError extends Error {
  override name = "TandemError";

  constructor(
    message: string,
    readonly revert?: string,
    cause?: unknown,
  ) {
    super(message, { cause });
  }
}

/** The node has no block with that transaction: it is pending, was replaced, or the node lags. */
export class NotInBlockError extends TandemError {}

/** Some of an action's payments were made, as the message says. `cause` kept it from the rest. */
export class PartlyDoneError extends TandemError {}

/**
 * Nothing new was sent: an earlier call has sent the same payment as `hash`, and has thrown before a sure outcome. If
 * `isUnnamed`, a wallet has not said whether it has sent it, and `hash` is only good for `again`.
 */
export class AlreadySentError extends TandemError {
  constructor(
    step: string,
    readonly hash: Hash,
    readonly isUnnamed = false,
  ) {
    super(
      isUnnamed
        ? `The wallet may have sent this ${step} already. Look there, or set \`again\` to ${hash} to pay once more.`
        : `An earlier call has sent this ${step} as ${hash}. Follow that, or set \`again\` to it to pay once more.`,
    );
  }
}

/** A refusal that the caller can overrule with `option`, if it knows better than `risk` says. */
export class RiskError extends TandemError {
  constructor(
    readonly risk: string,
    readonly unless: string,
    readonly option: "trustRecipient" | "trustToken",
    revert?: string,
  ) {
    super(`${risk} If ${unless}, set ${option}.`, revert);
  }
}

const ADVICE: Record<string, string> = {
  AlreadyClaimed: "It has been claimed already.",
  AlreadyDelivered: "It has been delivered already.",
  BridgedToken: "That token came over the bridge, so it can be withdrawn and transferred as it is.",
  Ended: "The pool has ended. Claim what you have in it.",
  ExitAllowanceExceeded: "At most a fifth of the chain's weight can leave at once. Try less, or later.",
  FeeTooLow: "The bridge fee has risen. Try again.",
  FillTooLate: "The time to fill the order has passed.",
  MessageNotFinal: "Its batch is not settled yet.",
  NotTheRecipient: "Only the recipient can redirect a payment.",
  NothingToCollect: "It has been collected already.",
  OperatorTooLight: "The operator's own stake would be less than a tenth of the pool's, or than one unit.",
  OrderUsed: "The order has been filled or paid already.",
  PaymentRefused: "The recipient or the token refused the payment. Try later, or redirect it.",
  PayoutsFrozen: "The council has frozen payouts. Try again when the freeze has ended.",
  PoolTooHeavy: "The pool would have a third of the chain's weight.",
  StillFillable: "A filler can still pay this order. Collect it when that time has passed.",
  TooManyReductions: "32 reductions are unbonding. Withdraw those that are free first.",
  TooManyRequests: "You have 32 open redemptions. Claim those that are paid first.",
  Unbacked: "The founders have not paid in the chain's genesis ether yet.",
};

const hasOutput = (cause: unknown): cause is { data: Hex } =>
  typeof cause === "object" && cause !== null && "data" in cause && isHex(cause.data);

/** Names a revert of any of Tandem's contracts, since they call one another. Other errors stay as they are. */
export function decodeRevert(error: unknown): unknown {
  const cause = error instanceof BaseError && error.walk(hasOutput);
  if (!hasOutput(cause)) return error;
  try {
    const { errorName, args = [] } = decodeErrorResult({ abi: [...errorsAbi, ...gatewayAbi] as Abi, data: cause.data });
    const reason = errorName === "Error" ? String(args[0]) : `${errorName}(${args.join(", ")})`;
    return new TandemError(ADVICE[errorName] ?? `A contract refuses, and says “${reason}”.`, errorName, error);
  } catch {
    return error;
  }
}

/** For `catch` behind `readContract`: a contract without that function gives `fallback`, but a failed endpoint throws. */
export function ifUnanswered<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    const request =
      error instanceof BaseError && error.walk((cause) => /(Request|Rpc|Timeout)Error$/.test((cause as Error).name));
    if (request && !/revert|invalid.*(opcode|jump)/i.test(error.details)) throw error;
    return fallback;
  };
}
