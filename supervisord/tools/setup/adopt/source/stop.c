/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/stop.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/system/command.h"

/* Unlike `systemctl disable`, this also holds against other units, upgrades and renewal hooks. */
#define DROP_IN_FORMAT "/etc/systemd/system/%s.d/regha-adopted.conf"
#define DROP_IN_TEXT                                                                                \
    "# `reghactl adopt` has replaced the registry. Remove this file to let the unit start again.\n" \
    "[Unit]\n"                                                                                      \
    "ConditionPathExists=!/\n"

#define SHELL_SAFE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./@:=-"
#define COMMANDS_MAX     3
#define WORDS_MAX        5

struct setup_stop_action *setup_stop_add(struct setup_stop *stop, enum setup_stop_kind kind,
                                         const char *name, struct err *err)
{
    assert(stop->action_count < SETUP_STOP_ACTIONS_MAX);
    struct setup_stop_action *action = &stop->actions[stop->action_count];

    *action = (struct setup_stop_action){.kind = kind};
    if (strbuf_format_exact(action->name, sizeof(action->name), "%s", name) < 0) {
        (void)err_set(err, ENAMETOOLONG, "the name %s is too long", name);
        return NULL;
    }
    stop->action_count++;
    return action;
}

void setup_stop_add_manual_step(struct setup_stop *stop, const char *format, ...)
{
    char step[ERR_TEXT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(step, sizeof(step), format, arguments);
    va_end(arguments);
    strbuf_format_message(stop->manual_steps, sizeof(stop->manual_steps), "%s  %s\n",
                          stop->manual_steps, step);
}

void setup_stop_append(struct setup_stop *stop, const struct setup_stop *other)
{
    assert(stop->action_count + other->action_count <= SETUP_STOP_ACTIONS_MAX);
    for (size_t i = 0; i < other->action_count; i++)
        stop->actions[stop->action_count++] = other->actions[i];
    strbuf_format_message(stop->manual_steps, sizeof(stop->manual_steps), "%s%s",
                          stop->manual_steps, other->manual_steps);
}

bool setup_stop_ends_process(const struct setup_stop *stop)
{
    for (size_t i = 0; i < stop->action_count; i++)
        if (stop->actions[i].kind == SETUP_STOP_UNIT ||
            stop->actions[i].kind == SETUP_STOP_CONTAINER)
            return true;
    return false;
}

/* Returns the drop-in of a unit, or the name of a site's file that nginx's wildcards skip. */
static const char *format_path(const struct setup_stop_action *action, char path[PATH_MAX])
{
    const char *file = basename(action->name);

    if (action->kind == SETUP_STOP_NGINX_SITE)
        snprintf(path, PATH_MAX, "%.*s.%s.regha-adopted", (int)(file - action->name), action->name,
                 file);
    else
        snprintf(path, PATH_MAX, DROP_IN_FORMAT, action->name);
    return path;
}

void setup_stop_print_plan(const struct setup_stop *stop, FILE *out)
{
    for (size_t i = 0; i < stop->action_count; i++) {
        const struct setup_stop_action *action = &stop->actions[i];

        if (action->kind == SETUP_STOP_UNIT)
            fprintf(out, "  stop %s, and keep it from starting again\n", action->name);
        else if (action->kind == SETUP_STOP_UNIT_AT_BOOT)
            fprintf(out, "  keep %s from starting the container at boot\n", action->name);
        else if (action->kind == SETUP_STOP_RESTART_POLICY)
            fprintf(out, "  remove the container's restart policy (%s)\n", action->restart_policy);
        else if (action->kind == SETUP_STOP_CONTAINER)
            fprintf(out, "  stop the %s container %s\n", action->engine, action->name);
        else if (action->kind == SETUP_STOP_NGINX_SITE)
            fprintf(out, "  turn off nginx's site %s; other sites stay\n", action->name);
    }
}

/* Stopping. */

static int block_unit(const struct setup_stop_action *action, struct err *err)
{
    char path[PATH_MAX];
    const int r = file_save_text(format_path(action, path), DROP_IN_TEXT, 0644,
                                 FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err);

    return r < 0 ? r : setup_command_run(err, "systemctl daemon-reload");
}

static int stop_unit(const struct setup_stop_action *action, struct err *err)
{
    const char *const command[] = {"systemctl", "stop", action->name, NULL};
    const int r = block_unit(action, err);

    if (r < 0 || setup_command_capture(command, NULL, err) == 0)
        return r;
    return setup_command_check_unit_state("is-active", action->name) ? -EIO : 0;
}

static bool container_exists(const struct setup_stop_action *action)
{
    const char *const command[] = {action->engine, "container", "inspect", action->name, NULL};
    struct err ignored_err;

    return setup_command_capture(command, NULL, &ignored_err) == 0;
}

/* A unit or the operator may have removed the container. The caller checks that the registry has ended. */
static int run_on_container(const struct setup_stop_action *action, const char *const *command,
                            struct err *err)
{
    const int r = setup_command_capture(command, NULL, err);

    return r < 0 && container_exists(action) ? r : 0;
}

static int hide_site(const struct setup_stop_action *action, struct err *err)
{
    char path[PATH_MAX];

    if (rename(action->name, format_path(action, path)) < 0 && errno != ENOENT)
        return err_set_from_errno(err, "cannot rename %s", action->name);
    return setup_command_run(err, "systemctl try-reload-or-restart nginx.service");
}

static int run_action(const struct setup_stop_action *action, struct err *err)
{
    const char *const update[] = {action->engine, "update", "--restart=no", action->name, NULL};
    const char *const stop[] = {action->engine, "stop", action->name, NULL};

    switch (action->kind) {
    case SETUP_STOP_UNIT:
        return stop_unit(action, err);
    case SETUP_STOP_UNIT_AT_BOOT:
        return block_unit(action, err);
    case SETUP_STOP_RESTART_POLICY:
        return run_on_container(action, update, err);
    case SETUP_STOP_CONTAINER:
    case SETUP_STOP_CONTAINER_OF_UNIT:
        return run_on_container(action, stop, err);
    case SETUP_STOP_NGINX_SITE:
        return hide_site(action, err);
    case SETUP_STOP_KIND_COUNT:
        break;
    }
    return 0;
}

int setup_stop_run(const struct setup_stop *stop, struct err *err)
{
    int r = 0;

    /* For a running container, `update` also rewrites the resource limits, which can fail. */
    for (size_t i = 0; i < stop->action_count && r == 0; i++)
        if (stop->actions[i].kind != SETUP_STOP_RESTART_POLICY)
            r = run_action(&stop->actions[i], err);
    for (size_t i = 0; i < stop->action_count && r == 0; i++)
        if (stop->actions[i].kind == SETUP_STOP_RESTART_POLICY)
            r = run_action(&stop->actions[i], err);
    sync(); /* After a power failure, the old registry must not return beside the cluster. */
    return r;
}

/* Starting again. The same commands are run and printed. */

struct undo {
    char argument[PATH_MAX];
    size_t count;
    const char *commands[COMMANDS_MAX][WORDS_MAX + 1];
};

static void add_command(struct undo *undo, const char *const *words)
{
    for (size_t i = 0; words[i]; i++)
        undo->commands[undo->count][i] = words[i];
    undo->count++;
}

#define ADD_COMMAND(undo, ...) add_command(undo, (const char *const[]){__VA_ARGS__, NULL})

/* "restart" also waits for a stop that is still in progress. */
static void plan_undo(const struct setup_stop_action *action, struct undo *undo)
{
    *undo = (struct undo){.count = 0};
    switch (action->kind) {
    case SETUP_STOP_UNIT:
    case SETUP_STOP_UNIT_AT_BOOT:
        ADD_COMMAND(undo, "rm", "-f", format_path(action, undo->argument));
        ADD_COMMAND(undo, "systemctl", "daemon-reload");
        if (action->kind == SETUP_STOP_UNIT)
            ADD_COMMAND(undo, "systemctl", "restart", action->name);
        break;
    case SETUP_STOP_RESTART_POLICY:
        snprintf(undo->argument, sizeof(undo->argument), "--restart=%s", action->restart_policy);
        if (container_exists(action))
            ADD_COMMAND(undo, action->engine, "update", undo->argument, action->name);
        break;
    case SETUP_STOP_CONTAINER:
        ADD_COMMAND(undo, action->engine, "restart", action->name);
        break;
    case SETUP_STOP_NGINX_SITE:
        if (faccessat(AT_FDCWD, format_path(action, undo->argument), F_OK, AT_SYMLINK_NOFOLLOW) ==
            0)
            ADD_COMMAND(undo, "mv", undo->argument, action->name);
        ADD_COMMAND(undo, "systemctl", "reload-or-restart", "nginx.service");
        break;
    case SETUP_STOP_CONTAINER_OF_UNIT:
    case SETUP_STOP_KIND_COUNT:
        break;
    }
}

int setup_stop_undo(const struct setup_stop *stop, struct err *err)
{
    struct undo undo;
    struct err ignored_err;
    int result = 0;

    for (size_t i = 0; i < stop->action_count; i++) {
        plan_undo(&stop->actions[i], &undo);
        for (size_t k = 0; k < undo.count; k++) {
            const int r =
                setup_command_capture(undo.commands[k], NULL, result == 0 ? err : &ignored_err);

            result = result == 0 ? r : result;
        }
    }
    return result;
}

static void print_word(const char *word, FILE *out)
{
    if (word[strspn(word, SHELL_SAFE_CHARS)] == '\0') {
        fprintf(out, " %s", word);
        return;
    }
    fputs(" '", out);
    for (; *word != '\0'; word++) {
        if (*word == '\'')
            fputs("'\\'", out);
        fputc(*word, out);
    }
    fputc('\'', out);
}

void setup_stop_print_command(const char *const *words, FILE *out)
{
    fputc(' ', out);
    for (; *words; words++)
        print_word(*words, out);
    fputc('\n', out);
}

void setup_stop_print_undo_commands(const struct setup_stop *stop, FILE *out)
{
    struct undo undo;

    for (size_t i = 0; i < stop->action_count; i++) {
        plan_undo(&stop->actions[i], &undo);
        for (size_t k = 0; k < undo.count; k++)
            setup_stop_print_command(undo.commands[k], out);
    }
}
