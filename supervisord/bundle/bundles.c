/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/sealed.h"
#include "base/texts.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/bundle_answer.h"
#include "supervisord/bundle/bundle_ask.h"
#include "supervisord/bundle/bundle_return.h"
#include "supervisord/bundle/bundle_show.h"

/* The launcher reads the files each 10 s: no node has seen a change in two readings. */
#define SETTLE_NS (20 * NS_PER_S)

#define CALM_NS  (3 * NS_PER_S)
#define POLL_NS  (1 * NS_PER_S)
#define HURRY_NS (200 * NS_PER_MS)

/* One look at an agreement. */

static bool has_file(const struct bundle *bundle, const char *path)
{
    for (size_t at = 0; at < bundle->count; at++)
        if (bundle_is_file(bundle->items[at].kind) && strcmp(bundle->items[at].name, path) == 0)
            return true;
    return false;
}

/* The launcher learns which files a configuration names only after it has captured that alone. */
static bool lacks_file(const struct agreement *agreement)
{
    const struct settings_registry *settings = &agreement->registry->settings;
    const struct facts_entry *entry =
        facts_find(agreement->bundles->facts, settings->params.config);
    const struct blob *files = agreement->files;
    struct bundle bundle;

    if (!entry || !files || bundle_decode(files->bytes, files->length_bytes, &bundle) < 0)
        return false;
    for (size_t at = 0; at < entry->facts.files_bytes; at += strlen(entry->facts.files + at) + 1)
        if (!has_file(&bundle, entry->facts.files + at) &&
            !texts_have(settings->local_files, settings->local_files_bytes,
                        entry->facts.files + at))
            return true;
    return false;
}

static struct bundle_step_evidence gather(const struct agreement *agreement, struct monotime now)
{
    const struct bundles *bundles = agreement->bundles;
    const struct world_registry *registry = agreement->registry;
    const struct settings_registry *settings = &registry->settings;

    return (struct bundle_step_evidence){
        .has_waited =
            monotime_reached(monotime_add(bundles->world->started, settings->bundle_wait_ns), now),
        .is_alone = bundles->obstacle != NULL,
        .has_vote = agreement_blob(agreement, agreement->state.wanted.acknowledged.digest) != NULL,
        .publishes = settings->publish == SETTINGS_PUBLISH_WHEN_ALL_AGREE && !lacks_file(agreement),
        .is_paused = operator_is_paused(&bundles->world->operator, bundles->world->wall_ns),
        .has_mistake = registry->facts_error[0] != '\0',
        .is_wanted = registry->wanted,
        .running = registry->status.pid != 0 ? registry->status.digest : "",
        .settle_ns = bundles->settle_ns,
        .turn_ns = settings->mode == RUN_MODE_ACTIVE_ACTIVE
                       ? (int64_t)agreement->state.order.self * settings->start_timeout_ns
                       : 0,
        .trial = bundle_return_gather(agreement, now),
    };
}

static void win(struct agreement *agreement, struct monotime now)
{
    const struct bundle_order_version version = agreement->state.ballot.version;
    struct blob *blob = agreement_blob(agreement, version.digest);

    if (blob)
        agreement_commit(agreement, &version, blob, now);
    bundle_ask_commit(agreement, &version, now);
    agreement_end(agreement, true, "", now);
}

static void lose(struct agreement *agreement, struct monotime now)
{
    const struct bundle_step_state *state = &agreement->state;

    agreement_end(agreement, false,
                  state->is_disk_broken ? agreement->disk_words
                  : monotime_reached(state->deadline, now)
                      ? "not enough nodes acknowledged it in time"
                  : agreement->refusal[0] != '\0' ? agreement->refusal
                                                  : "too few nodes acknowledged it",
                  now);
}

static void follow(struct agreement *agreement, struct monotime now)
{
    const struct bundle_order_version current = bundle_order_current(&agreement->state.order);
    struct blob *blob = agreement_blob(agreement, current.digest);

    if (blob)
        agreement_commit(agreement, &current, blob, now);
    else
        bundle_ask_fetch(agreement, &current, now);
}

