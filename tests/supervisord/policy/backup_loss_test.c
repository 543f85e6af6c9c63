/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a snapshot of a shrunken storage needs a confirmation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/backup/loss.h"

static void more_than_half_is_a_loss(void **state)
{
    static const struct {
        struct backup_loss_counts former, current;
        bool expires_untagged;
        enum backup_loss expected;
    } cases[] = {
        {{false, 0, 0}, {true, 0, 0}, false, BACKUP_LOSS_EVERYTHING},
        {{true, 0, 0}, {true, 0, 0}, false, BACKUP_LOSS_NONE},
        {{false, 4, 8}, {false, 2, 4}, false, BACKUP_LOSS_NONE},
        {{false, 5, 8}, {false, 2, 8}, true, BACKUP_LOSS_TAGS},
        {{false, 1, 9}, {false, 1, 4}, false, BACKUP_LOSS_IMAGES},
        {{false, 1, 9}, {false, 1, 4}, true, BACKUP_LOSS_NONE},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(
            backup_loss_evaluate(&cases[i].former, &cases[i].current, cases[i].expires_untagged),
            cases[i].expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(more_than_half_is_a_loss)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
