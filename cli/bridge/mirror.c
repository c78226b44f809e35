/* The three addresses of a token that was born on a chain, and how one leads to the others.
 *
 *     token at home ──Lockbox.mirrors──▶ mirror on L1 ──computed──▶ bridged mirror on every chain
 *                   ◀──Mirror.origin───               ◀──l1Token───
 *
 * What an L2 node answers counts only if L1, or a computed address, confirms it. */
#include <inttypes.h>
#include <string.h>

#include "cli/bridge/bridge_internal.h"

/* Fills *out if `address` is a mirror on L1, and else zeroes it.  Only Lockbox can initialize a
 * clone of its template, so such a clone's origin is true. */
static bool read_mirror(struct l1_session *s, const struct td_addr *address,
                        struct bridge_mirror *out, bool *has_code)
{
    uint8_t code[NODE_L1_CLONE_BYTES], clone[NODE_L1_CLONE_BYTES];
    struct td_addr lockbox, l2_bridge;
    struct abi_mirror_origin_result origin;
    size_t len;
    *out = (struct bridge_mirror){.home = 0};
    if (!bridge_find_pinned(s, NODE_PINNED_LOCKBOX, &lockbox) ||
        !bridge_read_code(s, s->l1, address, code, sizeof code, &len))
        return false;
    const struct td_addr template = node_l1_created_by(&lockbox, 1);
    node_l1_clone_code(clone, &template);
    *has_code = len > 0;
    if (len != sizeof clone || memcmp(code, clone, len) != 0)
        return true;
    if (!session_call(s, s->l1, address, abi_mirror_origin(&origin)) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&l2_bridge)))
        return false;
    *out = (struct bridge_mirror){origin.home, origin.token, *address,
                                  node_l1_bridged_token(&l2_bridge, address)};
    return true;
}

/* Fills *out if `address` is a bridged mirror on L2, and else zeroes it. */
static bool read_bridged(struct l1_session *s, const struct td_addr *address,
                         struct bridge_mirror *out)
{
    struct td_addr mirror;
    bool answered, has_code;
    if (!session_try_call(s, s->l2, L1_LATEST, address, abi_l2_token_l1_token(&mirror),
                          &answered) ||
        (answered && !read_mirror(s, &mirror, out, &has_code)))
        return false;
    if (!answered || !td_addr_eq(&out->bridged, address))
        *out = (struct bridge_mirror){.home = 0};
    return true;
}

/* Fills *out if `address` is a token of L2 that has been wrapped, and else zeroes it. */
static bool read_wrapped(struct l1_session *s, const struct td_addr *address,
                         struct bridge_mirror *out)
{
    struct td_addr lockbox, mirror;
    bool answered, has_code;
    if (!bridge_find_pinned(s, NODE_PINNED_LOCKBOX, &lockbox) ||
        !session_try_call(s, s->l2, L1_LATEST, &lockbox, abi_lockbox_mirrors(*address, &mirror),
                          &answered) ||
        (answered && !read_mirror(s, &mirror, out, &has_code)))
        return false;
    if (!answered || out->home != s->chain_id || !td_addr_eq(&out->token, address))
        *out = (struct bridge_mirror){.home = 0};
    return true;
}

bool bridge_mirror_find(struct l1_session *s, const struct td_addr *address,
                        struct bridge_mirror *out)
{
    const bool needs_no_node = s->o->no_wait || bridge_options(s)->force;
    bool is_on_l1;
    if (!read_mirror(s, address, out, &is_on_l1))
        return false;
    if (is_on_l1)
        return true;
    if (!(needs_no_node ? session_has_node(s) : session_need_node(s)))
        return s->code == NODE_EXIT_OK;
    return read_wrapped(s, address, out) && (out->home != 0 || read_bridged(s, address, out));
}

void bridge_mirror_say(struct l1_session *s, const struct bridge_mirror *m)
{
    char token[TD_ADDR_TEXT_BYTES], mirror[TD_ADDR_TEXT_BYTES], bridged[TD_ADDR_TEXT_BYTES];
    td_addr_print(token, &m->token);
    td_addr_print(mirror, &m->mirror);
    td_addr_print(bridged, &m->bridged);
    session_say(s, "the token is %s on its home chain %" PRIu64, token, m->home);
    session_say(s, "its mirror is %s on L1, and %s on every chain", mirror, bridged);
    session_put_number(s->result, "homeChain", m->home);
    session_put_address(s->result, "homeToken", &m->token);
    session_put_address(s->result, "mirror", &m->mirror);
    session_put_address(s->result, "l2Token", &m->bridged);
}
