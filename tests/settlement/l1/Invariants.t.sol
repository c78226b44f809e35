// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, IChain, Import, Status} from "../../../settlement/contracts/chain/IChain.sol";
import {MessageHub} from "../../../settlement/contracts/chain/MessageHub.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {VerifierHub} from "../../../settlement/contracts/chain/VerifierHub.sol";
import {CHEATS, Wallet} from "./Cheats.sol";
import {World} from "./World.sol";
import {OneSender} from "./Campaign.sol";

/// A network that lives: validators certify, provers prove, users ask, and some of it is wrong.  What
/// must be refused is tried here; what must hold afterwards the invariants say.
contract Network is World {
    uint256 public finalized; // the most that ever was
    bytes32 public finalState;
    uint64 public consumed;
    bytes32[] public codeHashes; // of sealed sets
    uint256[] public committees; // by epoch
    string public broken;
    uint256 public steps; // that did something
    uint256 private _joined;

    constructor() {
        _build(5, 4);
        CHEATS.deal(address(this), 1 << 100);
        committees.push(0);
        codeHashes.push(_codeHash(0));
        finalState = genesis.state;
    }

    function parts() external view returns (IChain, Registry, VerifierHub, MessageHub) {
        return (chain, registry, verifiers, messages);
    }

    function _codeHash(uint256 set) private view returns (bytes32) {
        (address code,) = registry.sets(set);
        return code.codehash;
    }

    function _must(bool good, string memory what) private {
        if (!good) broken = what;
    }

    function commit(uint8 take, uint8 late, uint8 wrong) external {
        uint64 asked = _asked();
        if (_epochOver()) return;
        _wait(uint256(late) * 600);
        Batch memory b = _next();
        uint64 room = asked - b.inboxTo;
        b.inboxTo += take > room ? room : take;
        b.inboxAcc = chain.accumulator(b.inboxTo);
        if (uint64(time) > b.lastTime) b.lastTime = uint64(time);
        bool overdue = b.inboxTo < asked && b.inboxTo - b.inboxFrom < 64 && b.lastTime > _askedAt(b.inboxTo) + DAY;
        uint256 signers = _quorum();
        // One too few, too much consumed, or someone else's parent.
        bytes memory signatures = _certificate(b, wrong == 0 ? signers >> 1 : signers);
        (bool done,) =
            address(chain).call(abi.encodeCall(chain.commit, (b, wrong == 0 ? signers >> 1 : signers, signatures, "")));
        _must(done == (wrong != 0 && !overdue), "commit");
        if (!done) return;
        headers[b.number] = _header(b);
        batches.push(b);
        consumed = b.inboxTo;
        ++steps;
    }

    function _epochOver() private view returns (bool) {
        return batches.length > 0 && batches[batches.length - 1].lastBlock == chain.epochs() * EPOCH;
    }

    uint256[] private _times;

    function _asked() private view returns (uint64) {
        return uint64(_times.length);
    }

    function _askedAt(uint64 index) private view returns (uint256) {
        return _times[index];
    }

    function ask(uint8 count) external {
        for (uint256 i = 0; i <= count % 80; ++i) {
            chain.request{value: 1 ether}(0, address(0), 21000, "call");
            _times.push(time);
        }
    }

    function openEpoch() external {
        if (!_epochOver()) return;
        Batch memory last = batches[batches.length - 1];
        chain.openEpoch(last, headers[last.number]);
        seated = chain.setOf(last.epoch + 1);
        committees.push(seated);
        ++steps;
    }

    /// Which set L2 takes next: it may have read the registry before the newest was sealed.
    function read(bool late) external {
        uint256 count = registry.setCount();
        if (!_epochOver()) named = late && count - 1 > seated ? count - 1 : count;
    }

    function prove(uint8 which, bool wrong) external {
        uint256 proven = chain.status().proven;
        if (batches.length == proven) return;
        Batch memory b = batches[proven + uint256(which) % (batches.length - proven)];
        if (wrong) {
            Batch memory sibling = b;
            bytes32 state = b.postState;
            sibling.postState = keccak256("stolen");
            _tell(provenPoint, _point(sibling));
            (bool accepted,) = address(chain).call(abi.encodeCall(chain.prove, (sibling)));
            _must(!accepted, "a sibling's proof");
            b.postState = state;
        }
        _prove(b);
        ++steps;
    }

    function finalize(uint8 count, uint24 wait) external {
        _wait(uint256(wait) % DAY);
        Status memory s = chain.status();
        uint256 many = 1 + uint256(count) % 4;
        if (s.finalized + many > batches.length) return;
        Batch[] memory some = new Batch[](many);
        for (uint256 i = 0; i < many; ++i) {
            some[i] = batches[s.finalized + i];
        }
        (bool done,) = address(chain).call(abi.encodeCall(chain.finalize, (some, new Import[][](many))));
        _must(!done || s.finalized + many <= s.proven, "final without a proof");
        if (!done) return;
        finalized = s.finalized + many;
        finalState = some[many - 1].postState;
        ++steps;
    }

    function drop(uint24 wait) external {
        _wait(uint256(wait) % (4 * DAY));
        (bool done,) = address(chain).call(abi.encodeCall(chain.dropUnproven, ()));
        if (!done) return;
        uint256 proven = chain.status().proven;
        while (batches.length > proven) {
            batches.pop();
        }
        consumed = proven == 0 ? 0 : batches[proven - 1].inboxTo;
        while (committees.length > chain.epochs()) {
            committees.pop();
        }
        seated = committees[committees.length - 1];
        ++steps;
    }

    function seal(bool join) external {
        if (join && wallets.length < 12) {
            Wallet memory w = _wallet(100 + _joined++);
            (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(this)));
            (bool registered,) = address(registry).call{value: 4 ether}(
                abi.encodeCall(
                    registry.register, (address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0))
                )
            );
            if (registered) _seat(w);
        }
        (bool done,) = address(registry).call(abi.encodeCall(registry.seal, (_members())));
        if (done) codeHashes.push(_codeHash(codeHashes.length));
    }

    function heldSets() external view returns (bool same) {
        same = registry.setCount() == codeHashes.length;
        for (uint256 i = 0; i < codeHashes.length; ++i) {
            same = same && _codeHash(i) == codeHashes[i];
        }
    }

    function heldCommittees() external view returns (bool same) {
        same = chain.epochs() == committees.length;
        for (uint64 i = 0; i < committees.length; ++i) {
            same = same && chain.setOf(i) == committees[i];
        }
    }

    function heldBatches() external view returns (bool same) {
        same = chain.status().committed == batches.length;
        for (uint64 i = 0; i < batches.length; ++i) {
            same = same && chain.batchHash(i) == _hash(batches[i]);
        }
    }

    function governor() external pure returns (address) {
        return GOVERNOR;
    }
}

