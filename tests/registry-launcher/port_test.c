/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/port/checker.h"

#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include <cmocka.h>

#include "base/macro.h"

static void allow_reuse(int fd)
{
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
}

/*
 * Reserves a port that is free on all addresses; the kernel assigns it to no other program while
 * the socket is open. The socket does not listen, so others can still bind with SO_REUSEADDR.
 */
static int reserve_port(uint16_t *ret_port)
{
    /* Also valid as a sockaddr_in: 0.0.0.0 with the same port. */
    struct sockaddr_in6 any = {.sin6_family = AF_INET6};
    socklen_t length = sizeof(any);
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        any.sin6_family = AF_INET;
        fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    }
    assert_int_equal(bind(fd, (struct sockaddr *)&any, sizeof(any)), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&any, &length), 0);
    allow_reuse(fd);
    *ret_port = ntohs(any.sin6_port);
    return fd;
}

/* Listens on 127.0.0.1. */
static int open_listener(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    allow_reuse(fd);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(fd, 1), 0);
    return fd;
}

static void check_port_detection(void)
{
    static const char *const hosts[] = {"", "127.0.0.1", "localhost", "0.0.0.0"};
    struct registry_listen_address listen = {.port = 0};
    const int reserved = reserve_port(&listen.port);
    const int fd = open_listener(listen.port);

    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        snprintf(listen.host, sizeof(listen.host), "%s", hosts[i]);
        assert_true(registry_port_checker_is_address_busy(&listen));
    }
    close(fd);
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        snprintf(listen.host, sizeof(listen.host), "%s", hosts[i]);
        assert_false(registry_port_checker_is_address_busy(&listen));
    }
    close(reserved);
}

static void detects_port_in_use(void **state)
{
    (void)state;
    check_port_detection();
}

/*
 * Simulates ipv6.disable=1 on the kernel command line. This cannot be undone, so only the last test
 * may call it.
 */
static void disable_ipv6(void)
{
    struct sock_filter instructions[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {ARRAY_SIZE(instructions), instructions};

    assert_int_equal(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    assert_int_equal(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
    assert_int_equal(socket(AF_INET6, SOCK_STREAM, 0), -1);
}

static void detects_port_in_use_without_ipv6(void **state)
{
    (void)state;
    disable_ipv6();
    check_port_detection();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(detects_port_in_use),
        cmocka_unit_test(detects_port_in_use_without_ipv6),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
