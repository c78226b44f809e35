#define _POSIX_C_SOURCE 200809L
#include "node/cli/prover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "node/cli/image.h"
#include "node/cli/prover_batch.h"
#include "node/cli/prover_bench.h"
#include "node/cli/prover_device.h"
#include "node/cli/prover_fleet.h"
#include "node/cli/prover_outlook.h"
#include "node/cli/prover_take.h"
#include "node/exit_codes.h"

#define PROOF_BYTES_MAX ((size_t)64 << 20) /* 30 times what set B needs */

/* Each step's part of a whole proof, in hundredths: for the time left. */
static const uint8_t SHARES[NODE_PROVER_STEPS] = {4, 22, 24, 24, 6, 8, 11, 1};

static const char OPTIONS[] =
    "  --elf IMAGE    the guest program (tandem-guest.elf beside this one)\n"
    "  --set NAME     parameters: B (execution), S (recursion), F (for L1)\n"
    "  --threads N    of work (all cores)\n"
    "  --device N     prove on this GPU, whatever prover.mode and prover.devices say\n"
    "  --repeat N     bench: each proof N times more, prover.in_flight at once (GPU: 32, CPU: 0)\n"
    "  --out FILE     a new file for what is made\n"
    "  --name NAME    of a worker in the list of jobs (host and process)\n"
    "  --lease SECONDS  without a sign of life after which a worker loses its job (60)\n"
    "  --onchain      the contract on L1 at --verifier ADDRESS verifies, too; --l1 URL is a node\n"
    "                 of L1, --sender FILE holds the key of the account that pays, or [l1] has "
    "them\n"
    "  --prover.mem_limit BYTES  at most so much for one proof\n"
    "\n"
    "Exit: 0 done; 1 the proof is not valid, or a set proves less than 128 bits; 64 usage; 66 no\n"
    "such file or proof; 69 the job store does not answer; 73 FILE is there already; 74 input or\n"
    "output failed; 78 not a guest image, or that of another program; 84 it cannot be proven "
    "here.\n";

/* ---- the image */

static const struct prv_set *set_named(const char *name)
{
    for (uint32_t id = PRV_SET_BASE; id <= PRV_SET_FINAL; id++) {
        if (name == NULL || strcmp(prv_set_get(id)->name, name) == 0)
            return prv_set_get(id);
    }
    return NULL;
}

int prover_load(struct prover_command *c)
{
    char text[NODE_PROVER_TEXT_BYTES];
    const struct prv_set *set = set_named(c->set_name);
    uint64_t threads = (uint64_t)sysconf(_SC_NPROCESSORS_ONLN);

    if (set == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--set is B, S or F, not \"%.20s\"",
                             c->set_name);
    if (c->threads != NULL && !node_cli_number(&threads, c->threads, 1, 256))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--threads is 1 .. 256, not \"%.20s\"", c->threads);
    c->elf = node_image_read(
        c->err, "prover", c->elf_path,
        c->image_name != NULL ? c->image_name : node_layer_image(NODE_LAYER_EXEC), &c->elf_bytes);
    if (c->elf == NULL)
        return NODE_EXIT_NO_INPUT;
    uint64_t memory = (uint64_t)node_config_number(&c->cli.config, NODE_OPT_PROVER_MEM_LIMIT);
    enum td_error err = node_prover_init(&c->prover, td_bytes_of(c->elf, c->elf_bytes), set,
                                         (size_t)threads - 1, memory, text);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err,
                             err == TD_E_NOMEM ? NODE_EXIT_PROVER : NODE_EXIT_CONFIG, "%s: %s",
                             c->elf_path == NULL ? "the guest image" : c->elf_path, text);
    c->loaded = true;
    return prover_device_attach(c, &c->prover);
}

void prover_unload(struct prover_command *c)
{
    if (c->loaded)
        node_prover_free(&c->prover);
    free(c->elf);
    c->loaded = false;
    c->elf = NULL;
}

/* ---- what people see */

uint64_t prover_now_ns(void)
{
    struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

/* One line, drawn over; nothing where nobody looks. */
bool prover_progress(void *self, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    struct prover_command *c = self;
    double done = 0, seconds = (double)(prover_now_ns() - c->begun_ns) / 1e9;
    if (isatty(fileno(c->err)) == 0)
        return !c->stopped;
    for (uint32_t s = 0; s < (uint32_t)step; s++)
        done += SHARES[s];
    done += SHARES[step] * (double)part / parts;
    fputs("\r\033[K", c->err);
    if (c->job != 0)
        fprintf(c->err, "job %" PRIu64 " ", c->job);
    fprintf(c->err, "[%u/%u] %s, %.0f %%, %.0f s", (unsigned)step + 1, (unsigned)NODE_PROVER_STEPS,
            node_prover_step_text(step), done, seconds);
    if (done > SHARES[0])
        fprintf(c->err, ", about %.0f s left", seconds * (100 - done) / done);
    if (step == NODE_PROVER_VERIFY && part == parts)
        fputs("\r\033[K", c->err);
    fflush(c->err);
    c->drawn = true;
    return !c->stopped;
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
    fputc('\n', c->out);
}

/* ---- commands */

int prover_write_new(struct prover_command *c, const char *path, const void *bytes, size_t len)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CANT_CREATE, "%s: %s", path,
                             strerror(errno));
    const uint8_t *at = bytes;
    while (len > 0) {
        ssize_t n = write(fd, at, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            break;
        at += n;
        len -= (size_t)n;
    }
    bool good = len == 0 && fsync(fd) == 0;
    int cause = errno;
    good = close(fd) == 0 && good;
    if (good)
        return NODE_EXIT_OK;
    unlink(path);
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_IO, "%s: %s", path, strerror(cause));
}

