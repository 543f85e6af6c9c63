/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * migration/config - converts the configuration in a snapshot or a join file of an earlier release.
 *
 * Those releases had other defaults. The conversion writes them into regha.conf, so that the files keep
 * their meaning. A running cluster needs none, because etc/before-upgrade demands the same edits.
 */
#ifndef SUPERVISORD_ADMIN_MIGRATION_CONFIG_H
#define SUPERVISORD_ADMIN_MIGRATION_CONFIG_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* Up to 0.7.0, `setup --adopt` left this file until the images had moved off the first node's disk. */
#define ADMIN_MIGRATION_TAKEOVER_MARKER ADMIN_REGHA_DIR "/adoption"

/* Leaves the files of this release as they are, if admin_migration_config_stamp() has seen them. */
int admin_migration_config_convert(struct admin_snapshot *files, struct arena *arena,
                                   struct err *err);

/* For files that are saved: names each default program, which would otherwise count as 2.8. */
int admin_migration_config_stamp(struct admin_snapshot *files, struct arena *arena,
                                 struct err *err);

/*
 * A shared configuration is signed, so a joining node cannot convert it. Fails if it names no
 * program, and this new node would therefore choose another program than a member of 0.7.0.
 */
int admin_migration_config_check_shared(const struct settings *settings, struct err *err);

#endif
