/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_share - ports that every node serves; a part of settings.h.
 */
#ifndef SUPERVISORD_SETTINGS_SHARE_H
#define SUPERVISORD_SETTINGS_SHARE_H

#include "probes/params.h"
#include "supervisord/settings/settings_node.h"

#define SETTINGS_SHARES_MAX 8 /* each family of a virtual router counts */

/* As it is written with a virtual router. */
struct settings_port {
    int port;
    char probe[PROBE_NAME_BYTES];
};

/* One of those, or the port of a registry, in one family. */
struct settings_share {
    char router[SETTINGS_NAME_BYTES];
    uint8_t family;
    uint16_t port;
    char registry[SETTINGS_NAME_BYTES]; /* "": the probe says whether this node serves */
    char probe[PROBE_NAME_BYTES];
};

#endif
