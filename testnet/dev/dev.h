/* `tandem dev`: a chain in memory for tests of contracts and applications (docs/use/dev.md).  It
 * has the node's JSON-RPC methods, mempool and executor, but no consensus, database, state tree or
 * L1.
 *
 *     node/rpc ─▶ serve.c ─┬─▶ the node's methods ─▶ backend.c ─▶ chain.c ─▶ store.c, fork.c
 *                          ├─▶ methods_*.c ─▶ pool.c, miner.c, life.c ─▶ chain.c
 *                          ╰─▶ fork.c, for blocks before a fork
 *
 * Everything runs on one thread.  A node's JSON-RPC has none of the methods of this folder. */
#pragma once

/* Runs the command, whose name is argv[0], until a signal ends it.  Returns an exit code. */
int testnet_dev_main(int argc, char **argv);
