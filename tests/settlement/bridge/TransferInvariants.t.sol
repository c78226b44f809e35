// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {CHEATS, createFrom} from "../l1/Cheats.sol";
import {ChainsWorld} from "./ChainsWorld.sol";
import {OneSender} from "../l1/Campaign.sol";

/// Users of the honest chains A and B, a broken chain C, and relayers that repeat, omit and reorder. What moved and
/// what arrived is measured in balances, not read from the contracts' totals.
contract Crossings is ChainsWorld {
    enum Outcome {
        Moved,
        Delivered,
        Returned,
        Refused,
        LieDelivered,
        LieStopped
    }

    struct Crossing {
        uint256 number; // of its message
        uint256 from;
        uint256 to;
        address asset;
        uint256 amount;
        address recipient;
        uint256 spent; // how often it was delivered or returned
    }

    uint256 private constant FUNDS = 1000;

    /// A bit for each Outcome that has happened.
    uint256 public reached;
    Crossing[] private _crossings;
    mapping(uint256 from => mapping(uint256 to => mapping(address asset => uint256))) private _moved;
    mapping(uint256 from => mapping(uint256 to => mapping(address asset => uint256))) private _arrived;
    /// What users own on a chain.
    mapping(uint256 on => mapping(address asset => uint256)) private _supply;

    constructor() {
        _deployNew();
        _connectChains();
        for (uint256 i = 0; i < 6; ++i) {
            _fund(i / 2, _asset(i), FUNDS);
            _supply[i / 2][_asset(i)] = FUNDS;
        }
    }

    function _asset(uint256 choice) private view returns (address) {
        return choice % 2 == 0 ? ETHER : address(token);
    }

    function _reach(Outcome outcome) private {
        reached |= 1 << uint256(outcome);
    }

    function send(uint256 choice, uint256 size) external {
        (uint256 from, address asset, uint256 amount) = (choice % 2, _asset(choice >> 8), size % 3 + 1);
        uint256 to = (from + 1 + (choice >> 16) % 2) % 3;
        bytes memory call = abi.encodeCall(L2Bridge.send, (ids[to], asset, FRIEND, amount, "", uint64(time + DAY)));
        _do(from, USER, asset == ETHER ? amount : 0, call);
        _supply[from][asset] -= amount;
        _crossings.push(Crossing(_close(from), from, to, asset, amount, FRIEND, 0));
        if (choice >> 24 & 1 == 0) _relayOne(_crossings[_crossings.length - 1], true);
    }

    /// Any amount with any total, up to one and a half times what C was given.
    function lie(uint256 choice, uint256 size) external {
        (uint256 to, address asset, uint256 amount) = (choice % 2, _asset(choice >> 8), size % 1500 + 1);
        uint256 number = _forge(C, _payload(to, asset, amount, (size >> 32) % 1500 + 1));
        _crossings.push(Crossing(number, C, to, asset, amount, FRIEND, 0));
        _relayOne(_crossings[_crossings.length - 1], true);
    }

    function relay(uint256 choice, uint256 roots) external {
        if (_crossings.length != 0) _relayOne(_crossings[choice % _crossings.length], roots % 4 != 0);
    }

    function _relayOne(Crossing storage x, bool withRoot) private {
        _wait(100); // the inbox drains
        uint256 before = bridge.balance(ids[x.from], x.asset);
        (Message memory m, uint64[] memory roots) = (_onL1(x.number), withRoot ? _rootOf(x.number) : new uint64[](0));
        _asUser(FEE);
        try bridge.relay{value: FEE}(m, roots) {
            Entry memory e = _requested();
            uint256 moved = before - bridge.balance(ids[x.from], x.asset);
            _moved[x.from][x.to][x.asset] += moved;
            if (moved != 0) _reach(Outcome.Moved);
            _run(x.to, e);
        } catch (bytes memory reason) {
            require(x.from == C && bytes4(reason) == IBridge.InsufficientBacking.selector, "an honest relay failed");
            _reach(Outcome.LieStopped);
        }
    }

    function deliver(uint256 choice, uint256) external {
        if (_crossings.length == 0) return;
        Crossing storage x = _crossings[choice % _crossings.length];
        uint256 before = _holds(x.to, x.asset, x.recipient);
        (bool done,) = _try(x.to, address(this), address(l2[x.to]), 0, _deliverCall(x.to, x.number));
        _reach(!done ? Outcome.Refused : x.from == C ? Outcome.LieDelivered : Outcome.Delivered);
        uint256 got = _holds(x.to, x.asset, x.recipient) - before;
        x.spent += done ? 1 : 0;
        _arrived[x.from][x.to][x.asset] += got;
        _supply[x.to][x.asset] += got;
    }

    function sendBack(uint256 choice, uint256 late) external {
        if (_crossings.length == 0) return;
        if (late % 2 == 0) _wait(DAY + 1);
        Crossing storage x = _crossings[choice % _crossings.length];
        (bool done,) = _try(x.to, address(this), address(l2[x.to]), 0, _sendBackCall(x.to, x.number));
        if (!done) return;
        _reach(Outcome.Returned);
        ++x.spent;
        _arrived[x.from][x.to][x.asset] += x.amount;
        _crossings.push(Crossing(_close(x.to), x.to, x.from, x.asset, x.amount, USER, 0));
    }

    function check() external view {
        for (uint256 a = 0; a < 2; ++a) {
            address asset = _asset(a);
            uint256 sum;
            for (uint256 on = A; on <= C; ++on) {
                uint256 backing = bridge.balance(ids[on], asset);
                sum += backing;
                require(on == C || backing >= _supply[on][asset], "an honest chain lost backing");
                for (uint256 from = A; from <= C; ++from) {
                    require(_arrived[from][on][asset] <= _moved[from][on][asset], "more arrived than L1 moved");
                }
            }
            uint256 held = asset == ETHER ? address(bridge).balance : token.balanceOf(address(bridge));
            require(sum == 3 * FUNDS && held == sum, "a relay changed the sum");
        }
        for (uint256 i = 0; i < _crossings.length; ++i) {
            require(_crossings[i].spent <= 1, "spent twice");
        }
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract TransferInvariants is OneSender {
    Crossings private _crossings;

    function setUp() external {
        _crossings = Crossings(payable(createFrom(CHEATS.getCode("TransferInvariants.t.sol:Crossings"))));
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(_crossings);
    }

    /// A relay conserves the sum of the chains' balances. Deliveries from a chain never exceed what L1 moved from it.
    /// Each transfer is delivered or returned, once.
    function invariant_5_6_and_7_transfers() external view {
        _crossings.check();
    }

    /// Of the campaign's length, and chosen as the fuzzer chooses them.
    function test_short_random_runs_reach_every_outcome() external {
        Crossings c = _crossings;
        bytes4[5] memory steps =
            [c.send.selector, c.lie.selector, c.relay.selector, c.deliver.selector, c.sendBack.selector];
        uint256 reached;
        for (uint256 run = 0; run < 30; ++run) {
            uint256 start = CHEATS.snapshotState();
            for (uint256 i = 0; i < 12; ++i) {
                bytes32 r = keccak256(abi.encode(run, i));
                (bool done, bytes memory reason) =
                    address(c).call(abi.encodeWithSelector(steps[uint8(r[0]) % 5], r, keccak256(abi.encode(r))));
                require(done, string(reason));
            }
            c.check();
            reached |= c.reached();
            require(CHEATS.revertToState(start), "no snapshot");
        }
        require(reached == (2 << uint256(type(Crossings.Outcome).max)) - 1, CHEATS.toString(reached));
    }
}
