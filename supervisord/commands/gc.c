/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/format/field_table.h"
#include "supervisord/core/gc/coordinator.h"

#define GC_COMMAND_TIMEOUT_NS (7 * 24 * NS_PER_HOUR)

struct gc_options {
    /* Name of the registry; NULL if omitted, which is allowed if there is only one. */
    const char *registry_name;
    bool dry_run, readonly, remove_dangling_tags, should_abort_collection;
    /* Minimum age of untagged manifests to delete (--untagged); 0 selects the configured value. */
    int64_t untagged_min_age_ns;
};

static bool parse_gc_options(const struct command_call *call, struct gc_options *options)
{
    bool is_valid = true;

    for (size_t i = 0; i < call->argument_count && is_valid; i++) {
        const char *argument = call->arguments[i];

        if (strcmp(argument, "--dry-run") == 0)
            options->dry_run = true;
        else if (strcmp(argument, "--readonly") == 0)
            options->readonly = true;
        else if (strcmp(argument, "--remove-dangling-tags") == 0)
            options->remove_dangling_tags = true;
        else if (strcmp(argument, "--stop") == 0)
            options->should_abort_collection = true;
        else if (strcmp(argument, "--untagged") == 0)
            is_valid = ++i < call->argument_count &&
                       duration_parse(call->arguments[i], &options->untagged_min_age_ns) == 0 &&
                       options->untagged_min_age_ns >= NS_PER_S;
        else if (argument[0] != '-' && !options->registry_name)
            options->registry_name = argument;
        else
            is_valid = false;
    }
    return is_valid && !(options->should_abort_collection &&
                         (options->dry_run || options->readonly || options->remove_dangling_tags ||
                          options->untagged_min_age_ns));
}

static void write_storage_problems(const struct gc_coordinator_storage_problems *problems,
                                   uint64_t count, FILE *out)
{
    for (size_t i = 0; i < MIN(count, GC_COORDINATOR_STORAGE_PROBLEMS_MAX); i++) {
        const struct gc_storage_problem *problem = &problems->entries[i];

        fprintf(out, "  %s%s%s: %s\n    remedy: %s\n",
                problem->repository[0] ? problem->repository : "storage",
                problem->tag[0] ? ":" : "", problem->tag, problem->description, problem->remedy);
    }
    if (count > GC_COORDINATOR_STORAGE_PROBLEMS_MAX)
        fprintf(out, "  and %llu more; the log of reghad has all %llu\n",
                (unsigned long long)(count - GC_COORDINATOR_STORAGE_PROBLEMS_MAX),
                (unsigned long long)count);
}

static void write_json_member(const char *prefix, const char *name, const char *value, FILE *out)
{
    fprintf(out, "%s\"%s\":", prefix, name);
    field_table_write_json_string(value, out);
}

static void write_storage_problems_json(const struct gc_coordinator_storage_problems *problems,
                                        uint64_t count, FILE *out)
{
    fprintf(out, ",\"offender_count\":%llu,\"offenders\":[", (unsigned long long)count);
    for (size_t i = 0; i < MIN(count, GC_COORDINATOR_STORAGE_PROBLEMS_MAX); i++) {
        write_json_member(i == 0 ? "{" : ",{", "repository", problems->entries[i].repository, out);
        write_json_member(",", "tag", problems->entries[i].tag, out);
        write_json_member(",", "problem", problems->entries[i].description, out);
        write_json_member(",", "remedy", problems->entries[i].remedy, out);
        fputc('}', out);
    }
    fputc(']', out);
}

/*
 * Writes the result of the gc command as text or JSON, and returns `result`. `problems` lists the
 * problems found in the storage and may be NULL.
 */
static int write_gc_result(struct command_call *call, int result, const char *text,
                           const struct gc_coordinator_storage_problems *problems)
{
    const uint64_t count = problems ? problems->count : 0;

    if (!call->wants_json) {
        fprintf(call->out, "%s\n", text);
        write_storage_problems(problems, count, call->out);
        return result;
    }
    write_json_member("{", "result", world_command_result_name((enum world_command_result)result),
                      call->out);
    write_json_member(",", "text", text, call->out);
    write_storage_problems_json(problems, count, call->out);
    return command_call_finish(call, result, "}");
}

static int poll_gc_result(struct command_call *call)
{
    struct gc_options options = {.registry_name = NULL};
    char summary[WORLD_GC_SUMMARY_BYTES];

    (void)parse_gc_options(call, &options);
    const struct world_registry *registry = command_call_find_registry(call, options.registry_name);
    if (!registry)
        return WORLD_COMMAND_FAILED;
    world_gc_format_summary(&registry->gc, summary);
    if (registry->gc.is_running) {
        snprintf(call->pending_state.description, sizeof(call->pending_state.description), "%.127s",
                 summary);
        return COMMAND_RESULT_PENDING;
    }
    return write_gc_result(
        call,
        options.should_abort_collection || registry->gc.report.phase == GC_PHASE_DONE
            ? WORLD_COMMAND_DONE
            : WORLD_COMMAND_FAILED,
        summary,
        gc_coordinator_storage_problems(call->context->core, registry->settings.params.name));
}

int command_gc_run(struct command_call *call)
{
    struct core *core = call->context->core;
    struct gc_options options = {.registry_name = NULL};
    struct err err;

    if (!parse_gc_options(call, &options))
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "usage: gc %s; AGE is as 720h, at least 1s",
                                   call->definition->argument_synopsis);
    struct world_registry *registry = command_call_find_registry(call, options.registry_name);
    if (!registry)
        return WORLD_COMMAND_USAGE_ERROR;
    struct gc_job job = {.settings = registry->settings.gc,
                         .dry_run = options.dry_run,
                         .readonly = options.readonly,
                         .remove_dangling_tags = options.remove_dangling_tags};
    if (options.untagged_min_age_ns > 0)
        job.settings.untagged_retention_ns = options.untagged_min_age_ns;
    if (options.should_abort_collection && !registry->gc.is_running)
        return write_gc_result(call, WORLD_COMMAND_PRECONDITION_UNMET,
                               "no collection runs on this node", NULL);
    if (options.should_abort_collection) {
        gc_coordinator_abort_collection(core);
    } else if (gc_coordinator_start_collection(core, registry, job, call->now, &err) < 0) {
        char text[WORLD_GC_SUMMARY_BYTES];

        snprintf(text, sizeof(text), "nothing was deleted: %s", display_sanitize_text(err.text));
        return write_gc_result(call, WORLD_COMMAND_PRECONDITION_UNMET, text, NULL);
    }
    return command_call_set_pending(call, poll_gc_result, GC_COMMAND_TIMEOUT_NS,
                                    "the collector is told");
}
