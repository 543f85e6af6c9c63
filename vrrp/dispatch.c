/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/dispatch.h"

#include <net/if.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "vrrp/group.h"

/*
 * Log messages about dropped packets are limited to one per interval for each source address and
 * drop reason. The table of sources has a fixed size, so a host that forges source addresses cannot
 * flood the log.
 */

#define DISCARD_LOG_INTERVAL_NS (30 * NS_PER_S)
#define VRID_OFFSET             1

static bool is_log_slot_free(const struct vrrp_discard_log_slot *slot, struct monotime now)
{
    return slot->drop_reason == VRRP_ACCEPTED ||
           monotime_is_deadline_reached(slot->log_limit.next_allowed_at, now);
}

/*
 * Returns the log rate limit slot for this source address and drop reason. Reuses an empty or
 * expired slot if needed, and returns NULL if the table is full.
 */
static struct vrrp_discard_log_slot *find_log_slot(struct vrrp_discard_log *discard_log,
                                                   const struct address *source,
                                                   enum vrrp_drop_reason drop_reason,
                                                   struct monotime now)
{
    struct vrrp_discard_log_slot *free_slot = NULL;

    for (size_t i = 0; i < VRRP_DISCARD_LOG_SLOTS; i++) {
        struct vrrp_discard_log_slot *slot = &discard_log->slots[i];
        if (slot->drop_reason == drop_reason && address_is_same(&slot->source, source))
            return slot;
        if (is_log_slot_free(slot, now) && (!free_slot || slot->drop_reason == VRRP_ACCEPTED))
            free_slot = slot;
    }
    if (free_slot)
        *free_slot = (struct vrrp_discard_log_slot){.source = *source, .drop_reason = drop_reason};
    return free_slot;
}

/*
 * An advert with an unknown VRID is not a fault, because other virtual routers may use the same
 * segment. It is logged once at info level, and afterwards at debug level.
 */
static enum log_level choose_log_level(const struct vrrp_discard_log_slot *slot)
{
    if (slot->drop_reason != VRRP_DROP_UNKNOWN_VRID)
        return LOG_LEVEL_WARNING;
    return slot->log_limit.next_allowed_at.ns == 0 ? LOG_LEVEL_INFO : LOG_LEVEL_DEBUG;
}

static void log_discarded_packet(struct vrrp_discard_log *discard_log, const char *interface,
                                 enum vrrp_drop_reason drop_reason,
                                 const struct vrrp_datagram *datagram, struct monotime now)
{
    struct vrrp_discard_log_slot *slot =
        find_log_slot(discard_log, &datagram->source, drop_reason, now);
    char source[ADDRESS_TEXT_BYTES];
    char quoted_interface[4 * IFNAMSIZ];
    uint64_t suppressed_count;

    if (!slot) {
        discard_log->unlogged_count++;
        return;
    }
    const enum log_level level = choose_log_level(slot);
    if (!log_limit_allows(&slot->log_limit, DISCARD_LOG_INTERVAL_NS, now, &suppressed_count))
        return;
    log_write(level, "VRRP packet discarded",
              "reason=%s interface=%s source=%s vrid=%u ttl=%u length=%zu suppressed=%llu "
              "unheard=%llu",
              vrrp_message_drop_name(drop_reason),
              log_quote(interface, quoted_interface, sizeof(quoted_interface)),
              address_format_host(&datagram->source, source),
              datagram->length_bytes > VRID_OFFSET ? datagram->bytes[VRID_OFFSET] : 0,
              datagram->ttl, datagram->length_bytes, (unsigned long long)suppressed_count,
              (unsigned long long)discard_log->unlogged_count);
    discard_log->unlogged_count = 0;
}

/* Dispatch of received adverts. */

/* Used only for prefetching, so a different actual cache line size is harmless. */
#define CACHE_LINE_BYTES        64
#define FAILURE_LOG_INTERVAL_NS (60 * NS_PER_S)
#define POLL_INTERVAL_NS        (1 * NS_PER_MS)
/*
 * Limit on receive batches per read. It exceeds what the socket can queue, so the socket is
 * normally empty afterwards. During a flood, the limit keeps the timers from starving.
 */
#define BATCHES_PER_READ_MAX (VRRP_SOCKET_QUEUED_PACKETS_MAX / VRRP_SOCKET_BATCH_SIZE + 1)

static void handle_poll_timer(struct loop_timer *timer, struct monotime now);

