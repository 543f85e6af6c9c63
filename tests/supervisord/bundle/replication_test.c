/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests bundle replication between three nodes over loopback, each with its own state directory:
 * publishing, rejection, rollback and refetching. The tests wait only for events that must occur.
 */
#include <errno.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/ipc/sealed_memfd.h"
#include "base/os/directory_lock.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/message.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/bundle/replication.h"
#include "supervisord/bundle/server.h"
#include "tests/supervisord/pointers.h"
#include "tests/supervisord/reserved_port.h"

#define NODES      3
#define TIMEOUT_NS (60 * NS_PER_S)
#define NAME       "registry"

static const uint8_t key[1][32] = {{1, 2, 3}};

struct node {
    struct world world;
    struct registry_cache facts;
    struct request_transport *requests;
    struct bundle_replication *bundles;
    struct settings settings;
    struct settings_node node_settings[NODES];
    struct settings_registry registry;
    struct world_registry world_registry;
    struct world_registry *registries[1];
    struct world_node nodes[NODES];
    struct world_node *node_pointers[NODES];
    struct world_event events[WORLD_EVENTS_MAX];
    char dir[64];
    bool evaluates_after_each_request; /* Otherwise only at the end of a loop iteration. */
};

struct fixture {
    struct loop *loop;
    struct loop_timer step;
    struct monotime deadline;
    bool (*is_done)(struct fixture *fixture);
    uint64_t generation; /* Generation that is_done() waits for. */
    int result;          /* Result of a request sent by the test, or the awaited trial state. */
    const char *expected_issue; /* Text that is_done() expects in the bundle issue of n1. */
    bool has_launcher;          /* Whether a launcher that runs the registry is simulated on n1. */
    /* Digests of the bundles with which the registry crash-loops. */
    char broken_digests[2][DIGEST_TEXT_BYTES];
    char root[32];
    int port;
    struct node nodes[NODES];
};

static void dispatch(void *owner, const struct incoming_request *call, struct monotime now)
{
    struct node *node = owner;

    bundle_server_handle_request(node->bundles, call, now);
    if (node->evaluates_after_each_request)
        (void)bundle_replication_evaluate(node->bundles, now);
}

static struct agreement *agreement_of(const struct fixture *fixture, int node_index)
{
    return fixture->nodes[node_index].world_registry.bundle_consensus;
}

static int publish(struct fixture *fixture, int node_index, struct err *err)
{
    return bundle_publish_begin(&fixture->nodes[node_index].world_registry,
                                BUNDLE_PUBLISH_CAUSE_MANUAL, 1000, err);
}

static const struct world_bundle *bundle_status(const struct fixture *fixture, int node_index)
{
    return &fixture->nodes[node_index].world_registry.bundle;
}

/* Starts a node the way reghad does at startup. */
static void start_node(struct fixture *fixture, int self)
{
    struct node *node = &fixture->nodes[self];
    struct err err;

    assert_int_equal(request_transport_new(fixture->loop, dispatch, node, &node->requests, &err),
                     0);
    request_transport_apply_settings(node->requests, &node->settings, key, 1);
    node->world_registry.bundle = (struct world_bundle){.generation = 0};
    node->world_registry.bundle_consensus = bundle_agreement_new(&node->world_registry);
    node->bundles =
        bundle_replication_new(fixture->loop, &node->world, node->requests, &node->facts);
    assert_true(node->world_registry.bundle_consensus && node->bundles);
    node->bundles->store_dir = node->dir;
    node->bundles->auto_publish_delay_ns = 0;
    bundle_replication_apply_settings(node->bundles, true, monotime_now());
}

static void stop_node(struct fixture *fixture, int node_index)
{
    struct node *node = &fixture->nodes[node_index];

    request_transport_free(node->requests);
    bundle_replication_free(node->bundles);
    bundle_agreement_free(node->world_registry.bundle_consensus);
    node->requests = NULL;
    node->bundles = NULL;
    node->world_registry.bundle_consensus = NULL;
}

