// One client of the package behind the misbehaving providers of tests/providers. It prints its result as JSON.
import { connect, verifiedTransport } from "@tandem/viem";
import { createPublicClient } from "viem";

const { RPC: rpc, L1: l1, CHAIN: contract, OWNER: address, FILLER } = process.env;
const clients = {
  connect: async () => String(await (await connect({ rpc, l1Rpc: l1 })).getBalance({ address })),
  async light() {
    const client = createPublicClient({ transport: verifiedTransport({ rpc, l1, contract }) });
    return String(await client.getBalance({ address }));
  },
  async offers() {
    let failure;
    const client = await connect({ rpc, l1Rpc: l1 }),
      offers = await client.getOffers({ fillers: [FILLER], onError: (_, error) => (failure = String(error)) });
    return failure ? { failure } : offers.length;
  },
};
console.log(JSON.stringify(await clients[process.argv[2]]()));
