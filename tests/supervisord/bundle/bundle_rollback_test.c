/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the evidence for a bundle trial when the readiness probe does not read from the storage. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/bundle/rollback.h"
#include "tests/supervisord/world_fixture.h"

enum ready_probe { READY_READS_STORAGE, READY_SHALLOW, READY_CACHE, READY_CONNECT_ONLY };
enum bucket {
    BUCKET_OK,
    BUCKET_OK_BEFORE_START,
    BUCKET_DENIED,
    BUCKET_DENIED_BEFORE_START,
    BUCKET_TIMEOUT,
    BUCKET_INCONCLUSIVE,
    BUCKET_PROBE_DISABLED,
    BUCKET_OF_OTHER_REGISTRY
};

static const struct row {
    const char *rule;
    enum ready_probe ready_probe;
    enum bucket bucket;
    bool serves, has_errors, is_unproven, is_down;
} rows[] = {
    {"a read is proof enough", READY_READS_STORAGE, BUCKET_DENIED, .serves = true},
    {"401, and the bucket is read", READY_SHALLOW, BUCKET_OK, .serves = true},
    {"401, and the keys are refused", READY_SHALLOW, BUCKET_DENIED, .has_errors = true,
     .is_down = true},
    {"a cache", READY_CACHE, BUCKET_DENIED, .has_errors = true, .is_down = true},
    {"a probe that only connects", READY_CONNECT_ONLY, BUCKET_DENIED, .has_errors = true,
     .is_down = true},
    {"a success with the keys before", READY_SHALLOW, BUCKET_OK_BEFORE_START, .is_unproven = true},
    {"a refusal of the keys before", READY_SHALLOW, BUCKET_DENIED_BEFORE_START,
     .is_unproven = true},
    {"a silent store", READY_SHALLOW, BUCKET_TIMEOUT, .is_down = true},
    {"no store's answer", READY_SHALLOW, BUCKET_INCONCLUSIVE, .is_unproven = true},
    {"people have disabled it", READY_SHALLOW, BUCKET_PROBE_DISABLED, .serves = true},
    {"the keys of another registry", READY_SHALLOW, BUCKET_OF_OTHER_REGISTRY, .serves = true},
};

static struct world_fixture fixture;

static void set_bucket_probe(enum bucket bucket)
{
    const struct world_registry *registry = &fixture.registries[0];
    struct probe_state *probe = &fixture.probes.states[2];

    probe->params = (struct probe_params){.name = "bucket", .type = PROBE_TYPE_S3};
    strcpy(probe->params.registry_config_path, bucket == BUCKET_OF_OTHER_REGISTRY
                                                   ? "/other.yml"
                                                   : registry->settings.params.config_path);
    if (bucket == BUCKET_OK)
        return;
    probe->last_success_started_at.ns = registry->status.started_ns - 2;
    if (bucket == BUCKET_OK_BEFORE_START || bucket == BUCKET_DENIED_BEFORE_START)
        probe->attempt_started_at.ns = registry->status.started_ns - 1;
    if (bucket == BUCKET_INCONCLUSIVE)
        probe->outcome = PROBE_OUTCOME_UNKNOWN;
    if (bucket == BUCKET_OK_BEFORE_START || bucket == BUCKET_INCONCLUSIVE)
        return;
    probe->health = PROBE_HEALTH_DOWN;
    probe->outcome = PROBE_OUTCOME_FAILURE;
    probe->reason = bucket == BUCKET_TIMEOUT ? PROBE_REASON_TIMEOUT : PROBE_REASON_ACCESS_DENIED;
    probe->first_failure_started_at = probe->attempt_started_at;
    fixture.world.overrides.disabled_probes[0] =
        (struct operator_probe_override){"bucket", 1, 1000};
    fixture.world.overrides.disabled_probe_count = bucket == BUCKET_PROBE_DISABLED;
}

static void test_bucket_probe_is_trial_inputs(void **state)
{
    static struct bundle_replication bundles = {.world = &fixture.world};
    static struct agreement agreement = {.replication = &bundles,
                                         .registry = &fixture.registries[0]};
    struct probe_state *ready_probe = &fixture.probes.states[3];

    (void)state;
    for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
        world_fixture_init_healthy(&fixture);
        ready_probe->storage_test_skipped = row->ready_probe == READY_SHALLOW;
        ready_probe->params.type = row->ready_probe == READY_CACHE          ? PROBE_TYPE_HTTP
                                   : row->ready_probe == READY_CONNECT_ONLY ? PROBE_TYPE_TCP
                                                                            : PROBE_TYPE_REGISTRY;
        set_bucket_probe(row->bucket);
        const struct bundle_trial_inputs got =
            bundle_rollback_gather_registry_health(&agreement, fixture.now);
        if (got.has_registry_become_ready != row->serves ||
            got.has_probe_error != row->has_errors ||
            got.is_probe_inconclusive != row->is_unproven || got.is_probe_down != row->is_down)
            fail_msg("%s: serves %d, errors %d, unproven %d, down %d", row->rule,
                     got.has_registry_become_ready, got.has_probe_error, got.is_probe_inconclusive,
                     got.is_probe_down);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_bucket_probe_is_trial_inputs)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
