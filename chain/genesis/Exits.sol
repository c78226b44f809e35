// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

// The predeploys that give other rollups' withdrawals and fees a meaning (docs/use/other-rollups.md). A genesis file
// is written without a compiler, so exit_code.h holds their runtime code; tests/testnet/bridge.py compares the two.

/// The system contract at 0x8001 (executor/system.h).
interface ISystemBridge {
    function withdraw(address to) external payable;
}

/// @notice Each call passes all its ether on to the system bridge, or reverts. A claim on L1 is a plain payment by the
/// bridge with all the claimant's gas: it carries no calldata and no sender, and needs no gas limit.
abstract contract Exit {
    function _withdraw(address to) internal virtual {
        require(to != address(0), "the recipient on L1 is zero");
        ISystemBridge(address(0x8001)).withdraw{value: msg.value}(to);
    }

    function _withdraw(address to, bytes calldata data) internal {
        require(data.length == 0, "withdrawals cannot call L1");
        _withdraw(to);
    }

    /// Only a key owns the same address on L1. A request from L1, which has no gas price, may come from a contract's
    /// alias although it is the origin.
    function _withdrawToCaller() internal {
        bool signed = msg.sender == tx.origin && tx.gasprice >= block.basefee;
        require(signed || bytes3(msg.sender.code) == 0xef0100, "name the recipient on L1");
        _withdraw(msg.sender);
    }
}

/// @notice Without OP's event, its clients say that a transaction has no withdrawal. With it they ask L1 for the
/// portal's `version`, whose error tells them how to claim.
abstract contract OpExit is Exit {
    uint256 private _nonce;

    event MessagePassed(
        uint256 indexed nonce,
        address indexed sender,
        address indexed target,
        uint256 value,
        uint256 gasLimit,
        bytes data,
        bytes32 withdrawalHash
    );

    function _withdraw(address to) internal override {
        super._withdraw(to);
        uint256 nonce = uint256(uint160(address(this))) << 64 | _nonce++; // unique among the predeploys
        bytes32 hash = keccak256(abi.encode(nonce, msg.sender, to, msg.value, 0, ""));
        emit MessagePassed(nonce, msg.sender, to, msg.value, 0, "", hash);
    }
}

/// The OP Stack's L2ToL1MessagePasser.
contract MessagePasser is OpExit {
    receive() external payable {
        _withdrawToCaller();
    }

    function initiateWithdrawal(address target, uint256, bytes calldata data) external payable {
        _withdraw(target, data);
    }
}

/// The OP Stack's L2StandardBridge. Its last two arguments are a gas limit and a note for its events.
contract StandardBridge is OpExit {
    address private constant ETHER = 0xDeadDeAddeAddEAddeadDEaDDEAdDeaDDeAD0000;

    modifier onlyEther(address token, uint256 amount) {
        require(token == ETHER, "only ether can be withdrawn here");
        require(amount == msg.value, "the amount is not the value");
        _;
    }

    receive() external payable {
        _withdrawToCaller();
    }

    fallback() external payable {
        revert("only ether can be withdrawn here");
    }

    function bridgeETH(uint32, bytes calldata) external payable {
        _withdrawToCaller();
    }

    function bridgeETHTo(address to, uint32, bytes calldata) external payable {
        _withdraw(to);
    }

    function withdraw(address token, uint256 amount, uint32, bytes calldata) external payable onlyEther(token, amount) {
        _withdrawToCaller();
    }

    function withdrawTo(address token, address to, uint256 amount, uint32, bytes calldata)
        external
        payable
        onlyEther(token, amount)
    {
        _withdraw(to);
    }
}

/// Arbitrum's ArbSys, whose callers get a number that is unique to their message.
contract ArbSys is Exit {
    uint256 private _count;

    function withdrawEth(address to) external payable returns (uint256) {
        _withdraw(to);
        return _count++;
    }

    function sendTxToL1(address to, bytes calldata data) external payable returns (uint256) {
        _withdraw(to, data);
        return _count++;
    }
}

/// ZKsync's L2BaseToken.
contract BaseToken is Exit {
    function withdraw(address to) external payable {
        _withdraw(to);
    }
}

/// The OP Stack's GasPriceOracle, whose answers clients add to gas times its price. Here gas pays for L1's data too.
contract GasPriceOracle {
    fallback() external {
        revert("gas covers L1: see @tandem/viem");
    }

    function getL1Fee(bytes calldata) external pure returns (uint256) {
        return 0;
    }

    function getL1FeeUpperBound(uint256) external pure returns (uint256) {
        return 0;
    }

    function getL1GasUsed(bytes calldata) external pure returns (uint256) {
        return 0;
    }

    function getOperatorFee(uint256) external pure returns (uint256) {
        return 0;
    }
}
