// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Proof} from "../../../settlement/contracts/chain/IChain.sol";
import "./Checks.sol";

interface IRewards {
    function claim(address to) external;
    function claimFor(address account) external;
    function collect(uint64 chainId, uint256 set, uint256 member) external;
    function distribute(uint64 chainId, bytes calldata cursor) external;
    function earned(uint64 chainId, uint256 set) external view returns (uint256);
    function owed(address account) external view returns (uint256);
    function refunds() external view returns (address);
}

/// Message hub, council, bridge, chain and registry at once. It reports any proof, and pays any amounts, whatever it is
/// asked for.
contract NeighboursStub is Stub {
    address public constant MEMBERS = address(0x5e7);

    bool public frozen;
    Proof private _proof;
    uint64 private _first;
    uint64 private _count;
    address private _owner;

    function chains(uint64) external view returns (address) {
        return address(this);
    }

    function registry() external view returns (address) {
        return address(this);
    }

    function proofs() external view returns (uint64, uint64) {
        return (_first, _count);
    }

    function proofOf(uint64) external view returns (Proof memory) {
        return _proof;
    }

    function sets(uint256) external pure returns (address, uint64) {
        return (MEMBERS, 8);
    }

    function ownerOf(address) external view returns (address) {
        return _owner;
    }

    function releaseFees(uint64, uint256) public {
        (bool paid,) = msg.sender.call{value: anyWei("fees")}("");
        CHEATS.assume(paid);
    }

    function collectFees() external returns (uint256) {
        releaseFees(0, 0);
        return any(256, "answer");
    }
}

/// In place of Refunds: it asks for any amount.
contract RefundsStub {
    fallback(bytes calldata) external payable returns (bytes memory) {
        return abi.encode(anyWei("uncovered"));
    }
}

/// Property 22 for Rewards: it holds all that it owes, which is the sum of
///
///     owed + carried + (earned - collected)
///
/// over all accounts, chains and sets. No call raises that sum by more than the balance, or lowers the balance by more
/// than the sum. The last term is never negative, because each member collects no more than its share by weight.
///
/// The chain that acts has a fixed id, a cursor has version 2's length, and a set has two members that weigh 3 and 5.
contract RewardsChecks is Checks {
    IRewards private rewards;
    NeighboursStub private neighbours;
    uint256 private held;

    // One account, and one member of a set of a chain, each of which stands for all.
    address private anyAccount;
    uint64 private anyChain;
    uint256 private anySet;
    uint256 private anyMember;
    uint256 private anyOwed;
    uint256 private anyEarned;
    uint256 private anyCarried;
    uint256 private anyCollected;

    function setUp() public {
        neighbours = new NeighboursStub();
        rewards = IRewards(_create("Rewards", abi.encode(neighbours, neighbours, neighbours)));
        CHEATS.etch(rewards.refunds(), address(new RefundsStub()).code);
        SYMBOLS.enableSymbolicStorage(address(rewards));
        bytes memory member = new bytes(53); // address and key
        CHEATS.etch(neighbours.MEMBERS(), abi.encodePacked(uint16(2), member, uint64(3), member, uint64(5)));
        CHEATS.deal(address(neighbours), 1 << 97);
        CHEATS.deal(address(rewards), held = anyWei("held"));

        (anyAccount, anyChain) = (address(uint160(any(160, "account"))), uint64(any(64, "chain")));
        (anySet, anyMember) = (any(256, "set"), any(256, "member"));
        (anyOwed, anyEarned) = (rewards.owed(anyAccount), rewards.earned(anyChain, anySet));
        (anyCarried, anyCollected) = (_carried(anyChain), _collected(anyChain, anySet, anyMember));
    }

    /// What has arrived and what was carried, less the refunds, is divided among beneficiary, set and next proof.
    function check_distribute() public proven {
        Proof memory proof = neighbours.proofOf(0);
        (uint256 owed, uint256 earned) = (rewards.owed(proof.beneficiary), rewards.earned(CHAIN_ID, proof.set));
        uint256 carried = _carried(CHAIN_ID);
        bytes memory cursor = SYMBOLS.createBytes(340, "cursor");
        _succeed(USER, address(rewards), 0, abi.encodeCall(IRewards.distribute, (CHAIN_ID, cursor)));
        _expect(rewards.earned(CHAIN_ID, proof.set) >= earned);
        unchecked {
            _expect(either(address(rewards).balance >= held, carried >= held - address(rewards).balance));
            uint256 total = carried + (address(rewards).balance - held);
            uint256 forProver = rewards.owed(proof.beneficiary) - owed;
            uint256 forSet = rewards.earned(CHAIN_ID, proof.set) - earned;
            _expect(both(forProver <= total, forSet <= total - forProver));
            _expect(_carried(CHAIN_ID) == total - forProver - forSet);
        }
        _expectRestStays(
            anyAccount == proof.beneficiary,
            both(anyChain == CHAIN_ID, anySet == proof.set),
            anyChain == CHAIN_ID,
            false
        );
    }

    /// The rest of a member's share moves from the set to an owner.
    function check_collect(uint256 set) public proven {
        (uint256 member, address owner) = (_choose(0, 1), neighbours.ownerOf(address(0)));
        (uint256 owed, uint256 before) = (rewards.owed(owner), _collected(CHAIN_ID, set, member));
        _succeed(USER, address(rewards), 0, abi.encodeCall(IRewards.collect, (CHAIN_ID, set, member)));
        uint256 collected = _collected(CHAIN_ID, set, member);
        unchecked {
            _expect(collected == rewards.earned(CHAIN_ID, set) * (3 + 2 * member) / 8);
            _expect(both(collected >= before, rewards.owed(owner) == owed + (collected - before)));
        }
        _expect(address(rewards).balance == held);
        _expectRestStays(
            anyAccount == owner, false, false, both(anyChain == CHAIN_ID, both(anySet == set, anyMember == member))
        );
    }

    function check_claim() public proven {
        _pays(USER, abi.encodeCall(IRewards.claim, (RECIPIENT)));
    }

    function check_claimFor() public proven {
        _pays(RECIPIENT, abi.encodeCall(IRewards.claimFor, (RECIPIENT)));
    }

    function _pays(address account, bytes memory call) private {
        uint256 owed = rewards.owed(account);
        _succeed(USER, address(rewards), 0, call);
        _expect(both(rewards.owed(account) == 0, RECIPIENT.balance == owed));
        _expect(address(rewards).balance == held - owed);
        _expectRestStays(anyAccount == account, false, false, false);
    }

    /// Each argument says whether the call may have changed that amount.
    function _expectRestStays(bool owed, bool earned, bool carried, bool collected) private {
        _expectIf(!owed, rewards.owed(anyAccount) == anyOwed);
        _expectIf(!earned, rewards.earned(anyChain, anySet) == anyEarned);
        _expectIf(!carried, _carried(anyChain) == anyCarried);
        _expectIf(!collected, _collected(anyChain, anySet, anyMember) == anyCollected);
    }

    function _carried(uint64 chainId) private view returns (uint256) {
        return _load(address(rewards), _slot("Rewards._carried", chainId));
    }

    function _collected(uint64 chainId, uint256 set, uint256 member) private view returns (uint256) {
        bytes32 ofSet = keccak256(abi.encode(set, _slot("Rewards._collected", chainId)));
        return _load(address(rewards), uint256(keccak256(abi.encode(member, ofSet))));
    }
}