static void init_node(struct fixture *fixture, int self)
{
    struct node *node = &fixture->nodes[self];
    struct world *world = &node->world;

    for (int i = 0; i < NODES; i++) {
        const struct in_addr ipv4 = {htonl(INADDR_LOOPBACK + (uint32_t)i)};

        snprintf(node->node_settings[i].name, SETTINGS_NAME_BYTES, "n%d", i + 1);
        node->node_settings[i].address = address_from_ipv4(ipv4);
        node->nodes[i].settings = node->node_settings[i];
        node->nodes[i].is_local = i == self;
    }
    if (fixture->port == 0)
        fixture->port = reserve_port();
    snprintf(node->registry.params.name, sizeof(node->registry.params.name), NAME);
    node->registry.publish_mode = SETTINGS_PUBLISH_WHEN_ALL_AGREE;
    node->registry.start_timeout_ns = TIMEOUT_NS;
    node->settings = (struct settings){.self_index = self,
                                       .node_count = NODES,
                                       .nodes = node->node_settings,
                                       .registry_count = 1,
                                       .registries = &node->registry,
                                       .cluster.port = fixture->port};
    node->world_registry.settings = node->registry;
    node->registries[0] = &node->world_registry;
    FILL_POINTERS(node->node_pointers, node->nodes);
    *world = (struct world){.settings = &node->settings,
                            .nodes = node->node_pointers,
                            .node_count = NODES,
                            .registries = node->registries,
                            .registry_count = 1,
                            .events = node->events};
    snprintf(node->dir, sizeof(node->dir), "%s/n%d", fixture->root, self + 1);
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    for (int i = 0; i < NODES; i++)
        if (fixture->nodes[i].bundles)
            (void)bundle_replication_evaluate(fixture->nodes[i].bundles, now);
}

/*
 * Simulates the registry of n1: it runs with the current bundle, or crash-loops if that bundle is
 * broken.
 */
static void simulate_first_registry(struct fixture *fixture, struct monotime now)
{
    struct world_registry *registry = &fixture->nodes[0].world_registry;
    struct registry_status *status = &registry->status;
    const char *digest = registry->bundle.digest;
    const bool is_broken = strcmp(digest, fixture->broken_digests[0]) == 0 ||
                           strcmp(digest, fixture->broken_digests[1]) == 0;

    if (!fixture->has_launcher)
        return;
    fixture->nodes[0].world.processes[WORLD_PROCESS_LAUNCHER].is_connected = true;
    registry->has_launcher_status = registry->should_run = true;
    status->state = is_broken ? REGISTRY_BACKOFF : REGISTRY_RUNNING;
    status->exit_cause = REGISTRY_EXIT_ON_ITS_OWN;
    status->pid = is_broken ? 0 : 7;
    status->started_ns = now.ns;
    status->start_count += is_broken;
    memcpy(status->running_config_digest, digest, sizeof(status->running_config_digest));
    snprintf(status->detail, sizeof(status->detail), "exited with status 1");
}

/* Makes the nodes poll each other faster than in production, and checks the awaited condition. */
static void handle_step(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    simulate_first_registry(fixture, now);
    for (int i = 0; i < NODES; i++)
        if (fixture->nodes[i].bundles)
            (void)loop_timer_set(fixture->loop, &fixture->nodes[i].bundles->poll_timer, now);
    if (fixture->is_done(fixture))
        loop_stop(fixture->loop, 0);
    else if (monotime_is_deadline_reached(fixture->deadline, now))
        loop_stop(fixture->loop, 1);
    else
        (void)loop_timer_set(fixture->loop, timer, monotime_add(now, 5 * NS_PER_MS));
}

static void await(struct fixture *fixture, const char *what,
                  bool (*is_done)(struct fixture *fixture))
{
    fixture->is_done = is_done;
    fixture->deadline = monotime_add(monotime_now(), TIMEOUT_NS);
    (void)loop_timer_set(fixture->loop, &fixture->step, monotime_now());
    if (loop_run(fixture->loop) != 0)
        fail_msg("%s: never; n1 has generation %llu, n2 %llu, n3 %llu", what,
                 (unsigned long long)bundle_status(fixture, 0)->generation,
                 (unsigned long long)bundle_status(fixture, 1)->generation,
                 (unsigned long long)bundle_status(fixture, 2)->generation);
}

