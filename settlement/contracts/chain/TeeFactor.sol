// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {TdxQuote} from "./TdxQuote.sol";

interface ITeeCouncil {
    function noteTeeUse() external;
}

/// @title Keys that were generated inside an admitted program on an admitted TDX machine
/// @notice One contract serves all chains of a deployment. A chain on which the factor is on finalizes after
/// the usual delay only with such a key's signature of each batch.
///
///     the governor (a timelock)   admitPlatformKey, admitPlatform, admitMeasurement, revoke, setRequired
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

    enum Flag {
        Unset,
        Off,
        On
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

    uint256 private constant KEY_LIFETIME = 30 days;

    address public immutable governor;
    address public immutable council;

    /// The number of the last admission.
    uint64 public admissionCount;
    mapping(uint64 number => Admission) public admissions;
    /// The admission that stands, by keccak(x, y); 0: none.
    mapping(bytes32 id => uint64) public admitted;
    mapping(address key => Key) public keys;
    /// The factor that this one has replaced, or 0. Its flags and platforms cannot be listed, so they count until they
    /// are set here.
    TeeFactor public previous;
    bool private _previousNamesPlatforms;
    mapping(address chain => Flag) private _flags;
    mapping(bytes32 platformId => uint64) private _lastAdmission;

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
    /// The platform has had another admission since this one was proposed.
    error AdmissionOutdated(uint64 last);

    constructor(address governor_, address council_) {
        (governor, council) = (governor_, council_);
    }

    // ---- governance

    /// @notice For the council: continue another factor, whose admissions keep their numbers. Its keys do not count.
    /// @param previous_ 0 if there is none
    function takeOver(TeeFactor previous_) external {
        if (msg.sender != council || admissionCount != 0 || address(previous) != address(0)) revert Unauthorized();
        if (address(previous_) == address(0)) return;
        (previous, admissionCount) = (previous_, previous_.admissionCount());
        try previous_.lastAdmission(0) {
            _previousNamesPlatforms = true;
        } catch {} // the first factor lacks the function
        for (uint64 number = 1; number <= admissionCount; ++number) {
            Admission memory a;
            (a.kind, a.tcbSvn, a.qeSvn, a.x, a.y) = previous_.admissions(number);
            // Storing those that have ended could exceed a transaction's gas.
            if (a.kind == Kind.Revoked) continue;
            (admissions[number], admitted[_id(a.x, a.y)]) = (a, number);
            emit Admitted(number, a);
        }
    }

    /// @notice Admit a platform's key, and end its previous one. The key changes with the microcode, and whoever
    /// broke the old microcode may have the old key. The contract cannot know that the key is Intel's:
    /// `tandem l1 verify` checks its certificates.
    /// @param platformId keccak of the PPID in the key's certificate, which stays the same
    /// @param previous   the platform's `lastAdmission`. Anybody may execute the timelock's operations, in any order,
    /// and an older one must not undo a newer one.
    function admitPlatformKey(bytes32 platformId, uint64 previous, bytes32 x, bytes32 y, bytes16 tcbSvn, uint16 qeSvn)
        external
    {
        if (msg.sender != governor) revert Unauthorized();
        if (previous != lastAdmission(platformId)) revert AdmissionOutdated(lastAdmission(platformId));
        // By its key, which `admitPlatform` may have admitted again under another number.
        uint64 standing = previous == 0 ? 0 : admitted[_lastKey(platformId)];
        if (standing != 0) _revoke(standing);
        _admit(Admission(Kind.Platform, tcbSvn, qeSvn, x, y));
        _lastAdmission[platformId] = admissionCount;
    }

    /// @notice The number of a platform's latest admission, which may have ended; 0: none.
    function lastAdmission(bytes32 platformId) public view returns (uint64 number) {
        number = _lastAdmission[platformId];
        if (number == 0 && _previousNamesPlatforms) number = previous.lastAdmission(platformId);
    }

    /// @notice Admit a key that names no platform, so that only `revoke` ends it.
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

    function setRequired(address chain, bool on) external {
        if (msg.sender != governor && (on || msg.sender != council)) revert Unauthorized();
        _flags[chain] = on ? Flag.On : Flag.Off;
        if (on) ITeeCouncil(council).noteTeeUse();
        emit RequiredSet(chain, on);
    }

    /// @notice Whether the factor is on.
    function required(address chain) external view returns (bool) {
        Flag flag = _flags[chain];
        return flag == Flag.Unset ? address(previous) != address(0) && previous.required(chain) : flag == Flag.On;
    }

    // ---- keys

    /// @notice Register the key that a quote vouches for.
    /// @param quote       its report data is keccak(abi.encode(key, this contract, hash of the block)) and 32 zeros
    /// @param platform    number of the admission of the platform that made it
    /// @param blockNumber of L1
    function register(bytes calldata quote, uint64 platform, address key, uint256 blockNumber) external {
        Admission memory p = admissions[platform];
        if (p.kind != Kind.Platform) revert UnknownPlatform();
        (bytes calldata report, uint16 qeSvn) = TdxQuote.authenticate(quote, p.x, p.y);
        bytes32 measured = TdxQuote.measurement(report);
        uint64 measurement = admitted[_id(measured, 0)];
        if (admissions[measurement].kind != Kind.Measurement) revert UnknownMeasurement(measured);
        if (!TdxQuote.reaches(report, p.tcbSvn) || qeSvn < p.qeSvn) revert SecurityVersionTooLow();
        bytes32 recent = blockhash(blockNumber);
        if (recent == 0) revert QuoteTooOld();
        // A malformed signature recovers to address 0.
        if (key == address(0) || !TdxQuote.binds(report, keccak256(abi.encode(key, address(this), recent)))) {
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

    function _admit(Admission memory a) private {
        if (msg.sender != governor) revert Unauthorized();
        bytes32 id = _id(a.x, a.y);
        if (admitted[id] != 0) _revoke(admitted[id]);
        uint64 number = ++admissionCount;
        (admissions[number], admitted[id]) = (a, number);
        emit Admitted(number, a);
    }

    /// The id of the key in a platform's last admission. `takeOver` skips admissions that have ended, so any of the
    /// earlier factors may be the last to have it.
    function _lastKey(bytes32 platformId) private view returns (bytes32) {
        uint64 number = lastAdmission(platformId);
        for (TeeFactor factor = this; address(factor) != address(0);) {
            (,,, bytes32 x, bytes32 y) = factor.admissions(number);
            if (x != 0 || y != 0) return _id(x, y);
            try factor.previous() returns (TeeFactor older) {
                factor = older;
            } catch {
                break; // the first factor lacks the function
            }
        }
        return _id(0, 0);
    }

    function _revoke(uint64 number) private {
        Admission storage a = admissions[number];
        a.kind = Kind.Revoked;
        delete admitted[_id(a.x, a.y)];
        emit Revoked(number);
    }

    function _stands(Key memory k) private view returns (bool) {
        return admissions[k.platform].kind != Kind.Revoked && admissions[k.measurement].kind != Kind.Revoked;
    }

    function _id(bytes32 x, bytes32 y) private pure returns (bytes32) {
        return keccak256(abi.encode(x, y));
    }
}
