/* Certified batches of any size for test_daemon.py, and the reader of published data.
 *
 *     l1_batches add NET NUMBER VERSION BYTES   append one to n3's archive, signed by n0 to n2
 *     l1_batches calls NET NUMBER               calldata of its commit without data, and of its
 * proof l1_batches fetch NET NUMBER L1 [BEACON|- [NODE]]   its data and cursor, as read back from
 * L1
 *     l1_batches standing NET 0 L1              era, freezes, backing and upgrades, as JSON
 *
 * A batch has one block, whose data is pseudo-random; its last bytes stand for the cursor. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "common/exit_codes.h"
#include "consensus/digest.h"
#include "consensus/message.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "l1/data/chunks.h"
#include "l1/data/fetch.h"
#include "node/watch/standing.h"

#define SIGNERS 3u
#define CURSOR_BYTES 340u
#define CURSOR_BURNED_END 288u

static const struct node_cli_spec SPEC = {.command = "l1_batches", .usage = ""};
static struct node_cli cli;
static struct node_genesis genesis;
static char archive[NODE_PATH_BYTES];
static uint8_t room[L1_TX_BYTES_MAX];

static void need(bool good, const char *what)
{
    if (good)
        return;
    fprintf(stderr, "%s\n", what);
    exit(1);
}

static void open_home(const char *net, uint32_t node)
{
    char home[NODE_PATH_BYTES], *argv[] = {"l1_batches", "--home", home, NULL};
    snprintf(home, sizeof home, "%s/n%u", net, node);
    node_cli_free(&cli);
    need(node_cli_parse(&cli, &SPEC, stderr, stderr, 3, argv) == NODE_EXIT_OK &&
             node_cli_load(&cli, stderr) == NODE_EXIT_OK,
         "no home");
}

static void print_hex(struct td_bytes bytes)
{
    for (size_t i = 0; i < bytes.len; i++)
        printf("%02x", bytes.ptr[i]);
    putchar('\n');
}

/* ---- add */

static void sign_as(const char *net, uint32_t node, const struct bft_set *set,
                    const struct td_hash *digest, struct bft_bitmap *signers,
                    struct td_sig *by_index)
{
    struct node_key_file file;
    struct node_password password;
    struct td_secp_key key;
    struct td_secp *secp = td_secp_new();
    open_home(net, node);
    need(node_home_signer(&cli, stderr, NULL, &file) == NODE_EXIT_OK &&
             node_home_password(&cli, stderr, NULL, false, &password) == NODE_EXIT_OK &&
             node_home_unlock(&cli, stderr, &file, &password, &key) == NODE_EXIT_OK,
         "no key");
    const uint32_t index = bft_set_find(set, &file.addr);
    need(index != BFT_NO_SIGNER && td_secp_sign(secp, &key, digest, &by_index[index]) == TD_OK,
         "no signature");
    bft_bitmap_add(signers, index);
    td_secp_free(secp);
}

static void certify(const char *net, const struct node_archive_batch *b)
{
    static struct bft_config config;
    static struct bft_set set;
    struct td_sig by_index[BFT_SIGNERS_MAX], sigs[SIGNERS];
    struct bft_msg m = {.kind = BFT_MSG_BATCH_CERT};
    struct bft_batch_cert *cert = &m.u.batch_cert;
    struct td_hash digest;
    struct td_writer w;
    node_genesis_bft(&genesis, &config, &(struct td_addr){{0}});
    bft_set_advance(&set, &genesis.set, b->closed.epoch);
    *cert = (struct bft_batch_cert){.epoch = b->closed.epoch,
                                    .set_hash = set.hash,
                                    .batch_hash = b->hash,
                                    .height = b->closed.last_block,
                                    .sigs = sigs};
    bft_digest_batch(&digest, &config.domain, cert->epoch, &set.hash, &b->hash);
    for (uint32_t node = 0; node < SIGNERS; node++)
        sign_as(net, node, &set, &digest, &cert->signers, by_index);
    for (uint32_t i = 0; i < set.count; i++)
        if (bft_bitmap_has(&cert->signers, i))
            sigs[cert->sig_count++] = by_index[i];
    td_writer_init(&w, room, sizeof room);
    bft_msg_encode(&w, &m);
    need(node_archive_put_cert(archive, cert->height, td_bytes_of(room, w.len)) == TD_OK,
         "no cert");
}

