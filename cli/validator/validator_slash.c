/* `tandem validator slash`: the node's evidence of equivocation, and double certificates.  [P-12]
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/core/hex.h"
#include "chain/blocks/chain.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "l1/calls/double_certificate.h"

#define EVIDENCE_BYTES 2048u /* two attestations take 680 [P-14.17] */

static int send_to(struct validator_command *v, const struct td_addr *registry, const char *what,
                   const struct td_writer *w)
{
    const char *refusal;
    const int code = validator_send(
        v, &refusal, what, &(struct l1_call){.to = *registry, .data = td_bytes_of(w->ptr, w->len)});
    if (refusal != NULL)
        fprintf(v->l1.prover.out, "%s: not sent (%s)\n", what, refusal);
    return code;
}

static bool has_registry2(const struct validator_command *v)
{
    return node_l1_is_registry2(&(struct node_l1_at){v->l1.rpc, v->stakes.at}, &v->stakes.registry);
}

static int send_pairs(struct validator_command *v, const struct node_double_certificate *d)
{
    int code = NODE_EXIT_OK;
    fprintf(v->l1.prover.out,
            "L1 has another batch %" PRIu64 " than this node; %" PRIu32 " keys signed both\n",
            d->batches[0].number, d->count);
    if (d->count > 0 && has_registry2(v))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, NODE_L1_REGISTRY2_SLASH_TEXT);
    for (uint32_t i = 0; i < d->count && code == NODE_EXIT_OK; i++) {
        uint8_t data[NODE_DOUBLE_CALL_BYTES];
        char address[TD_ADDR_TEXT_BYTES], what[32];
        struct td_writer w;
        td_addr_print(address, &d->signers[i].address);
        snprintf(what, sizeof what, "slash %.18s", address);
        td_writer_init(&w, data, sizeof data);
        node_double_certificate_put(&w, d, i);
        code = send_to(v, &v->stakes.registry, what, &w);
    }
    return code;
}

static int slash_certificates(struct validator_command *v, bool *any)
{
    char archive[NODE_PATH_BYTES];
    struct node_double_certificate *d = malloc(sizeof *d);
    if (d == NULL)
        return VALIDATOR_FAIL(v, NODE_EXIT_INTERNAL, "out of memory");
    node_home_archive_path(archive, &v->l1.prover.cli);
    const enum td_error err = node_double_certificate_find(
        d, &(struct node_l1_at){v->l1.rpc, v->stakes.at}, &v->l1.genesis, archive);
    const int code = err == TD_OK && d->found ? send_pairs(v, d)
                     : err == TD_OK
                         ? NODE_EXIT_OK
                         : VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE,
                                          "L1's batches cannot be compared with this node's: %s",
                                          err == TD_E_NOTFOUND
                                              ? "a certificate is missing here or on the endpoint"
                                              : l1_rpc_why(v->l1.rpc));
    *any = *any || d->found;
    free(d);
    return code;
}

static int send_evidence(struct validator_command *v, struct store_chain_reader *db,
                         uint64_t number)
{
    uint8_t room[EVIDENCE_BYTES], data[4u + 3u * L1_ABI_WORD + EVIDENCE_BYTES];
    char what[32];
    struct td_arena arena;
    struct td_bytes message;
    struct td_writer w;
    snprintf(what, sizeof what, "evidence %" PRIu64, number);
    td_arena_init(&arena, room, sizeof room);
    const enum td_error err = store_chain_cert(db, NODE_CERT_EVIDENCE, number, &arena, &message);
    if (err != TD_OK || message.len == 0)
        return VALIDATOR_FAIL(v, err == TD_E_IO ? NODE_EXIT_IO : NODE_EXIT_CORRUPT,
                              "%s cannot be read\nOther nodes have it, too", what);
    td_writer_init(&w, data, sizeof data);
    abi_registry_slash(&w, td_bytes_of(message.ptr + 1, message.len - 1u)); /* behind its kind */
    int code = send_to(v, &v->stakes.registry, what, &w);
    struct td_addr previous = {{0}};
    if (code == NODE_EXIT_OK && !has_registry2(v))
        code =
            validator_check(v, node_l1_view(&(struct node_l1_at){v->l1.rpc, v->stakes.at},
                                            &v->stakes.registry, abi_registry_previous(&previous)));
    snprintf(what, sizeof what, "old stake %" PRIu64, number);
    return td_addr_is_zero(&previous) ? code : send_to(v, &previous, what, &w);
}

int validator_slash(struct validator_command *v)
{
    char path[NODE_PATH_BYTES];
    struct store_chain_reader *db;
    struct store_error why;
    uint64_t number = 0;
    int code = validator_open(v);
    if (code == NODE_EXIT_OK)
        code = validator_check(v, node_stakes_read(&v->stakes, v->l1.rpc, &v->l1.genesis.contract));
    if (code != NODE_EXIT_OK)
        return code;
    node_cli_path(path, &v->l1.prover.cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    if (store_chain_reader_open(&db, path, &v->l1.genesis.genesis_hash, &why) != TD_OK)
        return VALIDATOR_FAIL(v, NODE_EXIT_NO_INPUT, "%s", why.text);
    enum td_error err = store_chain_cert_last(db, NODE_CERT_EVIDENCE, INT64_MAX, &number);
    bool any = err == TD_OK;
    while (err == TD_OK && code == NODE_EXIT_OK && number > 0) {
        code = send_evidence(v, db, number);
        err = store_chain_cert_last(db, NODE_CERT_EVIDENCE, number - 1u, &number);
    }
    store_chain_reader_close(db);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return VALIDATOR_FAIL(v, NODE_EXIT_IO, "%s: %s", path, td_error_text(err));
    if (code == NODE_EXIT_OK)
        code = slash_certificates(v, &any);
    if (code == NODE_EXIT_OK && !any)
        fputs("this node holds no evidence\n", v->l1.prover.out);
    return code == NODE_EXIT_OK && any ? validator_seal(v) : code;
}
