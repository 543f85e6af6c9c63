/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * saved_rules - whether the packet filter's rules that the host loads at its start have tables of regha.
 *
 * They get there by `nft list ruleset > /etc/nftables.conf`. Before Linux 6.16 a chain on an interface that is
 * not there yet makes nft refuse the whole file: the host starts without a packet filter.
 */
#ifndef SUPERVISORD_WORLD_SAVED_RULES_H
#define SUPERVISORD_WORLD_SAVED_RULES_H

#include "base/os/work.h"

struct saved_rules {
    struct work work; /* reads them: a disk may be slow */
    struct monotime next_check;
    const char *path; /* the file with our tables; NULL: none has them */
};

bool saved_rules_has_tables(const char *path);

void saved_rules_init(struct saved_rules *saved, struct loop *loop);
void saved_rules_fini(struct saved_rules *saved);

/* Call it now and then: `path` is as old as some seconds. */
void saved_rules_poll(struct saved_rules *saved, struct monotime now);

#endif
