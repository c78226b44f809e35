#define _POSIX_C_SOURCE 200809L
#include "cli/prover/prover.h"
#include "chain/genesis/commitment.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chain/genesis/genesis.h"
#include "cli/prover/check/check.h"
#include "cli/prover/legacy/prover.h"
#include "cli/prover/prover_bench.h"
#include "cli/prover/prover_fleet.h"
#include "cli/prover/prover_list.h"
#include "cli/prover/subcommands.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/image.h"
#include "home/l1_client.h"
#include "home/log.h"
#include "l1/calls/guest.h"
#include "prover/legacy/legacy.h"
#include "services/worker/prover_batch.h"
#include "services/worker/prover_device.h"
#include "services/worker/prover_health.h"
#include "services/worker/prover_take.h"

#define PIPED_BYTES_MAX ((size_t)4 << 30) /* of a proof that is no file: some 400 segments */

/* Each step's part of a whole proof, in hundredths: for the time left. */
static const uint8_t SHARES[NODE_PROVER_STEPS] = {4, 22, 24, 24, 6, 8, 11, 1};

static const char OPTIONS[] =
    "  --elf IMAGE    the guest program: a file, or one of Tandem's own (tandem-guest.elf)\n"
    "  --guest RELEASE  without --elf, the guest of 0.5 (the default), of 0.4 and 0.3, or of 0.2\n"
    "  --set NAME     parameters: B (segments, leaves, joins), S (last), F (for L1), O (to wrap)\n"
    "  --wrap         final, keys: a pairing proof\n"
    "  --setup FILE   its set-up (prover.setup), or `development`\n"
    "  --threads N    of work (all cores)\n"
    "  --device N     prove on this GPU, whatever prover.mode and prover.devices say\n"
    "  --repeat N     bench: each proof N times more, prover.in_flight at once (GPU: 32, CPU: 0)\n"
    "  --gas-rate N   bench: say what N gas a second need (1000000)\n"
    "  --scale X      check: the size of its workloads, and above 1 its time limits (1)\n"
    "  --limit TIME   check: for each part, instead of that part's own limit\n"
    "  --out FILE     a new file for what is made\n"
    "  --name NAME    of a worker in the list of jobs (host and process)\n"
    "  --lease TIME   without a sign of life after which a worker loses its job (60s)\n"
    "  --listen HOST:PORT  where a worker serves /livez, /readyz, /healthz and /metrics\n"
    "  --onchain      the contract on L1 at --verifier ADDRESS verifies, too; --l1 URL is a node\n"
    "                 of L1, --sender FILE holds the key of the account that pays, or [l1] has "
    "them\n"
    "  --prover.mem_limit BYTES  at most so much memory; a run is cut into segments that fit\n"
    "\n"
    "Exit: 0 done; 1 the proof is not valid, a set proves less than 128 bits, or a part of the\n"
    "check failed; 64 usage; 66 no such file or proof; 69 the job store does not answer; 73 FILE\n"
    "is there already; 74 input or output failed; 78 not a guest image, or that of another\n"
    "program; 84 it cannot be proven here.\n";

/* ---- what people see */

/* One line, drawn over; nothing where nobody looks.  The proof is number `index` of `count`. */
static bool draw(struct prover_command *c, enum node_prover_step step, double part, uint32_t index,
                 uint32_t count)
{
    double done = 100.0 * index, seconds = (double)(prover_now_ns() - c->begun_ns) / 1e9;
    if (isatty(fileno(c->err)) == 0)
        return !c->stopped;
    for (uint32_t s = 0; s < (uint32_t)step; s++)
        done += SHARES[s];
    done += SHARES[step] * part;
    fputs("\r\033[K", c->err);
    if (c->job != 0)
        fprintf(c->err, "job %" PRIu64 " ", c->job);
    if (count > 1)
        fprintf(c->err, "segment %" PRIu32 "/%" PRIu32 " ", index + 1, count);
    fprintf(c->err, "[%u/%u] %s, %.0f %%, %.0f s", (unsigned)step + 1, (unsigned)NODE_PROVER_STEPS,
            node_prover_step_text(step), done / count, seconds);
    if (done > SHARES[0])
        fprintf(c->err, ", about %.0f s left", seconds * (100.0 * count - done) / done);
    if (step == NODE_PROVER_VERIFY && part >= 1)
        fputs("\r\033[K", c->err);
    fflush(c->err);
    c->drawn = true;
    return !c->stopped;
}

