/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/shared.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "supervisord/bundle/exemption.h"
#include "supervisord/bundle/outcome.h"
#include "supervisord/bundle/overrides.h"
#include "supervisord/bundle/publish.h"

/* The agreement's name. No registry can have it, because regha.conf allows no '@' in names. */
#define AGREEMENT_NAME "@cluster"

#define WAKE_INTERVAL_MIN_NS (500 * NS_PER_MS)
#define WAKE_INTERVAL_MAX_NS (30 * NS_PER_S)
/* Nodes act one after another, so that their proposals do not collide. */
#define STAGGER_NS     NS_PER_S
#define RESTABILIZE_NS (2 * NS_PER_S)
#define FAST_POLLS_NS  NS_PER_S
/* Longer than a peer's report can be stale, so that an outdated generation is never enforced. */
#define REPUBLISH_DELAY_NS (8 * NS_PER_S)

void bundle_shared_free(struct bundle_replication *replication)
{
    struct agreement *agreement = replication->shared.agreement;
    struct world_registry *registry = agreement ? agreement->registry : NULL;

    bundle_agreement_free(agreement);
    free(registry);
    replication->shared = (struct bundle_shared_state){.agreement = NULL};
    replication->world->shared_config = (struct world_shared_config){.is_enabled = false};
}

void bundle_shared_apply_settings(struct bundle_replication *replication)
{
    if (access(replication->shared_config_dir, F_OK) < 0 ||
        replication->world->registry_count == BUNDLE_MESSAGE_REGISTRIES_MAX) {
        bundle_shared_free(replication);
        return;
    }
    if (replication->shared.agreement)
        return;
    /* An agreement keeps its name and status in a registry. This one is not part of the world. */
    struct world_registry *registry = calloc(1, sizeof(*registry));
    replication->shared.agreement = registry ? bundle_agreement_new(registry) : NULL;
    if (!replication->shared.agreement) {
        free(registry);
        return;
    }
    snprintf(registry->settings.params.name, REGISTRY_NAME_BYTES, AGREEMENT_NAME);
    registry->settings.publish_mode = SETTINGS_PUBLISH_MANUAL;
    replication->world->shared_config.is_enabled = true;
}

bool bundle_shared_is_in_force(const struct bundle_replication *replication)
{
    return replication && replication->shared.agreement &&
           replication->shared.agreement->current_bundle;
}

bool bundle_shared_is_reported(const struct bundle_state_message *state)
{
    for (size_t i = 0; i < state->count; i++)
        if (strcmp(state->registries[i].name, AGREEMENT_NAME) == 0)
            return true;
    return false;
}

/* Returns an item of the current generation, which points into the agreement's buffer. */
static bool find_item(const struct bundle_replication *replication, enum bundle_item_kind kind,
                      const char *name, struct bundle_item *ret_item)
{
    struct bundle bundle;

    if (!bundle_shared_is_in_force(replication))
        return false;
    const struct bundle_buffer *buffer = replication->shared.agreement->current_bundle;
    (void)bundle_decode(buffer->bytes, buffer->length_bytes, &bundle);
    for (size_t i = 0; i < bundle.count; i++)
        if (bundle.items[i].kind == kind && strcmp(bundle.items[i].name, name) == 0) {
            *ret_item = bundle.items[i];
            return true;
        }
    return false;
}

static bool is_final(const struct bundle_replication *replication)
{
    struct bundle_item item;

    return find_item(replication, BUNDLE_ITEM_ARGUMENT, "", &item) &&
           strcmp(item.data, BUNDLE_SHARED_FINAL) == 0;
}

/* Returns a new reference to the bundle that the generation has for a registry, or NULL. */
static struct bundle_buffer *get_registry_bundle(const struct agreement *agreement)
{
    char name[REGISTRY_NAME_BYTES + 1];
    struct bundle_item item;
    struct bundle bundle;

    snprintf(name, sizeof(name), "/%s", agreement->registry->settings.params.name);
    if (!find_item(agreement->replication, BUNDLE_ITEM_FILE, name, &item) ||
        bundle_decode((const uint8_t *)item.data, item.data_bytes, &bundle) < 0)
        return NULL;
    return bundle_buffer_new(item.data, item.data_bytes);
}

