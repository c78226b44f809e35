// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {TdxQuote2} from "./TdxQuote2.sol";
import {TeeFactor} from "./TeeFactor.sol";

/// @title The TEE factor for quotes of version 4 or 5, in which a platform has one key at a time
/// @notice TeeFactor cannot change: its code is part of the council's creation code, and so of the addresses that
/// upgraded chains have. An admission by `admitPlatform` names no platform, so only `revoke` ends it.
contract TeeFactor2 is TeeFactor {
    /// The number of a platform's latest admission, which may have ended; 0: none.
    mapping(bytes32 platformId => uint64) public lastAdmission;
    /// The factor that this one has replaced, or 0. Flags cannot be listed, so its own count until they are set here.
    TeeFactor public previous;
    mapping(address chain => bool) private _flagSet;

    /// The platform has had another admission since this one was proposed.
    error AdmissionOutdated(uint64 last);

    constructor(address governor_, address council_) TeeFactor(governor_) {
        council = council_;
    }

    /// @notice For the council: continue another factor, whose admissions keep their numbers.
    /// @param previous_ 0 if there is none
    function takeOver(TeeFactor previous_) external {
        if (msg.sender != council || admissionCount != 0 || address(previous) != address(0)) revert Unauthorized();
        if (address(previous_) == address(0)) return;
        (previous, admissionCount) = (previous_, previous_.admissionCount());
        for (uint64 number = 1; number <= admissionCount; ++number) {
            Admission memory a;
            (a.kind, a.tcbSvn, a.qeSvn, a.x, a.y) = previous_.admissions(number);
            if (a.kind == Kind.Revoked) continue;
            (admissions[number], admitted[_id(a.x, a.y)]) = (a, number);
            emit Admitted(number, a);
        }
    }

    function setRequired(address chain, bool on) public override {
        super.setRequired(chain, on);
        _flagSet[chain] = true;
    }

    /// @inheritdoc TeeFactor
    function required(address chain) external view override returns (bool) {
        return _required[chain] || (address(previous) != address(0) && !_flagSet[chain] && previous.required(chain));
    }

    /// @notice Admit a platform's key, and end its previous one. The key changes with the microcode, and whoever
    /// broke the old microcode may have the old key.
    /// @param platformId keccak of the PPID in the key's certificate, which stays the same
    /// @param previous   the platform's `lastAdmission`. Anybody may execute the timelock's operations, in any order,
    /// and an older one must not undo a newer one.
    function admitPlatformKey(bytes32 platformId, uint64 previous, bytes32 x, bytes32 y, bytes16 tcbSvn, uint16 qeSvn)
        external
    {
        if (msg.sender != governor) revert Unauthorized();
        if (previous != lastAdmission[platformId]) revert AdmissionOutdated(lastAdmission[platformId]);
        // By its key, which `admitPlatform` may have admitted again under another number.
        uint64 standing = previous == 0 ? 0 : admitted[_id(admissions[previous].x, admissions[previous].y)];
        if (standing != 0) _revoke(standing);
        _admit(Admission(Kind.Platform, tcbSvn, qeSvn, x, y));
        lastAdmission[platformId] = admissionCount;
    }

    /// @inheritdoc TeeFactor
    function register(bytes calldata quote, uint64 platform, address key, uint256 blockNumber) external override {
        Admission memory p = admissions[platform];
        if (p.kind != Kind.Platform) revert UnknownPlatform();
        (bytes calldata report, uint16 qeSvn) = TdxQuote2.authenticate(quote, p.x, p.y);
        bytes32 measured = TdxQuote2.measurement(report);
        uint64 measurement = admitted[_id(measured, 0)];
        if (admissions[measurement].kind != Kind.Measurement) revert UnknownMeasurement(measured);
        if (!TdxQuote2.reaches(report, p.tcbSvn) || qeSvn < p.qeSvn) revert SecurityVersionTooLow();
        bytes32 recent = blockhash(blockNumber);
        if (recent == 0) revert QuoteTooOld();
        // A malformed signature recovers to address 0.
        if (key == address(0) || !TdxQuote2.binds(report, keccak256(abi.encode(key, address(this), recent)))) {
            revert ReportDataMismatch();
        }
        if (keys[key].expiry != 0) revert KeyKnown();
        uint64 expiry = uint64(block.timestamp + KEY_LIFETIME);
        keys[key] = Key(expiry, platform, measurement);
        emit KeyRegistered(key, expiry, platform, measurement);
    }
}
