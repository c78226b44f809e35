/* The machine: limits, disk, clock, and what proving needs. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "base/host/log.h"
#include "base/host/mem.h"
#include "cli/doctor/doctor_internal.h"
#include "common/exit_codes.h"
#include "executor/rv32/program.h"
#include "home/assets.h"
#include "home/descriptors.h"
#include "home/image.h"
#include "services/worker/prover_device.h"
#include "services/worker/setup.h"
#include "storage/files.h"

/* 2026-01-01T00:00:00Z.  A clock before this program existed is wrong. */
#define CLOCK_LEAST_MS UINT64_C(1767225600000)
#define BLOCK_BYTES (UINT64_C(4) << 30) /* of address space, for a block (chain/blocks/chain.c) */

static uint64_t number_of(const struct doctor *d, enum node_option option)
{
    return (uint64_t)node_config_number(&d->cli.config, option);
}

static void check_files(struct doctor *d)
{
    char database[NODE_PATH_BYTES];
    node_cli_path(database, &d->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    const struct node_descriptors budget = node_descriptors_plan(&d->cli.config, database);
    if (budget.allowed >= budget.needed)
        doctor_say(d, "open files", DOCTOR_PASS, "%" PRIu64 " needed at most", budget.needed);
    else
        doctor_say(d, "open files", DOCTOR_FAIL,
                   "%" PRIu64 " allowed, %" PRIu64 " needed: ulimit -n, or lower rpc.max_conns",
                   budget.allowed, budget.needed);
}

static void check_address_space(struct doctor *d)
{
    struct td_arena arena;
    const uint64_t want = number_of(d, NODE_OPT_STORAGE_CACHE_BYTES) + BLOCK_BYTES;
    if (td_mem_arena_new(&arena, (size_t)want) != TD_OK)
        doctor_say(d, "address space", DOCTOR_FAIL,
                   "%" PRIu64 " MiB cannot be reserved: ulimit -v, or lower storage.cache_bytes",
                   want >> 20);
    td_mem_arena_free(&arena);
}

static void check_space(struct doctor *d, const char *row, const char *folder)
{
    const uint64_t want = number_of(d, NODE_OPT_STORAGE_MIN_FREE_BYTES);
    const uint64_t left = td_disk_free_bytes(folder);
    if (left == TD_DISK_UNKNOWN)
        doctor_say(d, row, DOCTOR_FAIL, "%s: %s", folder, strerror(errno));
    else
        doctor_say(d, row, left >= want ? DOCTOR_PASS : DOCTOR_FAIL,
                   "%" PRIu64 " MiB free%s (storage.min_free_bytes: %" PRIu64 " MiB)", left >> 20,
                   left >= want ? ""
                   : left == 0  ? ", or no inode: make room"
                                : ", too little: make room",
                   want >> 20);
}

static void check_file_system(struct doctor *d, const char *folder)
{
    const char *hazard = td_disk_hazard(folder);
    if (hazard != NULL)
        doctor_say(d, "file system", DOCTOR_WARN, "%s: %s; use a local disk, such as ext4 or XFS",
                   folder, hazard);
}

static void check_disks(struct doctor *d)
{
    struct store_files pages;
    char path[NODE_PATH_BYTES];
    node_cli_path(path, &d->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    const bool pages_apart =
        store_files_locate(&pages, path) && td_disks_differ(path, pages.folder);
    /* The file itself may be a link to another disk.  Before the first start there is none. */
    const char *data = access(path, F_OK) == 0 ? path : dirname(path);
    if (access(data, F_OK) != 0)
        data = d->cli.home;
    check_space(d, "disk", data);
    if (td_disks_differ(data, d->cli.home))
        check_file_system(d, data);
    if (pages_apart) {
        check_space(d, "page log disk", pages.folder);
        check_file_system(d, pages.folder);
    }
}

static void check_clock(struct doctor *d)
{
    const struct td_clock clock = td_clock_system();
    char text[TD_TIMESTAMP_TEXT_BYTES];
    const uint64_t now = td_clock_wall_ms(&clock);
    td_timestamp_print(text, now);
    if (now < CLOCK_LEAST_MS)
        doctor_say(d, "clock", DOCTOR_FAIL, "%s is in the past: set it, and run a time service",
                   text);
    else if (d->genesis != NULL && now < d->genesis->timestamp_ms)
        doctor_say(d, "clock", DOCTOR_FAIL, "%s is before genesis: wait, or set it right", text);
    else
        doctor_say(d, "clock", DOCTOR_PASS, "%s", text);
}

/* Provers run it, and every node of a chain with an L1 compares the hub's entry with it. */
static void check_image(struct doctor *d, enum node_guest guest, const char *row)
{
    char path[NODE_PATH_BYTES], text[NODE_IMAGE_TEXT_BYTES];
    size_t len;
    if (!doctor_has_l1(d) && strcmp(doctor_option(d, NODE_OPT_PROVER_MODE), "off") == 0)
        return;
    uint8_t *image = node_image_read(d->err, "doctor", NULL, NODE_GUESTS[guest].file, &len);
    (void)node_asset_find(path, NODE_ASSET_IMAGE, NODE_GUESTS[guest].file);
    if (doctor_result(d, row, image == NULL ? NODE_EXIT_NO_INPUT : NODE_EXIT_OK)) {
        struct rv32_program program;
        const bool whole = rv32_program_decode(&program, td_bytes_of(image, len)) == RV32_LOADED;
        if (whole && !node_image_is_released(text, guest, image, len))
            doctor_say(d, row, DOCTOR_WARN, "%s", text);
        else
            doctor_say(d, row, whole ? DOCTOR_PASS : DOCTOR_FAIL, "%s%s", path,
                       whole ? "" : " is damaged: install or build Tandem again");
    }
    free(image);
}

static void check_setup(struct doctor *d)
{
    char text[NODE_SETUP_TEXT_BYTES];
    struct node_setup setup;
    if (node_setup_open(&setup, &d->cli, NULL, text) != TD_OK)
        doctor_say(d, "set-up", DOCTOR_FAIL, "%s", text);
    else if (setup.ceremony != PLONK_UNKNOWN_CEREMONY)
        doctor_say(d, "set-up", DOCTOR_PASS, "%s",
                   setup.ceremony == PLONK_MIDNIGHT ? "Midnight's ceremony"
                                                    : "for development chains only");
}

static void check_prover(struct doctor *d)
{
    char text[560];
    const struct prover_devices found = prover_devices_check(&d->cli.config, text, sizeof text);
    doctor_say(d, "prover",
               !found.suffice     ? DOCTOR_FAIL
               : found.unused > 0 ? DOCTOR_WARN
                                  : DOCTOR_PASS,
               "%s", text);
    if (found.usable == 0)
        return;
    const bool is_low = prover_in_flight_is_low(&d->cli.config, text, sizeof text);
    doctor_say(d, "GPU's host", is_low ? DOCTOR_WARN : DOCTOR_PASS, "%s", text);
}

static void check_memory(struct doctor *d)
{
    char text[PROVER_MEMORY_TEXT_BYTES];
    if (strcmp(doctor_option(d, NODE_OPT_PROVER_MODE), "off") == 0)
        return;
    const bool lacks = prover_lacks_memory(&d->cli.config, text);
    doctor_say(d, "memory", lacks ? DOCTOR_WARN : DOCTOR_PASS, "%s", text);
}

void doctor_check_machine(struct doctor *d)
{
    check_clock(d);
    check_file_system(d, d->cli.home);
    if (d->signer)
        return;
    check_files(d);
    check_address_space(d);
    check_disks(d);
    check_image(d, NODE_GUEST_NEWEST, "guest image");
    check_image(d, NODE_GUEST_0_3, "guest of 0.3");
    check_image(d, NODE_GUEST_0_2, "guest of 0.2");
    check_prover(d);
    check_memory(d);
    check_setup(d);
}
