/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that operator overrides survive a restart, and that their loss is reported. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/state/override_file.h"
#include "supervisord/policy/operator.h"

struct paths {
    char dir[32];
    char path[48];
    char temp_path[56];
};

static int setup(void **ret_paths)
{
    struct paths *paths = calloc(1, sizeof(*paths));

    snprintf(paths->dir, sizeof(paths->dir), "/tmp/regha-operator.XXXXXX");
    assert_non_null(mkdtemp(paths->dir));
    snprintf(paths->path, sizeof(paths->path), "%s/operator", paths->dir);
    snprintf(paths->temp_path, sizeof(paths->temp_path), "%s.new", paths->path);
    *ret_paths = paths;
    return 0;
}

static int teardown(void **test_state)
{
    struct paths *paths = *test_state;

    unlink(paths->path);
    unlink(paths->temp_path);
    rmdir(paths->dir);
    free(paths);
    return 0;
}

static struct operator_overrides make_full_state(void)
{
    struct operator_overrides state = {
        .mode = OPERATOR_MODE_MAINTENANCE,
        .mode_set_at_wall_ns = 1732280000000000000,
        .mode_set_by_uid = 4294967294,
        .paused_until_wall_ns = OPERATOR_PAUSE_FOREVER,
        .paused_at_wall_ns = 1732280000000000001,
        .paused_by_uid = 7,
    };

    for (int i = 0; i < OPERATOR_REGISTRY_OVERRIDES_MAX; i++) {
        char name[OPERATOR_NAME_BYTES];
        snprintf(name, sizeof(name), "registry-of-a-rather-long-name%c", 'a' + i);
        struct operator_registry_override *registry = operator_add_registry_override(&state, name);
        assert_non_null(registry);
        registry->run_override = OPERATOR_RUN_OVERRIDE_STOP;
        registry->write_override =
            i % 2 ? OPERATOR_WRITE_OVERRIDE_READONLY : OPERATOR_WRITE_OVERRIDE_READWRITE;
        registry->set_at_wall_ns = INT64_MAX;
        registry->set_by_uid = UINT32_MAX;
    }
    for (int i = 0; i < OPERATOR_DISABLED_PROBES_MAX; i++) {
        struct operator_probe_override probe = {.disabled_at_wall_ns = INT64_MAX,
                                                .disabled_by_uid = UINT32_MAX};
        snprintf(probe.name, sizeof(probe.name), "probe-with-a-rather-long-name-%c", 'a' + i);
        assert_true(operator_disable_probe(&state, &probe));
    }
    return state;
}

static void all_overrides_round_trip(void **test_state)
{
    const struct paths *paths = *test_state;
    const struct operator_overrides state = make_full_state();
    struct operator_overrides loaded;
    struct stat status;
    struct err err;

    assert_int_equal(override_file_write(paths->path, &state, &err), 0);
    assert_int_equal(override_file_read(paths->path, &loaded, &err), 0);
    assert_memory_equal(&loaded, &state, sizeof(state));
    assert_int_equal(stat(paths->path, &status), 0);
    assert_int_equal(status.st_mode & 07777, 0600);
    assert_int_equal(access(paths->temp_path, F_OK), -1);
}

static void missing_file_means_ready(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides loaded = make_full_state();
    struct err err;

    assert_int_equal(override_file_read(paths->path, &loaded, &err), 0);
    assert_int_equal(loaded.mode, OPERATOR_MODE_READY);
    assert_false(operator_is_paused(&loaded, 0));
}

#define HEADER_LINE "regha-operator 1\n"
#define MODE_LINE   "mode drained 5 0\n"
#define PAUSED_LINE "paused 0 0 0\n"

