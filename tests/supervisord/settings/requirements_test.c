/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/requirements.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void derive(bool is_witness, const char *certbot_options, struct requirements *ret_list)
{
    struct settings_node node = {.name = "n1", .is_witness = is_witness};
    struct settings_registry registry = {.params.argv = "/usr/bin/registry",
                                         .store.managed_directory = "/srv/garage",
                                         .has_proxy_rules = true,
                                         .backup.location = "/mnt/backup"};
    const struct settings settings = {.cluster.port = 9652,
                                      .node_count = 1,
                                      .nodes = &node,
                                      .registry_count = 1,
                                      .registries = &registry};
    const struct registry_config_info config = {
        .port = 5000, .issuer_port = 5002, .has_node_proxy = true};
    const struct requirements_input input = {.settings = &settings,
                                             .registries = {{&config, certbot_options}},
                                             .garage_program = "/opt/garage",
                                             .metadata_directory = "/srv/ssd"};

    requirements_derive(&input, ret_list);
}

static bool has(const struct requirements *list, enum requirement_kind kind, const char *name)
{
    REQUIREMENTS_FOR_EACH (item, list)
        if (item->kind == kind && strcmp(item->name, name) == 0)
            return true;
    return false;
}

static void test_each_feature_adds_its_requirements(void **state)
{
    struct requirements list;

    (void)state;
    derive(false, "# authenticator = dns-old\nauthenticator = standalone\n", &list);
    assert_true(has(&list, REQUIREMENT_PROGRAM, "/usr/sbin/nginx"));
    assert_true(has(&list, REQUIREMENT_PROGRAM, "certbot"));
    assert_true(has(&list, REQUIREMENT_UNIT, "regha-proxy.service"));
    assert_true(has(&list, REQUIREMENT_MOUNT, "/srv/ssd"));
    assert_true(has(&list, REQUIREMENT_MOUNT, "/mnt/backup"));
    assert_true(has(&list, REQUIREMENT_FILE, "/etc/garage.toml"));
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_LOGIN), 443);
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_ISSUER), 5002);
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_GARAGE), 3900);
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_CHALLENGE), 80);
    assert_true(has(&list, REQUIREMENT_PROGRAM, "/opt/garage"));
    REQUIREMENTS_FOR_EACH (item, &list)
        assert_int_equal(item->is_behind_proxy, item->port == 5002);
}

static void test_dns_plugin_has_a_safe_name_and_needs_no_port(void **state)
{
    struct requirements list;

    (void)state;
    derive(false, "authenticator=dns-rfc2136 other/*", &list);
    assert_true(has(&list, REQUIREMENT_PLUGIN, "dns-rfc2136"));
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_CHALLENGE), 0);
}

static void test_witness_needs_only_regha(void **state)
{
    struct requirements list;

    (void)state;
    derive(true, "authenticator = standalone", &list);
    assert_true(requirements_has_unit(&list, REQUIREMENT_UNIT_REGHAD));
    assert_false(requirements_has_unit(&list, REQUIREMENT_UNIT_PROXY));
    assert_int_equal(requirements_get_port(&list, REQUIREMENT_SERVICE_GARAGE), 3900);
    REQUIREMENTS_FOR_EACH (item, &list)
        assert_true(item->kind == REQUIREMENT_UNIT || item->kind == REQUIREMENT_PORT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_feature_adds_its_requirements),
        cmocka_unit_test(test_dns_plugin_has_a_safe_name_and_needs_no_port),
        cmocka_unit_test(test_witness_needs_only_regha),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
