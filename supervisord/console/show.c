/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/show.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit_distance.h"
#include "base/macro.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/field_table.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/health/screen.h"
#include "supervisord/world/redact.h"

#define DEFAULT_HISTORY_LINE_COUNT 20
#define DEFAULT_EVENT_LINE_COUNT   50

static int set_no_memory_error(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory");
}

/* Returns the configuration as text, which the caller frees, or NULL if out of memory. */
static char *dump_config(const struct show_request *request)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *stream = open_memstream(&text, &bytes);

    if (!stream)
        return NULL;
    settings_dump(request->world->settings, stream);
    if (fclose(stream) != 0) {
        free(text);
        return NULL;
    }
    if (request->may_show_secrets)
        return text;
    char *redacted_text = redact_copy(text);
    free(text);
    return redacted_text;
}

static int write_config(const struct show_request *request, bool as_json, FILE *out,
                        struct err *err)
{
    char *text = dump_config(request);

    if (!text)
        return set_no_memory_error(err);
    if (!as_json) {
        fputs(text, out);
        free(text);
        return 0;
    }
    fputs("{\"config\":[", out);
    for (char *line = text, *end; *line != '\0'; line = end) {
        end = strchrnul(line, '\n');
        if (*end != '\0')
            *end++ = '\0';
        fputs(line == text ? "" : ",\n ", out);
        field_table_write_json_string(display_sanitize_text(line), out);
    }
    fputs("]}", out);
    free(text);
    return 0;
}

static int write_health(const struct show_request *request, FILE *out, struct err *err)
{
    static const char *const health_summaries[] = {
        "well: no problems on this node, and none reported by other nodes\n",
        "degraded: this node can serve, but has the problems above\n",
        "down: this node is not serving what it should\n",
    };

    if (request->screen_size) {
        struct health_screen_size size;
        const int r = health_screen_parse_size(request->screen_size, &size, err);

        if (r < 0)
            return r;
        health_screen_write(request->world, request->now, size, out);
    }
    const int worst_level =
        health_write_issues(request->world, request->now, request->screen_size ? NULL : out);
    if (worst_level == HEALTH_DOWN &&
        health_evaluate_own(request->world, request->now) != HEALTH_DOWN)
        fputs("down: the cluster is not serving what it should\n", out);
    else
        fputs(health_summaries[worst_level], out);
    return 0;
}

static int check_probe_exists(const struct show_request *request, struct err *err)
{
    const struct probe_set *probes = request->world->probes;
    const char *nearest_name = NULL;
    size_t min_distance = 4;

    if (probes && probe_set_find_state(probes, request->argument))
        return 0;
    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const char *name = probe_set_get_state(probes, i)->params.name;
        const size_t distance = edit_distance_compute(request->argument, name);

        if (distance < min_distance) {
            min_distance = distance;
            nearest_name = name;
        }
    }
    if (nearest_name)
        return err_set(err, ENOENT, "there is no probe \"%.60s\"; the closest match is %s",
                       request->argument, nearest_name);
    return err_set(err, ENOENT, "there is no probe \"%.60s\"; see reghactl show probes",
                   request->argument);
}

static int parse_event_count(const char *text, uint64_t default_count, uint64_t *ret_number,
                             struct err *err)
{
    char *end = NULL;
    unsigned long number;

    if (!text) {
        *ret_number = default_count;
        return 0;
    }
    errno = 0;
    number = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno || number == 0 ||
        number > WORLD_EVENTS_MAX)
        return err_set(err, EINVAL, "invalid number of lines \"%.60s\", must be 1 to %d", text,
                       WORLD_EVENTS_MAX);
    *ret_number = number;
    return 0;
}

static const struct field_table *const tables_by_topic[SHOW_TOPIC_COUNT] = {
    [SHOW_TOPIC_NODE_INFO] = &node_info_field_table,
    [SHOW_TOPIC_HEALTH] = &health_issue_field_table,
    [SHOW_TOPIC_CLUSTER] = &cluster_field_table,
    [SHOW_TOPIC_NODES] = &node_field_table,
    [SHOW_TOPIC_ROUTERS] = &router_field_table,
    [SHOW_TOPIC_SELF_FENCING] = &self_fencing_field_table,
    [SHOW_TOPIC_TIMERS] = &timer_field_table,
    [SHOW_TOPIC_VIPS] = &address_field_table,
    [SHOW_TOPIC_LB_PORTS] = &lb_port_field_table,
    [SHOW_TOPIC_PROBES] = &probe_field_table,
    [SHOW_TOPIC_REGISTRIES] = &registry_field_table,
    [SHOW_TOPIC_GC] = &gc_field_table,
    [SHOW_TOPIC_CONFIG_BUNDLE] = &bundle_field_table,
    [SHOW_TOPIC_CIRCUIT_BREAKERS] = &breaker_field_table,
    [SHOW_TOPIC_PROCESSES] = &process_field_table,
    [SHOW_TOPIC_STATE_CHANGES] = &state_change_field_table,
    [SHOW_TOPIC_EVENTS] = &event_field_table,
    [SHOW_TOPIC_ERROR_COUNTERS] = &error_count_field_table,
    [SHOW_TOPIC_ENVIRONMENT] = &environment_field_table,
    [SHOW_TOPIC_VERSION] = &version_field_table,
};

