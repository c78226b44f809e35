#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/draft.h"
#include "base/host/file.h"
#include "base/host/folder.h"

static char folder[] = "/tmp/tandem-draft-test-XXXXXX";

static void enter(void)
{
    cr_assert(mkdtemp(folder) != NULL && chdir(folder) == 0);
}

static void leave(void)
{
    cr_expect_eq(td_folder_remove(folder), 0);
}

TestSuite(draft, .init = enter, .fini = leave);

static void put(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    cr_assert(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0);
}

static void expect_text(const char *path, const char *text)
{
    size_t len;
    char *found = (char *)td_file_read(path, 100, &len);
    cr_assert_not_null(found, "%s", path);
    cr_expect_str_eq(found, text);
    free(found);
}

Test(draft, the_second_of_two_writers_neither_disturbs_nor_replaces_the_first)
{
    struct td_draft first, second;
    cr_assert_eq(td_draft_begin(&first, "f"), 0);
    put(first.path, "whole");
    cr_assert_eq(td_draft_begin(&second, "f"), 0);
    put(second.path, "half");
    cr_expect_eq(td_draft_publish(&first, "f"), 0);
    cr_expect(td_draft_publish(&second, "f") == -1 && errno == EEXIST);
    td_draft_end(&first);
    td_draft_end(&second);
    expect_text("f", "whole");
    cr_expect(unlink("f") == 0 && rmdir(folder) == 0, "nothing else is left");
    cr_assert_eq(td_folder_make(folder, NULL), 0);
}

Test(draft, that_of_a_killed_writer_goes_with_the_next_one)
{
    struct td_draft killed, next;
    char path[sizeof killed.path];
    cr_assert_eq(td_draft_begin(&killed, "monday"), 0);
    put(killed.path, "half");
    memcpy(path, killed.path, sizeof path);
    close(killed.lock); /* as the end of its process does */
    cr_assert_eq(td_draft_begin(&next, "tuesday"), 0);
    cr_expect(td_file_is_missing(path));
    td_draft_end(&next);
}

Test(draft, a_shared_replacement_leaves_the_users_other_files)
{
    const struct td_bytes text = td_bytes_of_text("new");
    put("f", "old");
    put("f.new", "mine");
    cr_expect_eq(td_file_replace_shared("f", 0644, &text, 1), 0);
    expect_text("f", "new");
    expect_text("f.new", "mine");
}
