#define _GNU_SOURCE /* on_exit, pthread_clockjoin_np */
#include "common/keys/token.h"

#include <p11-kit/p11-kit.h>
#include <p11-kit/uri.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "base/host/text.h"
#include "common/keys/keystore.h"

#define SCHEME "pkcs11:"
#define SLOTS_MAX 256u
/* At its start or first login, a module may connect to its device and read all objects. */
#define START_DEADLINE_S 30
#define ERROR_BYTES 256u
#define POINT_BYTES 65u /* 0x04, x and y */
#define ID_BYTES_MAX 256u

struct node_token {
    struct td_secp_token base; /* first */
    struct node_token *next;
    char *text; /* of the URI */
    P11KitUri *uri;
    struct td_secp *secp;
    pthread_mutex_t lock; /* is held during a use */
    bool is_running;      /* `worker` is not joined; after a use, it hangs */
    pthread_t worker;
    char error[ERROR_BYTES];

    /* The rest is the worker's while it runs. */
    enum td_error (*work)(struct node_token *t);
    enum td_error result;
    char reason[ERROR_BYTES];
    CK_FUNCTION_LIST **modules; /* ends with NULL */
    CK_FUNCTION_LIST *named[2]; /* that list, with module-path */
    CK_FUNCTION_LIST *module;   /* of the session; NULL: there is none */
    CK_SESSION_HANDLE session;
    CK_OBJECT_HANDLE key;
    uint8_t id[ID_BYTES_MAX]; /* CKA_ID of the key that the URI names */
    CK_ULONG id_len;
    CK_FLAGS flags;
    char serial[NODE_TOKEN_SERIAL_BYTES];
    bool has_pub, is_pin_refused;
    CK_BBOOL always_authenticates; /* the key wants the PIN for each signature */
    atomic_bool is_pin_in_doubt;   /* also read while the worker hangs */
    char *mark;                    /* owned; see node_token_mark_refusals */
    uint8_t pin[NODE_PASSWORD_BYTES_MAX];
    size_t pin_len;
    struct td_hash digest;
    uint8_t signature[TD_SIG_BYTES];
};

/* Commands look at a key several times, and a token has only so many sessions. */
static struct node_token *tokens;
static pthread_mutex_t tokens_lock = PTHREAD_MUTEX_INITIALIZER;

bool node_token_is_uri(const char *name)
{
    return strncmp(name, SCHEME, strlen(SCHEME)) == 0;
}

__attribute__((format(printf, 3, 4))) static enum td_error
fail(struct node_token *t, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(t->reason, sizeof t->reason, format, args);
    va_end(args);
    return err;
}

static enum td_error fail_call(struct node_token *t, const char *function, CK_RV rv)
{
    return fail(t, TD_E_BUSY, "the token fails in %s: %s", function, p11_kit_strerror(rv));
}

/* ---- the worker */

static enum td_error load_modules(struct node_token *t)
{
    const char *path = p11_kit_uri_get_module_path(t->uri);
    if (t->modules != NULL)
        return TD_OK;
    if (path == NULL) {
        t->modules = p11_kit_modules_load_and_initialize(0);
        return t->modules != NULL ? TD_OK
                                  : fail(t, TD_E_MALFORMED,
                                         "p11-kit's modules do not load; add ?module-path=FILE");
    }
    if (t->named[0] == NULL && (t->named[0] = p11_kit_module_load(path, 0)) == NULL)
        return fail(t, TD_E_MALFORMED, "%s", p11_kit_message() != NULL ? p11_kit_message() : path);
    const CK_RV rv = p11_kit_module_initialize(t->named[0]);
    if (rv != CKR_OK)
        return fail_call(t, "C_Initialize", rv);
    t->modules = t->named;
    return TD_OK;
}

static void close_session(struct node_token *t)
{
    if (t->module != NULL)
        (void)t->module->C_CloseSession(t->session);
    t->module = NULL;
}

/* What a module does not tell stays empty, and fits only a URI that does not ask for it. */
static bool is_named_module(struct node_token *t, CK_FUNCTION_LIST *module)
{
    CK_INFO info = {0};
    const char *wanted = p11_kit_uri_get_module_name(t->uri);
    char *name = p11_kit_module_get_name(module);
    const bool has_name = wanted == NULL || (name != NULL && strcmp(name, wanted) == 0);
    free(name);
    (void)module->C_GetInfo(&info);
    return has_name && p11_kit_uri_match_module_info(t->uri, &info) == 1;
}

