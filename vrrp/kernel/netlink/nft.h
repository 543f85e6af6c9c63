/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/nft - runs nft commands for one of our tables, and detects when another program removes
 * any of it.
 *
 * This is the only user of libnftables; the caller generates the commands. Removals are detected
 * through nf_tables events. Each transaction names the program that made it, so our own are
 * ignored.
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
    /*
     * The table has `flags owner`: it exists until this handle is closed, and no other program can
     * remove it.
     */
    bool is_owned;
    const char *rejection_message; /* Log message for rejected commands. */
    void *owner;
    /* Called from the event loop when another program may have removed part of the table. */
    void (*on_table_lost)(void *owner, struct monotime now);
};

int kernel_nft_open(struct loop *loop, const struct kernel_nft_params *params,
                    struct kernel_nft **ret_nft, struct err *err);
void kernel_nft_close(struct kernel_nft *nft); /* Accepts NULL. Leaves the table installed. */

/*
 * Runs one transaction. Returns 0, or a negative errno with nothing changed. A failure is logged at
 * most once an hour, and logged again only after kernel_nft_mark_accepted().
 */
int kernel_nft_run(struct kernel_nft *nft, const char *commands, struct monotime now);

/*
 * Like kernel_nft_run(), for commands that replace the whole table. Earlier removals are then
 * ignored, even if their events have not been read yet.
 */
int kernel_nft_replace(struct kernel_nft *nft, const char *commands, struct monotime now);

/*
 * Records that the table is installed, so that the next rejection is logged. Do not call it after a
 * successful removal, which proves nothing.
 */
void kernel_nft_mark_accepted(struct kernel_nft *nft);

/*
 * Returns the output of the last commands. It can be fetched once, and is valid until the next
 * commands.
 */
const char *kernel_nft_output(const struct kernel_nft *nft);

/*
 * Whether part of the table may have been removed since the last call. `*ret_certain` is false if
 * events were merely lost, as happens while another program loads a very large ruleset.
 */
bool kernel_nft_consume_loss(struct kernel_nft *nft, bool *ret_certain);

#endif
