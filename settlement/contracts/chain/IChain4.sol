// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Genesis, Limits} from "./IChain.sol";
import {IChain2, Setup} from "./IChain2.sol";
import {IChain3} from "./IChain3.sol";
import {IRegistry} from "./IRegistry.sol";

/// @title Everything that a chain's address answers
/// @notice Chain and ChainExtension each implement a part; tests/settlement/test_contracts.py holds them to this.
interface IChain4 is IChain2, IChain3 {
    event CapacitySet(uint64 capacity, uint64 inboxRate);
    /// Follows `Fault`: the entries of the verifier hub that accepted its two proofs.
    event FaultEntries(uint64 a, uint64 b);

    /// A quarter of the capacity must buy the least inbox rate.
    error CapacityTooLow(uint256 least);
    /// The chain was not started with these limits.
    error OtherLimits();

    // ---- set-up

    /// @notice For the proxy: who may start the chain, once.
    function initialize(address starter) external;

    /// @notice Begin. Nodes compare what `Started` says with their genesis file.
    function start(Genesis calldata genesis, IRegistry registry) external;

    /// @notice `startWith`, with a declared capacity. The inbox rate is that of `setup`.
    function startWithCapacity(Genesis calldata genesis, IRegistry registry, Setup calldata setup, uint64 capacity)
        external;

    // ---- capacity

    /// @notice For the governor: declare the capacity, and set the inbox rate to the gas that a quarter of it buys,
    /// within the bounds of ChainFactory. The surcharge of the moment stays.
    /// @param limits as in `Started`, for their `nativePerGas`: the chain keeps only their hash
    function setCapacity(uint64 capacity, Limits calldata limits) external;

    /// @notice Native units a second that the chain's provers sustain; 0 if that is not declared.
    function provingCapacity() external view returns (uint64);

    // ---- faults and stake

    /// @notice For the governor: end a fault freeze, and any round that was open before it.
    function resume() external;

    /// @notice `withdraw` of the previous registry, also while its founder keeps it full. Anybody may call it.
    function releaseCarried(address validator) external;

    // ---- constants of the deployment

    /// @notice A timelock: may take back what is not final, close an era and let a frozen chain go on.
    function governor() external view returns (address);

    function verifierHub() external view returns (address);

    function messageHub() external view returns (address);

    /// @notice The ChainExtension that Chain's constructor created.
    function extension() external view returns (address);
}
