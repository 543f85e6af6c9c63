/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the installation of a bundle in a directory. It is written as the registry's user and
 * readable only by that user, and data that does not match its digest is never installed. The tests
 * are skipped without root, which is needed to change user.
 */
#include "registry-launcher/bundle/dir.h"

#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/digest.h"
#include "base/macro.h"

#define NAME "registry"

struct fixture {
    struct loop *loop;
    struct registry_helper_process helper;
    char dir[40];
    /* Error message of the last job; empty on success. */
    char message[REGISTRY_BUNDLE_DIR_ERROR_BYTES];
};

/* An encoded bundle with its digest. */
struct sample {
    uint8_t bytes[512];
    size_t length_bytes;
    char digest[DIGEST_TEXT_BYTES];
};

static struct sample make_sample(const char *config)
{
    static const struct bundle_item others[] = {
        {BUNDLE_ITEM_FILE, "/etc/docker/registry/htpasswd", "user:hash", 9},
        {BUNDLE_ITEM_ARGUMENT, "", "/usr/bin/registry", 17},
        {BUNDLE_ITEM_ARGUMENT, "", "{bundle}/registry.yml", 21},
        {BUNDLE_ITEM_ENV_VARIABLE, "REGISTRY_A", "b", 1},
    };
    struct bundle bundle = {.count = 0};
    struct sample sample;

    assert_true(bundle_add(
        &bundle, &(struct bundle_item){BUNDLE_ITEM_CONFIG_FILE, "", config, strlen(config)}));
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        assert_true(bundle_add(&bundle, &others[i]));
    const int64_t length = bundle_encode(&bundle, sample.bytes, sizeof(sample.bytes));
    assert_true(length > 0);
    sample.length_bytes = (size_t)length;
    digest_compute(sample.bytes, sample.length_bytes, sample.digest);
    return sample;
}

static void handle_done(void *owner, struct registry_helper_process_reply *answer,
                        struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    registry_bundle_dir_parse_write_reply(answer, fixture->message);
}

static void handle_idle(void *owner, struct monotime now)
{
    (void)now;
    loop_stop(((struct fixture *)owner)->loop, 0);
}

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    assert_non_null(fixture);
    snprintf(fixture->dir, sizeof(fixture->dir), "/tmp/regha-place-XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    assert_int_equal(chmod(fixture->dir, 0711), 0);
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    registry_helper_process_init(&fixture->helper, fixture->loop, "test", fixture);
    fixture->helper.on_done = handle_done;
    fixture->helper.on_child_reaped = handle_idle;
    *state = fixture;
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *walk)
{
    (void)st;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;

    registry_helper_process_fini(&fixture->helper);
    loop_free(fixture->loop);
    (void)nftw(fixture->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    free(fixture);
    return 0;
}

/*
 * Installs the first `length_bytes` of the sample as bundle `digest`, and returns the error
 * message. `kept` is the digest of another bundle that is in use.
 */
static const char *install(struct fixture *fixture, const struct sample *sample,
                           size_t length_bytes, const char *digest, const char *kept)
{
    const struct registry_bundle_dir_write_job job = {.base_dir = fixture->dir,
                                                      .name = NAME,
                                                      .user = "nobody",
                                                      .digest = digest,
                                                      .digests_to_keep = {kept, ""},
                                                      .bytes =
                                                          length_bytes > 0 ? sample->bytes : NULL,
                                                      .length_bytes = length_bytes};
    struct err err;

    if (geteuid() != 0)
        skip();
    assert_int_equal(registry_bundle_dir_start_write(&fixture->helper, &job, monotime_now(), &err),
                     0);
    assert_int_equal(loop_run(fixture->loop), 0);
    return fixture->message;
}

static bool file_exists(const struct fixture *fixture, const char *digest, const char *file,
                        struct stat *ret_stat)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/" NAME "/%s/%s", fixture->dir, digest, file);
    return stat(path, ret_stat) == 0;
}

