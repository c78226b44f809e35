// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IAccessControl} from "@openzeppelin/contracts/access/IAccessControl.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Certificates} from "./Certificates.sol";
import {GenesisFiles} from "./GenesisFiles.sol";
import {Batch, IChain} from "./IChain.sol";
import {IChain2} from "./IChain2.sol";
import {ICouncil} from "./ICouncil.sol";
import {TeeFactor} from "./TeeFactor.sol";

/// @title The security council of release 0.2, which Council2 replaces.  `tandem l1 verify` needs its code.
/// @notice Twelve members, or none.  By themselves they can only freeze, for a limited time.
///
///     4 of 12                     freezeShort, once per cooldown
///     9 of 12                     freezeLong, once per cooldown; unfreeze
///     9 of 12, sent by a proposer renew, faultFreeze, revertTo, teeRevoke, teeOff
///     the governor (a timelock)   setMembers, setVersion
///
/// Members sign an EIP-712 `Action`.  Each action that is carried out, and each change of members, uses up
/// the nonce.  In every action `signers` has bit i for member i, and `signatures` 64 bytes (ERC-2098) for
/// each of them, in that order; `expiry` is the last second in which they count.
contract Council is ICouncil {
    enum Kind {
        FreezeShort,
        FreezeLong,
        Unfreeze,
        Renew,
        FaultFreeze,
        RevertTo,
        TeeRevoke,
        TeeOff
    }

    uint256 private constant MEMBERS = 12;
    uint256 private constant MINORITY = 4;
    uint256 private constant MAJORITY = 9;
    bytes32 private constant PROPOSER_ROLE = keccak256("PROPOSER_ROLE");
    bytes32 private constant DOMAIN =
        keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
    bytes32 private constant ACTION =
        keccak256("Action(uint8 kind,address chain,uint64 count,uint256 nonce,uint64 expiry)");

    address public immutable governor;
    /// Seconds that a freeze lasts, and from one freeze to the next of its kind.
    uint32 public immutable shortFreeze;
    uint32 public immutable longFreeze;
    uint32 public immutable cooldown;
    /// Where the genesis files of this deployment's chains are.  It is found from a chain's address through here.
    GenesisFiles public immutable genesisFiles = new GenesisFiles();
    /// Of all chains of this deployment, which find it here.
    TeeFactor public immutable teeFactor;

    /// The first second that is not frozen.
    uint64 public frozenUntil;
    /// The first second in which a freeze of that kind is possible again.
    uint64 public nextShortFreeze;
    uint64 public nextLongFreeze;
    /// The TEE factor has been on for some chain. It shares a slot with `frozenUntil`, so that until then
    /// `finalize` pays nothing for the factor.
    bool private _teeUsed;
    uint256 public nonce;
    address[] private _members;
    /// Each version that ever had an entry, at least once.
    uint64[] private _versions;
    /// @inheritdoc ICouncil
    mapping(uint64 version => uint64) public entryOf;

    event Acted(uint256 indexed nonce, Kind indexed kind, address chain, uint64 count, uint256 signers);
    event FreezeSet(Kind indexed kind, uint64 until);
    event MembersSet(address[] members);
    event VersionSet(uint64 indexed version, uint64 entry);

    error Unauthorized();
    /// This deployment has no members.
    error NoCouncil();
    /// Neither twelve distinct addresses nor none.
    error BadMembers();
    error Expired();
    error CoolingDown(uint64 until);
    error NotFrozen();
    /// The sender is no proposer of the timelock.
    error NotProposer();
    error TooFewMembers(uint256 signed, uint256 needed);

    modifier onlyGovernor() {
        if (msg.sender != governor) revert Unauthorized();
        _;
    }

    modifier onlyProposer() {
        if (!IAccessControl(governor).hasRole(PROPOSER_ROLE, msg.sender)) revert NotProposer();
        _;
    }

    /// @param versions_,entries the table that a new deployment begins with, pair by pair
    constructor(
        address governor_,
        address[] memory members_,
        uint32 shortFreeze_,
        uint32 longFreeze_,
        uint32 cooldown_,
        uint64[] memory versions_,
        uint64[] memory entries
    ) {
        (governor, shortFreeze, longFreeze, cooldown) = (governor_, shortFreeze_, longFreeze_, cooldown_);
        teeFactor = new TeeFactor(governor_);
        _setMembers(members_);
        for (uint256 i = 0; i < versions_.length; ++i) {
            _setVersion(versions_[i], entries[i]);
        }
    }

    // ---- the members alone

    function freezeShort(uint64 expiry, uint256 signers, bytes calldata signatures) external {
        _act(Kind.FreezeShort, address(0), 0, expiry, signers, signatures);
        nextShortFreeze = _cool(nextShortFreeze);
        _freeze(Kind.FreezeShort, shortFreeze);
    }

    function freezeLong(uint64 expiry, uint256 signers, bytes calldata signatures) external {
        _act(Kind.FreezeLong, address(0), 0, expiry, signers, signatures);
        nextLongFreeze = _cool(nextLongFreeze);
        _freeze(Kind.FreezeLong, longFreeze);
    }

    /// @notice End the council's freeze.  A chain's fault freeze ends only by the governor's `resume`.
    function unfreeze(uint64 expiry, uint256 signers, bytes calldata signatures) external {
        _act(Kind.Unfreeze, address(0), 0, expiry, signers, signatures);
        if (!frozen()) revert NotFrozen();
        frozenUntil = uint64(block.timestamp);
        emit FreezeSet(Kind.Unfreeze, frozenUntil);
    }

    // ---- the members and a proposer

    /// @notice Let the present freeze last for `longFreeze` from now, whatever the cooldown says.
    function renew(uint64 expiry, uint256 signers, bytes calldata signatures) external onlyProposer {
        _act(Kind.Renew, address(0), 0, expiry, signers, signatures);
        if (!frozen()) revert NotFrozen();
        _freeze(Kind.Renew, longFreeze);
    }

    /// @notice Freeze a chain as contradicting proofs would.
    function faultFreeze(IChain2 chain, uint64 expiry, uint256 signers, bytes calldata signatures)
        external
        onlyProposer
    {
        _act(Kind.FaultFreeze, address(chain), 0, expiry, signers, signatures);
        chain.faultFreeze();
    }

    /// @notice See IChain.revertTo.
    function revertTo(
        IChain chain,
        uint64 count,
        Batch calldata last,
        uint64 expiry,
        uint256 signers,
        bytes calldata signatures
    ) external onlyProposer {
        _act(Kind.RevertTo, address(chain), count, expiry, signers, signatures);
        chain.revertTo(count, last);
    }

    /// @notice End the admission of a TEE platform or measurement, and with it all keys that rest on it.
    function teeRevoke(uint64 admission, uint64 expiry, uint256 signers, bytes calldata signatures)
        external
        onlyProposer
    {
        _act(Kind.TeeRevoke, address(0), admission, expiry, signers, signatures);
        teeFactor.revoke(admission);
    }

    /// @notice Switch a chain's TEE factor off.
    function teeOff(address chain, uint64 expiry, uint256 signers, bytes calldata signatures) external onlyProposer {
        _act(Kind.TeeOff, chain, 0, expiry, signers, signatures);
        teeFactor.setRequired(chain, false);
    }

    // ---- the governor

    /// @notice Replace the members, which voids what they have signed.  Freezes and cooldowns go on.
    function setMembers(address[] calldata members_) external onlyGovernor {
        ++nonce;
        _setMembers(members_);
    }

    /// @notice Let an entry of the verifier hub prove batches of a version; entry 0 takes the version off.
    function setVersion(uint64 version, uint64 entry) external onlyGovernor {
        _setVersion(version, entry);
    }

    /// @notice For the TEE factor, when it is switched on.
    function noteTeeUse() external {
        if (msg.sender != address(teeFactor)) revert Unauthorized();
        _teeUsed = true;
    }

    // ---- views

    /// @notice All that a chain asks before it finalizes.
    function finality(address chain) external view returns (bool isFrozen, bool teeRequired) {
        return (frozen(), _teeUsed && teeFactor.required(chain));
    }

    /// @inheritdoc ICouncil
    function frozen() public view returns (bool) {
        return block.timestamp < frozenUntil;
    }

    function members() external view returns (address[] memory) {
        return _members;
    }

    /// @notice No other version has an entry.
    function versions() external view returns (uint64[] memory) {
        return _versions;
    }

    /// @notice What members sign for the next action; `chain` and `count` are 0 where it has none.
    function digest(Kind kind, address chain, uint64 count, uint64 expiry) public view returns (bytes32) {
        bytes32 separator =
            keccak256(abi.encode(DOMAIN, keccak256("Tandem Council"), keccak256("1"), block.chainid, address(this)));
        return Certificates.digest(separator, keccak256(abi.encode(ACTION, kind, chain, count, nonce, expiry)));
    }

    // ---- internals

    function _act(Kind kind, address chain, uint64 count, uint64 expiry, uint256 signers, bytes calldata signatures)
        private
    {
        if (_members.length == 0) revert NoCouncil();
        if (block.timestamp > expiry) revert Expired();
        uint256 signed = _count(digest(kind, chain, count, expiry), signers, signatures);
        uint256 needed = kind == Kind.FreezeShort ? MINORITY : MAJORITY;
        if (signed < needed) revert TooFewMembers(signed, needed);
        emit Acted(nonce++, kind, chain, count, signers);
    }

    function _count(bytes32 hash, uint256 signers, bytes calldata signatures) private view returns (uint256 signed) {
        if (signers >> MEMBERS != 0) revert IChain.BitmapRange();
        for (uint256 i = 0; i < MEMBERS; ++i) {
            if (signers >> i & 1 == 0) continue;
            if (signatures.length < 64) revert IChain.SigCount();
            (address signer,,) = ECDSA.tryRecover(hash, bytes32(signatures), bytes32(signatures[32:]));
            if (signer != _members[i]) revert IChain.BadSignature(i);
            signatures = signatures[64:];
            ++signed;
        }
        if (signatures.length != 0) revert IChain.SigCount();
    }

    function _cool(uint64 next) private view returns (uint64) {
        if (block.timestamp < next) revert CoolingDown(next);
        return uint64(block.timestamp) + cooldown;
    }

    /// A freeze never shortens another.
    function _freeze(Kind kind, uint32 duration) private {
        uint64 until = uint64(block.timestamp) + duration;
        if (until > frozenUntil) frozenUntil = until;
        emit FreezeSet(kind, frozenUntil);
    }

    function _setMembers(address[] memory members_) private {
        if (members_.length != 0 && members_.length != MEMBERS) revert BadMembers();
        for (uint256 i = 0; i < members_.length; ++i) {
            // A malformed signature recovers to address 0.
            if (members_[i] == address(0)) revert BadMembers();
            for (uint256 j = 0; j < i; ++j) {
                if (members_[j] == members_[i]) revert BadMembers();
            }
        }
        _members = members_;
        emit MembersSet(members_);
    }

    function _setVersion(uint64 version, uint64 entry) private {
        if (entryOf[version] == 0) _versions.push(version);
        entryOf[version] = entry;
        emit VersionSet(version, entry);
    }
}
