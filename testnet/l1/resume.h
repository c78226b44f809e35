/* anvil saves its state once a minute and when it ends, but nodes store each block at once.  After
 * a kill or a power cut, they may thus build on a block that L1 no longer has. */
#pragma once

#include "testnet/network/network.h"

/* Call it when the network's L1 has been started again, and its nodes have not.  Returns an exit
 * code, which is 0 unless that has happened. */
int testnet_l1_check_resumed(const struct testnet *t, const struct node_cli *cli, FILE *err);
