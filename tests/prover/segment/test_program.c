/* services/worker: what a person is told when a program cannot be proven.
 * Method: images and inputs that fail in each documented way; the texts must name cause and way
 * out. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/worker/prover.h"

static uint8_t *elf;
static size_t elf_bytes;

static void load_image(void)
{
    const char *path = getenv("TD_GUEST_HELLO");
    FILE *f = fopen(path == NULL ? "" : path, "rb");
    cr_assert_not_null(f, "TD_GUEST_HELLO names no image");
    elf = malloc(1u << 20);
    elf_bytes = fread(elf, 1, 1u << 20, f);
    fclose(f);
}

static void drop_image(void)
{
    free(elf);
}

Test(prover_program, too_little_memory_is_said, .init = load_image, .fini = drop_image)
{
    struct node_prover p;
    struct node_proof proof;
    char text[NODE_PROVER_TEXT_BYTES];
    uint32_t input[2] = {4, 7};
    cr_assert_eq(node_prover_init(&p, td_bytes_of(elf, elf_bytes), prv_set_get(PRV_SET_BASE), 0,
                                  (uint64_t)48 << 20, text),
                 TD_OK, "%s", text);
    cr_assert_eq(node_prover_prove(&proof, &p, td_bytes_of(input, sizeof input), NULL, text),
                 TD_E_NOMEM);
    cr_assert_not_null(strstr(text, "prover.mem_limit"), "%s", text);
    node_prover_free(&p);
}

Test(prover_program, a_program_that_traps_is_not_proven, .init = load_image, .fini = drop_image)
{
    struct node_prover p;
    struct node_proof proof;
    char text[NODE_PROVER_TEXT_BYTES];
    cr_assert_eq(node_prover_init(&p, td_bytes_of(elf, elf_bytes), prv_set_get(PRV_SET_BASE), 0,
                                  (uint64_t)1 << 32, text),
                 TD_OK, "%s", text);
    /* Without an input the guest reads where nothing is mapped. */
    cr_assert_eq(node_prover_prove(&proof, &p, td_bytes_of(NULL, 0), NULL, text), TD_E_MALFORMED);
    cr_assert_not_null(strstr(text, "unmapped"), "%s", text);
    node_prover_free(&p);
}

Test(prover_program, a_damaged_segment_is_not_proven, .init = load_image, .fini = drop_image)
{
    struct node_prover p;
    struct node_proof proof;
    struct prv_planner *planner;
    struct prv_planned planned;
    char text[NODE_PROVER_TEXT_BYTES];
    uint32_t input[2] = {4, 7};
    cr_assert_eq(node_prover_init(&p, td_bytes_of(elf, elf_bytes), prv_set_get(PRV_SET_BASE), 0,
                                  PRV_BUDGET_BYTES_MIN, text),
                 TD_OK, "%s", text);
    cr_assert_eq(
        node_prover_plan(&planner, &p, td_bytes_of(input, sizeof input), p.memory_bytes, text),
        TD_OK);
    cr_assert_eq(node_prover_plan_next(planner, &planned, text), TD_OK);
    uint8_t *bytes = malloc(planned.bytes.len);
    memcpy(bytes, planned.bytes.ptr, planned.bytes.len);

    cr_expect_eq(node_prover_prove_segment(&proof, &p, td_bytes_of(bytes, planned.bytes.len - 1),
                                           NULL, NULL, text),
                 TD_E_MALFORMED);
    cr_expect_not_null(strstr(text, "truncated"), "%s", text);
    bytes[54]++; /* 2^16 clocks more than there are before the halt */
    cr_expect_eq(node_prover_prove_segment(&proof, &p, td_bytes_of(bytes, planned.bytes.len), NULL,
                                           NULL, text),
                 TD_E_MALFORMED);
    cr_expect_not_null(strstr(text, "not a segment of this program"), "%s", text);
    bytes[54]--;
    p.memory_bytes = (uint64_t)200 << 20; /* a worker with less than the planner reckoned with */
    cr_expect_eq(node_prover_prove_segment(&proof, &p, td_bytes_of(bytes, planned.bytes.len), NULL,
                                           NULL, text),
                 TD_E_NOMEM);
    cr_expect_not_null(strstr(text, "prover.mem_limit"), "%s", text);
    free(bytes);
    prv_planner_free(planner);
    node_prover_free(&p);
}

Test(prover_program, what_is_no_image_is_refused)
{
    struct node_prover p;
    char text[NODE_PROVER_TEXT_BYTES];
    cr_assert_eq(node_prover_init(&p, td_bytes_of_text("not an image"), prv_set_get(PRV_SET_BASE),
                                  0, (uint64_t)1 << 30, text),
                 TD_E_MALFORMED);
    cr_assert(text[0] != '\0');
}
