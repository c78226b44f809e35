/* An initializer must clear all of a union in the node, as it does in the guest.  GCC 15 and later
 * do that only with a flag, and else leave old bytes behind the named member. */
#include <criterion/criterion.h>
#include <stdint.h>
#include <string.h>

union body {
    uint8_t small;
    uint8_t large[64];
};

struct message {
    uint8_t kind;
    union body body;
};

static void begin_body(union body *out)
{
    *out = (union body){0};
}

static void begin_message(struct message *out)
{
    *out = (struct message){.kind = 1, .body.small = 2};
}

/* The calls go through volatile pointers, so that the compiler keeps the old bytes. */

Test(initializers, zero_clears_a_whole_union)
{
    void (*volatile begin)(union body *) = begin_body;
    const uint8_t want[sizeof(union body)] = {0};
    union body body;
    memset(&body, 0xaa, sizeof body);
    begin(&body);
    cr_expect_arr_eq(body.large, want, sizeof want);
}

Test(initializers, a_small_member_clears_the_rest)
{
    void (*volatile begin)(struct message *) = begin_message;
    const uint8_t want[sizeof(union body)] = {2};
    struct message message;
    memset(&message, 0xaa, sizeof message);
    begin(&message);
    cr_expect_arr_eq(message.body.large, want, sizeof want);
}
