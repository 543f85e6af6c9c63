/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/replication.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/ipc/sealed_memfd.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/epoch.h"
#include "supervisord/bundle/message.h"
#include "supervisord/bundle/rollback.h"
#include "supervisord/bundle/server.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/bundle/status.h"
#include "supervisord/world/readiness.h"

/*
 * Sends requests about configuration bundles to the other nodes and handles their replies.
 *
 * Each request has a deadline. A reply only updates the registry's voting state and marks it for
 * evaluation.
 */

#define REPLY_TIMEOUT_NS (2 * NS_PER_S)
#define FETCH_TIMEOUT_NS (10 * NS_PER_S)
/*
 * A peer counts as unreachable after this time without a reply. This covers two polls at the
 * slowest polling interval.
 */
#define PEER_UNREACHABLE_AFTER_NS (6 * NS_PER_S)

/* Polling the peers for their votes and current configuration bundles. */

static void set_peer_reachable(struct bundle_replication *replication, size_t node,
                               bool is_reachable)
{
    struct agreement *agreement;

    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++) {
        agreement->needs_evaluation |=
            agreement->state.consensus.reports[node].is_reachable != is_reachable;
        agreement->state.consensus.reports[node].is_reachable = is_reachable;
    }
}

static void apply_peer_reports(struct bundle_replication *replication, size_t node,
                               const struct bundle_state_message *state)
{
    /* A peer that has not opted in sends no report on the shared configuration. */
    if (replication->shared.agreement)
        replication->shared.agreement->state.consensus.reports[node].is_reachable = false;
    for (size_t i = 0; i < state->count; i++) {
        const struct bundle_state_message_entry *peer_entry = &state->registries[i];
        struct agreement *agreement =
            bundle_agreement_find_by_registry(replication, peer_entry->name);

        if (!agreement)
            continue;
        struct bundle_consensus_node_report *report = &agreement->state.consensus.reports[node];
        const bool has_config_files = report->has_config_files;
        *report = peer_entry->report;
        report->is_reachable = true;
        report->has_config_files = has_config_files;
        report->is_current_version_saved = true;
        report->has_registry_restarted = (state->restarted_mask >> i) & 1;
        report->is_registry_ready = (state->ready_mask >> i) & 1;
        report->has_received_our_vote_record_id =
            peer_entry->requester_vote_record_id == agreement->state.own_report.vote_record_id;
        agreement->needs_evaluation = true;
    }
}

/*
 * Checks that a peer's configuration lists the same cluster nodes as ours. If not, the peer is
 * ignored, because nodes with different lists could each form a majority for a different bundle.
 */
static void check_peer_node_list(struct bundle_replication *replication, size_t node,
                                 const char *node_list_digest, struct monotime now)
{
    struct peer_poll_state *peer = &replication->peers[node];
    const bool node_list_differs = strcmp(node_list_digest, replication->node_list_digest) != 0;

    if (node_list_differs != peer->node_list_differs && replication->world->registry_count > 0)
        bundle_agreement_log(
            replication->world->registries[0]->bundle_consensus,
            node_list_differs ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, now,
            node_list_differs
                ? "node %s has a different node list and does not count towards the quorum"
                : "node %s has the same node list as this node again",
            replication->world->nodes[node]->settings.name);
    peer->node_list_differs = node_list_differs;
}

static void handle_poll_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct bundle_replication *replication = owner;
    struct bundle_state_message state;

    if (reply->node >= replication->world->node_count || reply->node >= SETTINGS_NODES_MAX)
        return;
    struct peer_poll_state *peer = &replication->peers[reply->node];
    peer->is_request_pending = false;
    peer->last_poll_failed = reply->result < 0 || bundle_message_decode_state(
                                                      reply->body, reply->body_bytes, &state) < 0;
    if (peer->last_poll_failed) {
        if (monotime_is_deadline_reached(
                monotime_add(peer->last_reply_at, PEER_UNREACHABLE_AFTER_NS), now))
            set_peer_reachable(replication, reply->node, false);
        return;
    }
    peer->last_reply_at = now;
    peer->has_shared_config = bundle_shared_is_reported(&state);
    check_peer_node_list(replication, reply->node, state.node_list_digest, now);
    peer->answered_poll_at = peer->polled_at;
    peer->epoch_differs = bundle_epoch_differs(replication, state.epoch);
    peer->install = state.install;
    peer->save_error = state.save_error;
    bundle_shared_note_peer(replication, reply->node, &state);
    if (peer->node_list_differs || peer->epoch_differs)
        set_peer_reachable(replication, reply->node, false);
    else
        apply_peer_reports(replication, reply->node, &state);
}

/*
 * Polls every peer for its votes and current configuration bundles, except peers whose previous
 * poll is still pending.
 */
