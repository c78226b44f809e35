/* storage/jobs: every job is done once, whoever dies on the way.
 * Method: the transitions one by one with a clock of our own; then many processes that take jobs
 * from one store, of which some are killed while they work. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "tests/storage/jobs_fixture.h"

struct store_error e;

TestSuite(storage_jobs, .init = fixture_make, .fini = fixture_remove);

struct store_jobs *open_jobs(void)
{
    struct store_jobs *jobs;
    cr_assert_eq(fixture_open(&jobs, true, &e), TD_OK, "%s", e.text);
    return jobs;
}

uint64_t add(struct store_jobs *jobs, const char *input, uint64_t now)
{
    struct td_hash key;
    uint64_t id;
    td_keccak256(&key, input, strlen(input));
    cr_assert_eq(store_jobs_add(jobs, &key, 7, td_bytes_of_text(input), now, &id, &e), TD_OK, "%s",
                 e.text);
    return id;
}

struct store_job lease(struct store_jobs *jobs, const char *worker, uint64_t now)
{
    struct store_job job;
    cr_assert_eq(store_jobs_lease(jobs, worker, now, LEASE, FAILURES, &job, &e), TD_OK, "%s",
                 e.text);
    return job;
}

uint64_t add_after(struct store_jobs *jobs, const char *input, const uint64_t *needs, size_t count)
{
    struct td_hash key;
    uint64_t id;
    td_keccak256(&key, input, strlen(input));
    cr_assert_eq(
        store_jobs_add_after(jobs, &key, 7, td_bytes_of_text(input), needs, count, 10, &id, &e),
        TD_OK, "%s", e.text);
    return id;
}

void expect_text(struct store_jobs *jobs, uint64_t id, bool proof, const char *text)
{
    struct td_arena arena;
    struct td_bytes bytes;
    cr_assert_eq(td_mem_arena_new(&arena, 1u << 16), TD_OK);
    enum td_error err = proof ? store_jobs_proof(jobs, id, &arena, &bytes, &e)
                              : store_jobs_input(jobs, id, &arena, &bytes, &e);
    cr_assert_eq(err, TD_OK, "%s", e.text);
    cr_assert(td_bytes_eq(bytes, td_bytes_of_text(text)));
    td_mem_arena_free(&arena);
}

Test(storage_jobs, a_capability_must_be_offered)
{
    const uint32_t wanted = 2u << STORE_JOB_CAPABILITY_SHIFT;
    struct store_jobs *jobs = open_jobs();
    uint64_t child = add(jobs, "child", 10), id, needs[2];
    struct store_job_need listed[2];
    size_t count;
    cr_assert_eq(store_jobs_add_after(jobs, &(struct td_hash){{1}}, wanted | 7,
                                      td_bytes_of_text("x"), &child, 1, 10, &id, &e),
                 TD_OK, "%s", e.text);
    finish(jobs, lease(jobs, "a", 20), "proof", 20);
    store_jobs_offer(jobs, wanted >> 1);
    cr_expect(nothing_for(jobs, "a", 20));
    /* As releases 0.3 to 0.5 store it. */
    fixture_sql("INSERT INTO needs SELECT id, 1, id FROM jobs WHERE state = 0");
    store_jobs_offer(jobs, wanted | wanted >> 1);
    cr_expect_eq(lease(jobs, "a", 20).id, id);
    cr_expect(store_jobs_needs(jobs, id, needs, 2, &count, &e) == TD_OK && count == 1);
    cr_expect(store_jobs_list_needs(jobs, 0, id, listed, 2, &count, &e) == TD_OK && count == 1);
    cr_expect(store_jobs_drop(jobs, id, &e) == TD_OK &&
              store_jobs_last_id(jobs, &id, &e) == TD_OK && id == 0);
    store_jobs_close(jobs);
}

Test(storage_jobs, only_a_new_store_begins_after_another)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t last = 9;
    cr_assert_eq(store_jobs_last_id(jobs, &last, &e), TD_OK, "%s", e.text);
    cr_expect_eq(last, 0);
    cr_assert_eq(store_jobs_begin_after(jobs, 0, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_jobs_begin_after(jobs, 41, &e), TD_OK, "%s", e.text);
    cr_expect_eq(add(jobs, "one", 10), 42);
    cr_assert_eq(store_jobs_begin_after(jobs, 100, &e), TD_OK, "%s", e.text);
    cr_expect_eq(add(jobs, "two", 10), 43);
    cr_assert_eq(store_jobs_last_id(jobs, &last, &e), TD_OK, "%s", e.text);
    cr_expect_eq(last, 43);
    store_jobs_close(jobs);
}

