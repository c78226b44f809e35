// Who may sign the chain's state: the newest validator set on L1, and the sets to which it has handed over.
import type { Address, Client, Hash } from "viem";
import { getBlock, getCode, readContract } from "viem/actions";
import { chainAbi, registryAbi } from "../abi.js";
import { type Certificate, ValidatorSet } from "./certificate.js";
import { UnverifiedRequestError, check } from "./untrusted.js";

/** The node's certificate of that height, unverified; null if it has none. */
export type FetchCertificate = (height: bigint) => Promise<Certificate | null>;
/** A set, and the newest epoch that it is known to sign in. */
type Term = { set: ValidatorSet; epoch: bigint };
/** What one block of L1 says. `epochEnd` is the last height of `newest.epoch`. */
type Reading = {
  chainId: bigint;
  domain: Hash;
  registry: Address;
  newest: Term;
  epochEnd: bigint;
  epochLength: bigint;
};

/** An endpoint that has stopped syncing would vouch for a set long after its stake has left. */
const L1_HEAD_AGE_MAX_S = 3600;

async function readSet(l1: Client, registry: Address, number: bigint, blockNumber?: bigint): Promise<ValidatorSet> {
  const contract = { address: registry, abi: registryAbi, blockNumber },
    [address] = await readContract(l1, { ...contract, functionName: "sets", args: [number] }),
    preimage = await getCode(l1, { address, blockNumber });
  if (!preimage) throw new UnverifiedRequestError(`The L1 endpoint lacks validator set ${number}. Try again.`);
  return new ValidatorSet(number, preimage);
}

async function readL1(l1: Client, address: Address): Promise<Reading> {
  // All from one block, or a restart in between could pair one era's domain with another's set.
  const { number: blockNumber, timestamp } = await getBlock(l1),
    chain = { address, abi: chainAbi, blockNumber };
  if (Date.now() / 1000 - Number(timestamp) > L1_HEAD_AGE_MAX_S)
    throw new UnverifiedRequestError("The L1 endpoint's newest block is over an hour old. Check it, and the clock.");
  const [chainId, era, { epochs, frozen }, halted, registry, { epochLength }] = await Promise.all([
    readContract(l1, { ...chain, functionName: "chainId" }),
    readContract(l1, { ...chain, functionName: "currentEra" }),
    readContract(l1, { ...chain, functionName: "status" }),
    readContract(l1, { ...chain, functionName: "halted" }),
    readContract(l1, { ...chain, functionName: "registry" }),
    readContract(l1, { ...chain, functionName: "rules" }),
  ]);
  const stop =
    (epochs === 0n && "has not started") ||
    (era.closed && "has closed its era") ||
    (frozen && "is in a fault freeze") ||
    (halted && "is halted");
  if (stop) throw new UnverifiedRequestError(`L1 says that the chain ${stop}. Try again when it runs.`);
  const epoch = epochs - 1n;
  const [domain, number, epochEnd] = await Promise.all([
    readContract(l1, { ...chain, functionName: "domainOf", args: [era.number] }),
    readContract(l1, { ...chain, functionName: "setOf", args: [epoch] }),
    readContract(l1, { ...chain, functionName: "epochEnd", args: [epoch] }),
  ]);
  const set = await readSet(l1, registry, number, blockNumber);
  return { chainId, domain, registry, newest: { set, epoch }, epochEnd, epochLength };
}

export class Signers {
  private constructor(
    private readonly l1: Client,
    private readonly reading: Reading,
    private term: Term,
  ) {}

  /** Reads L1, and throws if the chain does not run. The hand-offs of `previous` count while L1 has the same set. */
  static async read(l1: Client, contract: Address, previous?: Signers): Promise<Signers> {
    const reading = await readL1(l1, contract),
      { domain, newest } = reading;
    if (previous?.domain !== domain || previous.reading.newest.set.preimage !== newest.set.preimage)
      return new Signers(l1, reading, newest);
    const { term } = previous;
    // The same members keep their object, which has tables for their keys.
    if (term.set.number === newest.set.number && term.set.preimage === newest.set.preimage) newest.set = term.set;
    return new Signers(l1, reading, term.epoch > newest.epoch ? term : newest);
  }

  get chainId(): bigint {
    return this.reading.chainId;
  }

  /** Differs from chain to chain, and from era to era [P-18.3]. */
  get domain(): Hash {
    return this.reading.domain;
  }

  /** True if the certificate is valid, and false if it names a set that has been replaced. Otherwise it throws. */
  async accept(certificate: Certificate, fetch: FetchCertificate): Promise<boolean> {
    const { epoch, setHash } = certificate;
    let term = this.term;
    while (setHash !== term.set.hash(epoch)) {
      if (epoch <= term.epoch) return false;
      this.advance((term = await this.nextTerm(term, epoch, fetch)));
    }
    term.set.verify(certificate, this.domain);
    this.advance({ set: term.set, epoch });
    return true;
  }

  private advance(term: Term): void {
    if (term.epoch > this.term.epoch) this.term = term;
  }

  /** Follows a hand-off [P-8.2] from `term` to other members, who begin in epoch `limit` at the latest. */
  private async nextTerm({ set, epoch }: Term, limit: bigint, fetch: FetchCertificate): Promise<Term> {
    const { registry, newest, epochEnd, epochLength } = this.reading;
    const lastOf = async (epoch: bigint): Promise<Certificate> => {
      const height = epochEnd + (epoch - newest.epoch) * epochLength,
        certificate = await fetch(height);
      check(certificate, `it has no certificate of block ${height}, which ends epoch ${epoch}`);
      return certificate;
    };
    // Bisection finds the set's last epoch. Its probes need no check, since a lie leads to a hand-off that fails.
    let low = epoch;
    for (let high = limit - 1n; low < high;) {
      const middle = (low + high) / 2n;
      if ((await lastOf(middle)).nextSetHash === set.hash(middle + 1n)) low = middle + 1n;
      else high = middle;
    }
    const handOff = await lastOf(low),
      next = low + 1n;
    check(
      handOff.setHash === set.hash(low) && handOff.nextSetHash !== set.hash(next),
      `the validators have not handed over to the signers of epoch ${limit}`,
    );
    set.verify(handOff, this.domain);
    // The registry only supplies the members behind the signed hash. That it has sealed a set authorizes nothing.
    const count = await readContract(this.l1, { address: registry, abi: registryAbi, functionName: "setCount" });
    for (let number = set.number + 1n; number < count; number++) {
      const sealed = await readSet(this.l1, registry, number);
      if (sealed.hash(next) === handOff.nextSetHash) return { set: sealed, epoch: next };
    }
    throw new UnverifiedRequestError(
      `The registry on L1 lacks the validators of epoch ${next}. Check the L1 endpoint.`,
    );
  }
}
