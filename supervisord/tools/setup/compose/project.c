/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/compose/project.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/command.h"
#include "supervisord/tools/setup/compose/files.h"
#include "supervisord/tools/setup/compose/line.h"
#include "supervisord/tools/setup/compose/override.h"
#include "supervisord/tools/setup/source/starter.h"

#define LABEL_PREFIX "com.docker.compose."

static const struct {
    const char *directory, *mount;
} program_mounts[] = {
    {"/usr/bin", "/usr/bin:/usr/bin:ro"},
    {"/usr/lib", "/usr/lib:/usr/lib:ro"},
    {"/lib", "/lib:/lib:ro"},
    {"/usr/lib64", "/usr/lib64:/usr/lib64:ro"},
    {"/lib64", "/lib64:/lib64:ro"},
};

bool setup_compose_project_exists(const struct setup_source *source)
{
    const struct setup_process *process = source->process;

    return process && process->engine && strcmp(process->engine, "docker") == 0 &&
           process->container.compose_files[0] != '\0';
}

/* Compose 1 records relative paths. */
static bool resolve_paths(const char *directory, const char *list, char ret_list[PATH_MAX])
{
    struct strbuf paths = strbuf_from_buffer(ret_list, PATH_MAX);

    while (*list != '\0') {
        list += string_has_prefix(list, "./") ? strlen("./") : 0;
        const int length = (int)strcspn(list, ",");
        if (list[0] == '/')
            strbuf_add_item(&paths, ",", "%.*s", length, list);
        else
            strbuf_add_item(&paths, ",", "%s/%.*s", directory, length, list);
        list += length + (list[length] == ',');
    }
    return !paths.is_truncated;
}

static bool copy_name(char ret_name[SETUP_COMPOSE_NAME_BYTES], const char *name)
{
    return name[0] != '\0' && name[0] != '-' &&
           strbuf_format_exact(ret_name, SETUP_COMPOSE_NAME_BYTES, "%s", name) == 0;
}

static int read_labels(const struct setup_inspect *container, struct setup_compose_plan *plan,
                       struct err *err)
{
    const char *directory = setup_inspect_get_label(container, LABEL_PREFIX "project.working_dir");
    const char *env_files =
        setup_inspect_get_label(container, LABEL_PREFIX "project.environment_file");

    if (directory[0] != '/' ||
        strbuf_format_exact(plan->directory, PATH_MAX, "%s", directory) < 0 ||
        !copy_name(plan->project, setup_inspect_get_label(container, LABEL_PREFIX "project")) ||
        !copy_name(plan->service, setup_inspect_get_label(container, LABEL_PREFIX "service")) ||
        !copy_name(plan->container, container->name) ||
        !resolve_paths(directory, container->compose_files, plan->files) ||
        !resolve_paths(directory, env_files, plan->env_files))
        return err_set(err, EINVAL, "the labels of %s do not describe it", container->name);
    return access(directory, F_OK) < 0 ? err_set_from_errno(err, "cannot open %s", directory) : 0;
}

/* The versions name containers differently, so the one that has created the project is preferred. */
static const char *choose_program(const struct setup_inspect *container)
{
    char ignored[1];

    if (string_has_prefix(setup_inspect_get_label(container, LABEL_PREFIX "version"), "1.") &&
        setup_command_query(ignored, sizeof(ignored), "docker-compose version"))
        return "docker-compose";
    return setup_command_query(ignored, sizeof(ignored), "docker compose version")
               ? "docker"
               : "docker-compose";
}

static int read_services(const struct setup_compose_plan *plan, struct arena *arena,
                         const struct yaml_tree_node **ret_services, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    const struct yaml_tree_node *root = NULL;
    struct setup_compose_line line;

    setup_compose_line_init(&line, plan, NULL);
    setup_compose_line_add(&line, "config");
    int r = setup_compose_line_run(&line, &text, err);
    if (r == 0)
        r = yaml_tree_parse(text, strlen(text), arena, &root, err);
    *ret_services = yaml_tree_find(root, "services");
    return r;
}

