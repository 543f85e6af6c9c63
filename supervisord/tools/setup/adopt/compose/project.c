/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/project.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/compose/files.h"
#include "supervisord/tools/setup/adopt/compose/line.h"
#include "supervisord/tools/setup/adopt/compose/model.h"
#include "supervisord/tools/setup/adopt/compose/override.h"
#include "supervisord/tools/setup/adopt/source/starter.h"
#include "supervisord/tools/setup/system/command.h"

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

static int read_tree(const struct setup_compose_line *line, struct arena *arena,
                     const struct yaml_tree_node **ret_root, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    const int r = setup_compose_line_run(line, &text, err);

    return r < 0 ? r : yaml_tree_parse(text, strlen(text), arena, ret_root, err);
}

static int read_model(const struct setup_compose_plan *plan, struct arena *arena,
                      const struct yaml_tree_node **ret_root, struct err *err)
{
    struct setup_compose_line line;

    setup_compose_line_init(&line, plan, NULL);
    setup_compose_line_add(&line, "config");
    return read_tree(&line, arena, ret_root, err);
}

static int inspect_object(const char *id, struct arena *arena,
                          const struct yaml_tree_node **ret_object, struct err *err)
{
    struct setup_compose_line line = {.word_count = 0};

    setup_compose_line_add(&line, "docker,inspect,--format={{json .}}");
    setup_compose_line_add(&line, id);
    return read_tree(&line, arena, ret_object, err);
}

static bool has_same_hash(const struct setup_inspect *container,
                          const struct setup_compose_plan *plan)
{
    const char *hash = setup_inspect_get_label(container, LABEL_PREFIX "config-hash");
    CLEANUP(cleanup_free_string) char *text = NULL;
    struct setup_compose_line line;
    struct err ignored_err;

    setup_compose_line_init(&line, plan, NULL);
    setup_compose_line_add(&line, "config,--hash");
    setup_compose_line_add(&line, plan->service);
    return hash[0] != '\0' && setup_compose_line_run(&line, &text, &ignored_err) == 0 &&
           strstr(text, hash);
}

/* The relay and the way back come from the files. The hash also changes with Compose's version. */
static int check_same_container(const struct setup_source *source,
                                const struct yaml_tree_node *root,
                                const struct setup_compose_plan *plan, struct err *err)
{
    struct setup_compose_model_instance instance = {.container = NULL};

    if (has_same_hash(&source->process->container, plan))
        return 0;
    int r = inspect_object(source->process->container.id, source->arena, &instance.container, err);
    const struct yaml_tree_node *image = yaml_tree_find(instance.container, "Image");
    if (r == 0 && image)
        r = inspect_object(image->text, source->arena, &instance.image, err);
    if (r < 0)
        return r;
    const char *key = setup_compose_model_find_difference(root, plan->service, &instance);
    if (!key)
        return 0;
    return err_set(
        err, ESTALE,
        "the container %s differs from the files in its %s; put the variables that it was "
        "started with into %s/.env, and apply or revert any edits",
        plan->container, key, plan->directory);
}

static int check_volume(const struct setup_source *source, const struct yaml_tree_node *root,
                        const struct setup_starter_project_unit *unit, struct err *err)
{
    struct setup_inspect_mount mount;

    if (!setup_inspect_find_mount(&source->process->container, source->config.storage.directory,
                                  &mount))
        return 0;
    if (mount.is_anonymous_volume)
        return err_set(
            err, ENOTSUP,
            "a stop of %s can delete the registry's unnamed volume; move the images to a bind mount",
            unit->name);
    if (unit->deletes_volumes && mount.volume[0] != '\0' &&
        !setup_compose_model_is_external_volume(root, mount.volume))
        return err_set(
            err, ENOTSUP,
            "a restart of %s would delete the images in the volume %s; remove the deletion, "
            "such as the -v of `down`, from that unit, and run `systemctl daemon-reload`",
            unit->name, mount.volume);
    return 0;
}

