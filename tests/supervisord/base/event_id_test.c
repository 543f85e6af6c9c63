/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the message IDs of log events against published test vectors of the hash function. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/event_id.h"
#include "base/macro.h"

struct row {
    const char *message;
    const char *id;
};

static const struct row rows[] = {
    {"", "6c62272e07bb014262b821756295c58d"},
    {"a", "d228cb696f1a8caf78912b704e4a8964"},
    {"foobar", "343e1662793c64bf6f0d3597ba446f18"},
    {"worded anew" LOG_ID("foobar"), "343e1662793c64bf6f0d3597ba446f18"},
};

static void ids_match_hash_test_vectors(void **state)
{
    char text[EVENT_ID_BYTES];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_string_equal(event_id_format(rows[i].message, text), rows[i].id);
}

static void log_id_suffix_is_not_displayed(void **state)
{
    (void)state;
    assert_int_equal(event_id_visible_message_length("new" LOG_ID("foobar")), 3);
    assert_int_equal(event_id_visible_message_length("foobar"), 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_match_hash_test_vectors),
        cmocka_unit_test(log_id_suffix_is_not_displayed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
