/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/tcp_sockets.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"

#define REPLY_BYTES     32768
#define REPLY_TIMEOUT_S 1
#define CONNECTED_STATES                                                                           \
    (1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2)
#define SET_GROWTH 1024

struct listing {
    void (*handle)(void *owner, const struct tcp_socket *socket);
    void *owner;
};

static struct tcp_socket parse_socket(struct nlmsghdr *header)
{
    const struct inet_diag_msg *message = NLMSG_DATA(header);
    struct tcp_socket socket = {
        .local_address = address_from_bytes(message->idiag_family, message->id.idiag_src),
        .local_port = ntohs(message->id.idiag_sport),
        .inode = message->idiag_inode,
        .queue_length = message->idiag_rqueue,
        .uid = message->idiag_uid,
    };

    for (size_t i = NLMSG_SPACE(sizeof(*message)); i + RTA_LENGTH(0) <= header->nlmsg_len;) {
        const char *bytes = (const char *)header + i;
        struct rtattr attribute;

        memcpy(&attribute, bytes, sizeof(attribute));
        if (attribute.rta_len < RTA_LENGTH(0) || attribute.rta_len > header->nlmsg_len - i)
            break;
        const size_t payload_bytes = attribute.rta_len - RTA_LENGTH(0);
        if (attribute.rta_type == INET_DIAG_CGROUP_ID && payload_bytes == sizeof(socket.cgroup_id))
            memcpy(&socket.cgroup_id, bytes + RTA_LENGTH(0), payload_bytes);
        if (attribute.rta_type == INET_DIAG_INFO)
            socket.statistics = tcp_statistics_parse(bytes + RTA_LENGTH(0), payload_bytes);
        i += RTA_ALIGN(attribute.rta_len);
    }
    return socket;
}

/* Parses one datagram of the dump. Returns -EAGAIN if more follow, 0 at the end, or -EPROTO. */
static int parse_reply(const struct listing *listing, struct nlmsghdr *header, size_t length_bytes)
{
    for (; NLMSG_OK(header, length_bytes); header = NLMSG_NEXT(header, length_bytes)) {
        if (header->nlmsg_type == NLMSG_DONE)
            return 0;
        if (header->nlmsg_type == NLMSG_ERROR ||
            header->nlmsg_len < NLMSG_LENGTH(sizeof(struct inet_diag_msg)))
            return -EPROTO;
        const struct tcp_socket socket = parse_socket(header);
        listing->handle(listing->owner, &socket);
    }
    return -EAGAIN;
}

int tcp_sockets_for_each(enum tcp_sockets_state state,
                         void (*handle)(void *owner, const struct tcp_socket *socket), void *owner)
{
    const struct listing listing = {handle, owner};
    const struct timeval timeout = {.tv_sec = REPLY_TIMEOUT_S};
    /* The legacy request lists both address families in one dump. */
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req body;
    } request = {
        {.nlmsg_len = sizeof(request),
         .nlmsg_type = TCPDIAG_GETSOCK,
         .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        {.idiag_states = state == TCP_SOCKETS_LISTENING ? 1U << TCP_LISTEN : CONNECTED_STATES,
         .idiag_ext = 1U << (INET_DIAG_INFO - 1)},
    };
    union {
        struct nlmsghdr header;
        char bytes[REPLY_BYTES];
    } reply;
    int r;

    CLEANUP(cleanup_close)
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        send(fd, &request, sizeof(request), 0) < 0)
        return -errno;
    do {
        const ssize_t length = recv(fd, &reply, sizeof(reply), 0);

        if (length <= 0)
            return -EIO;
        r = parse_reply(&listing, &reply.header, (size_t)length);
    } while (r == -EAGAIN);
    return r;
}

static int compare_inodes(const void *a, const void *b)
{
    const uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;

    return (left > right) - (left < right);
}

static int add_descriptor_if_socket(struct tcp_socket_set *set, DIR *dir, const char *name)
{
    char target[64] = "";
    uint32_t inode;

    if (readlinkat(dirfd(dir), name, target, sizeof(target) - 1) < 0 ||
        sscanf(target, "socket:[%" SCNu32 "]", &inode) != 1)
        return 0;
    if (set->count % SET_GROWTH == 0) {
        uint32_t *inodes = reallocarray(set->inodes, set->count + SET_GROWTH, sizeof(*inodes));

        if (inodes == NULL)
            return -ENOMEM;
        set->inodes = inodes;
    }
    set->inodes[set->count++] = inode;
    return 0;
}

int tcp_sockets_read_set(pid_t pid, struct tcp_socket_set *ret_set)
{
    char path[32];
    const struct dirent *entry;
    int r = 0;

    *ret_set = (struct tcp_socket_set){.count = 0};
    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    if (dir == NULL)
        return -errno;
    while (r == 0 && (entry = readdir(dir)) != NULL)
        r = add_descriptor_if_socket(ret_set, dir, entry->d_name);
    closedir(dir);
    if (r < 0)
        tcp_sockets_free_set(ret_set);
    else if (ret_set->count > 0)
        qsort(ret_set->inodes, ret_set->count, sizeof(uint32_t), compare_inodes);
    return r;
}

bool tcp_sockets_set_contains(const struct tcp_socket_set *set, uint32_t inode)
{
    return set->count > 0 &&
           bsearch(&inode, set->inodes, set->count, sizeof(inode), compare_inodes) != NULL;
}

void tcp_sockets_free_set(struct tcp_socket_set *set)
{
    free(set->inodes);
    *set = (struct tcp_socket_set){.count = 0};
}
