/* services/attest: the attester on runs of a chain that was executed here, quotes from a folder
 * that stands in for the kernel's, and the certificates of a quote that Intel's hardware made. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "chain/batch/runs.h"
#include "executor/statement.h"
#include "services/attest/attester.h"
#include "tests/chain/chain_bed.h"

#define BLOCKS 5u /* the third and the fifth end a batch */
#define DAY_NS (UINT64_C(24) * 3600 * 1000000000)
#define JANUARY_2025 1735689600
#define TWENTY_YEARS_S ((time_t)20 * 365 * 24 * 3600)

static struct bed bed;
static char folder[64], why[NODE_QUOTE_WHY_BYTES];
static struct td_log silent = {.level = TD_LOG_ERROR};
static struct td_clock_virtual now;
static struct node_attester *attester;
static uint8_t answer[NODE_ATTEST_ANSWER_BYTES];

static void make_folder(void)
{
    (void)snprintf(folder, sizeof folder, "/tmp/attest-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
}

static void remove_folder(void)
{
    char command[96];
    (void)snprintf(command, sizeof command, "rm -r %s", folder);
    cr_assert_eq(system(command), 0); /* NOLINT(cert-env33-c) */
}

static struct node_attester *new_attester(const struct exec_chain *chain)
{
    const struct td_clock clock = td_clock_of_virtual(&now);
    return node_attester_new(
        &(struct node_attester_config){.software = chain, .log = &silent, .clock = &clock});
}

static void begin(void)
{
    make_folder();
    genesis_version = 2;
    bed.archive = folder;
    bed_init(&bed, 4096);
    for (uint32_t i = 1; i <= BLOCKS; i++) {
        struct node_executed e;
        bed_transfer(&bed, 0, &(struct td_addr){{0x77}}, i);
        bed_block(&bed, i == 3 || i == BLOCKS);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK, "%s", node_chain_why(bed.chain));
        bed_commit(&bed, &e);
        node_executed_free(&e);
    }
    attester = new_attester(&bed.genesis->params);
}

static void end(void)
{
    node_attester_free(attester);
    bed_free(&bed);
    remove_folder();
}

static struct node_archive_batch batch_of(uint64_t number)
{
    struct node_archive_batch b;
    cr_assert_eq(node_archive_batch(folder, number, &b), TD_OK);
    return b;
}

/* The length of the answer; 0: refused. */
static size_t ask(struct td_bytes request)
{
    struct td_writer w;
    td_writer_init(&w, answer, sizeof answer);
    return node_attester_answer(attester, &w, request, why) ? w.len : 0;
}

/* With the last answer as token.  `damage`: a byte of the run to change, counted from its end. */
static size_t send_blocks(const struct node_archive_batch *b, uint64_t first, uint64_t last,
                          size_t damage)
{
    struct td_bytes run;
    cr_assert_eq(node_runs_next(&run, folder, &first, last), TD_OK);
    const size_t len = NODE_ATTEST_RUN_HEAD_BYTES + run.len - 4u;
    uint8_t *request = malloc(len), *at = request;
    *at++ = NODE_ATTEST_RUN;
    node_closed_encode(at, &b->closed);
    memcpy(at + NODE_CLOSED_BYTES_MAX, b->inbox_acc.b, TD_HASH_BYTES);
    memcpy(at + NODE_CLOSED_BYTES_MAX + TD_HASH_BYTES, answer, TD_HASH_BYTES);
    memcpy(request + NODE_ATTEST_RUN_HEAD_BYTES, run.ptr + 4, run.len - 4u);
    if (damage > 0)
        request[len - damage] ^= 1;
    const size_t answered = ask(td_bytes_of(request, len));
    free(request);
    free((void *)run.ptr);
    return answered;
}

