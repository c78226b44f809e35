/* eth_config (EIP-7910).  A protocol version is a fork.  Validators vote an upgrade in and no time
 * is fixed beforehand, so `next` and `last` are null. */
#include "base/core/codec.h"
#include "chain/blocks/oldest.h"
#include "executor/precompiles.h"
#include "executor/system.h"
#include "node/rpc/blocks/load.h"

#define CRC32_POLYNOMIAL 0xedb88320u /* IEEE 802.3, reflected */

static const char *const PRECOMPILES[EXEC_PRECOMPILE_P256] = {"ECREC",
                                                              "SHA256",
                                                              "RIPEMD160",
                                                              "ID",
                                                              "MODEXP",
                                                              "BN254_ADD",
                                                              "BN254_MUL",
                                                              "BN254_PAIRING",
                                                              "BLAKE2F",
                                                              "KZG_POINT_EVALUATION",
                                                              "BLS12_G1ADD",
                                                              "BLS12_G1MSM",
                                                              "BLS12_G2ADD",
                                                              "BLS12_G2MSM",
                                                              "BLS12_PAIRING_CHECK",
                                                              "BLS12_MAP_FP_TO_G1",
                                                              "BLS12_MAP_FP2_TO_G2",
                                                              "P256VERIFY"};

/* When each version after the genesis' began, in seconds. */
struct forks {
    uint32_t count;
    uint64_t times[EXEC_VERSION_MAX];
};

/* EIP-6122: CRC-32 of the genesis hash and the distinct times of the forks. */
static void put_fork_id(struct node_text *t, const struct td_hash *genesis, const struct forks *f)
{
    uint8_t bytes[TD_HASH_BYTES + sizeof f->times];
    struct td_writer w;
    uint32_t crc = UINT32_MAX;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_bytes(&w, genesis->b, TD_HASH_BYTES);
    for (uint32_t i = 0; i < f->count; i++)
        if (i == 0 || f->times[i] != f->times[i - 1u])
            td_put_u64(&w, f->times[i]);
    for (size_t i = 0; i < w.len; i++) {
        crc ^= bytes[i];
        for (uint32_t bit = 0; bit < 8u; bit++)
            crc = crc >> 1 ^ ((crc & 1u) != 0 ? CRC32_POLYNOMIAL : 0u);
    }
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u32(&w, ~crc);
    node_text_hex(t, bytes, w.len);
}

/* False: answered. */
static bool read_forks(struct node_rpc_call *c, struct forks *out)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const uint64_t head = b->heads(b->self).latest;
    enum td_error err;
    out->count = 0;
    if (b->source != NULL) /* it stays in one version */
        return true;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    for (uint32_t v = b->genesis->version + 1u; v <= EXEC_VERSION_MAX && err == TD_OK; v++) {
        uint64_t ms;
        err = node_history_upgrade_ms(&ms, b->genesis, r, head, v);
        if (ms != 0)
            out->times[out->count++] = ms / 1000u;
    }
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "this node began with a snapshot that does not name the time of the last "
                      "upgrade: ask another node");
    else
        node_rpc_fail_error(c, err, "database");
    return !c->done;
}

static void config(struct node_rpc_call *c)
{
    const struct node_genesis *g = c->rpc->backend.genesis;
    struct node_text *t = &c->out;
    struct forks forks;
    if (!node_rpc_params(c, 0, 0) || !read_forks(c, &forks))
        return;
    const uint32_t version = g->version + forks.count;
    node_text_raw(t, "{\"current\":{\"activationTime\":");
    node_text_decimal(t, forks.count > 0 ? forks.times[forks.count - 1u] : 0);
    node_text_key(t, "blobSchedule"); /* no blobs; clients divide by the fraction */
    node_text_raw(t, "{\"baseFeeUpdateFraction\":1,\"max\":0,\"target\":0}");
    node_text_key(t, "chainId");
    node_text_quantity(t, g->chain_id);
    node_text_key(t, "forkId");
    put_fork_id(t, &g->genesis_hash, &forks);
    node_text_key(t, "precompiles");
    node_text_open(t, '{');
    for (uint32_t i = 0; i < exec_precompile_count(version - 1u); i++) {
        const struct td_addr addr = exec_precompile_address(i + 1u);
        node_text_key(t, PRECOMPILES[i]);
        node_text_hex(t, addr.b, TD_ADDR_BYTES);
    }
    node_text_raw(t, "},\"systemContracts\":{\"HISTORY_STORAGE_ADDRESS\":");
    node_text_hex(t, EXEC_HISTORY_ADDRESS.b, TD_ADDR_BYTES);
    node_text_raw(t, "}},\"next\":null,\"last\":null}");
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_CONFIG[] = {
    {.name = "eth_config", .prepare = config},
    {.name = NULL},
};
