/// The contracts together: the first state, and what each call does to the world.
module deployment {
  import types.* from "./types"
  import commits.* from "./commits"
  import council.* from "./council"
  import eras.* from "./eras"
  import proofs.* from "./proofs"
  import registry.* from "./registry"
  import scheduler.* from "./scheduler"
  import state.* from "./state"
  import verifiers.* from "./verifiers"

  /// As `Deployment.sol` leaves it.
  pure val BEGIN = 1700000100 + 36 * HOUR
  pure val CHAINS = [0, 1]

  /// Chain 1 has just started.
  pure val STARTED: Chain = {
    batches: [], committed: 0, finalized: 0, proofs: [], waitingSince: 0, progressAt: BEGIN, dropped: NO_BACKLOG,
    requests: [], load: 0, loadTime: 0, overdueFrom: 0, round: NO_ROUND, escapeEnd: 0,
    era: { number: 0, closed: false, batches: 0, lastBlock: 0, firstEpoch: 0, time: 0 },
    epochs: 1, finalEpoch: 0, setOf: [0], certifiedTime: BEGIN, uncertifiedTime: 0, endorsed: [], published: [],
    frozenAt: 0, frozenSeconds: 0, fault: { a: 0, b: 0, time: 0 },
  }

  /// Chain 0 has this many final batches, which fill an epoch and take one request. In the replay, an earlier release
  /// commits the first of them.
  pure val PAST_BATCHES = 3
  pure val RUNNING: Chain = {
    val time = BEGIN - FINALITY_DELAY
    val past = span(0, PAST_BATCHES)
    { ...STARTED.seat(1, 0),
      batches: past.foldl([], (so, n) => so.append({
        ...GENESIS, id: n + 1, parent: n, number: n, firstBlock: 3 * n + 1, lastBlock: least(3 * n + 3, EPOCH_BLOCKS),
        firstTime: time, lastTime: time, inboxFrom: least(n, 1), inboxTo: 1,
      })),
      proofs: past.foldl([], (so, _) => so.append({ time: time, entry: 2 })),
      committed: PAST_BATCHES, finalized: PAST_BATCHES, finalEpoch: 1, requests: [{ time: time, gas: 21000 }],
      waitingSince: time, progressAt: time, certifiedTime: time }
  }

  pure val FOUNDED: Registry =
    { active: 0.to(3), leaving: [], withdrawn: Set(), sets: [0.to(3)], sealedAt: 0, sealedIn: 0 }

  pure def deployed(planted: str): World = {
    now: BEGIN, chains: [RUNNING, STARTED], registries: [FOUNDED, FOUNDED], operations: [], planted: planted,
    verifiers: { added: Set(1, 2), usable: Set(1, 2), entryOf: Map(2 -> 2, 3 -> 0) },
    council: {
      hasMembers: true, strict: false, nonce: 0, frozenUntil: 0, nextShortFreeze: 0, nextLongFreeze: 0, faults: [],
      freezeOf: [NOT_FROZEN, NOT_FROZEN], faultFrom: 0, imposedFrom: 0, emergencyCount: 0,
    },
  }

  pure def accepted(w: World): Outcome = { error: "", world: w }
  pure def refused(w: World, error: str): Outcome = { error: error, world: w }
  pure def withChain(w: World, index: int, c: Chain): World = { ...w, chains: w.chains.replaceAt(index, c) }

  // ---- anybody

  pure def chainError(w: World, call: Call): str = {
    val c = w.chains[call.chain]
    val r = w.registries[call.chain]
    val b = call.batches[0]
    val name = call.name
    if (name == "Chain.submit" or name == "Chain.publish") ""
    else if (name == "Chain.commitChunks") c.commitError(r, w.verifiers, w.now, call)
    else if (name == "Chain.openEpoch") c.openEpochError(b)
    else if (name == "Chain.prove" or name == "Chain.proveFrom") c.proveError(w.verifiers, b, call.entries[0])
    else if (name == "Chain.finalize") c.finalizeError(w.now, w.council.stopsPayouts(w.now), call.number)
    else if (name == "Chain.dropUnproven") c.dropUnprovenError(w.now)
    else if (name == "Chain.proveFault") c.proveFaultError(w.verifiers, b, call.batches[1], call.entries)
    else if (name == "Chain.escape") c.escapeError(w.now)
    else if (name == "Chain.settleEscape") c.settleEscapeError(w.verifiers, w.planted, b, call.entries[0])
    else if (name == "Chain.restart") c.restartError(r, w.now, call)
    else if (name == "Chain.startEra") c.startEraError(r, w.now, call)
    else if (name == "Chain.endorse") c.endorseError(r, w.now, call)
    else if (name == "Chain.closeEra" and c.era.closed) "EraIsClosed"
    else "Unauthorized" // closeEra, faultFreeze, resume and revertTo
  }

