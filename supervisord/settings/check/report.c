/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/check/report.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit_distance.h"
#include "supervisord/settings/check/check.h"
#include "supervisord/settings/check/probe.h"
#include "supervisord/settings/keys.h"

static const struct {
    const char *text;
    bool is_warning;
} fault_messages[SETTINGS_FAULT_NONE] = {
#define REFUSED(name, message) [SETTINGS_FAULT_##name] = {message, false},
#define WARNED(name, message)  [SETTINGS_FAULT_##name] = {message, true},
#include "supervisord/settings/check/faults.h"
};

/*
 * Returns the record of where the value at `field` was set. The first element of a list has the
 * same address as the list; the element takes precedence.
 */
static const struct value_origin *find_origin(const struct settings_reporter *reporter,
                                              const void *field)
{
    const struct value_origin *origin =
        value_origin_find(reporter->settings->origins, field, VALUE_ORIGIN_OF_LIST_ELEMENT);

    if (!origin)
        origin = value_origin_find(reporter->settings->origins, field, VALUE_ORIGIN_OF_FIELD);
    return origin ? origin
                  : value_origin_find(reporter->settings->origins, field, VALUE_ORIGIN_OF_GROUP);
}

static FILE *begin_diagnostic(const struct settings_reporter *reporter,
                              struct diagnostics *diagnostics, const void *field)
{
    const struct value_origin *origin = field ? find_origin(reporter, field) : NULL;
    struct source_location location = {reporter->main_config_path, 0};

    if (origin)
        location = (struct source_location){origin->file, origin->line};
    return diagnostic_begin(diagnostics, location, origin ? origin->path : "");
}

void settings_report_field_problem(const struct settings_reporter *reporter,
                                   struct diagnostics *diagnostics, const void *field,
                                   const char *format, ...)
{
    FILE *out = begin_diagnostic(reporter, diagnostics, field);
    va_list args;

    va_start(args, format);
    vfprintf(out, format, args);
    va_end(args);
    diagnostic_end(diagnostics);
}

static void write_value(const struct value_origin *origin, const void *field, FILE *out)
{
    const bool is_list = origin->kind == VALUE_ORIGIN_OF_FIELD &&
                         origin->key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE;

    if (!is_list && origin->kind != VALUE_ORIGIN_OF_GROUP)
        config_key_write_value(origin->key, field, out);
    if (origin->source == VALUE_ORIGIN_FIXED_DEFAULT)
        fputs(" by default", out);
}

static void write_compared_field(const struct settings_reporter *reporter,
                                 const struct settings_finding *finding, bool with_value, FILE *out)
{
    const struct value_origin *other = find_origin(reporter, finding->other_field);

    if (!other)
        return;
    fputs(other->path, out);
    if (with_value) {
        fputs(", which is ", out);
        write_value(other, finding->other_field, out);
    } else if (other->line > 0) {
        fprintf(out, " on line %u", other->line);
    }
}

/* Suggests the most similar name. The names are in an array of structs, `stride` bytes apart. */
static void suggest_similar_name(const char *names, size_t count, size_t stride, const char *name,
                                 FILE *out)
{
    const char *best_match = names;

    for (size_t i = 1; i < count; i++)
        if (edit_distance_compute(name, names + i * stride) <
            edit_distance_compute(name, best_match))
            best_match = names + i * stride;
    if (count > 0 && *best_match)
        fprintf(out, "; did you mean \"%s\"?", best_match);
}

/* Expands a placeholder that starts with "$"; see faults.h. */
static void write_placeholder(const struct settings_reporter *reporter,
                              const struct settings_finding *finding, const char *placeholder,
                              FILE *out)
{
    const struct settings *settings = reporter->settings;

    if (strncmp(placeholder, "$place", 6) == 0 || strncmp(placeholder, "$value", 6) == 0)
        write_compared_field(reporter, finding, placeholder[1] == 'v', out);
    else if (strncmp(placeholder, "$node", 5) == 0)
        suggest_similar_name(settings->nodes->name, settings->node_count, sizeof(*settings->nodes),
                             finding->field, out);
    else if (strncmp(placeholder, "$probe", 6) == 0)
        suggest_similar_name(settings->probes->name, settings->probe_count,
                             sizeof(*settings->probes), finding->field, out);
    else
        suggest_similar_name(settings->routers->params.name, settings->router_count,
                             sizeof(*settings->routers), finding->field, out);
}

static void write_message(const struct settings_reporter *reporter,
                          const struct settings_finding *finding, FILE *out)
{
    const char *text = fault_messages[finding->fault].text;
    const char *placeholder = strchr(text, '$');

    if (placeholder) {
        fwrite(text, 1, (size_t)(placeholder - text), out);
        write_placeholder(reporter, finding, placeholder, out);
        text = placeholder + 1 + strspn(placeholder + 1, "abcdefghijklmnopqrstuvwxyz");
    }
    fputs(text, out);
}

/*
 * Returns false if the value must not be printed: a URL with a user and password, or a misplaced
 * secret.
 */
static bool may_show_value(const struct settings_finding *finding)
{
    return finding->fault != SETTINGS_FAULT_AMBIGUOUS_ROUTER &&
           finding->fault != SETTINGS_FAULT_URL_USER &&
           finding->fault != SETTINGS_FAULT_ENVIRONMENT_SECRET;
}

static void report_finding(const struct settings_reporter *reporter,
                           const struct settings_finding *finding)
{
    const struct value_origin *origin = find_origin(reporter, finding->field);
    struct diagnostics *diagnostics =
        fault_messages[finding->fault].is_warning ? reporter->warnings : reporter->errors;
    FILE *out = begin_diagnostic(reporter, diagnostics, finding->field);

    if (origin && may_show_value(finding)) {
        fputs("is ", out);
        write_value(origin, finding->field, out);
        fputs(", ", out);
    }
    write_message(reporter, finding, out);
    diagnostic_end(diagnostics);
}

/*
 * Reports check = "live" or method = "GET" on a probe type that has no such key. Both values are
 * stored as 0, so the general checks cannot distinguish them from unset keys.
 */
static void report_inapplicable_zero_keys(const struct settings_reporter *reporter,
                                          const struct probe_params *probe)
{
    for (const struct config_key *key = settings_keys_for_probe; key->name; key++) {
        const char *field = (const char *)probe + key->offset;
        const enum settings_fault fault = settings_check_probe_key_applies(probe, key->offset);
        if (fault != SETTINGS_FAULT_NONE && *field == 0 &&
            value_origin_is_set_in_file(reporter->settings->origins, field))
            report_finding(reporter, &(struct settings_finding){fault, field, NULL});
    }
}

int settings_report_all_findings(const struct settings_reporter *reporter)
{
    const size_t finding_count = settings_check_all(reporter->settings, NULL, 0);
    struct settings_finding *findings = calloc(finding_count + 1, sizeof(*findings));

    if (!findings)
        return -ENOMEM;
    /* Returns the same count as the first call. */
    (void)settings_check_all(reporter->settings, findings, finding_count);
    for (size_t i = 0; i < finding_count; i++)
        report_finding(reporter, &findings[i]);
    for (size_t i = 0; i < reporter->settings->probe_count; i++)
        report_inapplicable_zero_keys(reporter, &reporter->settings->probes[i]);
    free(findings);
    return 0;
}
