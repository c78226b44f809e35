/* Amounts of ether and account addresses as people type them, on a command line or in a file.
 * Parsers return NULL on success, else a static phrase that says what is wrong; the output is then
 * zero unless stated otherwise. */
#pragma once

#include "base/core/hex.h"
#include "base/core/types.h"

#define NODE_AMOUNT_TEXT_BYTES (TD_WEI_TEXT_BYTES + 8u) /* a point and a unit */

/* A decimal number with an optional unit, "wei", "gwei", "ether" or "eth" in any letter case:
 * "32ether", "1.5 gwei", "1000".  Without a unit it is wei, and may be hex: "0x3e8".  The result is
 * exact: a fraction of a wei is refused, never rounded. */
const char *node_amount_parse(struct td_wei *out, const char *text);
/* In ether from 0.000001 ether on, else in wei: "1.5ether", "7wei".  It parses back.  Returns
 * `out`.  All text for people shows ether this way; JSON and metrics have wei. */
const char *node_amount_print(char out[NODE_AMOUNT_TEXT_BYTES], const struct td_wei *amount);
/* Whether `text`, which parsed to `amount`, is a bare number so small that its writer may have
 * meant ether: above zero and below one gwei.  It still means wei; the caller warns. */
bool node_amount_is_bare_dust(const struct td_wei *amount, const char *text);

#define NODE_TOKEN_SYMBOL_BYTES 17u
/* "0.", 255 decimals, a space and a symbol. */
#define NODE_TOKEN_AMOUNT_TEXT_BYTES 288u

/* Reads an amount of a token with up to 255 decimals: "12.5", the same with its symbol, or "125wei"
 * in its smallest unit. */
const char *node_token_amount_parse(struct td_wei *out, const char *text, uint32_t decimals,
                                    const char *symbol);
/* Writes such an amount as "12.5 USDC", and returns `out`. */
const char *node_token_amount_print(char out[NODE_TOKEN_AMOUNT_TEXT_BYTES],
                                    const struct td_wei *amount, uint32_t decimals,
                                    const char *symbol);
/* Copies the symbol that a token has answered with.  One that is not short, plain ASCII becomes
 * "tokens". */
void node_token_symbol(char out[NODE_TOKEN_SYMBOL_BYTES], struct td_bytes text);

/* "0x" and 40 hex digits.  Mixed case must match the checksum of EIP-55; letters of one case carry
 * none.  The zero address is refused. */
const char *node_address_parse(struct td_addr *out, const char *text);