static void restart(struct agreement *agreement, struct monotime now)
{
    struct world_registry *registry = agreement->registry;
    const struct bundle_order_version *in_force = &agreement->state.in_force;
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO,
                                        registry->settings.params.name, "", "restarted"};

    agreement->state.restarted = *in_force;
    registry->restart_serial++;
    journal_add(agreement->bundles->world, now, &entry, "it runs %.12s, generation %llu is %.12s",
                registry->status.digest, (unsigned long long)in_force->generation,
                in_force->digest);
}

static void begin(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_order_version version = bundle_step_version(state);
    struct blob *blob = agreement_blob(agreement, version.digest);

    state->begun = bundle_trial_begin(&state->wanted, &version, BUNDLE_TRIAL_BY_ITSELF);
    if (blob && !bundle_step_returns(state))
        agreement_begin(agreement, &version, blob, AGREEMENT_NOBODY, now);
    else
        bundle_return_begin(agreement, &version, now);
}

static void rejoin(struct agreement *agreement, struct monotime now)
{
    agreement_rejoin(agreement, bundle_step_known(&agreement->state), now);
}

static void (*const acts[BUNDLE_STEP_NONE])(struct agreement *agreement, struct monotime now) = {
    [BUNDLE_STEP_SAVE] = agreement_save,
    [BUNDLE_STEP_ANSWER] = bundle_answer_offer,
    [BUNDLE_STEP_OFFER] = bundle_ask_votes,
    [BUNDLE_STEP_WIN] = win,
    [BUNDLE_STEP_LOSE] = lose,
    [BUNDLE_STEP_FOLLOW] = follow,
    [BUNDLE_STEP_REJOIN] = rejoin,
    [BUNDLE_STEP_BEGIN] = begin,
    [BUNDLE_STEP_RESTART] = restart,
};

/* A registry listens where the bundle says that it runs with, not where this node's files say. */
static bool find_facts(const struct agreement *agreement, const char *running)
{
    const struct bundle_step_state *state = &agreement->state;
    const struct blob *blob = agreement_blob(agreement, state->in_force.digest);
    const struct world_registry *registry = agreement->registry;
    const bool differs =
        blob && (registry->facts_known ? strcmp(state->wanted.files, state->in_force.digest) != 0
                                       : world_has_bad_config(registry));

    return !bundle_step_awaits_restart(state, running) &&
           facts_run(agreement->bundles->facts, registry->settings.params.config,
                     differs ? blob->bytes : NULL, differs ? blob->length_bytes : 0);
}

/* Whether a start uses another bundle than was shown last, or a majority confirms it only now. */
static bool compare_in_force(const struct agreement *agreement, struct monotime now)
{
    const struct bundle_step_state *state = &agreement->state;
    const struct world_bundle *shown = &agreement->registry->bundle;
    const bool is_other = shown->is_confirmed != state->is_confirmed;

    if (state->in_force.generation > 0 && (is_other || shown->generation == 0))
        agreement_log(agreement, state->is_confirmed ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, now,
                      "generation %llu is %s by a majority",
                      (unsigned long long)state->in_force.generation,
                      state->is_confirmed ? "confirmed" : "not confirmed");
    return is_other || shown->is_ready != state->is_ready ||
           shown->generation != state->in_force.generation ||
           strcmp(shown->digest, state->in_force.digest) != 0;
}

/* A registry that ends again and again is not waited for until the next look. */
static bool has_moved(struct agreement *agreement)
{
    const struct registry_status *status = &agreement->registry->status;
    const bool has =
        agreement->starts != status->starts || agreement->registry_state != status->state;

    agreement->starts = status->starts;
    agreement->registry_state = status->state;
    return has;
}