static bool is_named_slot(struct node_token *t, CK_FUNCTION_LIST *module, CK_SLOT_ID slot)
{
    CK_SLOT_INFO info = {0};
    const CK_SLOT_ID wanted = p11_kit_uri_get_slot_id(t->uri);
    (void)module->C_GetSlotInfo(slot, &info);
    return (wanted == (CK_SLOT_ID)-1 || wanted == slot) &&
           p11_kit_uri_match_slot_info(t->uri, &info) == 1;
}

static enum td_error open_session(struct node_token *t)
{
    CK_FUNCTION_LIST *module = NULL;
    CK_SLOT_ID slot = 0, slots[SLOTS_MAX];
    uint32_t matches = 0;
    close_session(t);
    const enum td_error err = load_modules(t);
    if (err != TD_OK)
        return err;
    for (CK_FUNCTION_LIST **m = t->modules; *m != NULL; m++) {
        CK_ULONG count = SLOTS_MAX, counted;
        CK_TOKEN_INFO info;
        /* By the standard, a module looks for new devices only when it is asked for their count. */
        if (!is_named_module(t, *m) || (*m)->C_GetSlotList(CK_TRUE, NULL, &counted) != CKR_OK ||
            (*m)->C_GetSlotList(CK_TRUE, slots, &count) != CKR_OK)
            continue;
        for (CK_ULONG i = 0; i < count; i++) {
            if (!is_named_slot(t, *m, slots[i]) ||
                (*m)->C_GetTokenInfo(slots[i], &info) != CKR_OK ||
                (info.flags & CKF_TOKEN_INITIALIZED) == 0 ||
                p11_kit_uri_match_token_info(t->uri, &info) != 1)
                continue;
            module = *m;
            slot = slots[i];
            t->flags = info.flags;
            memcpy(t->serial, info.serialNumber, NODE_TOKEN_SERIAL_BYTES - 1u);
            matches++;
        }
    }
    if (matches == 0)
        return fail(t, TD_E_BUSY, "no such token is present; connect it, or correct the URI");
    if (matches > 1) /* the PIN would be tried on a stranger */
        return fail(t, TD_E_MALFORMED, "%u tokens match; add token=LABEL or serial=NUMBER",
                    matches);
    CK_RV rv = module->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &t->session);
    if (rv != CKR_OK) /* CloudHSM has no read-only sessions, and a protected token no others */
        rv = module->C_OpenSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL,
                                   &t->session);
    if (rv != CKR_OK)
        return fail_call(t, "C_OpenSession", rv);
    t->module = module;
    return TD_OK;
}

/* Fills *count with how many objects fit, of two at most. */
static CK_RV search(struct node_token *t, CK_OBJECT_HANDLE found[2], CK_ULONG *count,
                    CK_ATTRIBUTE *wanted, CK_ULONG wanted_count)
{
    CK_RV rv = t->module->C_FindObjectsInit(t->session, wanted, wanted_count);
    *count = 0;
    /* A module may return fewer at a time than there is room for. */
    for (CK_ULONG got = 1; rv == CKR_OK && got > 0 && *count < 2; *count += got)
        rv = t->module->C_FindObjects(t->session, found + *count, 2u - *count, &got);
    (void)t->module->C_FindObjectsFinal(t->session);
    return rv;
}

/* The keys of a pair may have different labels, so one that the URI does not name is found by the
 * other's id.  TD_E_NOTFOUND: none is visible. */