/* Passes a node a bundle with the given configuration, as if the launcher had captured it. */
static void capture(struct fixture *fixture, int node_index, const char *text)
{
    struct bundle bundle = {.count = 0};
    const struct bundle_item config = {BUNDLE_ITEM_CONFIG_FILE, "", text, strlen(text)};
    const struct bundle_item argument = {BUNDLE_ITEM_ARGUMENT, "", "registry", 8};
    uint8_t bytes[512];

    assert_true(bundle_add(&bundle, &config) && bundle_add(&bundle, &argument));
    const int64_t length = bundle_encode(&bundle, bytes, sizeof(bytes));
    assert_true(length > 0);
    const struct registry_bundle_info capture = {.bundle_bytes = (uint32_t)length};
    const int fd = sealed_memfd_new(bytes, (size_t)length);
    assert_true(fd >= 0);
    bundle_replication_handle_local_files(&fixture->nodes[node_index].world_registry, &capture, fd);
    close(fd);
}

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    assert_non_null(fixture);
    snprintf(fixture->root, sizeof(fixture->root), "/tmp/regha-bundles-XXXXXX");
    assert_non_null(mkdtemp(fixture->root));
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->step, "step", handle_step, fixture);
    loop_set_iteration_end_callback(fixture->loop, handle_pass_end, fixture);
    for (int i = 0; i < NODES; i++) {
        init_node(fixture, i);
        start_node(fixture, i);
    }
    *state = fixture;
    return 0;
}

