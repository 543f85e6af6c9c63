/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Another VRRP daemon on this machine: its socket, and its VRIDs. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/import/other_daemon.h"

#define OURS 990

/* As Linux 6.1 and 6.18 print them. */
static void test_sockets(void **state)
{
    static const struct {
        const char *rule, *line;
        bool is_rival;
    } rows[] = {
        {"keepalived's, as root",
         " 112: 00000000:0070 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        "
         "0 12345 2 0000000000000000 0",
         true},
        {"bound to the group",
         " 112: 120000E0:0070 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        "
         "0 12345 2 0000000000000000 0",
         true},
        {"of IPv6",
         " 112: 00000000000000000000000000000000:0070 00000000000000000000000000000000:0000 07 "
         "00000000:00000000 00:00000000 00000000     0        0 12345 2 0000000000000000 0",
         true},
        {"regha-vrrp's",
         " 112: 00000000:0070 00000000:0000 07 00000000:00000000 00:00000000 00000000   990        "
         "0 12345 2 0000000000000000 0",
         false},
        {"of ICMP",
         "   1: 00000000:0001 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        "
         "0 12345 2 0000000000000000 0",
         false},
        {"the head",
         "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
         "timeout inode ref pointer drops",
         false},
        {"nothing", "", false},
        {"cut", " 112: 00000000:0070 00000000:0000 07", false},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        if (import_other_daemon_has_socket(rows[at].line, 112, OURS) != rows[at].is_rival)
            fail_msg("%s", rows[at].rule);
}

static const char *text;

static int read_file(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    (void)owner;
    (void)path;
    if (text == NULL)
        return err_set(err, EACCES, "is not for us");
    *ret_file = (struct file){.bytes = strdup(text), .length_bytes = strlen(text)};
    return 0;
}

static int find_nothing(void *owner, const char *name, char path[IMPORT_HOST_PATH_BYTES])
{
    (void)owner;
    (void)name;
    (void)path;
    return -ENOENT;
}

static void test_vrids(void **state)
{
    static const struct {
        const char *rule;
        uint8_t vrid;
        const char *interface;
        bool is_held;
        uint8_t family;
    } rows[] = {
        {"its VRID on its interface", 51, "eth0", true, AF_INET},
        {"the other family's is free", 51, "eth0", false, AF_INET6},
        {"on another interface it is another one", 51, "eth1", false, AF_INET},
        {"ours is not known yet", 51, "", true, AF_INET},
        {"another VRID", 52, "eth0", false, AF_INET},
        {"an instance without an interface is on each", 7, "eth3", true, AF_INET},
        {"of another node, by its id", 9, "eth0", false, AF_INET},
        {"keepalived reads on in a block that it does not know", 10, "eth0", true, AF_INET},
        {"also in one within an instance", 11, "eth0", true, AF_INET},
    };
    const struct import_host host = {
        .name = "n1", .read_file = read_file, .find_program = find_nothing};
    struct import_other_daemon rival = {.is_running = true};
    struct err err;

    (void)state;
    text = "vrrp_instance a {\nvirtual_router_id 51\ninterface eth0\n}\n"
           "vrrp_instance b {\nvirtual_router_id 7\n}\nvrrp_instance broken {\n}\n"
           "@n2 vrrp_instance c {\n@n2 virtual_router_id 9\n@n2 }\n"
           "site {\nvrrp_instance d {\nvirtual_router_id 10\n}\n}\n"
           "vrrp_instance e {\nextra {\nvirtual_router_id 11\n}\n}\n";
    assert_int_equal(import_other_daemon_read(&host, "k", &rival.vrids, &err), 0);
    rival.has_vrids = true;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct vrrp_params params = {
            .vrid = rows[at].vrid,
            .address_count = 1,
            .addresses = {{.family = rows[at].family}},
        };
        snprintf(params.interface, sizeof(params.interface), "%s", rows[at].interface);
        if (import_other_daemon_uses_vrid(&rival, &params) != rows[at].is_held)
            fail_msg("%s", rows[at].rule);
        rival.is_running = false;
        assert_false(import_other_daemon_uses_vrid(&rival, &params));
        rival.is_running = true;
    }
    text = NULL;
    assert_int_equal(import_other_daemon_read(&host, "k", &rival.vrids, &err), -EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sockets),
        cmocka_unit_test(test_vrids),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
