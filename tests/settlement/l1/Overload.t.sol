// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch} from "../../../settlement/contracts/chain/IChain.sol";
import {Campaign} from "./Campaign.sol";
import {CHEATS, create} from "./Cheats.sol";
import {System} from "./System.sol";

/// A stranger floods the inbox, leaders order all that voters allow [P-7.7], and provers deliver half the capacity.
/// The contracts are real; voters and provers are a model here, and real in the simulator.
///
/// 10. No final block is dropped: the stranger can neither escape nor drop batches, and the chain is not halted.
contract Overload is System {
    uint64 private constant CAPACITY = 2_000_000;
    uint64 private constant REQUEST_GAS = 30_000_000;
    uint256 private constant FEE_MAX = 100 ether;

    uint256 private _bound;
    uint256 private _backlog;
    /// Units that the provers have done of the oldest unproven batch.
    uint256 private _done;
    uint256[] private _units;
    uint256 private _proven;

    function build(uint256 boundSeconds) external {
        _deployNew();
        _useQuickHub();
        _govern(address(chain), abi.encodeCall(chain.setCapacity, (CAPACITY, genesis.limits)));
        _bound = boundSeconds * CAPACITY;
    }

    /// One batch, of up to the twelve hours within which it must be committed.
    function step(uint256 seed) external {
        uint256 dice = uint256(keccak256(abi.encode(seed, time)));
        uint256 duration = dice % 2 == 0 ? 12 hours : 1 + (dice >> 8) % 12 hours;
        uint256 units = (dice >> 64) % 4 == 0 || _backlog > _bound ? 0 : _bound - _backlog;
        for (uint256 i = 0; i < 3; ++i) {
            if ((dice >> (128 + 2 * i)) % 4 != 0) units += _flood();
            _wait(duration / 3 + 1);
        }
        _attack();
        _work(duration * CAPACITY / 2);
        Batch memory b = _taking(_requests());
        b.lastTime = uint64(time);
        _advance(b);
        _units.push(units + duration * CAPACITY / 8); // empty blocks
        _backlog += _units[b.number];
    }

    function _flood() private returns (uint256 units) {
        for (uint256 fee = chain.requestFee(REQUEST_GAS); fee < FEE_MAX; fee = chain.requestFee(REQUEST_GAS)) {
            CHEATS.deal(USER, fee);
            CHEATS.prank(USER, USER);
            chain.submit{value: fee}(0, USER, 0, REQUEST_GAS, "");
            units += REQUEST_GAS * genesis.limits.nativePerGas;
        }
    }

    function _attack() private {
        (bool escaped,) = address(chain).call(abi.encodeCall(chain.escape, ()));
        (bool stalled,) = address(chain).call(abi.encodeCall(chain.dropUnproven, ()));
        require(!escaped && !stalled && !chain.halted(), "10: final blocks can be dropped");
    }

    function _work(uint256 units) private {
        uint256 before = _proven;
        for (_done += units; _proven < _units.length && _done >= _units[_proven]; ++_proven) {
            (_done, _backlog) = (_done - _units[_proven], _backlog - _units[_proven]);
        }
        if (_proven == _units.length) _done = 0;
        if (_proven > before) _prove(batches[_proven - 1]);
    }

    /// Seconds until the oldest unproven request would justify an escape.
    function margin() external view returns (uint256) {
        return chain.overdueAt() == 0 ? OVERDUE : chain.overdueAt() - time;
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract OverloadInvariants is Campaign {
    function setUp() external {
        _build(6 hours);
        run(8);
    }

    function _build(uint256 boundSeconds) private {
        target = address(new Overload());
        Overload(payable(target)).build(boundSeconds);
    }

    function run(uint256 steps) public {
        for (uint256 i = 0; i < steps; ++i) {
            Overload(payable(target)).step(i);
        }
    }

    function invariant_10_no_request_comes_within_a_day_of_an_escape() external view {
        require(Overload(payable(target)).margin() > 1 days, "10: too close");
    }

    function test_without_the_voting_rule_a_stranger_drops_blocks() external {
        _build(100 hours);
        CHEATS.expectRevert(bytes("10: final blocks can be dropped"));
        this.run(20);
    }
}
