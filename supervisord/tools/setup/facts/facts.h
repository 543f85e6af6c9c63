/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * facts - everything that a plan depends on: the machine, and how it differs from the choices.
 *
 * plan/survey.h collects them. They describe the machine before the first action.
 */
#ifndef SUPERVISORD_SETUP_FACTS_FACTS_H
#define SUPERVISORD_SETUP_FACTS_FACTS_H

#include "base/net/url.h"
#include "supervisord/tools/admin/backup/rebuild_pin.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/facts/requirements/needs.h"
#include "supervisord/tools/setup/model/options.h"
#include "supervisord/tools/setup/system/directory.h"
#include "supervisord/tools/setup/system/firewall/firewall.h"
#include "supervisord/tools/setup/system/garage/server.h"

/* What a rebuild installs from the backup. */
struct setup_saved_config {
    const struct admin_join *config;
    const char *snapshot;
    ino_t former_inodes[ADMIN_SNAPSHOT_FILES_MAX]; /* The undo reads these. A new file has 0. */
    struct admin_rebuild_pin former_pin;
    struct json_object *former_draft; /* The saved answers of an interrupted setup, or NULL. */
};

struct setup_facts {
    const struct setup_machine *machine;
    const struct setup_options *options;
    const struct setup_choices *choices;
    enum setup_step step;

    /* The configuration that results from the choices. */
    struct settings *settings;
    struct registry_config_info registry; /* The first registry's config.yml. */
    struct url client_url;                /* The host is "" if it is unknown, and for a join. */
    bool has_other_files, has_other_storage, has_other_directory;
    char *file_changes;               /* Describes the differences, in lines. */
    struct setup_saved_config *saved; /* NULL except in the first plan of a rebuild. */

    /* The present configuration. */
    bool is_new_node;   /* This machine has no regha.conf. */
    bool is_configured; /* Its regha.conf, or that of a join, has a registry. */
    bool is_shared, has_registry_config;

    /* The storage. */
    bool lacks_bucket;
    struct setup_directory directory; /* `path` is NULL unless setup manages a directory. */
    bool lacks_images; /* This node joins before a move, and does not have the old directory. */
    bool lacks_probe_image; /* According to the running reghad. */
    bool has_stale_drop_ins;
    struct setup_garage_server garage; /* `settings` is NULL unless regha runs a Garage here. */
    bool lacks_layout;

    /* The host. */
    struct setup_needs needs;
    struct setup_firewall firewall;
    bool opens_firewall; /* Rules are missing, and an option or an answer permits them. */
    bool is_reghad_stopped, is_registry_unit_on; /* Both are false without systemd. */
    bool has_old_registry;                       /* Of `reghactl adopt`. */
};

#endif
