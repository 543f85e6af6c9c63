/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/files.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/compose/line.h"
#include "supervisord/tools/setup/adopt/compose/override.h"
#include "supervisord/tools/setup/adopt/source/stop.h"
#include "supervisord/tools/setup/system/command.h"

#define FILE_BYTES_MAX (1024 * 1024)
#define BACKUP_SUFFIX  ".before-regha"
#define TRIAL_SUFFIX   ".regha-trial"
#define HEADING        "# `reghactl adopt` has replaced the registry; see regha-adopt(7).\n"
#define LIST_VARIABLE  "COMPOSE_FILE="
#define BLANKS         " \t"
#define LIST_END       "/compose.regha.yml"

struct path {
    char text[PATH_MAX + NAME_MAX];
};

static struct path join(const char *start, const char *end)
{
    struct path path;

    snprintf(path.text, sizeof(path.text), "%.*s%s", PATH_MAX, start, end);
    return path;
}

/* A missing file is empty. The caller frees the text. */
static int read_text(const char *path, char **ret_text, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(path, FILE_BYTES_MAX, &file, err);

    if (r < 0 && r != -ENOENT)
        return err_set(err, -r, "%s %s", path, err->text);
    *ret_text = strdup(r < 0 ? "" : file.bytes);
    return *ret_text ? 0 : err_set(err, ENOMEM, "out of memory");
}

/* The file gets the owner and the mode of `model`, because the project may be another user's. */
static int write_text(const char *path, const char *text, const char *model, struct err *err)
{
    struct stat status;

    if (stat(model, &status) < 0)
        return err_set_from_errno(err, "cannot read %s", model);
    const struct file_replace_params params = {.path = path,
                                               .mode = status.st_mode & 0664,
                                               .owner = status.st_uid,
                                               .group = status.st_gid,
                                               .flags = FILE_SAVE_DURABLE | FILE_REPLACE_SET_OWNER |
                                                        FILE_REPLACE_IGNORE_UMASK};
    return file_save_bytes(&params, text, strlen(text), err);
}

/* Accepts each form of an assignment that Compose does. */
static bool assigns(const char *text, const char *name)
{
    for (text += string_bom_bytes(text); *text != '\0'; text += strcspn(text, "\r\n")) {
        text += strspn(text, BLANKS "\r\n");
        if (string_has_prefix(text, "export ") || string_has_prefix(text, "export\t"))
            text += strlen("export");
        text += strspn(text, BLANKS);
        if (strcspn(text, BLANKS "=:") == strlen(name) && string_has_prefix(text, name))
            return true;
    }
    return false;
}

/* Other projects may share such a file, and replacing it would end the link. */
static bool is_linked(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 && (!S_ISREG(status.st_mode) || status.st_nlink > 1);
}

void setup_compose_files_inspect(const struct setup_compose_plan *plan,
                                 struct setup_compose_facts *facts)
{
    static const char *const overrides[] = {"/compose.override.yaml", "/compose.override.yml",
                                            "/docker-compose.override.yaml",
                                            "/docker-compose.override.yml"};
    CLEANUP(cleanup_free_string) char *text = NULL;
    const struct path env = join(plan->directory, "/.env");
    struct err ignored_err;

    (void)read_text(env.text, &text, &ignored_err);
    facts->has_file_list_in_env = text && assigns(text, "COMPOSE_FILE");
    facts->cannot_extend_env =
        !text || assigns(text, "COMPOSE_PATH_SEPARATOR") || is_linked(env.text);
    for (size_t i = 0; i < ARRAY_SIZE(overrides); i++)
        facts->has_unused_override |= !strstr(plan->files, overrides[i]) &&
                                      access(join(plan->directory, overrides[i]).text, F_OK) == 0;
}

/* Returns the new content of the plan's file, which the caller frees even after a failure. */
static int format_file(const struct setup_compose_plan *plan, const char *target, char **ret_text,
                       struct err *err)
{
    CLEANUP(cleanup_free_string) char *change = setup_compose_override_format(plan, target);

    if (change && plan->file == SETUP_COMPOSE_FILE_EDITED) {
        const int r = read_text(plan->path, ret_text, err);

        return r < 0 ? r : setup_compose_override_merge(ret_text, change, err);
    }
    if (change && asprintf(ret_text, HEADING "%s", change) >= 0)
        return 0;
    *ret_text = NULL;
    return err_set(err, ENOMEM, "out of memory");
}

/* The trial file is beside the real one, because it can name others by relative paths. */
static int try_file(const struct setup_compose_plan *plan, const char *text, char **ret_model,
                    struct err *err)
{
    const bool is_edit = plan->file == SETUP_COMPOSE_FILE_EDITED;
    const struct path path = join(plan->path, TRIAL_SUFFIX);
    struct setup_compose_plan trial = *plan;
    char *last_comma = strrchr(trial.files, ',');
    struct setup_compose_line line;