static void unref_buffer(struct bundle_buffer **buffer)
{
    bundle_buffer_unref(*buffer);
}

bool bundle_shared_is_stable(const struct bundle_replication *replication)
{
    const struct agreement *agreement = replication->shared.agreement;
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct bundle_consensus_version current = bundle_consensus_current_version(consensus);

    return bundle_consensus_is_same_version(&current,
                                            &agreement->state.own_report.current_version) &&
           (current.generation == 0 ? bundle_consensus_has_majority(consensus)
                                    : current.generation == replication->shared.stable_generation);
}

static bool is_installed(const struct bundle_consensus_node_report *report, const char *digest)
{
    return strcmp(report->config_files_digest, digest) == 0;
}

bool bundle_shared_is_changing(const struct bundle_replication *replication)
{
    const struct monotime queried_at = replication->shared.queried_at;

    if (queried_at.ns != 0 && monotime_since(queried_at, monotime_now()) < FAST_POLLS_NS)
        return true;
    if (!bundle_shared_is_in_force(replication))
        return false;
    return !bundle_shared_is_stable(replication) || !is_final(replication) ||
           monotime_since(replication->shared.changed_at, monotime_now()) < REPUBLISH_DELAY_NS;
}

bool bundle_shared_allows_vote(const struct agreement *agreement, const char *digest)
{
    CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);
    const struct bundle_consensus_version undecided =
        bundle_consensus_undecided_version(&agreement->state.consensus);

    /* A trial may be rolled back, and an undecided vote blocks all others until it is completed. */
    return !wanted || !is_final(agreement->replication) || strcmp(wanted->digest, digest) == 0 ||
           strcmp(undecided.digest, digest) == 0;
}

static void propose(struct agreement *agreement, struct bundle_buffer *buffer, uid_t uid)
{
    struct bundle_consensus_version version = {
        bundle_step_highest_generation(&agreement->state) + 1, ""};

    memcpy(version.digest, buffer->digest, sizeof(version.digest));
    bundle_agreement_begin_proposal(agreement, &version, buffer, uid, monotime_now());
}

int bundle_shared_offer(struct bundle_replication *replication, const char *base_digest, uid_t uid,
                        struct err *err)
{
    struct agreement *agreement = replication->shared.agreement;
    const char *digest = agreement->current_bundle ? agreement->current_bundle->digest : "-";
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct bundle bundle;
    int r = bundle_publish_check_ready(agreement, err);

    if (r < 0)
        return r;
    if (!bundle_shared_is_stable(replication) || strcmp(base_digest, digest) != 0)
        return err_set(err, EAGAIN, "another change was made at the same time");
    r = file_read(BUNDLE_SHARED_OFFER_PATH, BUNDLE_BYTES_MAX, &file, err);
    if (r < 0)
        return r;
    CLEANUP(unref_buffer)
    struct bundle_buffer *buffer = bundle_buffer_new(file.bytes, file.length_bytes);
    if (!bundle_buffer_decode(buffer, &bundle))
        return err_set(err, EPROTO,
                       BUNDLE_SHARED_OFFER_PATH " is not a valid configuration bundle");
    propose(agreement, buffer, uid);
    return 0;
}

void bundle_shared_set_installed(struct bundle_replication *replication, const char *digest)
{
    struct agreement *agreement = replication->shared.agreement;

    if (agreement->current_bundle && strcmp(agreement->current_bundle->digest, digest) == 0)
        bundle_agreement_set_local_files(agreement, agreement->current_bundle);
    bundle_shared_set_failed(replication, digest, (struct bundle_install){0});
}

void bundle_shared_set_failed(struct bundle_replication *replication, const char *digest,
                              struct bundle_install failure)
{
    struct bundle_shared_state *shared = &replication->shared;
    struct bundle_step_state *state = &shared->agreement->state;

