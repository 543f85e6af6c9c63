/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that configurations are accepted or rejected as real registries do, according to the table
 * that forms_test.py generated.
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
#include "supervisord/distribution/registry_schema.h"
#include "supervisord/distribution/registry_yaml.h"

#define TABLE      "../../golden/registry_forms.txt"
#define LINE_BYTES 1024
#define DIR        "/files"

/* Defaults for the keys that a table entry may omit. */
static const struct {
    const char *key, *line;
} default_keys[] = {{"version:", "version: 0.1\n"},
                    {"storage:", "storage: inmemory\n"},
                    {"http:", "http: {addr: '127.0.0.1:5000'}\n"}};

static bool has_key(const char *form, const char *key)
{
    const size_t length = strlen(key);

    if (strncmp(form, key, length) == 0)
        return true;
    for (const char *match = strstr(form, "\\n"); match; match = strstr(match + 2, "\\n"))
        if (strncmp(match + 2, key, length) == 0)
            return true;
    return false;
}

static void write_full_config(const char *form, FILE *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(default_keys); i++)
        if (!has_key(form, default_keys[i].key))
            fputs(default_keys[i].line, out);
    for (; *form; form++) {
        const bool is_dir = strncmp(form, "{}/", 3) == 0;
        const bool is_newline = strncmp(form, "\\n", 2) == 0;
        if (is_dir)
            fputs(DIR, out);
        else
            fputc(is_newline ? '\n' : *form, out);
        form += is_dir || is_newline;
    }
}

/*
 * Returns "refused" or "accepted" for a registry version; `err` receives the reason for a refusal.
 */
static const char *verdict_for_version(const char *form, int version, struct err *err)
{
    struct registry_config_info facts = {.rejecting_version_mask = 0};
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);

    assert_non_null(out);
    write_full_config(form, out);
    assert_int_equal(fclose(out), 0);
    const int result = registry_yaml_parse(text, length, &facts, err);
    free(text);
    const bool is_refused = facts.rejecting_version_mask & (version == 2 ? REGISTRY_2 : REGISTRY_3);
    if (result == 0 && is_refused)
        snprintf(err->text, sizeof(err->text), "%s", facts.reject_reason);
    return result < 0 || is_refused ? "refused" : "accepted";
}

static void check_form(const char *form, const char *const wanted[2], size_t *mismatches)
{
    for (int version = 2; version <= 3; version++) {
        struct err err = {""};
        const char *got = verdict_for_version(form, version, &err);
        if (strcmp(got, wanted[version - 2]) == 0)
            continue;
        print_error("version %d: %s, must be %s: %s (%s)\n", version, got, wanted[version - 2],
                    form, err.text);
        (*mismatches)++;
    }
}

static void test_verdicts_match_real_registries(void **state)
{
    FILE *table = fopen(TABLE, "r");
    char line[LINE_BYTES], verdict_v2[16], verdict_v3[16], verdict_ours[16];
    size_t count = 0, mismatches = 0;
    int length;

    (void)state;
    assert_non_null(table);
    while (fgets(line, sizeof(line), table)) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] == '#')
            continue;
        if (sscanf(line, "%15s %15s %15s %n", verdict_v2, verdict_v3, verdict_ours, &length) != 3)
            fail_msg("no verdicts: %s", line);
        const bool is_same = strcmp(verdict_ours, "same") == 0;
        check_form(line + length,
                   (const char *[2]){is_same ? verdict_v2 : verdict_ours,
                                     is_same ? verdict_v3 : verdict_ours},
                   &mismatches);
        count++;
    }
    (void)fclose(table); /* Read-only stream: a close error loses nothing. */
    assert_int_equal(mismatches, 0);
    assert_true(count > 150);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdicts_match_real_registries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
