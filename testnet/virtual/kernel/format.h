/* snprintf for the library, whose threads need not be the C library's.  A static program or Go's
 * runtime points the register fs elsewhere, and snprintf would look for its locale there. */
#pragma once

#include <stdarg.h>
#include <stddef.h>

/* Notes where fs points.  It comes before the program first changes that. */
void simk_libc_remember(void);
/* Lets this thread call the C library from now on, and no longer return to its program. */
void simk_libc_resume(void);

__attribute__((format(printf, 3, 4))) int simk_format(char *out, size_t room, const char *format,
                                                      ...);
__attribute__((format(printf, 3, 0))) int simk_vformat(char *out, size_t room, const char *format,
                                                       va_list args);
