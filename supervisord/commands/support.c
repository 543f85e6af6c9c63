/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>

#include "base/os/version.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/metrics.h"
#include "supervisord/world/event.h"
#include "supervisord/world/redact.h"

static void write_show_command_output(const struct command_call *call,
                                      const struct command_definition *command,
                                      const char *argument, FILE *out)
{
    const struct show_request request = {.world = &call->context->core->world,
                                         .now = call->now,
                                         .argument = argument,
                                         .error_counts_at_last_clear =
                                             call->context->error_counts_at_last_clear};
    struct err err;

    fprintf(out, "== %s%s%s\n", command->name, argument ? " " : "", argument ? argument : "");
    if (show_write_topic(&request, command->show_topic, false, out, &err) < 0)
        fprintf(out, "%s\n", err.text);
}

/*
 * Writes the output of one `show` command. For events, all retained events are included; for
 * probes, the details of each probe follow.
 */
static void write_show_output_with_details(const struct command_call *call,
                                           const struct command_definition *command, FILE *out)
{
    const struct probe_set *probes = call->context->core->world.probes;
    char event_limit[16];

    snprintf(event_limit, sizeof(event_limit), "%d", WORLD_EVENTS_MAX);
    write_show_command_output(call, command,
                              command->show_topic == SHOW_TOPIC_EVENTS ? event_limit : NULL, out);
    for (size_t i = 0;
         command->show_topic == SHOW_TOPIC_PROBES && probes && i < probe_set_count(probes); i++)
        write_show_command_output(call, command, probe_set_get_state(probes, i)->params.name, out);
}

static void write_support_dump(const struct command_call *call, FILE *out)
{
    const struct command_definition *commands = command_table_entries;
    const struct world *world = &call->context->core->world;
    struct metrics_input input = {.world = world, .now = call->now};
    bool is_topic_written[SHOW_TOPIC_COUNT] = {false};
    char time[DISPLAY_TIME_TEXT_BYTES];

    fprintf(out, "regha %s, %s\n", version_get(), display_format_local_time(world->wall_ns, time));
    for (size_t i = 0; i < command_table_entry_count; i++) {
        /*
         * Skip commands other than `show`, and aliases of a `show` command that was already
         * written.
         */
        if (commands[i].handler || is_topic_written[commands[i].show_topic])
            continue;
        is_topic_written[commands[i].show_topic] = true;
        write_show_output_with_details(call, &commands[i], out);
    }
    /* The JSON status also contains the fields that the text tables omit. */
    fputs("== status\n", out);
    (void)show_write_status_json(&(struct show_request){.world = world, .now = call->now}, out);
    fputs("== metrics\n", out);
    metrics_read_fd_usage(&input);
    metrics_write(&input, false, out);
}

int command_support_dump(struct command_call *call)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    if (out)
        write_support_dump(call, out);
    if (!out || fclose(out) != 0) {
        free(text);
        return command_call_finish(call, WORLD_COMMAND_FAILED, "out of memory");
    }
    redact_write(text, call->out);
    free(text);
    return WORLD_COMMAND_DONE;
}
