/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/breaker/breakers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/core/breaker/probe.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "supervisord/policy/breaker.h"
#include "supervisord/policy/warm_up.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/world.h"

/* Context for logging a change of one storage peer's circuit breaker. */

struct breaker_log_context {
    size_t peer_index;
    enum breaker_state previous_state;
    enum breaker_reason *logged_reason; /* The last logged reason for not opening the breaker. */
};

static long long ms_since(struct monotime since, struct monotime now)
{
    return (long long)(monotime_since(since, now) / NS_PER_MS);
}

static size_t count_answering_peers(const struct world *world, size_t excluded_index)
{
    size_t count = 0;

    for (size_t i = 0; i < world->breakers.peer_count; i++)
        count += i != excluded_index && world->breakers.peers[i].unanswered_since.ns == 0 &&
                 !world->breakers.peers[i].is_refusing_connections;
    return count;
}

static void log_breaker_opened(struct world *world, const struct breaker_inputs *inputs, size_t i,
                               struct monotime now)
{
    const struct breaker_view_peer *peer = &world->breakers.peers[i];
    const struct breaker_peer_probe_status *peer_inputs = &inputs->peers[i];
    const struct journal_entry entry = {WORLD_EVENT_CIRCUIT_BREAKER, LOG_LEVEL_WARNING, peer->label,
                                        "closed", breaker_state_name(BREAKER_OPEN)};
    char host_text[64] = "";

    if (peer_inputs->host_reachability == BREAKER_HOST_HEARTBEATS_MISSING &&
        peer_inputs->heartbeat_missed_at.ns != 0)
        snprintf(host_text, sizeof(host_text), ", %s unreachable for %lld ms", peer->node_name,
                 ms_since(peer_inputs->heartbeat_missed_at, now));
    journal_add(world, now, &entry,
                "%s: %u probes failed in %lld ms (%s)%s; %zu of %zu other storage peers answer",
                breaker_reason_name(peer->verdict.reason), peer_inputs->connect_attempt_count,
                ms_since(peer_inputs->unanswered_since, now),
                peer_inputs->connected_at.ns != 0 ? "connected, but no response" : "no connection",
                host_text, count_answering_peers(world, i), world->breakers.peer_count - 1);
}

static void log_breaker_recovery(struct world *world, const struct breaker_log_context *context,
                                 struct monotime now)
{
    const struct breaker_view_peer *peer = &world->breakers.peers[context->peer_index];
    const struct journal_entry entry = {WORLD_EVENT_CIRCUIT_BREAKER, LOG_LEVEL_INFO, peer->label,
                                        breaker_state_name(context->previous_state),
                                        breaker_state_name(peer->verdict.state)};

    if (peer->verdict.state == BREAKER_HALF_OPEN)
        journal_add(world, now, &entry, "%s, so its connections are no longer blocked",
                    peer->is_refusing_connections
                        ? "the storage peer's host now refuses connections itself"
                        : "the storage peer answers again");
    else if (context->previous_state == BREAKER_HALF_OPEN)
        journal_add(world, now, &entry, "the storage peer keeps answering");
    else
        journal_add(world, now, &entry, "connections to the storage peer are no longer blocked: %s",
                    breaker_reason_name(peer->verdict.reason));
}

/* Logs that the breaker stays closed although the peer has been silent for a long time. */
static void log_why_breaker_stays_closed(struct world *world, const struct breaker_inputs *inputs,
                                         const struct breaker_log_context *context,
                                         struct monotime now)
{
    static const char *const messages[BREAKER_REASON_COUNT] = {
        [BREAKER_REASON_NO_PEER_ANSWERS] =
            "no storage peer answers, so the circuit breaker stays closed",
        [BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE] =
            "the storage peer does not answer, but the circuit breaker stays closed "
            "because the storage might not tolerate losing another peer",
        [BREAKER_REASON_BACKOFF] =
            "the storage peer stopped answering again; the circuit breaker stays "
            "closed until its backoff has expired",
        [BREAKER_REASON_DISABLED] =
            "the storage peer does not answer, but the circuit breaker is disabled",
    };
    const struct breaker_view_peer *peer = &world->breakers.peers[context->peer_index];
    const enum breaker_reason reason = peer->verdict.reason;
    const struct journal_entry entry = {WORLD_EVENT_CIRCUIT_BREAKER, LOG_LEVEL_WARNING, peer->label,
                                        "", ""};

    if (reason == BREAKER_REASON_NONE)
        *context->logged_reason = BREAKER_REASON_NONE;
    /* Log once per period of silence, because the reason may change with every probe. */
    if (!messages[reason] || *context->logged_reason != BREAKER_REASON_NONE ||
        monotime_since(peer->unanswered_since, now) < inputs->params.answer_timeout_ns)
        return;
    *context->logged_reason = reason;
    journal_add(world, now, &entry, "%s", messages[reason]);
}

