/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "supervisord/commands/command_table.h"
#include "supervisord/core/gc_lead.h"

#define PATIENCE_NS (7 * 24 * NS_PER_HOUR)

struct wish {
    const char *registry; /* NULL: the only one */
    bool dry_run, readonly, stop;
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
    return is_right && !(wish->stop && (wish->dry_run || wish->readonly || wish->untagged_ns));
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
    return command_call_end(
        call, wish.stop || registry->gc.report.phase == GC_PHASE_DONE ? WORLD_DONE : WORLD_FAILED,
        "%s", words);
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
    struct gc_job job = {
        .settings = registry->settings.gc, .dry_run = wish.dry_run, .readonly = wish.readonly};
    if (wish.untagged_ns > 0)
        job.settings.untagged_ns = wish.untagged_ns;
    if (wish.stop && !registry->gc.is_running)
        return command_call_end(call, WORLD_PRECONDITION, "no collection runs on this node");
    if (wish.stop)
        gc_lead_stop(core);
    else if (gc_lead_start(core, registry, job, call->now, &err) < 0)
        return command_call_end(call, WORLD_PRECONDITION, "nothing was deleted: %s",
                                words_clean(err.text));
    return command_call_wait(call, has_ended, PATIENCE_NS, "the collector is told");
}