Test(storage_jobs, counting_stops_where_it_is_told_to)
{
    struct store_jobs *jobs = open_jobs();
    add(jobs, "one", 10);
    add(jobs, "two", 10);
    for (uint64_t count, most = 0; most < 4; most++) {
        cr_assert_eq(store_jobs_count(jobs, most, &count, &e), TD_OK, "%s", e.text);
        cr_expect_eq(count, most < 2 ? most : 2);
    }
    store_jobs_close(jobs);
}

Test(storage_jobs, a_job_from_start_to_end)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job job;
    uint64_t id = add(jobs, "one", 10), again;
    struct td_hash key;
    td_keccak256(&key, "one", 3);
    cr_assert_eq(store_jobs_add(jobs, &key, 7, td_bytes_of_text("one"), 11, &again, &e),
                 TD_E_EXISTS);
    cr_assert_eq(again, id);

    job = lease(jobs, "me", 20);
    cr_assert(job.id == id && job.attempt == 1 && job.kind == 7 && job.input_bytes == 3);
    cr_assert_eq(store_jobs_lease(jobs, "you", 21, LEASE, FAILURES, &job, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_renew(jobs, id, 1, 500, &e), TD_OK);
    cr_assert_eq(store_jobs_lease(jobs, "you", 400, LEASE, FAILURES, &job, &e), TD_E_NOTFOUND);
    expect_text(jobs, id, false, "one");
    cr_assert_eq(store_jobs_finish(jobs, id, 1, td_bytes_of_text("proof"), 30, &e), TD_OK, "%s",
                 e.text);
    store_jobs_close(jobs);

    jobs = open_jobs();
    cr_assert_eq(store_jobs_get(jobs, id, &job, &e), TD_OK);
    cr_assert(job.state == STORE_JOB_DONE && job.proof_bytes == 5 && job.changed_ms == 30);
    expect_text(jobs, id, true, "proof");
    cr_assert_eq(store_jobs_finish(jobs, id, 1, td_bytes_of_text("other"), 31, &e), TD_E_NOTFOUND);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_lost_lease_is_worth_nothing)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t id = add(jobs, "one", 0);
    lease(jobs, "sleeper", 0);
    struct store_job job = lease(jobs, "second", LEASE + 1);
    cr_assert_eq(job.attempt, 2);
    cr_assert(strstr(job.reason, "sleeper") != NULL);
    cr_assert_eq(store_jobs_renew(jobs, id, 1, 10000, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, id, 1, td_bytes_of_text("late"), 200, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_return(jobs, id, 1, STORE_FAULT_OTHER, "late", FAILURES, 200, &e),
                 TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, id, 2, td_bytes_of_text("good"), 200, &e), TD_OK);
    expect_text(jobs, id, true, "good");
    store_jobs_close(jobs);
}

struct store_job get(struct store_jobs *jobs, uint64_t id)
{
    struct store_job job;
    cr_assert_eq(store_jobs_get(jobs, id, &job, &e), TD_OK, "%s", e.text);
    return job;
}

bool nothing_for(struct store_jobs *jobs, const char *worker, uint64_t now)
{
    struct store_job job;
    return store_jobs_lease(jobs, worker, now, LEASE, FAILURES, &job, &e) == TD_E_NOTFOUND;
}

static void give_up(struct store_jobs *jobs, const struct store_job *job, enum store_fault fault,
                    uint64_t now)
{
    cr_assert_eq(
        store_jobs_return(jobs, job->id, job->attempt, fault, "because", FAILURES, now, &e), TD_OK,
        "%s", e.text);
}