    if (strcmp(state->own_report.current_version.digest, digest) != 0)
        return;
    shared->failure = failure;
    memcpy(shared->failed_digest, state->own_report.current_version.digest, DIGEST_TEXT_BYTES);
    if (bundle_install_has_failed(failure)) {
        state->own_report.config_files_digest[0] = '\0';
        state->consensus.reports[state->consensus.self_index].config_files_digest[0] = '\0';
    }
    shared->agreement->needs_evaluation = true;
}

static struct bundle_install get_failure(const struct bundle_shared_state *shared,
                                         const struct bundle_consensus_node_report *report)
{
    return strcmp(shared->failed_digest, report->current_version.digest) == 0
               ? shared->failure
               : (struct bundle_install){BUNDLE_INSTALL_PENDING, 0};
}

struct bundle_install bundle_shared_get_own_failure(const struct bundle_replication *replication)
{
    const struct agreement *agreement = replication->shared.agreement;

    if (!agreement)
        return (struct bundle_install){BUNDLE_INSTALL_PENDING, 0};
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    return get_failure(&replication->shared, &consensus->reports[consensus->self_index]);
}

struct bundle_install bundle_shared_get_install(const struct bundle_replication *replication,
                                                size_t node)
{
    const struct bundle_step_state *state = &replication->shared.agreement->state;
    const struct bundle_consensus_node_report *report = &state->consensus.reports[node];
    const struct peer_poll_state *peer = &replication->peers[node];
    const char *digest = state->own_report.current_version.digest;

    if (is_installed(report, digest))
        return (struct bundle_install){BUNDLE_INSTALL_DONE, 0};
    if (node == state->consensus.self_index)
        return get_failure(&replication->shared, &state->own_report);
    /* A commit message changes the version in a report before the next poll updates the rest. */
    if (bundle_install_has_failed(peer->install) && report->is_current_version_saved &&
        strcmp(report->current_version.digest, digest) == 0)
        return peer->install;
    return (struct bundle_install){
        peer->save_error != 0 ? BUNDLE_INSTALL_UNABLE : BUNDLE_INSTALL_PENDING, peer->save_error};
}

struct monotime bundle_shared_confirm_majority(struct bundle_replication *replication,
                                               struct monotime now)
{
    struct agreement *agreement = replication->shared.agreement;
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    struct monotime confirmed_at = {0};

    replication->shared.queried_at = now;
    agreement->needs_evaluation = true;
    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct monotime since =
            i == consensus->self_index ? now : replication->peers[i].answered_poll_at;
        struct bundle_consensus recent = *consensus;

        for (size_t node = 0; node < consensus->node_count; node++)
            recent.reports[node].is_reachable &=
                node == consensus->self_index ||
                replication->peers[node].answered_poll_at.ns >= since.ns;
        if (bundle_consensus_has_majority(&recent))
            confirmed_at = monotime_max(confirmed_at, since);
    }
    return confirmed_at;
}

/* Whether the bundle failed its trial under the current generation, and not in an earlier one. */
static bool has_just_failed(const struct agreement *agreement, const char *digest)
{
    const struct bundle_consensus_node_report *report = &agreement->state.own_report;

    return !is_final(agreement->replication) && bundle_trial_has_failed(report, digest) &&
           report->config_trial.other_version.generation > agreement->generation_before_change;
}

/* After restored disks, another node can have another bundle under the current number. */
static bool needs_publishing(const struct agreement *agreement, const struct bundle_buffer *wanted)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct bundle_consensus_version current = bundle_consensus_current_version(consensus);

    return wanted && !has_just_failed(agreement, wanted->digest) &&
           (strcmp(current.digest, wanted->digest) != 0 ||
            bundle_consensus_has_version_conflict(consensus, &current));
}

/* Returns a paused node that would keep the trial from ending, or NULL. */
static const char *find_paused_node(const struct agreement *agreement,
                                    const struct bundle_buffer *wanted)
{
    return needs_publishing(agreement, wanted) && !is_final(agreement->replication)
               ? bundle_overrides_find_blocking_node(agreement, wanted)
               : NULL;
}

