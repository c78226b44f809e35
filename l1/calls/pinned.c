#include "l1/calls/pinned.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "settlement/bindings.h"

/* The files of settlement/pinned: hex with a prefix, and a newline. */
static const char ADVANCE[] = {
#embed "settlement/pinned/Advance.hex"
};
static const char LOCKBOX[] = {
#embed "settlement/pinned/Lockbox.hex"
};

const char *const NODE_PINNED_NAMES[NODE_PINNED_COUNT] = {"Advance", "Lockbox"};

struct td_bytes node_pinned_creation(uint8_t out[NODE_PINNED_CREATION_BYTES],
                                     enum node_pinned which, uint64_t l1_chain_id,
                                     const struct td_addr *bridge)
{
    const bool advance = which == NODE_PINNED_ADVANCE;
    const char *hex = advance ? ADVANCE : LOCKBOX;
    const size_t letters = (advance ? sizeof ADVANCE : sizeof LOCKBOX) - 1u;
    struct td_writer w;
    size_t len;
    memset(out, 0, L1_ABI_WORD); /* the salt */
    const enum td_error decoded =
        td_hex_decode(out + L1_ABI_WORD, NODE_PINNED_CREATION_BYTES - L1_ABI_WORD, &len,
                      TD_HEX_PREFIXED, hex, letters);
    TD_ASSERT(decoded == TD_OK);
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
