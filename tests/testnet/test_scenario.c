/* Scenario files: what they say and where they are wrong. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "common/fault/fault.h"
#include "testnet/faults/mistakes.h"
#include "testnet/runner/scenario.h"

static struct scenario s;
static struct node_toml_error why;

static enum td_error parse(const char *text)
{
    return scenario_parse(&s, &why, td_bytes_of(text, strlen(text)));
}

#define EXPECT "[[expect]]\nmetric = \"lag\"\nop = \"<=\"\nvalue = 1\n"

Test(scenario, is_read)
{
    cr_assert_eq(
        parse("[network]\nnodes = 5\ninterval = \"250ms\"\nload = 10\n"
              "[[fault]]\nat = \"2s\"\nfor = \"1s\"\nkind = \"partition\"\n"
              "nodes = \"leader\"\nto = \"rest\"\noneway = true\ntimes = 3\nevery = \"4s\"\n"
              "[[fault]]\nat = \"1s\"\nkind = \"link\"\nnodes = \"n0\"\nto = \"n1,n2\"\n"
              "delay = \"20ms\"\nloss = \"1%\"\n"
              "[[expect]]\nmetric = \"tandem_head_height\"\nof = \"n4\"\nop = \">\"\n"
              "value = 3\nat = \"10s\"\nwithin = \"5s\"\n"),
        TD_OK, "%u: %s", why.line, why.text);
    cr_expect(s.nodes == 5 && s.interval_ms == 250 && s.load == 10 && s.settle_ms == 30000);
    cr_assert_eq(s.fault_count, 4);
    cr_expect(s.faults[0].leader && s.faults[0].to_rest && s.faults[0].fault.one_way);
    cr_expect(s.faults[2].at_ms == 10000 && s.faults[2].for_ms == 1000);
    cr_expect(s.faults[3].for_ms == 0 && s.faults[3].fault.b == 6 &&
              s.faults[3].fault.link.loss_ppm == 10000);
    cr_expect(s.expects[0].of == 16 && s.expects[0].during_ms == -1 && s.expects[0].line == 21);
    cr_expect_eq(s.end_ms, 15000);
    cr_assert_eq(parse("[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"random\"\n" EXPECT),
                 TD_OK);
    cr_expect(s.faults[0].random && s.faults[0].fault.a == 0 && s.expects[0].of == 15);
    cr_assert_eq(parse("[network]\n[[fault]]\nkind = \"byz\"\nnodes = \"n3\"\nbyz = \"twin\"\n"
                       "[[expect]]\nmetric = \"tandem_round_changes_total\"\nlabel = \"timeout\"\n"
                       "gain = true\nop = \">\"\nvalue = 1\n"),
                 TD_OK, "%u: %s", why.line, why.text);
    cr_expect_str_eq(s.faults[0].fault.word, "twin");
    cr_expect(s.expects[0].gain && strcmp(s.expects[0].label, "timeout") == 0);
}

#define L1_FAULT "[network]\nl1 = true\n[[fault]]\n"

Test(scenario, has_a_fault_for_each_event)
{
    cr_assert_eq(
        parse(L1_FAULT
              "kind = \"l1\"\nwhat = \"reorg 7\"\non = \"prove,proving\"\n"
              "[[expect]]\nmetric = \"l1_proven\"\nop = \">\"\nvalue = 1\nat = \"healed\"\n"),
        TD_OK, "%u: %s", why.line, why.text);
    cr_assert_eq(s.fault_count, 2);
    cr_expect(s.faults[0].waits && s.faults[0].on == NODE_L1_PROVE &&
              s.faults[0].fault.amount == 7);
    cr_expect(s.faults[1].on == SCENARIO_PROVING && s.expects[0].healed);
}

Test(scenario, has_a_profile_and_faults_that_end_on_l1)
{
    cr_assert_eq(parse("[network]\nl1 = true\nl1_profile = \"mainnet\"\n[[fault]]\nkind = \"l1\"\n"
                       "what = \"stall-finality\"\nblocks = 200\nuntil = \"prove\"\n" EXPECT),
                 TD_OK, "%u: %s", why.line, why.text);
    cr_expect(s.l1_profile == TESTNET_PROFILE_MAINNET && s.faults[0].l1_blocks == 200 &&
              s.faults[0].lasts_until && s.faults[0].until == NODE_L1_PROVE);
}

#define COMMAND "[[command]]\nname = \"a\"\nrun = \"true\"\n"
#define OF_COMMAND(metric) "[[expect]]\nmetric = \"" metric "\"\nop = \"<\"\nvalue = 1\n"

Test(scenario, has_commands_with_accounts_of_their_own)
{
    cr_assert_eq(
        parse(OF_COMMAND(
            "command_failures") "command = \"b\"\ngain = true\n"
                                "[network]\n" COMMAND "at = \"setup\"\n"
                                "[[command]]\nname = \"b\"\nrun = '''\r\nx\r\ny'''\nat = \"2s\"\n"
                                "every = \"1s\"\nfor = \"9s\"\nnode = \"n3\"\n"),
        TD_OK, "%u: %s", why.line, why.text);
    const struct scenario_command *a = &s.commands[0], *b = &s.commands[1];
    cr_expect(a->phase == SCENARIO_SETUP && a->times == 1 && a->timeout_ms == 600000 &&
              a->node == 0 && a->account == 4 && !a->may_fail);
    cr_expect(b->phase == SCENARIO_TIMELINE && b->at_ms == 2000 && b->every_ms == 1000 &&
              b->for_ms == 9000 && b->times == 0 && b->timeout_ms == 0 && b->node == 3 &&
              b->account == 5 && b->may_fail);
    cr_expect_str_eq(b->run, "x\ny");
    cr_expect(s.command_count == 2 && s.expects[0].command == 1 && s.expects[0].gain);
}

Test(scenario, has_a_bounded_number_of_commands)
{
    char text[4096] = "[network]\n";
    for (uint32_t count = 1; count <= SCENARIO_COMMANDS_MAX + 1u; count++) {
        snprintf(text + strlen(text), 64, "[[command]]\nname = \"c%u\"\nrun = \"true\"\n", count);
        cr_assert_eq(parse(text), count <= SCENARIO_COMMANDS_MAX ? TD_OK : TD_E_MALFORMED);
    }
    cr_expect_str_eq(why.text, "more than 32 commands");
}

Test(scenario, mistakes_have_a_place)
{
    static const struct {
        const char *text;
        uint32_t line;
        const char *says;
    } bad[] = {
        {EXPECT, 1, "no [network]"},
        {"[network]\n[[fault]]\nkind = \"l1\"\nwhat = \"outage\"\n" EXPECT, 3, "l1 = true"},
        {L1_FAULT "kind = \"l1\"\nwhat = \"reorg\"\n" EXPECT, 5, "what"},
        {L1_FAULT "kind = \"l1\"\nwhat = \"outage\"\nchain = 2\n" EXPECT, 6, "of nodes beside it"},
        {L1_FAULT "kind = \"kill\"\nnodes = \"leader\"\nchain = 2\n" EXPECT, 5, "nodes like"},
        {L1_FAULT "kind = \"l1\"\nwhat = \"crash\"\n" EXPECT, 5, "what"},
        {L1_FAULT "kind = \"validator\"\nwhat = \"exit\"\n" EXPECT, 5, "what"},
        {L1_FAULT "kind = \"l1\"\nwhat = \"lie\"\non = \"commit,,prove\"\n" EXPECT, 6, "finalize"},
        {L1_FAULT "kind = \"l1\"\nwhat = \"lie\"\nuntil = \"proving\"\n" EXPECT, 6, "finalize"},
        {"[network]\nl1 = true\nl1_profile = \"moon\"\n" EXPECT, 3, "glamsterdam"},
        {"[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"n0\"\nblocks = 3\n" EXPECT, 5,
         "l1 = true"},
        {"[network]\n", 1, "no [[expect]]"},
        {L1_FAULT "kind = \"answer\"\nwhat = \"wrong\"\n" EXPECT, 5, "stale"},
        {L1_FAULT "kind = \"answer\"\nwhat = \"stale\"\n" EXPECT, 3, "nodes"},
        {L1_FAULT "kind = \"kill\"\nnodes = \"n0\"\nshare = \"5%\"\n" EXPECT, 6, "no effect"},
        {L1_FAULT "kind = \"kill\"\nnodes = \"n0\"\ndelay = \"5s\"\n" EXPECT, 6, "no effect"},
        {L1_FAULT "kind = \"stop\"\nnodes = \"n0\"\npoint = \"after_guard\"\n" EXPECT, 6,
         "no effect"},
        {"[network]\n[[node]]\noptions = [\"prover.devices=1\"]\n" EXPECT, 3,
         "reads prover.devices"},
        {L1_FAULT "kind = \"kill\"\ncommand = \"b\"\n" COMMAND, 5, "of the timeline"},
        {L1_FAULT "kind = \"pause\"\ncommand = \"a\"\n" COMMAND, 5, "kill or power"},
        {L1_FAULT "kind = \"kill\"\nuser = \"deposit\"\n" COMMAND, 5, "[[user]]"},
        {L1_FAULT "kind = \"kill\"\nnodes = \"n0\"\nevery = \"1s\"\n" COMMAND, 6, "longer"},
        {"[network]\nnodes = 17\n" EXPECT, 2, "nodes"},
        {"[network]\nnodes = 10\nfollowers = 10\n" EXPECT, 3, "sixteen"},
        {"[network]\nnods = 4\n" EXPECT, 2, "unknown key \"nods\""},
        {"[network]\n[[faults]]\n" EXPECT, 2, "[[fault]]"},
        {"[network]\n[[fault]]\nkind = \"melt\"\nnodes = \"n0\"\n" EXPECT, 3, "kind"},
        {"[network]\n[[fault]]\nkind = \"kill\"\n" EXPECT, 2, "nodes"},
        {"[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"n4\"\n" EXPECT, 4, "nodes"},
        {"[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"n0\"\npoint = \"x\"\n" EXPECT, 5,
         "before_commit"},
        {"[network]\n[[fault]]\nkind = \"partition\"\nnodes = \"n0\"\nto = \"n0\"\n" EXPECT, 5,
         "not among"},
        {"[network]\n[[fault]]\nkind = \"disk\"\nnodes = \"n0\"\n" EXPECT, 2, "full"},
        {"[network]\n[[fault]]\nkind = \"byz\"\nnodes = \"n0\"\nbyz = \"shy\"\n" EXPECT, 5,
         "equivocate"},
        {"[network]\n[[expect]]\nmetric = \"lag\"\nlabel = \"x\"\nop = \"<\"\nvalue = 1\n", 4,
         "label"},
        {"[network]\n[[expect]]\nmetric = \"lag\"\ngain = true\nop = \"<\"\nvalue = 1\n", 4,
         "tandem_"},
        {"[network]\n[[fault]]\nkind = \"clock\"\nnodes = \"n0\"\nskew = \"x\"\n" EXPECT, 5,
         "skew"},
        {"[network]\n[[fault]]\nkind = \"rpc\"\nnodes = \"n0\"\nrpc = \"flood\"\n" EXPECT, 5,
         "for"},
        {"[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"n0\"\nat = 5\n" EXPECT, 5, "a string"},
        {"[network]\n[[fault]]\nkind = \"kill\"\nnodes = \"n0\"\nfor = \"2s\"\ntimes = 2\n"
         "every = \"1s\"\n" EXPECT,
         7, "longer"},
        {"[network]\n[[expect]]\nmetric = \"luck\"\nop = \"<\"\nvalue = 1\n", 3, "metric"},
        {"[network]\n[[expect]]\nmetric = \"lag\"\nop = \"=\"\nvalue = 1\n", 4, "op"},
        {"[network]\n[[expect]]\nmetric = \"lag\"\nop = \"<\"\n", 2, "value"},
        {"[network]\n[[expect]]\nmetric = \"lag\"\nop = \"<\"\nvalue = 1\nwithin = \"1s\"\n"
         "during = \"1s\"\n",
         7, "within"},
        {"[network]\n[[expect]]\nmetric = \"tandem_head_heigth\"\nop = \"<\"\nvalue = 1\n", 3,
         "tandem_head_height"},
        {"[network]\n[[user]]\ndoes = \"steal\"\nfor = \"1s\"\n", 3, "withdraw-fast"},
        {"[network]\n[[user]]\ndoes = \"pay\"\n", 2, "for"},
        {"[network]\n[[node]]\noptions = [\"storage.prone=1\"]\n" EXPECT, 3, "storage.prone"},
        {"[network]\n[[fault]]\nkind = \"io\"\nnodes = \"n0\"\nio = \"wet\"\n" EXPECT, 5,
         "no-sync"},
        {"[network]\n" COMMAND "after_batch = 1\n", 5, "l1 = true"},
        {"[network]\nnodes = \n", 2, ""},
        {"[network]\n[command]\n", 2, "[[command]]"},
        {"[network]\n[[command]]\nrun = \"true\"\n", 2, "has no name"},
        {"[network]\n[[command]]\nname = \"../a\"\nrun = \"true\"\n", 3, "a-z"},
        {"[network]\n" COMMAND COMMAND, 6, "no other command"},
        {"[network]\n[[command]]\nname = \"a\"\nrun = \" \"\n", 4, "/bin/sh"},
        {"[network]\n[[command]]\nname = \"a\"\nrun = [\"ls\"]\n", 4, "a string"},
        {"[network]\n" COMMAND "repeat = 2\n", 5, "unknown key"},
        {"[network]\n" COMMAND "at = \"start\"\n", 5, "\"setup\""},
        {"[network]\n" COMMAND "at = \"end\"\ntimes = 2\n", 6, "runs once"},
        {"[network]\n" COMMAND "every = \"1s\"\n", 5, "never ends"},
        {"[network]\n" COMMAND "times = 0\n", 5, "1 to 1000000"},
        {"[network]\n" COMMAND "for = \"0s\"\n", 5, "1 ms"},
        {"[network]\n" COMMAND "timeout = \"0s\"\n", 5, "1 ms"},
        {"[network]\n" COMMAND "timeout = \"2h\"\n", 5, "an hour"},
        {"[network]\n" COMMAND "node = \"n0,n1\"\n", 5, "one node"},
        {"[network]\n" COMMAND "node = \"n4\"\n", 5, "one node"},
        {"[network]\n" COMMAND "account = 10\n", 5, "0 to 9"},
        {"[network]\nload = 1\n" COMMAND "account = 3\n", 6, "4 to 9"},
        {"[network]\n" COMMAND OF_COMMAND("command_runs"), 5, "has no command"},
        {"[network]\n" COMMAND OF_COMMAND("command_runs") "command = \"b\"\n", 9, "[[command]]"},
        {"[network]\n" COMMAND OF_COMMAND("command_runs") "of = \"n0\"\n", 9, "of nodes"},
        {"[network]\n" COMMAND OF_COMMAND("exit_code") "command = \"a\"\n", 9, "command_"},
        {"[network]\n" COMMAND OF_COMMAND("command_exit_code") "gain = true\n", 9, "count"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        cr_expect_eq(parse(bad[i].text), TD_E_MALFORMED, "%s", bad[i].text);
        cr_expect_eq(why.line, bad[i].line, "%s: line %u, %s", bad[i].text, why.line, why.text);
        cr_expect(strstr(why.text, bad[i].says) != NULL, "%s: %s", bad[i].text, why.text);
    }
}

/* ---- the reference page */

