// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {P256} from "@openzeppelin/contracts/utils/cryptography/P256.sol";

/// @title Reads and authenticates a version 4 quote of Intel TDX
/// @notice Source: Intel TDX DCAP Quoting Library API, appendix 3. Numbers in a quote are little-endian; keys and
/// signatures are big-endian.
///
///        0  header: version, key type, TEE type, vendor
///       48  TD report: security versions, measurements, attributes, report data
///      636  signature of the first 632 bytes, by the attestation key
///      700  attestation key
///      770  report of the quoting enclave (QE), whose data is SHA-256(attestation key, authentication data)
///     1154  signature of that report, by the platform key (PCK)
///     1218  length of the authentication data, which follows
///
/// The certificates behind that are not read, and may be left out.
library TdxQuote {
    uint256 private constant TCB_SVN = 48;
    uint256 private constant SEAM_SIGNER = 112;
    uint256 private constant TD_ATTRIBUTES = 168;
    uint256 private constant MRTD = 184;
    uint256 private constant RTMRS = 376;
    uint256 private constant REPORT_DATA = 568;
    uint256 private constant SIGNED_BYTES = 632;
    uint256 private constant SIGNATURE = 636;
    uint256 private constant KEY = 700;
    uint256 private constant CERTIFICATION_TYPE = 764;
    uint256 private constant QE_REPORT = 770;
    uint256 private constant QE_SIGNATURE = 1154;
    uint256 private constant AUTH_LENGTH = 1218;
    uint256 private constant AUTH = 1220;

    /// Version 4, ECDSA with P-256, TDX.
    bytes8 private constant HEADER = 0x0400020081000000;
    bytes16 internal constant INTEL = 0x939a7233f79c4ca9940a0db3957f0607;
    /// The identity that Intel publishes for its TD quoting enclave. Of the attributes, INIT and PROVISION_KEY are
    /// set, MODE64BIT is free, and all others, DEBUG among them, are clear.
    bytes32 internal constant QE_SIGNER = 0xdc9e2a7c6f948f17474e34a7fc43ed030f7c1563f1babddf6340c82e0e54a8c5;
    uint16 internal constant QE_PRODUCT = 2;
    bytes8 internal constant QE_ATTRIBUTES = 0x1100000000000000;
    bytes8 internal constant QE_ATTRIBUTES_MASK = 0xfbffffffffffffff;
    /// The host chooses a virtual machine's attributes, and they are not measured. Only LASS (bit 27),
    /// SEPT_VE_DISABLE (28), PKS (30), KL (31) and PERFMON (63) may be set. Among the others are those for debugging
    /// and profiling, and MIGRATABLE (29), with which the host can take the key away. Source: Linux's asm/shared/tdx.h.
    bytes8 internal constant TD_ATTRIBUTES_ALLOWED = 0x000000d800000080;

    /// Too short, or not a version 4 quote of TDX with a report of the quoting enclave.
    error BadQuote();
    /// The platform key did not sign the quoting enclave's report.
    error BadPlatformSignature();
    error UnknownQuotingEnclave();
    /// The quoting enclave's report is about another attestation key.
    error AttestationKeyUnbound();
    error BadQuoteSignature();
    /// The host can debug or migrate this virtual machine, or its TDX module is not Intel's production module.
    error DebugQuote();

    /// @notice Reverts unless the platform with the key (x, y) vouches for the quote, and debugging is off.
    /// The functions below may be used only after this one.
    function authenticate(bytes calldata quote, bytes32 x, bytes32 y) internal view {
        if (quote.length < AUTH || bytes8(quote) != HEADER || bytes16(quote[12:]) != INTEL) revert BadQuote();
        uint256 end = AUTH + _u16(quote, AUTH_LENGTH);
        if (_u16(quote, CERTIFICATION_TYPE) != 6 || quote.length < end) revert BadQuote();
        bytes calldata report = quote[QE_REPORT:QE_SIGNATURE];
        if (!_signed(report, quote[QE_SIGNATURE:], x, y)) revert BadPlatformSignature();
        if (
            bytes32(report[128:]) != QE_SIGNER || _u16(report, 256) != QE_PRODUCT || bytes4(report[16:]) != 0
                || bytes8(report[48:]) & QE_ATTRIBUTES_MASK != QE_ATTRIBUTES
        ) revert UnknownQuotingEnclave();
        bytes32 bound = sha256(bytes.concat(quote[KEY:CERTIFICATION_TYPE], quote[AUTH:end]));
        if (bytes32(report[320:]) != bound || bytes32(report[352:]) != 0) revert AttestationKeyUnbound();
        if (!_signed(quote[:SIGNED_BYTES], quote[SIGNATURE:], bytes32(quote[KEY:]), bytes32(quote[KEY + 32:]))) {
            revert BadQuoteSignature();
        }
        // The module's signer (48 bytes) and attributes (8), then the virtual machine's attributes.
        if (
            bytes32(quote[SEAM_SIGNER:]) != 0 || bytes24(quote[SEAM_SIGNER + 32:]) != 0
                || bytes8(quote[TD_ATTRIBUTES:]) & ~TD_ATTRIBUTES_ALLOWED != 0
        ) revert DebugQuote();
    }

    /// @notice keccak(MRTD, RTMR0 to RTMR3): firmware, configuration, kernel and what it loaded.
    function measurement(bytes calldata quote) internal pure returns (bytes32) {
        return keccak256(bytes.concat(quote[MRTD:MRTD + 48], quote[RTMRS:REPORT_DATA]));
    }

    /// @notice Whether each of TDX's sixteen security versions, and the quoting enclave's, is at least as given.
    function reaches(bytes calldata quote, bytes16 tcbSvn, uint16 qeSvn) internal pure returns (bool) {
        for (uint256 i = 0; i < 16; ++i) {
            if (quote[TCB_SVN + i] < tcbSvn[i]) return false;
        }
        return _u16(quote, QE_REPORT + 258) >= qeSvn;
    }

    /// @notice Whether the report data is this hash and 32 zeros.
    function binds(bytes calldata quote, bytes32 hash) internal pure returns (bool) {
        return bytes32(quote[REPORT_DATA:]) == hash && bytes32(quote[REPORT_DATA + 32:]) == 0;
    }

    /// Intel's signatures may have either s; P256 takes only the lower one.
    function _signed(bytes calldata message, bytes calldata signature, bytes32 x, bytes32 y)
        internal
        view
        returns (bool)
    {
        uint256 s = uint256(bytes32(signature[32:]));
        if (s > P256.N / 2 && s < P256.N) s = P256.N - s;
        return P256.verifyNative(sha256(message), bytes32(signature), bytes32(s), x, y);
    }

    function _u16(bytes calldata data, uint256 offset) internal pure returns (uint16) {
        return uint16(uint8(data[offset])) | uint16(uint8(data[offset + 1])) << 8;
    }
}