static void invalid_file_is_reported_and_means_ready(void **test_state)
{
    static const char *const texts[] = {
        "",
        "regha-operator 2\nend\n",
        HEADER_LINE MODE_LINE PAUSED_LINE,              /* Truncated. */
        HEADER_LINE MODE_LINE "paused 0 0 0\nen",       /* Truncated in the last line. */
        HEADER_LINE "mode asleep 5 0\nend\n",           /* Unknown mode. */
        HEADER_LINE "mode drained 5\nend\n",            /* Missing UID. */
        HEADER_LINE "mode drained -5 0\nend\n",         /* Negative timestamp. */
        HEADER_LINE "mode drained 5x 0\nend\n",         /* Not a number. */
        HEADER_LINE "mode drained 5 4294967296\nend\n", /* UID out of range. */
        HEADER_LINE "registry r 2 0 5 0\nend\n",        /* Value out of range. */
        HEADER_LINE "registry r 1 0 5\nend\n",
        HEADER_LINE "probe p 5\nend\n",
        HEADER_LINE "probe a-name-that-is-longer-than-any-is 5 0\nend\n",
    };
    const struct paths *paths = *test_state;
    struct operator_overrides loaded;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        FILE *file = fopen(paths->path, "w");
        assert_non_null(file);
        fputs(texts[i], file);
        fclose(file);
        if (override_file_read(paths->path, &loaded, &err) != -EINVAL ||
            loaded.mode != OPERATOR_MODE_READY)
            fail_msg("accepted: %s", texts[i]);
        assert_non_null(strstr(err.text, paths->path));
    }
}

/* A file with a NUL byte, and a directory in place of the file. */
static void rejects_binary_file_or_directory(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides loaded;
    struct err err;
    FILE *file = fopen(paths->path, "w");

    assert_non_null(file);
    fwrite(HEADER_LINE "\0" MODE_LINE "end\n", 1, sizeof(HEADER_LINE "\0" MODE_LINE "end\n") - 1,
           file);
    fclose(file);
    assert_int_equal(override_file_read(paths->path, &loaded, &err), -EINVAL);
    unlink(paths->path);
    assert_int_equal(mkdir(paths->path, 0700), 0);
    assert_true(override_file_read(paths->path, &loaded, &err) < 0);
    rmdir(paths->path);
}

static void ignores_unknown_lines_of_newer_version(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides loaded;
    struct err err;
    FILE *file = fopen(paths->path, "w");

    assert_non_null(file);
    fputs(HEADER_LINE MODE_LINE PAUSED_LINE "weight n2 7\nend\n", file);
    fclose(file);
    assert_int_equal(override_file_read(paths->path, &loaded, &err), 0);
    assert_int_equal(loaded.mode, OPERATOR_MODE_DRAINED);
}

static void failed_write_keeps_previous_file(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides state = make_full_state(), loaded;
    struct err err;

    assert_int_equal(override_file_write(paths->path, &state, &err), 0);
    assert_int_equal(mkdir(paths->temp_path, 0700), 0); /* Makes the write fail, even for root. */
    state.mode = OPERATOR_MODE_READY;
    assert_true(override_file_write(paths->path, &state, &err) < 0);
    assert_int_equal(override_file_read(paths->path, &loaded, &err), 0);
    assert_int_equal(loaded.mode, OPERATOR_MODE_MAINTENANCE);
    rmdir(paths->temp_path);
}

static void pause_expires_at_deadline(void **unused)
{
    struct operator_overrides state = {.paused_until_wall_ns = 100};

    (void)unused;
    assert_true(operator_is_paused(&state, 99));
    assert_false(operator_is_paused(&state, 100));
    state.paused_until_wall_ns = OPERATOR_PAUSE_FOREVER;
    assert_true(operator_is_paused(&state, INT64_MAX - 1));
}

static void tidy_frees_entries_without_override(void **unused)
{
    struct operator_overrides state = make_full_state();

    (void)unused;
    assert_null(operator_add_registry_override(&state, "one-more"));
    state.registry_overrides[3].run_override = OPERATOR_RUN_OVERRIDE_AUTO;
    operator_prune_overrides(&state);
    assert_non_null(operator_registry_override(&state, "registry-of-a-rather-long-named"));
    state.registry_overrides[3].write_override = OPERATOR_WRITE_OVERRIDE_AUTO;
    operator_prune_overrides(&state);
    assert_null(operator_registry_override(&state, "registry-of-a-rather-long-named"));
    assert_non_null(operator_registry_override(&state, "registry-of-a-rather-long-namee"));
    assert_non_null(operator_add_registry_override(&state, "one-more"));
}

