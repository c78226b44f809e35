// What viem's OP Stack actions find in a chain's `contracts`.
import type { Address, Chain } from "viem";
import { TandemError } from "./errors.js";

export const GAS_PRICE_ORACLE: Address = "0x420000000000000000000000000000000000000F";

const WITHDRAWALS = "To withdraw, use getWithdrawalStatus, waitForWithdrawal and claimWithdrawal of @tandem/viem.";
const ADVICE = {
  portal: `To deposit, pass the chain's contract as portalAddress. ${WITHDRAWALS}`,
  disputeGameFactory: WITHDRAWALS,
  l2OutputOracle: WITHDRAWALS,
  gasPriceOracle: "Gas pays for L1 too, so estimateGas covers the whole fee. See fetchChain of @tandem/viem.",
};

/** Makes each missing OP Stack contract throw advice when it is read. Copies and JSON leave these members out. */
export function withAdvice(contracts: NonNullable<Chain["contracts"]>): Chain["contracts"] {
  for (const [name, advice] of Object.entries(ADVICE)) {
    if (name in contracts) continue;
    Object.defineProperty(contracts, name, {
      get(): never {
        throw new TandemError(`This chain's definition has no ${name} of the OP Stack. ${advice}`);
      },
    });
  }
  return contracts;
}
