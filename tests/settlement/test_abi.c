/* The typed bindings, and answers that no contract gives.  test_bindings.py has the well-formed
 * ones. */
#include <criterion/criterion.h>
#include <string.h>

#include "settlement/bindings.h"

#define HUGE UINT64_MAX /* stands for a word of ones */

static uint8_t bytes[16u * L1_ABI_WORD];

static struct td_bytes words_of(const uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct td_hash word = l1_abi_word_of_u64(numbers[i]);
        memcpy(bytes + i * L1_ABI_WORD, word.b, L1_ABI_WORD);
        if (numbers[i] == HUGE)
            memset(bytes + i * L1_ABI_WORD, 0xff, L1_ABI_WORD);
    }
    return td_bytes_of(bytes, count * L1_ABI_WORD);
}
#define WORDS(...) words_of((uint64_t[]){__VA_ARGS__}, sizeof((uint64_t[]){__VA_ARGS__}) / 8u)

static enum td_error answer(struct l1_view view, struct td_bytes result)
{
    return l1_view_decode(&view, result);
}

Test(l1_abi, arguments_go_in_their_order_and_a_full_writer_says_so)
{
    uint8_t call[4u + 5u * L1_ABI_WORD];
    struct td_writer w;
    for (size_t cap = 0; cap <= sizeof call; cap++) {
        td_writer_init(&w, call, cap);
        abi_chain_request(&w, 1, (struct td_addr){{[19] = 2}}, 3, td_bytes_of(NULL, 0));
        cr_assert_eq(w.err, cap < sizeof call ? TD_E_NOSPACE : TD_OK);
    }
    cr_expect_arr_eq(call, "\x7a\x7b\x2e\xaf", 4);
    cr_expect_arr_eq(call + 4, WORDS(1, 2, 3, 128, 0).ptr, sizeof call - 4u);
}

Test(l1_abi, a_static_result_has_exactly_its_length_unless_the_caller_allows_more)
{
    struct abi_round round;
    struct l1_view view = abi_chain_round(&round);
    cr_expect(answer(view, WORDS(1, 2, 3)) == TD_OK && round.time == 1 && round.due == 3);
    cr_expect(answer(view, WORDS(1, 2)) == TD_E_MALFORMED && round.time == 0);
    cr_expect_eq(answer(view, WORDS(1, 2, 3, 4)), TD_E_MALFORMED);
    view.may_be_longer = true;
    cr_expect(answer(view, WORDS(1, 2, 3, 4)) == TD_OK && round.limit == 2);
}

Test(l1_abi, a_word_outside_its_type_is_reported_and_never_wraps)
{
    uint64_t count;
    uint8_t decimals;
    bool frozen;
    struct td_addr bridge;
    cr_expect(answer(abi_registry_set_count_u64(&count), WORDS(HUGE)) == TD_E_RANGE &&
              count == UINT64_MAX);
    cr_expect(answer(abi_erc20_decimals(&decimals), WORDS(256)) == TD_E_RANGE && decimals == 255);
    cr_expect(answer(abi_council_frozen(&frozen), WORDS(2)) == TD_E_RANGE && frozen);
    cr_expect_eq(answer(abi_chain_bridge(&bridge), WORDS(HUGE)), TD_E_RANGE);
}

Test(l1_abi, offsets_and_counts_stay_inside_the_answer_and_the_room)
{
    uint64_t room[2];
    struct abi_uint64_list list;
    const struct l1_view view = abi_council_versions(&list, L1_ABI_ROOM(room));
    cr_assert_eq(answer(view, WORDS(32, 2, 7, 8)), TD_OK);
    cr_expect(list.items == room && list.count == 2 && room[0] == 7 && room[1] == 8);
    const uint64_t bad[][5] = {
        {32, 3, 7, 8, 9}, {96, 0, 0, 2, 7},   {160},      {161},
        {HUGE},           {UINT64_MAX - 31u}, {32, HUGE}, {32, UINT64_C(1) << 59}};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        cr_expect(answer(view, words_of(bad[i], 5)) == TD_E_MALFORMED && list.count == 0, "%zu", i);
}

Test(l1_abi, several_results_are_a_tuple_without_an_offset_and_a_string_is_copied)
{
    struct td_addr members[1];
    struct abi_chain_committee_result c;
    cr_assert_eq(answer(abi_chain_committee(&c, L1_ABI_ROOM(members)), WORDS(5, 64, 1, 9)), TD_OK);
    cr_expect(c.value0 == 5 && c.value1.count == 1 && members[0].b[19] == 9);
    uint8_t room[32];
    struct td_bytes text;
    const struct l1_view view = abi_erc20_symbol(&text, L1_ABI_ROOM(room));
    cr_expect(answer(view, WORDS(32, 32, 'x')) == TD_OK && text.ptr == room && room[31] == 'x');
    cr_expect_eq(answer(view, WORDS(32, 33, 0, 0)), TD_E_MALFORMED);
}

Test(l1_abi, an_event_needs_its_topic_and_its_number_of_topics)
{
    struct abi_message_hub_enrolled_event e;
    struct l1_log log = {
        .topics = {l1_abi_id(&ABI_MESSAGE_HUB_ENROLLED_EVENT), l1_abi_word_of_u64(6)},
        .data = WORDS(9)};
    for (log.topic_count = 0; log.topic_count <= 4; log.topic_count++)
        cr_expect_eq(abi_message_hub_enrolled_event(&e, &log), log.topic_count == 2);
    cr_expect(e.chain_id == 6 && e.chain.b[19] == 9);
    log.topic_count = 2;
    log.topics[0].b[31] ^= 1;
    cr_expect_not(abi_message_hub_enrolled_event(&e, &log));
}
