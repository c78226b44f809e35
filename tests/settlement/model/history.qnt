/// What the properties need to know of the past, and whether their assumptions hold. No contract reads it.
module history {
  import types.* from "./contracts/types"
  import council.* from "./contracts/council"
  import deployment.* from "./contracts/deployment"
  import scheduler.* from "./contracts/scheduler"
  import state.* from "./contracts/state"

  /// From a round's opening until a prompt user has settled it.
  pure val PROVING_TIME = DAY
  /// From the end of a request's proving until its proof is on L1, at most.
  pure val SUBMISSION_TIME = DAY

  type ChainHistory = {
    running: int, // seconds outside fault freezes, which the next two count
    provenAt: int -> int, // by the id of a batch
    workDone: List[int], // for each request: when provers at half capacity have proven it
    diligent: bool, // since the inbox was last empty, every request was proven within SUBMISSION_TIME of that
    honest: bool, // no quorum has signed a false batch
    watchful: bool, // no false escape has stayed proven for seven days
    promptSince: int, // since then a user has opened and settled each round in time; see `afterWait`
    payable: int, // so many requests could have been settled and paid out by now
    escapes: List[{ time: int, inboxTo: int }],
    backed: Set[int], // batches that were committed by `commitChunks`
    publications: List[{ id: int, time: int }],
    endorsements: List[{ id: int, era: int, deadline: int }],
    certifiedEnd: int, // the latest end of a certified batch that is later than `uncertifiedEnd` was then
    uncertifiedEnd: int, // the latest end of an endorsed or escape batch, as far as an honest one can have it
    faults: List[Fault], // that it has recorded in the present freeze
    imposedAt: int, // of the present freeze, if it began with the council's `faultFreeze`; else 0
    withdrawnAtRestart: Set[int],
  }

  type OperationHistory = {
    readyTimes: Set[int], // at which a delay that it was given ends
    scheduledAt: int, overlapped: bool, approvals: int, authorizers: int, authorizedAt: int, runs: int,
  }

  type History = {
    chains: List[ChainHistory], operations: List[OperationHistory],
    sound: bool, // there has been no proof of a false batch
    renewedUntil: int,
    majorityUntil: int, // the end of the last stop of payouts that took nine members
    stops: List[{ begin: int, end: int }], // of payouts, by the members alone
  }

  pure val NO_CHAIN_HISTORY: ChainHistory = {
    running: 0, provenAt: Map(), workDone: [], diligent: true, honest: true, watchful: true, promptSince: BEGIN,
    escapes: [], backed: Set(), publications: [], endorsements: [], certifiedEnd: 0, uncertifiedEnd: 0, faults: [],
    imposedAt: 0, withdrawnAtRestart: Set(), payable: 0,
  }

  pure val FIRST_HISTORY: History = {
    chains: [
      { ...NO_CHAIN_HISTORY, workDone: [0], backed: 1.to(PAST_BATCHES), certifiedEnd: BEGIN - FINALITY_DELAY },
      NO_CHAIN_HISTORY,
    ],
    operations: [], sound: true, renewedUntil: 0, majorityUntil: 0, stops: [],
  }

  pure val NO_OPERATION_HISTORY: OperationHistory =
    { readyTimes: Set(), scheduledAt: 0, overlapped: false, approvals: 0, authorizers: 0, authorizedAt: 0, runs: 0 }

  /// The definition, without the council's counters: for 180 days from the newest fault, while a fault stands or a
  /// chain is frozen; and for 180 days from a `faultFreeze`, while that freeze lasts.
  pure def emergency(w: World, chains: List[ChainHistory]): bool = or {
    chains.some(h => h.imposedAt != 0 and w.now < h.imposedAt + 180 * DAY),
    w.council.faults.some(fault => w.now < fault.time + 180 * DAY)
      and (w.chains.some(c => c.frozen()) or w.council.faultStands(w.verifiers)),
  }

