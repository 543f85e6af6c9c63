/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Three nodes over loopback, each with a disk of its own: what they publish, refuse, roll back, and
 * get again. Nothing is waited for but what must happen.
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
#include "base/ipc/sealed.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/bundles.h"
#include "supervisord/bundle/message.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/bundle/server.h"
#include "tests/supervisord/pointers.h"

#define NODES    3
#define LIMIT_NS (60 * NS_PER_S)
#define NAME     "registry"

static const uint8_t key[1][32] = {{1, 2, 3}};

struct node {
    struct world world;
    struct facts facts;
    struct requests *requests;
    struct bundles *bundles;
    struct settings settings;
    struct settings_node places[NODES];
    struct settings_registry registry;
    struct world_registry shown;
    struct world_registry *registries[1];
    struct world_node nodes[NODES];
    struct world_node *pointers[NODES];
    struct world_event events[WORLD_EVENTS];
    char folder[64];
};

struct stage {
    struct loop *loop;
    struct loop_timer step;
    struct monotime limit;
    bool (*is_over)(struct stage *stage);
    uint64_t generation;               /* for is_over() */
    int result;                        /* of a request of the test's own */
    const char *words;                 /* that n1 shows, for is_over() */
    bool has_launcher;                 /* on n1, where the registry runs */
    char broken[2][DIGEST_TEXT_BYTES]; /* bundles with which it ends again and again */
    char root[32];
    int port;
    struct node nodes[NODES];
};

static void dispatch(void *owner, const struct requests_call *call, struct monotime now)
{
    bundle_server_handle_request(((struct node *)owner)->bundles, call, now);
}

static struct agreement *agreement_of(const struct stage *stage, int at)
{
    return stage->nodes[at].shown.agreement;
}

static int publish(struct stage *stage, int at, uint64_t generation, struct err *err)
{
    return bundle_publish_begin(&stage->nodes[at].shown, generation, 1000, err);
}

static const struct world_bundle *shown(const struct stage *stage, int at)
{
    return &stage->nodes[at].shown.bundle;
}

static int free_port(const struct address *address)
{
    struct sockaddr_storage own;
    struct sockaddr_in ipv4;
    socklen_t bytes = sizeof(ipv4);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&own, address_to_socket(address, 0, 0, &own)), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&ipv4, &bytes), 0);
    close(fd);
    return ntohs(ipv4.sin_port);
}

/* As reghad does it when it starts. */
static void start(struct stage *stage, int self)
{
    struct node *node = &stage->nodes[self];
    struct err err;

    assert_int_equal(requests_new(stage->loop, dispatch, node, &node->requests, &err), 0);
    requests_apply(node->requests, &node->settings, key, 1);
    node->shown.bundle = (struct world_bundle){.generation = 0};
    node->shown.agreement = agreement_new(&node->shown);
    node->bundles = bundles_new(stage->loop, &node->world, node->requests, &node->facts);
    assert_true(node->shown.agreement && node->bundles);
    node->bundles->dir = node->folder;
    node->bundles->settle_ns = 0;
    bundles_apply(node->bundles, true, monotime_now());
}

static void stop(struct stage *stage, int at)
{
    struct node *node = &stage->nodes[at];

    requests_free(node->requests);
    bundles_free(node->bundles);
    agreement_free(node->shown.agreement);
    node->requests = NULL;
    node->bundles = NULL;
    node->shown.agreement = NULL;
}

