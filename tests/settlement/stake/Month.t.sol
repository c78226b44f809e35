// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Sets} from "../../../settlement/contracts/chain/Sets.sol";
import {Pool} from "../../../settlement/contracts/stake/Pool.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Committing} from "./Committing.sol";

/// A month of 20 unequal validators, three of them pools, beside books that are kept here.
/// Members 0 and 1 weigh the same, and member 0 never commits.
/// forge-config: default.isolate = true
contract MonthTest is Committing {
    using Sets for bytes;

    uint256 private constant MEMBERS = 20;
    uint256 private constant POOLS = 3;

    Pool[] private _pools;
    mapping(uint256 set => uint256) private _pots;
    mapping(address account => uint256) private _paid;
    mapping(address account => uint256) private _counted;
    uint256 private _uncovered;
    uint256 private _forProver;

    function _committer(uint256 member) private pure returns (address) {
        return address(uint160(0xc000 + member));
    }

    function setUp() external {
        _buildNew();
        for (uint256 i = 0; i < MEMBERS - POOLS; ++i) {
            _join(_wallet(i), i == 0 ? 8 : 3 + 5 * i);
        }
        _launch();
        for (uint256 i = 0; i < MEMBERS - POOLS; ++i) {
            _refunds().name(CHAIN_ID, _key(i), _committer(i));
        }
        for (uint256 i = MEMBERS - POOLS; i < MEMBERS; ++i) {
            _open(i, 4 ether, uint16(100 * i));
            _deposit(ANN, 7.3 ether + i);
            _deposit(BEN, i * 1 ether);
            CHEATS.prank(OPERATOR);
            pool.nameCommitter(_committer(i));
            _pools.push(pool);
        }
        _back();
        (_pots[0], _forProver) = (rewards.earned(CHAIN_ID, 0), rewards.owed(PROVER));
    }

    function _day(uint256 day) private {
        if (day % 7 == 0) {
            registry.reduce(_key(10), 1 ether);
            _reseal();
        }
        for (uint256 i = 0; i < 3; ++i) {
            (price, blobs) = (0.1 gwei + _below(20 gwei), _below(3));
            address account = _committer(1 + (3 * day + i) % (MEMBERS - 1));
            (uint256 paid, uint256 counted) = _commitBy(account);
            (_paid[account], _counted[account]) = (_paid[account] + paid, _counted[account] + counted);
            _uncovered += counted;
        }
        // On some days fees do not cover the commits.
        uint256 fees = day % 5 == 1 ? _below(1e15) : 0.2 ether + _below(1 ether);
        _finalFees(fees);
        rewards.distribute(CHAIN_ID, _cursor());
        uint256 half = fees - fees / 2;
        uint256 covered = half < _uncovered ? half : _uncovered;
        (_uncovered, _forProver) = (_uncovered - covered, _forProver + fees / 2);
        _pots[chain.setOf(_lastProven().epoch)] += half - covered;
        _wait(DAY / 2);
    }

    /// Collects a key's pay, and returns what the books give it.
    function _collect(address key) private returns (uint256 pay) {
        for (uint256 set = 0; set < registry.setCount(); ++set) {
            (address code, uint256 total) = registry.sets(set);
            bytes memory members = code.code;
            for (uint256 i = 0; i < members.count(); ++i) {
                (address member, uint256 weight) = members.member(i);
                if (member != key || _pots[set] == 0) continue;
                pay += _pots[set] * weight / total;
                rewards.collect(CHAIN_ID, set, i);
            }
        }
    }

    function _checkPool(uint256 member, uint256 pay) private {
        pool = _pools[member - (MEMBERS - POOLS)];
        rewards.claimFor(address(pool));
        _wait(7 days);
        uint256 shared = pay - pay * member / 100;
        uint256 staked = 11.3 ether + member * (1 ether + 1);
        require(_claim(ANN) == shared * (7.3 ether + member) / staked, "a delegator's");
        require(_claim(BEN) == shared * member * 1 ether / staked, "the other's");
        require(_claim(OPERATOR) == pay - shared + shared * 4 ether / staked, "the operator's");
    }

    function test_pay_and_refunds_are_right_to_the_wei() external {
        for (uint256 day = 0; day < 30; ++day) {
            _day(day);
        }
        require(_uncovered == 0 && rewards.owed(PROVER) == _forProver, "the prover's");
        uint256[MEMBERS] memory pay;
        for (uint256 i = 0; i < MEMBERS; ++i) {
            (address key, address account) = (_key(i), _committer(i));
            uint256 before = rewards.owed(registry.ownerOf(key));
            pay[i] = _collect(key);
            require(pay[i] != 0 && rewards.owed(registry.ownerOf(key)) - before == pay[i], "pay");
            if (i >= MEMBERS - POOLS) _checkPool(i, pay[i]);
            if (i != 0) _refunds().claim(CHAIN_ID, account);
            require(account.balance == _counted[account] && _counted[account] <= _paid[account], "refund");
        }
        rewards.claim(USER);
        rewards.claimFor(PROVER);
        require(address(_refunds()).balance == 0 && address(rewards).balance < MEMBERS * registry.setCount(), "left");
        uint256 loss = _paid[_committer(1)] - _counted[_committer(1)];
        require(pay[0] == pay[1] && loss < _paid[_committer(1)] / 100, "committing costs more than tips");
    }
}