/*
 * Logs any change of one storage peer's breaker. Call after `inputs` has been evaluated and
 * world->breakers has been updated with the result.
 */
static void log_breaker_change(struct world *world, const struct breaker_inputs *inputs,
                               const struct breaker_log_context *context, struct monotime now)
{
    const struct breaker_peer_decision *verdict =
        &world->breakers.peers[context->peer_index].verdict;

    if (!verdict->has_state_changed)
        log_why_breaker_stays_closed(world, inputs, context, now);
    else if (verdict->state == BREAKER_OPEN)
        log_breaker_opened(world, inputs, context->peer_index, now);
    else
        log_breaker_recovery(world, context, now);
}

/* Probe intervals and state of the monitored storage peers. */

#define HEALTHY_PEER_PROBE_INTERVAL_NS (500 * NS_PER_MS)
#define SUSPECT_PEER_PROBE_INTERVAL_NS (100 * NS_PER_MS)
#define SECOND_PROBE_ATTEMPT_DELAY_NS  (75 * NS_PER_MS)
#define FAILED_PEER_PROBE_INTERVAL_NS  (500 * NS_PER_MS)
/*
 * A storage peer that has not answered for longer than this is probed only every
 * FAILED_PEER_PROBE_INTERVAL_NS.
 */
#define FAST_PROBING_DURATION_NS (5 * NS_PER_S)
/* The kernel rules that cut off a peer expire, so they are renewed four times per lifetime. */
#define BLOCK_RULE_RENEWAL_INTERVAL_NS (NET_BREAKER_BLOCK_LIFETIME_NS / 4)
/*
 * A starting reghad waits this long before it first sends the breaker states to regha-net. All its
 * breakers start closed, so an earlier update would unblock a storage peer that was blocked before
 * the restart. If a breaker opens, the states are sent at once.
 */
#define FIRST_BREAKER_UPDATE_DELAY_NS NET_BREAKER_BLOCK_LIFETIME_NS
/*
 * How long the storage counts as possibly stalled after a peer stopped responding. Storage reads
 * may wait 38 s for such a peer; the rest is a margin.
 */
#define STORAGE_STALL_WINDOW_NS (60 * NS_PER_S)

struct monitored_storage_peer {
    struct breaker_probe probe;
    enum breaker_host_reachability host_reachability;
    struct monotime heartbeat_missed_at;
    /* Time of the last reply whose response time was recorded. */
    struct monotime last_recorded_reply_at;
    struct breaker_latency_history response_times;
    /*
     * Time at which the storage peer came under suspicion of having failed; 0 if it is not
     * suspected. Reset to the current time whenever its state changes.
     */
    struct monotime suspect_since;
    enum breaker_reason logged_reason;
    struct warm_up warm_up;
};

struct breakers {
    struct core *core;
    struct breaker policy_state;
    size_t peer_count;
    struct monitored_storage_peer *peers[BREAKER_PEERS_MAX];
    struct loop_timer timer;
    /* When the breaker states were last sent to regha-net; 0 if never. */
    struct monotime states_sent_at;
    bool has_unsent_states;
    unsigned read_quorum; /* The read quorum that MinIO last reported. */
    /* Looks for a storage server on one removed node after another. */
    struct monitored_storage_peer *scout;
    size_t scout_index;
};

static_assert((int)BREAKER_PEERS_MAX == SETTINGS_BREAKER_PEERS_MAX &&
                  (int)BREAKER_PEERS_MAX == NET_BREAKER_PEERS_MAX,
              "every configured storage peer can be monitored and blocked");
static_assert(BREAKER_BLOCK_RULE_LIFETIME_NS == NET_BREAKER_BLOCK_LIFETIME_NS,
              "the policy and regha-net agree on the lifetime of a rule");

/* Schedules an evaluation of the breakers, to run after the events that are already pending. */
static void schedule_breaker_evaluation(struct breakers *breakers, struct monotime now)
{
    (void)loop_timer_set(breakers->core->loop, &breakers->timer, now);
}

static void handle_probe_response(void *owner, struct monotime now)
{
    schedule_breaker_evaluation(owner, now);
}

/* Collecting the inputs for the circuit breaker policy. */

/* Returns the highest read quorum that MinIO has reported to a cluster health probe. */
static unsigned update_read_quorum(struct breakers *breakers)
{
    const struct probe_set *probes = breakers->core->world.probes;
    unsigned highest_quorum = 0;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const int quorum = probe_set_get_state(probes, i)->read_quorum;
        if (quorum > 0 && (unsigned)quorum > highest_quorum)
            highest_quorum = (unsigned)quorum;
    }
    if (highest_quorum > 0)
        breakers->read_quorum = highest_quorum;
    return breakers->read_quorum;
}

