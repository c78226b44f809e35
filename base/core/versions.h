/* What each protocol version has.  Code asks one of these predicates instead of comparing a version
 * with a number, so that a branch says why it differs.  [P-16]
 *
 * 1. A version has everything that the versions before it have.
 * 2. Every predicate is false for 0, which some callers use for a version that is not known yet. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Each version is named after the chief thing that it added. */
#define TD_PROTOCOL_FIRST 1u     /* the only one that release 0.1 knows */
#define TD_PROTOCOL_CHUNKS 2u    /* the newest that release 0.2 knows */
#define TD_PROTOCOL_ENVELOPES 3u /* the newest that releases 0.3 and 0.4 know */
#define TD_PROTOCOL_EXECUTION_HASH 4u

/* ---- since version 2 */

/* A batch's data is cut into chunks for blobs, has varint lengths and ends with the cursor.
 * Before, it is calldata under one hash, and the cursor is published apart. */
static inline bool td_protocol_has_chunks(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* Anybody can force requests through L1 in escape batches, and a halted chain can start an era. */
static inline bool td_protocol_has_escape(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* Blocks have targets for native units and data, and transactions have fixed caps.  Before, the
 * genesis file sets a limit of native units for both. */
static inline bool td_protocol_has_targets(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* The hashes of earlier blocks have a root of their own, and are no slots of the state tree. */
static inline bool td_protocol_has_history(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* The EVM is Osaka's, with all of its precompiles.  Before, it is Prague's without some of them. */
static inline bool td_protocol_has_osaka(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* Today's prover can end a proof with a batch of this version.  Earlier batches are proven
 * together with such a batch, or by release 0.1. */
static inline bool td_protocol_has_prover(uint32_t version)
{
    return version >= TD_PROTOCOL_CHUNKS;
}

/* ---- since version 3 */

/* Payloads may have control entries (executor/control.h), and with them encrypted transactions. */
static inline bool td_protocol_has_envelopes(uint32_t version)
{
    return version >= TD_PROTOCOL_ENVELOPES;
}

/* There is a second state tree, whose data is a second stream (executor/volition.h). */
static inline bool td_protocol_has_off_chain(uint32_t version)
{
    return version >= TD_PROTOCOL_ENVELOPES;
}

/* Published diffs lack their first and last byte, which never vary (executor/data.h). */
static inline bool td_protocol_has_trimmed_diffs(uint32_t version)
{
    return version >= TD_PROTOCOL_ENVELOPES;
}

/* Slow operations add time units, which count toward a block's threshold (executor/limits.h). */
static inline bool td_protocol_has_time_units(uint32_t version)
{
    return version >= TD_PROTOCOL_ENVELOPES;
}

/* An entry may use all the native units that the most gas buys at the default price. */
static inline bool td_protocol_has_full_native_cap(uint32_t version)
{
    return version >= TD_PROTOCOL_ENVELOPES;
}

/* ---- since version 4 */

/* A block has the hash of its Ethereum header, which the cursor keeps (executor/ethereum.h). */
static inline bool td_protocol_has_execution_hash(uint32_t version)
{
    return version >= TD_PROTOCOL_EXECUTION_HASH;
}

/* The payload root is one hash of all entries' hashes.  Before, it is a binary tree over them. */
static inline bool td_protocol_has_flat_payload_root(uint32_t version)
{
    return version >= TD_PROTOCOL_EXECUTION_HASH;
}

/* A plain transfer of ether has its own path and price (executor/tx.h). */
static inline bool td_protocol_has_plain_transfers(uint32_t version)
{
    return version >= TD_PROTOCOL_EXECUTION_HASH;
}

/* Every guest that proves the version checks signatures in batches, and its prices assume so. */
static inline bool td_protocol_has_signature_batches(uint32_t version)
{
    return version >= TD_PROTOCOL_EXECUTION_HASH;
}

/* A block counts a code, or a precompile's account, once and only if it is read. */
static inline bool td_protocol_has_shared_reads(uint32_t version)
{
    return version >= TD_PROTOCOL_EXECUTION_HASH;
}
