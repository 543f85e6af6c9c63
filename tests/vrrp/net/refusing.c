/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * refusing - LD_PRELOAD library that simulates a kernel without the feature named in REGHA_REFUSE:
 * "egress", "dup", "destroy" or "pidfd". All other calls pass through.
 *
 * The errors are those of, respectively, a kernel before 5.16, one without CONFIG_NFT_DUP_IPV4, one
 * without CONFIG_INET_DIAG_DESTROY, and one before 5.3.
 */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <netlink/attr.h>
#include <netlink/msg.h>

#include "base/os/system.h"

#define NEW_CHAIN    ((NFNL_SUBSYS_NFTABLES << 8) | NFT_MSG_NEWCHAIN)
#define EGRESS       1
#define INVALID_HOOK 7

static bool is_refused(const char *feature)
{
    const char *refused = getenv("REGHA_REFUSE");

    return refused != NULL && strcmp(refused, feature) == 0;
}

/* Returns the C library's implementation of the function. */
static void *find_real_function(const char *name)
{
    void *found = dlsym(RTLD_NEXT, name);

    if (found == NULL)
        abort();
    return found;
}

/*
 * Replaces the egress hook with a number that no kernel supports, which causes the same error as a
 * missing egress hook.
 */
static void break_egress_hook(struct nlmsghdr *message)
{
    const int header_bytes = sizeof(struct nfgenmsg);
    const struct nfgenmsg *nfgen = NLMSG_DATA(message);

    if (message->nlmsg_type != NEW_CHAIN || nfgen->nfgen_family != NFPROTO_NETDEV)
        return;
    struct nlattr *hook = nlmsg_find_attr(message, header_bytes, NFTA_CHAIN_HOOK);
    struct nlattr *number =
        hook == NULL ? NULL : nla_find(nla_data(hook), nla_len(hook), NFTA_HOOK_HOOKNUM);

    if (number != NULL && nla_get_u32(number) == htonl(EGRESS))
        memcpy(nla_data(number), &(uint32_t){htonl(INVALID_HOOK)}, sizeof(uint32_t));
}

/* libnftables sends transactions with sendmsg(), with complete messages in each iovec. */
ssize_t sendmsg(int fd, const struct msghdr *header, int flags)
{
    ssize_t (*real)(int, const struct msghdr *, int);

    *(void **)&real = find_real_function("sendmsg");
    for (size_t part = 0; is_refused("dup") && part < header->msg_iovlen; part++) {
        char *name =
            memmem(header->msg_iov[part].iov_base, header->msg_iov[part].iov_len, "dup", 4);

        if (name != NULL)
            name[0] = 'x'; /* Turns it into an expression that no kernel supports. */
    }
    for (size_t part = 0; is_refused("egress") && part < header->msg_iovlen; part++) {
        struct nlmsghdr *message = header->msg_iov[part].iov_base;

        for (size_t left = header->msg_iov[part].iov_len; NLMSG_OK(message, left);
             message = NLMSG_NEXT(message, left))
            break_egress_hook(message);
    }
    return real(fd, header, flags);
}

/* Checks the protocol, because other netlink protocols use the same message types. */
static bool is_refused_sock_diag(int fd)
{
    int protocol;
    socklen_t bytes = sizeof(protocol);

    return is_refused("destroy") &&
           getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &bytes) == 0 &&
           protocol == NETLINK_SOCK_DIAG;
}

/*
 * Clears the socket ID of a SOCK_DESTROY request, so that it has no effect. recvfrom() below
 * changes the reply.
 */
ssize_t send(int fd, const void *bytes, size_t length, int flags)
{
    ssize_t (*real)(int, const void *, size_t, int);
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request;

    *(void **)&real = find_real_function("send");
    if (length != sizeof(request) || !is_refused_sock_diag(fd))
        return real(fd, bytes, length, flags);
    memcpy(&request, bytes, sizeof(request));
    if (request.header.nlmsg_type == SOCK_DESTROY)
        memset(&request.body.id, 0, sizeof(request.body.id));
    return real(fd, &request, sizeof(request), flags);
}

ssize_t recvfrom(int fd, void *bytes, size_t size, int flags, __SOCKADDR_ARG from,
                 socklen_t *from_bytes)
{
    ssize_t (*real)(int, void *, size_t, int, struct sockaddr *, socklen_t *);

    *(void **)&real = find_real_function("recvfrom");
    const ssize_t length = real(fd, bytes, size, flags, from.__sockaddr__, from_bytes);
    struct nlmsghdr *message = bytes;

    if (length >= (ssize_t)NLMSG_LENGTH(sizeof(struct nlmsgerr)) && is_refused_sock_diag(fd) &&
        message->nlmsg_type == NLMSG_ERROR) {
        struct nlmsgerr *answer = NLMSG_DATA(message);

        if (answer->msg.nlmsg_type == SOCK_DESTROY)
            answer->error = -EOPNOTSUPP;
    }
    return length;
}

int pidfd_open(pid_t pid, unsigned flags)
{
    int (*real)(pid_t, unsigned);

    *(void **)&real = find_real_function("pidfd_open");
    if (!is_refused("pidfd"))
        return real(pid, flags);
    errno = ENOSYS;
    return -1;
}