bool prover_progress(void *self, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    return draw(self, step, (double)part / parts, 0, 1);
}

void prover_print_output(FILE *to, const uint32_t output[RV32_OUTPUT_WORDS])
{
    fputs("0x", to);
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        fprintf(to, "%08" PRIx32, output[i]);
}

void prover_print_run(const struct prover_command *c, const struct node_proof *proof)
{
    double all = 0;
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        all += proof->seconds[s];
    if (proof->cycles > 0)
        fprintf(c->out, "%" PRIu64 " cycles, ", proof->cycles);
    fprintf(c->out, "%.1f M cells (%.1f M used), %zu KiB of proof, %.1f s",
            (double)proof->cells / 1e6, (double)proof->cells_used / 1e6, proof->len >> 10, all);
    fprintf(c->out, ", %.2f GiB", (double)proof->peak_bytes / (1 << 30));
    if (proof->gpu.counts.proofs > 0)
        fprintf(c->out, " and %.2f GiB on the GPU", (double)proof->gpu.peak_bytes / (1 << 30));
    if (proof->segments > 0)
        fprintf(c->out, ", %" PRIu32 " segment%s", proof->segments, proof->segments > 1 ? "s" : "");
    fputc('\n', c->out);
}

/* ---- run */

/* The proofs wait in a file without a name, so that an interrupted run leaves nothing behind. */
struct running {
    struct prover_command *c;
    FILE *spool; /* NULL without --out */
    uint32_t index, count;
};

static bool on_step(void *self, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    const struct running *r = self;
    return draw(r->c, step, (double)part / parts, r->index, r->count);
}

static void on_segment(void *self, uint32_t index, uint32_t count)
{
    struct running *r = self;
    r->index = index;
    r->count = count;
}

static enum td_error on_bytes(void *self, struct td_bytes bytes, char text[NODE_PROVER_TEXT_BYTES])
{
    const struct running *r = self;
    if (r->spool == NULL ||
        (fwrite(bytes.ptr, 1, bytes.len, r->spool) == bytes.len && fflush(r->spool) == 0))
        return TD_OK;
    snprintf(text, NODE_PROVER_TEXT_BYTES, "%.160s: %s", r->c->file, strerror(errno));
    return TD_E_IO;
}

/* Before hours of work: is there a place for --out? */
static int spool_open(struct running *r, const char *file)
{
    struct prover_command *c = r->c;
    char path[PATH_MAX];
    struct stat status;
    int fd = -1;

    if (lstat(file, &status) == 0)
        errno = EEXIST;
    else if (snprintf(path, sizeof path, "%s.XXXXXX", file) >= (int)sizeof path)
        errno = ENAMETOOLONG;
    else if ((fd = mkstemp(path)) >= 0 && unlink(path) == 0)
        r->spool = fdopen(fd, "w+");
    if (r->spool != NULL)
        return NODE_EXIT_OK;
    int cause = errno;
    if (fd >= 0)
        close(fd);
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_CANT_CREATE, "%s: %s", file, strerror(cause));
}

int prover_check_new(struct prover_command *c, const char *path)
{
    struct running r = {.c = c};
    const int code = spool_open(&r, path);
    if (r.spool != NULL)
        fclose(r.spool);
    return code;
}