/*
 * Records the response time of the peer's latest reply. Replies are ignored while the breaker is
 * open, because their delay is then caused by the outage and not by load.
 */
static void record_response_time(struct monitored_storage_peer *peer,
                                 const struct breaker_peer_state *peer_state, struct monotime now)
{
    const struct breaker_probe_results *results = &peer->probe.results;
    const bool should_record = results->answered_at.ns != peer->last_recorded_reply_at.ns &&
                               peer_state->state != BREAKER_OPEN;

    peer->last_recorded_reply_at = results->answered_at;
    breaker_record_latency(&peer->response_times, should_record ? results->response_time_ns : 0,
                           now);
}

static struct breaker_peer_probe_status
collect_peer_inputs(const struct monitored_storage_peer *peer)
{
    const struct breaker_probe_results *results = &peer->probe.results;

    return (struct breaker_peer_probe_status){
        .host_reachability = peer->host_reachability,
        .heartbeat_missed_at = peer->heartbeat_missed_at,
        .unanswered_since = results->unanswered_since,
        .connect_attempt_count = results->unanswered_attempt_count,
        .second_connect_attempt_at = results->second_attempt_at,
        .last_connect_attempt_at = peer->probe.last_attempt_at,
        .connected_at = results->connected_at,
        .answered_probe_started_at = results->answered_attempt_started_at,
        .answered_at = results->answered_at,
        .refused_probe_started_at = results->refused_attempt_started_at,
        .refused_at = results->refused_at,
        .slowest_response_ns = breaker_max_recent_latency_ns(&peer->response_times),
    };
}

/* Returns 1 plus the index of the first peer that has the address of peer `i`. */
static unsigned get_host_id(const struct breakers *breakers, size_t i)
{
    unsigned first = 0;

    while (!address_is_same(&breakers->peers[first]->probe.address,
                            &breakers->peers[i]->probe.address))
        first++;
    return first + 1;
}

/*
 * A server that has exited has closed its connections. A firewall that rejects packets to a running
 * server leaves some of them half-open, so that server stalls the others like a silent one.
 */
static void detect_rejecting_firewall(struct breakers *breakers, size_t i, struct monotime now)
{
    const struct world *world = &breakers->core->world;
    const struct world_node *node = world_find_node(world, world->breakers.peers[i].node_name);
    struct breaker_probe *probe = &breakers->peers[i]->probe;

    probe->ignores_refusals = node && world_own_server_is_peer_cut_off(world, node, now);
    if (probe->ignores_refusals)
        probe->results.refused_at = probe->results.refused_attempt_started_at =
            (struct monotime){0};
}

static void collect_breaker_inputs(struct breakers *breakers, struct breaker_inputs *inputs,
                                   struct monotime now)
{
    const struct settings_circuit_breaker *settings = &breakers->core->world.settings->breaker;
    const int64_t scan_pause_ns =
        replica_get_scan_pause_ns(breakers->core->world.replica.report.object_count);

    memset(inputs, 0, sizeof(*inputs));
    inputs->params = (struct breaker_params){
        .probe_interval_ns = HEALTHY_PEER_PROBE_INTERVAL_NS,
        .suspect_probe_interval_ns = SUSPECT_PEER_PROBE_INTERVAL_NS,
        .connect_timeout_ns = settings->connect_timeout_ns,
        .answer_timeout_ns = settings->response_timeout_ns,
        .scan_pause_ns = scan_pause_ns,
        .host_silence_timeout_ns = settings->min_host_unreachable_ns,
        .max_open_breakers = (unsigned)settings->max_blocked_peers,
        .drives_per_node = (unsigned)settings->drives_per_node,
        .drives_per_erasure_set = (unsigned)settings->drives_per_set,
        .read_quorum = update_read_quorum(breakers),
    };
    inputs->is_disabled = breakers->core->world.breakers.is_disabled;
    inputs->peer_count = breakers->peer_count;
    for (size_t i = 0; i < breakers->peer_count; i++) {
        detect_rejecting_firewall(breakers, i, now);
        record_response_time(breakers->peers[i], &breakers->policy_state.peers[i], now);
        inputs->peers[i] = collect_peer_inputs(breakers->peers[i]);
        inputs->peers[i].host_id = get_host_id(breakers, i);
    }
}

/* Scheduling the probes of the storage peers. */

