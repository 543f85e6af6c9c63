/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/port_owner.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/address.h"
#include "base/strbuf.h"

static const uint8_t wildcard_address[ADDRESS_IPV6_BYTES];

static bool conflicts_with_listen_address(const struct address *local_address, const char *host)
{
    struct address address;

    return memcmp(local_address->bytes, wildcard_address, ADDRESS_IPV6_BYTES) == 0 ||
           address_parse(host, &address) < 0 ||
           memcmp(address.bytes, wildcard_address, ADDRESS_IPV6_BYTES) == 0 ||
           address_is_same(&address, local_address);
}

static void record_socket_if_conflicting(void *argument, const struct tcp_socket *socket)
{
    struct port_owner *owner = argument;

    if (owner->is_socket_found || socket->local_port != owner->port ||
        !conflicts_with_listen_address(&socket->local_address, owner->host))
        return;
    owner->is_socket_found = true;
    owner->socket = *socket;
}

/* Finds the cgroup's directory by its inode, which equals the cgroup ID. */
static void find_cgroup_dir(struct port_owner *owner, char *cgroup_root)
{
    char *const roots[] = {cgroup_root, NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_XDEV | FTS_NOCHDIR, NULL);

    if (tree == NULL)
        return;
    for (const FTSENT *entry = fts_read(tree); entry != NULL; entry = fts_read(tree)) {
        if (entry->fts_info != FTS_D || entry->fts_statp->st_ino != owner->socket.cgroup_id)
            continue;
        if (strbuf_format_exact(owner->cgroup_dir, sizeof(owner->cgroup_dir), "%s",
                                entry->fts_path) == 0)
            break;
    }
    fts_close(tree);
}

static void copy_printable(char *destination, size_t size_bytes, const char *source)
{
    size_t i = 0;

    for (; i + 1 < size_bytes && source[i] != '\0' && source[i] != '\n'; i++)
        destination[i] = source[i] >= ' ' && source[i] < 0x7f ? source[i] : '?';
    destination[i] = '\0';
}

/*
 * Finds the systemd unit of the port's owner from the last component of its cgroup path, as in
 * "/system.slice/docker-registry.service".
 */
static void find_systemd_unit(struct port_owner *owner)
{
    char hybrid_cgroup_root[] = "/sys/fs/cgroup/unified", unified_cgroup_root[] = "/sys/fs/cgroup";

    if (owner->socket.cgroup_id <= 1)
        return;
    find_cgroup_dir(owner, hybrid_cgroup_root);
    if (owner->cgroup_dir[0] == '\0')
        find_cgroup_dir(owner, unified_cgroup_root);
    const char *last_slash = strrchr(owner->cgroup_dir, '/');
    if (last_slash != NULL &&
        (strstr(last_slash, ".service") != NULL || strstr(last_slash, ".scope") != NULL))
        copy_printable(owner->systemd_unit, sizeof(owner->systemd_unit), last_slash + 1);
}

static void find_pid_by_cgroup(struct port_owner *owner)
{
    char path[PATH_MAX + 16], text[32];
    int pid;

    if (owner->cgroup_dir[0] == '\0')
        return;
    snprintf(path, sizeof(path), "%s/cgroup.procs", owner->cgroup_dir);
    if (file_read_start(path, text, sizeof(text)) > 0 && sscanf(text, "%d", &pid) == 1 && pid > 0)
        owner->pid = pid;
}

static bool process_has_socket(pid_t pid, uint32_t inode)
{
    CLEANUP(tcp_sockets_free_set) struct tcp_socket_set set = {.count = 0};

    return pid > 0 && tcp_sockets_read_set(pid, &set) == 0 && tcp_sockets_set_contains(&set, inode);
}

static void find_pid_by_socket(struct port_owner *owner)
{
    DIR *dir = opendir("/proc");

    if (dir == NULL)
        return;
    for (const struct dirent *entry = readdir(dir); entry != NULL && owner->pid == 0;
         entry = readdir(dir)) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        if (process_has_socket(pid, owner->socket.inode))
            owner->pid = pid;
    }
    closedir(dir);
}

