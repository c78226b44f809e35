/* Any bytes as a shard's frame: what decodes has one encoding.  Then shards of one content, bent
 * somewhere or not, in any order: what comes out is that content or nothing. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "node/shards/tree.h"
#include "tests/node/relay_cut.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

#define INPUT_MAX 4096u
#define COUNT 9u
#define CONTENT_BYTES 200u

static void one_encoding(struct td_bytes frame)
{
    struct node_relay_shard s;
    uint8_t again[INPUT_MAX];
    if (node_relay_decode(&s, frame) != TD_OK)
        return;
    TD_ASSERT(frame.len == node_relay_frame_bytes(&s.plan));
    relay_frame_head(again, &s.plan, s.index, &s.root, &s.sig);
    memcpy(again + NODE_RELAY_HEAD_BYTES, s.branch.ptr, s.branch.len);
    memcpy(again + NODE_RELAY_HEAD_BYTES + s.branch.len, s.shard.ptr, s.shard.len);
    TD_ASSERT(memcmp(again, frame.ptr, frame.len) == 0);
}

/* Four bytes a step: which shard, where it is bent (two bytes), by what. */
static void put_together(const uint8_t *data, size_t len)
{
    static struct node_relay *relay;
    static struct relay_cut cut;
    static uint8_t content[CONTENT_BYTES];
    const struct node_relay_options o = {{{7}}, NULL, relay_fake_signed};
    if (relay == NULL) {
        const struct node_relay_plan plan = {0, 3, 4, COUNT, 5, CONTENT_BYTES};
        for (uint32_t i = 0; i < CONTENT_BYTES; i++)
            content[i] = (uint8_t)(i * 7u);
        relay_cut_make(&cut, &plan, content);
        relay = malloc(node_relay_footprint());
        TD_ASSERT(relay != NULL);
    }
    node_relay_init(relay, &o);
    node_relay_advance(relay, 0, 3);
    for (; len >= 4; data += 4, len -= 4) {
        uint8_t frame[1024];
        struct node_relay_shard s;
        struct node_relay_out out = {{0}, {0}};
        uint32_t index = data[0] % COUNT;
        TD_ASSERT(cut.frame_bytes <= sizeof frame);
        memcpy(frame, cut.frame[index], cut.frame_bytes);
        frame[(data[1] | (size_t)data[2] << 8) % cut.frame_bytes] ^= data[3];
        if (node_relay_decode(&s, td_bytes_of(frame, cut.frame_bytes)) != TD_OK)
            continue;
        enum node_relay_verdict v = node_relay_take(relay, &s, 2, &out);
        TD_ASSERT((v == NODE_RELAY_WHOLE) == (out.content.len > 0));
        TD_ASSERT(v != NODE_RELAY_UNSOUND && v != NODE_RELAY_CONFLICT);
        if (v == NODE_RELAY_WHOLE)
            TD_ASSERT(memcmp(out.content.ptr, content, CONTENT_BYTES) == 0);
        if (out.pass.len > 0)
            TD_ASSERT(out.pass.len == cut.frame_bytes &&
                      memcmp(out.pass.ptr, cut.frame[2], cut.frame_bytes) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (len > INPUT_MAX)
        return 0;
    one_encoding(td_bytes_of(data, len));
    put_together(data, len);
    return 0;
}
