/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/peers/peers.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/macro.h"
#include "vrrp/protocol/crypto.h"
#include "vrrp/protocol/timers.h"

/*
 * Virtual router states in heartbeats.
 *
 * An Active router whose link is down cannot send an advert with priority 0. Heartbeats may take
 * another network path, so they carry that resignation too, and one is sent immediately. A Backup
 * then waits only for its Skew_Time instead of the Active_Down_Interval.
 *
 * This works for the first VRRP_PEER_ROUTERS_MAX virtual routers of a node, and only for a VRID
 * that the node uses on a single interface.
 */

/*
 * Stall detections within this time count as one stall, because several heartbeats from every node
 * reveal the same stall.
 */
#define DUPLICATE_PAUSE_REPORT_WINDOW_NS (1 * NS_PER_S)

static void append_router_states(const struct vrrp_routers *routers, bool want_resigned_routers,
                                 struct vrrp_heartbeat *heartbeat)
{
    for (const struct vrrp_router *router = routers->first_router;
         router && heartbeat->router_count < VRRP_PEER_ROUTERS_MAX; router = router->next)
        if (router->has_resigned == want_resigned_routers)
            heartbeat->routers[heartbeat->router_count++] = (struct vrrp_peer_router){
                .vrid = router->params.vrid,
                .family = router->params.family,
                .state = (uint8_t)vrrp_router_state(router),
                .priority = want_resigned_routers ? 0 : router->fsm->conditions.priority,
            };
}

/*
 * Resigned routers are listed first, because the heartbeat may be too small for all routers and
 * peers need resignations most urgently.
 */
void vrrp_peers_write_router_states(const struct vrrp_routers *routers,
                                    struct vrrp_heartbeat *heartbeat)
{
    append_router_states(routers, true, heartbeat);
    append_router_states(routers, false, heartbeat);
}

static bool is_same_router(const struct vrrp_peer_router *a, const struct vrrp_peer_router *b)
{
    return a->vrid == b->vrid && a->family == b->family;
}

/*
 * Returns the heartbeat's router entry with the VRID and family of `key`; NULL if there is no match
 * or more than one.
 */
static const struct vrrp_peer_router *
find_unique_router_entry(const struct vrrp_heartbeat *heartbeat, const struct vrrp_peer_router *key)
{
    const struct vrrp_peer_router *match = NULL;

    for (size_t i = 0; i < heartbeat->router_count; i++) {
        if (!is_same_router(&heartbeat->routers[i], key))
            continue;
        if (match)
            return NULL;
        match = &heartbeat->routers[i];
    }
    return match;
}

/* Whether the sender of `heartbeat` is Active for `router`, on any interface. */
static bool is_sender_active(const struct vrrp_heartbeat *heartbeat,
                             const struct vrrp_peer_router *router)
{
    for (size_t i = 0; i < heartbeat->router_count; i++)
        if (is_same_router(&heartbeat->routers[i], router) &&
            heartbeat->routers[i].state == VRRP_ACTIVE)
            return true;
    return false;
}

const struct vrrp_peer_router *
vrrp_peers_find_resigned_router(const struct vrrp_heartbeat *previous_heartbeat,
                                const struct vrrp_heartbeat *heartbeat, size_t entry_index)
{
    const struct vrrp_peer_router *router_entry = &heartbeat->routers[entry_index];
    const struct vrrp_peer_router *previous_entry =
        find_unique_router_entry(previous_heartbeat, router_entry);

    if (router_entry->priority != 0 || router_entry->state != VRRP_INITIALIZE ||
        !find_unique_router_entry(heartbeat, router_entry))
        return NULL;
    return previous_entry && previous_entry->state == VRRP_ACTIVE ? previous_entry : NULL;
}

/*
 * Returns the local router with the VRID and family of `key`; NULL if there is no match or more
 * than one.
 */
