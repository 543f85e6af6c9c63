/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A bundle is put in a folder as another user, who alone may read it; what is not the bundle of its
 * digest never gets there. Becoming another user needs root; without it, each test is skipped.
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

struct stage {
    struct loop *loop;
    struct registry_helper helper;
    char folder[40];
    char words[REGISTRY_BUNDLE_DIR_ERROR_BYTES]; /* of the last one */
};

/* A bundle of one configuration. */
struct sample {
    uint8_t bytes[512];
    size_t length_bytes;
    char digest[DIGEST_TEXT_BYTES];
};

static struct sample make(const char *config)
{
    static const struct bundle_item others[] = {
        {BUNDLE_FILE, "/etc/docker/registry/htpasswd", "user:hash", 9},
        {BUNDLE_ARGUMENT, "", "/usr/bin/registry", 17},
        {BUNDLE_ARGUMENT, "", "{bundle}/registry.yml", 21},
        {BUNDLE_ENVIRONMENT, "REGISTRY_A", "b", 1},
    };
    struct bundle bundle = {.count = 0};
    struct sample sample;

    assert_true(
        bundle_add(&bundle, &(struct bundle_item){BUNDLE_CONFIG, "", config, strlen(config)}));
    for (size_t at = 0; at < ARRAY_SIZE(others); at++)
        assert_true(bundle_add(&bundle, &others[at]));
    const int64_t length = bundle_encode(&bundle, sample.bytes, sizeof(sample.bytes));
    assert_true(length > 0);
    sample.length_bytes = (size_t)length;
    digest_of(sample.bytes, sample.length_bytes, sample.digest);
    return sample;
}

static void handle_done(void *owner, struct registry_helper_reply *answer, struct monotime now)
{
    struct stage *stage = owner;

    (void)now;
    registry_bundle_dir_parse_reply(answer, stage->words);
}

static void handle_idle(void *owner, struct monotime now)
{
    (void)now;
    loop_stop(((struct stage *)owner)->loop, 0);
}

static int set_up(void **slot)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct err err;

    assert_non_null(stage);
    snprintf(stage->folder, sizeof(stage->folder), "/tmp/regha-place-XXXXXX");
    assert_non_null(mkdtemp(stage->folder));
    assert_int_equal(chmod(stage->folder, 0711), 0);
    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    registry_helper_init(&stage->helper, stage->loop, "test", stage);
    stage->helper.done = handle_done;
    stage->helper.idle = handle_idle;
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

    registry_helper_fini(&stage->helper);
    loop_free(stage->loop);
    (void)nftw(stage->folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    free(stage);
    return 0;
}

/* `length_bytes` of the sample as the bundle `digest`; `kept`: one more that is in use. */
static const char *place(struct stage *stage, const struct sample *sample, size_t length_bytes,
                         const char *digest, const char *kept)
{
    const struct registry_bundle_dir_job job = {.base_dir = stage->folder,
                                                .name = NAME,
                                                .user = "nobody",
                                                .digest = digest,
                                                .keep_digests = {kept, ""},
                                                .bytes = length_bytes > 0 ? sample->bytes : NULL,
                                                .length_bytes = length_bytes};
    struct err err;

    if (geteuid() != 0)
        skip();
    assert_int_equal(registry_bundle_dir_start(&stage->helper, &job, monotime_now(), &err), 0);
    assert_int_equal(loop_run(stage->loop), 0);
    return stage->words;
}

static bool is_there(const struct stage *stage, const char *digest, const char *file,
                     struct stat *ret_stat)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/" NAME "/%s/%s", stage->folder, digest, file);
    return stat(path, ret_stat) == 0;
}