static void read_process_name(struct port_owner *owner)
{
    char path[64], text[PORT_OWNER_PROCESS_NAME_BYTES] = "";

    snprintf(path, sizeof(path), "/proc/%d/comm", owner->pid);
    if (file_read_start(path, text, sizeof(text)) > 0)
        copy_printable(owner->process_name, sizeof(owner->process_name), text);
}

void port_owner_describe(const struct port_owner *owner, char *description, size_t size_bytes)
{
    const uint16_t port = owner->port;
    const struct passwd *user = owner->is_socket_found ? getpwuid(owner->socket.uid) : NULL;

    if (owner->process_name[0] != '\0' && owner->systemd_unit[0] != '\0')
        strbuf_format_message(description, size_bytes, "port %u is in use by %s (pid %d, %s)", port,
                              owner->process_name, owner->pid, owner->systemd_unit);
    else if (owner->process_name[0] != '\0')
        strbuf_format_message(description, size_bytes, "port %u is in use by %s (pid %d)", port,
                              owner->process_name, owner->pid);
    else if (owner->systemd_unit[0] != '\0')
        strbuf_format_message(description, size_bytes, "port %u is in use by %s", port,
                              owner->systemd_unit);
    else if (user != NULL)
        strbuf_format_message(description, size_bytes, "port %u is in use by a process of user %s",
                              port, user->pw_name);
    else
        strbuf_format_message(description, size_bytes, "port %u is in use", port);
}

void port_owner_find(const char *host, uint16_t port, struct port_owner *ret_owner)
{
    *ret_owner = (struct port_owner){.host = host, .port = port};
    (void)tcp_sockets_for_each(TCP_SOCKETS_LISTENING, record_socket_if_conflicting, ret_owner);
    if (!ret_owner->is_socket_found)
        return;
    find_systemd_unit(ret_owner);
    find_pid_by_socket(ret_owner);
    if (ret_owner->pid == 0)
        find_pid_by_cgroup(ret_owner);
    read_process_name(ret_owner);
}

union socket_address {
    struct sockaddr generic;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
};

/* Returns the length of the address, or 0 if `host` is not an IP address. */
static socklen_t to_socket_address(const char *host, uint16_t port,
                                   union socket_address *ret_address)
{
    struct address address;

    if (address_parse(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, &address) < 0)
        return 0;
    memset(ret_address, 0, sizeof(*ret_address));
    if (address.family == AF_INET6) {
        ret_address->ipv6.sin6_family = AF_INET6;
        ret_address->ipv6.sin6_port = htons(port);
        memcpy(&ret_address->ipv6.sin6_addr, address.bytes, sizeof(address.bytes));
        return sizeof(ret_address->ipv6);
    }
    ret_address->ipv4.sin_family = AF_INET;
    ret_address->ipv4.sin_port = htons(port);
    ret_address->ipv4.sin_addr = address_to_in_addr(&address);
    return sizeof(ret_address->ipv4);
}

/*
 * Checks whether the address is free by binding a temporary socket to it. Returns 0 or a negative
 * errno.
 */
static int try_bind(const char *host, uint16_t port)
{
    union socket_address address;
    const socklen_t length = to_socket_address(host, port, &address);
    const int reuse_address = 1;

    if (length == 0)
        return -EINVAL;
    CLEANUP(cleanup_close)
    int fd = socket(address.generic.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    /*
     * Use SO_REUSEADDR like the registry, so that connections in TIME_WAIT do not block the bind.
     */
    if (fd < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse_address, sizeof(reuse_address)) < 0 ||
        bind(fd, &address.generic, length) < 0)
        return -errno;
    return 0;
}

bool port_owner_exists(const char *host, uint16_t port)
{
    /*
     * For the wildcard address, bind to "::", which covers IPv4 too. Fall back to "0.0.0.0" if IPv6
     * is not available.
     */
    const bool is_wildcard = host[0] == '\0';
    int r = try_bind(is_wildcard ? "::" : host, port);

    if (is_wildcard && (r == -EAFNOSUPPORT || r == -EADDRNOTAVAIL))
        r = try_bind("0.0.0.0", port);
    return r == -EADDRINUSE;
}