static int64_t choose_probe_interval_ns(const struct monitored_storage_peer *peer,
                                        const struct breaker_decision *verdict, size_t i,
                                        struct monotime now)
{
    const struct breaker_peer_decision *peer_verdict = &verdict->peers[i];
    const struct breaker_probe_results *results = &peer->probe.results;
    const bool needs_fast_probing =
        results->unanswered_since.ns == 0 ||
        monotime_since(results->unanswered_since, now) < FAST_PROBING_DURATION_NS;

    if (peer_verdict->state == BREAKER_OPEN || (peer_verdict->is_suspect && !needs_fast_probing))
        return FAILED_PEER_PROBE_INTERVAL_NS;
    if (peer_verdict->is_suspect)
        return results->unanswered_attempt_count == 1 ? SECOND_PROBE_ATTEMPT_DELAY_NS
                                                      : SUSPECT_PEER_PROBE_INTERVAL_NS;
    return verdict->may_open_breaker_soon ? SUSPECT_PEER_PROBE_INTERVAL_NS
                                          : HEALTHY_PEER_PROBE_INTERVAL_NS;
}

static bool is_probe_due(const struct monitored_storage_peer *peer,
                         const struct breaker_decision *verdict, size_t i, struct monotime now)
{
    const struct monotime last_attempt_at = peer->probe.last_attempt_at;

    return last_attempt_at.ns == 0 || verdict->peers[i].should_probe_now ||
           verdict->has_reghad_stalled ||
           (peer->heartbeat_missed_at.ns != 0 &&
            last_attempt_at.ns < peer->heartbeat_missed_at.ns) ||
           monotime_is_deadline_reached(
               monotime_add(last_attempt_at, choose_probe_interval_ns(peer, verdict, i, now)), now);
}

/*
 * Whether to discard the peer's unanswered attempts and probe again. Failures from before a change
 * of the breaker's state no longer count.
 */
static bool should_restart_probe(const struct monitored_storage_peer *peer,
                                 const struct breaker_decision *verdict, size_t i)
{
    return verdict->peers[i].has_state_changed && peer->probe.results.unanswered_since.ns != 0;
}

static void probe_storage_peers(struct breakers *breakers, const struct breaker_decision *verdict,
                                struct monotime now)
{
    for (size_t i = 0; i < breakers->peer_count; i++) {
        struct monitored_storage_peer *peer = breakers->peers[i];

        if (should_restart_probe(peer, verdict, i))
            breaker_probe_restart(&peer->probe, now);
        else if (is_probe_due(peer, verdict, i, now))
            breaker_probe_start_attempt(&peer->probe, now);
    }
}

/* Updating the breaker status that `reghactl show` and the metrics display. */

/*
 * Updates the displayed status of storage peer `i`. Returns whether its breaker state has changed,
 * or whether it has begun or ceased to be unresponsive or to refuse connections.
 */
static bool update_displayed_peer_status(struct breakers *breakers,
                                         const struct breaker_decision *verdict, size_t i,
                                         struct monotime now)
{
    struct monitored_storage_peer *peer = breakers->peers[i];
    struct breaker_view_peer *display_status = &breakers->core->world.breakers.peers[i];
    const struct breaker_peer_state *peer_state = &breakers->policy_state.peers[i];
    const bool refuses_connections =
        peer->probe.results.refused_at.ns > peer->probe.results.answered_at.ns;
    const bool was_suspect = display_status->verdict.is_suspect;
    const struct warm_up_inputs warm_up_inputs = {
        .is_down = refuses_connections || peer_state->state == BREAKER_OPEN,
        .answered_at = peer->probe.results.answered_at,
        .duration_ns = store_kind_get(peer->probe.store_kind)->warm_up_s * NS_PER_S};
    const bool is_warming_up = warm_up_update(&peer->warm_up, &warm_up_inputs, now);
    const bool has_changed = verdict->peers[i].has_state_changed ||
                             display_status->is_warming_up != is_warming_up ||
                             display_status->is_refusing_connections != refuses_connections ||
                             was_suspect != verdict->peers[i].is_suspect;

    display_status->verdict = verdict->peers[i];
    display_status->is_warming_up = is_warming_up;
    display_status->host_reachability = peer->host_reachability;
    display_status->is_refusing_connections = refuses_connections;
    display_status->state_entered_at = peer_state->state_entered_at;
    display_status->unanswered_since = peer->probe.results.unanswered_since;
    display_status->last_reply_at = peer->probe.results.answered_at;
    memcpy(display_status->breaker_open_counts, peer_state->open_counts_by_reason,
           sizeof(display_status->breaker_open_counts));
    if (!display_status->verdict.is_suspect)
        peer->suspect_since.ns = 0;
    else if (has_changed || peer->suspect_since.ns == 0)
        peer->suspect_since = now;
    return has_changed;
}

