/* Amounts of tokens as people write them, and as they are shown. */
#include <criterion/criterion.h>
#include <string.h>

#include "cli/bridge/bridge_internal.h"

#define LARGEST "115792089237316195423570985008687907853269984665640564039457584007913129639935"

static struct bridge_asset token(uint32_t decimals)
{
    return (struct bridge_asset){.token = {{1}}, .decimals = decimals, .symbol = "USDC"};
}

Test(bridge_amount, is_read_exactly_and_shown_as_it_reads_back)
{
    static const struct {
        uint32_t decimals;
        const char *text, *units, *shown;
    } CASES[] = {
        {6, "12.5", "12500000", "12.5 USDC"},    {6, "12.5 usdc", "12500000", "12.5 USDC"},
        {6, "100USDC", "100000000", "100 USDC"}, {6, ".000001000", "1", "0.000001 USDC"},
        {6, "125wei", "125", "0.000125 USDC"},   {6, "0", "0", "0 USDC"},
        {0, "100.0", "100", "100 USDC"},         {0, LARGEST, LARGEST, LARGEST " USDC"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const struct bridge_asset asset = token(CASES[i].decimals);
        char units[TD_WEI_TEXT_BYTES], shown[BRIDGE_AMOUNT_BYTES];
        struct td_wei amount, again;
        cr_assert_null(bridge_amount_parse(&amount, &asset, CASES[i].text), "%s", CASES[i].text);
        td_wei_print(units, &amount);
        cr_expect_str_eq(units, CASES[i].units);
        cr_expect_str_eq(bridge_amount_print(shown, &asset, &amount), CASES[i].shown);
        cr_assert_null(bridge_amount_parse(&again, &asset, shown));
        cr_expect_eq(td_wei_cmp(&again, &amount), 0);
    }
}

Test(bridge_amount, is_refused_rather_than_rounded_or_guessed)
{
    static const char *const BAD[] = {"",     ".",      "1.",     "-1",        "1e6",   "1,5",
                                      "0x10", "1ether", "1.5wei", "0.0000001", "1 DAI", LARGEST};
    const struct bridge_asset asset = token(6);
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++) {
        struct td_wei amount;
        cr_expect_not_null(bridge_amount_parse(&amount, &asset, BAD[i]), "%s", BAD[i]);
    }
}

Test(bridge_amount, of_a_token_with_255_decimals_fits_its_text)
{
    const struct bridge_asset asset = token(255);
    const struct td_wei one = td_wei_of_u64(1);
    char shown[BRIDGE_AMOUNT_BYTES];
    cr_expect_eq(strlen(bridge_amount_print(shown, &asset, &one)), strlen("0. USDC") + 255u);
}
