/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "supervisord/commands/command_table.h"
#include "supervisord/console/field_table.h"
#include "supervisord/core/gc_lead.h"

#define PATIENCE_NS (7 * 24 * NS_PER_HOUR)

struct wish {
    const char *registry; /* NULL: the only one */
    bool dry_run, readonly, remove_dangling_tags, stop;
    int64_t untagged_ns; /* 0: as configured */
};

static bool read_wish(const struct command_call *call, struct wish *wish)
{
    bool is_right = true;

    for (size_t at = 0; at < call->count && is_right; at++) {
        const char *word = call->arguments[at];

        if (strcmp(word, "--dry-run") == 0)
            wish->dry_run = true;
        else if (strcmp(word, "--readonly") == 0)
            wish->readonly = true;
        else if (strcmp(word, "--remove-dangling-tags") == 0)
            wish->remove_dangling_tags = true;
        else if (strcmp(word, "--stop") == 0)
            wish->stop = true;
        else if (strcmp(word, "--untagged") == 0)
            is_right = ++at < call->count &&
                       duration_parse(call->arguments[at], &wish->untagged_ns) == 0 &&
                       wish->untagged_ns >= NS_PER_S;
        else if (word[0] != '-' && !wish->registry)
            wish->registry = word;
        else
            is_right = false;
    }
    return is_right && !(wish->stop && (wish->dry_run || wish->readonly ||
                                        wish->remove_dangling_tags || wish->untagged_ns));
}

static void write_offenders(const struct gc_lead_offenders *offenders, uint64_t count, FILE *out)
{
    for (size_t i = 0; i < MIN(count, GC_LEAD_OFFENDERS_KEPT); i++) {
        const struct gc_offender *offender = &offenders->first[i];

        fprintf(out, "  %s%s%s: %s\n    remedy: %s\n",
                offender->repository[0] ? offender->repository : "storage",
                offender->tag[0] ? ":" : "", offender->tag, offender->problem, offender->remedy);
    }
    if (count > GC_LEAD_OFFENDERS_KEPT)
        fprintf(out, "  and %llu more; the log of reghad has all %llu\n",
                (unsigned long long)(count - GC_LEAD_OFFENDERS_KEPT), (unsigned long long)count);
}

static void write_json_member(const char *prefix, const char *name, const char *value, FILE *out)
{
    fprintf(out, "%s\"%s\":", prefix, name);
    field_table_write_json_text(value, out);
}

static void write_json_offenders(const struct gc_lead_offenders *offenders, uint64_t count,
                                 FILE *out)
{
    fprintf(out, ",\"offender_count\":%llu,\"offenders\":[", (unsigned long long)count);
    for (size_t i = 0; i < MIN(count, GC_LEAD_OFFENDERS_KEPT); i++) {
        write_json_member(i == 0 ? "{" : ",{", "repository", offenders->first[i].repository, out);
        write_json_member(",", "tag", offenders->first[i].tag, out);
        write_json_member(",", "problem", offenders->first[i].problem, out);
        write_json_member(",", "remedy", offenders->first[i].remedy, out);
        fputc('}', out);
    }
    fputc(']', out);
}

/* Writes the answer as text or JSON, and returns `result`. `offenders` may be NULL. */
static int write_result(struct command_call *call, int result, const char *text,
                        const struct gc_lead_offenders *offenders)
{
    const uint64_t count = offenders ? offenders->count : 0;

    if (!call->json) {
        fprintf(call->out, "%s\n", text);
        write_offenders(offenders, count, call->out);
        return result;
    }
    write_json_member("{", "result", world_result_name((enum world_result)result), call->out);
    write_json_member(",", "text", text, call->out);
    write_json_offenders(offenders, count, call->out);
    return command_call_end(call, result, "}");
}

static int has_ended(struct command_call *call)
{
    struct wish wish = {.registry = NULL};
    char words[WORLD_GC_WORDS_BYTES];

    (void)read_wish(call, &wish);
    const struct world_registry *registry = command_call_registry(call, wish.registry);
    if (!registry)
        return WORLD_FAILED;
    world_gc_words(&registry->gc, words);
    if (registry->gc.is_running) {
        snprintf(call->wait.sentence, sizeof(call->wait.sentence), "%.127s", words);
        return COMMAND_WAITS;
    }
    return write_result(
        call, wish.stop || registry->gc.report.phase == GC_PHASE_DONE ? WORLD_DONE : WORLD_FAILED,
        words, gc_lead_offenders(call->desk->core, registry->settings.params.name));
}

int command_gc_run(struct command_call *call)
{
    struct core *core = call->desk->core;
    struct wish wish = {.registry = NULL};
    struct err err;

    if (!read_wish(call, &wish))
        return command_call_end(call, WORLD_USAGE, "usage: gc %s; AGE is as 720h, at least 1s",
                                call->row->arguments);
    struct world_registry *registry = command_call_registry(call, wish.registry);
    if (!registry)
        return WORLD_USAGE;
    struct gc_job job = {.settings = registry->settings.gc,
                         .dry_run = wish.dry_run,
                         .readonly = wish.readonly,
                         .remove_dangling_tags = wish.remove_dangling_tags};
    if (wish.untagged_ns > 0)
        job.settings.untagged_ns = wish.untagged_ns;
    if (wish.stop && !registry->gc.is_running)
        return write_result(call, WORLD_PRECONDITION, "no collection runs on this node", NULL);
    if (wish.stop) {
        gc_lead_stop(core);
    } else if (gc_lead_start(core, registry, job, call->now, &err) < 0) {
        char text[WORLD_GC_WORDS_BYTES];

        snprintf(text, sizeof(text), "nothing was deleted: %s", words_clean(err.text));
        return write_result(call, WORLD_PRECONDITION, text, NULL);
    }
    return command_call_wait(call, has_ended, PATIENCE_NS, "the collector is told");
}
