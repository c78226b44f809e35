/* Telling peers that this validator has workers or needs a proof, and `tandem settle` what they
 * say.  [P-14.23] */
#include "chain/batch/claims.h"

#include <errno.h>
#include <string.h>

#include "base/core/keccak.h"
#include "common/codes.h"
#include "node/run/run_internal.h"

static_assert(NODE_CLAIMS_MAX > P2P_PEERS_MAX);

/* After a start the last run's list holds for so many seconds: without peers, this node would take
 * itself for the only prover. */
#define CONNECT_LOOKS 10u

static void list_claims(struct node_claims *out, const struct p2p_net *net)
{
    out->count = 0;
    for (uint32_t peer = 0; peer < P2P_PEERS_MAX; peer++) {
        struct p2p_peer_info info;
        if (!p2p_peer_info(net, peer, &info) || td_addr_is_zero(&info.validator))
            continue;
        const bool proves = (info.services & P2P_SERVICE_PROVER) != 0;
        /* Anybody can make a key, and a proof costs gas. */
        const bool lacks = (info.services & P2P_SERVICE_LACKING) != 0 && info.is_member;
        if (!proves && !lacks && info.knows_services)
            continue;
        out->list[out->count].validator = info.validator;
        out->list[out->count++].claim = lacks    ? NODE_CLAIM_LACKING
                                        : proves ? NODE_CLAIM_WORKERS
                                                 : NODE_CLAIM_UNKNOWN;
    }
}

void run_exchange_claims(struct run *r, bool has_workers)
{
    struct p2p_net *net = node_shell_net(r->shell);
    struct node_claims claims;
    struct td_hash hash;
    if (net == NULL)
        return;
    /* Without the blocks, its workers cannot make that proof. */
    p2p_net_set_services(net, r->backlog.needs_proof ? P2P_SERVICE_LACKING
                              : has_workers          ? P2P_SERVICE_PROVER
                                                     : 0);
    if (++r->claims_looks <= CONNECT_LOOKS || r->settled_ms == 0)
        return;
    list_claims(&claims, net);
    struct node_shell_status status;
    node_shell_status(r->shell, &status);
    if (status.is_standby)
        claims.list[claims.count++] = (typeof(claims.list[0])){.claim = NODE_CLAIM_STANDBY};
    td_keccak256(&hash, claims.list, claims.count * sizeof claims.list[0]);
    if (td_hash_eq(&hash, &r->claims_written))
        return;
    const bool failed = node_claims_put(r->o.archive, &claims) != 0;
    if (!failed) {
        r->claims_written = hash;
    } else if (!r->claims_failed) {
        const struct td_log_field field = TD_LOG_STR("why", strerror(errno));
        td_log_put(r->o.log,
                   &(struct td_log_event){.level = TD_LOG_WARN,
                                          .mod = "l1",
                                          .msg = "the list of provers cannot be written to data/l1",
                                          .code = NODE_T_CLAIMS_WRITE,
                                          .hint = "check the disk; it is tried again",
                                          .fields = &field,
                                          .field_count = 1});
    }
    r->claims_failed = failed;
}
