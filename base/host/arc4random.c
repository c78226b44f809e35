/* Only the tarball's programs contain this.  libevent's archive asks for these functions, which
 * glibc has only from 2.36 on. */
#include <sodium.h>

uint32_t arc4random(void);
void arc4random_buf(void *out, size_t len);

uint32_t arc4random(void)
{
    return randombytes_random();
}

void arc4random_buf(void *out, size_t len)
{
    randombytes_buf(out, len);
}
