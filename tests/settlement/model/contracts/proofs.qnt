/// Accepting, contradicting, reverting and finalizing proofs: ProofLib.sol.
module proofs {
  import types.* from "./types"
  import state.* from "./state"
  import verifiers.* from "./verifiers"

  /// Makes all batches up to this one proven, and ends the round.
  pure def accept(c: Chain, now: int, b: Batch, entry: int): Chain = {
    ...c, round: NO_ROUND,
    proofs: span(c.proven(), b.number + 1).foldl(c.proofs, (so, _) => so.append({ time: c.clock(now), entry: entry })),
  }

  pure def proveError(c: Chain, v: Verifiers, b: Batch, entry: int): str =
    if (c.frozen()) "Frozen"
    else if (b.number >= c.provable() or c.batches[b.number].id != b.id) "NotCommitted"
    else if (b.number < c.proven()) "AlreadyProven"
    else if (b.inboxTo < c.round.due) "OverdueNotConsumed"
    else v.proofError(b.version, entry)

  pure def prove(c: Chain, now: int, b: Batch, entry: int): Chain = {
    ...(if (b.number >= c.committed) c.restore() else c).accept(now, b, entry),
    progressAt: c.clock(now), waitingSince: c.clock(now),
  }

  pure def settleEscapeError(c: Chain, v: Verifiers, planted: str, b: Batch, entry: int): str = {
    val parent = c.lastProven()
    val parentTime = if (b.number == 0) c.uncertifiedTime else parent.lastTime
    val isLate = b.lastTime > later(c.round.time, parentTime) + ESCAPE_SECONDS
    if (c.frozen()) "Frozen"
    else if (c.round.time == 0) "NoRound"
    else if (b.number != c.proven()) "BadNumber"
    else if (b.parent != parent.id) "BadParent"
    else if (b.version != parent.version) "BadVersion"
    else if (b.roundTime != c.round.time or b.roundLimit != c.round.limit or b.transactions) "NotTheRound"
    else if (b.inboxFrom != parent.inboxTo or b.inboxTo <= b.inboxFrom or b.inboxTo > c.round.limit) "InboxGap"
    else if (b.epoch != parent.epoch or b.firstBlock != parent.lastBlock + 1) "BlockRange"
    else if (b.lastBlock != parent.lastBlock + b.inboxTo - b.inboxFrom) "BlockRange"
    else if (isLate and planted != "an escape has any time") "TimeRange"
    else v.proofError(b.version, entry)
  }

  pure def settleEscape(c: Chain, now: int, b: Batch, entry: int): Chain = {
    ...c.close().drop().noteUncertified(b.lastTime).accept(now, b, entry),
    batches: c.batches.store(b.number, b), committed: b.number + 1,
    escapeEnd: if (c.escapeEnd == 0) b.number + 1 else c.escapeEnd,
  }

  pure def dropUnprovenError(c: Chain, now: int): str =
    if (c.frozen()) "Frozen"
    else if (c.committed == c.proven()) "NotCommitted"
    else if (not(c.era.closed) and c.proven() < c.era.batches) "BatchesKept"
    else if (c.clock(now) < c.waitingSince + STALL_DELAY) "DelayNotOver"
    else ""

  pure def dropUnproven(c: Chain): Chain =
    if (c.era.closed or c.committed < c.dropped.committed) c.drop()
    else { ...c.drop(), dropped: { committed: c.committed, epochs: c.epochs, waitingSince: c.waitingSince } }

  /// `id` is that of the batch which the caller takes to be the last one kept.
  pure def revertError(c: Chain, count: int, id: int): str =
    if (count < c.finalized) "BelowFinalized"
    else if (count >= c.proven()) "NotProven"
    else if (c.parentOf(count).id != id) "HeaderMismatch"
    else ""

  pure def revertTo(c: Chain, now: int, planted: str, count: int): Chain = {
    val reverted = drop({
      ...(if (count < c.era.batches) c.close() else c),
      finalized: least(c.finalized, count), // only a planted fault gets below it
      proofs: c.proofs.slice(0, count), progressAt: c.clock(now), round: NO_ROUND, dropped: NO_BACKLOG,
      escapeEnd: if (count < c.escapeEnd) 0 else c.escapeEnd,
    })
    if (reverted.era.closed or planted == "a revert keeps old deadlines") reverted
    else { ...reverted, overdueFrom: now, certifiedTime: later(reverted.certifiedTime, now) }
  }

  /// A batch that waits for finality needs no new proof. This is the entry that accepted it, or 0.
  pure def acceptedBy(c: Chain, b: Batch): int =
    if (b.number >= c.finalized and b.number < c.proven() and c.batches[b.number].id == b.id) c.proofs[b.number].entry
    else 0

  pure def proveFaultError(c: Chain, v: Verifiers, a: Batch, b: Batch, entries: List[int]): str =
    if (v.stands(c.fault)) "Frozen"
    else if (a.number > c.proven() or a.parent != c.parentOf(a.number).id) "NotProven"
    else if (a.version < c.parentOf(a.number).version) "BadVersion"
    else if (a.number < c.finalized and a.version < c.lastProven().version) "BadVersion"
    else if (b.number != a.number or b.parent != a.parent or b.version != a.version) "DifferentInputs"
    else if (b.inputs != a.inputs) "DifferentInputs"
    else if (b.id == a.id) "SameHash"
    else if (c.acceptedBy(a) == 0 and v.proofError(a.version, entries[0]) != "") v.proofError(a.version, entries[0])
    else v.proofError(b.version, entries[1])

  pure def proveFault(c: Chain, now: int, a: Batch, entries: List[int]): Chain = {
    ...c, frozenAt: if (c.frozen()) c.frozenAt else now,
    fault: { a: if (c.acceptedBy(a) == 0) entries[0] else c.acceptedBy(a), b: entries[1], time: now },
  }

  /// For all batches below `count`.
  pure def finalizeError(c: Chain, now: int, payoutsFrozen: bool, count: int): str =
    if (c.frozen()) "Frozen"
    else if (payoutsFrozen) "CouncilFrozen"
    else if (count <= c.finalized) "HeaderMismatch"
    else if (span(c.finalized, least(count, c.proven())).some(n => c.clock(now) < c.dueAt(n))) "DelayNotOver"
    else if (count > c.proven()) "NotProven"
    else ""

  pure def finalize(c: Chain, count: int): Chain = {
    val b = c.parentOf(count)
    val inEra = not(c.era.closed) and count >= c.era.batches
    { ...c, finalized: count, finalEpoch: if (inEra) c.era.epochAfter(b.lastBlock) else b.epoch }
  }
}
