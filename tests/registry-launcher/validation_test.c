/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/validation.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"

#define SET_LIST(params, list, text)                                                               \
    do {                                                                                           \
        memcpy((params)->list, text, sizeof(text) - 1);                                            \
        (params)->list##_bytes = sizeof(text) - 1;                                                 \
    } while (0)

static struct registry_desired_state valid_desired_state(void)
{
    struct registry_desired_state desired_state = {.params = {.name = "registry-1",
                                                              .config_path = "/etc/registry.yml",
                                                              .drain_timeout_ns = NS_PER_S}};

    SET_LIST(&desired_state.params, argv, "/usr/bin/docker-registry\0serve\0/etc/registry.yml\0");
    SET_LIST(&desired_state.params, environment, "REGISTRY_HTTP_SECRET=a=b\0EMPTY=\0");
    SET_LIST(&desired_state.params, files, "/etc/htpasswd\0");
    return desired_state;
}

static void accepts_valid_desired_state(void **state)
{
    struct registry_desired_state desired_state = valid_desired_state();

    (void)state;
    assert_null(registry_validation_check_registry_desired_state(&desired_state));
    desired_state.params.environment_bytes = 0;
    desired_state.params.files_bytes = 0;
    assert_null(registry_validation_check_registry_desired_state(&desired_state));
}

static void validates_registry_names(void **state)
{
    static const char *const bad[] = {"",   ".",   "..",  "../x", "a/b",
                                      "-a", "a b", "a\n", "a@b",  "\xc3"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_false(registry_validation_is_valid_name(bad[i]));
    assert_true(registry_validation_is_valid_name("Registry_1.b-c"));
}

/* Each error must be detected on its own. */
static void rejects_each_invalid_field(void **state)
{
    struct registry_desired_state desired_state;

    (void)state;
    desired_state = valid_desired_state();
    desired_state.params.name[0] = '/';
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.config_path[0] = 'x';
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.argv_bytes--; /* The last argument is not NUL-terminated. */
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.argv_bytes = 0;
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.argv_bytes = REGISTRY_STRING_LIST_BYTES + 1;
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    SET_LIST(&desired_state.params, argv, "docker-registry\0");
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    SET_LIST(&desired_state.params, environment, "NOVALUE\0");
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    SET_LIST(&desired_state.params, environment, "A=b\0=c\0");
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    SET_LIST(&desired_state.params, environment, "A=b\0\0");
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    SET_LIST(&desired_state.params, files, "/a\0b\0");
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.drain_timeout_ns = REGISTRY_DRAIN_TIMEOUT_MAX_H * NS_PER_HOUR + 1;
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));

    desired_state = valid_desired_state();
    desired_state.params.restart_policy.initial_delay_ns = 1;
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));
}

static void limits_argument_count(void **state)
{
    struct registry_desired_state desired_state = valid_desired_state();

    (void)state;
    for (size_t i = 0; i < REGISTRY_STRING_LIST_ITEMS_MAX; i++)
        memcpy(desired_state.params.argv + 2 * i, "/", 2);
    desired_state.params.argv_bytes = 2 * REGISTRY_STRING_LIST_ITEMS_MAX;
    assert_null(registry_validation_check_registry_desired_state(&desired_state));
    memcpy(desired_state.params.argv + desired_state.params.argv_bytes, "/", 2);
    desired_state.params.argv_bytes = (uint16_t)(desired_state.params.argv_bytes + 2);
    assert_non_null(registry_validation_check_registry_desired_state(&desired_state));
}

static void splits_argument_list(void **state)
{
    const struct registry_desired_state desired_state = valid_desired_state();
    const char *texts[REGISTRY_STRING_LIST_ITEMS_MAX + 1];

    (void)state;
    assert_int_equal(registry_validation_split_string_list(desired_state.params.argv,
                                                           desired_state.params.argv_bytes, texts),
                     3);
    assert_string_equal(texts[1], "serve");
    assert_null(texts[3]);
}

static void recognizes_container_runtimes(void **state)
{
    (void)state;
    assert_true(registry_params_is_container_engine("/usr/bin/podman"));
    assert_true(registry_params_is_container_engine("/usr/bin/docker"));
    assert_false(registry_params_is_container_engine("/usr/bin/docker-registry"));
    assert_false(registry_params_is_container_engine("/opt/podman/registry"));
    assert_false(registry_params_is_container_engine("/usr/bin/pod"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_valid_desired_state),
        cmocka_unit_test(validates_registry_names),
        cmocka_unit_test(rejects_each_invalid_field),
        cmocka_unit_test(limits_argument_count),
        cmocka_unit_test(splits_argument_list),
        cmocka_unit_test(recognizes_container_runtimes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