static void judge(struct agreement *agreement, struct bundles_changes *changes, struct monotime now)
{
    const struct bundle_order_trial before = agreement->state.wanted.trial;
    struct bundle_step_evidence evidence = gather(agreement, now);
    enum bundle_step step;
    unsigned done = 0;

    while ((step = bundle_step_next(&agreement->state, &evidence, done, now)) != BUNDLE_STEP_NONE) {
        acts[step](agreement, now);
        done |= 1u << step;
        evidence = gather(agreement, now);
    }
    bundle_return_tell(agreement, &before, now);
    agreement->is_awake = false;
    agreement->hold = bundle_step_hold(&agreement->state, &evidence, now);
    changes->goals |= compare_in_force(agreement, now) || ((done >> BUNDLE_STEP_RESTART) & 1) != 0;
    changes->facts |= find_facts(agreement, evidence.running);
    bundle_show_update(agreement);
}

/* Each question costs both nodes a connection with keys of its own, so quiet nodes ask seldom. */
static int64_t find_interval(const struct bundles *bundles)
{
    const struct world *world = bundles->world;
    bool is_calm = true;

    for (size_t at = 0; at < world->registry_count; at++) {
        const struct agreement *agreement = world->registries[at]->agreement;

        if (!bundle_order_has_majority(&agreement->state.order))
            return HURRY_NS;
        is_calm &= bundle_step_is_calm(&agreement->state) && !agreement->hold;
    }
    for (size_t node = 0; node < SETTINGS_NODES_MAX; node++)
        is_calm &= !bundles->peers[node].is_missed;
    return is_calm ? CALM_NS : POLL_NS;
}

struct bundles_changes bundles_judge(struct bundles *bundles, struct monotime now)
{
    struct bundles_changes changes = {false, false};
    bool was_awake = false;

    for (size_t at = 0; at < bundles->world->registry_count; at++) {
        struct agreement *agreement = bundles->world->registries[at]->agreement;

        if (!has_moved(agreement) && !agreement->is_awake)
            continue;
        was_awake = true;
        judge(agreement, &changes, now);
    }
    if (was_awake)
        (void)loop_timer_set(bundles->loop, &bundles->poll,
                             monotime_add(bundles->polled, find_interval(bundles)));
    return changes;
}

static void handle_poll(struct loop_timer *timer, struct monotime now)
{
    struct bundles *bundles = timer->owner;

    bundles->polled = now;
    bundle_ask_states(bundles, now);
    for (size_t at = 0; at < bundles->world->registry_count; at++)
        bundles->world->registries[at]->agreement->is_awake = true;
}

/* Settings. */

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(const struct settings_node *const *)a)->name,
                  (*(const struct settings_node *const *)b)->name);
}

/* Names and addresses of the nodes. */
static void digest_nodes(const struct settings_node *const *nodes, size_t count,
                         char ret_digest[DIGEST_TEXT_BYTES])
{
    char text[SETTINGS_NODES_MAX * (SETTINGS_NAME_BYTES + ADDRESS_TEXT_BYTES + 2)];
    char address[ADDRESS_TEXT_BYTES];
    size_t bytes = 0;

    for (size_t at = 0; at < count; at++)
        bytes += (size_t)snprintf(text + bytes, sizeof(text) - bytes, "%s %s\n", nodes[at]->name,
                                  address_format_host(&nodes[at]->address, address));
    digest_of(text, bytes, ret_digest);
}

/* Return whether they are other nodes than before, or in another order. */
static bool find_nodes(struct bundles *bundles)
{
    const struct world *world = bundles->world;
    const struct settings_node *nodes[SETTINGS_NODES_MAX];
    char former[DIGEST_TEXT_BYTES];
    size_t count = 0;

    for (; count < world->node_count && count < SETTINGS_NODES_MAX; count++)
        nodes[count] = &world->nodes[count]->settings;
    memcpy(former, bundles->nodes, sizeof(former));
    digest_nodes(nodes, count, bundles->nodes);
    qsort(nodes, count, sizeof(nodes[0]), compare_names);
    digest_nodes(nodes, count, bundles->list);
    return strcmp(former, bundles->nodes) != 0;
}