static int write_table(const struct show_request *request, enum show_topic topic,
                       enum field_table_format format, FILE *out, struct err *err)
{
    struct field_context ctx = {.world = request->world,
                                .now = request->now,
                                .hides_names = request->hides_names,
                                .error_counts_at_last_clear = request->error_counts_at_last_clear};
    int result = 0;

    if (topic == SHOW_TOPIC_STATE_CHANGES || topic == SHOW_TOPIC_EVENTS)
        result = parse_event_count(request->argument,
                                   topic == SHOW_TOPIC_STATE_CHANGES ? DEFAULT_HISTORY_LINE_COUNT
                                                                     : DEFAULT_EVENT_LINE_COUNT,
                                   &ctx.max_events, err);
    if (topic == SHOW_TOPIC_PROBES && request->argument)
        result = check_probe_exists(request, err);
    if (result < 0)
        return result;
    ctx.name_filter = topic == SHOW_TOPIC_PROBES ? request->argument : NULL;
    return field_table_write(tables_by_topic[topic], &ctx, format, out) < 0
               ? set_no_memory_error(err)
               : 0;
}

int show_write_topic(const struct show_request *request, enum show_topic topic, bool as_json,
                     FILE *out, struct err *err)
{
    const bool is_single_object = topic == SHOW_TOPIC_NODE_INFO || topic == SHOW_TOPIC_VERSION ||
                                  (topic == SHOW_TOPIC_PROBES && request->argument);

    if (topic == SHOW_TOPIC_CONFIG)
        return write_config(request, as_json, out, err);
    if (topic == SHOW_TOPIC_HEALTH && !as_json)
        return write_health(request, out, err);
    if (as_json)
        return write_table(request, topic,
                           is_single_object ? FIELD_TABLE_FORMAT_JSON_OBJECT
                                            : FIELD_TABLE_FORMAT_JSON_ARRAY,
                           out, err);
    return write_table(
        request, topic,
        is_single_object ? FIELD_TABLE_FORMAT_TEXT_DETAIL : FIELD_TABLE_FORMAT_TEXT_ROWS, out, err);
}

const char *show_topic_title(enum show_topic topic)
{
    return tables_by_topic[topic]->title;
}

int show_write_html(const struct show_request *request, enum show_topic topic, FILE *out)
{
    struct err err;

    return write_table(request, topic, FIELD_TABLE_FORMAT_HTML, out, &err) < 0 ? -ENOMEM : 0;
}

int show_write_status_json(const struct show_request *request, FILE *out)
{
    static const struct {
        const char *key;
        enum show_topic topic;
    } sections[] = {
        {"info", SHOW_TOPIC_NODE_INFO},
        {"health", SHOW_TOPIC_HEALTH},
        {"routers", SHOW_TOPIC_ROUTERS},
        {"vips", SHOW_TOPIC_VIPS},
        {"registries", SHOW_TOPIC_REGISTRIES},
        {"probes", SHOW_TOPIC_PROBES},
        {"breakers", SHOW_TOPIC_CIRCUIT_BREAKERS},
        {"bundle", SHOW_TOPIC_CONFIG_BUNDLE},
        {"nodes", SHOW_TOPIC_NODES},
        {"processes", SHOW_TOPIC_PROCESSES},
        {"history", SHOW_TOPIC_STATE_CHANGES},
        {"shares", SHOW_TOPIC_LB_PORTS},
        {"cluster", SHOW_TOPIC_CLUSTER},
    };
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(sections); i++) {
        fprintf(out, "%s\"%s\":", i == 0 ? "{" : ",\n", sections[i].key);
        if (show_write_topic(request, sections[i].topic, true, out, &err) < 0)
            return -ENOMEM;
    }
    fputs("}\n", out);
    return 0;
}
