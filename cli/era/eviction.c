/* `tandem validator evict`.  [P-19.2] */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/batch/evictions.h"
#include "cli/era/signatures.h"
#include "home/home.h"
#include "l1/format/when.h"

static int sign_absence(struct era_session *s, const struct td_addr *validator)
{
    char archive[NODE_PATH_BYTES];
    int code = era_unlock(s);
    if (code == NODE_EXIT_OK)
        code = era_sign(s);
    if (code != NODE_EXIT_OK)
        return code;
    node_home_archive_path(archive, s->c->cli);
    if (node_evictions_order(archive, validator) != 0)
        return ERA_FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", archive, strerror(errno));
    (void)fputs("A running node of this home now sends this signature to the other validators.\n"
                "If the chain has halted, collect the signatures for `tandem validator evict "
                "--send`.\n",
                s->c->err);
    return NODE_EXIT_OK;
}

static int check_weight(const struct era_session *s)
{
    char when[NODE_ERA_WHEN_BYTES];
    const struct bft_bitmap signers = era_signers_in(s, &s->newest.set);
    const struct bft_bitmap elders = era_signers_in(s, &s->older);
    const uint64_t weight = bft_set_weight(&s->newest.set, &signers);
    const uint64_t older_weight = bft_set_weight(&s->older, &elders);
    if (weight >= s->newest.set.quorum)
        return NODE_EXIT_OK;
    if (s->l1.head.time < s->chain.halted_at)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "too few signatures\nWithout progress until %s, more than half will do",
                        node_era_when(when, s->chain.halted_at, s->l1.head.time));
    if (2u * weight <= s->newest.set.total || 2u * older_weight <= s->older.total)
        return ERA_FAIL(
            s, NODE_EXIT_CHECK_FAILED,
            "too few signatures\nOn a halted chain they need more than half of the newest "
            "set, and of the older one, where they have %" PRIu64 " of %" PRIu64,
            older_weight, s->older.total);
    return NODE_EXIT_OK;
}

static int evict(struct era_session *s)
{
    const struct td_addr *validator = &s->c->validator;
    char name[TD_ADDR_TEXT_BYTES];
    uint64_t older;
    td_addr_print(name, validator);
    if (bft_set_find(&s->newest.set, validator) == BFT_NO_SIGNER)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED, "%s is not in the newest set, number %" PRIu64,
                        name, s->newest.number);
    if (node_l1_view(&s->l1, &s->registry, abi_registry_older_set_u64(&older)) != TD_OK ||
        node_l1_read_set(&s->l1, &s->registry, older, 0, &s->older) != TD_OK)
        return era_l1_failed(s);
    s->request = (struct node_signer_request){.kind = NODE_SIGNER_ABSENT,
                                              .era = s->chain.era,
                                              .set = node_l1_absence_scope(&s->newest),
                                              .validator = *validator};
    if (s->c->word_count == 0)
        return sign_absence(s, validator);
    era_collect(s);
    node_l1_put_evict(&s->call, validator, s->sigs, s->count);
    const int code = check_weight(s);
    return code == NODE_EXIT_OK ? era_send(s, "evict", &s->registry) : code;
}

int node_era_evict(const struct node_era_command *c)
{
    return era_run(c, evict);
}