static void lay_out(struct stage *stage, int self)
{
    struct node *node = &stage->nodes[self];
    struct world *world = &node->world;

    for (int at = 0; at < NODES; at++) {
        const struct in_addr ipv4 = {htonl(INADDR_LOOPBACK + (uint32_t)at)};

        snprintf(node->places[at].name, SETTINGS_NAME_BYTES, "n%d", at + 1);
        node->places[at].address = address_from_ipv4(ipv4);
        node->nodes[at].settings = node->places[at];
        node->nodes[at].self = at == self;
    }
    if (stage->port == 0)
        stage->port = free_port(&node->places[0].address);
    snprintf(node->registry.params.name, sizeof(node->registry.params.name), NAME);
    node->registry.publish = SETTINGS_PUBLISH_WHEN_ALL_AGREE;
    node->registry.start_timeout_ns = LIMIT_NS;
    node->settings = (struct settings){.self = self,
                                       .node_count = NODES,
                                       .nodes = node->places,
                                       .registry_count = 1,
                                       .registries = &node->registry,
                                       .cluster.port = stage->port};
    node->shown.settings = node->registry;
    node->registries[0] = &node->shown;
    POINT_AT(node->pointers, node->nodes);
    *world = (struct world){.settings = &node->settings,
                            .nodes = node->pointers,
                            .node_count = NODES,
                            .registries = node->registries,
                            .registry_count = 1,
                            .events = node->events};
    snprintf(node->folder, sizeof(node->folder), "%s/n%d", stage->root, self + 1);
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct stage *stage = owner;

    for (int at = 0; at < NODES; at++)
        if (stage->nodes[at].bundles)
            (void)bundles_evaluate(stage->nodes[at].bundles, now);
}

/* The registry of n1 runs with what is in force, or ends with it again and again. */
static void run_first(struct stage *stage, struct monotime now)
{
    struct world_registry *registry = &stage->nodes[0].shown;
    struct registry_status *status = &registry->status;
    const char *digest = registry->bundle.digest;
    const bool is_broken =
        strcmp(digest, stage->broken[0]) == 0 || strcmp(digest, stage->broken[1]) == 0;

    if (!stage->has_launcher)
        return;
    stage->nodes[0].world.processes[WORLD_LAUNCHER].connected = true;
    registry->is_reported = registry->should_run = true;
    status->state = is_broken ? REGISTRY_BACKOFF : REGISTRY_RUNNING;
    status->cause = REGISTRY_CAUSE_EXITED;
    status->pid = is_broken ? 0 : 7;
    status->started_ns = now.ns;
    status->starts += is_broken;
    memcpy(status->digest, digest, sizeof(status->digest));
    snprintf(status->detail, sizeof(status->detail), "exited with status 1");
}

/* The nodes ask each other more often than in service, and all is looked at. */
static void handle_step(struct loop_timer *timer, struct monotime now)
{
    struct stage *stage = timer->owner;

    run_first(stage, now);
    for (int at = 0; at < NODES; at++)
        if (stage->nodes[at].bundles)
            (void)loop_timer_set(stage->loop, &stage->nodes[at].bundles->poll_timer, now);
    if (stage->is_over(stage))
        loop_stop(stage->loop, 0);
    else if (monotime_reached(stage->limit, now))
        loop_stop(stage->loop, 1);
    else
        (void)loop_timer_set(stage->loop, timer, monotime_add(now, 5 * NS_PER_MS));
}

static void await(struct stage *stage, const char *what, bool (*is_over)(struct stage *stage))
{
    stage->is_over = is_over;
    stage->limit = monotime_add(monotime_now(), LIMIT_NS);
    (void)loop_timer_set(stage->loop, &stage->step, monotime_now());
    if (loop_run(stage->loop) != 0)
        fail_msg("%s: never; n1 has generation %llu, n2 %llu, n3 %llu", what,
                 (unsigned long long)shown(stage, 0)->generation,
                 (unsigned long long)shown(stage, 1)->generation,
                 (unsigned long long)shown(stage, 2)->generation);
}

/* A bundle of this text, as the launcher would have captured it. */
static void capture(struct stage *stage, int at, const char *text)
{
    struct bundle bundle = {.count = 0};
    const struct bundle_item config = {BUNDLE_CONFIG, "", text, strlen(text)};
    const struct bundle_item argument = {BUNDLE_ARGUMENT, "", "registry", 8};
    uint8_t bytes[512];

    assert_true(bundle_add(&bundle, &config) && bundle_add(&bundle, &argument));
    const int64_t length = bundle_encode(&bundle, bytes, sizeof(bytes));
    assert_true(length > 0);
    const struct registry_bundle capture = {.bundle_bytes = (uint32_t)length};
    const int fd = sealed_new(bytes, (size_t)length);
    assert_true(fd >= 0);
    bundles_capture(&stage->nodes[at].shown, &capture, fd);
    close(fd);
}

