/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lines of /proc/PID/cgroup under systemd, Docker and Podman. */
#include "supervisord/configtest/shutdown_order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

static void test_finds_unit_in_cgroup_line(void **state)
{
    static const struct {
        const char *line, *unit;
    } rows[] = {
        {"0::/system.slice/minio.service\n", "minio.service"},
        {"0::/system.slice/system-minio.slice/minio@data.service\n", "minio@data.service"},
        {"1:name=systemd:/system.slice/minio-2.service\n", "minio-2.service"},
        {"0::/system.slice/docker-0123456789abcdef.scope\n", "docker.service"},
        {"0::/system.slice/store.service/libpod-payload-01234567\n", "store.service"},
        {"0::/user.slice/user-1000.slice/user@1000.service/user.slice/x.scope\n",
         "user@1000.service"},
        {"0::/machine.slice/libpod-0123456789abcdef.scope\n", NULL},
        {"0::/user.slice/user-0.slice/session-1.scope\n", NULL},
        {"0::/.service\n", NULL},
        {"0::/\n", NULL},
        {"", NULL},
    };
    char unit[SHUTDOWN_ORDER_UNIT_NAME_BYTES];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const bool found = shutdown_order_parse_cgroup_unit(rows[i].line, unit);

        if (found != (rows[i].unit != NULL) || (found && strcmp(unit, rows[i].unit) != 0))
            fail_msg("%s: %s", rows[i].line, found ? unit : "none");
    }
}

static void test_finds_unit_in_after_directive(void **state)
{
    static const char text[] =
        "[Unit]\n# After=other.service\nAfter=my-minio.service minio@data.service\n"
        "Before=x.service\n\nAfter=docker.service";

    (void)state;
    assert_true(shutdown_order_has_after_dependency(text, "my-minio.service"));
    assert_true(shutdown_order_has_after_dependency(text, "minio@data.service"));
    assert_true(shutdown_order_has_after_dependency(text, "docker.service"));
    assert_false(shutdown_order_has_after_dependency(text, "minio.service"));
    assert_false(shutdown_order_has_after_dependency(text, "minio@data"));
    assert_false(shutdown_order_has_after_dependency(text, "x.service"));
    assert_false(shutdown_order_has_after_dependency(text, "other.service"));
    assert_false(shutdown_order_has_after_dependency("After=", "x.service"));
    assert_false(shutdown_order_has_after_dependency("", "x.service"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_finds_unit_in_cgroup_line),
                                       cmocka_unit_test(test_finds_unit_in_after_directive)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
