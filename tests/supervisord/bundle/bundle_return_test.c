/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The evidence of a trial where the ready probe does not read from the storage. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/bundle/rollback.h"
#include "tests/supervisord/world_fixture.h"

enum ready { READS, SHALLOW, CACHE, CONNECTS };
enum bucket { GOOD, GOOD_BEFORE, REFUSED, REFUSED_BEFORE, SILENT, STRANGE, DISABLED, FOREIGN };

static const struct row {
    const char *rule;
    enum ready ready;
    enum bucket bucket;
    bool serves, has_errors, is_unproven, is_down;
} rows[] = {
    {"a read is proof enough", READS, REFUSED, .serves = true},
    {"401, and the bucket is read", SHALLOW, GOOD, .serves = true},
    {"401, and the keys are refused", SHALLOW, REFUSED, .has_errors = true, .is_down = true},
    {"a cache", CACHE, REFUSED, .has_errors = true, .is_down = true},
    {"a probe that only connects", CONNECTS, REFUSED, .has_errors = true, .is_down = true},
    {"a success with the keys before", SHALLOW, GOOD_BEFORE, .is_unproven = true},
    {"a refusal of the keys before", SHALLOW, REFUSED_BEFORE, .is_unproven = true},
    {"a silent store", SHALLOW, SILENT, .is_down = true},
    {"no store's answer", SHALLOW, STRANGE, .is_unproven = true},
    {"people have disabled it", SHALLOW, DISABLED, .serves = true},
    {"the keys of another registry", SHALLOW, FOREIGN, .serves = true},
};

static struct world_fixture fixture;

static void set_bucket(enum bucket bucket)
{
    const struct world_registry *registry = &fixture.registries[0];
    struct probe_state *probe = &fixture.probes.states[2];

    probe->params = (struct probe_params){.name = "bucket", .type = PROBE_TYPE_S3};
    strcpy(probe->params.keys_of,
           bucket == FOREIGN ? "/other.yml" : registry->settings.params.config);
    if (bucket == GOOD)
        return;
    probe->success_started.ns = registry->status.started_ns - 2;
    if (bucket == GOOD_BEFORE || bucket == REFUSED_BEFORE)
        probe->started.ns = registry->status.started_ns - 1;
    if (bucket == STRANGE)
        probe->outcome = PROBE_OUTCOME_UNKNOWN;
    if (bucket == GOOD_BEFORE || bucket == STRANGE)
        return;
    probe->health = PROBE_DOWN;
    probe->outcome = PROBE_OUTCOME_FAILURE;
    probe->reason = bucket == SILENT ? PROBE_REASON_TIMEOUT : PROBE_REASON_DENIED;
    probe->failure_started = probe->started;
    fixture.world.operator.probes[0] =(struct operator_probe){"bucket", 1, 1000};
    fixture.world.operator.probe_count = bucket == DISABLED;
}

static void test_bucket_counts(void **state)
{
    static struct bundles bundles = {.world = &fixture.world};
    static struct agreement agreement = {.bundles = &bundles, .registry = &fixture.registries[0]};
    struct probe_state *ready = &fixture.probes.states[3];

    (void)state;
    for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
        world_fixture_init_well(&fixture);
        ready->shallow = row->ready == SHALLOW;
        ready->params.type = row->ready == CACHE      ? PROBE_TYPE_HTTP
                             : row->ready == CONNECTS ? PROBE_TYPE_TCP
                                                      : PROBE_TYPE_REGISTRY;
        set_bucket(row->bucket);
        const struct bundle_trial_evidence got = bundle_rollback_gather(&agreement, fixture.now);
        if (got.serves != row->serves || got.has_errors != row->has_errors ||
            got.is_unproven != row->is_unproven || got.is_down != row->is_down)
            fail_msg("%s: serves %d, errors %d, unproven %d, down %d", row->rule, got.serves,
                     got.has_errors, got.is_unproven, got.is_down);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_bucket_counts)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