void bundle_shared_publish(struct bundle_replication *replication, uid_t uid)
{
    struct err ignored_err; /* The callers repeat the attempt. */

    for (size_t i = 0; i < replication->world->registry_count; i++) {
        struct agreement *agreement = replication->world->registries[i]->bundle_consensus;
        CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);
        /* A final generation has had its trial. A registry that runs nowhere cannot have one. */
        const enum bundle_publish_cause cause =
            is_final(replication) || bundle_overrides_find(agreement).is_stopped_everywhere
                ? BUNDLE_PUBLISH_CAUSE_MANUAL_ROLLBACK
                : BUNDLE_PUBLISH_CAUSE_RETRY;

        if (bundle_shared_is_stable(replication) && needs_publishing(agreement, wanted) &&
            !find_paused_node(agreement, wanted))
            (void)bundle_publish_buffer(agreement, wanted, cause, uid, &ignored_err);
    }
}

/* Returns false and writes nothing if the registry runs with its bundle everywhere. */
static bool write_unfinished_outcome(const struct agreement *agreement, FILE *out)
{
    CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);
    const char *name = agreement->registry->settings.params.name;
    const char *paused = find_paused_node(agreement, wanted);

    if (paused)
        bundle_outcome_write(
            out, BUNDLE_OUTCOME_FAILED,
            "registry \"%s\" must restart, but %s is paused; run reghactl resume %s", name, paused,
            paused);
    else if (needs_publishing(agreement, wanted))
        bundle_outcome_write(out, BUNDLE_OUTCOME_PENDING,
                             "the bundle of registry \"%s\" is not published yet", name);
    else if (wanted && bundle_publish_write_trial_outcome(agreement, wanted->digest, out))
        return true;
    else if (!is_final(agreement->replication) && bundle_publish_write_broken_node(agreement, out))
        return true;
    else
        return bundle_publish_write_outdated_node(agreement, out);
    return true;
}

static bool has_new_files(const struct agreement *agreement)
{
    CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);
    const struct bundle_consensus_node_report *report = &agreement->state.own_report;

    return needs_publishing(agreement, wanted) || bundle_trial_is_in_progress(report) ||
           report->current_version.generation > agreement->generation_before_change;
}

/* `has_any_new_files` omits auxiliary caches. A change of regha.conf concerns each private registry. */
static bool must_wait_for(const struct agreement *agreement, bool has_any_new_files)
{
    if (!bundle_exemption_may_apply(agreement))
        return has_new_files(agreement) || !has_any_new_files;
    if (!has_new_files(agreement))
        return false;
    CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);
    if (needs_publishing(agreement, wanted))
        return !bundle_exemption_applies(agreement, wanted);
    /* A bundle that was published without a trial has no version to roll back to. */
    return agreement->state.own_report.config_trial.other_version.generation > 0;
}

/* A first bundle has no trial, but a new cache must serve wherever the first registry does. */
static bool write_unready_new_cache(const struct agreement *agreement, FILE *out)
{
    const struct world *world = agreement->replication->world;
    const struct bundle_consensus *first = &world->registries[0]->bundle_consensus->state.consensus;
    const char *name = agreement->registry->settings.params.name;

    if (!settings_cache_is_managed(&agreement->registry->settings.cache) ||
        agreement->generation_before_change > 0 || is_final(agreement->replication))
        return false;
    if (agreement->registry->space.worst_level >= FREE_SPACE_FULL) {
        bundle_outcome_write(out, BUNDLE_OUTCOME_FAILED, "the storage is too full for cache \"%s\"",
                             name);
        return true;
    }
    for (size_t node = 0; node < first->node_count; node++) {
        if (!first->reports[node].is_reachable || !first->reports[node].is_registry_ready ||
            agreement->state.consensus.reports[node].is_registry_ready)
            continue;
        bundle_outcome_write(out, BUNDLE_OUTCOME_PENDING,
                             "cache \"%s\" is not ready on %s; see the log there", name,
                             world->nodes[node]->settings.name);
        return true;
    }
    return false;
}

