/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/saved_rules.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

#define POLL_INTERVAL_NS (10 * NS_PER_S)
#define SCAN_TIMEOUT_NS  (30 * NS_PER_S)
#define LINE_BYTES       256
#define LINES_MAX        1000000

/* Where distributions store the ruleset. A host has only one of these files. */
static const char *const ruleset_paths[] = {
    "/etc/nftables.conf",           /* Debian and Ubuntu. */
    "/etc/sysconfig/nftables.conf", /* RHEL and related distributions. */
};

/* Matches lines such as "table netdev regha {" in nft's listing, for regha and regha_breaker. */
static bool is_regha_table(const char *line)
{
    char name[32];

    return sscanf(line, "table %*31s %31[a-z_]", name) == 1 &&
           (strcmp(name, "regha") == 0 || strncmp(name, "regha_", strlen("regha_")) == 0);
}

bool saved_rules_has_regha_tables(const char *path)
{
    char line[LINE_BYTES];
    bool found = false;
    FILE *const file = fopen(path, "re");

    for (int count = 0; file && count < LINES_MAX && !found && fgets(line, sizeof(line), file);
         count++)
        found = is_regha_table(line);
    if (file)
        fclose(file);
    return found;
}

/*
 * Runs in a child process. Returns the 1-based index of the ruleset file that contains regha's
 * tables, or 0.
 */
static int scan_files(void *unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(ruleset_paths); i++)
        if (saved_rules_has_regha_tables(ruleset_paths[i]))
            return (int)i + 1;
    return 0;
}

static void handle_scan_done(void *argument, int status, struct monotime now)
{
    struct saved_rules *saved_rules = argument;

    (void)now;
    if (status >= 0 && status <= (int)(ARRAY_SIZE(ruleset_paths)))
        saved_rules->path = status > 0 ? ruleset_paths[status - 1] : NULL;
}

void saved_rules_init(struct saved_rules *saved_rules, struct loop *loop)
{
    *saved_rules = (struct saved_rules){.path = NULL};
    child_job_init(&saved_rules->scan_job, loop, "saved rules");
    saved_rules->scan_job.run = scan_files;
    saved_rules->scan_job.on_done = handle_scan_done;
    saved_rules->scan_job.argument = saved_rules;
    saved_rules->scan_job.timeout_ns = SCAN_TIMEOUT_NS;
}

void saved_rules_fini(struct saved_rules *saved_rules)
{
    child_job_fini(&saved_rules->scan_job);
}

void saved_rules_poll(struct saved_rules *saved_rules, struct monotime now)
{
    if (child_job_is_busy(&saved_rules->scan_job) ||
        !monotime_is_deadline_reached(saved_rules->next_scan_at, now))
        return;
    saved_rules->next_scan_at = monotime_add(now, POLL_INTERVAL_NS);
    (void)child_job_start(&saved_rules->scan_job, now); /* On failure, the next poll tries again. */
}
