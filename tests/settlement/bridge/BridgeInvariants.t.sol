// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Entry, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {CHEATS, createFrom} from "../l1/Cheats.sol";
import {BridgeWorld} from "./BridgeWorld.sol";
import {Caller, OddToken, createMock} from "./Mocks.sol";
import {OneSender} from "../l1/Campaign.sol";

/// What must be tried for the invariants to mean something.
enum Outcome {
    EtherWithdrawn,
    TokenWithdrawn,
    OddTokenWithdrawn,
    EtherRefunded,
    TokenRefunded,
    OddTokenRefunded,
    ReplayRefused,
    RefundAfterMintRefused,
    FrozenClaimRefused,
    LiePaid,
    LieRefused,
    LaterMessagePaid
}

/// Users of an honest chain deposit, withdraw, claim and replay, while a second chain finalizes whatever it likes.
/// The assets are ether, a plain token, and a token that keeps a tenth of each transfer.
contract Traffic is BridgeWorld {
    uint64 private constant LIAR = 77;
    uint256 private constant ASSETS = 3;

    struct Deposit {
        Entry entry;
        uint256 asset;
        uint256 amount;
        bool minted;
        uint256 refunds;
    }

    /// What a message is worth, by the test's own books.
    struct Debt {
        uint256 asset;
        uint256 amount;
        uint256 deposit; // one more than the index of the deposit that it refunds; 0: a withdrawal
        uint256 payments;
    }

    address[ASSETS] private _assets;
    Caller private _depositor;
    Deposit[] private _deposits;
    uint256 private _consumed;
    /// Of all messages sent, and of those that are final.
    Debt[] private _debts;
    Message[] private _final;
    uint256 private _etherOnL2;
    uint64 private _lies;
    uint256 private _prepared; // final messages that every run begins with
    /// A bit for each Outcome.
    uint256 public reached;

    constructor() {
        _deployNew();
        _createL2Bridge();
        _otherChain(LIAR, 10 ether);
        CHEATS.etch(address(rewards), ""); // burnFees plays it
        OddToken odd = OddToken(payable(createMock("OddToken")));
        odd.mint(USER, 1_000_000 ether);
        odd.behave(10, OddToken.Answer.True);
        _assets = [ETHER, address(_newToken()), address(odd)];
        _depositor = Caller(payable(createMock("Caller")));
        // Runs are short, so each begins with a minted, a failed and a waiting deposit and a withdrawal of every asset.
        for (uint256 i = 0; i < 3 * ASSETS; ++i) {
            if (i == 2 * ASSETS) consume(7 << ASSETS);
            deposit(i, 3 ether + i);
        }
        for (uint256 a = 0; a < ASSETS; ++a) {
            withdraw(a, 1 ether);
        }
        settle();
        _prepared = _final.length;
    }

    function _reach(Outcome first, uint256 offset) private {
        reached |= 1 << (uint256(first) + offset);
    }

    function _held(uint256 asset) private view returns (uint256) {
        return asset == 0 ? address(bridge).balance : IERC20(_assets[asset]).balanceOf(address(bridge));
    }

    function _supply(uint256 asset) private view returns (uint256) {
        if (asset == 0) return _etherOnL2;
        address twin = bridge.l2Token(_assets[asset]);
        return twin.code.length == 0 ? 0 : IERC20(twin).totalSupply();
    }

    // ---- steps

    function deposit(uint256 asset, uint256 amount) public {
        (asset, amount) = (asset % ASSETS, 1 + amount % 5 ether);
        Deposit storage d = _deposits.push();
        if (asset == 0) {
            _asUser(amount + FEE);
            bytes memory call = abi.encodeCall(IChain.submit, (0, USER, amount, 21000, ""));
            _depositor.run{value: amount + FEE}(address(chain), call);
            d.entry = _requested();
        } else {
            d.entry = _depositToken(_assets[asset], amount);
        }
        (d.asset, d.amount) = (asset, asset == 2 ? amount - amount / 10 : amount);
    }

    /// L2 takes all waiting entries; those whose bit is set fail.
    function consume(uint256 failures) public {
        for (; _consumed < _deposits.length; ++_consumed) {
            Deposit storage d = _deposits[_consumed];
            d.minted = failures >> (_consumed % 256) & 1 == 0;
            if (!d.minted) {
                _fail(d.entry);
                _debts.push(Debt(d.asset, d.amount, _consumed + 1, 0));
            } else if (d.asset == 0) {
                _etherOnL2 += d.amount;
            } else {
                require(_execute(d.entry), "a deposit failed");
            }
        }
    }

    function withdraw(uint256 asset, uint256 amount) public {
        asset %= ASSETS;
        if (_supply(asset) == 0) return;
        amount = 1 + amount % _supply(asset);
        if (asset == 0) {
            _etherOnL2 -= amount;
            _withdrawEther(FRIEND, amount);
        } else {
            _withdrawToken(_assets[asset], FRIEND, amount);
        }
        _debts.push(Debt(asset, amount, 0, 0));
    }

    function settle() public {
        if (council.frozen()) _wait(DAY / 2);
        Message[] memory sent = _finalMessages();
        for (uint256 i = 0; i < sent.length; ++i) {
            _final.push(sent[i]);
        }
    }

    function freeze(uint256 chance) external {
        if (chance % 4 != 0) return;
        _wait(30 * DAY);
        _councilFreeze();
    }

    function claimThree(bytes32 seed) external {
        for (uint256 i = 0; i < 3; ++i) {
            seed = keccak256(abi.encode(seed));
            _claim(uint256(seed) >> 128, uint128(uint256(seed)));
        }
    }

    /// Any final message, paid or not, as what it is; or as the failure of any deposit.
    function _claim(uint256 which, uint256 other) private {
        which %= _final.length;
        Debt storage debt = _debts[which];
        bool honest = other % 4 != 0;
        uint256 deposit_ = honest ? debt.deposit : 1 + other / 4 % _deposits.length;
        bytes memory call = deposit_ == 0
            ? abi.encodeCall(bridge.withdraw, (_final[which]))
            : abi.encodeCall(bridge.claimFailed, (_final[which], _deposits[deposit_ - 1].entry));
        (bool paid,) = address(bridge).call(call);
        if (paid) {
            ++debt.payments;
            if (deposit_ != 0) ++_deposits[deposit_ - 1].refunds;
            _reach(deposit_ == 0 ? Outcome.EtherWithdrawn : Outcome.EtherRefunded, debt.asset);
            if (which >= _prepared) _reach(Outcome.LaterMessagePaid, 0);
        } else if (deposit_ != debt.deposit) {
            if (_deposits[deposit_ - 1].minted) _reach(Outcome.RefundAfterMintRefused, 0);
        } else if (debt.payments != 0) {
            _reach(Outcome.ReplayRefused, 0);
        } else {
            require(council.frozen(), "a final message was not paid");
            _reach(Outcome.FrozenClaimRefused, 0);
        }
    }

    /// The second chain withdraws what it may or may not own.
    function lie(uint256 asset, uint256 amount) external {
        (asset, amount) = (asset % ASSETS, 1 + amount % 4 ether);
        Message memory m;
        (m.chainId, m.batch) = (LIAR, _lies++);
        (m.sender, m.payload) = asset == 0
            ? (SYSTEM_BRIDGE, abi.encodePacked(hex"01", FRIEND, amount))
            : (bridge.l2Bridge(), abi.encodePacked(hex"03", _assets[asset], FRIEND, amount));
        bytes32 root = keccak256(abi.encode(keccak256(abi.encode(LIAR, m.batch, 0, m.sender, keccak256(m.payload)))));
        for (uint256 d = 0; d < 16; ++d) {
            root = keccak256(abi.encode(root, 0));
        }
        messages.publish(LIAR, m.batch, root);
        (bool paid,) = address(bridge).call(abi.encodeCall(bridge.withdraw, (m)));
        _reach(paid ? Outcome.LiePaid : Outcome.LieRefused, 0);
    }

    function burnFees(uint256 amount) external {
        if (council.frozen()) return;
        amount %= _etherOnL2 / 100 + 1;
        _etherOnL2 -= amount;
        CHEATS.prank(address(rewards));
        bridge.releaseFees(CHAIN_ID, amount);
    }

    // ---- what must hold

    /// The bridge holds the chains' balances, and the honest chain's is exactly what its users can still get.
    function checkSolvency() external view {
        uint256[ASSETS] memory owed;
        for (uint256 i = _consumed; i < _deposits.length; ++i) {
            owed[_deposits[i].asset] += _deposits[i].amount;
        }
        for (uint256 i = 0; i < _debts.length; ++i) {
            if (_debts[i].payments == 0) owed[_debts[i].asset] += _debts[i].amount;
        }
        for (uint256 a = 0; a < ASSETS; ++a) {
            uint256 honest = bridge.balance(CHAIN_ID, _assets[a]);
            require(_held(a) >= honest + bridge.balance(LIAR, _assets[a]), "insolvent");
            require(honest == owed[a] + _supply(a), "the balance is not what users own");
        }
    }

    function checkPayments() external view {
        for (uint256 i = 0; i < _debts.length; ++i) {
            require(_debts[i].payments <= 1, "a message paid twice");
        }
        for (uint256 i = 0; i < _deposits.length; ++i) {
            require(_deposits[i].refunds + (_deposits[i].minted ? 1 : 0) <= 1, "minted and refunded");
        }
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract BridgeInvariants is OneSender {
    Traffic private _traffic;

    function setUp() external {
        _traffic = Traffic(payable(createFrom(CHEATS.getCode("BridgeInvariants.t.sol:Traffic"))));
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(_traffic);
    }

    /// The bridge holds all chains' balances. A message pays once, and a deposit is minted or refunded, never both.
    function invariant_2_and_3_bridge() external view {
        _traffic.checkSolvency();
        _traffic.checkPayments();
    }

    /// Of the campaign's length, and chosen as the fuzzer chooses them.
    function test_short_random_runs_reach_every_outcome() external {
        Traffic t = _traffic;
        bytes4[8] memory steps = [
            t.deposit.selector,
            t.consume.selector,
            t.withdraw.selector,
            t.settle.selector,
            t.freeze.selector,
            t.claimThree.selector,
            t.lie.selector,
            t.burnFees.selector
        ];
        uint256 reached;
        for (uint256 run = 0; run < 60; ++run) {
            uint256 start = CHEATS.snapshotState();
            for (uint256 i = 0; i < 12; ++i) {
                bytes32 r = keccak256(abi.encode(run, i));
                (bool done, bytes memory reason) =
                    address(t).call(abi.encodeWithSelector(steps[uint8(r[0]) % 8], r, keccak256(abi.encode(r))));
                require(done, string(reason));
            }
            t.checkSolvency();
            t.checkPayments();
            reached |= t.reached();
            require(CHEATS.revertToState(start), "no snapshot");
        }
        require(reached == (2 << uint256(type(Outcome).max)) - 1, CHEATS.toString(reached));
    }
}
