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

/* The hint comes from this release's table, because a heartbeat has room only for its arguments. */
static void write_hint(struct health_report *report, const struct health_peer_issue *entry,
                       struct health_issue *issue)
{
    struct strbuf hint = strbuf_from_buffer(issue->hint, sizeof(issue->hint));
    const enum health_code code = health_code_find(entry->issue->code);

    if (code != HEALTH_CODE_COUNT && entry->issue->has_hint_arguments) {
        health_report_set_peer_object(report, "node", entry->issue->object_name);
        health_report_set_hint_detail(report, "%s", entry->issue->hint_detail);
        strbuf_format(&hint, "(on %s) ", entry->node->settings.name);
        health_report_expand_hint(report, code, &hint);
    } else {
        health_report_set_peer_object(report, "node", entry->node->settings.name);
        health_report_expand_hint(report, HEALTH_CODE_PEER_PROBLEM, &hint);
    }
    display_sanitize_text(issue->hint);
}

static void report_entry(struct health_report *report, const struct health_peer_issue *entry,
                         const char *code_name)
{
    const struct peer_status_issue *received = entry->issue;
    struct health_issue issue = {
        .level = HEALTH_DEGRADED,
        .code = HEALTH_CODE_PEER_PROBLEM,
        .code_name = code_name ? code_name : health_code_name(HEALTH_CODE_PEER_PROBLEM),
        .object_kind = "node",
        .id = received->id,
        .is_peer_problem = true,
        .symptom = {.host_hash = received->host_hash, .registry_hash = received->registry_hash},
        .reporter = entry->node,
    };

    if (received->fault < HEALTH_FAULT_COUNT)
        issue.symptom.fault = (enum health_fault)received->fault;
    strbuf_format_message(issue.message, sizeof(issue.message), "%s", received->text);
    display_sanitize_text(issue.message);
    write_hint(report, entry, &issue);
    report->on_issue(report->owner, &issue);
}

void health_peer_issues_report_each(const struct health_peer_issues *issues,
                                    struct health_report *report)
{
    for (size_t i = 0; i < issues->count; i++) {
        const struct health_peer_issue *entry = &issues->entries[i];

        if (entry->issue)
            report_entry(report, entry, find_code_name(issues, entry->issue->id));
    }
    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const struct peer_status_health *health = &node->status.health;

        /* A heartbeat has the causes first. Omitted consequences need no further action. */
        if (health->total_issue_count - health->consequence_count > health->issue_count)
            report_omitted_issues(report, node);
    }
}

static struct peer_status_issue abridge(const struct health_issue *issue)
{
    struct peer_status_issue entry = {.id = issue->id,
                                      .fault = (uint8_t)issue->symptom.fault,
                                      .host_hash = issue->symptom.host_hash,
                                      .registry_hash = issue->symptom.registry_hash};
    const int max_length = (int)(sizeof(entry.text) - sizeof("..."));

    snprintf(entry.code, sizeof(entry.code), "%s", issue->code_name);
    snprintf(entry.text, sizeof(entry.text), "%.*s%s", max_length, issue->message,
             strlen(issue->message) > (size_t)max_length ? "..." : "");
    if (issue->is_consequence)
        return entry;
    int r =
        strbuf_format_exact(entry.object_name, sizeof(entry.object_name), "%s", issue->object_name);
    if (r == 0)
        r = strbuf_format_exact(entry.hint_detail, sizeof(entry.hint_detail), "%s",
                                issue->hint_detail);
    entry.has_hint_arguments = r == 0;
    return entry;
}

void health_peer_issues_add_to_summary(struct peer_status_health *summary,
                                       const struct health_issue *issue)
{
    const size_t cause_count = (size_t)summary->total_issue_count - summary->consequence_count;
    const size_t position = issue->is_consequence ? summary->total_issue_count : cause_count;

    if (summary->total_issue_count == UINT16_MAX)
        return;
    summary->total_issue_count++;
    if (issue->is_consequence)
        summary->consequence_count++;
    if (position >= PEER_STATUS_ISSUES_MAX)
        return;
    if (summary->issue_count < PEER_STATUS_ISSUES_MAX)
        summary->issue_count++;
    for (size_t i = PEER_STATUS_ISSUES_MAX - 1; i > position; i--)
        summary->issues[i] = summary->issues[i - 1];
    summary->issues[position] = abridge(issue);
}
