// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// A message from L2 with its proof: the arguments of MessageHub.contains, as tandem_getWithdrawal returns them.
///
///     ether     0x01 | recipient 20 | amount 32                 from 0x8001
///     failure   0x02 | entry hash 32                            from 0x8001
///     token     0x03 | L1 token 20 | recipient 20 | amount 32   from the L2 bridge
///
/// Transfer.sol has the L2 bridge's other two.
struct Message {
    uint64 chainId;
    uint64 batch;
    uint64 index;
    address sender;
    bytes payload;
    bytes32[16] path;
}

/// An inbox entry, as its `Requested` event has it.
struct Entry {
    uint64 index;
    uint8 kind;
    address sender;
    address to;
    uint256 value;
    uint64 gasLimit;
    uint64 l1Block;
    bytes data;
}

/// @title Holds the ether and tokens of all chains of a deployment
/// @notice The token address 0 stands for ether.
///
/// 1. For each token, the bridge holds at least the sum of the chains' balances. Tokens that change balances by
///    themselves, such as rebasing ones, break this and are not supported.
/// 2. Each message pays once, and only from its own chain's balance.
/// 3. No ether leaves a chain whose genesis balances have not been paid in. Nor does it take mints, tokens or
///    announcements, unless release 0.2 declared it.
/// 4. A payment that the recipient or the token refuses reverts, and can be claimed again.
/// 5. A relay conserves the sum of the chains' balances.
interface IBridge {
    event Declared(uint64 indexed chainId, uint256 genesisEther, address rewards);
    event PaidIn(uint64 indexed chainId, address indexed payer, uint256 amount, uint256 unbacked);
    event L2BridgeRequested(uint64 indexed chainId, uint64 index);
    event TokenDeposited(
        uint64 indexed chainId, address indexed token, address indexed from, address to, uint256 amount, uint64 index
    );
    /// A withdrawal or a refund was paid.
    event Claimed(
        uint64 indexed chainId, uint64 indexed batch, uint64 indexed index, address token, address to, uint256 amount
    );
    event FeesReleased(uint64 indexed chainId, uint256 amount);
    event Introduced(uint64 indexed chainId);
    event AnnouncementRequested(uint64 indexed chainId, uint64 indexed destination, uint64 index);
    /// `moved` went from the source's balance to the destination's; `index` is that of the destination's inbox entry.
    event Relayed(
        uint64 indexed source,
        uint64 indexed destination,
        address indexed token,
        uint256 total,
        uint256 moved,
        uint64 index
    );

    /// The function is for the hub's owner, the chain's contract, its rewards contract or the governor.
    error WrongCaller();
    error UnknownChain();
    error AlreadyDeclared();
    /// The council has frozen payouts.
    error PayoutsFrozen();
    /// So much of the genesis ether is still to be paid in.
    error Unbacked(uint256 missing);
    /// The chain's balance of the token is only this.
    error InsufficientBacking(uint256 balance);
    /// The proof does not lead to a finalized batch of that chain.
    error MessageNotFinal();
    error AlreadyClaimed();
    error NotAWithdrawal();
    /// The message does not report the failure of this entry.
    error NotThisFailure();
    error NotTheRecipient();
    error NoRecipient();
    error PaymentRefused();
    error NotAToken();
    error NothingDeposited();
    error NoL2Bridge();
    error L2BridgeExists();
    error NotAnIntroduction();
    /// No final message has shown that the destination's L2 bridge exists.
    error NotIntroduced();
    error SameChain();
    error NotATransfer();
    error TooManyRoots();
    /// The source has not finalized this batch, or it has no messages.
    error RootNotFinal(uint64 batch);

    // ---- backing

    /// @notice For the message hub's owner or the governor, once for each enrolled chain.
    /// @param genesisEther the sum of the genesis file's balances
    /// @param rewards      the contract that may take the chain's fees out
    function declare(uint64 chainId, uint256 genesisEther, address rewards) external;

    /// @notice Pay for genesis ether. What exceeds `unbacked` is returned.
    function payIn(uint64 chainId) external payable;

    /// @notice For the chain's contract: ether that is minted on L2.
    function credit(uint64 chainId) external payable;

    /// @notice For the chain's rewards contract: send it base fees that were burned on L2.
    function releaseFees(uint64 chainId, uint256 amount) external;

    // ---- tokens in. The ether sent pays the request's fee; the change is returned.

    /// @notice Request the creation of the L2 bridge and the gateway. Anybody may, once the chain takes entries of
    /// kind 2.
    function createL2Bridge(uint64 chainId) external payable;

    /// @notice For the governor: give the L2 bridge new code, which somebody has deployed on L2.
    function upgradeL2Bridge(uint64 chainId, address implementation, bytes32 codehash) external payable;

    /// @notice Take approved tokens from the caller, and mint on L2 as many as have arrived.
    /// @return index of the inbox entry
    function depositToken(uint64 chainId, address token, address to, uint256 amount)
        external
        payable
        returns (uint64 index);

    // ---- out

    /// @notice Pay a finalized withdrawal to its recipient. Anybody may call it.
    function withdraw(Message calldata message) external;

    /// @notice For the recipient: pay it to another address.
    function withdrawTo(Message calldata message, address to) external;

    /// @notice Refund a deposit that L2 reported as failed, to the depositor's L1 address. Anybody may call it.
    function claimFailed(Message calldata message, Entry calldata entry) external;

    /// @notice For the depositor: refund it to another address.
    function claimFailedTo(Message calldata message, Entry calldata entry, address to) external;

    // ---- between chains (IL2Bridge.sol). Anybody may call these; fee and change are as for tokens.

    /// @notice Record that a chain's L2 bridge exists, by the final message that its creation sent.
    function introduce(Message calldata message) external;

    /// @notice Let a chain's L2 bridge accept transfers to an introduced destination.
    function announce(uint64 chainId, uint64 destination) external payable;

    /// @notice Move the backing of all transfers up to this one that have its source, destination and token, and tell
    /// the destination. It may be repeated, also with an older transfer, to bring more roots.
    /// @param batches at most 64 of the source's final batches, whose transfers can then be delivered
    function relay(Message calldata message, uint64[] calldata batches) external payable;

    // ---- views

    /// @notice The highest running total that a relay has shown, all of which has moved.
    function relayed(uint64 source, uint64 destination, address token) external view returns (uint256);

    function introduced(uint64 chainId) external view returns (bool);

    function balance(uint64 chainId, address token) external view returns (uint256);

    /// @notice Genesis ether as declared, and the part of it that nobody has paid in.
    function genesisEther(uint64 chainId) external view returns (uint256);
    function unbacked(uint64 chainId) external view returns (uint256);

    function rewards(uint64 chainId) external view returns (address);
    function spent(uint64 chainId, uint64 batch, uint64 index) external view returns (bool);

    /// @notice Whether its creation has been requested.
    function hasL2Bridge(uint64 chainId) external view returns (bool);

    /// @notice Addresses on L2. They are the same on every chain.
    function l2Bridge() external view returns (address);
    function l2Gateway() external view returns (address);
    function l2Token(address l1Token) external view returns (address);
}
