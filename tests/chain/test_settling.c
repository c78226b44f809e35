/* cli/settling: what `tandem settle` writes, read and said in a line. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chain/batch/settling.h"

#define COUNTS "\"committed\":3,\"proven\":1,\"finalized\":0,\"closed\":5"
#define BLOCKS "\"lastBlock\":{\"committed\":120,\"proven\":40,\"finalized\":0,\"closed\":160}"
#define PROVING                                                                                    \
    "\"proving\":{\"batches\":[1,%s],\"stage\":\"last join\",\"part\":0.42,\"secondsLeft\":%s}"

static enum td_error read_text(struct node_settling *out, const char *text)
{
    char path[] = "/tmp/settling-XXXXXX";
    int fd = mkstemp(path);
    cr_assert_geq(fd, 0);
    cr_assert_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    enum td_error err = node_settling_read(out, path);
    unlink(path);
    return err;
}

Test(settling, is_said_in_a_line)
{
    static const struct {
        const char *last, *left, *said;
    } cases[] = {
        {"1", "85", "batch 1, last join, 42 %, 85 s left"},
        {"2", "119.6", "batch 1–2, last join, 42 %, 119 s left"},
        {"2", "121", "batch 1–2, last join, 42 %, 3 min left"},
        {"2", "9000,\"segments\":{\"done\":3,\"total\":8}",
         "batch 1–2, last join, 3 of 8 segments, 42 %, 2.5 h left"},
        {"2", "-1", "batch 1–2, last join, 42 %"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct node_settling s;
        char text[512], *line = NULL;
        size_t len;
        snprintf(text, sizeof text, "{" COUNTS "," BLOCKS "," PROVING ",\"waits\":\"\"}",
                 cases[i].last, cases[i].left);
        cr_assert_eq(read_text(&s, text), TD_OK, "%s", text);
        cr_expect(s.proves && s.batches.committed == 3 && s.batches.closed == 5);
        cr_expect(s.last_block.committed == 120 && s.last_block.proven == 40);
        FILE *f = open_memstream(&line, &len);
        node_settling_print(&s, f);
        fclose(f);
        cr_expect_str_eq(line, cases[i].said);
        free(line);
    }
}

Test(settling, may_wait)
{
    struct node_settling s;
    cr_assert_eq(
        read_text(&s, "{" COUNTS "," BLOCKS ",\"proving\":null,\"waits\":\"for \\\"L1\\\"\"}"),
        TD_OK);
    cr_expect(!s.proves);
    cr_expect_str_eq(s.waits, "for \"L1\"");
}

Test(settling, damage_is_not_believed)
{
    static const char *const bad[] = {
        "",
        "{}",
        "{" COUNTS ",\"proving\":null}",
        "{" COUNTS "," BLOCKS "}",
        "{" COUNTS "," BLOCKS ",\"proving\":{}}",
        "{" BLOCKS ",\"proving\":null}",
        "{\"committed\":-3,\"proven\":1,\"finalized\":0,\"closed\":5," BLOCKS ",\"proving\":null}",
    };
    struct node_settling s;
    cr_expect_eq(node_settling_read(&s, "/nowhere/status.json"), TD_E_NOTFOUND);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        cr_expect_eq(read_text(&s, bad[i]), TD_E_MALFORMED, "%s", bad[i]);
}
