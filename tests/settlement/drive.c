/* The client of L1 on a leash: a line in, a line out, for tests with real and with false nodes.
 *
 *     l1_drive URL[,URL] QUORUM FILE [RESUBMIT_MS [MAX_GWEI]]     key: anvil's second account
 *
 *     add KEY AFTER|- TO DATA GAS [blob|reserve [MAX]]   step     get KEY     state     endpoints
 *     need KEY yes|later|no                        head latest|finalized
 *     watch CONTRACT NEXT [HASH]                   read       events of one page, and the position
 *     spoil       the next page is not taken      resubmit     why KEY, of a revert in a block
 *     slot MS     the price of a slot, once its measurement has aged by so much more
 *
 * L1_DIE_AT=N in the environment: SIGKILL to itself before the N-th action.
 * L1_MAY_CANCEL: as may_cancel of struct l1_outbox_config.  L1_LOCKS, L1_DAEMON and
 * L1_CAPS_ESTIMATES: as those members of struct l1_sender_config. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "settlement/client/inputs.h"
#include "settlement/client/sender_internal.h"
#include "settlement/client/sidecar.h"

#define NEEDS_MAX 16u
#define LINE_BYTES (1u << 20)

static struct {
    char key[STORE_OUTBOX_KEY_BYTES];
    enum l1_need answer;
} needs[NEEDS_MAX];
static long die_at, actions;

static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    (void)ctx;
    (void)at;
    for (size_t i = 0; i < NEEDS_MAX; i++)
        if (strcmp(needs[i].key, key) == 0)
            return needs[i].answer;
    return L1_NEED_YES;
}

static void trace(void *ctx, const struct l1_outbox_action *a, const char *key)
{
    static const char *const KINDS[] = {"ask",  "keep",   "estimate", "send",
                                        "find", "finish", "free"};
    (void)ctx;
    fprintf(stderr, "%s %s nonce %" PRIu64 " variant %" PRIu32 " cap %" PRIu64 "\n", KINDS[a->kind],
            key, a->nonce, a->variant, a->fees.cap);
    if (++actions == die_at)
        kill(getpid(), SIGKILL);
}

static enum l1_need parse_need(const char *word)
{
    return strcmp(word, "yes") == 0  ? L1_NEED_YES
           : strcmp(word, "no") == 0 ? L1_NEED_NO
                                     : L1_NEED_LATER;
}

static void set_need(const char *key, const char *word)
{
    size_t i = 0;
    while (i + 1 < NEEDS_MAX && needs[i].key[0] != '\0' && strcmp(needs[i].key, key) != 0)
        i++;
    snprintf(needs[i].key, sizeof needs[i].key, "%s", key);
    needs[i].answer = parse_need(word);
    puts("ok");
}

static void add_blob(struct l1_call *call)
{
    static uint8_t room[L1_EMPTY_SIDECAR_BYTES];
    struct td_writer w;
    td_writer_init(&w, room, sizeof room);
    call->blob_count = 1;
    call->blobs = l1_sidecar_put_empty(&w);
    call->sidecar = td_bytes_of(room, w.len);
}

static void add(struct l1_sender *s, char *rest)
{
    static uint8_t data[LINE_BYTES / 2];
    char *key = strtok(rest, " "), *after = strtok(NULL, " "), *to = strtok(NULL, " "),
         *hex = strtok(NULL, " "), *gas = strtok(NULL, " ");
    size_t len;
    struct l1_call call = {.gas_limit = strtoull(gas, NULL, 10),
                           .create = strcmp(to, "create") == 0};
    if ((!call.create && td_addr_parse(&call.to, to, strlen(to)) != TD_OK) ||
        td_hex_decode(data, sizeof data, &len, TD_HEX_PREFIXED, hex, strlen(hex)) != TD_OK)
        abort();
    call.data = td_bytes_of(data, len);
    const char *more = strtok(NULL, " ");
    call.needs_reserve = more != NULL && strcmp(more, "reserve") == 0;
    if (more != NULL && !call.needs_reserve)
        add_blob(&call);
    const char *most = strtok(NULL, " ");
    call.gas_max = most != NULL ? strtoull(most, NULL, 10) : 0;
    enum td_error err = l1_sender_add(s, key, strcmp(after, "-") == 0 ? NULL : after, &call);
    printf("%d %s\n", (int)err, err == TD_OK ? "" : l1_sender_why(s));
}

static void get(struct l1_sender *s, const char *key)
{
    static const char *const STAGES[] = {"waiting", "refused", "sent", "mined", "finished"};
    static const char *const OUTCOMES[] = {"open",    "done",      "reverted", "not_needed",
                                           "blocked", "cancelled", "unknown"};
    struct l1_progress p;
    char tx[TD_HASH_TEXT_BYTES];
    if (l1_sender_get(s, key, &p) != TD_OK) {
        puts("unknown");
        return;
    }
    td_hash_print(tx, &p.tx);
    printf("%s %s %d %s %" PRIu64 " %" PRIu64 "\n", STAGES[p.stage], OUTCOMES[p.outcome], p.success,
           tx, p.block, p.gas);
}

static void state(const struct l1_sender *s)
{
    struct l1_sender_state v;
    l1_sender_state(s, &v);
    printf("{\"open\":%" PRIu32 ",\"refused\":%" PRIu32 ",\"nonces\":%" PRIu32
           ",\"too_dear\":%d,\"poor\":%d,\"raised\":%" PRIu64 ",\"reopened\":%" PRIu64
           ",\"stolen\":%" PRIu64 ",\"head\":%" PRIu64 ",\"final\":%" PRIu64 "}\n",
           v.open, v.refused, v.nonces, v.too_dear, v.poor, v.counts.raised, v.counts.reopened,
           v.counts.stolen, v.head.number, v.final.number);
}

static void endpoints(struct l1_rpc *rpc)
{
    struct l1_endpoint list[L1_ENDPOINTS_MAX];
    uint32_t count = l1_rpc_endpoints(rpc, list);
    printf("[");
    for (uint32_t i = 0; i < count; i++) {
        printf("%s{\"name\":\"%s\",\"resting\":%d,\"asked\":%" PRIu64, i == 0 ? "" : ",",
               list[i].name, list[i].resting, list[i].asked);
        for (int t = 0; t < L1_TROUBLES; t++)
            printf(",\"%s\":%" PRIu64, l1_trouble_text((enum l1_trouble)t), list[i].troubles[t]);
        printf("}");
    }
    puts("]");
}

static void head(struct l1_rpc *rpc, const char *tag)
{
    struct l1_head h;
    char hash[TD_HASH_TEXT_BYTES];
    enum td_error err = l1_rpc_head(rpc, strcmp(tag, "latest") == 0 ? L1_LATEST : L1_FINALIZED, &h);
    if (err != TD_OK) {
        printf("error %d %s\n", (int)err, l1_rpc_why(rpc));
        return;
    }
    td_hash_print(hash, &h.hash);
    printf("%" PRIu64 " %s\n", h.number, hash);
}

/* ---- events */

