/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures how long the kernel alone takes to add many addresses: the lower bound for
 * announce_scale.py.
 *
 *     address_floor INTERFACE COUNT
 *
 * Adds 10.10.0.1/32 and the following addresses in batches of 32, as regha-net does, but without
 * netlink listeners or gratuitous ARP. Prints the milliseconds between the replies to the first and
 * the last batch, then removes the addresses.
 */
#include <arpa/inet.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define BATCH_SIZE           32
#define REQUEST_BYTES        128
#define VALID_LIFETIME_S     60  /* Address lifetime; removal can be slow on a busy host. */
#define ADDRESSES_PER_SUBNET 250 /* Number of addresses that differ only in their last byte. */

struct netlink {
    int fd;
    unsigned ifindex;
};

static double now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return 1e3 * (double)now.tv_sec + 1e-6 * (double)now.tv_nsec;
}

static void put_attribute(struct nlmsghdr *header, unsigned short type, const void *value,
                          size_t bytes)
{
    struct rtattr attribute = {(unsigned short)RTA_LENGTH(bytes), type};
    char *end = (char *)header + NLMSG_ALIGN(header->nlmsg_len);

    memcpy(end, &attribute, sizeof(attribute));
    memcpy(end + RTA_LENGTH(0), value, bytes);
    header->nlmsg_len = NLMSG_ALIGN(header->nlmsg_len) + (unsigned)RTA_ALIGN(attribute.rta_len);
}

static size_t write_request(const struct netlink *netlink, unsigned short type, unsigned i,
                            void *bytes)
{
    const struct ifaddrmsg address = {AF_INET, 32, 0, RT_SCOPE_UNIVERSE, netlink->ifindex};
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = VALID_LIFETIME_S,
                                           .ifa_valid = VALID_LIFETIME_S};
    const unsigned flags = IFA_F_NOPREFIXROUTE;
    const uint32_t host =
        htonl(0x0a0a0001U + (i / ADDRESSES_PER_SUBNET << 8) + i % ADDRESSES_PER_SUBNET);
    struct nlmsghdr *header = bytes;

    *header = (struct nlmsghdr){
        .nlmsg_len = NLMSG_LENGTH(sizeof(address)),
        .nlmsg_type = type,
        .nlmsg_flags =
            NLM_F_REQUEST | NLM_F_ACK | (type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0),
    };
    memcpy(NLMSG_DATA(header), &address, sizeof(address));
    put_attribute(header, IFA_LOCAL, &host, sizeof(host));
    put_attribute(header, IFA_ADDRESS, &host, sizeof(host));
    put_attribute(header, IFA_FLAGS, &flags, sizeof(flags));
    put_attribute(header, IFA_CACHEINFO, &lifetime, sizeof(lifetime));
    return NLMSG_ALIGN(header->nlmsg_len);
}

/* Sends one batch of requests and waits until the kernel has acknowledged all of them. */
static int send_batch(const struct netlink *netlink, unsigned short type, unsigned first,
                      unsigned count)
{
    alignas(struct nlmsghdr) char bytes[BATCH_SIZE * REQUEST_BYTES] = {0};
    struct {
        struct nlmsghdr header;
        struct nlmsgerr error;
    } reply;
    size_t used = 0;

    for (unsigned i = 0; i < count; i++)
        used += write_request(netlink, type, first + i, bytes + used);
    if (send(netlink->fd, bytes, used, 0) < 0)
        return -1;
    for (unsigned i = 0; i < count; i++)
        if (recv(netlink->fd, &reply, sizeof(reply), MSG_TRUNC) < (ssize_t)sizeof(reply) ||
            reply.error.error != 0)
            return -1;
    return 0;
}

/* Returns the elapsed time in milliseconds, or -1 on error. */
static double send_all_batches(const struct netlink *netlink, unsigned short type, unsigned count)
{
    double first_reply_ms = 0;

    for (unsigned i = 0; i < count; i += BATCH_SIZE) {
        if (send_batch(netlink, type, i, count - i < BATCH_SIZE ? count - i : BATCH_SIZE) < 0)
            return -1;
        if (i == 0)
            first_reply_ms = now_ms();
    }
    return now_ms() - first_reply_ms;
}

int main(int argc, char **argv)
{
    struct netlink netlink = {.fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE)};
    const unsigned count = argc == 3 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;

    netlink.ifindex = argc == 3 ? if_nametoindex(argv[1]) : 0;
    if (netlink.fd < 0 || netlink.ifindex == 0 || count == 0) {
        fputs("usage: address_floor INTERFACE COUNT\n", stderr);
        return EXIT_FAILURE;
    }
    const double elapsed_ms = send_all_batches(&netlink, RTM_NEWADDR, count);
    if (elapsed_ms < 0 || send_all_batches(&netlink, RTM_DELADDR, count) < 0) {
        perror("address_floor");
        return EXIT_FAILURE;
    }
    printf("%.3f\n", elapsed_ms);
    close(netlink.fd);
    return EXIT_SUCCESS;
}
