/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the conversion of a log line's key=value pairs to journal fields. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/journald_field.h"
#include "base/macro.h"

struct row {
    const char *description;
    const char *pairs;
    const char *fields; /* The expected fields, concatenated. */
};

#define NAME_58       "a123456789b123456789c123456789d123456789e123456789f1234567"
#define NAME_58_UPPER "A123456789B123456789C123456789D123456789E123456789F1234567"

static const struct row rows[] = {
    {"nothing", "", ""},
    {"only blanks", "   ", ""},
    {"one", "vrid=51", "REGHA_VRID=51\n"},
    {"several, names in capitals", "vrid=51 Last_Error=7", "REGHA_VRID=51\nREGHA_LAST_ERROR=7\n"},
    {"two words", "reason=\"not yet\" vrid=1", "REGHA_REASON=not yet\nREGHA_VRID=1\n"},
    {"an escaped quote ends nothing", "a=\"x\\\" y\" b=2", "REGHA_A=x\\\" y\nREGHA_B=2\n"},
    {"a quote that never ends", "a=\"x y", "REGHA_A=x y\n"},
    {"a backslash at the end", "a=\"x\\", "REGHA_A=x\\\n"},
    {"an empty value", "a= b=\"\" c=3", "REGHA_A=\nREGHA_B=\nREGHA_C=3\n"},
    {"an equals sign in a value", "url=http://x/?a=b", "REGHA_URL=http://x/?a=b\n"},
    {"words end the fields", "a=1 loose words b=2", "REGHA_A=1\n"},
    {"a name of other bytes is no name", "a-b=1", ""},
    {"no name", "=1", ""},
    {"the longest name", NAME_58 "=1", "REGHA_" NAME_58_UPPER "=1\n"},
    {"a name that the journal would drop", NAME_58 "x=1", ""},
};

static void converts_pairs_to_journal_fields(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *pairs = rows[i].pairs;
        char fields[4 * JOURNALD_FIELD_BYTES] = "";
        char field[JOURNALD_FIELD_BYTES];
        size_t used = 0;

        while (journald_field_convert_next_pair(&pairs, field))
            used += (size_t)snprintf(fields + used, sizeof(fields) - used, "%s", field);
        if (strcmp(fields, rows[i].fields) != 0)
            fail_msg("%s: \"%s\", want \"%s\"", rows[i].description, fields, rows[i].fields);
    }
}

static void truncated_value_keeps_its_newline(void **state)
{
    char pairs[2 * JOURNALD_FIELD_BYTES] = "a=";
    char field[JOURNALD_FIELD_BYTES];
    const char *cursor = pairs;

    (void)state;
    memset(pairs + 2, 'x', JOURNALD_FIELD_BYTES);
    pairs[2 + JOURNALD_FIELD_BYTES] = '\0';
    assert_true(journald_field_convert_next_pair(&cursor, field));
    assert_int_equal(strlen(field), JOURNALD_FIELD_BYTES - 1);
    assert_string_equal(field + JOURNALD_FIELD_BYTES - 3, "x\n");
    assert_false(journald_field_convert_next_pair(&cursor, field));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(converts_pairs_to_journal_fields),
        cmocka_unit_test(truncated_value_keeps_its_newline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