Test(storage_jobs, what_fails_again_and_again_is_left)
{
    static const char *const WORKERS[FAILURES] = {"a", "b", "c"};
    struct store_jobs *jobs = open_jobs();
    uint64_t bad = add(jobs, "bad", 0), killer = add(jobs, "killer", 0),
             good = add(jobs, "good", 0);
    struct store_job job;
    uint64_t now = 0;
    for (uint32_t i = 0; i < FAILURES; i++, now = get(jobs, bad).ready_ms) {
        job = lease(jobs, WORKERS[i], now);
        cr_assert(job.id == bad && job.attempt == i + 1 && job.failures == i);
        give_up(jobs, &job, STORE_FAULT_MEMORY, now);
    }
    /* Whoever takes the second dies. */
    for (uint32_t i = 0; i < FAILURES; i++, now += LEASE + 1)
        cr_assert_eq(lease(jobs, "a", now).id, killer);
    cr_assert_eq(lease(jobs, "d", now).id, good);
    job = get(jobs, bad);
    cr_assert(job.state == STORE_JOB_FAILED && strcmp(job.reason, "because") == 0);
    job = get(jobs, killer); /* a kill may have any cause, so that job only pauses */
    cr_assert(job.state == STORE_JOB_WAITING && job.ready_ms > now);

    cr_assert_eq(store_jobs_retry(jobs, good, now, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_retry(jobs, bad, now, &e), TD_OK);
    job = lease(jobs, "a", now);
    cr_assert(job.id == bad && job.failures == 0);
    /* No lease from before is worth anything now. */
    cr_assert_eq(job.attempt, FAILURES + 1);
    finish(jobs, job, "proof", now);
    cr_assert_eq(lease(jobs, "a", get(jobs, killer).ready_ms).id, killer);
    store_jobs_close(jobs);
}

Test(storage_jobs, workers_of_another_program_use_up_no_attempt)
{
    static const char *const WORKERS[] = {"a", "b", "c", "d"};
    struct store_jobs *jobs = open_jobs();
    const uint64_t id = add(jobs, "one", 0);
    for (size_t i = 0; i < sizeof WORKERS / sizeof WORKERS[0]; i++) {
        const struct store_job job = lease(jobs, WORKERS[i], 0);
        give_up(jobs, &job, STORE_FAULT_PROGRAM, 0);
        cr_assert(nothing_for(jobs, WORKERS[i], 0));
    }
    cr_assert_eq(store_jobs_enlist(jobs, "b", &e), TD_OK, "%s", e.text);
    cr_assert(nothing_for(jobs, "a", 0));
    const struct store_job job = lease(jobs, "b", 0);
    give_up(jobs, &job, STORE_FAULT_OTHER, 0);
    cr_assert_eq(get(jobs, id).state, STORE_JOB_WAITING);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_failure_is_followed_by_a_pause_that_grows)
{
    static const char *const WORKERS[] = {"a", "b", "c", "d", "e", "f", "g",
                                          "h", "i", "j", "k", "l", "m", "n"};
    struct store_jobs *jobs = open_jobs();
    uint64_t id = add(jobs, "one", 0), now = 0, pause = STORE_JOB_PAUSE_MS;
    for (uint32_t i = 0; i < sizeof WORKERS / sizeof WORKERS[0]; i++) {
        struct store_job job = lease(jobs, WORKERS[i], now);
        cr_assert_eq(store_jobs_return(jobs, id, job.attempt, STORE_FAULT_OTHER, "", 100, now, &e),
                     TD_OK);
        cr_assert(nothing_for(jobs, "fresh", now + pause - 1));
        now += pause;
        pause = 2 * pause < STORE_JOB_PAUSE_MAX_MS ? 2 * pause : STORE_JOB_PAUSE_MAX_MS;
    }
    cr_assert_eq(pause, STORE_JOB_PAUSE_MAX_MS);
    /* Who was merely stopped gives it to the next at once, however often. */
    for (uint32_t i = 0; i < 2 * FAILURES; i++) {
        struct store_job job = lease(jobs, "stopped", now);
        give_up(jobs, &job, STORE_FAULT_NONE, now);
    }
    cr_assert_eq(get(jobs, id).state, STORE_JOB_WAITING);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_bad_proof_is_thrown_away_and_its_worker_passed_over)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job_failure failures[4];
    size_t count;
    uint64_t id = add(jobs, "one", 0), needs = add_after(jobs, "two", &id, 1), now = 10;
    for (uint32_t i = 0; i < STORE_JOB_WORKER_FAILURES; i++) {
        struct store_job job = lease(jobs, "liar", now);
        cr_assert_eq(job.id, id);
        cr_assert_eq(store_jobs_finish(jobs, id, job.attempt, td_bytes_of_text("lie"), now, &e),
                     TD_OK);
        cr_assert_eq(lease(jobs, "joiner", now).id, needs);
        cr_assert_eq(store_jobs_reject(jobs, id, job.attempt + 1, "", FAILURES, now, &e),
                     TD_E_NOTFOUND);
        cr_assert_eq(store_jobs_reject(jobs, id, job.attempt, "no proof", FAILURES, now, &e), TD_OK,
                     "%s", e.text);
        cr_assert_eq(store_jobs_reject(jobs, id, job.attempt, "no proof", FAILURES, now, &e),
                     TD_E_NOTFOUND);
        struct store_job joint = get(jobs, needs);
        give_up(jobs, &joint, STORE_FAULT_NONE, now);
        job = get(jobs, id);
        cr_assert(job.state == STORE_JOB_WAITING && job.proof_bytes == 0);
        now = job.ready_ms;
    }
    cr_assert_eq(store_jobs_failures(jobs, id, failures, 4, &count, &e), TD_OK);
    cr_assert(count == 1 && failures[0].count == 2 && failures[0].fault == STORE_FAULT_PROOF &&
              strcmp(failures[0].worker, "liar") == 0);
    cr_assert(nothing_for(jobs, "liar", now));
    struct store_job job = lease(jobs, "honest", now);
    cr_assert_eq(store_jobs_finish(jobs, id, job.attempt, td_bytes_of_text("good"), now, &e),
                 TD_OK);
    expect_text(jobs, id, true, "good");
    /* The liar may still do what he has not failed at. */
    cr_assert_eq(lease(jobs, "liar", now).id, needs);
    store_jobs_close(jobs);
}

