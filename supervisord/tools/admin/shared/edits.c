/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/edits.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "base/text/ascii.h"
#include "supervisord/bundle/diff.h"
#include "supervisord/distribution/text_splice.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/permissions.h"

#define FORMER_TEXT_BYTES_MAX 32768 /* The comparison of lines is quadratic. */
#define MASK_PREFIX           "(a line with the checksum "
#define MASK_BYTES            (sizeof(MASK_PREFIX) + 16)

/* Finds `path` in `text`, but not as a part of a longer path. */
static const char *find_path(const char *text, const char *path)
{
    for (const char *match = text; (match = strstr(match, path)); match++)
        if ((match == text || !ascii_is_alnum_or(match[-1], "/._-")) &&
            !ascii_is_alnum_or(match[strlen(path)], "/._-"))
            return match;
    return NULL;
}

/* Replaces `paths[0]` with `paths[1]` in one file. Returns the number of replacements. */
static int replace_path(struct admin_snapshot *files, struct arena *arena, const char *name,
                        const char *const paths[2], struct err *err)
{
    const struct admin_file *file = admin_snapshot_find(files, name);
    int count = 0;

    for (const char *match; file && (match = find_path(file->data, paths[0])); count++) {
        struct admin_file edited = *file;
        char *text;

        if (asprintf(&text, "%.*s%s%s", (int)(match - file->data), file->data, paths[1],
                     match + strlen(paths[0])) < 0)
            return err_set(err, ENOMEM, "out of memory");
        edited.data = text;
        edited.length = strlen(text);
        const int r = admin_snapshot_put(files, arena, &edited, err);
        free(text);
        if (r < 0)
            return r;
    }
    return count;
}

static int copy_in(struct admin_snapshot *files, struct arena *arena,
                   const struct settings *settings, struct admin_file file, struct err *err)
{
    const char *config_path = settings->registries[0].params.config_path;
    const struct admin_file *config = admin_snapshot_find(files, config_path);
    const int directory_length = (int)(strrchr(config_path, '/') - config_path);
    char target[PATH_MAX];
    const char *const paths[2] = {file.path, target};

    const bool does_fit = strbuf_format_exact(target, sizeof(target), "%.*s%s", directory_length,
                                              config_path, strrchr(file.path, '/')) == 0;
    const bool has_free_target = does_fit && config && !find_path(config->data, target) &&
                                 strcmp(target, config_path) != 0 &&
                                 admin_disk_is_writable_path(settings, target);
    int count = has_free_target ? replace_path(files, arena, ADMIN_REGHA_CONF, paths, err) : 0;
    for (size_t i = 0; has_free_target && count >= 0 && i < settings->registry_count; i++) {
        const int r =
            replace_path(files, arena, settings->registries[i].params.config_path, paths, err);

        count = r < 0 ? r : count + r;
    }
    if (count <= 0)
        return err_set(
            err, EPERM,
            "%s cannot be shared: move it next to the registry's configuration, or list it "
            "in local_files",
            file.path);
    admin_snapshot_remove(files, file.path);
    file.path = target;
    return admin_snapshot_put(files, arena, &file, err);
}

static const struct admin_file *find_outside_file(const struct admin_snapshot *files,
                                                  const struct settings *settings)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (file->path[0] == '/' && !admin_disk_is_writable_path(settings, file->path))
            return file;
    return NULL;
}

/* certbot renews a certificate by pointing the links in live/ at new files in archive/. */
static bool is_renewed_by_certbot(const char *path)
{
    CLEANUP(cleanup_free_string) char *target = path[0] == '/' ? realpath(path, NULL) : NULL;

    return target &&
           (fnmatch("*/letsencrypt/live/*", path, 0) == 0 ||
            (strcmp(target, path) != 0 && fnmatch("*/archive/*[0-9].pem", target, 0) == 0));
}

