/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/ipc/sealed.h"
#include "base/texts.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/bundle_answer.h"
#include "supervisord/bundle/bundle_message.h"
#include "supervisord/bundle/bundle_return.h"
#include "supervisord/bundle/bundle_show.h"

/*
 * what this node asks the others about bundles, by requests.
 *
 * Each question has a deadline. Answers change the data of an agreement and wake it.
 */

#define ANSWER_NS (2 * NS_PER_S)
#define FETCH_NS  (10 * NS_PER_S)
#define SILENT_NS (6 * NS_PER_S) /* longer than two questions take, the first of them when calm */

/* Reports. */

static void set_heard(struct bundles *bundles, size_t node, bool is_heard)
{
    const struct world *world = bundles->world;

    for (size_t at = 0; at < world->registry_count; at++) {
        struct agreement *agreement = world->registries[at]->agreement;

        agreement->is_awake |= agreement->state.order.reports[node].is_heard != is_heard;
        agreement->state.order.reports[node].is_heard = is_heard;
    }
}

static void take_state(struct bundles *bundles, size_t node,
                       const struct bundle_message_state *state)
{
    for (size_t at = 0; at < state->count; at++) {
        const struct bundle_message_registry *said = &state->registries[at];
        struct agreement *agreement = agreement_find(bundles, said->name);

        if (!agreement)
            continue;
        struct bundle_order_report *report = &agreement->state.order.reports[node];
        const bool has_files = report->has_files;
        *report = said->report;
        report->is_heard = true;
        report->has_files = has_files;
        report->knows_us = said->met == agreement->state.wanted.store_id;
        agreement->is_awake = true;
    }
}

/* Majorities of different lists need not share a node, so one with another list does not count. */
static void take_list(struct bundles *bundles, size_t node, const char *list, struct monotime now)
{
    struct agreement_peer *peer = &bundles->peers[node];
    const bool differs = strcmp(list, bundles->list) != 0;

    if (differs != peer->is_stranger && bundles->world->registry_count > 0)
        agreement_log(bundles->world->registries[0]->agreement,
                      differs ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, now,
                      differs ? "%s has another list of nodes, and does not count"
                              : "%s has the same list of nodes again",
                      bundles->world->nodes[node]->settings.name);
    peer->is_stranger = differs;
}

static void handle_state(void *owner, const struct requests_reply *reply, struct monotime now)
{
    struct bundles *bundles = owner;
    struct bundle_message_state state;

    if (reply->node >= bundles->world->node_count || reply->node >= SETTINGS_NODES_MAX)
        return;
    struct agreement_peer *peer = &bundles->peers[reply->node];
    peer->is_asked = false;
    peer->is_missed = reply->result < 0 ||
                      bundle_message_decode_state(reply->body, reply->body_bytes, &state) < 0;
    if (peer->is_missed) {
        if (monotime_reached(monotime_add(peer->heard, SILENT_NS), now))
            set_heard(bundles, reply->node, false);
        return;
    }
    peer->heard = now;
    take_list(bundles, reply->node, state.nodes, now);
    if (peer->is_stranger)
        set_heard(bundles, reply->node, false);
    else
        take_state(bundles, reply->node, &state);
}

/* All nodes that have answered the last time, for their reports on all registries. */
static void bundle_ask_states(struct bundles *bundles, struct monotime now)
{
    static const uint8_t wants_trials[] = {1};
    const struct world *world = bundles->world;

    for (size_t node = 0; node < world->node_count && node < SETTINGS_NODES_MAX; node++) {
        const struct requests_question question = {.node = node,
                                                   .type = REQUESTS_BUNDLE_STATE,
                                                   .uid = getuid(),
                                                   .body = wants_trials,
                                                   .body_bytes = sizeof(wants_trials),
                                                   .deadline = monotime_add(now, ANSWER_NS),
                                                   .answered = handle_state,
                                                   .owner = bundles};
        struct agreement_peer *peer = &bundles->peers[node];

        if (world->nodes[node]->self || peer->is_asked)
            continue;
        peer->is_asked = requests_send(bundles->requests, &question) == 0;
        if (!peer->is_asked)
            set_heard(bundles, node, false);
    }
}

/* Versions. */

/* A question is about this. Its registry may be gone when the answer comes. */
struct subject {
    struct bundles *bundles;
    char name[REGISTRY_NAME_BYTES];
    struct bundle_order_version version;
};

/* Ask `question->node` about a version, with its bundle in an offer. */
static bool ask_about(const struct agreement *agreement, const struct bundle_order_version *version,
                      const struct blob *blob, struct requests_question *question)
{
    const struct bundles *bundles = agreement->bundles;
    struct bundle_message_version message = {.version = *version,
                                             .store_id = agreement->state.wanted.store_id};
    struct subject *subject = calloc(1, sizeof(*subject));
    const size_t blob_bytes = blob ? blob->length_bytes : 0;
    uint8_t *body = malloc(BUNDLE_MESSAGE_HEAD_BYTES + blob_bytes);
    bool is_asked = false;

    memcpy(message.name, agreement->registry->settings.params.name, sizeof(message.name));
    memcpy(message.nodes, bundles->list, sizeof(message.nodes));
    const int head_bytes = subject && body ? bundle_message_encode_version(&message, body) : -1;
    if (head_bytes >= 0) {
        *subject = (struct subject){.bundles = agreement->bundles, .version = *version};
        memcpy(subject->name, message.name, sizeof(subject->name));
        if (blob)
            memcpy(body + head_bytes, blob->bytes, blob_bytes);
        question->body = body;
        question->body_bytes = (size_t)head_bytes + blob_bytes;
        question->owner = subject;
        is_asked = requests_send(bundles->requests, question) == 0;
        explicit_bzero(body, question->body_bytes);
    }
    free(body);
    if (!is_asked)
        free(subject);
    return is_asked;
}

