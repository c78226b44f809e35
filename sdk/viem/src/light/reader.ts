// Reads the newest state from an untrusted node, and returns it only if a quorum has attested it recently.
import { type Address, type Client, type Hash, type Hex, keccak256, numberToHex, zeroAddress } from "viem";
import { despiteErrors } from "../lag.js";
import { readCertificate } from "./certificate.js";
import { Signers } from "./signers.js";
import { type Account, type Cursor, type State, verifyStateProof } from "./state-proof.js";
import { UnverifiedRequestError, check, nodeFailure, readBytes } from "./untrusted.js";

export type RpcCall = { method: string; params?: unknown };
/** Each sends one request, without retries. The caller's signal ends only the first kind: other reads await the second. */
export type Node = Record<"request" | "requestShared", (call: RpcCall) => Promise<unknown>> & { signal?: AbortSignal };
/**
 * A reading of L1, with the checks of certificates that rest on it, by their cursor's hash. Those that stay are of
 * blocks that a quorum signed within `maxAge` of the reading's minute, which bounds their number. `newest` is the
 * latest of them.
 */
type Anchor = { startedAt: number; signers: Promise<Signers>; attested: Map<Hash, Promise<boolean>>; newest?: Cursor };

/**
 * The newest block that was returned. Blocks are compared by time, which rises with each [P-2.6] and across eras. A
 * forged time is bounded by the clock, while a forged height would refuse the chain for good.
 */
type Floor = Pick<Cursor, "number" | "timeMs">;

const CERTIFICATE = "tandem_getQuorumCertificate";
/** No result rests on an older reading of L1. */
const L1_LIFETIME_MS = 60_000;
/** A read that starts later reads L1 again, so each has at least the difference to finish. */
const L1_REFRESH_MS = 45_000;
const ATTESTATION_WAIT_MS = 5_000,
  POLL_MS = 50;
/** Blocks are at most this far ahead of the newest certificate [P-6.3], so older ones will not get theirs any more. */
const ATTESTATION_WINDOW = 12;
/** Validators accept a block that is this far ahead of their clocks [P-4.1]. */
const CLOCK_ALLOWANCE_MS = 10_000;

const expired = (): Error =>
  new UnverifiedRequestError(
    "The read has outlasted its reading of L1, since the node or L1 is slow. Try again, or ask for fewer blocks.",
  );

/** One read, from its start to the moment that it returns. */
export class Read {
  private readonly cursors: Cursor[] = [];

  constructor(
    private readonly node: Node,
    private readonly anchor: Anchor,
    readonly signers: Signers,
    private readonly maxAge: number,
    /** The earliest block that it accepts. */
    public floor: Floor,
  ) {}

  /** The account and those of its slots. */
  async state(address: Address, slots: bigint[] = []): Promise<State> {
    const keys = slots.map((slot) => numberToHex(slot, { size: 32 })),
      end = Date.now() + ATTESTATION_WAIT_MS;
    // A node proves only its newest block, whose certificate comes a little later, or never [P-9.8]. So the proofs of
    // several blocks wait for theirs, newest first.
    let waiting: State[] = [];
    do {
      const state = verifyStateProof(await this.ask("eth_getProof", address, keys, "latest"), address, slots),
        { cursor } = state;
      if (cursor.timeMs < this.floor.timeMs)
        throw new UnverifiedRequestError(
          `The node is at block ${cursor.number}, behind ${this.floor.number}. Try again.`,
        );
      this.checkAge(cursor);
      if (cursor.number !== waiting[0]?.cursor.number) waiting = [state, ...waiting.slice(0, ATTESTATION_WINDOW)];
      else await new Promise((resume) => setTimeout(resume, POLL_MS));
      const attested = await Promise.all(waiting.map(({ cursor }) => this.isAttested(cursor))),
        found = waiting[attested.indexOf(true)];
      if (!found) continue;
      this.cursors.push(found.cursor);
      this.floor = found.cursor;
      if (found.cursor.timeMs > (this.anchor.newest?.timeMs ?? 0)) this.anchor.newest = found.cursor;
      return found;
    } while (Date.now() < end);
    throw new UnverifiedRequestError(
      "The node has no certificate of the current validators for its newest blocks. Try again, or use another node.",
    );
  }

  /** The node's newest attested block. Given a number, it may be an earlier result that has reached that block. */
  async head(number?: bigint): Promise<Cursor> {
    const { newest } = this.anchor;
    // The other half of maxAge is for the rest of the read.
    if (number === undefined || !newest || newest.number < number || Date.now() - newest.timeMs > this.maxAge / 2)
      return (await this.state(zeroAddress)).cursor;
    this.cursors.push(newest);
    return newest;
  }

