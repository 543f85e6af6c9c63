/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests whether the launcher policy written by root allows the registries that a reload would need.
 */
#include "supervisord/settings/allowlist.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"

static const struct {
    const char *rule, *policy;
    bool is_allowed;
    const char *message;
} rows[] = {
    {"as it is", "# name user binary\none nobody /bin/true\n", true, ""},
    {"more than is needed", "# name user binary\ntwo x /bin/y\none nobody /bin/true\n", true, ""},
    {"no newline at the end", "# name user binary\none nobody /bin/true", true, ""},
    {"another user", "# name user binary\none somebody /bin/true\n", false, "one nobody /bin/true"},
    {"another program", "# name user binary\none nobody /bin/true2\n", false,
     "one nobody /bin/true"},
    {"a new registry", "# name user binary\n", false, "systemctl reload reghad"},
};

static void check_row(const char *path, size_t row_index)
{
    struct settings_registry registry = {
        .params = {.name = "one", .argv = "/bin/true"},
        .user = "nobody",
    };
    const struct settings settings = {.registries = &registry, .registry_count = 1};
    char *message = NULL;
    size_t message_bytes;
    FILE *const out = open_memstream(&message, &message_bytes);

    assert_non_null(out);
    const bool is_allowed = allowlist_check(&settings, path, out);
    fclose(out);
    if (is_allowed != rows[row_index].is_allowed ||
        strstr(message, rows[row_index].message) == NULL)
        fail_msg("%s: %d \"%s\"", rows[row_index].rule, is_allowed, message);
    free(message);
}

static void policy_must_match_name_user_and_binary(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char path[] = "/tmp/regha-allowed-XXXXXX";
        const int fd = mkstemp(path);
        const size_t length_bytes = strlen(rows[i].policy);

        assert_true(fd >= 0);
        assert_int_equal(write(fd, rows[i].policy, length_bytes), length_bytes);
        close(fd);
        check_row(path, i);
        unlink(path);
    }
}

/* Without a policy file the launcher refuses everything anyway, so the reload is not blocked. */
static void missing_policy_does_not_block_reload(void **state)
{
    const struct settings settings = {0};

    (void)state;
    assert_true(allowlist_check(&settings, "/nonexistent", stderr));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(policy_must_match_name_user_and_binary),
        cmocka_unit_test(missing_policy_does_not_block_reload),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
