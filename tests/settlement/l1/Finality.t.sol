// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Campaign} from "./Campaign.sol";
import {CHEATS, create} from "./Cheats.sol";
import {Walk} from "./Walk.sol";

/// Walks of new and upgraded chains that are already under way. A run's first call chooses one to continue, so that
/// short runs also meet late states.
contract Walks {
    Walk[4] private _walks;
    Walk public walk;

    function build() external {
        for (uint256 i = 0; i < _walks.length; ++i) {
            _walks[i] = Walk(payable(create("Walk", "")));
            _walks[i].build(i % 2 == 1);
            for (uint256 k = 0; k < 12 * i; ++k) {
                _walks[i].step(i);
            }
            _walks[i].forgetReached();
        }
    }

    function step(uint256 seed) external {
        if (address(walk) == address(0)) walk = _walks[uint256(keccak256(abi.encode(seed))) % _walks.length];
        walk.step(seed);
        walk.step(seed);
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract FinalityInvariants is Campaign {
    Walks private _walks;

    function setUp() external {
        _walks = new Walks();
        _walks.build();
        target = address(_walks);
    }

    /// Walk.sol states them.
    function invariant_1_4_8_9_finality_requests_and_restarts() public view {
        if (address(_walks.walk()) == address(0)) return;
        string memory broken = _walks.walk().broken();
        require(bytes(broken).length == 0, broken);
    }

    /// Fifty runs as short as the campaign's reach every state that Walk names.
    function test_short_runs_reach_every_state() external {
        uint256 reached;
        for (uint256 run = 0; run < 50; ++run) {
            uint256 start = CHEATS.snapshotState();
            for (uint256 i = 0; i < 12; ++i) {
                _walks.step(100 * run + i);
            }
            invariant_1_4_8_9_finality_requests_and_restarts();
            reached |= _walks.walk().reached();
            CHEATS.revertToState(start);
        }
        require(reached == (1 << uint256(Walk.Reached.Count)) - 1, string.concat("only ", CHEATS.toString(reached)));
    }
}
