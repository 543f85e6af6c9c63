/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/gc_output.h"

#include <inttypes.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/format/field_table.h"

/* gc shows this many of the problems that block it. The log has all of them. */
#define GC_PROBLEMS_SHOWN_MAX 50

#define NOT_CHECKED_WITHOUT_DEEP                                                                   \
    "whether layers, configs and their links can be read and are intact; that needs reghactl verify --deep"

static void format_usage_summary(const struct gc_report *report, char text[WORLD_GC_SUMMARY_BYTES])
{
    char stored[WORLD_GC_SIZE_BYTES], garbage[WORLD_GC_SIZE_BYTES], uploads[WORLD_GC_SIZE_BYTES];
    char undoable[WORLD_GC_SIZE_BYTES + 40] = "";

    if (report->undoable.blobs > 0)
        snprintf(undoable, sizeof(undoable), "; kept for gc.keep_deleted: %s",
                 world_gc_format_size(report->undoable.bytes, stored));
    snprintf(text, WORLD_GC_SUMMARY_BYTES,
             "stored: %s; garbage: %s; abandoned uploads: %" PRIu64 " (%s)%s",
             world_gc_format_size(report->stored.bytes, stored),
             world_gc_format_size(report->garbage.bytes, garbage), report->abandoned_upload_count,
             world_gc_format_size(report->abandoned_upload_bytes, uploads), undoable);
}

static void format_verify_summary(const struct gc_coordinator_run *run,
                                  char text[WORLD_GC_SUMMARY_BYTES])
{
    const struct gc_report *report = &run->result.report;
    char repairs[96] = "";

    if (report->removed_tag_count + report->deleted.blobs > 0)
        snprintf(repairs, sizeof(repairs), "; %s tags: %" PRIu64 ", blobs: %" PRIu64,
                 run->job.dry_run ? "would remove" : "removed", report->removed_tag_count,
                 report->deleted.blobs);
    snprintf(text, WORLD_GC_SUMMARY_BYTES,
             "%s: %" PRIu64 " of %" PRIu64 " tags have missing or corrupt data%s",
             report->finding_count > 0 ? "DAMAGED" : "OK", report->damaged_tag_count,
             report->tag_count, repairs);
}

void gc_output_format_summary(const struct gc_coordinator_run *run,
                              char text[WORLD_GC_SUMMARY_BYTES])
{
    const struct gc_report *report = &run->result.report;
    char done[WORLD_GC_SIZE_BYTES], total[WORLD_GC_SIZE_BYTES];

    if (report->phase == GC_PHASE_FAILED)
        snprintf(text, WORLD_GC_SUMMARY_BYTES, "not completed: %s", report->reason);
    else if (run->job.task == GC_TASK_RECOVER)
        snprintf(text, WORLD_GC_SUMMARY_BYTES,
                 "recovering from an interrupted garbage collection: %s",
                 gc_message_phase_name(report->phase));
    else if (report->phase == GC_PHASE_DONE && run->job.task == GC_TASK_USAGE)
        format_usage_summary(report, text);
    else if (report->phase == GC_PHASE_DONE)
        format_verify_summary(run, text);
    else if (report->phase == GC_PHASE_SWEEPING)
        snprintf(text, WORLD_GC_SUMMARY_BYTES, "repairing: %" PRIu64 " removals so far",
                 run->result.removals.count);
    else if (report->checksummed_bytes < report->bytes_to_checksum)
        snprintf(text, WORLD_GC_SUMMARY_BYTES, "reading blobs: %s of %s",
                 world_gc_format_size(report->checksummed_bytes, done),
                 world_gc_format_size(report->bytes_to_checksum, total));
    else
        snprintf(text, WORLD_GC_SUMMARY_BYTES,
                 "scanning: %" PRIu64 " blobs, %" PRIu64 " manifests, %" PRIu64 " requests",
                 report->stored.blobs, report->stored.manifests, report->request_count);
}

static uint64_t get_problem_limit(const struct gc_coordinator_run *run)
{
    return run->job.task == GC_TASK_VERIFY ? GC_RESULT_ENTRIES_MAX : GC_PROBLEMS_SHOWN_MAX;
}

static void write_problems(const struct gc_result_list *list, uint64_t limit, FILE *out)
{
    uint64_t count = 0;

    for (const struct gc_result_entry *entry = list->first; entry && count < limit;
         entry = entry->next, count++)
        fprintf(out, "  %s%s%s: %s\n    remedy: %s\n",
                entry->repository[0] ? entry->repository : "storage", entry->tag[0] ? ":" : "",
                entry->tag, entry->subject, entry->explanation);
    if (list->count > count)
        fprintf(out, "  and %" PRIu64 " more; reghad's log lists all %" PRIu64 "\n",
                list->count - count, list->count);
}

static void write_removals(const struct gc_result_list *list, bool is_dry_run, FILE *out)
{
    uint64_t count = 0;

    for (const struct gc_result_entry *entry = list->first; entry; entry = entry->next, count++)
        fprintf(out, "  %s %s%s%s%s%s (%s)\n", is_dry_run ? "would remove" : "removed",
                entry->repository, entry->tag[0] ? ":" : "", entry->tag,
                entry->repository[0] && entry->subject[0] ? "@" : "", entry->subject,
                entry->explanation);
    if (list->count > count)
        fprintf(out, "  and %" PRIu64 " more\n", list->count - count);
}