static struct vrrp_advert_receiver *get_family_receiver(struct vrrp_dispatcher *dispatch,
                                                        uint8_t family)
{
    return &dispatch->receivers[family == AF_INET6];
}

struct vrrp_dispatcher *vrrp_dispatch_new(struct vrrp_process_context *context,
                                          struct vrrp_socket_batch *batch, const char *interface)
{
    struct vrrp_dispatcher *dispatch = calloc(1, sizeof(*dispatch));

    if (!dispatch)
        return NULL;
    dispatch->context = context;
    dispatch->receive_buffers = batch;
    memcpy(dispatch->interface, interface, strnlen(interface, IFNAMSIZ - 1));
    memcpy(dispatch->unmatched_counters.interface, dispatch->interface, IFNAMSIZ);
    get_family_receiver(dispatch, AF_INET)->family = AF_INET;
    get_family_receiver(dispatch, AF_INET6)->family = AF_INET6;
    for (size_t i = 0; i < VRRP_DISPATCH_FAMILY_COUNT; i++) {
        struct vrrp_advert_receiver *rx = &dispatch->receivers[i];

        rx->dispatch = dispatch;
        rx->io.fd = -1;
        loop_timer_init(&rx->poll_timer, "adverts in a row", handle_poll_timer, rx);
    }
    return dispatch;
}

static void close_socket(struct vrrp_advert_receiver *rx)
{
    if (rx->io.fd < 0)
        return;
    loop_timer_cancel(rx->dispatch->context->loop, &rx->poll_timer);
    loop_io_close(rx->dispatch->context->loop, &rx->io);
    rx->ifindex = 0;
    rx->accepted_vrids = (struct vrrp_filter_vrid_set){{0}};
}

void vrrp_dispatch_free(struct vrrp_dispatcher *dispatch)
{
    if (!dispatch)
        return;
    for (size_t i = 0; i < VRRP_DISPATCH_FAMILY_COUNT; i++)
        close_socket(&dispatch->receivers[i]);
    free(dispatch);
}

bool vrrp_dispatch_can_receive(const struct vrrp_dispatcher *dispatch,
                               const struct vrrp_params *params)
{
    return vrrp_filter_has_vrid(&dispatch->receivers[params->family == AF_INET6].accepted_vrids,
                                params->vrid);
}

void vrrp_dispatch_register_router(struct vrrp_dispatcher *dispatch,
                                   const struct vrrp_params *params, struct vrrp_router *router)
{
    struct vrrp_advert_receiver *rx = get_family_receiver(dispatch, params->family);
    struct vrrp_router **slot = &rx->routers[params->vrid];

    rx->router_count += (router != NULL);
    rx->router_count -= (*slot != NULL);
    *slot = router;
}

bool vrrp_dispatch_has_no_routers(const struct vrrp_dispatcher *dispatch)
{
    for (size_t i = 0; i < VRRP_DISPATCH_FAMILY_COUNT; i++)
        if (dispatch->receivers[i].router_count > 0)
            return false;
    return true;
}

static struct vrrp_filter_vrid_set collect_configured_vrids(const struct vrrp_advert_receiver *rx)
{
    struct vrrp_filter_vrid_set vrids = {{0}};

    for (unsigned vrid = 0; vrid < VRRP_DISPATCH_VRID_COUNT; vrid++)
        if (rx->routers[vrid])
            vrrp_filter_add_vrid(&vrids, (uint8_t)vrid);
    return vrids;
}

enum vrrp_drop_reason vrrp_dispatch_packet(struct vrrp_dispatcher *dispatch,
                                           const struct vrrp_datagram *datagram,
                                           struct monotime now)
{
    const struct vrrp_process_context *context = dispatch->context;
    struct vrrp_router *router = NULL;
    struct vrrp_advert advert;
    uint8_t vrid = 0;
    enum vrrp_drop_reason drop_reason =
        datagram->bytes ? vrrp_packet_check_header(datagram, &vrid) : VRRP_DROP_BAD_IP_HEADER;

