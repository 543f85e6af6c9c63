/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How adopt changes a Compose project. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/tools/setup/adopt/compose/files.h"
#include "supervisord/tools/setup/adopt/compose/model.h"
#include "supervisord/tools/setup/adopt/compose/override.h"
#include "supervisord/tools/setup/adopt/source/starter.h"

static struct setup_compose_plan decide(struct setup_compose_facts facts, const char *files)
{
    struct setup_compose_plan plan = {
        .directory = "/a", .service = "registry", .container = "a-registry-1"};

    snprintf(plan.files, sizeof(plan.files), "%s", files);
    assert_int_equal(setup_compose_plan_decide(&facts, &plan), 0);
    return plan;
}

static void test_the_change_goes_to_a_file_that_compose_loads(void **unused)
{
    static const struct {
        const char *files, *path;
        struct setup_compose_facts facts;
    } cases[] = {
        {"/a/compose.yaml", .path = "/a/compose.override.yaml"},
        {"/a/compose.yml,/a/compose.override.yml", .path = "/a/compose.regha.yml"},
        {"/a/x.yml", "/a/compose.regha.yml", {.has_file_list_in_env = true}},
        {"/a/compose.yml,/a/prod.yml", .path = "/a/prod.yml"},
        {"/a/compose.yml", "/a/compose.yml", {.unit_selects_files = true}},
        {"/a/compose.yml", "/a/compose.yml", {.has_unused_override = true}},
        {"/a/compose.yml", "/a/compose.yml", {.script_selects_files = true}},
        {"/a/$x.yml", "/a/$x.yml", {.has_file_list_in_env = true}},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct setup_compose_plan plan = decide(cases[i].facts, cases[i].files);

        assert_string_equal(plan.path, cases[i].path);
    }
}

static enum setup_compose_file choose_file_with_env(const char *text,
                                                    int (*install)(const char *, const char *))
{
    struct setup_compose_plan plan = {.directory = "/tmp/regha-compose-XXXXXX"};
    struct setup_compose_facts facts = {.has_file_list_in_env = false};
    char original[2 * PATH_MAX], env[2 * PATH_MAX];

    assert_non_null(mkdtemp(plan.directory));
    snprintf(original, sizeof(original), "%s/original", plan.directory);
    snprintf(env, sizeof(env), "%s/.env", plan.directory);
    FILE *file = fopen(original, "w");
    assert_non_null(file);
    fprintf(file, "%s\nCOMPOSE_FILE=x.yml\n", text);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(install(original, env), 0);
    setup_compose_files_inspect(&plan, &facts);
    (void)unlink(original);
    assert_int_equal(unlink(env), 0);
    assert_int_equal(rmdir(plan.directory), 0);
    return decide(facts, "/a/x.yml").file;
}

static void test_env_with_a_separator_or_a_link_is_not_extended(void **unused)
{
    (void)unused;
    assert_int_equal(choose_file_with_env("# COMPOSE_PATH_SEPARATOR=;", rename),
                     SETUP_COMPOSE_FILE_LISTED);
    assert_int_equal(choose_file_with_env("export COMPOSE_PATH_SEPARATOR = ';'\r", rename),
                     SETUP_COMPOSE_FILE_EDITED);
    assert_int_equal(choose_file_with_env("", symlink), SETUP_COMPOSE_FILE_EDITED);
    assert_int_equal(choose_file_with_env("", link), SETUP_COMPOSE_FILE_EDITED);
}

static void test_a_unit_stops_only_if_it_must(void **unused)
{
    struct setup_compose_facts facts = {.unit_start_count = 1, .unit_is_in_foreground = true};

    (void)unused;
    assert_int_equal(decide(facts, "/a/x.yml").driver, SETUP_COMPOSE_DRIVER_BLOCKED_UNIT);
    facts.has_neighbors = true;
    assert_int_equal(decide(facts, "/a/x.yml").driver, SETUP_COMPOSE_DRIVER_UNIT);
    facts.has_other_services = true;
    assert_int_equal(decide(facts, "/a/x.yml").driver, SETUP_COMPOSE_DRIVER_COMMAND);
}

