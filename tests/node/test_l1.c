/* node/watch: what is to be sent to an L1 that is gone, as the operator's pages have it; where
 * contracts will be. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "l1/deploy/plan.h"
#include "node/watch/page.h"
#include "services/settle/turn.h"

static char folder[] = "/tmp/tandem-l1-XXXXXX", path[64];

static void make_folder(void)
{
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/l1.db", folder);
}

static void remove_folder(void)
{
    static const char *const PARTS[] = {"", ".lock", "-wal", "-shm"};
    char name[80];
    for (size_t i = 0; i < 4; i++) {
        snprintf(name, sizeof name, "%s%s", path, PARTS[i]);
        unlink(name);
    }
    rmdir(folder);
}

Test(l1_page, of_an_l1_that_is_gone, .init = make_folder, .fini = remove_folder)
{
    static struct node_l1_page page;
    const char *url = "http://user:secret@127.0.0.1:1";
    const struct l1_rpc_config nodes = {.urls = &url, .count = 1, .timeout_ms = 1000};
    struct l1_sender_config config = {.path = path,
                                      .secret = {.secret = {1}},
                                      .chain_id = 5,
                                      .outbox = {.max_fee = 1000, .resubmit_ms = 1000}};
    const struct l1_call call = {.gas_limit = 21000};
    struct l1_sender *sender;
    struct store_error error;
    char why[160];
    cr_assert_eq(l1_rpc_new(&config.rpc, &nodes, why), TD_OK, "%s", why);
    cr_assert_eq(l1_sender_open(&sender, &config, &error), TD_OK, "%s", error.text);
    cr_assert_eq(l1_sender_add(sender, "one", NULL, &call), TD_OK, "%s", l1_sender_why(sender));
    cr_assert_eq(l1_sender_step(sender), TD_E_BUSY);
    json_t *told = node_l1_page_encode(sender, config.rpc);
    node_l1_page_decode(&page, told, 1000);
    json_decref(told);
    cr_assert(!page.l1.looked && page.l1.waiting == 1 && page.l1.unfinal == 0);
    cr_assert_eq(page.l1.endpoint_count, 1);
    cr_assert_null(strstr(page.endpoints[0].name, "secret"));
    const struct node_ops_count *unreachable = &page.endpoints[0].troubles.items[0];
    cr_assert_str_eq(unreachable->label, "unreachable");
    cr_assert_eq(unreachable->value, 1);
    cr_assert_str_eq(page.l1.finished.items[0].label, "done");
    l1_sender_close(sender);
    l1_rpc_free(config.rpc);
}

Test(l1_turn, is_the_leaders_then_everybodys_in_order)
{
    static struct bft_set set = {.count = 4};
    const struct td_addr stranger = {{9}};
    struct node_turn turn = {.due = false};
    for (uint8_t i = 0; i < 4; i++)
        set.v[i].addr.b[0] = i;
    for (uint32_t i = 0; i < 4; i++)
        cr_expect_eq(node_turn_place(&set, 3, &set.v[(3 + i) % 4].addr), i);
    cr_expect_eq(node_turn_place(&set, 3, &stranger), 4);
    cr_expect(node_turn_is_mine(&turn, 0, 0, 100, 5000), "the leader waits for nobody");
    cr_expect(!node_turn_is_mine(&turn, 1, 2, 100, 9000), "time counts anew for each batch");
    cr_expect(!node_turn_is_mine(&turn, 1, 2, 100, 9199));
    cr_expect(node_turn_is_mine(&turn, 1, 2, 100, 9200));
}

/* A well-known example: ethereum.stackexchange.com, question 760. */
Test(l1_plan, knows_where_contracts_will_be)
{
    static const struct {
        uint64_t nonce;
        const char *made;
    } cases[] = {
        {0, "cd234a471b72ba2f1ccf0a70fcaba648a5eecd8d"},
        {1, "343c43a37d37dff08ae8c4a11544c718abb4fcf8"},
        {2, "f778b86fa74e846c4f0a1fbd1335fe81c00a0c91"},
        {3, "fffd933a0bc612844eaf0c6fe3e5b8e9b6c1d19c"},
    };
    struct td_addr account, made, wanted;
    const char *text = "6ac7ea33f8831ea9dcc53393aaa88b25a785dbf0";
    cr_assert_eq(td_hex_decode_fixed(account.b, 20, TD_HEX_BARE, text, 40), TD_OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cr_assert_eq(td_hex_decode_fixed(wanted.b, 20, TD_HEX_BARE, cases[i].made, 40), TD_OK);
        node_l1_created(&made, &account, cases[i].nonce);
        cr_expect(td_addr_eq(&made, &wanted), "nonce %d", (int)cases[i].nonce);
    }
}