/* The agreement that an answer is for, and the version; NULL: its registry is gone. */
static struct agreement *end_subject(struct subject *subject,
                                     struct bundle_order_version *ret_version)
{
    struct agreement *agreement = agreement_find(subject->bundles, subject->name);

    *ret_version = subject->version;
    free(subject);
    return agreement;
}

static void handle_vote(void *owner, const struct requests_reply *reply, struct monotime now)
{
    struct bundle_order_version version;
    struct agreement *agreement = end_subject(owner, &version);
    const bool is_vote = reply->result == BUNDLE_ORDER_YES || reply->result == BUNDLE_ORDER_AGAIN;

    (void)now;
    if (!agreement || !agreement->state.is_trying || reply->node >= agreement->state.ballot.count ||
        !bundle_order_is_same(&agreement->state.ballot.version, &version))
        return;
    struct bundle_order_report *report = &agreement->state.order.reports[reply->node];
    if (!is_vote)
        snprintf(agreement->refusal, sizeof(agreement->refusal), "%s: %s",
                 agreement->bundles->world->nodes[reply->node]->settings.name,
                 reply->result < 0 ? strerror(-reply->result)
                 : reply->result < BUNDLE_ORDER_ANSWERS
                     ? bundle_order_answer_text((enum bundle_order_answer)reply->result)
                     : "refuses it");
    else if (version.generation > report->acknowledged.generation)
        report->acknowledged = version;
    bundle_order_count(&agreement->state.ballot, reply->node, is_vote);
    agreement->is_awake = true;
}

/* All nodes for their vote for the version of our attempt, which has ours. */
static void bundle_ask_votes(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct blob *blob = agreement_blob(agreement, state->ballot.version.digest);

    (void)now; /* the attempt has its deadline */
    state->is_offered = true;
    bundle_order_count(&state->ballot, state->order.self, true);
    for (size_t node = 0; node < state->order.count; node++) {
        struct requests_question question = {.node = node,
                                             .type = REQUESTS_BUNDLE_OFFER,
                                             .uid = agreement->uid,
                                             .deadline = state->deadline,
                                             .answered = handle_vote};

        if (node != state->order.self &&
            (!blob || !ask_about(agreement, &state->ballot.version, blob, &question)))
            bundle_order_count(&state->ballot, node, false);
    }
}

static void handle_commit(void *owner, const struct requests_reply *reply, struct monotime now)
{
    (void)reply;
    (void)now;
    free(owner);
}

/* Tell all nodes that it is current. A node that misses this learns it from the next reports. */
static void bundle_ask_commit(struct agreement *agreement,
                              const struct bundle_order_version *version, struct monotime now)
{
    for (size_t node = 0; node < agreement->state.order.count; node++) {
        struct requests_question question = {.node = node,
                                             .type = REQUESTS_BUNDLE_COMMIT,
                                             .uid = getuid(),
                                             .deadline = monotime_add(now, ANSWER_NS),
                                             .answered = handle_commit};

        if (node != agreement->state.order.self)
            (void)ask_about(agreement, version, NULL, &question);
    }
}

static void handle_fetched(void *owner, const struct requests_reply *reply, struct monotime now)
{
    struct bundle_order_version version;
    struct agreement *agreement = end_subject(owner, &version);
    struct bundle bundle;

    if (!agreement)
        return;
    agreement->state.is_fetching = false;
    if (reply->result < 0)
        return; /* the next node is asked when the next reports are here */
    struct blob *blob = blob_new(reply->body, reply->body_bytes);
    if (blob && strcmp(blob->digest, version.digest) == 0 &&
        bundle_decode(blob->bytes, blob->length_bytes, &bundle) == 0)
        agreement_commit(agreement, &version, blob, now);
    else
        agreement->registry->bundle.damaged[WORLD_BUNDLE_FETCHED]++;
    blob_drop(blob);
}

static bool has_bundle(const struct bundle_order_report *report, const char *digest)
{
    return report->is_heard &&
           (strcmp(report->current.digest, digest) == 0 ||
            strcmp(report->acknowledged.digest, digest) == 0 || strcmp(report->files, digest) == 0);
}

/* A node that has the bundle of `version` for its bytes: by turns, for it may have lost them. */
static void bundle_ask_fetch(struct agreement *agreement,
                             const struct bundle_order_version *version, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;

    for (size_t turn = 0; turn < state->order.count && !state->is_fetching; turn++) {
        const size_t node = (agreement->fetched_from + 1) % state->order.count;
        struct requests_question question = {.node = node,
                                             .type = REQUESTS_BUNDLE_FETCH,
                                             .uid = getuid(),
                                             .deadline = monotime_add(now, FETCH_NS),
                                             .answered = handle_fetched};

        agreement->fetched_from = node;
        state->is_fetching = node != state->order.self &&
                             has_bundle(&state->order.reports[node], version->digest) &&
                             ask_about(agreement, version, NULL, &question);
    }
}

/* Life cycle of the agreements, and their steps. */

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
            !texts_contain(settings->local_files, settings->local_files_bytes,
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
                     state->in_force.digest, differs ? blob->bytes : NULL,
                     differs ? blob->length_bytes : 0);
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
    bundles->folder = PROCESS_STATE_DIR "/bundles";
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
    return channel_client_send_goal_fd(launcher, &registry_message_bundle, &message, fd);
}
