#define _POSIX_C_SOURCE 200809L
#include "home/npm.h"

#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "home/assets.h"

#if defined(__x86_64__)
#define MACHINE "amd64"
#elif defined(__aarch64__)
#define MACHINE "arm64"
#else
#define MACHINE "other"
#endif

bool node_npm_program(char out[NODE_PATH_BYTES], const char *root, const char *name)
{
    int len = snprintf(out, NODE_PATH_BYTES,
                       "%s/node_modules/@foundry-rs/%s-linux-" MACHINE "/bin/%s", root, name, name);
    return len > 0 && (size_t)len < NODE_PATH_BYTES && access(out, X_OK) == 0;
}

bool node_npm_root(char out[NODE_PATH_BYTES])
{
    char program[NODE_PATH_BYTES];
    if (node_is_installed())
        return false;
    td_program_path(out, NODE_PATH_BYTES, NULL);
    for (int up = 0; up < 2; up++) { /* the binary's name, its build folder */
        char *slash = strrchr(out, '/');
        if (slash != NULL)
            *slash = '\0';
    }
    if (out[0] != '\0' && node_npm_program(program, out, "anvil"))
        return true;
    return getcwd(out, NODE_PATH_BYTES) != NULL && node_npm_program(program, out, "anvil");
}
