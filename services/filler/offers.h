/* The operator's file of offers (docs/operate/filler.md).
 *
 *     [[offer]]
 *     source = 271828
 *     destination = 271829         # or "l1"
 *     token = "ether"              # or an address on L1
 *     flat_fee = "0.0001ether"
 *     rate = "0.05%"
 *     limit = "100ether"
 *     max_gas_price = "5gwei"      # optional for ether
 *
 * Functions that return int return an exit code, and have printed a failure with its line. */
#pragma once

#include "home/options.h"
#include "services/filler/policy.h"

/* With seven keys each, under half of the entries that a TOML file may have. */
#define FILLER_OFFERS_MAX 64u
/* The 78 digits of the largest amount, a point, and a unit. */
#define FILLER_AMOUNT_TEXT_BYTES 104u

struct filler_amount_text {
    char text[FILLER_AMOUNT_TEXT_BYTES];
    uint32_t line;
};

struct filler_offers {
    char path[NODE_PATH_BYTES];
    uint32_t count; /* 0 is allowed: a filler that only collects */
    struct filler_offer_entry {
        /* A destination of 0 stands for "l1".  A token's amounts need filler_offer_scale. */
        struct filler_offer terms;
        struct filler_amount_text flat_fee, limit, max_gas_price;
        uint32_t line;
    } list[FILLER_OFFERS_MAX];
};

/* Reads the file at `path`, or HOME/offers.toml if that is NULL. */
int filler_offers_load(struct filler_offers *out, const struct node_cli *cli, FILE *err,
                       const char *path);
/* Reads the amounts of the offer with this index in its token's decimals and symbol. */
int filler_offer_scale(struct filler_offers *offers, const struct node_cli *cli, FILE *err,
                       uint32_t index, uint32_t decimals, const char *symbol);
#define FILLER_DOUBT_BYTES 480u
/* Returns whether the offer with this index has a number that is valid but was probably meant in
 * another unit, or is stopped for lack of one.  `out` then names its place and what is wrong. */
bool filler_offer_doubt(char out[FILLER_DOUBT_BYTES], const struct filler_offers *offers,
                        uint32_t index);
/* Gives the offers to "l1" that chain id, which may show that two of them are for one route. */
int filler_offers_set_l1(struct filler_offers *offers, const struct node_cli *cli, FILE *err,
                         uint64_t l1_id);
