/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/revision.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/protections.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/revisions/archive.h"
#include "supervisord/tools/admin/revisions/deletion.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/rewrite.h"
#include "supervisord/world/redact.h"

#define ROW_FORMAT "%-8s  %-20s  %-12s  %-12s  %s\n"

struct context {
    struct admin_change *change;
    struct admin_archive archive;
};

static int open_context(struct admin_call *call, struct context *context, struct err *err)
{
    const int r = admin_change_begin(call, &context->change, err);

    if (r < 0)
        return r;
    if (!context->change->is_shared)
        return err_set(
            err, EPERM,
            "only a shared configuration has revisions; run reghactl setup --shared-config");
    return admin_archive_load(&context->archive,
                              admin_generation_get_proven(&context->change->state->generation),
                              call->out, err);
}

static void close_context(struct context *context)
{
    admin_archive_free(&context->archive);
    admin_change_free(context->change);
}

/* Returns the index of the revision, or a negative errno. */
static int find_revision(const struct admin_archive *archive, const char *number, struct err *err)
{
    if (number[0] == '\0' || number[strspn(number, "0123456789")] != '\0')
        return err_set(err, EINVAL, "\"%s\" is not a revision number", number);
    for (size_t i = 0; i < archive->count; i++)
        if (archive->revisions[i].mark.revision == strtoull(number, NULL, 10))
            return (int)i;
    return err_set(err, ENOENT,
                   "this node has no record of revision %s; see reghactl revision list", number);
}

/* JSON. Without -j, all objects are NULL. */

static struct json_object *add_array(const struct admin_call *call, const char *name)
{
    struct json_object *array = call->json ? json_object_new_array() : NULL;

    if (array)
        json_object_object_add(call->json, name, array);
    return array;
}

static struct json_object *append_object(struct json_object *array)
{
    struct json_object *object = array ? json_object_new_object() : NULL;

    if (object)
        json_object_array_add(array, object);
    return object;
}

static void add_string(struct json_object *object, const char *name, const char *text)
{
    if (object)
        json_object_object_add(object, name, text ? json_object_new_string(text) : NULL);
}

static void add_number(struct json_object *object, const char *name, uint32_t number)
{
    if (object)
        json_object_object_add(object, name, json_object_new_int64(number));
}

/* list and diff. */

static void print_revision(const struct admin_archive_revision *revision,
                           struct json_object *object, FILE *out)
{
    char number[16], time[32] = "-", user[64] = "-", node[SETTINGS_NAME_BYTES] = "-",
                     command[256] = "-";
    const char *record = revision->audit_record;

    snprintf(number, sizeof(number), "%u", (unsigned)revision->mark.revision);
    add_number(object, "revision", revision->mark.revision);
    add_string(object, "time", admin_audit_copy_field(record, "time", time, sizeof(time)));
    add_string(object, "user", admin_audit_copy_field(record, "user", user, sizeof(user)));
    add_string(object, "node", admin_audit_copy_field(record, "origin", node, sizeof(node)));
    add_string(object, "command",
               admin_audit_copy_field(record, "command", command, sizeof(command)));
    fprintf(out, ROW_FORMAT, number, time, user, node, command);
}

int admin_revision_list(struct admin_call *call, struct err *err)
{
    CLEANUP(close_context) struct context context = {.change = NULL};

    const int r = open_context(call, &context, err);
    if (r < 0)
        return r;
    struct json_object *array = add_array(call, "revisions");
    fprintf(call->out, ROW_FORMAT, "REVISION", "TIME", "USER", "NODE", "COMMAND");
    for (size_t i = context.archive.count; i-- > 0;)
        print_revision(&context.archive.revisions[i], append_object(array), call->out);
    return 0;
}

static const char *get_visible_value(const char *value)
{
    return admin_values_is_withheld(value) ? REDACT_REPLACEMENT_TEXT : value;
}

static void append_difference(struct json_object *array,
                              const struct admin_values_difference *difference)
{
    struct json_object *object = append_object(array);

    add_string(object, "key", difference->key);
    add_string(object, "from", get_visible_value(difference->from));
    add_string(object, "to", get_visible_value(difference->to));
}

static void print_differences(const struct admin_call *call,
                              const struct admin_archive_revision *from,
                              const struct admin_archive_revision *to)
{
    struct json_object *array = add_array(call, "differences");
    bool differs = false;

    add_number(call->json, "from", from->mark.revision);
    add_number(call->json, "to", to->mark.revision);
    fprintf(call->out, "From revision %u to revision %u:\n", (unsigned)from->mark.revision,
            (unsigned)to->mark.revision);
    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, from->values, to->values) {
        if (difference.from)
            fprintf(call->out, "- %s = %s\n", difference.key, get_visible_value(difference.from));
        if (difference.to)
            fprintf(call->out, "+ %s = %s\n", difference.key, get_visible_value(difference.to));
        append_difference(array, &difference);
        differs = true;
    }
    if (!differs)
        fputs("No setting differs\n", call->out);
}

