/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * liveness - whether another node is alive, judged by its peer frames and its adverts.
 *
 * Pure. A node sends frames all the time, and adverts while it is Active. The first one of either
 * kind that is late is reported at once, long before the node counts as silent: reghad then asks
 * the storage peer on that host, which takes time, and the circuit breaker counts the silence from
 * the moment at which that packet was due. An orderly end is not silence.
 *
 * An Active sends frames more often (vrrp/timers), so its end is noticed sooner. It counts as
 * unreachable no sooner than other nodes: that depends on the heartbeat alone.
 */
#ifndef VRRP_PROTOCOL_LIVENESS_H
#define VRRP_PROTOCOL_LIVENESS_H

#include "base/monotime.h"

/* All zero: never heard. */
struct vrrp_liveness {
    struct monotime last_frame, last_advert; /* the last ones; 0: none is due */
    int64_t frame_interval_ns, frame_timeout_ns;
    int64_t advert_interval_ns;
};

struct vrrp_liveness_view {
    struct monotime
        missed_at;  /* when the first one was due that did not come; 0: none is missing */
    bool reachable; /* a frame came within its patience */
    bool silent;    /* no frame did; or three adverts are missing, and no frame came since */
};

/*
 * A frame was accepted: the next one is due after `next_ns`, and without any for `patience_ns` the
 * node is silent.
 */
void vrrp_liveness_record_frame(struct vrrp_liveness *liveness, int64_t next_ns, int64_t timeout_ns,
                                struct monotime now);

/* An advert was accepted; `every_ns` 0: it resigned, and no further one is due. */
void vrrp_liveness_record_advert(struct vrrp_liveness *liveness, int64_t interval_ns,
                                 struct monotime received_at);

struct vrrp_liveness_view vrrp_liveness_evaluate(const struct vrrp_liveness *liveness,
                                                 struct monotime now);

/* When the view changes if nothing comes; MONOTIME_NEVER: it stays. */
struct monotime vrrp_liveness_deadline(const struct vrrp_liveness *liveness, struct monotime now);

#endif