static int spool_save(const struct running *r, size_t len)
{
    struct prover_command *c = r->c;
    void *bytes = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fileno(r->spool), 0);
    if (bytes == MAP_FAILED)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_IO, "%s: %s", c->file, strerror(errno));
    int code = prover_write_new(&c->w, c->file, bytes, len);
    munmap(bytes, len);
    return code;
}

static int run_input(struct running *r, struct td_bytes input)
{
    struct prover_command *c = r->c;
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof proof;

    c->begun_ns = prover_now_ns();
    enum td_error err = node_prover_prove_to(&proof, &c->w.prover, input,
                                             &(struct node_sink){on_bytes, on_segment, r},
                                             &(struct node_prover_watch){on_step, r}, text);
    if (c->drawn)
        fputs("\r\033[K", c->err);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, err == TD_E_IO ? NODE_EXIT_IO : NODE_EXIT_PROVER,
                             "%s", text);
    int code = r->spool != NULL ? spool_save(r, proof.len) : NODE_EXIT_OK;
    if (code == NODE_EXIT_OK) {
        fputs("output ", c->out);
        prover_print_output(c->out, proof.output);
        fputc('\n', c->out);
        prover_print_run(c, &proof);
    }
    return code;
}

static bool wants_set_b(const struct prover_command *c)
{
    return c->set_name == NULL || prv_set_named(c->set_name)->id == PRV_SET_BASE;
}

static int run(struct prover_command *c)
{
    struct running r = {.c = c, .count = 1};
    size_t len;
    if (c->onchain || c->wrap || !wants_set_b(c))
        return prover_final(c);
    uint8_t *input = node_guest_input_read(c->err, "prover run", c->cli.words[0], &len);
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    c->w.proves = true;
    c->w.device_news = c->err;
    int code = c->file != NULL ? spool_open(&r, c->file) : NODE_EXIT_OK;
    if (code == NODE_EXIT_OK)
        code = prover_load(&c->w);
    if (code == NODE_EXIT_OK)
        code = run_input(&r, td_bytes_of(input, len));
    if (r.spool != NULL)
        fclose(r.spool);
    free(input);
    return code;
}

/* ---- verify, inspect */

/* Call `use` with the file that the first word names; a run's may be larger than the memory. */
static int with_proof(struct prover_command *c, const char *command,
                      int (*use)(struct prover_command *c, struct td_bytes proof))
{
    struct stat status;
    void *bytes = MAP_FAILED;
    size_t len = 0;
    int code, fd = -1;

    if (stat(c->cli.words[0], &status) == 0 && S_ISREG(status.st_mode))
        fd = open(c->cli.words[0], O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        len = (size_t)status.st_size;
        bytes = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
        close(fd);
    }
    if (bytes != MAP_FAILED) {
        code = use(c, td_bytes_of(bytes, len));
        munmap(bytes, len);
        return code;
    }
    bytes = node_file_read(c->err, command, c->cli.words[0], 0, PIPED_BYTES_MAX, &len);
    code = bytes != NULL ? use(c, td_bytes_of(bytes, len)) : NODE_EXIT_NO_INPUT;
    free(bytes);
    return code;
}

int prover_not_valid(struct prover_command *c, const char *why)
{
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "not valid: %s", why);
}

int prover_valid(struct prover_command *c, const uint32_t output[RV32_OUTPUT_WORDS],
                 const struct prv_key *key, struct td_bytes proof)
{
    fputs("valid; output ", c->out);
    prover_print_output(c->out, output);
    fputc('\n', c->out);
    return c->onchain ? prover_post(c, key, proof) : NODE_EXIT_OK;
}

/* Each release calls its own guest so, and a job or proof says whose it is. */
static void take_either_guest(struct prover_command *c)
{
    if (c->elf_path != NULL && strcmp(c->elf_path, NODE_GUESTS[NODE_GUEST_NEWEST].file) == 0 &&
        access(c->elf_path, F_OK) != 0)
        c->w.config.elf_path = NULL;
}

