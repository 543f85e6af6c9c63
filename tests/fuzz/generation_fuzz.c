/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes what root reads of a shared configuration. A generation that decodes must encode to the
 * same bytes, and no input may pass as sealed, because the fuzzer does not have the admin key.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/revisions/plan.h"
#include "supervisord/tools/admin/shared/history.h"
#include "supervisord/tools/admin/shared/seal.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* A plan compares all pairs of keys, so the input is cut short. */
static void check_revision(const char *bytes, size_t size)
{
    const size_t half = size < 128 ? size / 2 : 64;
    const struct admin_plan plan = {.current = {bytes, half},
                                    .wanted = {bytes + size - half, half}};
    const char *key = admin_plan_find_change(&plan);
    char user[16];

    assert(!key || admin_plan_measure_removal(&plan, key) <= strlen(key));
    if (memchr(bytes, '\0', size) && admin_audit_copy_field(bytes, "user", user, sizeof(user)))
        assert(strlen(user) < sizeof(user));
}

static void check_history(const char *bytes, size_t size)
{
    struct admin_history history, other;
    char encoded[ADMIN_HISTORY_BYTES_MAX];

    admin_history_decode(bytes, size, &history);
    const size_t length = admin_history_encode(&history, encoded);
    assert(length > size || memcmp(encoded, bytes, length) == 0);
    /* A merge takes quadratic time, so the other history has at most two marks. */
    admin_history_decode(bytes + size / 2, size < 64 ? size / 2 : 32, &other);
    admin_history_merge(&history, &other);
    assert(admin_history_compare(&history, &history) == ADMIN_HISTORY_SAME);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct admin_generation generation;
    static const struct admin_snapshot keys = {1,
                                               {{.path = ADMIN_GENERATION_KEYS_ENTRY,
                                                 .data = "an admin key of thirty-two bytes",
                                                 .length = ADMIN_GENERATION_KEY_BYTES}}};
    struct file input = {.bytes = malloc(size + !size), .length_bytes = size}, output = {0};
    struct err err;

    assert(input.bytes && sodium_init() >= 0);
    memcpy(input.bytes, bytes, size);
    check_history(input.bytes, size);
    check_revision(input.bytes, size);
    assert(admin_seal_open(&input, &keys, &output, &err) < 0);
    if (admin_generation_decode(input.bytes, size, &generation, &err) == 0) {
        assert(admin_generation_encode(&generation, &output.bytes, &output.length_bytes, &err) ==
               0);
        assert(output.length_bytes == size && memcmp(output.bytes, bytes, size) == 0);
        for (size_t i = 0; i < generation.files.count; i++)
            assert(!admin_snapshot_is_below(generation.files.files[i].path, ADMIN_REGHA_DIR) ||
                   !strstr(generation.files.files[i].path, "/../"));
    }
    file_free(&input);
    file_free(&output);
    return 0;
}