static int decide(const struct setup_source *source, const struct yaml_tree_node *root,
                  bool keeps_local_proxy, struct setup_compose_plan *plan, struct err *err)
{
    const struct yaml_tree_node *services = yaml_tree_find(root, "services");
    struct setup_starter_project_unit unit;
    int r = setup_starter_find_project_unit(source->process, &unit, err);
    struct setup_compose_facts facts = {
        .has_other_services = services && services->first_item != services->last_item,
        .has_neighbors = source->neighbors[0] != '\0',
        .has_network_mode =
            yaml_tree_find(yaml_tree_find(services, plan->service), "network_mode") != NULL,
        .keeps_local_proxy = keeps_local_proxy,
        .script_selects_files = setup_starter_script_selects_files(plan->directory),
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
    if (plan->driver != SETUP_COMPOSE_DRIVER_COMMAND)
        r = check_volume(source, root, &unit, err);
    /* A unit with variables creates the containers itself, and this process lacks those variables. */
    if (r == 0 && !unit.has_environment && yaml_tree_find(services, plan->service))
        r = check_same_container(source, root, plan, err);
    return r;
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

static int check_new_model(const struct yaml_tree_node *services,
                           const struct setup_compose_plan *plan, struct arena *arena,
                           struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    const struct yaml_tree_node *root = NULL;
    int r = setup_compose_files_check(plan, &text, err);

    if (r == 0)
        r = yaml_tree_parse(text, strlen(text), arena, &root, err);
    if (r < 0)
        return r;
    const char *other = setup_compose_model_find_side_effect(
        services, yaml_tree_find(root, "services"), plan->service);
    if (other)
        return err_set(
            err, ENOTSUP,
            "the service %s would inherit the change of %s; replace its `extends` with its own settings",
            other, plan->service);
    return 0;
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
        r = check_new_model(services, plan, source->arena, err);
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
    const char *directory = source->config.storage.directory;
    if (setup_inspect_find_mount(container, directory, &mount) && mount.is_anonymous_volume)
        strbuf_format_message(plan->unnamed_volume, sizeof(plan->unnamed_volume), "%s:%s",
                              mount.host_path, directory);
    return read_labels(container, plan, err);
}

int setup_compose_project_plan(struct setup_source *source, bool keeps_local_proxy,
                               struct setup_compose_plan *ret_plan, struct err *err)
{
    struct setup_compose_plan plan = {.project = ""};
    struct setup_stop stop = {.action_count = 0};
    const struct yaml_tree_node *root = NULL;
    int r = read_container(source, &plan, err);

    if (r == 0)
        r = read_model(&plan, source->arena, &root, err);
    if (r == 0)
        r = decide(source, root, keeps_local_proxy, &plan, err);
    if (r == 0)
        r = plan_change(source, yaml_tree_find(root, "services"), &plan, err);
    if (r == 0 && plan.driver == SETUP_COMPOSE_DRIVER_BLOCKED_UNIT)
        r = setup_starter_plan_stop_with_unit(source->process, plan.unit, &stop, err);
    if (r < 0)
        return err_set(err, -r, "cannot change the Compose project: %s", err->text);
    source->stop = stop;
    *ret_plan = plan;
    return 0;
}

int setup_compose_project_check_steps(const struct setup_source *source, bool is_changed_by_adopt,
                                      uint16_t port, struct err *err)
{
    struct setup_compose_plan plan = {.project = ""};
    const struct yaml_tree_node *root = NULL;
    struct err ignored_err;

    /* The operator may have emptied or deleted the files. */
    if (read_container(source, &plan, &ignored_err) < 0 ||
        read_model(&plan, source->arena, &root, &ignored_err) < 0)
        return 0;
    SETUP_COMPOSE_FOR_EACH (service, yaml_tree_find(root, "services")) {
        if (!service->key || !setup_compose_model_is_started(service->value))
            continue;
        const bool is_registry = strcmp(service->key->text, plan.service) == 0;
        if (is_registry && !is_changed_by_adopt && strstr(source->stop.manual_steps, "Compose"))
            return err_set(err, EBUSY, "%s still has the service %s, which --compose can take out",
                           plan.files, plan.service);
        if (!is_registry && setup_compose_model_publishes(service->value, port))
            return err_set(err, EBUSY, "the service %s in %s still publishes the cluster's port %u",
                           service->key->text, plan.files, port);
    }
    return 0;
}