static int verify_run(struct prover_command *c, struct td_bytes file)
{
    struct prv_chain_result result;
    struct prv_header last;
    uint32_t segments;
    take_either_guest(c);
    const bool chooses = c->guest == NULL && prv_run_inspect(&last, &segments, file);
    if (chooses && last.set == PRV_SET_BASE)
        c->w.config.guest = NODE_GUEST_0_2;
    int code = prover_load(&c->w);
    if (code == NODE_EXIT_OK && chooses && c->w.config.elf_path == NULL &&
        c->w.config.guest == NODE_GUEST_NEWEST &&
        !td_p2_digest_eq(&last.key_id, &c->w.prover.key.key.id)) {
        prover_close(&c->w);
        c->w.config.guest = NODE_GUEST_0_3;
        code = prover_load(&c->w);
    }
    if (code != NODE_EXIT_OK)
        return code;
    if (!wants_set_b(c))
        return prover_not_valid(c, prv_verdict_text(PRV_OTHER_SET));
    if (node_prover_verify_run(&result, &c->w.prover, file))
        return prover_valid(c, result.output, &c->w.prover.key.key, file);
    if (result.segments <= 1)
        return prover_not_valid(c, prv_chain_text(&result));
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED,
                         "not valid: %s (segment %" PRIu32 " of %" PRIu32 ")",
                         prv_chain_text(&result), result.at + 1, result.segments);
}

static int verify_bytes(struct prover_command *c, struct td_bytes proof)
{
    struct prv_header header;
    if (wrap_is_file(proof))
        return prover_verify_wrap(c, proof);
    if (!prv_header_decode(&header, proof))
        return verify_run(c, proof);
    const struct prv_set *set = prv_set_get(header.set);
    if (c->set_name != NULL && (set == NULL || set->name[0] != c->set_name[0]))
        return prover_not_valid(c, prv_verdict_text(PRV_OTHER_SET));
    return prv_legacy_is_proof(proof) ? prover_verify_legacy(c, proof)
                                      : prover_verify_aggregate(c, proof);
}

static int verify(struct prover_command *c)
{
    return with_proof(c, "prover verify", verify_bytes);
}

void prover_print_digest(FILE *to, const struct td_p2_digest *digest)
{
    fputs("0x", to);
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        fprintf(to, "%08" PRIx32, digest->e[i].v);
    fputc('\n', to);
}

static int unchecked(struct prover_command *c)
{
    fputs("unchecked: `tandem prover verify` says whether it is valid\n", c->out);
    return NODE_EXIT_OK;
}

static int inspect_bytes(struct prover_command *c, struct td_bytes proof)
{
    struct prv_header header;
    uint32_t output[RV32_OUTPUT_WORDS], segments = 0;
    if (prover_inspect_wrap(c, proof))
        return unchecked(c);
    if (!prv_run_inspect(&header, &segments, proof) && !prv_header_decode(&header, proof))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "%s is no proof%s",
                             c->cli.words[0], segments > 0 ? ", or only the beginning of one" : "");
    const struct prv_set *set = prv_set_get(header.set);
    fprintf(c->out, "set      %s\nbytes    %zu\nkey      ", set == NULL ? "unknown" : set->name,
            proof.len);
    prover_print_digest(c->out, &header.key_id);
    if (node_proof_output(output, proof) || prover_legacy_output(output, proof)) {
        fputs("output   ", c->out);
        prover_print_output(c->out, output);
        fputs("\n", c->out);
    }
    if (segments > 0)
        fprintf(c->out, "segments %" PRIu32 "\n", segments);
    return unchecked(c);
}

static int inspect(struct prover_command *c)
{
    return with_proof(c, "prover inspect", inspect_bytes);
}

/* In the home of a chain with L1 endpoints, selects the guest that it proves with.  Returns an
 * exit code: it fails if L1 does not tell. */
