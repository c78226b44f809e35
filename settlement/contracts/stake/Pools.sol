// SPDX-License-Identifier: Apache-2.0
// solc: 2000 runs
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IChain} from "../chain/IChain.sol";
import {MessageHub} from "../chain/MessageHub.sol";
import {Pool, Registration} from "./Pool.sol";

/// @title Creates pools, and tells them from look-alikes
/// @notice Rewards creates this contract, so that clients find it from a chain's address.
contract Pools {
    address public immutable rewards = msg.sender;
    MessageHub public immutable messageHub;
    /// Each pool is a clone of it.
    Pool public immutable poolCode = new Pool();

    /// @notice The chain of a pool that was created here; else 0.
    mapping(address pool => uint64 chainId) public chainOf;
    mapping(uint64 chainId => address[]) private _pools;

    event PoolCreated(uint64 indexed chainId, address indexed validator, address indexed operator, address pool);

    /// The chain is unknown, or another contract pays its rewards.
    error OtherRewards();

    constructor(MessageHub messageHub_) {
        messageHub = messageHub_;
    }

    /// @notice Open a pool that the caller operates, and register its key with the value sent as the caller's stake.
    /// @param commission in hundredths of a percent
    /// @param key        has signed for `addressOf(chainId, msg.sender, validator)` as its owner
    function create(uint64 chainId, uint16 commission, Registration calldata key) external payable returns (Pool pool) {
        address validator = address(uint160(uint256(keccak256(abi.encode(key.x, key.y)))));
        pool = Pool(payable(Clones.cloneDeterministic(address(poolCode), _salt(chainId, msg.sender, validator))));
        chainOf[address(pool)] = chainId;
        _pools[chainId].push(address(pool));
        emit PoolCreated(chainId, validator, msg.sender, address(pool));
        pool.initialize{value: msg.value}(_chain(chainId), msg.sender, validator, commission, key);
    }

    /// @notice Where the pool of an operator and a key is, or will be, in the chain's present registry.
    function addressOf(uint64 chainId, address operator, address validator) external view returns (address) {
        return Clones.predictDeterministicAddress(address(poolCode), _salt(chainId, operator, validator));
    }

    /// @notice All that were created here, the ended ones too.
    function poolsOf(uint64 chainId) external view returns (address[] memory) {
        return _pools[chainId];
    }

    function _salt(uint64 chainId, address operator, address validator) private view returns (bytes32) {
        return keccak256(abi.encode(_chain(chainId).registry(), operator, validator));
    }

    function _chain(uint64 chainId) private view returns (IChain chain) {
        chain = IChain(messageHub.chains(chainId));
        if (address(chain) == address(0) || chain.rewards() != rewards) revert OtherRewards();
    }
}
