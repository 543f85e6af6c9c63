/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/vmac/saved_sysctls.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define BOOT_ID "0f0f0f0f-1111-2222-3333-444444444444"

static void test_tightens_and_restores_arp_sysctls(void **state)
{
    static const struct {
        const char *description;
        /* Each pair is arp_ignore, arp_announce. */
        uint32_t before[2], required[2], current[2], restored[2];
    } rows[] = {
        {"defaults", {0, 0}, {1, 2}, {1, 2}, {0, 0}},
        {"scope host is not strict enough", {3, 1}, {1, 2}, {1, 2}, {3, 1}},
        {"what is strict enough stays", {2, 2}, {2, 2}, {2, 2}, {2, 2}},
        {"what answers nothing stays", {8, 0}, {8, 2}, {8, 2}, {8, 0}},
        {"somebody else's value is his", {0, 0}, {1, 2}, {2, 2}, {2, 0}},
        {"and so is the other one", {0, 1}, {1, 2}, {1, 0}, {0, 0}},
        {"put back already", {0, 1}, {1, 2}, {0, 1}, {0, 1}},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct net_link_sysctls before = {rows[i].before[0], rows[i].before[1], 0};
        const struct net_link_sysctls current = {rows[i].current[0], rows[i].current[1], 0};
        const struct net_link_sysctls required = net_saved_sysctls_required_values(&before);
        const struct net_link_sysctls restored =
            net_saved_sysctls_values_to_restore(&before, &current);

        if (required.arp_ignore != rows[i].required[0] ||
            required.arp_announce != rows[i].required[1] ||
            restored.arp_ignore != rows[i].restored[0] ||
            restored.arp_announce != rows[i].restored[1])
            fail_msg("%s", rows[i].description);
    }
}

static struct net_link_info make_link(uint32_t index, const char *name)
{
    struct net_link_info link = {.ifindex = index, .sysctls = {.arp_announce = index % 3}};

    memcpy(link.name, name, strlen(name) + 1);
    return link;
}

static void test_saved_sysctls_survive_round_trip(void **state)
{
    struct net_saved_sysctls *saved = calloc(2, sizeof(*saved)), *loaded = &saved[1];
    char *text = malloc(NET_SAVED_SYSCTLS_FILE_BYTES);
    struct net_link_info link;

    (void)state;
    assert_non_null(saved);
    assert_non_null(text);
    for (uint32_t index = 1; index <= NET_SAVED_SYSCTLS_INTERFACES_MAX; index++) {
        link = make_link(UINT32_MAX - index, "abcdefghijklmno");
        assert_true(net_saved_sysctls_save(saved, &link));
    }
    link = make_link(1, "eth0");
    assert_false(net_saved_sysctls_save(saved, &link));
    link = make_link(UINT32_MAX - 1, "renamed");
    /* The first record of an interface is kept. */
    assert_true(net_saved_sysctls_save(saved, &link));
    assert_string_equal(net_saved_sysctls_find(saved, UINT32_MAX - 1)->name, "abcdefghijklmno");
    assert_true(net_saved_sysctls_format(saved, BOOT_ID, text) < NET_SAVED_SYSCTLS_FILE_BYTES);
    assert_true(net_saved_sysctls_parse(loaded, BOOT_ID, text));
    assert_memory_equal(saved, loaded, sizeof(*saved));
    assert_false(net_saved_sysctls_parse(loaded, "another boot", text));
    assert_int_equal(loaded->count, 0);
    free(text);
    free(saved);
}

static void test_rejects_malformed_file(void **state)
{
    static const char *const rows[] = {
        "",
        "boot",
        "boot " BOOT_ID,
        "boot " BOOT_ID "\n2 0 0",
        "boot " BOOT_ID "\n2 0 0 eth0",
        "boot " BOOT_ID "\n2 0 eth0\n",
        "boot " BOOT_ID "\n0 0 0 eth0\n",
        "boot " BOOT_ID "\n2 0 0 abcdefghijklmnop\n",
        "boot " BOOT_ID "\n2 0 0 eth0\n\n",
    };
    struct net_saved_sysctls *saved = calloc(1, sizeof(*saved));

    (void)state;
    assert_non_null(saved);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        if (net_saved_sysctls_parse(saved, BOOT_ID, rows[i]))
            fail_msg("row %zu is taken", i);
        assert_int_equal(saved->count, 0);
    }
    assert_true(net_saved_sysctls_parse(saved, BOOT_ID, "boot " BOOT_ID "\n2 0 1 eth0\n"));
    assert_int_equal(net_saved_sysctls_find(saved, 2)->original_values.arp_announce, 1);
    assert_null(net_saved_sysctls_find(saved, 3));
    free(saved);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tightens_and_restores_arp_sysctls),
        cmocka_unit_test(test_saved_sysctls_survive_round_trip),
        cmocka_unit_test(test_rejects_malformed_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
