#include "node/watch/position.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"

#define FILE_BYTES_MAX 512u

void node_l1_position_read(struct node_l1_position *out, const char *path,
                           const struct td_addr *contract)
{
    size_t len;
    uint8_t *text = td_file_read(path, FILE_BYTES_MAX, &len);
    json_t *root = text != NULL ? json_loadb((const char *)text, len, 0, NULL) : NULL;
    const char *address, *hash;
    json_int_t index, block;
    struct td_addr of;
    struct td_hash parent;
    *out = (struct node_l1_position){.index = 0};
    if (root != NULL &&
        json_unpack(root, "{s:s,s:I,s:I,s:s}", "contract", &address, "index", &index, "block",
                    &block, "parentHash", &hash) == 0 &&
        index >= 0 && block > 0 && td_addr_parse(&of, address, strlen(address)) == TD_OK &&
        td_addr_eq(&of, contract) &&
        td_hex_decode_fixed(parent.b, sizeof parent.b, TD_HEX_PREFIXED, hash, strlen(hash)) ==
            TD_OK)
        *out = (struct node_l1_position){(uint64_t)index, {(uint64_t)block, parent}};
    json_decref(root);
    free(text);
}

int node_l1_position_write(const char *path, const struct td_addr *contract,
                           const struct node_l1_position *position)
{
    char text[FILE_BYTES_MAX], address[TD_ADDR_TEXT_BYTES], hash[TD_HASH_TEXT_BYTES];
    td_addr_print(address, contract);
    td_hash_print(hash, &position->at.last);
    snprintf(text, sizeof text,
             "{\"contract\":\"%s\",\"index\":%" PRIu64 ",\"block\":%" PRIu64
             ",\"parentHash\":\"%s\"}\n",
             address, position->index, position->at.next, hash);
    const struct td_bytes whole = td_bytes_of_text(text);
    return td_file_replace(path, 0666, &whole, 1);
}