  pure def chainAfter(w: World, call: Call): Chain = {
    val c = w.chains[call.chain]
    val r = w.registries[call.chain]
    val b = call.batches[0]
    val name = call.name
    if (name == "Chain.submit") c.submit(w.now, w.planted, call.number, call.gas)
    else if (name == "Chain.publish") c.publish(w.now, b)
    else if (name == "Chain.commitChunks") c.commit(w.now, b, call.signers != Set())
    else if (name == "Chain.openEpoch") c.openEpoch(b)
    else if (name == "Chain.prove" or name == "Chain.proveFrom") c.prove(w.now, b, call.entries[0])
    else if (name == "Chain.finalize") c.finalize(call.number)
    else if (name == "Chain.dropUnproven") c.dropUnproven()
    else if (name == "Chain.proveFault") c.proveFault(w.now, b, call.entries)
    else if (name == "Chain.escape") c.escape(w.now)
    else if (name == "Chain.settleEscape") c.settleEscape(w.now, b, call.entries[0])
    else if (name == "Chain.restart") c.restart(r, w.now, call.keep)
    else if (name == "Chain.startEra") c.beginEra(r, w.now)
    else c.endorse(b, call.deadline)
  }

  /// Planted faults by which a function answers with another error, or with none.
  pure val WRONG_ANSWERS = [
    ("a commit has any parent", "Chain.commitChunks", "BadParent", ""),
    ("finality has no delay", "Chain.finalize", "DelayNotOver", ""),
    ("a minority commits", "Chain.commitChunks", "QuorumTooSmall", ""),
    ("a batch needs no proof", "Chain.prove", "BadProof", ""),
    ("a quorum cancels every round", "Chain.prove", "OverdueNotConsumed", ""),
    ("nobody can escape", "Chain.escape", "", "NotOverdue"),
    ("a frozen chain takes proofs", "Chain.prove", "Frozen", ""),
    ("a restart never expires", "Chain.restart", "Expired", ""),
  ]

  pure def callChain(w: World, call: Call): Outcome = {
    val right = w.chainError(call)
    val error = WRONG_ANSWERS.foldl(right, (so, a) =>
      if (a._1 == w.planted and a._2 == call.name and a._3 == right) a._4 else so)
    val c = w.chainAfter(call)
    if (error != "") w.refused(error)
    else if (call.name != "Chain.proveFault") accepted(w.withChain(call.chain, c))
    else accepted({
      ...w.withChain(call.chain, c), council: w.council.recordFault(w.verifiers, w.now, call.chain, c.fault),
    })
  }

  pure def callRegistry(w: World, call: Call): Outcome = {
    val c = w.chains[call.chain]
    val r = w.registries[call.chain]
    val result =
      if (call.name == "Registry.unstake") (r.unstakeError(call.number), r.unstake(w.now, call.number))
      else if (call.name == "Registry.seal") (r.sealError(w.now, c.epochs), r.seal(w.now, c.epochs))
      else (r.withdrawError(w.now, call.number, n => c.retired(n)), r.withdraw(call.number))
    { error: result._1, world: { ...w, registries: w.registries.replaceAt(call.chain, result._2) } }
  }

  // ---- the council and the timelock

  pure def resumeChain(w: World, index: int): Outcome = {
    val c = w.chains[index]
    if (not(c.frozen())) accepted(w)
    else if (w.verifiers.stands(c.fault)) w.refused("FaultStands")
    else accepted({
      ...w.withChain(index, c.resume(w.now, w.planted)),
      council: w.council.noteFreeze(w.verifiers, w.now, index, false),
    })
  }

