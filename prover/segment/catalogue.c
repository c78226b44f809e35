#include "prover/segment/catalogue.h"

#include "executor/rv32/link.h"
#include "prover/machine/rows.h"
#include "prover/stark/memory.h"

#define LOG_BYTES_PER_ROW 80u /* of the instruction tables: prv_segment_trace */
#define LOG_BYTES_MAX 640u    /* of any other row, which also logs less than a byte a cell */
#define PAGE_BYTES 4096u
#define PAGE_LEVELS 8u /* nodes between a page and a line */
/* The program and its libraries, the segment's bytes, the verifier's scratch, copies of proofs. */
#define PROCESS_BYTES (UINT64_C(128) << 20)

void prv_catalogue_shape(uint8_t out[PRV_TABLE_COUNT], uint32_t number)
{
    memset(out, PRV_ABSENT, PRV_TABLE_COUNT);
    memcpy(out, PRV_CATALOGUE[number], PRV_BASE_TABLES);
}

bool prv_catalogue_allows(const uint8_t log_rows[PRV_TABLE_COUNT], bool free_heights)
{
    const struct prv_set *set = prv_set_get(free_heights ? PRV_SET_PACKED : PRV_SET_BASE);
    uint32_t heights = 0;
    for (enum prv_riscv_table t = 0; t < PRV_TABLE_COUNT; t++) {
        uint8_t fixed = prv_fixed_log_rows(t);
        if (fixed != PRV_ABSENT && log_rows[t] != fixed)
            return false;
        if (log_rows[t] == PRV_ABSENT) {
            if (t >= PRV_TABLE_REFRESH && t <= PRV_TABLE_NODE)
                return false;
            continue;
        }
        if (log_rows[t] < PRV_LOG_ROWS_MIN || log_rows[t] > set->log_rows_max ||
            log_rows[prv_table_kind(t)] == PRV_ABSENT)
            return false;
        heights |= UINT32_C(1) << log_rows[t];
    }
    return __builtin_popcount(heights) <= set->heights;
}

uint64_t prv_catalogue_cells(const struct prv_machine *machine,
                             const uint8_t log_rows[PRV_TABLE_COUNT])
{
    uint64_t cells = 0;
    for (uint32_t t = 0; t < machine->chip_count; t++) {
        const struct air_chip *chip = &machine->chips[t];
        if (log_rows[t] != PRV_ABSENT)
            cells += ((uint64_t)chip->main_count + air_bus_width(chip)) << log_rows[t];
    }
    return cells;
}

/* The log of calls and of the tree, and the guest's pages.  In the catalogue's shapes they stay
 * within PROCESS_BYTES. */
static uint64_t recorder_bytes(const struct prv_machine *machine, const uint8_t *log_rows)
{
    const uint64_t lines = prv_table_capacity(log_rows, PRV_TABLE_LINE);
    const uint64_t pages = prv_table_capacity(log_rows, PRV_TABLE_NODE) / PAGE_LEVELS;
    uint64_t bytes = PAGE_BYTES * (lines < pages ? lines : pages);
    for (uint32_t t = PRV_TABLE_ECALL; t < PRV_TABLE_COUNT; t = prv_next_kind(t)) {
        const uint64_t cells = machine->chips[t].main_count + air_bus_width(&machine->chips[t]);
        if (t >= PRV_TABLE_LINKS)
            bytes +=
                (uint64_t)prv_table_capacity(log_rows, t) * rv32_link_bytes(t - PRV_TABLE_LINKS);
        else if (!prv_table_has_steps(t))
            bytes +=
                prv_table_capacity(log_rows, t) * (cells < LOG_BYTES_MAX ? cells : LOG_BYTES_MAX);
    }
    return bytes;
}

/* The log is counted beside the proof, although they share pages: segments are cut by this figure.
 */
uint64_t prv_catalogue_bytes(const struct prv_machine *machine,
                             const uint8_t log_rows[PRV_TABLE_COUNT])
{
    size_t proof = prv_peak_bytes(machine, prv_machine_set(machine), log_rows);
    uint64_t steps = 0;
    if (proof == SIZE_MAX)
        return UINT64_MAX;
    for (enum prv_riscv_table t = PRV_TABLE_ALU; t < PRV_TABLE_COUNT; t++)
        steps += prv_table_has_steps(t) ? prv_table_capacity(log_rows, t) : 0;
    return proof + steps * LOG_BYTES_PER_ROW + PROCESS_BYTES +
           (prv_machine_is_base(machine) ? 0 : recorder_bytes(machine, log_rows));
}
