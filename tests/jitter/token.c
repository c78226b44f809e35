/* A PKCS#11 module in front of the one in $TOKEN_MODULE, with the faults of a real device.  The
 * first letter of the file $TOKEN_FAULT chooses one at each call:
 *
 *     s  a signature takes 20 ms       h  it never ends
 *     r  the token is removed          w  a signature is wrong
 *     l  a login never ends            c  a signature crawls for 100 ms
 *     b  its beginning takes 7 s       f  all its sessions are taken
 *     o  only read-write sessions      p  it is protected against writes
 *     e  a session expires after each signature
 *     a  it appears only when the slots are counted
 *     d  the device is lost at the first signature, until the module is initialized again
 *     n  it has no PIN                 x  it describes the curve by explicit parameters
 *     u  no search before a login      v  no values before a login
 *
 * Each login adds a dot to the file $TOKEN_LOGINS, and each closed session a dash. */
#define _POSIX_C_SOURCE 200809L
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static CK_FUNCTION_LIST own, *real;
static unsigned starts;
static bool are_slots_counted, is_lost;

static int fault(void)
{
    FILE *file = fopen(getenv("TOKEN_FAULT"), "re");
    const int letter = file != NULL ? fgetc(file) : EOF;
    if (file != NULL)
        fclose(file);
    return letter;
}

static void note(char what)
{
    FILE *file = fopen(getenv("TOKEN_LOGINS"), "ae");
    if (file == NULL || fputc(what, file) == EOF || fclose(file) != 0)
        abort();
}

static CK_RV begin(void *arguments)
{
    if (fault() == 'b')
        sleep(7);
    starts++;
    is_lost = false;
    return real->C_Initialize(arguments);
}

static CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, void *data, CK_NOTIFY notify,
                          CK_SESSION_HANDLE *out)
{
    const bool writes = (flags & CKF_RW_SESSION) != 0;
    if (is_lost)
        return CKR_DEVICE_ERROR;
    if (fault() == (writes ? 'p' : 'o'))
        return writes ? CKR_TOKEN_WRITE_PROTECTED : CKR_FUNCTION_FAILED;
    const CK_RV rv = real->C_OpenSession(slot, flags, data, notify, out);
    if (rv == CKR_OK && fault() == 'n') {
        note('.');
        (void)real->C_Login(*out, CKU_USER, (CK_BYTE *)getenv("TOKEN_PIN"),
                            strlen(getenv("TOKEN_PIN")));
    }
    return rv;
}

static CK_RV describe(CK_SLOT_ID slot, CK_TOKEN_INFO *out)
{
    const CK_RV rv = real->C_GetTokenInfo(slot, out);
    if (fault() == 'n')
        out->flags &= ~(CKF_LOGIN_REQUIRED | CKF_USER_PIN_INITIALIZED);
    return rv;
}

static bool is_logged_in(CK_SESSION_HANDLE session)
{
    CK_SESSION_INFO info;
    return real->C_GetSessionInfo(session, &info) == CKR_OK &&
           (info.state == CKS_RO_USER_FUNCTIONS || info.state == CKS_RW_USER_FUNCTIONS);
}

static CK_RV begin_search(CK_SESSION_HANDLE session, CK_ATTRIBUTE *wanted, CK_ULONG count)
{
    if (fault() == 'u' && !is_logged_in(session))
        return CKR_USER_NOT_LOGGED_IN;
    return real->C_FindObjectsInit(session, wanted, count);
}

/* Explicit parameters take some 200 bytes. */
static CK_RV read_values(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *values,
                         CK_ULONG count)
{
    if (fault() == 'v' && !is_logged_in(session))
        return CKR_USER_NOT_LOGGED_IN;
    for (CK_ULONG i = 0; i < count; i++)
        if (values[i].type == CKA_EC_PARAMS && fault() == 'x')
            return CKR_BUFFER_TOO_SMALL;
    return real->C_GetAttributeValue(session, object, values, count);
}

static CK_RV close_session(CK_SESSION_HANDLE session)
{
    note('-');
    return real->C_CloseSession(session);
}

static CK_RV list_slots(CK_BBOOL present, CK_SLOT_ID *slots, CK_ULONG *count)
{
    are_slots_counted |= slots == NULL;
    if (fault() != 'r' && (fault() != 'a' || are_slots_counted))
        return real->C_GetSlotList(present, slots, count);
    *count = 0;
    return CKR_OK;
}

static CK_RV log_in(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG len)
{
    if (fault() == 'f')
        return CKR_SESSION_COUNT;
    if (fault() == 'n')
        return CKR_USER_PIN_NOT_INITIALIZED;
    note('.');
    while (fault() == 'l')
        sleep(1);
    return real->C_Login(session, user, pin, len);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *data, CK_ULONG len, CK_BYTE *out,
                  CK_ULONG *out_len)
{
    const int letter = fault();
    is_lost = letter == 'd' && starts == 1;
    if (letter == 'r' || is_lost)
        return CKR_DEVICE_REMOVED;
    while (letter == 'h' && fault() == 'h')
        sleep(1);
    if (letter == 's' || letter == 'c')
        (void)nanosleep(&(struct timespec){.tv_nsec = letter == 's' ? 20000000 : 100000000}, NULL);
    const CK_RV rv = real->C_Sign(session, data, len, out, out_len);
    if (letter == 'e')
        (void)real->C_CloseSession(session);
    if (letter == 'w')
        out[40] ^= 1u;
    return rv;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **out)
{
    CK_C_GetFunctionList get = NULL;
    void *module = dlopen(getenv("TOKEN_MODULE"), RTLD_NOW);
    if (module != NULL)
        *(void **)&get = dlsym(module, "C_GetFunctionList");
    if (get == NULL || get(&real) != CKR_OK)
        return CKR_GENERAL_ERROR;
    own = *real;
    own.C_GetFunctionList = C_GetFunctionList;
    own.C_Initialize = begin;
    own.C_OpenSession = open_session;
    own.C_CloseSession = close_session;
    own.C_GetSlotList = list_slots;
    own.C_GetTokenInfo = describe;
    own.C_GetAttributeValue = read_values;
    own.C_FindObjectsInit = begin_search;
    own.C_Login = log_in;
    own.C_Sign = sign;
    *out = &own;
    return CKR_OK;
}
