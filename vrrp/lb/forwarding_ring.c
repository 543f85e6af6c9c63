/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/lb/forwarding_ring.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <unistd.h>

#include "base/macro.h"
#include "vrrp/lb/test_loss.h"

#define PATH_TEST_INTERVAL_NS               (100 * NS_PER_MS)
#define PATH_TEST_ROUNDS_PER_REPORT         10
#define UNANSWERED_TESTS_UNTIL_PATH_OVERDUE 5
#define UNANSWERED_TESTS_UNTIL_PATH_BROKEN  50
/*
 * A node that has stopped replying gets a test packet only in one of this many test rounds, because
 * packets to a dead host wait for ARP and fill the socket buffer.
 */
#define BROKEN_PATH_RETEST_EVERY_N_ROUNDS 5
/* At most this many of the nodes that reply are tested in one round. */
#define WORKING_PATH_TESTS_PER_ROUND_MAX 4
/* Maximum packets per read, so that a flood cannot starve the timers. */
#define PACKETS_PER_READ_MAX 32
/* The loopback interface has this index in every network namespace. */
#define LOOPBACK_IFINDEX          1
#define MEMBERSHIP_SETTLE_TIME_NS (2 * NS_PER_S)
#define LOG_INTERVAL_NS           (60 * NS_PER_S)

static struct address get_test_source_address(uint8_t family)
{
    struct address address = {0};

    (void)address_parse(
        family == AF_INET6 ? NET_LB_PATH_TEST_SOURCE_IPV6 : NET_LB_PATH_TEST_SOURCE_IPV4, &address);
    return address;
}

static void set_path_state(struct vrrp_forwarding_ring *ring,
                           struct vrrp_forwarding_ring_port *port, size_t node_index,
                           enum vrrp_lb_path_state ring_path_state)
{
    if (port->state.nodes[node_index].ring_path_state == ring_path_state)
        return;
    port->state.nodes[node_index].ring_path_state = (uint8_t)ring_path_state;
    ring->send_message(ring->owner, &vrrp_message_lb_state, &port->state);
}

/* Marks the node that reflected this test packet as reachable. */

static void handle_path_test_reply(struct vrrp_forwarding_ring *ring,
                                   struct vrrp_forwarding_ring_port *port,
                                   const struct segment *reply)
{
    const struct net_lb_desired_state *desired_state = &port->desired_state;

    for (size_t i = 0; i < desired_state->node_count; i++) {
        if (reply->sequence_number != desired_state->nodes[desired_state->self_index].id ||
            reply->ack_number != desired_state->nodes[i].id)
            continue;
        port->unanswered_path_tests[i] = 0;
        set_path_state(ring, port, i, VRRP_LB_PATH_WORKING);
    }
}

static void terminate_orphan_connection(struct vrrp_forwarding_ring *ring,
                                        struct vrrp_forwarding_ring_port *port,
                                        const struct segment *segment, struct monotime now)
{
    char client_text[ADDRESS_TEXT_BYTES];
    struct segment reply;
    const enum vrrp_orphan_reply_action action =
        vrrp_orphan_build_reply(&ring->orphan_connections, segment, &reply);

    /* A send error is ignored, because the client's next segment triggers another reply. */
    if (action != VRRP_ORPHAN_IGNORE_SEGMENT)
        (void)raw_sockets_send(&ring->raw_sockets, &reply, &reply.to);
    if (action != VRRP_ORPHAN_SEND_FIRST_REPLY)
        return;
    port->state.reset_connection_count++;
    log_limited(LOG_LEVEL_INFO, &ring->orphan_log_limit, NS_PER_S, now,
                "closing a load-balanced connection that no node owns", "client=%s port=%u by=%s",
                address_format_host(&segment->from, client_text), segment->to_port,
                reply.flags & TCP_SEGMENT_FIN ? "FIN" : "RST");
}

