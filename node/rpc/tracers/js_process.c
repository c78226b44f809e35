#define _GNU_SOURCE /* posix_spawn_file_actions_addclosefrom_np */
#include "node/rpc/tracers/js_process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"

int node_js_process_start(struct node_js_process *p, const char *program, uint64_t scale)
{
    char factor[24];
    (void)snprintf(factor, sizeof factor, "%llu", (unsigned long long)scale);
    char *const arguments[] = {"tandem-js", factor, NULL}, *const environment[] = {NULL};
    posix_spawn_file_actions_t actions;
    int ends[2];
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return errno;
    posix_spawn_file_actions_init(&actions);
    int error = posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
    if (error == 0)
        error = posix_spawn_file_actions_addclosefrom_np(&actions, STDIN_FILENO + 1);
    if (error == 0)
        error = posix_spawn(&pid, program, &actions, NULL, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    if (error == 0)
        *p = (struct node_js_process){.pid = pid, .socket = ends[0]};
    else
        close(ends[0]);
    return error;
}

/* Sends `from`, or if that is NULL fills `to`. */
static enum td_error transfer(const struct node_js_process *p, void *to, const void *from,
                              size_t len)
{
    TD_ASSERT(len == 0 || to != NULL || from != NULL);
    const struct td_clock clock = td_clock_system();
    struct pollfd ready = {.fd = p->socket, .events = from != NULL ? POLLOUT : POLLIN};
    for (size_t at = 0; at < len;) {
        const uint64_t now_ns = td_clock_mono_ns(&clock);
        if (now_ns >= p->deadline_ns)
            return TD_E_CANCELLED;
        const ssize_t moved =
            from != NULL
                ? send(p->socket, (const char *)from + at, len - at, MSG_DONTWAIT | MSG_NOSIGNAL)
                : recv(p->socket, (char *)to + at, len - at, MSG_DONTWAIT);
        if (moved > 0)
            at += (size_t)moved;
        else if (moved < 0 && errno == EAGAIN)
            (void)poll(&ready, 1, (int)((p->deadline_ns - now_ns) / 1000000u) + 1);
        else
            return TD_E_IO;
    }
    return TD_OK;
}

enum td_error node_js_process_ask(struct node_js_process *p, struct td_bytes *reply,
                                  struct td_bytes message, size_t reply_max)
{
    uint32_t len = (uint32_t)message.len;
    enum td_error err = transfer(p, NULL, &len, sizeof len);
    if (err == TD_OK)
        err = transfer(p, NULL, message.ptr, len);
    if (err == TD_OK)
        err = transfer(p, &len, NULL, sizeof len);
    if (err != TD_OK)
        return err;
    if (len == 0 || len > reply_max)
        return len == 0 ? TD_E_IO : TD_E_LIMIT;
    free(p->reply);
    p->reply = malloc(len);
    *reply = td_bytes_of(p->reply, len);
    return p->reply == NULL ? TD_E_NOMEM : transfer(p, p->reply, NULL, len);
}

void node_js_process_stop(struct node_js_process *p)
{
    if (p->pid == 0)
        return;
    kill(p->pid, SIGKILL);
    while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    close(p->socket);
    free(p->reply);
    *p = (struct node_js_process){0};
}
