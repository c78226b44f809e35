// Who may sign the chain's state: the newest validator set on L1, and the sets to which it has handed over.
import type { Address, Client, Hash } from "viem";
import { getBlock, getCode, readContract } from "viem/actions";
import { chainAbi, registryAbi } from "../abi.js";
import { ifUnanswered } from "../errors.js";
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
/**
 * How many ends of epochs the node may lack in one search. L1 lags by at most a day, which is 24 epochs of an hour.
 * Each costs a round trip, and a read may have only 15 seconds.
 */
const MISSING_ENDS_MAX = 128;

const countSets = (l1: Client, address: Address, blockNumber?: bigint): Promise<bigint> =>
  readContract(l1, { address, abi: registryAbi, functionName: "setCount", blockNumber });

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
  const answers = await Promise.all([
    readContract(l1, { ...chain, functionName: "chainId" }),
    readContract(l1, { ...chain, functionName: "currentEra" }),
    readContract(l1, { ...chain, functionName: "status" }),
    readContract(l1, { ...chain, functionName: "halted" }),
    readContract(l1, { ...chain, functionName: "registry" }),
    readContract(l1, { ...chain, functionName: "rules" }),
    readContract(l1, { ...chain, functionName: "haltedAt" }),
    readContract(l1, { ...chain, functionName: "delays" }),
    // Release 0.2 lacks this. Its `haltedAt` counts from the last proof, so it would not show a drop.
    readContract(l1, { ...chain, functionName: "discardableAt" }),
  ]).catch(ifUnanswered(null));
  if (!answers)
    throw new UnverifiedRequestError(
      `L1 has no chain of release 0.3 or later at ${address}. Check \`contract\` and \`l1\`, or upgrade the contracts.`,
    );
  const [chainId, era, { epochs, frozen, lastTime }, halted, registry, { epochLength }, haltedAt, delays] = answers;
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
  // Dropping or reverting batches takes back the epochs that they opened, but not the time from which a halt is
  // counted. Until the committed blocks reach that time again, any set sealed after L1's may have taken over long ago.
  const reached = haltedAt - BigInt(delays.halt);
  if (lastTime < reached && era.l1Time < reached && number + 1n < (await countSets(l1, registry, blockNumber)))
    throw new UnverifiedRequestError(
      "L1 may lack the current validators, after a drop, revert, freeze or start. Wait for its next batches.",
    );
  const set = await readSet(l1, registry, number, blockNumber);
  return { chainId, domain, registry, newest: { set, epoch }, epochEnd, epochLength };
}

export class Signers {
  private constructor(
    private readonly l1: Client,
    private readonly reading: Reading,
    private term: Term,
    /** The latest set that L1 has shown in this era. Its newest one is earlier while epochs are taken back. */
    private readonly latest: ValidatorSet,
  ) {}

  /** Reads L1, and throws if the chain does not run. The hand-offs of `previous` count until L1 has a later set. */
  static async read(l1: Client, contract: Address, previous?: Signers): Promise<Signers> {
    const reading = await readL1(l1, contract),
      { domain, newest } = reading,
      isNewest = ({ number, preimage }: ValidatorSet) =>
        number === newest.set.number && preimage === newest.set.preimage;
    if (previous?.domain !== domain || (previous.latest.number <= newest.set.number && !isNewest(previous.latest)))
      return new Signers(l1, reading, newest, newest.set);
    const { term, latest } = previous;
    return new Signers(l1, reading, term.epoch > newest.epoch ? term : newest, latest);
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

  /** The unverified certificate that ends the last epoch of `term`, which is before `limit`. */
  private async findHandOff({ set, epoch }: Term, limit: bigint, fetch: FetchCertificate): Promise<Certificate | null> {
    const { newest, epochEnd, epochLength } = this.reading;
    // Bisection. Its probes need no check, since a lie leads to a hand-off that fails. Before its snapshot or pruned
    // height a node has only the hand-offs, so a missing certificate tells no direction, and the search steps upwards.
    for (let low = epoch, high = limit - 1n, missing = 0, steps = false; low <= high;) {
      const probe = steps ? low : (low + high) / 2n,
        certificate = await fetch(epochEnd + (probe - newest.epoch) * epochLength);
      steps = !certificate;
      if (!certificate) {
        if (++missing > MISSING_ENDS_MAX || low === high)
          throw new UnverifiedRequestError(
            `The node lacks the history from epoch ${epoch} on. Use another node, or try again when L1 has caught up.`,
          );
        if (probe === low) low++;
      } else if (certificate.setHash !== set.hash(probe) || certificate.epoch !== probe) high = probe - 1n;
      else if (certificate.nextSetHash === set.hash(probe + 1n)) low = probe + 1n;
      else return certificate;
    }
    return null;
  }

  /** Follows a hand-off [P-8.2] from `term` to other members, who begin in epoch `limit` at the latest. */
  private async nextTerm(term: Term, limit: bigint, fetch: FetchCertificate): Promise<Term> {
    const handOff = await this.findHandOff(term, limit, fetch);
    check(handOff, `the validators have not handed over to the signers of epoch ${limit}`);
    const { set } = term,
      { registry } = this.reading,
      next = handOff.epoch + 1n;
    set.verify(handOff, this.domain);
    // The registry only supplies the members behind the signed hash. That it has sealed a set authorizes nothing.
    const count = await countSets(this.l1, registry);
    for (let number = set.number + 1n; number < count; number++) {
      const sealed = await readSet(this.l1, registry, number);
      if (sealed.hash(next) === handOff.nextSetHash) return { set: sealed, epoch: next };
    }
    throw new UnverifiedRequestError(
      `The registry on L1 lacks the validators of epoch ${next}. Check the L1 endpoint.`,
    );
  }
}
