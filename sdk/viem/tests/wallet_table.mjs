// The package's column of tests/lib/wallet_table.py. Prints a hash or an error for each transaction.
import { connect } from "@tandem/viem";
import { privateKeyToAccount } from "viem/accounts";

const [rpc, payerKey, jobs] = process.argv.slice(2);

async function play({ key, sends }, index) {
  const client = await connect({ rpc, account: privateKeyToAccount(key) });
  // Every other account pays for its own envelopes, and none waits between its calls.
  const payer = index % 2 ? privateKeyToAccount(payerKey) : undefined;
  const send = ({ to, data, value, gas }) =>
    client.sendEncryptedTransaction({ to, data, value: BigInt(value), gas: BigInt(gas), payer });
  return Promise.all(sends.map((one) => send(one).catch((error) => error.message)));
}

console.log(JSON.stringify(await Promise.all(JSON.parse(jobs).map(play))));