void finish(struct store_jobs *jobs, struct store_job job, const char *proof, uint64_t now)
{
    cr_assert_eq(store_jobs_finish(jobs, job.id, job.attempt, td_bytes_of_text(proof), now, &e),
                 TD_OK, "%s", e.text);
}

/* Good until the next call. */
static const struct store_fleet *fleet_at(struct store_jobs *jobs, uint64_t now)
{
    static struct store_fleet fleet;
    cr_assert_eq(store_fleet_get(jobs, now, &fleet, &e), TD_OK, "%s", e.text);
    return &fleet;
}

Test(storage_jobs, the_same_bytes_are_kept_once_and_while_anybody_has_them)
{
    struct store_jobs *jobs = open_jobs();
    struct td_bytes bytes;
    uint64_t one = add(jobs, "same", 0), two = add(jobs, "", 0);
    fixture_sql("UPDATE artefacts SET bytes = hash WHERE length(bytes) = 4");
    cr_assert_eq(store_jobs_input(jobs, one, NULL, &bytes, &e), TD_E_CORRUPT);
    finish(jobs, lease(jobs, "a", 0), "same", 1); /* mends it */
    finish(jobs, lease(jobs, "a", 0), "same", 1);
    cr_assert_eq(fleet_at(jobs, 1)->artefact_bytes, 4);
    cr_assert_eq(store_jobs_drop(jobs, one, &e), TD_OK, "%s", e.text);
    expect_text(jobs, two, true, "same");
    expect_text(jobs, two, false, "");
    cr_assert_eq(store_jobs_reject(jobs, two, 1, "", FAILURES, 2, &e), TD_OK);
    cr_assert_eq(fleet_at(jobs, 2)->artefacts, 1);
    cr_assert_eq(store_jobs_drop(jobs, two, &e), TD_OK);
    cr_assert_eq(fleet_at(jobs, 2)->artefacts, 0);
    store_jobs_close(jobs);
}

Test(storage_jobs, big_inputs_and_odd_names)
{
    static uint8_t big[12u << 20]; /* more than a socket takes at once */
    struct store_jobs *jobs = open_jobs();
    struct td_bytes input = td_bytes_of(big, sizeof big), back;
    struct td_arena arena;
    uint64_t id;
    for (size_t i = 0; i < sizeof big; i++)
        big[i] = (uint8_t)(i + (i >> 11));
    cr_assert_eq(store_jobs_add(jobs, &(struct td_hash){{1}}, 7, input, 0, &id, &e), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, 2 * sizeof big), TD_OK);
    cr_assert_eq(store_jobs_input(jobs, id, &arena, &back, &e), TD_OK);
    cr_assert(td_bytes_eq(back, input));
    td_mem_arena_free(&arena);
    lease(jobs, "'; -- $1 \033[2J \xC2\x9BH \x9BH \xC3\xA4 \xC3", 0);
    struct store_job job = get(jobs, id);
    cr_assert_str_eq(job.worker, "'; -- $1 ?[2J ??H ?H \xC3\xA4 ?");
    fixture_sql("UPDATE jobs SET reason = 'by hand: \xE2\x82\xAC'");
    job = get(jobs, id);
    cr_assert_str_eq(job.reason, "by hand: \xE2\x82\xAC");
    store_jobs_close(jobs);
}

