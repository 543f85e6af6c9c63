/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/membership.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/directory_lock.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/settings/host.h"
#include "supervisord/world/sync_group.h"

#define REQUEST_INTERVAL_NS (500 * NS_PER_MS)
#define REPLY_TIMEOUT_NS    NS_PER_S
#define REPLY_LIFETIME_NS   (3 * NS_PER_S) /* Outlasts a restart of the peer's reghad. */

/* The results of an echo request. They are sent between nodes. */
enum { REPLY_ECHO, REPLY_KEY_RETIRED, REPLY_REMOVED };

static_assert(OUTDATED_NODES_MAX >= SETTINGS_NODES_MAX, "every node may be a peer");
static_assert(REQUEST_FORMER_REPLY_BYTES == PEER_STATUS_VRID_COUNT, "one byte per virtual router");

static int32_t reply_to_former_member(void *owner, const struct address *source,
                                      bool has_retired_key, uint8_t *ret_body, struct monotime now)
{
    struct core *core = owner;
    struct world *world = &core->world;
    const struct retired_node *removed = retired_find_node(&world->retired, source);

    for (size_t i = 0; i < world->node_count; i++)
        if (address_is_same(&world->nodes[i]->settings.address, source)) {
            world->nodes[i]->retired_key_seen_at = now;
            removed = NULL;
        }
    /* A node that has a key from after its removal was added again, and this node is outdated. */
    if (!has_retired_key && !(removed && removed->has_current_key))
        return REPLY_ECHO;
    if (removed) {
        world->removed_sender.node = *removed;
        world->removed_sender.seen_at = now;
    }
    if (removed && ret_body)
        world->removed_sender.informed_at = now;
    /* The first virtual router also stands for those that only the sender still has. */
    for (size_t i = 0; ret_body && i < world->router_count; i++) {
        const size_t id = world_sync_group_router_id(world->routers[i]);

        ret_body[id] = world_router_can_serve(world->routers[i]);
        if (i == 0)
            memset(ret_body, ret_body[id], REQUEST_FORMER_REPLY_BYTES);
    }
    /* A removal on trial can be rolled back, so it must not be remembered yet. */
    return removed && world->shared_config.is_installed && !world->shared_config.is_on_trial
               ? REPLY_REMOVED
               : REPLY_KEY_RETIRED;
}

/* Names the node that reported the removal, in a way that a new cluster key or address voids. */
static void compute_removal_mark(const struct core *core, const struct world_node *reporter,
                                 char ret_mark[DIGEST_TEXT_BYTES])
{
    const struct settings *settings = core->world.settings;
    char text[DIGEST_TEXT_BYTES + 2 * ADDRESS_TEXT_BYTES], key_digest[DIGEST_TEXT_BYTES],
        own_address[ADDRESS_TEXT_BYTES], address[ADDRESS_TEXT_BYTES];

    digest_compute(core->heartbeat_keys[0].bytes, sizeof(core->heartbeat_keys[0].bytes),
                   key_digest);
    snprintf(text, sizeof(text), "%s %s %s", key_digest,
             address_format_host(&settings->nodes[settings->self_index].address, own_address),
             address_format_host(&reporter->settings.address, address));
    digest_compute(text, strlen(text), ret_mark);
}

static int write_removal_mark(void *argument)
{
    const struct removal_mark *mark = argument;
    const struct file_replace_params params = {.path = PROCESS_REMOVAL_PATH,
                                               .mode = 0600,
                                               .flags = FILE_REPLACE_FSYNC_FILE |
                                                        FILE_REPLACE_FSYNC_DIRECTORY};

    return -file_replace(AT_FDCWD, &params, mark->text, strlen(mark->text));
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    struct removal_mark *mark = argument;

    mark->is_unsaved |= status != 0;
    mark->next_write_at = monotime_add(now, status != 0 ? 10 * NS_PER_S : 0);
}

