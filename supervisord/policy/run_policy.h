/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run_policy - whether a registry shall run on this node, and which one purges uploads.
 *
 * Pure, and the only place that decides it: from the role's verdict on the router that the registry
 * follows, its mode, the operator's word, and what is still awaited. A registry that was found
 * running goes on while there is no verdict. One whose configuration nobody understands runs all
 * the same: a degraded registry beats none.
 */
#ifndef SUPERVISORD_RUN_POLICY_H
#define SUPERVISORD_RUN_POLICY_H

#include <stdbool.h>

#include "base/monotime.h"

/* Purging moves with the Active role only once that has stayed: for that a process is replaced. */
#define RUN_POLICY_SETTLED_NS (10 * 60 * NS_PER_S)

/* A registry's `mode`: which nodes run it. */
enum run_mode {
    RUN_MODE_ACTIVE_STANDBY,
    RUN_MODE_ACTIVE_ACTIVE,
};

struct run_policy_evidence {
    enum run_mode mode;
    bool is_decided;      /* the router's state counts */
    bool is_electing;     /* nobody is known to be Active */
    bool in_startup_hold; /* first results are awaited: no verdict yet */
    bool run;             /* the verdict for what runs on the Active node only */
    bool candidate;       /* the verdict: this node may serve */
    bool store_stop;      /* the verdict: nothing runs, for the store's sake */
    bool is_lingering;    /* the role went a moment ago and may come back */
    bool is_finishing;    /* the node leaves, and has connections at the shared port */
    bool facts_pending;   /* its own configuration is being read */
    bool bundle_pending;  /* the nodes have not agreed yet on the files that it is to run with */
    bool is_gc_paused;    /* a collector of garbage relies on it that nothing runs */
    bool is_stopped_by_operator; /* by people, on this node */
    bool
        stops_for_handover; /* new connections wait: what is under way ends before the addresses go */
    bool wanted;            /* so far */
    bool found_running;     /* the launcher was told to run it, by us or by a reghad before */
};

/* Why it runs or does not; the first that holds. */
enum run_reason {
    RUN_GC_PAUSED,
    RUN_STOPPED_BY_OPERATOR,
    RUN_HANDED_OVER,
    RUN_AS_FOUND,        /* no verdict yet: what was found running goes on */
    RUN_AWAITS_FACTS,    /* as it is, until its configuration is read */
    RUN_AWAITS_ELECTION, /* as it is, until a node is Active */
    RUN_AWAITS_BUNDLE,   /* as it is, until a majority has said which bundle is current */
    RUN_FINISHING,       /* as it is, until its connections are done */
    RUN_LINGERING,       /* as it is, for a moment */
    RUN_BY_ROLE,         /* as the verdict on its router wants it */
};

struct run_decision {
    bool wanted;
    enum run_reason reason;
};

struct run_decision run_policy_evaluate(const struct run_policy_evidence *evidence);

/* How a registry was started, and how its virtual router is now. */
struct run_policy_purging {
    enum run_mode mode;
    bool is_active;
    bool is_running;
    bool no_purging;          /* as it was started */
    bool restarts_gracefully; /* a restart of it cuts nobody */
    bool is_busy;             /* at a shared port: a transfer may outlast the draintimeout */
    bool is_paused;           /* by people: it is looked at again then */
    struct monotime since;    /* the router is in its state */
};

/* Whether a start now leaves purging to another node. */
bool run_policy_disables_purging(enum run_mode mode, bool is_active);

/* Whether it is to be replaced for that now; `ret_again`: when to ask again, MONOTIME_NEVER: not. */
bool run_policy_needs_purging_restart(const struct run_policy_purging *purging, struct monotime now,
                                      struct monotime *ret_next_check);

#endif
