/* A chain that is faster than the disk, or than the search for damage on it. */
#include <criterion/criterion.h>

#include "node/shell/shell_internal.h"
#include "tests/node/shell_bed.h"

static struct shell_bed bed;

static void tear_down(void)
{
    shell_bed_free(&bed);
}

static const char *storage_error(uint32_t i)
{
    struct node_shell_status s;
    node_shell_status(bed.node[i].shell, &s);
    return s.storage_error;
}

Test(shell_disk, a_slow_disk_holds_a_node_back_and_does_not_end_it, .fini = tear_down)
{
    shell_bed_init(&bed, 1, 0);
    bed.node[1].follower = true;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 20, shell_bed_head(&bed, 1) >= 5);
    struct node_shell *s = bed.node[1].shell;
    s->write_bytes += NODE_WRITE_BYTES; /* as if they waited for the writer */
    SHELL_BED_UNTIL(&bed, 20, bed.errors == 1);
    s->write_bytes++;
    const uint64_t final = s->final, head = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 20, shell_bed_head(&bed, 0) >= head + 30u);
    cr_expect_eq(node_shell_exit_code(s), 0);
    cr_expect_eq(s->final, final);
    cr_expect_not_null(storage_error(1));
    s->write_bytes -= NODE_WRITE_BYTES + 1u;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) >= head + 30u);
    cr_expect_null(storage_error(1));
    cr_expect_eq(bed.errors, 1);
}

/* Or the look never reaches the newest block, and never returns to the oldest. */
Test(shell_disk, looking_for_rot_outruns_fast_blocks, .fini = tear_down)
{
    shell_bed_init(&bed, 1, 0);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) >= 100 && !s->mend.looking);
    s->mend = (struct shell_mend){.next = 1, .head = node_shell_head(s) - 40u, .peer = BFT_NO_PEER};
    shell_look_next(s);
    SHELL_BED_UNTIL(&bed, 20, s->mend.next > 1);
    cr_expect_gt(s->mend.next, 80);
}