static void it_is_its_users_alone(void **slot)
{
    struct stage *stage = *slot;
    const struct sample sample = make("version: 0.1");
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES], config[REGISTRY_BUNDLE_DIR_PATH_BYTES + 16];
    struct registry_bundle_dir_program program;
    struct stat found;
    struct err err;

    assert_string_equal(place(stage, &sample, sample.length_bytes, sample.digest, ""), "");
    assert_true(is_there(stage, sample.digest, "", &found));
    assert_true((found.st_mode & 07777) == 0700 && found.st_uid != 0);
    assert_true(is_there(stage, sample.digest, "registry.yml", &found));
    assert_true((found.st_mode & 07777) == 0400 && found.st_uid != 0);
    assert_int_equal(registry_bundle_dir_path(stage->folder, NAME, sample.digest, path), 0);
    assert_int_equal(registry_bundle_dir_program(path, sample.digest, &program, &err), 0);
    snprintf(config, sizeof(config), "%s/registry.yml", path);
    assert_int_equal(program.argc, 2);
    assert_string_equal(program.argv[1], config);
    assert_string_equal(program.environment.variables[0], "REGISTRY_A=b");
    registry_bundle_dir_program_free(&program);
}

static void what_is_not_that_bundle_is_not_placed(void **slot)
{
    struct stage *stage = *slot;
    const struct sample first = make("version: 0.1"), second = make("version: 0.2");
    const struct {
        const char *rule;
        const struct sample *sample;
        size_t length_bytes;
        const char *digest, *words;
    } rows[] = {
        {"another one", &first, first.length_bytes, second.digest, "what came is not the bundle"},
        {"cut short", &first, first.length_bytes - 1, first.digest, "what came is not the bundle"},
        {"none yet", &first, 0, first.digest, "has not come yet"},
    };
    struct stat found;

    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const char *words =
            place(stage, rows[at].sample, rows[at].length_bytes, rows[at].digest, "");

        if (strstr(words, rows[at].words) == NULL ||
            is_there(stage, rows[at].digest, "registry.yml", &found))
            fail_msg("%s: \"%s\"", rows[at].rule, words);
    }
}

static void what_was_damaged_is_written_again(void **slot)
{
    struct stage *stage = *slot;
    const struct sample sample = make("version: 0.1");
    char path[256];
    struct stat found;

    (void)place(stage, &sample, sample.length_bytes, sample.digest, "");
    assert_string_equal(place(stage, &sample, 0, sample.digest, ""), ""); /* from before */
    snprintf(path, sizeof(path), "%s/" NAME "/%s/bundle", stage->folder, sample.digest);
    assert_int_equal(truncate(path, 20), 0);
    assert_non_null(strstr(place(stage, &sample, 0, sample.digest, ""), "has not come yet"));
    assert_string_equal(place(stage, &sample, sample.length_bytes, sample.digest, ""), "");
    assert_true(is_there(stage, sample.digest, "bundle", &found));
    assert_int_equal(found.st_size, sample.length_bytes);
}

/* The one in use stays beside the newest; a third is removed. */
static void what_nobody_uses_goes(void **slot)
{
    struct stage *stage = *slot;
    const struct sample samples[] = {make("a: 1"), make("a: 2"), make("a: 3")};
    struct stat found;

    for (size_t at = 0; at < 3; at++)
        assert_string_equal(place(stage, &samples[at], samples[at].length_bytes, samples[at].digest,
                                  samples[0].digest),
                            "");
    assert_true(is_there(stage, samples[0].digest, "bundle", &found));
    assert_false(is_there(stage, samples[1].digest, "bundle", &found));
    assert_true(is_there(stage, samples[2].digest, "bundle", &found));
}

static void what_a_child_says_is_not_believed(void **slot)
{
    const struct registry_helper_reply shorter = {NULL, "x", 1, -1},
                                       failed = {"it was killed", NULL, 0, -1};
    char words[REGISTRY_BUNDLE_DIR_ERROR_BYTES], path[REGISTRY_BUNDLE_DIR_PATH_BYTES], longest[200];

    (void)slot;
    registry_bundle_dir_parse_reply(&shorter, words);
    assert_non_null(strstr(words, "answers nonsense"));
    registry_bundle_dir_parse_reply(&failed, words);
    assert_string_equal(words, "the bundle cannot be written: it was killed");
    memset(longest, 'l', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    assert_true(registry_bundle_dir_path(longest, NAME, "d", path) < 0);
}

#define ROW(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(it_is_its_users_alone),
        ROW(what_is_not_that_bundle_is_not_placed),
        ROW(what_was_damaged_is_written_again),
        ROW(what_nobody_uses_goes),
        cmocka_unit_test(what_a_child_says_is_not_believed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