/* The removal also ends when the node that reported it accepts this node's heartbeats again. */
static bool check_removal(struct core *core, struct monotime now)
{
    struct removal_mark *mark = &core->removal_mark;
    char text[DIGEST_TEXT_BYTES];
    bool is_removed = false;

    for (size_t i = 0; mark->text[0] != '\0' && i < core->world.node_count; i++) {
        compute_removal_mark(core, core->world.nodes[i], text);
        is_removed |= strcmp(text, mark->text) == 0 && !core->world.nodes[i]->is_reachable;
    }
    if (!is_removed && mark->text[0] != '\0') {
        mark->text[0] = '\0';
        mark->is_unsaved = true;
    }
    if (mark->is_unsaved && !child_job_is_busy(&mark->job) &&
        monotime_is_deadline_reached(mark->next_write_at, now))
        mark->is_unsaved = child_job_start(&mark->job, now) < 0;
    return is_removed;
}

static int remove_draft_mark(void *argument)
{
    (void)argument;
    return unlink(PROCESS_DRAFT_PATH) < 0 && errno != ENOENT ? errno : 0;
}

static void handle_draft_result(void *argument, int status, struct monotime now)
{
    struct core *core = argument;

    core->world.is_draft = status != 0;
    core->next_draft_job_at = monotime_add(now, 10 * NS_PER_S);
}

static void end_draft_if_complete(struct core *core, struct monotime now)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->is_local && world->nodes[i]->last_seen_at.ns == 0)
            return;
    if (!child_job_is_busy(&core->draft_job) &&
        monotime_is_deadline_reached(core->next_draft_job_at, now))
        (void)child_job_start(&core->draft_job, now);
}

static void handle_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct core *core = owner;

    if (reply->result == -ECANCELED || reply->node >= core->world.node_count)
        return;
    struct world_node *node = core->world.nodes[reply->node];
    core->needs_reconcile = true;
    node->next_echo_at = monotime_min(node->next_echo_at, monotime_add(now, REQUEST_INTERVAL_NS));
    /* A peer that echoes the request also replies to the poll for its generation. */
    node->config.is_checked |= reply->result != REPLY_ECHO;
    if (reply->result <= REPLY_ECHO || reply->body_bytes < sizeof(node->serves_routers))
        return;
    node->rejection_received_at = now;
    memcpy(node->serves_routers, reply->body, sizeof(node->serves_routers));
    if (reply->result == REPLY_REMOVED && core->removal_mark.text[0] == '\0') {
        compute_removal_mark(core, node, core->removal_mark.text);
        core->removal_mark.is_unsaved = true;
    }
}

static struct monotime send_requests(struct core *core, struct monotime now)
{
    struct outgoing_request request = {.type = REQUEST_TYPE_ECHO,
                                       .uid = getuid(),
                                       .deadline = monotime_add(now, REPLY_TIMEOUT_NS),
                                       .on_reply = handle_reply,
                                       .owner = core};
    struct monotime next_at = MONOTIME_NEVER;

    for (; request.node < core->world.node_count; request.node++) {
        struct world_node *node = core->world.nodes[request.node];

        if (node->is_local || node->is_reachable)
            continue;
        if (monotime_is_deadline_reached(node->next_echo_at, now)) {
            node->next_echo_at = request.deadline;
            (void)request_transport_send(core->requests, &request);
        }
        next_at = monotime_min(next_at, node->next_echo_at);
    }
    return next_at;
}

static bool has_rejected_this_node(const struct world_node *node, struct monotime now)
{
    return !node->is_reachable && node->rejection_received_at.ns != 0 &&
           monotime_since(node->rejection_received_at, now) < REPLY_LIFETIME_NS;
}

static bool reaches_majority(const struct world *world)
{
    size_t count = 0;

    for (size_t i = 0; i < world->node_count; i++)
        count += world->nodes[i]->is_local || world->nodes[i]->is_reachable;
    return count >= bundle_consensus_majority_size(world->node_count);
}

struct monotime membership_evaluate(struct core *core, struct monotime now)
{
    struct world *world = &core->world;
    const struct world_shared_config *shared = &world->shared_config;

