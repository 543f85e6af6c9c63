/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/archive.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/plan.h"

#define ARCHIVE_PATH     PROCESS_SHARED_CONFIG_DIR "/revisions"
#define VALUES_BYTES_MAX (ADMIN_GENERATION_BYTES_MAX / 2) /* Of all revisions together. */

/* New users and renewed certificates must not displace the revisions that can be undone. */
static size_t select_revision_to_drop(const struct admin_archive *archive)
{
    for (size_t i = 1; i + ADMIN_ARCHIVE_RECENT_COUNT <= archive->count; i++) {
        const struct admin_plan plan = {.current = archive->revisions[i].values,
                                        .wanted = archive->revisions[i - 1].values};

        if (!admin_plan_find_change(&plan))
            return i;
    }
    return 0;
}

static bool has_room(const struct admin_archive *archive, size_t bytes)
{
    for (size_t i = 0; i < archive->count; i++)
        bytes += archive->revisions[i].values.length;
    return archive->count < ADMIN_ARCHIVE_REVISIONS_MAX && bytes <= VALUES_BYTES_MAX;
}

void admin_archive_append(struct admin_archive *archive,
                          const struct admin_archive_revision *revision)
{
    while (archive->count > 0 && !has_room(archive, revision->values.length)) {
        const size_t i = select_revision_to_drop(archive);

        archive->count--;
        memmove(archive->revisions + i, archive->revisions + i + 1,
                (archive->count - i) * sizeof(*revision));
    }
    archive->revisions[archive->count++] = *revision;
}

static bool is_same_cluster(const struct admin_snapshot *a, const struct admin_snapshot *b)
{
    return admin_snapshot_is_same_data(admin_snapshot_find(a, ADMIN_GENERATION_ID_ENTRY),
                                       admin_snapshot_find(b, ADMIN_GENERATION_ID_ENTRY));
}

/* The history has no mark for revision 0, and forgets its oldest marks. */
static bool descends_from(const struct admin_snapshot *files, struct admin_history_mark mark)
{
    struct admin_history history;

    admin_descent_get_history(files, &history);
    return mark.revision == 0 || admin_history_contains(&history, mark) ||
           (history.count > 0 && mark.revision < history.marks[0].revision);
}

static int read_file(struct admin_archive *archive, const struct admin_snapshot *files,
                     struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct admin_generation stored;
    const int r = file_read(ARCHIVE_PATH, ADMIN_GENERATION_BYTES_MAX, &file, err);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    char *bytes = arena_allocate(archive->arena, 1, file.length_bytes + 1);
    if (!bytes)
        return err_set(err, ENOMEM, "does not fit into memory");
    memcpy(bytes, file.bytes, file.length_bytes);
    if (admin_generation_decode(bytes, file.length_bytes, &stored, err) < 0)
        return err_set(err, EPROTO, "is damaged");
    if (!is_same_cluster(&stored.fallback, files))
        return 0;
    ADMIN_SNAPSHOT_FOR_EACH (entry, &stored.files) {
        struct admin_archive_revision revision = {.audit_record = entry->former_text,
                                                  .values = {entry->data, entry->length}};
        char *id;

        revision.mark.revision = (uint32_t)strtoul(entry->path, &id, 10);
        revision.mark.id = strtoull(id, NULL, 16);
        if (descends_from(files, revision.mark))
            admin_archive_append(archive, &revision);
    }
    return 0;
}

static int write_file(const struct admin_archive *archive, const struct admin_snapshot *files,
                      struct err *err)
{
    const struct file_replace_params params = {
        .path = ARCHIVE_PATH, .mode = 0600, .flags = FILE_REPLACE_FSYNC_FILE};
    const struct admin_file *id = admin_snapshot_find(files, ADMIN_GENERATION_ID_ENTRY);
    struct admin_generation stored = {.origin = "", .failure = ""};
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    int r = id ? admin_snapshot_put(&stored.fallback, archive->arena, id, err) : 0;

