/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that the paths of captured files are rewritten to the bundle's directory, and that all
 * other text is unchanged.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "registry-launcher/bundle/paths.h"

#define INSTALL_DIR "/run/b"

static const struct bundle bundle = {
    .count = 6,
    .items = {{BUNDLE_ITEM_CONFIG_FILE, "", "", 0},
              {BUNDLE_ITEM_FILE, "/etc/docker/registry/htpasswd", "a:b", 3},
              {BUNDLE_ITEM_FILE, "/etc/tls/the key.pem", "k", 1},
              {BUNDLE_ITEM_MISSING_FILE, "/etc/tls/none", "", 0},
              {BUNDLE_ITEM_DIRECTORY, "/etc/docker", "", 0},
              {BUNDLE_ITEM_ARGUMENT, "", "x", 1}},
};

static void test_rewrites_only_captured_paths(void **state)
{
    static const struct {
        const char *description;
        bool expand_placeholder;
        const char *text, *resolved;
    } rows[] = {
        {"nothing to replace", true, "http: {addr: :5000}", "http: {addr: :5000}"},
        {"the folder", true, "{bundle}/registry.yml", INSTALL_DIR "/registry.yml"},
        {"more than once", true, "-v={bundle}:{bundle}:ro",
         "-v=" INSTALL_DIR ":" INSTALL_DIR ":ro"},
        {"not in a configuration", false, "path: \"{bundle}\"", "path: \"{bundle}\""},
        {"a plain scalar", false, "path: /etc/docker/registry/htpasswd\n",
         "path: " INSTALL_DIR "/1-htpasswd\n"},
        {"a quoted one", false, "path: \"/etc/docker/registry/htpasswd\"",
         "path: \"" INSTALL_DIR "/1-htpasswd\""},
        {"in a list", false, "[/etc/docker/registry/htpasswd,'/etc/tls/the key.pem']",
         "[" INSTALL_DIR "/1-htpasswd,'" INSTALL_DIR "/2-the_key.pem']"},
        {"one that is absent", false, "/etc/tls/none", INSTALL_DIR "/3-none"},
        {"not a folder", false, "path: /etc/docker", "path: /etc/docker"},
        {"not the begin of a longer one", false, "/etc/docker/registry/htpasswd.old",
         "/etc/docker/registry/htpasswd.old"},
        {"not what is in it", false, "/etc/tls/none/x", "/etc/tls/none/x"},
        {"not the end of a longer one", false, "/mnt/etc/tls/none", "/mnt/etc/tls/none"},
        {"at the end", false, "\n/etc/tls/none", "\n" INSTALL_DIR "/3-none"},
    };
    char resolved[128];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct registry_bundle_rewrite_params resolve = {&bundle, INSTALL_DIR,
                                                               rows[i].expand_placeholder};
        const size_t expected_length = strlen(rows[i].resolved);
        const int64_t length = registry_bundle_paths_rewrite(
            &resolve, rows[i].text, strlen(rows[i].text), resolved, sizeof(resolved));

        if (length != (int64_t)expected_length || strcmp(resolved, rows[i].resolved) != 0)
            fail_msg("%s: %s", rows[i].description, length < 0 ? "no room" : resolved);
        assert_int_equal(registry_bundle_paths_rewrite(&resolve, rows[i].text, strlen(rows[i].text),
                                                       resolved, expected_length),
                         -EMSGSIZE);
    }
}

static void test_truncates_long_file_names(void **state)
{
    static const char path[] =
        "/etc/0123456789012345678901234567890123456789012345678901234567890123456789";
    const struct bundle one = {.count = 1, .items = {{BUNDLE_ITEM_FILE, path, "", 0}}};
    char name[REGISTRY_BUNDLE_FILE_NAME_BYTES];

    (void)state;
    registry_bundle_paths_format_file_name(&one, 0, name);
    assert_int_equal(strlen(name), sizeof(name) - 1);
    assert_memory_equal(name, "0-0123", 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rewrites_only_captured_paths),
                                       cmocka_unit_test(test_truncates_long_file_names)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
