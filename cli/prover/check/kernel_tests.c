/* The parts that run the kernels' own tests on the card.  Only the kit has that program. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "cli/prover/check/check_internal.h"

#define PROGRAM "test_prover_cuda"
#define SANITIZER "compute-sanitizer"
#define TOOLKIT "/usr/local/cuda/bin"

static void find_tests(char out[NODE_PATH_BYTES], const struct check *k)
{
    char device[16];
    if (!td_program_path(out, NODE_PATH_BYTES, PROGRAM) || access(out, X_OK) != 0)
        check_skip(k, PROGRAM " is not beside this program; `make gpu-kit` packs both");
    (void)snprintf(device, sizeof device, "%" PRIu32, k->device);
    if (setenv("TD_GPU", device, 1) != 0)
        check_fail(k, "out of memory");
}

/* Returns whether the program said a line with `expected`, the last of which is repeated. */
static bool run_tests(const struct check *k, struct check_words *w, const char *program,
                      const char *what, const char *expected)
{
    char line[CHECK_LINE_BYTES], found[CHECK_LINE_BYTES] = "";
    struct check_child child;
    check_word(w, "%s", program);
    check_words_split(w, "-j1 --filter gpu_@(kernels|proofs|check)/*");
    check_start(&child, k, w, what);
    while (!check_has_ended(&child))
        check_nap();
    if (child.status != 0) /* more than check_finish would show: the cause may be far up */
        check_say_tail(k, child.log, 100);
    while (check_line(line, child.unread)) {
        if (strstr(line, "Tested: 0 ") != NULL)
            check_fail(k, "%s has none of the kernels' tests", program);
        if (strstr(line, expected) != NULL)
            memcpy(found, line, sizeof found);
    }
    if (found[0] != '\0')
        check_say(k, "%s: %s", what, found);
    return child.status == 0 && found[0] != '\0';
}

void check_kernel_tests(const struct check *k)
{
    char program[NODE_PATH_BYTES];
    find_tests(program, k);
    if (!run_tests(k, &(struct check_words){.count = 0}, program, "tests", "Failing: 0"))
        check_fail(k, "the kernels' tests do not pass");
}

static void find_sanitizer(char out[NODE_PATH_BYTES], const struct check *k)
{
    const char *folders = getenv("PATH");
    while (folders != NULL && *folders != '\0') {
        const size_t len = strcspn(folders, ":");
        (void)snprintf(out, NODE_PATH_BYTES, "%.*s/" SANITIZER, (int)len, folders);
        if (out[0] == '/' && access(out, X_OK) == 0)
            return;
        folders += len + strspn(folders + len, ":");
    }
    (void)snprintf(out, NODE_PATH_BYTES, TOOLKIT "/" SANITIZER);
    if (access(out, X_OK) != 0)
        check_skip(k, SANITIZER " is not on the PATH; it comes with CUDA's toolkit");
}

void check_sanitizer(const struct check *k)
{
    static const char *const TOOLS[] = {"memcheck", "initcheck", "synccheck", "racecheck"};
    char program[NODE_PATH_BYTES], sanitizer[NODE_PATH_BYTES];
    uint32_t failed = 0;
    find_tests(program, k);
    find_sanitizer(sanitizer, k);
    for (size_t i = 0; i < sizeof TOOLS / sizeof TOOLS[0]; i++) {
        struct check_words w = {.count = 0};
        check_word(&w, "%s", sanitizer);
        check_words_split(&w, "--target-processes all --error-exitcode 1 --tool");
        check_word(&w, "%s", TOOLS[i]);
        failed += !run_tests(k, &w, program, TOOLS[i], "SUMMARY: 0 ");
    }
    if (failed > 0)
        check_fail(k, "%" PRIu32 " of the sanitizer's tools do not say that they found nothing",
                   failed);
}
