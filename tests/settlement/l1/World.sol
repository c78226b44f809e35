// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

// Compiled because it is named here.
import {TransparentUpgradeableProxy} from "@openzeppelin/contracts/proxy/transparent/TransparentUpgradeableProxy.sol";
import {Bridge} from "../../../settlement/contracts/bridge/Bridge.sol";
import {BatchLib} from "../../../settlement/contracts/chain/BatchLib.sol";
import {Chain} from "../../../settlement/contracts/chain/Chain.sol";
import {Council, CouncilConfig, CouncilSetup} from "../../../settlement/contracts/chain/Council.sol";
import {
    Batch,
    Chunk,
    Delays,
    Genesis,
    IChain,
    Import,
    Limits,
    Rules
} from "../../../settlement/contracts/chain/IChain.sol";
import {MessageHub} from "../../../settlement/contracts/chain/MessageHub.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {Scheduler} from "../../../settlement/contracts/chain/Scheduler.sol";
import {TeeFactor} from "../../../settlement/contracts/chain/TeeFactor.sol";
import {VerifierHub} from "../../../settlement/contracts/chain/VerifierHub.sol";
import {CHEATS, Wallet, create} from "./Cheats.sol";
import {QuickHub} from "./QuickHub.sol";
import {createReleased} from "./Released.sol";
import {ToldVerifier} from "./ToldVerifier.sol";

