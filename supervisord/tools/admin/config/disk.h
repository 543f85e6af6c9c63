/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk - reads this node's files into a snapshot, and writes a snapshot's files. */
#ifndef SUPERVISORD_ADMIN_CONFIG_DISK_H
#define SUPERVISORD_ADMIN_CONFIG_DISK_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Takes the lock that serializes all changes on this node, and returns its descriptor. While it
 * waits, it names the holder on stderr. Returns -ETIMEDOUT after the time of `reghactl -t`.
 */
int admin_disk_lock(struct err *err);
int admin_disk_lock_within(int64_t timeout_ms, struct err *err); /* Prints nothing. */

/* Adds one file. Returns 0 also if there is no such file. */
int admin_disk_read_file(struct admin_snapshot *snapshot, struct arena *arena, const char *path,
                         struct err *err);

/*
 * Adds the files below /etc/regha, each registry's config.yml and environment_file, and the files
 * that those name, except `local_files`. Errors in regha.conf are printed to `out`.
 */
int admin_disk_read_all(struct admin_snapshot *snapshot, struct arena *arena, FILE *out,
                        struct err *err);

/* Like admin_disk_read_all(), but without the files that the configuration does not use. */
int admin_disk_read_used(struct admin_snapshot *snapshot, struct arena *arena, FILE *out,
                         struct err *err);

/* Whether the disk has the data of `file` at its path. */
bool admin_disk_has_file(const struct admin_file *file);

/* Whether `path` is regha.conf or a registry's config.yml. */
bool admin_disk_is_config_file(const struct settings *settings, const char *path);

/* Whether regha may write `path`: it is below /etc/regha or the directory of a config.yml. */
bool admin_disk_is_writable_path(const struct settings *settings, const char *path);

/* Replaces a file atomically and durably. */
int admin_disk_write_file(const struct settings *settings, const struct admin_file *file,
                          struct err *err);

/* Writes the copy of settings/applied.h for the installed `files`. */
int admin_disk_record_applied(const struct admin_snapshot *files, FILE *out, struct err *err);

/*
 * Links `path` to PATH.before-setup, or to the first free name with a number after that. Only one
 * copy of a key is kept, so that old secrets do not accumulate.
 */
int admin_disk_keep_copy(const char *path, FILE *out, struct err *err);

#endif
