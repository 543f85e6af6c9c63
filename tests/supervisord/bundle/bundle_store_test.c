/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the bundle store: the state round-trips, and a corrupt state file is rejected in favor of
 * the previous one.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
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

#include "base/ipc/wire.h"
#include "supervisord/bundle/store.h"

#define PATH_BYTES 512

struct fixture {
    char root[64];
    struct bundle_store_write_job job;
    struct bundle_buffer *bundle_data;
    char text[32];
};

/* Writes generation n, whose bundle contains the string "bundle n". */
static void write_generation(struct fixture *fixture, uint64_t generation)
{
    struct bundle_store_state *state = &fixture->job.state;

    snprintf(fixture->text, sizeof(fixture->text), "bundle %d", (int)generation);
    bundle_buffer_unref(fixture->bundle_data);
    fixture->bundle_data = bundle_buffer_new(fixture->text, strlen(fixture->text));
    assert_non_null(fixture->bundle_data);
    fixture->job.bundles[0] = fixture->job.bundles[1] = fixture->bundle_data;
    state->own_report.vote_record_id = 7;
    state->own_report.highest_unvotable_generation = 3;
    state->own_report.last_voted_version.generation = generation;
    memcpy(state->own_report.last_voted_version.digest, fixture->bundle_data->digest,
           sizeof(fixture->bundle_data->digest));
    state->own_report.current_version = state->own_report.last_voted_version;
    memmove(&state->history[1], &state->history[0], 2 * sizeof(state->history[0]));
    state->history[0] = (struct world_bundle_history_entry){.generation = generation, .wall_ns = 5};
    memcpy(state->history[0].digest, fixture->bundle_data->digest,
           sizeof(fixture->bundle_data->digest));
    state->history_count =
        generation < WORLD_BUNDLE_HISTORY_MAX ? (uint8_t)generation : WORLD_BUNDLE_HISTORY_MAX;
    assert_int_equal(bundle_store_write(&fixture->job), 0);
}

static int set_up(void **test_state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));

    assert_non_null(fixture);
    snprintf(fixture->root, sizeof(fixture->root), "/tmp/regha-bundles-XXXXXX");
    assert_non_null(mkdtemp(fixture->root));
    snprintf(fixture->job.dir, sizeof(fixture->job.dir), "%s/bundles/registry", fixture->root);
    *test_state = fixture;
    return 0;
}

static int remove_entry(const char *path, const struct stat *file_stat, int kind, struct FTW *walk)
{
    (void)file_stat;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **test_state)
{
    struct fixture *fixture = *test_state;
    const int failed = nftw(fixture->root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

    bundle_buffer_unref(fixture->bundle_data);
    free(fixture);
    return failed;
}

static void test_state_and_bundle_round_trip(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct bundle_store_state state;
    struct stat file_stat;
    struct err err;
    char path[PATH_BYTES];

    assert_int_equal(mkdir(fixture->root, 0700), -1);
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), -ENOENT);
    write_generation(fixture, 1);
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), 0);
    assert_memory_equal(&state, &fixture->job.state, sizeof(state));
    struct bundle_buffer *bundle_data =
        bundle_store_read_bundle(fixture->job.dir, state.own_report.current_version.digest, &err);
    assert_non_null(bundle_data);
    assert_int_equal(bundle_data->length_bytes, strlen("bundle 1"));
    assert_memory_equal(bundle_data->bytes, "bundle 1", bundle_data->length_bytes);
    bundle_buffer_unref(bundle_data);
    snprintf(path, sizeof(path), "%s/state", fixture->job.dir);
    assert_int_equal(stat(path, &file_stat), 0);
    assert_int_equal(file_stat.st_mode & 0777, 0600);
    assert_int_equal(stat(fixture->job.dir, &file_stat), 0);
    assert_int_equal(file_stat.st_mode & 0777, 0700);
}

