/* Frames and messages out of a batch's published data: executor/data.h. */
#include "base/core/versions.h"
#include "executor/data.h"
#include "executor/system.h"
#include "executor/tree/diff.h"
#include "executor/tree/varint.h"

static uint32_t get_length(struct td_reader *r, uint32_t version)
{
    return td_protocol_has_chunks(version) ? exec_get_varint(r) : td_get_u32(r);
}

void exec_data_message(struct td_reader *r, uint32_t version, struct exec_l1_message *out)
{
    td_get_addr(r, &out->sender);
    const uint32_t len = get_length(r, version);
    if (len > EXEC_MESSAGE_BYTES_MAX)
        td_reader_fail(r, TD_E_MALFORMED);
    out->payload = td_get_view(r, len);
}

void exec_data_frame(struct td_reader *r, uint32_t version, struct exec_frame_view *out)
{
    const uint32_t head = get_length(r, version);
    const uint32_t diff_bytes = td_protocol_has_chunks(version) ? head / 2u : head;
    out->diff = diff_bytes > 0 || td_protocol_has_trimmed_diffs(version)
                    ? td_get_view(r, diff_bytes)
                    : exec_diff_nothing();
    out->message_count =
        !td_protocol_has_chunks(version) || head % 2u == 1u ? get_length(r, version) : 0;
    struct td_reader ahead = *r;
    struct exec_l1_message message;
    for (uint32_t i = 0; i < out->message_count && ahead.err == TD_OK; i++)
        exec_data_message(&ahead, version, &message);
    if (ahead.err != TD_OK)
        td_reader_fail(r, ahead.err);
    out->messages = td_get_view(r, td_reader_left(r) - td_reader_left(&ahead));
    if (r->err != TD_OK)
        out->message_count = 0;
}
