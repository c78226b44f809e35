#define _POSIX_C_SOURCE 200809L /* getc_unlocked */
#include "node/mempool/journal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/core/limits.h"
#include "base/host/file.h"

#define HEADER "tandem-mempool 1 "
#define HASH_DIGITS 64u
#define LINE_BYTES_MAX (HASH_DIGITS + 1u + 2u * (size_t)TD_TX_BYTES_MAX_V2)

struct listing {
    struct node_mempool_tx *txs;
    uint32_t count, cap;
};

/* None is listed before its predecessor, which may have come later as a replacement: a reader would
 * meet a gap, behind which only a few may wait. */
static bool list_add(void *ctx, const struct node_mempool_tx *tx)
{
    struct listing *l = ctx;
    struct node_mempool_tx *t = &l->txs[l->count++];
    *t = *tx;
    if (t > l->txs && td_addr_eq(&t[-1].sender, &t->sender) && t[-1].arrival > t->arrival)
        t->arrival = t[-1].arrival;
    return l->count < l->cap;
}

static int by_arrival(const void *a, const void *b)
{
    const struct node_mempool_tx *x = a, *y = b;
    if (x->arrival != y->arrival)
        return x->arrival > y->arrival ? 1 : -1;
    return (x->nonce > y->nonce) - (x->nonce < y->nonce);
}

static void put_hex(FILE *out, const uint8_t *bytes, size_t len, char end)
{
    static const char DIGITS[] = "0123456789abcdef";
    for (size_t i = 0; i < len; i++) {
        putc_unlocked(DIGITS[bytes[i] >> 4], out);
        putc_unlocked(DIGITS[bytes[i] & 15u], out);
    }
    putc_unlocked(end, out);
}

int node_mempool_journal_write(const struct node_mempool *m, const char *path)
{
    struct node_mempool_stats stats;
    struct td_file_draft draft;
    node_mempool_stats(m, &stats);
    if (stats.txs == 0)
        return unlink(path) == 0 || errno == ENOENT ? 0 : -1;
    struct listing l = {.txs = calloc(stats.txs, sizeof *l.txs), .cap = stats.txs};
    if (l.txs == NULL || td_file_begin(&draft, path, 0600) != 0) {
        free(l.txs);
        return -1;
    }
    node_mempool_each(m, list_add, &l);
    qsort(l.txs, l.count, sizeof *l.txs, by_arrival);
    (void)fprintf(draft.stream, HEADER "%u\n", l.count); /* the commit reports write errors */
    for (uint32_t i = 0; i < l.count; i++) {
        put_hex(draft.stream, l.txs[i].hash.b, sizeof l.txs[i].hash.b, ' ');
        put_hex(draft.stream, l.txs[i].raw.ptr, l.txs[i].raw.len, '\n');
    }
    free(l.txs);
    return td_file_commit(&draft, TD_FILE_SYNCED);
}

/* The next line, terminated; one that is too long comes back empty.  False at the end. */
static bool read_line(FILE *in, char line[LINE_BYTES_MAX + 1u], size_t *len)
{
    size_t n = 0;
    int c = getc_unlocked(in);
    for (; c != EOF && c != '\n'; c = getc_unlocked(in), n++)
        if (n < LINE_BYTES_MAX)
            line[n] = (char)c;
    *len = n <= LINE_BYTES_MAX ? n : 0;
    line[*len] = '\0';
    return c != EOF || n > 0;
}

/* Returns the length of the transaction in `raw`; 0: the line is damaged. */
static size_t decode_line(uint8_t *raw, const char *line, size_t len)
{
    struct td_hash stated, hash;
    if (len <= HASH_DIGITS + 1u)
        return 0;
    const size_t digits = len - HASH_DIGITS - 1u, bytes = digits / 2u;
    if (td_hex_decode_fixed(stated.b, sizeof stated.b, TD_HEX_EITHER, line, HASH_DIGITS) != TD_OK ||
        td_hex_decode_fixed(raw, bytes, TD_HEX_EITHER, line + HASH_DIGITS + 1u, digits) != TD_OK)
        return 0;
    td_keccak256(&hash, raw, bytes);
    return memcmp(&hash, &stated, sizeof hash) == 0 ? bytes : 0;
}

int node_mempool_journal_read(const char *path, uint64_t *damaged,
                              void (*each)(void *ctx, struct td_bytes raw), void *ctx)
{
    uint64_t stated = 0, intact = 0, lines = 0;
    size_t len = 0;
    *damaged = 0;
    FILE *in = fopen(path, "re");
    if (in == NULL)
        return errno == ENOENT ? 0 : -1;
    char *line = malloc(LINE_BYTES_MAX + 1u);
    uint8_t *raw = malloc(TD_TX_BYTES_MAX_V2);
    while (line != NULL && raw != NULL && read_line(in, line, &len)) {
        if (lines++ == 0 && strncmp(line, HEADER, sizeof HEADER - 1u) == 0) {
            stated = strtoull(line + sizeof HEADER - 1u, NULL, 10);
            continue;
        }
        const size_t bytes = decode_line(raw, line, len);
        if (bytes == 0) {
            *damaged += 1u;
            continue;
        }
        intact++;
        each(ctx, td_bytes_of(raw, bytes));
    }
    const int cause = line == NULL || raw == NULL ? ENOMEM : ferror(in) ? errno : 0;
    if (stated > intact + *damaged)
        *damaged = stated - intact;
    if (lines == 0) /* an empty pool leaves no file */
        *damaged = 1;
    free(line);
    free(raw);
    (void)fclose(in);
    errno = cause;
    return cause == 0 ? 0 : -1;
}
