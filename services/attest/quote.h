/* Quotes of Intel TDX, versions 4 and 5: reading one, getting one from the kernel, and making one
 * in software for development chains.  settlement/contracts/chain/TdxQuote.sol has the layout, and
 * is what judges a quote.  Source: Intel TDX DCAP Quoting Library API, appendix 3. */
#pragma once

#include <time.h>

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_QUOTE_BYTES_MAX 16384u /* Intel's have about 5,000, most of it certificates */
#define NODE_QUOTE_WHY_BYTES 200u
#define NODE_QUOTE_DATA_BYTES 64u
#define NODE_QUOTE_UNKNOWN "not a quote of Intel TDX, version 4 or 5"

/* A point of P-256: x and y, big-endian. */
struct node_p256_key {
    uint8_t xy[64];
};

struct node_quote_platform {
    struct node_p256_key key; /* changes with the microcode */
    struct td_hash id;        /* does not: Keccak-256 of the PPID */
};

struct node_quote {
    size_t len;
    uint8_t bytes[NODE_QUOTE_BYTES_MAX];
};

struct node_quote_fields {
    size_t checked_len; /* of the beginning that L1 needs */
    uint16_t version;
    bool has_service_tds; /* which the measurement then includes */
    struct td_hash measurement;
    uint8_t tcb_svn[16]; /* when the virtual machine started */
    uint16_t qe_svn;
    uint8_t data[NODE_QUOTE_DATA_BYTES];
};

/* False: it is no such quote.  No signature is checked. */
bool node_quote_read(struct node_quote_fields *out, struct td_bytes quote);
/* Whether the quote is unaltered and from Intel's quoting enclave on the platform with this key. */
bool node_quote_is_from(struct td_bytes quote, const struct node_p256_key *platform);

/* ---- the software platform.  Its key is published, so its quotes prove nothing. */

/* False: no memory. */
bool node_quote_software_key(struct node_p256_key *out);
bool node_quote_software(struct node_quote *out, const uint8_t data[NODE_QUOTE_DATA_BYTES]);

/* ---- tsm.c: the kernel's configfs-tsm interface (Documentation/ABI/testing/configfs-tsm) */

#define NODE_QUOTE_TSM "/sys/kernel/config/tsm/report"

/* Uses the entry FOLDER/tandem.  TD_E_UNSUPPORTED: the machine is no TDX guest.  TD_E_IO.
 * TD_E_MALFORMED: the answer is no quote of this data.  `why` says each. */
TD_MUST_CHECK enum td_error node_quote_tsm(struct node_quote *out, const char *folder,
                                           const uint8_t data[NODE_QUOTE_DATA_BYTES],
                                           char why[NODE_QUOTE_WHY_BYTES]);

/* ---- certificates.c */

/* The platform of the PEM certificates in `file`, which may be a quote: the first is the
 * platform's, and the others must lead from it to Intel's root at the time `now`.  Revocation lists
 * are not consulted.  TD_E_MALFORMED: there is no such certificate.  TD_E_SIGNATURE: the chain does
 * not hold; *out is filled.  `why` says either. */
TD_MUST_CHECK enum td_error node_quote_platform(struct node_quote_platform *out,
                                                struct td_bytes file, time_t now,
                                                char why[NODE_QUOTE_WHY_BYTES]);