static void poll_peer_states(struct bundle_replication *replication, struct monotime now)
{
    static const uint8_t include_config_trials_flag[] = {1};
    const struct world *world = replication->world;

    for (size_t node = 0; node < world->node_count && node < SETTINGS_NODES_MAX; node++) {
        const struct outgoing_request request = {.node = node,
                                                 .type = REQUEST_TYPE_BUNDLE_STATE,
                                                 .uid = getuid(),
                                                 .body = include_config_trials_flag,
                                                 .body_bytes = sizeof(include_config_trials_flag),
                                                 .deadline = monotime_add(now, REPLY_TIMEOUT_NS),
                                                 .on_reply = handle_poll_reply,
                                                 .owner = replication};
        struct peer_poll_state *peer = &replication->peers[node];

        if (world->nodes[node]->is_local || peer->is_request_pending)
            continue;
        peer->polled_at = now;
        peer->is_request_pending =
            request_transport_send(replication->request_transport, &request) == 0;
        if (!peer->is_request_pending)
            set_peer_reachable(replication, node, false);
    }
}

/* Requests to peers about one bundle version: offer, commit and fetch. */

/*
 * Callback data of a request. It holds the registry's name, because the registry may be gone when
 * the reply arrives.
 */
struct reply_callback_data {
    struct bundle_replication *replication;
    char name[REGISTRY_NAME_BYTES];
    struct bundle_consensus_version version;
};

/* Sends a request about `version` to `request->node`. For an offer, `bundle_data` is appended. */
static bool send_bundle_version_request(const struct agreement *agreement,
                                        const struct bundle_consensus_version *version,
                                        const struct bundle_buffer *bundle_data,
                                        struct outgoing_request *request)
{
    const struct bundle_replication *replication = agreement->replication;
    struct bundle_version_message message = {.version = *version,
                                             .vote_record_id =
                                                 agreement->state.own_report.vote_record_id,
                                             .base = agreement->proposal_base};
    struct reply_callback_data *reply_callback_data = calloc(1, sizeof(*reply_callback_data));
    const size_t bundle_buffer_bytes = bundle_data ? bundle_data->length_bytes : 0;
    uint8_t *body = malloc(BUNDLE_VERSION_MESSAGE_BYTES_MAX + bundle_buffer_bytes);
    bool is_sent = false;

    memcpy(message.name, agreement->registry->settings.params.name, sizeof(message.name));
    memcpy(message.node_list_digest, replication->node_list_digest,
           sizeof(message.node_list_digest));
    memcpy(message.epoch, replication->epoch, sizeof(message.epoch));
    const int header_bytes =
        reply_callback_data && body ? bundle_message_encode_version(&message, body) : -1;
    if (header_bytes >= 0) {
        *reply_callback_data = (struct reply_callback_data){.replication = agreement->replication,
                                                            .version = *version};
        memcpy(reply_callback_data->name, message.name, sizeof(reply_callback_data->name));
        if (bundle_data)
            memcpy(body + header_bytes, bundle_data->bytes, bundle_buffer_bytes);
        request->body = body;
        request->body_bytes = (size_t)header_bytes + bundle_buffer_bytes;
        request->owner = reply_callback_data;
        is_sent = request_transport_send(replication->request_transport, request) == 0;
        explicit_bzero(body, request->body_bytes);
    }
    free(body);
    if (!is_sent)
        free(reply_callback_data);
    return is_sent;
}

/*
 * Frees the callback data of a request. Returns the registry's voting state, or NULL if the
 * registry is gone, and stores the requested bundle version in `ret_version`.
 */
static struct agreement *
release_reply_callback_data(struct reply_callback_data *reply_callback_data,
                            struct bundle_consensus_version *ret_version)
{
    struct agreement *agreement = bundle_agreement_find_by_registry(
        reply_callback_data->replication, reply_callback_data->name);

    *ret_version = reply_callback_data->version;
    free(reply_callback_data);
    return agreement;
}

static void handle_vote_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct bundle_consensus_version version;
    struct agreement *agreement = release_reply_callback_data(owner, &version);
    const bool is_yes_vote = reply->result == BUNDLE_CONSENSUS_VOTE_YES ||
                             reply->result == BUNDLE_CONSENSUS_VOTE_DUPLICATE;

    (void)now;
    if (!agreement || !agreement->state.is_proposing_version ||
        reply->node >= agreement->state.proposal_ballot.node_count ||
        !bundle_consensus_is_same_version(&agreement->state.proposal_ballot.version, &version))
        return;
    struct bundle_consensus_node_report *report = &agreement->state.consensus.reports[reply->node];
    if (!is_yes_vote)
        strbuf_format_message(agreement->last_refusal_reason,
                              sizeof(agreement->last_refusal_reason), "%s: %s",
                              agreement->replication->world->nodes[reply->node]->settings.name,
                              bundle_server_describe_vote(reply->result));
    else if (version.generation > report->last_voted_version.generation)
        report->last_voted_version = version;
    bundle_consensus_record_vote(&agreement->state.proposal_ballot, reply->node, is_yes_vote);
    agreement->needs_evaluation = true;
}

