// An item's status, as steps to show and what the user can do next.
import type {
  ClaimOptions,
  ClaimStatus,
  OrderStatus,
  Progress,
  RequestStage,
  Timeline,
  TimelineStep,
  TransferStatus,
} from "@tandem/viem";
import { type Address, isAddressEqual } from "viem";
import type { Item } from "./history.js";
import type { Session } from "./settings.js";

/** `done` counts steps. */
type Stage = { done: number; text: string };
export type View = Stage &
  Progress<string> & {
    title: string;
    steps: [name: TimelineStep, label: string][];
    timeline: () => Promise<Timeline>;
    token: Address;
    /** Missing for an export, whose amount means nothing. */
    amount?: bigint;
    /** The recipient gets more than `amount` if no filler pays, or has paid. */
    isAtLeast?: boolean;
    order?: OrderStatus;
    to?: Address;
    /** The chain on which the recipient is paid. */
    toChain: number;
    failed?: boolean;
    /** `done` follows "You have". */
    action?: { label: string; done: string; redirects?: boolean; run: (options: ClaimOptions) => Promise<unknown> };
  };

const REQUEST: Record<RequestStage, Stage> = {
  confirming: { done: 1, text: "Waiting for L1 to finalize its block" },
  queued: { done: 2, text: "Waiting for the chain to include it" },
  executed: { done: 3, text: "Arrived" },
  consumed: { done: 3, text: "Included; this node no longer has its receipt" },
  failed: { done: 3, text: "The call failed. Its ether is in the sender's account on this chain" },
  skipped: { done: 3, text: "Skipped as invalid" },
  unconfirmed: { done: 2, text: "Only a remote node shows its outcome" },
};
const MESSAGE: Record<(ClaimStatus | TransferStatus)["stage"], Stage> = {
  included: { done: 1, text: "Waiting for its batch to be committed to L1" },
  committed: { done: 2, text: "Waiting for the proof" },
  proven: { done: 3, text: "Proven, and waiting to be settled" },
  filled: { done: 2, text: "Filled: the recipient has been paid" },
  claimable: { done: 4, text: "Ready to claim" },
  claimed: { done: 5, text: "Paid out on L1" },
  relayable: { done: 4, text: "Waiting for a relayer" },
  relayed: { done: 4, text: "On its way to the destination" },
  deliverable: { done: 5, text: "Ready to deliver" },
  expired: { done: 5, text: "Not delivered before its deadline" },
  delivered: { done: 6, text: "Delivered" },
  returned: { done: 6, text: "Sent back. Search below to follow the return" },
  unconfirmed: { done: 5, text: "Only a remote node shows its outcome" },
};
const TO_L1: View["steps"] = [
  ["committed", "Committed"],
  ["proven", "Proven"],
  ["settled", "Settled"],
];

const FAST: View["steps"] = [
  ["final", "Final"],
  ["filled", "Filled"],
];

/** An order has two steps unless nobody fills it. A filler's repayment is none of the user's concern. */
function withOrder(view: View, wasFilled: boolean): View {
  const { order } = view;
  if (!order) return view;
  const title = `Fast ${view.title.replace(/^./, (first) => first.toLowerCase())}`,
    fast = { ...view, title, steps: FAST, secondsLeft: 0, failed: false, action: undefined };
  if (wasFilled) return { ...fast, ...MESSAGE.filled, stage: "filled", blocked: undefined };
  // The whole amount goes back to the sender.
  if (view.failed) return { ...view, title, amount: order.amount };
  const isAtLeast = order.arrives < order.amount;
  // A transfer can stay open for ever, and needs its buttons once it is settled.
  if (order.stage === "open" && view.done <= MESSAGE.proven.done)
    return { ...fast, isAtLeast, stage: "open", done: 1, text: "Waiting for a filler" };
  return { ...view, title, isAtLeast, text: order.stage === "unfilled" ? `Nobody filled it. ${view.text}` : view.text };
}

