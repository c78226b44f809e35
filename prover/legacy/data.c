#include "prover/legacy/data.h"

/* The file never changes, so this needs no embed_args. */
const uint8_t prv_legacy_data[] = {
#embed "release-0.1.bin"
};
const size_t prv_legacy_data_bytes = sizeof prv_legacy_data;
