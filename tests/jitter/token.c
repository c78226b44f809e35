/* A PKCS#11 module in front of the one in $TOKEN_MODULE, with the faults of a real device.  The
 * first letter of the file $TOKEN_FAULT chooses one at each call:
 *
 *     s  a signature takes 20 ms       h  it never ends
 *     r  the token is removed          w  a signature is wrong
 *
 * Each login adds a byte to the file $TOKEN_LOGINS. */
#define _POSIX_C_SOURCE 200809L
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static CK_FUNCTION_LIST own, *real;

static int fault(void)
{
    FILE *file = fopen(getenv("TOKEN_FAULT"), "re");
    const int letter = file != NULL ? fgetc(file) : EOF;
    if (file != NULL)
        fclose(file);
    return letter;
}

static CK_RV list_slots(CK_BBOOL present, CK_SLOT_ID *slots, CK_ULONG *count)
{
    if (fault() != 'r')
        return real->C_GetSlotList(present, slots, count);
    *count = 0;
    return CKR_OK;
}

static CK_RV log_in(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG len)
{
    FILE *file = fopen(getenv("TOKEN_LOGINS"), "ae");
    if (file == NULL || fputc('.', file) == EOF || fclose(file) != 0)
        abort();
    while (fault() == 'l')
        sleep(1);
    return real->C_Login(session, user, pin, len);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *data, CK_ULONG len, CK_BYTE *out,
                  CK_ULONG *out_len)
{
    const int letter = fault();
    if (letter == 'r')
        return CKR_DEVICE_REMOVED;
    while (letter == 'h' && fault() == 'h')
        sleep(1);
    if (letter == 's')
        (void)nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    const CK_RV rv = real->C_Sign(session, data, len, out, out_len);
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
    own.C_GetSlotList = list_slots;
    own.C_Login = log_in;
    own.C_Sign = sign;
    *out = &own;
    return CKR_OK;
}
