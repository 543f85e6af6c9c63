/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/peers.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "vrrp/seal.h"
#include "vrrp/timers.h"

/*
 * the virtual routers of a node, as its peer frames list them.
 *
 * An Active whose link is down cannot send an advert there. Its peer frames may take another way,
 * and say the same as that advert would: priority 0. One leaves at the end of the pass in which the
 * link went down. Then a Backup waits for its Skew_Time only, and not for the Active_Down_Interval.
 *
 * This works for the first VRRP_PEER_ROUTERS virtual routers of a node, and only for a VRID that is
 * on one interface of the node.
 */

#define SAME_STANDSTILL_NS (1 * NS_PER_S) /* each node tells of it, in several frames */

static void put_those(const struct vrrp_routers *routers, bool resigned,
                      struct vrrp_peer_frame *frame)
{
    for (const struct vrrp_router *router = routers->first;
         router && frame->router_count < VRRP_PEER_ROUTERS; router = router->next)
        if (router->resigned == resigned)
            frame->routers[frame->router_count++] = (struct vrrp_peer_router){
                .vrid = router->params.vrid,
                .family = router->params.family,
                .state = (uint8_t)vrrp_router_state(router),
                .priority = resigned ? 0 : router->fsm->conditions.priority,
            };
}

/* Resignations first: if there is no room for all, they are what peers wait for. */
void vrrp_peers_put_routers(const struct vrrp_routers *routers, struct vrrp_peer_frame *frame)
{
    put_those(routers, true, frame);
    put_those(routers, false, frame);
}

static bool is_same(const struct vrrp_peer_router *a, const struct vrrp_peer_router *b)
{
    return a->vrid == b->vrid && a->family == b->family;
}

/* The only one of that VRID and family, or NULL. */
static const struct vrrp_peer_router *find_only(const struct vrrp_peer_frame *frame,
                                                const struct vrrp_peer_router *like)
{
    const struct vrrp_peer_router *found = NULL;

    for (size_t at = 0; at < frame->router_count; at++) {
        if (!is_same(&frame->routers[at], like))
            continue;
        if (found)
            return NULL;
        found = &frame->routers[at];
    }
    return found;
}

/* Whether the sender of `frame` is Active of `router`, on any interface. */
static bool vrrp_peer_routers_is_active(const struct vrrp_peer_frame *frame,
                                        const struct vrrp_peer_router *router)
{
    for (size_t at = 0; at < frame->router_count; at++)
        if (is_same(&frame->routers[at], router) && frame->routers[at].state == VRRP_ACTIVE)
            return true;
    return false;
}

const struct vrrp_peer_router *vrrp_peers_find_resigned(const struct vrrp_peer_frame *before,
                                                        const struct vrrp_peer_frame *frame,
                                                        size_t which)
{
    const struct vrrp_peer_router *listed = &frame->routers[which];
    const struct vrrp_peer_router *former = find_only(before, listed);

    if (listed->priority != 0 || listed->state != VRRP_INITIALIZE || !find_only(frame, listed))
        return NULL;
    return former && former->state == VRRP_ACTIVE ? former : NULL;
}

/* The only one of that VRID and family, or NULL. */
static struct vrrp_router *find_ours(const struct vrrp_routers *routers,
                                     const struct vrrp_peer_router *like)
{
    struct vrrp_router *found = NULL;

    for (struct vrrp_router *router = routers->first; router; router = router->next) {
        if (router->params.vrid != like->vrid || router->params.family != like->family)
            continue;
        if (found)
            return NULL;
        found = router;
    }
    return found;
}

/* A node has resigned from `former`. If it is the Active that our router follows, the router is
 * told. */
/* A node has one address for frames and another one for adverts: the Active is known by its
 * priority. */
static void vrrp_peer_routers_resign(const struct vrrp_routers *routers,
                                     const struct vrrp_peer_router *former, struct monotime now)
{
    const struct vrrp_router *router = find_ours(routers, former);

    if (router && former->priority == router->fsm->active_priority)
        vrrp_group_peer_resigned(router->group, now);
}

/* The last advert of any router that this node has taken over from; 0: there is none. */
static struct monotime vrrp_peer_routers_followed(const struct vrrp_routers *routers)
{
    struct monotime last = {0};