static void write_usage_table(const struct gc_result *result, FILE *out)
{
    int width = (int)strlen("REPOSITORY");

    for (size_t i = 0; i < result->stored_repository_count; i++)
        width = MAX(width, (int)strlen(result->repositories[i].name));
    fprintf(out, "%-*s  %6s  %10s  %10s  %s\n", width, "REPOSITORY", "TAGS", "SIZE", "EXCLUSIVE",
            "LAST PUSH");
    for (size_t i = 0; i < result->stored_repository_count; i++) {
        const struct gc_repository_usage *usage = &result->repositories[i];
        char size[WORLD_GC_SIZE_BYTES], exclusive[WORLD_GC_SIZE_BYTES],
            time[DISPLAY_TIME_TEXT_BYTES];

        fprintf(out, "%-*s  %6" PRIu64 "  %10s  %10s  %.16s\n", width, usage->name,
                usage->tag_count, world_gc_format_size(usage->bytes, size),
                world_gc_format_size(usage->exclusive_bytes, exclusive),
                usage->last_push_ns > 0 ? display_format_local_time(usage->last_push_ns, time)
                                        : "-");
    }
    if (result->repository_count > result->stored_repository_count)
        fprintf(out, "and %" PRIu64 " more\n",
                result->repository_count - result->stored_repository_count);
}

static void write_json_string(const char *prefix, const char *name, const char *value, FILE *out)
{
    fprintf(out, "%s\"%s\":", prefix, name);
    field_table_write_json_string(value, out);
}

static void write_json_number(const char *name, uint64_t value, FILE *out)
{
    fprintf(out, ",\"%s\":%" PRIu64, name, value);
}

/* `names` has the singular of the list's name, and the names of an entry's subject and explanation. */
static void write_json_list(const struct gc_result_list *list, const char *const names[3],
                            uint64_t limit, FILE *out)
{
    fprintf(out, ",\"%s_count\":%" PRIu64 ",\"%ss\":[", names[0], list->count, names[0]);
    for (const struct gc_result_entry *entry = list->first; entry && limit > 0;
         entry = entry->next, limit--) {
        write_json_string(entry == list->first ? "{" : ",{", "repository", entry->repository, out);
        write_json_string(",", "tag", entry->tag, out);
        write_json_string(",", names[1], entry->subject, out);
        write_json_string(",", names[2], entry->explanation, out);
        fputc('}', out);
    }
    fputc(']', out);
}

static void write_unused_data_json(const struct gc_report *report, FILE *out)
{
    write_json_number("abandoned_uploads", report->abandoned_upload_count, out);
    write_json_number("abandoned_upload_bytes", report->abandoned_upload_bytes, out);
    write_json_number("undoable_blobs", report->undoable.blobs, out);
    write_json_number("undoable_bytes", report->undoable.bytes, out);
}

static void write_usage_json(const struct gc_result *result, FILE *out)
{
    write_json_number("stored_bytes", result->report.stored.bytes, out);
    write_json_number("garbage_bytes", result->report.garbage.bytes, out);
    write_unused_data_json(&result->report, out);
    write_json_number("repository_count", result->repository_count, out);
    fputs(",\"repositories\":[", out);
    for (size_t i = 0; i < result->stored_repository_count; i++) {
        const struct gc_repository_usage *usage = &result->repositories[i];
        char time[DISPLAY_TIME_TEXT_BYTES];

        write_json_string(i == 0 ? "{" : ",{", "name", usage->name, out);
        write_json_number("tags", usage->tag_count, out);
        write_json_number("bytes", usage->bytes, out);
        write_json_number("exclusive_bytes", usage->exclusive_bytes, out);
        if (usage->last_push_ns > 0)
            write_json_string(",", "last_push", display_format_utc_time(usage->last_push_ns, time),
                              out);
        else
            fputs(",\"last_push\":null", out);
        fputc('}', out);
    }
    fputc(']', out);
}

static void write_json(const struct gc_coordinator_run *run, FILE *out)
{
    static const char *const problem_names[] = {"offender", "problem", "remedy"};
    static const char *const removal_names[] = {"removal", "digest", "reason"};
    const struct gc_result *result = &run->result;

    write_json_list(&result->problems, problem_names, get_problem_limit(run), out);
    if (run->job.task == GC_TASK_USAGE) {
        if (result->report.phase == GC_PHASE_DONE)
            write_usage_json(result, out);
        return;
    }
    write_json_list(&result->removals, removal_names, UINT64_MAX, out);
    fprintf(out, ",\"changed\":%s", result->report.may_have_deleted_objects ? "true" : "false");
    if (run->job.task == GC_TASK_VERIFY) {
        write_json_number("tags", result->report.tag_count, out);
        write_json_number("damaged_tags", result->report.damaged_tag_count, out);
        fprintf(out, ",\"deep\":%s", run->job.is_deep ? "true" : "false");
        write_json_string(",", "not_checked", run->job.is_deep ? "" : NOT_CHECKED_WITHOUT_DEEP,
                          out);
    } else {
        write_unused_data_json(&result->report, out);
    }
}

int gc_output_write(struct command_call *call, int status, const char *summary,
                    const struct gc_coordinator_run *run)
{
    if (call->wants_json) {
        write_json_string("{", "result",
                          world_command_result_name((enum world_command_result)status), call->out);
        write_json_string(",", "text", summary, call->out);
        write_json(run, call->out);
        return command_call_finish(call, status, "}");
    }
    if (run->job.task == GC_TASK_USAGE && run->result.report.phase == GC_PHASE_DONE)
        write_usage_table(&run->result, call->out);
    fprintf(call->out, "%s\n", summary);
    write_removals(&run->result.removals, run->job.dry_run, call->out);
    write_problems(&run->result.problems, get_problem_limit(run), call->out);
    if (run->job.task == GC_TASK_VERIFY && !run->job.is_deep &&
        run->result.report.phase == GC_PHASE_DONE)
        fputs("not checked: " NOT_CHECKED_WITHOUT_DEEP "\n", call->out);
    return status;
}