static int refuse_renewed_files(const struct admin_snapshot *files, struct err *err)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (is_renewed_by_certbot(file->path))
            return err_set(
                err, EPERM,
                "a copy of %s would miss certbot's renewals; run reghactl certificate install with the "
                "files, also as a deploy hook, or list them in local_files",
                file->path);
    return 0;
}

int admin_edits_read(struct admin_snapshot *files, const struct admin_snapshot *base,
                     struct arena *arena, FILE *out, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    const struct admin_file *file;
    int r = admin_disk_read_all(files, arena, out, err);

    if (r == 0)
        r = admin_stage_parse(files, out, &settings, err);
    for (file = base->files; r == 0 && file < base->files + base->count; file++) {
        if (file->path[0] != '/')
            r = admin_snapshot_put(files, arena, file, err);
        else if (!admin_snapshot_find(files, file->path) &&
                 admin_disk_is_writable_path(settings, file->path))
            r = admin_disk_read_file(files, arena, file->path, err);
    }
    if (r == 0)
        r = admin_permissions_check(files, base, settings, err);
    if (r == 0)
        r = refuse_renewed_files(files, err);
    while (r == 0 && (file = find_outside_file(files, settings))) {
        fprintf(
            out,
            "%s is copied next to the registry's configuration; later changes of the original have no effect\n",
            file->path);
        r = copy_in(files, arena, settings, *file, err);
    }
    return r;
}

int admin_edits_build_bundles(struct admin_snapshot *files, struct arena *arena,
                              const struct settings *settings, struct err *err)
{
    int r = 0;

    for (size_t i = files->count; i-- > 0;)
        if (string_has_prefix(files->files[i].path, ADMIN_STAGE_BUNDLE_PREFIX))
            admin_snapshot_remove(files, files->files[i].path);
    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = admin_stage_add_bundle(files, arena, &settings->registries[i].params, err);
    return r;
}

static bool is_named(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;

        if (string_list_contains(params->files, params->files_bytes, path))
            return true;
    }
    return strcmp(path, settings->cluster.key_file) == 0;
}

int admin_edits_check_vanished(const struct admin_snapshot *files,
                               const struct admin_snapshot *base, const struct settings *settings,
                               struct err *err)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, base)
        if (!admin_snapshot_find(files, file->path) && is_named(settings, file->path))
            return err_set(err, EPERM, "%s is missing on this node, but the configuration names it",
                           file->path);
    return 0;
}

int admin_edits_check_owners(struct admin_snapshot *files, const struct admin_snapshot *base,
                             struct err *err)
{
    for (struct admin_file *file = files->files; file < files->files + files->count; file++) {
        const struct admin_file *old = admin_snapshot_find(base, file->path);

        if (!old || admin_snapshot_is_same_data(file, old))
            continue;
        if (strcmp(file->user, PROCESS_REGHAD_USER) == 0)
            return err_set(
                err, EPERM,
                "%s has changed, and user " PROCESS_REGHAD_USER
                " can write it; if the edit is yours, run chown root on the file, otherwise run "
                "reghactl apply --discard",
                file->path);
        if (strcmp(old->user, PROCESS_REGHAD_USER) == 0)
            file->user = old->user;
    }
    return 0;
}

static size_t get_line_length(const char *line)
{
    return strcspn(line, "\r\n");
}

/* Returns the line that stands for a removed one. Its hash is too short to confirm a guessed secret. */
static const char *mask_line(const char *line, char mask[MASK_BYTES])
{
    const uint32_t hash = fnv32_add(FNV32_INIT, line, get_line_length(line));

    snprintf(mask, MASK_BYTES, MASK_PREFIX "%04x)", (hash >> 16) ^ (hash & 0xffff));
    return mask;
}

