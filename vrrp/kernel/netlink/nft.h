/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nft - runs commands for one table of ours, and notices when another program removes some of it.
 *
 * The only user of libnftables. The caller writes the commands. Removals are noticed by the events of
 * nf_tables; each transaction names the program that made it, and ours are left out.
 */
#ifndef VRRP_KERNEL_NETLINK_NFT_H
#define VRRP_KERNEL_NETLINK_NFT_H

#include <stdint.h>

#include "base/err.h"
#include "base/loop.h"

struct kernel_nft;

struct kernel_nft_params {
    uint8_t family; /* NFPROTO_* */
    const char *table;
    bool
        is_owned; /* `flags owner`: it lives until this is closed, and no other program removes it */
    const char *rejection_message; /* what the log says when commands are refused */
    void *owner;
    /* Another program may have removed some of the table. Called from the loop. */
    void (*lost)(void *owner, struct monotime now);
};

int kernel_nft_open(struct loop *loop, const struct kernel_nft_params *params,
                    struct kernel_nft **ret_nft, struct err *err);
void kernel_nft_close(struct kernel_nft *nft); /* NULL is fine; the table stays */

/*
 * One transaction. Returns 0, or a negative errno with nothing changed, which has been logged: at most once
 * in an hour, and again only after kernel_nft_note_accepted().
 */
int kernel_nft_run(struct kernel_nft *nft, const char *commands, struct monotime now);

/*
 * As kernel_nft_run(), for commands that replace the whole table: removals before it no longer matter,
 * even if their events are still being read.
 */
int kernel_nft_replace(struct kernel_nft *nft, const char *commands, struct monotime now);

/* The table is in force: the next refusal is news. A removal that succeeds proves nothing. */
void kernel_nft_mark_accepted(struct kernel_nft *nft);

/* The output of the last commands. Can be read once, and is valid until the next commands. */
const char *kernel_nft_output(const struct kernel_nft *nft);

/*
 * Whether some of the table may have been removed since the last call. `ret_certain`: it was; else
 * events were lost, as they are while another program loads a very big ruleset.
 */
bool kernel_nft_consume_loss(struct kernel_nft *nft, bool *ret_certain);

#endif