  pure def revertChain(w: World, index: int, count: int, id: int): Outcome = {
    val c = w.chains[index]
    val error = c.revertError(count, id)
    if (error != "" and w.planted != "settled batches are reverted") w.refused(error)
    else accepted(w.withChain(index, c.revertTo(w.now, w.planted, count)))
  }

  pure def operationOf(w: World, call: Call): Operation =
    if (call.number < w.operations.length()) w.operations[call.number] else unscheduled(call.orders)

  pure def withOperation(w: World, error: str, index: int, op: Operation): Outcome =
    { error: error, world: { ...w, operations: w.operations.store(index, op) } }

  /// Once the members' signatures are accepted.
  pure def act(w: World, call: Call): Outcome = {
    val k = w.council
    val c = w.chains[call.chain]
    val op = w.operationOf(call)
    val name = call.name
    if (name == "Council.freezeShort") {
      val seconds = if (w.planted == "a short freeze lasts a day") DAY else SHORT_FREEZE
      if (w.now < k.nextShortFreeze) w.refused("CoolingDown")
      else accepted({ ...w, council: { ...k.stopPayouts(w.now, seconds), nextShortFreeze: w.now + COOLDOWN } })
    } else if (name == "Council.freezeLong") {
      if (w.now < k.nextLongFreeze and w.planted != "a long freeze has no cooldown") w.refused("CoolingDown")
      else accepted({ ...w, council: { ...k.stopPayouts(w.now, LONG_FREEZE), nextLongFreeze: w.now + COOLDOWN } })
    } else if (name == "Council.unfreeze" or name == "Council.renew") {
      if (not(k.stopsPayouts(w.now))) w.refused("NotFrozen")
      else if (name == "Council.renew") accepted({ ...w, council: k.stopPayouts(w.now, LONG_FREEZE) })
      else accepted({ ...w, council: { ...k, frozenUntil: w.now } })
    } else if (name == "Council.faultFreeze") {
      val stopped = w.withChain(call.chain, { ...c, frozenAt: w.now })
      val noted = setFreeze({ ...k, imposedFrom: w.now }, w.verifiers, w.now, call.chain, IMPOSED)
      if (c.frozen()) w.refused("Frozen")
      else if (w.planted == "the council's freeze is no emergency") accepted(stopped)
      else accepted({ ...stopped, council: noted })
    } else if (name == "Council.lift") {
      val isLiftable = k.freezeOf[call.chain] == IMPOSED or w.planted == "members lift a fault's freeze"
      if (not(isLiftable)) w.refused("NotImposed") else w.resumeChain(call.chain)
    } else if (name == "Council.revertTo") {
      val isLimited = not(k.faultStands(w.verifiers)) and w.planted != "the council reverts anywhere"
      if (isLimited and (c.era.closed or call.number < c.era.batches)) w.refused("WouldDropBatches")
      else w.revertChain(call.chain, call.number, c.parentOf(call.number).id)
    } else if (name == "Council.approve") {
      w.withOperation(op.approveError(k, w.verifiers, w.now), call.number, { ...op, approved: true })
    } else { // authorize
      val error = if (k.faultStands(w.verifiers)) "" else "NoFault"
      w.withOperation(error, call.number, { ...op, authorizedUntil: w.now + GRACE_PERIOD })
    }
  }

  pure def callCouncil(w: World, call: Call): Outcome = {
    val k = w.council
    val error = k.actError(w.verifiers, w.now, call)
    if (call.name == "Council.noteFreeze") {
      accepted({ ...w, council: k.noteFreeze(w.verifiers, w.now, call.chain, w.chains[call.chain].frozen()) })
    } else if (error != "") w.refused(error)
    else act({ ...w, council: { ...k, nonce: k.nonce + 1 } }, call)
  }

