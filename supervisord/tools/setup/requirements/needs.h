/* SPDX-License-Identifier: GPL-2.0-or-later */
/* needs - derives this node's requirements from a set of files, and meets those that setup can. */
#ifndef SUPERVISORD_SETUP_REQUIREMENTS_NEEDS_H
#define SUPERVISORD_SETUP_REQUIREMENTS_NEEDS_H

#include "supervisord/settings/model/requirements.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct setup_needs {
    /* The caller may set these two. */
    bool is_installed; /* Garage's paths then come from its unit, because its disks may hang. */
    bool expects_node_proxy; /* The files are about to get it. */
    const char *requested_metadata_directory;

    struct requirements list;
    /* The packages to install and the units to enable, from setup_needs_plan(). */
    size_t action_count;
    const struct requirement *actions[REQUIREMENTS_MAX];
};

int setup_needs_derive(struct setup_needs *needs, const struct settings *settings,
                       const struct admin_snapshot *files, struct err *err);

/* Fails if nginx is missing and cannot be installed, unless `is_lenient`. */
int setup_needs_plan(struct setup_needs *needs, bool is_lenient, struct err *err);

void setup_needs_print_packages(const struct setup_needs *needs, FILE *out);
void setup_needs_print_units(const struct setup_needs *needs, FILE *out);

/* Both fail only for the node proxy, without which clients are not served. Otherwise they warn. */
int setup_needs_install_packages(const struct setup_needs *needs, struct err *err);
int setup_needs_enable_units(const struct setup_needs *needs, bool should_wait, struct err *err);

#endif