static int remove_entry(const char *path, const struct stat *file_stat, int kind, struct FTW *walk)
{
    (void)file_stat;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;

    for (int i = 0; i < NODES; i++)
        stop_node(fixture, i);
    loop_timer_cancel(fixture->loop, &fixture->step);
    loop_free(fixture->loop);
    (void)nftw(fixture->root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    free(fixture);
    return 0;
}

static const struct bundle_consensus_node_report *stored_report(const struct fixture *fixture,
                                                                int node_index)
{
    const struct bundle_consensus *order = &agreement_of(fixture, node_index)->state.consensus;

    return &order->reports[order->self_index];
}

/* Whether the awaited generation is current, stored and confirmed on every running node. */
static bool generation_is_current_everywhere(struct fixture *fixture)
{
    for (int i = 0; i < NODES; i++) {
        const struct agreement *agreement = agreement_of(fixture, i);

        if (agreement &&
            (!bundle_status(fixture, i)->is_confirmed_by_majority ||
             bundle_status(fixture, i)->lacks_vote_record ||
             stored_report(fixture, i)->lacks_vote_record ||
             stored_report(fixture, i)->current_version.generation != fixture->generation ||
             bundle_status(fixture, i)->generation != fixture->generation ||
             agreement->state.is_proposing_version))
            return false;
    }
    return true;
}

static void await_generation(struct fixture *fixture, uint64_t generation)
{
    fixture->generation = generation;
    await(fixture, "a generation to be current everywhere", generation_is_current_everywhere);
    for (int i = 1; i < NODES; i++)
        if (fixture->nodes[i].bundles)
            assert_string_equal(bundle_status(fixture, i)->digest,
                                bundle_status(fixture, 0)->digest);
}

static void publish_first_generation(struct fixture *fixture)
{
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.1");
    await_generation(fixture, 1);
}

static void identical_files_are_published_automatically(void **state)
{
    struct fixture *fixture = *state;

    publish_first_generation(fixture);
    /* The first generation needs only a majority, so n2 may not have voted for it. */
    const uint64_t *votes =
        &bundle_status(fixture, 1)->offer_result_counts[BUNDLE_CONSENSUS_VOTE_YES];
    const uint64_t earlier_votes = *votes;
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    assert_string_equal(bundle_status(fixture, 2)->digest,
                        bundle_status(fixture, 2)->local_files_digest);
    assert_int_equal(bundle_status(fixture, 1)->history_count, 2);
    assert_int_equal(*votes, earlier_votes + 1);
}

static bool reports_expected_issue(struct fixture *fixture)
{
    return strstr(bundle_status(fixture, 0)->replication_issue, fixture->expected_issue) != NULL;
}

/* Waits until the bundle issue of n1 contains `text`. */
static void await_issue(struct fixture *fixture, const char *text)
{
    fixture->expected_issue = text;
    await(fixture, text, reports_expected_issue);
}

/*
 * After a rollback all nodes still have the rolled-back files. These must not be republished, even
 * after a restart.
 */
static void rolled_back_files_are_not_republished(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    capture(fixture, 0, "version: 0.1");
    assert_int_equal(publish(fixture, 0, &err), 0);
    capture(fixture, 0, "version: 0.2");
    assert_int_equal(publish(fixture, 0, &err), -EBUSY);
    await_generation(fixture, 3);
    stop_node(fixture, 0);
    start_node(fixture, 0);
    capture(fixture, 0, "version: 0.2");
    await_issue(fixture, "a different bundle was published after them");
    await_generation(fixture, 3);
    assert_true(bundle_status(fixture, 0)->differs_from_local_files);
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.3");
    await_generation(fixture, 4);
}

static bool all_reached_trial_state(struct fixture *fixture)
{
    for (int i = 0; i < NODES; i++)
        if (stored_report(fixture, i)->config_trial.state != (uint8_t)fixture->result)
            return false;
    return true;
}

static void await_trial(struct fixture *fixture, enum bundle_config_trial_state state)
{
    fixture->result = (int)state;
    await(fixture, "all nodes to know how the trial goes", all_reached_trial_state);
}

static void evaluate_node(struct fixture *fixture, int node_index, struct monotime now)
{
    agreement_of(fixture, node_index)->needs_evaluation = true;
    (void)bundle_replication_evaluate(fixture->nodes[node_index].bundles, now);
}

/* Marks the registry of n1 as running with the current bundle. */
static void run_current(struct fixture *fixture, int64_t pid)
{
    struct world_registry *registry = &fixture->nodes[0].world_registry;

    registry->should_run = true;
    registry->status.pid = pid;
    memcpy(registry->status.running_config_digest, registry->bundle.digest,
           sizeof(registry->status.running_config_digest));
}

static void publish_text(struct fixture *fixture, const char *text, uint64_t generation)
{
    struct err err;

    capture(fixture, 0, text);
    assert_int_equal(publish(fixture, 0, &err), 0);
    await_generation(fixture, generation);
}

/* Files are copied to the nodes one at a time, and an error in them is copied too. */
static void unsettled_or_invalid_files_are_not_published(void **state)
{
    struct fixture *fixture = *state;
    struct bundle_replication *first = fixture->nodes[0].bundles;
    struct err err;

    publish_first_generation(fixture);
    first->auto_publish_delay_ns = TIMEOUT_NS;
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_issue(fixture, "if they stay unchanged");
    snprintf(fixture->nodes[0].world_registry.config_error,
             sizeof(fixture->nodes[0].world_registry.config_error), "line 1");
    first->auto_publish_delay_ns = 0;
    await_issue(fixture, "the files are invalid");
    assert_int_equal(bundle_status(fixture, 0)->generation, 1);
    assert_int_equal(publish(fixture, 0, &err), 0);
    await_generation(fixture, 2);
}

/* Completes a planned restart, as core/handover/restart_hold would. */
static uint32_t count_restarts(struct fixture *fixture, int node)
{
    struct world_registry *registry = &fixture->nodes[node].world_registry;

    if (registry->restart_hold.phase == WORLD_RESTART_HOLD_BEFORE_RESTART)
        registry->restart_serial++;
    registry->restart_hold.phase = WORLD_RESTART_HOLD_NONE;
    return registry->restart_serial;
}

/*
 * The registry also restarts for a bundle that it was restarted for before, if another bundle was
 * current in between.
 */
static void running_registry_restarts_once_per_generation(void **state)
{
    struct fixture *fixture = *state;

    publish_first_generation(fixture);
    run_current(fixture, 7);
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    assert_int_equal(count_restarts(fixture, 0), 1);
    evaluate_node(fixture, 0, monotime_now());
    assert_int_equal(count_restarts(fixture, 0), 1);
    fixture->nodes[0].world_registry.status.pid = 0; /* Another node is Active. */
    publish_text(fixture, "version: 0.1", 3);
    assert_int_equal(count_restarts(fixture, 0), 1);
    run_current(fixture, 8);
    publish_text(fixture, "version: 0.2", 4);
    assert_int_equal(count_restarts(fixture, 0), 2);
}

/* In active-active mode the registries must not all restart at once. */
static void active_active_registries_restart_one_by_one(void **state)
{
    struct fixture *fixture = *state;
    struct world_registry *second = &fixture->nodes[1].world_registry;

    publish_first_generation(fixture);
    run_current(fixture, 7);
    second->status = fixture->nodes[0].world_registry.status;
    second->should_run = true;
    fixture->nodes[0].world_registry.settings.mode = second->settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    second->settings.start_timeout_ns = TIMEOUT_NS;
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_IN_PROGRESS);
    assert_int_equal(count_restarts(fixture, 0), 1);
    assert_int_equal(count_restarts(fixture, 1), 0);
    assert_non_null(strstr(bundle_status(fixture, 1)->replication_issue, "waits for its turn"));
    /* The first node gets time to prove that its registry serves. */
    evaluate_node(fixture, 1, monotime_add(monotime_now(), TIMEOUT_NS));
    assert_int_equal(count_restarts(fixture, 1), 0);
    evaluate_node(fixture, 1, monotime_add(monotime_now(), 2 * TIMEOUT_NS));
    assert_int_equal(count_restarts(fixture, 1), 1);
}

