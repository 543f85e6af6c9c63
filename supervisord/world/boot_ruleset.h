/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * boot_ruleset - detects regha's tables in the nftables ruleset that the host loads at boot.
 *
 * The tables end up in that file if an administrator runs `nft list ruleset > /etc/nftables.conf`.
 * Before Linux 6.16, nft rejects the whole file if a chain refers to an interface that does not
 * exist yet. The host then boots without a packet filter.
 */
#ifndef SUPERVISORD_WORLD_BOOT_RULESET_H
#define SUPERVISORD_WORLD_BOOT_RULESET_H

#include "base/os/child_job.h"

struct boot_ruleset {
    /* Reads the files in a child process, because the disk may be slow. */
    struct child_job scan_job;
    struct monotime next_scan_at;
    const char *path; /* The file that contains regha's tables; NULL if none does. */
};

bool boot_ruleset_has_regha_tables(const char *path);

void boot_ruleset_init(struct boot_ruleset *boot_ruleset, struct loop *loop);
void boot_ruleset_fini(struct boot_ruleset *boot_ruleset);

/* Call periodically. Refreshes `path` every few seconds. */
void boot_ruleset_poll(struct boot_ruleset *boot_ruleset, struct monotime now);

#endif
