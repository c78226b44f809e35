#include <unistd.h>

#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/log.h"
#include "home/options.h"
#include "services/worker/prover_take.h"
#include "testnet/byz/attacks.h"

#define LEASE_MS 60000u

int byz_bad_proof_run(int argc, char **argv)
{
    static const struct node_cli_spec SPEC = {.command = "bad-proof",
                                              .usage = "usage: tandem-byz bad-proof --home HOME"};
    static struct node_cli cli;
    static struct node_worker c;
    struct td_log log;
    static uint8_t noise[200u << 10];
    struct store_jobs *jobs = NULL;
    struct store_error error;
    struct store_job job;
    int code = node_cli_parse(&cli, &SPEC, stdout, stderr, argc, argv);
    if (code == NODE_EXIT_OK)
        code = node_cli_load(&cli, stderr);
    if (code != NODE_EXIT_OK)
        return code;
    node_log_init(&log, &cli.config, node_log_sink_stream(stderr));
    c.config = (struct node_worker_config){.options = &cli.config,
                                           .home = cli.home,
                                           .log = &log,
                                           .err = stderr,
                                           .command = SPEC.command};
    code = prover_store_open(&c, false, &jobs);
    while (code == NODE_EXIT_OK) {
        enum td_error err = store_jobs_lease(jobs, "a liar", prover_now_ms(), LEASE_MS,
                                             prover_failures_max(&c), &job, &error);
        td_secret_random(noise, sizeof noise);
        if (err == TD_OK)
            err = store_jobs_finish(jobs, job.id, job.attempt, td_bytes_of(noise, sizeof noise),
                                    prover_now_ms(), &error);
        if (err == TD_E_NOTFOUND)
            sleep(1);
        else if (err != TD_OK)
            code = prover_store_failed(&c, err, &error);
    }
    store_jobs_close(jobs);
    return code;
}
