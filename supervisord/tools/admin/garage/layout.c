/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/layout.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"

#define BYTES_PER_MIB (1024 * 1024)

#define FOR_EACH_SERVER(server, status)                                                            \
    for (const struct admin_layout_server *server = (status)->servers;                             \
         server < (status)->servers + (status)->server_count; server++)

/* Returns true, so that a check can end with it. */
__attribute__((format(printf, 3, 4))) static bool
choose(struct admin_layout_step *step, enum admin_layout_action action, const char *format, ...)
{
    va_list args;

    step->action = action;
    va_start(args, format);
    strbuf_vformat_message(step->reason.text, sizeof(step->reason.text), format, args);
    va_end(args);
    return true;
}

const struct admin_layout_role *admin_layout_find_role(const struct admin_layout_record *record,
                                                       const char *id)
{
    for (size_t i = 0; i < record->role_count; i++)
        if (strcmp(record->roles[i].id, id) == 0)
            return &record->roles[i];
    return NULL;
}

static bool has_role(const struct admin_layout_server *server)
{
    return server->role.node[0] != '\0';
}

static bool is_leaving(const struct admin_layout_inputs *inputs, const char *node)
{
    for (size_t i = 0; i < inputs->leaving_count; i++)
        if (strcmp(inputs->leaving[i], node) == 0)
            return true;
    return false;
}

bool admin_layout_is_removal_claimed(const struct admin_layout_inputs *inputs)
{
    const struct admin_layout_record *record = inputs->record;
    size_t kept_count = 0;

    for (size_t i = 0; i < record->role_count; i++)
        kept_count += is_leaving(inputs, record->roles[i].node);
    return record->is_pending && record->is_removal && kept_count < inputs->leaving_count;
}

/* Garage lists this node's own server without an address until another one has connected. */
static const struct admin_layout_server *find_server(const struct admin_layout_inputs *inputs,
                                                     const struct admin_layout_node *node)
{
    const bool is_self = strcmp(node->name, inputs->self) == 0;

    FOR_EACH_SERVER (server, inputs->status)
        if (server->is_up && server->total_bytes > 0 &&
            (is_self ? strcmp(server->role.id, inputs->status->own_id) == 0
                     : strcmp(server->host, node->host) == 0))
            return server;
    return NULL;
}

static void add_role(struct admin_layout_record *claim, const char *node,
                     const struct admin_layout_server *server)
{
    if (claim->role_count == ADMIN_LAYOUT_ROLES_MAX)
        return;
    struct admin_layout_role *role = &claim->roles[claim->role_count++];
    *role = server->role;
    snprintf(role->node, sizeof(role->node), "%.*s", (int)sizeof(role->node) - 1, node);
    /* The disk may have been enlarged. A server that is down reports no size. */
    if (server->total_bytes > 0)
        role->capacity_bytes = server->total_bytes;
}

static void decide_first_layout(const struct admin_layout_inputs *inputs,
                                struct admin_layout_step *step)
{
    if (inputs->node_count < MANAGED_STORE_COPIES) {
        choose(step, ADMIN_LAYOUT_LATER, "the storage needs %d nodes", MANAGED_STORE_COPIES);
        return;
    }
    choose(step, ADMIN_LAYOUT_CLAIM, "creating the storage on %zu nodes", inputs->node_count);
    for (size_t i = 0; i < inputs->node_count; i++) {
        const struct admin_layout_node *node = &inputs->nodes[i];
        const struct admin_layout_server *server = find_server(inputs, node);

        if (!node->is_running) {
            choose(step, ADMIN_LAYOUT_LATER, "the storage starts when all nodes have joined");
            return;
        }
        if (server)
            add_role(&step->claim, node->name, server);
        else
            choose(step, ADMIN_LAYOUT_WAIT,
                   "the storage server of %s is not connected on TCP port 3901", node->name);
    }
}

/* Returns false if `claim` has no role for the server `id`. */
static bool move_role_to_front(struct admin_layout_record *claim, const char *id)
{
    const struct admin_layout_role *found = admin_layout_find_role(claim, id);

    if (!found)
        return false;
    const struct admin_layout_role role = *found;
    claim->roles[found - claim->roles] = claim->roles[0];
    claim->roles[0] = role;
    return true;
}

