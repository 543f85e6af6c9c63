/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/breaker/breaker.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "vrrp/net/breaker/rules.h"
#include "vrrp/net/clients/challenge_ack.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/sockets.h"
#include "vrrp/net/netlink/string_builder.h"

#define CONNECTION_SCAN_INTERVAL_NS (10 * NS_PER_S)
/*
 * After a peer is blocked, the next socket count waits this long, so that the storage requests that
 * were stalled get the CPU first.
 */
#define CONNECTION_SCAN_DELAY_AFTER_BLOCK_NS (1 * NS_PER_S)
/* Maximum number of forwarded connections that are actively reset when a peer is blocked. */
#define FORWARDED_CONNECTION_RESETS_MAX 256

struct net_breaker {
    struct net_breaker_params params;
    struct loop *loop;
    struct net_nft *nft;
    struct nl_sock *query_socket; /* Netlink socket, used only to update nftables set elements. */
    struct raw_sockets raw_sockets;
    struct net_breaker_desired_state desired_state;
    /* Per peer: when the nftables set element that blocks it expires. */
    struct monotime blocked_until[NET_BREAKER_PEERS_MAX];
    /* Per peer: it was just blocked, and the sockets to it must be destroyed. */
    bool is_newly_blocked[NET_BREAKER_PEERS_MAX];
    bool is_counting_sockets[NET_BREAKER_PEERS_MAX]; /* The peer's sockets are being counted. */
    bool has_table; /* The nftables table for the current peers is installed. */
    /* The warning that sockets cannot be destroyed has been logged. */
    bool has_logged_no_sock_destroy;
    struct net_breaker_status status;
    struct net_breaker_status last_sent_status;
    /* Fires when the earliest nftables set element expires. */
    struct loop_timer block_expiry_timer;
    struct loop_timer connection_scan_timer;
};

const struct net_breaker_status *net_breaker_status(const struct net_breaker *breaker)
{
    return &breaker->last_sent_status;
}

static void report_status(struct net_breaker *breaker, struct monotime now)
{
    for (size_t i = 0; i < breaker->desired_state.peer_count; i++)
        breaker->status.peers[i].is_breaker_open =
            !monotime_is_deadline_reached(breaker->blocked_until[i], now);
    if (memcmp(&breaker->status, &breaker->last_sent_status, sizeof(breaker->status)) == 0)
        return;
    breaker->last_sent_status = breaker->status;
    breaker->params.send_message(breaker->params.owner, &net_message_breaker_status,
                                 &breaker->last_sent_status);
}

/* Matches a connection from this host to the peer, or from the peer to the same port here. */
static bool is_peer_socket(const struct net_socket *socket, const struct net_breaker_peer *peer)
{
    return (socket->remote_port == peer->port || socket->local_port == peer->port) &&
           address_is_same(&socket->remote_address, &peer->address);
}

static void count_or_destroy_socket(void *owner, const struct net_socket *socket)
{
    struct net_breaker *breaker = owner;

    if (socket->uid == breaker->params.exempt_uid)
        return;
    for (size_t i = 0; i < breaker->desired_state.peer_count; i++) {
        struct net_breaker_peer_status *peer_status = &breaker->status.peers[i];

        if (!is_peer_socket(socket, &breaker->desired_state.peers[i]))
            continue;
        /*
         * Count connections in both directions, because storage servers send requests over either.
         */
        if (breaker->is_counting_sockets[i] && peer_status->socket_count < UINT16_MAX)
            peer_status->socket_count++;
        if (breaker->is_newly_blocked[i])
            peer_status->destroyed_socket_count += net_sockets_destroy(socket) == 0;
    }
}

static void log_peer_unblocked(const struct net_breaker_peer *peer)
{
    char address_text[ADDRESS_TEXT_BYTES];

    log_warning("circuit breaker closed: connections to a storage server are allowed again",
                "address=%s port=%u", address_format_host(&peer->address, address_text),
                peer->port);
}

/*
 * Logs each peer that was just blocked, with the time that blocking took since reghad's request
 * (typically 1 to 9 ms).
 */