static bool signs(const struct node_archive_batch *b, size_t answered)
{
    uint8_t message[10 + 2 * TD_HASH_BYTES] = "TandemTee1";
    struct td_hash chain, digest;
    struct td_secp_pub pub;
    struct td_addr signer;
    struct td_sig sig;
    if (answered != TD_ADDR_BYTES + sizeof sig)
        return false;
    exec_chain_digest(&chain, &bed.genesis->params);
    memcpy(message + 10, chain.b, TD_HASH_BYTES);
    memcpy(message + 10 + TD_HASH_BYTES, b->hash.b, TD_HASH_BYTES);
    td_keccak256(&digest, message, sizeof message);
    memcpy(sig.b, answer + TD_ADDR_BYTES, sizeof sig);
    struct td_secp *secp = td_secp_new();
    cr_expect_eq(td_secp_recover(secp, &signer, &pub, &digest, &sig), TD_OK);
    td_secp_free(secp);
    cr_expect_eq(ask(td_bytes_of_text("K")), TD_ADDR_BYTES);
    cr_expect_arr_eq(signer.b, answer, TD_ADDR_BYTES, "another key or digest");
    return true;
}

TestSuite(attester, .init = begin, .fini = end);

Test(attester, signs_whole_batches_in_any_order_and_in_several_runs)
{
    const struct node_archive_batch first = batch_of(0), second = batch_of(1);
    cr_expect(signs(&second, send_blocks(&second, 4, 5, 0)), "%s", why);
    cr_expect_eq(send_blocks(&first, 1, 1, 0), TD_HASH_BYTES);
    cr_expect_eq(send_blocks(&first, 2, 2, 0), TD_HASH_BYTES);
    cr_expect(signs(&first, send_blocks(&first, 3, 3, 0)), "%s", why);
}

Test(attester, no_block_can_be_left_out)
{
    const struct node_archive_batch b = batch_of(0);
    cr_expect_eq(send_blocks(&b, 2, 3, 0), 0);
    cr_expect_eq(send_blocks(&b, 1, 1, 0), TD_HASH_BYTES);
    cr_expect_eq(send_blocks(&b, 3, 3, 0), 0);
    cr_expect_not_null(strstr(why, "not executed here"), "%s", why);
    node_attester_free(attester);
    attester = new_attester(&bed.genesis->params);
    cr_expect_eq(send_blocks(&b, 2, 3, 0), 0, "another attester's token");
}

/* Whether it has another key after so long. */
static bool renews_after(uint64_t ns)
{
    uint8_t kept[TD_HASH_BYTES], before[TD_ADDR_BYTES];
    memcpy(kept, answer, sizeof kept);
    cr_assert_eq(ask(td_bytes_of_text("K")), TD_ADDR_BYTES);
    memcpy(before, answer, sizeof before);
    td_clock_virtual_add(&now, ns);
    node_attester_renew_key(attester);
    cr_assert_eq(ask(td_bytes_of_text("K")), TD_ADDR_BYTES);
    const bool renewed = memcmp(before, answer, sizeof before) != 0;
    memcpy(answer, kept, sizeof kept); /* the next run's token */
    return renewed;
}

Test(attester, a_new_key_every_15_days_signs_only_what_was_executed_under_it)
{
    const struct node_archive_batch b = batch_of(0);
    for (uint32_t key = 0; key < 2; key++) {
        cr_expect_eq(send_blocks(&b, 1, 1, 0), TD_HASH_BYTES);
        cr_expect_not(renews_after(15u * DAY_NS - 1u));
        cr_expect_eq(send_blocks(&b, 2, 2, 0), TD_HASH_BYTES);
        cr_expect(renews_after(1));
        cr_expect_eq(send_blocks(&b, 3, 3, 0), 0);
        cr_expect_not_null(strstr(why, "not executed here"), "%s", why);
        cr_expect(signs(&b, send_blocks(&b, 1, 3, 0)), "%s", why);
    }
}

Test(attester, signs_no_other_result_than_its_own)
{
    struct node_archive_batch b = batch_of(0);
    struct td_hash *const claims[] = {&b.closed.pre_state, &b.closed.post_state, &b.closed.messages,
                                      &b.closed.on, &b.inbox_acc};
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        claims[i]->b[0] ^= 1;
        cr_expect_not(signs(&b, send_blocks(&b, 1, 3, 0)), "claim %zu", i);
        claims[i]->b[0] ^= 1;
    }
    cr_expect_not(signs(&b, send_blocks(&b, 4, 5, 0)));
    cr_expect_not(signs(&b, send_blocks(&b, 1, 3, 1)));
    cr_expect(signs(&b, send_blocks(&b, 1, 3, 0)));
}

