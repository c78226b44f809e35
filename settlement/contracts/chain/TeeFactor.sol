// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {TdxQuote} from "./TdxQuote.sol";

interface ITeeCouncil {
    function noteTeeUse() external;
}

/// @title Keys that were generated inside an admitted program on an admitted TDX machine
/// @notice One contract serves all chains of a deployment; the council creates it. A chain on which the factor is on
/// finalizes after the usual delay only with such a key's signature of each batch.
///
///     the governor (a timelock)   admitPlatform, admitMeasurement, revoke, setRequired
///     council and proposer        revoke, setRequired(chain, false)
///     anybody with a quote        register
///
/// Admissions are numbered from 1. A key counts for 30 days, and only while both admissions under which it was
/// registered stand. Admitting the same thing again replaces the earlier admission, and so ends its keys.
contract TeeFactor {
    enum Kind {
        Revoked,
        Platform,
        Measurement
    }

    struct Admission {
        Kind kind;
        bytes16 tcbSvn; // of a platform: the least security versions of TDX
        uint16 qeSvn; // and of the quoting enclave
        bytes32 x; // a platform's key (PCK); or the measurement, with y zero
        bytes32 y;
    }

    struct Key {
        uint64 expiry; // the first second in which it does not count; 0: never registered
        uint64 platform; // numbers of admissions
        uint64 measurement;
    }

    uint256 internal constant KEY_LIFETIME = 30 days;

    address public immutable governor;
    address public immutable council = msg.sender;

    /// The number of the last admission.
    uint64 public admissionCount;
    mapping(uint64 number => Admission) public admissions;
    /// The admission that stands, by keccak(x, y); 0: none.
    mapping(bytes32 id => uint64) public admitted;
    mapping(address key => Key) public keys;
    mapping(address chain => bool) internal _required;

    event Admitted(uint64 indexed number, Admission admission);
    event Revoked(uint64 indexed number);
    event RequiredSet(address indexed chain, bool on);
    event KeyRegistered(address indexed key, uint64 expiry, uint64 platform, uint64 measurement);

    error Unauthorized();
    /// There is no such admission, or it has ended.
    error UnknownAdmission();
    error UnknownPlatform();
    error UnknownMeasurement(bytes32 measurement);
    error SecurityVersionTooLow();
    /// The L1 block is not among the last 256.
    error QuoteTooOld();
    /// The quote is about another key, contract or block.
    error ReportDataMismatch();
    /// A key is registered once.
    error KeyKnown();
    /// No registered key signed this batch for this chain.
    error NotAttested();
    error KeyExpired(address key);
    error KeyRevoked(address key);

    constructor(address governor_) {
        governor = governor_;
    }

    // ---- governance

    /// @notice The contract cannot know that the key is Intel's: `tandem l1 verify` checks its certificates.
    function admitPlatform(bytes32 x, bytes32 y, bytes16 tcbSvn, uint16 qeSvn) external {
        _admit(Admission(Kind.Platform, tcbSvn, qeSvn, x, y));
    }

    /// @param measurement as TdxQuote.measurement has it
    function admitMeasurement(bytes32 measurement) external {
        _admit(Admission(Kind.Measurement, 0, 0, measurement, 0));
    }

    function revoke(uint64 number) external {
        if (msg.sender != governor && msg.sender != council) revert Unauthorized();
        if (admissions[number].kind == Kind.Revoked) revert UnknownAdmission();
        _revoke(number);
    }

    function setRequired(address chain, bool on) public virtual {
        if (msg.sender != governor && (on || msg.sender != council)) revert Unauthorized();
        _required[chain] = on;
        if (on) ITeeCouncil(council).noteTeeUse();
        emit RequiredSet(chain, on);
    }

    /// @notice Whether the factor is on.
    function required(address chain) external view virtual returns (bool) {
        return _required[chain];
    }

    // ---- keys

    /// @notice Register the key that a quote vouches for.
    /// @param quote       its report data is keccak(abi.encode(key, this contract, hash of the block)) and 32 zeros
    /// @param platform    number of the admission of the platform that made it
    /// @param blockNumber of L1
    function register(bytes calldata quote, uint64 platform, address key, uint256 blockNumber) external virtual {
        Admission memory p = admissions[platform];
        if (p.kind != Kind.Platform) revert UnknownPlatform();
        TdxQuote.authenticate(quote, p.x, p.y);
        bytes32 measured = TdxQuote.measurement(quote);
        uint64 measurement = admitted[_id(measured, 0)];
        if (admissions[measurement].kind != Kind.Measurement) revert UnknownMeasurement(measured);
        if (!TdxQuote.reaches(quote, p.tcbSvn, p.qeSvn)) revert SecurityVersionTooLow();
        bytes32 recent = blockhash(blockNumber);
        if (recent == 0) revert QuoteTooOld();
        // A malformed signature recovers to address 0.
        if (key == address(0) || !TdxQuote.binds(quote, keccak256(abi.encode(key, address(this), recent)))) {
            revert ReportDataMismatch();
        }
        if (keys[key].expiry != 0) revert KeyKnown();
        uint64 expiry = uint64(block.timestamp + KEY_LIFETIME);
        keys[key] = Key(expiry, platform, measurement);
        emit KeyRegistered(key, expiry, platform, measurement);
    }

    /// @notice Whether the key's signatures count now.
    function valid(address key) external view returns (bool) {
        Key memory k = keys[key];
        return block.timestamp < k.expiry && _stands(k);
    }

    /// @notice Reverts unless (r, vs) is a valid key's signature (ERC-2098) of keccak("TandemTee1", digest, hash).
    function requireAttested(bytes32 chainDigest, bytes32 batchHash, bytes32 r, bytes32 vs) external view {
        (address key,,) = ECDSA.tryRecover(keccak256(abi.encodePacked("TandemTee1", chainDigest, batchHash)), r, vs);
        Key memory k = keys[key];
        if (k.expiry == 0) revert NotAttested();
        if (block.timestamp >= k.expiry) revert KeyExpired(key);
        if (!_stands(k)) revert KeyRevoked(key);
    }

    function _admit(Admission memory a) internal {
        if (msg.sender != governor) revert Unauthorized();
        bytes32 id = _id(a.x, a.y);
        if (admitted[id] != 0) _revoke(admitted[id]);
        uint64 number = ++admissionCount;
        (admissions[number], admitted[id]) = (a, number);
        emit Admitted(number, a);
    }

    function _revoke(uint64 number) internal {
        Admission storage a = admissions[number];
        a.kind = Kind.Revoked;
        delete admitted[_id(a.x, a.y)];
        emit Revoked(number);
    }

    function _stands(Key memory k) private view returns (bool) {
        return admissions[k.platform].kind != Kind.Revoked && admissions[k.measurement].kind != Kind.Revoked;
    }

    function _id(bytes32 x, bytes32 y) internal pure returns (bytes32) {
        return keccak256(abi.encode(x, y));
    }
}
