// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {CHEATS, createFrom} from "../l1/Cheats.sol";

function createMock(string memory name) returns (address) {
    return createFrom(CHEATS.getCode(string.concat("Mocks.sol:", name)));
}

/// A message to L1, for calls that send several.
event Sent(address sender, bytes payload);

/// Stands at 0x8001, and keeps the ether that the real one burns.
contract SystemBridge {
    function withdraw(address to) external payable {
        emit Sent(address(this), abi.encodePacked(hex"01", to, msg.value));
    }
}

/// Stands at 0x8002 and keeps the last message.
contract Messenger {
    address public sender;
    bytes public payload;
    uint256 public count;

    function sendToL1(bytes calldata payload_) external returns (bytes32) {
        (sender, payload) = (msg.sender, payload_);
        ++count;
        emit Sent(msg.sender, payload_);
        return keccak256(payload_);
    }
}

/// A contract that makes calls for the test, and can refuse ether or call back when it gets some.
contract Caller {
    bool public refuses;
    /// What the call back reverted with.
    bytes public answer;
    address private _target;
    bytes private _data;

    function refuse(bool refuses_) external {
        refuses = refuses_;
    }

    function callBack(address target, bytes calldata data) external {
        (_target, _data) = (target, data);
    }

    function run(address target, bytes calldata data) external payable {
        (bool done, bytes memory reason) = target.call{value: msg.value}(data);
        if (done) return;
        assembly ("memory-safe") {
            revert(add(reason, 32), mload(reason))
        }
    }

    function _callBack() internal {
        address target = _target;
        delete _target;
        if (target != address(0)) (, answer) = target.call(_data);
    }

    receive() external payable {
        require(!refuses);
        _callBack();
    }
}

/// Receives messages of the gateway, and keeps the last one. It can refuse them, and call back.
contract Inbound is Caller {
    bytes public sender;
    bytes public message;

    function receiveMessage(bytes32, bytes calldata sender_, bytes calldata message_)
        external
        payable
        returns (bytes4)
    {
        (sender, message) = (sender_, message_);
        _callBack();
        return refuses ? bytes4(0) : this.receiveMessage.selector;
    }
}

/// A token with the oddities of real ones. It needs no approvals, and calls back during transfers.
contract OddToken is Caller {
    enum Answer {
        True,
        False,
        Nothing,
        FalseAfterMoving,
        TrueWithoutMoving
    }

    mapping(address => uint256) public balanceOf;
    uint256 private _feePercent;
    int256 private _extra;
    Answer private _answer;
    mapping(address => bool) private _barred;
    mapping(bytes4 selector => bytes) private _metadata;

    function mint(address to, uint256 amount) external {
        balanceOf[to] += amount;
    }

    function behave(uint256 feePercent, Answer answer_) external {
        (_feePercent, _answer) = (feePercent, answer_);
    }

    /// What a sender loses beyond the amount.
    function chargeOnTop(int256 extra) external {
        _extra = extra;
    }

    /// The account can neither send nor receive.
    function bar(address account) external {
        _barred[account] = true;
    }

    /// What a function that this contract lacks returns; nothing makes it use up all gas.
    function describe(bytes4 selector, bytes calldata returned) external {
        _metadata[selector] = returned;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return transferFrom(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) public returns (bool) {
        require(!_barred[from] && !_barred[to]);
        if (_answer == Answer.False) return false;
        if (_answer == Answer.TrueWithoutMoving) return true;
        balanceOf[from] -= uint256(int256(amount) + _extra);
        balanceOf[to] += amount - amount * _feePercent / 100;
        _callBack();
        if (_answer != Answer.Nothing) return _answer == Answer.True;
        assembly ("memory-safe") {
            stop()
        }
    }

    fallback(bytes calldata) external returns (bytes memory returned) {
        returned = _metadata[msg.sig];
        assembly ("memory-safe") {
            if iszero(mload(returned)) { invalid() }
        }
    }
}
