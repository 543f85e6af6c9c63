/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/health.h"
#include "supervisord/console/fields/fields.h"

static void visit_issue(void *owner, const struct health_issue *issue)
{
    field_visit(owner, issue, 0);
}

static void visit_issues(struct field_iterator *iterator)
{
    health_list_issues(iterator->ctx.world, iterator->ctx.now, visit_issue, iterator);
}

FIELD_DEFINE_ENUM_NAME_FN(level_name, health_level_name, health_level)

static const struct field health_issue_fields[] = {
    {"level", "LEVEL", FIELD_ENUM_MEMBER(health_issue, level, level_name),
     .help = "Severity: down, degraded, or note, which does not lower the health."},
    {"kind", "KIND", FIELD_MEMBER(STRING, health_issue, object_kind),
     .help = "Kind of the object."},
    {"object", "NAME", FIELD_MEMBER(OPTIONAL_STRING, health_issue, object_name),
     .help = "Name of the object; absent for this node."},
    {"what", "WHAT", FIELD_MEMBER(STRING, health_issue, message), .help = "The trouble in words."},
    {"look_at", "LOOK AT", FIELD_MEMBER(OPTIONAL_STRING, health_issue, hint),
     .help = "Command or place to look at next."},
    {.help = NULL},
};

/*
 * Table of health issues for JSON and the status page. The text form of `show health` uses
 * health_write() instead.
 */
const struct field_table health_issue_field_table = {
    .title = "Troubles",
    .command = "show health",
    .empty_message = "no troubles",
    .fields = health_issue_fields,
    .for_each_object = visit_issues,
};