    for (const struct vrrp_router *router = routers->first; router; router = router->next)
        if (vrrp_router_state(router) == VRRP_ACTIVE && router->fsm->last_heard.ns > last.ns)
            last = router->fsm->last_heard;
    return last;
}

/* `frame` shows that our clock stood still: tell the routers of which its sender is Active. */
static void vrrp_peer_routers_replace(const struct vrrp_routers *routers,
                                      const struct vrrp_peer_frame *frame, struct monotime now)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_REPLACED,
        .followed = {frame->times.followed_ns},
    };

    for (size_t at = 0; at < frame->router_count; at++) {
        const struct vrrp_peer_router *listed = &frame->routers[at];
        const struct vrrp_router *router = find_ours(routers, listed);

        /* A degraded peer would be relieved at once. */
        if (router && find_only(frame, listed) && listed->state == VRRP_ACTIVE &&
            listed->priority > VRRP_PRIORITY_DEGRADED_MAX)
            vrrp_group_handle(router->group, &event, now);
    }
}

/* Log and report that our clock has lost so much against that of `node`. */
static void vrrp_peer_routers_note_standstill(struct vrrp_routers *routers, const char *node,
                                              int64_t lost_ns, struct monotime now)
{
    if (monotime_since(routers->shared.stood_still, now) < SAME_STANDSTILL_NS)
        return;
    routers->shared.stood_still = now;
    log_warning("this machine stood still, and its clock with it", "at_least_ms=%lld seen_by=%s",
                (long long)(lost_ns / NS_PER_MS), node);
    for (struct vrrp_router *router = routers->first; router; router = router->next)
        vrrp_router_note_status(router);
}

/* Exchange of peer frames, and peer liveness. */

#define LOG_EVERY_NS   (60 * NS_PER_S)
#define REPLY_EVERY_NS (10 * NS_PER_MS)
#define SEALED_MOST    (VRRP_PEER_FRAME_MOST + VRRP_SEAL_BYTES)
/* A flood must not keep the deadlines from running. */
#define DATAGRAMS_MAX     64
#define PRIORITY_CONTROL  6
#define OUTSIDER_EVERY_NS (100 * NS_PER_MS)

static struct vrrp_peer_self self_of(const struct vrrp_peers *peers, struct monotime now)
{
    return (struct vrrp_peer_self){
        .incarnation = peers->incarnation,
        .random = vrrp_seal_random(),
        .heartbeat_ns = peers->goal.heartbeat_ns,
        .next_ns = monotime_since(now, peers->frames.deadline),
    };
}

static void mark(struct vrrp_peers *peers, size_t at)
{
    peers->nodes[at].dirty = peers->routers->shared.pending = true;
}

/* Sending. */

static void send_frame(struct vrrp_peers *peers, size_t at, struct vrrp_peer_frame *frame,
                       struct monotime now)
{
    const struct vrrp_cluster_goal *goal = &peers->goal;
    const struct vrrp_seal_route route = {
        .from = goal->nodes[goal->self].address,
        .to = goal->nodes[at].address,
    };
    uint8_t plain[VRRP_PEER_FRAME_BYTES], sealed[SEALED_MOST];
    struct sockaddr_storage to;
    const socklen_t to_bytes = address_to_socket(&route.to, goal->port, 0, &to);

    frame->counter = ++peers->counter;
    frame->leaving = peers->leaving;
    vrrp_peers_put_routers(peers->routers, frame);
    frame->times = vrrp_standstill_tell(&peers->nodes[at].standstill, frame->to,
                                        vrrp_peer_routers_followed(peers->routers), now);
    frame->blob_bytes = goal->blob_bytes;
    memcpy(frame->blob, goal->blob, goal->blob_bytes);
    const int length = wire_encode(&vrrp_peer_frame_layout, frame, plain, sizeof(plain));
    if (length < 0)
        abort(); /* the buffer is made for the largest */
    const size_t sealed_bytes =
        vrrp_seal_wrap(&goal->keys[0], &route, plain, (size_t)length, sealed);
    if (sendto(peers->io.fd, sealed, sealed_bytes, MSG_DONTWAIT | MSG_NOSIGNAL,
               (const struct sockaddr *)&to, to_bytes) < 0)
        peers->send_errors++; /* a node that gets no frame reports this one as silent */
}

