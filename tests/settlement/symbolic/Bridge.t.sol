// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {BatchLib} from "../../../settlement/contracts/chain/BatchLib.sol";
import "./Checks.sol";

/// Any set of messages may be final.
contract HubStub is Stub {
    address public owner;
    mapping(uint64 chainId => address) public chains;
    mapping(uint64 chainId => mapping(uint64 batch => bytes32)) public roots;
    mapping(bytes32 message => bool) private _final;

    function contains(uint64 id, uint64 batch, uint64 index, address sender, bytes memory payload, bytes32[16] calldata)
        external
        view
        returns (bool)
    {
        return _final[keccak256(abi.encodePacked(id, batch, index, sender, payload))];
    }
}

contract CouncilStub is Stub {
    bool public frozen;
}

/// After a transfer the bridge holds any amount, and the answer is any word. That covers tokens that charge fees or
/// round, and those that lie about a transfer. Only `balanceOf` must be true, and change in transfers alone.
contract TokenStub is Stub {
    uint256 private _held;

    function balanceOf(address) external view returns (uint256) {
        return _held;
    }

    function transfer(address, uint256) public returns (uint256) {
        _held = any(256, "held");
        return any(256, "answer");
    }

    function transferFrom(address, address to, uint256 amount) external returns (uint256) {
        return transfer(to, amount);
    }
}

/// An inbox with any fee. It credits the mint, as InboxChecks proves of the real one.
contract InboxStub is Stub {
    uint256 private _fee;
    /// In the last request, if that was a relay.
    uint256 public total;

    function entryFee(uint8, uint64, uint256) external view returns (uint256) {
        return uint96(_fee);
    }

    function submit(uint8, address, uint256 mint, uint64, bytes calldata data) external payable returns (uint64) {
        unchecked {
            require(both(msg.value >= mint, msg.value - mint == uint96(_fee)));
        }
        if (mint != 0) IBridge(msg.sender).credit{value: mint}(CHAIN_ID);
        // Behind the entry's prefix, the selector of `finalizeRelay`, the source and the token.
        if (data.length >= 133) total = uint256(bytes32(data[101:133]));
        return 0;
    }
}

contract L2CodeStub {
    function implementation() external pure returns (bytes memory) {}

    function proxy() external pure returns (bytes memory) {}
}

