/// How traces begin: the long ways to rare states, which random moves would hardly ever take.
module scripts {
  import types.* from "../contracts/types"
  import moves.* from "./moves"

  pure def repeated(times: int, plan: List[Move]): List[Move] = span(0, times).foldl([], (so, _) => so.concat(plan))
  /// The move, one second before a deadline and at it.
  pure def across(deadline: str, move: Move): List[Move] = [waitFor(deadline, -1), move, wait(1), move]
  pure def joined(plans: List[List[Move]]): List[Move] = plans.foldl([], (so, plan) => so.concat(plan))

  pure val ESCAPED = [REQUEST, waitFor("overdue", 0), ESCAPE, SETTLE]
  pure def approved(kind: str): List[Move] = [SCHEDULE.like(kind), APPROVE, waitFor("ready", 0), EXECUTE]
  pure val REPAIRED = approved("repair")

  /// Provers at half capacity prove 29 large requests a day.
  pure val FLOOD_IN_A_FREEZE = joined([
    [FREEZE], repeated(7, [FLOOD, wait(25 * HOUR)]), [LIFT], repeated(4, [wait(DAY), COMMIT.by(29), PROVE]),
  ])

  /// The first escape that the chain accepts is contradicted in its last second.
  pure val FALSE_ESCAPE = joined([
    [REQUEST], across("overdue", ESCAPE), [RESTART],
    [SETTLE.like("far"), SETTLE.like("late"), SETTLE.like("false"), waitFor("finality", -1), CONTRADICT, LIFT, REVERT],
    approved("resume"), REPAIRED, [RESTART, wait(DAY), COMMIT, PROVE],
  ])

  pure val REVERT_BEHIND_A_RESTART = joined([
    [COMMIT, PROVE], across("halt", RESTART),
    [REVERT, COMMIT.but("domain"), COMMIT, PROVE, REVERT, COMMIT.like("again")],
    ESCAPED, [REVERT, SCHEDULE.like("revert"), waitFor("ready", 0), EXECUTE],
  ])

  pure val REVERT_OF_OLD_REQUESTS = joined([
    [REQUEST, COMMIT, COMMIT, COMMIT, PROVE, do("Council.freezeLong"), wait(OVERDUE_DELAY), FINALIZE, REVERT.by(3)],
    [ESCAPE], repeated(3, [COMMIT.like("again")]), [PROVE, do("Council.renew"), do("Council.unfreeze")],
  ])

  pure val UPGRADE_IN_A_FREEZE = [
    SCHEDULE.like("members"), SCHEDULE.like("upgrade"), COMMIT, PROVE, COMMIT, REQUEST, FREEZE, wait(2 * DAY),
    PROVE, FINALIZE, RESTART, LIFT.but("too few"), LIFT, waitFor("ready", 0), EXECUTE, APPROVE, EXECUTE, EXECUTE,
    do("Timelock.executeBatch").by(1), APPROVE.by(1), do("Timelock.executeBatch").by(1), SCHEDULE,
    SCHEDULE.like("upgrade"), waitFor("expiry", -1), EXECUTE,
  ]

  /// A quorum cancels a round that leaves out the second request, which then takes one second less than 13 days.
  pure val SLOWEST_EXIT = joined([
    [REQUEST, wait(1), REQUEST, waitFor("overdue", 0), ESCAPE, wait(DAY), COMMIT.by(0), PROVE, COMMIT.by(1), PROVE],
    [ESCAPE, wait(DAY), SETTLE.like("slow")], across("finality", FINALIZE),
    [FLOOD.by(3), REQUEST, waitFor("overdue", 0), ESCAPE, wait(DAY), SETTLE, ESCAPE, wait(DAY), SETTLE],
  ])

  /// That exit begins in the window's last second, and four members stop payouts just before it can settle.
  pure val EXIT_WINDOW = [
    SCHEDULE.like("upgrade"), wait(7 * DAY + 12 * HOUR - 1), REQUEST, wait(1), REQUEST, waitFor("overdue", 0), ESCAPE,
    wait(DAY), COMMIT.by(1), PROVE, ESCAPE, wait(DAY), SETTLE, waitFor("finality", -1), do("Council.freezeShort"),
    waitFor("ready", 0), EXECUTE,
  ]

