/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/starter.h"

#include <errno.h>
#include <glob.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_value.h"
#include "supervisord/tools/setup/system/command.h"

#define PODMAN_BOOT_UNIT "podman-restart.service"
#define SHORT_ID_LENGTH  12
#define SCRIPT_BYTES_MAX (64 * 1024)
#define WORD_BYTES       512

/* Copies the next word, and advances `*cursor` past it. Returns false at the end of the text. */
static bool read_word(const char **cursor, char ret_word[WORD_BYTES])
{
    const char *start = *cursor + strspn(*cursor, " \t\n\"'");
    const size_t length = strcspn(start, " \t\n\"'");

    snprintf(ret_word, WORD_BYTES, "%.*s", length < WORD_BYTES ? (int)length : 0, start);
    *cursor = start + length;
    return length > 0;
}

/* Other units name the container too, as in `docker run --link NAME` or `docker exec NAME`. */
bool setup_starter_starts_container(const char *commands, const char *engine, const char *name)
{
    char word[WORD_BYTES], previous[WORD_BYTES] = "";
    bool is_engine_command = false, is_start = false;

    while (read_word(&commands, word)) {
        const char *value = strrchr(word, '=') ? strrchr(word, '=') + 1 : word;
        const bool is_name_option =
            string_has_prefix(word, "--name=") || strcmp(previous, "--name") == 0;

        if (is_engine_command && (is_start || is_name_option) && strcmp(value, name) == 0)
            return true;
        is_engine_command |= strcmp(basename(value), engine) == 0;
        is_start |= is_engine_command && strcmp(word, "start") == 0;
        if (strcmp(word, ";") == 0)
            is_engine_command = is_start = false;
        memcpy(previous, word, sizeof(previous));
    }
    return false;
}

static bool starts_process(const char *commands, const struct setup_process *process)
{
    const struct setup_inspect *container = &process->container;
    char short_id[SHORT_ID_LENGTH + 1];

    snprintf(short_id, sizeof(short_id), "%.*s", SHORT_ID_LENGTH, container->id);
    return setup_starter_starts_container(commands, process->engine, container->name) ||
           (short_id[0] != '\0' &&
            (setup_starter_starts_container(commands, process->engine, container->id) ||
             setup_starter_starts_container(commands, process->engine, short_id)));
}

static int show_units(const char *property_option, char **ret_text, struct err *err)
{
    const char *const command[] = {"systemctl",     "show",      "--all",
                                   property_option, "*.service", NULL};

    return setup_command_has_systemd() ? setup_command_capture(command, ret_text, err) : 0;
}

/* Returns the properties of the next unit. At the end, it returns NULL and an empty name. */
static const char *read_unit(char **cursor, char ret_name[SETUP_PROCESSES_NAME_BYTES])
{
    while (*cursor) {
        char *unit = *cursor, *end = strstr(unit, "\n\n");

        if (end)
            *end = '\0';
        *cursor = end ? end + 1 : NULL;
        const char *id = strstr(unit, "\nId=");
        if (!id)
            continue;
        id += strlen("\nId=");
        snprintf(ret_name, SETUP_PROCESSES_NAME_BYTES, "%.*s", (int)strcspn(id, "\n"), id);
        return unit;
    }
    ret_name[0] = '\0';
    return NULL;
}

/* Leaves `ret_unit` empty if no service starts the container. */
static int find_unit(const struct setup_process *process, char ret_unit[SETUP_PROCESSES_NAME_BYTES],
                     struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;

    snprintf(ret_unit, SETUP_PROCESSES_NAME_BYTES, "%s", process->container.systemd_unit);
    /* podman-compose records a unit even if none has started the container. */
    if (ret_unit[0] != '\0' && ret_unit[0] != '-' &&
        setup_command_check_unit_state("is-active", ret_unit))
        return 0;
    const int r = show_units("--property=Id,ExecStartPre,ExecStart", &text, err);
    char *cursor = text;
    for (const char *unit; (unit = read_unit(&cursor, ret_unit));)
        if (starts_process(unit, process))
            break;
    return r;
}

/* Whether `path` is the directory itself, or a YAML file in it. */
static bool names_directory(const char *path, const char *directory)
{
    if (directory[0] == '\0' || !string_has_prefix(path, directory))
        return false;
    const char *rest = path + strlen(directory);
    return rest[strspn(rest, "/;")] == '\0' ||
           (strrchr(rest, '/') == rest && (strstr(rest, ".yml") || strstr(rest, ".yaml")));
}

static bool deletes_volumes(const char *commands)
{
    char word[WORD_BYTES];
    bool is_down = false;

    for (const char *cursor = commands; read_word(&cursor, word);) {
        if (string_has_prefix(word, "--volumes") || (is_down && string_has_prefix(word, "-v")))
            return true;
        is_down = strcmp(word, "down") == 0 || (is_down && !strpbrk(word, ";&"));
    }
    return strstr(commands, " volume rm") || strstr(commands, " volume prune");
}

