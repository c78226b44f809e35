// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";

/// A message from L2 with its proof, as in IBridge.sol.
struct Message {
    uint64 chainId;
    uint64 batch;
    uint64 index;
    address sender;
    bytes payload;
    bytes32[16] path;
}

/// What an escrow calls on the bridge.
interface IWithdrawals {
    function spent(uint64 chainId, uint64 batch, uint64 index) external view returns (bool);
    function withdrawTo(Message calldata message, address to) external;
}

/// @title The recipient on L1 of one order's withdrawal
/// @notice Each order has a clone of this. Anybody can claim a withdrawal, and only the recipient's address says which
/// order the money belongs to.
contract Escrow {
    address private immutable advance = msg.sender;
    IWithdrawals private immutable bridge;

    error WrongCaller();
    error PaymentRefused();
    /// The withdrawal is claimed, and the escrow is empty.
    error NothingToCollect();

    constructor(address bridge_) {
        bridge = IWithdrawals(bridge_);
    }

    receive() external payable {}

    /// @notice For Advance: give `to` the withdrawal if nobody has claimed it, or else up to `limit` of what lies here.
    /// @dev The bridge lets only a withdrawal's recipient redirect it, so `message` cannot be another order's. One call
    /// never does both, or a stranger's gift that is too small to be passed on would block the withdrawal.
    function release(Message calldata message, address token, address to, uint256 limit) external {
        if (msg.sender != advance) revert WrongCaller();
        if (!bridge.spent(message.chainId, message.batch, message.index)) return bridge.withdrawTo(message, to);
        uint256 held = _balance(token);
        uint256 amount = held < limit ? held : limit;
        if (amount == 0) revert NothingToCollect();
        _pay(token, to, amount, held);
    }

    /// As in the bridge, the balance decides, since some tokens answer false after a transfer.
    function _pay(address token, address to, uint256 amount, uint256 held) private {
        bool paid = token == address(0)
            ? LowLevelCall.callNoReturn(to, amount, "")
            : LowLevelCall.callNoReturn(token, abi.encodeCall(IERC20.transfer, (to, amount))) && _balance(token) < held;
        if (!paid) revert PaymentRefused();
    }

    function _balance(address token) private view returns (uint256) {
        return token == address(0) ? address(this).balance : IERC20(token).balanceOf(address(this));
    }
}
