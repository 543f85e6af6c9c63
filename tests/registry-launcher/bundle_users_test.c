/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which changes of a bundle a running registry can take without a restart. */
#include "registry-launcher/bundle/users.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define USERS_PATH "/etc/registry/users"
#define USERS_ITEM 2
#define CONFIG     "{bundle}/registry.yml"

static const char *const plain_command[] = {"/usr/bin/registry", "serve", CONFIG, NULL};

static void add(struct bundle *bundle, enum bundle_item_kind kind, const char *name,
                const char *data)
{
    assert_true(bundle_add(bundle, &(struct bundle_item){kind, name, data, strlen(data)}));
}

static struct bundle make_bundle(const char *users, const char *const *command)
{
    struct bundle bundle = {.count = 0};

    add(&bundle, BUNDLE_ITEM_CONFIG_FILE, "", "version: 0.1");
    add(&bundle, BUNDLE_ITEM_FILE, "/etc/registry/tls.key", "key");
    add(&bundle, BUNDLE_ITEM_FILE, USERS_PATH, users);
    for (; *command; command++)
        add(&bundle, BUNDLE_ITEM_ARGUMENT, "", *command);
    add(&bundle, BUNDLE_ITEM_ENV_VARIABLE, "REGISTRY_A", "b");
    assert_true(bundle_is_canonical(&bundle));
    return bundle;
}

static void any_other_difference_needs_a_restart(void **state)
{
    const struct bundle running = make_bundle("a:1\n", plain_command),
                        next = make_bundle("a:1\nb:2\n", plain_command);
    struct bundle other;

    (void)state;
    assert_int_equal(bundle_find_file(&next, USERS_PATH), USERS_ITEM);
    for (size_t i = 0; i <= next.count; i++)
        assert_int_equal(registry_bundle_users_can_skip_restart(&running, &next, i),
                         i == USERS_ITEM);
    for (size_t i = 0; i < running.count; i++) {
        other = running;
        other.items[i].data = "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx";
        assert_int_equal(registry_bundle_users_can_skip_restart(&other, &next, USERS_ITEM),
                         i == USERS_ITEM);
        other = running;
        other.items[i].name = "/renamed";
        assert_false(registry_bundle_users_can_skip_restart(&other, &next, USERS_ITEM));
    }
    other = running;
    other.count--;
    assert_false(registry_bundle_users_can_skip_restart(&other, &next, USERS_ITEM));
    other = running;
    other.items[USERS_ITEM].kind = BUNDLE_ITEM_MISSING_FILE;
    assert_false(registry_bundle_users_can_skip_restart(&other, &next, USERS_ITEM));
    assert_false(registry_bundle_users_can_skip_restart(&running, &other, USERS_ITEM));
}

static void malformed_users_need_a_restart(void **state)
{
    static char long_line[64 * 1024 + 1];
    const struct {
        const char *users;
        bool can_skip;
    } rows[] = {
        {"", true},          {"b:2", true},     {"\n \t\r\n  # note\r\nb:2\r\n", true},
        {"b:2\nc\n", false}, {"c\nb:2", false}, {"b:2\n c # note", false},
        {long_line, false},
    };
    const struct bundle running = make_bundle("a:1\n", plain_command);

    (void)state;
    memset(long_line, ':', sizeof(long_line) - 1);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle next = make_bundle(rows[i].users, plain_command);

        if (registry_bundle_users_can_skip_restart(&running, &next, USERS_ITEM) != rows[i].can_skip)
            fail_msg("row %zu", i);
    }
    assert_false(registry_bundle_users_is_well_formed(
        &(struct bundle_item){.data = "a:1\0\nb", .data_bytes = 6}));
}

static void command_must_see_the_directory(void **state)
{
    static const struct {
        bool can_skip;
        const char *command[8];
    } rows[] = {
        {true, {"/usr/bin/podman", "run", "-v", "{bundle}:{bundle}:ro", "image", "serve", CONFIG}},
        {true, {"/usr/bin/docker", "run", "--volume={bundle}:{bundle}", "image", CONFIG}},
        {false, {"/usr/bin/podman", "run", "-v", "{bundle}:{bundle}:O", "image", CONFIG}},
        {false, {"/usr/bin/podman", "run", "-v", "{bundle}:/config", "image", CONFIG}},
        {false, {"/usr/bin/podman", "run", "-v", "{bundle}:{bundle}", "image"}},
        {false, {"/usr/bin/podman", "-v={bundle}:{bundle}", "-v=" USERS_PATH ":/users", CONFIG}},
        {false, {"/usr/bin/podman", "-v={bundle}:{bundle}", "-v={bundle}/2-users:/users", CONFIG}},
        {false, {"/usr/bin/podman", "serve", CONFIG}},
        {false, {"/usr/bin/registry", "serve", "/etc/registry/config.yml"}},
        {false, {"/usr/local/bin/wrapper", CONFIG}},
        {false, {"/usr/local/bin/wrapper"}},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle running = make_bundle("a:1\n", rows[i].command),
                            next = make_bundle("b:2\n", rows[i].command);

        if (registry_bundle_users_can_skip_restart(&running, &next, USERS_ITEM) != rows[i].can_skip)
            fail_msg("row %zu", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_other_difference_needs_a_restart),
        cmocka_unit_test(malformed_users_need_a_restart),
        cmocka_unit_test(command_must_see_the_directory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