static int choose_guest(struct prover_command *c)
{
    char path[NODE_PATH_BYTES], cache[NODE_PATH_BYTES], text[160];
    struct node_genesis genesis;
    struct node_genesis_error why;
    struct node_l1_at at;
    uint64_t version;
    int code = NODE_EXIT_OK;
    node_cli_home_path(path, &c->cli, "genesis.json");
    node_cli_home_path(cache, &c->cli, NODE_COMMITMENT_FILE);
    if (node_genesis_load_cached(&genesis, path, cache, &why) != TD_OK)
        return code;
    const struct td_addr chain = genesis.contract;
    node_genesis_free(&genesis);
    if (td_addr_is_zero(&chain) || node_l1_rpc_new(&at.rpc, &c->cli.config, c->l1, text) != TD_OK)
        return code;
    const bool answers = l1_rpc_head(at.rpc, L1_LATEST, &at.head) == TD_OK;
    enum td_error err =
        answers ? node_l1_view(&at, &chain, abi_chain_proven_version(&version)) : TD_E_IO;
    if (err == TD_OK)
        err = node_l1_choose_guest(&at, &chain, (uint32_t)version, &c->cli.config,
                                   prover_newest_program(&c->w), &c->w.config.guest);
    if (err == TD_E_NOTFOUND)
        node_cli_warn(&c->cli, c->err,
                      "L1 lists no guest for this chain: these are the keys of a new deployment");
    else if (err != TD_OK)
        code = node_cli_fail(
            &c->cli, c->err, NODE_EXIT_UNAVAILABLE,
            "L1 did not say which guest this chain proves with: %s\nName it with --guest",
            l1_rpc_why(at.rpc));
    else if (c->w.config.guest != NODE_GUEST_NEWEST)
        (void)fprintf(
            c->err, "This chain proves with release %s's guest; --guest %s shows the newest.\n",
            NODE_GUESTS[c->w.config.guest].release, NODE_GUESTS[NODE_GUEST_NEWEST].release);
    l1_rpc_free(at.rpc);
    return code;
}

static int keys(struct prover_command *c)
{
    if (c->wrap || c->setup_name != NULL)
        return prover_wrap_keys(c);
    if (c->file != NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--out is for the key of --wrap");
    int code = c->guest == NULL && c->elf_path == NULL ? choose_guest(c) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (!wants_set_b(c) || (c->elf_path == NULL && c->set_name == NULL))
        return prover_whitelist(c);
    code = prover_load(&c->w);
    if (code == NODE_EXIT_OK)
        prover_print_digest(c->out, &c->w.prover.key.key.id);
    return code;
}

/* ---- the job store */

static int batch(struct prover_command *c)
{
    return prover_batch(&c->w, c->cli.words, c->cli.word_count);
}

static int add(struct prover_command *c)
{
    return prover_add(&c->w, c->cli.words[0]);
}

static int work(struct prover_command *c)
{
    char text[NODE_SETUP_TEXT_BYTES];
    const int code = c->listen != NULL ? prover_health_serve(&c->w, c->listen) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    const enum td_error err = node_setup_open(&c->setup, &c->cli, c->setup_name, text);
    if (err != TD_OK && c->setup_name != NULL)
        return node_setup_exit(&c->cli, c->err, err, text);
    if (err != TD_OK) /* the chain then depends on this worker's hash proofs */
        prover_warn(&c->w, NODE_T_NO_SETUP, "this worker goes on without the set-up", 0, text);
    take_either_guest(c);
    return prover_work_on_devices(&c->w);
}

static int list(struct prover_command *c)
{
    return prover_list(&c->w);
}

static int fleet(struct prover_command *c)
{
    if (strcmp(c->cli.words[0], "serve") == 0 && c->cli.json)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "serve has no result in JSON");
    if (strcmp(c->cli.words[0], "serve") == 0)
        return prover_fleet(&c->w, PROVER_FLEET_SERVE);
    if (strcmp(c->cli.words[0], "status") == 0)
        return prover_fleet(&c->w, c->cli.json ? PROVER_FLEET_JSON : PROVER_FLEET_TEXT);
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "it is `fleet status` or `fleet serve`");
}