/// A chain with validators whose keys are at hand.  What is hashed here is hashed a second time,
/// not by the contracts' own functions, but for the statement, which Formats.t.sol compares with C.
abstract contract World {
    uint64 internal constant CHAIN_ID = 4242;
    uint64 internal constant EPOCH = 8;
    uint64 internal constant START = 1_700_000_000;
    uint64 internal constant DAY = 86400;
    address internal constant GOVERNOR = address(0x60);
    uint32 internal constant OVERDUE = 4 days;
    uint32 internal constant ESCAPE_FINALITY = 7 days;
    uint32 internal constant HALT = 1 days;

    /// Of L1: the compiler takes block.timestamp to stay the same all through a test.
    uint256 internal time;
    IChain internal chain;
    Registry internal registry;
    VerifierHub internal verifiers;
    MessageHub internal messages;
    ToldVerifier internal verifier;
    Council internal council;
    /// Deployments are those of release 0.`release`, from its pinned artifacts; 0: today's.
    uint256 internal release;
    bool private _quick;
    Bridge internal bridge;

    /// By address, ascending, as in a set.
    Wallet[] internal wallets;
    Genesis internal genesis;
    /// Committed so far, and what the last one ended in.
    Batch[] internal batches;
    mapping(uint256 number => bytes) internal headers;
    bytes32 internal provenPoint;
    /// The registry's number of who signs now.
    uint256 internal seated;
    mapping(address validator => uint256) private _keys;
    /// One more than the set that L2 takes next; 0: the newest.
    uint256 internal named;
    /// Of the next batch.
    uint64 internal version = 1;
    /// The era begins after this block, with this epoch.
    uint64 internal eraBlock;
    uint64 internal eraEpoch;

    function _limits() internal pure returns (Limits memory) {
        return Limits(keccak256("config"), 30_000_000, 40_000_000, 7, 100, 16, 2_200_000, address(0xfee));
    }

    function _rules() internal pure virtual returns (Rules memory) {
        return Rules(EPOCH, uint32(DAY / 2), uint32(DAY), uint32(3 * DAY), 1000, false);
    }

    /// A chain of version 1 with a ValidatorRegistry, and `count` validators that weigh `weight` each.
    /// System.sol has the deployments of version 2.
    function _build(uint256 count, uint256 weight) internal {
        _buildHubs();
        _buildCouncilAndBridge(new address[](0));
        _buildProxy(_chainCode(GOVERNOR));
        CHEATS.prank(GOVERNOR);
        bridge.declare(CHAIN_ID, 0, address(0));
        registry = Registry(createReleased(1, "ValidatorRegistry", abi.encode(chain, 1 ether, 21 * DAY, 128)));
        _found(count, weight);
        chain.start(genesis, registry);
    }

    function _buildHubs() internal {
        time = START;
        _wait(100);
        verifier = ToldVerifier(create("ToldVerifier", ""));
        verifiers = VerifierHub(create("VerifierHub", abi.encode(GOVERNOR)));
        messages = MessageHub(create("MessageHub", abi.encode(GOVERNOR)));
        CHEATS.prank(GOVERNOR);
        verifiers.add(1, verifier, _digest(100), _digest(200));
    }

    /// The table lists version 1.
    function _buildCouncilAndBridge(address[] memory members) internal {
        uint64[] memory one = new uint64[](1);
        one[0] = 1;
        if (release == 2) {
            council = Council(_code("Council", abi.encode(GOVERNOR, members, DAY / 2, 7 * DAY, 30 * DAY, one, one)));
        } else {
            _buildCouncil(CouncilSetup(Scheduler(address(0)), TeeFactor(address(0)), false, members, one, one));
        }
        address code = _code("Bridge", abi.encode(messages, council, GOVERNOR, create("L2Code", "")));
        bytes memory call = abi.encodeCall(Bridge.initialize, ());
        bridge = Bridge(payable(create("TransparentUpgradeableProxy", abi.encode(code, GOVERNOR, call))));
    }

    /// It replaces `council`, if there is one. This contract is the proposer.
    function _buildCouncil(CouncilSetup memory setup) internal {
        address old = address(council);
        address files = old == address(0) ? create("GenesisFiles", "") : address(council.genesisFiles());
        CouncilConfig memory c = CouncilConfig(GOVERNOR, verifiers, messages, files, old, 12 hours, 7 days, 30 days);
        if (release == 3) {
            setup.scheduler = Scheduler(address(this)); // there, the first member is the proposer
            council = Council(_code("Council2", abi.encode(c, setup)));
        } else {
            (bool scheduled, bytes memory previous) = old.staticcall(abi.encodeCall(council.scheduler, ()));
            bytes memory call = abi.encodeCall(Council.initialize, (setup));
            council = Council(
                create("TransparentUpgradeableProxy", abi.encode(create("Council", abi.encode(c)), GOVERNOR, call))
            );
            address scheduler =
                create("Scheduler", abi.encode(GOVERNOR, council, this, scheduled ? bytes32(previous) : bytes32(0)));
            _govern(address(council), abi.encodeCall(Council.setScheduler, (Scheduler(scheduler))));
        }
        address factor = _code(release == 3 ? "TeeFactor2" : "TeeFactor", abi.encode(GOVERNOR, council));
        if (old != address(0)) _govern(address(council), abi.encodeCall(Council.takeOver, ()));
        _govern(address(council), abi.encodeCall(Council.setTeeFactor, (TeeFactor(factor))));
    }

    /// A call by the timelock, without its delay.
    function _govern(address target, bytes memory call) internal {
        CHEATS.prank(GOVERNOR);
        (bool done, bytes memory reason) = target.call(call);
        assembly ("memory-safe") {
            if iszero(done) { revert(add(reason, 32), mload(reason)) }
        }
    }

    /// Of a contract that an upgrade can replace.
    function _code(string memory name, bytes memory arguments) internal returns (address) {
        return release == 0 ? create(name, arguments) : createReleased(release, name, arguments);
    }

    function _chainCode(address governor) internal returns (address) {
        Delays memory delays = Delays(OVERDUE, ESCAPE_FINALITY, HALT);
        return _code("Chain", abi.encode(verifiers, messages, governor, council, bridge, delays));
    }

    function _buildProxy(address code) internal {
        bytes memory call = abi.encodeCall(IChain.initialize, (address(this)));
        chain = IChain(create("TransparentUpgradeableProxy", abi.encode(code, GOVERNOR, call)));
        CHEATS.prank(GOVERNOR);
        messages.enroll(CHAIN_ID, address(chain));
    }

    /// The first set and the genesis.
    function _found(uint256 count, uint256 weight) internal {
        for (uint256 i = 0; i < count; ++i) {
            _join(_wallet(i), weight);
        }
        registry.seal(_members());
        genesis = Genesis(CHAIN_ID, START, keccak256("genesis"), keccak256("state"), 0, _limits(), _rules());
        provenPoint = BatchLib.point(0, 0, genesis.state);
    }

    function _wait(uint256 duration) internal {
        time += duration;
        CHEATS.warp(time);
    }

    function _digest(uint32 first) internal pure returns (uint32[9] memory d) {
        for (uint32 i = 0; i < 9; ++i) {
            d[i] = first + i;
        }
    }

    // ---- validators

    function _wallet(uint256 i) internal returns (Wallet memory) {
        return CHEATS.createWallet(uint256(keccak256(abi.encode("validator", i))));
    }

    function _register(Wallet memory w, uint256 value, address weaker) internal {
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(this)));
        registry.register{value: value}(address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, weaker);
    }

    /// Registered, and among those who sign.
    function _join(Wallet memory w, uint256 weight) internal {
        CHEATS.deal(address(this), address(this).balance + weight * 1 ether);
        _register(w, weight * 1 ether, address(0));
        _seat(w);
    }

    function _seat(Wallet memory w) internal {
        _keys[w.addr] = w.privateKey;
        wallets.push(w);
        for (uint256 i = wallets.length - 1; i > 0 && wallets[i - 1].addr > w.addr; --i) {
            wallets[i] = wallets[i - 1];
            wallets[i - 1] = w;
        }
    }

    function _members() internal view returns (address[] memory members) {
        members = new address[](wallets.length);
        for (uint256 i = 0; i < members.length; ++i) {
            members[i] = wallets[i].addr;
        }
    }

    /// The newest set's, for an epoch [P-1.5].
    function _setHash(uint64 epoch) internal view returns (bytes32) {
        return _setHash(registry.setCount() - 1, epoch);
    }

    function _setHash(uint256 set, uint64 epoch) internal view returns (bytes32) {
        (address code,) = registry.sets(set);
        bytes memory entries = new bytes(code.code.length - 2);
        assembly ("memory-safe") {
            extcodecopy(code, add(entries, 32), 2, mload(entries))
        }
        return keccak256(abi.encodePacked(epoch, entries));
    }

    // ---- batches

    /// The next one: three blocks, or as many as the epoch has left.
    function _next() internal view returns (Batch memory b) {
        uint64 n = uint64(batches.length);
        if (n > 0) {
            Batch memory last = batches[n - 1];
            (b.parent, b.firstBlock, b.preState) = (_hash(last), last.lastBlock + 1, last.postState);
            (b.firstTime, b.inboxFrom, b.inboxTo) = (last.lastTime + 1, last.inboxTo, last.inboxTo);
        } else {
            (b.firstBlock, b.preState, b.firstTime) = (1, genesis.state, START + 1);
        }
        (b.number, b.version, b.epoch) = (n, version, eraEpoch + (b.firstBlock - 1 - eraBlock) / EPOCH);
        b.lastBlock = b.firstBlock + 2;
        if (b.lastBlock > _epochEnd(b.epoch)) b.lastBlock = _epochEnd(b.epoch);
        (b.lastTime, b.l2TxCount) = (b.firstTime + 2, 5);
        b.postState = keccak256(abi.encode("state", n, b.parent));
        b.lastBlockHash = keccak256(bytes.concat("TandemHeader1", _header(b)));
        b.inputs = keccak256(abi.encode("inputs", n));
        b.inboxAcc = chain.accumulator(b.inboxTo);
        b.messages = keccak256(abi.encode("messages", n));
        b.daOn = version == 1 ? keccak256(_data(n)) : _daOn(_chunks(n));
    }

    function _epochEnd(uint64 epoch) internal view returns (uint64) {
        return eraBlock + (epoch - eraEpoch + 1) * EPOCH;
    }

    /// A version 2 batch's data, as one chunk of calldata.
    function _chunks(uint64 number) internal pure returns (Chunk[] memory chunks) {
        chunks = new Chunk[](1);
        chunks[0] = _calldataChunk(_data(number));
    }

    function _calldataChunk(bytes memory data) internal pure returns (Chunk memory) {
        return Chunk(uint32(data.length), keccak256(data), keccak256("versioned hash"), keccak256("y"), "", data);
    }

    function _daOn(Chunk[] memory chunks) internal pure returns (bytes32 daOn) {
        for (uint256 i = 0; i < chunks.length; ++i) {
            Chunk memory c = chunks[i];
            daOn = keccak256(abi.encodePacked(daOn, uint256(c.length), c.hash, c.versionedHash, c.y));
        }
    }

    function _data(uint64 number) internal pure returns (bytes memory) {
        return abi.encodePacked(uint8(1), "data", number);
    }

    /// Of its last block; only the fields that L1 looks at.
    function _header(Batch memory b) internal view returns (bytes memory) {
        uint256 set = named == 0 ? registry.setCount() - 1 : named - 1;
        bytes32 next = b.lastBlock == _epochEnd(b.epoch) ? _setHash(set, b.epoch + 1) : bytes32(0);
        return bytes.concat(abi.encodePacked(b.epoch, b.lastBlock, b.lastBlock), new bytes(339), next);
    }

    function _hash(Batch memory b) internal view returns (bytes32) {
        return _hashFor(b, block.chainid, address(chain), CHAIN_ID);
    }

    function _hashFor(Batch memory b, uint256 l1, address contract_, uint64 id) internal pure returns (bytes32) {
        return keccak256(abi.encode(keccak256("TandemBatch1"), l1, contract_, id, b));
    }

    function _attest(uint64 epoch, bytes32 setHash, bytes32 hash) internal view returns (bytes32) {
        bytes32 type_ = keccak256("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)");
        return _typed(keccak256(abi.encode(type_, epoch, setHash, hash)));
    }

    function _typed(bytes32 structHash) internal view returns (bytes32) {
        return keccak256(abi.encodePacked(hex"1901", chain.domainSeparator(), structHash));
    }

    /// By members of the set that signs now.
    function _sign(uint256 signers, bytes32 digest) internal view returns (bytes memory signatures) {
        address[] memory members = _seats();
        for (uint256 i = 0; i < members.length; ++i) {
            if (signers >> i & 1 == 0) continue;
            (bytes32 r, bytes32 vs) = CHEATS.signCompact(_keys[members[i]], digest);
            signatures = bytes.concat(signatures, r, vs);
        }
    }

    function _seats() internal view returns (address[] memory members) {
        (address set,) = registry.sets(seated);
        bytes memory code = set.code;
        members = new address[]((code.length - 2) / 61);
        for (uint256 i = 0; i < members.length; ++i) {
            address member;
            assembly ("memory-safe") {
                member := shr(96, mload(add(add(code, 34), mul(i, 61))))
            }
            members[i] = member;
        }
    }

    function _certificate(Batch memory b, uint256 signers) internal view returns (bytes memory) {
        return _sign(signers, _attest(b.epoch, _setHash(seated, b.epoch), _hash(b)));
    }

    /// The first members that are more than two thirds, if all weigh the same.
    function _quorum() internal view virtual returns (uint256) {
        return (1 << (2 * _seats().length / 3 + 1)) - 1;
    }

    function _commit(Batch memory b) internal {
        uint256 signers = _quorum();
        if (b.version == 1) chain.commit(b, signers, _certificate(b, signers), "");
        else chain.commitChunks(b, signers, _certificate(b, signers), _chunks(b.number));
        headers[b.number] = _header(b);
        batches.push(b);
    }

    /// Batches to the end of the epoch, and the next one open.
    function _finishEpoch() internal {
        Batch memory b;
        do {
            b = _next();
            _commit(b);
        } while (b.lastBlock != _epochEnd(b.epoch));
        chain.openEpoch(b, headers[b.number]);
        seated = chain.setOf(b.epoch + 1);
    }

    // ---- proofs

    function _chainDigest() internal view returns (bytes32) {
        bytes memory ids = abi.encode(CHAIN_ID, block.chainid, address(chain));
        return keccak256(abi.encodePacked("TandemChain1", ids, abi.encode(genesis.limits)));
    }

    function _point(Batch memory b) internal view returns (bytes32) {
        return BatchLib.point(b.number + 1, _hash(b), b.postState);
    }

    /// Have it proven that blocks lead from one point to another.
    function _tell(bytes32 from, bytes32 to) internal {
        _tellFor(address(0), from, to);
    }

    function _tellFor(address beneficiary, bytes32 from, bytes32 to) internal virtual {
        if (_quick) QuickHub(address(verifiers)).tell(_digestFor(beneficiary), from, to);
        else verifier.tellRun(_digest(100), _digest(200), _digestFor(beneficiary), from, to);
    }

    /// Entry 9 replaces that of `version`.
    function _repairAndResume() internal {
        _govern(address(verifiers), abi.encodeCall(verifiers.add, (9, verifier, _digest(100), _digest(200))));
        _govern(address(council), abi.encodeCall(council.setVersion, (version, 9)));
        _govern(address(verifiers), abi.encodeCall(verifiers.disable, (version)));
        _govern(address(chain), abi.encodeCall(chain.resume, ()));
    }

    function _useQuickHub() internal {
        CHEATS.etch(address(verifiers), CHEATS.getDeployedCode("QuickHub.sol:QuickHub"));
        _quick = true;
    }

    function _digestFor(address beneficiary) internal view returns (bytes32) {
        return beneficiary == address(0) ? _chainDigest() : keccak256(abi.encode(_chainDigest(), beneficiary));
    }

    function _prove(Batch memory b) internal {
        _tell(provenPoint, _point(b));
        chain.prove(b);
        provenPoint = _point(b);
    }

    function _finalize(Batch memory b) internal {
        (Batch[] memory one, Import[][] memory imports) = (new Batch[](1), new Import[][](1));
        one[0] = b;
        chain.finalize(one, imports);
    }

    receive() external payable {}
}
