/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/port_owner - finds the socket, user, unit and process that listen on a TCP port.
 *
 * A `host` is the address on which the caller wants to listen, or "" for all. Without root, a process
 * of another user can be found only through the cgroup of its socket. See sock_diag(7) and cgroups(7).
 */
#ifndef SUPERVISORD_BASE_NET_PORT_OWNER_H
#define SUPERVISORD_BASE_NET_PORT_OWNER_H

#include <limits.h>

#include "base/net/tcp_sockets.h"

#define PORT_OWNER_UNIT_NAME_BYTES    128
#define PORT_OWNER_PROCESS_NAME_BYTES 32

/* A string is "" if it is unknown. */
struct port_owner {
    const char *host;
    uint16_t port;
    bool is_socket_found;
    struct tcp_socket socket;
    char cgroup_dir[PATH_MAX];
    char systemd_unit[PORT_OWNER_UNIT_NAME_BYTES];
    pid_t pid; /* Process that listens on the port; 0 if unknown. */
    char process_name[PORT_OWNER_PROCESS_NAME_BYTES];
};

/* Tests with bind(2), and does not block. A host name or a non-local address counts as free. */
bool port_owner_exists(const char *host, uint16_t port);

/* Scans /proc, which may be slow. */
void port_owner_find(const char *host, uint16_t port, struct port_owner *ret_owner);

/* Writes "port 5000 is in use by nginx (pid 123, nginx.service)", without the unknown parts. */
void port_owner_describe(const struct port_owner *owner, char *description, size_t size_bytes);

#endif
