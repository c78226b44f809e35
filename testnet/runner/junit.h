/* Results in the XML that CI systems read. */
#pragma once

#include <jansson.h>

/* Each of `cases` has a `name`, an `outcome` of "passed", "failed" or "skipped", a `text`, and
 * perhaps an `output`.  Returns 0, or -1 with errno. */
int testnet_junit_write(const char *path, const char *suite, const json_t *cases);

/* Returns a string's member, or "" if there is none. */
const char *testnet_result_text(const json_t *object, const char *key);
bool testnet_result_is(const json_t *result, const char *outcome);
/* Returns a JSON string of any bytes, with each line as a terminal can show it. */
json_t *testnet_result_string(const char *text);
