/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/peer_issues.h"

#include "base/strbuf.h"

#define NODE_NAMES_BYTES 128

static bool is_reporting_peer(const struct world_node *node, struct monotime now)
{
    return !node->is_local && world_node_has_recent_status(node, now);
}

void health_peer_issues_collect(const struct world *world, struct monotime now,
                                struct health_peer_issues *ret_issues)
{
    ret_issues->count = 0;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        for (size_t j = 0; is_reporting_peer(node, now) && j < node->status.health.issue_count; j++)
            ret_issues->entries[ret_issues->count++] =
                (struct health_peer_issue){node, &node->status.health.issues[j]};
    }
}

static bool has_id(const struct health_peer_issue *entry, uint32_t id)
{
    return entry->issue && entry->issue->id == id;
}

void health_peer_issues_remove(struct health_peer_issues *issues, uint32_t id)
{
    for (size_t i = 0; i < issues->count; i++)
        if (has_id(&issues->entries[i], id))
            issues->entries[i].issue = NULL;
}

/* Writes the names of the nodes that report the issue, and returns their number. */
static size_t list_reporting_nodes(const struct health_peer_issues *issues, uint32_t id,
                                   char names[NODE_NAMES_BYTES])
{
    const struct world_node *previous_node = NULL;
    struct strbuf list = strbuf_from_buffer(names, NODE_NAMES_BYTES);
    size_t count = 0;

    for (size_t i = 0; i < issues->count; i++) {
        const struct health_peer_issue *entry = &issues->entries[i];

        if (!has_id(entry, id) || entry->node == previous_node)
            continue;
        strbuf_add_item(&list, ", ", "%s", entry->node->settings.name);
        count++;
        previous_node = entry->node;
    }
    return count;
}

/* Returns the issue's code, or NULL if all nodes that report the issue are too old to send one. */
static const char *find_code_name(const struct health_peer_issues *issues, uint32_t id)
{
    for (size_t i = 0; i < issues->count; i++)
        if (has_id(&issues->entries[i], id) && issues->entries[i].issue->code[0] != '\0')
            return issues->entries[i].issue->code;
    return NULL;
}

/* Reports the number of issues that did not fit into the node's heartbeat. */
static void report_omitted_issues(struct health_report *report, const struct world_node *node)
{
    const int count = node->status.health.total_issue_count - node->status.health.issue_count;

    health_report_set_peer_object(report, "node", node->settings.name);
    if (is_reporting_peer(node, report->now) && count > 0)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_MORE_PROBLEMS,
                                "%s reports: %d more problem%s", node->settings.name, count,
                                count == 1 ? "" : "s");
}

void health_peer_issues_report(struct health_peer_issues *issues, struct health_report *report)
{
    for (size_t i = 0; i < issues->count; i++) {
        const struct health_peer_issue entry = issues->entries[i];
        char names[NODE_NAMES_BYTES];

        if (!entry.issue)
            continue;
        const size_t node_count = list_reporting_nodes(issues, entry.issue->id, names);
        health_report_set_peer_object(report, "node", entry.node->settings.name);
        report->peer_code_name = find_code_name(issues, entry.issue->id);
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_PROBLEM,
                                node_count == 1 ? "%s reports: %s" : "%s report: %s", names,
                                entry.issue->text);
        health_peer_issues_remove(issues, entry.issue->id);
    }
    for (size_t i = 0; i < report->world->node_count; i++)
        report_omitted_issues(report, report->world->nodes[i]);
}