static void log_blocked_peers(const struct net_breaker *breaker, struct monotime started_at)
{
    const int64_t elapsed_ns = monotime_since(started_at, monotime_now());
    char address_text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++)
        if (breaker->is_newly_blocked[i])
            log_warning("circuit breaker open: connections to a storage server are blocked" LOG_ID(
                            "connections to a storage peer are cut"),
                        "address=%s port=%u sockets=%u us=%lld",
                        address_format_host(&breaker->desired_state.peers[i].address, address_text),
                        breaker->desired_state.peers[i].port, breaker->status.peers[i].socket_count,
                        (long long)(elapsed_ns / NS_PER_US));
}

/*
 * Checks whether the kernel can destroy sockets. If it cannot, this logs a warning once and returns
 * 0, because the nftables rules still work.
 */
static int check_socket_destroy_support(struct net_breaker *breaker)
{
    const int r = net_sockets_check_destroy_support();

    if (r != -EOPNOTSUPP)
        return r;
    if (!breaker->has_logged_no_sock_destroy)
        log_warning(
            "this kernel cannot destroy sockets: connections to a blocked storage server are reset only when they next send data",
            "missing=CONFIG_INET_DIAG_DESTROY");
    breaker->has_logged_no_sock_destroy = true;
    return 0;
}

/*
 * Counts the sockets to each peer, and destroys those to peers that were just blocked. A peer that
 * was already blocked keeps its earlier count.
 */
static void count_and_destroy_peer_sockets(struct net_breaker *breaker, struct monotime now)
{
    int r = check_socket_destroy_support(breaker);

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++) {
        breaker->is_counting_sockets[i] =
            breaker->is_newly_blocked[i] ||
            monotime_is_deadline_reached(breaker->blocked_until[i], now);
        if (breaker->is_counting_sockets[i])
            breaker->status.peers[i].socket_count = 0;
    }
    if (r == 0)
        r = net_sockets_for_each(NET_SOCKETS_OPEN, count_or_destroy_socket, breaker);
    log_blocked_peers(breaker, now);
    breaker->status.is_supported = r == 0 && breaker->has_table;
    if (r != 0 && breaker->status.error == 0)
        breaker->status.error = -r;
}

/*
 * Returns the listing of the family's set, which is valid until the next nft command, or NULL.
 * nft 1.0.6 can run only one list command at a time.
 */
static const char *list_set(struct net_breaker *breaker, const char *set, uint8_t family,
                            struct monotime now)
{
    char command[64];

    if (!breaker->has_table ||
        strbuf_format_exact(command, sizeof(command),
                            "list set inet " NET_BREAKER_NFT_TABLE_NAME " %s%d\n", set,
                            family == AF_INET6 ? 6 : 4) < 0 ||
        net_nft_run(breaker->nft, command, now) < 0)
        return NULL;
    return net_nft_get_output(breaker->nft);
}

/*
 * Resets the connections that other hosts have to the peer through this host. A waiting client
 * sends nothing, so it is sent a spoofed SYN-ACK. Its reply then hits the nftables rule that resets
 * the connection.
 */
static void reset_forwarded_connections(struct net_breaker *breaker,
                                        const struct net_breaker_peer *peer, struct monotime now)
{
    const char *const set_listing =
        list_set(breaker, NET_BREAKER_FORWARDED_CONNECTION_SET, peer->address.family, now);
    struct net_challenge_ack_connection connections[FORWARDED_CONNECTION_RESETS_MAX];
    char address_text[ADDRESS_TEXT_BYTES];
    int error;

    if (set_listing == NULL)
        return;
    const size_t count = net_breaker_rules_parse_connections(set_listing, peer, connections,
                                                             FORWARDED_CONNECTION_RESETS_MAX);
    const size_t sent_count =
        net_challenge_ack_send_spoofed_syn_acks(&breaker->raw_sockets, connections, count, &error);
    if (error != 0)
        log_warning(
            "cannot reset some forwarded connections to a blocked storage server; they stay open until their TCP keepalive",
            "address=%s connections=%zu sent=%zu error=\"%s\"",
            address_format_host(&peer->address, address_text), count, sent_count, strerror(error));
    else if (count > 0)
        log_info("resetting forwarded connections to a blocked storage server",
                 "address=%s connections=%zu", address_format_host(&peer->address, address_text),
                 count);
}

/*
 * Finds out which peers other hosts reach through this host. The nftables set is listed once per
 * family, because nft's output can be read only once.
 */
