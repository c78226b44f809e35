/// The promises about sequences of calls. Figures stand here as numbers, so that a wrong constant breaks a property.
module properties {
  import types.* from "./contracts/types"
  import commits.* from "./contracts/commits"
  import council.* from "./contracts/council"
  import deployment.* from "./contracts/deployment"
  import proofs.* from "./contracts/proofs"
  import registry.* from "./contracts/registry"
  import state.* from "./contracts/state"
  import verifiers.* from "./contracts/verifiers"
  import history.* from "./history"
  import variables.* from "./variables"

  val executed: bool = verdict == "" and sent.isExecution()
  def ordered(name: str, i: int): bool = executed and sent.orders.some(order => order.name == name and order.chain == i)
  def reverted(i: int): bool = (did("Council.revertTo") and sent.chain == i) or ordered("Chain.revertTo", i)

  /// The chains whose storage the last call can have written.
  val touched: List[int] = if (verdict != "" or sent.name == "wait") [] else if (executed) CHAINS else [sent.chain]

  /// 1. finalized ≤ proven ≤ committed. Final batches never change, and only `revertTo` lowers the proven count.
  val countsAreOrdered: bool = touched.every(i => {
    val was = worldBefore.chains[i]
    val c = world.chains[i]
    and {
      was.finalized <= c.finalized and c.finalized <= c.proven() and c.proven() <= c.committed,
      span(0, was.finalized).every(n => c.batches[n].id == was.batches[n].id),
      c.proven() < was.proven() implies reverted(i),
    }
  })

  /// 2. Each batch continues its parent's hash, blocks and requests, with no lower version.
  val batchesContinue: bool = touched.every(i => {
    val c = world.chains[i]
    span(worldBefore.chains[i].finalized, c.provable()).every(n => {
      val parent = c.parentOf(n)
      val b = c.batches[n]
      and {
        b.number == n and b.parent == parent.id,
        b.firstBlock == parent.lastBlock + 1 and b.firstBlock <= b.lastBlock,
        b.inboxFrom == parent.inboxTo and b.inboxFrom <= b.inboxTo and b.inboxTo <= c.requests.length(),
        b.version >= parent.version,
      }
    })
  })

  /// 3. A batch becomes final only with a proof, after its delay and outside freezes.
  val finalityWaits: bool = touched.every(i => {
    val was = worldBefore.chains[i]
    val h = known.chains[i]
    span(was.finalized, world.chains[i].finalized).every(n => {
      val b = was.batches[n]
      and {
        n < was.proven() and h.provenAt.keys().contains(b.id),
        h.running >= h.provenAt.get(b.id) + (if (b.isEscape()) 7 * DAY else 12 * HOUR),
        not(was.frozen()) and world.now >= worldBefore.council.frozenUntil,
      }
    })
  })

  val isEndorsedNow: bool = known.chains[sent.chain].endorsements.some(e =>
    e.id == sent.batches[0].id and e.era == chainBefore.era.number and world.now <= e.deadline)
  /// The members of the set that signs the batch which was just committed.
  val certifiers: Set[int] = world.registries[sent.chain].sets[chainBefore.setOf[sent.batches[0].epoch]]

  /// 4. Every batch but an escape had its data, and a certificate or endorsement of its era.
  val batchesAreBacked: bool = and {
    touched.every(i => world.chains[i].batches.every(b => b.isEscape() or known.chains[i].backed.contains(b.id))),
    did("Chain.commitChunks") implies and {
      sent.withData or known.chains[sent.chain].publications.some(p =>
        p.id == sent.batches[0].id and world.now <= p.time + 7 * DAY),
      isEndorsedNow or (sent.domain == chainBefore.era.number
        and 3 * sent.signers.intersect(certifiers).size() > 2 * certifiers.size()),
    },
  }

  /// 5. A false batch settles only with a false proof, and only if a quorum signed it, or it is an escape that stayed
  /// proven for seven days outside fault freezes. Until then anybody with a usable entry can contradict that escape.
  val finalBatchesAreTrue: bool = touched.every(i => {
    val c = world.chains[i]
    val h = known.chains[i]
    val v = world.verifiers
    and {
      (known.sound or (h.honest and h.watchful)) implies span(0, c.finalized).every(n => c.batches[n].valid),
      v.stands(c.fault) or c.falseEscapes().every(b => v.proversOf(b.version).forall(entry =>
        c.proveFaultError(v, b, { ...b, id: -1, valid: true }, [0, entry]) == "")),
    }
  })