  /** The code of an account that `state` has returned. */
  async code(address: Address, { codeSize, codeHash }: Account): Promise<Hex> {
    if (codeSize === 0) return "0x";
    const code = readBytes(await this.ask("eth_getCode", address, "latest"), "the code", codeSize);
    check(keccak256(code) === codeHash, "the code is not the proven one");
    return code;
  }

  /** Throws if the reading of L1, or a state that was read, has become too old. */
  checkFresh(): void {
    if (!isYounger(this.anchor, L1_LIFETIME_MS)) throw expired();
    for (const cursor of this.cursors) this.checkAge(cursor);
  }

  /** For a loop of shared requests, which the caller's signal does not end. */
  throwIfAborted(): void {
    this.node.signal?.throwIfAborted();
  }

  /** The node's unchecked result. */
  ask(method: string, ...params: unknown[]): Promise<unknown> {
    return this.send("request", { method, params });
  }

  /** The same for a result that other reads may await. */
  askShared(method: string, ...params: unknown[]): Promise<unknown> {
    return this.send("requestShared", { method, params });
  }

  private checkAge({ number, timeMs }: Cursor): void {
    const age = Date.now() - timeMs;
    if (age > this.maxAge)
      throw new UnverifiedRequestError(`Block ${number} is ${age} ms old, over maxAge. Check the node and the clock.`);
    // With a clock that is behind, a replay of old state would look fresh.
    if (-age > this.maxAge + CLOCK_ALLOWANCE_MS)
      throw new UnverifiedRequestError(`Block ${number} is ${-age} ms in the future. Check the clock.`);
  }

  /** Reads of one block share the check, which costs far more than a proof. Only a success is remembered. */
  private isAttested({ commitment, number }: Cursor): Promise<boolean> {
    const { attested } = this.anchor,
      known = attested.get(commitment);
    if (known) return known;
    const fetch = async (height: bigint) => {
      const result = await this.askShared(CERTIFICATE, numberToHex(height));
      return result === null ? null : readCertificate(result, height);
    };
    const result = fetch(number).then((certificate) => {
      if (!certificate) return false;
      check(certificate.stateCommitment === commitment, `the cursor is not the one that block ${number} attests`);
      return this.signers.accept(certificate, fetch);
    });
    attested.set(commitment, result);
    result.catch(() => false).then((valid) => valid || attested.delete(commitment));
    return result;
  }

  private async send(kind: "request" | "requestShared", call: RpcCall): Promise<unknown> {
    this.checkFresh();
    try {
      return await despiteErrors(() => this.node[kind](call));
    } catch (error) {
      throw nodeFailure(call.method, error);
    }
  }
}

/** False too if the clock was set back, which leaves the age unknown. */
function isYounger({ startedAt }: Anchor, ms: number): boolean {
  const age = Date.now() - startedAt;
  return age >= 0 && age < ms;
}

export class Reader {
  private anchor?: Anchor;
  private signers?: Signers;
  private floor: Floor = { number: 0n, timeMs: 0 };

  constructor(
    private readonly l1: Client,
    private readonly contract: Address,
    private readonly maxAge: number,
  ) {}

  /** Returns the result of `work` only if all that it rests on is still fresh then, and never waits beyond that. */
  async read<T>(node: Node, work: (read: Read) => Promise<T>): Promise<T> {
    const anchor = this.currentAnchor();
    const run = async (): Promise<T> => {
      const signers = await anchor.signers;
      // The floor is that of its start, since concurrent reads may finish in any order.
      const read = new Read(node, anchor, signers, this.maxAge, this.floor),
        result = await work(read);
      read.checkFresh();
      if (read.floor.timeMs > this.floor.timeMs) this.floor = read.floor;
      return result;
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    const deadline = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(expired()), anchor.startedAt + L1_LIFETIME_MS - Date.now());
    });
    return Promise.race([run(), deadline]).finally(() => clearTimeout(timer));
  }

  private currentAnchor(): Anchor {
    if (this.anchor && isYounger(this.anchor, L1_REFRESH_MS)) return this.anchor;
    const startedAt = Date.now(),
      anchor: Anchor = { startedAt, signers: Signers.read(this.l1, this.contract, this.signers), attested: new Map() };
    anchor.signers.then(
      (signers) => this.anchor === anchor && (this.signers = signers),
      () => this.anchor === anchor && (this.anchor = undefined),
    );
    return (this.anchor = anchor);
  }
}