    if (world->is_waiting_for_node_address)
        return MONOTIME_NEVER;
    if (world->is_draft)
        end_draft_if_complete(core, now);
    if (!shared->is_enabled || core->heartbeat_key_count == 0) {
        world->outdated = (struct outdated){.state = OUTDATED_NO};
        return MONOTIME_NEVER;
    }
    struct outdated_inputs inputs = {
        .self.generation = shared->generation,
        .self.is_installed = shared->is_installed,
        .has_majority = shared->has_majority,
        .reaches_majority = reaches_majority(world),
        .is_stable = shared->is_stable,
        .is_on_trial = shared->is_on_trial,
        .has_conflict = shared->install.status == BUNDLE_INSTALL_CONFLICT,
        .has_install_failed = bundle_install_has_failed(shared->install),
        .is_removed = check_removal(core, now),
        .node_count = world->node_count};
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_reachable)
            inputs.peers[i] = node->config;
        inputs.peers[i].has_retired_key = has_rejected_this_node(node, now);
        inputs.peers[i].is_checked =
            node->is_local ||
            (node->config.is_checked &&
             (node->is_reachable || node->config.generation <= shared->generation));
    }
    outdated_evaluate(&world->outdated, &inputs, now);
    return send_requests(core, now);
}

enum outdated_action membership_decide(const struct world *world, const struct world_router *router,
                                       struct monotime now)
{
    const size_t id = world_sync_group_router_id(router);
    uint32_t serving_mask = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (has_rejected_this_node(node, now)
                ? node->serves_routers[id]
                : world_node_has_recent_status(node, now) &&
                      (node->status.routers[id].flags & PEER_STATUS_MAY_BECOME_ACTIVE))
            serving_mask |= UINT32_C(1) << i;
    }
    return outdated_decide(&world->outdated, serving_mask);
}

/* A node that was reachable at its removal has installed a node list without itself. */
static bool has_removed_address(const struct world *world)
{
    const struct retired *retired = &world->retired;
    struct host *host;
    struct err ignored_err;
    char interface[IFNAMSIZ];
    bool is_found = false;

    if (retired->node_count == 0 || host_new(&host, &ignored_err) < 0)
        return false;
    const struct settings_host_ops ops = host_get_callbacks(host);
    for (size_t i = 0; i < retired->node_count; i++)
        is_found |= !world_find_node(world, retired->nodes[i].name) &&
                    ops.find_interface_by_address(host, &retired->nodes[i].address, interface) == 0;
    host_free(host);
    return is_found;
}

void membership_apply_settings(struct core *core)
{
    struct world *world = &core->world;
    char text[RETIRED_TEXT_BYTES];

    (void)file_read_start(RETIRED_PATH, text, sizeof(text));
    retired_parse(text, &world->retired);
    if (world->is_waiting_for_node_address)
        world->outdated =
            (struct outdated){.state = has_removed_address(world) ? OUTDATED_REMOVED : OUTDATED_NO};
}

void membership_init(struct core *core)
{
    struct removal_mark *mark = &core->removal_mark;

    mark->is_unsaved = directory_lock_is_held(PROCESS_STATE_DIR);
    (void)file_read_start(PROCESS_REMOVAL_PATH, mark->text, sizeof(mark->text));
    child_job_init(&mark->job, core->loop, "removal mark");
    mark->job.run = write_removal_mark;
    mark->job.on_done = handle_write_result;
    mark->job.argument = mark;
    mark->job.locked_dir = PROCESS_STATE_DIR;
    core->world.is_draft = access(PROCESS_DRAFT_PATH, F_OK) == 0;
    child_job_init(&core->draft_job, core->loop, "draft mark");
    core->draft_job.run = remove_draft_mark;
    core->draft_job.on_done = handle_draft_result;
    core->draft_job.argument = core;
    core->draft_job.locked_dir = PROCESS_STATE_DIR;
    request_transport_set_retired(core->requests, &core->world.retired, reply_to_former_member);
}

void membership_fini(struct core *core)
{
    child_job_fini(&core->removal_mark.job);
    child_job_fini(&core->draft_job);
}
