/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/access.h"

#include "supervisord/console/health/privacy.h"
#include "supervisord/world/access.h"

#define SHORT_REFERENCE_LENGTH 19 /* "sha256:" and twelve digits. */

static enum health_code get_code(enum access_alarm alarm)
{
    return access_ledger_is_failure_alarm(alarm) ? HEALTH_CODE_CLIENTS_FAILING
                                                 : HEALTH_CODE_CLIENTS_REFUSED;
}

static enum health_level get_level(enum access_level level)
{
    return level == ACCESS_LEVEL_DEGRADED ? HEALTH_DEGRADED : HEALTH_NOTICE;
}

static const char *get_predicate(enum access_alarm alarm)
{
    return access_ledger_is_failure_alarm(alarm) ? "fail" : "are refused";
}

static void add_example(struct strbuf *text, const struct access_streak_example *example)
{
    const struct access_route *route = &example->route;

    strbuf_add(text, route->repository[0] != '\0' ? route->repository : "a login");
    if (strchr(route->reference, ':'))
        strbuf_format(text, "@%.*s", SHORT_REFERENCE_LENGTH, route->reference);
    else if (route->reference[0] != '\0')
        strbuf_format(text, ":%s", route->reference);
    if (example->user[0] != '\0')
        strbuf_format(text, " by %s", example->user);
    if (example->address[0] != '\0')
        strbuf_format(text, " from %s", example->address);
    if (example->reason[0] != '\0')
        strbuf_format(text, ": %s", example->reason);
}

/* Continues "clients' pulls". The example comes last, because a heartbeat has little room. */
static void describe(const struct access_streak *streak, enum access_alarm alarm,
                     char ret_text[HEALTH_TEXT_BYTES])
{
    const struct access_streak_example *latest = &streak->latest;
    struct strbuf text = strbuf_from_buffer(ret_text, HEALTH_TEXT_BYTES);
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    display_format_duration(monotime_since(streak->first_error_at, streak->last_error_at),
                            duration);
    strbuf_format(
        &text, "%s (%s: status %u from the %s, %llu times in %s)" HEALTH_PRIVACY_EXAMPLE_SEPARATOR,
        get_predicate(alarm), access_route_step_name(latest->route.step), latest->status,
        access_record_source_name(latest->source), (unsigned long long)streak->error_count,
        duration);
    add_example(&text, latest);
}

static void report_own_alarm(struct health_report *report, const struct world_registry *registry,
                             enum access_alarm alarm)
{
    const struct access_streak *streak;
    const enum access_level level =
        access_ledger_evaluate(&registry->access.ledger, alarm, report->now, &streak);
    char text[HEALTH_TEXT_BYTES];

    if (level == ACCESS_LEVEL_NONE || get_level(level) != report->level)
        return;
    describe(streak, alarm, text);
    health_report_set_current_object(report, "registry", registry->settings.params.name);
    if (streak->latest.source == ACCESS_SOURCE_PROXY)
        health_report_set_hint_detail(report, "nginx");
    else
        health_report_set_hint_detail(report, "regha-registry-%s", registry->settings.params.name);
    /* Nodes recognize a common issue by its format, so pulls and pushes need different ones. */
    if (access_ledger_is_push_alarm(alarm)) {
        report->fault = HEALTH_FAULT_CLIENT_PUSHES_FAILING;
        health_report_add_issue(report, report->level, get_code(alarm), "clients' pushes %s", text);
    } else {
        report->fault = HEALTH_FAULT_CLIENT_PULLS_FAILING;
        health_report_add_issue(report, report->level, get_code(alarm), "clients' pulls %s", text);
    }
}

void health_access_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++)
        for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++)
            report_own_alarm(report, report->world->registries[i], alarm);
}

/* Returns the first peer whose level is the highest of all nodes and above this node's, or NULL. */
static const struct world_node *find_worse_peer(const struct health_report *report,
                                                const struct world_registry *registry,
                                                enum access_alarm alarm)
{
    unsigned worst_level =
        access_ledger_evaluate(&registry->access.ledger, alarm, report->now, NULL);
    const struct world_node *worst = NULL;

    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const unsigned level = world_access_get_summary(registry, node, report->now).levels[alarm];

        if (!node->is_local && level > worst_level) {
            worst = node;
            worst_level = level;
        }
    }
    return worst;
}

static void report_peer_alarm(struct health_report *report, const struct world_registry *registry,
                              const struct world_node *node, enum access_alarm alarm)
{
    const struct peer_status_access_note *note = &node->status.access_note;
    const bool has_text =
        note->text[0] != '\0' && note->alarm == alarm &&
        note->registry_hash == peer_status_hash_name(registry->settings.params.name);

    health_report_set_peer_object(report, "node", node->settings.name);
    report->peer_code_name = health_code_name(get_code(alarm));
    health_report_add_issue(
        report, get_level(world_access_get_summary(registry, node, report->now).levels[alarm]),
        HEALTH_CODE_PEER_PROBLEM, "%s reports: clients' %s %s", node->settings.name,
        access_ledger_is_push_alarm(alarm) ? "pushes" : "pulls",
        has_text ? note->text : get_predicate(alarm));
}

void health_access_report_peer_notes(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];

        for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++) {
            const struct world_node *node = find_worse_peer(report, registry, alarm);

            if (node)
                report_peer_alarm(report, registry, node, alarm);
        }
    }
}

void health_access_summarize(const struct world *world, struct monotime now,
                             struct peer_status_access_note *ret_note)
{
    memset(ret_note, 0, sizeof(*ret_note));
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++) {
            const struct access_streak *streak;
            char text[HEALTH_TEXT_BYTES];

            if (access_ledger_evaluate(&registry->access.ledger, alarm, now, &streak) ==
                ACCESS_LEVEL_NONE)
                continue;
            describe(streak, alarm, text);
            ret_note->registry_hash = peer_status_hash_name(registry->settings.params.name);
            ret_note->alarm = (uint8_t)alarm;
            strbuf_format_message(ret_note->text, sizeof(ret_note->text), "%s", text);
            return;
        }
    }
}

void health_access_report_cluster(struct health_report *report,
                                  const struct world_registry *registry)
{
    for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++) {
        const struct world_node *node = find_worse_peer(report, registry, alarm);

        if (node)
            report_peer_alarm(report, registry, node, alarm);
        else
            report_own_alarm(report, registry, alarm);
    }
}
