/* The TEE factor in governance: `tandem gov tee`, and the arguments of its admissions. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "cli/governance/governance_internal.h"
#include "l1/calls/tee.h"
#include "services/attest/quote.h"

static bool l1_failed(struct l1_session *s)
{
    return session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
}

bool gov_tee_factor(struct l1_session *s, struct td_addr *factor, bool *required)
{
    struct td_addr council;
    struct node_l1_at at;
    *factor = (struct td_addr){{0}};
    if (!session_need_contract(s) || !gov_call(s, &s->chain, abi_chain_council(&council)) ||
        !gov_head(s, &at))
        return false;
    if (node_l1_tee_required(&at, &council, &s->chain, factor, required) != TD_OK)
        return l1_failed(s);
    return !td_addr_is_zero(factor) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED, "this deployment has no TEE factor");
}

bool gov_tee(struct l1_session *s)
{
    struct node_l1_admission a = {.number = 0};
    struct node_p256_key software;
    struct node_l1_at at;
    struct td_addr factor;
    enum td_error err;
    bool required;
    if (!gov_tee_factor(s, &factor, &required) || !gov_head(s, &at))
        return false;
    json_t *list = json_array();
    session_put_address(s->result, "teeFactor", &factor);
    (void)json_object_set_new(s->result, "on", json_boolean(required));
    (void)json_object_set_new(s->result, "admissions", list);
    session_say(s, "the TEE factor is %s for this chain", required ? "on" : "off");
    while ((err = node_l1_tee_next(&at, &factor, &a)) == TD_OK && a.number != 0) {
        const bool platform = a.kind == NODE_L1_PLATFORM;
        const char *kind = platform ? "platform" : "measurement";
        char text[2u * sizeof a.xy + sizeof "0x"] = "software";
        if (!node_quote_software_key(&software) || memcmp(software.xy, a.xy, sizeof a.xy) != 0)
            TD_ASSERT(td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, a.xy,
                                    platform ? sizeof a.xy : TD_HASH_BYTES) == TD_OK);
        session_say(s, "%4" PRIu64 "  %-11s  %s", a.number, kind, text);
        (void)json_array_append_new(list, json_pack("{s:I,s:s,s:s}", "number", (json_int_t)a.number,
                                                    "kind", kind, "value", text));
    }
    return err == TD_OK || l1_failed(s);
}

/* ---- admissions */

/* All chains of a deployment share the factor, so the timelock tells, and no chain's genesis. */
static bool need_development(struct l1_session *s)
{
    struct node_l1_delays delays;
    struct td_addr timelock;
    uint64_t delay_s;
    node_l1_delays(&delays, false);
    return gov_call(s, &s->chain, abi_chain_governor(&timelock)) &&
           gov_call(s, &timelock, abi_timelock_floor_u64(&delay_s)) &&
           (delay_s < delays.upgrade ||
            session_fail(s, NODE_EXIT_USAGE,
                         "the software platform is for development chains only: its key is "
                         "published"));
}

/* Of the command's argument: "software", or a file whose certificates lead to Intel's root. */
static bool read_quote(struct l1_session *s, struct node_quote_fields *fields,
                       struct node_quote_platform *platform)
{
    static const uint8_t NO_DATA[NODE_QUOTE_DATA_BYTES];
    const char *path = s->cli->words[1];
    char why[NODE_QUOTE_WHY_BYTES] = NODE_QUOTE_UNKNOWN;
    struct node_quote quote;
    size_t len;
    *platform = (struct node_quote_platform){.id = {{0}}};
    if (strcmp(path, "software") == 0)
        return need_development(s) &&
               ((node_quote_software(&quote, NO_DATA) && node_quote_software_key(&platform->key) &&
                 node_quote_read(fields, td_bytes_of(quote.bytes, quote.len))) ||
                session_fail(s, NODE_EXIT_INTERNAL, "out of memory"));
    uint8_t *bytes = td_file_read(path, NODE_QUOTE_BYTES_MAX, &len);
    if (bytes == NULL)
        return session_fail(s, NODE_EXIT_NO_INPUT, "%.200s: %s", path, strerror(errno));
    const struct td_bytes file = td_bytes_of(bytes, len);
    const bool certified = node_quote_read(fields, file) &&
                           node_quote_platform(platform, file, time(NULL), why) == TD_OK;
    const bool good = certified && node_quote_is_from(file, &platform->key);
    free(bytes);
    return good ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "%.200s: %s\nMake a quote on the machine: tandem attest --quote FILE", path,
                        certified ? "it was altered, or the certified platform did not make it"
                                  : why);
}

bool gov_put_tee_platform(struct l1_session *s, struct td_writer *w)
{
    struct node_quote_platform platform;
    struct node_quote_fields fields = {0};
    struct abi_bytes16 tcb_svn;
    struct td_hash key[2];
    uint64_t previous = 0;
    struct node_l1_at at;
    struct td_addr factor;
    bool required;
    if (!read_quote(s, &fields, &platform) || !gov_tee_factor(s, &factor, &required) ||
        !gov_head(s, &at))
        return false;
    memcpy(tcb_svn.b, fields.tcb_svn, sizeof tcb_svn.b);
    memcpy(key, platform.key.xy, sizeof key);
    const enum td_error err =
        node_l1_view(&at, &factor, abi_tee_last_admission_v2(platform.id, &previous));
    if (err == TD_OK) {
        abi_tee_admit_platform_key(w, platform.id, previous, key[0], key[1], tcb_svn,
                                   fields.qe_svn);
        return true;
    }
    if (err != TD_E_NOTFOUND)
        return l1_failed(s);
    if (fields.version != 4)
        node_cli_warn(s->cli, s->err,
                      "this deployment's TEE factor registers no key from a quote of version %u\n"
                      "Its attester needs a host that gives version 4",
                      fields.version);
    node_cli_warn(s->cli, s->err,
                  "with this deployment's TEE factor, a platform's earlier key stays admitted\n"
                  "If it has one, find its number with `tandem gov tee`, and end it: tandem gov "
                  "schedule tee-revoke NUMBER");
    abi_tee_admit_platform(w, key[0], key[1], tcb_svn, fields.qe_svn);
    return true;
}

bool gov_put_tee_measurement(struct l1_session *s, struct td_writer *w)
{
    const char *word = s->cli->words[1];
    struct node_quote_fields fields = {.has_service_tds = false};
    struct node_quote_platform platform;
    if (td_hex_decode_fixed(fields.measurement.b, TD_HASH_BYTES, TD_HEX_PREFIXED, word,
                            strlen(word)) != TD_OK &&
        !read_quote(s, &fields, &platform))
        return false;
    if (fields.has_service_tds)
        node_cli_warn(s->cli, s->err,
                      "the host has bound service TDs to this virtual machine, and the measurement "
                      "includes their hash\n"
                      "Whoever rebuilds the image needs that hash to get the same measurement");
    abi_tee_admit_measurement(w, fields.measurement);
    return true;
}
