/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * saved_rules - detects regha's tables in the nftables ruleset that the host loads at boot.
 *
 * They get there through `nft list ruleset > /etc/nftables.conf`. Before Linux 6.16, a chain on an
 * interface that does not exist yet makes nft reject the whole file, and the host boots without a
 * packet filter.
 */
#ifndef SUPERVISORD_WORLD_SAVED_RULES_H
#define SUPERVISORD_WORLD_SAVED_RULES_H

#include "base/os/work.h"

struct saved_rules {
    struct work work; /* Reads the files in a child process, because the disk may be slow. */
    struct monotime next_check;
    const char *path; /* The file that contains regha's tables; NULL if none does. */
};

bool saved_rules_has_tables(const char *path);

void saved_rules_init(struct saved_rules *saved_rules, struct loop *loop);
void saved_rules_fini(struct saved_rules *saved_rules);

/* Call periodically. Refreshes `path` every few seconds. */
void saved_rules_poll(struct saved_rules *saved_rules, struct monotime now);

#endif