/* A state file from an older version with fewer fields is still valid. */
static void test_reads_state_of_older_version(void **test_state)
{
    static const struct wire_field entry_fields[] = {
        WIRE_INT_FIELD(world_bundle_history_entry, generation),
        WIRE_TEXT_FIELD(world_bundle_history_entry, digest),
        WIRE_INT_FIELD(world_bundle_history_entry, wall_ns),
        WIRE_TEXT_FIELD(world_bundle_history_entry, node),
        WIRE_END_OF_FIELDS,
    };
    static const struct wire_field fields[] = {
        WIRE_INT_FIELD(bundle_store_state, own_report.last_voted_version.generation),
        WIRE_TEXT_FIELD(bundle_store_state, own_report.last_voted_version.digest),
        WIRE_INT_FIELD(bundle_store_state, own_report.current_version.generation),
        WIRE_TEXT_FIELD(bundle_store_state, own_report.current_version.digest),
        WIRE_ARRAY_FIELD(bundle_store_state, history, history_count, entry_fields),
        WIRE_INT_FIELD(bundle_store_state, own_report.vote_record_id),
        WIRE_END_OF_FIELDS,
    };
    static const struct wire_layout layout = {49, 2, sizeof(struct bundle_store_state), fields, ""};
    struct fixture *fixture = *test_state;
    struct bundle_store_state state;
    uint8_t bytes[2048];
    char path[PATH_BYTES];
    struct err err;

    write_generation(fixture, 1);
    const int length = wire_encode(&layout, &fixture->job.state, bytes, sizeof(bytes));
    assert_true(length > 0);
    digest_compute(bytes, (size_t)length, (char *)bytes + length);
    snprintf(path, sizeof(path), "%s/state", fixture->job.dir);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fwrite(bytes, (size_t)length + DIGEST_TEXT_BYTES, 1, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), 0);
    assert_true(state.own_report.vote_record_id != 0 && !state.own_report.lacks_vote_record &&
                state.own_report.highest_unvotable_generation == 0);
    assert_int_equal(state.own_report.current_version.generation, 1);
}

static void test_keeps_last_three_bundles(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct err err;
    char first[DIGEST_TEXT_BYTES], second[DIGEST_TEXT_BYTES];

    digest_compute("bundle 1", 8, first);
    digest_compute("bundle 2", 8, second);
    for (uint64_t generation = 1; generation <= 4; generation++)
        write_generation(fixture, generation);
    assert_null(bundle_store_read_bundle(fixture->job.dir, first, &err));
    struct bundle_buffer *bundle_data = bundle_store_read_bundle(fixture->job.dir, second, &err);
    assert_non_null(bundle_data);
    bundle_buffer_unref(bundle_data);
}

static void corrupt_file(const struct fixture *fixture, const char *name, off_t offset,
                         bool truncate_file)
{
    char path[PATH_BYTES], byte;

    snprintf(path, sizeof(path), "%s/%s", fixture->job.dir, name);
    if (truncate_file) {
        assert_int_equal(truncate(path, offset), 0);
        return;
    }
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &byte, 1, offset), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
    close(fd);
}

static void test_detects_corrupt_bundle_and_state(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct bundle_store_state state;
    struct err err;
    char name[DIGEST_TEXT_BYTES + 8], path[PATH_BYTES];

    write_generation(fixture, 1);
    write_generation(fixture, 2);
    snprintf(name, sizeof(name), "%s.bundle", fixture->bundle_data->digest);
    corrupt_file(fixture, name, 3, true);
    assert_null(bundle_store_read_bundle(fixture->job.dir, fixture->bundle_data->digest, &err));
    assert_non_null(strstr(err.text, "does not match its name"));
    for (off_t i = 0; i < 200; i += 11) {
        corrupt_file(fixture, "state", i, false);
        assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), -EPROTO);
        assert_int_equal(state.own_report.current_version.generation, 1); /* The previous state. */
        corrupt_file(fixture, "state", i, false);
    }
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), 0);
    corrupt_file(fixture, "state", 100, true);
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), -EPROTO);
    snprintf(path, sizeof(path), "%s/state", fixture->job.dir);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(bundle_store_read_state(fixture->job.dir, &state, &err), -EPROTO);
    assert_int_equal(state.own_report.current_version.generation, 1);
}

/* The state directory is missing, or its parent is not a directory. */
static void test_write_fails_without_state_dir(void **test_state)
{
    struct fixture *fixture = *test_state;

    snprintf(fixture->job.dir, sizeof(fixture->job.dir), "%s/a/b/c", fixture->root);
    assert_int_equal(bundle_store_write(&fixture->job), -ENOENT);
    snprintf(fixture->job.dir, sizeof(fixture->job.dir), "/dev/null/x");
    assert_true(bundle_store_write(&fixture->job) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_state_and_bundle_round_trip, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_reads_state_of_older_version, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_keeps_last_three_bundles, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_detects_corrupt_bundle_and_state, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_write_fails_without_state_dir, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
