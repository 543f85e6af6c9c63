/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/rebuild/source.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/tools/setup/system/directory.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int read_recovery_key(char key[LINE_MAX], struct err *err)
{
    if (setup_prompt_has_terminal())
        return setup_prompt_secret("Recovery key", key, LINE_MAX, err);
    key[fread(key, 1, LINE_MAX - 1, stdin)] = '\0';
    return key[0] != '\0'
               ? 0
               : err_set(err, EINVAL, "standard input is empty; it must hold the recovery key");
}

static int load_snapshot(struct setup_rebuild_source *source, const char *name, struct err *err)
{
    CLEANUP(backup_job_fini) struct backup_job job = {.err = err};
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &job, .side = BACKUP_SOURCE};
    char key[LINE_MAX] = "";
    size_t index = 0;
    int r = backup_archive_open(&archive, &source->location);

    if (r == 0)
        r = backup_archive_find(&archive, name, &index);
    if (r == 0)
        r = read_recovery_key(key, err);
    if (r == 0)
        r = admin_saved_open(&source->saved, &archive, index, key);
    explicit_bzero(key, sizeof(key));
    return r;
}

/* `path` is a saved value of backup.to. */
static bool is_same_location(const struct setup_rebuild_source *source, const char *path)
{
    const struct admin_file *file = admin_snapshot_find(&source->saved.config->files, path);
    const struct registry_storage *given = &source->location.storage;
    struct registry_storage saved;
    struct err ignored_err;

    if (!file)
        return setup_directory_is_same(path, given->directory);
    const struct registry_config_source text = {file->data, file->length, NULL, 0};
    return registry_yaml_parse_with_environment(&text, NULL, &saved, &ignored_err) == 0 &&
           strcmp(saved.s3.bucket, given->s3.bucket) == 0 &&
           strcmp(saved.s3.root_directory, given->s3.root_directory) == 0;
}

static const struct settings_registry *find_registry(const struct setup_rebuild_source *source)
{
    const struct settings *settings = source->saved.config->settings;
    const struct settings_registry *candidate = NULL;
    size_t count = 0;

    for (size_t i = 0; i < settings->registry_count; i++) {
        if (settings->registries[i].backup.location[0] == '\0')
            continue;
        candidate = &settings->registries[i];
        if (is_same_location(source, candidate->backup.location))
            return candidate;
        count++;
    }
    return count == 1 ? candidate : NULL;
}

int setup_rebuild_source_open(struct setup_rebuild_source *source,
                              const struct setup_options *options, const struct admin_call *call,
                              struct err *err)
{
    const struct backup_archive_snapshot *snapshot = &source->saved.snapshot;
    const char *name = options->restore_snapshot;

    source->path = options->restore_source;
    int r = backup_location_from_path(source->path, &source->location, err);
    if (r == 0)
        r = load_snapshot(source, name, err);
    if (r < 0)
        return r;
    if (snapshot->trust == BACKUP_SNAPSHOT_ALTERED && (!name || strcmp(name, snapshot->name) != 0))
        return err_set(
            err, EPERM,
            "snapshot %s was altered or renamed, or has no MAC; --snapshot selects another one, or accepts this one by its full name",
            snapshot->name);
    admin_saved_print_snapshot(&source->saved, call);
    source->registry = find_registry(source);
    return 0;
}

void setup_rebuild_source_fini(struct setup_rebuild_source *source)
{
    admin_saved_fini(&source->saved);
    explicit_bzero(&source->location, sizeof(source->location));
}
