/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that "dump support" leaks no secret. The configuration, read by the real parser, has a
 * secret wherever one is allowed, and so do the events and the environment.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/commands/command.h"
#include "supervisord/world/event.h"
#include "supervisord/world/redact.h"
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/host_fixture.h"

#define SECRET "hunter2" /* Part of every secret. */

static const char configuration[] =
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; }, "
    "{ name = \"n2\"; address = \"10.0.0.12\"; } );\n"
    "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); version = 2; "
    "advert_interval = \"1s\"; legacy_password = \"" SECRET "\"; } );\n"
    "registries = ( { config = \"/etc/docker/registry/config.yml\"; require_login = false; command = ( "
    "\"/usr/bin/podman\", \"run\", \"-e\", \"REGISTRY_STORAGE_S3_SECRETKEY=a " SECRET "\", "
    "\"--password\", \"" SECRET "\", \"--creds-token=" SECRET "\", \"{bundle}\" ); } );\n"
    "probes = ( { name = \"mysql\"; type = \"exec\"; url = \"exec:///usr/bin/mysqladmin\"; "
    "arguments = ( \"-p" SECRET "\", \"ping\" ); } );\n";

static struct settings *read_configuration(void)
{
    struct host_fixture fixture = {.dir = "../../golden/settings"};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    char path[] = "/tmp/regha-support-XXXXXX";
    struct settings *settings = NULL;
    const int fd = mkstemp(path);

    assert_true(fd >= 0);
    assert_int_equal(write(fd, configuration, strlen(configuration)), strlen(configuration));
    close(fd);
    assert_int_equal(settings_read(path, &host, stderr, NULL, &settings), 0);
    unlink(path);
    return settings;
}

static char *dump_support(struct core *core)
{
    struct command_context desk = {.core = core};
    struct command_call call = {.context = &desk, .permission_level = COMMAND_PERMISSION_OPERATOR};
    char line[] = "dump support";
    struct parsed_command command = {0};
    size_t offset = 0;

    assert_int_equal(line_parse_next_command(line, strlen(line), &offset, &command), LINE_PARSE_OK);
    assert_int_equal(command_run(&call, &command, monotime_now()), WORLD_COMMAND_DONE);
    return call.output_text;
}

static void support_dump_contains_no_secret(void **unused)
{
    static struct world_event events[WORLD_EVENTS_MAX] = {
        {.number = 1, .text = "mysqladmin: password: " SECRET " is wrong"},
        {.number = 2, .text = "http://me:" SECRET "@10.0.0.11/ refuses token=" SECRET}};
    struct settings *settings = read_configuration();
    struct world_registry registry = {.settings = settings->registries[0]};
    struct world_router router = {.settings = settings->routers[0]};
    struct world_registry *registries[] = {&registry};
    struct world_router *routers[] = {&router};
    static struct core core;
    core.world = (struct world){.settings = settings,
                                .settings_path = "/etc/regha/regha.conf",
                                .events = events,
                                .event_count = 2,
                                .registries = registries,
                                .registry_count = 1,
                                .routers = routers,
                                .router_count = 1};
    const char *derived = memmem(registry.settings.params.environment, REGISTRY_STRING_LIST_BYTES,
                                 "REGISTRY_HTTP_SECRET=", strlen("REGISTRY_HTTP_SECRET="));

    (void)unused;
    setenv("AWS_SECRET_ACCESS_KEY", SECRET, 1);
    world_sync_group_assign_leaders(&core.world);
    char *text = dump_support(&core);
    const char *found = strstr(text, SECRET);
    if (found)
        fail_msg("told: %.80s", found - 60);
    assert_non_null(derived);
    assert_null(strstr(text, strchr(derived, '=') + 1));
    assert_non_null(strstr(text, "== show config\n# The effective configuration on n1.\n"));
    assert_non_null(strstr(text, "\"/usr/bin/podman\", \"run\", \"-e\""));
    assert_non_null(strstr(text, "== show health\n"));
    assert_non_null(strstr(text, "== show version\n"));
    assert_non_null(strstr(text, "10.0.0.11/ refuses"));
    assert_non_null(strstr(text, "regha_build_info{"));
    free(text);
    settings_free(settings);
}

static void redacts_only_secrets(void **unused)
{
    static const struct {
        const char *text, *shown;
    } rows[] = {
        {"A_TOKEN=x y", "A_TOKEN=(not shown)"},
        {"\"A_TOKEN=x y\", \"b\"", "\"A_TOKEN=(not shown)\", \"b\""},
        {"{\"password\": \"x\", \"a\": 1}", "{\"password\": \"(not shown)\", \"a\": 1}"},
        {"Authorization: Basic eA==\nnext", "Authorization: (not shown)\nnext"},
        {"\"--passphrase\", \"x\"", "\"--passphrase\", \"(not shown)\""},
        {"run --password x", "run --password (not shown)"},
        {"    arguments = ( \"-px\" ); # a.conf:3\nb", "    arguments = (not shown)\nb"},
        {"https://u:p@ss@host/a", "https://(not shown)@host/a"},
        {"https://host/a@b", "https://host/a@b"},
        {"configuration replication needs a cluster key", NULL},
        {"\"/etc/htpasswd\", \"/etc/tls.pem\"", NULL},
        {"discarded{reason=\"authentication\"} 0", NULL},
        {"", NULL},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char *got = NULL;
        size_t bytes = 0;
        FILE *out = open_memstream(&got, &bytes);

        redact_write(rows[i].text, out);
        fclose(out);
        assert_string_equal(got, rows[i].shown ? rows[i].shown : rows[i].text);
        free(got);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(support_dump_contains_no_secret),
                                       cmocka_unit_test(redacts_only_secrets)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
