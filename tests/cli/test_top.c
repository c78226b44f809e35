/* `tandem top`: a picture never exceeds its screen, whatever a node says of itself.  Method: every
 * size up to one that holds all, over a whole status, an empty one, and one of wrong kinds. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "cli/monitor/top_frame.h"

#define WHOLE                                                                                      \
    "{\"name\":\"n0\",\"role\":\"validator\",\"version\":\"0.1.0\",\"mode\":\"active\","           \
    "\"latest\":7,\"health\":\"affected\",\"cause\":\"1 of 2 online, need 2\","                    \
    "\"affected\":[{\"component\":\"network\",\"health\":\"not_ready\",\"reason\":\"few\"}],"      \
    "\"quorum\":{\"online\":1,\"count\":2,\"stake\":1,\"needed\":2},"                              \
    "\"validators\":[{\"name\":\"a\\u001b[2Jb\",\"online\":true,\"self\":true},"                   \
    "{\"address\":\"0xABCDEF0123456789\",\"online\":false},{},{},{},{},{},{}],"                    \
    "\"peers\":[{\"host\":\"h\",\"port\":1,\"dir\":\"in\"},{},{},{},{},{},{},{},{},{}],"           \
    "\"blocks\":[{\"height\":7,\"leader\":\"0xABCDEF0123456789\"},{},{},{},{},{},{},{}]}"
#define WRONG                                                                                      \
    "{\"name\":7,\"validators\":{\"x\":1},\"peers\":[1,null,[]],\"blocks\":[\"b\"],\"latest\":-5," \
    "\"affected\":[3],\"quorum\":\"q\",\"mempool\":[]}"
static const char *const STATUSES[] = {WHOLE, "{}", WRONG};

static char *frame_of(const char *status, struct node_top_size size, bool color)
{
    char *text = NULL;
    size_t len = 0;
    json_t *root = json_loads(status, 0, NULL);
    FILE *out = open_memstream(&text, &len);
    cr_assert(root != NULL && out != NULL);
    node_top_frame(out, root, size, color);
    cr_assert_eq(fclose(out), 0);
    json_decref(root);
    return text;
}

Test(top, a_picture_stays_on_its_screen)
{
    for (size_t s = 0; s < sizeof STATUSES / sizeof STATUSES[0]; s++)
        for (unsigned lines = 1; lines < 60u; lines++)
            for (unsigned columns = 1; columns < 130u; columns += 7u) {
                struct node_top_size size = {lines, columns};
                char *text = frame_of(STATUSES[s], size, false), *at = text;
                unsigned count = 0;
                for (char *end; (end = strchr(at, '\n')) != NULL; at = end + 1, count++)
                    cr_assert_leq((size_t)(end - at), columns);
                cr_assert(count <= lines && *at == '\0', "%u of %u lines", count, lines);
                cr_assert_null(strchr(text, '\033'));
                free(text);
            }
}

Test(top, shows_the_way_to_l1_names_and_missed_slots)
{
    static const char STATUS[] =
        "{\"latest\":200,\"safe\":30,\"finalized\":25,\"l1\":{\"committed\":180,\"proven\":40,"
        "\"mock_proofs\":true,\"final_block\":20,\"proving\":{\"stage\":\"batch 1\"}},"
        "\"validators\":[{\"address\":\"0xab\",\"name\":\"Zürich 東京\",\"missed_slots\":7},"
        "{\"address\":\"0xcd\",\"name\":\"a\\u009bb\\u202ec\"}],\"blocks\":[{\"leader\":\"0xAB\"}]"
        "}";
    static const char *const PARTS[] = {
        "final 200        committed 180       proven 30        settled 20\n",
        "\nmock proofs: L1 accepts",
        "\nproving batch 1\n",
        "  Zürich 東京          away",
        "  a?b?c                away",
        "voted in -       missed 7 ",
        "0  Zürich 東京\n"};
    char *text = frame_of(STATUS, (struct node_top_size){60, 120}, false);
    for (size_t i = 0; i < sizeof PARTS / sizeof PARTS[0]; i++)
        cr_expect(strstr(text, PARTS[i]) != NULL, "no %s in\n%s", PARTS[i], text);
    free(text);
    text = frame_of(STATUS, (struct node_top_size){60, 12}, false);
    cr_expect(strstr(text, "\n  Zürich 東\n") != NULL, "a wide character is not cut in\n%s", text);
    free(text);
    text = frame_of("{\"l1\":null}", (struct node_top_size){60, 120}, false);
    cr_expect_null(strstr(text, "committed"));
    free(text);
}

Test(top, shows_the_data_mode_and_the_tee_factor_only_if_unusual)
{
    static const char *const CASES[][2] = {
        {"{\"rollup\":{\"data\":{\"mode\":\"validium\",\"members\":4,\"quorum\":3},"
         "\"tee_factor\":true}}",
         "\nvalidium: data with a committee, 3 of 4 sign\nTEE factor on\nepoch"},
        {"{\"rollup\":{\"data\":{\"mode\":\"rollup\",\"committee\":1}}}",
         "\nvolition: data on L1, except for off-chain balances\nepoch"},
        {"{\"rollup\":{\"data\":{\"mode\":\"rollup\",\"committee\":0},\"tee_factor\":false}}",
         "\nfinal 0\nepoch"}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char *text = frame_of(CASES[i][0], (struct node_top_size){60, 120}, false);
        cr_expect(strstr(text, CASES[i][1]) != NULL, "no %s in\n%s", CASES[i][1], text);
        free(text);
    }
    char *text = frame_of("{\"rollup\":null}", (struct node_top_size){60, 120}, false);
    cr_expect_null(strstr(text, "TEE"));
    free(text);
}

Test(top, what_matters_is_there)
{
    static const char *const PARTS[] = {"n0  active validator",
                                        "affected: 1 of 2 online, need 2",
                                        "VALIDATORS  1 of 2 online, stake 1, needed 2",
                                        "a?[2Jb",
                                        "0xabcdef01..",
                                        "this node",
                                        "PEERS  10"};
    char *text = frame_of(STATUSES[0], (struct node_top_size){60, 120}, false);
    for (size_t i = 0; i < sizeof PARTS / sizeof PARTS[0]; i++)
        cr_expect(strstr(text, PARTS[i]) != NULL, "no %s in\n%s", PARTS[i], text);
    free(text);
    text = frame_of(STATUSES[0], (struct node_top_size){60, 120}, true);
    cr_expect(strstr(text, "\033[33maffected") != NULL);
    free(text);
}
