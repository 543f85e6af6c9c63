/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/admission.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "base/store_kind.h"
#include "vrrp/net/netlink/sockets.h"

#define RETRY_DELAY_NS NS_PER_MINUTE
#define POLLS_PER_S    10
/* Further transfers are counted, but their next request needs a unit of the allowance. */
#define LISTED_TRANSFERS_MAX 2048

static const struct net_nft_params nft_params = {
    .family = NFPROTO_INET,
    .table = NET_LB_GATE_TABLE_NAME,
    .has_owner_flag = true,
    .rejection_log_message = "cannot load the nftables rules that limit connections by memory",
    .open_failure_log_message = "cannot limit connections by memory",
};

/* Counting the busy connections. */

struct busy_connections {
    const struct net_lb_admission *admission;
    uint32_t transfer_count; /* Without queued uploads, which are only listed. */
    uint32_t upload_count;   /* The uploads among them that no server limits. */
    uint32_t request_count;  /* Active connections without a listed transfer. */
    size_t listed_count;
    struct net_challenge_ack_connection transfers[LISTED_TRANSFERS_MAX];
};

static const struct net_lb_desired_state *
find_limited_port(const struct net_lb_admission *admission, uint16_t number)
{
    for (size_t i = 0; i < admission->port_count; i++) {
        const struct net_lb_desired_state *port = &admission->port_bindings[i].desired_state;

        if (port->download_mib > 0 && port->port == number)
            return port;
    }
    return NULL;
}

static bool is_from_node_proxy(const struct net_socket *socket)
{
    char text[ADDRESS_TEXT_BYTES];

    address_format_host(&socket->local_address, text);
    return strcmp(text, NODE_PROXY_ADDRESS) == 0;
}

static void list_transfer(struct busy_connections *busy, const struct net_socket *socket)
{
    if (busy->listed_count < LISTED_TRANSFERS_MAX)
        busy->transfers[busy->listed_count++] = (struct net_challenge_ack_connection){
            .target = socket->remote_address,
            .peer = socket->local_address,
            .target_port = socket->remote_port,
            .peer_port = socket->local_port,
        };
}

static void count_transfer(void *owner, const struct net_socket *socket)
{
    struct busy_connections *busy = owner;
    const struct net_lb_desired_state *port =
        find_limited_port(busy->admission, socket->local_port);
    const struct tcp_statistics *statistics = &socket->statistics;

    if (!port || is_from_node_proxy(socket))
        return;
    if (port->queues_uploads &&
        net_lb_capacity_is_queued(statistics, socket->unacked_bytes, socket->unread_bytes)) {
        list_transfer(busy, socket);
    } else if (net_lb_capacity_has_transfer(statistics, socket->unacked_bytes)) {
        list_transfer(busy, socket);
        busy->transfer_count++;
        busy->upload_count += !port->queues_uploads && net_lb_capacity_is_upload(statistics);
    }
}

static void count_request(void *owner, const struct net_challenge_ack_connection *connection,
                          uint32_t sequence_number)
{
    struct busy_connections *busy = owner;

    (void)sequence_number;
    if (!bsearch(connection, busy->transfers, busy->listed_count, sizeof(*connection),
                 net_lb_connection_compare))
        busy->request_count++;
}

/* After an error, the connections that were missed are counted the next time. */
static void count_busy_connections(struct busy_connections *busy)
{
    (void)net_sockets_for_each(NET_SOCKETS_WITH_STATISTICS, count_transfer, busy);
    qsort(busy->transfers, busy->listed_count, sizeof(busy->transfers[0]),
          net_lb_connection_compare);
    net_lb_gate_for_each(busy->admission->query_socket, NET_LB_GATE_ACTIVE, count_request, busy);
}

static void count_waiting_request(void *owner,
                                  const struct net_challenge_ack_connection *connection,
                                  uint32_t sequence_number)
{
    uint32_t *count = owner;

    (void)connection;
    (void)sequence_number;
    (*count)++;
}

static uint32_t count_waiting_requests(const struct net_lb_admission *admission,
                                       struct monotime now)
{
    uint32_t count = 0;

    if (!monotime_is_deadline_reached(admission->prompt_until, now))
        net_lb_gate_for_each(admission->query_socket, NET_LB_GATE_WAITING, count_waiting_request,
                             &count);
    return count;
}

