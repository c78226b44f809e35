#include "settlement/client/cause.h"

#include <ctype.h>
#include <stddef.h>
#include <string.h>

#define TEXT_BYTES 512u

static const struct {
    const char *text, *hint;
} CAUSES[L1_CAUSES] = {
    [L1_CAUSE_NONE] = {"none", ""},
    [L1_CAUSE_UNREACHABLE] = {"unreachable", "check the addresses in l1.endpoints and the network"},
    [L1_CAUSE_BUSY] = {"busy", "if this lasts, check the provider's status and your quota"},
    [L1_CAUSE_TOO_LARGE] = {"too_large", "use an endpoint with higher limits for eth_getLogs"},
    [L1_CAUSE_PRUNED] = {"pruned", "use an endpoint that keeps more state and history"},
    [L1_CAUSE_BEHIND] = {"behind", "check that the endpoint and its consensus client are synced"},
    [L1_CAUSE_UNSUPPORTED] = {"unsupported", "enable the endpoint's eth namespace, or replace it"},
    [L1_CAUSE_INVALID] = {"invalid", "upgrade the endpoint's software, or replace it"},
    [L1_CAUSE_DENIED] = {"denied", "check the API key in l1.endpoints and the provider's plan"},
    [L1_CAUSE_DISAGREE] = {"disagree", "`tandem doctor` shows each endpoint's chain and head"},
    [L1_CAUSE_OTHER] = {"other", "`tandem doctor` tests each endpoint"},
};

const char *l1_cause_text(enum l1_cause cause)
{
    return CAUSES[cause < L1_CAUSES ? cause : L1_CAUSE_OTHER].text;
}

const char *l1_cause_hint(enum l1_cause cause)
{
    return CAUSES[cause < L1_CAUSES ? cause : L1_CAUSE_OTHER].hint;
}

const char *l1_failure_hint(enum l1_cause cause, const char *why)
{
    static const struct {
        const char *words, *hint;
    } KNOWN[] = {
        {"invalid host specified",
         "add this host name to geth's --http.vhosts, or use its IP address"},
        {"401: missing token",
         "this is the port of the Engine API: name the endpoint's JSON-RPC port"},
        {"indexing is in progress", "wait until the endpoint has indexed its transactions"},
        {"eth_chainId: HTTP status 404",
         "no JSON-RPC is served there: check the URL's port and path"},
    };
    for (size_t i = 0; i < sizeof KNOWN / sizeof KNOWN[0]; i++)
        if (strstr(why, KNOWN[i].words) != NULL)
            return KNOWN[i].hint;
    return l1_cause_hint(cause);
}

/* Lower case; the phrases of a list are separated by '|'. */
static const char BEHIND[] =
    "beyond head|"
    "beyond current head|beyond the latest|beyond latest|header not found|header for hash not|"
    "block not found|unknown block|could not be found|not found with number|indexing|"
    "fully indexed|not indexed|not synced|not yet|still in progress|syncing|future block|"
    "in the future|unfinalized|pre-merge network|not currently canonical";
static const char PRUNED[] =
    "prun|missing trie node|historical state| history|history of|no state|state unavailable|"
    "state is not available|state not available|archive|receipts not|receipt not available";
static const char RATE[] =
    "rate limit|rate-limit|ratelimit|rate exceeded|request rate|too many requests|request limit|"
    "requests limited|request count|per second|compute units|capacity limit|quota|credits|"
    "throughput|too much load|overloaded|server is busy|too many connections|too many concurrent";
/* Only eth_getLogs has a size to choose, so that common words are enough. */
static const char SIZE[] =
    "range|blocks|results|many logs|many events|too large|too big|too wide|size|timeout|timed out";
static const char DENIED[] = "unauthorized|forbidden|api key|apikey|project id|access token";
static const char UNSUPPORTED[] =
    "method not|does not exist/is not available|unsupported method|not whitelisted|"
    "not supported|is disabled|not enabled|not implemented";

static bool mentions(const char *text, const char *phrases)
{
    for (const char *phrase = phrases; *phrase != '\0';) {
        const size_t len = strcspn(phrase, "|");
        for (const char *at = text; *at != '\0'; at++)
            if (strncmp(at, phrase, len) == 0)
                return true;
        phrase += len + (phrase[len] == '|' ? 1u : 0u);
    }
    return false;
}

static enum l1_cause by_number(const struct l1_refusal *r)
{
    if (r->status == 429 || r->code == 429)
        return L1_CAUSE_BUSY;
    if (r->status == 413)
        return L1_CAUSE_TOO_LARGE;
    if (r->status >= 401 && r->status <= 403)
        return L1_CAUSE_DENIED;
    /* A gateway also says this when its backend gives up on a wide range. */
    if (r->status >= 502 && r->status <= 504)
        return r->of_logs ? L1_CAUSE_OTHER : L1_CAUSE_BUSY;
    if (r->code == 4444) /* EIP-4444 */
        return L1_CAUSE_PRUNED;
    if (r->code == -39001) /* Engine API: unknown block */
        return L1_CAUSE_BEHIND;
    if (r->code == -32601 || r->code == -32604)
        return L1_CAUSE_UNSUPPORTED;
    return r->code == -32602 ? L1_CAUSE_INVALID : L1_CAUSE_OTHER;
}

enum l1_cause l1_cause_of(const struct l1_refusal *refusal)
{
    char text[TEXT_BYTES] = "";
    for (size_t i = 0; i + 1u < sizeof text && refusal->text[i] != '\0'; i++)
        text[i] = (char)tolower((unsigned char)refusal->text[i]);
    if (refusal->code == 3 || mentions(text, "revert")) /* the rest is a contract's own text */
        return L1_CAUSE_OTHER;
    if (mentions(text, BEHIND))
        return L1_CAUSE_BEHIND;
    if (mentions(text, PRUNED))
        return L1_CAUSE_PRUNED;
    if (refusal->of_logs && mentions(text, SIZE))
        return L1_CAUSE_TOO_LARGE;
    if (mentions(text, RATE))
        return L1_CAUSE_BUSY;
    if (mentions(text, DENIED))
        return L1_CAUSE_DENIED;
    const enum l1_cause cause = by_number(refusal);
    return cause == L1_CAUSE_OTHER && mentions(text, UNSUPPORTED) ? L1_CAUSE_UNSUPPORTED : cause;
}
