/* The fuzz target of whole runs (changed_run.h) without a fuzzer: its corpus, then random scripts.
 * No run may state another end, nor trip a sanitizer.  In the guest, where sizes have 32
 * bits, a run halts or is refused; it never touches memory that is not there.
 *
 *     test_run_changed GUEST.elf CORPUS RANDOM_SCRIPTS */
#define _POSIX_C_SOURCE 200809L
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/mem.h"
#include "tests/executor/block/changed_run.h"
#include "tests/executor/block/guest.h"

#define SCRIPT_BYTES_MAX 4096u

static struct guest guest;
static struct td_arena memory;
static uint32_t accepted, refused, failed;

static void natively(struct td_bytes script)
{
    bool ok;
    const char *fault = changed_run_natively(&ok, script, &memory);
    accepted += ok;
    refused += !ok;
    if (fault != NULL || (!ok && script.len <= 1)) {
        printf("script %u: %s\n", accepted + refused,
               fault != NULL ? fault : "an honest run fails");
        failed++;
    }
}

static void in_the_guest(struct td_bytes script)
{
    size_t count;
    uint32_t *words = changed_run_words(&count, script);
    struct guest_outcome o = guest_run(&guest, words, count, false);
    bool refusal = guest_refuses(&o);
    accepted += o.stop == RV32_STOP_HALT;
    refused += refusal;
    if (o.stop == RV32_STOP_HALT ? !changed_run_may_output(script, words, o.output)
                                 : !refusal || script.len <= 1) {
        printf("script %u: guest stopped at 0x%08x: %s\n", accepted + refused, o.pc,
               rv32_stop_text(o.stop));
        failed++;
    }
    free(words);
}

static void replay(const char *folder, void (*run)(struct td_bytes))
{
    static uint8_t script[SCRIPT_BYTES_MAX];
    char path[1024];
    uint32_t files = 0;
    DIR *d = opendir(folder);
    TD_ASSERT(d != NULL);
    for (struct dirent *e = readdir(d); e != NULL; e = readdir(d)) {
        snprintf(path, sizeof path, "%s/%s", folder, e->d_name);
        FILE *f = e->d_name[0] == '.' ? NULL : fopen(path, "rb");
        if (f == NULL)
            continue;
        run(td_bytes_of(script, fread(script, 1, sizeof script, f)));
        (void)fclose(f);
        files++;
    }
    (void)closedir(d);
    TD_ASSERT(files > 0);
}

static void all_scripts(const char *folder, uint32_t random, void (*run)(struct td_bytes))
{
    uint8_t script[1u + 3u * CHANGE_BYTES];
    struct td_rng rng;
    td_rng_init(&rng, 1);
    for (script[0] = 0; script[0] < CHANGED_RUNS; script[0]++)
        run(td_bytes_of(script, 1));
    replay(folder, run);
    for (uint32_t i = 0; i < random; i++) {
        for (size_t k = 0; k < sizeof script; k++)
            script[k] = (uint8_t)td_rng_u64(&rng);
        run(td_bytes_of(script, 1u + CHANGE_BYTES * (1u + i % 3u)));
    }
}

int main(int argc, char **argv)
{
    if (argc != 4 || td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES) != TD_OK)
        return 64;
    uint32_t random = (uint32_t)strtoul(argv[3], NULL, 10);
    guest_load(&guest, argv[1]);
    for (uint32_t native = 0; native < 2; native++) {
        changed_run_open(native == 1);
        for (uint32_t variant = 0; variant < CHANGED_RUN_VARIANTS; variant++) {
            changed_run_choose(variant);
            all_scripts(argv[2], random, native == 1 ? natively : in_the_guest);
        }
        changed_run_close();
    }
    guest_free(&guest);
    td_mem_arena_free(&memory);
    printf("%u runs accepted, %u refused\n%d passed, %d failed, 0 skipped\n", accepted, refused,
           failed == 0, failed > 0);
    return failed == 0 ? 0 : 1;
}
