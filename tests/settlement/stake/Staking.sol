// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Batch, Setup} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Pool, Registration} from "../../../settlement/contracts/stake/Pool.sol";
import {Pools} from "../../../settlement/contracts/stake/Pools.sol";
import {CHEATS, Wallet} from "../l1/Cheats.sol";
import {ValidatorsBase} from "../l1/ValidatorsBase.sol";

/// A new chain with founders of any weights, whose stake this contract owns. Wallet 50 is the key of a pool.
abstract contract Staking is ValidatorsBase {
    address internal constant REPORTER = address(0x7e11);
    address internal constant PROVER = address(0xb0b);
    address internal constant OPERATOR = address(0x09e7);
    address internal constant ANN = address(0xa22);
    address internal constant BEN = address(0xbe2);
    uint256 internal constant UNBOND = 21 days;

    Pool internal pool;
    uint256 internal burned;
    uint256 private _random;

    event log_named_uint(string key, uint256 value);

    function _start(uint8[5] memory weights) internal {
        _buildNew();
        for (uint256 i = 0; i < weights.length; ++i) {
            _join(_wallet(i), weights[i]);
        }
        _launch();
    }

    function _launch() internal {
        _found(0, 0);
        version = 2;
        chain.startWith(genesis, registry, Setup(2, INBOX_RATE));
        _useQuickHub();
        _fund();
    }

    function _quorum() internal view override returns (uint256) {
        return (1 << _seats().length) - 1;
    }

    function _key(uint256 wallet) internal returns (address) {
        return _wallet(wallet).addr;
    }

    function _weightOf(uint256 wallet) internal returns (uint256) {
        return registry.validatorOf(_key(wallet)).weight;
    }

    function _seed(uint256 seed) internal {
        _random = seed;
    }

    function _below(uint256 end) internal returns (uint256) {
        _random = uint256(keccak256(abi.encode(_random)));
        return _random % end;
    }

    /// The active validators are sealed and sign, and the unbonding delay passes.
    function _unbond() internal {
        _reseal();
        _retireOlderSets();
        _wait(UNBOND);
    }

    /// The registry's weights repeat a set that the chain has yet to leave.
    function _earlySeal() internal {
        _wait(HOUR);
        address[] memory members = _active();
        CHEATS.expectRevert(IRegistry.TooEarly.selector);
        registry.seal(members);
    }

    /// What the owner gets.
    function _withdraw(uint256 wallet) internal returns (uint256) {
        uint256 before = address(this).balance;
        registry.withdraw(_key(wallet));
        return address(this).balance - before;
    }

    // ---- evidence

    function _evidence(uint256 wallet, uint64 epoch) internal returns (bytes memory evidence) {
        bytes32 type_ = keccak256("Vote(uint64 epoch,uint64 round,uint64 height,bytes32 blockHash)");
        evidence = hex"02";
        for (uint256 hash = 1; hash <= 2; ++hash) {
            bytes32 digest = _typed(keccak256(abi.encode(type_, epoch, 1, 1, hash)));
            (bytes32 r, bytes32 vs) = CHEATS.signCompact(_wallet(wallet).privateKey, digest);
            evidence = abi.encodePacked(evidence, uint8(2), epoch, uint64(1), uint64(1), hash, uint16(0), r, vs);
        }
    }

    function _report(bytes memory evidence) internal {
        CHEATS.prank(REPORTER);
        registry.slash(evidence);
    }

    /// For signing twice now.
    function _slash(uint256 wallet) internal {
        _report(_evidence(wallet, chain.epochs() - 1));
    }

    // ---- fees

    function _cursor() internal view returns (bytes memory) {
        return bytes.concat("TandemState2", new bytes(244), bytes32(burned), new bytes(52));
    }

    /// A final proof of a batch in which so many fees were paid.
    function _finalFees(uint256 fees) internal {
        burned += fees;
        Batch memory b = _next();
        b.postState = keccak256(_cursor());
        _advance(b);
        _proveFrom(chain.status().proven, b, PROVER);
        _finalizeAll();
    }

    function _earn(uint256 fees) internal {
        _finalFees(fees);
        rewards.distribute(CHAIN_ID, _cursor());
    }

    /// Ether that backs the fees. Its request's fee is paid out at once.
    function _back() internal {
        _ask(100 ether);
        _earn(0);
    }

    // ---- a pool

    function _registration(uint256 wallet, address owner) internal returns (Registration memory key) {
        Wallet memory w = _wallet(wallet);
        (key.x, key.y) = (bytes32(w.publicKeyX), bytes32(w.publicKeyY));
        (key.r, key.vs) = CHEATS.signCompact(w.privateKey, registry.registration(owner));
    }

    function _open(uint256 wallet, uint256 amount, uint16 commission) internal {
        Pools pools = rewards.pools();
        Registration memory key = _registration(wallet, pools.addressOf(CHAIN_ID, OPERATOR, _key(wallet)));
        CHEATS.deal(OPERATOR, OPERATOR.balance + amount);
        CHEATS.prank(OPERATOR);
        pool = pools.create{value: amount}(CHAIN_ID, commission, key);
        _seat(_wallet(wallet));
    }

    function _deposit(address account, uint256 amount) internal {
        Address.sendValue(payable(account), amount); // `deal` would outlast a revert
        CHEATS.prank(account);
        pool.deposit{value: amount}();
    }

    function _redeem(address account, uint256 amount) internal {
        CHEATS.prank(account);
        pool.redeem(uint96(amount));
    }

    /// What the account gets; 0 if it is owed nothing.
    function _claim(address account) internal returns (uint256) {
        if (pool.positionOf(account).claimable == 0) return 0;
        uint256 before = account.balance;
        CHEATS.prank(account);
        pool.claim(account);
        return account.balance - before;
    }

    /// As from the rewards contract.
    function _payPool(uint256 amount) internal {
        CHEATS.deal(address(rewards), address(rewards).balance + amount);
        CHEATS.prank(address(rewards));
        (bool paid,) = address(pool).call{value: amount}("");
        require(paid, "pay refused");
    }
}
