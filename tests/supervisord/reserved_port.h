/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reserved_port - finds a TCP port for a test's servers that no parallel test can take.
 */
#ifndef TESTS_SUPERVISORD_RESERVED_PORT_H
#define TESTS_SUPERVISORD_RESERVED_PORT_H

#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>

/*
 * Returns a port that is free on every IPv4 address. A socket stays bound to the port until the
 * process exits, so the kernel assigns the port to no other socket. That socket does not listen:
 * connections are refused until a server binds the port with SO_REUSEADDR.
 */
static inline uint16_t reserve_port(void)
{
    struct sockaddr_in any = {.sin_family = AF_INET};
    socklen_t length = sizeof(any);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (bind(fd, (struct sockaddr *)&any, length) < 0 ||
        getsockname(fd, (struct sockaddr *)&any, &length) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) < 0)
        abort();
    return ntohs(any.sin_port);
}

#endif
