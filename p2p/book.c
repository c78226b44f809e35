/* The address book: the records of the validator sets' members that this node has met, kept over a
 * restart.
 *
 *     tandem-peers 1 COUNT
 *     RECORD SEEN # ID@HOST:PORT          COUNT such lines, at most P2P_LEARNT_MAX
 *
 * RECORD is the signed address record in hex (p2p/record.h), SEEN the Unix time in seconds of the
 * last connection, and what follows "#" is for people.  Every record is verified when it is read,
 * so the file needs no checksum and no sync: a damaged line loses one address. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "p2p/net_internal.h"

#define HEAD "tandem-peers 1 "
/* A line has 512 digits of record, 64 of id, a host of 128 bytes and three numbers. */
#define BOOK_BYTES_MAX ((size_t)1024u * P2P_LEARNT_MAX)
#define SAVE_GAP_NS (2u * P2P_SECOND_NS)
#define REFRESH_NS (3600u * P2P_SECOND_NS) /* for times and membership, which change meanwhile */

static bool read_line(struct p2p_net *net, const char *line)
{
    uint8_t bytes[P2P_RECORD_BYTES_MAX];
    struct p2p_record record;
    size_t len = 0, digits = strcspn(line, " \n");
    if (line[digits] != ' ' ||
        td_hex_decode(bytes, sizeof bytes, &len, TD_HEX_BARE, line, digits) != TD_OK ||
        p2p_record_decode(&record, td_bytes_of(bytes, len)) != TD_OK ||
        td_addr_is_zero(&record.validator) ||
        p2p_record_verify(&record, net->options.secp, &net->options.chain) != TD_OK)
        return false;
    struct p2p_learnt *l = p2p_learn(net, &record, true, true);
    if (l != NULL)
        l->seen_s = strtoull(line + digits + 1u, NULL, 10);
    return true;
}

/* `text` is terminated.  Returns what is wrong with it, or NULL. */
static const char *read_text(struct p2p_net *net, const char *text, size_t len)
{
    const char *const end = text + len;
    const bool has_head = strncmp(text, HEAD, strlen(HEAD)) == 0;
    uint32_t lines = 0, good = 0;
    for (const char *at = text; lines < P2P_LEARNT_MAX &&
                                (at = memchr(at, '\n', (size_t)(end - at))) != NULL && ++at < end;
         lines++)
        good += read_line(net, at) ? 1u : 0u;
    if (!has_head)
        return "its first line is not that of an address book";
    if (good < lines)
        return "it has records that are damaged or of another chain";
    return good == strtoull(text + strlen(HEAD), NULL, 10) ? NULL : "records are missing";
}

void p2p_book_load(struct p2p_net *net)
{
    struct stat st;
    size_t len = 0;
    const char *wrong = NULL;
    if (net->book_path == NULL || (stat(net->book_path, &st) != 0 && errno == ENOENT))
        return;
    if (stat(net->book_path, &st) == 0 && !S_ISREG(st.st_mode)) { /* a pipe would block */
        wrong = "it is not a regular file";
    } else {
        char *text = (char *)td_file_read(net->book_path, BOOK_BYTES_MAX, &len);
        if (text == NULL && errno == ENOENT)
            return;
        wrong = text == NULL ? strerror(errno) : read_text(net, text, len);
        free(text);
    }
    net->book_dirty = wrong != NULL;
    if (wrong != NULL)
        p2p_warn_file(net, P2P_T_BOOK_DAMAGED, "the address book cannot be read whole",
                      "nothing to do: its readable addresses are used, and it is written anew",
                      wrong);
}

static bool is_dialable_member(const struct p2p_net *net, const struct p2p_learnt *l)
{
    return l->used && l->proven && l->dialable && p2p_is_member(net, &l->record.validator);
}

static void write_line(FILE *to, const struct p2p_learnt *l)
{
    const struct p2p_record *r = &l->record;
    const bool v6 = strchr(r->host, ':') != NULL;
    uint8_t bytes[P2P_RECORD_BYTES_MAX];
    char record[2u * sizeof bytes + 1u], id[2u * sizeof r->transport + 1u];
    size_t len = p2p_record_encode(bytes, r);
    enum td_error encoded = td_hex_encode(record, sizeof record, TD_HEX_BARE, bytes, len);
    TD_ASSERT(encoded == TD_OK);
    encoded = td_hex_encode(id, sizeof id, TD_HEX_BARE, r->transport, sizeof r->transport);
    TD_ASSERT(encoded == TD_OK);
    fprintf(to, "%s %" PRIu64 " # %s@%s%s%s:%u\n", record, l->seen_s, id, v6 ? "[" : "", r->host,
            v6 ? "]" : "", r->port);
}

static bool write_book(struct p2p_net *net)
{
    struct td_file_draft draft;
    uint32_t count = 0;
    if (td_file_begin(&draft, net->book_path, 0644) != 0)
        return false;
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++)
        count += is_dialable_member(net, &net->learnt[i]) ? 1u : 0u;
    fprintf(draft.stream, HEAD "%" PRIu32 "\n", count);
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++)
        if (is_dialable_member(net, &net->learnt[i]))
            write_line(draft.stream, &net->learnt[i]);
    return td_file_commit(&draft, TD_FILE_UNSYNCED) == 0;
}

void p2p_book_save(struct p2p_net *net)
{
    if (net->book_path == NULL || !net->book_dirty)
        return;
    const bool written = write_book(net);
    if (!written && !net->book_failing)
        p2p_warn_file(net, P2P_T_BOOK_WRITE, "the address book cannot be written",
                      "check the folder and its disk; the node runs on without the file",
                      strerror(errno));
    net->book_dirty = net->book_failing = !written;
    net->book_saved_ns = p2p_now(net);
}

void p2p_book_tick(struct p2p_net *net, uint64_t now_ns)
{
    const uint64_t since_ns = now_ns - net->book_saved_ns;
    if (since_ns >= REFRESH_NS && net->peer_count > 0)
        net->book_dirty = true;
    if (since_ns >= p2p_gap_ns(net, SAVE_GAP_NS))
        p2p_book_save(net);
}
