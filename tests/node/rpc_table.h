/* A small chain, and tables of calls to it: each row has a part that its answer must have and one
 * that it must not.  For one file of a test program. */
#pragma once

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/node/rpc_fake.h"

#define RICH "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"
#define MADE "0xf2e246bb76df876cef8b38ae84130f4f55de395b" /* its first contract */
#define A "0xaa00000000000000000000000000000000000000"
#define B "0xbb00000000000000000000000000000000000000"
#define IDENTITY "0x0000000000000000000000000000000000000004"
#define BRIDGE "0x0000000000000000000000000000000000008001"
#define WORD(two_digits)                                                                           \
    "0x00000000000000000000000000000000000000000000000000000000000000" two_digits

#define CODE(addr, code) "'" addr "':{'code':'" code "'}"
#define TRACE(code, more, options)                                                                 \
    "{'to':'" A "'" more "},'latest',{'stateOverrides':{" CODE(A, code) "}," options "}"

static struct rpc_world w;

/* Block 1: an invalid entry, the contract's creation, its slot 1 = 5 with a log, a transfer. */
static void open_world(void)
{
    static const struct td_addr CREATED = {{0xf2, 0xe2, 0x46, 0xbb, 0x76, 0xdf, 0x87,
                                            0x6c, 0xef, 0x8b, 0x38, 0xae, 0x84, 0x13,
                                            0x0f, 0x4f, 0x55, 0xde, 0x39, 0x5b}};
    genesis_version = 2;
    rpc_world_open(&w, NULL);
    bed_transfer_at(&w.bed, 1, &CREATED, 99);
    bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES));
    bed_call(&w.bed, 0, &CREATED, td_bytes_of(NULL, 0));
    bed_call(&w.bed, 0, &(struct td_addr){{1}}, td_bytes_of(NULL, 0));
    rpc_world_block(&w);
    rpc_world_block(&w);
}

static void close_world(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

/* All with ' for ". */
struct row {
    const char *method, *params, *has, *lacks;
};

static void replace(char *text, char from, char to)
{
    for (char *at = text; (at = strchr(at, from)) != NULL;)
        *at = to;
}

static void check(struct row r)
{
    static char params[2048], answer[16384];
    (void)snprintf(params, sizeof params, "%s", r.params);
    replace(params, '\'', '"');
    (void)snprintf(answer, sizeof answer, "%s", rpc_call(&w, 1, r.method, "%s", params));
    replace(answer, '"', '\'');
    cr_expect(strstr(answer, r.has) != NULL && (r.lacks == NULL || strstr(answer, r.lacks) == NULL),
              "%s(%s): %.400s", r.method, r.params, answer);
}

#define CHECK(rows)                                                                                \
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows)[0]; i++)                                    \
    check((rows)[i])