static struct vrrp_router *find_local_router(const struct vrrp_routers *routers,
                                             const struct vrrp_peer_router *key)
{
    struct vrrp_router *match = NULL;

    for (struct vrrp_router *router = routers->first_router; router; router = router->next) {
        if (router->params.vrid != key->vrid || router->params.family != key->family)
            continue;
        if (match)
            return NULL;
        match = router;
    }
    return match;
}

/*
 * Handles a resignation in a heartbeat. `previous_entry` is the router's last Active entry from
 * that node. The local router is notified only if that node was its Active router.
 * The Active router is identified by its priority, because a node may use different addresses for
 * heartbeats and adverts.
 */
static void notify_router_of_resignation(const struct vrrp_routers *routers,
                                         const struct vrrp_peer_router *previous_entry,
                                         struct monotime now)
{
    const struct vrrp_router *router = find_local_router(routers, previous_entry);

    if (router && previous_entry->priority == router->fsm->active_router_priority)
        vrrp_group_handle_peer_resignation(router->group, now);
}

/*
 * Returns the time of the last advert that this node received for any router on which it is now
 * Active; 0 if there was none.
 */
static struct monotime find_last_advert_before_takeover(const struct vrrp_routers *routers)
{
    struct monotime last_advert_at = {0};

    for (const struct vrrp_router *router = routers->first_router; router; router = router->next)
        if (vrrp_router_state(router) == VRRP_ACTIVE &&
            router->fsm->last_advert_received_at.ns > last_advert_at.ns)
            last_advert_at = router->fsm->last_advert_received_at;
    return last_advert_at;
}

/*
 * Called when `heartbeat` shows that this machine was paused. Notifies each local router whose
 * addresses the sender has taken over in the meantime.
 */
static void notify_routers_of_peer_takeover(const struct vrrp_routers *routers,
                                            const struct vrrp_heartbeat *heartbeat,
                                            struct monotime now)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE,
        .last_advert_delivered_at = {heartbeat->timestamps.last_advert_received_ns},
    };

    for (size_t i = 0; i < heartbeat->router_count; i++) {
        const struct vrrp_peer_router *router_entry = &heartbeat->routers[i];
        const struct vrrp_router *router = find_local_router(routers, router_entry);

        /*
         * Do not step down for a peer with a degraded priority (its registry or reghad is down),
         * because this node would preempt it again immediately.
         */
        if (router && find_unique_router_entry(heartbeat, router_entry) &&
            router_entry->state == VRRP_ACTIVE &&
            router_entry->priority > VRRP_PRIORITY_DEGRADED_MAX)
            vrrp_group_handle_event(router->group, &event, now);
    }
}

/*
 * Logs and reports that this machine was paused: its clock fell behind the clock of `node` by
 * `clock_paused_ns`.
 */
static void report_machine_pause(struct vrrp_routers *routers, const char *node,
                                 int64_t clock_paused_ns, struct monotime now)
{
    if (monotime_since(routers->context.last_stall_at, now) < DUPLICATE_PAUSE_REPORT_WINDOW_NS)
        return;
    routers->context.last_stall_at = now;
    log_warning("this machine was paused and its clock stopped, as in a VM suspend or migration",
                "at_least_ms=%lld seen_by=%s", (long long)(clock_paused_ns / NS_PER_MS), node);
    for (struct vrrp_router *router = routers->first_router; router; router = router->next)
        vrrp_router_mark_status_dirty(router);
}

/* Sending and receiving heartbeats, and tracking which nodes are alive. */

#define LOG_INTERVAL_NS                 (60 * NS_PER_S)
#define HEARTBEAT_REPLY_INTERVAL_MIN_NS (10 * NS_PER_MS)
#define CIPHERTEXT_BYTES_MAX            (VRRP_HEARTBEAT_RECEIVE_BYTES_MAX + VRRP_CRYPTO_OVERHEAD_BYTES)
/* Maximum datagrams per read, so that a flood cannot starve the timers. */
#define DATAGRAMS_PER_READ_MAX           64
#define HEARTBEAT_SOCKET_PRIORITY        6
#define UNKNOWN_SENDER_CHECK_INTERVAL_NS (100 * NS_PER_MS)