static char *read_page(void)
{
    size_t len;
    char *page = (char *)td_file_read(TD_SCENARIOS_PAGE, 1u << 20, &len);
    cr_assert_not_null(page);
    return page;
}

/* Each word must stand in back ticks under that heading, alone or with an amount. */
static void expect_named(const char *page, const char *heading, const char *words)
{
    char word[64], alone[68], with_amount[68];
    const char *from = strstr(page, heading);
    cr_assert_not_null(from, "%s", heading);
    const char *end = strstr(from + 1, "\n## ");
    cr_assert_not_null(end);
    char *section = strndup(from, (size_t)(end - from));
    for (int used; sscanf(words, " %63[^ |]%n", word, &used) == 1;
         words += used + (words[used] == '|')) {
        snprintf(alone, sizeof alone, "`%s`", word);
        snprintf(with_amount, sizeof with_amount, "`%s ", word);
        cr_expect(strstr(section, alone) != NULL || strstr(section, with_amount) != NULL ||
                      strpbrk(word, "[0123456789") == word || strcmp(word, "x50") == 0 ||
                      strcmp(word, "n4") == 0,
                  "%s lacks %s", heading + 1, word);
    }
    free(section);
}

Test(scenario, page_names_every_key_fault_and_metric)
{
    char *page = read_page(), words[35];
    expect_named(page, "\n## The network", SCENARIO_NETWORK_KEYS);
    expect_named(page, "\n## The network", SCENARIO_NODE_KEYS);
    expect_named(page, "\n## Users", SCENARIO_USER_KEYS);
    expect_named(page, "\n## Commands", SCENARIO_COMMAND_KEYS);
    expect_named(
        page, "\n## Expectations",
        SCENARIO_EXPECT_KEYS SCENARIO_METRICS SCENARIO_COMMAND_METRICS SCENARIO_L1_METRICS);
    expect_named(page, "\n## Faults", SCENARIO_FAULT_KEYS TESTNET_DISK_WORDS " " TESTNET_BYZ_WORDS);
    expect_named(page, "\n## Faults", node_fault_point_names());
    expect_named(page, "\n## Faults", TESTNET_MISTAKE_WORDS);
    for (uint32_t kind = 0; kind < TESTNET_FAULT_KINDS; kind++)
        expect_named(page, "\n## Faults", testnet_fault_name((enum testnet_fault_kind)kind));
    for (uint32_t event = 0; event < SCENARIO_EVENTS; event++)
        expect_named(page, "\n## Faults", scenario_event_name(event));
    for (const char *line = TESTNET_SERVICE_FAULTS; *line != '\0'; line = strchr(line, '\n') + 1) {
        snprintf(words, sizeof words, "%.34s", line); /* the help's first column */
        expect_named(page, "\n## Faults", words);
    }
    free(page);
}

Test(scenario, page_has_examples_that_are_accepted)
{
    char *page = read_page();
    uint32_t count = 0;
    for (const char *at = page; (at = strstr(at, "```toml\n")) != NULL; count++) {
        at += strlen("```toml\n");
        cr_expect_eq(scenario_parse(&s, &why, td_bytes_of(at, (size_t)(strstr(at, "```") - at))),
                     TD_OK, "example %u, line %u: %s", count, why.line, why.text);
    }
    cr_expect_geq(count, 2);
    free(page);
}

Test(scenario, comparisons)
{
    static const bool want[6][3] = {{false, true, false}, {true, false, true},
                                    {true, false, false}, {true, true, false},
                                    {false, false, true}, {false, true, true}};
    for (uint32_t op = 0; op < 6; op++)
        for (int64_t v = 0; v < 3; v++)
            cr_expect_eq(scenario_compare(v, (enum scenario_op)op, 1), want[op][v], "%s %d",
                         scenario_op_text((enum scenario_op)op), (int)v);
}