/* Pauses or resumes n1, the node responsible for automatic publishing. */
static void set_first_node_paused(struct fixture *fixture, bool is_paused)
{
    fixture->nodes[0].world.overrides.paused_until_wall_ns = is_paused ? OPERATOR_PAUSE_FOREVER : 0;
}

static void pause_blocks_automatic_publish_and_restart(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    run_current(fixture, 7);
    set_first_node_paused(fixture, true);
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_issue(fixture, "published after reghactl resume");
    await_generation(fixture, 1);
    /* n2 may have offered generation 1 again, if it did not know the vote of n3 yet. */
    const uint64_t earlier_attempts = bundle_status(fixture, 1)->publish_attempt.number;
    /* An operator can still publish manually. */
    assert_int_equal(publish(fixture, 1, &err), 0);
    /* A second request for the same files joins the running attempt. */
    assert_int_equal(publish(fixture, 1, &err), 0);
    assert_int_equal(bundle_status(fixture, 1)->publish_attempt.number, earlier_attempts + 1);
    assert_true(bundle_publish_is_waiting_for_nodes(&fixture->nodes[1].world));
    await_generation(fixture, 2);
    assert_false(bundle_publish_is_waiting_for_nodes(&fixture->nodes[1].world));
    assert_int_equal(count_restarts(fixture, 0), 0);
    assert_non_null(
        strstr(bundle_status(fixture, 0)->replication_issue, "restart after reghactl resume"));
    set_first_node_paused(fixture, false);
    evaluate_node(fixture, 0, monotime_now());
    assert_int_equal(count_restarts(fixture, 0), 1);
    assert_string_equal(bundle_status(fixture, 0)->replication_issue, "");
}

/*
 * The rollback survives a restart of n1. All nodes report the faulty file, and none republishes it.
 */
static void failing_bundle_is_rolled_back(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    snprintf(fixture->nodes[0].world_registry.settings.params.config_path, REGISTRY_PATH_BYTES,
             "/etc/config.yml");
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_IN_PROGRESS);
    stop_node(fixture, 0);
    start_node(fixture, 0);
    capture(fixture, 0, "version: 0.2");
    memcpy(fixture->broken_digests[0], bundle_status(fixture, 1)->digest, DIGEST_TEXT_BYTES);
    fixture->has_launcher = true;
    await_generation(fixture, 3);
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_ROLLED_BACK);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(bundle_status(fixture, i)->config_trial.other_version.generation, 2);
        assert_string_equal(bundle_status(fixture, i)->config_trial.failure_reason,
                            "/etc/config.yml: exited with status 1");
    }
    for (int pass = 0; pass < 2; pass++) /* The faulty files are copied again. */
        for (int i = 0; i < NODES; i++)
            capture(fixture, i, pass == 0 ? "version: 0.3" : "version: 0.2");
    await_issue(fixture, "the registry failed before");
    assert_int_equal(bundle_status(fixture, 0)->generation, 3);
    /* An operator can still publish them manually. */
    assert_int_equal(publish(fixture, 2, &err), 0);
    await_generation(fixture, 4);
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_ACCEPTED);
}

/* If neither bundle works, the new one stays current and no further rollback happens. */
static void new_bundle_stays_if_previous_also_fails(void **state)
{
    struct fixture *fixture = *state;

    publish_first_generation(fixture);
    memcpy(fixture->broken_digests[0], bundle_status(fixture, 1)->digest, DIGEST_TEXT_BYTES);
    for (int i = 0; i < NODES; i++)
        capture(fixture, i, "version: 0.2");
    await_generation(fixture, 2);
    memcpy(fixture->broken_digests[1], bundle_status(fixture, 1)->digest, DIGEST_TEXT_BYTES);
    fixture->has_launcher = true;
    await_generation(fixture, 4);
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED);
    assert_string_equal(bundle_status(fixture, 1)->digest,
                        bundle_status(fixture, 1)->local_files_digest);
    memset(fixture->broken_digests, 0, sizeof(fixture->broken_digests));
    await_trial(fixture, BUNDLE_CONFIG_TRIAL_ACCEPTED);
}

