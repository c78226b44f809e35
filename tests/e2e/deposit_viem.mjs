// An OP Stack application's deposit and withdrawal, with nothing but viem's own actions.
// usage: node deposit_viem.mjs L1_URL L2_URL PORTAL KEY TO     prints the receipts' results as JSON
import { createPublicClient, createWalletClient, defineChain, http, parseEther } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import {
  chainConfig, getL2TransactionHashes, publicActionsL1, publicActionsL2, walletActionsL1, walletActionsL2,
} from "viem/op-stack";
import { CHAIN_ID } from "./common.mjs";

const [l1Url, l2Url, portal, key, to] = process.argv.slice(2);
const tandem = defineChain({
  ...chainConfig,
  id: CHAIN_ID,
  name: "Tandem",
  nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
  rpcUrls: { default: { http: [l2Url] } },
  sourceId: foundry.id,
  contracts: { portal: { [foundry.id]: { address: portal } } },
});
const account = privateKeyToAccount(key);
const l1 = createPublicClient({ chain: foundry, transport: http(l1Url), pollingInterval: 500 }).extend(publicActionsL1());
const l2 = createPublicClient({ chain: tandem, transport: http(l2Url), pollingInterval: 500 }).extend(publicActionsL2());
const wallet = createWalletClient({ account, chain: foundry, transport: http(l1Url) }).extend(walletActionsL1());

const request = await l2.buildDepositTransaction({ mint: parseEther("1"), to });
const onL1 = await l1.waitForTransactionReceipt({ hash: await wallet.depositTransaction(request) });
const [hash] = getL2TransactionHashes(onL1);
const onL2 = await l2.waitForTransactionReceipt({ hash, timeout: 240000 });

const walletL2 = createWalletClient({ account, chain: tandem, transport: http(l2Url) }).extend(walletActionsL2());
const withdrawal = await walletL2.initiateWithdrawal(await l1.buildInitiateWithdrawal({ to, value: parseEther("2") }));
await l2.waitForTransactionReceipt({ hash: withdrawal });
console.log(JSON.stringify({ l1: onL1.status, l2: onL2.status, gas: Number(request.request.gas), withdrawal }));
