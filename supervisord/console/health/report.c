/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/fnv.h"
#include "base/strbuf.h"

void health_report_set_current_object(struct health_report *report, const char *kind,
                                      const char *object)
{
    const bool is_named_node = strcmp(kind, "node") == 0 && object[0] != '\0';

    report->object_kind = kind;
    report->object_name = object;
    report->is_peer_problem = false;
    report->peer_code_name = NULL;
    report->hint_detail[0] = '\0';
    report->fault = HEALTH_FAULT_UNRELATED;
    report->host_name =
        is_named_node ? object : settings_get_local_node_name(report->world->settings);
    report->registry_name = strcmp(kind, "registry") == 0 ? object : "";
}

void health_report_set_peer_object(struct health_report *report, const char *kind,
                                   const char *object)
{
    health_report_set_current_object(report, kind, object);
    report->is_peer_problem = true;
}

void health_report_set_hint_detail(struct health_report *report, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(report->hint_detail, sizeof(report->hint_detail), format, args);
    va_end(args);
}

static bool has_undo_period(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->settings.gc.keep_deleted_ns > 0)
            return true;
    return false;
}

void health_report_expand_hint(const struct health_report *report, enum health_code code,
                               struct strbuf *hint)
{
    for (const char *rest = health_code_hint(code); *rest != '\0';) {
        if (string_has_prefix(rest, "{name}")) {
            strbuf_add(hint, report->object_name);
            rest += strlen("{name}");
        } else if (string_has_prefix(rest, "{detail}")) {
            strbuf_add(hint, report->hint_detail);
            rest += strlen("{detail}");
        } else if (string_has_prefix(rest, "{free}")) {
            strbuf_add(hint, has_undo_period(report->world) ? " --keep-deleted 0" : "");
            rest += strlen("{free}");
        } else {
            strbuf_add_bytes(hint, rest++, 1);
        }
    }
}

static struct health_symptom get_symptom(const struct health_report *report, enum health_code code)
{
    struct health_symptom symptom = {.fault = report->fault,
                                     .host_hash = peer_status_hash_name(report->host_name)};

    if (symptom.fault == HEALTH_FAULT_UNRELATED)
        symptom.fault = health_cause_classify(code);
    if (report->registry_name[0] != '\0')
        symptom.registry_hash = peer_status_hash_name(report->registry_name);
    return symptom;
}

/* A node still serves without an auxiliary cache. */
static enum health_level limit_level(const struct health_report *report, enum health_level level)
{
    if (level != HEALTH_DOWN || !report->registry_name)
        return level;
    const struct world_registry *registry =
        world_find_registry(report->world, report->registry_name);
    return registry && registry->settings.cache.is_auxiliary ? HEALTH_DEGRADED : level;
}

void health_report_add_issue(const struct health_report *report, enum health_level level,
                             enum health_code code, const char *format, ...)
{
    struct health_issue issue = {
        .level = limit_level(report, level), .code = code, .object_kind = report->object_kind};
    struct strbuf hint = strbuf_from_buffer(issue.hint, sizeof(issue.hint));
    va_list args;

    if (issue.level != report->level)
        return;
    issue.code_name = report->peer_code_name ? report->peer_code_name : health_code_name(code);
    issue.is_peer_problem = report->is_peer_problem;
    issue.is_cluster_wide = report->is_cluster_wide;
    issue.id = fnv32_add(fnv32_add(FNV32_INIT, format, strlen(format)), report->object_name,
                         strlen(report->object_name));
    strbuf_format_message(issue.object_name, sizeof(issue.object_name), "%s", report->object_name);
    issue.symptom = get_symptom(report, code);
    health_report_expand_hint(report, code, &hint);
    if (strstr(health_code_hint(code), "{detail}"))
        memcpy(issue.hint_detail, report->hint_detail, sizeof(issue.hint_detail));
    va_start(args, format);
    strbuf_vformat_message(issue.message, sizeof(issue.message), format, args);
    va_end(args);
    display_sanitize_text(issue.message);
    report->on_issue(report->owner, &issue);
}

struct health_duration health_report_format_since(const struct health_report *report,
                                                  int64_t start_ns)
{
    struct health_duration since = {"since reghad started"};
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (start_ns > 0)
        snprintf(since.text, sizeof(since.text), "for %s",
                 display_format_duration(monotime_since((struct monotime){start_ns}, report->now),
                                         duration));
    return since;
}