void bundle_shared_write_outcome(const struct bundle_replication *replication, FILE *out)
{
    const struct world *world = replication->world;
    bool has_any_new_files = false;

    for (size_t i = 0; i < world->registry_count; i++)
        if (!world->registries[i]->settings.cache.is_auxiliary)
            has_any_new_files |= has_new_files(world->registries[i]->bundle_consensus);
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct agreement *agreement = world->registries[i]->bundle_consensus;

        if (must_wait_for(agreement, has_any_new_files) && write_unfinished_outcome(agreement, out))
            return;
        if (write_unready_new_cache(agreement, out))
            return;
    }
    bundle_outcome_write_serving(out);
}

bool bundle_shared_is_serving(const struct bundle_replication *replication)
{
    for (size_t i = 0; i < replication->world->registry_count; i++) {
        const struct agreement *agreement = replication->world->registries[i]->bundle_consensus;
        const struct bundle_consensus *consensus = &agreement->state.consensus;
        bool is_serving = false;

        if (agreement->registry->settings.cache.is_auxiliary)
            continue;
        for (size_t node = 0; node < consensus->node_count; node++)
            is_serving |=
                consensus->reports[node].is_reachable && consensus->reports[node].is_registry_ready;
        /* The reports can be seconds older than the heartbeats. */
        if (!is_serving || bundle_overrides_find(agreement).is_stopped_everywhere)
            return false;
    }
    return true;
}

/* The periodic evaluation. */

static void note_registry_before_change(struct agreement *agreement)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    bool is_ready_anywhere = false;

    agreement->generation_before_change = agreement->state.own_report.current_version.generation;
    for (size_t node = 0; node < consensus->node_count; node++) {
        agreement->was_ready_before_change[node] =
            consensus->reports[node].is_reachable && consensus->reports[node].is_registry_ready;
        is_ready_anywhere |= agreement->was_ready_before_change[node];
    }
    agreement->was_failing_before_change =
        is_ready_anywhere && agreement->registry->should_run &&
        !agreement->was_ready_before_change[consensus->self_index];
}

static void note_new_generation(struct bundle_replication *replication, struct monotime now)
{
    struct bundle_shared_state *shared = &replication->shared;
    const char *digest = shared->agreement->state.own_report.current_version.digest;

    if (strcmp(shared->digest, digest) == 0)
        return;
    memcpy(shared->digest, digest, sizeof(shared->digest));
    shared->changed_at = shared->in_order_at = now;
    shared->wake_interval_ns = 0;
    for (size_t i = 0; i < replication->world->registry_count; i++)
        note_registry_before_change(replication->world->registries[i]->bundle_consensus);
}

/*
 * Proposes the current generation again if lost proposals have left too many newer votes, or if
 * restored disks have left another generation with its number.
 */
static void keep_stable(struct bundle_replication *replication, struct monotime now)
{
    struct bundle_shared_state *shared = &replication->shared;
    struct agreement *agreement = shared->agreement;
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct bundle_consensus_version *current = &agreement->state.own_report.current_version;
    struct err ignored_err;

    if (bundle_consensus_is_stable(consensus, current))
        shared->stable_generation = current->generation;
    if ((bundle_shared_is_stable(replication) &&
         !bundle_consensus_has_version_conflict(consensus, current)) ||
        !agreement->current_bundle ||
        bundle_consensus_current_version(consensus).generation != current->generation ||
        bundle_publish_check_ready(agreement, &ignored_err) < 0)
        shared->stable_at = now;
    else if (monotime_since(shared->stable_at, now) >
             RESTABILIZE_NS + (int64_t)consensus->self_index * STAGGER_NS)
        propose(agreement, agreement->current_bundle, BUNDLE_AGREEMENT_AUTO_PUBLISH_UID);
}

/* Restores the registries' bundles if the node that made the change has not published them. */
static void enforce_bundles(struct bundle_replication *replication, struct monotime now)
{
    struct bundle_shared_state *shared = &replication->shared;
    const struct bundle_consensus *consensus = &shared->agreement->state.consensus;
    bool is_due = false;

    for (size_t i = 0; i < replication->world->registry_count; i++) {
        const struct agreement *agreement = replication->world->registries[i]->bundle_consensus;
        CLEANUP(unref_buffer) struct bundle_buffer *wanted = get_registry_bundle(agreement);

        is_due |= needs_publishing(agreement, wanted);
    }
    if (!is_due || !is_final(replication) || !bundle_consensus_has_majority(consensus)) {
        shared->in_order_at = now;
    } else if (monotime_since(shared->in_order_at, now) >
               REPUBLISH_DELAY_NS + (int64_t)consensus->self_index * STAGGER_NS) {
        shared->in_order_at = now;
        bundle_shared_publish(replication, BUNDLE_AGREEMENT_AUTO_PUBLISH_UID);
    }
}

