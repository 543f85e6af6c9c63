/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/health.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/console/health/privacy.h"

static void visit_health_issue(void *owner, const struct health_issue *issue)
{
    struct field_iterator *iterator = owner;
    const struct health_issue shown =
        iterator->ctx.hides_names ? health_privacy_remove_names(issue) : *issue;

    field_visit_object(iterator, &shown, 0);
}

static void visit_all_health_issues(struct field_iterator *iterator)
{
    health_for_each_issue(iterator->ctx.world, iterator->ctx.now, visit_health_issue, iterator);
}

FIELD_DEFINE_ENUM_NAME_FN(get_health_level_name, health_level_name, health_level)
FIELD_DEFINE_NUMBER_GETTER(is_from_peer, health_issue,
                           object->code == HEALTH_CODE_PEER_PROBLEM ||
                               object->code == HEALTH_CODE_PEER_MORE_PROBLEMS)

static const struct field health_issue_fields[] = {
    {"level", "LEVEL", FIELD_FROM_ENUM_MEMBER(health_issue, level, get_health_level_name),
     .help = "Severity of the problem: down, degraded or note (information only)."},
    {"kind", "KIND", FIELD_FROM_MEMBER(STRING, health_issue, object_kind),
     .help = "Kind of the object."},
    {"object", "NAME", FIELD_FROM_MEMBER(OPTIONAL_STRING, health_issue, object_name),
     .help = "Name of the object; absent for this node."},
    {"what", "WHAT", FIELD_FROM_MEMBER(STRING, health_issue, message),
     .help = "Description of the problem."},
    {"look_at", "LOOK AT", FIELD_FROM_MEMBER(OPTIONAL_STRING, health_issue, hint),
     .help = "Command or action to try next."},
    {"code", "CODE", FIELD_FROM_MEMBER(STRING, health_issue, code_name),
     .help = "Stable name of the kind of problem; see regha-troubleshoot(7)."},
    {"from_peer", NULL, FIELD_FROM_GETTER(FLAG, is_from_peer),
     .help = "Whether the problem was found by the node in object and not by this node."},
    {.help = NULL},
};

/*
 * Table of health issues for JSON. The text form of `show health` and the status page use
 * health_for_each_line() instead.
 */
const struct field_table health_issue_field_table = {
    .title = "Problems",
    .show_command = "show health",
    .empty_message = "no problems",
    .fields = health_issue_fields,
    .for_each_object = visit_all_health_issues,
};
