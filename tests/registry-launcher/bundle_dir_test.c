/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the installation of a bundle in a directory. It is written as the registry's user and
 * readable only by that user, and data that does not match its digest is never installed. The tests
 * are skipped without root, which is needed to change user.
 */
#include "registry-launcher/bundle/dir.h"

#include <fcntl.h>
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
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/macro.h"

#define NAME "registry"

struct fixture {
    struct loop *loop;
    struct registry_helper_process helper;
    char dir[40];
    /* Error message of the last job; empty on success. */
    char message[REGISTRY_BUNDLE_DIR_ERROR_BYTES];
    uint16_t users_item;
    const char *draining_digest;
    bool is_in_effect; /* Result of the last job. */
};

/* An encoded bundle with its digest. */
struct sample {
    uint8_t bytes[512];
    size_t length_bytes;
    char digest[DIGEST_TEXT_BYTES];
};

static struct sample make_sample_with_users(const char *config, const char *users)
{
    const struct bundle_item others[] = {
        {BUNDLE_ITEM_FILE, "/etc/docker/registry/htpasswd", users, strlen(users)},
        {BUNDLE_ITEM_ARGUMENT, "", "/usr/bin/registry", 17},
        {BUNDLE_ITEM_ARGUMENT, "", "serve", 5},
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

static struct sample make_sample(const char *config)
{
    return make_sample_with_users(config, "user:hash");
}

static void handle_done(void *owner, struct registry_helper_process_reply *answer,
                        struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->is_in_effect = registry_bundle_dir_parse_write_reply(answer, fixture->message);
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
    fixture->draining_digest = "";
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
    const struct registry_bundle_dir_write_job job = {
        .base_dir = fixture->dir,
        .name = NAME,
        .user = "nobody",
        .digest = digest,
        .digests_to_keep = {kept, fixture->draining_digest},
        .users_item = fixture->users_item,
        .bytes = length_bytes > 0 ? sample->bytes : NULL,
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
    assert_int_equal(program.argc, 3);
    assert_string_equal(program.argv[2], config);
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

/* Returns true if the process in the directory of `running` needs no restart for `sample`. */
static bool switch_to(struct fixture *fixture, const struct sample *sample,
                      const struct sample *running)
{
    assert_string_equal(
        install(fixture, sample, sample->length_bytes, sample->digest, running->digest), "");
    return fixture->is_in_effect;
}

/* Returns the modification time. */
static time_t expect_users(const struct fixture *fixture, const struct sample *sample,
                           const char *users)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char path[256];
    struct err err;

    snprintf(path, sizeof(path), "%s/" NAME "/%s/1-htpasswd", fixture->dir, sample->digest);
    assert_int_equal(file_read(path, 100, &file, &err), 0);
    assert_string_equal(file.bytes, users);
    assert_int_equal(file.stat.st_mode & 07777, 0400);
    return file.stat.st_mtime;
}

static void each_change_of_users_has_a_later_time(void **state)
{
    struct fixture *fixture = *state;
    const struct sample first = make_sample_with_users("a: 1", "a:1"),
                        second = make_sample_with_users("a: 1", "b:2");

    fixture->users_item = 1;
    (void)switch_to(fixture, &first, &first);
    const time_t first_s = expect_users(fixture, &first, "a:1");
    assert_true(switch_to(fixture, &second, &first));
    const time_t second_s = expect_users(fixture, &first, "b:2");
    assert_true(second_s > first_s);
    assert_true(switch_to(fixture, &second, &first));
    assert_int_equal(expect_users(fixture, &first, "b:2"), second_s);
    assert_true(switch_to(fixture, &first, &first));
    assert_true(expect_users(fixture, &first, "a:1") > second_s);
}

/* The launcher of 0.7.0 renamed the file when it replaced the users. */
static void reads_directory_that_0_7_0_modified(void **state)
{
    struct fixture *fixture = *state;
    const struct sample sample = make_sample("a: 1");
    char dir[REGISTRY_BUNDLE_DIR_PATH_BYTES];
    struct registry_bundle_dir_command_line program;
    struct err err;

    (void)install(fixture, &sample, sample.length_bytes, sample.digest, "");
    assert_int_equal(registry_bundle_dir_build_path(fixture->dir, NAME, sample.digest, dir), 0);
    CLEANUP(cleanup_close) int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(renameat(dir_fd, "bundle", dir_fd, "bundle.modified"), 0);
    assert_int_equal(registry_bundle_dir_load_command_line(dir, sample.digest, &program, &err), 0);
    assert_string_equal(program.argv[0], "/usr/bin/registry");
    registry_bundle_dir_free_command_line(&program);
}

static void draining_process_gets_the_users_too(void **state)
{
    struct fixture *fixture = *state;
    const struct sample draining = make_sample_with_users("a: 1", "a:1"),
                        running = make_sample_with_users("a: 2", "a:1"),
                        next = make_sample_with_users("a: 3", "b:2");

    fixture->users_item = 1;
    fixture->draining_digest = draining.digest;
    (void)switch_to(fixture, &draining, &draining);
    assert_false(switch_to(fixture, &running, &draining));
    assert_false(switch_to(fixture, &next, &running));
    (void)expect_users(fixture, &draining, "b:2");
    (void)expect_users(fixture, &running, "b:2");
}

static void users_stay_if_malformed_or_unconfirmed(void **state)
{
    struct fixture *fixture = *state;
    const struct sample first = make_sample_with_users("a: 1", "a:1"),
                        second = make_sample_with_users("a: 1", "b:2"),
                        malformed = make_sample_with_users("a: 1", "c");

    fixture->users_item = 1;
    (void)switch_to(fixture, &first, &first);
    assert_true(switch_to(fixture, &second, &first));
    assert_false(switch_to(fixture, &malformed, &first));
    fixture->users_item = 0;
    assert_false(switch_to(fixture, &first, &first));
    (void)expect_users(fixture, &first, "b:2");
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
        FIXTURE_TEST(bundle_is_private_to_its_user),
        FIXTURE_TEST(rejects_data_with_wrong_digest),
        FIXTURE_TEST(rewrites_damaged_bundle),
        FIXTURE_TEST(removes_unused_bundles),
        FIXTURE_TEST(each_change_of_users_has_a_later_time),
        FIXTURE_TEST(reads_directory_that_0_7_0_modified),
        FIXTURE_TEST(draining_process_gets_the_users_too),
        FIXTURE_TEST(users_stay_if_malformed_or_unconfirmed),
        cmocka_unit_test(validates_helper_reply),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
