/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * result - what an attempt can show, and what results add up to.
 */
#ifndef PROBES_RESULT_H
#define PROBES_RESULT_H

enum probe_health {
    PROBE_UNKNOWN,
    PROBE_UP,
    PROBE_DOWN,
    PROBE_NOT_APPLICABLE, /* not meant to run here and now; does not count */
    PROBE_HEALTHS,
};

/* The result of one attempt. */
enum probe_outcome {
    PROBE_OUTCOME_UNKNOWN, /* neither: it could not be asked, or the answer proves nothing */
    PROBE_OUTCOME_SUCCESS,
    PROBE_OUTCOME_FAILURE,
};

/* Why an attempt was no success; label `reason` of regha_probe_failures_total. */
enum probe_reason {
    PROBE_REASON_NONE,
    PROBE_REASON_TIMEOUT,
    PROBE_REASON_REFUSED,
    PROBE_REASON_UNREACHABLE,
    PROBE_REASON_RESOLVE,
    PROBE_REASON_TLS,
    PROBE_REASON_RESET,   /* cut in the middle */
    PROBE_REASON_STATUS,  /* an answer of the wrong code */
    PROBE_REASON_CONTENT, /* right code, wrong header or body */
    PROBE_REASON_DENIED,  /* the credentials are refused */
    PROBE_REASON_OTHER,
    PROBE_REASONS,
};

/* Where the failure of a registry lies, as far as its answers show. */
enum probe_fault {
    PROBE_FAULT_UNKNOWN,
    PROBE_FAULT_SERVER, /* it does not even answer what needs no storage */
    PROBE_FAULT_READS,  /* it answers, and says that what is behind it failed */
    PROBE_FAULT_WAITS,  /* it answers, and a read does not end */
};

/* In the way of a pull from a registry that answers. Nodes tell each other these numbers. */
enum probe_obstacle {
    PROBE_OBSTACLE_NONE,
    PROBE_OBSTACLE_BLOB,     /* the registry does not hand it out */
    PROBE_OBSTACLE_REDIRECT, /* nor does the server that it redirects to */
    PROBE_OBSTACLE_LOOPBACK, /* it redirects clients to themselves */
    PROBE_OBSTACLE_NAME,     /* its certificate is not for what clients call it */
    PROBE_OBSTACLE_TOKEN,    /* its token server is away, or fails */
    PROBE_OBSTACLES,
};

/* Whether a store can be read, or written to. */
enum probe_ability {
    PROBE_ABILITY_UNKNOWN,
    PROBE_ABILITY_YES,
    PROBE_ABILITY_NO,
};

#endif
