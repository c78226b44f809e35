/// Rare states that each run must reach. Without them a property could hold because nothing has tested it.
module witnesses {
  import types.* from "../contracts/types"
  import council.* from "../contracts/council"
  import deployment.* from "../contracts/deployment"
  import state.* from "../contracts/state"
  import history.* from "../history"
  import variables.* from "../variables"
  import deadlines.* from "./deadlines"

  /// A deadline and a call, with its errors one second before the deadline and at it.
  pure val EDGES = [
    ("overdue", "Chain.escape", "NotOverdue", ""),
    ("halt", "Chain.restart", "NotHalted", ""),
    ("halt", "Chain.endorse", "NotHalted", ""),
    ("discard", "Chain.restart", "RecentProof", ""),
    ("stall", "Chain.dropUnproven", "DelayNotOver", ""),
    ("finality", "Chain.finalize", "DelayNotOver", ""),
    ("payouts", "Chain.finalize", "CouncilFrozen", ""),
    ("forced", "Chain.commitChunks", "", "ForcedOpOverdue"),
    ("endorsement", "Chain.commitChunks", "", "QuorumTooSmall"),
    ("publication", "Chain.commitChunks", "", "DataStale"),
    ("unbond", "Registry.withdraw", "Locked", ""),
    ("short cooldown", "Council.freezeShort", "CoolingDown", ""),
    ("long cooldown", "Council.freezeLong", "CoolingDown", ""),
    ("emergency", "Scheduler.scheduleBatch", "", ""),
    ("authorization", "Scheduler.scheduleBatch", "", "AccessControlUnauthorizedAccount"),
    ("ready", "Scheduler.executeBatch", "TimelockUnexpectedOperationState", ""),
    ("expiry", "Scheduler.executeBatch", "", "OperationExpired"),
  ]

  def isAt(deadline: str, offset: int, error: str): bool =
    verdict == error and world.now == worldBefore.deadlineOf(sent.chain, deadline) + offset

  def met(name: str, error: str): bool = sent.name == name and verdict == error
  val past: ChainHistory = known.chains[sent.chain]
  val ran: bool = verdict == "" and sent.isExecution()
  val hasStanding: bool = world.council.faultStands(world.verifiers)
  val isPromptExit: bool =
    did("Chain.settleEscape") and chainNow.requests[sent.batches[0].inboxTo - 1].time >= past.promptSince

