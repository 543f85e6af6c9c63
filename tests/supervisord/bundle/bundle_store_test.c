/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A state is read as it was written; a damaged one is refused, and the one before it is kept. */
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

struct stage {
    char root[64];
    struct bundle_store_job job;
    struct blob *blob;
    char text[32];
};

/* Generation n, its bundle "bundle n". */
static void write_generation(struct stage *stage, uint64_t generation)
{
    struct bundle_store_state *state = &stage->job.state;

    snprintf(stage->text, sizeof(stage->text), "bundle %d", (int)generation);
    blob_unref(stage->blob);
    stage->blob = blob_new(stage->text, strlen(stage->text));
    assert_non_null(stage->blob);
    stage->job.bundles[0] = stage->job.bundles[1] = stage->blob;
    state->own.store_id = 7;
    state->own.vote_floor = 3;
    state->own.acknowledged.generation = generation;
    memcpy(state->own.acknowledged.digest, stage->blob->digest, sizeof(stage->blob->digest));
    state->own.current = state->own.acknowledged;
    memmove(&state->history[1], &state->history[0], 2 * sizeof(state->history[0]));
    state->history[0] = (struct world_bundle_history_entry){.generation = generation, .wall_ns = 5};
    memcpy(state->history[0].digest, stage->blob->digest, sizeof(stage->blob->digest));
    state->history_count = generation < WORLD_BUNDLE_KEPT ? (uint8_t)generation : WORLD_BUNDLE_KEPT;
    assert_int_equal(bundle_store_write(&stage->job), 0);
}

static int set_up(void **slot)
{
    struct stage *stage = calloc(1, sizeof(*stage));

    assert_non_null(stage);
    snprintf(stage->root, sizeof(stage->root), "/tmp/regha-bundles-XXXXXX");
    assert_non_null(mkdtemp(stage->root));
    snprintf(stage->job.dir, sizeof(stage->job.dir), "%s/bundles/registry", stage->root);
    *slot = stage;
    return 0;
}

static int remove_one(const char *path, const struct stat *stat_of, int kind, struct FTW *walk)
{
    (void)stat_of;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **slot)
{
    struct stage *stage = *slot;
    const int failed = nftw(stage->root, remove_one, 8, FTW_DEPTH | FTW_PHYS);

    blob_unref(stage->blob);
    free(stage);
    return failed;
}

static void test_there_and_back(void **slot)
{
    struct stage *stage = *slot;
    struct bundle_store_state state;
    struct stat stat_of;
    struct err err;
    char path[PATH_BYTES];

    assert_int_equal(mkdir(stage->root, 0700), -1);
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), -ENOENT);
    write_generation(stage, 1);
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), 0);
    assert_memory_equal(&state, &stage->job.state, sizeof(state));
    struct blob *blob = bundle_store_read_bundle(stage->job.dir, state.own.current.digest, &err);
    assert_non_null(blob);
    assert_int_equal(blob->length_bytes, strlen("bundle 1"));
    assert_memory_equal(blob->bytes, "bundle 1", blob->length_bytes);
    blob_unref(blob);
    snprintf(path, sizeof(path), "%s/state", stage->job.dir);
    assert_int_equal(stat(path, &stat_of), 0);
    assert_int_equal(stat_of.st_mode & 0777, 0600);
    assert_int_equal(stat(stage->job.dir, &stat_of), 0);
    assert_int_equal(stat_of.st_mode & 0777, 0700);
}