/*
 * Whether no node has joined or left recently. During such a change, for example after a partition,
 * a segment may miss the node that has its connection. The connection must then not be terminated;
 * the client retransmits the segment.
 *
 * Adverts are checked too, because they reveal a returning node sooner than heartbeats, which wait
 * for ARP.
 */
static bool is_cluster_membership_stable(const struct vrrp_peers *peers, struct monotime now)
{
    for (size_t i = 0; i < peers->desired_state.node_count; i++) {
        const struct vrrp_peers_node *node = &peers->nodes[i];
        const struct monotime last_advert_at = node->peer.liveness.last_advert_at;

        if (node->reported_liveness.is_reachable || node->peer.is_shutting_down
                ? monotime_since(node->reachability_changed_at, now) < MEMBERSHIP_SETTLE_TIME_NS
                : node->reachability_changed_at.ns != 0 &&
                      last_advert_at.ns > node->reachability_changed_at.ns &&
                      monotime_since(last_advert_at, now) < MEMBERSHIP_SETTLE_TIME_NS)
            return false;
    }
    return true;
}

static void handle_tcp_segment(struct vrrp_forwarding_ring *ring, const struct segment *segment,
                               struct monotime now)
{
    const struct address test_source_address = get_test_source_address(segment->from.family);

    for (size_t i = 0; i < ring->port_count; i++) {
        if (!net_lb_desired_state_has_endpoint(&ring->ports[i].desired_state, &segment->to,
                                               segment->to_port))
            continue;
        if (address_is_same(&segment->from, &test_source_address))
            handle_path_test_reply(ring, &ring->ports[i], segment);
        else if (is_cluster_membership_stable(ring->peers, now))
            terminate_orphan_connection(ring, &ring->ports[i], segment, now);
    }
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    uint8_t bytes[TCP_SEGMENT_PARSED_BYTES_MAX];
    struct segment segment;

    (void)events;
    for (int count = 0; count < PACKETS_PER_READ_MAX; count++) {
        const ssize_t length = recv(io->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

        if (length < 0)
            return;
        if (tcp_segment_parse(bytes, (size_t)length, &segment))
            handle_tcp_segment(io->owner, &segment, now);
    }
}

/* Opening and closing the sockets. */

/*
 * Opens the socket that captures marked packets on the loopback interface. With protocol 0 it
 * receives nothing until bind(), so the filter can be attached first.
 */
static int open_capture_socket(void)
{
    struct sock_filter bpf_program[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_MARK)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NET_LB_FWMARK_COPIED_TO_LOOPBACK, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, TCP_SEGMENT_PARSED_BYTES_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {ARRAY_SIZE(bpf_program), bpf_program};
    const struct sockaddr_ll loopback_address = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = LOOPBACK_IFINDEX};
    const int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), enable = 1;

    if (fd < 0)
        return -errno;
    if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0 &&
        setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &enable, sizeof(enable)) == 0 &&
        bind(fd, (const struct sockaddr *)&loopback_address, sizeof(loopback_address)) == 0)
        return fd;
    const int r = -errno;
    close(fd);
    return r;
}

static void close_sockets(struct vrrp_forwarding_ring *ring)
{
    if (ring->io.fd < 0)
        return;
    loop_io_close(ring->loop, &ring->io);
    raw_sockets_close(&ring->raw_sockets);
}