static void test_only_a_unit_that_starts_the_project_counts(void **unused)
{
    static const struct {
        const char *properties;
        bool starts, selects_files;
    } cases[] = {
        {"argv[]=docker-compose rm -f ; argv[]=/bin/docker-compose up ;\nWorkingDirectory=/a\n",
         true, false},
        {"argv[]=docker compose -f /a/compose.yml up -d ;", true, true},
        {"argv[]=sh -c cd /a && docker compose up ;", true, false},
        {"argv[]=docker compose up ;\nWorkingDirectory=/a/b\n", false, false},
        {"argv[]=docker compose -f other.yml up ;\nWorkingDirectory=/a\n", false, true},
        {"argv[]=docker compose exec registry gc ;\nWorkingDirectory=/a\n", false, false},
    };
    struct setup_starter_project_unit unit;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(
            setup_starter_starts_project(cases[i].properties, "/a", "/a/compose.yml", &unit),
            cases[i].starts);
        assert_int_equal(unit.selects_files, cases[i].selects_files);
    }
}

static int plan_change(const char *file, bool keeps_proxy, struct setup_compose_plan *ret_plan)
{
    const struct setup_inspect container = {.image = "registry:2"};
    const struct yaml_tree_node *root = NULL;
    struct arena *arena = arena_new();
    struct err err;

    *ret_plan = decide(
        (struct setup_compose_facts){.has_other_services = true, .keeps_local_proxy = keeps_proxy},
        "/a/x.yml");
    assert_int_equal(yaml_tree_parse(file, strlen(file), arena, &root, &err), 0);
    const struct setup_compose_override_input input = {yaml_tree_find(root, "services"), &container,
                                                       "5000",
                                                       (const char *[]){"/lib:/lib:ro", NULL}};
    const int r = setup_compose_override_plan(&input, ret_plan, &err);
    arena_free(arena);
    return r;
}

static void test_the_relay_gets_every_name_and_an_edit_keeps_the_rest(void **unused)
{
    CLEANUP(cleanup_free_string)
    char *file = strdup("services:\n"
                        "  registry: # ours\n    build: .\n"
                        "    networks: {back: {aliases: [hub, 'a\"b']}}\n"
                        "  ui:\n    links: ['registry:old']\n"
                        "  ci:\n    environment: {URL: 'http://registry:5000'}\n"
                        "  blog:\n    environment: {URL: 'https://registry.example.org'}\n");
    struct setup_compose_plan plan;
    struct err err;

    (void)unused;
    assert_int_equal(plan_change(file, false, &plan), 0);
    assert_string_equal(plan.dependents, "ui,ci");
    CLEANUP(cleanup_free_string)
    char *change = setup_compose_override_format(&plan, "192.0.2.1:443");
    assert_int_equal(setup_compose_override_merge(&file, change, &err), 0);
    assert_non_null(strstr(file, "[\"registry\", \"a-registry-1\", \"hub\", \"old\"]"));
    assert_non_null(strstr(change, "pull_policy: never"));
    assert_true(strstr(file, "# ours") && strstr(file, "blog:") && strstr(file, "replicas: 0") &&
                strstr(file, "192.0.2.1:443"));
}

static void test_a_change_that_would_break_a_service_is_refused(void **unused)
{
    struct setup_compose_plan plan;

    (void)unused;
    assert_int_equal(plan_change("services: {registry: {}, ui: {network_mode: 'service:registry'}}",
                                 true, &plan),
                     -ENOTSUP);
}

static void test_a_unit_that_deletes_volumes_is_recognized(void **unused)
{
    static const struct {
        const char *commands;
        bool deletes;
    } cases[] = {
        {"docker-compose down -v ;", true},
        {"docker compose down -t 5 --volumes ;", true},
        {"sh -c docker volume ls -q | xargs docker volume rm ;", true},
        {"docker-compose down ; docker-compose rm -v ;", false},
    };
    struct setup_starter_project_unit unit;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        (void)setup_starter_starts_project(cases[i].commands, "/a", "/a/compose.yml", &unit);
        assert_int_equal(unit.deletes_volumes, cases[i].deletes);
    }
}