/* State of a test of the asynchronous save, which runs in a child process. */

struct save_context {
    struct loop *loop;
    int calls, result;
    struct override_file *save;
    char dir[96];
};

static void handle_done(void *owner, int result, struct monotime now)
{
    struct save_context *save_context = owner;

    (void)now;
    save_context->calls++;
    save_context->result = result;
    loop_stop(save_context->loop, 0);
}

static struct save_context save_twice(const char *path, struct operator_overrides *state)
{
    struct save_context save_context = {0};
    struct override_file save;
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &save_context.loop, &err), 0);
    override_file_init(&save, save_context.loop, path);
    save.on_done = handle_done;
    save.owner = &save_context;
    state->mode = OPERATOR_MODE_READY;
    override_file_schedule_write(&save, state, monotime_now());
    state->mode = OPERATOR_MODE_DRAINED;
    override_file_schedule_write(&save, state, monotime_now());
    assert_int_equal(loop_run(save_context.loop), 0);
    override_file_fini(&save);
    loop_free(save_context.loop);
    return save_context;
}

static void saves_latest_state_and_calls_back_once(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides state = make_full_state(), loaded;
    struct err err;
    const struct save_context save_context = save_twice(paths->path, &state);

    assert_int_equal(save_context.calls, 1);
    assert_int_equal(save_context.result, 0);
    assert_int_equal(override_file_read(paths->path, &loaded, &err), 0);
    assert_int_equal(loaded.mode, OPERATOR_MODE_DRAINED);
}

static void reports_write_error(void **unused)
{
    struct operator_overrides state = make_full_state();

    (void)unused;
    const struct save_context save_context =
        save_twice("/tmp/no-such-folder-of-regha/operator", &state);
    assert_int_equal(save_context.result, -ENOENT);
}

static void handle_done_and_create_dir(void *owner, int result, struct monotime now)
{
    struct save_context *save_context = owner;

    save_context->calls++;
    save_context->result = result;
    if (result == 0) {
        loop_stop(save_context->loop, 0);
        return;
    }
    assert_int_equal(mkdir(save_context->dir, 0700), 0); /* Remove the cause of the failure. */
    assert_int_equal(loop_timer_set(save_context->loop, &save_context->save->retry_timer, now), 0);
}

static void retries_failed_save(void **test_state)
{
    const struct paths *paths = *test_state;
    struct operator_overrides state = make_full_state(), loaded;
    struct save_context save_context = {0};
    struct override_file save;
    char path[sizeof(save_context.dir) + 8];
    struct err err;

    snprintf(save_context.dir, sizeof(save_context.dir), "%s.d", paths->path);
    snprintf(path, sizeof(path), "%s/state", save_context.dir);
    assert_int_equal(loop_new(NS_PER_S, &save_context.loop, &err), 0);
    override_file_init(&save, save_context.loop, path);
    save.on_done = handle_done_and_create_dir;
    save.owner = &save_context;
    save_context.save = &save;
    override_file_schedule_write(&save, &state, monotime_now());
    assert_int_equal(loop_run(save_context.loop), 0);
    override_file_fini(&save);
    loop_free(save_context.loop);
    assert_int_equal(save_context.calls, 2);
    assert_int_equal(override_file_read(path, &loaded, &err), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(save_context.dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_overrides_round_trip, setup, teardown),
        cmocka_unit_test_setup_teardown(missing_file_means_ready, setup, teardown),
        cmocka_unit_test_setup_teardown(invalid_file_is_reported_and_means_ready, setup, teardown),
        cmocka_unit_test_setup_teardown(rejects_binary_file_or_directory, setup, teardown),
        cmocka_unit_test_setup_teardown(ignores_unknown_lines_of_newer_version, setup, teardown),
        cmocka_unit_test_setup_teardown(failed_write_keeps_previous_file, setup, teardown),
        cmocka_unit_test(pause_expires_at_deadline),
        cmocka_unit_test(tidy_frees_entries_without_override),
        cmocka_unit_test_setup_teardown(saves_latest_state_and_calls_back_once, setup, teardown),
        cmocka_unit_test(reports_write_error),
        cmocka_unit_test_setup_teardown(retries_failed_save, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