/*
 * Sends the bundle that this node proposes to all other nodes for their votes. This node has
 * already voted for it.
 */
static void send_bundle_offer(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_buffer *bundle_data =
        bundle_agreement_find_by_digest(agreement, state->proposal_ballot.version.digest);

    (void)now; /* Unused: the requests use the deadline of the proposal. */
    state->is_offer_sent = true;
    bundle_consensus_record_vote(&state->proposal_ballot, state->consensus.self_index, true);
    for (size_t node = 0; node < state->consensus.node_count; node++) {
        struct outgoing_request request = {.node = node,
                                           .type = REQUEST_TYPE_BUNDLE_OFFER,
                                           .uid = agreement->proposer_uid,
                                           .deadline = state->proposal_deadline,
                                           .on_reply = handle_vote_reply};

        if (node != state->consensus.self_index &&
            (!bundle_data ||
             !send_bundle_version_request(agreement, &state->proposal_ballot.version, bundle_data,
                                          &request)))
            bundle_consensus_record_vote(&state->proposal_ballot, node, false);
    }
}

static void handle_commit_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    (void)reply;
    (void)now;
    free(owner);
}

/*
 * Notifies all nodes that `version` is current. A node that misses the notification catches up at
 * its next poll.
 */
static void broadcast_bundle_commit(struct agreement *agreement,
                                    const struct bundle_consensus_version *version,
                                    struct monotime now)
{
    for (size_t node = 0; node < agreement->state.consensus.node_count; node++) {
        struct outgoing_request request = {.node = node,
                                           .type = REQUEST_TYPE_BUNDLE_COMMIT,
                                           .uid = getuid(),
                                           .deadline = monotime_add(now, REPLY_TIMEOUT_NS),
                                           .on_reply = handle_commit_reply};

        if (node != agreement->state.consensus.self_index)
            (void)send_bundle_version_request(agreement, version, NULL, &request);
    }
}

static void handle_fetch_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct bundle_consensus_version version;
    struct agreement *agreement = release_reply_callback_data(owner, &version);
    struct bundle bundle;

    if (!agreement)
        return;
    agreement->state.is_fetching_bundle = false;
    if (reply->result < 0)
        return; /* The fetch is retried with another node after the next poll. */
    struct bundle_buffer *bundle_data = bundle_buffer_new(reply->body, reply->body_bytes);
    if (bundle_data && strcmp(bundle_data->digest, version.digest) == 0 &&
        bundle_buffer_decode(bundle_data, &bundle))
        bundle_agreement_commit_version(agreement, &version, bundle_data, now);
    else
        agreement->registry->bundle.corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_IN_FETCH]++;
    bundle_buffer_unref(bundle_data);
}

static bool peer_has_bundle(const struct bundle_consensus_node_report *report, const char *digest)
{
    return report->is_reachable && (strcmp(report->current_version.digest, digest) == 0 ||
                                    strcmp(report->last_voted_version.digest, digest) == 0 ||
                                    strcmp(report->config_files_digest, digest) == 0);
}

/*
 * Fetches the content of `version` from a node that reports having it. Nodes are tried in rotation,
 * because a node may have lost its copy.
 */
static void fetch_bundle(struct agreement *agreement,
                         const struct bundle_consensus_version *version, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;

    for (size_t attempt = 0; attempt < state->consensus.node_count && !state->is_fetching_bundle;
         attempt++) {
        const size_t node = (agreement->last_fetch_node_index + 1) % state->consensus.node_count;
        struct outgoing_request request = {.node = node,
                                           .type = REQUEST_TYPE_BUNDLE_FETCH,
                                           .uid = getuid(),
                                           .deadline = monotime_add(now, FETCH_TIMEOUT_NS),
                                           .on_reply = handle_fetch_reply};

        agreement->last_fetch_node_index = node;
        state->is_fetching_bundle =
            node != state->consensus.self_index &&
            peer_has_bundle(&state->consensus.reports[node], version->digest) &&
            send_bundle_version_request(agreement, version, NULL, &request);
    }
}

/*
 * Time for which all nodes must have the same new files before they are published. regha-launcher
 * rereads the files every 10 s, so this covers two readings.
 */
#define AUTO_PUBLISH_DELAY_NS (20 * NS_PER_S)

#define POLL_INTERVAL_IDLE_NS        (3 * NS_PER_S)
#define POLL_INTERVAL_CHANGING_NS    (1 * NS_PER_S)
#define POLL_INTERVAL_NO_MAJORITY_NS (200 * NS_PER_MS)

/* Evaluating the consensus state of one registry. */

static bool bundle_has_file(const struct bundle *bundle, const char *path)
{
    for (size_t i = 0; i < bundle->count; i++)
        if (bundle_is_file_kind(bundle->items[i].kind) && strcmp(bundle->items[i].name, path) == 0)
            return true;
    return false;
}