bool setup_starter_starts_project(const char *properties, const char *directory, const char *files,
                                  struct setup_starter_project_unit *ret_unit)
{
    char word[WORD_BYTES], previous[WORD_BYTES] = "";
    bool is_compose = false, has_directory = false, has_file = false, has_own_file = false;

    ret_unit->start_count = 0;
    for (const char *cursor = properties; read_word(&cursor, word);) {
        const char *value = strrchr(word, '=') ? strrchr(word, '=') + 1 : word;
        const bool is_file = is_compose && (yaml_value_is_choice("-f --file", previous, true) ||
                                            string_has_prefix(word, "--file="));

        has_directory |= names_directory(value, directory);
        has_file |= is_file;
        has_own_file |= is_file && (strchr(value, '$') || strstr(files, basename(value)));
        ret_unit->start_count += is_compose && yaml_value_is_choice("up start", word, true);
        is_compose |=
            yaml_value_is_choice("compose docker-compose podman-compose", basename(value), true);
        /* After the subcommand, -f has other meanings. */
        is_compose &= !yaml_value_is_choice("; up start rm logs", word, true);
        memcpy(previous, word, sizeof(previous));
    }
    ret_unit->has_environment =
        strstr(properties, "EnvironmentFiles=/") ||
        (strstr(properties, "Environment=") && !strstr(properties, "Environment=\n"));
    ret_unit->selects_files = has_file || strstr(properties, "COMPOSE_FILE") ||
                              strstr(properties, "--env-file") ||
                              strstr(properties, "EnvironmentFiles=/");
    ret_unit->deletes_volumes = deletes_volumes(properties);
    ret_unit->is_in_foreground = strstr(properties, "SubState=running") != NULL;
    ret_unit->ends_with_any_container =
        strstr(properties, "--abort-on-") || strstr(properties, "--exit-code-from");
    return ret_unit->start_count > 0 && has_directory && has_file == has_own_file;
}

int setup_starter_find_project_unit(const struct setup_process *process,
                                    struct setup_starter_project_unit *ret_unit, struct err *err)
{
    const struct setup_inspect *container = &process->container;
    const char *directory =
        setup_inspect_get_label(container, "com.docker.compose.project.working_dir");
    CLEANUP(cleanup_free_string) char *text = NULL;
    const int r = show_units("--property=Id,ExecStartPre,ExecStart,ExecStop,ExecStopPost,"
                             "WorkingDirectory,Environment,EnvironmentFiles,SubState,UnitFileState",
                             &text, err);
    char *cursor = text;

    for (const char *unit; (unit = read_unit(&cursor, ret_unit->name));) {
        /* Such as a nightly job that updates the images. */
        const bool is_idle =
            strstr(unit, "SubState=dead") && !strstr(unit, "UnitFileState=enabled");

        if (!is_idle &&
            setup_starter_starts_project(unit, directory, container->compose_files, ret_unit))
            return r;
    }
    *ret_unit = (struct setup_starter_project_unit){.start_count = 0};
    return r;
}

static bool is_script_with_files(const char *path, const char *directory)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct setup_starter_project_unit script;
    struct stat status;
    struct err ignored_err;

    if (stat(path, &status) < 0 || !S_ISREG(status.st_mode) || status.st_size == 0 ||
        file_read(path, SCRIPT_BYTES_MAX, &file, &ignored_err) < 0)
        return false;
    (void)setup_starter_starts_project(file.bytes, directory, "", &script);
    return script.start_count > 0 && script.selects_files &&
           (string_has_prefix(path, directory) || strstr(file.bytes, directory));
}

static bool has_script_with_files(const char *pattern, const char *directory)
{
    glob_t paths = {.gl_pathc = 0};
    bool is_found = false;

    (void)glob(pattern, GLOB_BRACE, NULL, &paths);
    for (size_t i = 0; i < paths.gl_pathc && !is_found; i++)
        is_found = is_script_with_files(paths.gl_pathv[i], directory);
    globfree(&paths);
    return is_found;
}

bool setup_starter_script_selects_files(const char *directory)
{
    static const char system_scripts[] =
        "{/etc/{crontab,cron.*/*,rc.local},/var/spool/cron/{*,*/*},/usr/local/{bin,sbin}/*}";
    CLEANUP(cleanup_free_string) char *commands = NULL;
    char own_scripts[PATH_MAX], word[WORD_BYTES];
    struct err ignored_err;

    if (strbuf_format_exact(own_scripts, sizeof(own_scripts), "%s/{*.sh,*/*.sh,Makefile}",
                            directory) < 0 ||
        has_script_with_files(own_scripts, directory) ||
        has_script_with_files(system_scripts, directory))
        return true;
    (void)show_units("--property=ExecStart", &commands, &ignored_err);
    for (const char *cursor = commands; cursor && read_word(&cursor, word);) {
        const char *path = string_has_prefix(word, "path=") ? word + strlen("path=") : word;

        if (path[0] == '/' && is_script_with_files(path, directory))
            return true;
    }
    return false;
}

