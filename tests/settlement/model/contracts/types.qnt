/// The state of a deployment, the calls that change it, and its constants. Times are seconds.
module types {
  pure val HOUR = 3600
  pure val DAY = 86400

  pure val EPOCH_BLOCKS = 8
  pure val FINALITY_DELAY = 12 * HOUR
  pure val ESCAPE_FINALITY = 7 * DAY
  pure val FORCED_DELAY = DAY
  pure val STALL_DELAY = 3 * DAY
  pure val OVERDUE_DELAY = 4 * DAY
  pure val HALT_DELAY = DAY
  pure val DATA_WINDOW = 7 * DAY
  pure val DEADLINE_AHEAD_MAX = 3 * DAY
  pure val CLOCK_ALLOWANCE = 60
  pure val ESCAPE_SECONDS = 2
  pure val UNBOND_DELAY = 21 * DAY
  pure val SHORT_FREEZE = 12 * HOUR
  pure val LONG_FREEZE = 7 * DAY
  pure val COOLDOWN = 30 * DAY
  pure val EMERGENCY_MAX = 180 * DAY
  pure val TIMELOCK_DELAY = 21 * DAY
  pure val GRACE_PERIOD = 7 * DAY
  /// Gas a second, at the least proving capacity. It is a quarter of that capacity.
  pure val INBOX_RATE = 5000

  /// `id` stands for the hash, and 0 for none. `valid` says whether execution gives this batch, which L1 cannot see.
  type Batch = {
    id: int, parent: int, number: int, version: int, epoch: int, firstBlock: int, lastBlock: int,
    firstTime: int, lastTime: int, inboxFrom: int, inboxTo: int, transactions: bool,
    inputs: int,
    roundTime: int, roundLimit: int, // of an escape batch, and 0 in any other
    nextSet: int, // the validators that its last header names
    valid: bool,
  }

  type Round = { time: int, limit: int, due: int }
  type Era = { number: int, closed: bool, batches: int, lastBlock: int, firstEpoch: int, time: int }
  /// Two entries that accepted contradicting proofs.
  type Fault = { a: int, b: int, time: int }
  /// A batch that is endorsed, or whose data is published, and the last second in which that counts.
  type Permit = { batch: Batch, deadline: int }

  /// Validators are numbers, and all weigh the same.
  type Registry = {
    active: Set[int], leaving: List[{ validator: int, time: int, setCount: int }], withdrawn: Set[int],
    sets: List[Set[int]], sealedAt: int, sealedIn: int,
  }

  type Chain = {
    batches: List[Batch], // beyond `committed`: what drops and reverts have left in storage
    committed: int, finalized: int,
    proofs: List[{ time: int, entry: int }], // one for each proven batch, with the time on the clock
    waitingSince: int, // on the clock: since when the oldest unproven batch is the oldest
    progressAt: int, // on the clock: the last proof, revert or restart
    dropped: { committed: int, epochs: int, waitingSince: int }, // what a proof can restore
    requests: List[{ time: int, gas: int }], load: int, loadTime: int, overdueFrom: int,
    round: Round, era: Era, escapeEnd: int,
    epochs: int, finalEpoch: int, setOf: List[int], // for each epoch, the registry's set
    certifiedTime: int, uncertifiedTime: int,
    endorsed: List[Permit], published: List[Permit],
    frozenAt: int, frozenSeconds: int, fault: Fault,
  }

  /// The verifier hub's entries, and the council's table from protocol versions to them.
  type Verifiers = { added: Set[int], usable: Set[int], entryOf: int -> int }

  pure val NOT_FROZEN = 0
  pure val IMPOSED = 1
  pure val BY_FAULT = 2

  type Council = {
    hasMembers: bool, strict: bool, nonce: int,
    frozenUntil: int, nextShortFreeze: int, nextLongFreeze: int,
    faults: List[Fault], freezeOf: List[int], faultFrom: int, imposedFrom: int, emergencyCount: int,
  }

  /// A call by the timelock. `number` is a version, a count of batches or members, or a flag; `other` is an entry, or
  /// the id of the last batch that `revertTo` keeps.
  type Order = { name: str, chain: int, number: int, other: int }

  pure val DONE = 1

  /// `ready` is the timelock's timestamp: 0, DONE or a time.
  type Operation = {
    orders: List[Order], ready: int, emergencyCount: int, inEmergency: bool, approved: bool, byCouncil: bool,
    authorizedUntil: int,
  }

  type World = {
    now: int, chains: List[Chain], registries: List[Registry], verifiers: Verifiers, council: Council,
    operations: List[Operation],
    planted: str, // a fault that is switched on (see `PLANTED`); "" for the contracts as they are
  }

  /// A transaction, or with the name "wait" the passing of time. Each function reads only the fields that it needs.
  type Call = {
    name: str, // Contract.function
    chain: int, byProposer: bool,
    number: int, // of batches or requests, or which validator or operation
    batches: List[Batch],
    entries: List[int], // for each of `batches`, the entry for which the caller has a proof; 0: there is none
    signers: Set[int], domain: int, deadline: int, // who signed, for which era or nonce, and until when
    keep: bool, withData: bool, gas: int, seconds: int, orders: List[Order],
  }

  /// A call's error, by its name in Solidity, is "" if it is accepted.
  type Outcome = { error: str, world: World }

  pure def later(a: int, b: int): int = if (a > b) a else b
  pure def least(a: int, b: int): int = if (a < b) a else b
  pure def lastOf(items: List[t]): t = items[items.length() - 1]
  /// The numbers from `first` up to, but without, `end`.
  pure def span(first: int, end: int): List[int] = if (first < end) range(first, end) else []
  // These two can be nested only as written: Quint's simulator does not restore a parameter after an inner call.
  pure def every(items: List[t], holds: t => bool): bool = items.length() == items.select(holds).length()
  pure def some(items: List[t], holds: t => bool): bool = items.select(holds) != []
  /// Replaces an item, or appends it.
  pure def store(items: List[t], index: int, x: t): List[t] =
    if (index < items.length()) items.replaceAt(index, x) else items.append(x)
}
