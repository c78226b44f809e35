// What the three scripts share. The scenario sets the variables.
import { createWalletClient, http, parseAbi, parseEther, publicActions, toHex, type Hex } from "viem";
import { privateKeyToAccount } from "viem/accounts";

export const client = createWalletClient({
  account: privateKeyToAccount(process.env.PRIVATE_KEY as Hex),
  transport: http(process.env.RPC_URL),
  pollingInterval: 500,
}).extend(publicActions);

export const abi = parseAbi(["function pay(address employee) payable", "function paid(address) view returns (uint256)"]);
export const addressFile = `${process.env.HOME}/payroll-address`;
export const employees = Array.from({ length: 20 }, (_, index) => toHex(0xe000_0000 + index, { size: 20 }));
export const salary = parseEther("1");