static void decide_recovery(const struct admin_layout_inputs *inputs,
                            struct admin_layout_step *step)
{
    const struct admin_layout_role *survivor = &inputs->record->roles[0];

    if (inputs->leaving_count > 0 || inputs->node_count < MANAGED_STORE_COPIES) {
        choose(step, ADMIN_LAYOUT_REFUSE,
               "the recovery of the storage must finish first, and needs %d nodes",
               MANAGED_STORE_COPIES);
        return;
    }
    for (size_t i = 0; i < inputs->node_count; i++) {
        const struct admin_layout_node *node = &inputs->nodes[i];
        const struct admin_layout_server *server = find_server(inputs, node);

        if (!server) {
            choose(
                step, inputs->has_waited ? ADMIN_LAYOUT_LATER : ADMIN_LAYOUT_WAIT,
                "the recovery continues when %s has joined; if it has, run `reghactl setup --yes` there",
                node->name);
            return;
        }
        add_role(&step->claim, node->name, server);
    }
    if (move_role_to_front(&step->claim, survivor->id))
        choose(step, ADMIN_LAYOUT_CLAIM, "recovering the images from %s", survivor->node);
    else
        choose(step, ADMIN_LAYOUT_REFUSE, "%s no longer has the disk with the surviving copy",
               survivor->node);
}

/* A server has its role before it has the images. */
static bool may_lack_images(const struct admin_layout_record *record,
                            const struct admin_layout_role *role)
{
    if (record->is_recovery)
        return strcmp(record->roles[0].id, role->id) != 0;
    return record->is_pending && (record->is_removal || strcmp(record->claimant, role->node) == 0);
}

void admin_layout_plan_recovery(const struct admin_layout_record *record,
                                const struct admin_layout_status *status,
                                struct admin_layout_step *ret_step)
{
    const struct admin_layout_server *running = NULL;
    struct admin_layout_record *claim = &ret_step->claim;
    char names[2 * ADMIN_LAYOUT_NAME_BYTES + sizeof(" and ")];
    struct strbuf lost = strbuf_from_buffer(names, sizeof(names));
    size_t role_count = 0;

    *claim = (struct admin_layout_record){.version = status->version, .is_recovery = true};
    FOR_EACH_SERVER (server, status) {
        if (!has_role(server))
            continue;
        role_count++;
        if (strcmp(server->role.id, status->own_id) == 0)
            add_role(claim, server->role.node, server);
        else if (server->is_up)
            running = server;
        else
            strbuf_add_item(&lost, " and ", "%s", server->role.node);
    }
    memcpy(claim->claimant, claim->roles[0].node, sizeof(claim->claimant));
    if (claim->role_count == 0)
        choose(ret_step, ADMIN_LAYOUT_REFUSE,
               "this node has no copy of the images; run the command on the surviving node");
    else if (may_lack_images(record, &claim->roles[0]))
        choose(ret_step, ADMIN_LAYOUT_REFUSE,
               "this node may lack images, because %s has not finished a change of the storage",
               record->claimant);
    else if (record->is_recovery && !record->is_pending)
        choose(ret_step, ADMIN_LAYOUT_DONE, "the recovery has already begun");
    else if (role_count != MANAGED_STORE_COPIES)
        choose(
            ret_step, ADMIN_LAYOUT_REFUSE,
            "with %zu storage servers, none has all images; restore a backup as in regha-recover(7)",
            role_count);
    else if (running)
        choose(ret_step, ADMIN_LAYOUT_REFUSE,
               "Garage reports that the server of %s is running; if that machine was just lost, "
               "try again in two minutes; for one lost disk, use `reghactl node replace`",
               running->role.node);
    else
        choose(ret_step, ADMIN_LAYOUT_CLAIM, "the copies on %s are given up", names);
}