static void open_sockets(struct vrrp_forwarding_ring *ring, struct monotime now)
{
    int result = open_capture_socket();
    uint64_t suppressed_count;

    if (result >= 0) {
        ring->io.fd = result;
        raw_sockets_open(&ring->raw_sockets);
        result = loop_io_start(ring->loop, &ring->io, LOOP_READ);
    }
    if (result == 0)
        return;
    close_sockets(ring);
    if (log_limit_allows(&ring->failure_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
        log_err(
            "cannot test the forwarding path to the other nodes; they get no load-balanced connections",
            "error=\"%s\"", strerror(-result));
}

/* Sends one test packet to a node, and updates the state of the path to that node. */

static void send_path_test_packet(struct vrrp_forwarding_ring *ring,
                                  struct vrrp_forwarding_ring_port *port, size_t node_index)
{
    const struct net_lb_desired_state *desired_state = &port->desired_state;
    const struct segment test_packet = {
        .from = get_test_source_address(desired_state->addresses[0].family),
        /*
         * Test each virtual address in turn, because the other node may not have a newly added
         * address yet.
         */
        .to = desired_state
                  ->addresses[port->sent_path_tests[node_index] % desired_state->address_count],
        .from_port = NET_LB_PATH_TEST_REQUEST_PORT,
        .to_port = desired_state->port,
        .sequence_number = desired_state->nodes[desired_state->self_index].id,
        .ack_number = desired_state->nodes[node_index].id,
        /*
         * The test packet is a RST, because a host's TCP stack never answers one. Only the
         * load-balancing rules reply.
         */
        .flags = TCP_SEGMENT_RST,
    };
    const bool is_path_broken =
        port->unanswered_path_tests[node_index] >= UNANSWERED_TESTS_UNTIL_PATH_BROKEN;

    port->loss_histories[node_index] =
        port->loss_histories[node_index] << 1 | (port->unanswered_path_tests[node_index] > 0);
    if (port->unanswered_path_tests[node_index] >= UNANSWERED_TESTS_UNTIL_PATH_OVERDUE)
        set_path_state(ring, port, node_index,
                       is_path_broken ? VRRP_LB_PATH_BROKEN : VRRP_LB_PATH_REPLY_OVERDUE);
    if (is_path_broken && ring->path_test_round_count % BROKEN_PATH_RETEST_EVERY_N_ROUNDS != 0)
        return;
    /*
     * A test that fails on a full local socket buffer does not count as unanswered. A test that a
     * firewall rejects does count.
     */
    const int r = raw_sockets_send(&ring->raw_sockets, &test_packet,
                                   &desired_state->nodes[node_index].address);
    port->sent_path_tests[node_index]++;
    port->unanswered_path_tests[node_index] += !is_path_broken && r != -EAGAIN && r != -ENOBUFS;
}

static bool is_path_test_due(const struct vrrp_forwarding_ring *ring,
                             const struct vrrp_forwarding_ring_port *port, size_t node_index)
{
    const struct net_lb_desired_state *desired_state = &port->desired_state;
    const unsigned period_rounds =
        (desired_state->node_count - 1U) / WORKING_PATH_TESTS_PER_ROUND_MAX + 1;

    if (desired_state->nodes[node_index].address.family == 0 ||
        desired_state->is_node_list_incomplete)
        return false;
    return port->state.nodes[node_index].ring_path_state != VRRP_LB_PATH_WORKING ||
           port->unanswered_path_tests[node_index] > 0 ||
           (ring->path_test_round_count + node_index) % period_rounds == 0;
}

static void report_port(struct vrrp_forwarding_ring *ring,
                        const struct vrrp_forwarding_ring_port *port)
{
    uint64_t histories[NET_LB_NODES_MAX] = {0};
    size_t count = 0;

    ring->send_message(ring->owner, &vrrp_message_lb_state, &port->state);
    for (size_t i = 0; i < port->desired_state.node_count; i++)
        if (port->desired_state.nodes[i].address.family != 0 &&
            port->state.nodes[i].ring_path_state != VRRP_LB_PATH_BROKEN)
            histories[count++] = port->loss_histories[i];
    const struct vrrp_lb_test_loss loss = {port->state.id,
                                           vrrp_test_loss_percent(histories, count)};
    if (port->desired_state.wants_measurements)
        ring->send_message(ring->owner, &vrrp_message_lb_test_loss, &loss);
}

static void handle_path_test_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_forwarding_ring *ring = timer->owner;

    (void)loop_timer_set(ring->loop, timer, monotime_add(now, PATH_TEST_INTERVAL_NS));
    if (ring->io.fd < 0)
        open_sockets(ring, now);
    ring->path_test_round_count++;
    for (size_t port_index = 0; port_index < ring->port_count && ring->io.fd >= 0; port_index++) {
        struct vrrp_forwarding_ring_port *port = &ring->ports[port_index];

        for (size_t i = 0; i < port->desired_state.node_count; i++)
            if (is_path_test_due(ring, port, i))
                send_path_test_packet(ring, port, i);
        if (ring->path_test_round_count % PATH_TEST_ROUNDS_PER_REPORT == 0)
            report_port(ring, port);
    }
}

/*
 * Copies a node's path test results from the port's previous state, if the node's ID and address
 * are unchanged.
 */

static void copy_path_test_results(const struct vrrp_forwarding_ring_port *previous_port,
                                   struct vrrp_forwarding_ring_port *port, size_t node_index)
{
    for (size_t i = 0; i < previous_port->desired_state.node_count; i++) {
        if (previous_port->desired_state.nodes[i].id != port->desired_state.nodes[node_index].id ||
            !address_is_same(&previous_port->desired_state.nodes[i].address,
                             &port->desired_state.nodes[node_index].address))
            continue;
        port->state.nodes[node_index].ring_path_state =
            previous_port->state.nodes[i].ring_path_state;
        port->unanswered_path_tests[node_index] = previous_port->unanswered_path_tests[i];
        port->sent_path_tests[node_index] = previous_port->sent_path_tests[i];
        port->loss_histories[node_index] = previous_port->loss_histories[i];
    }
}

static void build_port_state(const struct vrrp_forwarding_ring *ring,
                             const struct net_lb_desired_state *desired_state,
                             struct vrrp_forwarding_ring_port *port)
{
    *port = (struct vrrp_forwarding_ring_port){
        .desired_state = *desired_state,
        .state = {.id = desired_state->id, .node_count = desired_state->node_count}};
    for (size_t i = 0; i < desired_state->node_count; i++)
        port->state.nodes[i].id = desired_state->nodes[i].id;
    for (size_t port_index = 0; port_index < ring->port_count; port_index++) {
        if (ring->ports[port_index].desired_state.id != desired_state->id)
            continue;
        port->state.reset_connection_count = ring->ports[port_index].state.reset_connection_count;
        for (size_t i = 0; i < desired_state->node_count; i++)
            copy_path_test_results(&ring->ports[port_index], port, i);
    }
}

void vrrp_forwarding_ring_set_desired_states(struct vrrp_forwarding_ring *ring,
                                             const struct net_lb_desired_states *desired_states,
                                             struct monotime now)
{
    struct vrrp_forwarding_ring_port ports[NET_LB_PORTS_MAX];

    if (desired_states->count == 0)
        vrrp_forwarding_ring_fini(ring);
    else if (ring->port_count == 0)
        (void)loop_timer_set(ring->loop, &ring->path_test_timer, now);
    for (size_t i = 0; i < desired_states->count; i++)
        build_port_state(ring, desired_states->items[i], &ports[i]);
    for (size_t i = 0; i < desired_states->count; i++) {
        ring->ports[i] = ports[i];
        ring->send_message(ring->owner, &vrrp_message_lb_state, &ports[i].state);
    }
    ring->port_count = desired_states->count;
}

void vrrp_forwarding_ring_init(struct vrrp_forwarding_ring *ring)
{
    ring->io = (struct loop_io){
        .name = "shared ports", .fd = -1, .handler = handle_readable, .owner = ring};
    loop_timer_init(&ring->path_test_timer, "test packets", handle_path_test_timer, ring);
}

void vrrp_forwarding_ring_fini(struct vrrp_forwarding_ring *ring)
{
    loop_timer_cancel(ring->loop, &ring->path_test_timer);
    close_sockets(ring);
}