Test(attester, the_software_platform_serves_one_chain)
{
    const struct node_archive_batch b = batch_of(0);
    struct exec_chain other = bed.genesis->params;
    other.l1_chain_id++;
    node_attester_free(attester);
    attester = new_attester(&other);
    cr_expect_eq(send_blocks(&b, 1, 3, 0), 0);
    cr_expect_not_null(strstr(why, "development"), "%s", why);
}

Test(attester, refuses_requests_of_any_other_length)
{
    uint8_t request[NODE_ATTEST_RUN_HEAD_BYTES + 64u] = {[NODE_CLOSED_BYTES_MAX] = 2};
    for (const char *kind = "KQRx"; *kind != '\0'; kind++)
        for (size_t len = 0; len <= sizeof request; len++) {
            request[0] = (uint8_t)*kind;
            const bool whole = (*kind == 'K' && len == 1) || (*kind == 'Q' && len == 53);
            cr_expect_eq(ask(td_bytes_of(request, len)) != 0, whole, "%c, %zu bytes", *kind, len);
        }
}

/* ---- the kernel's interface */

static void put_file(const char *name, struct td_bytes content)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/tandem", folder);
    cr_assert_eq(td_folder_make(path, NULL), 0);
    (void)snprintf(path, sizeof path, "%s/tandem/%s", folder, name);
    cr_assert_eq(td_file_replace(path, 0600, &content, 1), 0);
}

Test(tsm, takes_only_a_tdx_quote_of_its_data, .init = make_folder, .fini = remove_folder)
{
    static struct node_quote made, got;
    uint8_t data[NODE_QUOTE_DATA_BYTES] = {1, [63] = 2};
    char path[128];
    size_t len;
    (void)snprintf(path, sizeof path, "%s/missing", folder);
    cr_expect_eq(node_quote_tsm(&got, path, data, why), TD_E_UNSUPPORTED);
    put_file("provider", td_bytes_of_text("sev_guest\n"));
    cr_expect_eq(node_quote_tsm(&got, folder, data, why), TD_E_UNSUPPORTED);
    put_file("provider", td_bytes_of_text("tdx_guest\n"));
    put_file("inblob", td_bytes_of_text(""));
    cr_expect_eq(node_quote_tsm(&got, folder, data, why), TD_E_IO);
    cr_assert(node_quote_software(&made, data));
    put_file("outblob", td_bytes_of(made.bytes, made.len - 1u));
    cr_expect_eq(node_quote_tsm(&got, folder, data, why), TD_E_MALFORMED);
    put_file("outblob", td_bytes_of(made.bytes, made.len));
    cr_assert_eq(node_quote_tsm(&got, folder, data, why), TD_OK, "%s", why);
    cr_expect(got.len == made.len && memcmp(got.bytes, made.bytes, got.len) == 0);
    data[5] = 7;
    cr_expect_eq(node_quote_tsm(&got, folder, data, why), TD_E_MALFORMED);
    (void)snprintf(path, sizeof path, "%s/tandem/inblob", folder);
    uint8_t *written = td_file_read(path, 100, &len);
    cr_expect(len == sizeof data && memcmp(written, data, len) == 0);
    free(written);
}

Test(quote, reads_each_report_type_of_version_5_whole_or_not_at_all)
{
    static const uint16_t SIZES[] = {584, 648, 885};
    static struct node_quote old;
    struct node_quote_fields expected, got;
    cr_assert(node_quote_software(&old, (uint8_t[NODE_QUOTE_DATA_BYTES]){7}));
    cr_assert(node_quote_read(&expected, td_bytes_of(old.bytes, old.len)));
    for (uint8_t i = 0; i < 3; i++) {
        uint8_t q[2000] = {
            [48] = (uint8_t)(2u + i), [50] = (uint8_t)SIZES[i], [51] = (uint8_t)(SIZES[i] >> 8)};
        const size_t len = old.len + 6u + SIZES[i] - SIZES[0];
        memcpy(q, old.bytes, 48);
        memcpy(q + 54, old.bytes + 48, SIZES[0]);
        memcpy(q + 54 + SIZES[i], old.bytes + 632, old.len - 632u);
        q[0] = 5;
        cr_assert(node_quote_read(&got, td_bytes_of(q, len)));
        cr_expect(got.checked_len == len && got.data[0] == 7 &&
                  td_hash_eq(&got.measurement, &expected.measurement));
        for (size_t cut = 0; cut < len; cut++)
            cr_assert_not(node_quote_read(&got, td_bytes_of(q, cut)));
        for (size_t at = 48; at < 54; at++) {
            q[at] ^= 1;
            cr_expect_not(node_quote_read(&got, td_bytes_of(q, len)), "type %d, byte %zu", 2 + i,
                          at);
            q[at] ^= 1;
        }
    }
}

