/* The precompiled header of a library: TD_PCH names the header that most of its files include.
 * Parsing headers takes about half of the time for a small file.  The builds by clang do without
 * this, and so notice a missing #include or feature macro. */
#define _GNU_SOURCE
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include TD_PCH

/* The C library has read these, and each file defines its own. */
#undef _GNU_SOURCE
#undef _DEFAULT_SOURCE
#undef _POSIX_C_SOURCE
#undef _XOPEN_SOURCE
