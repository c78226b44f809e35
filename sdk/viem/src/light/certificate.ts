// Attestation certificates [P-9.3], and the validator sets that sign them.
import {
  type Hash,
  type Hex,
  bytesToBigInt,
  concat,
  hashStruct,
  hexToBytes,
  keccak256,
  numberToBytes,
  toHex,
} from "viem";
import { isSignedBy } from "./signatures.js";
import { check, readBytes, readList, readObject, readQuantity } from "./untrusted.js";

const VALIDATORS_MAX = 256,
  ENTRY_BYTES = 61;
/** The EIP-712 type of [P-1.3]. */
const ATTEST = [
  { name: "epoch", type: "uint64" },
  { name: "setHash", type: "bytes32" },
  { name: "height", type: "uint64" },
  { name: "blockHash", type: "bytes32" },
  { name: "parentHash", type: "bytes32" },
  { name: "stateCommitment", type: "bytes32" },
  { name: "messagesRoot", type: "bytes32" },
  { name: "daCommitment", type: "bytes32" },
  { name: "priorityHash", type: "bytes32" },
  { name: "nextSetHash", type: "bytes32" },
] as const;

type Attest = { [Field in (typeof ATTEST)[number] as Field["name"]]: Field["type"] extends "uint64" ? bigint : Hash };
export type Certificate = Attest & { signatures: { signer: number; signature: Hex }[] };

/** Checks only the form of a result of tandem_getQuorumCertificate for that height. */
export function readCertificate(result: unknown, height: bigint): Certificate {
  const answer = readObject(result, "the certificate");
  const fields = Object.fromEntries(
    ATTEST.map(({ name, type }) => [
      name,
      type === "uint64" ? readQuantity(answer[name], name, 64) : readBytes(answer[name], name, 32),
    ]),
  ) as Attest;
  check(fields.height === height, `the certificate is not of block ${height}`);
  const signatures = readList(answer.signatures, "signatures", 1, VALIDATORS_MAX).map((entry) => {
    const { signer, signature } = readObject(entry, "an entry of signatures");
    return { signer: Number(readQuantity(signer, "a signer", 16)), signature: readBytes(signature, "a signature", 64) };
  });
  return { ...fields, signatures };
}

export class ValidatorSet {
  private readonly entries: Uint8Array;
  private readonly members: { key: Hex; stake: bigint }[] = [];
  /** The last result of `hash`, which each block of an epoch needs again. */
  private hashed?: { epoch: bigint; hash: Hash };

  /** `preimage` is the code that the registry wrote for the set with that `number`, in the form of [P-1.5]. */
  constructor(
    readonly number: bigint,
    readonly preimage: Hex,
  ) {
    this.entries = hexToBytes(preimage).subarray(2);
    for (let at = 0; at < this.entries.length; at += ENTRY_BYTES) {
      const entry = this.entries.subarray(at, at + ENTRY_BYTES);
      this.members.push({
        key: toHex(entry.subarray(20, 53)),
        stake: bytesToBigInt(entry.subarray(53)),
      });
    }
  }

  /** The `setHash` of these members in that epoch. */
  hash(epoch: bigint): Hash {
    if (this.hashed?.epoch !== epoch)
      this.hashed = { epoch, hash: keccak256(concat([numberToBytes(epoch, { size: 8 }), this.entries])) };
    return this.hashed.hash;
  }

  /** Throws unless members with more than two thirds of the stake signed it in that EIP-712 domain [P-1.4]. */
  verify(certificate: Certificate, domain: Hash): void {
    const what = `the certificate of block ${certificate.height}`;
    let weight = 0n,
      previous = -1;
    const signed = certificate.signatures.map(({ signer, signature }) => {
      const member = this.members[signer];
      check(member && signer > previous, `${what} has a signer that is unknown, repeated or out of order`);
      previous = signer;
      weight += member.stake;
      return { key: member.key, signature };
    });
    check(3n * weight > 2n * this.members.reduce((sum, { stake }) => sum + stake, 0n), `${what} lacks a quorum`);
    const message = hashStruct({ types: { Attest: ATTEST }, primaryType: "Attest", data: certificate }),
      digest = keccak256(concat(["0x1901", domain, message]));
    check(
      signed.every(({ key, signature }) => isSignedBy(key, digest, signature)),
      `${what} has a signature that is false, or of another chain or era`,
    );
  }
}
