/* Whole files in a temporary folder: bounds, pipes, and that a failed replacement changes nothing.
 */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"

static char folder[] = "/tmp/td-file-XXXXXX";

static void enter(void)
{
    cr_assert_not_null(mkdtemp(folder));
    cr_assert_eq(chdir(folder), 0);
}

static void leave(void)
{
    unlink("f");
    rmdir(folder);
}

TestSuite(file, .init = enter, .fini = leave);

static void holds(const char *text)
{
    size_t len;
    char *read = (char *)td_file_read("f", strlen(text), &len);
    cr_assert_not_null(read);
    cr_expect_eq(len, strlen(text));
    cr_expect_str_eq(read, text);
    cr_expect_neq(access("f.new", F_OK), 0);
    free(read);
}

Test(file, replaced_whole_and_read_up_to_the_bound)
{
    struct td_bytes parts[] = {td_bytes_of_text("ab"), td_bytes_of(NULL, 0), td_bytes_of_text("c")};
    struct stat about;
    size_t len;
    cr_assert_eq(td_file_replace("f", 0600, parts, 0), 0);
    holds("");
    cr_assert_eq(td_file_replace("f.new", 0644, parts, 1), 0); /* as a crash leaves it */
    cr_assert_eq(td_file_replace("f", 0600, parts, 3), 0);
    holds("abc");
    cr_assert_eq(stat("f", &about), 0);
    cr_expect_eq(about.st_mode & 0777u, 0600);
    cr_expect(td_file_read("f", 2, &len) == NULL && errno == EFBIG);
    cr_expect(td_file_read("none", 2, &len) == NULL && errno == ENOENT);
    cr_expect(td_file_read(".", 2, &len) == NULL && errno == EISDIR);
    cr_expect(td_file_read("/dev/zero", 100000, &len) == NULL && errno == EFBIG);
}

Test(file, a_pipe_is_read_to_its_end)
{
    static const uint8_t SENT[10000] = {[9999] = 7};
    for (size_t max = sizeof SENT - 1u; max <= sizeof SENT; max++) {
        int ends[2];
        size_t len;
        cr_assert_eq(pipe(ends), 0);
        cr_assert_eq(write(ends[1], SENT, sizeof SENT), (ssize_t)sizeof SENT);
        close(ends[1]);
        uint8_t *read = td_file_read_fd(ends[0], max, &len);
        if (max < sizeof SENT)
            cr_expect(read == NULL && errno == EFBIG);
        else
            cr_expect(len == sizeof SENT && memcmp(read, SENT, len) == 0);
        free(read);
        close(ends[0]);
    }
}

Test(file, a_failed_write_keeps_the_old_file)
{
    static const uint8_t LARGE[100000];
    struct td_bytes old = td_bytes_of_text("old"), large = td_bytes_of(LARGE, sizeof LARGE);
    struct rlimit before, small;
    cr_assert_eq(td_file_replace("f", 0600, &old, 1), 0);
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = (struct rlimit){.rlim_cur = 1000, .rlim_max = before.rlim_max};
    cr_assert_neq(signal(SIGXFSZ, SIG_IGN), SIG_ERR);
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &small), 0);
    int result = td_file_replace("f", 0600, &large, 1), cause = errno;
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
    cr_expect(result == -1 && cause == EFBIG);
    holds("old");
}