Test(storage_jobs, a_name_may_be_cut_inside_a_character)
{
    struct store_jobs *jobs = open_jobs();
    struct store_device device = {.name = "\xE2\x82"};
    char name[301] = "";
    for (size_t i = 0; i < 300; i += 3)
        memcpy(name + i, "\xE2\x82\xAC", 3);
    add(jobs, "one", 0);
    lease(jobs, name, 0);
    cr_assert_eq(lease(jobs, name + 1, LEASE + 1).attempt, 2);
    cr_assert_eq(store_jobs_report(jobs, name, &device, 0, &e), TD_OK, "%s", e.text);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_damaged_row_holds_up_no_other_job)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job all[3];
    size_t count;
    add(jobs, "key", 0);
    add(jobs, "state", 0);
    add(jobs, "whole", 0);
    fixture_sql("UPDATE jobs SET key = substr(key, 1, 5) WHERE id = 1;"
                "UPDATE jobs SET state = -7 WHERE id = 2");
    cr_assert(lease(jobs, "a", 0).id == 1 && lease(jobs, "b", 0).id == 3);
    cr_assert_eq(store_jobs_list(jobs, 0, all, 3, &count, &e), TD_OK);
    cr_assert(count == 3 && all[1].state == STORE_JOB_FAILED);
    cr_assert_eq(store_jobs_retry(jobs, 2, 0, &e), TD_OK);
    cr_assert_eq(lease(jobs, "c", 0).id, 2);
    store_jobs_close(jobs);
}

Test(storage_jobs, adding_a_job_again_repairs_its_input)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t id = add(jobs, "one", 0);
    struct td_hash key = get(jobs, id).key;
    fixture_sql("UPDATE artefacts SET bytes = hash");
    cr_assert_eq(store_jobs_add(jobs, &key, 7, td_bytes_of_text("one"), 1, &id, &e), TD_E_EXISTS);
    cr_assert_eq(store_jobs_add(jobs, &key, 7, td_bytes_of_text("two"), 1, &id, &e), TD_E_EXISTS);
    expect_text(jobs, id, false, "one");
    cr_assert_eq(fleet_at(jobs, 1)->artefacts, 1);
    store_jobs_close(jobs);
}

Test(storage_jobs, the_fleet_and_its_last_hour)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t done = add(jobs, "done", 1), lie = add(jobs, "lie", 2), held = add(jobs, "held", 3);
    add_after(jobs, "later", &held, 1);
    finish(jobs, lease(jobs, "idle", 10), "proof", 40);
    finish(jobs, lease(jobs, "liar", 10), "none", 20);
    lease(jobs, "dead", 10);
    cr_assert_eq(store_jobs_reject(jobs, lie, 1, "", FAILURES, 50, &e), TD_OK);
    cr_assert_eq(store_jobs_drop(jobs, done, &e), TD_OK);
    lease(jobs, "slow", 200);
    cr_assert_eq(store_jobs_renew(jobs, held, 2, 600, &e), TD_OK);
    cr_assert(nothing_for(jobs, "idle", 450));
    add(jobs, "new", 460);

    const struct store_fleet *f = fleet_at(jobs, 500);
    const struct store_worker *w = f->listed;
    cr_assert(f->jobs[STORE_JOB_WAITING] == 3 && f->jobs[STORE_JOB_LEASED] == 1);
    cr_assert(f->ready == 1 && f->oldest_ms == 498 && f->proofs == 1 && f->proving_ms == 30);
    cr_assert(f->failures[STORE_FAULT_SILENT] == 1 && f->failures[STORE_FAULT_PROOF] == 1);
    cr_assert(f->listed_count == 4 && f->workers[STORE_WORKER_GONE] == 2);
    cr_assert(strcmp(w[0].name, "slow") == 0 && w[0].job == held);
    cr_assert(w[1].state == STORE_WORKER_IDLE && w[1].proofs == 1 && w[1].job == 0);
    cr_assert(strcmp(w[3].name, "liar") == 0 && w[3].proofs == 0 && w[3].failures == 1);
    uint64_t alive;
    cr_assert_eq(store_fleet_count(jobs, 500, &alive, &e), TD_OK, "%s", e.text);
    cr_assert_eq(alive, 2);

    cr_assert_eq(fleet_at(jobs, STORE_FLEET_WINDOW_MS + 41)->proofs, 0);
    lease(jobs, "next", 2 * STORE_FLEET_WINDOW_MS);
    f = fleet_at(jobs, 500); /* not hidden but deleted */
    cr_assert(f->listed_count == 1 && f->proofs == 0);
    store_jobs_close(jobs);
}