static void handle_answer(void *owner, const struct request_reply *reply, struct monotime now)
{
    (void)now;
    ((struct fixture *)owner)->result = reply->result;
}

static bool is_answered(struct fixture *fixture)
{
    return fixture->result != INT32_MAX;
}

/*
 * Sends an offer or commit from n1 to n2 and checks the result. An offered bundle does not match
 * its digest.
 */
static void send_bundle_request(struct fixture *fixture, enum request_type type, size_t cut_bytes,
                                const char *node_list_digest, int result)
{
    const struct bundle_buffer *bundle_data = agreement_of(fixture, 0)->local_bundle;
    struct bundle_version_message message = {.version.generation = 9};
    uint8_t body[1024];

    memcpy(message.name, NAME, sizeof(NAME));
    memcpy(message.version.digest, bundle_data->digest, sizeof(bundle_data->digest));
    memcpy(message.node_list_digest, node_list_digest, sizeof(message.node_list_digest));
    message.vote_record_id = stored_report(fixture, 0)->vote_record_id;
    const int head_bytes = bundle_message_encode_version(&message, body);
    assert_true(head_bytes > 0);
    memcpy(body + head_bytes, bundle_data->bytes, bundle_data->length_bytes);
    /* If not truncated, corrupt it. */
    body[head_bytes] ^= type == REQUEST_TYPE_BUNDLE_OFFER && cut_bytes == 0;
    const struct outgoing_request request = {.node = 1,
                                             .type = type,
                                             .body = body,
                                             .body_bytes = (size_t)head_bytes +
                                                           bundle_data->length_bytes - cut_bytes,
                                             .deadline = monotime_add(monotime_now(), TIMEOUT_NS),
                                             .on_reply = handle_answer,
                                             .owner = fixture};
    fixture->result = INT32_MAX;
    assert_int_equal(request_transport_send(fixture->nodes[0].requests, &request), 0);
    await(fixture, "an answer", is_answered);
    assert_int_equal(fixture->result, result);
}

static void corrupt_offer_is_rejected(void **state)
{
    struct fixture *fixture = *state;

    publish_first_generation(fixture);
    const char *node_list_digest = fixture->nodes[0].bundles->node_list_digest;
    send_bundle_request(fixture, REQUEST_TYPE_BUNDLE_OFFER, 0, node_list_digest, -EPROTO);
    send_bundle_request(fixture, REQUEST_TYPE_BUNDLE_OFFER, 3, node_list_digest, -EPROTO);
    assert_int_equal(
        bundle_status(fixture, 1)->corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_IN_OFFER], 2);
    await_generation(fixture, 1);
    assert_int_equal(agreement_of(fixture, 1)->state.own_report.last_voted_version.generation, 1);
}

/*
 * The commit was decided by a quorum of another node list, which need not overlap with our quorum.
 */
static void commit_with_other_node_list_is_rejected(void **state)
{
    struct fixture *fixture = *state;
    char other[DIGEST_TEXT_BYTES];

    publish_first_generation(fixture);
    /*
     * send_bundle_request() announces generation 9, which n1 has not committed. A poll reply from
     * n1 in the same loop iteration would replace the commit, and no later poll would restore it.
     */
    fixture->nodes[1].evaluates_after_each_request = true;
    digest_compute("others", 6, other);
    send_bundle_request(fixture, REQUEST_TYPE_BUNDLE_COMMIT, 0, other,
                        BUNDLE_CONSENSUS_VOTE_NODE_LIST_DIFFERS);
    assert_int_equal(agreement_of(fixture, 1)->state.own_report.current_version.generation, 1);
    send_bundle_request(fixture, REQUEST_TYPE_BUNDLE_COMMIT, 0,
                        fixture->nodes[0].bundles->node_list_digest, 0);
    assert_int_equal(agreement_of(fixture, 1)->state.own_report.current_version.generation, 9);
}

