/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/edits.h"
#include "supervisord/tools/admin/shared/seal.h"

#define OLD_KEY "the old key has thirty-two bytes"
#define NEW_KEY "the new key has thirty-two bytes"
#define CONFIG  "/etc/docker/registry/config.yml"

static struct admin_snapshot make_snapshot(const char *path, const char *text)
{
    return (struct admin_snapshot){1, {{path, text, strlen(text), "root", "root", 0644, "", ""}}};
}

static int open_with(const struct file *sealed, const char *keys)
{
    const struct admin_snapshot snapshot = make_snapshot(ADMIN_GENERATION_KEYS_ENTRY, keys);
    CLEANUP(file_free) struct file plain = {.bytes = NULL};
    struct admin_generation generation;
    struct err err;
    const int r = admin_seal_open(sealed, &snapshot, &plain, &err);

    if (r < 0)
        return r;
    assert_int_equal(admin_generation_decode(plain.bytes, plain.length_bytes, &generation, &err),
                     0);
    assert_int_equal(generation.serial, 7);
    assert_string_equal(generation.files.files[0].data, "secret\n");
    for (size_t length = 0; length < plain.length_bytes; length++)
        assert_int_equal(admin_generation_decode(plain.bytes, length, &generation, &err), -EPROTO);
    return 0;
}

static void test_only_the_admin_key_opens_an_unchanged_generation(void **state)
{
    const struct admin_generation generation = {.serial = 7,
                                                .origin = "n1",
                                                .failure = "",
                                                .files =
                                                    make_snapshot("/etc/regha/ca.key", "secret\n")};
    const struct admin_snapshot keys = make_snapshot(ADMIN_GENERATION_KEYS_ENTRY, OLD_KEY NEW_KEY);
    CLEANUP(file_free) struct file sealed = {.bytes = NULL};
    struct bundle bundle;
    struct err err;

    (void)state;
    assert_int_equal(admin_seal_close(&generation, &keys, &sealed, &err), 0);
    assert_null(memmem(sealed.bytes, sealed.length_bytes, "secret", 6));
    assert_int_equal(open_with(&sealed, OLD_KEY), 0);
    assert_int_equal(open_with(&sealed, NEW_KEY OLD_KEY), 0);
    assert_int_equal(open_with(&sealed, NEW_KEY), -EBADMSG);
    assert_int_equal(bundle_decode((uint8_t *)sealed.bytes, sealed.length_bytes, &bundle), 0);
    char *cipher = sealed.bytes + (bundle.items[0].data - sealed.bytes);
    for (size_t i = 0; i < bundle.items[0].data_bytes; i++) {
        cipher[i] ^= 1;
        assert_int_equal(open_with(&sealed, OLD_KEY), -EBADMSG);
        cipher[i] ^= 1;
    }
}

static void test_refuses_altered_clear_items(void **state)
{
    const struct admin_generation generation = {
        .serial = 7,
        .origin = "n1",
        .failure = "",
        .files = make_snapshot(ADMIN_STAGE_BUNDLE_PREFIX "registry", "secret\n")};
    const struct admin_snapshot keys = make_snapshot(ADMIN_GENERATION_KEYS_ENTRY, OLD_KEY);
    CLEANUP(file_free) struct file sealed = {.bytes = NULL};
    struct err err;

    (void)state;
    assert_int_equal(admin_seal_close(&generation, &keys, &sealed, &err), 0);
    assert_int_equal(open_with(&sealed, OLD_KEY), 0);
    for (size_t i = 0; i < sealed.length_bytes; i++) {
        sealed.bytes[i] ^= 1;
        assert_int_equal(open_with(&sealed, OLD_KEY), -EBADMSG);
        sealed.bytes[i] ^= 1;
    }
}