int admin_revision_diff(struct admin_call *call, struct err *err)
{
    const char *first = call->line->arguments[0], *second = call->line->arguments[1];
    CLEANUP(close_context) struct context context = {.change = NULL};

    const int r = open_context(call, &context, err);
    if (r < 0)
        return r;
    const int to = find_revision(&context.archive, second ? second : first, err);
    if (to < 0)
        return to;
    if (!second && to == 0)
        return err_set(err, ENOENT, "this node has no record of a revision before %s", first);
    const int from = second ? find_revision(&context.archive, first, err) : to - 1;
    if (from < 0)
        return from;
    print_differences(call, &context.archive.revisions[from], &context.archive.revisions[to]);
    return 0;
}

/* restore. */

/* A terminal gets one line for a whole element that is kept, and a script one for each key. */
static void print_plan(const struct admin_call *call, const struct admin_plan *plan)
{
    struct json_object *restored = add_array(call, "restored"), *kept = add_array(call, "kept");
    const bool is_terminal = isatty(fileno(call->out));
    const char *previous = "";

    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, plan->current, plan->wanted) {
        const bool is_restored = admin_plan_restores(plan, difference.key);
        const size_t length = admin_plan_measure_subject(plan, difference.key);

        append_difference(is_restored ? restored : kept, &difference);
        if (is_restored)
            fprintf(call->out, "restore %s\n", difference.key);
        else if (!is_terminal)
            fprintf(call->out, "keep the current %s\n", difference.key);
        else if (strncmp(previous, difference.key, length) != 0)
            fprintf(call->out, "keep the current %.*s\n", (int)length, difference.key);
        previous = difference.key;
    }
}

/* A restore neither adds nor removes a registry, so the positions in both settings match. */
static const char *find_deletion_risk(const struct admin_plan *plan, const struct settings *current,
                                      const struct settings *next)
{
    for (size_t i = 0; i < next->registry_count; i++) {
        const char *risk = admin_deletion_find_risk(&current->registries[i], &next->registries[i]);

        if (risk)
            return risk;
    }
    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, plan->current, plan->wanted)
        if (difference.to && admin_plan_restores(plan, difference.key) &&
            admin_deletion_is_enabled_by(difference.key, difference.to))
            return "storage.delete lets clients delete images";
    return NULL;
}

static int check_deletion_risk(const struct admin_call *call, const char *risk, bool is_confirmed,
                               struct err *err)
{
    add_string(call->json, "deletion_risk", risk);
    if (!risk || is_confirmed)
        return 0;
    if (!call->is_dry_run)
        return err_set(err, EPERM,
                       "the restored settings could delete more images, because %s; review "
                       "them with --dry-run, and then add --confirm",
                       risk);
    fprintf(call->out, "The restore needs --confirm, because %s\n", risk);
    return 0;
}

/* The validation finds other missing files, but accepts a keep file that has yet to be written. */
static int check_keep_files(const struct settings *current, const struct settings *next,
                            struct err *err)
{
    for (size_t i = 0; i < next->registry_count; i++) {
        const char *path = next->registries[i].gc.keep_file;

        if (path[0] != '\0' && strcmp(path, current->registries[i].gc.keep_file) != 0 &&
            access(path, F_OK) < 0)
            return err_set_from_errno(err, "cannot use the revision's gc.keep_file %s", path);
    }
    return 0;
}

static int check_local_edits(const struct admin_change *change, struct err *err)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, &change->base)
        if (!admin_snapshot_has_file(&change->files, file) && !admin_disk_has_file(file))
            return err_set(err, EPERM,
                           "%s has an edit that is not applied; run reghactl apply, or add "
                           "--force to save the edit aside",
                           file->path);
    return 0;
}

static int run_plan(struct admin_change *change, const struct admin_plan *plan, bool is_confirmed,
                    struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *next = NULL;
    int r = admin_rewrite_files(change, plan, &next, err);

    if (r < 0)
        return err_set(err, -r, "%s; see reghactl revision diff, and edit the files by hand",
                       err->text);
    r = check_keep_files(change->settings, next, err);
    if (r == 0 && !change->call->is_forced)
        r = check_local_edits(change, err);
    if (r == 0)
        r = check_deletion_risk(change->call, find_deletion_risk(plan, change->settings, next),
                                is_confirmed, err);
    if (r < 0)
        return r;
    admin_protections_warn_about_losses(next, change->settings);
    change->client_trial_mode = ADMIN_CHECK_TRIAL_WARN; /* An undo is never undone. */
    return admin_change_commit(change, err);
}

int admin_revision_restore(struct admin_call *call, struct err *err)
{
    const char *revision = call->line->arguments[0];
    const bool is_confirmed = cli_line_has(call->line, "--confirm");
    CLEANUP(close_context) struct context context = {.change = NULL};
    int r = open_context(call, &context, err);

    if (r < 0)
        return r;
    const int index = find_revision(&context.archive, revision, err);
    if (index < 0)
        return index;
    struct admin_change *change = context.change;
    struct admin_plan plan = {.wanted = context.archive.revisions[index].values};
    r = admin_flatten_files(&change->base, change->settings, change->arena, &plan.current, err);
    if (r < 0)
        return r;
    print_plan(call, &plan);
    r = run_plan(change, &plan, is_confirmed, err);
    if (r == 0 && !call->is_changed)
        fputs("Nothing to restore\n", call->out);
    return r;
}