/// Properties 16 and 17.
///
/// 16. The bridge holds at least the sum of the chains' balances: no call raises that sum by more than the holdings,
///     or lowers the holdings by more than the sum. Each check states both changes, and that no other balance moves.
/// 17. A balance falls only by its chain's final message or `releaseFees`: the checks cover all functions. A relay
///     conserves the sum. No message pays twice: a claim needs its bit clear and sets it, a relay moves only what
///     exceeds the stored total, and no call clears a bit or lowers a total.
///
/// The chains that act, the token and whoever receives ether have fixed names. The token has no metadata. Messages have
/// the length of their kind, and a relay brings one root.
contract BridgeChecks is Checks {
    /// What the bridge holds of a token, and one chain's balance of it.
    struct Books {
        uint256 held;
        uint256 balance;
    }

    uint64 private constant OTHER_CHAIN = 4243;
    address private constant SYSTEM_BRIDGE = address(0x8001);
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);

    IBridge private bridge;
    HubStub private hub;
    InboxStub private inbox;
    address private token;
    address private l2Bridge;

    // One balance, one spent message and one route, each of which stands for all.
    uint64 private anyChain;
    address private anyToken;
    uint64 private anyBatch;
    uint64 private anyIndex;
    uint64 private anyDestination;
    uint256 private anyBalance;
    uint256 private anyTotal;
    bool private anySpent;
    uint256 private etherHeld;
    uint256 private tokensHeld;

    function setUp() public {
        (hub, inbox, token) = (new HubStub(), new InboxStub(), address(new TokenStub()));
        address code = _create("Bridge", abi.encode(hub, new CouncilStub(), GOVERNOR, new L2CodeStub()));
        bridge = IBridge(_createProxy(code, abi.encodeWithSignature("initialize()")));
        l2Bridge = bridge.l2Bridge();
        _store(address(bridge), _slot("Bridge._rollups", CHAIN_ID), 0, 160, uint160(address(inbox)));
        CHEATS.deal(address(bridge), anyWei("held"));
        (etherHeld, tokensHeld) = (_held(ETHER), _held(token));

        (anyChain, anyToken) = (uint64(any(64, "chain")), address(uint160(any(160, "token"))));
        (anyBatch, anyIndex) = (uint64(any(64, "batch")), uint64(any(64, "index")));
        anyDestination = uint64(any(64, "destination"));
        anyBalance = bridge.balance(anyChain, anyToken);
        anyTotal = bridge.relayed(anyChain, anyDestination, anyToken);
        anySpent = bridge.spent(anyChain, anyBatch, anyIndex);
    }

    // ---- in

    function check_payIn() public proven {
        _deposits(OTHER_CHAIN, ETHER, abi.encodeCall(IBridge.payIn, (OTHER_CHAIN)));
    }

    function check_credit() public proven {
        _deposits(OTHER_CHAIN, ETHER, abi.encodeCall(IBridge.credit, (OTHER_CHAIN)));
    }

    function check_creditMigrated() public proven {
        _deposits(OTHER_CHAIN, ETHER, abi.encodeWithSignature("creditMigrated(uint64)", OTHER_CHAIN));
    }

    function check_depositToken(address to, uint256 amount) public proven {
        _deposits(CHAIN_ID, token, abi.encodeCall(IBridge.depositToken, (CHAIN_ID, token, to, amount)));
    }

    function _deposits(uint64 chainId, address asset, bytes memory call) private {
        Books memory was = _books(chainId, asset);
        _succeed(USER, address(bridge), anyWei("value"), call);
        Books memory now_ = _books(chainId, asset);
        unchecked {
            _expect(both(now_.held >= was.held, now_.balance >= was.balance));
            _expect(now_.balance - was.balance == now_.held - was.held);
        }
        _expectRestStays(chainId, chainId, asset);
    }

    // ---- out

    function check_releaseFees(uint256 amount) public proven {
        address rewards = bridge.rewards(CHAIN_ID);
        _pays(ETHER, amount, abi.encodeCall(IBridge.releaseFees, (CHAIN_ID, amount)));
        _expect(rewards == USER);
    }

    function check_withdraw_ether(bytes1 kind, uint256 amount) public proven {
        Message memory m = _message(CHAIN_ID, abi.encodePacked(kind, RECIPIENT, amount));
        _claims(m, ETHER, amount, abi.encodeCall(IBridge.withdraw, (m)));
        _expect(both(kind == 0x01, m.sender == SYSTEM_BRIDGE));
    }

    function check_withdraw_token(bytes1 kind, address recipient, uint256 amount) public proven {
        Message memory m = _message(CHAIN_ID, abi.encodePacked(kind, token, recipient, amount));
        _claims(m, token, amount, abi.encodeCall(IBridge.withdraw, (m)));
        _expect(both(kind == 0x03, m.sender == l2Bridge));
    }

    function check_withdrawTo_ether(bytes1 kind, address recipient, uint256 amount) public proven {
        Message memory m = _message(CHAIN_ID, abi.encodePacked(kind, recipient, amount));
        _claims(m, ETHER, amount, abi.encodeCall(IBridge.withdrawTo, (m, RECIPIENT)));
        _expect(both(recipient == USER, both(kind == 0x01, m.sender == SYSTEM_BRIDGE)));
    }

    function check_withdrawTo_token(bytes1 kind, address recipient, uint256 amount, address to) public proven {
        Message memory m = _message(CHAIN_ID, abi.encodePacked(kind, token, recipient, amount));
        _claims(m, token, amount, abi.encodeCall(IBridge.withdrawTo, (m, to)));
        _expect(both(recipient == USER, both(kind == 0x03, m.sender == l2Bridge)));
    }

    function check_claimFailed_ether() public proven {
        (Message memory m, Entry memory e) = _failure(RECIPIENT, "");
        _claims(m, ETHER, e.value, abi.encodeCall(IBridge.claimFailed, (m, e)));
        _expectReports(m, e);
    }

    function check_claimFailed_token(address depositor, uint256 amount) public proven {
        (Message memory m, Entry memory e) = _failedDeposit(depositor, amount);
        _claims(m, token, amount, abi.encodeCall(IBridge.claimFailed, (m, e)));
        _expectReports(m, e);
    }

    function check_claimFailedTo_ether() public proven {
        (Message memory m, Entry memory e) = _failure(USER, "");
        _claims(m, ETHER, e.value, abi.encodeCall(IBridge.claimFailedTo, (m, e, RECIPIENT)));
        _expectReports(m, e);
    }

    function check_claimFailedTo_token(address depositor, uint256 amount, address to) public proven {
        (Message memory m, Entry memory e) = _failedDeposit(depositor, amount);
        _claims(m, token, amount, abi.encodeCall(IBridge.claimFailedTo, (m, e, to)));
        _expectReports(m, e);
        _expect(depositor == USER);
    }

    function _claims(Message memory m, address asset, uint256 amount, bytes memory call) private {
        bool spent = bridge.spent(m.chainId, m.batch, m.index);
        _pays(asset, amount, call);
        _expect(both(_isFinal(m), !spent));
        _expect(bridge.spent(m.chainId, m.batch, m.index));
    }

    /// The chain's balance falls by the amount, or by what has left the bridge if that is more.
    function _pays(address asset, uint256 amount, bytes memory call) private {
        Books memory was = _books(CHAIN_ID, asset);
        _succeed(USER, address(bridge), 0, call);
        Books memory now_ = _books(CHAIN_ID, asset);
        unchecked {
            (uint256 debit, uint256 left) = (was.balance - now_.balance, was.held - now_.held);
            _expect(now_.balance <= was.balance);
            _expectIf(both(now_.held < was.held, left > amount), debit == left);
            _expectIf(either(now_.held >= was.held, left <= amount), debit == amount);
        }
        _expectRestStays(CHAIN_ID, CHAIN_ID, asset);
    }

    // ---- between chains

    function check_relay_ether() public proven {
        _relays(ETHER);
    }

    function check_relay_token() public proven {
        _relays(token);
    }

    function _relays(address asset) private {
        uint256 total = any(256, "total");
        bytes memory head = abi.encodePacked(hex"04", CHAIN_ID, asset, any(256, "amount"), total);
        Message memory m = _message(OTHER_CHAIN, bytes.concat(head, SYMBOLS.createBytes(48, "parties")));
        (Books memory source, Books memory destination) = (_books(OTHER_CHAIN, asset), _books(CHAIN_ID, asset));
        uint256 before = bridge.relayed(OTHER_CHAIN, CHAIN_ID, asset);
        _succeed(USER, address(bridge), anyWei("value"), abi.encodeCall(IBridge.relay, (m, new uint64[](1))));
        uint256 relayed = bridge.relayed(OTHER_CHAIN, CHAIN_ID, asset);
        _expect(both(_isFinal(m), m.sender == l2Bridge));
        _expectIf(total > before, relayed == total);
        _expectIf(total <= before, relayed == before);
        _expect(inbox.total() == relayed); // which L2BridgeChecks assumes
        unchecked {
            uint256 moved = relayed - before;
            _expect(both(moved <= source.balance, bridge.balance(OTHER_CHAIN, asset) == source.balance - moved));
            _expect(bridge.balance(CHAIN_ID, asset) == destination.balance + moved);
        }
        _expect(_held(asset) == source.held);
        _expectRestStays(OTHER_CHAIN, CHAIN_ID, asset);
    }

    // ---- calls that move nothing, though some take ether for a fee

    function check_declare(uint64 chainId, uint256 genesisEther, address rewards) public proven {
        _movesNothing(USER, abi.encodeCall(IBridge.declare, (chainId, genesisEther, rewards)));
    }

    function check_switchRewards() public proven {
        CHEATS.etch(RECIPIENT, hex"00");
        _movesNothing(GOVERNOR, abi.encodeWithSignature("switchRewards(uint64,address)", CHAIN_ID, RECIPIENT));
    }

    function check_createL2Bridge() public proven {
        _movesNothing(USER, abi.encodeCall(IBridge.createL2Bridge, (CHAIN_ID)));
    }

    function check_upgradeL2Bridge(address code, bytes32 codehash) public proven {
        _movesNothing(GOVERNOR, abi.encodeCall(IBridge.upgradeL2Bridge, (CHAIN_ID, code, codehash)));
    }

    function check_introduce(uint64 chainId, bytes1 kind) public proven {
        _movesNothing(USER, abi.encodeCall(IBridge.introduce, (_message(chainId, abi.encodePacked(kind)))));
    }

    function check_announce() public proven {
        _movesNothing(USER, abi.encodeCall(IBridge.announce, (CHAIN_ID, OTHER_CHAIN)));
    }

    function _movesNothing(address caller, bytes memory call) private {
        _succeed(caller, address(bridge), anyWei("value"), call);
        _expect(bridge.balance(anyChain, anyToken) == anyBalance);
        _expect(both(_held(ETHER) == etherHeld, _held(token) == tokensHeld));
        _expectRecordsStay();
    }

    // ---- what all have in common

    /// Only the holdings of `asset` and these chains' balances of it may have changed.
    function _expectRestStays(uint64 one, uint64 other, address asset) private {
        bool named = both(either(anyChain == one, anyChain == other), anyToken == asset);
        _expectIf(!named, bridge.balance(anyChain, anyToken) == anyBalance);
        _expect(asset == ETHER ? _held(token) == tokensHeld : _held(ETHER) == etherHeld);
        _expectRecordsStay();
    }

    function _expectRecordsStay() private {
        _expectIf(anySpent, bridge.spent(anyChain, anyBatch, anyIndex));
        _expect(bridge.relayed(anyChain, anyDestination, anyToken) >= anyTotal);
    }

    function _held(address asset) private view returns (uint256) {
        return asset == ETHER ? address(bridge).balance : TokenStub(asset).balanceOf(address(bridge));
    }

    function _books(uint64 chainId, address asset) private view returns (Books memory) {
        return Books(_held(asset), bridge.balance(chainId, asset));
    }

    /// From any sender, at any place of any batch. The bridge only passes the path on.
    function _message(uint64 chainId, bytes memory payload) private pure returns (Message memory m) {
        (m.chainId, m.batch, m.index) = (chainId, uint64(any(64, "batch")), uint64(any(64, "index")));
        (m.sender, m.payload) = (address(uint160(any(160, "sender"))), payload);
    }

    function _isFinal(Message memory m) private view returns (bool) {
        return hub.contains(m.chainId, m.batch, m.index, m.sender, m.payload, m.path);
    }

    /// Any entry of this sender, and any message of a failure's length.
    function _failure(address sender, bytes memory data) private pure returns (Message memory m, Entry memory e) {
        m = _message(CHAIN_ID, SYMBOLS.createBytes(33, "payload"));
        (e.index, e.kind, e.sender, e.data) = (uint64(any(64, "entry")), uint8(any(8, "kind")), sender, data);
        (e.to, e.value) = (address(uint160(any(160, "to"))), any(256, "mint"));
        (e.gasLimit, e.l1Block) = (uint64(any(64, "gas")), uint64(any(64, "block")));
    }

    function _failedDeposit(address depositor, uint256 amount) private view returns (Message memory, Entry memory) {
        bytes memory call = abi.encodeWithSelector(bytes4(uint32(any(32, "selector"))), token, depositor, 0, amount);
        return _failure(address(uint160(address(bridge)) + ALIAS), call);
    }

    function _expectReports(Message memory m, Entry memory e) private {
        bytes32 hash = BatchLib.entry(
            CHAIN_ID, e.index, e.kind, e.sender, e.to, e.value, e.gasLimit, keccak256(e.data), e.l1Block
        );
        _expect(both(m.sender == SYSTEM_BRIDGE, keccak256(m.payload) == keccak256(abi.encodePacked(hex"02", hash))));
    }
}
