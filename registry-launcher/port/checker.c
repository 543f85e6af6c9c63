/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/port/checker.h"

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
#include "base/macro.h"
#include "base/net/address.h"
#include "base/strbuf.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/port/sockets.h"
#include "registry-launcher/spawn/allowlist.h"

/*
 * Finds the socket, user, unit and process that listen on a port.
 *
 * The search may be slow, so it runs in a helper process as the registry's user. A process of
 * another user can be found only through the cgroup of its socket. See sock_diag(7) and cgroups(7).
 */

#define UNIT_NAME_BYTES    128
#define PROCESS_NAME_BYTES 32

struct port_owner {
    const struct registry_listen_address *listen_address;
    bool is_socket_found;
    struct registry_socket socket;
    char cgroup_dir[PATH_MAX];
    char systemd_unit[UNIT_NAME_BYTES];
    pid_t pid; /* Process that listens on the port; 0 if unknown. */
    char process_name[PROCESS_NAME_BYTES];
};

static const uint8_t wildcard_address[ADDRESS_IPV6_BYTES];

static bool conflicts_with_listen_address(const struct address *local_address,
                                          const struct registry_listen_address *listen_address)
{
    struct address address;

    return memcmp(local_address->bytes, wildcard_address, ADDRESS_IPV6_BYTES) == 0 ||
           address_parse(listen_address->host, &address) < 0 ||
           memcmp(address.bytes, wildcard_address, ADDRESS_IPV6_BYTES) == 0 ||
           address_is_same(&address, local_address);
}

static void record_socket_if_conflicting(void *argument, const struct registry_socket *socket)
{
    struct port_owner *owner = argument;

    if (owner->is_socket_found || socket->local_port != owner->listen_address->port ||
        !conflicts_with_listen_address(&socket->local_address, owner->listen_address))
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
    CLEANUP(registry_sockets_free_set) struct registry_socket_set set = {.count = 0};

    return pid > 0 && registry_sockets_read_set(pid, &set) == 0 &&
           registry_sockets_set_contains(&set, inode);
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
    char path[64], text[PROCESS_NAME_BYTES] = "";

    snprintf(path, sizeof(path), "/proc/%d/comm", owner->pid);
    if (file_read_start(path, text, sizeof(text)) > 0)
        copy_printable(owner->process_name, sizeof(owner->process_name), text);
}

