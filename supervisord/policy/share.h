/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share - which nodes get connections of a shared port, and when a node that leaves is done.
 *
 * Pure. Two questions are kept apart, for a wrong answer costs very differently. A node gets *new*
 * connections only while nothing speaks against it: the first missed frame is enough to stop that, and
 * costs nothing if it was only late. It is *in the ring*, where its running connections find it, until
 * its kernel no longer answers test packets: after that its clients' connections are ended.
 */
#ifndef SUPERVISORD_POLICY_SHARE_H
#define SUPERVISORD_POLICY_SHARE_H

#include "base/monotime.h"
#include "vrrp/message.h"

enum share_state {
    SHARE_ABSENT,    /* it has not said that it shares the port, as an older regha does not */
    SHARE_PATH_DOWN, /* it is heard, but no test packet comes back */
    SHARE_LOST,      /* neither frames nor test packets */
    SHARE_SUSPECT,   /* in the ring, as are all that follow; a frame or an answer is late */
    SHARE_STANDBY,   /* it is well, and takes no new connections */
    SHARE_SERVING,
    SHARE_STATES,
};

/* Another node. */
struct share_evidence {
    bool has_address;     /* it has told one lately */
    bool reports_serving; /* in its last news */
    bool is_skipped;      /* it has other addresses; or it is a reserve, and a better node serves */
    bool is_reachable;    /* its frames */
    bool is_late;         /* a frame or advert is missing, or its news are old */
    bool is_unmanaged;    /* its reghad has been away for as long as a drain may take */
    bool has_returned;    /* a moment ago: its own ring may still be empty */
    bool is_starting_up;  /* this reghad: a node that is not tested yet may have connections */
    enum vrrp_ring_path path;
};

enum share_state share_evaluate(const struct share_evidence *evidence);

static inline bool share_is_in_ring(enum share_state state)
{
    return state >= SHARE_SUSPECT;
}

/* This node, once it takes no new connections. */
struct share_leave {
    struct monotime since;     /* 0: it does not leave */
    struct monotime last_busy; /* when data last flowed or waited */
    int64_t limit_ns;
};

/* Less in a second is the talk of probes and idle clients. */
#define SHARE_BUSY_BYTES 16384
/* Counters come each second, and a client may think between two requests. */
#define SHARE_QUIET_NS (2500 * NS_PER_MS)

/* Until when its service runs on for the connections that it has; 0: it does not leave. */
struct monotime share_leave_end(const struct share_leave *leave);

/*
 * This node, while its own firewall may drop the connections that it is handed; test packets do not come
 * that far. It takes none for a while, and for twice as long if the next ones fare no better.
 */
struct share_syn_backoff {
    uint64_t counted; /* unanswered SYNs that have been judged */
    struct monotime until;
    int64_t backoff_ns;
};

#define SHARE_SYN_BACKOFF_THRESHOLD 3 /* one client sends so many in three seconds */
#define SHARE_SYN_BACKOFF_NS        (60 * NS_PER_S)
#define SHARE_SYN_BACKOFF_MAX_NS    (64 * SHARE_SYN_BACKOFF_NS)

/* `unanswered`: SYNs since the last one that was answered. Returns whether a rest begins. */
bool share_syn_backoff_update(struct share_syn_backoff *backoff, uint64_t unanswered,
                              struct monotime now);

const char *share_state_name(enum share_state state);

#endif