/* Returns the number of admissions since the previous call. */
static uint32_t read_counters(struct net_lb_admission *admission, struct monotime now)
{
    const struct net_lb_gate_counters previous = admission->counters;

    net_lb_gate_read_counters(admission->query_socket, &admission->counters);
    if (admission->counters.delayed != previous.delayed) {
        admission->has_delayed = true;
        admission->prompt_until = monotime_add(now, NET_LB_GATE_WAITING_TIMEOUT_S * NS_PER_S);
    }
    const uint32_t admitted_count = (uint32_t)(admission->counters.admitted - previous.admitted);
    admission->allowance.used += admitted_count;
    return admitted_count;
}

/* Installing the table and the allowance. */

static void forget_commands(char **installed)
{
    free(*installed);
    *installed = NULL;
}

void net_lb_admission_close(struct net_lb_admission *admission)
{
    loop_timer_cancel(admission->loop, &admission->poll_timer);
    net_nft_close(admission->nft);
    admission->nft = NULL;
    forget_commands(&admission->installed_table);
    forget_commands(&admission->installed_allowance);
    admission->counters = (struct net_lb_gate_counters){0};
}

/* An allowance that is not renewed would lock the clients out, so a failure removes the table. */
static void suspend_limit(struct net_lb_admission *admission, struct monotime now)
{
    admission->retry_at = monotime_add(now, RETRY_DELAY_NS);
    /* Without a table the handle stays, so that a rejection is logged only once. */
    if (admission->installed_table)
        net_lb_admission_close(admission);
}

/*
 * Runs `commands` unless they equal `*installed`, and takes ownership of them. Returns 1 if they
 * ran, 0 if they were installed already, or a negative errno.
 */
static int install(struct net_lb_admission *admission, char *commands, char **installed,
                   struct monotime now)
{
    if (!commands)
        return -ENOMEM;
    if (*installed && strcmp(commands, *installed) == 0) {
        free(commands);
        return 0;
    }
    int r = net_nft_ensure_open(admission->loop, &nft_params, &admission->nft);
    if (r == 0)
        r = net_nft_run(admission->nft, commands, now);
    if (r < 0) {
        free(commands);
        return r;
    }
    free(*installed);
    *installed = commands;
    return 1;
}

static int install_table(struct net_lb_admission *admission, struct monotime now)
{
    char *commands = net_lb_gate_format_table(admission->port_bindings, admission->port_count);
    const int r = install(admission, commands, &admission->installed_table, now);

    if (r > 0) {
        forget_commands(&admission->installed_allowance);
        admission->allowance = (struct net_lb_allowance){0};
        /* An old libnftables rejects these sets. There are then no prompts or reservations. */
        (void)net_nft_run_optional(admission->nft, net_lb_gate_format_waiting_sets(), now);
    }
    return r;
}

static uint32_t compute_limit(const struct net_lb_admission *admission,
                              const struct busy_connections *busy)
{
    const uint32_t download_mib = admission->download_mib;

    return net_lb_capacity_compute_limit(
        net_lb_capacity_charge_uploads(admission->node_memory, download_mib, busy->upload_count),
        net_lb_capacity_charge_uploads(admission->unit_memory, download_mib, busy->upload_count),
        download_mib, busy->transfer_count);
}

static int renew_allowance(struct net_lb_admission *admission, const struct busy_connections *busy,
                           struct monotime now)
{
    admission->admitted_before_count = admission->counters.admitted;
    admission->busy_count = busy->transfer_count + busy->request_count;
    /* The count may have missed the connections that were admitted while it ran. */
    const uint32_t late_count = read_counters(admission, now);
    admission->waiting_count = count_waiting_requests(admission, now);
    const struct net_lb_allowance fresh = net_lb_capacity_grant(
        admission->limit, admission->busy_count + late_count, admission->waiting_count);

    if (net_lb_capacity_can_keep(admission->allowance, fresh))
        return 0;
    /* Even the same commands must run again, because that resets the kernel's count. */
    if (admission->allowance.used > 0)
        forget_commands(&admission->installed_allowance);
    admission->allowance = fresh;
    return install(admission,
                   net_lb_gate_format_allowance(fresh, busy->transfers, busy->listed_count),
                   &admission->installed_allowance, now);
}

