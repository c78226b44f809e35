// Behind a load balancer, a request that names the newest block can reach a node that does not have it yet.
import { BaseError } from "viem";

/** What geth, Nethermind, Besu, Erigon, reth and the providers in front of them say then. */
const LACKS_BLOCK =
  /header not found|header for hash not|block not found|unknown block|could not be found|not found with number|beyond (head|current head|the latest|latest)|future block/i;
/** 4.5 s in all, so that the slowest backend gets a third of a slot of Ethereum. */
const PAUSES_MS = [100, 200, 400, 800, 1000, 1000, 1000];

/** Repeats a read of a named block while the endpoint lacks that block. viem repeats only limits and internal errors. */
export async function despiteLag<T>(read: () => Promise<T>): Promise<T> {
  for (const ms of PAUSES_MS) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof BaseError && LACKS_BLOCK.test(error.details ?? error.shortMessage))) throw error;
    }
    await new Promise((resume) => setTimeout(resume, ms));
  }
  return read();
}
