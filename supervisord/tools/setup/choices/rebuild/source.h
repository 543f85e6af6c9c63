/* SPDX-License-Identifier: GPL-2.0-or-later */
/* source - the backup and the snapshot that `setup --restore` names. */
#ifndef SUPERVISORD_SETUP_CHOICES_REBUILD_SOURCE_H
#define SUPERVISORD_SETUP_CHOICES_REBUILD_SOURCE_H

#include "supervisord/tools/admin/backup/saved.h"
#include "supervisord/tools/setup/model/options.h"

/* To initialize it, zero it. */
struct setup_rebuild_source {
    const char *path;
    struct backup_location location;
    struct admin_saved saved;
    /* The saved registry to which the backup belongs; NULL if several have one and none matches. */
    const struct settings_registry *registry;
};

/* Reads the recovery key from standard input. Writes nothing. */
int setup_rebuild_source_open(struct setup_rebuild_source *source,
                              const struct setup_options *options, const struct admin_call *call,
                              struct err *err);
void setup_rebuild_source_fini(struct setup_rebuild_source *source);

#endif
