#include "l1/calls/transfer.h"

#define TAG 0x04u

bool node_transfer_read(struct node_transfer *out, struct td_bytes payload)
{
    struct td_reader r;
    td_reader_init(&r, payload.ptr, payload.len);
    if (payload.len < NODE_TRANSFER_HEAD_BYTES || td_get_u8(&r) != TAG)
        return false;
    out->destination = td_get_u64(&r);
    td_get_addr(&r, &out->token);
    td_wei_decode(&out->amount, td_get_view(&r, TD_WEI_BYTES).ptr);
    td_wei_decode(&out->total, td_get_view(&r, TD_WEI_BYTES).ptr);
    td_get_addr(&r, &out->sender);
    td_get_addr(&r, &out->recipient);
    out->deadline = td_get_u64(&r);
    out->message = td_get_view(&r, td_reader_left(&r));
    return true;
}
