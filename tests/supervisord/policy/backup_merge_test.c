/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which site's tag a merge keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/policy/backup/merge.h"

static void only_different_changes_conflict(void **state)
{
    (void)state;
    assert_int_equal(backup_merge_decide("a", "a", "a"), BACKUP_MERGE_KEEP);
    assert_int_equal(backup_merge_decide("a", "b", "a"), BACKUP_MERGE_KEEP);
    assert_int_equal(backup_merge_decide("a", "b", "b"), BACKUP_MERGE_KEEP);
    assert_int_equal(backup_merge_decide(NULL, "b", "b"), BACKUP_MERGE_KEEP);
    assert_int_equal(backup_merge_decide("a", "a", "b"), BACKUP_MERGE_MOVE);
    assert_int_equal(backup_merge_decide("a", "b", "c"), BACKUP_MERGE_CONFLICT);
    assert_int_equal(backup_merge_decide(NULL, "b", "c"), BACKUP_MERGE_CONFLICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_different_changes_conflict)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