static void report(struct store_jobs *jobs, const char *worker, struct store_device device,
                   uint64_t now)
{
    cr_assert_eq(store_jobs_report(jobs, worker, &device, now, &e), TD_OK, "%s", e.text);
}

Test(storage_jobs, what_gpus_did_is_counted_once_and_outlives_workers)
{
    struct store_jobs *jobs = open_jobs();
    report(jobs, "a", (struct store_device){"card", true, UINT64_C(1) << 34, 2, 0, 0}, 1);
    cr_assert(nothing_for(jobs, "a", 2) && nothing_for(jobs, "b", 2) && nothing_for(jobs, "c", 2));
    report(jobs, "b", (struct store_device){"card", true, 0, 1, 1, 0}, 3);
    for (int i = 0; i < 2; i++)
        report(jobs, "b", (struct store_device){"card\033", false, 0, 5, 4, 3}, 4);
    report(jobs, "c", (struct store_device){"", true, 9, 9, 9, 9}, 4);
    const struct store_fleet *f = fleet_at(jobs, 50);
    const struct store_device *b = &f->listed[1].device;
    struct store_gpus want = {1, 1, UINT64_C(1) << 34, 7, 4, 3};
    cr_assert_arr_eq(&f->gpus, &want, sizeof want);
    cr_assert_str_eq(b->name, "card?");
    cr_assert(!b->usable && b->proofs == 5 && b->failures == 4 && b->fallbacks == 3);

    report(jobs, "b", (struct store_device){"card", true, 0, 6, 0, 0}, 60); /* started anew */
    want = (struct store_gpus){0, 0, 0, 13, 4, 3};
    cr_assert_arr_eq(&fleet_at(jobs, 2 * LEASE)->gpus, &want, sizeof want);
    cr_assert(nothing_for(jobs, "next", 2 * STORE_FLEET_WINDOW_MS));
    cr_assert_arr_eq(&fleet_at(jobs, 50)->gpus, &want, sizeof want);
    store_jobs_close(jobs);
}

/* ---- many processes */

#define JOBS 60u
#define WORKERS 4u

uint64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000u + (uint64_t)t.tv_nsec / 1000000u;
}

static void wait_us(long us)
{
    nanosleep(&(struct timespec){.tv_nsec = 1000 * us}, NULL);
}

/* Answers each job with its own number, in two steps so that a kill may come between. */
static void work(void)
{
    struct store_error error;
    struct store_jobs *jobs;
    char name[32];
    snprintf(name, sizeof name, "process %ld", (long)getpid());
    if (fixture_open(&jobs, false, &error) != TD_OK)
        _exit(1);
    for (;;) {
        struct store_job job;
        char answer[32];
        enum td_error err = store_jobs_lease(jobs, name, now_ms(), 50, 1000, &job, &error);
        if (err == TD_E_NOTFOUND)
            wait_us(1000);
        if (err != TD_OK)
            continue;
        wait_us(500);
        snprintf(answer, sizeof answer, "%llu", (unsigned long long)job.id);
        err = store_jobs_finish(jobs, job.id, job.attempt, td_bytes_of_text(answer), now_ms(),
                                &error);
        (void)err; /* a lost lease is somebody else's job now */
    }
}

static pid_t start_worker(void)
{
    pid_t pid = fork();
    if (pid == 0)
        work();
    return pid;
}

static uint32_t count_done(struct store_jobs *jobs)
{
    static struct store_job all[JOBS];
    size_t count;
    uint32_t done = 0;
    cr_assert_eq(store_jobs_list(jobs, 0, all, JOBS, &count, &e), TD_OK, "%s", e.text);
    cr_assert_eq(count, JOBS);
    for (size_t i = 0; i < count; i++)
        done += all[i].state == STORE_JOB_DONE;
    return done;
}

