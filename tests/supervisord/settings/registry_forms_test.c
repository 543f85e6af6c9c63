/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A configuration is accepted or refused as registries do it: by the table that forms_test.py has
 * made with them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/distribution/registry_key.h"
#include "supervisord/distribution/registry_yaml.h"

#define TABLE      "../../golden/registry_forms.txt"
#define LINE_BYTES 1024
#define FOLDER     "/files"

/* The keys that a form may leave out. */
static const struct {
    const char *key, *line;
} rest[] = {{"version:", "version: 0.1\n"},
            {"storage:", "storage: inmemory\n"},
            {"http:", "http: {addr: '127.0.0.1:5000'}\n"}};

static bool has_key(const char *form, const char *key)
{
    const size_t length = strlen(key);

    if (strncmp(form, key, length) == 0)
        return true;
    for (const char *at = strstr(form, "\\n"); at; at = strstr(at + 2, "\\n"))
        if (strncmp(at + 2, key, length) == 0)
            return true;
    return false;
}

static void complete(const char *form, FILE *out)
{
    for (size_t at = 0; at < ARRAY_SIZE(rest); at++)
        if (!has_key(form, rest[at].key))
            fputs(rest[at].line, out);
    for (; *form; form++) {
        const bool is_folder = strncmp(form, "{}/", 3) == 0;
        const bool is_end = strncmp(form, "\\n", 2) == 0;
        if (is_folder)
            fputs(FOLDER, out);
        else
            fputc(is_end ? '\n' : *form, out);
        form += is_folder || is_end;
    }
}

/* "refused" or "accepted" by the version; `err` has the reason of the last one that refuses. */
static const char *judge(const char *form, int version, struct err *err)
{
    struct registry_facts facts = {.rejected_by = 0};
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);

    assert_non_null(out);
    complete(form, out);
    assert_int_equal(fclose(out), 0);
    const int result = registry_yaml_read(text, length, &facts, err);
    free(text);
    const bool is_refused = facts.rejected_by & (version == 2 ? REGISTRY_2 : REGISTRY_3);
    if (result == 0 && is_refused)
        snprintf(err->text, sizeof(err->text), "%s", facts.reject_reason);
    return result < 0 || is_refused ? "refused" : "accepted";
}

static void check(const char *form, const char *const wanted[2], size_t *wrong)
{
    for (int version = 2; version <= 3; version++) {
        struct err err = {""};
        const char *got = judge(form, version, &err);
        if (strcmp(got, wanted[version - 2]) == 0)
            continue;
        print_error("version %d: %s, must be %s: %s (%s)\n", version, got, wanted[version - 2],
                    form, err.text);
        (*wrong)++;
    }
}

static void test_forms(void **state)
{
    FILE *table = fopen(TABLE, "r");
    char line[LINE_BYTES], second[16], third[16], ours[16];
    size_t count = 0, wrong = 0;
    int length;

    (void)state;
    assert_non_null(table);
    while (fgets(line, sizeof(line), table)) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] == '#')
            continue;
        if (sscanf(line, "%15s %15s %15s %n", second, third, ours, &length) != 3)
            fail_msg("no verdicts: %s", line);
        const bool is_same = strcmp(ours, "same") == 0;
        check(line + length, (const char *[2]){is_same ? second : ours, is_same ? third : ours},
              &wrong);
        count++;
    }
    (void)fclose(table); /* only read */
    assert_int_equal(wrong, 0);
    assert_true(count > 150);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
