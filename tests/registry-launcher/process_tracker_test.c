/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two processes of one registry must never share a cgroup, because stopping one kills its whole
 * cgroup.
 */
#include "registry-launcher/backend/process_tracker.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"

static void successor_gets_separate_cgroup(void **unused)
{
    static const struct {
        const char *description, *own_cgroup, *other_cgroup, *suffix;
    } rows[] = {
        {"there is none yet", "", "", ""},
        {"the other one is in the first", "", "/c/r", "+2"},
        {"the other one was adopted from the second", "", "/c/r+2", ""},
        {"it is started again beside the other one", "/c/r", "/c/r+2", ""},
        {"it is started again in the second", "/c/r+2", "", "+2"},
        {"both are in the second: one is enough", "/c/r+2", "/c/r+2", ""},
        {"a registry may be called so", "", "/c/r-2", "+2"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        for (int current = 0; current < 2; current++) {
            struct registry_process_tracker pair;

            registry_process_tracker_init(&pair, NULL, NULL, NULL, NULL);
            pair.current_process = &pair.backends[current];
            snprintf(pair.backends[current].cgroup, REGISTRY_CGROUP_PATH_BYTES, "%s",
                     rows[i].own_cgroup);
            snprintf(pair.backends[1 - current].cgroup, REGISTRY_CGROUP_PATH_BYTES, "%s",
                     rows[i].other_cgroup);
            assert_string_equal(registry_process_tracker_next_cgroup_suffix(&pair), rows[i].suffix);
        }
}

/*
 * After a handover, adoption by a new launcher and a second handover, the two processes still have
 * separate cgroups.
 */
static void cgroups_stay_separate_after_adoption(void **unused)
{
    struct registry_process_tracker pair;

    (void)unused;
    registry_process_tracker_init(&pair, NULL, NULL, NULL, NULL);
    snprintf(pair.current_process->cgroup, REGISTRY_CGROUP_PATH_BYTES, "/c/r+2");
    registry_process_tracker_begin_drain(&pair);
    assert_string_equal(registry_process_tracker_next_cgroup_suffix(&pair), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(successor_gets_separate_cgroup),
        cmocka_unit_test(cgroups_stay_separate_after_adoption),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