Test(storage_jobs, workers_are_killed_and_all_is_done)
{
    struct store_jobs *jobs = open_jobs();
    pid_t workers[WORKERS];
    char text[16];
    for (uint32_t i = 0; i < JOBS; i++) {
        snprintf(text, sizeof text, "job %u", i);
        add(jobs, text, 0);
    }
    for (uint32_t i = 0; i < WORKERS; i++)
        workers[i] = start_worker();
    /* A kill follows progress, not time, which might never suffice to connect. */
    for (uint32_t kill_next = 0, done = 0; done < JOBS; kill_next = (kill_next + 1) % WORKERS) {
        for (uint32_t before = done; (done = count_done(jobs)) == before;)
            wait_us(5000);
        kill(workers[kill_next], SIGKILL);
        waitpid(workers[kill_next], NULL, 0);
        workers[kill_next] = start_worker();
    }
    for (uint32_t i = 0; i < WORKERS; i++) {
        kill(workers[i], SIGKILL);
        waitpid(workers[i], NULL, 0);
    }
    cr_assert_eq(fleet_at(jobs, now_ms())->proofs, JOBS);
    for (uint64_t id = 1; id <= JOBS; id++) {
        snprintf(text, sizeof text, "%llu", (unsigned long long)id);
        expect_text(jobs, id, true, text);
    }
    store_jobs_close(jobs);
}

Test(storage_jobs, a_job_waits_for_what_it_needs)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job job;
    uint64_t needs[2] = {add(jobs, "left", 10), add(jobs, "right", 10)}, found[3];
    uint64_t both = add_after(jobs, "both", needs, 2), last = add_after(jobs, "last", &both, 1);
    size_t count;

    cr_assert_eq(store_jobs_needs(jobs, both, found, 3, &count, &e), TD_OK);
    cr_assert_eq(count, 2);
    cr_assert(found[0] == needs[0] && found[1] == needs[1]);
    struct store_job_need all[4];
    cr_assert_eq(store_jobs_list_needs(jobs, both, last, all, 4, &count, &e), TD_OK);
    cr_assert(count == 3 && all[1].child == needs[1] && all[2].job == last);
    struct store_job left = lease(jobs, "a", 20), right = lease(jobs, "b", 20);
    cr_assert(left.id == needs[0] && right.id == needs[1]);
    cr_assert_eq(store_jobs_lease(jobs, "c", 21, LEASE, FAILURES, &job, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, left.id, 1, td_bytes_of_text("l"), 22, &e), TD_OK);
    cr_assert_eq(store_jobs_lease(jobs, "c", 23, LEASE, FAILURES, &job, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, right.id, 1, td_bytes_of_text("r"), 24, &e), TD_OK);
    cr_assert_eq(lease(jobs, "c", 25).id, both);
    cr_assert_eq(store_jobs_lease(jobs, "d", 26, LEASE, FAILURES, &job, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, both, 1, td_bytes_of_text("b"), 27, &e), TD_OK);
    cr_assert_eq(lease(jobs, "d", 28).id, last);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_large_drop_leaves_only_the_bytes_of_other_jobs)
{
    static struct store_fleet fleet;
    struct store_jobs *jobs = open_jobs();
    uint64_t parts[140]; /* more than one transaction deletes */
    const size_t count = sizeof parts / sizeof parts[0];
    for (size_t i = 0; i < count; i++) {
        char input[16];
        snprintf(input, sizeof input, "part %zu", i);
        parts[i] = add(jobs, input, 10);
    }
    const uint64_t other = add(jobs, "other", 10);
    cr_assert_eq(store_jobs_drop(jobs, add_after(jobs, "all", parts, count), &e), TD_OK, "%s",
                 e.text);
    cr_assert_eq(store_fleet_get(jobs, 10, &fleet, &e), TD_OK, "%s", e.text);
    cr_expect_eq(fleet.artefacts, 1);
    expect_text(jobs, other, false, "other");
    store_jobs_close(jobs);
}