static void bundle_is_private_to_its_user(void **state)
{
    struct fixture *fixture = *state;
    const struct sample sample = make_sample("version: 0.1");
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES], config[REGISTRY_BUNDLE_DIR_PATH_BYTES + 16];
    struct registry_bundle_dir_command_line program;
    struct stat st;
    struct err err;

    assert_string_equal(install(fixture, &sample, sample.length_bytes, sample.digest, ""), "");
    assert_true(file_exists(fixture, sample.digest, "", &st));
    assert_true((st.st_mode & 07777) == 0700 && st.st_uid != 0);
    assert_true(file_exists(fixture, sample.digest, "registry.yml", &st));
    assert_true((st.st_mode & 07777) == 0400 && st.st_uid != 0);
    assert_int_equal(registry_bundle_dir_build_path(fixture->dir, NAME, sample.digest, path), 0);
    assert_int_equal(registry_bundle_dir_load_command_line(path, sample.digest, &program, &err), 0);
    snprintf(config, sizeof(config), "%s/registry.yml", path);
    assert_int_equal(program.argc, 2);
    assert_string_equal(program.argv[1], config);
    assert_string_equal(program.environment.variables[0], "REGISTRY_A=b");
    registry_bundle_dir_free_command_line(&program);
}

static void rejects_data_with_wrong_digest(void **state)
{
    struct fixture *fixture = *state;
    const struct sample first = make_sample("version: 0.1"), second = make_sample("version: 0.2");
    const struct {
        const char *description;
        const struct sample *sample;
        size_t length_bytes;
        const char *digest, *message;
    } rows[] = {
        {"another one", &first, first.length_bytes, second.digest,
         "does not match configuration bundle"},
        {"cut short", &first, first.length_bytes - 1, first.digest,
         "does not match configuration bundle"},
        {"none yet", &first, 0, first.digest, "has not been received yet"},
    };
    struct stat st;

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *message =
            install(fixture, rows[i].sample, rows[i].length_bytes, rows[i].digest, "");

        if (strstr(message, rows[i].message) == NULL ||
            file_exists(fixture, rows[i].digest, "registry.yml", &st))
            fail_msg("%s: \"%s\"", rows[i].description, message);
    }
}

static void rewrites_damaged_bundle(void **state)
{
    struct fixture *fixture = *state;
    const struct sample sample = make_sample("version: 0.1");
    char path[256];
    struct stat st;

    (void)install(fixture, &sample, sample.length_bytes, sample.digest, "");
    /* Already installed, so no data is needed. */
    assert_string_equal(install(fixture, &sample, 0, sample.digest, ""), "");
    snprintf(path, sizeof(path), "%s/" NAME "/%s/bundle", fixture->dir, sample.digest);
    assert_int_equal(truncate(path, 20), 0);
    assert_non_null(
        strstr(install(fixture, &sample, 0, sample.digest, ""), "has not been received yet"));
    assert_string_equal(install(fixture, &sample, sample.length_bytes, sample.digest, ""), "");
    assert_true(file_exists(fixture, sample.digest, "bundle", &st));
    assert_int_equal(st.st_size, sample.length_bytes);
}

/* The bundle in use and the newest bundle are kept; any other is removed. */
static void removes_unused_bundles(void **state)
{
    struct fixture *fixture = *state;
    const struct sample samples[] = {make_sample("a: 1"), make_sample("a: 2"), make_sample("a: 3")};
    struct stat st;

    for (size_t i = 0; i < 3; i++)
        assert_string_equal(install(fixture, &samples[i], samples[i].length_bytes,
                                    samples[i].digest, samples[0].digest),
                            "");
    assert_true(file_exists(fixture, samples[0].digest, "bundle", &st));
    assert_false(file_exists(fixture, samples[1].digest, "bundle", &st));
    assert_true(file_exists(fixture, samples[2].digest, "bundle", &st));
}

static void validates_helper_reply(void **state)
{
    const struct registry_helper_process_reply truncated = {NULL, "x", 1, -1},
                                               failed = {"it was killed", NULL, 0, -1};
    char message[REGISTRY_BUNDLE_DIR_ERROR_BYTES], path[REGISTRY_BUNDLE_DIR_PATH_BYTES],
        overlong_dir[200];

    (void)state;
    registry_bundle_dir_parse_write_reply(&truncated, message);
    assert_non_null(strstr(message, "invalid reply"));
    registry_bundle_dir_parse_write_reply(&failed, message);
    assert_string_equal(message, "cannot write the configuration bundle: it was killed");
    memset(overlong_dir, 'l', sizeof(overlong_dir) - 1);
    overlong_dir[sizeof(overlong_dir) - 1] = '\0';
    assert_true(registry_bundle_dir_build_path(overlong_dir, NAME, "d", path) < 0);
}

#define FIXTURE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(bundle_is_private_to_its_user), FIXTURE_TEST(rejects_data_with_wrong_digest),
        FIXTURE_TEST(rewrites_damaged_bundle),       FIXTURE_TEST(removes_unused_bundles),
        cmocka_unit_test(validates_helper_reply),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