/* The first word; 0 after a complaint. */
static uint64_t job_named(struct prover_command *c)
{
    uint64_t id;
    if (node_cli_number(&id, c->cli.words[0], 1, INT64_MAX))
        return id;
    node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "not a job's number: \"%.20s\"",
                  c->cli.words[0]);
    return 0;
}

static int get(struct prover_command *c)
{
    if (c->file == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--out FILE is missing");
    uint64_t id = job_named(c);
    take_either_guest(c);
    return id == 0 ? NODE_EXIT_USAGE : prover_get(&c->w, id, c->file);
}

static int retry(struct prover_command *c)
{
    uint64_t id = job_named(c);
    return id == 0 ? NODE_EXIT_USAGE : prover_retry(&c->w, id);
}

/* ---- dispatch */

static void on_job(void *self, uint64_t id)
{
    struct prover_command *c = self;
    if (id == 0 && c->drawn)
        fputs("\r\033[K", c->err);
    c->begun_ns = prover_now_ns();
    c->job = id;
}

static bool flag_number(struct prover_command *c, uint32_t *out, const char *name, const char *text,
                        uint32_t least, uint32_t most, bool seconds)
{
    uint64_t number = 0;
    bool good =
        text == NULL || (seconds ? node_cli_duration(&number, text, NODE_CLI_SECOND_NS, least, most)
                                 : node_cli_number(&number, text, least, most));
    if (!good)
        node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                      "%s is %" PRIu32 " .. %" PRIu32 "%s, not \"%.20s\"", name, least, most,
                      seconds ? " seconds" : "", text);
    *out = (uint32_t)number;
    return good;
}

static bool names_guest(const char *release, const struct node_guest_info *guest)
{
    return strcmp(release, guest->release) == 0 ||
           (guest->also != NULL && strcmp(release, guest->also) == 0);
}

static int configure(struct prover_command *c)
{
    struct node_worker_config *to = &c->w.config;
    node_log_init(&c->log, &c->cli.config, node_log_sink_stream(c->err));
    *to = (struct node_worker_config){.options = &c->cli.config,
                                      .home = c->cli.home,
                                      .log = &c->log,
                                      .err = c->err,
                                      .command = c->cli.spec->command,
                                      .out = c->out,
                                      .elf_path = c->elf_path,
                                      .name = c->worker,
                                      .setup = &c->setup,
                                      .has_device = c->device != NULL,
                                      .progress = {prover_progress, c},
                                      .job = on_job};
    while (c->guest != NULL && !names_guest(c->guest, &NODE_GUESTS[to->guest]))
        if (++to->guest == NODE_GUEST_COUNT)
            return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                                 "--guest is 0.5, 0.4, 0.3 or 0.2, not \"%.20s\"", c->guest);
    bool good =
        flag_number(c, &to->threads, "--threads", c->threads, 1, TD_POOL_THREADS_MAX + 1u, false) &&
        flag_number(c, &to->lease_s, "--lease", c->lease, 1, 86400, true) &&
        flag_number(c, &to->device, "--device", c->device, 0, 255, false);
    return good ? prover_verifier(c, &c->verifier_address) : NODE_EXIT_USAGE;
}

struct command {
    const char *name;
    int (*run)(struct prover_command *c);
    uint16_t words_min, words_max;
    const char *flags;
    const char *words, *about;
};

#define GUEST "--elf --guest --threads --device "
#define SETS "--set --setup "
#define ONCHAIN "--onchain --verifier --l1 --sender"