Test(storage_jobs, a_dropped_job_takes_along_what_only_it_needs)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job left[8];
    struct td_bytes bytes;
    size_t count;
    uint64_t done = add(jobs, "done", 0), leased = add(jobs, "leased", 0);
    uint64_t shared = add(jobs, "shared", 0), other = add_after(jobs, "other", &shared, 1);
    uint64_t join = add_after(jobs, "join", (uint64_t[]){done, leased, shared}, 3);
    uint64_t top = add_after(jobs, "top", (uint64_t[]){join, done}, 2);
    lease(jobs, "a", 20);
    lease(jobs, "b", 20);
    cr_assert_eq(store_jobs_finish(jobs, done, 1, td_bytes_of_text("p"), 21, &e), TD_OK);

    cr_assert_eq(store_jobs_drop(jobs, join, &e), TD_E_EXISTS);
    cr_assert_eq(store_jobs_drop(jobs, top, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_jobs_drop(jobs, top, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_list(jobs, 0, left, 8, &count, &e), TD_OK);
    cr_assert(count == 2 && left[0].id == shared && left[1].id == other);
    expect_text(jobs, shared, false, "shared");
    cr_assert_eq(store_jobs_input(jobs, done, NULL, &bytes, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_proof(jobs, done, NULL, &bytes, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_renew(jobs, leased, 1, 500, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_jobs_finish(jobs, leased, 1, td_bytes_of_text("p"), 22, &e), TD_E_NOTFOUND);
    cr_assert_gt(add(jobs, "done", 30), top);
    store_jobs_close(jobs);
}

Test(storage_jobs, a_drop_takes_along_jobs_with_a_capability)
{
    const uint32_t kind = 7u | 1u << STORE_JOB_CAPABILITY_SHIFT;
    struct store_jobs *jobs = open_jobs();
    struct store_job left[4];
    uint64_t ids[4];
    size_t count;
    for (uint8_t i = 0; i < 4; i++) { /* the first stands alone, and the others form a chain */
        const uint64_t *need = i > 1 ? &ids[i - 1] : NULL;
        cr_assert_eq(store_jobs_add_after(jobs, &(struct td_hash){{i}}, kind, td_bytes_of(&i, 1),
                                          need, need != NULL, 0, &ids[i], &e),
                     TD_OK, "%s", e.text);
    }
    cr_assert_eq(store_jobs_drop(jobs, ids[3], &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_jobs_list(jobs, 0, left, 4, &count, &e), TD_OK);
    cr_assert(count == 1 && left[0].id == ids[0], "%zu jobs are left", count);
    store_jobs_close(jobs);
}

/* Adds, proves, rejects and drops the same few jobs as the others; false: an error that no order of
 * whole calls explains. */
static bool meddle(struct store_jobs *jobs, uint8_t round)
{
    struct td_bytes bytes = td_bytes_of(&round, 1), back;
    struct store_job job;
    struct td_arena arena;
    uint64_t leaf, top = 0, room[8];
    td_arena_init(&arena, room, sizeof room);
    enum td_error err = store_jobs_add(jobs, &(struct td_hash){{1, round}}, 7, bytes, 0, &leaf, &e);
    if (err == TD_OK || err == TD_E_EXISTS)
        err = store_jobs_add_after(jobs, &(struct td_hash){{2, round}}, 7, bytes, &leaf, 1, 0, &top,
                                   &e);
    if (err == TD_OK || err == TD_E_EXISTS)
        err = store_jobs_lease(jobs, "one name", 0, LEASE, FAILURES, &job, &e);
    if (err == TD_OK)
        err = store_jobs_input(jobs, job.id, &arena, &back, &e);
    if (err == TD_OK)
        err = store_jobs_finish(jobs, job.id, job.attempt, bytes, 0, &e);
    if (err == TD_OK && round == 0)
        err = store_jobs_reject(jobs, job.id, job.attempt, "", FAILURES, 0, &e);
    if (err == TD_OK || err == TD_E_NOTFOUND)
        err = store_jobs_drop(jobs, top, &e);
    return err == TD_OK || err == TD_E_NOTFOUND;
}

Test(storage_jobs, all_calls_at_once_leave_nothing_behind)
{
    struct store_jobs *jobs;
    store_jobs_close(open_jobs());
    for (uint32_t i = 0; i < WORKERS; i++) {
        if (fork() != 0)
            continue;
        bool good = fixture_open(&jobs, false, &e) == TD_OK;
        for (uint32_t round = 0; good && round < 100; round++)
            good = meddle(jobs, (uint8_t)(round % 3));
        if (!good)
            fprintf(stderr, "%s\n", e.text);
        _exit(good ? 0 : 1);
    }
    for (uint32_t i = 0; i < WORKERS; i++) {
        int status;
        cr_expect(wait(&status) > 0 && status == 0);
    }
    jobs = open_jobs();
    const struct store_fleet *fleet = fleet_at(jobs, 0);
    cr_assert(fleet->proofs > 0 && fleet->artefacts == 0);
    store_jobs_close(jobs);
}
