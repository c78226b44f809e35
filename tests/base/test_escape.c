/* JSON escaping by table; what jansson reads back is the independent check. */
#include <criterion/criterion.h>
#include <jansson.h>
#include <string.h>

#include "base/host/escape.h"

static void collect(void *ctx, const char *bytes, size_t len)
{
    memcpy((char *)ctx + strlen(ctx), bytes, len); /* into zeros */
}

static const struct {
    const char *text, *escaped;
} CASES[] = {
    {"", ""},
    {"Z\xC3\xBCrich \xE2\x82\xAC \xF0\x9F\x98\x80", "Z\xC3\xBCrich \xE2\x82\xAC \xF0\x9F\x98\x80"},
    {"a\"b\\", "a\\\"b\\\\"},
    {"\n\x1B[2J\x7F", "\\u000a\\u001b[2J\\u007f"},
    {"\xC2\x9B\xC2\xA0", "\\u009b\xC2\xA0"},
    {"\xC0\xAF", "\\ufffd\\ufffd"},                       /* overlong */
    {"\xED\xA0\x80", "\\ufffd\\ufffd\\ufffd"},            /* a surrogate */
    {"\xF4\x90\x80\x80", "\\ufffd\\ufffd\\ufffd\\ufffd"}, /* past U+10FFFF */
    {"x\xE2\x82", "x\\ufffd\\ufffd"},                     /* cut */
};

Test(escape, table)
{
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char out[128] = "";
        td_json_escape(collect, out, td_bytes_of_text(CASES[i].text), TD_ESCAPE_SHORT);
        cr_expect_str_eq(out, CASES[i].escaped, "row %zu: %s", i, out);
    }
}

Test(escape, numeric_form)
{
    char out[32] = "";
    td_json_escape(collect, out, td_bytes_of_text("\"\\"), TD_ESCAPE_NUMERIC);
    cr_expect_str_eq(out, "\\u0022\\u005c");
}

Test(escape, any_two_bytes_are_json_and_valid_text_reads_back)
{
    for (unsigned pair = 0x0101; pair <= 0xffff; pair++) {
        char text[3] = {(char)(pair >> 8), (char)pair}, out[32] = "\"";
        td_json_escape(collect, out, td_bytes_of_text(text), TD_ESCAPE_SHORT);
        collect(out, "\"", 1);
        json_t *read = json_loads(out, JSON_DECODE_ANY, NULL), *valid = json_string(text);
        if (read == NULL || (valid != NULL && !json_equal(read, valid)))
            cr_assert_fail("%04x: %s", pair, out);
        json_decref(read);
        json_decref(valid);
    }
}
