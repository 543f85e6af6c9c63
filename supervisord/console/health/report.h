/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trouble_report - one pass through all objects, for the troubles of one level.
 *
 * trouble.c makes a report for each level, worst first, and hands it to trouble_router.c and
 * trouble_service.c. For each object they call trouble_report_object(), and trouble_report_add() for
 * everything that is wrong with it; a trouble of another level is passed over.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_REPORT_H
#define SUPERVISORD_CONSOLE_HEALTH_REPORT_H

#include "supervisord/console/format/display.h"
#include "supervisord/world/world.h"

/* Its numbers are the results of trouble_write(). */
enum health_level {
    HEALTH_NOTE,     /* well */
    HEALTH_DEGRADED, /* serves, but the next fault may hurt; or cannot take over */
    HEALTH_DOWN,     /* what this node ought to serve is not served */
};

#define HEALTH_TEXT_BYTES 512

struct health_issue {
    enum health_level level;
    const char *kind;                /* "router", "registry": of which sort the object is */
    char object[64];                 /* its name; "" for the node */
    char message[HEALTH_TEXT_BYTES]; /* a sentence */
    char hint[HEALTH_TEXT_BYTES];    /* what to look at; "" if there is nothing */
};

/* A difference that heals within this is no trouble yet. */
#define HEALTH_REPORT_SETTLE_NS (2 * NS_PER_S)

struct health_report {
    const struct world *world;
    struct monotime now;
    enum health_level level; /* others are passed over */
    void (*add)(void *owner, const struct health_issue *health_issue);
    void *owner;
    const char *kind, *object; /* the object of the troubles that follow */
};

/* `object` lives until another one is named. "": this node. */
void health_report_set_object(struct health_report *report, const char *kind, const char *object);

/* `look`: what to look at. */
__attribute__((format(printf, 4, 5))) void health_report_add(const struct health_report *report,
                                                             enum health_level level,
                                                             const char *hint, const char *format,
                                                             ...);

/* "for 3 m 12 s", or "since reghad started". */
const char *health_report_since(int64_t at_ns, struct monotime now,
                                char text[DISPLAY_DURATION_BYTES + 8]);

#endif
