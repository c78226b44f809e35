/* The file of written.h:
 *
 *     first block 8 | contract 20 | event 32 | amount 32                                        */
#define _POSIX_C_SOURCE 200809L
#include "cli/session/written.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "cli/session/session.h"
#include "settlement/client/scan.h"

#define AMOUNT_AT (8u + TD_ADDR_BYTES + TD_HASH_BYTES)
#define RECORD_BYTES (AMOUNT_AT + TD_WEI_BYTES)

bool l1_written_store(const struct l1_written *w, const char *path)
{
    uint8_t record[RECORD_BYTES];
    struct td_writer to;
    td_writer_init(&to, record, AMOUNT_AT);
    td_put_u64(&to, w->first);
    td_put_addr(&to, &w->contract);
    td_put_hash(&to, &w->event);
    td_wei_encode(record + AMOUNT_AT, &w->amount);
    const struct td_bytes content = td_bytes_of(record, sizeof record);
    return td_file_replace(path, 0600, &content, 1) == 0;
}

bool l1_written_load(struct l1_written *out, struct td_hash *digest, const char *path)
{
    struct td_reader r;
    size_t len;
    uint8_t *record = td_file_read(path, RECORD_BYTES, &len);
    if (len == RECORD_BYTES) {
        td_reader_init(&r, record, AMOUNT_AT);
        out->first = td_get_u64(&r);
        td_get_addr(&r, &out->contract);
        td_get_hash(&r, &out->event);
        td_wei_decode(&out->amount, record + AMOUNT_AT);
        td_keccak256(digest, record, len);
    }
    free(record);
    return len == RECORD_BYTES;
}

static bool matches(const struct l1_written *w, const struct l1_log *log,
                    const struct td_addr *subject)
{
    const struct td_hash topic = l1_abi_word_of_addr(subject);
    struct td_wei amount;
    if (log->topic_count < 2 || log->data.len < TD_WEI_BYTES)
        return false;
    td_wei_decode(&amount, log->data.ptr);
    return td_hash_eq(&log->topics[0], &w->event) &&
           td_hash_eq(&log->topics[log->topic_count - 1u], &topic) &&
           (td_wei_is_zero(&w->amount) || td_wei_cmp(&amount, &w->amount) == 0);
}

enum td_error l1_written_find(struct l1_written *w, struct td_hash *tx, struct l1_rpc *rpc,
                              const struct td_addr *subject, uint64_t last)
{
    struct l1_scan scan;
    enum td_error err = TD_OK;
    *tx = (struct td_hash){};
    l1_scan_init(&scan, rpc, &w->contract, (const struct l1_abi_entry *[]){NULL});
    scan.filter = (struct l1_log_filter){.event_count = 1, .events = {w->event}};
    scan.from = w->first;
    scan.end = last + 1u;
    while (err == TD_OK && scan.from < scan.end && td_hash_is_zero(tx)) {
        struct l1_logs logs;
        struct l1_log log;
        w->first = scan.from;
        err = l1_scan_page(&scan, false, &logs);
        while (l1_logs_next(&logs, &log))
            if (matches(w, &log, subject))
                *tx = log.tx;
        l1_logs_free(&logs);
    }
    return err;
}

/* ---- a session's, in HOME/bridge/HASH.unsigned */

static bool read_head(struct l1_session *s, struct l1_head *out)
{
    while (l1_rpc_head(s->l1, L1_LATEST, out) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

bool session_note_written(struct l1_session *s, const struct session_step *step)
{
    struct l1_head head;
    if (!read_head(s, &head))
        return false;
    const struct l1_written w = {head.number + 1u, step->call.to, l1_abi_id(step->event),
                                 step->amount};
    return l1_written_store(&w, s->journal) ||
           session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", s->journal, strerror(errno));
}

/* --again names the transaction, or else the record, so that a repeat of it writes nothing more. */
bool session_check_written(struct l1_session *s)
{
    char name[TD_HASH_TEXT_BYTES];
    struct td_hash tx, digest;
    struct l1_written w;
    struct l1_head head;
    if (td_file_is_missing(s->journal))
        return true;
    if (!l1_written_load(&w, &digest, s->journal))
        return session_fail(s, NODE_EXIT_CORRUPT,
                            "%s cannot be read\nSee whether this command's call has been sent "
                            "already, then remove the file",
                            s->journal);
    if (!read_head(s, &head))
        return false;
    while (l1_written_find(&w, &tx, s->l1, &s->account, head.number) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    td_hash_print(name, td_hash_is_zero(&tx) ? &digest : &tx);
    if (s->o->again != NULL && strcasecmp(s->o->again, name) == 0)
        return true;
    if (td_hash_is_zero(&tx))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "an earlier run has written this call, and L1 does not have it yet\n"
                            "Wait for it; if it will never be sent, add --again %s",
                            name);
    session_put_text(s->result, "resumed", name);
    node_cli_warn(s->cli, s->err,
                  "nothing new is written: L1 has the call of an earlier run as %s\nTo pay once "
                  "more, add --again %s",
                  name, name);
    return false;
}
