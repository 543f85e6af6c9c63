/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine - what is already configured on this machine: the files of regha, the registry and MinIO.
 */
#ifndef SUPERVISORD_SETUP_MACHINE_H
#define SUPERVISORD_SETUP_MACHINE_H

#include "supervisord/settings/host.h"
#include "supervisord/setup/answers.h"
#include "supervisord/setup/node_files.h"

struct setup_machine {
    /* Files that the user supplied with --join, --certificate or --certificate-key. */
    const struct setup_node_files *supplied_files;
    struct host *host;
    /*
     * Callbacks that the regha.conf parser uses to look up this machine's addresses and interfaces.
     * They do not read the registry's config.yml.
     */
    struct settings_host_ops host_ops;
    /*
     * Values found in the existing regha.conf and config.yml, or in the files from another node if
     * --join was used.
     */
    struct setup_answers configured_values;
    /*
     * Defaults for values that are not configured: the node list from MinIO's configuration, and
     * the usual port, bucket and region.
     */
    struct setup_answers guessed_values;
    /* The registry's settings from regha.conf; all zero if there are none. */
    struct registry_params registry_params;
    /* The registry's environment variables override storage settings of its config.yml. */
    bool has_storage_env_overrides;
    bool has_local_images; /* The existing registry stores images in a local directory. */
    bool has_tls;          /* The existing registry has a TLS certificate. */
};

int setup_machine_inspect(struct setup_machine *machine,
                          const struct setup_node_files *supplied_files, struct err *err);
void setup_machine_free(struct setup_machine *machine);

#endif
