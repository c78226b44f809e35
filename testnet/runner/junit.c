#define _POSIX_C_SOURCE 200809L
#include "testnet/runner/junit.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/text.h"

const char *testnet_result_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

bool testnet_result_is(const json_t *result, const char *outcome)
{
    return strcmp(testnet_result_text(result, "outcome"), outcome) == 0;
}

json_t *testnet_result_string(const char *text)
{
    char *shown = NULL;
    size_t size;
    FILE *memory = open_memstream(&shown, &size);
    TD_ASSERT(memory != NULL);
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        td_text_print(memory, td_bytes_of(text, len));
        fputs(text[len] == '\n' ? "\n" : "", memory);
    }
    (void)fclose(memory);
    json_t *string = json_string(shown);
    free(shown);
    return string;
}

static void escaped(FILE *f, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '<')
            fputs("&lt;", f);
        else if (*text == '>')
            fputs("&gt;", f);
        else if (*text == '&')
            fputs("&amp;", f);
        else if (*text == '"')
            fputs("&quot;", f);
        else
            fputc(*text, f);
    }
}

static void write_case(FILE *f, const json_t *one)
{
    const char *element = testnet_result_is(one, "failed") ? "failure" : "skipped";
    fputs("  <testcase classname=\"testnet\" name=\"", f);
    escaped(f, testnet_result_text(one, "name"));
    if (testnet_result_is(one, "passed")) {
        fputs("\"/>\n", f);
        return;
    }
    fprintf(f, "\"><%s message=\"", element);
    escaped(f, testnet_result_text(one, "text"));
    fputs("\">", f);
    escaped(f, testnet_result_text(one, "output"));
    fprintf(f, "</%s></testcase>\n", element);
}

int testnet_junit_write(const char *path, const char *suite, const json_t *cases)
{
    size_t failed = 0, skipped = 0;
    FILE *f = fopen(path, "we");
    if (f == NULL)
        return -1;
    for (size_t i = 0; i < json_array_size(cases); i++) {
        failed += testnet_result_is(json_array_get(cases, i), "failed");
        skipped += testnet_result_is(json_array_get(cases, i), "skipped");
    }
    fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"", f);
    escaped(f, suite);
    fprintf(f, "\" tests=\"%zu\" failures=\"%zu\" errors=\"0\" skipped=\"%zu\">\n",
            json_array_size(cases), failed, skipped);
    for (size_t i = 0; i < json_array_size(cases); i++)
        write_case(f, json_array_get(cases, i));
    fputs("</testsuite>\n", f);
    const bool good = !ferror(f);
    return fclose(f) == 0 && good ? 0 : -1;
}
