/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that adopt reads about an old registry: nginx's configuration, a container, a unit and variables. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/adopt/compose/model.h"
#include "supervisord/tools/setup/adopt/compose/override.h"
#include "supervisord/tools/setup/adopt/source/config.h"
#include "supervisord/tools/setup/adopt/source/nginx.h"
#include "supervisord/tools/setup/adopt/source/starter.h"

#define VARIABLES_MAX 8

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static bool is_registry(const void *owner, const char *host, uint16_t port)
{
    (void)owner;
    (void)host;
    return port == 5000;
}

static void read_nginx(const char *text)
{
    const struct setup_nginx_backend backend = {NULL, is_registry};
    const struct setup_nginx_directive *root;
    struct setup_nginx_site site;
    struct arena *arena = arena_new();
    struct err err;

    if (setup_nginx_syntax_parse(text, arena, &root, &err) == 0 &&
        setup_nginx_find_site(root, &backend, &(struct setup_losses){.arena = arena}, &site,
                              &err) == 1)
        assert(site.port != 0 && site.file[0] == '/' &&
               (!site.users_path || site.users_path[0] == '/'));
    arena_free(arena);
}

static void read_container(const char *text)
{
    CLEANUP(setup_inspect_fini) struct setup_inspect container = {.document = NULL};
    struct setup_inspect_mount mount;
    const char *host;
    struct err err;

    if (setup_inspect_parse(text, &container, &err) < 0)
        return;
    if (setup_inspect_find_mount(&container, "/var/lib/registry", &mount))
        assert(mount.host_path[0] == '/');
    (void)setup_inspect_find_published_port(&container, 5000, &host);
    (void)setup_inspect_has_address(&container, host);
    (void)setup_inspect_find_inner_port(&container, 443);
}

static void read_compose_project(const char *text)
{
    const struct setup_inspect container = {.image = "registry:2"};
    const struct yaml_tree_node *root = NULL;
    struct setup_starter_project_unit unit;
    struct arena *arena = arena_new();
    struct err err;

    (void)setup_starter_starts_project(text, "/srv", "/srv/compose.yml", &unit);
    const int r = yaml_tree_parse(text, strlen(text), arena, &root, &err);
    for (unsigned relay = 0; r == 0 && relay < SETUP_COMPOSE_RELAY_COUNT; relay++) {
        const struct setup_compose_override_input input = {root, &container, "5000",
                                                           (const char *[]){NULL}};
        struct setup_compose_plan plan = {.service = "r", .container = "c", .relay = relay};

        (void)setup_compose_override_plan(&input, &plan, &err);
    }
    if (r == 0) {
        const struct setup_compose_model_instance instance = {root, root};

        (void)setup_compose_model_find_difference(root, "r", &instance);
        (void)setup_compose_model_is_external_volume(root, "v");
        (void)setup_compose_model_publishes(root, 443);
    }
    arena_free(arena);
}

/* A semicolon ends config.yml and each variable. */
static void read_settings(char *text)
{
    CLEANUP(setup_source_config_fini) struct setup_source_config config = {.arena = NULL};
    CLEANUP(cleanup_free_string) char *new_config = strdup("version: 0.1\n");
    const char *environment[VARIABLES_MAX + 1] = {NULL};
    const char *yaml = strsep(&text, ";");
    struct err err;

    for (size_t i = 0; i < VARIABLES_MAX; i++)
        environment[i] = strsep(&text, ";");
    if (setup_source_config_parse(
            &(struct registry_config_source){yaml, strlen(yaml), environment, 0}, "/", &config,
            &err) == 0)
        (void)setup_source_config_carry_over(&config, &new_config, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    CLEANUP(cleanup_free_string) char *text = strndup((const char *)bytes, length);

    read_nginx(text);
    read_container(text);
    read_compose_project(text);
    (void)setup_starter_starts_container(text, "docker", "registry");
    read_settings(text);
    return 0;
}