/* Fills `claim` with the roles that the servers should have. Returns whether they differ. */
static bool plan_roles(const struct admin_layout_inputs *inputs, struct admin_layout_record *claim)
{
    const struct admin_layout_server *joining = NULL;
    bool differs = false;

    FOR_EACH_SERVER (server, inputs->status)
        if (inputs->leaving_count == 0 && !has_role(server) &&
            strcmp(server->role.id, inputs->status->own_id) == 0)
            joining = server;
    FOR_EACH_SERVER (server, inputs->status) {
        const char *node = server->role.node;
        const bool is_dropped =
            is_leaving(inputs, node) || (joining && strcmp(node, inputs->self) == 0);

        if (has_role(server) && !is_dropped)
            add_role(claim, node, server);
        differs |= has_role(server) && is_dropped;
    }
    if (joining)
        add_role(claim, inputs->self, joining);
    return differs || joining;
}

/* Garage spreads the copies by capacity, and gives no server two copies of a block. */
static uint64_t estimate_share(uint64_t stored_bytes, uint64_t capacity_bytes,
                               const struct admin_layout_record *layout)
{
    double total_bytes = 1;

    for (size_t i = 0; i < layout->role_count; i++)
        total_bytes += (double)layout->roles[i].capacity_bytes;
    const double fraction = MANAGED_STORE_COPIES * (double)capacity_bytes / total_bytes;
    return layout->role_count <= MANAGED_STORE_COPIES || fraction >= 1
               ? stored_bytes
               : (uint64_t)(fraction * (double)stored_bytes);
}

static bool lacks_space(const struct admin_layout_status *status, struct admin_layout_step *step)
{
    struct admin_layout_record current = {.role_count = 0};

    FOR_EACH_SERVER (server, status)
        if (has_role(server) && current.role_count < ADMIN_LAYOUT_ROLES_MAX)
            current.roles[current.role_count++] = server->role;
    FOR_EACH_SERVER (server, status) {
        const struct admin_layout_role *role =
            admin_layout_find_role(&step->claim, server->role.id);

        if (!role)
            continue;
        const uint64_t before =
            has_role(server)
                ? estimate_share(status->stored_bytes, server->role.capacity_bytes, &current)
                : 0;
        const uint64_t after =
            estimate_share(status->stored_bytes, role->capacity_bytes, &step->claim);
        if (after > before && after - before > server->available_bytes)
            return choose(step, ADMIN_LAYOUT_REFUSE,
                          "%s would have to store %llu MiB more, but has only %llu MiB free",
                          role->node, (unsigned long long)((after - before) / BYTES_PER_MIB),
                          (unsigned long long)(server->available_bytes / BYTES_PER_MIB));
    }
    return false;
}

static bool lacks_server(const struct admin_layout_status *status,
                         const struct admin_layout_record *layout, struct admin_layout_step *step)
{
    FOR_EACH_SERVER (server, status) {
        const struct admin_layout_role *role = admin_layout_find_role(layout, server->role.id);

        if (role && (!server->is_up || server->total_bytes == 0))
            return choose(step, ADMIN_LAYOUT_WAIT,
                          "the storage server of %s is down, and copying the images needs it",
                          role->node);
    }
    return false;
}

/* A write is acknowledged with two copies, so two dead servers can have had the only ones. */
static void check_claim(const struct admin_layout_inputs *inputs, struct admin_layout_step *step)
{
    size_t dead_count = 0;

    FOR_EACH_SERVER (server, inputs->status)
        dead_count += has_role(server) && !server->is_up;
    if (step->claim.role_count < MANAGED_STORE_COPIES)
        choose(step, ADMIN_LAYOUT_REFUSE,
               "%zu storage servers cannot hold %d copies of each image; add a node first, or use "
               "`reghactl node replace`",
               step->claim.role_count, MANAGED_STORE_COPIES);
    else if (dead_count > 1)
        choose(step, ADMIN_LAYOUT_WAIT,
               "%zu storage servers are down, so some images may have no copy on the others; if "
               "their disks are lost, see \"Recover from one copy\" in regha-recover(7)",
               dead_count);
    else if (!lacks_server(inputs->status, &step->claim, step) &&
             !lacks_space(inputs->status, step))
        choose(step, ADMIN_LAYOUT_CLAIM, "spreading the images over %zu storage servers",
               step->claim.role_count);
}