static void describe_port_owner(const struct port_owner *owner, uint16_t port, char *description,
                                size_t size_bytes)
{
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

/*
 * Writes "port 5000 is taken by docker-registry (pid 123, docker-registry.service)", omitting the
 * parts that are unknown.
 */
static void find_and_describe_port_owner(const struct registry_listen_address *listen_address,
                                         char *ret_description, size_t size_bytes)
{
    struct port_owner owner = {.listen_address = listen_address};

    (void)registry_sockets_for_each(REGISTRY_SOCKETS_LISTENING, record_socket_if_conflicting,
                                    &owner);
    if (owner.is_socket_found) {
        find_systemd_unit(&owner);
        find_pid_by_socket(&owner);
        if (owner.pid == 0)
            find_pid_by_cgroup(&owner);
        read_process_name(&owner);
    }
    describe_port_owner(&owner, listen_address->port, ret_description, size_bytes);
}

/* Checking whether the registry's ports are free. */

/*
 * Minimum interval between searches for the process that occupies a port. A search scans all of
 * /proc, and its result rarely changes.
 */
#define PORT_OWNER_SEARCH_INTERVAL_NS (10 * NS_PER_S)
#define PORT_OWNER_SEARCH_TIMEOUT_NS  (2 * NS_PER_S)

#define LISTEN_ADDRESS_COUNT ARRAY_SIZE(((struct registry_port_checker *)0)->listen_addresses)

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

bool registry_port_checker_is_address_busy(const struct registry_listen_address *listen_address)
{
    /*
     * For the wildcard address, bind to "::", which covers IPv4 too. Fall back to "0.0.0.0" if IPv6
     * is not available.
     */
    const bool is_wildcard = listen_address->host[0] == '\0';
    int r = try_bind(is_wildcard ? "::" : listen_address->host, listen_address->port);

    if (is_wildcard && (r == -EAFNOSUPPORT || r == -EADDRNOTAVAIL))
        r = try_bind("0.0.0.0", listen_address->port);
    return r == -EADDRINUSE;
}

/*
 * Checks both the client and the debug port, because a draining registry closes its client port at
 * once but its debug port last.
 */
bool registry_port_checker_is_any_port_busy(struct registry_port_checker *checker)
{
    for (size_t i = 0; i < LISTEN_ADDRESS_COUNT; i++) {
        if (checker->listen_addresses[i].port == 0 ||
            !registry_port_checker_is_address_busy(&checker->listen_addresses[i]))
            continue;
        checker->busy_address = checker->listen_addresses[i];
        return true;
    }
    return false;
}

/* Runs in the helper process. */
static void find_port_owner_in_child(const void *argument, int socket)
{
    char description[REGISTRY_PORT_OWNER_DESCRIPTION_BYTES];

    find_and_describe_port_owner(argument, description, sizeof(description));
    registry_helper_process_send_reply(socket, description, strlen(description) + 1, -1);
}

static void handle_port_owner_reply(void *owner, struct registry_helper_process_reply *reply,
                                    struct monotime now)
{
    struct registry_port_checker *checker = owner;

    if (reply->error_message == NULL && reply->length_bytes > 1)
        snprintf(checker->owner_description, sizeof(checker->owner_description), "%.*s",
                 (int)reply->length_bytes, (const char *)reply->bytes);
    /* The search failed, so repeat it at the next attempt to start the registry. */
    else
        checker->next_owner_search_at = now;
    checker->on_port_owner_found(checker->owner, now);
}

void registry_port_checker_init(struct registry_port_checker *checker,
                                const struct registry_launcher_context *context, const char *name,
                                void *owner)
{
    *checker =
        (struct registry_port_checker){.context = context, .registry_name = name, .owner = owner};
    registry_helper_process_init(&checker->owner_search_helper, context->loop, "registry-port",
                                 checker);
    checker->owner_search_helper.on_done = handle_port_owner_reply;
}

void registry_port_checker_set_addresses(struct registry_port_checker *checker,
                                         const struct registry_params *params)
{
    const char *const addresses[LISTEN_ADDRESS_COUNT] = {params->listen_address,
                                                         params->debug_address};

    for (size_t i = 0; i < LISTEN_ADDRESS_COUNT; i++)
        if (registry_params_is_container_engine(params->argv) ||
            !registry_listen_parse(addresses[i], &checker->listen_addresses[i]))
            checker->listen_addresses[i].port = 0;
}

const char *registry_port_checker_describe_port_owner(struct registry_port_checker *checker,
                                                      struct monotime now)
{
    struct registry_allowlist_entry allowlist_entry;
    const struct registry_helper_process_job job = {allowlist_entry.user, find_port_owner_in_child,
                                                    &checker->busy_address, NULL};
    struct err err;

    if (checker->owner_description[0] == '\0')
        snprintf(checker->owner_description, sizeof(checker->owner_description),
                 "port %u is in use", checker->busy_address.port);
    if (!monotime_is_deadline_reached(checker->next_owner_search_at, now) ||
        registry_helper_process_is_busy(&checker->owner_search_helper))
        return checker->owner_description;
    checker->next_owner_search_at = monotime_add(now, PORT_OWNER_SEARCH_INTERVAL_NS);
    if (registry_allowlist_lookup(checker->context->allowlist_path, checker->registry_name, NULL,
                                  &allowlist_entry, &err) == 0)
        (void)registry_helper_process_start(&checker->owner_search_helper, &job,
                                            PORT_OWNER_SEARCH_TIMEOUT_NS, now, &err);
    return checker->owner_description;
}

void registry_port_checker_forget_port_owner(struct registry_port_checker *checker,
                                             struct monotime now)
{
    checker->owner_description[0] = '\0';
    checker->next_owner_search_at = now;
}
