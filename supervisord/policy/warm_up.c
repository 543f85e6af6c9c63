/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/warm_up.h"

bool warm_up_update(struct warm_up *warm_up, const struct warm_up_inputs *inputs,
                    struct monotime now)
{
    const bool has_outage = warm_up->answered_before_outage_at.ns != 0;

    if (inputs->is_down && !has_outage)
        warm_up->answered_before_outage_at = inputs->answered_at;
    /* A breaker also closes on a silent peer, so only a new answer ends the outage. */
    if (!inputs->is_down && has_outage &&
        inputs->answered_at.ns > warm_up->answered_before_outage_at.ns)
        *warm_up = (struct warm_up){.ends_at = monotime_add(now, inputs->duration_ns)};
    return !monotime_is_deadline_reached(warm_up->ends_at, now);
}
