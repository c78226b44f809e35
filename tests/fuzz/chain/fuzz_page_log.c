/* The page log's decoders: a closed file, an open one, and change rows laid over their pages.
 *
 *     input = flags 1 | pages 1 | records of each file 1, 1 | bytes of each file 2, 2 | files |
 * rows
 *
 * Flag 1 repairs the checksums, which no mutation would find.  Each row follows its length 2. */
#define _GNU_SOURCE /* memfd_create */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "chain/state/change_rows.h"
#include "chain/state/page_log_internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void repair(uint8_t *bytes, const struct store_file *f, bool closed)
{
    const size_t directory = closed ? node_page_directory_bytes(f->records) : 0;
    uint64_t sum;
    uint32_t len;
    if (directory > f->bytes)
        return;
    const size_t end = f->bytes - directory;
    for (size_t at = 0; end - at >= NODE_PAGE_RECORD_HEAD_BYTES;
         at += NODE_PAGE_RECORD_HEAD_BYTES + len) {
        memcpy(&len, bytes + at + 12, sizeof len);
        if (len > end - at - NODE_PAGE_RECORD_HEAD_BYTES)
            break;
        sum = node_page_checksum(td_bytes_of(bytes + at + sizeof sum, sizeof sum + len));
        memcpy(bytes + at, &sum, sizeof sum);
    }
    if (!closed)
        return;
    sum = node_page_checksum(td_bytes_of(bytes + end, directory - sizeof sum));
    memcpy(bytes + f->bytes - sizeof sum, &sum, sizeof sum);
}

static int make_file(struct td_reader *in, const struct store_file *f, bool closed, bool repairs)
{
    static uint8_t bytes[UINT16_MAX];
    const int fd = memfd_create("pages", 0);
    td_get_bytes(in, bytes, f->bytes);
    if (repairs)
        repair(bytes, f, closed);
    TD_ASSERT(fd >= 0 && write(fd, bytes, f->bytes) == (ssize_t)f->bytes);
    return fd;
}

/* A page that has taken changes is well formed, and taking them again changes nothing. */
static void read_page(struct node_page_log *l, const struct node_change_rows *rows, uint32_t number)
{
    uint8_t record[NODE_PAGE_RECORD_BYTES_MAX], once[NODE_PAGE_BYTES_MAX],
        twice[NODE_PAGE_BYTES_MAX];
    struct td_bytes page = td_bytes_of(NULL, 0);
    struct store_error why;
    if (l != NULL && node_page_log_read(l, &page, record, number, &why) != TD_OK)
        page = td_bytes_of(NULL, 0);
    struct node_changed_page first = {.row = once}, second = {.row = twice};
    if (!node_change_rows_apply(rows, &first, page, number) || first.quarters == 0 ||
        !node_changed_pages_hash(&first, 1))
        return;
    page = td_bytes_of(once, first.len);
    TD_ASSERT(node_change_rows_apply(rows, &second, page, number) &&
              node_changed_pages_hash(&second, 1) &&
              td_bytes_eq(td_bytes_of(twice, second.len), page));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct store_listed listed = {.files = {.id = 1}};
    struct store_file files[2] = {{.number = 1}, {.number = 2}};
    struct node_change_rows rows = {.height = 0};
    struct td_p2_digest *roots;
    struct store_error why;
    struct td_reader in;
    int fds[2];
    td_reader_init(&in, data, len);
    const bool repairs = (td_get_u8(&in) & 1u) != 0;
    const uint32_t pages = td_get_u8(&in);
    for (size_t i = 0; i < 2u; i++)
        files[i].records = td_get_u8(&in);
    for (size_t i = 0; i < 2u; i++)
        files[i].bytes = td_get_u16(&in);
    for (size_t i = 0; i < 2u; i++)
        fds[i] = make_file(&in, &files[i], i == 0, repairs);
    listed.list = (struct store_list){.count = 2, .files = files};
    listed.fds = fds;
    struct node_page_log *l = node_page_log_new(&listed);
    TD_ASSERT(l != NULL);
    const bool loaded = node_page_log_load(l, &roots, pages, &why) == TD_OK;
    while (node_change_rows_add(&rows, rows.height + 1u, td_get_view(&in, td_get_u16(&in))) ==
           TD_OK)
        ;
    node_change_rows_sort(&rows);
    for (uint32_t number = 0; number <= pages && number < 4u; number++)
        read_page(loaded ? l : NULL, &rows, number);
    node_change_rows_free(&rows);
    node_page_log_free(l);
    free(roots);
    return 0;
}