static bool may_storage_be_stalled(const struct breakers *breakers, struct monotime now)
{
    for (size_t i = 0; i < breakers->peer_count; i++)
        if (breakers->peers[i]->suspect_since.ns != 0 &&
            monotime_since(breakers->peers[i]->suspect_since, now) < STORAGE_STALL_WINDOW_NS)
            return true;
    return false;
}

static void update_displayed_breaker_status(struct breakers *breakers,
                                            const struct breaker_inputs *inputs,
                                            const struct breaker_decision *verdict,
                                            struct monotime now)
{
    struct breaker_view *display_status = &breakers->core->world.breakers;
    bool has_changed = false;

    display_status->max_unavailable_peers = verdict->max_unavailable_peers;
    display_status->open_breaker_count = verdict->open_breaker_count;
    for (size_t i = 0; i < breakers->peer_count; i++) {
        const enum breaker_state previous_state = display_status->peers[i].verdict.state;

        has_changed |= update_displayed_peer_status(breakers, verdict, i, now);
        log_breaker_change(
            &breakers->core->world, inputs,
            &(struct breaker_log_context){i, previous_state, &breakers->peers[i]->logged_reason},
            now);
    }
    /* Run the storage health probes now, because the set of working storage peers has changed. */
    if (has_changed)
        storage_watch_run_probes_now(breakers->core, now);
    if (has_changed ||
        display_status->has_recent_peer_failure != may_storage_be_stalled(breakers, now)) {
        display_status->has_recent_peer_failure = may_storage_be_stalled(breakers, now);
        breakers->core->needs_reconcile = true;
    }
}

/* Sending the desired breaker states to regha-net. */

static bool should_send_breaker_states(const struct breakers *breakers, size_t open_count,
                                       struct monotime now)
{
    const struct core *core = breakers->core;

    if (open_count > 0 &&
        (breakers->has_unsent_states ||
         monotime_is_deadline_reached(
             monotime_add(breakers->states_sent_at, BLOCK_RULE_RENEWAL_INTERVAL_NS), now)))
        return true;
    return breakers->has_unsent_states &&
           monotime_is_deadline_reached(
               monotime_add(core->probes_started_at, FIRST_BREAKER_UPDATE_DELAY_NS), now);
}

/* Adds one address and port. Two peers on one host may have a port in common. */
static void add_kernel_peer(struct net_breaker_desired_state *desired_state,
                            const struct address *address, uint16_t port, bool is_breaker_open)
{
    size_t i = 0;

    while (i < desired_state->peer_count &&
           (desired_state->peers[i].port != port ||
            !address_is_same(&desired_state->peers[i].address, address)))
        i++;
    if (port == 0 || i == NET_BREAKER_PEERS_MAX)
        return;
    if (i == desired_state->peer_count)
        desired_state->peer_count++;
    desired_state->peers[i].address = *address;
    desired_state->peers[i].port = port;
    desired_state->peers[i].is_breaker_open |= is_breaker_open;
}

static void send_breaker_states(struct breakers *breakers, size_t open_count, struct monotime now)
{
    struct channel_client *client = breakers->core->ipc_clients[WORLD_PROCESS_NET];
    struct net_breaker_desired_state desired_state;

    if (!channel_client_is_ready(client) || !should_send_breaker_states(breakers, open_count, now))
        return;
    memset(&desired_state, 0, sizeof(desired_state));
    for (size_t i = 0; i < breakers->peer_count; i++) {
        const struct breaker_probe *probe = &breakers->peers[i]->probe;
        const bool is_open = breakers->policy_state.peers[i].state == BREAKER_OPEN;

        add_kernel_peer(&desired_state, &probe->address, probe->port, is_open);
        for (size_t j = 0; j < STORE_KIND_PEER_PORTS_MAX; j++)
            add_kernel_peer(&desired_state, &probe->address, probe->other_ports[j], is_open);
    }
    if (channel_client_send_desired_state(client, &net_message_breaker_desired_state,
                                          &desired_state) < 0 ||
        channel_client_commit_desired_states(client, false) < 0)
        return;
    breakers->states_sent_at = now;
    breakers->has_unsent_states = false;
}

static void evaluate_breakers(struct breakers *breakers, struct monotime now)
{
    struct breaker_inputs inputs;

    collect_breaker_inputs(breakers, &inputs, now);
    const struct breaker_decision verdict = breaker_evaluate(&breakers->policy_state, &inputs, now);
    for (size_t i = 0; i < breakers->peer_count; i++)
        breakers->has_unsent_states |= verdict.peers[i].has_state_changed;
    /*
     * Notify regha-net before anything else, because stalled storage reads continue only once the
     * peer is cut off.
     */
    send_breaker_states(breakers, verdict.open_breaker_count, now);
    update_displayed_breaker_status(breakers, &inputs, &verdict, now);
    probe_storage_peers(breakers, &verdict, now);
    (void)loop_timer_set(breakers->core->loop, &breakers->timer, verdict.next_evaluation_at);
}

