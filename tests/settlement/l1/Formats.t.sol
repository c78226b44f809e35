// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Bridge} from "../../../settlement/contracts/bridge/Bridge.sol";
import {Chain} from "../../../settlement/contracts/chain/Chain.sol";
import {Council} from "../../../settlement/contracts/chain/Council.sol";
import {Batch, Genesis, IChain, Import} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {MessageHub} from "../../../settlement/contracts/chain/MessageHub.sol";
import {Poseidon2} from "../../../settlement/contracts/chain/Poseidon2.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {VerifierHub} from "../../../settlement/contracts/chain/VerifierHub.sol";
import {CHEATS, create} from "./Cheats.sol";
import {createReleased} from "./Released.sol";
import {ToldVerifier} from "./ToldVerifier.sol";

/// What C executed, certified and stated (tests/settlement/formats.c, which checks the file against
/// itself) is taken by the contracts as it is.
contract FormatsTest {
    event log_named_uint(string key, uint256 value);

    uint256 private constant BATCHES = 5;
    /// Where C believes them to be.
    IChain private constant CHAIN = IChain(address(bytes20(hex"cc")));
    Registry private constant REGISTRY = Registry(address(bytes20(hex"dd")));

    string private _json;
    ToldVerifier private _verifier;
    MessageHub private _messages;
    Genesis private _genesis;

    function setUp() external {
        _json = CHEATS.readFile("tests/settlement/l1/formats.json");
        _verifier = ToldVerifier(create("ToldVerifier", ""));
        VerifierHub verifiers = VerifierHub(create("VerifierHub", abi.encode(this)));
        _messages = MessageHub(create("MessageHub", abi.encode(this)));
        uint64[] memory one = new uint64[](1);
        one[0] = 1;
        address council = createReleased(2, "Council", abi.encode(this, new address[](0), 1, 1, 1, one, one));
        Bridge bridge = Bridge(payable(create("Bridge", abi.encode(_messages, council, this, 0))));
        address code = create("Chain", abi.encode(verifiers, _messages, this, council, bridge, 4 days, 7 days, 1 days));
        CHEATS.etch(address(CHAIN), code.code);
        CHEATS.etch(address(REGISTRY), createReleased(1, "ValidatorRegistry", abi.encode(CHAIN, 1 ether, 0, 128)).code);
        CHAIN.initialize(address(this));
        verifiers.add(1, _verifier, _digest(100), _digest(200));
        _genesis = abi.decode(_get("genesis", 0), (Genesis));
        _messages.enroll(_genesis.chainId, address(CHAIN));
        bridge.declare(_genesis.chainId, 0, address(0));
        _register(0, 5);
        _seal(0);
        CHEATS.warp(_genesis.time);
        CHAIN.start(_genesis, REGISTRY);
    }

    function _digest(uint32 first) private pure returns (uint32[9] memory d) {
        for (uint32 i = 0; i < 9; ++i) {
            d[i] = first + i;
        }
    }

    function _get(string memory name, uint256 number) private view returns (bytes memory) {
        return CHEATS.parseJsonBytes(_json, string.concat(".", name, CHEATS.toString(number)));
    }

    function _hash(string memory name, uint256 number) private view returns (bytes32) {
        return bytes32(_get(name, number));
    }

    function _batch(uint256 n) private view returns (Batch memory) {
        return abi.decode(_get("batch", n), (Batch));
    }

    function _register(uint256 from, uint256 to) private {
        for (uint256 i = from; i < to; ++i) {
            (address who, bytes32 x, bytes32 y, bytes32 r, bytes32 vs, uint256 weight) =
                abi.decode(_get("validator", i), (address, bytes32, bytes32, bytes32, bytes32, uint256));
            CHEATS.deal(address(this), weight * 1 ether);
            REGISTRY.register{value: weight * 1 ether}(who, x, y, r, vs, address(0));
        }
    }

    /// As members come in C's encoding; the contract's code is that encoding.
    function _seal(uint256 set) private {
        bytes memory preimage = _get("set", set);
        address[] memory members = new address[]((preimage.length - 2) / 61);
        for (uint256 i = 0; i < members.length; ++i) {
            uint256 entry = 34 + 61 * i;
            address member;
            assembly ("memory-safe") {
                member := shr(96, mload(add(preimage, entry)))
            }
            members[i] = member;
        }
        REGISTRY.seal(members);
        (address code,) = REGISTRY.sets(set);
        require(keccak256(code.code) == keccak256(preimage), "another preimage");
        (,, bytes32 registrySetHash) = set == 0 ? (0, bytes32(0), code.codehash) : CHAIN.origin();
        require(registrySetHash == keccak256(preimage), "another registrySetHash");
    }

    function _request(uint64 index) private {
        (address sender, address to, uint256 value, uint64 gasLimit, uint64 l1Block, bytes32 op) =
            abi.decode(_get("request", index), (address, address, uint256, uint64, uint64, bytes32));
        uint256 sent = value + CHAIN.requestFee(gasLimit);
        bytes32 before = CHAIN.accumulator(index);
        CHEATS.roll(l1Block);
        CHEATS.deal(sender, sent);
        CHEATS.prank(sender, sender);
        require(CHAIN.request{value: sent}(0, to, gasLimit, _get("call", index)) == index, "another index");
        require(CHAIN.accumulator(index + 1) == keccak256(abi.encode(before, op)), "another hash");
    }

    function _commitAll() private {
        _request(0);
        _request(1);
        _register(5, 6);
        _seal(1);
        CHEATS.warp(_genesis.time + 100);
        for (uint256 n = 0; n < BATCHES; ++n) {
            Batch memory b = _batch(n);
            uint256 signers = abi.decode(_get("signers", n), (uint256));
            CHAIN.commit(b, signers, _get("signatures", n), _get("data", n));
            require(CHAIN.batchHash(b.number) == _hash("hash", n), "another batch hash");
            if (b.lastBlock % _genesis.rules.epochLength == 0) CHAIN.openEpoch(b, _get("header", n));
        }
    }

    function test_batches_of_C_are_committed_over_epochs() external {
        _commitAll();
        require(CHAIN.status().committed == BATCHES && CHAIN.epochs() == 3, "not all");
    }

    /// Each way to cut five batches into proofs.
    function test_statements_of_C_prove_batches() external {
        _commitAll();
        uint256 committed = CHEATS.snapshotState();
        for (uint256 cuts = 0; cuts < 1 << BATCHES; cuts += 2) {
            _proveCut(cuts);
            require(CHEATS.revertToState(committed), "no snapshot");
        }
    }

    /// Bit i says whether a proof ends before batch i.
    function _proveCut(uint256 cuts) private {
        uint256 from = 0;
        for (uint256 to = 1; to <= BATCHES; ++to) {
            if (to < BATCHES && cuts >> to & 1 == 0) continue;
            CHEATS.expectRevert(IChain.BadProof.selector);
            CHAIN.prove(_batch(to - 1));
            _verifier.tell(_hash("statement", 10 * from + to));
            CHAIN.prove(_batch(to - 1));
            from = to;
        }
        require(CHAIN.status().proven == BATCHES, "not all");
    }

    function test_a_message_of_C_is_found() external {
        _commitAll();
        _verifier.tell(_hash("statement", BATCHES));
        CHAIN.prove(_batch(BATCHES - 1));
        CHEATS.warp(_genesis.time + 2 days);
        Batch[] memory batches = new Batch[](2);
        (batches[0], batches[1]) = (_batch(0), _batch(1));
        CHAIN.finalize(batches, new Import[][](2));
        (uint64 index, address sender, bytes32[16] memory path) =
            abi.decode(_get("message", 0), (uint64, address, bytes32[16]));
        bytes memory payload = _get("payload", 0);
        uint64 id = _genesis.chainId;
        require(_messages.contains(id, 1, index, sender, payload, path), "not found");
        require(!_messages.contains(id, 0, index, sender, payload, path), "in another batch");
        require(!_messages.contains(id, 1, index - 1, sender, payload, path), "at another index");
        require(!_messages.contains(id, 1, index + (1 << 16), sender, payload, path), "an index with an alias");
        require(!_messages.contains(id, 1, index, address(this), payload, path), "of another sender");
    }

    /// Nodes and L1 judge evidence alike; formats.c has it judged by a node.
    function test_evidence_is_judged_as_C_does() external {
        uint256 guilty = 0;
        uint256 count = 0;
        for (; _has(string.concat("evidence", CHEATS.toString(count))); ++count) {
            address culprit = abi.decode(_get("culprit", count), (address));
            (bool done,) = address(this).call(abi.encodeCall(this.slashed, (_get("evidence", count), culprit)));
            require(done, string.concat("evidence ", CHEATS.toString(count)));
            if (culprit != address(0)) ++guilty;
        }
        require(guilty == 7 && count == 19, "not all");
    }

    function _has(string memory name) private view returns (bool) {
        string[] memory keys = CHEATS.parseJsonKeys(_json, "$");
        for (uint256 i = 0; i < keys.length; ++i) {
            if (keccak256(bytes(keys[i])) == keccak256(bytes(name))) return true;
        }
        return false;
    }

    /// In a call of its own, which is undone: the same validator is at fault again and again.
    function slashed(bytes calldata evidence, address culprit) external {
        (bool done,) = address(this).call(abi.encodeCall(this.slash, (evidence, culprit)));
        require(!done, "undone");
        if (culprit == address(0)) CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        else CHEATS.expectRevert("slashed");
        this.slash(evidence, culprit);
    }

    function slash(bytes calldata evidence, address culprit) external {
        REGISTRY.slash(evidence);
        require(REGISTRY.validatorOf(culprit).state == ValidatorState.Slashed, "another culprit");
        revert("slashed");
    }

    function test_permutation_is_that_of_C() external {
        uint256[24] memory given = abi.decode(_get("permuted", 0), (uint256[24]));
        uint256[6] memory s;
        for (uint256 i = 0; i < 24; ++i) {
            s[i / 4] |= given[i] << (64 * (i % 4));
        }
        for (uint256 n = 1; n < 5; ++n) {
            uint256 gas = gasleft();
            Poseidon2.permute(s);
            gas -= gasleft();
            emit log_named_uint("gas", gas);
            require(gas < 60_000, "too dear");
            uint256[24] memory wanted = abi.decode(_get("permuted", n), (uint256[24]));
            for (uint256 i = 0; i < 24; ++i) {
                uint256 lane = (s[i / 4] >> (64 * (i % 4))) % (1 << 64);
                require(lane % Poseidon2.P == wanted[i], "another element");
            }
        }
    }

    receive() external payable {}
}
