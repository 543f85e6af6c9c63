/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/sender.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "vrrp/net/message.h"

#define FENCING_KEEPALIVE_BYTES 8
/*
 * How long the result of a source address check is cached, so that one check suffices for all
 * routers in an event loop iteration.
 */
#define SOURCE_CHECK_CACHE_TTL_NS (20 * NS_PER_MS)

void vrrp_sender_init(struct vrrp_sender *sender, struct vrrp_transmitter *tx)
{
    *sender = (struct vrrp_sender){.tx = tx};
}

/* Drops one reference to a send socket, and closes the socket if it was the last. */

static void release_socket(struct vrrp_transmitter *tx, struct vrrp_send_socket *socket)
{
    struct vrrp_send_socket **link = &tx->first_socket;

    if (--socket->refcount > 0) {
        vrrp_socket_limit_send_queue(socket->fd, socket->refcount);
        return;
    }
    while (*link != socket)
        link = &(*link)->next;
    *link = socket->next;
    close(socket->fd);
    free(socket);
}

static bool is_same_socket(const struct vrrp_send_socket *a, const struct vrrp_send_socket *b)
{
    return a->ifindex == b->ifindex && address_is_same(&a->source, &b->source) &&
           address_is_same(&a->destination, &b->destination);
}

/*
 * Returns a reference to the send socket with the interface, source and destination of
 * `socket_key`, opening it if needed. On failure returns NULL with the reason in `err`.
 */
static struct vrrp_send_socket *acquire_socket(struct vrrp_transmitter *tx,
                                               const struct vrrp_socket_iface *iface,
                                               const struct vrrp_send_socket *socket_key,
                                               struct err *err)
{
    struct vrrp_send_socket *socket = tx->first_socket;

    while (socket && !is_same_socket(socket, socket_key))
        socket = socket->next;
    if (!socket) {
        const int fd = vrrp_socket_open_for_sending(iface, &socket_key->source, err);
        if (fd < 0)
            return NULL;
        socket = malloc(sizeof(*socket));
        if (!socket) {
            close(fd);
            (void)err_set(err, ENOMEM, "out of memory for a socket");
            return NULL;
        }
        *socket = *socket_key;
        socket->fd = fd;
        socket->can_set_mark = vrrp_socket_can_set_mark(fd);
        socket->next = tx->first_socket;
        tx->first_socket = socket;
    }
    vrrp_socket_limit_send_queue(socket->fd, ++socket->refcount);
    return socket;
}

void vrrp_sender_close(struct vrrp_sender *sender)
{
    if (!sender->tx)
        return;
    /* Send queued packets while their sockets are still open. */
    vrrp_outbox_flush(&sender->tx->outbox);
    for (size_t i = 0; i < sender->socket_count; i++)
        release_socket(sender->tx, sender->sockets[i]);
    vrrp_sender_init(sender, sender->tx);
}

static size_t list_destinations(const struct vrrp_params *params,
                                struct address destinations[VRRP_SENDER_SOCKETS_MAX])
{
    size_t count = 0;

    destinations[count++] = vrrp_packet_multicast_group(params->family);
    if (params->transport == VRRP_TRANSPORT_MULTICAST)
        return count;
    for (size_t i = 0; i < params->peer_count; i++)
        destinations[count++] = params->peers[i];
    for (size_t i = 0; i < params->foreign_router_count; i++)
        destinations[count++] = params->foreign_routers[i];
    return count;
}

static bool are_sockets_up_to_date(const struct vrrp_sender *sender, unsigned ifindex,
                                   const struct address *source, const struct address *destinations,
                                   size_t count)
{
    if (!sender->is_open || sender->ifindex != ifindex || sender->socket_count != count ||
        !address_is_same(&sender->source, source))
        return false;
    for (size_t i = 0; i < count; i++)
        if (!address_is_same(&sender->sockets[i]->destination, &destinations[i]))
            return false;
    return true;
}

bool vrrp_sender_is_source_usable(struct vrrp_transmitter *tx, const char *interface,
                                  unsigned ifindex, const struct address *source,
                                  struct monotime now)
{
    const struct vrrp_socket_iface iface = {
        .interface = interface, .ifindex = ifindex, .family = source->family};
    struct vrrp_source_check_cache *source_check_cache = &tx->source_check_cache;

