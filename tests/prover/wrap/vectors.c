/* Input for the other two verifiers, and forgeries.
 *
 *     wrap_vectors                  the cases of cases.h, as JSON
 *     wrap_vectors ELEMENT…         a forged wrap file of these nine, for the development key */
#include <stdio.h>
#include <stdlib.h>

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

int main(int argc, char **argv)
{
    struct plonk_case c = {.key = WRAP_STORED_KEYS.development};
    struct wrap_file file;
    if (argc == 1) {
        cases_visit(print_case);
        return puts("]") < 0;
    }
    TD_ASSERT(argc == 1 + TD_P2_DIGEST);
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        c.statement.e[i].v = (uint32_t)strtoul(argv[1 + i], NULL, 0);
    case_forge(&c);
    wrap_file_init(&file, &c.key, &c.statement);
    file.proof = c.proof;
    return fwrite(&file, sizeof file, 1, stdout) != 1;
}
