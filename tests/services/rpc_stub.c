#define _POSIX_C_SOURCE 200809L
#include "tests/services/rpc_stub.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/core/assert.h"

json_t *rpc_stub_result(json_t *value)
{
    return json_pack("{s:o}", "result", value);
}

static void serve_one(const struct rpc_stub *s, int fd)
{
    FILE *in = fdopen(fd, "r");
    char line[256];
    while (fgets(line, sizeof line, in) != NULL && line[0] != '\r')
        ;
    json_t *request = json_loadf(in, JSON_DISABLE_EOF_CHECK, NULL);
    if (request != NULL) {
        json_t *answer = s->answer(s->ctx, json_string_value(json_object_get(request, "method")),
                                   json_object_get(request, "params"));
        (void)json_object_set(answer, "id", json_object_get(request, "id"));
        char *text = json_dumps(answer, JSON_COMPACT);
        (void)dprintf(fd, "HTTP/1.0 200 OK\r\n\r\n%s", text);
        free(text);
        json_decref(answer);
    }
    json_decref(request);
    (void)fclose(in);
}

static void *serve(void *stub)
{
    const struct rpc_stub *s = stub;
    for (int fd; (fd = accept(s->listener, NULL, NULL)) >= 0;)
        serve_one(s, fd);
    return NULL;
}

void rpc_stub_start(struct rpc_stub *s)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    (void)signal(SIGPIPE, SIG_IGN);
    s->listener = socket(AF_INET, SOCK_STREAM, 0);
    TD_ASSERT(s->listener >= 0);
    TD_ASSERT(bind(s->listener, (struct sockaddr *)&at, len) == 0 && listen(s->listener, 4) == 0);
    TD_ASSERT(getsockname(s->listener, (struct sockaddr *)&at, &len) == 0);
    (void)snprintf(s->url, sizeof s->url, "http://127.0.0.1:%d", ntohs(at.sin_port));
    TD_ASSERT(pthread_create(&s->thread, NULL, serve, s) == 0);
}

void rpc_stub_stop(struct rpc_stub *s)
{
    (void)shutdown(s->listener, SHUT_RDWR);
    (void)pthread_join(s->thread, NULL);
    (void)close(s->listener);
}
