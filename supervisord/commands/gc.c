/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>
#include <time.h>

#include "base/duration.h"
#include "base/strbuf.h"
#include "supervisord/commands/gc_output.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/format/display.h"
#include "supervisord/settings/settings.h"

#define GC_COMMAND_TIMEOUT_NS (7 * 24 * NS_PER_HOUR)

struct gc_options {
    /* Name of the registry; NULL if omitted, which is allowed if there is only one. */
    const char *registry_name;
    struct gc_job job;
    const char *image; /* The second positional argument of undelete or images, or NULL. */
    bool should_stop;
    bool is_preview; /* A dry run with the settings in regha.conf, which may not be loaded yet. */
    /* Minimum age of untagged manifests to delete (--untagged); 0 selects the configured value. */
    int64_t untagged_min_age_ns;
    int64_t grace_ns;        /* Replaces gc.grace (--grace); 0 selects the configured value. */
    int64_t keep_deleted_ns; /* Replaces gc.keep_deleted (--keep-deleted) unless it is negative. */
};

/* Parses REPOSITORY, or REPOSITORY:TAG if `has_tag` is set. */
static bool parse_deletion_target(struct gc_job *job, const char *value, bool has_tag)
{
    const char *colon = strchr(value, ':');

    if (strchr("-:", value[0]) || strlen(value) >= sizeof(job->repository_to_delete) ||
        has_tag != (colon != NULL) || (colon && colon[1] == '\0'))
        return false;
    memcpy(job->repository_to_delete, value, strlen(value));
    return true;
}

static bool parse_run(const char *value, int64_t *ret_run_s)
{
    struct tm utc = {0};
    const char *end = strptime(value, GC_OUTPUT_RUN_FORMAT, &utc);

    *ret_run_s = end && *end == '\0' ? timegm(&utc) : 0;
    if (strcmp(value, "last") == 0)
        *ret_run_s = GC_MESSAGE_LAST_RUN;
    return *ret_run_s > 0;
}

/* Copies the text up to one of `separators`, and advances `*rest`. Fails if it is empty or too long. */
static bool take_part(const char **rest, const char *separators, char *ret_part, size_t size_bytes)
{
    const size_t length = strcspn(*rest, separators);

    snprintf(ret_part, size_bytes, "%.*s", (int)length, *rest);
    *rest += length;
    return length > 0 && length < size_bytes;
}

/* Parses REPOSITORY[:TAG][@DIGEST]. The digest may be as short as the list of images shows it. */
static bool parse_image(const char *rest, struct gc_restore_target *target)
{
    bool is_valid = take_part(&rest, ":@", target->repository, sizeof(target->repository));

    if (is_valid && *rest == ':') {
        rest++;
        is_valid = take_part(&rest, "@", target->tag, sizeof(target->tag));
    }
    if (!is_valid || *rest++ != '@')
        return is_valid;
    return strlen(rest) >= GC_OUTPUT_SHORT_DIGEST_LENGTH &&
           take_part(&rest, "", target->digest, sizeof(target->digest));
}

static bool parse_image_pattern(const char *image, struct gc_job *job)
{
    struct gc_restore_target filter = {.repository = ""};

    if (!parse_image(image, &filter) || filter.digest[0] != '\0')
        return false;
    memcpy(job->report_pattern, filter.repository, sizeof(job->report_pattern));
    memcpy(job->report_tag_pattern, filter.tag, sizeof(job->report_tag_pattern));
    return true;
}

static struct gc_options get_options(const struct command_call *call, enum gc_task task)
{
    const struct cli_line *line = &call->line;
    const bool begins_with_image =
        cli_table_count_arguments(line->command) == 2 && line->argument_count == 1 &&
        !world_find_registry(&call->context->core->world, line->arguments[0]);

    return (struct gc_options){
        .registry_name = begins_with_image ? NULL : line->arguments[0],
        .image = line->arguments[begins_with_image ? 0 : 1],
        .job.task = (uint8_t)task,
        .job.dry_run = cli_line_has(line, "--dry-run"),
        .job.is_confirmed = cli_line_has(line, "--confirm"),
        .job.remove_dangling_tags = cli_line_has(line, "--remove-dangling-tags"),
        .job.wants_details = cli_line_has(line, "--details"),
        .job.is_traced = cli_line_has(line, "--verbose"),
        .job.is_deep = cli_line_has(line, "--deep"),
        .job.should_repair = cli_line_has(line, "--repair"),
        .job.should_remove_unreadable = cli_line_has(line, "--remove-unreadable"),
        .should_stop = cli_line_has(line, "--stop"),
        .is_preview = cli_line_has(line, "--preview"),
        .untagged_min_age_ns = cli_line_get_duration(line, "--untagged", 0),
        .grace_ns = cli_line_get_duration(line, "--grace", 0),
        .keep_deleted_ns = cli_line_get_duration(line, "--keep-deleted", -1),
    };
}

