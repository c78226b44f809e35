#include "testnet/services/signers.h"

#include <stdlib.h>

#include "base/host/file.h"
#include "testnet/services/launch.h"

#define FILE_BYTES_MAX ((size_t)1 << 30) /* a genesis may be large */

int testnet_signer_start(struct testnet *t, uint32_t node, bool bound)
{
    char home[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    testnet_path(home, t, node, TESTNET_SIGNER_HOME);
    testnet_words_add(&w, "tandem");
    testnet_words_add(&w, "signer");
    testnet_words_add(&w, "--home=%s", home);
    return testnet_launch(t, TESTNET_SIGNER + node, &w, 0, bound);
}

int testnet_signers_start(struct testnet *t, bool bound)
{
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (testnet_has_signer(t, i) && testnet_signer_start(t, i, bound) != 0)
            return -1;
    return 0;
}

static int copy(const struct testnet *t, uint32_t node, const char *from, const char *to)
{
    char path[NODE_PATH_BYTES];
    size_t len;
    testnet_path(path, t, node, from);
    uint8_t *bytes = td_file_read(path, FILE_BYTES_MAX, &len);
    const struct td_bytes content = td_bytes_of(bytes, len);
    testnet_path(path, t, node, to);
    const int result = bytes != NULL ? td_file_replace(path, 0600, &content, 1) : -1;
    free(bytes);
    return result;
}

int testnet_signer_furnish(const struct testnet *t, uint32_t node)
{
    char from[NODE_PATH_BYTES], to[NODE_PATH_BYTES];
    testnet_path(from, t, node, "keys/validator.json");
    testnet_path(to, t, node, TESTNET_SIGNER_HOME "/keys/validator.json");
    return copy(t, node, "genesis.json", TESTNET_SIGNER_HOME "/genesis.json") == 0 &&
                   copy(t, node, "password", TESTNET_SIGNER_HOME "/password") == 0
               ? td_file_rename(from, to)
               : -1;
}

int testnet_signer_configure(const struct testnet *t, uint32_t node, const char *node_id)
{
    char path[NODE_PATH_BYTES];
    struct td_file_draft draft;
    testnet_path(path, t, node, TESTNET_SIGNER_HOME "/tandem.toml");
    if (td_file_begin(&draft, path, 0644) != 0)
        return -1;
    fprintf(draft.stream,
            "# Written by each `tandem testnet up`.\n[signer]\npassword_file = \"password\"\n"
            "listen = \"127.0.0.1:%u\"\nnodes = [\"%s\"]\n\n[ops]\nlisten = \"127.0.0.1:%u\"\n",
            (unsigned)testnet_signer_port(t, node), node_id, testnet_ops_port(t, node) + 1u);
    return td_file_commit(&draft, TD_FILE_SYNCED);
}
