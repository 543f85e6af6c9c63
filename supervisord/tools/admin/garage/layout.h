/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * layout - decides the next step that brings the layout of regha's own Garage in line with the nodes.
 *
 * Pure: no I/O, clock or global state. Garage has no consensus, so two nodes must never apply the
 * same layout version. A node therefore first *claims* the next version in the shared configuration,
 * which only one can do. The record stays pending until the data is copied, and any later command on
 * that node continues from it.
 *
 * Each server is a zone of its own, named after its node.
 *
 * A *recovery* replaces two lost servers of three at once. The operator confirms it on the survivor,
 * which commits a record with only its own role. The last node to join then claims a layout.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_LAYOUT_H
#define SUPERVISORD_ADMIN_GARAGE_LAYOUT_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define ADMIN_LAYOUT_ID_BYTES    65
#define ADMIN_LAYOUT_NAME_BYTES  64
#define ADMIN_LAYOUT_ROLES_MAX   32
#define ADMIN_LAYOUT_SERVERS_MAX 128 /* Garage also lists the servers that it has known before. */

struct admin_layout_role {
    char node[ADMIN_LAYOUT_NAME_BYTES];
    char id[ADMIN_LAYOUT_ID_BYTES];
    uint64_t capacity_bytes;
};

/* The last claim. Before the first, `roles` has the server through which the others connect. */
struct admin_layout_record {
    uint64_t version;
    bool is_pending;
    bool needs_bucket;
    bool is_removal;  /* A server will be switched off, and may have the only copy of a block. */
    bool is_recovery; /* The first role is that of the survivor. */
    char claimant[ADMIN_LAYOUT_NAME_BYTES];
    size_t role_count;
    struct admin_layout_role roles[ADMIN_LAYOUT_ROLES_MAX];
};

struct admin_layout_server {
    struct admin_layout_role role; /* `node` is "" if the server has no role. */
    char host[ADMIN_LAYOUT_NAME_BYTES];
    bool is_up;
    bool is_draining; /* It has a role only in an earlier layout that is still in use. */
    uint64_t total_bytes, available_bytes;
};

/* What this node's Garage reports. */
struct admin_layout_status {
    uint64_t version;
    bool is_moving; /* An earlier layout is still in use, because the metadata is being copied. */
    bool is_acknowledged; /* All servers write with the current layout. */
    uint64_t stored_bytes;
    char own_id[ADMIN_LAYOUT_ID_BYTES];
    size_t server_count;
    struct admin_layout_server servers[ADMIN_LAYOUT_SERVERS_MAX];
};

struct admin_layout_node {
    const char *name;
    char host[ADMIN_LAYOUT_NAME_BYTES];
    bool is_running; /* Needed only before the first layout. */
};

struct admin_layout_inputs {
    const struct admin_layout_record *record;
    const struct admin_layout_status *status;
    const char *self;
    size_t node_count; /* Without witnesses. */
    struct admin_layout_node nodes[ADMIN_LAYOUT_ROLES_MAX];
    /* The nodes whose servers are to lose their roles. Without any, this node's is to get one. */
    size_t leaving_count;
    const char *const *leaving;
    bool has_waited; /* For long enough that all running servers have found each other. */
};

enum admin_layout_action {
    ADMIN_LAYOUT_DONE,
    ADMIN_LAYOUT_LATER,     /* Another node will do the work, now or when it joins. */
    ADMIN_LAYOUT_WAIT,      /* For a server, which should take seconds. */
    ADMIN_LAYOUT_REFUSE,    /* The change would leave too few copies. */
    ADMIN_LAYOUT_CLAIM,     /* Commit the record `claim`. */
    ADMIN_LAYOUT_APPLY,     /* Give Garage the claimed layout. */
    ADMIN_LAYOUT_SKIP_DEAD, /* Wait for the metadata, which a dead server must not hold up. */
    ADMIN_LAYOUT_COPY_METADATA,
    ADMIN_LAYOUT_FINISH, /* Create the bucket or copy the blocks, and commit that this is done. */
};

struct admin_layout_step {
    enum admin_layout_action action;
    struct err reason;
    struct admin_layout_record claim;
};

void admin_layout_decide(const struct admin_layout_inputs *inputs,
                         struct admin_layout_step *ret_step);

/*
 * Chooses ADMIN_LAYOUT_CLAIM with the record that begins a recovery from this node's server,
 * ADMIN_LAYOUT_DONE if that record exists, or ADMIN_LAYOUT_REFUSE.
 */
void admin_layout_plan_recovery(const struct admin_layout_record *record,
                                const struct admin_layout_status *status,
                                struct admin_layout_step *ret_step);

/* Whether the pending claim takes the role of a leaving node, rather than serving another command. */
bool admin_layout_is_removal_claimed(const struct admin_layout_inputs *inputs);

/* Returns the role of the server `id`, or NULL. */
const struct admin_layout_role *admin_layout_find_role(const struct admin_layout_record *record,
                                                       const char *id);

#endif
