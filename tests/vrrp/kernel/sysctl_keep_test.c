/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/vmac/sysctl_keep.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define BOOT "0f0f0f0f-1111-2222-3333-444444444444"

static void test_recipe_and_undo(void **state)
{
    static const struct {
        const char *rule;
        uint32_t before[2], recipe[2], is[2], undone[2]; /* arp_ignore, arp_announce */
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
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct kernel_observe_sysctls before = {rows[at].before[0], rows[at].before[1], 0};
        const struct kernel_observe_sysctls is = {rows[at].is[0], rows[at].is[1], 0};
        const struct kernel_observe_sysctls recipe = kernel_sysctl_keep_required(&before);
        const struct kernel_observe_sysctls undone = kernel_sysctl_keep_undo(&before, &is);

        if (recipe.arp_ignore != rows[at].recipe[0] || recipe.arp_announce != rows[at].recipe[1] ||
            undone.arp_ignore != rows[at].undone[0] || undone.arp_announce != rows[at].undone[1])
            fail_msg("%s", rows[at].rule);
    }
}

static struct kernel_observe_link interface(uint32_t index, const char *name)
{
    struct kernel_observe_link link = {.ifindex = index, .sysctls = {.arp_announce = index % 3}};

    memcpy(link.name, name, strlen(name) + 1);
    return link;
}

static void test_write_and_read(void **state)
{
    struct kernel_sysctl_keep *keep = calloc(2, sizeof(*keep)), *back = &keep[1];
    char *text = malloc(KERNEL_SYSCTL_KEEP_BYTES);
    struct kernel_observe_link link;

    (void)state;
    assert_non_null(keep);
    assert_non_null(text);
    for (uint32_t index = 1; index <= KERNEL_SYSCTL_KEEP_ENTRIES; index++) {
        link = interface(UINT32_MAX - index, "abcdefghijklmno");
        assert_true(kernel_sysctl_keep_save(keep, &link));
    }
    link = interface(1, "eth0");
    assert_false(kernel_sysctl_keep_save(keep, &link));
    link = interface(UINT32_MAX - 1, "renamed");
    assert_true(kernel_sysctl_keep_save(keep, &link)); /* what was noted first stays */
    assert_string_equal(kernel_sysctl_keep_find(keep, UINT32_MAX - 1)->name, "abcdefghijklmno");
    assert_true(kernel_sysctl_keep_write(keep, BOOT, text) < KERNEL_SYSCTL_KEEP_BYTES);
    assert_true(kernel_sysctl_keep_read(back, BOOT, text));
    assert_memory_equal(keep, back, sizeof(*keep));
    assert_false(kernel_sysctl_keep_read(back, "another boot", text));
    assert_int_equal(back->count, 0);
    free(text);
    free(keep);
}

static void test_broken(void **state)
{
    static const char *const rows[] = {
        "",
        "boot",
        "boot " BOOT,
        "boot " BOOT "\n2 0 0",
        "boot " BOOT "\n2 0 0 eth0",
        "boot " BOOT "\n2 0 eth0\n",
        "boot " BOOT "\n0 0 0 eth0\n",
        "boot " BOOT "\n2 0 0 abcdefghijklmnop\n",
        "boot " BOOT "\n2 0 0 eth0\n\n",
    };
    struct kernel_sysctl_keep *keep = calloc(1, sizeof(*keep));

    (void)state;
    assert_non_null(keep);
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        if (kernel_sysctl_keep_read(keep, BOOT, rows[at]))
            fail_msg("row %zu is taken", at);
        assert_int_equal(keep->count, 0);
    }
    assert_true(kernel_sysctl_keep_read(keep, BOOT, "boot " BOOT "\n2 0 1 eth0\n"));
    assert_int_equal(kernel_sysctl_keep_find(keep, 2)->before.arp_announce, 1);
    assert_null(kernel_sysctl_keep_find(keep, 3));
    free(keep);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recipe_and_undo),
        cmocka_unit_test(test_write_and_read),
        cmocka_unit_test(test_broken),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
