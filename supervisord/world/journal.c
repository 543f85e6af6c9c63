/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/journal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/wall_clock.h"

/* Log format per event kind: the message, and the name of the field that holds the object. */
static const struct log_format {
    const char *message, *object_field_name;
} log_formats[WORLD_EVENT_KIND_COUNT] = {
    [WORLD_EVENT_ROUTER] = {"virtual router state changed" LOG_ID(
                                "virtual router changed its state"),
                            "vrouter"},
    [WORLD_EVENT_ADDRESS] = {"virtual address", "vrouter"},
    [WORLD_EVENT_PROBE] = {"probe state changed" LOG_ID("probe changed its mind"), "probe"},
    [WORLD_EVENT_REGISTRY] = {"registry", "registry"},
    [WORLD_EVENT_PROCESS] = {"process", "process"},
    [WORLD_EVENT_RELOAD] = {"configuration", "configuration"},
    [WORLD_EVENT_ELIGIBILITY_DECISION] = {"decision", "vrouter"},
    [WORLD_EVENT_NODE] = {"node", "peer"},
    [WORLD_EVENT_OPERATOR_OVERRIDE] = {"operator command", "object"},
    [WORLD_EVENT_CIRCUIT_BREAKER] = {"circuit breaker", "storage"},
    [WORLD_EVENT_CONFIG_BUNDLE] = {"bundle", "registry"},
    [WORLD_EVENT_GC] = {"garbage collection", "registry"},
    [WORLD_EVENT_LB_PORT] = {"load-balanced port", "peer"},
};

/*
 * Returns a quotation mark if the value contains spaces, which would otherwise end the log field.
 */
static const char *get_quote_mark(const char *value)
{
    return strchr(value, ' ') ? "\"" : "";
}

static void write_event_to_log(const struct world_event *event, enum log_level level)
{
    const struct log_format *log_format = &log_formats[event->kind];
    const char *from_quote = get_quote_mark(event->from_state),
               *to_quote = get_quote_mark(event->to_state);
    char quoted_text[sizeof(event->text) * 2];

    log_quote(event->text, quoted_text, sizeof(quoted_text));
    if (event->to_state[0] != '\0')
        log_write(level, log_format->message, "%s=%s from=%s%s%s to=%s%s%s reason=\"%s\"",
                  log_format->object_field_name, event->object_name, from_quote,
                  event->from_state[0] ? event->from_state : "-", from_quote, to_quote,
                  event->to_state, to_quote, quoted_text);
    else
        log_write(level, log_format->message, "%s=%s reason=\"%s\"", log_format->object_field_name,
                  event->object_name, quoted_text);
}

void journal_add(struct world *world, struct monotime occurred_at,
                 const struct journal_entry *entry, const char *format, ...)
{
    struct world_event event = {
        .wall_ns = wall_clock_ns() - monotime_since(occurred_at, monotime_now()),
        .occurred_at = occurred_at,
        .kind = entry->kind,
    };
    va_list args;

    strbuf_format_message(event.object_name, sizeof(event.object_name), "%s", entry->object_name);
    strbuf_format_message(event.from_state, sizeof(event.from_state), "%s", entry->from_state);
    strbuf_format_message(event.to_state, sizeof(event.to_state), "%s", entry->to_state);
    va_start(args, format);
    strbuf_vformat_message(event.text, sizeof(event.text), format, args);
    va_end(args);
    write_event_to_log(world_event_add(world, &event), entry->level);
}
