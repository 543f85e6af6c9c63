/* SPDX-License-Identifier: GPL-2.0-or-later */
/* needs - derives this node's requirements from a set of files, and finds the unmet ones. */
#ifndef SUPERVISORD_SETUP_FACTS_REQUIREMENTS_NEEDS_H
#define SUPERVISORD_SETUP_FACTS_REQUIREMENTS_NEEDS_H

#include "supervisord/settings/model/requirements.h"
#include "supervisord/tools/setup/system/garage/server.h"

struct setup_needs {
    /* The caller may set these three. */
    bool is_installed; /* Garage's paths then come from its unit, because its disks may hang. */
    bool expects_node_proxy;                  /* The files are about to get it. */
    const struct setup_garage_server *garage; /* The inspected server, or NULL. */

    struct requirements list;
    /* The unmet requirements that setup can meet. */
    size_t package_count, unit_count;
    const struct requirement *packages[REQUIREMENTS_MAX], *units[REQUIREMENT_UNIT_COUNT];
    uint16_t privileged_port; /* The lowest registry port that the sysctl forbids, or 0. */
};

int setup_needs_derive(struct setup_needs *needs, const struct settings *settings,
                       const struct admin_snapshot *files, struct err *err);

/* Fails if nginx is missing and cannot be installed, unless `is_lenient`. */
int setup_needs_find_unmet(struct setup_needs *needs, bool is_lenient, struct err *err);

#endif