/* Writes the file that systemd or regha-init watches, until the root writer has done its work. */
static void wake_writer(struct bundle_replication *replication, struct monotime now)
{
    struct bundle_shared_state *shared = &replication->shared;
    struct world_shared_config *status = &replication->world->shared_config;
    const bool is_done =
        is_final(replication) && is_installed(&shared->agreement->state.own_report, shared->digest);

    /* In a pair, root completes a removal after the other node has left. */
    const bool can_act = bundle_shared_is_stable(replication) ||
                         (shared->agreement->state.consensus.node_count == 2 &&
                          shared->agreement->current_bundle && !is_final(replication) &&
                          !is_installed(&shared->agreement->state.own_report, shared->digest));

    if (is_done || !can_act) {
        status->outdated_since = (struct monotime){0};
        shared->wake_interval_ns = 0;
        return;
    }
    if (status->outdated_since.ns == 0 || !is_final(replication))
        status->outdated_since = now;
    if (monotime_since(shared->woken_at, now) < shared->wake_interval_ns)
        return;
    shared->woken_at = now;
    shared->wake_interval_ns =
        MIN(MAX(2 * shared->wake_interval_ns, WAKE_INTERVAL_MIN_NS), WAKE_INTERVAL_MAX_NS);
    const int fd = open(PROCESS_SYNC_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);
    cleanup_close(&fd);
}

static struct outdated_node get_progress(const struct bundle_consensus_node_report *report)
{
    const struct bundle_consensus_version *version = &report->current_version;

    return (struct outdated_node){version->generation,
                                  version->generation > 0 && is_installed(report, version->digest),
                                  .is_checked = true};
}

void bundle_shared_note_peer(struct bundle_replication *replication, size_t node,
                             const struct bundle_state_message *state)
{
    struct world *world = replication->world;

    world->nodes[node]->config = (struct outdated_node){.is_checked = true};
    /* Numbers of another epoch mean nothing, and a majority outweighs another node list. */
    if (replication->peers[node].epoch_differs ||
        (replication->peers[node].node_list_differs && world->shared_config.has_majority))
        return;
    for (size_t i = 0; i < state->count; i++)
        if (strcmp(state->registries[i].name, AGREEMENT_NAME) == 0)
            world->nodes[node]->config = get_progress(&state->registries[i].report);
}

static void update_status(struct bundle_replication *replication, struct monotime now)
{
    const struct bundle_consensus *consensus = &replication->shared.agreement->state.consensus;
    struct world_shared_config *status = &replication->world->shared_config;
    const struct outdated_node progress =
        get_progress(&replication->shared.agreement->state.own_report);

    status->generation = progress.generation;
    status->is_installed = progress.is_installed;
    status->is_stable = bundle_shared_is_stable(replication);
    status->is_on_trial = bundle_shared_is_in_force(replication) && !is_final(replication);
    status->has_majority = bundle_consensus_has_majority(consensus);
    status->install = bundle_shared_get_install(replication, consensus->self_index);
    status->foreign_node[0] = '\0';
    for (size_t node = 0; node < consensus->node_count; node++)
        if (replication->peers[node].epoch_differs &&
            monotime_since(replication->peers[node].last_reply_at, now) < REPUBLISH_DELAY_NS)
            memcpy(status->foreign_node, replication->world->nodes[node]->settings.name,
                   sizeof(status->foreign_node));
}

void bundle_shared_evaluate(struct bundle_replication *replication, struct monotime now)
{
    note_new_generation(replication, now);
    keep_stable(replication, now);
    enforce_bundles(replication, now);
    wake_writer(replication, now);
    update_status(replication, now);
}
