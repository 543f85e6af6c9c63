/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/monotime.h"
#include "supervisord/settings/backup_report.h"
#include "supervisord/settings/server_process.h"
#include "tests/supervisord/replace.h"

#define KEPT_REPORT      "../../kept/66119ef2/production/backup.report"
#define KEPT_FINGERPRINT UINT64_C(0x51341ad362d07021)

typeof(server_process_load) __real_server_process_load;

REPLACE(server_process_load);
int __wrap_server_process_load(const char *path, const struct wire_layout *layout, void *ret_result)
{
    (void)path;
    return __real_server_process_load(KEPT_REPORT, layout, ret_result);
}

static void test_survey_of_an_earlier_release_still_counts(void **state)
{
    const struct backup_report report = backup_report_load("registry", false);
    const struct backup_review *review = &report.findings.review;

    (void)state;
    assert_true(report.success_wall_ns > 0);
    assert_true(
        backup_review_is_current(review, KEPT_FINGERPRINT, report.success_wall_ns + NS_PER_HOUR));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_survey_of_an_earlier_release_still_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
