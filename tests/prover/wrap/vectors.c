/* Input for the other two verifiers, and forgeries.
 *
 *     wrap_vectors                  the cases of cases.h, as JSON
 *     wrap_vectors FILE             an honest one with the powers of this set-up
 *     wrap_vectors ELEMENT… HASH…   a forged one of this struct exec_statement, for the wrap's key
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "executor/statement.h"
#include "prover/wrap/wrap.h"
#include "tests/prover/wrap/cases.h"

static void print_hex(const char *name, const void *bytes, size_t len)
{
    printf(",\"%s\":\"0x", name);
    for (size_t i = 0; i < len; i++)
        printf("%02x", ((const uint8_t *)bytes)[i]);
    printf("\"");
}

static void print_case(const struct plonk_case *c)
{
    static const char *separator = "[";
    printf("%s{\"name\":\"%s\",\"valid\":%s", separator, c->name, c->valid ? "true" : "false");
    print_hex("key", &c->key, sizeof c->key);
    print_hex("proof", c->bytes, c->len);
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        printf("%s%u", i == 0 ? ",\"statement\":[" : ",", c->statement.e[i].v);
    printf("]}");
    separator = ",\n";
}

static void print_honest(const char *path)
{
    struct plonk_case c = {.name = "honest"};
    struct plonk_setup setup;
    struct td_arena arena;
    size_t len;
    uint8_t *bytes = td_file_read(path, plonk_setup_bytes(WRAP_LOG_ROWS), &len);
    const struct plonk_job job = {.work = {prv_path_best(), NULL, &arena}, .setup = &setup};
    TD_ASSERT(bytes != NULL && td_mem_arena_new(&arena, 64 << 20) == TD_OK);
    TD_ASSERT(plonk_setup_header(&setup, td_bytes_of(bytes, len), bytes[0]) == TD_OK &&
              plonk_setup_read(&setup, td_bytes_of(bytes, len), &job.work) == TD_OK);
    case_prove(&c, &(struct td_p2_digest){{{1}, {2}}}, &job);
    c.valid = true;
    print_case(&c);
    free(bytes);
}

static void print_forgery(char **words)
{
    struct plonk_case c = {.name = "forged", .key = WRAP_STORED_KEYS.development};
    struct exec_statement s;
    struct td_hash *const hashes[] = {&s.chain, &s.before, &s.after};
    for (size_t i = 0; i < 2 * (size_t)TD_P2_DIGEST; i++)
        (i < TD_P2_DIGEST ? &s.whitelist : &s.program)->e[i % TD_P2_DIGEST].v =
            (uint32_t)strtoul(*words++, NULL, 0);
    for (size_t i = 0; i < 3; i++)
        TD_ASSERT(td_hex_decode_fixed(hashes[i]->b, TD_HASH_BYTES, TD_HEX_PREFIXED, words[i],
                                      strlen(words[i])) == TD_OK);
    exec_statement_digest(&c.statement, &s);
    case_forge(&c);
    print_case(&c);
}

int main(int argc, char **argv)
{
    TD_ASSERT(argc <= 2 || argc == 4 + 2 * TD_P2_DIGEST);
    if (argc == 1)
        cases_visit(print_case);
    else if (argc == 2)
        print_honest(argv[1]);
    else
        print_forgery(argv + 1);
    return puts("]") < 0;
}