/* Stores the repositories, tags and runs that the job concerns. Returns an enum world_command_result. */
static int select_images(struct command_call *call, const char *image, struct gc_job *job)
{
    const char *pattern = cli_line_get(&call->line, "--repository");
    const char *run = cli_line_get(&call->line, "--run");
    const char *tag = cli_line_get(&call->line, "--delete-tag");
    const char *deleted = tag ? tag : cli_line_get(&call->line, "--delete-repository");

    if (pattern &&
        (strchr("-", pattern[0]) ||
         strbuf_format_exact(job->report_pattern, sizeof(job->report_pattern), "%s", pattern) < 0))
        return command_call_report_usage(call, "invalid PATTERN \"%s\"", pattern);
    if (run && !parse_run(run, &job->restore.run_s))
        return command_call_report_usage(call, "invalid RUN \"%s\"", run);
    if (deleted && !parse_deletion_target(job, deleted, tag != NULL))
        return command_call_report_usage(call, "invalid REPOSITORY%s \"%s\"", tag ? ":TAG" : "",
                                         deleted);
    if (image && job->task == GC_TASK_IMAGES && !parse_image_pattern(image, job))
        return command_call_report_usage(call, "invalid PATTERN \"%s\"", image);
    if (job->task != GC_TASK_UNDELETE)
        return WORLD_COMMAND_DONE;
    if (image && !parse_image(image, &job->restore))
        return command_call_report_usage(call, "invalid IMAGE \"%s\"", image);
    if (gc_message_only_lists(job) && job->is_confirmed)
        return command_call_report_usage(call, "--confirm needs IMAGE or --run");
    if (!gc_message_only_lists(job) && pattern)
        return command_call_report_usage(call,
                                         "--repository cannot be combined with IMAGE or --run");
    job->dry_run |= gc_message_only_lists(job);
    return WORLD_COMMAND_DONE;
}

/* Writes the reply of a command that has no job to report on. */
static int write_refusal(struct command_call *call, const char *text)
{
    return gc_output_write(call, WORLD_COMMAND_PRECONDITION_UNMET, text,
                           &(struct gc_coordinator_run){.serial = 0});
}

/* Monitoring must be able to distinguish damage from a verification that did not complete. */
static int get_exit_status(const struct gc_coordinator_run *run)
{
    const struct gc_report *report = &run->result.report;

    if (report->finding_count > 0)
        return WORLD_COMMAND_FAILED;
    if (report->phase == GC_PHASE_DONE)
        return WORLD_COMMAND_DONE;
    return run->job.task == GC_TASK_VERIFY ? WORLD_COMMAND_PRECONDITION_UNMET
                                           : WORLD_COMMAND_FAILED;
}

static int poll_run(struct command_call *call, bool is_stopping)
{
    const struct gc_coordinator_run *run = gc_coordinator_get_run(call->context->core);
    char summary[WORLD_GC_SUMMARY_BYTES];

    if (run->serial != call->gc_run_serial)
        return write_refusal(
            call, "the result is no longer available because another job has started; see "
                  "reghactl show history");
    if (run->job.task == GC_TASK_COLLECT)
        world_gc_format_summary(
            &(struct world_gc){.report = run->result.report, .dry_run = run->job.dry_run}, summary);
    else
        gc_output_format_summary(run, summary);
    if (!run->is_running)
        return gc_output_write(call, is_stopping ? WORLD_COMMAND_DONE : get_exit_status(run),
                               summary, run);
    return command_call_set_progress(call, "%s", summary);
}

static int poll_started_run(struct command_call *call)
{
    return poll_run(call, false);
}

static int poll_stopped_run(struct command_call *call)
{
    return poll_run(call, true);
}

static int stop_run(struct command_call *call, const struct world_registry *registry)
{
    const struct gc_coordinator_run *run = gc_coordinator_get_run(call->context->core);

    if (!run->is_running || strcmp(run->result.registry, registry->settings.params.name) != 0)
        return write_refusal(call, "no garbage collection is running on this node");
    gc_coordinator_abort_collection(call->context->core);
    call->gc_run_serial = run->serial;
    return command_call_set_pending(call, poll_stopped_run, GC_COMMAND_TIMEOUT_NS,
                                    "stopping regha-gc");
}