  pure val DROPS = joined([
    repeated(3, [COMMIT]), across("stall", DROP), [COMMIT.like("again"), do("Chain.proveFrom").like("dropped")],
    across("finality", FINALIZE), [COMMIT, waitFor("stall", 0), DROP, do("Chain.startEra"), ENDORSE],
    [COMMIT.like("endorsed"), COMMIT, SCHEDULE.like("close"), waitFor("ready", 0), DROP, EXECUTE],
    [waitFor("stall", 0), DROP, do("Chain.startEra"), COMMIT], across("discard", DISCARD),
  ])

  pure val ENDORSEMENTS = joined([
    across("halt", ENDORSE), [waitFor("endorsement", -1), COMMIT.like("endorsed"), PROVE, REVERT, wait(1)],
    [COMMIT.like("endorsed"), waitFor("halt", 0), ENDORSE, COMMIT.like("endorsed"), COMMIT.like("same time")],
    [RESTART.but("expired"), RESTART.but("far"), RESTART, waitFor("stall", 0), DROP, PROVE],
    [do("Chain.publish"), waitFor("publication", -1), COMMIT.like("published"), PROVE, REVERT, wait(1)],
    [COMMIT.like("published"), REQUEST, waitFor("forced", -1), COMMIT.like("transactions").by(0), wait(1)],
    [COMMIT.like("transactions").by(0)],
  ])

  pure val LEAVERS = joined([
    [do("Registry.unstake"), do("Registry.seal"), COMMIT, COMMIT, COMMIT, PROVE, waitFor("finality", 0), FINALIZE],
    across("unbond", do("Registry.withdraw")), [RESTART, do("Registry.unstake"), do("Registry.seal")],
    [waitFor("unbond", 0), do("Registry.withdraw"), COMMIT, COMMIT.like("first set"), do("Chain.openEpoch")],
  ])

  pure val WITHDRAWAL_BEFORE_A_RESTART = joined([
    [do("Registry.unstake")], ESCAPED, [waitFor("unbond", 0), do("Registry.withdraw"), FINALIZE],
    [do("Registry.withdraw"), RESTART.but("withdrawn"), RESTART, COMMIT.but("withdrawn")],
  ])

  pure val MEMBERS_ALONE = joined([
    [COMMIT, PROVE, do("Council.freezeShort"), waitFor("payouts", 0), do("Council.freezeLong")],
    across("payouts", FINALIZE), across("short cooldown", do("Council.freezeShort")),
    across("long cooldown", do("Council.freezeLong")), [waitFor("payouts", 0), FLOOD.by(1)],
    [waitFor("no surcharge", -1), wait(1), SCHEDULE.like("upgrade"), do("Scheduler.cancel"), SCHEDULE],
    [waitFor("expiry", 0), EXECUTE, SCHEDULE], across("ready", EXECUTE),
  ])

  /// In stage 2, and with a fault on the other chain.
  pure val REPAIR_BY_THE_COUNCIL = [
    SCHEDULE.like("strict"), waitFor("ready", 0), EXECUTE, FREEZE, CONTRADICT.by(0).there(), FREEZE, LIFT,
    SCHEDULE.like("repair").but("long"), AUTHORIZE, waitFor("authorization", 0), SCHEDULE.but("stranger"), AUTHORIZE,
    waitFor("authorization", -1), SCHEDULE.but("stranger"), do("Scheduler.cancel"), waitFor("ready", 0), EXECUTE,
  ]

  pure val LONG_EMERGENCY = [
    COMMIT, PROVE, FREEZE, CONTRADICT, LIFT, do("Council.noteFreeze"), waitFor("emergency", -1),
    SCHEDULE.like("upgrade"), wait(1), SCHEDULE.like("repair"), waitFor("ready", 0), EXECUTE.by(1), EXECUTE, CONTRADICT,
  ]