static enum td_error find_object(struct node_token *t, CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out)
{
    static const CK_ATTRIBUTE_TYPE NAMES[] = {CKA_LABEL, CKA_ID};
    const char *kind = class == CKO_PUBLIC_KEY ? "public" : "private";
    CK_ATTRIBUTE wanted[3] = {{CKA_CLASS, &class, sizeof class}};
    CK_OBJECT_HANDLE found[2];
    CK_ULONG wanted_count = 1, count;
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++)
        if (p11_kit_uri_get_attribute(t->uri, NAMES[i]) != NULL)
            wanted[wanted_count++] = *p11_kit_uri_get_attribute(t->uri, NAMES[i]);
    CK_RV rv = search(t, found, &count, wanted, wanted_count);
    wanted[1] = (CK_ATTRIBUTE){CKA_ID, t->id, t->id_len};
    if (rv == CKR_OK && count == 0 && t->id_len > 0)
        rv = search(t, found, &count, wanted, 2);
    if (rv == CKR_USER_NOT_LOGGED_IN) /* some tokens show not even a public key before */
        return fail(t, TD_E_NOTFOUND, "the token shows no %s key without a login", kind);
    if (rv != CKR_OK)
        return fail_call(t, "C_FindObjects", rv);
    if (count == 0)
        return fail(t, TD_E_NOTFOUND, "the token has no such %s key; correct object= or id=", kind);
    if (count > 1)
        return fail(t, TD_E_MALFORMED, "several %s keys match; name one by id=%%01 or the like",
                    kind);
    CK_ATTRIBUTE id = {CKA_ID, t->id, sizeof t->id};
    if (t->id_len == 0 && t->module->C_GetAttributeValue(t->session, found[0], &id, 1) == CKR_OK &&
        id.ulValueLen <= sizeof t->id)
        t->id_len = id.ulValueLen;
    *out = found[0];
    return TD_OK;
}

/* The point decides, since CKA_EC_PARAMS may be an identifier, a name or the curve's parameters. */
static bool take_point(struct node_token *t, const uint8_t xy[POINT_BYTES - 1u])
{
    struct td_pubkey compressed = {{(uint8_t)(2u | (xy[63] & 1u))}};
    struct td_addr addr;
    struct td_hash hash;
    memcpy(compressed.b + 1, xy, 32);
    if (td_secp_pub_decode(t->secp, &t->base.pub, &compressed) != TD_OK)
        return false;
    td_secp_pub_addr(t->secp, &addr, &t->base.pub); /* which hashes the y that fits this x */
    td_keccak256(&hash, xy, POINT_BYTES - 1u);
    return memcmp(addr.b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES) == 0;
}

static enum td_error read_public_key(struct node_token *t)
{
    uint8_t point[2u + POINT_BYTES];
    CK_ATTRIBUTE value = {CKA_EC_POINT, point, sizeof point};
    CK_OBJECT_HANDLE object = 0;
    const enum td_error err = find_object(t, CKO_PUBLIC_KEY, &object);
    if (err != TD_OK)
        return err;
    const CK_RV rv = t->module->C_GetAttributeValue(t->session, object, &value, 1);
    if (rv == CKR_USER_NOT_LOGGED_IN)
        return fail(t, TD_E_NOTFOUND, "the token gives no public key without a login");
    if (rv != CKR_OK && rv != CKR_BUFFER_TOO_SMALL && rv != CKR_ATTRIBUTE_TYPE_INVALID)
        return fail_call(t, "C_GetAttributeValue", rv);
    /* The standard wraps the point in an octet string, and some modules do not. */
    t->has_pub = rv == CKR_OK &&
                 (value.ulValueLen == sizeof point || value.ulValueLen == POINT_BYTES) &&
                 take_point(t, point + value.ulValueLen - (POINT_BYTES - 1u));
    return t->has_pub
               ? TD_OK
               : fail(t, TD_E_MALFORMED, "the key is not on the curve secp256k1; make one that is");
}

