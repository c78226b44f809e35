/* Eras: where consensus begins, and what validators sign to change that.  [P-18, P-19]
 *
 *     era 0   genesis ── epoch 0 ── epoch 1 ── H ┄┄ dropped blocks
 *     era 1                                    ╰── epoch 2 ── epoch 3 ──
 *
 * Era 0 begins at the genesis block.  A later one begins at the last block H of the last batch
 * that L1 kept, with another set and another signing domain. */
#pragma once

#include "consensus/digest.h"
#include "consensus/validators.h"

/* The epochs of one era.  [P-18.2] */
struct bft_epochs {
    uint64_t length; /* heights */
    uint64_t first;  /* the era's first epoch */
    uint64_t base;   /* the height before its first block */
};

/* The epoch of a block above e.base. */
static inline uint64_t bft_epoch_of(struct bft_epochs e, uint64_t height)
{
    return e.first + (height - 1u - e.base) / e.length;
}

/* The height before the first block of an epoch from e.first on. */
static inline uint64_t bft_epoch_base(struct bft_epochs e, uint64_t epoch)
{
    return e.base + (epoch - e.first) * e.length;
}

/* Whether a height is the last of one of the era's epochs. */
static inline bool bft_epoch_ends(struct bft_epochs e, uint64_t height)
{
    return height > e.base && (height - e.base) % e.length == 0;
}

#define BFT_ERA_VERSION_MIN 2u

/* The protocol version of an era that follows a block of this version.  [P-18.2] */
static inline uint32_t bft_era_version(uint32_t followed)
{
    return followed > BFT_ERA_VERSION_MIN ? followed : BFT_ERA_VERSION_MIN;
}

/* What L1 records when an era starts.  [P-18.1] */
struct bft_era {
    uint64_t number;
    uint32_t version;          /* of the protocol: BFT_ERA_VERSION_MIN to BFT_VERSION_MAX */
    uint64_t height;           /* H */
    struct td_hash block_hash; /* of H */
    struct td_hash state;      /* the state commitment after H */
    uint64_t ts_ms;            /* not before H's own timestamp */
    struct bft_origin origin;
    struct bft_set set; /* its `epoch` is the era's first */
};

/* The header that stands for block H as the era's genesis.  It does not hash to H's hash. */
void bft_era_header(struct bft_header *out, const struct bft_era *era);

/* The empty block that ends the open batch of a halted era after block `last`.  [P-18.6] */
void bft_closing_header(struct bft_header *out, const struct bft_header *last);

struct bft_config;
/* Makes a configuration that of `era`, which it borrows.  The domain is the caller's to set. */
void bft_era_configure(struct bft_config *config, const struct bft_era *era);
struct bft_epochs bft_epochs_of(const struct bft_config *config);

/* Whether the block of this height must have era_start.  [P-18.2] */
bool bft_era_starts_at(const struct bft_config *config, uint64_t height);

/* What identifies a chain in its signatures. */
struct bft_chain_id {
    uint64_t l1_chain_id, l2_chain_id;
    struct td_addr contract;
    struct td_hash genesis_hash;
};

/* The signing domain of an era; for era 0 that of bft_domain_init.  [P-18.3] */
void bft_domain_of_era(struct bft_domain *out, const struct bft_chain_id *chain, uint64_t era);

/* In place of a set's number: this bit and a day since 1970, for a registry whose evictions expire.
 */
#define BFT_ABSENT_DATED (UINT64_C(1) << 63)
#define BFT_ABSENT_DAY_S 86400u
/* Absent(uint64 set,address validator), or Absent2(address validator,uint64 day), in the domain of
 * `era`.  [P-19.2] */
void bft_digest_absent(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                       uint64_t set, const struct td_addr *validator);
/* StartEra(uint64 era,bytes32 batchHash) in the domain of the era before; era >= 1.  [P-18.1] */
void bft_digest_start_era(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                          const struct td_hash *batch_hash);
/* Restart(uint64 era,bool keep,uint64 deadline), likewise.  Deadlines are L1's times. */
void bft_digest_restart(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                        bool keep, uint64_t deadline_s);
/* Endorse(bytes32 batchHash,uint64 deadline) in the domain of `era`.  [P-18.6] */
void bft_digest_endorse(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                        const struct td_hash *batch_hash, uint64_t deadline_s);