static void send_to_all(struct vrrp_peers *peers, struct monotime now)
{
    for (size_t at = 0; at < peers->goal.node_count; at++) {
        const struct vrrp_peer_self self = self_of(peers, now);
        struct vrrp_peer_frame frame = {0};

        if (at == peers->goal.self)
            continue;
        vrrp_peer_frame_address(&peers->nodes[at].peer, &self, &frame);
        send_frame(peers, at, &frame, now);
    }
}

/* Receiving. */

static size_t find_node(const struct vrrp_peers *peers, const struct address *address)
{
    size_t at = 0;

    while (at < peers->goal.node_count && !vrrp_cluster_node_is(&peers->goal.nodes[at], address))
        at++;
    return at;
}

static void log_reachable(const struct vrrp_peers *peers, size_t at)
{
    const char *name = peers->goal.nodes[at].name;

    if (peers->nodes[at].view.reachable)
        log_info("a node is reachable", "node=%s", name);
    else if (peers->nodes[at].peer.leaving)
        log_info("a node is leaving", "node=%s", name);
    else
        log_warning("no frames from a node any more" LOG_ID("a node has fallen silent"), "node=%s",
                    name);
}

/* Report what has changed by time or by a packet, not each sign of life. */
static void check_liveness(struct vrrp_peers *peers, struct monotime now)
{
    struct monotime next = MONOTIME_NEVER;

    for (size_t at = 0; at < peers->goal.node_count; at++) {
        struct vrrp_peers_node *node = &peers->nodes[at];
        const struct vrrp_liveness_view before = node->view;

        node->view = vrrp_liveness_judge(&node->peer.liveness, now);
        next = monotime_earlier(next, vrrp_liveness_deadline(&node->peer.liveness, now));
        if (node->view.missed.ns != before.missed.ns || node->view.silent != before.silent)
            mark(peers, at);
        if (node->view.reachable == before.reachable)
            continue;
        node->since = now;
        mark(peers, at);
        log_reachable(peers, at);
    }
    if (next.ns == MONOTIME_NEVER.ns)
        loop_timer_cancel(peers->routers->shared.loop, &peers->liveness);
    else
        (void)loop_timer_set(peers->routers->shared.loop, &peers->liveness, next);
}

static void handle_liveness(struct loop_timer *timer, struct monotime now)
{
    check_liveness(timer->owner, now);
}

/* An advert, of a node or of any other router. */
static void handle_advert(void *owner, const struct vrrp_advert *advert, struct monotime now)
{
    struct vrrp_peers *peers = owner;
    const size_t at = find_node(peers, &advert->sender);

    if (at == peers->goal.node_count || at == peers->goal.self)
        return;
    vrrp_liveness_advert(&peers->nodes[at].peer.liveness,
                         advert->priority == 0 ? 0 : advert->advert_interval_ns, advert->heard);
    check_liveness(peers, now);
}

/* Rejections of other hosts are counted at this node's own index. */
static void reject(struct vrrp_peers *peers, size_t at, enum vrrp_frame_drop drop,
                   const struct address *source, struct monotime now)
{
    struct vrrp_peers_node *node = &peers->nodes[at];
    char text[ADDRESS_TEXT_BYTES];
    uint64_t suppressed;

    node->peer.rejected[drop]++;
    if (log_limit_pass(&node->rejected, LOG_EVERY_NS, now, &suppressed))
        log_warning("peer frame rejected", "reason=%s source=%s suppressed=%llu",
                    vrrp_message_frame_drop_name(drop), address_format_host(source, text),
                    (unsigned long long)suppressed);
}

static bool is_news(const struct vrrp_peer_frame *frame, const struct vrrp_peer_frame *last)
{
    return frame->from != last->from || frame->leaving != last->leaving ||
           frame->router_count != last->router_count || frame->blob_bytes != last->blob_bytes ||
           memcmp(frame->routers, last->routers, sizeof(frame->routers)) != 0 ||
           memcmp(frame->blob, last->blob, frame->blob_bytes) != 0;
}

/* Where two nodes are Active it is not known which of them we follow. */
static bool is_active_elsewhere(const struct vrrp_peers *peers, size_t but,
                                const struct vrrp_peer_router *router)
{
    for (size_t at = 0; at < peers->goal.node_count; at++)
        if (at != but && at != peers->goal.self &&
            vrrp_peer_routers_is_active(&peers->nodes[at].last, router))
            return true;
    return false;
}