static void handle_evaluation_timer(struct loop_timer *timer, struct monotime now)
{
    evaluate_breakers(timer->owner, now);
}

/* Adding and removing peers when the settings change. */

static void set_probe_options(struct monitored_storage_peer *peer,
                              const struct settings_breaker_peer *peer_settings)
{
    peer->probe.store_kind = peer_settings->store_kind;
    memcpy(peer->probe.other_ports, peer_settings->other_ports, sizeof(peer->probe.other_ports));
}

static struct monitored_storage_peer *peer_new(struct breakers *breakers,
                                               const struct settings_breaker_peer *peer_settings)
{
    struct monitored_storage_peer *peer = calloc(1, sizeof(*peer));

    if (!peer)
        return NULL;
    peer->probe.loop = breakers->core->loop;
    peer->probe.address = peer_settings->address;
    peer->probe.port = peer_settings->port;
    peer->probe.on_response = handle_probe_response;
    peer->probe.owner = breakers;
    breaker_probe_init(&peer->probe);
    return peer;
}

static void peer_free(struct monitored_storage_peer *peer)
{
    if (!peer)
        return;
    breaker_probe_fini(&peer->probe);
    free(peer);
}

static size_t find_peer(struct monitored_storage_peer *const *peers, size_t count,
                        const struct settings_breaker_peer *peer_settings)
{
    for (size_t i = 0; i < count; i++)
        if (peers[i] && peers[i]->probe.port == peer_settings->port &&
            address_is_same(&peers[i]->probe.address, &peer_settings->address))
            return i;
    return BREAKER_PEERS_MAX;
}

/*
 * A removed node may still hold a part of the storage. Its server is monitored from its first reply
 * until it stops, or until the storage has had time to notice that the host is down.
 */
static bool is_in_use(const struct monitored_storage_peer *peer, struct monotime now)
{
    const struct breaker_probe_results *results = &peer->probe.results;

    return results->answered_at.ns > results->refused_at.ns &&
           monotime_since(results->answered_at, now) < STORAGE_STALL_WINDOW_NS;
}

/* Describes the server of removed node `index` like those of the nodes. False if they have none. */
static bool get_removed_server(const struct world *world, size_t index,
                               struct settings_breaker_peer *ret_server)
{
    const struct settings_circuit_breaker *settings = &world->settings->breaker;
    const struct address *address = &world->retired.nodes[index].address;
    bool is_found = false;

    for (size_t i = settings->monitored_peer_count; i-- > 0;) {
        if (address_is_same(&settings->monitored_peers[i].address, address))
            return false;
        if (!router_family_is_node_address(world->settings, &settings->monitored_peers[i].address))
            continue;
        *ret_server = settings->monitored_peers[i];
        ret_server->address = *address;
        is_found = true;
    }
    /* A node that is still listed has moved, so its server is monitored at the new address. */
    return is_found && !world->is_waiting_for_node_address &&
           !world_find_node(world, world->retired.nodes[index].name) &&
           !router_family_is_node_address(world->settings, address);
}

/* Returns the number of configured peers and of servers on removed nodes that are in use. */
static size_t list_servers(const struct breakers *breakers,
                           struct settings_breaker_peer servers[BREAKER_PEERS_MAX],
                           struct monotime now)
{
    const struct world *world = &breakers->core->world;
    size_t count = world->settings->breaker.monitored_peer_count;

    memcpy(servers, world->settings->breaker.monitored_peers, count * sizeof(*servers));
    for (size_t i = 0; i < world->retired.node_count && count < BREAKER_PEERS_MAX; i++) {
        if (!get_removed_server(world, i, &servers[count]))
            continue;
        const size_t index = find_peer(breakers->peers, breakers->peer_count, &servers[count]);
        if (index < BREAKER_PEERS_MAX)
            count += is_in_use(breakers->peers[index], now);
        else if (find_peer(&breakers->scout, 1, &servers[count]) == 0)
            count += is_in_use(breakers->scout, now);
    }
    return count;
}

/*
 * Builds the list of storage peers from `servers`. A peer that is still configured is moved out
 * of `old_peers` and keeps its state.
 */