static struct l1_inputs inputs;
static bool spoilt;

static bool take(void *ctx, struct l1_logs *events, const struct l1_position *after)
{
    struct l1_log log;
    char hash[TD_HASH_TEXT_BYTES];
    (void)ctx;
    if (spoilt) {
        spoilt = false;
        return false;
    }
    while (l1_logs_next(events, &log))
        printf("%" PRIu64 ":%u ", log.block, (unsigned)log.topics[0].b[31]);
    td_hash_print(hash, &after->last);
    printf("next %" PRIu64 " %s ", after->next, hash);
    return true;
}

static void watch(struct l1_rpc *rpc, char *rest)
{
    struct l1_inputs_config config = {.rpc = rpc, .final = L1_FINALIZED, .take = take};
    char *contract = strtok(rest, " "), *next = strtok(NULL, " "), *hash = strtok(NULL, " ");
    if (td_addr_parse(&config.contract, contract, strlen(contract)) != TD_OK ||
        (hash != NULL && td_hex_decode_fixed(config.position.last.b, TD_HASH_BYTES, TD_HEX_PREFIXED,
                                             hash, strlen(hash)) != TD_OK))
        abort();
    config.position.next = strtoull(next, NULL, 10);
    l1_inputs_init(&inputs, &config);
    puts("ok");
}

