/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/space.h"

#include <inttypes.h>

#define AMOUNT_TEXT_BYTES 32
/* Root needs a moment to find the store's directories after reghad has started. */
#define DISCOVERY_GRACE_NS (10 * NS_PER_S)

static_assert(AMOUNT_TEXT_BYTES >= WORLD_GC_SIZE_BYTES, "an amount can be a size");

static const char *format_amount(const struct free_space_verdict *verdict, uint64_t amount,
                                 char text[AMOUNT_TEXT_BYTES])
{
    if (!verdict->is_about_inodes)
        return world_gc_format_size(amount, text);
    snprintf(text, AMOUNT_TEXT_BYTES, "%" PRIu64 " inodes", amount);
    return text;
}

static void report_disk(struct health_report *report, const struct world_registry *registry,
                        const struct world_disk *disk)
{
    const struct store_kind_info *kind = store_kind_get(registry->settings.store.kind);
    const struct free_space_verdict *verdict = &disk->verdict;
    char free_text[AMOUNT_TEXT_BYTES], limit[AMOUNT_TEXT_BYTES], delay[96] = "";

    format_amount(verdict, verdict->free, free_text);
    if (kind->reclaim_delay_minutes > 0)
        snprintf(delay, sizeof(delay), "; %s frees deleted data after about %u minutes",
                 kind->product, kind->reclaim_delay_minutes);
    if (verdict->refuse_below == 0 || registry->settings.is_pull_through_cache)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SPACE_LOW,
                                "the storage is nearly full: %s has %s free", disk->path,
                                free_text);
    else if (verdict->level == FREE_SPACE_LOW)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SPACE_LOW,
            "the storage is nearly full: %s has %s free, and pushes are refused below %s",
            disk->path, free_text, format_amount(verdict, verdict->refuse_below, limit));
    else
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_FULL,
            "the storage is full: %s has %s free, and pushes are refused until it has %s%s",
            disk->path, free_text, format_amount(verdict, verdict->resume_at, limit), delay);
}

/* Reports the fullest disk and the first unmeasured one, because disks usually fill up together. */
static void check_local_disks(struct health_report *report, const struct world_registry *registry)
{
    const struct world_space *space = &registry->space;
    const struct world_disk *fullest = NULL, *unmeasured = NULL;

    for (size_t i = 0; i < space->disk_count; i++) {
        const struct world_disk *disk = &space->disks[i];

        if (disk->verdict.level > (fullest ? fullest->verdict.level : FREE_SPACE_OK))
            fullest = disk;
        if (!unmeasured && disk->error[0] != '\0')
            unmeasured = disk;
    }
    if (fullest)
        report_disk(report, registry, fullest);
    if (unmeasured)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_STORAGE_SPACE_UNKNOWN,
                                "cannot measure the free space of %s: %s", unmeasured->path,
                                unmeasured->error);
    else if (space->disk_count == 0 && registry->settings.store.needs_disk_discovery &&
             monotime_since(report->world->started_at, report->now) > DISCOVERY_GRACE_NS)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_STORAGE_SPACE_UNKNOWN,
                                "cannot find the directories of %s on this node, so their free "
                                "space is not watched",
                                store_kind_get(registry->settings.store.kind)->product);
}

static void report_refusal_for_peer(struct health_report *report, const struct world_space *space)
{
    const struct world_node *node = world_find_node(report->world, space->worst_node);
    enum health_code code = HEALTH_CODE_STORAGE_FULL;
    const char *state = "is full";

    if (space->worst_level == FREE_SPACE_LOSING_WRITES) {
        code = HEALTH_CODE_STORAGE_LOSES_WRITES;
        state = "loses writes";
    } else if (space->worst_level == FREE_SPACE_FULL && node && node->status.replica.is_stale) {
        code = HEALTH_CODE_STORAGE_SERVER_STALE;
        state = "must catch up";
    }
    report->fault = HEALTH_FAULT_PUSHES_REFUSED;
    health_report_add_issue(report, HEALTH_DEGRADED, code,
                            "pushes are refused, because the storage %s on %s", state,
                            space->worst_node);
}

void health_space_report_issues(struct health_report *report, const struct world_registry *registry)
{
    const struct world_space *space = &registry->space;
    const char *name = registry->settings.params.name;

    health_report_set_current_object(report, "registry", name);
    check_local_disks(report, registry);
    if (space->level == FREE_SPACE_LOSING_WRITES &&
        report->world->replica.reaction != REPLICA_REACTION_REFUSE_PUSHES)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_LOSES_WRITES,
                                "the storage acknowledges writes that cannot be read back, so "
                                "pushes are refused");
    if (!space->decision.refuses_pushes)
        return;
    /* The peer's own issue has the details, but arrives up to a second later, if there is room. */
    health_report_set_peer_object(report, "registry", name);
    if (space->level < FREE_SPACE_FULL && space->worst_level >= FREE_SPACE_FULL)
        report_refusal_for_peer(report, space);
}
