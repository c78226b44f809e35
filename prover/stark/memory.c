#include "prover/stark/memory.h"

#define SLACK_BYTES ((size_t)48 << 20) /* the proof, its answers, small arrays */

bool prv_memory_of(struct prv_memory *out, const struct prv_machine *machine,
                   const struct prv_set *set, const uint8_t *log_rows)
{
    struct prv_shape shape;
    size_t cells[PRV_TREE_COUNT] = {0}, widest = 0;
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (log_rows[c] != PRV_ABSENT &&
            (log_rows[c] < PRV_LOG_ROWS_MIN || log_rows[c] > set->log_rows_max))
            return false;
    }
    if (!prv_shape_lay_out(&shape, machine, set, log_rows) || shape.class_count == 0)
        return false;
    for (uint32_t i = 0; i < shape.class_count; i++) {
        size_t all = (size_t)shape.classes[i].columns << shape.classes[i].log_rows;
        for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++)
            cells[tree] += (size_t)shape.classes[i].width[tree] << shape.classes[i].log_rows;
        widest = all > widest ? all : widest;
    }
    size_t domain = (size_t)1 << (shape.classes[0].log_rows + set->log_blowup);
    size_t rest = SLACK_BYTES + 100 * domain;
    out->tables = 4 * (cells[PRV_FIXED] + cells[PRV_MAIN]);
    out->program =
        12 * cells[PRV_FIXED] + ((size_t)72 << (shape.tree_log_rows[PRV_FIXED] + set->log_blowup));
    out->lean = rest + 4 * (cells[PRV_BUS] + cells[PRV_QUOTIENT] + widest);
    out->fast = set->log_blowup > 1
                    ? out->lean
                    : rest + 8 * (cells[PRV_MAIN] + cells[PRV_BUS] + cells[PRV_QUOTIENT]);
    return true;
}

size_t prv_peak_bytes(const struct prv_machine *machine, const struct prv_set *set,
                      const uint8_t *log_rows)
{
    struct prv_memory m;
    return prv_memory_of(&m, machine, set, log_rows) ? m.tables + m.program + m.fast : SIZE_MAX;
}
