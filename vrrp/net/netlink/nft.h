/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/nft - runs nft commands for one of our tables, and detects when another program removes
 * any of it.
 *
 * This is the only user of libnftables; the caller generates the commands. Removals are detected
 * through nf_tables events. Each transaction names the program that made it, so our own are
 * ignored.
 */
#ifndef VRRP_NET_NETLINK_NFT_H
#define VRRP_NET_NETLINK_NFT_H

#include <stdint.h>

#include "base/err.h"
#include "base/loop.h"

struct net_nft;
struct nl_sock;

struct net_nft_params {
    uint8_t family; /* NFPROTO_* */
    const char *table;
    /*
     * The table has nft's `flags owner`: it exists until this handle is closed, and no other
     * program can remove it.
     */
    bool has_owner_flag;
    const char *rejection_log_message;    /* Log message for rejected commands. */
    const char *open_failure_log_message; /* Only for net_nft_ensure_open(). */
    void *owner;
    /* Called from the event loop if another program may have removed part of the table; optional. */
    void (*on_table_lost)(void *owner, struct monotime now);
};

int net_nft_open(struct loop *loop, const struct net_nft_params *params, struct net_nft **ret_nft,
                 struct err *err);
/* Opens `*nft` if it is NULL. Returns 0, or a negative errno, which it has logged. */
int net_nft_ensure_open(struct loop *loop, const struct net_nft_params *params,
                        struct net_nft **nft);
void net_nft_close(struct net_nft *nft); /* Accepts NULL. Leaves the table installed. */

/*
 * Runs nft commands as one transaction. Returns 0, or a negative errno with nothing changed. A
 * rejection is logged once; the next one is logged only after net_nft_rearm_rejection_logging(),
 * and at most once an hour.
 */
int net_nft_run(struct net_nft *nft, const char *commands, struct monotime now);

/* Like net_nft_run(), but frees `commands`. NULL means that building them ran out of memory. */
int net_nft_run_and_free(struct net_nft *nft, char *commands, struct monotime now);

/* Like net_nft_run_and_free(), but does not log a rejection. */
int net_nft_run_optional(struct net_nft *nft, char *commands, struct monotime now);

/*
 * Like net_nft_run_and_free(), for commands that replace the whole table. Removals that another
 * program made earlier are no longer reported, because the new table repairs them.
 */
int net_nft_replace_table(struct net_nft *nft, char *commands, struct monotime now);

/* Has the kernel validate the commands and discard them, as `nft --check` does. */
bool net_nft_would_accept(const char *commands);

/* Runs commands without an event loop. Returns whether the kernel has accepted them. */
bool net_nft_run_once(const char *commands);

/* Commands that remove a table, whether or not it exists. */
#define NET_NFT_REMOVAL_COMMANDS(family_and_table)                                                 \
    "add table " family_and_table "\ndelete table " family_and_table "\n"

/*
 * Returns the netlink socket that owns a table with `flags owner`, because the kernel accepts
 * changes to such a table from no other socket. Call it only after the table was installed. Returns
 * NULL if the socket is unknown; changes must then use net_nft_run().
 */
struct nl_sock *net_nft_get_owner_socket(struct net_nft *nft);

/*
 * Records that the kernel accepted the table, so that the next rejection is logged again. Do not
 * call it after merely removing the table, which succeeds even if the rules are unsupported.
 */
void net_nft_rearm_rejection_logging(struct net_nft *nft);

/*
 * Returns the output of the last net_nft_run(). It can be fetched only once, and is valid until
 * the next run.
 */
const char *net_nft_get_output(const struct net_nft *nft);

/*
 * Returns whether another program may have removed part of the table since the last call.
 * `*ret_removal_seen` is true if a removal was seen. It is false if netlink events were lost, which
 * happens while a very large ruleset is loaded.
 */
bool net_nft_check_and_clear_table_loss(struct net_nft *nft, bool *ret_removal_seen);

#endif
