/* A JSON-RPC server in a thread of the test, on 127.0.0.1.  It serves one request at a time. */
#pragma once

#include <jansson.h>
#include <pthread.h>

struct rpc_stub {
    /* Runs on the server's thread, and returns a new {"result": …} or {"error": …}. */
    json_t *(*answer)(void *ctx, const char *method, const json_t *params);
    void *ctx;
    char url[40];
    int listener;
    pthread_t thread;
};

/* The caller has set `answer` and `ctx`. */
void rpc_stub_start(struct rpc_stub *s);
void rpc_stub_stop(struct rpc_stub *s);

/* {"result": value}; takes the value. */
json_t *rpc_stub_result(json_t *value);
