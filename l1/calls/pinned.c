#include "l1/calls/pinned.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "settlement/bindings.h"

/* The files of settlement/pinned: hex with a prefix, and a newline. */
extern const unsigned char node_pinned_advance[], node_pinned_lockbox[];
extern const size_t node_pinned_advance_bytes, node_pinned_lockbox_bytes;

const char *const NODE_PINNED_NAMES[NODE_PINNED_COUNT] = {"Advance", "Lockbox"};

struct td_bytes node_pinned_creation(uint8_t out[NODE_PINNED_CREATION_BYTES],
                                     enum node_pinned which, uint64_t l1_chain_id,
                                     const struct td_addr *bridge)
{
    const bool advance = which == NODE_PINNED_ADVANCE;
    const char *hex = (const char *)(advance ? node_pinned_advance : node_pinned_lockbox);
    const size_t letters = (advance ? node_pinned_advance_bytes : node_pinned_lockbox_bytes) - 1u;
    struct td_writer w;
    size_t len;
    memset(out, 0, L1_ABI_WORD); /* the salt */
    TD_ASSERT(td_hex_decode(out + L1_ABI_WORD, NODE_PINNED_CREATION_BYTES - L1_ABI_WORD, &len,
                            TD_HEX_PREFIXED, hex, letters) == TD_OK);
    len += L1_ABI_WORD;
    td_writer_init(&w, out + len, NODE_PINNED_CREATION_BYTES - len);
    (advance ? abi_advance_constructor : abi_lockbox_constructor)(&w, l1_chain_id, *bridge);
    TD_ASSERT(w.err == TD_OK);
    return td_bytes_of(out, len + w.len);
}

struct td_addr node_pinned_address(enum node_pinned which, uint64_t l1_chain_id,
                                   const struct td_addr *bridge)
{
    uint8_t creation[NODE_PINNED_CREATION_BYTES];
    return node_l1_created_by_deployer(node_pinned_creation(creation, which, l1_chain_id, bridge));
}
