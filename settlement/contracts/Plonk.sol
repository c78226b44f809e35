// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title PLONK with KZG commitments on BLS12-381
/// @notice Twin of prover/plonk/verify.c. docs/internals/wrap.md has the layout of keys and proofs.
library Plonk {
    struct Challenges {
        uint256 beta;
        uint256 gamma;
        uint256 delta;
        uint256 alpha;
        uint256 z;
        uint256 v;
        uint256 u;
    }

    struct Key {
        address page; // its code is a zero byte and the key
        bytes32 hash;
        uint256 rows;
        uint256 root; // of unity
    }

    uint256 internal constant R = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001;
    uint256 internal constant VERSION = 1;
    uint256 internal constant KEY_BYTES = 2080;
    uint256 internal constant TAU_AT = 1888;
    uint256 private constant P = 0x7f000001;

    // Offsets in a proof.
    uint256 private constant PRODUCT_AT = 576;
    uint256 private constant QUOTIENT_AT = 768;
    uint256 private constant VALUES_AT = 1248;
    uint256 private constant OPENINGS_AT = 2272;
    uint256 private constant PROOF_BYTES = 2464;

    // Indices of values. q0 to q4 come first.
    uint256 private constant QA = 5;
    uint256 private constant QB = 6;
    uint256 private constant QN = 7;
    uint256 private constant QC = 8;
    uint256 private constant ARITHMETIC = 9;
    uint256 private constant FULL = 10;
    uint256 private constant PARTIAL = 11;
    uint256 private constant RANGE = 12;
    uint256 private constant TABLE = 13;
    uint256 private constant SIGMA = 14;
    uint256 private constant W = 19;
    uint256 private constant MULTIPLICITY = 24;
    uint256 private constant PRODUCT = 25;
    uint256 private constant SUM = 26;
    uint256 private constant NEXT = 27; // w0, w1, w2, product and sum in the next row

    /// Columns, parts of the quotient, opening proofs, generator.
    uint256 private constant POINTS = 35;
    address private constant MODEXP = address(0x05);
    address private constant G1_ADD = address(0x0b);
    address private constant G1_MSM = address(0x0c);
    address private constant PAIRING = address(0x0f);

    bytes private constant G1 = hex"17f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb"
        hex"08b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1";
    bytes private constant MINUS_G2 = hex"024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8"
        hex"13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e"
        hex"0d1b3cc2c7027888be51d9ef691d77bcb679afda66c73f17f9ee3837a55024f78c71363275a75d75d86bab79f74782aa"
        hex"13fa4d4a0ad8b1ce186ed5061789213d993923066dddaf1040bc3ff59f825c78df74f2d75467e25e0f55f8a00fa030ed";

    error BadWrap();
    /// L1 lacks EIP-2537.
    error NoPairingPrecompiles();

    /// @notice Reverts unless the proof is valid. A point that is not in the subgroup uses up the call's gas.
    function verify(Key memory key, uint32[9] calldata statement, bytes calldata proof) internal view {
        if (proof.length != PROOF_BYTES) revert BadWrap();
        uint256[32] memory e = abi.decode(proof[VALUES_AT:OPENINGS_AT], (uint256[32]));
        for (uint256 i = 0; i < 32; ++i) {
            if (e[i] >= R) revert BadWrap();
        }
        Challenges memory c = _challenges(key.hash, statement, proof);
        uint256 power = c.z;
        for (uint256 rows = key.rows; rows > 1; rows >>= 1) {
            power = mulmod(power, power, R);
        }
        if (power == 1) revert BadWrap();
        uint256[POINTS] memory scalars = _scalars(e, c, power, _quotient(key, statement, e, c, power));
        (scalars[32], scalars[33]) = (c.z, mulmod(c.u, mulmod(c.z, key.root, R), R));
        _checkOpenings(key.page.code, proof, scalars, c.u);
    }

    function pow(uint256 base, uint256 exponent) internal view returns (uint256) {
        return uint256(bytes32(_call(MODEXP, abi.encode(32, 32, 32, base, exponent, R), 32)));
    }

    // ---- the transcript

    function _challenges(bytes32 state, uint32[9] calldata statement, bytes calldata proof)
        private
        pure
        returns (Challenges memory c)
    {
        state = keccak256(abi.encodePacked(state, statement, proof[:PRODUCT_AT]));
        (c.beta, c.gamma, c.delta) = (_draw(state, 0), _draw(state, 1), _draw(state, 2));
        state = keccak256(abi.encodePacked(state, proof[PRODUCT_AT:QUOTIENT_AT]));
        c.alpha = _draw(state, 0);
        state = keccak256(abi.encodePacked(state, proof[QUOTIENT_AT:VALUES_AT]));
        c.z = _draw(state, 0);
        state = keccak256(abi.encodePacked(state, proof[VALUES_AT:OPENINGS_AT]));
        c.v = _draw(state, 0);
        c.u = _draw(keccak256(abi.encodePacked(state, proof[OPENINGS_AT:])), 0);
    }

    function _draw(bytes32 state, uint8 index) private pure returns (uint256) {
        return uint256(keccak256(abi.encodePacked(state, index))) & type(uint256).max >> 3;
    }

    // ---- constraints

    /// The weighed constraints over zⁿ − 1. That factor cancels in the terms with a Lagrange polynomial.
    function _quotient(
        Key memory key,
        uint32[9] calldata statement,
        uint256[32] memory e,
        Challenges memory c,
        uint256 power
    ) private view returns (uint256) {
        uint256[11] memory terms;
        _gates(terms, e);
        (terms[8], terms[10]) = (_copies(e, c), _ranges(e, c.delta));
        uint256 sum = 0;
        for (uint256 i = 11; i > 0; --i) {
            sum = _mulAdd(sum, c.alpha, terms[i - 1]);
        }
        (uint256 first, uint256 second) = _inputs(statement);
        first = _sub(mulmod(pow(c.alpha, 9), _sub(e[PRODUCT], 1), R), first);
        // first / (n (z − 1)) − ω second / (n (z − ω)) + sum / (zⁿ − 1), over one denominator.
        (uint256 a, uint256 b) = (_sub(c.z, 1), _sub(c.z, key.root));
        first = _sub(mulmod(first, b, R), mulmod(mulmod(second, key.root, R), a, R));
        (a, b) = (mulmod(key.rows, mulmod(a, b, R), R), _sub(power, 1));
        return mulmod(_mulAdd(first, b, mulmod(sum, a, R)), pow(mulmod(a, b, R), R - 2), R);
    }

    function _inputs(uint32[9] calldata statement) private pure returns (uint256 first, uint256 second) {
        for (uint256 i = 9; i > 0; --i) {
            uint256 element = statement[i - 1];
            if (element >= P) revert BadWrap();
            if (i > 5) second = second << 32 | element;
            else first = first << 32 | element;
        }
    }

    function _gates(uint256[11] memory terms, uint256[32] memory e) private pure {
        unchecked {
            uint256 sum = _mulAdd(e[QN], e[NEXT], e[QC]);
            for (uint256 i = 0; i < 5; ++i) {
                sum = _mulAdd(e[i], e[W + i], sum);
            }
            sum = _mulAdd(e[QA], mulmod(e[W + 1], e[W + 2], R), sum);
            terms[0] = mulmod(e[ARITHMETIC], _mulAdd(e[QB], mulmod(e[W + 3], e[W + 4], R), sum), R);

            uint256[3] memory full = [_sBox(e[W], e[0]), _sBox(e[W + 1], e[1]), _sBox(e[W + 2], e[2])];
            uint256[3] memory inner = [e[W + 3], e[W + 1], e[W + 2]];
            terms[4] = mulmod(e[PARTIAL], _sub(e[W + 3], full[0]), R);
            _mix(full, 1);
            _mix(inner, 2);
            inner[0] = _sBox(inner[0], e[1]);
            _mix(inner, 2);
            for (uint256 i = 0; i < 3; ++i) {
                terms[1 + i] = mulmod(e[FULL], _sub(e[NEXT + i], full[i]), R);
                terms[5 + i] = mulmod(e[PARTIAL], _sub(e[NEXT + i], inner[i]), R);
            }
        }
    }

    function _sBox(uint256 x, uint256 roundConstant) private pure returns (uint256) {
        x = addmod(x, roundConstant, R);
        uint256 square = mulmod(x, x, R);
        return mulmod(mulmod(square, square, R), x, R);
    }

    /// The external matrix for `last` = 1, the internal one for 2.
    function _mix(uint256[3] memory s, uint256 last) private pure {
        uint256 sum = addmod(addmod(s[0], s[1], R), s[2], R);
        (s[0], s[1], s[2]) = (addmod(s[0], sum, R), addmod(s[1], sum, R), _mulAdd(s[2], last, sum));
    }

    function _copies(uint256[32] memory e, Challenges memory c) private pure returns (uint256) {
        (uint256 own, uint256 other, uint256 label) = (e[PRODUCT], e[NEXT + 3], c.z);
        for (uint256 i = 0; i < 5; ++i) {
            uint256 wire = addmod(e[W + i], c.gamma, R);
            own = mulmod(own, _mulAdd(c.beta, label, wire), R);
            other = mulmod(other, _mulAdd(c.beta, e[SIGMA + i], wire), R);
            label = mulmod(label, 7, R);
        }
        return _sub(other, own);
    }

    function _ranges(uint256[32] memory e, uint256 delta) private pure returns (uint256 above) {
        uint256 below = addmod(delta, e[TABLE], R);
        above = _mulAdd(_sub(e[NEXT + 4], e[SUM]), below, e[MULTIPLICITY]);
        for (uint256 i = 1; i < 5; ++i) {
            uint256 limb = addmod(delta, e[W + i], R);
            (above, below) = (_sub(mulmod(above, limb, R), mulmod(e[RANGE], below, R)), mulmod(below, limb, R));
        }
    }

    // ---- openings

    /// Of all points but the opening proofs.
    function _scalars(uint256[32] memory e, Challenges memory c, uint256 power, uint256 quotient)
        private
        pure
        returns (uint256[POINTS] memory scalars)
    {
        unchecked {
            (uint256 weight, uint256 value) = (1, 0);
            for (uint256 i = 0; i < NEXT; ++i) {
                (scalars[i], value) = (weight, _mulAdd(weight, e[i], value));
                weight = mulmod(weight, c.v, R);
            }
            value = _mulAdd(weight, quotient, value);
            for (uint256 i = 0; i < 5; ++i) {
                (scalars[NEXT + i], weight) = (weight, mulmod(weight, power, R));
                (uint256 column, uint256 shifted) = (i < 3 ? W + i : PRODUCT + i - 3, mulmod(c.u, scalars[i], R));
                (scalars[column], value) = (addmod(scalars[column], shifted, R), _mulAdd(shifted, e[NEXT + i], value));
            }
            scalars[POINTS - 1] = _sub(0, value);
        }
    }

    /// Every point passes through the MSM, which checks its encoding and the subgroup. The addition would not.
    function _checkOpenings(bytes memory page, bytes calldata proof, uint256[POINTS] memory scalars, uint256 u)
        private
        view
    {
        unchecked {
            bytes memory points = bytes.concat(proof[:VALUES_AT], proof[OPENINGS_AT:], G1);
            bytes memory input = new bytes(160 * POINTS);
            for (uint256 i = 0; i < POINTS; ++i) {
                if (i < W) _pad(input, 160 * i, page, 1 + 64 + 96 * i);
                else _pad(input, 160 * i, points, 96 * (i - W));
                assembly ("memory-safe") {
                    mstore(add(input, mul(160, add(i, 1))), mload(add(scalars, mul(32, i))))
                }
            }
            bytes memory right = bytes.concat(_call(G1_MSM, input, 128), _padded(MINUS_G2, 0, 2));
            input = _call(G1_MSM, bytes.concat(_padded(points, VALUES_AT + 96, 1), bytes32(u)), 128);
            input = _call(G1_ADD, bytes.concat(input, _padded(points, VALUES_AT, 1)), 128);
            input = _call(PAIRING, bytes.concat(input, _padded(page, 1 + TAU_AT, 2), right), 32);
            if (uint256(bytes32(input)) != 1) revert BadWrap();
        }
    }

    /// Two coordinates of 48 bytes go into 64 each, which were zero.
    function _pad(bytes memory to, uint256 toOffset, bytes memory from, uint256 fromOffset) private pure {
        assembly ("memory-safe") {
            mcopy(add(add(to, 48), toOffset), add(add(from, 32), fromOffset), 48)
            mcopy(add(add(to, 112), toOffset), add(add(from, 80), fromOffset), 48)
        }
    }

    function _padded(bytes memory from, uint256 offset, uint256 pairs) private pure returns (bytes memory to) {
        to = new bytes(128 * pairs);
        for (uint256 i = 0; i < pairs; ++i) {
            _pad(to, 128 * i, from, offset + 96 * i);
        }
    }

    /// An address without a precompile answers with success and no data.
    function _call(address precompile, bytes memory input, uint256 length) private view returns (bytes memory) {
        (bool done, bytes memory output) = precompile.staticcall(input);
        if (!done) revert BadWrap();
        if (output.length != length) revert NoPairingPrecompiles();
        return output;
    }

    function _mulAdd(uint256 a, uint256 b, uint256 plus) private pure returns (uint256) {
        return addmod(mulmod(a, b, R), plus, R);
    }

    /// For b ≤ R.
    function _sub(uint256 a, uint256 b) private pure returns (uint256) {
        unchecked {
            return addmod(a, R - b, R);
        }
    }
}