/* `line` may be masked. */
static bool has_line(const char *text, const char *line)
{
    const size_t length = get_line_length(line);
    char mask[MASK_BYTES];

    for (; *text != '\0'; text += text_splice_next_line(text, 0)) {
        const char *other = string_has_prefix(line, MASK_PREFIX) ? mask_line(text, mask) : text;

        if (get_line_length(other) == length && memcmp(other, line, length) == 0)
            return true;
    }
    return false;
}

static const char *mask_removed_lines(const char *former, const char *text, struct arena *arena)
{
    char masked[2 * FORMER_TEXT_BYTES_MAX], mask[MASK_BYTES];
    struct strbuf buffer = strbuf_from_buffer(masked, sizeof(masked));

    for (const char *line = former; *line != '\0'; line += text_splice_next_line(line, 0)) {
        const bool is_kept = get_line_length(line) == 0 || string_has_prefix(line, MASK_PREFIX) ||
                             has_line(text, line);
        const char *kept = is_kept ? line : mask_line(line, mask);

        strbuf_format(&buffer, "%.*s\n", (int)get_line_length(kept), kept);
    }
    const char *copy = arena_strdup(arena, masked);
    return copy ? copy : "";
}

/* Counts the lines that are in `a` but not in `b`: in counts[1] if `edit` has them, else in [0]. */
static void count_own_lines(const char *a, const char *b, const char *edit, size_t counts[2])
{
    for (const char *line = a; *line != '\0'; line += text_splice_next_line(line, 0))
        if (get_line_length(line) > 0 && !has_line(b, line))
            counts[has_line(edit, line)]++;
}

/* Whether `edit` has none of the lines that the last change added, and all that it removed. */
static bool is_undo(const struct admin_file *file, const char *edit)
{
    size_t added[2] = {0, 0}, removed[2] = {0, 0};

    count_own_lines(file->data, file->former_text, edit, added);
    count_own_lines(file->former_text, file->data, edit, removed);
    return added[1] == 0 && removed[0] == 0 && added[0] + removed[1] > 0;
}

int admin_edits_check_undo(const struct admin_snapshot *files, const struct admin_snapshot *base,
                           const char *node, FILE *out, struct err *err)
{
    int r = 0;

    ADMIN_SNAPSHOT_FOR_EACH (file, base) {
        const struct admin_file *edit = admin_snapshot_find(files, file->path);

        if (!edit || file->former_text[0] == '\0' || strcmp(file->changed_by, node) == 0 ||
            !is_undo(file, edit->data))
            continue;
        fprintf(out, "This change of %s, made on %s, would be lost:\n", file->path,
                file->changed_by);
        bundle_diff_write_lines(file->former_text, file->data,
                                strcmp(file->path, ADMIN_REGHA_CONF) == 0, out);
        r = err_set(err, EPERM,
                    "%s would undo a change made on %s; use --force if that is intended",
                    file->path, file->changed_by);
    }
    return r;
}

void admin_edits_record_author(struct admin_snapshot *files, const struct admin_snapshot *base,
                               const char *node)
{
    for (struct admin_file *file = files->files; file < files->files + files->count; file++) {
        const struct admin_file *old = admin_snapshot_find(base, file->path);

        if (old && admin_snapshot_is_same_data(file, old)) {
            *file = *old;
            continue;
        }
        /* Replaced keys and passwords must not stay around. */
        const bool may_keep_text = old && (old->mode & 0044) != 0 &&
                                   old->length <= FORMER_TEXT_BYTES_MAX &&
                                   !admin_snapshot_is_below(old->path, ADMIN_CREDENTIALS_DIR) &&
                                   !strstr(old->data, "PRIVATE KEY");
        file->changed_by = node;
        file->former_text = may_keep_text ? old->data : "";
    }
}

void admin_edits_mask_removed_lines(struct admin_snapshot *files, struct arena *arena)
{
    /* An unchanged file needs this too, because an older release masks nothing. */
    for (struct admin_file *file = files->files; file < files->files + files->count; file++)
        file->former_text = mask_removed_lines(file->former_text, file->data, arena);
}