static void rebuild_storage_peer_list(struct breakers *breakers,
                                      struct monitored_storage_peer **old_peers,
                                      const struct settings_breaker_peer *servers, size_t count)
{
    const size_t old_peer_count = breakers->peer_count;
    size_t old_peer_indexes[BREAKER_PEERS_MAX];

    breakers->peer_count = 0;
    for (size_t i = 0; i < count; i++) {
        const size_t old_peer_index = find_peer(old_peers, old_peer_count, &servers[i]);
        struct monitored_storage_peer *peer = old_peer_index < BREAKER_PEERS_MAX
                                                  ? old_peers[old_peer_index]
                                                  : peer_new(breakers, &servers[i]);

        if (!peer)
            continue; /* Out of memory: the peer is not monitored. */
        if (old_peer_index < BREAKER_PEERS_MAX)
            old_peers[old_peer_index] = NULL;
        set_probe_options(peer, &servers[i]);
        old_peer_indexes[breakers->peer_count] = old_peer_index;
        breakers->peers[breakers->peer_count++] = peer;
    }
    breaker_remap_peers(&breakers->policy_state, old_peer_indexes, breakers->peer_count);
}

static void set_storage_peer_node_name(const struct settings *settings,
                                       struct breaker_view_peer *display_status)
{
    for (size_t i = 0; i < settings->node_count; i++)
        if (router_family_node_has_address(&settings->nodes[i], &display_status->address))
            snprintf(display_status->node_name, sizeof(display_status->node_name), "%s",
                     settings->nodes[i].name);
}

static void reset_host_reachability(struct monitored_storage_peer *peer)
{
    peer->host_reachability = BREAKER_HOST_UNKNOWN;
    peer->heartbeat_missed_at.ns = 0;
}

static void rebuild_displayed_breaker_status(struct breakers *breakers)
{
    struct breaker_view *display_status = &breakers->core->world.breakers;
    const struct core *core = breakers->core;

    memset(display_status->peers, 0, sizeof(display_status->peers));
    display_status->peer_count = breakers->peer_count;
    for (size_t i = 0; i < breakers->peer_count; i++) {
        struct breaker_view_peer *peer = &display_status->peers[i];
        char text[ADDRESS_TEXT_BYTES];

        peer->address = breakers->peers[i]->probe.address;
        peer->port = breakers->peers[i]->probe.port;
        memcpy(peer->other_ports, breakers->peers[i]->probe.other_ports, sizeof(peer->other_ports));
        peer->verdict.state = breakers->policy_state.peers[i].state;
        strbuf_format_message(
            peer->label, sizeof(peer->label), "%s",
            url_format_authority(address_format_host(&peer->address, text), peer->port).text);
        set_storage_peer_node_name(core->world.settings, peer);
        /*
         * The storage peer is not a regha node, so it sends no heartbeats that show whether its
         * host is up.
         */
        if (peer->node_name[0] == '\0')
            reset_host_reachability(breakers->peers[i]);
    }
    display_status->is_disabled =
        core->heartbeat_key_count == 0 || core->world.settings->breaker.max_blocked_peers == 0;
    snprintf(display_status->disabled_reason, sizeof(display_status->disabled_reason), "%s",
             core->heartbeat_key_count == 0
                 ? "the nodes exchange no heartbeats without a cluster key"
             : display_status->is_disabled ? "breaker.max_open is 0"
                                           : "");
}

void breakers_apply_settings(struct core *core, struct monotime now)
{
    struct breakers *breakers = core->breakers;
    struct monitored_storage_peer *old_peers[BREAKER_PEERS_MAX];
    struct settings_breaker_peer servers[BREAKER_PEERS_MAX];
    const size_t old_peer_count = breakers->peer_count,
                 count = list_servers(breakers, servers, now);

    memcpy(old_peers, breakers->peers, sizeof(old_peers));
    memset(breakers->peers, 0, sizeof(breakers->peers));
    rebuild_storage_peer_list(breakers, old_peers, servers, count);
    for (size_t i = 0; i < old_peer_count; i++)
        peer_free(old_peers[i]);
    rebuild_displayed_breaker_status(breakers);
    breakers->has_unsent_states = true;
    schedule_breaker_evaluation(breakers, now);
}

void breakers_check_removed_nodes(struct core *core, struct monotime now)
{
    struct breakers *breakers = core->breakers;
    struct settings_breaker_peer servers[BREAKER_PEERS_MAX], server;
    const size_t removed_count = core->world.retired.node_count;

    if (removed_count > 0 && list_servers(breakers, servers, now) != breakers->peer_count)
        breakers_apply_settings(core, now);
    peer_free(breakers->scout);
    breakers->scout = NULL;
    /* The newest entry comes first. */
    if (removed_count > 0 &&
        get_removed_server(&core->world,
                           removed_count - 1 - breakers->scout_index++ % removed_count, &server) &&
        find_peer(breakers->peers, breakers->peer_count, &server) == BREAKER_PEERS_MAX)
        breakers->scout = peer_new(breakers, &server);
    if (!breakers->scout)
        return;
    set_probe_options(breakers->scout, &server);
    breaker_probe_start_attempt(&breakers->scout->probe, now);
}

