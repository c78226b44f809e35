// What can be known of a signed transaction without the state, as in executor/tx/check.c. The chain skips one that
// breaks these rules, and keeps what was paid for its request or envelope.
import {
  type Address,
  type TransactionSerializable,
  type TransactionSerialized,
  hexToBytes,
  parseTransaction,
  recoverTransactionAddress,
} from "viem";
import { TandemError } from "./errors.js";

export const GAS_MAX = 2n ** 24n;
/** Half the curve's order (EIP-2). */
const S_MAX = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/** The ordinary price, or EIP-7623's floor if that is higher. */
export function intrinsicGas(tx: TransactionSerializable): bigint {
  const { to, data = "0x", accessList = [], authorizationList = [] } = tx,
    bytes = hexToBytes(data),
    tokens = bytes.reduce((sum, byte) => sum + (byte ? 4 : 1), 0),
    creation = to ? 0 : 32_000 + 2 * Math.ceil(bytes.length / 32),
    access = accessList.reduce((sum, { storageKeys }) => sum + 2400 + 1900 * storageKeys.length, 0);
  return BigInt(21_000 + Math.max(10 * tokens, 4 * tokens + creation + access + 25_000 * authorizationList.length));
}

/** Returns the sender. viem's parser has refused a tip above the fee cap. */
export async function checkCanRun(serializedTransaction: TransactionSerialized): Promise<Address> {
  const tx = parseTransaction(serializedTransaction),
    { gas = 0n, s = "0x0" } = tx,
    least = intrinsicGas(tx);
  const need = (holds: unknown, what: string) => {
    if (!holds) throw new TandemError(`That transaction could never run: it needs ${what}.`);
  };
  need(tx.type !== "eip4844", "a type without blobs");
  need(tx.type !== "eip7702" || (tx.to && tx.authorizationList?.length), "a recipient and an authorization");
  need(gas >= least && gas <= GAS_MAX, `a gas limit from ${least} to ${GAS_MAX}`);
  const sender = await recoverTransactionAddress({ serializedTransaction }).catch(() => undefined);
  need(sender && BigInt(s) <= S_MAX, "a valid signature");
  return sender!;
}
