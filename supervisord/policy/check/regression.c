/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/check/regression.h"

#include <string.h>

static bool is_repair(const struct probe_check_result *before,
                      const struct probe_check_result *after)
{
    for (enum probe_check_step step = 0; step < PROBE_CHECK_STEP_COUNT; step++)
        if (after->steps[step].state == PROBE_CHECK_WORKS &&
            (before->steps[step].state == PROBE_CHECK_FAILS ||
             before->steps[step].cause == PROBE_CHECK_CAUSE_NO_IMAGE))
            return true;
    return false;
}

static bool has_worsened(const struct probe_check_step_result *before,
                         const struct probe_check_step_result *after)
{
    /* To report a missing image, the registry has accepted the login and read its storage. */
    if (before->cause == PROBE_CHECK_CAUSE_NO_IMAGE)
        return after->state == PROBE_CHECK_FAILS || after->cause == PROBE_CHECK_CAUSE_REFUSED;
    return before->state == PROBE_CHECK_WORKS && after->cause != PROBE_CHECK_CAUSE_NONE &&
           after->cause != PROBE_CHECK_CAUSE_SIDE_EFFECT &&
           after->cause != PROBE_CHECK_CAUSE_OMITTED;
}

static bool is_broken(const struct probe_check_result *result, enum probe_check_step step,
                      bool changes_rules)
{
    const enum probe_check_cause cause = result->steps[step].cause;

    /* reghad makes a registry read-only soon after its writes begin to fail. */
    if (cause == PROBE_CHECK_CAUSE_READ_ONLY)
        return result->has_suspended_pushes;
    if (result->steps[step].state != PROBE_CHECK_FAILS)
        return false;
    if (cause == PROBE_CHECK_CAUSE_OTHER_SERVER)
        return changes_rules && step == PROBE_CHECK_UPLOAD;
    return cause == PROBE_CHECK_CAUSE_BAD_RESPONSE || cause == PROBE_CHECK_CAUSE_REJECTED;
}

struct check_regression check_regression_find(const struct probe_check_result *before,
                                              const struct probe_check_result *after,
                                              bool changes_rules)
{
    const bool is_comparable = strcmp(before->url, after->url) == 0 && !is_repair(before, after);
    struct check_regression found = {.kind = CHECK_REGRESSION_NONE};

    for (enum probe_check_step step = 0; step < PROBE_CHECK_STEP_COUNT; step++) {
        if (!has_worsened(&before->steps[step], &after->steps[step]))
            continue;
        if (found.kind == CHECK_REGRESSION_NONE)
            found = (struct check_regression){CHECK_REGRESSION_BROKEN, step};
        /* A rollback would also undo what is intended, such as a refusal of pushes. */
        if (!is_comparable || !is_broken(after, step, changes_rules))
            found.kind = CHECK_REGRESSION_MAY_BE_INTENDED;
    }
    return found;
}
