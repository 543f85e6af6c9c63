/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/health.h"
#include "supervisord/console/fields/fields.h"

static void visit_issue(void *owner, const struct health_issue *issue)
{
    field_visit(owner, issue, 0);
}

static void visit_issues(struct field_walk *walk)
{
    health_list_issues(walk->ctx.world, walk->ctx.now, visit_issue, walk);
}

FIELD_DEFINE_NAMES(level_name, health_level_name, health_level)

static const struct field fields[] = {
    {"level", "LEVEL", FIELD_ENUM(health_issue, level, level_name),
     .help = "Severity: down, degraded, or note, which does not lower the health."},
    {"kind", "KIND", FIELD_VALUE(NAME, health_issue, kind), .help = "Kind of the object."},
    {"object", "NAME", FIELD_VALUE(TEXT, health_issue, object),
     .help = "Name of the object; absent for this node."},
    {"what", "WHAT", FIELD_VALUE(NAME, health_issue, message), .help = "The trouble in words."},
    {"look_at", "LOOK AT", FIELD_VALUE(TEXT, health_issue, hint),
     .help = "Command or place to look at next."},
    {.help = NULL},
};

/*
 * Table of health issues for JSON and the status page. Plain `show health` uses health_write()
 * instead.
 */
const struct field_table fields_health = {
    .title = "Troubles",
    .command = "show health",
    .empty_message = "no troubles",
    .fields = fields,
    .each = visit_issues,
};
