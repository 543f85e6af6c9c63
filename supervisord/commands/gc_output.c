/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/gc_output.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/console/format/field_table.h"

/* gc shows this many of the problems that block it. The log has all of them. */
#define GC_PROBLEMS_SHOWN_MAX 50
/* Without --details, gc shows totals per repository instead of more removals than this. */
#define GC_REMOVALS_SHOWN_MAX 100
/* Fits a commit hash. The longer tag of a signature shifts only its own row. */
#define TAG_COLUMN_WIDTH_MAX 40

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
    char untagged[96] = "", repairs[96] = "";

    if (report->untagged_manifests > 0)
        snprintf(untagged, sizeof(untagged), "; untagged images: %" PRIu64 " of %" PRIu64,
                 report->damaged_untagged_count, report->untagged_manifests);
    if (report->removed_tag_count + report->deleted.blobs > 0)
        snprintf(repairs, sizeof(repairs), "; %s tags: %" PRIu64 ", blobs: %" PRIu64,
                 run->job.dry_run ? "would remove" : "removed", report->removed_tag_count,
                 report->deleted.blobs);
    snprintf(text, WORLD_GC_SUMMARY_BYTES,
             "%s: %" PRIu64 " of %" PRIu64 " tags have missing or corrupt data%s%s",
             report->finding_count > 0 ? "DAMAGED" : "OK", report->damaged_tag_count,
             report->tag_count, untagged, repairs);
}

static void format_undelete_summary(const struct gc_coordinator_run *run,
                                    char text[WORLD_GC_SUMMARY_BYTES])
{
    const struct gc_result *result = &run->result;
    struct strbuf out = strbuf_from_buffer(text, WORLD_GC_SUMMARY_BYTES);

    if (!gc_message_only_lists(&run->job))
        strbuf_format(&out, "%s images: %" PRIu64, run->job.dry_run ? "would restore" : "restored",
                      result->removals.count);
    else
        strbuf_format(&out, "images that can be restored: %" PRIu64 "%s", result->removals.count,
                      run->job.settings.keep_deleted_ns > 0
                          ? ""
                          : "; gc.keep_deleted is 0, so gc keeps no removed image");
    if (result->report.finding_count > 0)
        strbuf_format(&out, "; not restored: %" PRIu64, result->report.finding_count);
}

void gc_output_format_summary(const struct gc_coordinator_run *run,
                              char text[WORLD_GC_SUMMARY_BYTES])
{
    const struct gc_report *report = &run->result.report;
    char done[WORLD_GC_SIZE_BYTES], total[WORLD_GC_SIZE_BYTES];

    if (report->phase == GC_PHASE_FAILED)
        strbuf_format_message(text, WORLD_GC_SUMMARY_BYTES, "not completed: %s", report->reason);
    else if (run->job.task == GC_TASK_RESUME)
        snprintf(text, WORLD_GC_SUMMARY_BYTES,
                 "recovering from an interrupted garbage collection: %s",
                 gc_message_phase_name(report->phase));
    else if (report->phase == GC_PHASE_DONE && run->job.task == GC_TASK_USAGE)
        format_usage_summary(report, text);
    else if (report->phase == GC_PHASE_DONE && run->job.task == GC_TASK_IMAGES)
        snprintf(text, WORLD_GC_SUMMARY_BYTES, "tags: %" PRIu64, run->result.images.count);
    else if (report->phase >= GC_PHASE_SWEEPING && run->job.task == GC_TASK_UNDELETE)
        format_undelete_summary(run, text);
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
    const size_t count = MIN(list->stored_count, limit);

    for (size_t i = 0; i < count; i++) {
        const struct gc_result_entry *entry = &list->entries[i];

        fprintf(out, "  %s%s%s: %s\n    remedy: %s\n",
                entry->repository[0] ? entry->repository : "storage", entry->tag[0] ? ":" : "",
                entry->tag, entry->subject, entry->explanation);
    }
    if (list->count > count)
        fprintf(out, "  and %" PRIu64 " more; reghad's log lists all %" PRIu64 "\n",
                list->count - count, list->count);
}

