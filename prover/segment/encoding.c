#include "prover/segment/encoding.h"

#include "prover/machine/rows.h"
#include "prover/segment/catalogue.h"

#define LATER_TABLES (PRV_TABLE_COUNT - PRV_BASE_TABLES)

/* The host is little-endian, as the emulator demands. */
struct header {
    char magic[4];
    uint16_t version, shape;
    uint8_t log_rows[40]; /* zero behind the base machine's tables */
    uint32_t pc_in, clocks, input_bytes, line_count, kept_count;
};

_Static_assert(sizeof(struct header) == 68, "a new version of the format");
_Static_assert(PRV_TABLE_COUNT == 149, "a new version of the format with free heights");
_Static_assert(sizeof(struct prv_line) == 20 && sizeof(struct td_p2_digest) == 36, "no padding");

static const char MAGIC[4] = {'T', 'D', 'S', 'G'};

static uint16_t version_of(const struct prv_segment *s)
{
    return s->free_heights ? PRV_SEGMENT_VERSION_FREE : PRV_SEGMENT_VERSION;
}

size_t prv_segment_encoded_bytes(const struct prv_segment *segment)
{
    return sizeof(struct header) + segment->line_count * sizeof(struct prv_line) +
           segment->kept_count * sizeof(struct td_p2_digest) +
           (version_of(segment) == PRV_SEGMENT_VERSION_FREE ? LATER_TABLES : 0);
}

void prv_segment_encode(uint8_t *out, const struct prv_segment *segment, uint32_t shape)
{
    struct header h = {.version = version_of(segment),
                       .shape = (uint16_t)shape,
                       .pc_in = segment->pc_in,
                       .clocks = segment->clocks,
                       .input_bytes = segment->input_bytes,
                       .line_count = segment->line_count,
                       .kept_count = segment->kept_count};
    size_t line_bytes = h.line_count * sizeof *segment->lines;

    memcpy(h.magic, MAGIC, sizeof h.magic);
    memcpy(h.log_rows, segment->log_rows, PRV_BASE_TABLES);
    memcpy(out, &h, sizeof h);
    memcpy(out + sizeof h, segment->lines, line_bytes);
    memcpy(out + sizeof h + line_bytes, segment->kept, h.kept_count * sizeof *segment->kept);
    if (h.version == PRV_SEGMENT_VERSION_FREE)
        memcpy(out + prv_segment_encoded_bytes(segment) - LATER_TABLES,
               segment->log_rows + PRV_BASE_TABLES, LATER_TABLES);
}

/* These return NULL, or what is wrong. */

static const char *check_header(const struct header *h, const struct prv_segment *s, size_t len)
{
    if (memcmp(h->magic, MAGIC, sizeof MAGIC) != 0 || h->version != version_of(s))
        return "not a segment of this version";
    static const uint8_t ZERO[sizeof h->log_rows - PRV_BASE_TABLES];
    if (memcmp(h->log_rows + PRV_BASE_TABLES, ZERO, sizeof ZERO) != 0 ||
        h->shape >= PRV_CATALOGUE_COUNT || !prv_catalogue_allows(s->log_rows, s->free_heights))
        return "its shape is impossible";
    if (h->pc_in % 4 != 0 || h->pc_in < RV32_IMAGE_BASE || h->pc_in >= RV32_RAM_BASE)
        return "it starts outside the image";
    if (h->clocks == 0 || h->clocks >= RV32_CLK_END - RV32_CLK_FIRST)
        return "its number of clocks is impossible";
    if (h->input_bytes % 4 != 0 || h->input_bytes > RV32_INPUT_BYTES_MAX)
        return "the length of its input is impossible";
    if (h->line_count < PRV_REGISTER_LINES ||
        h->line_count > prv_table_capacity(s->log_rows, PRV_TABLE_LINE) ||
        h->kept_count > prv_table_capacity(s->log_rows, PRV_TABLE_KEPT))
        return "its lines or kept nodes do not fit its shape";
    return len == prv_segment_encoded_bytes(s) ? NULL
                                               : "it is truncated, or has bytes after its end";
}

static const char *check_tree(const struct prv_segment *s)
{
    for (uint32_t i = 0; i < s->line_count; i++) {
        uint32_t number = s->lines[i].number;
        if (i < PRV_REGISTER_LINES ? number != i
                                   : number <= s->lines[i - 1].number || number >= PRV_TREE_LINES)
            return "its lines do not ascend from the registers";
    }
    if (s->kept_count !=
        prv_tree_kept_count(prv_tree_ancestors(s->lines, s->line_count), s->line_count))
        return "its kept nodes are not those of its lines";
    for (size_t i = 0; i < (size_t)s->kept_count * TD_P2_DIGEST; i++) {
        if (s->kept[i / TD_P2_DIGEST].e[i % TD_P2_DIGEST].v >= TD_KB_P)
            return "a kept node has a word that is not a field element";
    }
    return NULL;
}

static const char *read_header(struct prv_segment *out, uint32_t *shape, struct td_bytes bytes)
{
    struct header h = {.version = 0};
    if (bytes.len >= sizeof h)
        memcpy(&h, bytes.ptr, sizeof h);
    *out = (struct prv_segment){.pc_in = h.pc_in,
                                .clocks = h.clocks,
                                .input_bytes = h.input_bytes,
                                .line_count = h.line_count,
                                .kept_count = h.kept_count,
                                .free_heights = h.version == PRV_SEGMENT_VERSION_FREE};
    memset(out->log_rows, PRV_ABSENT, sizeof out->log_rows);
    memcpy(out->log_rows, h.log_rows, PRV_BASE_TABLES);
    if (out->free_heights && bytes.len == prv_segment_encoded_bytes(out))
        memcpy(out->log_rows + PRV_BASE_TABLES, bytes.ptr + bytes.len - LATER_TABLES, LATER_TABLES);
    *shape = h.shape;
    return check_header(&h, out, bytes.len);
}

uint64_t prv_segment_bytes_to_prove(const struct prv_machine *machine, struct td_bytes bytes)
{
    struct prv_segment s;
    uint32_t shape;
    if (read_header(&s, &shape, bytes) != NULL || s.free_heights == prv_machine_is_base(machine) ||
        (s.free_heights && shape != 0))
        return 0;
    const uint64_t needed = prv_catalogue_bytes(machine, s.log_rows);
    return needed == UINT64_MAX ? 0 : needed;
}

enum td_error prv_segment_decode(struct prv_segment *out, uint32_t *shape, const char **why,
                                 struct td_bytes bytes, struct td_arena *arena)
{
    if ((*why = read_header(out, shape, bytes)) != NULL)
        return TD_E_MALFORMED;

    const size_t len = bytes.len - sizeof(struct header);
    struct prv_line *lines = td_arena_get(arena, len, _Alignof(struct prv_line));
    if (lines == NULL)
        return TD_E_NOMEM;
    memcpy(lines, bytes.ptr + sizeof(struct header), len);
    out->lines = lines;
    out->kept = (const struct td_p2_digest *)(lines + out->line_count);
    return (*why = check_tree(out)) == NULL ? TD_OK : TD_E_MALFORMED;
}