void breakers_handle_node_heartbeat_state(struct core *core, const struct vrrp_peer_state *state,
                                          struct monotime now)
{
    struct breakers *breakers = core->breakers;
    const struct settings *settings = core->world.settings;

    for (size_t i = 0; breakers && i < breakers->peer_count; i++) {
        struct monitored_storage_peer *peer = breakers->peers[i];
        const struct breaker_view_peer *display_status = &core->world.breakers.peers[i];
        const struct monotime old_heartbeat_missed_at = peer->heartbeat_missed_at;
        const enum breaker_host_reachability previous_reachability = peer->host_reachability;

        if (strcmp(display_status->node_name, state->name) != 0 ||
            settings->self_index == SETTINGS_NO_NODE)
            continue;
        peer->host_reachability =
            state->is_presumed_down && !state->is_shutting_down ? BREAKER_HOST_HEARTBEATS_MISSING
            : state->last_heartbeat_ns != 0 || state->overdue_since_ns != 0 ? BREAKER_HOST_REACHABLE
                                                                            : BREAKER_HOST_UNKNOWN;
        peer->heartbeat_missed_at.ns = state->is_shutting_down ? 0 : state->overdue_since_ns;
        if (peer->heartbeat_missed_at.ns != old_heartbeat_missed_at.ns ||
            peer->host_reachability != previous_reachability)
            schedule_breaker_evaluation(breakers, now);
    }
}

static bool has_port(const struct breaker_view_peer *peer, uint16_t port)
{
    for (size_t i = 0; i < STORE_KIND_PEER_PORTS_MAX; i++)
        if (peer->other_ports[i] == port)
            return true;
    return peer->port == port;
}

/* Sums regha-net's reports on all ports of the peer. */
static void apply_kernel_status(struct breaker_view_peer *peer,
                                const struct net_breaker_status *status)
{
    struct net_breaker_peer_status sum = {.address = peer->address, .port = peer->port};
    bool is_reported = false;

    for (size_t i = 0; i < status->peer_count; i++) {
        const struct net_breaker_peer_status *report = &status->peers[i];

        if (!has_port(peer, report->port) || !address_is_same(&peer->address, &report->address))
            continue;
        is_reported = true;
        sum.is_breaker_open |= report->is_breaker_open;
        sum.socket_count = (uint16_t)MIN(sum.socket_count + report->socket_count, UINT16_MAX);
        sum.has_forwarded_traffic |= report->has_forwarded_traffic;
        sum.destroyed_socket_count += report->destroyed_socket_count;
    }
    if (!is_reported)
        return;
    peer->net_status = sum;
    peer->has_kernel_status = true;
    peer->has_seen_connection |= sum.socket_count > 0 || sum.has_forwarded_traffic;
}

void breakers_handle_kernel_status(struct core *core, const struct net_breaker_status *status)
{
    struct breaker_view *display_status = &core->world.breakers;

    display_status->has_kernel_status = true;
    display_status->is_supported = status->is_supported;
    display_status->error = status->error;
    for (size_t i = 0; i < display_status->peer_count; i++)
        apply_kernel_status(&display_status->peers[i], status);
}

void breakers_handle_ipc_connection_change(struct core *core, enum world_process_kind kind,
                                           bool is_connected, struct monotime now)
{
    struct breakers *breakers = core->breakers;

    if (!breakers)
        return;
    if (kind == WORLD_PROCESS_NET) {
        core->world.breakers.has_kernel_status &= is_connected;
        breakers->has_unsent_states = true;
        schedule_breaker_evaluation(breakers, now);
    }
    /*
     * regha-vrrp has disconnected, so it is no longer known whether the host's heartbeats arrive.
     */
    for (size_t i = 0; i < breakers->peer_count && kind == WORLD_PROCESS_VRRP && !is_connected; i++)
        reset_host_reachability(breakers->peers[i]);
}

int breakers_new(struct core *core, struct err *err)
{
    core->breakers = calloc(1, sizeof(*core->breakers));
    if (!core->breakers)
        return err_set(err, ENOMEM, "cannot set up the circuit breaker: out of memory");
    core->breakers->core = core;
    loop_timer_init(&core->breakers->timer, "circuit breaker", handle_evaluation_timer,
                    core->breakers);
    return 0;
}

void breakers_free(struct core *core)
{
    struct breakers *breakers = core->breakers;

    if (!breakers)
        return;
    loop_timer_cancel(core->loop, &breakers->timer);
    for (size_t i = 0; i < breakers->peer_count; i++)
        peer_free(breakers->peers[i]);
    peer_free(breakers->scout);
    free(breakers);
    core->breakers = NULL;
}