export async function viewOf({ client, others }: Session, { type, chain, id }: Item): Promise<View> {
  if (type === "deposit") {
    const { refund, ...request } = await client.getRequestStatus(id),
      isExport = isAddressEqual(request.to, (await client.getContracts()).lockbox.address),
      status = isExport ? { ...request, amount: undefined } : request,
      failed = ["failed", "skipped"].includes(status.stage);
    const title = isExport ? "Export" : request.amount > 0n ? "Deposit" : "Forced transaction",
      timeline = () => client.getRequestTimeline(id);
    if (!refund)
      return {
        ...status,
        ...REQUEST[status.stage],
        failed,
        title,
        timeline,
        toChain: client.chain.id,
        steps: [
          ["sent", "Sent"],
          ["finalized", "Finalized on L1"],
          ["executed", failed ? "Failed" : "Arrived"],
        ],
      };
    const action = {
      label: "Refund",
      done: "claimed the refund of",
      redirects: true,
      run: (options: ClaimOptions) => client.refundDeposit({ ...id, ...options }),
    };
    return {
      ...status,
      ...refund,
      ...MESSAGE[refund.stage],
      title: `Refund of a failed ${isExport ? "export" : "deposit"}`,
      to: undefined,
      timeline,
      toChain: client.l1.chain.id,
      steps: [["executed", "Failed"], ...TO_L1, ["claimed", "Refunded"]],
      ...(refund.stage === "claimable" && { action }),
    };
  }
  if (type === "withdrawal") {
    const status = await client.getWithdrawalStatus(id);
    const action = {
      label: "Claim",
      done: "claimed",
      redirects: true,
      run: (options: ClaimOptions) => client.claimWithdrawal({ ...id, ...options }),
    };
    const view: View = {
      ...status,
      ...MESSAGE[status.stage],
      title: "Withdrawal",
      timeline: () => client.getWithdrawalTimeline(id),
      toChain: client.l1.chain.id,
      steps: [["final", "Final"], ...TO_L1, ["claimed", "Claimed"]],
      ...(status.stage === "claimable" && { action }),
    };
    // No other withdrawal has this order's id, and L1 keeps the payee after the repayment.
    return withOrder(view, status.order?.payee !== undefined);
  }
  function clientOf(wanted: number) {
    const found = [client, ...others].find((one) => one.chain.id === wanted);
    if (!found) throw new Error(`This portal does not reach chain ${wanted}.`);
    return found;
  }
  const source = clientOf(chain),
    transfer = { ...id, destination: clientOf(await source.getTransferDestination(id)) };
  const status = await source.getTransferStatus(transfer),
    failed = ["expired", "returned"].includes(status.stage);
  const actions: Record<string, View["action"]> = {
    relayable: {
      label: "Relay it myself",
      done: "relayed",
      run: (options) => source.relayTransfer({ ...transfer, ...options }),
    },
    deliverable: {
      label: "Deliver",
      done: "delivered",
      run: (options) => source.deliverTransfer({ ...transfer, ...options }),
    },
    expired: {
      label: "Send it back",
      done: "sent back",
      run: (options) => source.returnTransfer({ ...transfer, ...options }),
    },
  };
  const view: View = {
    ...status,
    ...MESSAGE[status.stage],
    failed,
    action: actions[status.stage],
    title: source === client ? `Transfer to ${transfer.destination.chain.name}` : `Transfer from ${source.chain.name}`,
    timeline: () => source.getTransferTimeline(transfer),
    toChain: transfer.destination.chain.id,
    steps: [["final", "Final"], ...TO_L1, ["relayed", "Relayed"], ["delivered", failed ? "Returned" : "Arrived"]],
  };
  // After the delivery, only the timeline knows of a fill.
  const hasLog = status.order?.stage === "settled" && (await view.timeline()).filled !== undefined;
  return withOrder(view, status.stage === "filled" || hasLog);
}