static int decide(const struct setup_source *source, const struct yaml_tree_node *services,
                  bool keeps_local_proxy, struct setup_compose_plan *plan, struct err *err)
{
    struct setup_starter_project_unit unit;
    const int r = setup_starter_find_project_unit(source->process, &unit, err);
    struct setup_compose_facts facts = {
        .has_other_services = services && services->first_item != services->last_item,
        .has_neighbors = source->neighbors[0] != '\0',
        .has_network_mode =
            yaml_tree_find(yaml_tree_find(services, plan->service), "network_mode") != NULL,
        .keeps_local_proxy = keeps_local_proxy,
        .unit_start_count = unit.start_count,
        .unit_selects_files = unit.selects_files,
        .unit_is_in_foreground = unit.is_in_foreground,
        .unit_ends_with_any_container = unit.ends_with_any_container,
        .unit_has_environment = unit.has_environment,
    };

    if (r < 0)
        return r;
    snprintf(plan->unit, sizeof(plan->unit), "%s", unit.name);
    setup_compose_files_inspect(plan, &facts);
    if (setup_compose_plan_decide(&facts, plan) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", plan->directory);
    if (plan->has_unnamed_volume && plan->driver != SETUP_COMPOSE_DRIVER_COMMAND)
        return err_set(
            err, ENOTSUP,
            "a stop of %s can delete the registry's unnamed volume; move the images to a named volume",
            plan->unit);
    return 0;
}

static int test_forwarder(const struct setup_compose_override_input *input, struct err *err)
{
    struct setup_compose_line line = {.word_count = 0};

    if (access(SETUP_COMPOSE_OVERRIDE_ACTIVATOR, X_OK) < 0)
        return err_set_from_errno(err, "the relay needs " SETUP_COMPOSE_OVERRIDE_ACTIVATOR);
    setup_compose_line_add(
        &line,
        "docker,run,--rm,--pull=never,--network=host,--entrypoint=" SETUP_COMPOSE_OVERRIDE_FORWARDER);
    for (const char *const *mount = input->mounts; *mount; mount++) {
        setup_compose_line_add(&line, "--volume");
        setup_compose_line_add(&line, *mount);
    }
    setup_compose_line_add(&line, input->container->image);
    setup_compose_line_add(&line, "--version");
    const int r = setup_compose_line_run(&line, NULL, err);
    return r < 0 ? err_set(err, -r, "the relay cannot run: %s", err->text) : 0;
}

static struct url_authority format_listen_address(const struct registry_config_info *info)
{
    struct url_authority address;

    if (info->host[0] != '\0')
        return url_format_authority(strcmp(info->host, "localhost") == 0 ? "127.0.0.1" : info->host,
                                    info->port);
    snprintf(address.text, sizeof(address.text), "%u", info->port);
    return address;
}

static int plan_change(const struct setup_source *source, const struct yaml_tree_node *services,
                       struct setup_compose_plan *plan, struct err *err)
{
    const struct url_authority address = format_listen_address(&source->config.info);
    const char *mounts[ARRAY_SIZE(program_mounts) + 1] = {NULL};
    const struct setup_compose_override_input input = {services, &source->process->container,
                                                       address.text, mounts};
    size_t count = 0;

    for (size_t i = 0; i < ARRAY_SIZE(program_mounts); i++)
        if (access(program_mounts[i].directory, F_OK) == 0)
            mounts[count++] = program_mounts[i].mount;
    int r = setup_compose_override_plan(&input, plan, err);
    if (r == 0)
        r = setup_compose_files_check(plan, err);
    return r < 0 || plan->relay == SETUP_COMPOSE_RELAY_NONE ? r : test_forwarder(&input, err);
}

static int read_container(const struct setup_source *source, struct setup_compose_plan *plan,
                          struct err *err)
{
    struct setup_inspect_network network;
    struct setup_inspect_mount mount;

    if (!setup_compose_project_exists(source))
        return err_set(err, ENOTSUP, "Docker Compose has not started %s", source->description);
    const struct setup_inspect *container = &source->process->container;
    snprintf(plan->program, sizeof(plan->program), "%s", choose_program(container));
    if (setup_inspect_get_network(container, 0, &network))
        (void)copy_name(plan->address, network.address);
    plan->has_unnamed_volume =
        setup_inspect_find_mount(container, source->config.storage.directory, &mount) &&
        mount.is_anonymous_volume;
    return read_labels(container, plan, err);
}

int setup_compose_project_plan(struct setup_source *source, bool keeps_local_proxy,
                               struct setup_compose_plan *ret_plan, struct err *err)
{
    struct setup_compose_plan plan = {.project = ""};
    struct setup_stop stop = {.action_count = 0};
    const struct yaml_tree_node *services = NULL;
    int r = read_container(source, &plan, err);

    if (r == 0)
        r = read_services(&plan, source->arena, &services, err);
    if (r == 0)
        r = decide(source, services, keeps_local_proxy, &plan, err);
    if (r == 0)
        r = plan_change(source, services, &plan, err);
    if (r == 0 && plan.driver == SETUP_COMPOSE_DRIVER_BLOCKED_UNIT)
        r = setup_starter_plan_stop_with_unit(source->process, plan.unit, &stop, err);
    if (r < 0)
        return err_set(err, -r, "cannot change the Compose project: %s", err->text);
    source->stop = stop;
    *ret_plan = plan;
    return 0;
}