/// Whoever calls what there is, with whatever: nothing moves.  The network is not among them.
abstract contract Watched {
    struct FuzzInterface {
        address addr;
        string[] artifacts;
    }

    Network internal network;
    IChain internal chain;
    Registry internal registry;
    VerifierHub internal verifiers;
    MessageHub internal messages;
    bytes32 private _program;

    function setUp() public virtual {
        network = new Network();
        (chain, registry, verifiers, messages) = network.parts();
        _program = keccak256(abi.encode(verifiers.programOf(1)));
    }

    function _target(address where, string memory name) internal pure returns (FuzzInterface memory target) {
        target = FuzzInterface(where, new string[](1));
        target.artifacts[0] = name;
    }

    /// I1: the final state is that of the last batch with certificate, proof and delay.
    /// I2: finalized <= proven <= committed, and finalized never falls.
    /// I5: requests are taken once, in order.
    function _checkChain() internal view {
        Status memory s = chain.status();
        require(chain.finalState() == network.finalState(), "I1");
        require(s.finalized <= s.proven && s.proven <= s.committed, "I2");
        require(s.finalized == network.finalized(), "I2: fell");
        require(s.consumed == network.consumed(), "I5");
        require(network.heldBatches(), "batches");
    }

    /// I7: sealed sets stay as they are.
    /// I8: quorum and proof are the governor's to change.
    /// I9: verifier, committee and rules stay under unproven batches.
    function _checkPowers() internal view {
        require(network.heldSets(), "I7");
        address governor = network.governor();
        require(verifiers.owner() == governor && messages.owner() == governor, "I8: owner");
        require(address(chain.verifierHub()) == address(verifiers), "I8: verifiers");
        require(address(chain.registry()) == address(registry), "I8: registry");
        require(chain.governor() == governor && !chain.status().frozen, "I8: governor");
        require(keccak256(abi.encode(verifiers.programOf(1))) == _program, "I9: program");
        require(network.heldCommittees(), "I9: committees");
    }
}

/// Numbers are those of the design.
contract NetworkInvariants is Watched, OneSender {
    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(network);
    }

    function invariant_the_chain_holds() external view {
        require(bytes(network.broken()).length == 0, network.broken());
        _checkChain();
        _checkPowers();
    }

    /// A network that stands still would prove nothing.
    function test_the_network_lives() external {
        for (uint256 i = 0; i < 200; ++i) {
            uint256 dice = uint256(keccak256(abi.encode(i)));
            (uint8 a, uint8 b, uint8 c) = (uint8(dice >> 8), uint8(dice >> 16), uint8(dice >> 24));
            if (dice % 7 == 0) network.ask(a);
            if (dice % 7 == 1) network.commit(a, b, c);
            if (dice % 7 == 2) network.openEpoch();
            if (dice % 7 == 3) network.prove(a, b % 2 == 0);
            if (dice % 7 == 4) network.finalize(a, uint24(dice >> 16));
            if (dice % 7 == 5) network.drop(uint24(dice >> 8));
            if (dice % 7 == 6) network.seal(a % 2 == 0);
        }
        Status memory s = chain.status();
        require(network.steps() > 20 && s.finalized > 5 && s.epochs > 2 && registry.setCount() > 2, "it stands still");
        require(bytes(network.broken()).length == 0, network.broken());
    }
}

contract OutsiderInvariants is Watched, OneSender {
    /// With something to lose.
    function setUp() public override {
        super.setUp();
        for (uint8 i = 0; i < 4; ++i) {
            network.ask(i);
            network.commit(2, 0, 1);
            network.openEpoch();
        }
        network.prove(1, false);
        network.finalize(0, 86399);
    }

    function targetInterfaces() external view returns (FuzzInterface[] memory targets) {
        targets = new FuzzInterface[](4);
        targets[0] = _target(address(chain), "IChain");
        targets[1] = _target(address(registry), "Registry");
        targets[2] = _target(address(verifiers), "VerifierHub");
        targets[3] = _target(address(messages), "MessageHub");
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(chain);
    }

    /// The governor and the council have roles, and the network owns the validators.
    function excludeSenders() external view returns (address[] memory senders) {
        senders = new address[](3);
        (senders[0], senders[1], senders[2]) = (network.governor(), address(network), chain.council());
    }

    function invariant_nobody_else_moves_anything() external view {
        _checkChain();
        _checkPowers();
        require(chain.status().committed == 4 && chain.status().finalized == 1, "moved");
        (uint256 count, uint256 weight) = registry.active();
        require(count == 5 && weight >= 20, "validators");
    }
}
