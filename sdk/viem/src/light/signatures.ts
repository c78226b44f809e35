// A validator's signature, as L1 takes it [P-1.3].
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { type Hash, type Hex, hexToBytes } from "viem";

/** `key` is compressed, and `signature` has the 64 bytes of ERC-2098. False for a high s, and where `ecrecover` fails. */
export function isSignedBy(key: Hex, digest: Hash, signature: Hex): boolean {
  const r = BigInt(signature.slice(0, 66)),
    parityAndS = BigInt(`0x${signature.slice(66)}`);
  try {
    const decoded = new secp256k1.Signature(r, BigInt.asUintN(255, parityAndS), Number(parityAndS >> 255n));
    return !decoded.hasHighS() && `0x${decoded.recoverPublicKey(hexToBytes(digest)).toHex(true)}` === key;
  } catch {
    return false; // r or s is out of range, no point has that x, or the key is the point at infinity
  }
}
