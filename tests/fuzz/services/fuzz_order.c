/* The readers of orders on arbitrary bytes.  Whatever they accept must encode to the bytes that it
 * was read from, or a filler would pay for another id than the one that is repaid. */
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "services/filler/policy.h"

#define TRANSFER_HEAD_BYTES 141u
#define TRANSFER_RECIPIENT_AT 113u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_message(const struct abi_order *order, const uint8_t *bytes)
{
    uint8_t again[NODE_ORDER_MESSAGE_BYTES];
    node_order_message(again, order);
    TD_ASSERT(memcmp(again, bytes, sizeof again) == 0);
}

static void check_payload(struct td_bytes in)
{
    struct abi_order order = {.source = 0};
    struct td_addr advance = {{0}};
    uint64_t deadline;
    if (node_order_read_message(&order, in))
        check_message(&order, in.ptr);
    if (node_order_of_publication(&order, in)) {
        const struct td_hash id = node_order_id(&order);
        struct td_hash hash;
        td_keccak256(&hash, in.ptr, in.len);
        TD_ASSERT(td_hash_eq(&id, &hash));
    }
    if (in.len >= TRANSFER_HEAD_BYTES)
        memcpy(advance.b, in.ptr + TRANSFER_RECIPIENT_AT, TD_ADDR_BYTES);
    if (node_order_of_transfer(&order, &deadline, 1, &advance, in)) {
        TD_ASSERT(in.len == TRANSFER_HEAD_BYTES + NODE_ORDER_MESSAGE_BYTES);
        check_message(&order, in.ptr + TRANSFER_HEAD_BYTES);
    }
}

/* The input is the data of a log, whose sender is Advance, the L2 bridge, and a stranger in turn.
 */
static void check_log(struct td_bytes in)
{
    static const struct filler_network NETWORK = {.l1_id = 0, .l2_bridge = {{1}}};
    static const struct filler_offer OFFER = {.rate_ppm = FILLER_PPM - 1u};
    struct l1_log log = {.contract = FILLER_MESSENGER, .topic_count = 3, .data = in};
    struct filler_candidate c;
    for (uint8_t sender = 0; sender < 3; sender++) {
        log.topics[1] = l1_abi_word_of_addr(&(struct td_addr){{sender}});
        if (!filler_candidate_of_log(&c, &NETWORK, 0, &log))
            continue;
        TD_ASSERT(sender < 2);
        if (filler_check_terms(&c, &OFFER, sender == 0, 0) == FILLER_ACCEPTED)
            TD_ASSERT(td_wei_cmp(&c.order.fee, &c.order.amount) < 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    check_payload(td_bytes_of(data, len));
    check_log(td_bytes_of(data, len));
    return 0;
}
