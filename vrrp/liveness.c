/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/liveness.h"

#include <stddef.h>

#include "base/macro.h"

/* In quarters of an interval after the last one: when the next one is late, and when three are
 * lost. */
#define LATE_QUARTERS         5
#define ADVERTS_LOST_QUARTERS 13 /* no sooner than an Active_Down_Interval without skew */
/* A frame with news leaves shortly before a heartbeat, and that one may be late like any other. */
#define FRAME_LATE_MIN_NS (25 * NS_PER_MS / 2)

static struct monotime after(struct monotime last, int64_t every_ns, int64_t quarters)
{
    return last.ns == 0 ? MONOTIME_NEVER : monotime_add(last, every_ns * quarters / 4);
}

static struct monotime frame_due(const struct vrrp_liveness *liveness)
{
    return after(liveness->frame, liveness->frame_next_ns, 4);
}

static struct monotime frame_late(const struct vrrp_liveness *liveness)
{
    const struct monotime least = monotime_add(frame_due(liveness), FRAME_LATE_MIN_NS);
    const struct monotime late = after(liveness->frame, liveness->frame_next_ns, LATE_QUARTERS);

    return late.ns < least.ns ? least : late;
}

static struct monotime advert_due(const struct vrrp_liveness *liveness)
{
    return after(liveness->advert, liveness->advert_every_ns, 4);
}

static struct monotime advert_late(const struct vrrp_liveness *liveness)
{
    return after(liveness->advert, liveness->advert_every_ns, LATE_QUARTERS);
}

void vrrp_liveness_frame(struct vrrp_liveness *liveness, int64_t next_ns, int64_t patience_ns,
                         struct monotime now)
{
    const struct monotime late = after(liveness->advert, liveness->advert_every_ns, 8);

    liveness->frame = now;
    liveness->frame_next_ns = next_ns;
    liveness->frame_patience_ns = patience_ns;
    if (monotime_reached(late, now))
        liveness->advert.ns = 0; /* it is alive, and no longer Active */
}

void vrrp_liveness_advert(struct vrrp_liveness *liveness, int64_t every_ns, struct monotime heard)
{
    liveness->advert = every_ns > 0 ? heard : (struct monotime){0};
    liveness->advert_every_ns = every_ns;
}

static struct monotime frames_end(const struct vrrp_liveness *liveness)
{
    return liveness->frame.ns == 0 ? MONOTIME_NEVER
                                   : monotime_add(liveness->frame, liveness->frame_patience_ns);
}

static struct monotime adverts_end(const struct vrrp_liveness *liveness)
{
    return after(liveness->advert, liveness->advert_every_ns, ADVERTS_LOST_QUARTERS);
}

struct vrrp_liveness_view vrrp_liveness_judge(const struct vrrp_liveness *liveness,
                                              struct monotime now)
{
    const bool frames_ended = monotime_reached(frames_end(liveness), now);
    /* One process sends both: a frame after the missing advert says that it is alive. */
    const bool adverts_ended = monotime_reached(adverts_end(liveness), now) &&
                               liveness->frame.ns < advert_due(liveness).ns;
    struct monotime missed = MONOTIME_NEVER;

    if (monotime_reached(frame_late(liveness), now))
        missed = frame_due(liveness);
    if (monotime_reached(advert_late(liveness), now))
        missed = monotime_earlier(missed, advert_due(liveness));
    return (struct vrrp_liveness_view){
        .missed.ns = missed.ns == MONOTIME_NEVER.ns ? 0 : missed.ns,
        .reachable = liveness->frame.ns != 0 && !frames_ended,
        .silent = frames_ended || adverts_ended,
    };
}

struct monotime vrrp_liveness_deadline(const struct vrrp_liveness *liveness, struct monotime now)
{
    const struct monotime changes[] = {frame_late(liveness), frames_end(liveness),
                                       advert_late(liveness), adverts_end(liveness)};
    struct monotime next = MONOTIME_NEVER;

    for (size_t at = 0; at < ARRAY_SIZE(changes); at++)
        if (!monotime_reached(changes[at], now))
            next = monotime_earlier(next, changes[at]);
    return next;
}
