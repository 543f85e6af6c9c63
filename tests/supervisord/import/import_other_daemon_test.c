/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the detection of another VRRP daemon on this host: its raw socket and its VRIDs. */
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
#include "supervisord/keepalived/other_daemon.h"

#define OWN_UID 990

/* Socket table lines as printed by Linux 6.1 and 6.18. */
static void test_detects_vrrp_socket_of_other_daemon(void **state)
{
    static const struct {
        const char *rule, *line;
        bool is_other_daemon;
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
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (keepalived_other_daemon_is_other_user_socket(rows[i].line, 112, OWN_UID) !=
            rows[i].is_other_daemon)
            fail_msg("%s", rows[i].rule);
}

static const char *config_text;

static int read_file(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    (void)owner;
    (void)path;
    if (config_text == NULL)
        return err_set(err, EACCES, "is not for us");
    *ret_file = (struct file){.bytes = strdup(config_text), .length_bytes = strlen(config_text)};
    return 0;
}

static int find_no_program(void *owner, const char *name, char path[KEEPALIVED_HOST_PATH_BYTES])
{
    (void)owner;
    (void)name;
    (void)path;
    return -ENOENT;
}

static void test_detects_vrids_used_by_keepalived(void **state)
{
    static const struct {
        const char *rule;
        uint8_t vrid;
        const char *interface;
        bool is_in_use;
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
    const struct keepalived_host_ops host = {
        .name = "n1", .read_file = read_file, .find_program = find_no_program};
    struct keepalived_other_vrrp_daemon other_daemon = {.is_running = true};
    struct err err;

    (void)state;
    config_text = "vrrp_instance a {\nvirtual_router_id 51\ninterface eth0\n}\n"
                  "vrrp_instance b {\nvirtual_router_id 7\n}\nvrrp_instance broken {\n}\n"
                  "@n2 vrrp_instance c {\n@n2 virtual_router_id 9\n@n2 }\n"
                  "site {\nvrrp_instance d {\nvirtual_router_id 10\n}\n}\n"
                  "vrrp_instance e {\nextra {\nvirtual_router_id 11\n}\n}\n";
    assert_int_equal(keepalived_other_daemon_read_vrids(&host, "k", &other_daemon.vrids, &err), 0);
    other_daemon.has_vrids = true;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_params params = {
            .vrid = rows[i].vrid,
            .address_count = 1,
            .addresses = {{.family = rows[i].family}},
        };
        snprintf(params.interface, sizeof(params.interface), "%s", rows[i].interface);
        if (keepalived_other_daemon_uses_vrid(&other_daemon, &params) != rows[i].is_in_use)
            fail_msg("%s", rows[i].rule);
        other_daemon.is_running = false;
        assert_false(keepalived_other_daemon_uses_vrid(&other_daemon, &params));
        other_daemon.is_running = true;
    }
    config_text = NULL;
    assert_int_equal(keepalived_other_daemon_read_vrids(&host, "k", &other_daemon.vrids, &err),
                     -EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_detects_vrrp_socket_of_other_daemon),
        cmocka_unit_test(test_detects_vrids_used_by_keepalived),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