/* data[0] is the version, which a version 1 block leaves out.  The cursor has burned NUMBER gwei.
 */
static void fill_data(uint8_t *data, size_t len, const struct node_closed *c)
{
    uint64_t state = c->number;
    for (size_t i = 0; i < len; i++) {
        state = state * UINT64_C(6364136223846793005) + 1u;
        data[i] = (uint8_t)(state >> 56);
    }
    data[0] = (uint8_t)c->version;
    struct td_writer w;
    uint8_t *cursor = data + len - CURSOR_BYTES;
    static const uint8_t TAG[] = "TandemState2";
    memcpy(cursor, TAG, sizeof TAG - 1);
    td_writer_init(&w, cursor + CURSOR_BURNED_END - L1_ABI_WORD, L1_ABI_WORD);
    const struct td_hash burned = l1_abi_word_of_u64(c->number * 1000000000u);
    td_put_hash(&w, &burned);
}

static void hash_data(struct node_closed *c, const uint8_t *data, size_t len)
{
    td_keccak256(&c->post_state, data + len - CURSOR_BYTES, CURSOR_BYTES);
    c->on = (struct td_hash){{0}};
    if (c->version == 1)
        td_keccak256(&c->on, data, len);
    for (size_t from = 0; from < len && c->version > 1; from += L1_CHUNK_BYTES) {
        struct exec_chunk_record record;
        struct td_hash versioned_hash;
        const struct td_bytes chunk =
            td_bytes_of(data + from, len - from < L1_CHUNK_BYTES ? len - from : L1_CHUNK_BYTES);
        need(l1_kzg_versioned_hash(&versioned_hash, chunk) == TD_OK, "no commitment");
        exec_chunk_record_of(&record, chunk, &versioned_hash); /* as the guest does */
        exec_chunk_record_add(&c->on, &record);
    }
}

static void add(const char *net, uint64_t number, uint32_t version, size_t len)
{
    struct node_archive_batch b;
    struct node_closed *c = &b.closed;
    uint8_t *data = malloc(len);
    need(data != NULL && len > CURSOR_BYTES && node_archive_open(archive) == TD_OK &&
             node_archive_batch(archive, number - 1u, &b) == TD_OK,
         "no batch to follow");
    c->version = version;
    c->number = number;
    c->epoch = c->last_block / genesis.epoch_length;
    c->first_block = ++c->last_block;
    c->first_time = c->last_time;
    c->inbox_from = c->inbox_to;
    c->tx_count = 0;
    c->parent = b.hash;
    c->pre_state = c->post_state;
    fill_data(data, len, c);
    hash_data(c, data, len);
    node_closed_hash(&b.hash, c, &genesis.params, &b.inbox_acc);
    const size_t skipped = version == 1 ? 1 : 0;
    const struct node_archive_block block = {.data = td_bytes_of(data + skipped, len - skipped)};
    need(node_archive_put_block(archive, c->last_block, &block) == TD_OK &&
             node_archive_put_cursor(
                 archive, number, td_bytes_of(data + len - CURSOR_BYTES, CURSOR_BYTES)) == TD_OK &&
             node_archive_put_batch(archive, &b) == TD_OK,
         "the archive cannot be written");
    certify(net, &b);
    print_hex(td_bytes_of(data, len));
    free(data);
}

/* ---- calls */

