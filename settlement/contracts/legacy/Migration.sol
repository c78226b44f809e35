// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {State} from "../chain/ChainState.sol";
import {IChain, Setup} from "../chain/IChain.sol";
import {IChainBridge} from "../chain/IPeers.sol";
import {IRegistry, Validator, ValidatorState} from "../chain/IRegistry.sol";

/// What a chain calls on the registry of release 0.1, which keeps the stake from before the upgrade; and `carryOver`,
/// with which the registry that the upgrade gives it takes over that one's sets and members.
interface IFirstRegistry {
    function active() external view returns (uint256 count, uint256 weight);
    function carryOver() external;
    function founder() external view returns (address);
    function validatorOf(address validator) external view returns (Validator memory);
    function validatorsMax() external view returns (uint256);
}

/// @title What serves only chains that release 0.1 has started
/// @notice Part of EraLib and ChainExtension. On any other chain `previousRegistry` is zero, and none of it has an effect.
library Migration {
    function migrate(State storage s, IChainBridge bridge, IRegistry registry, uint64 inboxRate) internal {
        if (s.chainId == 0 || s.inboxRate != 0) revert IChain.Unauthorized();
        // Release 0.1 ran version 1 only.
        Setup memory setup = Setup(1, inboxRate);
        s.previousRegistry = address(s.registry);
        s.configure(registry, setup);
        if (s.counts.proven != 0) s.provenEpoch = s.epochAfter(s.proven.lastBlock - 1);
        // Release 0.1 has no time of last progress before its first proof.
        if (s.proven.waiting == 0) s.proven.waiting = s.clock();
        (s.overdueFrom, s.firstCredit) = (uint64(block.timestamp), s.ranges);
        IFirstRegistry(address(registry)).carryOver();
        // Mints and request fees were kept together, so all of it backs the chain.
        if (address(this).balance != 0) bridge.creditMigrated{value: address(this).balance}(s.chainId);
        emit IChain.Configured(setup);
    }

    /// @notice Whether the old registry is calling. eth_call's default sender is zero, like a new chain's old registry.
    function isOldRegistry(State storage s) internal view returns (bool) {
        return msg.sender != address(0) && msg.sender == s.previousRegistry;
    }

    /// @notice The old registry knows one domain. The new one names the era when it forwards evidence there.
    /// @return 0 for any other call
    function evidenceDomain(State storage s) internal view returns (bytes32) {
        return isOldRegistry(s) ? s.registry.evidenceDomain() : bytes32(0);
    }

    /// Without epochs the old registry lets its founder register again, and in a full registry that displaces
    /// members. So the founder gets no answer while it is full. A founder with code may act in anybody's transaction.
    /// @param releasing within `releaseCarried`, its validator; else 0
    function refuseDisplacement(State storage s, address releasing) internal view {
        IFirstRegistry previous = IFirstRegistry(s.previousRegistry);
        // `withdraw` ends this state before it pays, and so before anybody else's code runs.
        if (releasing != address(0) && previous.validatorOf(releasing).state == ValidatorState.Leaving) return;
        address founder = previous.founder();
        if (tx.origin != founder && founder.code.length == 0) return;
        (uint256 count,) = previous.active();
        if (count == previous.validatorsMax()) revert IChain.Unauthorized();
    }
}
