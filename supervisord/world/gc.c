/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/gc.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void world_gc_record_outcome(struct world_gc *gc, enum gc_outcome outcome, int64_t wall_ns)
{
    if (outcome == GC_OUTCOME_ABANDONED)
        gc_schedule_reset(&gc->schedule);
    if (outcome != GC_OUTCOME_COLLECTED && outcome != GC_OUTCOME_RETENTION_SKIPPED)
        return;
    gc->is_failure_handled = true;
    if (outcome == GC_OUTCOME_COLLECTED) {
        gc->is_retention_skipped = false;
        gc->lag.completed_ns = wall_ns;
    }
    gc_schedule_reset(&gc->schedule);
}

static void write_count_with_noun(FILE *out, const char *prefix, uint64_t count, const char *noun)
{
    fprintf(out, "%s%" PRIu64 " %s%s", prefix, count, noun, count == 1 ? "" : "s");
}

const char *world_gc_format_size(uint64_t bytes, char text[WORLD_GC_SIZE_BYTES])
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    double size = (double)bytes;
    size_t unit = 0;

    for (; size >= 1024; unit++)
        size /= 1024;
    snprintf(text, WORLD_GC_SIZE_BYTES, "%.*f %s", unit > 0, size, units[unit]);
    return text;
}

static void write_blob_totals(FILE *out, const char *prefix, const struct gc_blob_totals *totals)
{
    char size[WORLD_GC_SIZE_BYTES];

    fprintf(out, "%s%s", prefix, world_gc_format_size(totals->bytes, size));
    write_count_with_noun(out, " in ", totals->blobs, "blob");
}

static void write_removals(FILE *out, const struct gc_report *report, bool dry_run)
{
    const char *prefix = dry_run ? "; would remove " : "; removed ";
    char size[WORLD_GC_SIZE_BYTES];

    if (report->removed_tag_count > 0)
        write_count_with_noun(out, prefix, report->removed_tag_count, "tag");
    if (report->removed_repository_count > 0)
        fprintf(out, "%s%" PRIu64 " %s", prefix, report->removed_repository_count,
                report->removed_repository_count == 1 ? "repository" : "repositories");
    if (report->abandoned_upload_count > 0) {
        write_count_with_noun(out, prefix, report->abandoned_upload_count, "abandoned upload");
        fprintf(out, " (%s)", world_gc_format_size(report->abandoned_upload_bytes, size));
    }
}

static void write_gc_result(FILE *out, const struct gc_report *report, bool dry_run)
{
    const struct gc_blob_totals *freed_totals = dry_run ? &report->garbage : &report->deleted;

    write_blob_totals(out, dry_run ? "would free " : "freed ", freed_totals);
    if (freed_totals->manifests > 0)
        write_count_with_noun(out, " with ", freed_totals->manifests, "untagged manifest");
    write_blob_totals(out, ", out of ", &report->stored);
    write_removals(out, report, dry_run);
    if (report->retention_warning[0] != '\0')
        fprintf(out, "; %s gc --confirm: %s",
                dry_run ? "a real run needs" : "retention was skipped and needs",
                report->retention_warning);
    if (report->undoable.blobs > 0)
        write_blob_totals(out, "; kept for gc.keep_deleted: ", &report->undoable);
    if (report->restored_key_count > 0)
        write_count_with_noun(out, "; restored for concurrent pushes: ", report->restored_key_count,
                              "object");
    if (report->tags_in_grace_period > 0)
        write_count_with_noun(
            out, "; kept for gc.grace, despite retention: ", report->tags_in_grace_period, "tag");
    if (report->blobs_in_grace_period > 0)
        write_count_with_noun(out, "; kept as newer than gc.grace: ", report->blobs_in_grace_period,
                              "blob");
    if (report->untagged_manifests > 0)
        write_count_with_noun(out, "; kept without a tag: ", report->untagged_manifests,
                              "manifest");
    if (report->is_bucket_versioned)
        fputs("; the bucket is versioned, so space is freed only when the old versions expire",
              out);
}

static void write_summary(FILE *out, const struct world_gc *gc)
{
    const struct gc_report *report = &gc->report;

    if (report->phase == GC_PHASE_STARTING) {
        fprintf(out, "the collector is starting%s%s", report->reason[0] ? "; waiting for " : "",
                report->reason);
    } else if (report->phase == GC_PHASE_MARKING) {
        write_count_with_noun(out, "marking: found ", report->stored.blobs, "blob");
        write_count_with_noun(out, ", read ", report->stored.manifests, "manifest");
    } else if (report->phase == GC_PHASE_SWEEPING) {
        write_blob_totals(out, "to be freed: ", &report->garbage);
        write_blob_totals(out, "; so far ", &report->deleted);
        write_removals(out, report, false);
    } else if (report->phase == GC_PHASE_DONE) {
        write_gc_result(out, report, gc->dry_run);
    } else if (report->phase == GC_PHASE_FAILED && report->may_have_deleted_objects) {
        write_blob_totals(out, "failed after freeing at least ", &report->deleted);
        write_removals(out, report, false);
        fprintf(out, ": %s", report->reason);
    } else if (report->phase == GC_PHASE_FAILED) {
        fprintf(out, "nothing was deleted: %s", report->reason);
    }
}

const char *world_gc_format_summary(const struct world_gc *gc, char text[WORLD_GC_SUMMARY_BYTES])
{
    FILE *out = fmemopen(memset(text, 0, WORLD_GC_SUMMARY_BYTES), WORLD_GC_SUMMARY_BYTES - 1, "w");

    if (out) {
        write_summary(out, gc);
        fclose(out);
    }
    return text;
}

void world_gc_record_cache_size(struct world_cache *cache, const struct gc_report *report,
                                int64_t wall_ns)
{
    const uint64_t mib = UINT64_C(1) << 20;

    if (report->phase != GC_PHASE_DONE && report->stored.bytes == 0)
        return;
    cache->size_mib = (uint32_t)((report->stored.bytes - report->deleted.bytes + mib - 1) / mib);
    cache->measured_s = (uint32_t)(wall_ns / NS_PER_S);
}

const char *world_gc_format_cache_size(const struct world_cache *cache, int limit_mib,
                                       char text[WORLD_GC_CACHE_SIZE_BYTES])
{
    char size[WORLD_GC_SIZE_BYTES], limit[WORLD_GC_SIZE_BYTES];

    world_gc_format_size((uint64_t)cache->size_mib << 20, size);
    world_gc_format_size((uint64_t)limit_mib << 20, limit);
    if (cache->measured_s == 0)
        snprintf(text, WORLD_GC_CACHE_SIZE_BYTES, "not measured");
    else if (limit_mib == 0)
        snprintf(text, WORLD_GC_CACHE_SIZE_BYTES, "%s, no limit", size);
    else
        snprintf(text, WORLD_GC_CACHE_SIZE_BYTES, "%s of %s", size, limit);
    return text;
}
