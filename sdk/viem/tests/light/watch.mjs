// Reads one nonce until it is killed, and prints each change. Any refusal ends it.
import { verifiedTransport } from "@tandem/viem";
import { createPublicClient } from "viem";

const { RPC: rpc, L1: l1, CONTRACT: contract, ACCOUNT: address } = process.env;
const client = createPublicClient({ transport: verifiedTransport({ rpc, l1, contract }) });
for (let shown; ; await new Promise((resume) => setTimeout(resume, 200))) {
  const nonce = await client.getTransactionCount({ address });
  if (nonce !== shown) console.log(`nonce ${(shown = nonce)}`);
}