/*
 * Whether the bundle built from the local files lacks a file that the registry's configuration
 * references. This is the case briefly at startup, until reghad has parsed the configuration and
 * sent the list of referenced files to regha-launcher.
 */
static bool lacks_referenced_file(const struct agreement *agreement)
{
    const struct settings_registry *settings = &agreement->registry->settings;
    const struct registry_cache_entry *entry =
        registry_cache_find(agreement->replication->registry_cache, settings->params.config_path);
    struct bundle bundle;

    if (!entry || !bundle_buffer_decode(agreement->local_bundle, &bundle))
        return false;
    STRING_LIST_FOR_EACH (path, entry->local_file_info.referenced_files,
                          entry->local_file_info.referenced_files_bytes)
        if (!bundle_has_file(&bundle, path) &&
            !string_list_contains(settings->local_files, settings->local_files_bytes, path))
            return true;
    return false;
}

static bool bundle_has_variable(const struct bundle *bundle, const char *assignment)
{
    const size_t length = strcspn(assignment, "=");

    for (size_t i = 0; i < bundle->count; i++)
        if (bundle->items[i].kind == BUNDLE_ITEM_ENV_VARIABLE &&
            strlen(bundle->items[i].name) == length &&
            strncmp(bundle->items[i].name, assignment, length) == 0)
            return true;
    return false;
}

/* Likewise for the variables that reghad derives from the configuration, such as http.secret. */
static bool lacks_derived_variable(const struct agreement *agreement)
{
    const struct world_registry *registry = agreement->registry;
    const struct registry_params *params = &registry->settings.params;
    struct bundle bundle;

    if (!registry->is_config_read || !bundle_buffer_decode(agreement->local_bundle, &bundle))
        return false;
    STRING_LIST_FOR_EACH (variable, params->environment, params->environment_bytes)
        if (!bundle_has_variable(&bundle, variable))
            return true;
    return !registry->settings.is_config_parsed;
}

/*
 * Nodes that all serve restart one after another. With a shared configuration, a command waits for
 * the last one, so a node proceeds as soon as the nodes before it are ready again.
 */
static int64_t get_restart_stagger_ns(const struct agreement *agreement)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct settings_registry *settings = &agreement->registry->settings;
    bool must_wait = !bundle_shared_is_in_force(agreement->replication);

    for (size_t node = 0; node < consensus->self_index; node++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[node];

        must_wait |=
            report->is_reachable && (!bundle_agreement_has_node_restarted(agreement, node) ||
                                     (report->is_registry_ready &&
                                      bundle_trial_is_in_progress(&agreement->state.own_report)));
    }
    return must_wait && settings->mode == RUN_MODE_ACTIVE_ACTIVE
               ? (int64_t)consensus->self_index * settings->start_timeout_ns
               : 0;
}

/*
 * A node that has stopped serving and has not finished its restart holds up the later nodes, however
 * long it takes. It also finishes by failing, unless the bundle is on trial and will be rolled back.
 */
static bool must_wait_for_earlier_node(const struct agreement *agreement)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct settings_registry *settings = &agreement->registry->settings;

    if (settings->mode != RUN_MODE_ACTIVE_ACTIVE ||
        !consensus->reports[consensus->self_index].is_registry_ready)
        return false;
    for (size_t node = 0; node < consensus->self_index; node++) {
        const struct peer_status *status = &agreement->replication->world->nodes[node]->status;
        const struct peer_status_registry *peer =
            peer_status_registry(status, settings->params.name);

        if (consensus->reports[node].is_reachable && !status->is_paused && peer &&
            peer->state != REGISTRY_STOPPED && !peer_status_is_registry_serving(peer) &&
            !bundle_agreement_has_node_restarted(agreement, node))
            return true;
    }
    return false;
}

/* Sets what this node reports on its registry's process. */
static void update_restart_report(struct agreement *agreement, struct monotime now)
{
    struct bundle_consensus *consensus = &agreement->state.consensus;
    struct bundle_consensus_node_report *report = &consensus->reports[consensus->self_index];
    const struct world_registry *registry = agreement->registry;
    const struct registry_status *status = &registry->status;
    const bool is_overdue = monotime_since((struct monotime){status->started_ns}, now) >
                            registry->settings.start_timeout_ns;
    const bool may_roll_back = bundle_trial_is_in_progress(&agreement->state.own_report) &&
                               !agreement->was_failing_before_change;

    report->is_registry_ready =
        status->pid != 0 && world_readiness_is_registry_alive(registry) &&
        world_readiness_has_passed_probe(agreement->replication->world, registry);
    if (status->pid != 0 && registry->should_run)
        report->has_registry_restarted =
            strcmp(status->running_config_digest, report->current_version.digest) == 0 &&
            (report->is_registry_ready || (is_overdue && !may_roll_back));
    else
        report->has_registry_restarted =
            !registry->should_run || (status->state == REGISTRY_FAILED && !may_roll_back);
}