    if (source_check_cache->ifindex != ifindex ||
        !address_is_same(&source_check_cache->source, source) ||
        monotime_since(source_check_cache->checked_at, now) >= SOURCE_CHECK_CACHE_TTL_NS)
        *source_check_cache = (struct vrrp_source_check_cache){
            ifindex, *source, now, vrrp_socket_is_source_usable(&iface, source)};
    return source_check_cache->is_usable;
}

int vrrp_sender_configure(struct vrrp_sender *sender, const struct vrrp_params *params,
                          const struct vrrp_socket_iface *iface, const struct address *source,
                          struct err *err)
{
    struct address destinations[VRRP_SENDER_SOCKETS_MAX];
    const size_t count = list_destinations(params, destinations);

    if (are_sockets_up_to_date(sender, iface->ifindex, source, destinations, count))
        return 0;
    vrrp_sender_close(sender);
    for (size_t i = 0; i < count; i++) {
        const struct vrrp_send_socket socket_key = {
            .ifindex = iface->ifindex, .source = *source, .destination = destinations[i]};
        sender->sockets[i] = acquire_socket(sender->tx, iface, &socket_key, err);
        if (!sender->sockets[i]) {
            vrrp_sender_close(sender);
            return -EIO;
        }
        sender->socket_count++;
    }
    sender->is_open = true;
    sender->ifindex = iface->ifindex;
    sender->source = *source;
    sender->can_set_mark = sender->sockets[0]->can_set_mark;
    return 1;
}

/*
 * Returns the packet mark by which the self-fencing rules recognise this router's adverts; 0 for a
 * resignation or without self-fencing.
 */

static uint32_t compute_packet_mark(const struct vrrp_sender *sender,
                                    const struct vrrp_params *params, uint8_t priority)
{
    if (!sender->can_set_mark || params->fencing_timeout_ns == 0 || priority == 0)
        return 0;
    return NET_ADVERT_MARK_BASE | (params->family == AF_INET6 ? NET_ADVERT_MARK_IPV6_BIT : 0U) |
           params->vrid;
}

static struct vrrp_outbox_packet *add_outbox_packet(const struct vrrp_sender *sender,
                                                    size_t socket_index)
{
    const struct vrrp_send_socket *socket = sender->sockets[socket_index];
    struct vrrp_outbox_packet *packet = vrrp_outbox_add_packet(&sender->tx->outbox);

    packet->fd = socket->fd;
    packet->destination_bytes =
        address_to_sockaddr(&socket->destination, 0, socket->ifindex, &packet->destination);
    packet->on_error = NULL;
    packet->owner = NULL;
    return packet;
}

/*
 * Queues a dummy packet that renews the self-fencing timeout. The self-fencing rules drop it, and
 * the resulting send error is ignored. It has VRRP version 0, so other routers discard it if it
 * escapes while the rules are being replaced.
 */
static void queue_fencing_keepalive(const struct vrrp_sender *sender,
                                    const struct vrrp_params *params, uint8_t priority)
{
    const uint8_t bytes[FENCING_KEEPALIVE_BYTES] = {0, params->vrid, priority};
    const uint32_t mark = compute_packet_mark(sender, params, priority);

    if (mark == 0)
        return;
    struct vrrp_outbox_packet *packet = add_outbox_packet(sender, 0);
    packet->mark = mark | NET_ADVERT_MARK_KEEPALIVE_BIT;
    packet->length_bytes = sizeof(bytes);
    memcpy(packet->bytes, bytes, sizeof(bytes));
}

void vrrp_sender_queue_advert(const struct vrrp_sender *sender, const struct vrrp_params *params,
                              const struct vrrp_advert *advert,
                              const struct vrrp_sender_options *options)
{
    const bool is_multicast = params->transport == VRRP_TRANSPORT_MULTICAST;
    /*
     * A reload may have just switched the router to unicast, with the sockets for the peers not
     * open yet. An advert that is due in the meantime is sent by multicast.
     */
    const bool use_multicast_group = is_multicast || sender->socket_count == 1;

    for (size_t i = use_multicast_group ? 0 : 1; i < sender->socket_count; i++) {
        struct vrrp_outbox_packet *packet = add_outbox_packet(sender, i);
        packet->mark = compute_packet_mark(sender, params, advert->priority);
        packet->on_error = options->on_error;
        packet->owner = options->owner;
        packet->length_bytes =
            vrrp_packet_encode(params, advert, &sender->sockets[i]->destination, packet->bytes);
    }
    if (!is_multicast && options->send_fencing_keepalive)
        queue_fencing_keepalive(sender, params, advert->priority);
}