static void detect_forwarded_traffic(struct net_breaker *breaker, uint8_t family,
                                     struct monotime now)
{
    const char *set_listing = NULL;

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++) {
        if (breaker->desired_state.peers[i].address.family != family)
            continue;
        if (set_listing == NULL)
            set_listing = list_set(breaker, NET_BREAKER_FORWARDED_PEER_SET, family, now);
        if (set_listing == NULL)
            return;
        breaker->status.peers[i].has_forwarded_traffic =
            net_breaker_rules_is_peer_listed(set_listing, &breaker->desired_state.peers[i]);
    }
}

/*
 * Updates the set of blocked peers directly over netlink, which is faster than libnftables. On
 * failure the caller falls back to install_with_libnftables().
 */
static bool update_blocked_peer_set(struct net_breaker *breaker, struct monotime now)
{
    struct net_nft_element elements[NET_BREAKER_PEERS_MAX];
    const struct net_nft_set_update change = {
        .family = NFPROTO_INET,
        .table = NET_BREAKER_NFT_TABLE_NAME,
        .set_names = net_breaker_rules_blocked_set_names,
        .set_count = ARRAY_SIZE(net_breaker_rules_blocked_set_names),
        .elements = elements,
        .element_count = net_breaker_rules_build_blocked_elements(
            &breaker->desired_state, breaker->blocked_until, now, elements),
    };

    return breaker->has_table && net_nft_elements_replace(breaker->query_socket, &change) == 0;
}

/*
 * Installs the set of blocked peers with libnftables, together with the table if it is missing, in
 * one transaction.
 */
static int install_with_libnftables(struct net_breaker *breaker, struct monotime now)
{
    char *nft_commands = net_breaker_rules_format_blocked_peers(&breaker->desired_state,
                                                                breaker->blocked_until, now);

    if (!breaker->has_table) {
        CLEANUP(cleanup_free_string)
        char *table =
            net_breaker_rules_format_table(&breaker->desired_state, breaker->params.exempt_uid);

        nft_commands = net_string_builder_prepend(table, nft_commands);
    }
    const int r = net_nft_run_and_free(breaker->nft, nft_commands, now);
    breaker->has_table = r == 0;
    return r;
}

/*
 * Installs the rules for the blocked peers. A failure is retried once, because another program may
 * just have removed the table.
 */
static void install_rules(struct net_breaker *breaker, struct monotime now)
{
    const bool had_table = breaker->has_table;
    int r = update_blocked_peer_set(breaker, now) ? 0 : install_with_libnftables(breaker, now);

    if (r < 0 && had_table)
        r = install_with_libnftables(breaker, now);
    breaker->status.error = -r;
    if (r == 0) {
        net_nft_rearm_rejection_logging(breaker->nft);
        return;
    }
    /*
     * Report no peer as blocked. Any set elements that remain in the kernel expire by themselves.
     */
    memset(breaker->blocked_until, 0, sizeof(breaker->blocked_until));
    memset(breaker->is_newly_blocked, 0, sizeof(breaker->is_newly_blocked));
    breaker->status.is_supported = false;
}

static void schedule_block_expiry(struct net_breaker *breaker, struct monotime now)
{
    struct monotime earliest_expiry = MONOTIME_NEVER;

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++)
        if (!monotime_is_deadline_reached(breaker->blocked_until[i], now))
            earliest_expiry = monotime_min(earliest_expiry, breaker->blocked_until[i]);
    /* If the timer cannot be set (-ENOMEM), the status is updated later. */
    (void)loop_timer_set(breaker->loop, &breaker->block_expiry_timer, earliest_expiry);
}

/*
 * Counts the sockets, resets the connections to peers that were just blocked, and plans a scan. A new
 * block runs only this part of the scan, because storage reads stall until the reset.
 */
static void reset_blocked_connections(struct net_breaker *breaker, int64_t scan_delay_ns,
                                      struct monotime now)
{
    count_and_destroy_peer_sockets(breaker, now);
    for (size_t i = 0; i < breaker->desired_state.peer_count; i++)
        if (breaker->is_newly_blocked[i])
            reset_forwarded_connections(breaker, &breaker->desired_state.peers[i], now);
    memset(breaker->is_newly_blocked, 0, sizeof(breaker->is_newly_blocked));
    /* If the timer cannot be set (-ENOMEM), the socket count resumes when the peers change. */
    (void)loop_timer_set(breaker->loop, &breaker->connection_scan_timer,
                         monotime_add(now, scan_delay_ns));
}