int prover_prove(struct prover_command *c, struct node_prover *prover, struct td_bytes input,
                 struct node_proof *proof)
{
    char text[NODE_PROVER_TEXT_BYTES];
    c->begun_ns = prover_now_ns();
    c->watch = (struct node_prover_watch){prover_progress, c};
    enum td_error err = node_prover_prove(proof, prover, input, &c->watch, text);
    if (c->drawn)
        fputs("\r\033[K", c->err);
    if (err == TD_OK)
        return NODE_EXIT_OK;
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s", text);
}

static int run(struct prover_command *c)
{
    size_t len;
    if (c->onchain)
        return prover_final(c);
    uint8_t *input = node_guest_input_read(c->err, "prover run", c->cli.words[0], &len);
    struct node_proof proof = {0};
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    c->device_news = c->err;
    int code = prover_load(c);
    if (code == NODE_EXIT_OK)
        code = prover_prove(c, &c->prover, td_bytes_of(input, len), &proof);
    if (code == NODE_EXIT_OK && c->file != NULL)
        code = prover_write_new(c, c->file, proof.bytes, proof.len);
    if (code == NODE_EXIT_OK) {
        fputs("output ", c->out);
        prover_print_output(c->out, proof.output);
        fputc('\n', c->out);
        prover_print_run(c, &proof);
    }
    node_proof_free(&proof);
    free(input);
    return code;
}

/* What a proof of these parameters is usually of, where the command line does not say. */
static void choose_program(struct prover_command *c, struct td_bytes proof)
{
    static const enum node_layer LAYERS[] = {[PRV_SET_BASE] = NODE_LAYER_EXEC,
                                             [PRV_SET_RECURSION] = NODE_LAYER_LAST,
                                             [PRV_SET_FINAL] = NODE_LAYER_FINAL};
    struct prv_header header;
    if (!prv_header_decode(&header, proof) || header.set < PRV_SET_BASE ||
        header.set > PRV_SET_FINAL)
        return;
    if (c->set_name == NULL)
        c->set_name = prv_set_get(header.set)->name;
    if (c->elf_path == NULL)
        c->image_name = node_layer_image(LAYERS[header.set]);
}

static int verify_bytes(struct prover_command *c, struct td_bytes proof)
{
    uint32_t output[RV32_OUTPUT_WORDS];
    enum prv_verdict verdict = PRV_NOT_A_PROOF;
    choose_program(c, proof);
    int code = prover_load(c);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_proof_output(output, proof))
        verdict = node_prover_verify(&c->prover, output, proof);
    if (verdict != PRV_VALID)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "not valid: %s",
                             prv_verdict_text(verdict));
    fputs("valid; output ", c->out);
    prover_print_output(c->out, output);
    fputc('\n', c->out);
    return c->onchain ? prover_post(c, &c->prover.key.key, proof) : NODE_EXIT_OK;
}

static int verify(struct prover_command *c)
{
    size_t len;
    uint8_t *proof =
        node_file_read(c->err, "prover verify", c->cli.words[0], 0, PROOF_BYTES_MAX, &len);
    if (proof == NULL)
        return NODE_EXIT_NO_INPUT;
    int code = verify_bytes(c, td_bytes_of(proof, len));
    free(proof);
    return code;
}

void prover_print_digest(FILE *to, const struct td_p2_digest *digest)
{
    fputs("0x", to);
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        fprintf(to, "%08" PRIx32, digest->e[i].v);
    fputc('\n', to);
}

static int inspect(struct prover_command *c)
{
    struct prv_header header;
    uint32_t output[RV32_OUTPUT_WORDS];
    size_t len;
    uint8_t *proof =
        node_file_read(c->err, "prover inspect", c->cli.words[0], 0, PROOF_BYTES_MAX, &len);
    if (proof == NULL)
        return NODE_EXIT_NO_INPUT;
    bool good = prv_header_decode(&header, td_bytes_of(proof, len));
    if (good) {
        const struct prv_set *set = prv_set_get(header.set);
        fprintf(c->out, "set      %s\nbytes    %zu\nkey      ", set == NULL ? "unknown" : set->name,
                len);
        prover_print_digest(c->out, &header.key_id);
        if (node_proof_output(output, td_bytes_of(proof, len))) {
            fputs("output   ", c->out);
            prover_print_output(c->out, output);
            fputs("\n", c->out);
        }
        fputs("unchecked: `tandem prover verify` says whether it is valid\n", c->out);
    }
    free(proof);
    return good ? NODE_EXIT_OK
                : node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "%s is no proof",
                                c->cli.words[0]);
}