    if (is_edit)
        *(last_comma ? last_comma : trial.files) = '\0';
    setup_compose_line_init(&line, &trial, path.text);
    setup_compose_line_add(&line, "config");
    int r = write_text(path.text, text, is_edit ? plan->path : plan->directory, err);
    if (r == 0)
        r = setup_compose_line_run(&line, ret_model, err);
    (void)unlink(path.text);
    return r;
}

int setup_compose_files_check(const struct setup_compose_plan *plan, char **ret_model,
                              struct err *err)
{
    const struct path created =
        join(plan->path, plan->file == SETUP_COMPOSE_FILE_EDITED ? BACKUP_SUFFIX : "");
    CLEANUP(cleanup_free_string) char *text = NULL;

    if (access(created.text, F_OK) == 0)
        return err_set(err, EEXIST, "%s exists; move it away", created.text);
    if (access(plan->directory, W_OK) < 0)
        return err_set_from_errno(err, "cannot write to %s", plan->directory);
    const int r = format_file(plan, "VIP:PORT", &text, err);
    return r < 0 ? r : try_file(plan, text, ret_model, err);
}

static struct path format_file_list(const struct setup_compose_plan *plan)
{
    struct path list = join(plan->files, "");

    for (char *comma = list.text; (comma = strchr(comma, ','));)
        *comma = ':';
    return list;
}

/* Of several assignments, Compose uses the last. */
static int extend_file_list(const struct setup_compose_plan *plan, struct err *err)
{
    const struct path path = join(plan->directory, "/.env");
    CLEANUP(cleanup_free_string) char *old_text = NULL;
    char *text;
    int r = read_text(path.text, &old_text, err);

    if (!old_text || strstr(old_text, LIST_END "\n"))
        return r;
    const bool lacks_newline = old_text[0] != '\0' && old_text[strlen(old_text) - 1] != '\n';
    if (asprintf(&text, "%s%s" LIST_VARIABLE "%s:%s\n", old_text, lacks_newline ? "\n" : "",
                 format_file_list(plan).text, plan->path) < 0)
        return err_set(err, ENOMEM, "out of memory");
    r = write_text(path.text, text, access(path.text, F_OK) == 0 ? path.text : plan->directory,
                   err);
    free(text);
    return r;
}

int setup_compose_files_write(const struct setup_compose_plan *plan, const char *target,
                              struct err *err)
{
    const bool is_edit = plan->file == SETUP_COMPOSE_FILE_EDITED;
    CLEANUP(cleanup_free_string) char *text = NULL;
    int r = format_file(plan, target, &text, err);

    if (r == 0 && is_edit && link(plan->path, join(plan->path, BACKUP_SUFFIX).text) < 0 &&
        errno != EEXIST)
        r = err_set_from_errno(err, "cannot keep the original of %s", plan->path);
    if (r == 0)
        r = write_text(plan->path, text, is_edit ? plan->path : plan->directory, err);
    return r == 0 && plan->file == SETUP_COMPOSE_FILE_LISTED ? extend_file_list(plan, err) : r;
}

static int run_or_print(const char *const *command, FILE *out, struct err *err)
{
    if (!out)
        return setup_command_capture(command, NULL, err);
    setup_stop_print_command(command, out);
    return 0;
}

int setup_compose_files_restore(const struct setup_compose_plan *plan, FILE *out, struct err *err)
{
    static const char script[] = "\\|^" LIST_VARIABLE ".*" LIST_END "$|d";
    const struct path backup = join(plan->path, BACKUP_SUFFIX),
                      env = join(plan->directory, "/.env");
    /* On the way back, the file may have later edits of the operator. */
    const char *const put_back[] = {"mv", out ? "--backup" : "--force", backup.text, plan->path,
                                    NULL};
    const char *const unlist[] = {"sed", "-i", script, env.text, NULL};
    const char *const remove_file[] = {"rm", "-f", plan->path, NULL};
    int r = 0;

    if (plan->file == SETUP_COMPOSE_FILE_EDITED)
        return access(backup.text, F_OK) == 0 ? run_or_print(put_back, out, err) : 0;
    if (plan->file == SETUP_COMPOSE_FILE_LISTED && access(env.text, F_OK) == 0)
        r = run_or_print(unlist, out, err);
    return r < 0 ? r : run_or_print(remove_file, out, err);
}

void setup_compose_files_print_change(const struct setup_compose_plan *plan, const char *target,
                                      FILE *out)
{
    CLEANUP(cleanup_free_string) char *change = setup_compose_override_format(plan, target);

    if (plan->file == SETUP_COMPOSE_FILE_LISTED)
        fprintf(out, "  append " LIST_VARIABLE "%s:%s to %s/.env\n", format_file_list(plan).text,
                plan->path, plan->directory);
    if (plan->file == SETUP_COMPOSE_FILE_EDITED)
        fprintf(out, "  set these keys in %s, and keep the original as %s" BACKUP_SUFFIX ":\n",
                plan->path, basename(plan->path));
    else
        fprintf(out, "  write %s, which a command with -f must name too:\n", plan->path);
    for (char *rest = change; rest && *rest != '\0';)
        fprintf(out, "    | %s\n", strsep(&rest, "\n"));
}