  val situations: List[(str, bool)] = [
    ("a proof restores dropped batches",
      (did("Chain.prove") or did("Chain.proveFrom")) and chainNow.committed > chainBefore.committed),
    ("a certified batch replaces dropped ones", did("Chain.commitChunks")
      and chainNow.provable() <= chainBefore.provable() and chainBefore.dropped != chainNow.dropped),
    ("an endorsed batch cannot replace dropped ones", met("Chain.commitChunks", "WouldDropBatches")),
    ("a drop in a closed era", did("Chain.dropUnproven") and chainBefore.era.closed),
    ("a drop of batches that a restart kept", met("Chain.dropUnproven", "BatchesKept")),
    ("a restart discards batches", did("Chain.restart") and chainNow.committed < chainBefore.committed),
    ("an overdue request prevents a restart", met("Chain.restart", "RequestOverdue")),
    ("a proof must consume the overdue requests", met("Chain.prove", "OverdueNotConsumed")),
    ("a prompt exit takes nearly 13 days", isPromptExit
      and chainNow.finalAt(world.now) >= chainNow.requests[sent.batches[0].inboxTo - 1].time + 13 * DAY - 1),
    ("a prompt exit waits for an earlier round", isPromptExit and past.escapes.length() > 1
      and past.escapes[past.escapes.length() - 2].time > chainNow.requests[sent.batches[0].inboxFrom].time),
    ("diligent provers work off a flood after a freeze", did("Chain.prove") and past.diligent
      and chainNow.frozenSeconds > 7 * DAY and sent.batches[0].inboxTo - sent.batches[0].inboxFrom >= 15),
    ("an escape is three seconds late", met("Chain.settleEscape", "TimeRange")
      and sent.batches[0].lastTime == chainNow.round.time + 3),
    ("a false escape is reverted in time",
      did("Council.revertTo") and past.honest and past.watchful and chainBefore.falseEscapes() != []),
    ("a quorum with a flaw finalizes a false batch",
      did("Chain.finalize") and not(chainNow.parentOf(sent.number).valid) and not(past.honest)),
    ("a lower version is refused", met("Chain.commitChunks", "BadVersion") and chainNow.lastCommitted().version == 3),
    ("a certificate of the era before is refused",
      met("Chain.commitChunks", "BadSignature") and chainNow.era.number > 0),
    ("an earlier set cannot come back", met("Chain.openEpoch", "OtherSet")),
    ("stake stays locked while its set signs", met("Registry.withdraw", "Locked")
      and world.now >= world.deadlineOf(sent.chain, "unbond")),
    ("a withdrawn validator cannot restart", met("Chain.restart", "PaidOut")),
    ("the council reverts several epochs without a fault",
      did("Council.revertTo") and not(hasStanding) and chainNow.epochs < chainBefore.epochs),
    ("the council cannot revert behind a restart",
      met("Council.revertTo", "WouldDropBatches") and not(chainNow.era.closed)),
    ("the council cannot revert in a closed era", met("Council.revertTo", "WouldDropBatches") and chainNow.era.closed),
    ("the timelock reverts", ran and chainNow.proven() < chainBefore.proven()),
    ("the timelock's revert comes after a lift and finality", ran and sent.orders[0].name == "Chain.revertTo"
      and sent.orders[0].number < world.chains[sent.orders[0].chain].finalized),
    ("no proof in a freeze", met("Chain.prove", "Frozen") and chainNow.proven() < chainNow.committed),
    ("no finality in a freeze", met("Chain.finalize", "Frozen") and chainNow.finalized < sent.number),
    ("no restart in a freeze", met("Chain.restart", "Frozen")),
    ("a lift while a fault stands on the other chain", did("Council.lift") and hasStanding),
    ("no lift after a fault in the council's freeze", met("Council.lift", "NotImposed") and chainNow.frozen()
      and past.imposedAt != 0),
    ("no lift although the fault has ended",
      met("Council.lift", "NotImposed") and past.faults != [] and not(hasStanding)),
    ("no resume while the fault stands", verdict == "FaultStands"),
    ("a repair resumes a chain", ran and chainBefore.frozen() and not(chainNow.frozen()) and chainNow.fault.a != 0),
    ("a repaired entry's batch is contradicted", did("Chain.proveFault") and not(hasStanding)),
    ("a past emergency still needs approval", verdict == "NotApproved" and not(world.emergency(known.chains))),
    ("an upgrade leaves an operation unapproved", verdict == "NotApproved"
      and world.operations.some(op => op.ready == DONE and op.orders[0].name == "ProxyAdmin.upgradeAndCall")),
    ("a repair without approval after 180 days",
      ran and chainBefore.frozen() and not(chainNow.frozen()) and knownBefore.operations[sent.number].approvals == 0),
    ("a stranger schedules what the council authorized", did("Scheduler.scheduleBatch") and not(sent.byProposer)),
    ("a strict council cannot freeze", met("Council.faultFreeze", "NoFault")),
    ("members stop payouts for 7.5 days", did("wait") and known.stops != []
      and known.stops.lastOf().end - known.stops[0].begin == 7 * DAY + 12 * HOUR
      and known.stops.foldl(0, (sum, stop) => sum + stop.end - stop.begin) == 7 * DAY + 12 * HOUR),
    ("an exit from the window's last second is paid in time", ran and past.payable == chainNow.requests.length()
      and past.payable > 0 and chainNow.requests.lastOf().time >= past.promptSince
      and chainNow.requests.lastOf().time == world.now - 13 * DAY - 12 * HOUR
      and world.council.frozenUntil >= world.now - 2),
    ("a recovery takes several rounds", recoveryCalls > 0 and did("Chain.settleEscape") and chainNow.hasWaiting()),
    // The exceptions to properties 6, 10 and 12. The replay shows that the contracts have them too.
    ("a reverted batch has outlived its endorsement", met("Chain.commitChunks", "QuorumTooSmall")
      and sent.signers == Set() and past.backed.contains(sent.batches[0].id)),
    ("a certified batch ends no halt", did("Chain.commitChunks") and sent.signers != Set()
      and sent.batches[0].lastTime == world.now and chainNow.halted(world.now)),
    ("a withdrawn validator's certificate counts",
      did("Chain.commitChunks") and sent.signers.intersect(world.registries[sent.chain].withdrawn) != Set()),
  ]

  /// Each witness is a list of words.
  val wanted: List[List[str]] = EDGES.foldl(
    situations.foldl([], (so, s) => so.append([s._1])),
    (so, e) => so.concat([[e._2, "before", e._1], [e._2, "at", e._1]]))

  val reached: List[List[str]] = EDGES.select(e => e._2 == sent.name).foldl(
    situations.select(s => s._2).foldl([], (so, s) => so.append([s._1])),
    (so, e) =>
      if (isAt(e._1, -1, e._3)) so.append([e._2, "before", e._1])
      else if (isAt(e._1, 0, e._4)) so.append([e._2, "at", e._1])
      else so)
}
