/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * HTTP server for the probes of probe_scale.py. Listens on one port on all addresses.
 *
 *     probe_target PORT
 *
 * Replies to each request with an empty 200 and keeps the connection open, unless the request is
 * HTTP/1.0 or has "Connection: close". Requests are not reassembled, because the measured programs
 * send each in one segment.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define MAX_EVENTS    256
#define REQUEST_BYTES 4096

static const char keep_alive_response[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
static const char close_response[] =
    "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

static int listen_everywhere(int port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    const int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
        bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 || listen(fd, 4096) < 0) {
        perror("probe_target");
        return -1;
    }
    return fd;
}

static void watch_fd(int epoll, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

    if (epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) < 0)
        close(fd);
}

static void accept_connections(int epoll, int listener)
{
    const int one = 1;
    int fd;

    while ((fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
        watch_fd(epoll, fd);
    }
}

static void serve_request(int fd)
{
    char request[REQUEST_BYTES];
    const ssize_t bytes = recv(fd, request, sizeof(request) - 1, 0);

    if (bytes <= 0) {
        close(fd);
        return;
    }
    request[bytes] = '\0';
    const int is_last = strstr(request, " HTTP/1.0\r\n") != NULL ||
                        strcasestr(request, "\r\nConnection: close\r\n") != NULL;
    const char *const text = is_last ? close_response : keep_alive_response;
    if (send(fd, text, strlen(text), MSG_NOSIGNAL) < 0 || is_last)
        close(fd);
}

int main(int argc, char **argv)
{
    struct epoll_event events[MAX_EVENTS];
    const int epoll = epoll_create1(EPOLL_CLOEXEC);
    const int listener = argc == 2 ? listen_everywhere(atoi(argv[1])) : -1;

    if (epoll < 0 || listener < 0)
        return 1;
    watch_fd(epoll, listener);
    for (;;) {
        const int count = epoll_wait(epoll, events, MAX_EVENTS, -1);
        for (int i = 0; i < count; i++) {
            if (events[i].data.fd == listener)
                accept_connections(epoll, listener);
            else
                serve_request(events[i].data.fd);
        }
    }
}