static struct vrrp_heartbeat_local_state build_local_heartbeat_state(const struct vrrp_peers *peers,
                                                                     struct monotime now)
{
    return (struct vrrp_heartbeat_local_state){
        .process_instance_id = peers->process_instance_id,
        .fresh_nonce = vrrp_crypto_random_nonzero(),
        .heartbeat_interval_ns = peers->desired_state.heartbeat_interval_ns,
        .next_heartbeat_in_ns = monotime_since(now, peers->heartbeat_timer.deadline),
    };
}

static void schedule_node_report(struct vrrp_peers *peers, size_t node_index)
{
    peers->nodes[node_index].needs_report_to_reghad = peers->routers->context.has_pending_messages =
        true;
}

/* Completes, encrypts and sends a heartbeat to one node. */

static void send_heartbeat(struct vrrp_peers *peers, size_t node_index,
                           struct vrrp_heartbeat *heartbeat, struct monotime now)
{
    const struct vrrp_cluster_desired_state *desired_state = &peers->desired_state;
    const struct vrrp_crypto_endpoints endpoints = {
        .from = desired_state->nodes[desired_state->self_index].address,
        .to = desired_state->nodes[node_index].address,
    };
    uint8_t plaintext[VRRP_HEARTBEAT_ENCODED_BYTES_MAX], ciphertext[CIPHERTEXT_BYTES_MAX];
    struct sockaddr_storage destination;
    const socklen_t destination_bytes =
        address_to_sockaddr(&endpoints.to, desired_state->port, 0, &destination);

    heartbeat->sequence = ++peers->heartbeat_sequence;
    heartbeat->is_shutting_down = peers->is_shutting_down;
    vrrp_peers_write_router_states(peers->routers, heartbeat);
    heartbeat->timestamps = vrrp_stall_build_timestamps(
        &peers->nodes[node_index].stall_detector, heartbeat->receiver_instance_id,
        find_last_advert_before_takeover(peers->routers), now);
    heartbeat->payload_bytes = desired_state->status_blob_bytes;
    memcpy(heartbeat->payload, desired_state->status_blob, desired_state->status_blob_bytes);
    const int length = wire_encode(&vrrp_heartbeat_layout, heartbeat, plaintext, sizeof(plaintext));
    if (length < 0)
        abort(); /* Cannot happen, because the buffer is sized for the largest heartbeat. */
    const size_t ciphertext_bytes = vrrp_crypto_encrypt(&desired_state->keys[0], &endpoints,
                                                        plaintext, (size_t)length, ciphertext);
    /* An error is ignored, because the other node reports the missing heartbeats. */
    (void)sendto(peers->io.fd, ciphertext, ciphertext_bytes, MSG_DONTWAIT | MSG_NOSIGNAL,
                 (const struct sockaddr *)&destination, destination_bytes);
}

static void send_heartbeat_to_all(struct vrrp_peers *peers, struct monotime now)
{
    for (size_t i = 0; i < peers->desired_state.node_count; i++) {
        const struct vrrp_heartbeat_local_state local_state =
            build_local_heartbeat_state(peers, now);
        struct vrrp_heartbeat heartbeat = {0};

        if (i == peers->desired_state.self_index)
            continue;
        vrrp_heartbeat_fill_header(&peers->nodes[i].peer, &local_state, &heartbeat);
        send_heartbeat(peers, i, &heartbeat, now);
    }
}

/* Returns the index of the node with this address, or the node count if there is none. */

static size_t find_node(const struct vrrp_peers *peers, const struct address *address)
{
    size_t i = 0;

    while (i < peers->desired_state.node_count &&
           !vrrp_cluster_node_has_address(&peers->desired_state.nodes[i], address))
        i++;
    return i;
}

static void log_reachability_change(const struct vrrp_peers *peers, size_t node_index)
{
    const char *name = peers->desired_state.nodes[node_index].name;

    if (peers->nodes[node_index].reported_liveness.is_reachable)
        log_info("a node is reachable", "node=%s", name);
    else if (peers->nodes[node_index].peer.is_shutting_down)
        log_info("a node is shutting down", "node=%s", name);
    else
        log_warning("a node is unreachable: its heartbeats have stopped", "node=%s", name);
}