static const struct command COMMANDS[] = {
    {"run", run, 1, 1, GUEST SETS "--out --wrap " ONCHAIN,
     "INPUT [--elf IMAGE] [--out FILE] [--onchain --verifier ADDRESS …]",
     "prove what the guest program does with the bytes of INPUT, segment by segment.  --onchain:\n"
     "      INPUT is a block's witness, and this is `final` and `verify --onchain` in one"},
    {"verify", verify, 1, 1, GUEST SETS ONCHAIN,
     "PROOF [--elf IMAGE] [--onchain --verifier ADDRESS [--l1 URL] [--sender FILE]]",
     "check PROOF and print the output that it shows"},
    {"inspect", inspect, 1, 1, "", "PROOF", "what PROOF says of itself, unchecked"},
    {"bench", prover_bench, 0, 2, GUEST "--out --repeat --gas-rate",
     "[WITNESS WITNESS | [INPUT] [--elf IMAGE]] [--device N] [--repeat N] [--gas-rate N] [--json]",
     "prove two runs (by default blocks of 40 transfers), their leaves and a join, or one run of\n"
     "      any program; show where the time goes, and how many cores a gas rate needs"},
    {"check", prover_check, 0, NODE_CLI_WORDS_MAX, GUEST "--out --scale --limit",
     "[PART…] [--device N] [--scale X] [--limit TIME] [--out FILE] [--json]",
     "test and measure a GPU in a few minutes, and write a report.  The parts are card,\n"
     "      self-check, plain, proof, kernels, transfers, erc20, swaps, latency, profile and\n"
     "      network; and, only if it is named, sanitizer"},
    {"final", prover_final, 1, 1, GUEST SETS "--out --wrap " ONCHAIN,
     "WITNESS [--out FILE] [--wrap [--setup FILE]]",
     "prove a witness for L1: its segments, their aggregation and the final proof"},
    {"batch", batch, 1, NODE_CLI_WORDS_MAX, GUEST, "WITNESS…",
     "add the jobs for one proof for L1 of several runs, each of which begins where the one\n"
     "      before ended: `tandem exec block --each --witness` writes them"},
    {"add", add, 1, 1, GUEST, "INPUT [--elf IMAGE]", "add a job: the proof that `run` makes"},
    {"work", work, 0, 0, GUEST "--name --lease --listen --setup",
     "[--elf IMAGE] [--name NAME] [--lease TIME] [--listen HOST:PORT]",
     "be a worker for the jobs in HOME/data/jobs.db or at prover.queue, until told to stop"},
    {"list", list, 0, 0, "", "", "the jobs, who works on them, and how long it will take"},
    {"fleet", fleet, 1, 1, "", "status [--json] | serve [--ops.listen HOST:PORT]",
     "workers, jobs and throughput: shown once, or served to Prometheus"},
    {"get", get, 1, 1, GUEST SETS "--out", "JOB --out FILE [--elf IMAGE]",
     "verify a finished job's proof and take it out"},
    {"retry", retry, 1, 1, "", "JOB", "try a job again that failed"},
    {"keys", keys, 0, 0, GUEST SETS "--out --wrap", "[--elf IMAGE | --wrap | --setup FILE]",
     "program identities, verifying keys and W, as L1 pins them; or the key of one image"},
    {"contract", prover_contract, 0, 0, GUEST "--out --set", "--out FILE",
     "the verifying key as the contract on L1 wants it"},
    {"setup", prover_setup, 1, 2, GUEST "--out --setup", "check [FILE] | make FILE",
     "check the set-up of pairing proofs; or write the development one, for tests"},
    {"security", prover_security, 0, 0, "", "",
     "bits that are proven of each parameter set, round by round"},
};

static void print_command(FILE *to, const struct command *command)
{
    fprintf(to, "tandem prover %s%s%s\n      %s\n", command->name,
            command->words[0] == '\0' ? "" : " ", command->words, command->about);
}

