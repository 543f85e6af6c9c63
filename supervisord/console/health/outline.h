/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/outline - arranges health issues for a person: each cause, followed by its consequences.
 *
 * The causes are ordered by the worst level among each cause and its consequences. An issue that
 * several nodes have becomes one line, which names them.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_OUTLINE_H
#define SUPERVISORD_CONSOLE_HEALTH_OUTLINE_H

#include "supervisord/console/health/report.h"

/* Set the first three members, add the issues, and call health_outline_finish(). */
struct health_outline {
    size_t node_count;
    void (*on_line)(void *owner, const struct health_issue *line);
    void *owner;

    /* Private. */
    struct health_outline_entry *entries;
    struct health_symptom *symptoms; /* One for each entry. */
    size_t count, capacity;
};

/*
 * Adds a copy of `issue` to the outline `owner`. This node's issues must come first. If memory is
 * short, the issue becomes a line at once, so that only the arrangement is lost.
 */
void health_outline_add(void *owner, const struct health_issue *issue);

/* Calls `on_line` for each line, and frees the entries. */
void health_outline_finish(struct health_outline *outline);

#endif
