/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plan - the changes to make on this machine. They are listed first and then applied. */
#ifndef SUPERVISORD_SETUP_PLAN_H
#define SUPERVISORD_SETUP_PLAN_H

#include <stdio.h>

#include "supervisord/setup/config.h"
#include "supervisord/setup/machine.h"

struct setup_plan {
    bool create_bucket, create_cluster_key;
    struct setup_plan_file {
        const char *text; /* Content of the file; NULL if setup does not manage it. */
        /*
         * Whether to write the file, and whether that replaces an existing file with other content.
         */
        bool must_write, replaces_existing;
    } files[SETUP_FILE_KIND_COUNT];
    /* Disable the registry's own systemd service, which would occupy the port. */
    bool disable_registry_unit;
    /* Systemctl verb for reghad: "enable --now", "restart" or "reload"; NULL for none. */
    const char *reghad_systemctl_verb;
    bool publish_registry_config; /* Publish the new registry configuration to all nodes. */
    /* Once the registry responds, push an empty image for the health probe to pull. */
    bool push_probe_image;
    char registry_config[SETUP_CONFIG_TEXT_BYTES],
        /* Generated contents of the two configuration files. */
        regha_config[SETUP_CONFIG_TEXT_BYTES];
};

/*
 * Builds the list of changes. Returns 0, or a negative errno if reghad would reject the resulting
 * files or setup cannot edit them.
 */
int setup_plan_build(const struct setup_machine *machine, const struct setup_answers *answers,
                     bool has_bucket, struct setup_plan *ret_plan, struct err *err);

/*
 * Decides whether reghad is started, restarted or reloaded, and whether the registry's
 * configuration is published to the other nodes.
 */
void setup_plan_choose_reghad_action(struct setup_plan *plan, bool is_reghad_active,
                                     bool uses_join_file);

/* Prints one line per change and returns the number of changes. */
size_t setup_plan_print(const struct setup_plan *plan, const struct setup_machine *machine,
                        const struct setup_answers *answers, FILE *out);

/* Applies the changes, printing each one when it is done. Stops at the first failure. */
int setup_plan_apply(const struct setup_plan *plan, const struct setup_answers *answers, FILE *out,
                     struct err *err);

#endif