/* Uses the current version, because the step that gets these inputs may only then make it active. */
static bool may_need_no_restart(const struct agreement *agreement)
{
    const char *digest = agreement->state.own_report.current_version.digest;

    return strcmp(agreement->registry->drain_status.restart_digest, digest) != 0 &&
           bundle_status_find_users_item(agreement, digest) != 0;
}

static struct bundle_step_inputs gather_consensus_inputs(const struct agreement *agreement,
                                                         struct monotime now)
{
    const struct bundle_replication *replication = agreement->replication;
    const struct world_registry *registry = agreement->registry;
    const struct settings_registry *settings = &registry->settings;

    return (struct bundle_step_inputs){
        .majority_wait_expired = monotime_is_deadline_reached(
            monotime_add(replication->world->started_at, settings->bundle_quorum_wait_ns), now),
        .is_standalone = replication->disabled_reason != NULL,
        /* An undecided vote on the shared configuration is not completed; see shared.h. */
        .has_files_of_last_vote =
            agreement != replication->shared.agreement &&
            bundle_agreement_find_by_digest(
                agreement, agreement->state.own_report.last_voted_version.digest) != NULL,
        .is_auto_publish_enabled = settings->publish_mode == SETTINGS_PUBLISH_WHEN_ALL_AGREE &&
                                   !bundle_shared_is_in_force(replication) &&
                                   !lacks_referenced_file(agreement) &&
                                   !lacks_derived_variable(agreement),
        .is_paused =
            operator_is_paused(&replication->world->overrides, replication->world->wall_ns),
        .has_config_error = registry->config_error[0] != '\0' ||
                            registry_cache_check_login(replication->registry_cache, settings, NULL,
                                                       0, &(struct err){""}) < 0,
        .should_run_registry = registry->should_run,
        .running_bundle_digest =
            registry->status.pid != 0 ? registry->status.running_config_digest : "",
        .may_need_no_restart = may_need_no_restart(agreement),
        .auto_publish_delay_ns = replication->auto_publish_delay_ns,
        .restart_stagger_ns = get_restart_stagger_ns(agreement),
        .must_wait_for_earlier_node = must_wait_for_earlier_node(agreement),
        .awaits_upstream = world_readiness_awaits_upstream(replication->world, registry),
        .trial_inputs = bundle_rollback_gather_registry_health(agreement, now),
    };
}

static void commit_proposal(struct agreement *agreement, struct monotime now)
{
    const struct bundle_consensus_version version = agreement->state.proposal_ballot.version;
    struct bundle_buffer *bundle_data = bundle_agreement_find_by_digest(agreement, version.digest);

    if (bundle_data)
        bundle_agreement_commit_version(agreement, &version, bundle_data, now);
    broadcast_bundle_commit(agreement, &version, now);
    bundle_agreement_end_proposal(agreement, true, "", now);
}

static void abort_proposal(struct agreement *agreement, struct monotime now)
{
    const char *reason = "too few nodes acknowledged the bundle";

    if (agreement->state.has_save_failed)
        reason = agreement->save_error_message;
    else if (monotime_is_deadline_reached(agreement->state.proposal_deadline, now))
        reason = "too few nodes acknowledged the bundle before the timeout";
    else if (agreement->last_refusal_reason[0] != '\0')
        reason = agreement->last_refusal_reason;
    bundle_agreement_end_proposal(agreement, false, reason, now);
}

static void adopt_cluster_bundle(struct agreement *agreement, struct monotime now)
{
    const struct bundle_consensus_version current =
        bundle_consensus_current_version(&agreement->state.consensus);
    struct bundle_buffer *bundle_data = bundle_agreement_find_by_digest(agreement, current.digest);

    if (bundle_data)
        bundle_agreement_commit_version(agreement, &current, bundle_data, now);
    else
        fetch_bundle(agreement, &current, now);
}

static void restart_registry(struct agreement *agreement, struct monotime now)
{
    struct world_registry *registry = agreement->registry;
    const struct bundle_consensus_version *active_version = &agreement->state.active_version;
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO,
                                        registry->settings.params.name, "", "restarted"};

    agreement->state.last_restart_version = *active_version;
    world_plan_registry_restart(registry, now);
    journal_add(agreement->replication->world, now, &entry,
                "the running configuration %.12s is replaced by generation %llu (digest %.12s)",
                registry->status.running_config_digest,
                (unsigned long long)active_version->generation, active_version->digest);
}

static void propose_bundle(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_version version = bundle_step_version_to_propose(state);
    struct bundle_buffer *bundle_data = bundle_agreement_find_by_digest(agreement, version.digest);

    state->proposed_trial =
        bundle_trial_begin(&state->own_report, &version, BUNDLE_PUBLISH_CAUSE_AUTOMATIC);
    if (bundle_data && !bundle_step_needs_rollback(state))
        bundle_agreement_begin_proposal(agreement, &version, bundle_data,
                                        BUNDLE_AGREEMENT_AUTO_PUBLISH_UID, now);
    else
        bundle_rollback_begin(agreement, &version, now);
}

