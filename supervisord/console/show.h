/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * show - output of the `show ...` commands, as text and JSON.
 *
 * Commands on the control socket call show_write_topic(). The HTTP server uses the other two
 * functions for the status page and /api/v1/status. Each topic has a field table (fields/fields.h),
 * which field_table_write() renders. Only the configuration and the text of `show health` are
 * written here directly. reghad's state is never modified.
 */
#ifndef SUPERVISORD_SHOW_H
#define SUPERVISORD_SHOW_H

#include <stdio.h>

#include "supervisord/world/world.h"

enum show_topic {
    SHOW_TOPIC_NODE_INFO,
    SHOW_TOPIC_HEALTH,
    SHOW_TOPIC_CLUSTER,
    SHOW_TOPIC_NODES,
    SHOW_TOPIC_ROUTERS,
    SHOW_TOPIC_VIPS,
    SHOW_TOPIC_LB_PORTS,
    SHOW_TOPIC_SELF_FENCING,
    SHOW_TOPIC_TIMERS,
    SHOW_TOPIC_PROBES,
    SHOW_TOPIC_CIRCUIT_BREAKERS,
    SHOW_TOPIC_CONFIG_BUNDLE,
    SHOW_TOPIC_REGISTRIES,
    SHOW_TOPIC_GC,
    SHOW_TOPIC_PROCESSES,
    SHOW_TOPIC_STATE_CHANGES,
    SHOW_TOPIC_EVENTS,
    SHOW_TOPIC_CONFIG,
    SHOW_TOPIC_ERROR_COUNTERS,
    SHOW_TOPIC_ENVIRONMENT,
    SHOW_TOPIC_VERSION,
    SHOW_TOPIC_COUNT,
};

struct error_count_snapshot;

struct show_request {
    const struct world *world;
    struct monotime now;
    const char *argument;    /* Argument of the command, or NULL. */
    const char *screen_size; /* Of `show health --screen`, or NULL. */
    bool hides_names;        /* See health/privacy.h. */
    bool may_show_secrets;   /* `show config` includes values that may contain a secret. */
    /*
     * Error counts saved by `clear counters`, which `show errors` subtracts; NULL if the counters
     * were never cleared.
     */
    const struct error_count_snapshot *error_counts_at_last_clear;
};

/*
 * Writes the output of `show TOPIC`; JSON has no trailing newline. Returns 0, -ENOENT if `argument`
 * names no object, -EINVAL if `argument` is not a valid number, or -ENOMEM. On error, `err` has the
 * message and nothing is written.
 */
int show_write_topic(const struct show_request *request, enum show_topic topic, bool as_json,
                     FILE *out, struct err *err);

/* Returns the heading of the topic's table. */
const char *show_topic_title(enum show_topic topic);

/* Writes one table of the status page. Returns 0 or -ENOMEM. */
int show_write_html(const struct show_request *request, enum show_topic topic, FILE *out);

/* Writes the combined JSON object for /api/v1/status. Returns 0 or -ENOMEM. */
int show_write_status_json(const struct show_request *request, FILE *out);

#endif