  /// Whether these batches can be committed one after the other, each with a certificate of the present era.
  def canCommitAgain(c: Chain, r: Registry, lost: List[Batch]): bool = {
    val anyVersion = { added: Set(2), usable: Set(2), entryOf: Map(2 -> 2, 3 -> 2) }
    lost.foldl({ chain: c, holds: true }, (so, b) => {
      val parent = so.chain.lastCommitted()
      val opens = b.epoch >= so.chain.epochs and so.chain.openEpochError(parent) == ""
      val ready = if (opens) so.chain.openEpoch(parent) else so.chain
      val call = { ...NO_CALL, batches: [b], signers: r.sets[0], domain: c.era.number, withData: true }
      if (so.holds and ready.commitError(r, anyVersion, world.now, call) == "") {
        { chain: ready.commit(world.now, b, true), holds: true }
      } else { ...so, holds: false }
    }).holds
  }

  /// 6. A committed batch is lost only by an escape for an overdue request, `revertTo`, a restart without `keep`, a
  /// certified replacement, or a drop in a closed era. Without a fault, the council's `revertTo` loses none.
  ///
  /// A batch is not lost while a proof would restore it. After that `revertTo`, all batches can be committed again, and
  /// no escape can prevent it for four days. An endorsed one needs a quorum again once its endorsement has expired.
  val batchesAreKept: bool = touched.every(i => {
    val was = worldBefore.chains[i]
    val c = world.chains[i]
    val lost = was.batches.slice(was.finalized, was.provable()).select(b =>
      b.number >= c.provable() or c.batches[b.number].id != b.id)
    lost == [] or or {
      did("Chain.settleEscape") and was.round.time >= was.requests[was.lastProven().inboxTo].time + 4 * DAY,
      ordered("Chain.revertTo", i),
      did("Council.revertTo") and or {
        world.council.faultStands(world.verifiers),
        canCommitAgain(c, world.registries[i], lost) and (c.frozen() or not(c.overdue(world.now + 4 * DAY - 1))),
      },
      did("Chain.restart") and not(sent.keep),
      did("Chain.commitChunks") and sent.signers != Set(),
      did("Chain.dropUnproven") and was.era.closed,
    }
  })

  /// 7. Outside fault freezes no request is overdue, while each is proven within a day of when provers at half capacity
  /// would finish it.
  ///
  /// `diligent` is the assumption. It grants that a freeze's proving goes to blocks without requests alone. A
  /// `revertTo` in a closed era ends it.
  val nothingIsOverdue: bool = CHAINS.every(i =>
    (known.chains[i].diligent and not(world.chains[i].frozen())) implies not(world.chains[i].overdue(world.now)))

  /// 8. A request can be settled within 11 days, plus one proving time for its round, for each earlier one, and for one
  /// that is cancelled.
  ///
  /// `promptSince` is the assumption: the user acts as soon as possible.
  val exitsAreBounded: bool = CHAINS.every(i => {
    val c = world.chains[i]
    val h = known.chains[i]
    span(worldBefore.chains[i].lastProven().inboxTo, c.requests.length()).every(index => {
      val time = c.requests[index].time
      val earlier = h.escapes.select(e => e.time >= time and e.inboxTo <= index).length()
      val isFinalAt = if (index < c.lastProven().inboxTo) c.finalAt(world.now) else world.now + ESCAPE_FINALITY
      time < h.promptSince or isFinalAt <= time + 11 * DAY + (1 + earlier + 1) * PROVING_TIME
    })
  })

  /// 9. Where a trace ends with an unfrozen chain and a usable entry, unsigned calls settle every request, and an honest
  /// quorum restarts.
  ///
  /// Those are the calls of `search/recovery.qnt`. None fails, and they come to an end.
  val chainsRecover: bool = recoveryCalls > 0 implies and {
    verdict == "",
    recoveryCalls <= world.chains.foldl(0, (most, c) => most + 2 * c.requests.length() + 12),
  }

  /// 10. A halted chain has no certified batch that ended within a day.
  ///
  /// This leaves out a certified batch that ends no later than an endorsed batch or an honest escape before it.
  val haltsAreReal: bool = CHAINS.every(i =>
    world.chains[i].halted(world.now) implies world.now >= known.chains[i].certifiedEnd + DAY)