    if (drop_reason == VRRP_ACCEPTED) {
        router = get_family_receiver(dispatch, datagram->source.family)->routers[vrid];
        drop_reason = router ? vrrp_router_receive_packet(router, datagram, &advert, now)
                             : VRRP_DROP_UNKNOWN_VRID;
    }
    if (drop_reason == VRRP_ACCEPTED) {
        /*
         * An Active router reads pending heartbeats before it handles the advert. They may show
         * that the sender took over while this process was stalled.
         */
        if (context->read_heartbeats && vrrp_router_state(router) == VRRP_ACTIVE)
            context->read_heartbeats(context->peers, now);
        if (context->on_advert)
            context->on_advert(context->peers, &advert, now);
        vrrp_group_handle_advert(router, &advert, now);
        return drop_reason;
    }
    if (!router)
        dispatch->unmatched_counters.discarded[drop_reason]++;
    log_discarded_packet(&dispatch->discard_log, dispatch->interface, drop_reason, datagram, now);
    return drop_reason;
}

/*
 * Converts a packet's kernel timestamp to monotonic time. The timestamp uses the wall clock, which
 * may jump. To limit the error, the result is clamped between the last time the socket was empty
 * and `now`.
 */
static struct monotime compute_arrival_time(const struct vrrp_advert_receiver *rx,
                                            int64_t timestamp_ns, int64_t wall_ns,
                                            struct monotime now)
{
    const int64_t max_age_ns = monotime_since(rx->last_drained_at, now);
    int64_t age_ns = timestamp_ns > 0 ? wall_ns - timestamp_ns : 0;

    if (age_ns > max_age_ns)
        age_ns = max_age_ns;
    return age_ns > 0 ? monotime_add(now, -age_ns) : now;
}

static void prefetch_memory(const void *memory, size_t length_bytes)
{
    const char *end = (const char *)memory + length_bytes;
    const char *line = (const char *)memory - (uintptr_t)memory % CACHE_LINE_BYTES;

    for (; line < end; line += CACHE_LINE_BYTES)
        __builtin_prefetch(line, 1);
}

/*
 * Prefetches the router structs for a batch of adverts, so that their cache misses overlap.
 * Hundreds of virtual routers do not fit in the CPU cache.
 */
static void prefetch_routers(const struct vrrp_advert_receiver *rx,
                             const struct vrrp_datagram *datagrams, int count)
{
    const struct vrrp_router *routers[VRRP_SOCKET_BATCH_SIZE];
    int router_count = 0;

    for (int i = 0; i < count; i++) {
        uint8_t vrid;

        if (!datagrams[i].bytes ||
            vrrp_packet_check_header(&datagrams[i], &vrid) != VRRP_ACCEPTED || !rx->routers[vrid])
            continue;
        const struct vrrp_router *router = rx->routers[vrid];
        prefetch_memory(router, offsetof(struct vrrp_router, params.addresses[1]));
        prefetch_memory(router->params.peers, sizeof(router->params.peers[0]));
        prefetch_memory(&router->counters.adverts_received,
                        sizeof(router->counters.adverts_received));
        routers[router_count++] = router;
    }
    for (int i = 0; i < router_count; i++)
        prefetch_memory(routers[i]->group, sizeof(struct vrrp_group));
}

static int receive_batch(struct vrrp_advert_receiver *rx, struct monotime now)
{
    struct vrrp_socket_batch *batch = rx->dispatch->receive_buffers;
    struct vrrp_datagram datagrams[VRRP_SOCKET_BATCH_SIZE];
    const int count = vrrp_socket_receive(rx->io.fd, batch);
    const int64_t wall_ns = wall_clock_ns();

    for (int i = 0; i < count; i++) {
        if (vrrp_socket_extract_datagram(batch, i, rx->family, &datagrams[i]) != VRRP_ACCEPTED)
            datagrams[i] = (struct vrrp_datagram){0};
        datagrams[i].received_at =
            compute_arrival_time(rx, vrrp_socket_timestamp_ns(batch, i), wall_ns, now);
    }
    if (count > 1)
        prefetch_routers(rx, datagrams, count);
    for (int i = 0; i < count; i++)
        (void)vrrp_dispatch_packet(rx->dispatch, &datagrams[i], now);
    return count;
}

/*
 * Reads and dispatches the queued packets. Returns whether any packet was read. A read error from a
 * removed device is ignored, because the link event closes the socket.
 */
static bool read_queued_packets(struct vrrp_advert_receiver *rx, struct monotime now)
{
    int count = receive_batch(rx, now);
    const bool got_packets = count > 0;

    for (int batch = 1; batch < BATCHES_PER_READ_MAX && count == VRRP_SOCKET_BATCH_SIZE; batch++)
        count = receive_batch(rx, now);
    if (count < VRRP_SOCKET_BATCH_SIZE)
        rx->last_drained_at = now;
    return got_packets;
}

