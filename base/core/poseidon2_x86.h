/* One Poseidon2 permutation of width 24 in three registers of AVX2, chosen at run time: for
 * sponges and paths, where each waits for the one before.  Internal to base/core. */
#pragma once

#include "base/core/field.h"

#if defined(__x86_64__) && __STDC_HOSTED__ && !defined(TD_CHIPS) && !defined(TD_PORTABLE_ONLY)
#define TD_P2_X86 1
/* td_poseidon2_24 in plain C, whatever the processor has. */
void td_poseidon2_24_portable(struct td_kb s[24]);
#else
#define TD_P2_X86 0
#define td_poseidon2_24_portable td_poseidon2_24
#endif