static void hear_resignations(struct vrrp_peers *peers, size_t at,
                              const struct vrrp_peer_frame *frame, struct monotime now)
{
    for (size_t which = 0; which < frame->router_count; which++) {
        const struct vrrp_peer_router *former =
            vrrp_peers_find_resigned(&peers->nodes[at].last, frame, which);
        if (former && !is_active_elsewhere(peers, at, former))
            vrrp_peer_routers_resign(peers->routers, former, now);
    }
}

static void reply(struct vrrp_peers *peers, size_t at, const struct vrrp_peer_frame *asked,
                  struct monotime now)
{
    struct vrrp_peers_node *node = &peers->nodes[at];
    const struct vrrp_peer_self self = self_of(peers, now);
    struct vrrp_peer_frame frame = {0};

    if (!monotime_reached(node->next_reply, now))
        return;
    node->next_reply = monotime_add(now, REPLY_EVERY_NS);
    vrrp_peer_frame_reply(&node->peer, &self, asked, &frame);
    send_frame(peers, at, &frame, now);
}

void vrrp_peers_hear(struct vrrp_peers *peers, size_t at, const struct vrrp_peer_frame *frame,
                     struct monotime now)
{
    const struct vrrp_peer_self self = self_of(peers, now);
    struct vrrp_peers_node *node = &peers->nodes[at];
    bool wants_reply;
    const enum vrrp_frame_drop drop =
        vrrp_peer_frame_judge(&node->peer, frame, &self, now, &wants_reply);

    if (wants_reply)
        reply(peers, at, frame, now);
    if (drop != VRRP_FRAME_ACCEPTED)
        return;
    const struct monotime got = monotime_now(); /* the frame may be younger than `now` */
    const int64_t lost_ns = vrrp_standstill_lost_ns(&frame->times, got);
    if (lost_ns > node->lost_ns)
        node->lost_ns = lost_ns;
    vrrp_standstill_hear(&node->standstill, frame->from, frame->times.clock_ns, got);
    if (frame->from == node->last.from)
        hear_resignations(peers, at, frame, now);
    if (is_news(frame, &node->last))
        mark(peers, at);
    node->last = *frame;
    check_liveness(peers, now);
}

/* A node that this one's configuration lacks has our key; anybody else is none of our business. */
static void try_stranger(struct vrrp_peers *peers, const struct vrrp_sealed *sealed,
                         const struct vrrp_seal_route *route, struct monotime now)
{
    uint8_t plain[SEALED_MOST];

    if (sealed->length_bytes < VRRP_SEAL_BYTES + WIRE_HEADER_BYTES ||
        sealed->length_bytes > SEALED_MOST || !monotime_reached(peers->next_outsider, now))
        return;
    peers->next_outsider = monotime_add(now, OUTSIDER_EVERY_NS);
    if (vrrp_seal_unwrap(sealed, route, plain) < 0)
        return;
    peers->outsider = route->from;
    peers->outsider_at = now;
}

static void open_frame(struct vrrp_peers *peers, const uint8_t *bytes, size_t length,
                       const struct address *source, struct monotime now)
{
    const struct vrrp_cluster_goal *goal = &peers->goal;
    const size_t at = find_node(peers, source);
    const struct vrrp_seal_route route = {.from = *source, .to = goal->nodes[goal->self].address};
    const struct vrrp_sealed sealed = {bytes, length, goal->keys, goal->key_count};
    uint8_t plain[SEALED_MOST];
    struct vrrp_peer_frame frame;

    if (at == goal->node_count)
        try_stranger(peers, &sealed, &route, now);
    if (at == goal->node_count || at == goal->self) {
        reject(peers, goal->self, VRRP_FRAME_STRANGER, source, now);
        return;
    }
    if (length < VRRP_SEAL_BYTES + WIRE_HEADER_BYTES || length > SEALED_MOST) {
        reject(peers, at, VRRP_FRAME_LENGTH, source, now);
        return;
    }
    const int plain_bytes = vrrp_seal_unwrap(&sealed, &route, plain);
    const enum vrrp_frame_drop drop =
        plain_bytes < 0 ? VRRP_FRAME_SEAL
                        : vrrp_peer_frame_decode(plain, (size_t)plain_bytes, &frame);
    if (drop == VRRP_FRAME_ACCEPTED)
        vrrp_peers_hear(peers, at, &frame, now);
    else
        reject(peers, at, drop, source, now);
}

