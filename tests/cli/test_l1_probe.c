/* cli/verify/probe.h: what `tandem doctor` says of an endpoint, against l1_fake.h. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "cli/verify/probe.h"
#include "tests/l1/l1_fake.h"

#define NO_METHOD "{\"error\":{\"code\":-32601,\"message\":\"Method not found\"}}"

static struct l1_fake fake, other;
static char said[4096];
static unsigned lines, failures;

static void set_up(void)
{
    l1_fake_start(&fake);
    l1_fake_start(&other);
}

static void tear_down(void)
{
    l1_fake_stop(&fake);
    l1_fake_stop(&other);
}

TestSuite(l1_probe, .init = set_up, .fini = tear_down);

static void report(void *ctx, bool ok, const char *text)
{
    const size_t at = strlen(said);
    (void)ctx;
    (void)snprintf(said + at, sizeof said - at, "%s\n", text);
    lines++;
    failures += ok ? 0u : 1u;
}

static void expect_of_both(uint64_t chain_id, unsigned failed, const char *part)
{
    static struct node_config config;
    struct node_config_error error;
    char urls[100];
    (void)snprintf(urls, sizeof urls, "%s,%s", other.url, fake.url);
    node_config_init(&config);
    cr_assert_eq(node_config_flag(&config, &error, "l1.endpoints", urls), TD_OK);
    said[0] = '\0';
    lines = failures = 0;
    node_l1_probe(
        &(struct node_l1_probe){.config = &config, .chain_id = chain_id, .report = report});
    node_config_reset(&config);
    cr_expect(failures == failed && lines >= 2 && strstr(said, part) != NULL, "%s", said);
}

Test(l1_probe, limits_that_a_node_can_live_with_are_named_and_pass)
{
    fake.range_max = 10;
    fake.limit_status = 400;
    fake.state_depth = 128;
    fake.history_from = fake.height - 1000u;
    expect_of_both(1, 0, "logs over 8 blocks, but none of a day ago");
}

Test(l1_probe, each_missing_thing_is_named)
{
    l1_fake_refuse(&fake, "getLogs", UINT32_MAX, 200, NO_METHOD);
    expect_of_both(1, 1, "no logs (eth_getLogs: Method not found)");
    l1_fake_refuse(&fake, "estimateGas", UINT32_MAX, 200, NO_METHOD);
    expect_of_both(1, 1, "no gas estimates");
    l1_fake_refuse(&fake, "", UINT32_MAX, 401, "");
    expect_of_both(1, 1, "HTTP status 401); check the API key");
    fake.refusals = 0;
    fake.state_depth = 64;
    expect_of_both(1, 1, "no state at the finalized block, 64 behind its head");
    fake.state_depth = 0;
    fake.no_final = true;
    expect_of_both(1, 1, "no `finalized` block");
}

Test(l1_probe, another_chain_another_fork_and_an_old_head_fail)
{
    expect_of_both(5, 2, "of chain 1, genesis wants 5");
    fake.fork = 1;
    expect_of_both(1, 1, "differs from that of");
    fake.fork = 0;
    fake.head_most = fake.height - 100u;
    expect_of_both(1, 1, "its newest block, 22999900, is");
}
