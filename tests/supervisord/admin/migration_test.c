/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The saved configuration of an earlier release keeps its meaning, and that of this release stays as it is. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/distribution/registry_version.h"
#include "supervisord/tools/admin/migration/config.h"

#define CONFIG_PATH "/etc/docker/registry/config.yml"
#define CLUSTER(keys)                                                                                         \
    "nodes = ( { name = \"n1\"; address = \"192.0.2.1\"; }, { name = \"n2\"; address = \"192.0.2.2\"; } );\n" \
    "virtual_routers = ( { vrid = 51; interface = \"lo\"; addresses = ( \"192.0.2.100\" ); } );\n"            \
    "registries = ( { config = \"" CONFIG_PATH "\"; " keys " } );\n"
#define LOCAL                                                                                      \
    "version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: /srv\nhttp:\n  addr: :5000\n"
#define LOGIN "auth:\n  htpasswd:\n    realm: r\n    path: /etc/docker/registry/htpasswd\n"
#define CACHE "proxy:\n  remoteurl: https://upstream.example\n"

static struct admin_snapshot files;
static struct arena *arena;
static struct err err;

static int set_up(void **)
{
    files.count = 0;
    arena = arena_new();
    return 0;
}

static int tear_down(void **)
{
    arena_free(arena);
    return 0;
}

static void put(const char *path, const char *text)
{
    const struct admin_file file = {path, text, strlen(text), "root", "root", .mode = 0644};

    assert_int_equal(admin_snapshot_put(&files, arena, &file, &err), 0);
}

static const char *get(const char *path)
{
    return admin_snapshot_find(&files, path)->data;
}

static const char *convert(const char *regha_conf, const char *config)
{
    put(ADMIN_REGHA_CONF, regha_conf);
    put(CONFIG_PATH, config);
    if (admin_migration_config_convert(&files, arena, &err) < 0)
        fail_msg("%s", err.text);
    return get(ADMIN_REGHA_CONF);
}

static void former_defaults_become_explicit(void **)
{
    const char *text = convert(CLUSTER(""), LOCAL);

    assert_non_null(strstr(text, "require_login = false"));
    assert_non_null(strstr(text, "kind = \"directory\""));
    assert_non_null(strstr(text, "command = ( \"/usr/bin/"));
    assert_string_equal(convert(text, LOCAL), text);
}

static void nothing_that_was_closed_opens(void **)
{
    assert_null(strstr(convert(CLUSTER(""), LOCAL LOGIN), "require_login"));
    assert_null(strstr(convert(CLUSTER("require_login = true;"), LOCAL), "false"));
}

static void a_cache_needs_a_key_only_for_an_upstream_login(void **)
{
    const char *text = convert(CLUSTER(""), LOCAL CACHE);

    assert_null(strstr(text, "require_login"));
    assert_null(strstr(text, "kind"));
    assert_non_null(strstr(convert(CLUSTER(""), LOCAL CACHE "  username: u\n  password: p\n"),
                           "require_login = false"));
    text = convert(CLUSTER("allowed_networks = ( \"10.0.0.0/8\" );"),
                   LOCAL CACHE "  username: u\n  password: p\n");
    assert_null(strstr(text, "require_login"));
}

static void only_the_drain_timeout_of_an_early_setup_changes(void **)
{
    (void)convert(CLUSTER(""), LOCAL
                  "  draintimeout: 30s # what has begun is finished when the address moves\n");
    assert_non_null(strstr(get(CONFIG_PATH), "draintimeout: 1h"));
    (void)convert(CLUSTER(""), LOCAL "  draintimeout: 30s\n");
    assert_non_null(strstr(get(CONFIG_PATH), "draintimeout: 30s"));
}

static void a_named_program_stays(void **)
{
    static const char text[] = CLUSTER("share = true; command = ( \"" REGISTRY_VERSION_3_PROGRAM
                                       "\", \"serve\", \"{bundle}/registry.yml\" );");

    assert_string_equal(convert(text, LOCAL LOGIN), text);
}

static void an_included_entry_is_converted_in_its_file(void **)
{
    static const char main_file[] = "@include \"cluster.conf\"\n";

    put(ADMIN_REGHA_DIR "/cluster.conf", CLUSTER(""));
    assert_string_equal(convert(main_file, LOCAL), main_file);
    assert_non_null(strstr(get(ADMIN_REGHA_DIR "/cluster.conf"), "require_login = false"));
    assert_non_null(strstr(get(ADMIN_REGHA_DIR "/cluster.conf"), "command = "));
}

static void stamped_files_need_no_conversion(void **)
{
    put(ADMIN_REGHA_CONF, CLUSTER("share = true;"));
    assert_int_equal(admin_migration_config_stamp(&files, arena, &err), 0);
    const char *text = get(ADMIN_REGHA_CONF);
    assert_non_null(strstr(text, "command = "));
    assert_string_equal(convert(text, LOCAL LOGIN), text);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(former_defaults_become_explicit),
        TEST(nothing_that_was_closed_opens),
        TEST(a_cache_needs_a_key_only_for_an_upstream_login),
        TEST(only_the_drain_timeout_of_an_early_setup_changes),
        TEST(a_named_program_stays),
        TEST(an_included_entry_is_converted_in_its_file),
        TEST(stamped_files_need_no_conversion),
    };

    setenv("REGHA_STAGE_DIR", "/tmp", 1); /* Only root can write to the default. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