/*
 * Evaluates each node's liveness and arms the timer for the next timeout. Only changes are reported
 * to reghad.
 */
static void check_liveness(struct vrrp_peers *peers, struct monotime now)
{
    struct monotime next_deadline = MONOTIME_NEVER;

    for (size_t i = 0; i < peers->desired_state.node_count; i++) {
        struct vrrp_peers_node *node = &peers->nodes[i];
        const struct vrrp_liveness_result previous_liveness = node->reported_liveness;

        node->reported_liveness = vrrp_liveness_evaluate(&node->peer.liveness, now);
        next_deadline =
            monotime_min(next_deadline, vrrp_liveness_next_change_time(&node->peer.liveness, now));
        if (node->reported_liveness.missed_packet_due_at.ns !=
                previous_liveness.missed_packet_due_at.ns ||
            node->reported_liveness.is_presumed_down != previous_liveness.is_presumed_down)
            schedule_node_report(peers, i);
        if (node->reported_liveness.is_reachable == previous_liveness.is_reachable)
            continue;
        node->reachability_changed_at = now;
        schedule_node_report(peers, i);
        log_reachability_change(peers, i);
    }
    (void)loop_timer_set(peers->routers->context.loop, &peers->liveness_timer, next_deadline);
}

static void handle_liveness_timer(struct loop_timer *timer, struct monotime now)
{
    check_liveness(timer->owner, now);
}

/*
 * Records an advert as a sign of life from its node. Called for every accepted advert, including
 * those of non-regha routers.
 */
static void handle_advert(void *owner, const struct vrrp_advert *advert, struct monotime now)
{
    struct vrrp_peers *peers = owner;
    const size_t node_index = find_node(peers, &advert->sender);

    if (node_index == peers->desired_state.node_count ||
        node_index == peers->desired_state.self_index)
        return;
    vrrp_liveness_record_advert(&peers->nodes[node_index].peer.liveness,
                                advert->priority == 0 ? 0 : advert->advert_interval_ns,
                                advert->received_at);
    check_liveness(peers, now);
}

/*
 * Counts and logs a rejected heartbeat. For an unknown sender, `node_index` is the local node's
 * index.
 */
static void reject_heartbeat(struct vrrp_peers *peers, size_t node_index,
                             enum vrrp_heartbeat_drop drop_reason, const struct address *source,
                             struct monotime now)
{
    struct vrrp_peers_node *node = &peers->nodes[node_index];
    char text[ADDRESS_TEXT_BYTES];

    node->peer.rejected_counts[drop_reason]++;
    log_limited(LOG_LEVEL_WARNING, &node->reject_log_limit, LOG_INTERVAL_NS, now,
                "heartbeat rejected", "reason=%s source=%s",
                vrrp_message_heartbeat_drop_name(drop_reason), address_format_host(source, text));
}

static bool has_heartbeat_changed(const struct vrrp_heartbeat *heartbeat,
                                  const struct vrrp_heartbeat *previous_heartbeat)
{
    return heartbeat->sender_instance_id != previous_heartbeat->sender_instance_id ||
           heartbeat->is_shutting_down != previous_heartbeat->is_shutting_down ||
           heartbeat->router_count != previous_heartbeat->router_count ||
           heartbeat->payload_bytes != previous_heartbeat->payload_bytes ||
           memcmp(heartbeat->routers, previous_heartbeat->routers, sizeof(heartbeat->routers)) !=
               0 ||
           memcmp(heartbeat->payload, previous_heartbeat->payload, heartbeat->payload_bytes) != 0;
}

/*
 * Whether a peer other than `excluded_node_index` is also Active for the router. A resignation is
 * ignored in that case, because it may not come from the Active router that this node tracks.
 */
