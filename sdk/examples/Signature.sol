// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

interface IEd25519 {
    function verify(bytes32 key, bytes32 r, bytes32 s, bytes calldata message) external view returns (bool);
}

/// Calls a program as it would a contract, and outlives its failure.
contract Notary {
    event Checked(bool answered, bool valid);

    function check(IEd25519 verifier, bytes32 key, bytes32 r, bytes32 s, bytes calldata message) external {
        try verifier.verify(key, r, s, message) returns (bool valid) {
            emit Checked(true, valid);
        } catch {
            emit Checked(false, false);
        }
    }
}

/// The twin of signature.c, after RFC 8032 and FIPS 180-4. It is for comparison, and has not been audited.
contract Signature is IEd25519 {
    uint256 private constant P = 2 ** 255 - 19;
    uint256 private constant ORDER = 2 ** 252 + 27742317777372353535851937790883648493;
    uint256 private constant D = 0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3;
    uint256 private constant BASE_Y = 0x6666666666666666666666666666666666666666666666666666666666666658;
    uint256 private constant LOW = 2 ** 64 - 1;
    /// SHA-512's 80 round constants, then its first state.
    bytes private constant SHA = hex"428a2f98d728ae227137449123ef65cdb5c0fbcfec4d3b2fe9b5dba58189dbbc3956c25bf348b538"
        hex"59f111f1b605d019923f82a4af194f9bab1c5ed5da6d8118d807aa98a303024212835b0145706fbe"
        hex"243185be4ee4b28c550c7dc3d5ffb4e272be5d74f27b896f80deb1fe3b1696b19bdc06a725c71235"
        hex"c19bf174cf692694e49b69c19ef14ad2efbe4786384f25e30fc19dc68b8cd5b5240ca1cc77ac9c65"
        hex"2de92c6f592b02754a7484aa6ea6e4835cb0a9dcbd41fbd476f988da831153b5983e5152ee66dfab"
        hex"a831c66d2db43210b00327c898fb213fbf597fc7beef0ee4c6e00bf33da88fc2d5a79147930aa725"
        hex"06ca6351e003826f142929670a0e6e7027b70a8546d22ffc2e1b21385c26c9264d2c6dfc5ac42aed"
        hex"53380d139d95b3df650a73548baf63de766a0abb3c77b2a881c2c92e47edaee692722c851482353b"
        hex"a2bfe8a14cf10364a81a664bbc423001c24b8b70d0f89791c76c51a30654be30d192e819d6ef5218"
        hex"d69906245565a910f40e35855771202a106aa07032bbd1b819a4c116b8d2d0c81e376c085141ab53"
        hex"2748774cdf8eeb9934b0bcb5e19b48a8391c0cb3c5c95a634ed8aa4ae3418acb5b9cca4f7763e373"
        hex"682e6ff3d6b2b8a3748f82ee5defb2fc78a5636f43172f6084c87814a1f0ab728cc702081a6439ec"
        hex"90befffa23631e28a4506cebde82bde9bef9a3f7b2c67915c67178f2e372532bca273eceea26619c"
        hex"d186b8c721c0c207eada7dd6cde0eb1ef57d4f7fee6ed17806f067aa72176fba0a637dc5a2c898a6"
        hex"113f9804bef90dae1b710b35131c471b28db77f523047d8432caab7b40c724933c9ebe0a15c9bebc"
        hex"431d67c49c100d4c4cc5d4becb3e42b6597f299cfc657e2a5fcb6fab3ad6faec6c44198c4a475817"
        hex"6a09e667f3bcc908bb67ae8584caa73b3c6ef372fe94f82ba54ff53a5f1d36f1510e527fade682d1"
        hex"9b05688c2b3e6c1f1f83d9abfb41bd6b5be0cd19137e2179";

    function verify(bytes32 key, bytes32 r, bytes32 s, bytes calldata message) external view returns (bool) {
        (uint256 low, uint256 high) = _sha512(abi.encodePacked(r, key, message));
        uint256 k = addmod(mulmod(_reverse(high), type(uint256).max % ORDER + 1, ORDER), _reverse(low), ORDER);
        uint256 n = _reverse(uint256(s));
        // The base, minus the key, and their sum.
        uint256[4][3] memory table = [_point(BASE_Y), _point(_reverse(uint256(key)) ^ 1 << 255), _point(BASE_Y)];
        if (n >= ORDER || table[1][2] == 0) return false;
        _add(table[2], table[1]);
        uint256[4] memory sum = [uint256(0), 1, 1, 0];
        unchecked {
            for (uint256 bit = 253; bit-- > 0;) {
                _add(sum, sum);
                uint256 digits = (n >> bit & 1) + 2 * (k >> bit & 1);
                if (digits > 0) _add(sum, table[digits - 1]);
            }
        }
        uint256 inverse = _pow(sum[2], P - 2);
        return _reverse(uint256(r)) == mulmod(sum[0], inverse, P) << 255 | mulmod(sum[1], inverse, P);
    }

    /// X, Y, Z and T; zeros if it is not on the curve.
    function _point(uint256 encoded) private view returns (uint256[4] memory point) {
        uint256 y = encoded % 2 ** 255 % P;
        uint256 square = mulmod(y, y, P);
        square = mulmod(square + P - 1, _pow(mulmod(D, square, P) + 1, P - 2), P);
        uint256 x = _pow(square, (P + 3) / 8);
        if (mulmod(x, x, P) != square) x = mulmod(x, _pow(2, (P - 1) / 4), P);
        if (x % 2 != encoded >> 255) x = (P - x) % P;
        if (mulmod(x, x, P) == square) point = [x, y, 1, mulmod(x, y, P)];
    }

    function _add(uint256[4] memory p, uint256[4] memory q) private pure {
        unchecked {
            uint256 a = mulmod(p[1] + P - p[0], q[1] + P - q[0], P);
            uint256 b = mulmod(p[1] + p[0], q[1] + q[0], P);
            (uint256 c, uint256 d) = (mulmod(mulmod(p[3], q[3], P), 2 * D, P), mulmod(2 * p[2], q[2], P));
            (a, b, c, d) = (b + P - a, d + P - c, d + c, b + a);
            (p[0], p[1], p[2], p[3]) = (mulmod(a, b, P), mulmod(c, d, P), mulmod(b, c, P), mulmod(a, d, P));
        }
    }

    function _pow(uint256 base, uint256 exponent) private view returns (uint256) {
        (, bytes memory power) = address(5).staticcall(abi.encode(32, 32, 32, base, exponent, P));
        return abi.decode(power, (uint256));
    }

    function _reverse(uint256 x) private pure returns (uint256 y) {
        for (uint256 i = 0; i < 32; ++i) {
            (x, y) = (x >> 8, y << 8 | x & 255);
        }
    }

    function _sha512(bytes memory data) private pure returns (uint256 first, uint256 second) {
        data = abi.encodePacked(data, hex"80", new bytes(127 - (data.length + 16) % 128), uint128(8 * data.length));
        bytes memory constants = SHA;
        for (uint256 i = 0; i < 4; ++i) {
            (first, second) = (first << 64 | _word(constants, 80 + i), second << 64 | _word(constants, 84 + i));
        }
        uint256[80] memory w;
        unchecked {
            for (uint256 start = 0; start < data.length / 8; start += 16) {
                (uint256 x, uint256 y) = (first, second); // a to d, and e to h
                for (uint256 i = 0; i < 80; ++i) {
                    w[i] = i < 16
                        ? _word(data, start + i)
                        : w[i - 16] + w[i - 7] + _sigma(w[i - 15], 1, 8, 71) + _sigma(w[i - 2], 19, 61, 70) & LOW;
                    uint256 t = y + _sigma(y >> 192, 14, 18, 41) + ((y >> 192 & y >> 128) ^ (~y >> 192 & y >> 64));
                    t += w[i] + _word(constants, i);
                    y = x + t << 192 | y >> 64;
                    t += _sigma(x >> 192, 28, 34, 39) + ((x >> 192 & (x >> 128 ^ x >> 64)) ^ (x >> 128 & x >> 64));
                    x = t << 192 | x >> 64;
                }
                (first, second) = (_addLanes(first, x), _addLanes(second, y));
            }
        }
    }

    /// Three rotations, in the low 64 bits. One by 64 + n is a shift by n.
    function _sigma(uint256 x, uint256 a, uint256 b, uint256 c) private pure returns (uint256) {
        x |= x << 64;
        return x >> a ^ x >> b ^ x >> c;
    }

    function _addLanes(uint256 a, uint256 b) private pure returns (uint256) {
        uint256 tops = type(uint256).max / LOW << 63;
        return (a & ~tops) + (b & ~tops) ^ (a ^ b) & tops;
    }

    function _word(bytes memory data, uint256 index) private pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := and(mload(add(data, mul(8, add(index, 1)))), LOW)
        }
    }
}
