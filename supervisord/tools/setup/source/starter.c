/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/source/starter.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/command.h"

#define PODMAN_BOOT_UNIT "podman-restart.service"
#define SHORT_ID_LENGTH  12
#define WORD_BYTES       512

/* Copies the next word, and advances `*cursor` past it. Returns false at the end of the text. */
static bool read_word(const char **cursor, char ret_word[WORD_BYTES])
{
    const char *start = *cursor + strspn(*cursor, " \n\"'");
    const size_t length = strcspn(start, " \n\"'");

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

/* Leaves `ret_unit` empty if no service starts the container. */
static int find_unit(const struct setup_process *process, char ret_unit[SETUP_PROCESSES_NAME_BYTES],
                     struct err *err)
{
    const char *const command[] = {
        "systemctl", "show", "--all", "--property=Id,ExecStartPre,ExecStart", "*.service", NULL};
    CLEANUP(cleanup_free_string) char *text = NULL;

    snprintf(ret_unit, SETUP_PROCESSES_NAME_BYTES, "%s", process->container.systemd_unit);
    /* podman-compose records a unit even if none has started the container. */
    if (ret_unit[0] != '\0' && ret_unit[0] != '-' &&
        setup_command_check_unit_state("is-active", ret_unit))
        return 0;
    ret_unit[0] = '\0';
    const int r = setup_command_has_systemd() ? setup_command_capture(command, &text, err) : 0;
    for (char *unit = text, *end; unit; unit = end ? end + 1 : NULL) {
        end = strstr(unit, "\n\n");
        if (end)
            *end = '\0';
        const char *id = strstr(unit, "\nId=");
        if (!id || !starts_process(unit, process))
            continue;
        id += strlen("\nId=");
        snprintf(ret_unit, SETUP_PROCESSES_NAME_BYTES, "%.*s", (int)strcspn(id, "\n"), id);
        break;
    }
    return r;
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

static int plan_container_of_unit(const struct setup_process *process, const char *unit,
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
        return r < 0 ? r : plan_container_of_unit(process, unit, stop, err);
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
        setup_stop_add_manual_step(stop,
                                   "remove the container %s from %s, or Compose starts it again",
                                   container->name, container->compose_files);
    return add_container_action(process, SETUP_STOP_CONTAINER, stop, err);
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
