/* `tandem-byz KIND --home HOME [OPTION]…`: `tandem start`, but it lies.  For `tandem testnet fault
 * byz`. */
#include <stdio.h>
#include <string.h>

#include "cli/daemons/start.h"
#include "common/exit_codes.h"
#include "node/shell/byz.h"
#include "testnet/byz/attacks.h"

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "bad-proof") == 0)
        return byz_bad_proof_run(argc - 1, argv + 1);
    if (argc == 4 && strcmp(argv[1], "forge") == 0)
        return byz_forge_run(argv[2], argv[3]);
    enum byz_kind kind = argc >= 4 && argc <= BYZ_WORDS_MAX ? byz_kind_parse(argv[1]) : BYZ_NONE;
    if (kind == BYZ_NONE || strcmp(argv[2], "--home") != 0) {
        fprintf(stderr,
                "usage: tandem-byz equivocate|withhold|bad-root|bad-qc|amnesia|twin|reorder|"
                "front-run|no-shares|garble|newer|flood --home HOME [OPTION]…\nA validator that "
                "lies; `tandem "
                "testnet fault "
                "byz` starts it\n");
        return NODE_EXIT_USAGE;
    }
    /* Refused unless the genesis is one for development. */
    char *start[BYZ_WORDS_MAX + 1] = {(char *)"start", argv[2], argv[3],
                                      (char *)"--fault.enabled=true"};
    memcpy(start + 4, argv + 4, (size_t)(argc - 4) * sizeof *argv);
    if (kind == BYZ_TWIN)
        return byz_twin_run(argc, start);
    byz_become(kind);
    return node_start_run(stdout, stderr, argc, start);
}
