// web3.js with its defaults, which give a transfer 21,000 gas.
import assert from "node:assert/strict";
import { Web3 } from "web3";
import { steps } from "./common.mjs";

// The eighth account of a development network; nothing else here uses it.
const KEY = "0x4bbbf85ce3377467afe5d46f804f221813b2bb87f24d81f60f1fcdbf7cbf4356";

export function withWeb3(http, ws) {
  return steps("web3.js", [["HTTP", http], ["WebSocket", ws]].map(([name, url]) => [`a transfer over ${name}`, async () => {
    const web3 = new Web3(url);
    try {
      const [{ address: from }, { address: to }] = [web3.eth.accounts.wallet.add(KEY)[0], web3.eth.accounts.create()];
      const receipt = await web3.eth.sendTransaction({ from, to, value: 5n });
      assert.deepEqual([receipt.status, receipt.gasUsed, await web3.eth.getBalance(to)], [1n, 21000n, 5n]);
    } finally {
      if (url === ws) web3.provider.disconnect();
    }
  }]));
}
