"""The functions that write, and why the model has no action for some. Tests are named without .t.sol."""
from tests.lib.anvil import artifact

# By the name that the model uses: the artifacts that answer at the contract's address.
CONTRACTS = {"Chain": ["Chain", "ChainExtension"]} | {name: [name] for name in [
    "Council", "Scheduler", "Timelock", "VerifierHub", "MessageHub", "Registry", "Rewards", "ChainFactory", "Bridge",
    "L2Bridge", "GenesisFiles", "Advance", "Escrow", "Lockbox", "Mirror"]}

# The model sends these as a stranger, to be refused. They take effect only within another contract's function.
ONLY_THROUGH = {
    "Chain.faultFreeze": "Council.faultFreeze",
    "Scheduler.approve": "Council.approve",
    "Scheduler.authorize": "Council.authorize",
    "Timelock.scheduleBatch": "Scheduler.scheduleBatch",
    "Timelock.cancel": "Scheduler.cancel",
}

REASONS = {
    "Chain.initialize Chain.setCommittee Chain.setVolitionCommittee Chain.commitAttested Chain.commitVolition":
        "The model's chains are started rollups. A committee's signatures replace only the data: Validium, Volition.",
    "Chain.start Chain.startWith Chain.startWithCapacity Chain.migrate Council.initialize Council.takeOver":
        "Each runs once, at a deployment or an upgrade. The replay begins in the state that they leave.",
    "Chain.commit": "It takes batches of protocol version 1, and shares all checks but the data's with commitChunks.",
    "Chain.request Chain.depositTransaction":
        "They append the same entry as submit, and differ in how the sender pays: property 19.",
    "Chain.proveFaultFor": "It is proveFault with beneficiaries, which change only the statements of the proofs.",
    "Chain.showEraBatch": "It stores two hashes of the era's last batch for nodes, and no contract reads them.",
    "Chain.setCapacity": "The replay sets the least capacity, which the model keeps. Changes of the rate: Capacity.",
    "Chain.collectFees": "It pays the inbox's fees to Rewards, and writes no storage.",
    "Chain.releaseCarried": "It pays out stake from the registry of release 0.1, which the model lacks: Upgrade.",
    "Chain.finalizeAttested Council.noteTeeUse Council.setTeeFactor Council.teeOff Council.teeRevoke":
        "The TEE factor is off in the model. It only lengthens the delay of plain finalize: Tee.",
    "Chain.replaceRegistry Registry.initializeSuccessor Registry.takeOver Registry.reset":
        "The timelock chooses new validators, and the model has only the founders: RegistryGovernance.",
    "Council.recordFault": "Only a chain's call counts, which is part of the action proveFault.",
    "Council.setScheduler Scheduler.cancelPrevious":
        "They serve the replacement of a scheduler. The model has one, and begins after the upgrade: Replacement.",
    "Scheduler.schedule Scheduler.execute Timelock.schedule Timelock.execute":
        "Each is the modelled batch function for a single call, under another id: Scheduler.",
    "Scheduler.grantRole Scheduler.revokeRole Scheduler.renounceRole":
        "They change who is a proposer. The model's proposer is anybody who has the roles, and may be dishonest.",
    "Timelock.grantRole Timelock.revokeRole Timelock.renounceRole":
        "Property 13 assumes that the scheduler stays the only proposer, which `tandem l1 verify` checks.",
    "Timelock.updateDelay": "It cannot go below the floor, and the model's operations have that delay or more.",
    "Timelock.onERC721Received Timelock.onERC1155Received Timelock.onERC1155BatchReceived":
        "They accept tokens, and write no storage.",
    "VerifierHub.transferOwnership VerifierHub.renounceOwnership":
        "The properties assume that the timelock stays the owner, which `tandem l1 verify` checks.",
    "MessageHub.enroll MessageHub.transferOwnership MessageHub.renounceOwnership":
        "They add chains or choose who may. An id is given for good, and both of the model's chains are enrolled.",
    "MessageHub.publish": "Only a chain's call counts, which is part of the action finalize.",
    "Registry.initialize Registry.register Registry.stake Registry.admit Registry.appoint Registry.setGatekeeper":
        "They add weight. Any quorum of the model may be dishonest, however it came about: Validators, ClosedRegistry.",
    "Registry.reduce": "The model's validators have no weights. What a part of a stake must keep: Reduce.",
    "Bridge.switchRewards Rewards.takeOver": "They hand a chain's fees to another contract: Switch.",
    "Registry.evict": "It has the effect of unstake, on the other members' dated signatures: Validators.",
    "Registry.slash Registry.slashInEra Registry.slashBatches":
        "They take stake for two conflicting signatures. No property of the model counts on a penalty: Penalties.",
    "Rewards.claim Rewards.claimFor Rewards.collect Rewards.distribute":
        "They share out fees, and change no chain's batches, eras or requests: property 22.",
    "ChainFactory.create ChainFactory.start ChainFactory.startWithCapacity ChainFactory.createSuccessor":
        "They create a new chain or registry, and change none that runs: Factory.",
    "ChainFactory.upgradeTo ChainFactory.releaseHub ChainFactory.transferOwnership ChainFactory.renounceOwnership":
        "The timelock replaces code or an owner. Property 13 says when it can, and none holds for other code.",
    "GenesisFiles.publish GenesisFiles.list": "They publish a chain's genesis for nodes, and no contract reads it.",
    "Bridge.declare Bridge.creditMigrated Bridge.createL2Bridge Bridge.upgradeL2Bridge":
        "They set up the bridge or a chain's account in it, and the model has no money: Bridge.",
    "Bridge.credit Bridge.payIn Bridge.depositToken Bridge.announce Bridge.introduce":
        "They take funds or make a request. For the chain each request is a submit; the balances: property 16.",
    "Bridge.withdraw Bridge.withdrawTo Bridge.claimFailed Bridge.claimFailedTo Bridge.relay Bridge.releaseFees":
        "They pay on a final batch, after the model's part has ended: properties 16 and 17.",
    "L2Bridge.withdraw L2Bridge.send L2Bridge.sendFor L2Bridge.sendBack L2Bridge.deliver L2Bridge.deliverTo "
    "L2Bridge.finalizeDeposit L2Bridge.finalizeRelay":
        "They move funds on L2, whose execution the model reduces to whether a batch is true: property 18.",
    "L2Bridge.announce L2Bridge.introduce L2Bridge.upgrade":
        "They take notices of the L1 bridge on L2, and no L1 contract reads the result: L2Bridge, Transfers.",
    "Advance.fill Advance.receiveMessage Advance.withdraw Advance.collect Advance.collectTo Escrow.release":
        "They use the bridge as any account does, and the model has no money: properties 23 to 25, PinnedInvariants.",
    "Lockbox.export Lockbox.wrap Lockbox.unwrap Mirror.initialize Mirror.approve Mirror.transfer Mirror.transferFrom":
        "They move tokens, and for the chain an export is a submit: Lockbox, PinnedInvariants.",
}


def writing():
    """Contract.function for each function that is neither view nor pure."""
    return {f"{contract}.{item['name']}" for contract, sources in CONTRACTS.items() for source in sources
            for item in artifact(source)["abi"]
            if item["type"] == "function" and item["stateMutability"] not in ("view", "pure")}


def excused():
    return {name for names in REASONS for name in names.split()}


def modelled(traces):
    """The functions that some trace calls with success, by itself or in an operation of the timelock."""
    calls = [step["call"] for trace in traces for step in trace.steps if not step["verdict"]]
    sent = {step["call"]["name"] for trace in traces for step in trace.steps}
    names = {call["name"] for call in calls}
    names |= {order["name"] for call in calls if call["name"].endswith(".executeBatch") for order in call["orders"]}
    return names | {inner for inner, outer in ONLY_THROUGH.items() if inner in sent and outer in names}
