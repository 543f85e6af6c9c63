/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/garage - checks the settings of a Garage server on which durability depends. Setup,
 * `reghad -t` and the health issues all use it.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_GARAGE_H
#define SUPERVISORD_SETTINGS_CHECK_GARAGE_H

#include "supervisord/settings/garage_toml.h"

struct garage_server {
    int32_t pid;                        /* 0 if no server was found. */
    char config_path[TOML_VALUE_BYTES]; /* As the server sees it. */
    struct err error;                   /* Why `toml` is all zero, without the path; or "". */
    bool needs_restart;                 /* The file is newer than the server's process. */
    struct garage_toml toml;
};

enum check_garage_topic {
    CHECK_GARAGE_READABLE, /* The settings with which the server runs are known. */
    CHECK_GARAGE_CONSISTENCY,
    CHECK_GARAGE_FLUSHING,
    CHECK_GARAGE_COPIES,
    CHECK_GARAGE_RECOVERY,
    CHECK_GARAGE_TOPIC_COUNT,
};

struct check_garage_finding {
    char problem[512], remedy[512];
};

/* Returns true if there is a finding. `node_count` is the number of nodes that run a server. */
bool check_garage_examine(enum check_garage_topic topic, const struct garage_server *server,
                          size_t node_count, struct check_garage_finding *ret_finding);

#endif
