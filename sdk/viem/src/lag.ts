// Behind a load balancer, a request can meet a limit, a failing node, or one that does not have the newest block yet.
import { BaseError, HttpRequestError } from "viem";

/** What geth, Nethermind, Besu, Erigon, reth and the providers in front of them say then. */
const LACKS_BLOCK =
  /header not found|header for hash not|block not found|unknown block|could not be found|not found with number|beyond (head|current head|the latest|latest)|future block/i;
/** 4.5 s in all, so that the slowest backend gets a third of a slot of Ethereum. */
const PAUSES_MS = [100, 200, 400, 800, 1000, 1000, 1000];

/** A limit's code at Infura and at Alchemy, and an internal error's. */
const PASSING_CODES = [-32005, 429, -32603];

async function repeat<T>(read: () => Promise<T>, pauses: number[], mayPass: (error: BaseError) => boolean): Promise<T> {
  for (const ms of pauses) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof BaseError && mayPass(error))) throw error;
    }
    await new Promise((resume) => setTimeout(resume, ms));
  }
  return read();
}

/** Repeats a read of a named block while the endpoint lacks that block. viem repeats only limits and internal errors. */
export function despiteLag<T>(read: () => Promise<T>): Promise<T> {
  return repeat(read, PAUSES_MS, (error) => LACKS_BLOCK.test(error.details ?? error.shortMessage));
}

/** Repeats a read three times after a limit or an internal error. Unlike with viem, the endpoint chooses no pause. */
export function despiteErrors<T>(read: () => Promise<T>): Promise<T> {
  return repeat(read, PAUSES_MS.slice(0, 3), (error) =>
    error instanceof HttpRequestError
      ? error.status === undefined || error.status === 429 || error.status >= 500
      : PASSING_CODES.includes((error as { code?: number }).code ?? 0),
  );
}