static int start_job(struct command_call *call, struct world_registry *registry,
                     struct gc_options *options, const struct settings_gc *settings)
{
    struct gc_job *job = &options->job;
    char text[WORLD_GC_SUMMARY_BYTES];
    struct err err;

    job->settings = *settings;
    job->is_deep |= job->should_remove_unreadable;
    job->dry_run |=
        gc_message_is_inventory(job) || (job->task == GC_TASK_VERIFY && !job->should_repair);
    if (options->untagged_min_age_ns > 0)
        job->settings.untagged_retention_ns = options->untagged_min_age_ns;
    if (options->keep_deleted_ns >= 0)
        job->settings.keep_deleted_ns = options->keep_deleted_ns;
    /* While pushes are accepted, a recent upload may still be running. */
    job->applies_grace_to_uploads = options->grace_ns > 0 &&
                                    registry->space.decision.refuses_pushes &&
                                    registry->should_be_readonly;
    if (options->grace_ns > 0)
        job->settings.min_blob_age_ns = options->grace_ns;
    if (gc_coordinator_start_collection(call->context->core, registry, *job, call->now, &err) < 0) {
        strbuf_format_message(text, sizeof(text), "%s: %s",
                              job->task == GC_TASK_COLLECT ? "nothing was deleted" : "not started",
                              display_sanitize_text(err.text));
        return write_refusal(call, text);
    }
    if (job->is_traced && !call->wants_json)
        fputs("the trace is in this node's log: journalctl -u regha-launcher\n", call->out);
    call->gc_run_serial = gc_coordinator_get_run(call->context->core)->serial;
    return command_call_set_pending(call, poll_started_run, GC_COMMAND_TIMEOUT_NS,
                                    "starting regha-gc");
}

static int start_preview(struct command_call *call, struct world_registry *registry,
                         struct gc_options *options)
{
    struct core *core = call->context->core;
    struct settings *settings = NULL;
    const struct settings_gc *gc = NULL;
    char text[WORLD_GC_SUMMARY_BYTES] = "";
    FILE *errors = fmemopen(text, sizeof(text) - 1, "w");

    if (errors) {
        (void)registry_cache_read_settings(&core->registry_cache, core->world.settings_path, errors,
                                           NULL, &settings);
        fclose(errors);
    }
    for (size_t i = 0; settings && i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.name, registry->settings.params.name) == 0)
            gc = &settings->registries[i].gc;
    options->job.dry_run = true;
    text[strcspn(text, "\n")] = '\0';
    const char *error = settings ? "regha.conf no longer has this registry" : text;
    display_sanitize_text(text);
    const int status = gc ? start_job(call, registry, options, gc) : write_refusal(call, error);
    settings_free(settings);
    return status;
}

static int run_task(struct command_call *call, enum gc_task task)
{
    struct gc_options options = get_options(call, task);
    const struct gc_job *job = &options.job;

    if (select_images(call, options.image, &options.job) != WORLD_COMMAND_DONE)
        return WORLD_COMMAND_USAGE_ERROR;
    if (task == GC_TASK_COLLECT && job->report_pattern[0] != '\0' && !job->dry_run &&
        !options.is_preview)
        return command_call_finish(
            call, WORLD_COMMAND_USAGE_ERROR,
            "--repository needs --dry-run, because it limits only the report and not the run");
    if ((job->should_repair || (task == GC_TASK_UNDELETE && !job->dry_run)) &&
        call->permission_level < COMMAND_PERMISSION_ADMIN)
        return command_call_finish(
            call, WORLD_COMMAND_DENIED, "permission denied: %s is restricted to root",
            job->should_repair ? "\"verify --repair\"" : "restoring an image");
    struct world_registry *registry = command_call_find_registry(call, options.registry_name);
    if (!registry)
        return WORLD_COMMAND_USAGE_ERROR;
    if (options.should_stop)
        return stop_run(call, registry);
    return options.is_preview ? start_preview(call, registry, &options)
                              : start_job(call, registry, &options, &registry->settings.gc);
}

int command_gc_run(struct command_call *call)
{
    return run_task(call, GC_TASK_COLLECT);
}

int command_gc_usage(struct command_call *call)
{
    return run_task(call, GC_TASK_USAGE);
}

int command_gc_images(struct command_call *call)
{
    return run_task(call, GC_TASK_IMAGES);
}

int command_gc_undelete(struct command_call *call)
{
    return run_task(call, GC_TASK_UNDELETE);
}

int command_gc_verify(struct command_call *call)
{
    return run_task(call, GC_TASK_VERIFY);
}