  /// The batches that are false, proven by an escape, and not final.
  pure def falseEscapes(c: Chain): List[Batch] =
    c.batches.slice(c.finalized, c.proven()).select(b => b.isEscape() and not(b.valid))

  /// A fault freeze, a `revertTo`, and a stop of payouts by nine members each end a user's promptness.
  pure def afterWait(h: ChainHistory, c: Chain, k: Council, now: int, seconds: int, isStopped: bool): ChainHistory = {
    val running = if (c.frozen()) h.running else h.running + seconds
    val userActsAt = if (c.round.time != 0) c.round.time + PROVING_TIME else c.overdueAt()
    val isPrompt = not(c.frozen() or isStopped) and (not(c.hasWaiting()) or now + seconds <= userActsAt)
    // Only a call begins a freeze, so the end of a wait is the user's best moment in it.
    val due = span(c.finalized, c.proven()).foldl(c.finalized, (count, n) =>
      if (count == n and c.dueAt(n) <= c.clock(now + seconds)) n + 1 else count)
    val pays = not(c.frozen() or k.stopsPayouts(now + seconds))
    { ...h, payable: if (pays) later(h.payable, c.parentOf(due).inboxTo) else h.payable,
      running: running, promptSince: if (isPrompt) h.promptSince else now + seconds,
      diligent: not(c.hasWaiting()) or (h.diligent and running <= h.workDone[c.lastProven().inboxTo] + SUBMISSION_TIME),
      watchful: h.watchful and c.falseEscapes().every(b => running < h.provenAt.get(b.id) + 7 * DAY) }
  }

  /// After an accepted call of this chain.
  pure def afterCall(h: ChainHistory, was: Chain, c: Chain, r: Registry, now: int, call: Call): ChainHistory = {
    val b = call.batches[0]
    val honestEnd = least(b.lastTime, later(later(now + 60, h.uncertifiedEnd), was.parentOf(b.number).lastTime) + 2)
    val name = call.name
    if (name == "Chain.submit") {
      // Half the capacity is twice the inbox rate. In a freeze it goes to blocks without requests.
      { ...h, workDone: span(0, call.number).foldl(h.workDone, (done, _) =>
          done.append(later(h.running, if (done == []) 0 else done.lastOf()) + call.gas / (2 * INBOX_RATE))) }
    } else if (name == "Chain.commitChunks") {
      val noted = { ...h, honest: h.honest and b.valid, backed: h.backed.union(Set(b.id)) }
      if (call.signers == Set()) { ...noted, uncertifiedEnd: later(h.uncertifiedEnd, honestEnd) }
      else if (b.lastTime > h.uncertifiedEnd) { ...noted, certifiedEnd: later(h.certifiedEnd, b.lastTime) }
      else noted
    } else if (name == "Chain.settleEscape") {
      { ...h, escapes: h.escapes.append({ time: now, inboxTo: b.inboxTo }),
        provenAt: h.provenAt.put(b.id, h.running), uncertifiedEnd: later(h.uncertifiedEnd, honestEnd) }
    } else if (name == "Chain.prove" or name == "Chain.proveFrom") {
      { ...h, provenAt: span(was.proven(), b.number + 1).foldl(h.provenAt, (so, n) =>
          so.put(c.batches[n].id, h.running)) }
    } else if (name == "Chain.publish") { ...h, publications: h.publications.append({ id: b.id, time: now }) }
    else if (name == "Chain.endorse") {
      { ...h, endorsements: h.endorsements.append({ id: b.id, era: call.domain, deadline: call.deadline }) }
    } else if (name == "Chain.proveFault") { ...h, faults: h.faults.append(c.fault) }
    else if (name == "Chain.restart" or name == "Chain.startEra") { ...h, withdrawnAtRestart: r.withdrawn }
    else h
  }