static int add_container_action(const struct setup_process *process, enum setup_stop_kind kind,
                                struct setup_stop *stop, struct err *err)
{
    struct setup_stop_action *action = setup_stop_add(stop, kind, process->container.name, err);

    if (!action)
        return -ENAMETOOLONG;
    snprintf(action->engine, sizeof(action->engine), "%s", process->engine);
    snprintf(action->restart_policy, sizeof(action->restart_policy), "%s",
             process->container.restart_policy);
    return 0;
}

/* podman has `update --restart` since version 5.1. */
static bool can_update_policy(const char *engine)
{
    const char *const command[] = {engine, "update", "--help", NULL};
    CLEANUP(cleanup_free_string) char *text = NULL;
    struct err ignored_err;

    return setup_command_capture(command, &text, &ignored_err) == 0 && strstr(text, "--restart");
}

static bool is_only_container_at_boot(const char *name)
{
    char text[SETUP_PROCESSES_NAME_BYTES];

    return setup_command_query(
               text, sizeof(text),
               "podman ps --all --filter restart-policy=always --format {{.Names}}") &&
           string_has_prefix(text, name) && strcmp(text + strlen(name), "\n") == 0;
}

/* Returns 1 if only the removal of the container keeps it from starting at the next boot. */
static int plan_policy(const struct setup_process *process, struct setup_stop *stop,
                       struct err *err)
{
    const struct setup_inspect *container = &process->container;

    if (container->restart_policy[0] == '\0')
        return 0;
    if (strcmp(process->engine, "docker") == 0 || can_update_policy(process->engine))
        return add_container_action(process, SETUP_STOP_RESTART_POLICY, stop, err);
    if (strcmp(container->restart_policy, "always") != 0 ||
        !setup_command_check_unit_state("is-enabled", PODMAN_BOOT_UNIT))
        return 0;
    if (!is_only_container_at_boot(container->name)) {
        setup_stop_add_manual_step(
            stop, "stop and remove the container %s, or " PODMAN_BOOT_UNIT " starts it again",
            container->name);
        return 1;
    }
    return setup_stop_add(stop, SETUP_STOP_UNIT_AT_BOOT, PODMAN_BOOT_UNIT, err) ? 0 : -ENAMETOOLONG;
}

int setup_starter_plan_stop_with_unit(const struct setup_process *process, const char *unit,
                                      struct setup_stop *stop, struct err *err)
{
    int r = plan_policy(process, stop, err);

    if (r < 0)
        return r;
    if (!setup_stop_add(stop, SETUP_STOP_UNIT, unit, err))
        return -ENAMETOOLONG;
    r = add_container_action(process, SETUP_STOP_CONTAINER_OF_UNIT, stop, err);
    return r < 0 ? r : 1;
}

static int plan_edit_of_project(const struct setup_process *process, struct setup_stop *stop,
                                struct err *err)
{
    struct setup_starter_project_unit unit;
    const int r = setup_starter_find_project_unit(process, &unit, err);

    setup_stop_add_manual_step(stop, "remove the container %s from %s, or Compose starts it again",
                               process->container.name, process->container.compose_files);
    if (unit.name[0] != '\0')
        setup_stop_add_manual_step(stop, "disable %s, unless the project has other services",
                                   unit.name);
    return r;
}

static int plan_container(const struct setup_process *process, struct setup_stop *stop,
                          struct err *err)
{
    const struct setup_inspect *container = &process->container;
    char unit[SETUP_PROCESSES_NAME_BYTES];

    if (container->orchestrator[0] != '\0') {
        setup_stop_add_manual_step(stop, "remove the container %s from %s", container->name,
                                   container->orchestrator);
        return 1;
    }
    int r = find_unit(process, unit, err);
    if (r < 0 || unit[0] != '\0')
        return r < 0 ? r : setup_starter_plan_stop_with_unit(process, unit, stop, err);
    if (container->is_removed_at_stop) {
        setup_stop_add_manual_step(
            stop, "stop the container %s, which that removes (--rm), and whatever starts it",
            container->name);
        return 1;
    }
    r = plan_policy(process, stop, err);
    if (r != 0)
        return r;
    if (container->compose_files[0] != '\0')
        r = plan_edit_of_project(process, stop, err);
    return r < 0 ? r : add_container_action(process, SETUP_STOP_CONTAINER, stop, err);
}

int setup_starter_plan_stop(const struct setup_process *process, struct setup_stop *stop,
                            struct err *err)
{
    if (process->engine)
        return plan_container(process, stop, err);
    if (process->unit[0] != '\0')
        return setup_stop_add(stop, SETUP_STOP_UNIT, process->unit, err) ? 0 : -ENAMETOOLONG;
    setup_stop_add_manual_step(stop, "stop the registry (process %d), and whatever starts it",
                               (int)process->pid);
    return 0;
}
