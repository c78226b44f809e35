/* tandem-js: runs one call's JavaScript tracer for the node (node/rpc/tracers/js_trace.h).
 *
 * Before it reads the script it limits its memory and gives up all system calls but those for
 * memory, the time, and its socket.  A fault in the engine therefore reaches nothing of the node's.
 */
#define _POSIX_C_SOURCE 200809L
#include <duktape.h>
#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define ARCHITECTURE 0 /* unknown: no script runs */
#endif

/* A result of 16 MiB exists as objects, as a text, and as the message. */
#define ADDRESS_SPACE_BYTES (256u << 20)
/* Twice the longest timeout, for a process whose node died just as it started. */
#define CPU_SECONDS 60u

/* BigInteger.js (public domain) is the bigInt of go-ethereum's tracers: Debian's node-big-integer.
 */
static const unsigned char BIG_INTEGER[] = {
#embed "/usr/share/nodejs/big-integer/BigInteger.js"
};
static const unsigned char LIBRARY[] = {
#embed "node/js/library.js"
};
static const unsigned char SYNTAX[] = {
#embed "node/js/syntax.js"
};
static const unsigned char RUNTIME[] = {
#embed "node/js/runtime.js"
};

#define ALLOW(name)                                                                                \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1),                                         \
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

static bool confine(rlim_t scale)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        ALLOW(read),
        ALLOW(write),
        ALLOW(brk),
        ALLOW(mremap),
        ALLOW(munmap),
        ALLOW(clock_gettime),
        ALLOW(gettimeofday),
        ALLOW(exit_group),
        /* Only private mappings: shared ones would outlast their count in RLIMIT_AS. */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mmap, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[3])),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, MAP_SHARED, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        /* Not fatal, because Date looks for the file of the time zone. */
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
    };
    const struct sock_fprog filter = {sizeof rules / sizeof rules[0], rules};
    const struct rlimit memory = {scale * ADDRESS_SPACE_BYTES, scale * ADDRESS_SPACE_BYTES};
    const struct rlimit cpu = {scale * CPU_SECONDS, scale * CPU_SECONDS};
    return ARCHITECTURE != 0 && setrlimit(RLIMIT_AS, &memory) == 0 &&
           prctl(PR_SET_DUMPABLE, 0L) == 0 && prctl(PR_SET_PDEATHSIG, (long)SIGKILL) == 0 &&
           setrlimit(RLIMIT_CPU, &cpu) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
           prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &filter) == 0;
}

/* Sends `from`, or if that is NULL fills `to`. */
static void transfer(void *to, const void *from, size_t len)
{
    if (len > 0 && to == NULL && from == NULL)
        _exit(1);
    for (size_t at = 0; at < len;) {
        const ssize_t moved = from != NULL ? write(STDIN_FILENO, (const char *)from + at, len - at)
                                           : read(STDIN_FILENO, (char *)to + at, len - at);
        if (moved <= 0)
            _exit(1);
        at += (size_t)moved;
    }
}

/* send(string or bytes) */
static duk_ret_t send_message(duk_context *js)
{
    size_t bytes;
    const void *data = duk_is_string(js, -1) ? duk_get_lstring(js, -1, &bytes)
                                             : duk_require_buffer_data(js, -1, &bytes);
    const uint32_t len = (uint32_t)bytes;
    transfer(NULL, &len, sizeof len);
    transfer(NULL, data, len);
    return 0;
}

/* receive(): the next message, parsed. */
static duk_ret_t receive_message(duk_context *js)
{
    uint32_t len;
    transfer(&len, NULL, sizeof len);
    transfer(duk_push_fixed_buffer(js, len), NULL, len);
    duk_buffer_to_string(js, -1);
    duk_json_decode(js, -1);
    return 1;
}

/* The argument multiplies the limits (node_rpc_scale). */
int main(int argc, char **argv)
{
    struct stat input;
    if (fstat(STDIN_FILENO, &input) != 0 || !S_ISSOCK(input.st_mode)) {
        fputs("tandem-js runs JavaScript tracers for a node, which starts it: see rpc.js_tracers\n",
              stderr);
        return 64;
    }
    duk_context *js = duk_create_heap_default();
    if (js == NULL)
        return 1;
    if (!confine(argc > 1 ? strtoul(argv[1], NULL, 10) : 1u)) {
        (void)receive_message(js);
        duk_push_string(
            js, "!tandem-js cannot confine itself: the node's system must allow seccomp filters");
        (void)send_message(js);
        return 1;
    }
    duk_eval_lstring_noresult(js, (const char *)BIG_INTEGER, sizeof BIG_INTEGER);
    duk_eval_lstring_noresult(js, (const char *)LIBRARY, sizeof LIBRARY);
    duk_eval_lstring(js, (const char *)RUNTIME, sizeof RUNTIME);
    duk_push_c_function(js, send_message, 1);
    duk_push_c_function(js, receive_message, 0);
    duk_eval_lstring(js, (const char *)SYNTAX, sizeof SYNTAX);
    (void)duk_pcall(js, 3);
    _exit(1);
}
