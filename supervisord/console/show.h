/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * show - output of the `show ...` commands, as text and JSON.
 *
 * commands/ calls show_write() for requests on the control socket. The HTTP server uses the other
 * two functions for the status page and /api/v1/status. Each topic has a field table
 * (fields/fields.h), which field_table_write() renders. Only the configuration and the text of
 * `show health` are written here directly. The world is only read.
 */
#ifndef SUPERVISORD_SHOW_H
#define SUPERVISORD_SHOW_H

#include <stdio.h>

#include "supervisord/world/world.h"

enum show_topic {
    SHOW_INFO,
    SHOW_HEALTH,
    SHOW_NODES,
    SHOW_ROUTERS,
    SHOW_VIPS,
    SHOW_SHARES,
    SHOW_GUARD,
    SHOW_TIMERS,
    SHOW_PROBES,
    SHOW_BREAKERS,
    SHOW_BUNDLE,
    SHOW_BUNDLE_HISTORY,
    SHOW_REGISTRIES,
    SHOW_GC,
    SHOW_PROCESSES,
    SHOW_HISTORY,
    SHOW_EVENTS,
    SHOW_CONFIG,
    SHOW_ERRORS,
    SHOW_ENV,
    SHOW_VERSION,
    SHOW_TOPICS,
};

struct show_baseline;

struct show {
    const struct world *world;
    struct monotime now;
    const char *argument; /* Argument of the command, or NULL. */
    /*
     * Error counts saved by `clear counters`, which SHOW_ERRORS subtracts; NULL counts from
     * startup.
     */
    const struct show_baseline *baseline;
};

/*
 * Writes the output of `show TOPIC`; JSON has no trailing newline. Returns 0, -ENOENT if `argument`
 * names no object, -EINVAL if `argument` is not a valid number, or -ENOMEM. On error, `err` has the
 * message and nothing is written.
 */
int show_write(const struct show *show, enum show_topic topic, bool json, FILE *out,
               struct err *err);

/* Writes one table as a section of the status page. Returns 0 or -ENOMEM. */
int show_write_html(const struct show *show, enum show_topic topic, FILE *out);

/* Writes the combined JSON object for /api/v1/status. Returns 0 or -ENOMEM. */
int show_write_status(const struct world *world, struct monotime now, FILE *out);

#endif