static void continue_claim(const struct admin_layout_inputs *inputs, struct admin_layout_step *step)
{
    bool has_dead_server = inputs->record->is_recovery;

    if (inputs->status->version < inputs->record->version) {
        choose(step, ADMIN_LAYOUT_APPLY, "applying the layout");
        return;
    }
    FOR_EACH_SERVER (server, inputs->status) {
        if (has_role(server) && !server->is_up) {
            choose(step, ADMIN_LAYOUT_WAIT,
                   "the storage server of %s is down, and copying the images needs it",
                   server->role.node);
            return;
        }
        has_dead_server |= server->is_draining && !server->is_up;
    }
    if (!inputs->status->is_moving)
        choose(step, ADMIN_LAYOUT_FINISH, "copying the data");
    else
        choose(step, has_dead_server ? ADMIN_LAYOUT_SKIP_DEAD : ADMIN_LAYOUT_COPY_METADATA,
               "copying the metadata");
}

/*
 * Whether `claim` may replace the pending one, because it drops a dead server of that claim. Garage
 * may yet get the pending layout from a claimant that is still in the cluster.
 */
static bool may_supersede(const struct admin_layout_inputs *inputs,
                          const struct admin_layout_record *claim)
{
    const struct admin_layout_record *record = inputs->record;

    if (inputs->status->version < record->version && strcmp(record->claimant, inputs->self) != 0 &&
        !is_leaving(inputs, record->claimant))
        return false;
    for (const struct admin_layout_role *role = record->roles;
         role < record->roles + record->role_count; role++) {
        bool is_up = false;

        FOR_EACH_SERVER (server, inputs->status)
            is_up |= server->is_up && strcmp(server->role.id, role->id) == 0;
        if (!is_up && !admin_layout_find_role(claim, role->id) &&
            (is_leaving(inputs, role->node) || strcmp(role->node, inputs->self) == 0))
            return true;
    }
    return false;
}

void admin_layout_decide(const struct admin_layout_inputs *inputs,
                         struct admin_layout_step *ret_step)
{
    const struct admin_layout_record *record = inputs->record;
    const struct admin_layout_status *status = inputs->status;
    const bool is_claimant = strcmp(record->claimant, inputs->self) == 0;
    struct admin_layout_record *claim = &ret_step->claim;

    *ret_step = (struct admin_layout_step){.action = ADMIN_LAYOUT_DONE};
    claim->version = status->version + 1;
    claim->is_pending = true;
    claim->needs_bucket = record->needs_bucket;
    claim->is_recovery = record->is_recovery;
    claim->is_removal = inputs->leaving_count > 0;
    snprintf(claim->claimant, sizeof(claim->claimant), "%s", inputs->self);
    /* A claim that was never applied is void if one of its servers has been replaced since. */
    const bool is_void = record->is_pending && status->version == 0 && record->version == 1 &&
                         !admin_layout_find_role(record, status->own_id) && is_claimant;
    if ((record->version == 0 && status->version == 0) || is_void) {
        if (inputs->leaving_count == 0)
            decide_first_layout(inputs, ret_step);
        return;
    }
    /* A new server learns the layout from the others. */
    if (status->version + record->is_pending < record->version) {
        choose(ret_step, ADMIN_LAYOUT_WAIT,
               "this node's storage server has not reached the others on TCP port 3901");
        return;
    }
    if (record->is_recovery && !record->is_pending) {
        decide_recovery(inputs, ret_step);
        return;
    }
    const bool differs = status->version > 0 && plan_roles(inputs, claim);
    claim->is_recovery = record->is_recovery && move_role_to_front(claim, record->roles[0].id);
    if (record->is_pending ? may_supersede(inputs, claim) : differs) {
        check_claim(inputs, ret_step);
    } else if (!record->is_pending) {
        return;
    } else if (is_claimant) {
        continue_claim(inputs, ret_step);
    } else {
        /* In a recovery, the claim of the other joining node includes this node's server. */
        const bool is_included =
            inputs->leaving_count == 0 && admin_layout_find_role(record, status->own_id);

        choose(ret_step, differs && !is_included ? ADMIN_LAYOUT_REFUSE : ADMIN_LAYOUT_LATER,
               "%s has not finished a change of the storage; wait for it, or repeat the command "
               "there",
               record->claimant);
    }
}
