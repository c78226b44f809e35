// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {L2Token} from "../../../settlement/contracts/bridge/L2Token.sol";
import {TestToken} from "../../../settlement/contracts/bridge/TestToken.sol";
import {createdBy} from "../../../settlement/contracts/bridge/Transfer.sol";
import {Admission, ChainFactory, FactoryDelays, Start} from "../../../settlement/contracts/chain/ChainFactory.sol";
import {IChain, Limits} from "../../../settlement/contracts/chain/IChain.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, Wallet, create, createFrom} from "../l1/Cheats.sol";
import {BridgeWorld} from "./BridgeWorld.sol";

/// Three chains behind one bridge: A is the deployment's first, B and C come from the factory. Their roots go straight
/// into the message hub, as with a verifier that accepts everything.
///
/// All L2 bridges share one EVM, so only A's has its true address. Each message is therefore in its batch three times,
/// once in the name of each of them: L1 and A take the first, B the second and C the third.
abstract contract ChainsWorld is BridgeWorld {
    uint256 internal constant A = 0;
    uint256 internal constant B = 1;
    uint256 internal constant C = 2;
    uint256 internal constant L1 = 31337;
    uint64 internal constant SOON = uint64(START + 100 * DAY);

    ChainFactory internal factory;
    TestToken internal token;
    uint64[3] internal ids = [CHAIN_ID, 7001, 7002];
    L2Bridge[3] internal l2;

    /// Final messages by their number, in the name of each L2 bridge.
    Message[] private _final;
    bytes[][3] private _open;
    uint64 private _batch = 1000;

    event log_named_uint(string key, uint256 value);

    /// Reports the gas of the last call, for tests/settlement/l1/gas.txt.
    function _spent(string memory what, uint256 budget) internal returns (uint256 gas) {
        gas = CHEATS.lastCallGas().gasTotalUsed;
        emit log_named_uint(what, gas);
        require(gas <= budget, string.concat(what, " is too dear"));
    }

    // ---- the factory

    function _buildFactory() internal {
        FactoryDelays memory d = FactoryDelays(12 hours, 1 days, 3 days, 21 days, 3 days, 21 days, 12 hours);
        bytes memory arguments =
            abi.encode(_chainCode(GOVERNOR), registry, GOVERNOR, messages, bridge, rewards, d, factory, 21 days);
        factory = ChainFactory(_code(release == 3 ? "ChainFactory2" : "ChainFactory", arguments));
        CHEATS.prank(GOVERNOR);
        messages.transferOwnership(address(factory));
    }

    function _admission() internal pure returns (Admission memory) {
        return Admission(address(0), false, 128, 1 ether);
    }

    /// With one validator, sealed.
    function _createChain(uint64 id) internal returns (IChain) {
        (address created, address at_) = factory.create(id, _admission());
        _seal(Registry(payable(at_)));
        return IChain(created);
    }

    function _seal(Registry clone) internal {
        Wallet memory w = _wallet(0);
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, clone.registration(address(this)));
        CHEATS.deal(address(this), address(this).balance + 1 ether);
        clone.register{value: 1 ether}(address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0));
        address[] memory members = new address[](1);
        members[0] = w.addr;
        clone.seal(members);
    }

    function _start() internal view returns (Start memory s) {
        (s.timestampMs, s.genesisHash, s.epochLength, s.baseFee) = (START * 1000, keccak256("block 0"), 600, 1000);
        (s.nativeTarget, s.dataTarget, s.inboxRate) = (80_000_000, 196_608, 32_000);
        s.limits = Limits(keccak256("config"), 30_000_000, 0, 7, 32, 16, 0, address(0xfee00000));
        s.state = factory.genesisState(s);
    }

    // ---- the three chains

    /// With L2 bridges, which do not know of one another.
    function _buildChains() internal {
        _buildFactory();
        _createL2Bridge();
        l2[A] = L2Bridge(bridge.l2Bridge());
        for (uint256 i = B; i <= C; ++i) {
            _createChain(ids[i]);
            factory.start(ids[i], _start(), new address[](0));
            _asUser(FEE);
            bridge.createL2Bridge{value: FEE}(ids[i]);
            address alias_ = address(uint160(0xa11a5000 + i));
            bytes memory arguments = abi.encode(alias_, createdBy(createdBy(alias_, 0x01), 0x01));
            bytes memory code = bytes.concat(CHEATS.getCode("L2Bridge.sol:L2Bridge"), arguments);
            CHEATS.prank(alias_);
            createFrom(code);
            code = CHEATS.getCode("L2Bridge.sol:L2BridgeProxy");
            CHEATS.prank(alias_);
            l2[i] = L2Bridge(createFrom(code));
        }
        token = _newToken();
    }

    /// The same, each announced to the others.
    function _connectChains() internal {
        _buildChains();
        for (uint256 i = A; i <= C; ++i) {
            bridge.introduce(_onL1(_forge(i, hex"05")));
        }
        for (uint256 i = 0; i < 9; ++i) {
            if (i / 3 != i % 3) _announce(i / 3, i % 3);
        }
    }

    function _announce(uint256 on, uint256 destination) internal {
        _asUser(FEE);
        bridge.announce{value: FEE}(ids[on], ids[destination]);
        _run(on, _requested());
    }

    /// Run a request of the bridge on a chain, within three quarters of its gas.
    function _run(uint256 on, Entry memory e) internal {
        require(e.to == bridge.l2Bridge() && e.sender == l2[A].counterpart(), "not the bridge's request");
        require(e.kind == 3 || uint256(bytes32(e.data)) == e.value, "the call does not take the mint");
        bytes memory call = e.kind == 2 ? _behindPrefix(e.data) : e.data;
        address alias_ = l2[on].counterpart();
        CHEATS.deal(alias_, e.value);
        CHEATS.prank(alias_);
        (bool done,) = address(l2[on]).call{value: e.value, gas: e.gasLimit * 3 / 4}(call);
        require(done, "the request failed");
    }

    /// Give USER ether or tokens on a chain. Its ether on all layers is one balance here.
    function _fund(uint256 on, address asset, uint256 amount) internal {
        IChain target = IChain(messages.chains(ids[on]));
        _asUser(FEE + amount);
        if (asset != ETHER) {
            bridge.depositToken{value: FEE}(ids[on], asset, USER, amount);
            return _run(on, _requested());
        }
        target.submit{value: FEE + amount}(0, USER, amount, 21000, "");
        CHEATS.deal(USER, USER.balance + amount);
    }

    function _holds(uint256 on, address asset, address who) internal view returns (uint256) {
        if (asset == ETHER) return who.balance;
        address twin = l2[on].l2Token(asset);
        return twin.code.length == 0 ? 0 : L2Token(twin).balanceOf(who);
    }

    // ---- messages

    /// A call on a chain. A message that it sends goes into the chain's open batch.
    function _try(uint256 on, address from, address to, uint256 value, bytes memory call)
        internal
        returns (bool done, bytes memory reason)
    {
        uint256 count = MESSENGER.count();
        CHEATS.chainId(ids[on]);
        CHEATS.prank(from);
        (done, reason) = to.call{value: value}(call);
        CHEATS.chainId(L1);
        if (MESSENGER.count() == count) return (done, reason);
        require(MESSENGER.sender() == address(l2[on]), "not the L2 bridge's message");
        _open[on].push(MESSENGER.payload());
    }

    function _do(uint256 on, address from, uint256 value, bytes memory call) internal {
        (bool done, bytes memory reason) = _try(on, from, address(l2[on]), value, call);
        if (done) return;
        assembly ("memory-safe") {
            revert(add(reason, 32), mload(reason))
        }
    }

    function _sendCall(uint256 to, address asset, address recipient, uint256 amount, bytes memory message)
        internal
        view
        returns (bytes memory)
    {
        return abi.encodeCall(L2Bridge.send, (ids[to], asset, recipient, amount, message, SOON));
    }

    /// By USER, for FRIEND.
    function _transfer(uint256 from, uint256 to, address asset, uint256 amount) internal {
        _do(from, USER, asset == ETHER ? amount : 0, _sendCall(to, asset, FRIEND, amount, ""));
    }

    /// Finalize a chain's open batch. Returns the number of its first message.
    function _close(uint256 on) internal returns (uint256 first) {
        first = _finalCount();
        if (_open[on].length == 0) return first;
        for (uint256 i = 0; i < 3 * _open[on].length; ++i) {
            _send(address(l2[i % 3]), _open[on][i / 3]);
        }
        delete _open[on];
        (Message[] memory sent, bytes32 root) = _tree(ids[on], ++_batch);
        for (uint256 i = 0; i < sent.length; ++i) {
            _final.push(sent[i]);
        }
        address speaker = messages.chains(ids[on]);
        CHEATS.prank(speaker);
        messages.publish(ids[on], _batch, root);
    }

    /// Any payload as a final message of the chain's L2 bridge.
    function _forge(uint256 on, bytes memory payload) internal returns (uint256) {
        _open[on].push(payload);
        _close(on);
        return _finalCount() - 1;
    }

    /// For FRIEND.
    function _payload(uint256 to, address asset, uint256 amount, uint256 total) internal view returns (bytes memory) {
        return abi.encodePacked(hex"04", ids[to], asset, amount, total, USER, FRIEND, SOON);
    }

    function _finalCount() internal view returns (uint256) {
        return _final.length / 3;
    }

    function _onL1(uint256 number) internal view returns (Message memory) {
        return _on(A, number);
    }

    function _on(uint256 chain_, uint256 number) internal view returns (Message memory) {
        return _final[3 * number + chain_];
    }

    function _rootOf(uint256 number) internal view returns (uint64[] memory one) {
        one = new uint64[](1);
        one[0] = _final[3 * number].batch;
    }

    /// On L1; the destination has yet to run the request.
    function _request(uint256 number, uint64[] memory roots) internal returns (Entry memory) {
        Message memory m = _onL1(number);
        _asUser(FEE);
        bridge.relay{value: FEE}(m, roots);
        return _requested();
    }

    function _relay(uint256 to, uint256 number) internal {
        _run(to, _request(number, _rootOf(number)));
    }

    function _deliverCall(uint256 on, uint256 number) internal view returns (bytes memory) {
        return abi.encodeCall(L2Bridge.deliver, (_on(on, number)));
    }

    function _sendBackCall(uint256 on, uint256 number) internal view returns (bytes memory) {
        return abi.encodeCall(L2Bridge.sendBack, (_on(on, number)));
    }

    function _deliver(uint256 on, uint256 number) internal {
        _do(on, address(this), 0, _deliverCall(on, number));
    }
}