static void resume_voting(struct agreement *agreement, struct monotime now)
{
    bundle_agreement_resume_voting(agreement, bundle_step_highest_generation(&agreement->state),
                                   now);
}

static void (*const step_handlers[BUNDLE_STEP_NONE])(struct agreement *agreement,
                                                     struct monotime now) = {
    [BUNDLE_STEP_SAVE_STATE] = bundle_agreement_save_to_disk,
    [BUNDLE_STEP_REPLY_TO_OFFER] = bundle_server_reply_to_offer,
    [BUNDLE_STEP_SEND_OFFER] = send_bundle_offer,
    [BUNDLE_STEP_COMMIT_PROPOSAL] = commit_proposal,
    [BUNDLE_STEP_ABORT_PROPOSAL] = abort_proposal,
    [BUNDLE_STEP_ADOPT_CLUSTER_VERSION] = adopt_cluster_bundle,
    [BUNDLE_STEP_RESUME_VOTING] = resume_voting,
    [BUNDLE_STEP_PROPOSE_VERSION] = propose_bundle,
    [BUNDLE_STEP_RESTART_REGISTRY] = restart_registry,
};

/*
 * Makes reghad read settings such as the listen address from the registry's active bundle instead
 * of from the local files. Returns whether they have changed. The bundle is used even while it
 * equals the files, because they may change at any time, and the probes must keep the port and
 * scheme of the running registry until its restart.
 */
static bool read_settings_from_active_bundle(const struct agreement *agreement,
                                             const char *running_bundle_digest)
{
    const struct bundle_step_state *state = &agreement->state;
    const struct bundle_buffer *bundle_data =
        bundle_agreement_find_by_digest(agreement, state->active_version.digest);
    const struct world_registry *registry = agreement->registry;
    const bool use_active_bundle =
        bundle_data && (registry->is_config_read || world_has_bad_registry_config(registry));

    return !bundle_step_is_restart_pending(state, running_bundle_digest) &&
           registry_cache_set_active_bundle(
               agreement->replication->registry_cache, registry->settings.params.config_path,
               state->active_version.digest, use_active_bundle ? bundle_data->bytes : NULL,
               use_active_bundle ? bundle_data->length_bytes : 0);
}

/*
 * Whether the configuration bundle that the registry should run with has changed since the last
 * evaluation, or has become known, or has gained or lost its confirmation by a majority. A change
 * of the confirmation is also logged.
 */
static bool has_active_bundle_changed(const struct agreement *agreement, struct monotime now)
{
    const struct bundle_step_state *state = &agreement->state;
    const struct world_bundle *bundle_status = &agreement->registry->bundle;
    const bool confirmation_changed =
        bundle_status->is_confirmed_by_majority != state->is_confirmed_by_majority;

    if (state->active_version.generation > 0 &&
        (confirmation_changed || bundle_status->generation == 0))
        bundle_agreement_log(agreement,
                             state->is_confirmed_by_majority ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING,
                             now, "generation %llu is %s by a majority of the nodes",
                             (unsigned long long)state->active_version.generation,
                             state->is_confirmed_by_majority ? "confirmed" : "not confirmed");
    return confirmation_changed ||
           bundle_status->is_startup_bundle_known != state->is_active_version_known ||
           bundle_status->generation != state->active_version.generation ||
           strcmp(bundle_status->digest, state->active_version.digest) != 0;
}

/*
 * Whether the registry's state or start count has changed since the last call. This detects a crash
 * loop without waiting for the poll timer.
 */
static bool has_registry_state_changed(struct agreement *agreement)
{
    const struct registry_status *status = &agreement->registry->status;
    const bool has_changed = agreement->registry_start_count != status->start_count ||
                             agreement->registry_state != status->state;

    agreement->registry_start_count = status->start_count;
    agreement->registry_state = status->state;
    return has_changed;
}

static void evaluate_agreement(struct agreement *agreement,
                               struct bundle_replication_changes *changes, struct monotime now)
{
    const struct bundle_config_trial previous_config_trial =
        agreement->state.own_report.config_trial;
    struct bundle_step_inputs inputs = gather_consensus_inputs(agreement, now);
    enum bundle_step step;
    unsigned done_steps_mask = 0;

    while ((step = bundle_step_choose_next(&agreement->state, &inputs, done_steps_mask, now)) !=
           BUNDLE_STEP_NONE) {
        step_handlers[step](agreement, now);
        done_steps_mask |= 1u << step;
        inputs = gather_consensus_inputs(agreement, now);
    }
    bundle_rollback_log_config_trial_passed(agreement, &previous_config_trial, now);
    agreement->needs_evaluation = false;
    if (agreement == agreement->replication->shared.agreement) {
        bundle_shared_evaluate(agreement->replication, now);
        return;
    }
    update_restart_report(agreement, now);
    bundle_rollback_note_credentials(agreement);
    agreement->delay_reason = bundle_step_get_delay_reason(&agreement->state, &inputs, now);
    changes->must_resend_desired_state |=
        has_active_bundle_changed(agreement, now) ||
        ((done_steps_mask >> BUNDLE_STEP_RESTART_REGISTRY) & 1) != 0;
    changes->must_recompute_default_settings |=
        read_settings_from_active_bundle(agreement, inputs.running_bundle_digest);
    const uint16_t previous_users_item = agreement->registry->bundle.users_item;
    bundle_status_update(agreement);
    changes->must_resend_desired_state |=
        agreement->registry->bundle.users_item != previous_users_item;
}