static void print_calls(uint64_t number)
{
    uint8_t memory[BFT_DECODE_ARENA_BYTES], *cert_room = NULL;
    struct node_archive_batch b;
    struct td_arena arena;
    struct td_bytes cert;
    struct td_writer w;
    struct bft_msg m;
    td_arena_init(&arena, memory, sizeof memory);
    td_writer_init(&w, room, sizeof room);
    need(node_archive_batch(archive, number, &b) == TD_OK &&
             node_archive_cert(archive, b.closed.last_block, &cert_room, &cert) == TD_OK &&
             bft_msg_decode(&m, &arena, cert.ptr, cert.len) == TD_OK &&
             node_l1_put_commit(&w, NULL, &b, &m.u.batch_cert) == TD_OK,
         "no such batch");
    print_hex(td_bytes_of(room, w.len));
    td_writer_init(&w, room, sizeof room);
    abi_chain_prove(&w, node_l1_batch_to_abi(&b));
    print_hex(td_bytes_of(room, w.len));
    free(cert_room);
}

/* ---- fetch */

static int fetch(uint64_t number, int argc, char **argv)
{
    struct node_l1_fetch_config config = {.contract = genesis.contract,
                                          .options = &cli.config,
                                          .archive = archive,
                                          .nodes = argc > 2 ? (const char *const *)&argv[2] : NULL,
                                          .node_count = argc > 2};
    struct node_l1_fetched fetched;
    struct node_l1_fetch *f = NULL;
    struct node_config_error why;
    need(argc < 2 || argv[1][0] == '-' ||
             node_config_flag(&cli.config, &why, "l1.beacon", argv[1]) == TD_OK,
         "no sources");
    need(node_l1_connect(&cli, stderr, argv[0], &config.rpc) == NODE_EXIT_OK &&
             l1_rpc_head(config.rpc, L1_LATEST, &config.head) == TD_OK &&
             node_l1_fetch_new(&f, &config) == TD_OK,
         "no L1");
    enum td_error err = node_l1_fetch_batch(f, number, &fetched);
    if (err == TD_OK) {
        print_hex(td_bytes_of(fetched.data, fetched.data_len));
        err = node_l1_fetch_cursor(f, &fetched);
    }
    if (err == TD_OK)
        print_hex(td_bytes_of(fetched.cursor, fetched.cursor_len));
    else
        fprintf(stderr, "%s\n", node_l1_fetch_why(f));
    node_l1_fetched_free(&fetched);
    node_l1_fetch_free(f);
    l1_rpc_free(config.rpc);
    return err != TD_OK;
}

/* ---- standing */

static void print_standing(const char *url)
{
    struct node_l1_standing s;
    struct node_l1_at at;
    need(node_l1_connect(&cli, stderr, url, &at.rpc) == NODE_EXIT_OK &&
             l1_rpc_head(at.rpc, L1_LATEST, &at.head) == TD_OK &&
             node_l1_standing_read(&at, &genesis.contract, &s) == TD_OK,
         "no standing");
    printf("{\"closed\":%d,\"frozen\":%d,\"backed\":%d,\"complete\":%d,\"upgrades\":%u,\"call\":\"%"
           ".*s\"}\n",
           s.era_closed, s.fault_frozen, td_wei_is_zero(&s.backing_owed), s.upgrades_complete,
           s.upgrade_count, (int)strcspn(s.upgrades[0].calls, "\n"), s.upgrades[0].calls);
    l1_rpc_free(at.rpc);
}

int main(int argc, char **argv)
{
    int code = 0;
    need(argc >= 4, "usage: l1_batches add|calls|fetch|standing NET NUMBER ...");
    const uint64_t number = strtoull(argv[3], NULL, 10);
    open_home(argv[2], 3);
    node_home_archive_path(archive, &cli);
    need(node_home_genesis(&cli, stderr, &genesis) == NODE_EXIT_OK, "no genesis");
    if (strcmp(argv[1], "add") == 0 && argc == 6)
        add(argv[2], number, (uint32_t)strtoul(argv[4], NULL, 10), strtoull(argv[5], NULL, 10));
    else if (strcmp(argv[1], "fetch") == 0 && argc >= 5)
        code = fetch(number, argc - 4, argv + 4);
    else if (strcmp(argv[1], "standing") == 0 && argc == 5)
        print_standing(argv[4]);
    else
        print_calls(number);
    node_cli_free(&cli);
    return code;
}
