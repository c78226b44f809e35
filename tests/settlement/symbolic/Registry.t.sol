// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IRegistry, RegistryConfig} from "../../../settlement/contracts/chain/IRegistry.sol";
import "./Checks.sol";

address constant FIRST = address(0x1001);
address constant SECOND = address(0x1002);

/// As in Registry.sol, which would be compiled anew if it were imported.
struct Seat {
    address validator;
    uint64 weight;
}

/// A chain that has started. It runs, and answers anything about retired sets.
contract StartedChainStub is Stub {
    mapping(uint256 set => bool) public retired;

    function epochs() external pure returns (uint64) {
        return 1;
    }

    function era() external pure returns (uint64) {
        return 0;
    }

    /// Of `status`.
    fallback(bytes calldata) external returns (bytes memory) {
        return new bytes(8 * 32);
    }
}

/// In place of the evidence verifier: all evidence convicts the first validator.
contract EvidenceStub {
    fallback(bytes calldata) external returns (bytes memory) {
        return abi.encode(FIRST);
    }
}

/// In place of Penalties: it answers anything.
contract PenaltiesStub {
    fallback(bytes calldata) external returns (bytes memory) {
        return abi.encode(anyWei("answer"));
    }
}

/// Property 22 for Registry: it holds all stake. A call changes the balance and one key's stake by the same sum, and no
/// other key's. A stake is the key's `amount` and its waiting reductions, of which there are up to two.
///
/// The registry is a clone, as a factory's is, with a fixed configuration: open, without gatekeeper or predecessor, and
/// with three seats. The chain has started, and two keys are in the list of active validators. Their records, the
/// appointments and the allowance hold anything, unless a check says otherwise. Amounts are assumed to be at most the
/// ether that exists, which follows from the property.
contract RegistryChecks is Checks {
    IRegistry private registry;
    uint256 private held;
    /// It stands for all keys.
    address private anyKey;
    uint256 private anyAmount;

    function setUp() public {
        CHEATS.warp(1_700_000_000);
        address code = _create("Registry", abi.encode(_config(address(0))));
        (, bytes memory verifier) = code.staticcall(abi.encodeWithSignature("evidenceVerifier()"));
        CHEATS.etch(abi.decode(verifier, (address)), address(new EvidenceStub()).code);
        (, bytes memory penalties) = code.staticcall(abi.encodeWithSignature("penalties()"));
        CHEATS.etch(abi.decode(penalties, (address)), address(new PenaltiesStub()).code);
        registry = IRegistry(Clones.clone(code));
        registry.initialize(_config(address(new StartedChainStub())), address(0));
        SYMBOLS.enableSymbolicStorage(address(registry));
        _set(address(registry), "Registry._weight", any(64, "weight"));
        _set(address(registry), "Registry._resets", 0);
        _set(address(registry), "Registry._sets", any(32, "sets"));
        _set(address(registry), "Registry._active", 2);
        uint256 list = uint256(keccak256(abi.encode(_slot("Registry._active"))));
        _store(address(registry), list, 0, 256, uint160(FIRST));
        _store(address(registry), list + 1, 0, 256, uint160(SECOND));
        _store(address(registry), _slot("Registry._places", uint160(FIRST)), 0, 256, 0);
        _store(address(registry), _slot("Registry._places", uint160(SECOND)), 0, 256, 1);
        _store(address(registry), _record(FIRST), 0, 160, uint160(USER)); // the owner
        CHEATS.deal(address(registry), held = anyWei("held"));

        anyKey = address(uint160(any(160, "key")));
        anyAmount = _amount(anyKey);
    }

    // ---- in

    /// A new key, or one that returns with stake. It has no appointment but the governor's, which is for a weight of 5,
    /// and the allowance is full.
    function check_register() public proven {
        (bytes32 x, bytes32 y) = ("x", "y");
        address key = address(uint160(uint256(keccak256(abi.encode(x, y)))));
        _store(address(registry), _appointment(address(0), key, 0), 0, 256, 0);
        _store(address(registry), _appointment(GOVERNOR, key, 0), 0, 64, 5);
        _fillAllowance();
        _adds(key, abi.encodeCall(IRegistry.register, (USER, x, y, "r", "vs", address(0))));
    }

    /// The allowance is full.
    function check_stake() public proven {
        _fillAllowance();
        _adds(FIRST, abi.encodeCall(IRegistry.stake, (FIRST)));
    }

    function _adds(address key, bytes memory call) private {
        (uint256 amount, uint256 value) = (_amount(key), anyWei("value"));
        CHEATS.assume(amount <= type(uint96).max);
        _succeed(USER, address(registry), value, call);
        unchecked {
            _expect(both(_amount(key) == amount + value, address(registry).balance == held + value));
        }
        _expectIf(anyKey != key, _amount(anyKey) == anyAmount);
    }

    // ---- out

    function check_withdraw() public proven {
        _paysOut(abi.encodeCall(IRegistry.withdraw, (FIRST)));
    }

    function check_slash() public proven {
        _paysOut(abi.encodeCall(IRegistry.slash, ("")));
    }

    function check_slashInEra(uint64 era) public proven {
        _paysOut(abi.encodeCall(IRegistry.slashInEra, (era, "")));
    }

    function check_slashBatches(uint64 era) public proven {
        _paysOut(abi.encodeWithSignature("slashBatches(uint64,bytes)", era, new bytes(96)));
    }

    function _paysOut(bytes memory call) private {
        uint256 reductions = _slot("Registry._reductions", uint160(FIRST));
        _store(address(registry), reductions, 192, 48, _choose(0, 2) << 24); // `first` and `end`
        for (uint256 i = 0; i < 2; ++i) {
            _store(address(registry), uint256(keccak256(abi.encode(i, reductions + 1))), 95, 1, 0); // their sum fits
        }
        uint256 amount = _amount(FIRST);
        CHEATS.assume(amount <= type(uint96).max);
        _succeed(RECIPIENT, address(registry), 0, call);
        unchecked {
            _expect(both(_amount(FIRST) <= amount, address(registry).balance == held - (amount - _amount(FIRST))));
        }
        _expectIf(anyKey != FIRST, _amount(anyKey) == anyAmount);
    }

    // ---- calls that change a validator's record, but not its stake

    function check_unstake() public proven {
        _movesNothing(USER, abi.encodeCall(IRegistry.unstake, (FIRST)));
    }

    function check_reduce(uint96 amount) public proven {
        _movesNothing(USER, abi.encodeWithSignature("reduce(address,uint96)", FIRST, amount));
    }

    /// By the governor. Members' signatures are only read.
    function check_evict() public proven {
        _movesNothing(GOVERNOR, abi.encodeCall(IRegistry.evict, (FIRST, "")));
    }

    /// One key keeps a seat that is too small for a new set, and the other leaves.
    function check_reset() public proven {
        _store(address(registry), _appointment(GOVERNOR, SECOND, 1), 0, 256, 0);
        _set(address(registry), "Registry._weight", 2);
        Seat[] memory seats = new Seat[](1);
        seats[0] = Seat(FIRST, 5);
        _movesNothing(GOVERNOR, abi.encodeWithSignature("reset(address,(address,uint64)[])", USER, seats));
    }

    function _movesNothing(address caller, bytes memory call) private {
        _succeed(caller, address(registry), anyWei("value"), call);
        _expect(both(_amount(anyKey) == anyAmount, address(registry).balance == held));
    }

    // ---- configuration and storage

    function _config(address chain) private pure returns (RegistryConfig memory c) {
        (c.chain, c.governor, c.validatorsMax) = (chain, GOVERNOR, 3);
        c.olderSetAge = 21 days;
        // Powers of two, so that the solver shifts instead of dividing.
        (c.stakeUnit, c.refillTime, c.unbondDelay) = (1 << 60, 1 << 18, 1 << 21);
    }

    function _fillAllowance() private {
        _set(address(registry), "Registry._weight", 30);
        _set(address(registry), "Registry._entries.level", 0);
        _set(address(registry), "Registry._entries.time", 0);
    }

    function _record(address key) private view returns (uint256) {
        return _slot("Registry._validators", uint160(key));
    }

    function _amount(address key) private view returns (uint256) {
        unchecked {
            uint256 waiting = uint96(_load(address(registry), _slot("Registry._reductions", uint160(key))));
            return uint128(_load(address(registry), _record(key) + 2)) + waiting;
        }
    }

    function _appointment(address by, address key, uint256 resets) private view returns (uint256) {
        return uint256(keccak256(abi.encode(key, keccak256(abi.encode(by, _slot("Registry._appointments", resets))))));
    }
}