  pure val LIFT_BEFORE_A_REPAIR = joined([
    [COMMIT, PROVE, FREEZE, SCHEDULE.like("revert"), APPROVE, wait(DAY), LIFT, waitFor("finality", 0), FINALIZE],
    [waitFor("ready", 0), EXECUTE], REPAIRED,
  ])

  pure val LIFT_AFTER_A_FAULT = joined([
    [FREEZE, CONTRADICT.by(0)], approved("disable"), [LIFT], approved("version 3"), approved("resume"),
  ])

  pure val TWO_VERSIONS = joined([
    [SCHEDULE.like("version 3"), waitFor("ready", 0), EXECUTE, COMMIT, PROVE, COMMIT.like("version 3")],
    [COMMIT.like("version 2"), PROVE, COMMIT.like("false"), PROVE, PROVE.like("forged")],
    [waitFor("finality", 0), FINALIZE], ESCAPED, [CONTRADICT], REPAIRED,
  ])

  /// Each call that only a contract may make, and each flaw that needs no history.
  pure val REFUSALS = joined([
    ["Chain.closeEra", "Chain.faultFreeze", "Chain.resume", "Chain.revertTo", "Scheduler.approve",
     "Scheduler.authorize", "Timelock.scheduleBatch", "Timelock.cancel"].foldl([], (so, name) => so.append(do(name))),
    ["number", "parent", "blocks", "long", "requests", "time", "too few", "no data"]
      .foldl([], (so, flaw) => so.append(COMMIT.but(flaw))),
    ["stranger", "expired", "domain", "too few"].foldl([], (so, flaw) => so.append(FREEZE.but(flaw))),
    [COMMIT.like("ahead"), SCHEDULE.like("upgrade").but("short")],
  ])

  pure val SCRIPTS = [
    FLOOD_IN_A_FREEZE, FALSE_ESCAPE, REVERT_BEHIND_A_RESTART, REVERT_OF_OLD_REQUESTS, UPGRADE_IN_A_FREEZE,
    SLOWEST_EXIT, DROPS, ENDORSEMENTS, LEAVERS, WITHDRAWAL_BEFORE_A_RESTART, MEMBERS_ALONE, REPAIR_BY_THE_COUNCIL,
    LONG_EMERGENCY, LIFT_BEFORE_A_REPAIR, LIFT_AFTER_A_FAULT, TWO_VERSIONS, REFUSALS, EXIT_WINDOW,
  ]

  /// The planted faults, each with the script in which it shows.
  pure val PLANTED = [
    ("the load drains in a freeze", FLOOD_IN_A_FREEZE),
    ("an escape has any time", FALSE_ESCAPE),
    ("the council reverts anywhere", REVERT_BEHIND_A_RESTART),
    ("a revert keeps old deadlines", REVERT_OF_OLD_REQUESTS),
    ("the council's freeze is no emergency", UPGRADE_IN_A_FREEZE),
    ("settled batches are reverted", [COMMIT, PROVE, waitFor("finality", 0), FINALIZE, REVERT]),
    ("a commit has any parent", [COMMIT.but("parent")]),
    ("finality has no delay", [COMMIT, PROVE, FINALIZE]),
    ("a minority commits", [COMMIT.but("too few")]),
    ("a batch needs no proof", [COMMIT.like("false"), PROVE, waitFor("finality", 0), FINALIZE]),
    ("a quorum cancels every round",
      [REQUEST, waitFor("overdue", 0)].concat(repeated(3, [ESCAPE, wait(DAY), COMMIT.by(0), PROVE]))),
    ("nobody can escape", [REQUEST]),
    ("a frozen chain takes proofs", [COMMIT, FREEZE, PROVE]),
    ("a restart never expires", [waitFor("halt", 0), RESTART.but("expired")]),
    ("members lift a fault's freeze", LIFT_AFTER_A_FAULT),
    ("a long freeze has no cooldown", repeated(2, [do("Council.freezeLong"), waitFor("payouts", 0)])),
    ("a short freeze lasts a day", EXIT_WINDOW),
  ]
}