static bool third_node_list_differs(struct fixture *fixture)
{
    return bundle_status(fixture, 0)->node_list_mismatch_count == 1 &&
           bundle_status(fixture, 1)->node_list_mismatch_count == 1 &&
           bundle_status(fixture, 2)->node_list_mismatch_count == 2 &&
           bundle_status(fixture, 2)->reachable_count == 1;
}

/* n3 has a different name for n1, so its node list differs from that of the others. */
static void node_with_other_node_list_is_not_counted(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    snprintf(fixture->nodes[2].nodes[0].settings.name, SETTINGS_NAME_BYTES, "other");
    bundle_replication_apply_settings(fixture->nodes[2].bundles, true, monotime_now());
    await(fixture, "n3 to be a stranger", third_node_list_differs);
    assert_non_null(
        strstr(bundle_status(fixture, 0)->replication_issue, "n3 has a different node list"));
    capture(fixture, 2, "version: 3");
    assert_int_equal(publish(fixture, 2, &err), -EPERM);
    capture(fixture, 0, "version: 1");
    assert_int_equal(publish(fixture, 0, &err), 0);
    snprintf(fixture->nodes[2].nodes[0].settings.name, SETTINGS_NAME_BYTES, "n1");
    bundle_replication_apply_settings(fixture->nodes[2].bundles, true, monotime_now());
    await_generation(fixture, 2);
    assert_int_equal(bundle_status(fixture, 0)->node_list_mismatch_count, 0);
}

static bool second_node_is_unreachable(struct fixture *fixture)
{
    return bundle_status(fixture, 0)->reachable_count == 2 &&
           bundle_status(fixture, 2)->reachable_count == 2 &&
           stored_report(fixture, 2)->current_version.generation == 1;
}