/* The two lists of removals share one limit, so that the reply fits that of reghactl. */
static uint64_t get_manifest_limit(const struct gc_result *result)
{
    return GC_RESULT_ENTRIES_MAX - result->removals.stored_count;
}

/* Returns the number of removals that were left out. */
static uint64_t write_removal_list(const struct gc_result_list *list, uint64_t limit,
                                   const char *verb, FILE *out)
{
    const size_t count = MIN(list->stored_count, limit);

    for (size_t i = 0; i < count; i++) {
        const struct gc_result_entry *entry = &list->entries[i];

        fprintf(out, "  %s %s%s%s%s%s%s%s%s\n", verb, entry->repository, entry->tag[0] ? ":" : "",
                entry->tag, entry->repository[0] && entry->subject[0] ? "@" : "", entry->subject,
                entry->explanation[0] ? " (" : "", entry->explanation,
                entry->explanation[0] ? ")" : "");
    }
    return list->count - count;
}

static void write_totals_table(const struct gc_result *result, FILE *out)
{
    int width = (int)strlen("REPOSITORY");

    for (const struct gc_result_totals *totals = result->totals; totals; totals = totals->next)
        width = MAX(width, (int)strlen(totals->repository));
    fprintf(out, "  %-*s  %6s  %s\n", width, "REPOSITORY", "TAGS", "UNTAGGED");
    for (const struct gc_result_totals *totals = result->totals; totals; totals = totals->next)
        fprintf(out, "  %-*s  %6" PRIu64 "  %8" PRIu64 "%s\n", width, totals->repository,
                totals->tag_count, totals->manifest_count,
                totals->is_repository_removed ? "  and the repository" : "");
}

static void write_removals(const struct gc_coordinator_run *run, FILE *out)
{
    const struct gc_result *result = &run->result;
    const char *verb = run->job.dry_run ? "would remove" : "removed";
    const char *full_list = "the file regha/gc-removed in the storage has the list";

    if (result->totals && !run->job.wants_details &&
        result->removals.count + result->manifest_removals.count > GC_REMOVALS_SHOWN_MAX) {
        write_totals_table(result, out);
        fprintf(out, "%s\n",
                run->job.dry_run ? "for the list, add --details or --repository PATTERN"
                                 : full_list);
        return;
    }
    uint64_t omitted_count = write_removal_list(&result->removals, UINT64_MAX, verb, out);
    omitted_count +=
        write_removal_list(&result->manifest_removals, get_manifest_limit(result), verb, out);
    if (omitted_count > 0)
        fprintf(out, "  and %" PRIu64 " more; %s\n", omitted_count,
                run->job.dry_run ? "to see them, add --repository PATTERN" : full_list);
}

static void write_untagged_usage(const struct gc_coordinator_run *run, FILE *out)
{
    const uint64_t bytes = run->result.report.untagged_bytes;
    const bool do_expire = run->job.settings.untagged_retention_ns > 0;
    char size[WORLD_GC_SIZE_BYTES];

    if (bytes == 0)
        return;
    fprintf(out, "untagged images: %s; %s%s\n", world_gc_format_size(bytes, size),
            do_expire ? "they expire after gc.untagged" : "they stay",
            run->job.settings.retention_rule_count > 0 ? " unless a retention rule sets untagged"
                                                       : "");
    if (!do_expire)
        fputs("  To let gc delete them after 30 days, even if deployments pin their digests,\n"
              "  add untagged = \"720h\"; inside gc in regha.conf, and run reghactl apply.\n",
              out);
}