static void scan_connections(struct net_breaker *breaker, struct monotime now)
{
    reset_blocked_connections(breaker, CONNECTION_SCAN_INTERVAL_NS, now);
    detect_forwarded_traffic(breaker, AF_INET, now);
    detect_forwarded_traffic(breaker, AF_INET6, now);
}

static bool are_same_peers(const struct net_breaker_desired_state *a,
                           const struct net_breaker_desired_state *b)
{
    if (a->peer_count != b->peer_count)
        return false;
    for (size_t i = 0; i < a->peer_count; i++)
        if (a->peers[i].port != b->peers[i].port ||
            !address_is_same(&a->peers[i].address, &b->peers[i].address))
            return false;
    return true;
}

/*
 * Rebuilds the per-peer state for a new peer list. A peer keeps its status even if its index
 * changes.
 */
static void reindex_peer_state(struct net_breaker *breaker,
                               const struct net_breaker_desired_state *desired_state)
{
    const struct net_breaker_desired_state old_desired_state = breaker->desired_state;
    const struct net_breaker_status old_status = breaker->status;
    struct monotime blocked_until[NET_BREAKER_PEERS_MAX] = {{0}};

    /* Clear the padding too, because the status is compared with memcmp(). */
    memset(breaker->status.peers, 0, sizeof(breaker->status.peers));
    breaker->status.peer_count = desired_state->peer_count;
    for (size_t i = 0; i < desired_state->peer_count; i++) {
        struct net_breaker_peer_status *peer_status = &breaker->status.peers[i];

        peer_status->address = desired_state->peers[i].address;
        peer_status->port = desired_state->peers[i].port;
        for (size_t old_index = 0; old_index < old_desired_state.peer_count; old_index++) {
            if (peer_status->port != old_desired_state.peers[old_index].port ||
                !address_is_same(&peer_status->address,
                                 &old_desired_state.peers[old_index].address))
                continue;
            peer_status->destroyed_socket_count =
                old_status.peers[old_index].destroyed_socket_count;
            peer_status->has_forwarded_traffic = old_status.peers[old_index].has_forwarded_traffic;
            blocked_until[i] = breaker->blocked_until[old_index];
        }
    }
    memcpy(breaker->blocked_until, blocked_until, sizeof(blocked_until));
    breaker->has_table = false;
}

/*
 * Updates until when each peer is blocked. Returns true if any peer is blocked now or was blocked
 * before.
 */
static bool update_block_deadlines(struct net_breaker *breaker, struct monotime now)
{
    bool is_or_was_any_peer_blocked = false;

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++) {
        const bool was_blocked = !monotime_is_deadline_reached(breaker->blocked_until[i], now);
        const bool is_breaker_open =
            breaker->desired_state.peers[i].is_breaker_open &&
            net_breaker_rules_can_block_peer(&breaker->desired_state.peers[i]);

        is_or_was_any_peer_blocked |= was_blocked || is_breaker_open;
        breaker->is_newly_blocked[i] = is_breaker_open && !was_blocked;
        breaker->blocked_until[i] = is_breaker_open
                                        ? monotime_add(now, NET_BREAKER_BLOCK_LIFETIME_NS)
                                        : (struct monotime){0};
        if (was_blocked && !is_breaker_open)
            log_peer_unblocked(&breaker->desired_state.peers[i]);
    }
    return is_or_was_any_peer_blocked;
}

void net_breaker_remove_table(struct net_breaker *breaker, struct monotime now)
{
    /* net_nft_run() logs a failure. */
    if (breaker->nft != NULL)
        (void)net_nft_run(breaker->nft, NET_BREAKER_REMOVAL_COMMANDS, now);
    breaker->has_table = false;
    net_nft_close(breaker->nft);
    breaker->nft = NULL;
    loop_timer_cancel(breaker->loop, &breaker->block_expiry_timer);
    loop_timer_cancel(breaker->loop, &breaker->connection_scan_timer);
}

static void handle_table_lost(void *owner, struct monotime now)
{
    struct net_breaker *breaker = owner;

    bool was_removed;

    /* Ignore the return value, which is always true in this callback. */
    (void)net_nft_check_and_clear_table_loss(breaker->nft, &was_removed);
    if (was_removed)
        log_warning("another program removed the circuit breaker's nftables rules, restoring them",
                    "");
    breaker->has_table = false;
    install_rules(breaker, now);
    report_status(breaker, now);
}

