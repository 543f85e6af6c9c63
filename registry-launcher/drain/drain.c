/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/drain/drain.h"

struct registry_drain registry_drain_begin(int64_t timeout_ns, struct monotime now)
{
    return (struct registry_drain){.is_active = true,
                                   .started_at = now,
                                   .last_progress_at = now,
                                   .deadline = monotime_add(now, timeout_ns)};
}

void registry_drain_shorten(struct registry_drain *drain, struct monotime deadline)
{
    if (!drain->sigkill_sent)
        drain->deadline = monotime_min(drain->deadline, deadline);
}

static void end_as_stalled(struct registry_drain *drain, struct monotime now)
{
    drain->is_stalled = true;
    drain->deadline = now;
}

void registry_drain_record_activity(struct registry_drain *drain,
                                    const struct registry_drain_activity *activity,
                                    int64_t stall_timeout_ns, struct monotime now)
{
    if (!drain->is_active || drain->sigkill_sent)
        return;
    /* A client is silent while the storage commits its layer, which can take minutes. */
    if (!activity->is_known || (activity->client_count > 0 && activity->awaits_storage))
        drain->last_progress_at = now;
    else if (activity->client_count > 0)
        drain->last_progress_at = monotime_add(now, -activity->idle_ns);
    drain->client_count = activity->client_count;
    drain->idle_ns = monotime_since(drain->last_progress_at, now);
    if (stall_timeout_ns > 0 && drain->idle_ns >= stall_timeout_ns)
        end_as_stalled(drain, now);
}

void registry_drain_evict_idlest(struct registry_drain drains[REGISTRY_SLOT_COUNT],
                                 struct monotime now)
{
    struct registry_drain *idlest = NULL;
    size_t count = 0;

    for (struct registry_drain *drain = drains; drain < drains + REGISTRY_SLOT_COUNT; drain++) {
        if (!drain->is_active || drain->sigkill_sent || drain->is_stalled)
            continue;
        count++;
        if (idlest == NULL || drain->idle_ns > idlest->idle_ns)
            idlest = drain;
    }
    if (count > REGISTRY_DRAIN_CROWDED_COUNT && idlest->idle_ns >= REGISTRY_DRAIN_CROWDED_STALL_NS)
        end_as_stalled(idlest, now);
}

bool registry_drain_take_kill(struct registry_drain *drain, struct monotime now)
{
    if (!drain->is_active || !monotime_is_deadline_reached(drain->deadline, now))
        return false;
    drain->sigkill_sent = true;
    drain->deadline = monotime_add(now, REGISTRY_DRAIN_KILL_RETRY_NS);
    return true;
}
