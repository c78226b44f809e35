/* A cold account's payments.  L1 does not show what waits in a Safe, so HOME/bridge/HASH.unsigned
 * holds the event by which the last written call of that command will be known:
 *
 *     first block 8 | contract 20 | event 32 | amount 32                                        */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "cli/session/session.h"
#include "settlement/client/scan.h"

#define MATCH_AT (8u + TD_ADDR_BYTES + TD_HASH_BYTES)
#define RECORD_BYTES (MATCH_AT + TD_WEI_BYTES)

static bool read_head(struct l1_session *s, struct l1_head *out)
{
    while (l1_rpc_head(s->l1, L1_LATEST, out) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

bool session_note_written(struct l1_session *s, const struct session_step *step)
{
    uint8_t record[RECORD_BYTES];
    const struct td_hash event = l1_abi_id(step->event);
    struct l1_head head;
    struct td_writer w;
    if (!read_head(s, &head))
        return false;
    td_writer_init(&w, record, sizeof record);
    td_put_u64(&w, head.number + 1u);
    td_put_addr(&w, &step->call.to);
    td_put_hash(&w, &event);
    td_wei_encode(record + MATCH_AT, &step->amount);
    const struct td_bytes content = td_bytes_of(record, sizeof record);
    return td_file_replace(s->journal, 0600, &content, 1) == 0 ||
           session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", s->journal, strerror(errno));
}

/* Leaves *tx zero if L1 does not have the event. */
static bool find(struct l1_session *s, const uint8_t record[RECORD_BYTES], struct td_hash *tx)
{
    const struct td_hash account = l1_abi_word_of_addr(&s->account);
    struct td_addr contract;
    struct td_hash event;
    struct td_reader r;
    struct l1_head head;
    struct l1_scan scan;
    if (!read_head(s, &head))
        return false;
    td_reader_init(&r, record, MATCH_AT);
    const uint64_t first = td_get_u64(&r);
    td_get_addr(&r, &contract);
    td_get_hash(&r, &event);
    l1_scan_init(&scan, s->l1, &contract, (const struct l1_abi_entry *[]){NULL});
    scan.filter = (struct l1_log_filter){.event_count = 1, .events = {event}};
    for (scan.from = first, scan.end = head.number + 1u;
         scan.from < scan.end && td_hash_is_zero(tx);) {
        struct l1_logs logs;
        struct l1_log log;
        if (l1_scan_page(&scan, false, &logs) != TD_OK && !session_retry(s, s->l1))
            return false;
        while (l1_logs_next(&logs, &log))
            if (log.topic_count > 1 && td_hash_eq(&log.topics[0], &event) &&
                td_hash_eq(&log.topics[log.topic_count - 1u], &account) &&
                log.data.len == TD_WEI_BYTES &&
                memcmp(log.data.ptr, record + MATCH_AT, TD_WEI_BYTES) == 0)
                *tx = log.tx;
        l1_logs_free(&logs);
    }
    return true;
}

/* --again names the transaction, or else the record, so that a repeat of it writes nothing more. */
bool session_check_written(struct l1_session *s)
{
    char name[TD_HASH_TEXT_BYTES];
    uint8_t record[RECORD_BYTES];
    struct td_hash tx = {}, digest;
    size_t len;
    if (td_file_is_missing(s->journal))
        return true;
    uint8_t *kept = td_file_read(s->journal, sizeof record, &len);
    if (len == sizeof record)
        memcpy(record, kept, len);
    free(kept);
    if (len != sizeof record)
        return session_fail(s, NODE_EXIT_CORRUPT,
                            "%s cannot be read\nSee whether this command's call has been sent "
                            "already, then remove the file",
                            s->journal);
    if (!find(s, record, &tx))
        return false;
    td_keccak256(&digest, record, sizeof record);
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