/*
 * Reads adverts as soon as they arrive. If they arrive less than POLL_INTERVAL_NS apart, switches
 * to periodic polling.
 */
static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    struct vrrp_advert_receiver *rx = io->owner;
    const bool is_burst = monotime_since(rx->last_wakeup_at, now) < POLL_INTERVAL_NS;

    (void)events;
    rx->last_wakeup_at = now;
    if (read_queued_packets(rx, now) && is_burst &&
        loop_timer_set(rx->dispatch->context->loop, &rx->poll_timer,
                       monotime_add(now, POLL_INTERVAL_NS)) == 0)
        (void)loop_io_start(rx->dispatch->context->loop, io, 0);
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_advert_receiver *rx = timer->owner;
    struct loop *loop = rx->dispatch->context->loop;

    if (!read_queued_packets(rx, now) ||
        loop_timer_set(loop, timer, monotime_add(now, POLL_INTERVAL_NS)) < 0)
        (void)loop_io_start(loop, &rx->io, LOOP_READ);
}

void vrrp_dispatch_drain_sockets(struct vrrp_dispatcher *dispatch, struct monotime deadline,
                                 struct monotime now)
{
    for (size_t i = 0; i < VRRP_DISPATCH_FAMILY_COUNT; i++) {
        struct vrrp_advert_receiver *rx = &dispatch->receivers[i];

        if (rx->io.fd >= 0 && !monotime_is_deadline_reached(deadline, rx->last_drained_at))
            (void)read_queued_packets(rx, now);
    }
}

static void log_listen_failure(struct vrrp_advert_receiver *rx, const struct err *err,
                               struct monotime now)
{
    uint64_t suppressed_count;

    if (log_limit_allows(&rx->failure_log_limit, FAILURE_LOG_INTERVAL_NS, now, &suppressed_count))
        log_warning("cannot listen for VRRP advertisements", "interface=%s reason=\"%s\"",
                    rx->dispatch->interface, err->text);
}

static bool open_socket(struct vrrp_advert_receiver *rx, unsigned ifindex, struct monotime now)
{
    const struct vrrp_socket_iface iface = {
        .interface = rx->dispatch->interface, .ifindex = ifindex, .family = rx->family};
    const struct vrrp_filter_vrid_set vrids = collect_configured_vrids(rx);
    struct err err;
    const int fd = vrrp_socket_open_for_receiving(&iface, &vrids, &err);

    if (fd < 0) {
        log_listen_failure(rx, &err, now);
        return false;
    }
    rx->io = (struct loop_io){.name = "adverts", .fd = fd, .handler = handle_readable, .owner = rx};
    rx->ifindex = ifindex;
    rx->last_drained_at = now;
    rx->accepted_vrids = vrids;
    if (loop_io_start(rx->dispatch->context->loop, &rx->io, LOOP_READ) == 0)
        return true;
    close_socket(rx);
    return false;
}

static bool update_filter(struct vrrp_advert_receiver *rx, struct monotime now)
{
    const struct vrrp_filter_vrid_set vrids = collect_configured_vrids(rx);
    struct err err;

    if (memcmp(&vrids, &rx->accepted_vrids, sizeof(vrids)) == 0)
        return true;
    if (vrrp_socket_set_filter(rx->io.fd, rx->family, &vrids, &err) < 0) {
        log_listen_failure(rx, &err, now);
        return false;
    }
    rx->accepted_vrids = vrids;
    return true;
}

static bool update_receive_socket(struct vrrp_advert_receiver *rx, unsigned ifindex,
                                  struct monotime now)
{
    if (rx->router_count == 0)
        ifindex = 0;
    if (rx->io.fd >= 0 && rx->ifindex == ifindex)
        return update_filter(rx, now);
    close_socket(rx);
    return ifindex == 0 || open_socket(rx, ifindex, now);
}

bool vrrp_dispatch_update_sockets(struct vrrp_dispatcher *dispatch, struct monotime now)
{
    const struct net_link *link =
        vrrp_net_cache_find_link(&dispatch->context->net_cache, dispatch->interface);
    bool are_sockets_ready = true;

    for (size_t i = 0; i < VRRP_DISPATCH_FAMILY_COUNT; i++)
        are_sockets_ready &=
            update_receive_socket(&dispatch->receivers[i], link ? link->ifindex : 0, now);
    return are_sockets_ready;
}