/* ---- certificates */

Test(certificates, the_software_platform_has_none)
{
    static struct node_quote quote;
    struct node_quote_platform found;
    struct node_p256_key key;
    cr_assert(node_quote_software(&quote, (uint8_t[NODE_QUOTE_DATA_BYTES]){0}));
    cr_assert(node_quote_software_key(&key));
    const struct td_bytes bytes = td_bytes_of(quote.bytes, quote.len);
    cr_expect(node_quote_is_from(bytes, &key));
    cr_expect_eq(node_quote_platform(&found, bytes, JANUARY_2025, why), TD_E_MALFORMED);
}

static uint8_t *read_vector(const char *name, size_t *len)
{
    char path[4096];
    const char *vectors = getenv("TD_VECTORS");
    (void)snprintf(path, sizeof path, "%s/tdx/%s", vectors != NULL ? vectors : "", name);
    return vectors != NULL ? td_file_read(path, NODE_QUOTE_BYTES_MAX, len) : NULL;
}

Test(certificates, a_recorded_quote_leads_to_intels_root)
{
    static const char BEGIN[] = "-----BEGIN CERTIFICATE-----";
    struct node_quote_platform key;
    struct node_p256_key software;
    size_t len = 0, root_len = 0;
    uint8_t *quote = read_vector("tdx_prod_quote_SPR_E4.dat", &len);
    if (quote == NULL)
        cr_skip_test("no tdx/tdx_prod_quote_SPR_E4.dat in the folder of -Dvectors");
    const struct td_bytes all = td_bytes_of(quote, len);
    cr_expect_eq(node_quote_platform(&key, all, JANUARY_2025, why), TD_OK, "%s", why);
    cr_expect(node_quote_is_from(all, &key.key));
    /* Security versions, MRTD, the attestation key and the authentication data. */
    for (const size_t *at = (const size_t[]){48, 184, 700, 1220, 0}; *at != 0; at++) {
        quote[*at] ^= 1;
        cr_expect_not(node_quote_is_from(all, &key.key), "byte %zu", *at);
        quote[*at] ^= 1;
    }
    struct td_hash id; /* the PPID as `openssl asn1parse` shows it */
    td_keccak256(&id, "\x08\x9d\xdf\xdb\x9c\x03\x59\xc8\x2a\x3b\xc7\x71\x92\x39\x57\x4e", 16);
    cr_expect(td_hash_eq(&key.id, &id));
    cr_expect(node_quote_software_key(&software) && !node_quote_is_from(all, &software));
    cr_expect_eq(node_quote_platform(&key, all, JANUARY_2025 + TWENTY_YEARS_S, why),
                 TD_E_SIGNATURE);

    char *leaf = strstr((char *)quote + 1258, BEGIN), *middle = strstr(leaf + 1, BEGIN);
    char *root = strstr(middle + 1, BEGIN);
    const struct td_bytes rootless = td_bytes_of(leaf, (size_t)(root - leaf));
    cr_expect_eq(node_quote_platform(&key, rootless, JANUARY_2025, why), TD_E_SIGNATURE);
    cr_expect_eq(node_quote_platform(&key, td_bytes_of_text(middle), JANUARY_2025, why),
                 TD_E_SIGNATURE);
    cr_expect_not_null(strstr(why, "not a platform's"), "%s", why);

    uint8_t *published = read_vector("intel_root.pem", &root_len);
    cr_assert_not_null(published);
    cr_expect_eq(strncmp(root, (char *)published, root_len - 2u), 0, "another root");
    char *letter = middle - 50; /* of the platform's signature */
    *letter = *letter == 'A' ? 'B' : 'A';
    cr_expect_eq(node_quote_platform(&key, all, JANUARY_2025, why), TD_E_SIGNATURE);
    free(published);
    free(quote);
}
