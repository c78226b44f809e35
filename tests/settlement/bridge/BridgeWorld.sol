// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {TestToken} from "../../../settlement/contracts/bridge/TestToken.sol";
import {Council} from "../../../settlement/contracts/chain/Council.sol";
import {Batch} from "../../../settlement/contracts/chain/IChain.sol";
import {CHEATS, Log, create, createFrom} from "../l1/Cheats.sol";
import {System} from "../l1/System.sol";
import {Messenger, createMock} from "./Mocks.sol";

/// The system with an L2 in the same EVM: the L2 bridge and its tokens are the real ones, created and called by the
/// entries that L1 emitted. The system contracts' messages are made here.
abstract contract BridgeWorld is System {
    address internal constant ETHER = address(0);
    address internal constant SYSTEM_BRIDGE = address(0x8001);
    Messenger internal constant MESSENGER = Messenger(address(0x8002));
    address internal constant FRIEND = address(0xb0b);
    uint256 internal constant FEE = 0.001 ether; // more than any entry's here

    /// Of the open batch, without batch, index and path.
    Message[] private _outbox;

    // ---- L1

    function _newToken() internal returns (TestToken token) {
        address[] memory holders = new address[](1);
        holders[0] = USER;
        token = TestToken(create("TestToken", abi.encode(holders)));
        CHEATS.prank(USER);
        token.approve(address(bridge), type(uint256).max);
    }

    /// USER makes the next call, with enough ether for `value`.
    function _asUser(uint256 value) internal {
        CHEATS.deal(USER, USER.balance + value);
        CHEATS.recordLogs();
        CHEATS.prank(USER, USER);
    }

    /// The entry that was requested since recordLogs.
    function _requested() internal returns (Entry memory) {
        return _entryIn(CHEATS.getRecordedLogs(), 0);
    }

    function _entryIn(Log[] memory logs, uint256 nth) internal pure returns (Entry memory e) {
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].topics[0] != keccak256("Requested(uint64,address,uint8,address,uint256,uint64,uint64,bytes)")) {
                continue;
            }
            if (nth != 0) {
                --nth;
                continue;
            }
            (e.index, e.sender) = (uint64(uint256(logs[i].topics[1])), address(uint160(uint256(logs[i].topics[2]))));
            (e.kind, e.to, e.value, e.gasLimit, e.l1Block, e.data) =
                abi.decode(logs[i].data, (uint8, address, uint256, uint64, uint64, bytes));
            return e;
        }
        revert("nothing was requested");
    }

    function _depositToken(address token, uint256 amount) internal returns (Entry memory) {
        _asUser(FEE);
        bridge.depositToken{value: FEE}(CHAIN_ID, token, USER, amount);
        return _requested();
    }

    // ---- L2

    function _createL2Bridge() internal {
        CHEATS.etch(address(MESSENGER), createMock("Messenger").code);
        _asUser(FEE);
        bridge.createL2Bridge{value: FEE}(CHAIN_ID);
        Log[] memory logs = CHEATS.getRecordedLogs();
        _createBy(_entryIn(logs, 0));
        require(_createBy(_entryIn(logs, 1)) == bridge.l2Bridge(), "the L2 bridge is elsewhere");
    }

    /// A quarter of the limit is left for intrinsic gas and for later prices.
    function _createBy(Entry memory e) private returns (address created) {
        require(e.kind == 2 && bytes32(e.data) == 0 && e.data[32] == 0x01, "not a creation without value");
        bytes memory code = _behindPrefix(e.data);
        uint256 gas = gasleft();
        CHEATS.prank(e.sender);
        created = createFrom(code);
        require(gas - gasleft() < e.gasLimit * 3 / 4, "a creation needs more gas");
    }

    /// The calldata or creation code in an entry of kind 2.
    function _behindPrefix(bytes memory data) internal pure returns (bytes memory rest) {
        rest = new bytes(data.length - 33);
        assembly ("memory-safe") {
            mcopy(add(rest, 32), add(data, 65), mload(rest))
        }
    }

    /// Run an entry of kind 3 with data by the executor's rules; false if it failed.
    function _execute(Entry memory e) internal returns (bool done) {
        if (e.to.code.length != 0) {
            CHEATS.prank(e.sender);
            (done,) = e.to.call{gas: e.gasLimit}(e.data);
        }
        if (!done) _fail(e);
    }

    function _fail(Entry memory e) internal {
        bytes32 type_ = keccak256(
            "QueueOp(uint64 chainId,uint64 index,uint8 kind,address sender,address to,"
            "uint256 value,uint64 gasLimit,bytes32 dataHash,uint64 l1Block)"
        );
        bytes32 hash = keccak256(
            abi.encode(
                type_, CHAIN_ID, e.index, e.kind, e.sender, e.to, e.value, e.gasLimit, keccak256(e.data), e.l1Block
            )
        );
        _send(SYSTEM_BRIDGE, abi.encodePacked(hex"02", hash));
    }

    function _withdrawEther(address to, uint256 amount) internal {
        _send(SYSTEM_BRIDGE, abi.encodePacked(hex"01", to, amount));
    }

    function _withdrawToken(address token, address to, uint256 amount) internal {
        L2Bridge l2Bridge = L2Bridge(bridge.l2Bridge());
        CHEATS.prank(USER);
        l2Bridge.withdraw(token, to, amount);
        _send(MESSENGER.sender(), MESSENGER.payload());
    }

    function _send(address sender, bytes memory payload) internal {
        Message storage m = _outbox.push();
        (m.sender, m.payload) = (sender, payload);
    }

    // ---- batches

    /// Take the messages sent so far as those of a batch, and give them their proofs.
    function _tree(uint64 chainId, uint64 batch) internal returns (Message[] memory sent, bytes32 root) {
        sent = _outbox;
        delete _outbox;
        bytes32[] memory level = new bytes32[](sent.length + 2);
        for (uint64 i = 0; i < sent.length; ++i) {
            (sent[i].chainId, sent[i].batch, sent[i].index) = (chainId, batch, i);
            bytes32 leaf = keccak256(abi.encode(chainId, batch, i, sent[i].sender, keccak256(sent[i].payload)));
            level[i] = keccak256(abi.encode(leaf));
        }
        (uint256 count, bytes32 empty) = (sent.length, 0);
        for (uint256 d = 0; d < 16; ++d) {
            level[count] = empty;
            for (uint256 i = 0; i < sent.length; ++i) {
                sent[i].path[d] = level[i >> d ^ 1];
            }
            count = (count + 1) / 2;
            for (uint256 i = 0; i < count; ++i) {
                level[i] = keccak256(abi.encode(level[2 * i], level[2 * i + 1]));
            }
            empty = keccak256(abi.encode(empty, empty));
        }
        root = count == 0 ? empty : level[0];
    }

    /// The next batch, with all requests and the messages sent so far.
    function _closeBatch() internal returns (Batch memory b, Message[] memory sent) {
        b = _taking(_requests());
        (sent, b.messages) = _tree(CHAIN_ID, b.number);
    }

    /// The same, finalized.
    function _finalMessages() internal returns (Message[] memory sent) {
        Batch memory b;
        (b, sent) = _closeBatch();
        _settle(b);
    }

    function _councilFreeze() internal {
        uint64 expiry = uint64(time + 60);
        council.freezeShort(
            expiry, 0xf, _councilSign(4, council.digest(Council.Kind.FreezeShort, address(0), 0, expiry))
        );
    }

    /// A second chain, for which the test speaks.
    function _otherChain(uint64 chainId, uint256 deposits) internal {
        CHEATS.prank(GOVERNOR);
        messages.enroll(chainId, address(this));
        CHEATS.prank(GOVERNOR);
        bridge.declare(chainId, 0, address(0));
        CHEATS.deal(address(this), address(this).balance + deposits);
        bridge.credit{value: deposits}(chainId);
    }

    function _otherMessages(uint64 chainId, uint64 batch) internal returns (Message[] memory sent) {
        bytes32 root;
        (sent, root) = _tree(chainId, batch);
        messages.publish(chainId, batch, root);
    }
}
