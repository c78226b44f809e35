// Deposits ether, swaps some for a token, and takes that to L1. TOKEN is its address there.
import { connect } from "@tandem/viem";
import { type Hex, formatUnits, getAddress, parseAbi, parseEther } from "viem";
import { privateKeyToAccount } from "viem/accounts";

const { KEY, POOL = "", TOKEN = "", RPC = "http://127.0.0.1:8645", L1 = "http://127.0.0.1:8654" } = process.env;
const client = await connect({ rpc: RPC, l1Rpc: L1, account: privateKeyToAccount(KEY as Hex) });
const token = await client.getBridgedToken({ address: getAddress(TOKEN) });

await client.waitForRequest({ hash: await client.deposit({ amount: parseEther("2") }) });

const abi = parseAbi(["function swap() payable"]);
const swap = await client.writeContract({
  address: getAddress(POOL),
  abi,
  functionName: "swap",
  value: parseEther("1"),
});
await client.waitForTransactionReceipt({ hash: swap });

const amount = await client.getAssetBalance({ token: token.l2 });
const hash = await client.withdraw({ token: token.l1, amount });
await client.waitForWithdrawal({ hash, onStatus: ({ stage, secondsLeft }) => console.log(stage, secondsLeft) });
await client.claimWithdrawal({ hash });
console.log(`claimed ${formatUnits(amount, token.decimals)} ${token.symbol}`);