/* A state is valid, too, if a version wrote it that knew fewer fields. */
static void test_older_state(void **slot)
{
    static const struct wire_field entry_fields[] = {
        WIRE_INT(world_bundle_history_entry, generation),
        WIRE_TEXT(world_bundle_history_entry, digest),
        WIRE_INT(world_bundle_history_entry, wall_ns),
        WIRE_TEXT(world_bundle_history_entry, node),
        WIRE_END,
    };
    static const struct wire_field fields[] = {
        WIRE_INT(bundle_store_state, own.acknowledged.generation),
        WIRE_TEXT(bundle_store_state, own.acknowledged.digest),
        WIRE_INT(bundle_store_state, own.current.generation),
        WIRE_TEXT(bundle_store_state, own.current.digest),
        WIRE_ARRAY(bundle_store_state, history, history_count, entry_fields),
        WIRE_INT(bundle_store_state, own.store_id),
        WIRE_END,
    };
    static const struct wire_layout layout = {49, 2, sizeof(struct bundle_store_state), fields, ""};
    struct stage *stage = *slot;
    struct bundle_store_state state;
    uint8_t bytes[2048];
    char path[PATH_BYTES];
    struct err err;

    write_generation(stage, 1);
    const int length = wire_encode(&layout, &stage->job.state, bytes, sizeof(bytes));
    assert_true(length > 0);
    digest_of(bytes, (size_t)length, (char *)bytes + length);
    snprintf(path, sizeof(path), "%s/state", stage->job.dir);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fwrite(bytes, (size_t)length + DIGEST_TEXT_BYTES, 1, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), 0);
    assert_true(state.own.store_id != 0 && !state.own.lacks_vote_record &&
                state.own.vote_floor == 0);
    assert_int_equal(state.own.current.generation, 1);
}

static void test_keeps_three(void **slot)
{
    struct stage *stage = *slot;
    struct err err;
    char first[DIGEST_TEXT_BYTES], second[DIGEST_TEXT_BYTES];

    digest_of("bundle 1", 8, first);
    digest_of("bundle 2", 8, second);
    for (uint64_t generation = 1; generation <= 4; generation++)
        write_generation(stage, generation);
    assert_null(bundle_store_read_bundle(stage->job.dir, first, &err));
    struct blob *blob = bundle_store_read_bundle(stage->job.dir, second, &err);
    assert_non_null(blob);
    blob_unref(blob);
}

static void damage(const struct stage *stage, const char *name, off_t at, bool cut)
{
    char path[PATH_BYTES], byte;

    snprintf(path, sizeof(path), "%s/%s", stage->job.dir, name);
    if (cut) {
        assert_int_equal(truncate(path, at), 0);
        return;
    }
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

static void test_damaged(void **slot)
{
    struct stage *stage = *slot;
    struct bundle_store_state state;
    struct err err;
    char name[DIGEST_TEXT_BYTES + 8], path[PATH_BYTES];

    write_generation(stage, 1);
    write_generation(stage, 2);
    snprintf(name, sizeof(name), "%s.bundle", stage->blob->digest);
    damage(stage, name, 3, true);
    assert_null(bundle_store_read_bundle(stage->job.dir, stage->blob->digest, &err));
    assert_non_null(strstr(err.text, "is not the bundle of its name"));
    for (off_t at = 0; at < 200; at += 11) {
        damage(stage, "state", at, false);
        assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), -EPROTO);
        assert_int_equal(state.own.current.generation, 1); /* the one before */
        damage(stage, "state", at, false);
    }
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), 0);
    damage(stage, "state", 100, true);
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), -EPROTO);
    snprintf(path, sizeof(path), "%s/state", stage->job.dir);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(bundle_store_read(stage->job.dir, &state, &err), -EPROTO);
    assert_int_equal(state.own.current.generation, 1);
}

/* A state directory that is not there, or a file in its place. */
static void test_no_folder(void **slot)
{
    struct stage *stage = *slot;

    snprintf(stage->job.dir, sizeof(stage->job.dir), "%s/a/b/c", stage->root);
    assert_int_equal(bundle_store_write(&stage->job), -ENOENT);
    snprintf(stage->job.dir, sizeof(stage->job.dir), "/dev/null/x");
    assert_true(bundle_store_write(&stage->job) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_there_and_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_older_state, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_keeps_three, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_damaged, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_folder, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