static int keys(struct prover_command *c)
{
    if (c->elf_path == NULL && c->set_name == NULL)
        return prover_whitelist(c);
    int code = prover_load(c);
    if (code == NODE_EXIT_OK)
        prover_print_digest(c->out, &c->prover.key.key.id);
    return code;
}

/* ---- dispatch */

struct command {
    const char *name;
    int (*run)(struct prover_command *c);
    uint16_t words_min, words_max;
    const char *words, *about;
};

static const struct command COMMANDS[] = {
    {"run", run, 1, 1, "INPUT [--elf IMAGE] [--out FILE] [--onchain --verifier ADDRESS …]",
     "prove what the guest program does with the bytes of INPUT.  --onchain: INPUT is a block's\n"
     "      witness, and this is `final` and `verify --onchain` in one"},
    {"verify", verify, 1, 1,
     "PROOF [--elf IMAGE] [--onchain --verifier ADDRESS [--l1 URL] [--sender FILE]]",
     "check PROOF and print the output that it shows"},
    {"inspect", inspect, 1, 1, "PROOF", "what PROOF says of itself, unchecked"},
    {"bench", prover_bench, 0, 2,
     "[WITNESS WITNESS | [INPUT] [--elf IMAGE]] [--device N] [--repeat N] [--json]",
     "prove two runs (by default blocks of 40 transfers) and their join, or one run of any\n"
     "      program, and show where the time goes"},
    {"final", prover_final, 1, 1, "WITNESS [--out FILE]",
     "prove a block for L1: three proofs, each of the one before"},
    {"batch", prover_batch, 1, NODE_CLI_WORDS_MAX, "WITNESS…",
     "add the jobs for one proof for L1 of several runs, each of which begins where the one\n"
     "      before ended: `tandem exec block --each --witness` writes them"},
    {"add", prover_add, 1, 1, "INPUT [--elf IMAGE]", "add a job: the proof that `run` makes"},
    {"work", prover_work_on_devices, 0, 0, "[--elf IMAGE] [--name NAME] [--lease SECONDS]",
     "be a worker for the jobs in HOME/data/proofs.db or at prover.queue, until told to stop"},
    {"list", prover_list, 0, 0, "", "the jobs, who works on them, and how long it will take"},
    {"fleet", prover_fleet, 1, 1, "status [--json] | serve [--ops.listen HOST:PORT]",
     "workers, jobs and throughput: shown once, or served to Prometheus"},
    {"get", prover_get, 1, 1, "JOB --out FILE [--elf IMAGE]",
     "verify a finished job's proof and take it out"},
    {"retry", prover_retry, 1, 1, "JOB", "try a job again that failed"},
    {"keys", keys, 0, 0, "[--elf IMAGE]",
     "program identities, verifying keys and W, as L1 pins them; or the key of one image"},
    {"contract", prover_contract, 0, 0, "--out FILE",
     "the verifying key as the contract on L1 wants it"},
    {"security", prover_security, 0, 0, "",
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
    const struct node_cli_flag flags[] = {
        {.name = "--elf", .value = &c->elf_path},    {.name = "--set", .value = &c->set_name},
        {.name = "--threads", .value = &c->threads}, {.name = "--out", .value = &c->file},
        {.name = "--l1", .value = &c->l1},           {.name = "--verifier", .value = &c->verifier},
        {.name = "--sender", .value = &c->sender},   {.name = "--name", .value = &c->worker},
        {.name = "--lease", .value = &c->lease},     {.name = "--onchain", .seen = &c->onchain},
        {.name = "--device", .value = &c->device},   {.name = "--repeat", .value = &c->repeat}};
    if (usage == NULL)
        return NODE_EXIT_INTERNAL;
    snprintf(name, sizeof name, "prover %s", command->name);
    const struct node_cli_spec spec = {.command = name,
                                       .usage = usage,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_min = command->words_min,
                                       .words_max = command->words_max};
    int code = node_cli_parse(&c->cli, &spec, c->out, c->err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = node_cli_load(&c->cli, c->err);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = prover_verifier(c, &c->verifier_address);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = command->run(c);
    prover_unload(c);
    gpu_close(&c->gpu);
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
    fprintf(err, "tandem prover: %s%.32s%s\n`tandem prover --help` lists the commands.\n",
            word[0] == '\0' ? "a subcommand is missing" : "unknown subcommand \"", word,
            word[0] == '\0' ? "" : "\"");
    return NODE_EXIT_USAGE;
}