/*
 * Returns the polling interval. Idle nodes poll rarely, because each request costs both nodes a
 * connection and a key exchange.
 */
static int64_t choose_poll_interval_ns(const struct bundle_replication *replication)
{
    const struct world *world = replication->world;
    bool is_idle = true;

    if (bundle_shared_is_changing(replication))
        return POLL_INTERVAL_NO_MAJORITY_NS;
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct agreement *agreement = world->registries[i]->bundle_consensus;

        if (!bundle_consensus_has_majority(&agreement->state.consensus))
            return POLL_INTERVAL_NO_MAJORITY_NS;
        is_idle &= bundle_step_is_idle(&agreement->state) && !agreement->delay_reason;
    }
    for (size_t node = 0; node < SETTINGS_NODES_MAX; node++)
        is_idle &= !replication->peers[node].last_poll_failed;
    return is_idle ? POLL_INTERVAL_IDLE_NS : POLL_INTERVAL_CHANGING_NS;
}

struct bundle_replication_changes
bundle_replication_evaluate(struct bundle_replication *replication, struct monotime now)
{
    struct bundle_replication_changes changes = {false, false};
    bool was_any_evaluated = false;
    struct agreement *agreement;

    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++) {
        if (!has_registry_state_changed(agreement) && !agreement->needs_evaluation)
            continue;
        was_any_evaluated = true;
        evaluate_agreement(agreement, &changes, now);
    }
    if (was_any_evaluated)
        (void)loop_timer_set(
            replication->loop, &replication->poll_timer,
            monotime_add(replication->last_poll_at, choose_poll_interval_ns(replication)));
    return changes;
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct bundle_replication *replication = timer->owner;
    struct agreement *agreement;

    replication->last_poll_at = now;
    poll_peer_states(replication, now);
    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++)
        agreement->needs_evaluation = true;
}

/* Applying the settings. */

static int compare_node_names(const void *a, const void *b)
{
    return strcmp((*(const struct settings_node *const *)a)->name,
                  (*(const struct settings_node *const *)b)->name);
}

/* Computes the digest of the nodes' names and addresses. */
static void compute_node_list_digest(const struct settings_node *const *nodes, size_t count,
                                     char ret_digest[DIGEST_TEXT_BYTES])
{
    char text[SETTINGS_NODES_MAX * (SETTINGS_NAME_BYTES + ADDRESS_TEXT_BYTES + 2)];
    char address[ADDRESS_TEXT_BYTES];
    struct strbuf list = strbuf_from_buffer(text, sizeof(text));

    for (size_t i = 0; i < count; i++)
        strbuf_format(&list, "%s %s\n", nodes[i]->name,
                      address_format_host(&nodes[i]->address, address));
    digest_compute(text, list.length, ret_digest);
}

/* Recomputes the node list digests. Returns whether the nodes or their order have changed. */
static bool update_node_list_digests(struct bundle_replication *replication)
{
    const struct world *world = replication->world;
    const struct settings_node *nodes[SETTINGS_NODES_MAX];
    char previous_digest[DIGEST_TEXT_BYTES];
    size_t count = 0;

    for (; count < world->node_count && count < SETTINGS_NODES_MAX; count++)
        nodes[count] = &world->nodes[count]->settings;
    memcpy(previous_digest, replication->unsorted_node_list_digest, sizeof(previous_digest));
    compute_node_list_digest(nodes, count, replication->unsorted_node_list_digest);
    qsort(nodes, count, sizeof(nodes[0]), compare_node_names);
    compute_node_list_digest(nodes, count, replication->node_list_digest);
    return strcmp(previous_digest, replication->unsorted_node_list_digest) != 0;
}

/*
 * Discards the votes and bundle versions that the other nodes reported. They are stored by node
 * index, which is invalid after the node list has changed.
 */
static void reset_peer_reports(struct agreement *agreement, size_t self_index, struct monotime now)
{
    struct bundle_consensus *consensus = &agreement->state.consensus;
    struct bundle_consensus_node_report own_report = consensus->reports[consensus->self_index];

    memset(consensus, 0, sizeof(*consensus));
    consensus->self_index = self_index;
    consensus->node_count = agreement->replication->world->node_count;
    own_report.is_reachable = agreement->state.own_report.is_reachable = true;
    consensus->reports[self_index] = own_report;
    if (agreement->state.is_proposing_version)
        bundle_agreement_end_proposal(agreement, false, "the node list has changed", now);
}

