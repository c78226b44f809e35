// An item's status, as steps to show and what the user can do next.
import type {
  ClaimOptions,
  ClaimStatus,
  Progress,
  RequestStage,
  Timeline,
  TimelineStep,
  TransferStatus,
} from "@tandem/viem";
import type { Address } from "viem";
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
    amount: bigint;
    to?: Address;
    /** The chain on which the recipient is paid. */
    toChain: number;
    failed?: boolean;
    action?: { label: string; redirects?: boolean; run: (options: ClaimOptions) => Promise<unknown> };
  };

const REQUEST: Record<RequestStage, Stage> = {
  confirming: { done: 1, text: "Waiting for L1 to finalize its block" },
  queued: { done: 2, text: "Waiting for the chain to include it" },
  executed: { done: 3, text: "Arrived" },
  consumed: { done: 3, text: "Included; this node no longer has its receipt" },
  failed: { done: 3, text: "The call failed. Its ether is in the sender's account on this chain" },
  skipped: { done: 3, text: "Skipped as invalid" },
};
const MESSAGE: Record<(ClaimStatus | TransferStatus)["stage"], Stage> = {
  included: { done: 1, text: "Waiting for its batch to be committed to L1" },
  committed: { done: 2, text: "Waiting for the proof" },
  proven: { done: 3, text: "Proven, and waiting to be settled" },
  claimable: { done: 4, text: "Ready to claim" },
  claimed: { done: 5, text: "Paid out on L1" },
  relayable: { done: 4, text: "Waiting for a relayer" },
  relayed: { done: 4, text: "On its way to the destination" },
  deliverable: { done: 5, text: "Ready to deliver" },
  expired: { done: 5, text: "Not delivered before its deadline" },
  delivered: { done: 6, text: "Delivered" },
  returned: { done: 6, text: "Sent back. Search below to follow the return" },
};
const TO_L1: View["steps"] = [
  ["committed", "Committed"],
  ["proven", "Proven"],
  ["settled", "Settled"],
];

export async function viewOf({ client, others }: Session, { type, chain, id }: Item): Promise<View> {
  if (type === "deposit") {
    const { refund, ...status } = await client.getRequestStatus(id),
      failed = ["failed", "skipped"].includes(status.stage);
    const title = status.amount > 0n ? "Deposit" : "Forced transaction",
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
      redirects: true,
      run: (options: ClaimOptions) => client.refundDeposit({ ...id, ...options }),
    };
    return {
      ...status,
      ...refund,
      ...MESSAGE[refund.stage],
      title: "Refund of a failed deposit",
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
      redirects: true,
      run: (options: ClaimOptions) => client.claimWithdrawal({ ...id, ...options }),
    };
    return {
      ...status,
      ...MESSAGE[status.stage],
      title: "Withdrawal",
      timeline: () => client.getWithdrawalTimeline(id),
      toChain: client.l1.chain.id,
      steps: [["final", "Final"], ...TO_L1, ["claimed", "Claimed"]],
      ...(status.stage === "claimable" && { action }),
    };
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
    relayable: { label: "Relay it myself", run: (options) => source.relayTransfer({ ...transfer, ...options }) },
    deliverable: { label: "Deliver", run: (options) => source.deliverTransfer({ ...transfer, ...options }) },
    expired: { label: "Send it back", run: (options) => source.returnTransfer({ ...transfer, ...options }) },
  };
  return {
    ...status,
    ...MESSAGE[status.stage],
    failed,
    action: actions[status.stage],
    title: source === client ? `Transfer to ${transfer.destination.chain.name}` : `Transfer from ${source.chain.name}`,
    timeline: () => source.getTransferTimeline(transfer),
    toChain: transfer.destination.chain.id,
    steps: [["final", "Final"], ...TO_L1, ["relayed", "Relayed"], ["delivered", failed ? "Returned" : "Arrived"]],
  };
}