static bool is_active_on_another_peer(const struct vrrp_peers *peers, size_t excluded_node_index,
                                      const struct vrrp_peer_router *router)
{
    for (size_t i = 0; i < peers->desired_state.node_count; i++)
        if (i != excluded_node_index && i != peers->desired_state.self_index &&
            is_sender_active(&peers->nodes[i].last_heartbeat, router))
            return true;
    return false;
}

static void handle_resignations(struct vrrp_peers *peers, size_t node_index,
                                const struct vrrp_heartbeat *heartbeat, struct monotime now)
{
    for (size_t entry_index = 0; entry_index < heartbeat->router_count; entry_index++) {
        const struct vrrp_peer_router *previous_entry = vrrp_peers_find_resigned_router(
            &peers->nodes[node_index].last_heartbeat, heartbeat, entry_index);
        if (previous_entry && !is_active_on_another_peer(peers, node_index, previous_entry))
            notify_router_of_resignation(peers->routers, previous_entry, now);
    }
}

static void send_reply_heartbeat(struct vrrp_peers *peers, size_t node_index,
                                 const struct vrrp_heartbeat *request, struct monotime now)
{
    struct vrrp_peers_node *node = &peers->nodes[node_index];
    const struct vrrp_heartbeat_local_state local_state = build_local_heartbeat_state(peers, now);
    struct vrrp_heartbeat heartbeat = {0};

    if (!monotime_is_deadline_reached(node->next_reply_at, now))
        return;
    node->next_reply_at = monotime_add(now, HEARTBEAT_REPLY_INTERVAL_MIN_NS);
    vrrp_heartbeat_fill_reply_header(&node->peer, &local_state, request, &heartbeat);
    send_heartbeat(peers, node_index, &heartbeat, now);
}

void vrrp_peers_handle_heartbeat(struct vrrp_peers *peers, size_t node_index,
                                 const struct vrrp_heartbeat *heartbeat, struct monotime now)
{
    const struct vrrp_heartbeat_local_state local_state = build_local_heartbeat_state(peers, now);
    struct vrrp_peers_node *node = &peers->nodes[node_index];
    bool needs_reply;
    const enum vrrp_heartbeat_drop drop_reason =
        vrrp_heartbeat_validate(&node->peer, heartbeat, &local_state, now, &needs_reply);

    if (needs_reply)
        send_reply_heartbeat(peers, node_index, heartbeat, now);
    if (drop_reason != VRRP_HEARTBEAT_ACCEPTED)
        return;
    /* Read the clock again, because the heartbeat may have arrived after `now` was sampled. */
    const struct monotime received_at = monotime_now();
    const int64_t clock_paused_ns =
        vrrp_stall_measure_clock_pause_ns(&heartbeat->timestamps, received_at);
    node->local_clock_paused_ns = MAX(node->local_clock_paused_ns, clock_paused_ns);
    vrrp_stall_record_peer_clock(&node->stall_detector, heartbeat->sender_instance_id,
                                 heartbeat->timestamps.sender_clock_ns, received_at);
    if (heartbeat->sender_instance_id == node->last_heartbeat.sender_instance_id)
        handle_resignations(peers, node_index, heartbeat, now);
    if (has_heartbeat_changed(heartbeat, &node->last_heartbeat))
        schedule_node_report(peers, node_index);
    node->last_heartbeat = *heartbeat;
    check_liveness(peers, now);
}

/*
 * Records an unknown sender if its heartbeat decrypts with the cluster key. Such a sender is a node
 * that is missing from the local configuration.
 */
static void check_unknown_sender(struct vrrp_peers *peers, const struct vrrp_ciphertext *ciphertext,
                                 const struct vrrp_crypto_endpoints *endpoints, struct monotime now)
{
    uint8_t plaintext[CIPHERTEXT_BYTES_MAX];

    if (ciphertext->length_bytes < VRRP_CRYPTO_OVERHEAD_BYTES + WIRE_HEADER_BYTES ||
        ciphertext->length_bytes > CIPHERTEXT_BYTES_MAX ||
        !monotime_is_deadline_reached(peers->next_unknown_sender_check_at, now))
        return;
    peers->next_unknown_sender_check_at = monotime_add(now, UNKNOWN_SENDER_CHECK_INTERVAL_NS);
    if (vrrp_crypto_decrypt(ciphertext, endpoints, plaintext) < 0)
        return;
    peers->unconfigured_node_address = endpoints->from;
    peers->unconfigured_node_seen_at = now;
}