static void test_writes_only_below_its_directories(void **state)
{
    static const char *const refused[] = {"/etc/passwd",
                                          "/etc/regha",
                                          "/etc/regha/",
                                          "/etc/regha/../passwd",
                                          "/etc/regha/a/../../passwd",
                                          "/etc/regha//x",
                                          "/etc/regha-other/x",
                                          "etc/regha/x",
                                          "/etc/regha/shared/state",
                                          "/etc/regha/local/x",
                                          "/etc/docker/daemon.json",
                                          "/etc/docker/registry/../daemon.json",
                                          "/etc/docker/registry/own.key"};
    struct settings_registry registry = {.params.config_path = CONFIG,
                                         .local_files = "/etc/docker/registry/own.key",
                                         .local_files_bytes = 29};
    const struct settings settings = {.registry_count = 1, .registries = &registry};

    (void)state;
    assert_true(admin_disk_is_writable_path(&settings, "/etc/regha/credentials/probe"));
    assert_true(admin_disk_is_writable_path(&settings, "/etc/docker/registry/tls/a.crt"));
    for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
        if (admin_disk_is_writable_path(&settings, refused[i]))
            fail_msg("%s is writable", refused[i]);
    snprintf(registry.params.config_path, REGISTRY_PATH_BYTES, "/etc/registry.yml");
    assert_true(admin_disk_is_writable_path(&settings, "/etc/registry.yml"));
    assert_false(admin_disk_is_writable_path(&settings, "/etc/passwd"));
}

/* n1 changes `before` to `after`, and then `node` publishes `edit`. */
static int check_undo(const char *before, const char *after, const char *node, const char *edit)
{
    const struct admin_snapshot first = make_snapshot(CONFIG, before),
                                third = make_snapshot(CONFIG, edit);
    struct admin_snapshot second = make_snapshot(CONFIG, after);
    struct arena *arena = arena_new();
    struct err err;

    admin_edits_record_author(&second, &first, "n1");
    admin_edits_mask_removed_lines(&second, arena);
    assert_null(strstr(second.files[0].former_text, "secret"));
    const int r = admin_edits_check_undo(&third, &second, node, stdout, &err);
    arena_free(arena);
    return r;
}

static void test_refuses_only_the_undoing_of_another_nodes_change(void **state)
{
    (void)state;
    assert_int_equal(check_undo("a: 1\n", "a: 1\nauth:\n", "n2", "a: 1\n"), -EPERM);
    assert_int_equal(check_undo("a: 1\n", "a: 1\nauth:\n", "n2", "a: 2\n"), -EPERM);
    assert_int_equal(check_undo("a: 1\nb: 1\n", "a: 1\n", "n2", "a: 2\nb: 1\n"), -EPERM);
    assert_int_equal(check_undo("a: 1\n", "a: 1\nauth:\n", "n1", "a: 1\n"), 0);
    assert_int_equal(check_undo("a: 1\n", "a: 1\nauth:\n", "n2", "a: 2\nauth:\n"), 0);
    assert_int_equal(check_undo("a: 1\n", "a: 1\nauth:\n", "n2", "a: 2\r\nauth:\r\n"), 0);
    assert_int_equal(check_undo("a: 1\n", "a: 2\n", "n2", "a: 3\n"), 0);
    assert_int_equal(check_undo("a: secret\r\n", "a: 2\n", "n2", "a: secret\n"), -EPERM);
}

static void test_keeps_no_former_credential(void **state)
{
    const struct admin_snapshot old = make_snapshot(ADMIN_CREDENTIALS_DIR "/a", "user:first\n");
    struct admin_snapshot new = make_snapshot(ADMIN_CREDENTIALS_DIR "/a", "user:second\n");

    (void)state;
    admin_edits_record_author(&new, &old, "n1");
    assert_string_equal(new.files[0].former_text, "");
}

static void test_version_is_stable_only_with_a_majority_that_has_no_newer_vote(void **state)
{
    const struct bundle_consensus_version version = {5, "a"};
    const struct bundle_consensus_node_report report = {.is_reachable = true,
                                                        .is_current_version_saved = true,
                                                        .current_version = version,
                                                        .last_voted_version = version};
    struct bundle_consensus consensus = {.node_count = 3, .reports = {report, report}};

    (void)state;
    assert_true(bundle_consensus_is_stable(&consensus, &version));
    consensus.reports[1].last_voted_version.generation++;
    assert_false(bundle_consensus_is_stable(&consensus, &version));
    consensus.reports[1] = report;
    consensus.reports[1].is_current_version_saved = false;
    assert_false(bundle_consensus_is_stable(&consensus, &version));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_admin_key_opens_an_unchanged_generation),
        cmocka_unit_test(test_refuses_altered_clear_items),
        cmocka_unit_test(test_writes_only_below_its_directories),
        cmocka_unit_test(test_refuses_only_the_undoing_of_another_nodes_change),
        cmocka_unit_test(test_keeps_no_former_credential),
        cmocka_unit_test(test_version_is_stable_only_with_a_majority_that_has_no_newer_vote),
    };

    return sodium_init() < 0 ? EXIT_FAILURE : cmocka_run_group_tests(tests, NULL, NULL);
}