static int open_nft(struct net_breaker *breaker)
{
    const struct net_nft_params params = {
        .family = NFPROTO_INET,
        .table = NET_BREAKER_NFT_TABLE_NAME,
        .rejection_log_message =
            "cannot load the circuit breaker's nftables rules; no storage server is blocked",
        .open_failure_log_message = "cannot set up the circuit breaker",
        .owner = breaker,
        .on_table_lost = handle_table_lost,
    };

    return net_nft_ensure_open(breaker->loop, &params, &breaker->nft);
}

void net_breaker_set_desired_state(struct net_breaker *breaker,
                                   const struct net_breaker_desired_state *desired_state,
                                   struct monotime now)
{
    const bool peers_changed = !are_same_peers(&breaker->desired_state, desired_state);

    if (peers_changed)
        reindex_peer_state(breaker, desired_state);
    breaker->desired_state = *desired_state;
    if (desired_state->peer_count == 0) {
        net_breaker_remove_table(breaker, now);
        report_status(breaker, now);
        return;
    }
    const int r = open_nft(breaker);
    if (r < 0) {
        breaker->status.error = -r;
        breaker->status.is_supported = false;
        report_status(breaker, now);
        return;
    }
    if (update_block_deadlines(breaker, now) || !breaker->has_table)
        install_rules(breaker, now);
    bool is_any_newly_blocked = false;
    for (size_t i = 0; i < desired_state->peer_count; i++)
        is_any_newly_blocked |= breaker->is_newly_blocked[i];
    if (peers_changed)
        scan_connections(breaker, now);
    else if (is_any_newly_blocked)
        reset_blocked_connections(breaker, CONNECTION_SCAN_DELAY_AFTER_BLOCK_NS, now);
    schedule_block_expiry(breaker, now);
    report_status(breaker, now);
}

static void handle_block_expiry_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_breaker *breaker = timer->owner;

    for (size_t i = 0; i < breaker->desired_state.peer_count; i++)
        if (breaker->blocked_until[i].ns != 0 &&
            monotime_is_deadline_reached(breaker->blocked_until[i], now)) {
            breaker->blocked_until[i] = (struct monotime){0};
            log_peer_unblocked(&breaker->desired_state.peers[i]);
        }
    schedule_block_expiry(breaker, now);
    report_status(breaker, now);
}

static void handle_connection_scan_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_breaker *breaker = timer->owner;

    scan_connections(breaker, now);
    report_status(breaker, now);
}

int net_breaker_open(struct loop *loop, const struct net_breaker_params *params,
                     struct net_breaker **ret_breaker, struct err *err)
{
    struct net_breaker *breaker = calloc(1, sizeof(*breaker));

    if (breaker == NULL)
        return err_set(err, ENOMEM, "out of memory for the circuit breaker");
    breaker->params = *params;
    breaker->loop = loop;
    loop_timer_init(&breaker->block_expiry_timer, "breaker lapse", handle_block_expiry_timer,
                    breaker);
    loop_timer_init(&breaker->connection_scan_timer, "breaker sockets",
                    handle_connection_scan_timer, breaker);
    raw_sockets_open(&breaker->raw_sockets);
    breaker->query_socket = net_nft_query_open_socket(err);
    if (breaker->query_socket == NULL) {
        net_breaker_close(breaker);
        return -EIO;
    }
    *ret_breaker = breaker;
    return 0;
}

void net_breaker_close(struct net_breaker *breaker)
{
    if (breaker == NULL)
        return;
    loop_timer_cancel(breaker->loop, &breaker->block_expiry_timer);
    loop_timer_cancel(breaker->loop, &breaker->connection_scan_timer);
    net_nft_close(breaker->nft);
    net_netlink_close(breaker->query_socket);
    raw_sockets_close(&breaker->raw_sockets);
    free(breaker);
}

void net_breaker_remove_stale_table(struct net_breaker *breaker, struct nl_sock *query_socket,
                                    struct monotime now)
{
    if (breaker->nft != NULL ||
        net_nft_query_table_exists(query_socket, NFPROTO_INET, NET_BREAKER_NFT_TABLE_NAME) != 1)
        return;
    log_info("removed stale circuit breaker rules left by a previous regha-net process", "");
    if (open_nft(breaker) == 0)
        net_breaker_remove_table(breaker, now);
}
