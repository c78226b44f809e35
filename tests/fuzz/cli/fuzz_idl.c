/* Any bytes as a program's description: a complaint with a line, or files.  Their Solidity
 * interface is a description again, unless only a constructor was declared. */
#define _POSIX_C_SOURCE 200809L
#include <stdlib.h>

#include "cli/devtools/idl.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct idl d, again;
    char *text;
    size_t size;
    if (len > IDL_TEXT_BYTES_MAX)
        return 0;
    if (idl_parse(&d, "fuzz", td_bytes_of(data, len))) {
        FILE *out = open_memstream(&text, &size);
        TD_ASSERT(out != NULL);
        idl_write_solidity(out, &d);
        fflush(out);
        if (size <= IDL_TEXT_BYTES_MAX) {
            TD_ASSERT(idl_parse(&again, "fuzz", td_bytes_of(text, size)) ||
                      (d.entries->role == IDL_CONSTRUCTOR && d.entries->next == NULL));
            idl_free(&again);
        }
        idl_write_abi(out, &d);
        idl_write_c(out, &d);
        idl_write_rust(out, &d);
        fclose(out);
        free(text);
    }
    TD_ASSERT(d.error_line <= len + 1u);
    idl_free(&d);
    return 0;
}