static enum td_error read_token(struct node_token *t)
{
    enum td_error err = open_session(t);
    if (err == TD_OK)
        err = read_public_key(t);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error present_pin(struct node_token *t, CK_USER_TYPE user)
{
    if (t->is_pin_refused)
        return fail(t, TD_E_RANGE, "the token has refused this PIN, so it is not tried again");
    if ((t->flags & (CKF_USER_PIN_FINAL_TRY | CKF_USER_PIN_LOCKED)) != 0)
        return fail(t, TD_E_RANGE,
                    "the token is locked, or has one attempt left; log in with its own tools");
    atomic_store(&t->is_pin_in_doubt, true);
    const CK_RV rv = t->module->C_Login(t->session, user, t->pin, t->pin_len);
    t->is_pin_refused = rv == CKR_PIN_INCORRECT || rv == CKR_PIN_INVALID ||
                        rv == CKR_PIN_LEN_RANGE || rv == CKR_PIN_EXPIRED || rv == CKR_PIN_LOCKED;
    const bool is_outage = rv == CKR_DEVICE_REMOVED || rv == CKR_DEVICE_ERROR ||
                           rv == CKR_TOKEN_NOT_PRESENT || rv == CKR_SESSION_CLOSED ||
                           rv == CKR_SESSION_HANDLE_INVALID || rv == CKR_SESSION_COUNT ||
                           rv == CKR_DEVICE_MEMORY;
    atomic_store(&t->is_pin_in_doubt,
                 !is_outage && rv != CKR_OK && rv != CKR_USER_ALREADY_LOGGED_IN);
    if (t->is_pin_refused && t->mark != NULL) /* it has been changed in the token */
        (void)!td_file_replace_shared(t->mark, 0600, &(struct td_bytes){(const uint8_t *)"\n", 1},
                                      1);
    if (t->is_pin_refused)
        return fail(t, TD_E_SIGNATURE, "the token refuses the PIN: %s", p11_kit_strerror(rv));
    if (rv != CKR_OK && rv != CKR_USER_ALREADY_LOGGED_IN)
        return fail_call(t, "C_Login", rv);
    return TD_OK;
}

static enum td_error log_in(struct node_token *t)
{
    CK_ATTRIBUTE always = {CKA_ALWAYS_AUTHENTICATE, &t->always_authenticates,
                           sizeof t->always_authenticates};
    /* A keystore's password is tried in several forms, but here each would cost an attempt. */
    if (t->pin_len == 0 && (t->flags & CKF_LOGIN_REQUIRED) != 0)
        return fail(t, TD_E_RANGE,
                    "the PIN is empty, and was not tried; only a file's first line counts");
    if (td_text_trim(td_bytes_of(t->pin, t->pin_len)).len != t->pin_len)
        return fail(t, TD_E_RANGE, "the PIN has white space around it, and was not tried");
    const bool has_pin = (t->flags & (CKF_LOGIN_REQUIRED | CKF_USER_PIN_INITIALIZED)) != 0;
    enum td_error err = has_pin ? present_pin(t, CKU_USER) : TD_OK;
    if (err == TD_OK && !t->has_pub)
        err = read_public_key(t);
    if (err == TD_OK || err == TD_E_NOTFOUND)
        err = find_object(t, CKO_PRIVATE_KEY, &t->key);
    if (err == TD_OK && !t->has_pub) /* by the private key's id */
        err = read_public_key(t);
    if (err == TD_OK && t->module->C_GetAttributeValue(t->session, t->key, &always, 1) != CKR_OK)
        t->always_authenticates = CK_FALSE;
    return err;
}

/* An earlier session may have expired, also while somebody typed the PIN. */
static enum td_error renew_session(struct node_token *t)
{
    t->key = CK_INVALID_HANDLE;
    const enum td_error err = open_session(t);
    return err == TD_OK ? log_in(t) : err;
}

static enum td_error sign_once(struct node_token *t)
{
    CK_MECHANISM mechanism = {CKM_ECDSA, NULL, 0};
    CK_ULONG len = sizeof t->signature;
    CK_RV rv = t->module->C_SignInit(t->session, &mechanism, t->key);
    const enum td_error err =
        rv == CKR_OK && t->always_authenticates ? present_pin(t, CKU_CONTEXT_SPECIFIC) : TD_OK;
    if (err != TD_OK)
        return err;
    if (rv == CKR_OK)
        rv = t->module->C_Sign(t->session, t->digest.b, TD_HASH_BYTES, t->signature, &len);
    if (rv != CKR_OK)
        return fail_call(t, "C_Sign", rv);
    return len == sizeof t->signature ? TD_OK
                                      : fail(t, TD_E_MALFORMED, "its signature has %lu bytes", len);
}

/* A module may connect to its device only at its start. */
static void restart_modules(struct node_token *t)
{
    close_session(t);
    for (CK_FUNCTION_LIST **m = t->modules; m != NULL && *m != NULL; m++) {
        (void)p11_kit_module_finalize(*m);
        (void)p11_kit_module_initialize(*m);
    }
}

/* A token on a network ends idle sessions, and one on a cable may have been put back. */
static enum td_error sign(struct node_token *t)
{
    if (t->module != NULL && t->key != CK_INVALID_HANDLE && sign_once(t) == TD_OK)
        return TD_OK;
    enum td_error err = renew_session(t);
    if (err == TD_E_BUSY && !atomic_load(&t->is_pin_in_doubt)) {
        restart_modules(t);
        err = renew_session(t);
    }
    return err == TD_OK ? sign_once(t) : err;
}

static enum td_error leave(struct node_token *t)
{
    close_session(t);
    return TD_OK;
}

static void *run_worker(void *arg)
{
    struct node_token *t = arg;
    t->result = t->work(t);
    return NULL;
}

/* ---- callers */

/* Takes t->lock.  Returns false, without it, while an earlier call still hangs. */
static bool begin_use(struct node_token *t)
{
    pthread_mutex_lock(&t->lock);
    t->is_running = t->is_running && pthread_tryjoin_np(t->worker, NULL) != 0;
    if (!t->is_running)
        return true;
    pthread_mutex_unlock(&t->lock);
    return false;
}

/* The caller holds t->lock. */
static enum td_error run(struct node_token *t, enum td_error (*work)(struct node_token *t),
                         int deadline_s)
{
    sigset_t all, before;
    struct timespec deadline;
    t->work = work;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* a signal must not interrupt the module */
    t->is_running = pthread_create(&t->worker, NULL, run_worker, t) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    (void)clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += deadline_s;
    if (!t->is_running) {
        t->result = fail(t, TD_E_BUSY, "the system refuses a thread for the token");
    } else if (pthread_clockjoin_np(t->worker, NULL, CLOCK_MONOTONIC, &deadline) != 0) {
        (void)snprintf(t->error, sizeof t->error, "the token has not answered for %d s",
                       deadline_s);
        return TD_E_BUSY;
    }
    t->is_running = false;
    if (t->result != TD_OK)
        memcpy(t->error, t->reason, sizeof t->error);
    return t->result == TD_E_NOTFOUND ? TD_E_MALFORMED : t->result;
}

/* A device keeps a session that nobody closes, and has few.  The module's destructors would wait
 * for a call that hangs. */
static void end_at_exit(int status, void *arg)
{
    struct node_token *t = arg;
    if (begin_use(t)) {
        if (t->module != NULL)
            (void)!run(t, leave, NODE_TOKEN_DEADLINE_S);
        pthread_mutex_unlock(&t->lock);
    }
    if (!t->is_running)
        return;
    (void)fflush(NULL);
    _exit(status);
}

/* Handlers run in reverse, so this one precedes the destructors that the work has registered. */
static enum td_error run_start(struct node_token *t, enum td_error (*work)(struct node_token *t))
{
    const enum td_error err = run(t, work, START_DEADLINE_S);
    (void)on_exit(end_at_exit, t);
    return err;
}

static enum td_error sign_digest(struct td_secp_token *base, const struct td_hash *digest,
                                 uint8_t out[TD_SIG_BYTES])
{
    struct node_token *t = (struct node_token *)base;
    if (!begin_use(t))
        return TD_E_BUSY;
    t->digest = *digest;
    const enum td_error err = run(t, sign, NODE_TOKEN_DEADLINE_S);
    if (err == TD_OK) {
        memcpy(out, t->signature, TD_SIG_BYTES);
        /* This is the reason if td_secp_sign fails now. */
        (void)snprintf(t->error, sizeof t->error, "the token signs with another key");
    }
    pthread_mutex_unlock(&t->lock);
    return err;
}

static struct node_token *token_of(const char *uri)
{
    pthread_mutex_lock(&tokens_lock);
    struct node_token *t = tokens;
    while (t != NULL && strcmp(t->text, uri) != 0)
        t = t->next;
    if (t == NULL) {
        t = calloc(1, sizeof *t);
        TD_ASSERT(t != NULL);
        t->text = strdup(uri);
        t->uri = p11_kit_uri_new();
        t->secp = td_secp_new();
        TD_ASSERT(t->text != NULL && t->uri != NULL && t->secp != NULL);
        pthread_mutex_init(&t->lock, NULL);
        t->base = (struct td_secp_token){.sign = sign_digest, .error = t->error};
        t->next = tokens;
        tokens = t;
    }
    pthread_mutex_unlock(&tokens_lock);
    return t;
}

/* p11-kit keeps other attributes of the query for vendors, and a key has no other type. */
static bool has_idle_attribute(const struct node_token *t)
{
    const CK_ATTRIBUTE *type = p11_kit_uri_get_attribute(t->uri, CKA_CLASS);
    const CK_OBJECT_CLASS *class = type != NULL ? type->pValue : NULL;
    for (const char *at = strchr(t->text, '?'); at != NULL; at = strpbrk(at + 1, "&;"))
        if (at[1] != '\0' && strncmp(at + 1, "module-path=", 12) != 0 &&
            strncmp(at + 1, "module-name=", 12) != 0)
            return true;
    return class != NULL && *class != CKO_PRIVATE_KEY && *class != CKO_PUBLIC_KEY;
}

static enum td_error parse_and_read(struct node_token *t)
{
    p11_kit_be_quiet();
    const int parsed = p11_kit_uri_parse(t->text, P11_KIT_URI_FOR_ANY, t->uri);
    if (parsed != P11_KIT_URI_OK)
        return fail(t, TD_E_MALFORMED, "%s", p11_kit_uri_message(parsed));
    if (p11_kit_uri_get_pin_value(t->uri) != NULL || p11_kit_uri_get_pin_source(t->uri) != NULL)
        return fail(t, TD_E_MALFORMED, "the PIN belongs in the password file, and not in the URI");
    if (p11_kit_uri_any_unrecognized(t->uri) != 0 || has_idle_attribute(t))
        return fail(t, TD_E_MALFORMED,
                    "the URI has an unknown attribute; use token, object and id");
    return read_token(t);
}

enum td_error node_token_find(struct node_token **out, const char *uri)
{
    struct node_token *t = *out = token_of(uri);
    if (!begin_use(t))
        return TD_E_BUSY;
    const enum td_error err = t->has_pub ? TD_OK : run_start(t, parse_and_read);
    pthread_mutex_unlock(&t->lock);
    return err;
}

bool node_token_address(const struct node_token *t, struct td_addr *out)
{
    if (t->has_pub)
        td_secp_pub_addr(t->secp, out, &t->base.pub);
    return t->has_pub;
}

const char *node_token_serial(const struct node_token *t)
{
    return t->serial;
}

enum td_error node_token_open(struct node_token *t, struct td_bytes pin, struct td_secp_key *out)
{
    static const char TRIAL[] = "Tandem checks a token"; /* no message has this hash */
    const struct td_secp_key key = {.token = &t->base};
    struct td_hash digest;
    struct td_sig sig;
    TD_ASSERT(pin.len <= sizeof t->pin);
    if (!begin_use(t))
        return TD_E_BUSY;
    if (pin.len != t->pin_len || !td_secret_eq(pin.ptr, t->pin, pin.len))
        t->is_pin_refused = false;
    memcpy(t->pin, pin.ptr, t->pin_len = pin.len);
    const enum td_error err = run_start(t, renew_session);
    pthread_mutex_unlock(&t->lock);
    if (err != TD_OK)
        return err;
    td_keccak256(&digest, TRIAL, sizeof TRIAL - 1u);
    const enum td_error signing = td_secp_sign(t->secp, &key, &digest, &sig);
    (void)on_exit(end_at_exit, t); /* a first signature may have registered more */
    if (signing == TD_OK)
        *out = key;
    return signing;
}

bool node_token_is_pin_in_doubt(const struct node_token *t)
{
    return atomic_load(&t->is_pin_in_doubt);
}

void node_token_mark_refusals(struct node_token *t, const char *path)
{
    if (!begin_use(t))
        return;
    free(t->mark);
    t->mark = strdup(path);
    TD_ASSERT(t->mark != NULL);
    pthread_mutex_unlock(&t->lock);
}

const char *node_token_error(const struct node_token *t)
{
    return t->error;
}