  /// After what the council or the timelock may have done to it. Provers keep the proofs of reverted batches, but in a
  /// closed era nobody can commit those again.
  pure def afterGovernance(h: ChainHistory, was: Chain, c: Chain, now: int): ChainHistory =
    if (c.proven() < was.proven()) {
      { ...h, promptSince: now + 1, diligent: h.diligent and not(c.era.closed),
        workDone: h.workDone.foldl([], (so, time) => so.append(later(time, h.running))) }
    } else if (was.frozen() and not(c.frozen())) { ...h, promptSince: now + 1, faults: [], imposedAt: 0 }
    else if (c.frozen() and not(was.frozen())) { ...h, imposedAt: now }
    else h

  pure def afterOperationCall(h: OperationHistory, w: World, call: Call): OperationHistory =
    if (call.name == "Scheduler.scheduleBatch") {
      val isAuthorized = w.now < h.authorizedAt + 7 * DAY and w.council.faultStands(w.verifiers)
      val isPending = w.operationOf(call).timestamp(w.now) > DONE
      val ready = w.now + (if (isAuthorized) 21 * DAY else later(call.seconds, 21 * DAY))
      { ...h, readyTimes: (if (isPending) h.readyTimes else Set()).union(Set(ready)),
        scheduledAt: if (isPending) h.scheduledAt else w.now,
        overlapped: isPending and h.overlapped, approvals: if (isAuthorized) h.authorizers else 0,
        authorizedAt: if (isAuthorized) 0 else h.authorizedAt }
    } else if (call.name == "Council.authorize") { ...h, authorizers: call.signers.size(), authorizedAt: w.now }
    else if (call.name == "Council.approve") { ...h, approvals: call.signers.size() }
    else if (call.name == "Scheduler.cancel") { ...h, readyTimes: Set() }
    else { ...h, runs: h.runs + 1 }

  /// Whether the caller has a proof of a false batch.
  pure def forges(c: Chain, call: Call): bool =
    span(0, call.entries.length()).some(i => call.entries[i] != 0 and or {
      not(call.batches[i].valid),
      (call.name == "Chain.prove" or call.name == "Chain.proveFrom")
        and span(call.number, call.batches[i].number).some(n => not(c.batches[n].valid)),
    })

  /// After an accepted call, which led from `was` to `w`.
  pure def remember(h: History, was: World, call: Call, w: World): History =
    if (call.name == "wait") {
      val stop = { begin: later(was.now, h.renewedUntil), end: least(w.now, w.council.frozenUntil) }
      { ...h, stops: if (stop.begin < stop.end) h.stops.append(stop) else h.stops,
        chains: CHAINS.foldl([], (so, i) =>
          so.append(h.chains[i].afterWait(w.chains[i], w.council, was.now, call.seconds, was.now < h.majorityUntil))) }
    } else if (COUNCIL_CALLS.contains(call.name) or SCHEDULER_CALLS.contains(call.name)) {
      val known = if (call.number < h.operations.length()) h.operations[call.number] else NO_OPERATION_HISTORY
      val operations =
        if (call.orders == []) h.operations else h.operations.store(call.number, known.afterOperationCall(was, call))
      val chains = CHAINS.foldl([], (so, i) =>
        so.append(h.chains[i].afterGovernance(was.chains[i], w.chains[i], w.now)))
      val isEmergency = w.emergency(chains)
      { ...h, chains: chains,
        operations: operations.foldl([], (so, op) => so.append({ ...op, overlapped: op.overlapped or isEmergency })),
        majorityUntil: if (Set("Council.freezeLong", "Council.renew").contains(call.name)) w.council.frozenUntil
          else least(h.majorityUntil, w.council.frozenUntil),
        renewedUntil: if (call.name == "Council.renew") w.now + 7 * DAY else h.renewedUntil }
    } else {
      val i = call.chain
      val isEmergency = call.name == "Chain.proveFault" and w.emergency(h.chains)
      { ...h, sound: h.sound and not(was.chains[i].forges(call)),
        operations: h.operations.foldl([], (so, op) => so.append({ ...op, overlapped: op.overlapped or isEmergency })),
        chains: h.chains.replaceAt(i, h.chains[i].afterCall(was.chains[i], w.chains[i], w.registries[i], w.now, call)) }
    }
}