  pure def govern(w: World, order: Order): Outcome = {
    val v = w.verifiers
    val k = w.council
    val c = w.chains[order.chain]
    val entry = Set(order.other)
    val name = order.name
    if (name == "VerifierHub.add") {
      if (v.added.contains(order.other)) w.refused("VersionKnown")
      else accepted({ ...w, verifiers: { ...v, added: v.added.union(entry), usable: v.usable.union(entry) } })
    } else if (name == "VerifierHub.disable") {
      if (not(v.usable.contains(order.other))) w.refused("VersionUnusable")
      else accepted({ ...w, verifiers: { ...v, usable: v.usable.exclude(entry) } })
    } else if (name == "Council.setVersion") {
      accepted({ ...w, verifiers: { ...v, entryOf: v.entryOf.set(order.number, order.other) } })
    } else if (name == "Council.setMembers") {
      accepted({ ...w, council: { ...k, hasMembers: order.number != 0, nonce: k.nonce + 1 } })
    } else if (name == "Council.setStrict") accepted({ ...w, council: { ...k, strict: order.number != 0 } })
    else if (name == "Chain.resume") w.resumeChain(order.chain)
    else if (name == "Chain.revertTo") {
      // After a `lift`, the batches that a pending repair names become final. The rest of it must run.
      if (not(c.frozen()) and c.frozenSeconds != 0 and order.number < c.finalized) accepted(w)
      else w.revertChain(order.chain, order.number, order.other)
    } else if (name == "Chain.closeEra") accepted(w.withChain(order.chain, c.closeEra(w.now)))
    else accepted(w) // ProxyAdmin.upgradeAndCall, which installs the council's code and changes no storage
  }

  pure def isExecution(call: Call): bool = call.name == "Scheduler.executeBatch" or call.name == "Timelock.executeBatch"

  pure def callScheduler(w: World, call: Call): Outcome = {
    val k = w.council
    val v = w.verifiers
    val op = w.operationOf(call)
    if (call.isExecution()) {
      val begun = w.withOperation(op.executeError(k, v, w.now), call.number, { ...op, ready: DONE })
      op.orders.foldl(begun, (so, order) => if (so.error == "") so.world.govern(order) else so)
    } else if (call.name == "Scheduler.scheduleBatch") {
      w.withOperation(op.scheduleError(k, v, w.now, call), call.number, op.schedule(k, v, w.now, call.seconds))
    } else if (call.name == "Scheduler.cancel") {
      w.withOperation(op.cancelError(call.byProposer), call.number, { ...op, ready: 0 })
    } else if (call.name == "Scheduler.approve" or call.name == "Scheduler.authorize") w.refused("Unauthorized")
    else w.refused("AccessControlUnauthorizedAccount") // the timelock's own scheduleBatch and cancel
  }

  pure val COUNCIL_CALLS = Set(
    "Council.freezeShort", "Council.freezeLong", "Council.unfreeze", "Council.renew", "Council.faultFreeze",
    "Council.lift", "Council.revertTo", "Council.approve", "Council.authorize", "Council.noteFreeze"
  )
  pure val SCHEDULER_CALLS = Set(
    "Scheduler.scheduleBatch", "Scheduler.executeBatch", "Scheduler.cancel", "Scheduler.approve", "Scheduler.authorize",
    "Timelock.scheduleBatch", "Timelock.executeBatch", "Timelock.cancel"
  )
  pure val REGISTRY_CALLS = Set("Registry.unstake", "Registry.seal", "Registry.withdraw")

  /// A refused call changes nothing.
  pure def send(w: World, call: Call): Outcome = {
    val outcome =
      if (call.name == "wait") accepted({ ...w, now: w.now + call.seconds })
      else if (COUNCIL_CALLS.contains(call.name)) w.callCouncil(call)
      else if (SCHEDULER_CALLS.contains(call.name)) w.callScheduler(call)
      else if (REGISTRY_CALLS.contains(call.name)) w.callRegistry(call)
      else w.callChain(call)
    if (outcome.error == "") outcome else w.refused(outcome.error)
  }

  /// Fields that a call does not use keep these values.
  pure val NO_CALL: Call = {
    name: "wait", chain: 0, byProposer: false, number: 0, batches: [], entries: [], signers: Set(), domain: 0,
    deadline: 0, keep: false, withData: false, gas: 0, seconds: 0, orders: [],
  }
}
