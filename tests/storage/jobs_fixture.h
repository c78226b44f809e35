/* test_jobs.c has the rules, and is linked once with test_jobs_sqlite.c and once with
 * test_jobs_postgres.c; these give it a database and test what is their own. */
#pragma once

#include <criterion/criterion.h>

#include "storage/jobs_fleet.h"

#define FAILURES 3u
#define LEASE 100u

/* ---- of each database */

/* A place without a store in it, for one test. */
void fixture_make(void);
void fixture_remove(void);
enum td_error fixture_open(struct store_jobs **out, bool create, struct store_error *error);
/* Behind the store's back. */
void fixture_sql(const char *sql);

/* ---- of test_jobs.c: steps that must succeed */

extern struct store_error e;

struct store_jobs *open_jobs(void);
uint64_t add(struct store_jobs *jobs, const char *input, uint64_t now);
uint64_t add_after(struct store_jobs *jobs, const char *input, const uint64_t *needs, size_t count);
struct store_job lease(struct store_jobs *jobs, const char *worker, uint64_t now);
struct store_job get(struct store_jobs *jobs, uint64_t id);
bool nothing_for(struct store_jobs *jobs, const char *worker, uint64_t now);
void finish(struct store_jobs *jobs, struct store_job job, const char *proof, uint64_t now);
void expect_text(struct store_jobs *jobs, uint64_t id, bool proof, const char *text);
uint64_t now_ms(void); /* monotonic */