void bundle_replication_apply_settings(struct bundle_replication *replication, bool has_cluster_key,
                                       struct monotime now)
{
    const struct world *world = replication->world;
    const bool is_cluster_member = world->settings->self_index != SETTINGS_NO_NODE;
    const size_t self_index = is_cluster_member ? (size_t)world->settings->self_index : 0;

    replication->disabled_reason = is_cluster_member ? NULL : "this host is not in the node list";
    if (world->node_count > 1 && !has_cluster_key)
        replication->disabled_reason = "configuration replication needs a cluster key";
    bundle_shared_apply_settings(replication);
    const bool has_epoch_changed = bundle_epoch_apply(replication, now);
    const bool nodes_changed = update_node_list_digests(replication) || has_epoch_changed;
    if (nodes_changed)
        memset(replication->peers, 0, sizeof(replication->peers));
    struct agreement *agreement;
    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++) {
        struct bundle_consensus *consensus = &agreement->state.consensus;

        if (!agreement->replication)
            bundle_agreement_load_from_disk(agreement, replication, now);
        if (nodes_changed || consensus->node_count == 0 || consensus->self_index != self_index)
            reset_peer_reports(agreement, self_index, now);
        for (size_t node = 0; node < consensus->node_count; node++)
            consensus->reports[node].has_config_files = !world->nodes[node]->settings.is_witness;
        agreement->state.own_report.has_config_files =
            consensus->reports[self_index].has_config_files;
        agreement->needs_evaluation = true;
    }
    replication->last_poll_at = (struct monotime){0}; /* Poll immediately. */
    (void)loop_timer_set(replication->loop, &replication->poll_timer, now);
}

struct bundle_replication *bundle_replication_new(struct loop *loop, struct world *world,
                                                  struct request_transport *request_transport,
                                                  struct registry_cache *registry_cache)
{
    struct bundle_replication *replication = calloc(1, sizeof(*replication));

    if (!replication)
        return NULL;
    replication->loop = loop;
    replication->world = world;
    replication->request_transport = request_transport;
    replication->registry_cache = registry_cache;
    replication->store_dir = PROCESS_STATE_DIR "/bundles";
    replication->shared_config_dir = PROCESS_SHARED_CONFIG_DIR;
    replication->auto_publish_delay_ns = AUTO_PUBLISH_DELAY_NS;
    loop_timer_init(&replication->poll_timer, "bundles", handle_poll_timer, replication);
    return replication;
}

void bundle_replication_free(struct bundle_replication *replication)
{
    if (!replication)
        return;
    loop_timer_cancel(replication->loop, &replication->poll_timer);
    bundle_shared_free(replication);
    free(replication);
}

/* Passing bundles to and from regha-launcher. */

void bundle_replication_handle_local_files(struct world_registry *registry,
                                           const struct registry_bundle_info *snapshot, int fd)
{
    struct agreement *agreement = registry->bundle_consensus;
    const size_t length_bytes = snapshot->bundle_bytes;
    struct stat status;

    if (!agreement || fd < 0 || length_bytes == 0 || length_bytes > BUNDLE_BYTES_MAX ||
        fstat(fd, &status) < 0 || status.st_size != (off_t)length_bytes)
        return;
    void *bytes = sealed_memfd_map(fd, length_bytes);
    if (!bytes)
        return;
    struct bundle_buffer *bundle_data = bundle_buffer_new(bytes, length_bytes);
    (void)munmap(bytes, length_bytes);
    if (bundle_data &&
        strcmp(bundle_data->digest, agreement->state.own_report.config_files_digest) != 0)
        bundle_agreement_set_local_files(agreement, bundle_data);
    bundle_buffer_unref(bundle_data);
}

void bundle_replication_request_evaluation(struct world_registry *registry)
{
    if (registry->bundle_consensus)
        registry->bundle_consensus->needs_evaluation = true;
}

int bundle_replication_send_to_launcher(const struct world_registry *registry,
                                        struct channel_client *launcher)
{
    const struct agreement *agreement = registry->bundle_consensus;
    const struct bundle_buffer *bundle_data =
        agreement
            ? bundle_agreement_find_by_digest(agreement, agreement->state.active_version.digest)
            : NULL;
    struct registry_bundle_info message = {.bundle_bytes = 0};

    if (!bundle_data)
        return 0;
    CLEANUP(cleanup_close)
    int fd = sealed_memfd_new(bundle_data->bytes, bundle_data->length_bytes);
    if (fd < 0)
        return fd;
    memcpy(message.name, registry->settings.params.name, sizeof(message.name));
    memcpy(message.digest, bundle_data->digest, sizeof(message.digest));
    message.bundle_bytes = (uint32_t)bundle_data->length_bytes;
    return channel_client_send_desired_state_with_fd(launcher, &registry_message_bundle_layout,
                                                     &message, fd);
}
