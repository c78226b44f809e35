/* This node's readiness for the next protocol version, for the core and the operator.  [P-16.3] */
#include "base/core/versions.h"
#include "common/config/options.h"
#include "node/shell/shell_internal.h"

_Static_assert(BFT_VERSION_KNOWN == EXEC_VERSION_MAX, "consensus orders what the executor runs");
_Static_assert(NODE_OPTION_VERSION_MAX == EXEC_VERSION_MAX,
               "a validator can vote for each version");

static bool wants_raise(const struct node_shell *s)
{
    return s->final_version < s->o.upgrade.version;
}

static enum node_l1_verifier verifier_of(const struct node_shell *s)
{
    const struct node_shell_l1 *l1 = s->o.l1;
    if (!s->config.has_l1)
        return NODE_L1_VERIFIER_USABLE;
    return l1 == NULL || l1->verifier == NULL ? NODE_L1_VERIFIER_UNKNOWN
                                              : l1->verifier(l1->ctx, s->final_version + 1u);
}

static enum node_upgrade state_of(const struct node_shell *s)
{
    const bool votes = s->o.key != NULL || s->o.remote != NULL;
    if (!wants_raise(s))
        return votes && s->final_version == TD_PROTOCOL_FIRST ? NODE_UPGRADE_UNSET
                                                              : NODE_UPGRADE_NONE;
    switch (s->verifier) {
    case NODE_L1_VERIFIER_UNKNOWN:
        return NODE_UPGRADE_L1_UNKNOWN;
    case NODE_L1_VERIFIER_MISSING:
        return NODE_UPGRADE_L1_MISSING;
    case NODE_L1_VERIFIER_DISABLED:
        return NODE_UPGRADE_L1_DISABLED;
    case NODE_L1_VERIFIER_FOREIGN:
        return NODE_UPGRADE_L1_FOREIGN;
    case NODE_L1_VERIFIER_USABLE:
        break;
    }
    return s->final + 1u < s->o.upgrade.from_height ? NODE_UPGRADE_HEIGHT : NODE_UPGRADE_READY;
}

/* Each state is logged once, when it begins. */
static void report(struct node_shell *s)
{
    const enum node_upgrade was = s->stats.upgrade, is = state_of(s);
    s->stats.upgrade = is;
    if (is == was || is == NODE_UPGRADE_NONE)
        return;
    const struct td_log_field fields[] = {TD_LOG_U64("version", s->final_version + 1u),
                                          TD_LOG_STR("waits", node_upgrade_text(is)),
                                          TD_LOG_U64("from", s->o.upgrade.from_height)};
    struct td_log_event e = {.level = TD_LOG_INFO,
                             .mod = "consensus",
                             .msg = is == NODE_UPGRADE_READY
                                        ? "ready for the next protocol version"
                                        : "not ready for the next protocol version",
                             .fields = fields,
                             .field_count = 3};
    if (is == NODE_UPGRADE_L1_DISABLED || is == NODE_UPGRADE_L1_FOREIGN) /* time will not help */
        e = (struct td_log_event){.level = TD_LOG_WARN,
                                  .mod = "consensus",
                                  .msg = "cannot become ready for the next protocol version",
                                  .code = NODE_T_UPGRADE_BLOCKED,
                                  .hint = "see `tandem l1 upgrade`",
                                  .fields = fields,
                                  .field_count = 3};
    td_log_put(s->o.log, &e);
}

void shell_upgrade_look(struct node_shell *s)
{
    /* The first question makes the watcher derive its keys. */
    s->verifier = wants_raise(s) ? verifier_of(s) : NODE_L1_VERIFIER_UNKNOWN;
    report(s);
    struct bft_readiness ready = {0};
    if (s->verifier == NODE_L1_VERIFIER_USABLE)
        ready = s->o.upgrade;
    if (ready.version != 0 && s->config.has_l1) /* which has vouched for one version */
        ready.version = s->final_version + 1u;
    if (ready.version == s->ready.version)
        return;
    s->ready = ready;
    struct bft_event ev = {.kind = BFT_EV_READY, .peer = BFT_NO_PEER, .u.ready = ready};
    shell_step(s, &ev);
}

void shell_upgrade_final(struct node_shell *s, const struct bft_header *h)
{
    if (bft_header_version(h) != s->final_version)
        TD_LOG(s->o.log, TD_LOG_INFO, "consensus", "protocol version activated",
               TD_LOG_U64("version", bft_header_version(h)), TD_LOG_U64("h", h->height));
    if (bft_header_version(h) != s->final_version && s->config.has_l1)
        s->verifier = NODE_L1_VERIFIER_UNKNOWN;
    s->final_version = bft_header_version(h);
    report(s);
}
