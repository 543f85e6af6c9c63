/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What root has allowed, and what a reload would need. */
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
    const char *said;
} rows[] = {
    {"as it is", "# name user binary\none nobody /bin/true\n", true, ""},
    {"more than is needed", "# name user binary\ntwo x /bin/y\none nobody /bin/true\n", true, ""},
    {"no newline at the end", "# name user binary\none nobody /bin/true", true, ""},
    {"another user", "# name user binary\none somebody /bin/true\n", false, "one nobody /bin/true"},
    {"another program", "# name user binary\none nobody /bin/true2\n", false,
     "one nobody /bin/true"},
    {"a new registry", "# name user binary\n", false, "systemctl reload reghad"},
};

static void judge(const char *path, size_t at)
{
    struct settings_registry registry = {
        .params = {.name = "one", .argv = "/bin/true"},
        .user = "nobody",
    };
    const struct settings settings = {.registries = &registry, .registry_count = 1};
    char *said = NULL;
    size_t said_bytes;
    FILE *const out = open_memstream(&said, &said_bytes);

    assert_non_null(out);
    const bool is_allowed = allowlist_check(&settings, path, out);
    fclose(out);
    if (is_allowed != rows[at].is_allowed || strstr(said, rows[at].said) == NULL)
        fail_msg("%s: %d \"%s\"", rows[at].rule, is_allowed, said);
    free(said);
}

static void rules(void **state)
{
    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        char path[] = "/tmp/regha-allowed-XXXXXX";
        const int fd = mkstemp(path);
        const size_t length_bytes = strlen(rows[at].policy);

        assert_true(fd >= 0);
        assert_int_equal(write(fd, rows[at].policy, length_bytes), length_bytes);
        close(fd);
        judge(path, at);
        unlink(path);
    }
}

/* The launcher refuses all, before and after. */
static void without_a_policy(void **state)
{
    const struct settings settings = {0};

    (void)state;
    assert_true(allowlist_check(&settings, "/nonexistent", stderr));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rules),
        cmocka_unit_test(without_a_policy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