static void handle_datagram(struct vrrp_peers *peers, const uint8_t *bytes, size_t length,
                            const struct address *source, struct monotime now)
{
    const struct vrrp_cluster_desired_state *desired_state = &peers->desired_state;
    const size_t node_index = find_node(peers, source);
    const struct vrrp_crypto_endpoints endpoints = {
        .from = *source, .to = desired_state->nodes[desired_state->self_index].address};
    const struct vrrp_ciphertext ciphertext = {bytes, length, desired_state->keys,
                                               desired_state->key_count};
    uint8_t plaintext[CIPHERTEXT_BYTES_MAX];
    struct vrrp_heartbeat heartbeat;

    if (node_index == desired_state->node_count)
        check_unknown_sender(peers, &ciphertext, &endpoints, now);
    if (node_index == desired_state->node_count || node_index == desired_state->self_index) {
        reject_heartbeat(peers, desired_state->self_index, VRRP_HEARTBEAT_UNKNOWN_SENDER, source,
                         now);
        return;
    }
    if (length < VRRP_CRYPTO_OVERHEAD_BYTES + WIRE_HEADER_BYTES || length > CIPHERTEXT_BYTES_MAX) {
        reject_heartbeat(peers, node_index, VRRP_HEARTBEAT_BAD_LENGTH, source, now);
        return;
    }
    const int plaintext_bytes = vrrp_crypto_decrypt(&ciphertext, &endpoints, plaintext);
    const enum vrrp_heartbeat_drop drop_reason =
        plaintext_bytes < 0 ? VRRP_HEARTBEAT_AUTH_FAILED
                            : vrrp_heartbeat_decode(plaintext, (size_t)plaintext_bytes, &heartbeat);
    if (drop_reason == VRRP_HEARTBEAT_ACCEPTED)
        vrrp_peers_handle_heartbeat(peers, node_index, &heartbeat, now);
    else
        reject_heartbeat(peers, node_index, drop_reason, source, now);
}

/*
 * Handles a stall of this machine that heartbeats have revealed. Call after all queued heartbeats
 * are read, because only a node's latest one shows whether it is still Active.
 */
static void handle_detected_machine_pause(struct vrrp_peers *peers, struct monotime now)
{
    for (size_t i = 0; i < peers->desired_state.node_count; i++) {
        struct vrrp_peers_node *node = &peers->nodes[i];

        if (node->local_clock_paused_ns == 0)
            continue;
        report_machine_pause(peers->routers, peers->desired_state.nodes[i].name,
                             node->local_clock_paused_ns, now);
        notify_routers_of_peer_takeover(peers->routers, &node->last_heartbeat, now);
        node->local_clock_paused_ns = 0;
    }
}

static void read_heartbeats(void *owner, struct monotime now)
{
    struct vrrp_peers *peers = owner;
    uint8_t bytes[CIPHERTEXT_BYTES_MAX + 1];
    struct sockaddr_storage sender;

    for (int count = 0; count < DATAGRAMS_PER_READ_MAX && peers->io.fd >= 0; count++) {
        socklen_t sender_bytes = sizeof(sender);
        const ssize_t length = recvfrom(peers->io.fd, bytes, sizeof(bytes), MSG_DONTWAIT,
                                        (struct sockaddr *)&sender, &sender_bytes);
        if (length < 0 && errno == EAGAIN)
            break;
        /*
         * The error is an ICMP response to an earlier heartbeat (no process listens on the peer's
         * port). Ignore it.
         */
        if (length < 0)
            continue;
        const struct address source = address_from_sockaddr(&sender);
        handle_datagram(peers, bytes, (size_t)length, &source, now);
    }
    handle_detected_machine_pause(peers, now);
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    read_heartbeats(io->owner, now);
}

