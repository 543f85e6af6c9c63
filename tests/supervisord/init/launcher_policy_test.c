/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the generation of the local policy when reghad cannot be executed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/log.h"
#include "supervisord/tools/init/launcher_policy.h"

struct fixture {
    struct loop *loop;
    struct init_launcher_policy_generator policy;
    struct loop_timer stop_timer;
    int done_count, status;
};

static void handle_done(void *owner, int status, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->done_count++;
    fixture->status = status;
}

static void handle_stop_timer(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 0);
}

/*
 * Simulates two reloads in one loop iteration. The first start has no running process, only a
 * pending failure.
 */
static void double_start_reports_one_failure(void **unused)
{
    static char config[] = "/nowhere/regha.conf";
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    const struct monotime now = monotime_now();
    struct err err;

    (void)unused;
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    fixture->policy = (struct init_launcher_policy_generator){.loop = fixture->loop,
                                                              .reghad_path = "/nowhere/reghad",
                                                              .config_path = config,
                                                              .path = "/nowhere/policy",
                                                              .owner = fixture,
                                                              .on_done = handle_done};
    loop_timer_init(&fixture->stop_timer, "later", handle_stop_timer, fixture);
    init_launcher_policy_generate(&fixture->policy, true, now);
    init_launcher_policy_generate(&fixture->policy, true, now);
    loop_timer_set(fixture->loop, &fixture->stop_timer, monotime_add(now, 50 * NS_PER_MS));
    assert_int_equal(loop_run(fixture->loop), 0);
    assert_int_equal(fixture->done_count, 1);
    assert_int_equal(fixture->status, 1);
    loop_free(fixture->loop);
    free(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(double_start_reports_one_failure),
    };

    log_open("launcher_policy_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