static int set_up(void **slot)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct err err;

    assert_non_null(stage);
    snprintf(stage->root, sizeof(stage->root), "/tmp/regha-bundles-XXXXXX");
    assert_non_null(mkdtemp(stage->root));
    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    loop_timer_init(&stage->step, "step", handle_step, stage);
    loop_set_pass_end(stage->loop, handle_pass_end, stage);
    for (int at = 0; at < NODES; at++) {
        lay_out(stage, at);
        start(stage, at);
    }
    *slot = stage;
    return 0;
}

static int remove_one(const char *path, const struct stat *stat_of, int kind, struct FTW *walk)
{
    (void)stat_of;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **slot)
{
    struct stage *stage = *slot;

    for (int at = 0; at < NODES; at++)
        stop(stage, at);
    loop_timer_cancel(stage->loop, &stage->step);
    loop_free(stage->loop);
    (void)nftw(stage->root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    free(stage);
    return 0;
}

static const struct bundle_order_report *on_disk(const struct stage *stage, int at)
{
    const struct bundle_order *order = &agreement_of(stage, at)->state.order;

    return &order->reports[order->self];
}

/* Everywhere, on the disk, and the nodes know it of each other. */
static bool all_have_it(struct stage *stage)
{
    for (int at = 0; at < NODES; at++) {
        const struct agreement *agreement = agreement_of(stage, at);

        if (agreement &&
            (!shown(stage, at)->is_confirmed || shown(stage, at)->lacks_vote_record ||
             on_disk(stage, at)->lacks_vote_record ||
             on_disk(stage, at)->current.generation != stage->generation ||
             shown(stage, at)->generation != stage->generation || agreement->state.is_proposing))
            return false;
    }
    return true;
}

static void await_generation(struct stage *stage, uint64_t generation)
{
    stage->generation = generation;
    await(stage, "a generation to be current everywhere", all_have_it);
    for (int at = 1; at < NODES; at++)
        if (stage->nodes[at].bundles)
            assert_string_equal(shown(stage, at)->digest, shown(stage, 0)->digest);
}

static void publish_first(struct stage *stage)
{
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.1");
    await_generation(stage, 1);
}

static void what_all_agree_on_is_published(void **slot)
{
    struct stage *stage = *slot;

    publish_first(stage);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    assert_string_equal(shown(stage, 2)->digest, shown(stage, 2)->files_digest);
    assert_int_equal(shown(stage, 1)->history_count, 2);
    assert_int_equal(shown(stage, 1)->offers[BUNDLE_ORDER_YES], 2);
}

static bool words_are_old(struct stage *stage)
{
    return monotime_reached(stage->limit, monotime_add(monotime_now(), LIMIT_NS - NS_PER_S));
}

/* All hold the files that a rollback has just overruled: they are not new, also after a restart. */
static void a_rollback_stays(void **slot)
{
    struct stage *stage = *slot;
    struct err err;

    publish_first(stage);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    assert_int_equal(publish(stage, 0, 1, &err), 0);
    assert_int_equal(publish(stage, 0, 0, &err), -EBUSY);
    await_generation(stage, 3);
    stop(stage, 0);
    start(stage, 0);
    capture(stage, 0, "version: 0.2");
    await(stage, "a second to pass", words_are_old);
    await_generation(stage, 3);
    assert_true(shown(stage, 0)->differs);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.3");
    await_generation(stage, 4);
}

static bool all_know_the_end(struct stage *stage)
{
    for (int at = 0; at < NODES; at++)
        if (on_disk(stage, at)->trial.state != (uint8_t)stage->result)
            return false;
    return true;
}

static void await_trial(struct stage *stage, enum bundle_order_trial_state state)
{
    stage->result = (int)state;
    await(stage, "all nodes to know how the trial goes", all_know_the_end);
}

static void judge_at(struct stage *stage, int at, struct monotime now)
{
    agreement_of(stage, at)->is_dirty = true;
    (void)bundles_evaluate(stage->nodes[at].bundles, now);
}

/* On n1, with the bundle that is current now. */
static void run_current(struct stage *stage, int64_t pid)
{
    struct world_registry *registry = &stage->nodes[0].shown;

    registry->should_run = true;
    registry->status.pid = pid;
    memcpy(registry->status.digest, registry->bundle.digest, sizeof(registry->status.digest));
}

static void publish_former(struct stage *stage, uint64_t former, uint64_t generation)
{
    struct err err;

    assert_int_equal(publish(stage, 0, former, &err), 0);
    await_generation(stage, generation);
}

static bool is_held_back(struct stage *stage)
{
    return strstr(shown(stage, 0)->issue, stage->words) != NULL;
}

/* Files are copied one after the other, and a mistake in them is copied, too. */
static void what_is_not_ready_is_not_published(void **slot)
{
    struct stage *stage = *slot;
    struct bundles *first = stage->nodes[0].bundles;
    struct err err;

    publish_first(stage);
    first->settle_ns = LIMIT_NS;
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    stage->words = "once they have stayed the same";
    await(stage, "the new files to be seen everywhere", is_held_back);
    snprintf(stage->nodes[0].shown.facts_error, sizeof(stage->nodes[0].shown.facts_error),
             "line 1");
    first->settle_ns = 0;
    stage->words = "which cannot be understood";
    await(stage, "the mistake to be told", is_held_back);
    assert_int_equal(shown(stage, 0)->generation, 1);
    assert_int_equal(publish(stage, 0, 0, &err), 0);
    await_generation(stage, 2);
}

/* Also for one that it was restarted for before, if another one was current meanwhile. */
static void what_runs_is_restarted_once_for_each_generation(void **slot)
{
    struct stage *stage = *slot;
    const uint32_t *serial = &stage->nodes[0].shown.restart_serial;

    publish_first(stage);
    run_current(stage, 7);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    assert_int_equal(*serial, 1);
    judge_at(stage, 0, monotime_now());
    assert_int_equal(*serial, 1);
    stage->nodes[0].shown.status.pid = 0; /* another node is Active */
    publish_former(stage, 1, 3);
    assert_int_equal(*serial, 1);
    run_current(stage, 8);
    publish_former(stage, 2, 4);
    assert_int_equal(*serial, 2);
}

/* Where all nodes serve not all of them restart at once. */
static void those_that_serve_together_restart_by_turns(void **slot)
{
    struct stage *stage = *slot;
    struct world_registry *second = &stage->nodes[1].shown;

    publish_first(stage);
    run_current(stage, 7);
    second->status = stage->nodes[0].shown.status;
    second->should_run = true;
    stage->nodes[0].shown.settings.mode = second->settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    second->settings.start_timeout_ns = LIMIT_NS;
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    await_trial(stage, BUNDLE_ORDER_TRIAL_NEW);
    assert_int_equal(stage->nodes[0].shown.restart_serial, 1);
    assert_int_equal(stage->nodes[1].shown.restart_serial, 0);
    assert_non_null(strstr(shown(stage, 1)->issue, "this node's turn"));
    /* The first one has its time to show that it serves. */
    judge_at(stage, 1, monotime_add(monotime_now(), LIMIT_NS));
    assert_int_equal(stage->nodes[1].shown.restart_serial, 0);
    judge_at(stage, 1, monotime_add(monotime_now(), 2 * LIMIT_NS));
    assert_int_equal(stage->nodes[1].shown.restart_serial, 1);
}

/* n1, whose turn it would be to publish. */
static void pause_first(struct stage *stage, bool is_paused)
{
    stage->nodes[0].world.operator.paused_until_wall_ns = is_paused ? OPERATOR_FOREVER : 0;
}

static void while_paused_nothing_is_published_or_restarted(void **slot)
{
    struct stage *stage = *slot;
    const uint32_t *serial = &stage->nodes[0].shown.restart_serial;
    struct err err;

    publish_first(stage);
    run_current(stage, 7);
    pause_first(stage, true);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await(stage, "a second to pass", words_are_old);
    await_generation(stage, 1);
    assert_non_null(strstr(shown(stage, 0)->issue, "published after the pause"));
    /* But people may. */
    assert_int_equal(publish(stage, 1, 0, &err), 0);
    /* The same files once more: whoever asks waits for the same attempt. */
    assert_int_equal(publish(stage, 1, 0, &err), 0);
    assert_int_equal(shown(stage, 1)->attempt.number, 1);
    await_generation(stage, 2);
    assert_int_equal(*serial, 0);
    assert_non_null(strstr(shown(stage, 0)->issue, "restarted after the pause"));
    pause_first(stage, false);
    judge_at(stage, 0, monotime_now());
    assert_int_equal(*serial, 1);
    assert_string_equal(shown(stage, 0)->issue, "");
}

/* Also if n1 is restarted in between. All name the file, and nobody publishes it once more. */
static void what_does_not_serve_is_replaced_by_the_former(void **slot)
{
    struct stage *stage = *slot;
    struct err err;

    publish_first(stage);
    snprintf(stage->nodes[0].shown.settings.params.config, REGISTRY_PATH_BYTES, "/etc/config.yml");
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    await_trial(stage, BUNDLE_ORDER_TRIAL_NEW);
    stop(stage, 0);
    start(stage, 0);
    capture(stage, 0, "version: 0.2");
    memcpy(stage->broken[0], shown(stage, 1)->digest, DIGEST_TEXT_BYTES);
    stage->has_launcher = true;
    await_generation(stage, 3);
    await_trial(stage, BUNDLE_ORDER_TRIAL_ROLLED_BACK);
    for (int at = 0; at < NODES; at++) {
        assert_int_equal(shown(stage, at)->trial.other.generation, 2);
        assert_string_equal(shown(stage, at)->trial.reason,
                            "/etc/config.yml: exited with status 1");
    }
    for (int turn = 0; turn < 2; turn++) /* copied once more */
        for (int at = 0; at < NODES; at++)
            capture(stage, at, turn == 0 ? "version: 0.3" : "version: 0.2");
    stage->words = "that did not serve";
    await(stage, "the files to be held back", is_held_back);
    assert_int_equal(shown(stage, 0)->generation, 3);
    /* People may insist. */
    assert_int_equal(publish(stage, 2, 0, &err), 0);
    await_generation(stage, 4);
    await_trial(stage, BUNDLE_ORDER_TRIAL_ACCEPTED);
}

/* Neither serves: the new one it is, and there it ends. */
static void where_neither_serves_the_new_one_stays(void **slot)
{
    struct stage *stage = *slot;

    publish_first(stage);
    memcpy(stage->broken[0], shown(stage, 1)->digest, DIGEST_TEXT_BYTES);
    for (int at = 0; at < NODES; at++)
        capture(stage, at, "version: 0.2");
    await_generation(stage, 2);
    memcpy(stage->broken[1], shown(stage, 1)->digest, DIGEST_TEXT_BYTES);
    stage->has_launcher = true;
    await_generation(stage, 4);
    await_trial(stage, BUNDLE_ORDER_TRIAL_BOTH_FAILED);
    assert_string_equal(shown(stage, 1)->digest, shown(stage, 1)->files_digest);
    memset(stage->broken, 0, sizeof(stage->broken));
    await_trial(stage, BUNDLE_ORDER_TRIAL_ACCEPTED);
}

static void handle_answer(void *owner, const struct requests_reply *reply, struct monotime now)
{
    (void)now;
    ((struct stage *)owner)->result = reply->result;
}

static bool is_answered(struct stage *stage)
{
    return stage->result != INT32_MAX;
}

/* n1 tells n2 of a bundle, or of one that is not of its digest. */
static void tell(struct stage *stage, enum requests_type type, size_t cut_bytes, const char *list,
                 int result)
{
    const struct blob *blob = agreement_of(stage, 0)->files;
    struct bundle_message_version message = {.version.generation = 9};
    uint8_t body[1024];

    memcpy(message.name, NAME, sizeof(NAME));
    memcpy(message.version.digest, blob->digest, sizeof(blob->digest));
    memcpy(message.node_list_digest, list, sizeof(message.node_list_digest));
    message.store_id = on_disk(stage, 0)->store_id;
    const int head_bytes = bundle_message_encode_version(&message, body);
    assert_true(head_bytes > 0);
    memcpy(body + head_bytes, blob->bytes, blob->length_bytes);
    body[head_bytes] ^= type == REQUESTS_BUNDLE_OFFER && cut_bytes == 0; /* damaged instead */
    const struct requests_outgoing question = {
        .node = 1,
        .type = type,
        .body = body,
        .body_bytes = (size_t)head_bytes + blob->length_bytes - cut_bytes,
        .deadline = monotime_add(monotime_now(), 5 * NS_PER_S),
        .on_reply = handle_answer,
        .owner = stage};
    stage->result = INT32_MAX;
    assert_int_equal(requests_send(stage->nodes[0].requests, &question), 0);
    await(stage, "an answer", is_answered);
    assert_int_equal(stage->result, result);
}

static void what_is_damaged_is_refused(void **slot)
{
    struct stage *stage = *slot;
    char other[DIGEST_TEXT_BYTES];

    publish_first(stage);
    digest_of("others", 6, other);
    const char *list = stage->nodes[0].bundles->node_list_digest;
    tell(stage, REQUESTS_BUNDLE_OFFER, 0, list, -EPROTO);
    tell(stage, REQUESTS_BUNDLE_OFFER, 3, list, -EPROTO);
    assert_int_equal(shown(stage, 1)->damaged[WORLD_BUNDLE_OFFERED], 2);
    await_generation(stage, 1);
    assert_int_equal(agreement_of(stage, 1)->state.own_report.acknowledged.generation, 1);
}

/* A majority of other nodes decided it, which need not have one in common with ours. */
static void what_strangers_agreed_on_is_not_current(void **slot)
{
    struct stage *stage = *slot;
    char other[DIGEST_TEXT_BYTES];

    publish_first(stage);
    digest_of("others", 6, other);
    tell(stage, REQUESTS_BUNDLE_COMMIT, 0, other, BUNDLE_ORDER_NODES_DIFFER);
    assert_int_equal(agreement_of(stage, 1)->state.own_report.current.generation, 1);
    tell(stage, REQUESTS_BUNDLE_COMMIT, 0, stage->nodes[0].bundles->node_list_digest, 0);
    assert_int_equal(agreement_of(stage, 1)->state.own_report.current.generation, 9);
}

static bool third_is_a_stranger(struct stage *stage)
{
    return shown(stage, 0)->mismatched_nodes == 1 && shown(stage, 1)->mismatched_nodes == 1 &&
           shown(stage, 2)->mismatched_nodes == 2 && shown(stage, 2)->reachable == 1;
}

/* n3 has another name for n1: its list is not the others'. */
static void another_list_of_nodes_does_not_count(void **slot)
{
    struct stage *stage = *slot;
    struct err err;

    publish_first(stage);
    snprintf(stage->nodes[2].nodes[0].settings.name, SETTINGS_NAME_BYTES, "other");
    bundles_apply(stage->nodes[2].bundles, true, monotime_now());
    await(stage, "n3 to be a stranger", third_is_a_stranger);
    assert_non_null(strstr(shown(stage, 0)->issue, "n3 has another list of nodes"));
    capture(stage, 2, "version: 3");
    assert_int_equal(publish(stage, 2, 0, &err), -EPERM);
    capture(stage, 0, "version: 1");
    assert_int_equal(publish(stage, 0, 0, &err), 0);
    snprintf(stage->nodes[2].nodes[0].settings.name, SETTINGS_NAME_BYTES, "n1");
    bundles_apply(stage->nodes[2].bundles, true, monotime_now());
    await_generation(stage, 2);
    assert_int_equal(shown(stage, 0)->mismatched_nodes, 0);
}

static bool second_is_missed(struct stage *stage)
{
    return shown(stage, 0)->reachable == 2 && shown(stage, 2)->reachable == 2 &&
           on_disk(stage, 2)->current.generation == 1;
}

/* n3 lost its disk while n2 is away: it takes what is current and votes for nothing. */
static void a_lost_disk_votes_when_all_are_heard(void **slot)
{
    struct stage *stage = *slot;
    struct err err;

    publish_first(stage);
    stop(stage, 1);
    for (int turn = 0; turn < 2; turn++) { /* the second time it has a disk, which says so */
        stop(stage, 2);
        if (turn == 0)
            (void)nftw(stage->nodes[2].folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
        start(stage, 2);
        await(stage, "n2 to be missed", second_is_missed);
        assert_true(shown(stage, 2)->lacks_vote_record);
        capture(stage, 0, "version: 1");
        assert_int_equal(publish(stage, 0, 0, &err), -EPERM);
        assert_non_null(strstr(err.text, "n3 has no record of its votes"));
        assert_non_null(strstr(shown(stage, 0)->issue, "see bundle forget, there"));
        capture(stage, 2, "version: 1");
        assert_int_equal(publish(stage, 2, 0, &err), -EPERM);
    }
    start(stage, 1);
    await_generation(stage, 1);
    assert_int_equal(publish(stage, 2, 0, &err), 0);
    await_generation(stage, 2);
}

static void a_person_may_know_better(void **slot)
{
    struct stage *stage = *slot;
    struct err err;

    publish_first(stage);
    assert_int_equal(bundle_publish_forget(&stage->nodes[2].shown, 0, &err), -EALREADY);
    stop(stage, 1);
    stop(stage, 2);
    (void)nftw(stage->nodes[2].folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    start(stage, 2);
    await(stage, "n2 to be missed", second_is_missed);
    assert_int_equal(bundle_publish_forget(&stage->nodes[2].shown, 0, &err), 0);
    await_generation(stage, 1);
    capture(stage, 2, "version: 1");
    assert_int_equal(publish(stage, 2, 0, &err), 0);
    await_generation(stage, 1002);
}

/* Cut short while reghad was not looking: it comes again from a node that has it. */
static void what_is_damaged_on_the_disk_is_fetched(void **slot)
{
    struct stage *stage = *slot;
    char path[256];

    publish_first(stage);
    snprintf(path, sizeof(path), "%s/" NAME "/%s.bundle", stage->nodes[2].folder,
             shown(stage, 2)->digest);
    stop(stage, 2);
    assert_int_equal(truncate(path, 10), 0);
    start(stage, 2);
    assert_int_equal(shown(stage, 2)->damaged[WORLD_BUNDLE_STORED], 1);
    await_generation(stage, 1);
    assert_int_equal(shown(stage, 2)->history_count, 1);
}

#define ROW(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(what_all_agree_on_is_published),
        ROW(a_rollback_stays),
        ROW(what_is_not_ready_is_not_published),
        ROW(what_runs_is_restarted_once_for_each_generation),
        ROW(those_that_serve_together_restart_by_turns),
        ROW(while_paused_nothing_is_published_or_restarted),
        ROW(what_does_not_serve_is_replaced_by_the_former),
        ROW(where_neither_serves_the_new_one_stays),
        ROW(what_is_damaged_is_refused),
        ROW(what_strangers_agreed_on_is_not_current),
        ROW(another_list_of_nodes_does_not_count),
        ROW(a_lost_disk_votes_when_all_are_heard),
        ROW(a_person_may_know_better),
        ROW(what_is_damaged_on_the_disk_is_fetched),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