/* The work between two updates. */

/* Each poll prompts another part of the clients, which spreads their retransmissions. */
static void prompt_client(void *owner, const struct net_challenge_ack_connection *connection,
                          uint32_t sequence_number)
{
    const struct net_lb_admission *admission = owner;
    const struct segment dropped = {
        .from = connection->target,
        .to = connection->peer,
        .from_port = connection->target_port,
        .to_port = connection->peer_port,
        .sequence_number = sequence_number,
        .flags = TCP_SEGMENT_ACK,
    };

    /* After an error, the client merely retransmits later. */
    if (sequence_number % POLLS_PER_S == admission->poll_count % POLLS_PER_S)
        (void)raw_sockets_send_unreachable(admission->raw_sockets, &dropped);
}

static int schedule_poll(struct net_lb_admission *admission, struct monotime now)
{
    return loop_timer_set(admission->loop, &admission->poll_timer,
                          monotime_add(now, NS_PER_S / POLLS_PER_S));
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_lb_admission *admission = timer->owner;
    int r = schedule_poll(admission, now);

    admission->poll_count++;
    (void)read_counters(admission, now);
    if (r == 0 && net_lb_capacity_is_running_low(admission->allowance)) {
        struct busy_connections busy = {.admission = admission};

        count_busy_connections(&busy);
        /*
         * A poll can only lower the limit. A new transfer takes time to show in the available
         * memory, and one that has ended or paused may not have freed any.
         */
        admission->limit = MIN(admission->limit, compute_limit(admission, &busy));
        r = renew_allowance(admission, &busy, now);
    }
    if (r < 0)
        suspend_limit(admission, now);
    else if (!monotime_is_deadline_reached(admission->prompt_until, now))
        net_lb_gate_for_each(admission->query_socket, NET_LB_GATE_WAITING, prompt_client,
                             admission);
}

void net_lb_admission_init(struct net_lb_admission *admission)
{
    loop_timer_init(&admission->poll_timer, "admission", handle_poll_timer, admission);
}

/* The update. */

static uint32_t find_largest_download_mib(const struct net_lb_admission *admission)
{
    uint32_t mib = 0;

    for (size_t i = 0; i < admission->port_count; i++)
        mib = MAX(mib, admission->port_bindings[i].desired_state.download_mib);
    return mib;
}

static bool is_server_unit(const char *name)
{
    static const char registry_prefix[] = "regha-registry@";

    return store_kind_is_unit(name) || strncmp(name, registry_prefix, strlen(registry_prefix)) == 0;
}

static int enforce_limit(struct net_lb_admission *admission, struct memory_amount node_memory,
                         bool has_traffic, struct monotime now)
{
    struct busy_connections busy = {.admission = admission};
    int r = install_table(admission, now);

    if (r > 0)
        r = schedule_poll(admission, now);
    if (r < 0)
        return r;
    (void)read_counters(admission, now);
    const bool is_quiet = !has_traffic && admission->installed_allowance &&
                          admission->busy_count == 0 &&
                          admission->counters.admitted == admission->admitted_before_count;
    if (!is_quiet)
        count_busy_connections(&busy);
    admission->node_memory = node_memory;
    admission->unit_memory = memory_read_units("", is_server_unit);
    admission->download_mib = find_largest_download_mib(admission);
    admission->limit = compute_limit(admission, &busy);
    return renew_allowance(admission, &busy, now);
}

bool net_lb_admission_update(struct net_lb_admission *admission, bool has_traffic,
                             struct monotime now, struct net_lb_admission_status *ret_status)
{
    struct memory_amount node_memory;

    if (find_largest_download_mib(admission) == 0 || memory_read("", &node_memory) < 0) {
        net_lb_admission_close(admission);
        return false;
    }
    if (!monotime_is_deadline_reached(admission->retry_at, now))
        return false;
    if (enforce_limit(admission, node_memory, has_traffic, now) < 0) {
        suspend_limit(admission, now);
        return false;
    }
    *ret_status = (struct net_lb_admission_status){
        .limit = admission->limit,
        .is_full = admission->busy_count + admission->waiting_count >= admission->limit,
        .has_delayed = admission->has_delayed,
    };
    admission->has_delayed = false;
    return true;
}