    for (size_t i = 0; r == 0 && i < archive->count; i++) {
        const struct admin_archive_revision *revision = &archive->revisions[i];
        char mark[32];
        const struct admin_file entry = {.path = mark,
                                         .data = revision->values.bytes,
                                         .length = revision->values.length,
                                         .former_text = revision->audit_record};

        snprintf(mark, sizeof(mark), "%" PRIu32 " %" PRIx64, revision->mark.revision,
                 revision->mark.id);
        r = admin_snapshot_put(&stored.files, archive->arena, &entry, err);
    }
    if (r == 0)
        r = admin_generation_encode(&stored, &file.bytes, &file.length_bytes, err);
    return r < 0 ? r : file_save_bytes(&params, file.bytes, file.length_bytes, err);
}

static int open_archive(struct admin_archive *archive, const struct admin_snapshot *files,
                        FILE *out, struct err *err)
{
    struct err cause;

    archive->arena = arena_new();
    if (!archive->arena)
        return err_set(err, ENOMEM, "out of memory");
    if (read_file(archive, files, &cause) < 0)
        fprintf(out, "Warning: " ARCHIVE_PATH " %s, so this node has no earlier revisions\n",
                cause.text);
    return 0;
}

/* A change that no command has made leaves the record of an earlier change as the last one. */
static const char *find_audit_record(const struct admin_archive *archive,
                                     const struct admin_snapshot *files)
{
    const char *record = admin_audit_get_last(files);

    for (size_t i = 0; i < archive->count; i++)
        if (strcmp(archive->revisions[i].audit_record, record) == 0)
            return "";
    return record;
}

/* Returns 1 if the revision of `files` was added, or 0 if it is not new. */
static int add_files(struct admin_archive *archive, const struct admin_snapshot *files, FILE *out,
                     struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_archive_revision revision = {.mark = admin_descent_get_mark(files),
                                              .audit_record = find_audit_record(archive, files)};

    if (archive->count > 0 &&
        archive->revisions[archive->count - 1].mark.revision >= revision.mark.revision)
        return 0;
    int r = admin_stage_parse(files, out, &settings, err);
    if (r == 0)
        r = admin_flatten_files(files, settings, archive->arena, &revision.values, err);
    if (r < 0)
        return r;
    if (revision.values.length > ADMIN_SNAPSHOT_FILE_BYTES_MAX)
        return err_set(err, EFBIG, "the configuration has too many settings");
    admin_archive_append(archive, &revision);
    return 1;
}

int admin_archive_load(struct admin_archive *archive, const struct admin_snapshot *files, FILE *out,
                       struct err *err)
{
    int r = open_archive(archive, files, out, err);

    if (r == 0)
        r = add_files(archive, files, out, err);
    return r < 0 ? r : 0;
}

void admin_archive_free(struct admin_archive *archive)
{
    arena_free(archive->arena);
}

void admin_archive_record(const struct admin_snapshot *former, const struct admin_snapshot *files,
                          bool is_joining, FILE *out)
{
    CLEANUP(admin_archive_free) struct admin_archive archive = {.arena = NULL};
    struct err err;

    /* The oldest clusters have no ID that would distinguish them. */
    if (is_joining && !admin_snapshot_find(files, ADMIN_GENERATION_ID_ENTRY))
        (void)unlink(ARCHIVE_PATH);
    int r = open_archive(&archive, files, out, &err);
    const bool is_former_new = r == 0 && !is_joining &&
                               descends_from(files, admin_descent_get_mark(former)) &&
                               add_files(&archive, former, out, &err) > 0;
    if (r == 0)
        r = add_files(&archive, files, out, &err);
    if (r > 0 || (r == 0 && is_former_new))
        r = write_file(&archive, files, &err);
    if (r < 0)
        fprintf(out, "Warning: this node has not recorded the revision: %s\n", err.text);
}