/* Opening and closing the heartbeat socket. */

static int bind_socket(const struct vrrp_cluster_desired_state *desired_state)
{
    struct sockaddr_storage local_address;
    const socklen_t local_address_bytes =
        address_to_sockaddr(&desired_state->nodes[desired_state->self_index].address,
                            desired_state->port, 0, &local_address);
    const int fd = socket(local_address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -errno;
    /* An error is ignored, because heartbeats would only lose their queueing priority. */
    (void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &(int){HEARTBEAT_SOCKET_PRIORITY}, sizeof(int));
    if (bind(fd, (const struct sockaddr *)&local_address, local_address_bytes) < 0) {
        const int r = -errno;
        close(fd);
        return r;
    }
    return fd;
}

/*
 * Opens the heartbeat socket. The caller retries at each heartbeat interval, because the node's
 * address may be added after this process starts.
 */
static void open_socket(struct vrrp_peers *peers, struct monotime now)
{
    const int fd = bind_socket(&peers->desired_state);
    uint64_t suppressed_count;

    if (fd < 0) {
        if (log_limit_allows(&peers->failure_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
            log_warning("cannot open the UDP socket for heartbeats", "port=%u error=\"%s\"",
                        peers->desired_state.port, strerror(-fd));
        return;
    }
    peers->io = (struct loop_io){
        .name = "peer frames", .fd = fd, .handler = handle_readable, .owner = peers};
    if (loop_io_start(peers->routers->context.loop, &peers->io, LOOP_READ) < 0)
        loop_io_close(peers->routers->context.loop, &peers->io);
}

static void handle_heartbeat_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_peers *peers = timer->owner;
    const struct vrrp_advert_schedule advert_schedule =
        vrrp_routers_get_advert_schedule(peers->routers);

    (void)loop_timer_set(peers->routers->context.loop, timer,
                         vrrp_timers_next_heartbeat_time(peers->desired_state.heartbeat_interval_ns,
                                                         &advert_schedule, now));
    if (peers->io.fd < 0)
        open_socket(peers, now);
    if (peers->io.fd >= 0)
        send_heartbeat_to_all(peers, now);
}

int vrrp_peers_init(struct vrrp_peers *peers, struct vrrp_routers *routers, struct err *err)
{
    memset(peers, 0, sizeof(*peers));
    peers->io.fd = -1;
    peers->routers = routers;
    if (vrrp_crypto_init() < 0)
        return err_set(err, EIO, "cannot initialize libsodium");
    peers->process_instance_id = vrrp_crypto_random_nonzero();
    loop_timer_init(&peers->heartbeat_timer, "peer frames", handle_heartbeat_timer, peers);
    loop_timer_init(&peers->liveness_timer, "peer liveness", handle_liveness_timer, peers);
    routers->context.on_advert = handle_advert;
    routers->context.read_heartbeats = read_heartbeats;
    routers->context.peers = peers;
    return 0;
}

void vrrp_peers_fini(struct vrrp_peers *peers)
{
    loop_io_close(peers->routers->context.loop, &peers->io);
    loop_timer_cancel(peers->routers->context.loop, &peers->heartbeat_timer);
    loop_timer_cancel(peers->routers->context.loop, &peers->liveness_timer);
    explicit_bzero(&peers->desired_state, sizeof(peers->desired_state));
}

/* Moves the state of each node that is still configured to its index in the new node list. */
static void reindex_nodes(struct vrrp_peers *peers,
                          const struct vrrp_cluster_desired_state *desired_state)
{
    struct vrrp_peers_node *previous_nodes =
        calloc(VRRP_CLUSTER_NODES_MAX, sizeof(*previous_nodes));

    if (previous_nodes)
        memcpy(previous_nodes, peers->nodes, sizeof(peers->nodes));
    memset(peers->nodes, 0, sizeof(peers->nodes));
    for (size_t i = 0; previous_nodes && i < desired_state->node_count; i++) {
        const size_t old_index = find_node(peers, &desired_state->nodes[i].address);
        if (old_index < peers->desired_state.node_count)
            peers->nodes[i] = previous_nodes[old_index];
    }
    /*
     * If the allocation failed, the node states are lost. All nodes are then authenticated again,
     * which takes one heartbeat interval.
     */
    free(previous_nodes);
}

void vrrp_peers_set_desired_state(struct vrrp_peers *peers,
                                  const struct vrrp_cluster_desired_state *desired_state,
                                  struct monotime now)
{
    struct vrrp_cluster_desired_state *current_config = &peers->desired_state;

    if (!desired_state) {
        vrrp_peers_fini(peers);
        return;
    }
    const bool is_socket_unchanged =
        current_config->node_count > 0 && current_config->port == desired_state->port &&
        address_is_same(&current_config->nodes[current_config->self_index].address,
                        &desired_state->nodes[desired_state->self_index].address);
    const bool has_payload_changed =
        current_config->status_blob_bytes != desired_state->status_blob_bytes ||
        memcmp(current_config->status_blob, desired_state->status_blob,
               desired_state->status_blob_bytes);

    if (!is_socket_unchanged)
        loop_io_close(peers->routers->context.loop, &peers->io);
    if (current_config->node_count != desired_state->node_count ||
        memcmp(current_config->nodes, desired_state->nodes, sizeof(desired_state->nodes)) != 0)
        reindex_nodes(peers, desired_state);
    *current_config = *desired_state;
    for (size_t i = 0; i < desired_state->node_count; i++)
        schedule_node_report(peers, i);
    check_liveness(peers, now);
    if (!is_socket_unchanged || has_payload_changed)
        (void)loop_timer_set(peers->routers->context.loop, &peers->heartbeat_timer, now);
}

void vrrp_peers_send_pending_resignations(struct vrrp_peers *peers, struct monotime now)
{
    if (peers->routers->context.has_pending_resignation && peers->io.fd >= 0)
        send_heartbeat_to_all(peers, now);
    peers->routers->context.has_pending_resignation = false;
}

void vrrp_peers_announce_shutdown(struct vrrp_peers *peers, struct monotime now)
{
    peers->is_shutting_down = true;
    if (peers->io.fd >= 0)
        send_heartbeat_to_all(peers, now);
}

void vrrp_peers_get_node_state(const struct vrrp_peers *peers, size_t node_index,
                               struct vrrp_peer_state *ret_state)
{
    const struct vrrp_peers_node *node = &peers->nodes[node_index];
    const struct vrrp_peer *peer = &node->peer;

    *ret_state = (struct vrrp_peer_state){
        .node_index = (uint8_t)node_index,
        .is_reachable = node->reported_liveness.is_reachable,
        .is_shutting_down = peer->is_shutting_down,
        .last_heartbeat_ns = peer->last_seen_at.ns,
        .reachability_changed_ns = node->reachability_changed_at.ns,
        .overdue_since_ns = node->reported_liveness.missed_packet_due_at.ns,
        .is_presumed_down = node->reported_liveness.is_presumed_down,
        .process_instance_id = node_index == peers->desired_state.self_index
                                   ? peers->process_instance_id
                                   : peer->process_instance_id,
        .accepted_heartbeats = peer->accepted_count,
        .router_count = node->last_heartbeat.router_count,
        .status_blob_bytes = node->last_heartbeat.payload_bytes,
    };
    if (node_index == peers->desired_state.self_index) {
        ret_state->unlisted_node = peers->unconfigured_node_address;
        ret_state->unlisted_node_seen_ns = peers->unconfigured_node_seen_at.ns;
    }
    memcpy(ret_state->name, peers->desired_state.nodes[node_index].name, sizeof(ret_state->name));
    memcpy(ret_state->rejected_heartbeats, peer->rejected_counts,
           sizeof(ret_state->rejected_heartbeats));
    memcpy(ret_state->routers, node->last_heartbeat.routers, sizeof(ret_state->routers));
    memcpy(ret_state->status_blob, node->last_heartbeat.payload,
           node->last_heartbeat.payload_bytes);
}