static const struct yaml_tree_node *parse(struct arena *arena, const char *text)
{
    const struct yaml_tree_node *root = NULL;
    struct err err;

    assert_int_equal(yaml_tree_parse(text, strlen(text), arena, &root, &err), 0);
    return root;
}

static void test_files_that_describe_another_container_are_recognized(void **unused)
{
    /* Each case replaces one key of the service. */
    static const char *const cases[][2] = {
        {"restart: always", ""},
        {"environment: {HOST: ''}", "environment"},
        {"environment: {}", "environment"},
        {"labels: {}", "labels"},
        {"ports: [{target: 5000, published: '5000'}]", "ports"},
        {"ports: []", "ports"},
        {"volumes: [{type: bind, source: /a/data, target: /images}]", "volumes"},
        {"volumes: []", "volumes"},
        {"network_mode: host", "networks"},
        {"command: [serve, /other.yml]", "command"},
    };
    struct arena *arena = arena_new();
    const struct setup_compose_model_instance instance = {
        parse(
            arena,
            "Config: {Env: [PATH=/bin, HOST=a], Labels: {rule: $x, com.docker.compose.service: r}}\n"
            "HostConfig: {PortBindings: {5000/tcp: [{HostIp: 127.0.0.1, HostPort: '5000'}]}}\n"
            "Mounts: [{Type: volume, Name: a_data, Destination: /images}]\n"
            "NetworkSettings: {Networks: {a_default: {}}}\n"),
        parse(arena, "Config: {Env: [PATH=/bin]}")};
    char text[1024];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        snprintf(
            text, sizeof(text),
            "networks: {default: {name: a_default}}\nvolumes: {data: {name: a_data}}\n"
            "services: {r: {environment: {HOST: a}, labels: {rule: $$x}, networks: {default: null},\n"
            "  ports: [{host_ip: 127.0.0.1, target: 5000, published: '5000'}],\n"
            "  volumes: [{type: volume, source: data, target: /images}], %s}}",
            cases[i][0]);
        const char *key = setup_compose_model_find_difference(parse(arena, text), "r", &instance);
        assert_string_equal(key ? key : "", cases[i][1]);
    }
    arena_free(arena);
}

static void test_a_service_that_inherits_the_change_is_found(void **unused)
{
    static const char *const cases[][2] = {
        {"{r: {deploy: {replicas: 0}}, gc: {command: [a]}, relay: {}}", ""},
        {"{r: {}, gc: {command: [a], deploy: {replicas: 0}}}", "gc"},
        {"{r: {}, gc: {command: [a], entrypoint: [relay]}}", "gc"},
    };
    struct arena *arena = arena_new();

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *name = setup_compose_model_find_side_effect(
            parse(arena, "{r: {}, gc: {command: [a]}}"), parse(arena, cases[i][0]), "r");

        assert_string_equal(name ? name : "", cases[i][1]);
    }
    arena_free(arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_change_goes_to_a_file_that_compose_loads),
        cmocka_unit_test(test_env_with_a_separator_or_a_link_is_not_extended),
        cmocka_unit_test(test_a_unit_stops_only_if_it_must),
        cmocka_unit_test(test_a_service_that_inherits_the_change_is_found),
        cmocka_unit_test(test_only_a_unit_that_starts_the_project_counts),
        cmocka_unit_test(test_the_relay_gets_every_name_and_an_edit_keeps_the_rest),
        cmocka_unit_test(test_a_change_that_would_break_a_service_is_refused),
        cmocka_unit_test(test_a_unit_that_deletes_volumes_is_recognized),
        cmocka_unit_test(test_files_that_describe_another_container_are_recognized),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