/* Many frames have waited, and the last one says whether the node is Active still. */
static void check_standstill(struct vrrp_peers *peers, struct monotime now)
{
    for (size_t at = 0; at < peers->goal.node_count; at++) {
        struct vrrp_peers_node *node = &peers->nodes[at];

        if (node->lost_ns == 0)
            continue;
        vrrp_peer_routers_note_standstill(peers->routers, peers->goal.nodes[at].name, node->lost_ns,
                                          now);
        vrrp_peer_routers_replace(peers->routers, &node->last, now);
        node->lost_ns = 0;
    }
}

static void read_frames(void *owner, struct monotime now)
{
    struct vrrp_peers *peers = owner;
    uint8_t bytes[SEALED_MOST + 1];
    struct sockaddr_storage from;

    for (int count = 0; count < DATAGRAMS_MAX && peers->io.fd >= 0; count++) {
        socklen_t from_bytes = sizeof(from);
        const ssize_t length = recvfrom(peers->io.fd, bytes, sizeof(bytes), MSG_DONTWAIT,
                                        (struct sockaddr *)&from, &from_bytes);
        if (length < 0 && errno == EAGAIN)
            break;
        if (length < 0)
            continue; /* the error of an earlier frame: no process listens at its port */
        const struct address source = address_from_socket(&from);
        open_frame(peers, bytes, (size_t)length, &source, now);
    }
    check_standstill(peers, now);
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    read_frames(io->owner, now);
}

/* Life. */

static void close_socket(struct vrrp_peers *peers)
{
    if (peers->io.fd < 0)
        return;
    loop_io_stop(peers->routers->shared.loop, &peers->io);
    close(peers->io.fd);
    peers->io.fd = -1;
}