static void read_events(struct l1_rpc *rpc)
{
    bool more = false;
    enum td_error err = l1_inputs_look(&inputs);
    if (err == TD_OK)
        err = l1_inputs_read(&inputs, &more);
    printf("%s %d %s\n", more ? "more" : "end", (int)err, err == TD_OK ? "" : l1_rpc_why(rpc));
}

static void obey(struct l1_rpc *rpc, struct l1_sender *s, char *line)
{
    char *rest = strchr(line, ' ');
    if (rest != NULL)
        *rest++ = '\0';
    if (strcmp(line, "add") == 0) {
        add(s, rest);
    } else if (strcmp(line, "step") == 0) {
        enum td_error err = l1_sender_step(s);
        printf("%d %s\n", (int)err, l1_sender_why(s));
    } else if (strcmp(line, "resubmit") == 0) {
        printf("%d\n", (int)l1_sender_resubmit(s));
    } else if (strcmp(line, "get") == 0) {
        get(s, rest);
    } else if (strcmp(line, "why") == 0) {
        const struct l1_failure *failure = l1_sender_failure(s, rest);
        puts(failure != NULL ? failure->text : "unknown");
    } else if (strcmp(line, "slot") == 0) {
        uint64_t gas;
        s->slot_ms -= strtoull(rest, NULL, 10);
        printf("%" PRIu64 "\n", l1_sender_slot_gas(s, &gas) == TD_OK ? gas : UINT64_MAX);
    } else if (strcmp(line, "state") == 0) {
        state(s);
    } else if (strcmp(line, "endpoints") == 0) {
        endpoints(rpc);
    } else if (strcmp(line, "head") == 0) {
        head(rpc, rest);
    } else if (strcmp(line, "watch") == 0) {
        watch(rpc, rest);
    } else if (strcmp(line, "read") == 0) {
        read_events(rpc);
    } else if (strcmp(line, "spoil") == 0) {
        spoilt = true;
        puts("ok");
    } else if (strcmp(line, "need") == 0) {
        char *key = strtok(rest, " ");
        set_need(key, strtok(NULL, " "));
    }
    fflush(stdout);
}

static struct l1_rpc *connect_all(char *urls, const char *quorum)
{
    const char *list[L1_ENDPOINTS_MAX];
    struct l1_rpc_config config = {
        .urls = list, .quorum = (uint32_t)atoi(quorum), .timeout_ms = 2000};
    struct l1_rpc *rpc;
    char why[160];
    for (char *url = strtok(urls, ","); url != NULL; url = strtok(NULL, ","))
        list[config.count++] = url;
    if (l1_rpc_new(&rpc, &config, why) == TD_OK)
        return rpc;
    printf("%s\n", why);
    exit(1);
}

int main(int argc, char **argv)
{
    static char line[LINE_BYTES];
    if (argc < 4)
        return 64;
    const char *at = getenv("L1_DIE_AT");
    die_at = at == NULL ? 0 : atol(at);
    struct l1_rpc *rpc = connect_all(argv[1], argv[2]);
    struct l1_sender_config config = {
        .rpc = rpc,
        .path = argv[3],
        .locks = getenv("L1_LOCKS"),
        .chain_id = 31337,
        .final = L1_FINALIZED,
        .min_tip = 100000000,
        .daemon = getenv("L1_DAEMON") != NULL,
        .caps_estimates = getenv("L1_CAPS_ESTIMATES") != NULL,
        .outbox = {.max_fee = (argc > 5 ? strtoull(argv[5], NULL, 10) : 200) * 1000000000u,
                   .resubmit_ms = argc > 4 ? strtoull(argv[4], NULL, 10) : 1000,
                   .may_cancel = getenv("L1_MAY_CANCEL") != NULL},
        .need = need,
        .trace = trace};
    struct l1_sender *s;
    struct store_error error;
    if (td_hex_decode_fixed(config.secret.secret, 32, TD_HEX_BARE,
                            "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d",
                            64) != TD_OK)
        return 70;
    if (l1_sender_open(&s, &config, &error) != TD_OK) {
        printf("%s\n", error.text);
        return 1;
    }
    puts("ready");
    fflush(stdout);
    while (fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        obey(rpc, s, line);
    }
    l1_sender_close(s);
    l1_rpc_free(rpc);
    return 0;
}