/* Reports are of no use once the nodes are others. */
static void reset_order(struct agreement *agreement, size_t self, struct monotime now)
{
    struct bundle_order *order = &agreement->state.order;
    struct bundle_order_report own = order->reports[order->self];

    memset(order, 0, sizeof(*order));
    order->self = self;
    order->count = agreement->bundles->world->node_count;
    own.is_heard = agreement->state.wanted.is_heard = true;
    order->reports[self] = own;
    if (agreement->state.is_trying)
        agreement_end(agreement, false, "the list of nodes has changed", now);
}

void bundles_apply(struct bundles *bundles, bool has_key, struct monotime now)
{
    const struct world *world = bundles->world;
    const bool is_node = world->settings->self != SETTINGS_NO_NODE,
               are_others = find_nodes(bundles);
    const size_t self = is_node ? (size_t)world->settings->self : 0;

    bundles->obstacle = world->node_count > 1 && !has_key
                            ? "without a cluster key nodes agree on nothing"
                        : !is_node ? "this host is none of the nodes"
                                   : NULL;
    if (are_others)
        memset(bundles->peers, 0, sizeof(bundles->peers));
    for (size_t at = 0; at < world->registry_count; at++) {
        struct agreement *agreement = world->registries[at]->agreement;
        struct bundle_order *order = &agreement->state.order;

        if (!agreement->bundles)
            agreement_open(agreement, bundles, now);
        if (are_others || order->count == 0 || order->self != self)
            reset_order(agreement, self, now);
        for (size_t node = 0; node < order->count; node++)
            order->reports[node].has_files = !world->nodes[node]->settings.witness;
        agreement->state.wanted.has_files = order->reports[self].has_files;
        agreement->is_awake = true;
    }
    bundles->polled = (struct monotime){0}; /* at once */
    (void)loop_timer_set(bundles->loop, &bundles->poll, now);
}

struct bundles *bundles_new(struct loop *loop, struct world *world, struct requests *requests,
                            struct facts *facts)
{
    struct bundles *bundles = calloc(1, sizeof(*bundles));

    if (!bundles)
        return NULL;
    bundles->loop = loop;
    bundles->world = world;
    bundles->requests = requests;
    bundles->facts = facts;
    bundles->folder = PROCESS_STATE_FOLDER "/bundles";
    bundles->settle_ns = SETTLE_NS;
    loop_timer_init(&bundles->poll, "bundles", handle_poll, bundles);
    return bundles;
}

void bundles_free(struct bundles *bundles)
{
    if (bundles)
        loop_timer_cancel(bundles->loop, &bundles->poll);
    free(bundles);
}

/* The launcher. */

void bundles_capture(struct world_registry *registry, const struct registry_bundle *capture, int fd)
{
    struct agreement *agreement = registry->agreement;
    const size_t length_bytes = capture->bundle_bytes;
    struct stat status;

    if (!agreement || fd < 0 || length_bytes == 0 || length_bytes > BUNDLE_BYTES_MAX ||
        fstat(fd, &status) < 0 || status.st_size != (off_t)length_bytes)
        return;
    void *bytes = sealed_map(fd, length_bytes);
    if (!bytes)
        return;
    struct blob *blob = blob_new(bytes, length_bytes);
    (void)munmap(bytes, length_bytes);
    if (blob && strcmp(blob->digest, agreement->state.wanted.files) != 0)
        agreement_take_files(agreement, blob);
    blob_drop(blob);
}

int bundles_send(const struct world_registry *registry, struct channel_client *launcher)
{
    const struct agreement *agreement = registry->agreement;
    const struct blob *blob =
        agreement ? agreement_blob(agreement, agreement->state.in_force.digest) : NULL;
    struct registry_bundle message = {.bundle_bytes = 0};

    if (!blob)
        return 0;
    CLEANUP(cleanup_close)
    int fd = sealed_new(blob->bytes, blob->length_bytes);
    if (fd < 0)
        return fd;
    memcpy(message.name, registry->settings.params.name, sizeof(message.name));
    memcpy(message.digest, blob->digest, sizeof(message.digest));
    message.bundle_bytes = (uint32_t)blob->length_bytes;
    return channel_client_want_file(launcher, &registry_message_bundle, &message, fd);
}
