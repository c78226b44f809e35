#include "consensus/era.h"

#include "base/core/eip712.h"
#include "consensus/header.h"
#include "consensus/replica.h"

void bft_era_header(struct bft_header *out, const struct bft_era *era)
{
    *out = (struct bft_header){.epoch = era->set.epoch,
                               .height = era->height,
                               .upgrades = (uint8_t)(bft_era_version(era->version) - 1u),
                               .ts_ms = era->ts_ms,
                               .origin = era->origin,
                               .att_height = era->height};
}

void bft_closing_header(struct bft_header *out, const struct bft_header *last)
{
    struct td_hash parent;
    bft_header_hash(&parent, last);
    *out = (struct bft_header){.epoch = last->epoch,
                               .round = last->round + 1u,
                               .height = last->height + 1u,
                               .end_batch = true,
                               .upgrades = last->upgrades,
                               .proposer = last->proposer,
                               .parent = parent,
                               .parent_round = last->round,
                               .prev_hash = parent,
                               .ts_ms = last->ts_ms + 1u,
                               .origin = last->origin,
                               .att_height = last->att_height,
                               .att_digest = last->att_digest};
}

void bft_era_configure(struct bft_config *config, const struct bft_era *era)
{
    const struct bft_result result = {
        .height = era->height, .block_hash = era->block_hash, .state_commitment = era->state};
    bft_era_header(&config->genesis, era);
    config->genesis_hash = era->block_hash;
    bft_result_digest(&config->genesis_result, &result);
    config->schedule = &era->set;
    config->schedule_count = 1;
}

struct bft_epochs bft_epochs_of(const struct bft_config *config)
{
    return (struct bft_epochs){config->epoch_length, config->genesis.epoch, config->genesis.height};
}

bool bft_era_starts_at(const struct bft_config *config, uint64_t height)
{
    return config->genesis.epoch > 0 && height == config->genesis.height + 1u;
}

/* ---- signatures */

static void salt_of(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era)
{
    uint8_t bytes[8u + TD_HASH_BYTES];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, chain->l2_chain_id);
    td_put_hash(&w, &chain->genesis_hash);
    td_keccak256(out, bytes, sizeof bytes);
    if (era == 0)
        return;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_hash(&w, out);
    td_put_u64(&w, era);
    td_keccak256(out, bytes, sizeof bytes);
}

static void separator_of(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era)
{
    struct td_hash salt;
    salt_of(&salt, chain, era);
    td_eip712_domain_hash(out, &(struct td_eip712_domain){.has_chain_id = true,
                                                          .chain_id = chain->l1_chain_id,
                                                          .verifying_contract = &chain->contract,
                                                          .salt = &salt});
}

void bft_domain_of_era(struct bft_domain *out, const struct bft_chain_id *chain, uint64_t era)
{
    bft_domain_init(out, chain->l1_chain_id, &chain->contract, chain->l2_chain_id,
                    &chain->genesis_hash);
    separator_of(&out->separator, chain, era);
}

static void begin(struct td_eip712_struct *s, const char *type)
{
    struct td_hash typehash;
    td_eip712_typehash(&typehash, type);
    td_eip712_struct_init(s, &typehash);
}

static void end(struct td_hash *out, struct td_eip712_struct *s, const struct bft_chain_id *chain,
                uint64_t era)
{
    struct td_hash separator, message;
    separator_of(&separator, chain, era);
    td_eip712_struct_final(s, &message);
    td_eip712_digest(out, &separator, &message);
}

void bft_digest_absent(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                       uint64_t set, const struct td_addr *validator)
{
    struct td_eip712_struct s;
    if (set >= BFT_ABSENT_DATED) {
        begin(&s, "Absent2(address validator,uint64 day)");
        td_eip712_put_addr(&s, validator);
        td_eip712_put_u64(&s, set - BFT_ABSENT_DATED);
    } else {
        begin(&s, "Absent(uint64 set,address validator)");
        td_eip712_put_u64(&s, set);
        td_eip712_put_addr(&s, validator);
    }
    end(out, &s, chain, era);
}

void bft_digest_start_era(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                          const struct td_hash *batch_hash)
{
    struct td_eip712_struct s;
    begin(&s, "StartEra(uint64 era,bytes32 batchHash)");
    td_eip712_put_u64(&s, era);
    td_eip712_put_hash(&s, batch_hash);
    end(out, &s, chain, era - 1u);
}

void bft_digest_restart(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                        bool keep, uint64_t deadline_s)
{
    struct td_eip712_struct s;
    begin(&s, "Restart(uint64 era,bool keep,uint64 deadline)");
    td_eip712_put_u64(&s, era);
    td_eip712_put_u64(&s, keep);
    td_eip712_put_u64(&s, deadline_s);
    end(out, &s, chain, era - 1u);
}

void bft_digest_endorse(struct td_hash *out, const struct bft_chain_id *chain, uint64_t era,
                        const struct td_hash *batch_hash, uint64_t deadline_s)
{
    struct td_eip712_struct s;
    begin(&s, "Endorse(bytes32 batchHash,uint64 deadline)");
    td_eip712_put_hash(&s, batch_hash);
    td_eip712_put_u64(&s, deadline_s);
    end(out, &s, chain, era);
}
