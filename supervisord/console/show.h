/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * show - the answers of `show ...`, for people and as JSON.
 *
 * commands/ calls show_write() for a line on the control socket; http_page.c calls the other two for
 * a browser and for /api/v1/status. Each `what` has a table of fields (fields.h), which
 * field_table.c writes in the wanted form; the configuration and the sentences of `show health` are
 * written here. The world is only read.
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
    const char *argument;                 /* the word after the command, or NULL */
    const struct show_baseline *baseline; /* of SHOW_ERRORS; NULL: from the start */
};

/*
 * Returns 0; -ENOENT: `argument` names nothing there is, -EINVAL: it is no number; -ENOMEM. The
 * sentence is in `err`, and then nothing is written. JSON ends without a newline.
 */
int show_write(const struct show *show, enum show_topic topic, bool json, FILE *out,
               struct err *err);

/* One of the tables as a section of the status page. Returns 0 or -ENOMEM. */
int show_write_html(const struct show *show, enum show_topic topic, FILE *out);

/* Everything at once, one JSON object: /api/v1/status. Returns 0 or -ENOMEM. */
int show_write_status(const struct world *world, struct monotime now, FILE *out);

#endif