/* n3 loses its disk while n2 is down. It adopts the current bundle but must not vote. */
static void wiped_node_votes_only_after_reaching_all_nodes(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    stop_node(fixture, 1);
    /* In the second round the disk records that the votes were lost. */
    for (int pass = 0; pass < 2; pass++) {
        stop_node(fixture, 2);
        if (pass == 0)
            (void)nftw(fixture->nodes[2].dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
        start_node(fixture, 2);
        await(fixture, "n2 to be missed", second_node_is_unreachable);
        assert_true(bundle_status(fixture, 2)->lacks_vote_record);
        capture(fixture, 0, "version: 1");
        assert_int_equal(publish(fixture, 0, &err), -EPERM);
        assert_non_null(strstr(err.text, "n3 has no record of its votes"));
        assert_non_null(strstr(bundle_status(fixture, 0)->replication_issue,
                               "run reghactl bundle forget there"));
        capture(fixture, 2, "version: 1");
        assert_int_equal(publish(fixture, 2, &err), -EPERM);
    }
    start_node(fixture, 1);
    await_generation(fixture, 1);
    assert_int_equal(publish(fixture, 2, &err), 0);
    await_generation(fixture, 2);
}

static void bundle_forget_lets_wiped_node_vote(void **state)
{
    struct fixture *fixture = *state;
    struct err err;

    publish_first_generation(fixture);
    assert_int_equal(
        bundle_publish_resume_after_lost_votes(&fixture->nodes[2].world_registry, 0, &err),
        -EALREADY);
    stop_node(fixture, 1);
    stop_node(fixture, 2);
    (void)nftw(fixture->nodes[2].dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    start_node(fixture, 2);
    await(fixture, "n2 to be missed", second_node_is_unreachable);
    assert_int_equal(
        bundle_publish_resume_after_lost_votes(&fixture->nodes[2].world_registry, 0, &err), 0);
    await_generation(fixture, 1);
    capture(fixture, 2, "version: 1");
    assert_int_equal(publish(fixture, 2, &err), 0);
    await_generation(fixture, 1002);
}

/* A bundle file truncated while reghad was stopped is fetched again from a peer. */
static void corrupt_stored_bundle_is_refetched(void **state)
{
    struct fixture *fixture = *state;
    char path[256];

    publish_first_generation(fixture);
    snprintf(path, sizeof(path), "%s/" NAME "/%s.bundle", fixture->nodes[2].dir,
             bundle_status(fixture, 2)->digest);
    stop_node(fixture, 2);
    assert_int_equal(truncate(path, 10), 0);
    start_node(fixture, 2);
    assert_int_equal(bundle_status(fixture, 2)->corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_ON_DISK],
                     1);
    await_generation(fixture, 1);
    assert_int_equal(bundle_status(fixture, 2)->history_count, 1);
}

/* Restarts n3 beside a hung writer, whose lock the returned descriptor holds. */
static int restart_beside_hung_writer(struct fixture *fixture, char dir[BUNDLE_STORE_PATH_BYTES])
{
    publish_first_generation(fixture);
    memcpy(dir, agreement_of(fixture, 2)->store.job.dir, BUNDLE_STORE_PATH_BYTES);
    stop_node(fixture, 2);
    const int lock_fd = directory_lock_try(dir);
    assert_true(lock_fd >= 0);
    start_node(fixture, 2);
    return lock_fd;
}

static uint64_t read_stored_vote(const char *dir)
{
    struct bundle_store_state stored;
    struct err err;

    assert_int_equal(bundle_store_read_state(dir, &stored, &err), 0);
    struct bundle_buffer *bundle =
        bundle_store_read_bundle(dir, stored.own_report.last_voted_version.digest, &err);
    assert_non_null(bundle);
    bundle_buffer_unref(bundle);
    return stored.own_report.last_voted_version.generation;
}

static bool third_node_has_failed_to_save_generation(struct fixture *fixture)
{
    struct agreement *agreement = agreement_of(fixture, 2);
    const bool has_tried =
        agreement->store.job.state.own_report.current_version.generation == fixture->generation;

    if (has_tried && !agreement->state.is_saving_to_disk)
        return true;
    agreement->state.next_retry_at = (struct monotime){0};
    return false;
}

static bool third_node_has_saved(struct fixture *fixture)
{
    struct bundle_step_state *state = &agreement_of(fixture, 2)->state;

    state->next_retry_at = (struct monotime){0};
    return !state->has_save_failed;
}

static void node_follows_without_voting_while_a_former_writer_hangs(void **state)
{
    struct fixture *fixture = *state;
    char dir[BUNDLE_STORE_PATH_BYTES];
    struct err err;
    const int lock_fd = restart_beside_hung_writer(fixture, dir);

    await_generation(fixture, 1);
    capture(fixture, 0, "version: 1");
    assert_int_equal(publish(fixture, 0, &err), 0);
    fixture->generation = 2;
    await(fixture, "n3 to try saving", third_node_has_failed_to_save_generation);
    assert_non_null(strstr(agreement_of(fixture, 2)->save_error_message, "still hangs"));
    assert_int_equal(stored_report(fixture, 2)->last_voted_version.generation, 1);
    assert_int_equal(read_stored_vote(dir), 1);

    close(lock_fd);
    await(fixture, "n3 to save", third_node_has_saved);
    await_generation(fixture, 2);
    assert_int_equal(read_stored_vote(dir), 2);
}

static void late_write_of_a_former_writer_is_replaced(void **state)
{
    struct fixture *fixture = *state;
    char dir[BUNDLE_STORE_PATH_BYTES];
    const int lock_fd = restart_beside_hung_writer(fixture, dir);
    struct bundle_store_write_job late = agreement_of(fixture, 2)->store.job;

    close(lock_fd);
    late.state.own_report.last_voted_version.generation = 2;
    assert_int_equal(bundle_store_write(&late), 0);
    assert_int_equal(read_stored_vote(dir), 2);
    await(fixture, "n3 to save", third_node_has_saved);
    assert_int_equal(read_stored_vote(dir), 1);
}

#define ROW(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(identical_files_are_published_automatically),
        ROW(rolled_back_files_are_not_republished),
        ROW(unsettled_or_invalid_files_are_not_published),
        ROW(running_registry_restarts_once_per_generation),
        ROW(active_active_registries_restart_one_by_one),
        ROW(pause_blocks_automatic_publish_and_restart),
        ROW(failing_bundle_is_rolled_back),
        ROW(new_bundle_stays_if_previous_also_fails),
        ROW(corrupt_offer_is_rejected),
        ROW(commit_with_other_node_list_is_rejected),
        ROW(node_with_other_node_list_is_not_counted),
        ROW(wiped_node_votes_only_after_reaching_all_nodes),
        ROW(bundle_forget_lets_wiped_node_vote),
        ROW(corrupt_stored_bundle_is_refetched),
        ROW(node_follows_without_voting_while_a_former_writer_hangs),
        ROW(late_write_of_a_former_writer_is_replaced),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
