/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs ping probes: one ICMP echo per attempt, over an unprivileged ping socket.
 *
 * The kernel allows ping sockets only for the groups in net.ipv4.ping_group_range, which also
 * applies to IPv6. If reghad is in none of them, the probe reports that. Source: icmp(7).
 *
 * A host that drops pings still answers ARP, so for IPv4 the kernel's neighbour table is checked as
 * well. Netlink would give more detail and cover IPv6, but it blocks while devices are being
 * removed.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "probes/prober/echo.h"
#include "probes/prober/prober.h"
#include "probes/target_url.h"
#include "probes/verdict/verdict.h"

#define DATAGRAM_BYTES             512 /* Receive buffer size. A longer packet is not a reply to our request. */
#define DATAGRAMS_PER_CALLBACK_MAX 16 /* Maximum number of packets read in one callback. */

/*
 * If the host answered a ping within this time, a missing reply is a failure. Otherwise the host
 * may be dropping pings, and an ARP entry counts as success.
 */
#define ARP_FALLBACK_AFTER_SILENCE_NS (60 * NS_PER_S)

/* Not /proc/net, because a sandboxed service may see only the process directories in /proc. */
#define ARP_TABLE_PATH "/proc/self/net/arp"

struct ping_prober {
    struct probe_prober prober;
    struct in_addr target;         /* Set for IPv4 only. */
    struct monotime started_at;    /* Start of this attempt. */
    struct monotime last_reply_at; /* Time of the last echo reply; 0 if none. */
    struct loop_io io;             /* The ping socket; fd < 0 if closed. */
    struct probe_echo_request echo;
    /* Result to report if the attempt could not be started. */
    enum probe_transfer_result start_error;
    const char *detail; /* A static string. */
};

/* Late replies to previous requests are read and discarded. */
static void handle_socket(struct loop_io *io, unsigned events, struct monotime now)
{
    struct ping_prober *const ping_prober = io->owner;
    uint8_t datagram[DATAGRAM_BYTES];

    (void)events;
    for (int count = 0; count < DATAGRAMS_PER_CALLBACK_MAX; count++) {
        const ssize_t bytes = recv(io->fd, datagram, sizeof(datagram), 0);

        if (bytes < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (bytes < 0) {
            /* A router sent an ICMP error, or there is no route. */
            const enum probe_transfer_result transfer = probe_verdict_classify_errno(errno);

            ping_prober->detail = strerror(errno);
            loop_io_close(ping_prober->prober.loop, &ping_prober->io);
            ping_prober->prober.on_step_done(ping_prober->prober.owner, transfer, now);
            return;
        }
        if (probe_echo_is_reply(&ping_prober->echo, datagram, (size_t)bytes)) {
            ping_prober->last_reply_at = now;
            loop_io_close(ping_prober->prober.loop, &ping_prober->io);
            ping_prober->prober.on_step_done(ping_prober->prober.owner, PROBE_TRANSFER_DONE, now);
            return;
        }
    }
}

/* Parses the numeric address without using DNS. Returns 0 or a negative errno. */
static int parse_address(const struct probe_params *params, struct sockaddr_storage *ret_address,
                         socklen_t *ret_bytes)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
    char host[PROBE_TARGET_URL_HOST_BYTES];
    struct addrinfo *addresses = NULL;

    probe_target_url_get_ping_address(params, host);
    /*
     * The address syntax was validated earlier, so most likely the interface after the '%' does not
     * exist.
     */
    if (getaddrinfo(host, NULL, &hints, &addresses) != 0)
        return -ENODEV;
    memcpy(ret_address, addresses->ai_addr, addresses->ai_addrlen);
    *ret_bytes = addresses->ai_addrlen;
    freeaddrinfo(addresses);
    return 0;
}

/* Returns the socket, or a negative errno. */
static int open_socket(bool is_ipv6)
{
    const int family = is_ipv6 ? AF_INET6 : AF_INET;
    const int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                          is_ipv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);

    if (fd < 0)
        return -errno;
    /* Report the ICMP errors that routers send back. */
    (void)setsockopt(fd, is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP, is_ipv6 ? IPV6_RECVERR : IP_RECVERR,
                     &(int){1}, sizeof(int));
    return fd;
}

/* Stores a sentence fragment that explains why no request could be sent. Returns `code`. */
static int set_error_detail(struct ping_prober *ping_prober, int code)
{
    if (code == -EACCES || code == -EPERM)
        ping_prober->detail = "ping is not permitted; see net.ipv4.ping_group_range";
    else
        ping_prober->detail = code == -ENODEV ? "no such address or interface" : strerror(-code);
    return code;
}