static void write_usage_table(const struct gc_coordinator_run *run, FILE *out)
{
    const struct gc_result *result = &run->result;
    int width = (int)strlen("REPOSITORY");

    for (size_t i = 0; i < result->stored_repository_count; i++)
        if (gc_result_is_reported(&run->job, result->repositories[i].name))
            width = MAX(width, (int)strlen(result->repositories[i].name));
    fprintf(out, "%-*s  %6s  %10s  %10s  %s\n", width, "REPOSITORY", "TAGS", "SIZE", "EXCLUSIVE",
            "LAST PUSH");
    for (size_t i = 0; i < result->stored_repository_count; i++) {
        const struct gc_repository_usage *usage = &result->repositories[i];
        char size[WORLD_GC_SIZE_BYTES], exclusive[WORLD_GC_SIZE_BYTES],
            time[DISPLAY_TIME_TEXT_BYTES];

        if (!gc_result_is_reported(&run->job, usage->name))
            continue;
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

static void write_images_table(const struct gc_result_list *list, FILE *out)
{
    int name_width = (int)strlen("REPOSITORY"), tag_width = (int)strlen("TAG");

    for (size_t i = 0; i < list->stored_count; i++) {
        name_width = MAX(name_width, (int)strlen(list->entries[i].repository));
        tag_width = MAX(tag_width, (int)strlen(list->entries[i].tag));
    }
    tag_width = MIN(tag_width, TAG_COLUMN_WIDTH_MAX);
    fprintf(out, "%-*s  %-*s  %-*s  %10s  PUSHED\n", name_width, "REPOSITORY", tag_width, "TAG",
            GC_OUTPUT_SHORT_DIGEST_LENGTH, "DIGEST", "SIZE");
    for (size_t i = 0; i < list->stored_count; i++) {
        const struct gc_result_entry *entry = &list->entries[i];
        char size[WORLD_GC_SIZE_BYTES], time[DISPLAY_TIME_TEXT_BYTES];

        fprintf(out, "%-*s  %-*s  %.*s  %10s  %.16s\n", name_width, entry->repository, tag_width,
                entry->tag, GC_OUTPUT_SHORT_DIGEST_LENGTH, entry->subject,
                world_gc_format_size(entry->bytes, size),
                display_format_local_time(entry->pushed_ns, time));
    }
    if (list->count > list->stored_count)
        fprintf(out, "and %" PRIu64 " more; to see them, give a narrower pattern\n",
                list->count - list->stored_count);
}

static const char *format_run(const struct gc_result_entry *entry,
                              char text[DISPLAY_TIME_TEXT_BYTES])
{
    const time_t start_s = (time_t)(entry->deleted_ns / NS_PER_S);
    struct tm utc;

    if (!entry->is_by_gc || !gmtime_r(&start_s, &utc) ||
        strftime(text, DISPLAY_TIME_TEXT_BYTES, GC_OUTPUT_RUN_FORMAT, &utc) == 0)
        return "";
    return text;
}

static void write_deleted_images_table(const struct gc_result_list *list, FILE *out)
{
    int width = (int)strlen("IMAGE");

    for (size_t i = 0; i < list->stored_count; i++)
        width = MAX(width,
                    (int)(strlen(list->entries[i].repository) + 1 + strlen(list->entries[i].tag)));
    if (list->stored_count > 0)
        fprintf(out, "%-*s  %-*s  %-16s  %-16s  %-16s  REASON\n", width, "IMAGE",
                GC_OUTPUT_SHORT_DIGEST_LENGTH, "DIGEST", "DELETED", "KEPT UNTIL", "RUN");
    for (size_t i = 0; i < list->stored_count; i++) {
        const struct gc_result_entry *entry = &list->entries[i];
        char deleted[DISPLAY_TIME_TEXT_BYTES], until[DISPLAY_TIME_TEXT_BYTES],
            run[DISPLAY_TIME_TEXT_BYTES];
        const int name_width =
            fprintf(out, "%s%s%s", entry->repository, entry->tag[0] ? ":" : "", entry->tag);

        fprintf(out, "%*s  %.*s  %-16.16s  %-16.16s  %-16s  %s\n", width - name_width, "",
                GC_OUTPUT_SHORT_DIGEST_LENGTH, entry->subject,
                display_format_local_time(entry->deleted_ns, deleted),
                entry->kept_until_ns > 0 ? display_format_local_time(entry->kept_until_ns, until)
                                         : "-",
                entry->is_by_gc ? format_run(entry, run) : "-", entry->explanation);
    }
    if (list->count > list->stored_count)
        fprintf(out, "and %" PRIu64 " more; to see them, add --repository PATTERN\n",
                list->count - list->stored_count);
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

static void write_json_flag(const char *name, bool value, FILE *out)
{
    fprintf(out, ",\"%s\":%s", name, value ? "true" : "false");
}

static void write_json_time(const char *name, int64_t time_ns, FILE *out)
{
    char time[DISPLAY_TIME_TEXT_BYTES];

    if (time_ns > 0)
        write_json_string(",", name, display_format_utc_time(time_ns, time), out);
    else
        fprintf(out, ",\"%s\":null", name);
}

/* `names` has the singular of the list's name, and the names of an entry's subject and explanation. */
static void write_json_list(const struct gc_result_list *list, const char *const names[3],
                            uint64_t limit, FILE *out)
{
    fprintf(out, ",\"%s_count\":%" PRIu64 ",\"%ss\":[", names[0], list->count, names[0]);
    for (size_t i = 0; i < MIN(list->stored_count, limit); i++) {
        const struct gc_result_entry *entry = &list->entries[i];

        write_json_string(i == 0 ? "{" : ",{", "repository", entry->repository, out);
        write_json_string(",", "tag", entry->tag, out);
        write_json_string(",", names[1], entry->subject, out);
        write_json_string(",", names[2], entry->explanation, out);
        if (entry->deleted_ns > 0) {
            write_json_time("deleted", entry->deleted_ns, out);
            write_json_time("kept_until", entry->kept_until_ns, out);
            write_json_string(",", "run", format_run(entry, (char[DISPLAY_TIME_TEXT_BYTES]){""}),
                              out);
        }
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

static void write_totals_json(const struct gc_result *result, FILE *out)
{
    fputs(",\"repository_totals\":[", out);
    for (const struct gc_result_totals *totals = result->totals; totals; totals = totals->next) {
        write_json_string(totals == result->totals ? "{" : ",{", "name", totals->repository, out);
        write_json_number("tags", totals->tag_count, out);
        write_json_number("untagged", totals->manifest_count, out);
        write_json_flag("removed", totals->is_repository_removed, out);
        fputc('}', out);
    }
    fputc(']', out);
}

static void write_usage_json(const struct gc_coordinator_run *run, FILE *out)
{
    const struct gc_result *result = &run->result;
    const char *opening = "{";

    write_json_number("stored_bytes", result->report.stored.bytes, out);
    write_json_number("garbage_bytes", result->report.garbage.bytes, out);
    write_json_number("untagged_bytes", result->report.untagged_bytes, out);
    write_unused_data_json(&result->report, out);
    write_json_number("repository_count", result->repository_count, out);
    fputs(",\"repositories\":[", out);
    for (size_t i = 0; i < result->stored_repository_count; i++) {
        const struct gc_repository_usage *usage = &result->repositories[i];

        if (!gc_result_is_reported(&run->job, usage->name))
            continue;
        write_json_string(opening, "name", usage->name, out);
        opening = ",{";
        write_json_number("tags", usage->tag_count, out);
        write_json_number("bytes", usage->bytes, out);
        write_json_number("exclusive_bytes", usage->exclusive_bytes, out);
        write_json_time("last_push", usage->last_push_ns, out);
        fputc('}', out);
    }
    fputc(']', out);
}

static void write_images_json(const struct gc_result_list *list, FILE *out)
{
    write_json_number("image_count", list->count, out);
    fputs(",\"images\":[", out);
    for (size_t i = 0; i < list->stored_count; i++) {
        const struct gc_result_entry *entry = &list->entries[i];

        write_json_string(i == 0 ? "{" : ",{", "repository", entry->repository, out);
        write_json_string(",", "tag", entry->tag, out);
        write_json_string(",", "digest", entry->subject, out);
        write_json_number("bytes", entry->bytes, out);
        write_json_time("pushed", entry->pushed_ns, out);
        fputc('}', out);
    }
    fputc(']', out);
}

static void write_json(const struct gc_coordinator_run *run, FILE *out)
{
    static const char *const problem_names[] = {"offender", "problem", "remedy"};
    static const char *const removal_names[] = {"removal", "digest", "reason"};
    static const char *const manifest_names[] = {"untagged_removal", "digest", "reason"};
    const struct gc_result *result = &run->result;
    const struct gc_report *report = &result->report;
    /* A dry run of a repair counts what it would delete in `deleted`. */
    const struct gc_blob_totals *freed =
        run->job.dry_run && run->job.task == GC_TASK_COLLECT && report->phase == GC_PHASE_DONE
            ? &report->garbage
            : &report->deleted;

    write_json_list(&result->problems, problem_names, get_problem_limit(run), out);
    if (run->job.task == GC_TASK_USAGE) {
        if (report->phase == GC_PHASE_DONE)
            write_usage_json(run, out);
        return;
    }
    if (run->job.task == GC_TASK_IMAGES) {
        if (report->phase == GC_PHASE_DONE)
            write_images_json(&result->images, out);
        return;
    }
    if (run->job.task == GC_TASK_UNDELETE) {
        write_json_list(&result->removals,
                        (const char *const[]){"image", "digest",
                                              gc_message_only_lists(&run->job) ? "reason" : "note"},
                        UINT64_MAX, out);
        write_json_flag("changed", !run->job.dry_run && result->removals.count > 0, out);
        return;
    }
    write_json_list(&result->removals, removal_names, UINT64_MAX, out);
    write_json_flag("changed", report->may_have_deleted_objects, out);
    write_json_number("freed_bytes", freed->bytes, out);
    write_json_number("freed_blobs", freed->blobs, out);
    write_json_flag("needs_confirmation", report->retention_warning[0] != '\0', out);
    write_json_string(",", "confirmation_reason", report->retention_warning, out);
    if (run->job.task == GC_TASK_VERIFY) {
        write_json_number("tags", report->tag_count, out);
        write_json_number("damaged_tags", report->damaged_tag_count, out);
        write_json_number("untagged_images", report->untagged_manifests, out);
        write_json_number("damaged_untagged_images", report->damaged_untagged_count, out);
        write_json_flag("deep", run->job.is_deep, out);
        write_json_string(",", "not_checked", run->job.is_deep ? "" : NOT_CHECKED_WITHOUT_DEEP,
                          out);
    } else {
        write_unused_data_json(report, out);
        write_json_number("restored_objects", report->restored_key_count, out);
        write_json_list(&result->manifest_removals, manifest_names, get_manifest_limit(result),
                        out);
        write_totals_json(result, out);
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
    if (run->job.task == GC_TASK_USAGE && run->result.report.phase == GC_PHASE_DONE) {
        write_usage_table(run, call->out);
        write_untagged_usage(run, call->out);
    }
    if (run->job.task == GC_TASK_IMAGES && run->result.report.phase == GC_PHASE_DONE)
        write_images_table(&run->result.images, call->out);
    const bool is_undelete = run->job.task == GC_TASK_UNDELETE;
    if (is_undelete && gc_message_only_lists(&run->job))
        write_deleted_images_table(&run->result.removals, call->out);
    fprintf(call->out, "%s\n", summary);
    if (run->job.task == GC_TASK_VERIFY && run->job.dry_run &&
        run->result.report.retention_warning[0] != '\0')
        fprintf(call->out, "a real repair needs --confirm: %s\n",
                run->result.report.retention_warning);
    if (!is_undelete)
        write_removals(run, call->out);
    else if (!gc_message_only_lists(&run->job))
        write_removal_list(&run->result.removals, UINT64_MAX,
                           run->job.dry_run ? "would restore" : "restored", call->out);
    write_problems(&run->result.problems, get_problem_limit(run), call->out);
    if (run->job.task == GC_TASK_VERIFY && !run->job.is_deep &&
        run->result.report.phase == GC_PHASE_DONE)
        fputs("not checked: " NOT_CHECKED_WITHOUT_DEEP "\n", call->out);
    return status;
}