  /// 11. During a fault freeze nothing is proven or finalized, and era and clock stay.
  ///
  /// The era's number stays. The timelock's `closeEra` and a `revertTo` can close it.
  val freezesStopChains: bool = CHAINS.every(i => {
    val was = worldBefore.chains[i]
    val c = world.chains[i]
    was.frozen() implies and {
      c.proven() <= was.proven() and c.lastProven().id == was.parentOf(c.proven()).id,
      c.finalized == was.finalized,
      c.era.number == was.era.number,
      c.clock(world.now) == was.clock(worldBefore.now),
    }
  })

  /// 12. Validators' signatures count only in their era, the members' only at their nonce, and none after a deadline
  /// that it has. No withdrawn validator's counts.
  ///
  /// The last clause has an exception. A restart seats the newest set, even if members of it have withdrawn. Their
  /// certificates count while that set signs, but they are less than a third of it.
  val signaturesAreFresh: bool = {
    val withdrawn = sent.signers.intersect(world.registries[sent.chain].withdrawn)
    val isOfEra = sent.domain == chainBefore.era.number
    if (verdict != "") true
    else if (sent.name == "Chain.commitChunks") {
      if (sent.signers == Set()) isEndorsedNow
      else isOfEra and withdrawn.subseteq(known.chains[sent.chain].withdrawnAtRestart)
        and 3 * withdrawn.size() < certifiers.size()
    } else if (sent.name == "Chain.startEra") isOfEra and withdrawn == Set()
    else if (sent.name == "Chain.restart" or sent.name == "Chain.endorse") {
      isOfEra and withdrawn == Set() and world.now <= sent.deadline
    } else sent.signers == Set() or (sent.domain == worldBefore.council.nonce and world.now <= sent.deadline)
  }

  /// 13. An operation runs at most once, within seven days after its delay. If there are members and an emergency
  /// overlapped it, nine approved it.
  val operationsAreChecked: bool = executed implies {
    val h = knownBefore.operations[sent.number]
    and {
      h.runs == 0,
      h.readyTimes.exists(ready => ready <= world.now and world.now < ready + 7 * DAY),
      (worldBefore.council.hasMembers and h.overlapped) implies h.approvals >= 9,
    }
  }

  /// 14. Only the timelock ends a fault freeze that follows a fault on that chain, and only once one of the fault's
  /// two entries is disabled.
  val faultsNeedRepair: bool = touched.every(i =>
    (worldBefore.chains[i].frozen() and not(world.chains[i].frozen())) implies
      knownBefore.chains[i].faults.every(fault => ordered("Chain.resume", i) and not(world.verifiers.stands(fault))))

  /// 15. Without a proposer or a fault, members stop payouts for at most 7.5 days in 30.
  val stopsAreBounded: bool = and {
    touched.every(i => (world.chains[i].frozen() and not(worldBefore.chains[i].frozen())) implies
      (sent.byProposer or did("Chain.proveFault"))),
    did("Council.renew") implies sent.byProposer,
    (did("wait") and known.stops != []) implies {
      val begin = known.stops.lastOf().end - 30 * DAY
      known.stops.foldl(0, (sum, stop) => sum + later(0, stop.end - later(stop.begin, begin))) <= 7 * DAY + 12 * HOUR
    },
  }

  /// 27. When an operation runs, each request from up to 7.5 days after its scheduling could have been paid out.
  ///
  /// Proposer, quorum and eight members may be hostile. `promptSince` is the assumption, and no earlier round delays it.
  val exitWindowHolds: bool = executed implies CHAINS.every(i => {
    val c = worldBefore.chains[i]
    val h = knownBefore.chains[i]
    span(h.payable, c.requests.length()).every(index => {
      val time = c.requests[index].time
      or {
        time > knownBefore.operations[sent.number].scheduledAt + 7 * DAY + 12 * HOUR,
        time < h.promptSince,
        h.escapes.some(e => e.time >= time and e.inboxTo <= index),
      }
    })
  })

  /// By their numbers.
  val brokenProperties: List[int] = {
    val hold = [
      countsAreOrdered, batchesContinue, finalityWaits, batchesAreBacked, finalBatchesAreTrue, batchesAreKept,
      nothingIsOverdue, exitsAreBounded, chainsRecover, haltsAreReal, freezesStopChains, signaturesAreFresh,
      operationsAreChecked, faultsNeedRepair, stopsAreBounded,
    ]
    span(1, hold.length() + 1).select(number => not(hold[number - 1])).concat(if (exitWindowHolds) [] else [27])
  }
}
