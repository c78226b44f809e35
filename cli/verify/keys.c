#include "cli/verify/keys.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "l1/calls/guest.h"
#include "prover/stark/contract.h"
#include "services/worker/aggregator.h"

#define KEY_BYTES ((size_t)64 << 20)

/* Nothing is proven with them: no further thread, and no GPU. */
struct programs {
    struct node_prover guest;
    struct node_aggregator aggregator;
};

static enum td_error take_keys(struct l1_keys *out, struct programs *p)
{
    enum td_error err = node_aggregator_init(&p->aggregator, &p->guest);
    if (err != TD_OK)
        return err;
    out->pinned.whitelist = p->aggregator.circuits.whitelist;
    out->pinned.program = p->aggregator.program;
    out->knows_version_4 = p->guest.knows_version_4;
    err = td_mem_arena_new(&out->arena, KEY_BYTES);
    if (err == TD_OK)
        err = prv_contract_encode(&out->encoded, &p->aggregator.circuits.keys[PRV_CIRCUIT_FINAL],
                                  &out->arena);
    if (err == TD_OK)
        td_keccak256(&out->pinned.key_hash, out->encoded.ptr, out->encoded.len);
    node_aggregator_free(&p->aggregator);
    return err;
}

static int init(struct l1_keys *out, const struct node_cli *cli, FILE *err, enum node_guest guest,
                bool warn)
{
    const uint64_t memory = (uint64_t)node_config_number(&cli->config, NODE_OPT_PROVER_MEM_LIMIT);
    char text[NODE_PROVER_TEXT_BYTES] = "no memory for the verifying key";
    char warning[NODE_IMAGE_TEXT_BYTES];
    size_t len;
    uint8_t *elf = node_image_read(err, cli->spec->command, NULL, NODE_GUESTS[guest].file, &len);
    if (elf == NULL)
        return NODE_EXIT_NO_INPUT;
    if (warn && !node_image_is_released(warning, guest, elf, len))
        fprintf(err, "tandem %s: warning: %s\n", cli->spec->command, warning);
    struct programs *p = calloc(1, sizeof *p);
    enum td_error e = p == NULL ? TD_E_NOMEM
                                : node_prover_init(&p->guest, td_bytes_of(elf, len),
                                                   prv_set_get(PRV_SET_BASE), 0, memory, text);
    if (e == TD_OK) {
        e = take_keys(out, p);
        snprintf(text, sizeof text, "the verifying key for L1: %s", td_error_text(e));
        node_prover_free(&p->guest);
    }
    free(p);
    free(elf);
    return e == TD_OK ? NODE_EXIT_OK : node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s", text);
}

int l1_keys_init(struct l1_keys *out, const struct node_cli *cli, FILE *err)
{
    return init(out, cli, err, NODE_GUEST_NEWEST, true);
}

int l1_keys_init_to_list(struct l1_keys *out, const struct node_cli *cli, FILE *err)
{
    const int code = l1_keys_init(out, cli, err);
    if (code != NODE_EXIT_OK || out->knows_version_4)
        return code;
    const struct node_guest_info *earlier =
        &NODE_GUESTS[node_is_base_machine(&out->pinned.whitelist) ? NODE_GUEST_0_2
                                                                  : NODE_GUEST_0_3];
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "tandem-guest.elf cannot prove protocol version %" PRIu32 "\nAn image of "
                         "release %s is installed with %s, not GUEST",
                         earlier->version + 1u, earlier->release, earlier->variable);
}

int l1_keys_init_quietly(struct l1_keys *out, const struct node_cli *cli, FILE *err)
{
    return init(out, cli, err, NODE_GUEST_NEWEST, false);
}

void l1_keys_free(struct l1_keys *k)
{
    td_mem_arena_free(&k->arena);
}

int l1_keys_of_guest(struct node_l1_keys *out, const struct node_cli *cli, FILE *err,
                     enum node_guest guest)
{
    struct l1_keys keys = {.encoded.len = 0};
    const int code = init(&keys, cli, err, guest, false);
    *out = keys.pinned;
    l1_keys_free(&keys);
    return code;
}

bool l1_keys_of_node(void *cli, enum node_guest guest, struct node_l1_keys *out)
{
    return l1_keys_of_guest(out, cli, stderr, guest) == NODE_EXIT_OK;
}
