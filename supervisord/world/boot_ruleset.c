/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/boot_ruleset.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"

#define SCAN_INTERVAL_NS (10 * NS_PER_S)
#define SCAN_TIMEOUT_NS  (30 * NS_PER_S)
#define LINE_BYTES       256
#define LINES_MAX        1000000

/* Where distributions store the ruleset. A host has only one of these files. */
static const char *const ruleset_paths[] = {
    "/etc/nftables.conf",           /* Debian and Ubuntu. */
    "/etc/sysconfig/nftables.conf", /* RHEL and related distributions. */
};

/* Matches lines such as "table netdev regha {" in nft's listing, for regha and regha_breaker. */
static bool is_regha_table_line(const char *line)
{
    char name[32];

    return sscanf(line, "table %*31s %31[a-z_]", name) == 1 &&
           (strcmp(name, "regha") == 0 || strncmp(name, "regha_", strlen("regha_")) == 0);
}

bool boot_ruleset_has_regha_tables(const char *path)
{
    char line[LINE_BYTES];
    bool has_regha_table = false;
    CLEANUP(cleanup_fclose) FILE *file = fopen(path, "re");

    for (int count = 0;
         file && count < LINES_MAX && !has_regha_table && fgets(line, sizeof(line), file); count++)
        has_regha_table = is_regha_table_line(line);
    return has_regha_table;
}

/*
 * Runs in a child process. Returns the 1-based index of the ruleset file that contains regha's
 * tables, or 0.
 */
static int scan_ruleset_files(void *unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(ruleset_paths); i++)
        if (boot_ruleset_has_regha_tables(ruleset_paths[i]))
            return (int)i + 1;
    return 0;
}

static void handle_scan_done(void *argument, int status, struct monotime now)
{
    struct boot_ruleset *boot_ruleset = argument;

    (void)now;
    if (status >= 0 && status <= (int)(ARRAY_SIZE(ruleset_paths)))
        boot_ruleset->path = status > 0 ? ruleset_paths[status - 1] : NULL;
}

void boot_ruleset_init(struct boot_ruleset *boot_ruleset, struct loop *loop)
{
    *boot_ruleset = (struct boot_ruleset){.path = NULL};
    child_job_init(&boot_ruleset->scan_job, loop, "saved rules");
    boot_ruleset->scan_job.run = scan_ruleset_files;
    boot_ruleset->scan_job.on_done = handle_scan_done;
    boot_ruleset->scan_job.argument = boot_ruleset;
    boot_ruleset->scan_job.timeout_ns = SCAN_TIMEOUT_NS;
}

void boot_ruleset_fini(struct boot_ruleset *boot_ruleset)
{
    child_job_fini(&boot_ruleset->scan_job);
}

void boot_ruleset_poll(struct boot_ruleset *boot_ruleset, struct monotime now)
{
    if (child_job_is_busy(&boot_ruleset->scan_job) ||
        !monotime_is_deadline_reached(boot_ruleset->next_scan_at, now))
        return;
    boot_ruleset->next_scan_at = monotime_add(now, SCAN_INTERVAL_NS);
    /* On failure, the next poll tries again. */
    (void)child_job_start(&boot_ruleset->scan_job, now);
}