static int send_echo(struct ping_prober *ping_prober, int fd,
                     const struct sockaddr_storage *address, socklen_t bytes)
{
    uint8_t request[PROBE_ECHO_PACKET_BYTES];

    probe_echo_encode(&ping_prober->echo, request);
    /* A connected socket reports errors and receives only from its target. */
    if (connect(fd, (const struct sockaddr *)address, bytes) < 0 ||
        send(fd, request, sizeof(request), 0) < 0)
        return -errno;
    return 0;
}

static int ping_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct ping_prober *const ping_prober = (struct ping_prober *)prober;
    struct sockaddr_storage address = {0};
    socklen_t bytes = 0;
    int r = parse_address(prober->params, &address, &bytes);

    (void)step;
    ping_prober->started_at = now;
    ping_prober->detail = "";
    ping_prober->start_error = PROBE_TRANSFER_LOCAL_ERROR;
    if (r < 0)
        return set_error_detail(ping_prober, r);
    ping_prober->echo.is_ipv6 = address.ss_family == AF_INET6;
    if (!ping_prober->echo.is_ipv6)
        ping_prober->target = ((const struct sockaddr_in *)&address)->sin_addr;
    ping_prober->echo.sequence++;
    CLEANUP(cleanup_close)
    int fd = open_socket(ping_prober->echo.is_ipv6);
    if (fd < 0)
        return set_error_detail(ping_prober, fd);
    r = send_echo(ping_prober, fd, &address, bytes);
    if (r < 0) {
        /*
         * A send error such as a missing route counts as a failure to reach the target, not as a
         * local error.
         */
        ping_prober->start_error = probe_verdict_classify_errno(-r);
        return set_error_detail(ping_prober, r);
    }
    ping_prober->io.fd = cleanup_take_fd(&fd);
    r = loop_io_start(prober->loop, &ping_prober->io, LOOP_READ);
    /* After an error, ping_stop() closes the socket. */
    return r < 0 ? set_error_detail(ping_prober, r) : 0;
}

/*
 * Returns true if the kernel has a complete ARP entry for the address. The kernel drops a neighbour
 * that does not answer ARP within a minute. Hosts behind a router are not in the table, and static
 * entries do not count.
 */
static bool has_arp_entry(struct in_addr address)
{
    char text[INET_ADDRSTRLEN], line[256];
    bool has_entry = false;
    CLEANUP(cleanup_fclose) FILE *arp_table = fopen(ARP_TABLE_PATH, "re");

    while (arp_table != NULL && !has_entry && fgets(line, sizeof(line), arp_table) != NULL) {
        struct in_addr entry_address;
        unsigned flags;

        has_entry = sscanf(line, "%15s %*s %x", text, &flags) == 2 &&
                    inet_pton(AF_INET, text, &entry_address) == 1 &&
                    entry_address.s_addr == address.s_addr && flags == ATF_COM;
    }
    return has_entry;
}

static void ping_get_observation(const struct probe_prober *prober,
                                 struct probe_observation *observation)
{
    const struct ping_prober *const ping_prober = (const struct ping_prober *)prober;
    const bool replied_recently =
        ping_prober->last_reply_at.ns != 0 &&
        monotime_since(ping_prober->last_reply_at, ping_prober->started_at) <
            ARP_FALLBACK_AFTER_SILENCE_NS;

    observation->stage = PROBE_STAGE_AWAIT_ECHO_REPLY;
    /*
     * Trust the ARP table only if an echo request was sent, because only that makes the kernel
     * refresh the entry.
     */
    observation->has_arp_entry = observation->transfer != PROBE_TRANSFER_DONE &&
                                 observation->transfer != PROBE_TRANSFER_LOCAL_ERROR &&
                                 !ping_prober->echo.is_ipv6 && !replied_recently &&
                                 has_arp_entry(ping_prober->target);
    if (observation->transfer == PROBE_TRANSFER_LOCAL_ERROR)
        observation->transfer = ping_prober->start_error;
    observation->detail = ping_prober->detail;
}

static void ping_stop(struct probe_prober *prober, struct monotime now)
{
    (void)now;
    loop_io_close(prober->loop, &((struct ping_prober *)prober)->io);
}

static int ping_open(struct probe_prober *prober)
{
    struct ping_prober *const ping_prober = (struct ping_prober *)prober;

    ping_prober->io = (struct loop_io){
        .name = "probe echo", .fd = -1, .handler = handle_socket, .owner = ping_prober};
    /* If getrandom() fails, the token stays 0 and only the sequence number identifies replies. */
    (void)!getrandom(&ping_prober->echo.token, sizeof(ping_prober->echo.token), GRND_NONBLOCK);
    return 0;
}

const struct probe_prober_ops probe_ping_prober_ops = {.prober_size_bytes =
                                                           sizeof(struct ping_prober),
                                                       .open = ping_open,
                                                       .start = ping_start,
                                                       .get_observation = ping_get_observation,
                                                       .stop = ping_stop};
