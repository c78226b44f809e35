// What to tell a user before money moves to a chain.
import { keccak256, toHex, zeroHash } from "viem";
import { getBlock, getStorageAt, readContract } from "viem/actions";
import { genesisFilesAbi } from "./abi.js";
import { type BridgeClient, getContracts, getCouncil } from "./contracts.js";
import { TandemError } from "./errors.js";
import type { TandemBlock } from "./formatters.js";
import { FAULT_FREEZE, payoutBlock, secondsToFinality } from "./messages.js";
import { rpc } from "./rpc.js";

export type ChainMode = {
  data: "rollup" | "validium";
  /** The node's word, as are pending upgrades. The rest is L1's. */
  ordering: "validators" | "sequencer";
  depositSeconds: number;
  /** From a withdrawal's proof to its claim. */
  finalitySeconds: number;
  /** What this mode can lose. */
  risks: string[];
  /** Why a deposit would not arrive within `depositSeconds`. It is among the warnings too. */
  standstill?: string;
  /** What is wrong now. */
  warnings: string[];
};

/** Such as "12 hours", rounded up. */
export function formatDuration(seconds: number): string {
  const [unit, size] = (
    [
      ["day", 86_400],
      ["hour", 3600],
      ["minute", 60],
    ] as const
  ).find(([, size]) => seconds >= 2 * size) ?? ["second", 1];
  return Math.ceil(seconds / size).toLocaleString("en", { style: "unit", unit, unitDisplay: "long" });
}

/** A factory's chains are beacon proxies (ERC-1967). */
async function isFromFactory(client: BridgeClient): Promise<boolean> {
  const { address } = (await getContracts(client)).chain,
    slot = toHex(BigInt(keccak256(toHex("eip1967.proxy.beacon"))) - 1n);
  return (await getStorageAt(client.l1, { address, slot })) !== zeroHash;
}

/** Refuses a factory's chain without a genesis file on L1. Only `tandem l1 verify` can check the file's content. */
export async function checkEscape(client: BridgeClient): Promise<void> {
  const { l1 } = client,
    { chain } = await getContracts(client),
    council = (await isFromFactory(client)) && (await getCouncil(client));
  if (!council) return;
  const address = await readContract(l1, { ...council, functionName: "genesisFiles" });
  if (!(await readContract(l1, { address, abi: genesisFilesAbi, functionName: "fileCount", args: [chain.address] }))) {
    throw new TandemError(
      `L1 lacks the genesis file of ${client.chain.name}, so you could not escape from it. Ask its creator to publish it.`,
    );
  }
}

/** Half an hour of Ethereum. */
const ORIGIN_LAG_BLOCKS = 150n;

/** Whether the chain's blocks have stopped following L1's final ones, and so take no deposits. */
async function ignoresL1(client: BridgeClient): Promise<boolean> {
  const [head, final] = await Promise.all([getBlock(client), getBlock(client.l1, { blockTag: "finalized" })]),
    origin = BigInt((head as TandemBlock).tandem?.l1Block ?? 0);
  return origin > 0n && final.number - origin > ORIGIN_LAG_BLOCKS;
}

export async function getChainMode(client: BridgeClient): Promise<ChainMode> {
  const { l1 } = client,
    { chain } = await getContracts(client),
    council = await getCouncil(client);
  const [node, [, members], rules, delays, status, halted, era, finality, blocked, fromFactory, depositSeconds] =
    await Promise.all([
      rpc(client, "tandem_status"),
      readContract(l1, { ...chain, functionName: "committee" }),
      readContract(l1, { ...chain, functionName: "rules" }),
      readContract(l1, { ...chain, functionName: "delays" }),
      readContract(l1, { ...chain, functionName: "status" }),
      readContract(l1, { ...chain, functionName: "halted" }),
      readContract(l1, { ...chain, functionName: "currentEra" }),
      council && readContract(l1, { ...council, functionName: "finality", args: [chain.address] }),
      payoutBlock(client, true),
      isFromFactory(client),
      secondsToFinality(l1),
    ]);
  const quorum = node.singleKeyQuorum ? "the sequencer" : "a quorum of validators";
  const risks = [
    members.length > 0 &&
      `A committee keeps the data, not L1. With ${quorum}, ${Math.floor((2 * members.length) / 3) + 1} of its ` +
        `${members.length} members can freeze all your funds, but not take them.`,
    node.singleKeyQuorum && "One key can censor and reorder transactions, and halt the chain.",
    `If ${quorum} censors you or disappears, leaving takes a prover and at least ` +
      `${formatDuration(delays.overdue + delays.escapeFinality)}. Unproven transactions can be lost.`,
    `If the proofs have a flaw and ${quorum} is dishonest, all funds can be stolen. Tandem has had no audit.`,
    "Governance can replace the contracts after a public delay, and so take what has not left by then.",
    finality?.[1] &&
      `Without an attestation by the chain's TEE, a withdrawal waits ${formatDuration(delays.escapeFinality)}.`,
    fromFactory &&
      "Anybody can create a chain like this one. Leaving without its operators needs its true genesis file, which is not checked here.",
  ];
  const standstill =
    halted || era.closed
      ? "The chain has halted. Deposits wait until it restarts."
      : node.stalled
        ? "The chain makes no blocks, or its node gets none. Deposits, withdrawals and transfers wait until it goes on."
        : (await ignoresL1(client))
          ? "The chain has fallen behind L1. Deposits wait until it has caught up."
          : undefined;
  const warnings = [
    blocked,
    status.frozen && FAULT_FREEZE,
    standstill,
    !node.rollup?.upgradesComplete && "The node has not checked yet whether upgrades are pending.",
    ...(node.rollup?.upgrades ?? []).map(
      ({ readyTime }) =>
        `Governance has scheduled a change, which can take effect from ${new Date(1000 * Number(readyTime)).toUTCString()}.`,
    ),
  ];
  return {
    data: members.length > 0 ? "validium" : "rollup",
    ordering: node.singleKeyQuorum ? "sequencer" : "validators",
    depositSeconds,
    finalitySeconds: rules.finalityDelay,
    ...(standstill && { standstill }),
    risks: risks.filter((text) => typeof text === "string"),
    warnings: warnings.filter((text) => typeof text === "string"),
  };
}
