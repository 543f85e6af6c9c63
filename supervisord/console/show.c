/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/show.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit_distance.h"
#include "base/macro.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/field_table.h"
#include "supervisord/console/health/health.h"

#define HISTORY_DEFAULT_LINES 20
#define EVENTS_DEFAULT_LINES  50

static int set_no_memory_error(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory");
}

static int write_config(const struct show *show, bool json, FILE *out, struct err *err)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *dump;

    if (!json) {
        settings_dump(show->world->settings, out);
        return 0;
    }
    dump = open_memstream(&text, &bytes);
    if (!dump)
        return set_no_memory_error(err);
    settings_dump(show->world->settings, dump);
    if (fclose(dump) != 0) {
        free(text);
        return set_no_memory_error(err);
    }
    fputs("{\"config\":[", out);
    for (char *line = text, *end; *line != '\0'; line = end) {
        end = strchrnul(line, '\n');
        if (*end != '\0')
            *end++ = '\0';
        fputs(line == text ? "" : ",\n ", out);
        field_table_write_json_text(display_sanitize(line), out);
    }
    fputs("]}", out);
    free(text);
    return 0;
}

static void write_health(const struct show *show, FILE *out)
{
    static const char *const health_summaries[] = {
        "well: this node does what it is for\n",
        "degraded: this node serves, or could, with the troubles above\n",
        "down: what this node ought to serve is not served\n",
    };
    const int worst_level = health_write(show->world, show->now, out);

    fputs(health_summaries[worst_level], out);
}

static int check_probe_name(const struct show *show, struct err *err)
{
    const struct probe_set *probes = show->world->probes;
    const char *nearest_name = NULL;
    size_t min_distance = 4;

    if (probes && probe_set_find(probes, show->argument))
        return 0;
    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const char *name = probe_set_get_state(probes, i)->params.name;
        const size_t distance = edit_distance_compute(show->argument, name);

        if (distance < min_distance) {
            min_distance = distance;
            nearest_name = name;
        }
    }
    if (nearest_name)
        return err_set(err, ENOENT, "there is no probe \"%.60s\", the nearest name is %s",
                       show->argument, nearest_name);
    return err_set(err, ENOENT, "there is no probe \"%.60s\"; see show probes", show->argument);
}

static int parse_line_count(const char *text, uint64_t default_count, uint64_t *ret_number,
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
        return err_set(err, EINVAL, "\"%.60s\" is no number of lines, must be 1 to %d", text,
                       WORLD_EVENTS_MAX);
    *ret_number = number;
    return 0;
}

static const struct field_table *const tables[SHOW_TOPICS] = {
    [SHOW_INFO] = &fields_info,
    [SHOW_HEALTH] = &fields_health,
    [SHOW_NODES] = &fields_node,
    [SHOW_ROUTERS] = &fields_router,
    [SHOW_GUARD] = &fields_guard,
    [SHOW_TIMERS] = &fields_timers,
    [SHOW_VIPS] = &fields_address,
    [SHOW_SHARES] = &fields_share,
    [SHOW_PROBES] = &fields_probe,
    [SHOW_REGISTRIES] = &fields_registry,
    [SHOW_GC] = &fields_gc,
    [SHOW_BUNDLE] = &fields_bundle,
    [SHOW_BUNDLE_HISTORY] = &fields_bundle_history,
    [SHOW_BREAKERS] = &fields_breaker,
    [SHOW_PROCESSES] = &fields_process,
    [SHOW_HISTORY] = &fields_history,
    [SHOW_EVENTS] = &fields_events,
    [SHOW_ERRORS] = &fields_errors,
    [SHOW_ENV] = &fields_environment,
    [SHOW_VERSION] = &fields_version,
};

static int write_table(const struct show *show, enum show_topic topic,
                       enum field_table_format format, FILE *out, struct err *err)
{
    struct field_context ctx = {.world = show->world, .now = show->now, .baseline = show->baseline};
    int result = 0;

    if (topic == SHOW_HISTORY || topic == SHOW_EVENTS)
        result = parse_line_count(
            show->argument, topic == SHOW_HISTORY ? HISTORY_DEFAULT_LINES : EVENTS_DEFAULT_LINES,
            &ctx.max_events, err);
    if (topic == SHOW_PROBES && show->argument)
        result = check_probe_name(show, err);
    if (result < 0)
        return result;
    ctx.name_filter = topic == SHOW_PROBES ? show->argument : NULL;
    return field_table_write(tables[topic], &ctx, format, out) < 0 ? set_no_memory_error(err) : 0;
}

int show_write(const struct show *show, enum show_topic topic, bool json, FILE *out,
               struct err *err)
{
    const bool is_single_object =
        topic == SHOW_INFO || topic == SHOW_VERSION || (topic == SHOW_PROBES && show->argument);

    if (topic == SHOW_CONFIG)
        return write_config(show, json, out, err);
    if (topic == SHOW_HEALTH && !json) {
        write_health(show, out);
        return 0;
    }
    if (json)
        return write_table(show, topic,
                           is_single_object ? FIELD_TABLE_JSON_DETAIL : FIELD_TABLE_JSON, out, err);
    return write_table(show, topic, is_single_object ? FIELD_TABLE_DETAIL : FIELD_TABLE_ROWS, out,
                       err);
}

int show_write_html(const struct show *show, enum show_topic topic, FILE *out)
{
    struct err err;

    fprintf(out, "<section>\n<h2>%s</h2>\n", tables[topic]->title);
    if (write_table(show, topic, FIELD_TABLE_HTML, out, &err) < 0)
        return -ENOMEM;
    fputs("</section>\n", out);
    return 0;
}

int show_write_status(const struct world *world, struct monotime now, FILE *out)
{
    static const struct {
        const char *key;
        enum show_topic topic;
    } parts[] = {
        {"info", SHOW_INFO},           {"health", SHOW_HEALTH},         {"routers", SHOW_ROUTERS},
        {"vips", SHOW_VIPS},           {"registries", SHOW_REGISTRIES}, {"probes", SHOW_PROBES},
        {"breakers", SHOW_BREAKERS},   {"bundle", SHOW_BUNDLE},         {"nodes", SHOW_NODES},
        {"processes", SHOW_PROCESSES}, {"history", SHOW_HISTORY},       {"shares", SHOW_SHARES},
    };
    const struct show show = {.world = world, .now = now};
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        fprintf(out, "%s\"%s\":", i == 0 ? "{" : ",\n", parts[i].key);
        if (show_write(&show, parts[i].topic, true, out, &err) < 0)
            return -ENOMEM;
    }
    fputs("}\n", out);
    return 0;
}
