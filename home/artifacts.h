/* The compiled contracts that a checkout has committed, in settlement/compiled.  They count only
 * while each file that sources.sha256 lists there has its hash.  packaging/artifacts.py writes
 * them. */
#pragma once

#include "home/options.h"

enum node_artifacts {
    NODE_ARTIFACTS_ABSENT, /* the program is installed, or its build folder is in no checkout */
    NODE_ARTIFACTS_FRESH,
    NODE_ARTIFACTS_STALE, /* a source has changed, or the list of hashes is missing or damaged */
};

/* Checks the artifacts of the checkout that this program was built in, by hashing its Solidity.
 * Unless they are absent, `root` is that checkout. */
enum node_artifacts node_artifacts_check(char root[NODE_PATH_BYTES]);