/* Usage of one command, malloc'ed; NULL without memory. */
static char *usage_of(const struct command *command)
{
    char *text = NULL;
    size_t len;
    FILE *to = open_memstream(&text, &len);
    if (to == NULL)
        return NULL;
    fputs("usage: ", to);
    print_command(to, command);
    fprintf(to, "\n%s", OPTIONS);
    if (fclose(to) == 0)
        return text;
    free(text);
    return NULL;
}

static void print_usage(FILE *to)
{
    fputs("usage: tandem prover COMMAND …\n\n", to);
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++) {
        fputs("  ", to);
        print_command(to, &COMMANDS[i]);
    }
    fprintf(to, "\n%s", OPTIONS);
}

static int dispatch(struct prover_command *c, const struct command *command, int argc, char **argv)
{
    char name[32], *usage = usage_of(command);
    struct node_cli_flag flags[] = {
        {.name = "--elf", .value = &c->elf_path},      {.name = "--guest", .value = &c->guest},
        {.name = "--threads", .value = &c->threads},   {.name = "--device", .value = &c->device},
        {.name = "--set", .value = &c->set_name},      {.name = "--setup", .value = &c->setup_name},
        {.name = "--out", .value = &c->file},          {.name = "--l1", .value = &c->l1},
        {.name = "--verifier", .value = &c->verifier}, {.name = "--sender", .value = &c->sender},
        {.name = "--name", .value = &c->worker},       {.name = "--lease", .value = &c->lease},
        {.name = "--listen", .value = &c->listen},     {.name = "--onchain", .seen = &c->onchain},
        {.name = "--wrap", .seen = &c->wrap},          {.name = "--repeat", .value = &c->repeat},
        {.name = "--gas-rate", .value = &c->gas_rate}, {.name = "--scale", .value = &c->scale},
        {.name = "--limit", .value = &c->limit}};
    if (usage == NULL)
        return NODE_EXIT_INTERNAL;
    snprintf(name, sizeof name, "prover %s", command->name);
    const size_t count =
        node_cli_select_flags(flags, sizeof flags / sizeof flags[0], command->flags);
    const struct node_cli_spec spec = {.command = name,
                                       .prints_json =
                                           strstr("bench check fleet", command->name) != NULL,
                                       .usage = usage,
                                       .flags = flags,
                                       .flag_count = count,
                                       .words_min = command->words_min,
                                       .words_max = command->words_max};
    int code = node_cli_parse(&c->cli, &spec, c->out, c->err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = node_cli_load(&c->cli, c->err);
    if (code == NODE_EXIT_OK && !c->cli.help && c->set_name != NULL &&
        prv_set_named(c->set_name) == NULL)
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--set is B, S, F or O, not \"%.20s\"", c->set_name);
    /* Else it would make a hash proof, which costs L1 ten times the gas. */
    if (code == NODE_EXIT_OK && !c->cli.help && c->setup_name != NULL && !c->wrap &&
        (command->run == run || command->run == prover_final))
        code =
            node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--setup is for a proof with --wrap");
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = configure(c);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = command->run(c);
    prover_close(&c->w);
    node_cli_free(&c->cli);
    free(usage);
    return code;
}

int node_prover_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        print_usage(out);
        return NODE_EXIT_OK;
    }
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++) {
        if (strcmp(word, COMMANDS[i].name) != 0)
            continue;
        struct prover_command *c = calloc(1, sizeof *c);
        if (c == NULL)
            return NODE_EXIT_INTERNAL;
        c->out = out;
        c->err = err;
        int code = dispatch(c, &COMMANDS[i], argc - 1, argv + 1);
        free(c);
        return code;
    }
    fprintf(err, "tandem prover: %s%.*s%s\n`tandem prover --help` lists the commands.\n",
            word[0] == '\0' ? "a subcommand is missing" : "unknown subcommand \"",
            node_cli_name_len(word), word, word[0] == '\0' ? "" : "\"");
    return NODE_EXIT_USAGE;
}
