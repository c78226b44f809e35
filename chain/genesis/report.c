#include "chain/genesis/report.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/host/text.h"

__attribute__((format(printf, 3, 0))) static void
add(struct node_genesis_report *r, enum node_finding_level level, const char *format, va_list args)
{
    char text[NODE_FINDING_BYTES];
    const uint64_t index = r->count[level]++;
    if (index >= NODE_FINDINGS_KEPT)
        return;
    vsnprintf(text, sizeof text, format, args);
    td_text_printable(r->text[level][index], NODE_FINDING_BYTES, text);
}

void node_genesis_note(struct node_genesis_report *r, enum node_finding_level level,
                       const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add(r, level, format, args);
    va_end(args);
}

void node_genesis_refuse(struct node_genesis_report *r, enum td_error err, const char *format, ...)
{
    va_list args;
    if (r->err == TD_OK)
        r->err = err;
    va_start(args, format);
    add(r, NODE_FINDING_INVALID, format, args);
    va_end(args);
}

uint64_t node_genesis_report_print(const struct node_genesis_report *r, FILE *to, const char *name,
                                   enum node_finding_level fatal)
{
    uint64_t errors = 0;
    for (uint32_t level = 0; level < NODE_FINDING_LEVELS; level++) {
        const char *kind = level <= (uint32_t)fatal ? "error" : "warning";
        const uint32_t kept = node_genesis_kept(r, level);
        for (uint32_t i = 0; i < kept; i++)
            fprintf(to, "%s: %s: %s\n", name, kind, r->text[level][i]);
        if (r->count[level] > kept)
            fprintf(to, "%s: %s: and %" PRIu64 " more\n", name, kind, r->count[level] - kept);
        errors += level <= (uint32_t)fatal ? r->count[level] : 0;
    }
    return errors;
}