static int bind_socket(const struct vrrp_cluster_goal *goal)
{
    struct sockaddr_storage own;
    const socklen_t own_bytes =
        address_to_socket(&goal->nodes[goal->self].address, goal->port, 0, &own);
    const int fd = socket(own.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -errno;
    /* Without it frames only lose their preference in queues. */
    (void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &(int){PRIORITY_CONTROL}, sizeof(int));
    if (bind(fd, (const struct sockaddr *)&own, own_bytes) < 0) {
        const int failed = -errno;
        close(fd);
        return failed;
    }
    return fd;
}

/* The address may be added after this process has started: it is tried again at each heartbeat. */
static void open_socket(struct vrrp_peers *peers, struct monotime now)
{
    const int fd = bind_socket(&peers->goal);
    uint64_t suppressed;

    if (fd < 0) {
        if (log_limit_pass(&peers->failed, LOG_EVERY_NS, now, &suppressed))
            log_warning("peer frames cannot be exchanged", "port=%u error=\"%s\"", peers->goal.port,
                        strerror(-fd));
        return;
    }
    peers->io = (struct loop_io){
        .name = "peer frames", .fd = fd, .handle = handle_readable, .owner = peers};
    if (loop_io_start(peers->routers->shared.loop, &peers->io, LOOP_READ) == 0)
        return;
    close(fd);
    peers->io.fd = -1;
}

static void handle_frames(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_peers *peers = timer->owner;
    const struct vrrp_timers_adverts adverts = vrrp_routers_adverts(peers->routers);

    (void)loop_timer_set(peers->routers->shared.loop, timer,
                         vrrp_timers_next_frame(peers->goal.heartbeat_ns, &adverts, now));
    if (peers->io.fd < 0)
        open_socket(peers, now);
    if (peers->io.fd >= 0)
        send_to_all(peers, now);
}

int vrrp_peers_init(struct vrrp_peers *peers, struct vrrp_routers *routers, struct err *err)
{
    memset(peers, 0, sizeof(*peers));
    peers->io.fd = -1;
    peers->routers = routers;
    if (vrrp_seal_init() < 0)
        return err_set(err, EIO, "libsodium finds no randomness");
    peers->incarnation = vrrp_seal_random();
    loop_timer_init(&peers->frames, "peer frames", handle_frames, peers);
    loop_timer_init(&peers->liveness, "peer liveness", handle_liveness, peers);
    routers->shared.heard = handle_advert;
    routers->shared.read_frames = read_frames;
    routers->shared.peers = peers;
    return 0;
}

void vrrp_peers_fini(struct vrrp_peers *peers)
{
    close_socket(peers);
    loop_timer_cancel(peers->routers->shared.loop, &peers->frames);
    loop_timer_cancel(peers->routers->shared.loop, &peers->liveness);
    vrrp_seal_forget(&peers->goal, sizeof(peers->goal));
}

/* The state of a node that stays moves to its new index. */
static void move_nodes(struct vrrp_peers *peers, const struct vrrp_cluster_goal *goal)
{
    struct vrrp_peers_node *former = calloc(VRRP_CLUSTER_NODES, sizeof(*former));

    if (former)
        memcpy(former, peers->nodes, sizeof(peers->nodes));
    memset(peers->nodes, 0, sizeof(peers->nodes));
    for (size_t at = 0; former && at < goal->node_count; at++) {
        const size_t place = find_node(peers, &goal->nodes[at].address);
        if (place < peers->goal.node_count)
            peers->nodes[at] = former[place];
    }
    free(former); /* without memory all nodes are challenged anew, which takes a heartbeat */
}

void vrrp_peers_want(struct vrrp_peers *peers, const struct vrrp_cluster_goal *goal,
                     struct monotime now)
{
    struct vrrp_cluster_goal *known = &peers->goal;

    if (!goal) {
        vrrp_peers_fini(peers);
        return;
    }
    const bool same_socket =
        known->node_count > 0 && known->port == goal->port &&
        address_is_same(&known->nodes[known->self].address, &goal->nodes[goal->self].address);
    const bool news =
        known->blob_bytes != goal->blob_bytes || memcmp(known->blob, goal->blob, goal->blob_bytes);

    if (!same_socket)
        close_socket(peers);
    if (known->node_count != goal->node_count ||
        memcmp(known->nodes, goal->nodes, sizeof(goal->nodes)) != 0)
        move_nodes(peers, goal);
    *known = *goal;
    for (size_t at = 0; at < goal->node_count; at++)
        mark(peers, at);
    check_liveness(peers, now);
    if (!same_socket || news)
        (void)loop_timer_set(peers->routers->shared.loop, &peers->frames, now);
}

void vrrp_peers_flush(struct vrrp_peers *peers, struct monotime now)
{
    if (peers->routers->shared.resigned && peers->io.fd >= 0)
        send_to_all(peers, now);
    peers->routers->shared.resigned = false;
}

void vrrp_peers_leave(struct vrrp_peers *peers, struct monotime now)
{
    peers->leaving = true;
    if (peers->io.fd >= 0)
        send_to_all(peers, now);
}

size_t vrrp_peers_count(const struct vrrp_peers *peers)
{
    return peers->goal.node_count;
}

void vrrp_peers_state(const struct vrrp_peers *peers, size_t at, struct vrrp_peer_state *ret_state)
{
    const struct vrrp_peers_node *node = &peers->nodes[at];
    const struct vrrp_peer *peer = &node->peer;

    *ret_state = (struct vrrp_peer_state){
        .node = (uint8_t)at,
        .reachable = node->view.reachable,
        .leaving = peer->leaving,
        .seen_ns = peer->seen.ns,
        .since_ns = node->since.ns,
        .missed_ns = node->view.missed.ns,
        .silent = node->view.silent,
        .incarnation = at == peers->goal.self ? peers->incarnation : peer->incarnation,
        .received = peer->received,
        .router_count = node->last.router_count,
        .blob_bytes = node->last.blob_bytes,
    };
    if (at == peers->goal.self) {
        ret_state->outsider = peers->outsider;
        ret_state->outsider_ns = peers->outsider_at.ns;
    }
    memcpy(ret_state->name, peers->goal.nodes[at].name, sizeof(ret_state->name));
    memcpy(ret_state->rejected, peer->rejected, sizeof(ret_state->rejected));
    memcpy(ret_state->routers, node->last.routers, sizeof(ret_state->routers));
    memcpy(ret_state->blob, node->last.blob, node->last.blob_bytes);
}
