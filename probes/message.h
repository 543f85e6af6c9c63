/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the probes of reghad, and their results.
 *
 * A set (set.c) owns the probes and runs them on reghad's loop; nothing here blocks. A probe waits
 * for its time (schedule) and begins an attempt, which has a deadline. An asker (asker.h), of which
 * each type has its own, puts one question or several, one after the other, and reports facts.
 * web_asker knows how to ask HTTP and holds secrets; http is libcurl. verdict makes of them an
 * outcome and a sentence, or says which question comes next: verdict_registry, verdict_store,
 * verdict_page and verdict_plain have the judges, json looks into bodies. health counts outcomes
 * until the probe is up or down. After each attempt the set calls `changed`, and reghad judges
 * anew.
 *
 * schedule, verdict and health are pure: whether a node loses its addresses over an answer can be
 * tested without a server.
 */
#ifndef PROBES_MESSAGE_H
#define PROBES_MESSAGE_H

#include <stddef.h>

#include "base/err.h"
#include "base/loop.h"
#include "base/net/s3.h"
#include "probes/params.h"

/*
 * what an attempt can show, and what results add up to.
 */

enum probe_health {
    PROBE_UNKNOWN,
    PROBE_UP,
    PROBE_DOWN,
    PROBE_NOT_APPLICABLE, /* not meant to run here and now; does not count */
    PROBE_HEALTH_COUNT,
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
    PROBE_REASON_COUNT,
};

/* Where the failure of a registry lies, as far as its answers show. */
enum probe_fault {
    PROBE_FAULT_UNKNOWN,
    PROBE_FAULT_SERVER,     /* it does not even answer what needs no storage */
    PROBE_FAULT_READ_FAILS, /* it answers, and says that what is behind it failed */
    PROBE_FAULT_READ_HANGS, /* it answers, and a read does not end */
};

/* In the way of a pull from a registry that answers. Nodes tell each other these numbers. */
enum probe_blocker {
    PROBE_BLOCKER_NONE,
    PROBE_BLOCKER_BLOB,     /* the registry does not hand it out */
    PROBE_BLOCKER_REDIRECT, /* nor does the server that it redirects to */
    PROBE_BLOCKER_LOOPBACK, /* it redirects clients to themselves */
    PROBE_BLOCKER_NAME,     /* its certificate is not for what clients call it */
    PROBE_BLOCKER_TOKEN,    /* its token server is away, or fails */
    PROBE_BLOCKER_COUNT,
};

/* Whether a store can be read, or written to. */
enum probe_ability {
    PROBE_ABILITY_UNKNOWN,
    PROBE_ABILITY_YES,
    PROBE_ABILITY_NO,
};

/* The set of probes and its reports. */

#define PROBE_TEXT_BYTES 128

#define PROBE_HISTORY 32

struct probe_state {
    struct probe_params params;
    enum probe_health health;
    enum probe_outcome outcome; /* of the last attempt */
    enum probe_reason reason;
    char text[PROBE_TEXT_BYTES]; /* the last result in words: "200 in 2 ms", "connection refused" */
    size_t cause_offset;         /* in it: where the words of the cause begin, if it is a failure */
    enum probe_fault fault;      /* of a registry's last failure */
    /* Met `fall` times in a row, or while it is down. If it is up, clients may be spared. */
    enum probe_blocker blocker;
    unsigned blocked_streak; /* attempts in a row that met one */
    bool shallow;            /* the registry asked for credentials: the read is not a real one */
    bool applicable;
    unsigned streak; /* equal outcomes in a row; unknown ones neither count nor break it */
    enum probe_outcome streak_outcome; /* of the row; UNKNOWN: none yet */
    unsigned misconfigured_streak;     /* attempts in a row that only an operator can make work */
    struct monotime health_changed_at; /* of health; 0: never */
    struct monotime started;           /* of the last attempt that ended */
    struct monotime ended;
    struct monotime success_started; /* of the last success; 0: never */
    struct monotime failure_started; /* of the first failure since the last success; 0: none */
    struct monotime grace_until;     /* see probe_set_patience() */
    int64_t duration_ns;
    int64_t late_ns; /* how long after it was due the last attempt began */
    uint64_t attempts;
    uint64_t failures[PROBE_REASON_COUNT];
    struct histogram durations;
    int write_quorum, read_quorum; /* as MinIO sent them; 0: it did not */
    int healing_drives;
    char server_status[32]; /* X-Minio-Server-Status; "": none */
    /*
     * For an s3 probe and MinIO's cluster checks, by the last attempt that showed it: a store
     * that is readable but not writable can still be pulled from. Not debounced as `health` is.
     */
    enum probe_ability readable, writable;
    struct monotime readable_changed; /* to what it is; meaningless while it is UNKNOWN */
    bool is_full; /* the last failure: a registry's own bucket or folder has no room for writes */
    /*
     * The outcomes of the last attempts, the latest one at history_at - 1 (modulo PROBE_HISTORY).
     */
    uint8_t history[PROBE_HISTORY];
    unsigned history_next, history_count;
};

/* How the command of an exec probe ended. */
enum probe_exec_kind {
    PROBE_EXEC_NONE,   /* it has not */
    PROBE_EXEC_STATUS, /* with `code` */
    PROBE_EXEC_SIGNAL, /* `code` is the signal */
    PROBE_EXEC_TIMEOUT,
    PROBE_EXEC_REFUSED, /* it may not be run, or cannot */
};

struct probe_exec_result {
    enum probe_exec_kind kind;
    int code;
    char output[96]; /* the first line of its output */
};

/*
 * Runs the commands of exec probes: reghad, which may start nothing itself, asks regha-launcher.
 * ask() returns 0 or a negative errno; probe_set_exec_ended() follows, unless the launcher is gone.
 */
struct probe_exec_runner {
    void *owner;
    int (*run)(void *owner, const struct probe_params *params, uint32_t serial);
};

/*
 * Supplies the S3 settings of the registry that an s3 probe names in `keys_of`. find() returns 0,
 * or -ENOENT if that configuration has no keys or is not known yet.
 */
struct probe_key_source {
    void *owner;
    int (*find)(void *owner, const char *config, struct s3_config *ret_s3);
};

struct probe_set;

/*
 * Called after each attempt; `health_changed` says whether health did. It may call anything here
 * but probe_set_free(); what probe_set_apply() removes is gone at once.
 */
typedef void probe_set_changed_fn(void *owner, const struct probe_state *state, bool health_changed,
                                  struct monotime now);

/* Sees to it that SIGPIPE is ignored in this process. */
int probe_set_new(struct loop *loop, probe_set_changed_fn *changed, void *owner,
                  struct probe_set **ret_set, struct err *err);
void probe_set_free(struct probe_set *set); /* NULL is fine */

/*
 * Make the set run exactly these. A probe whose parameters are as before keeps its state, schedule
 * and connection; another starts UNKNOWN, at once but one after the other. Returns 0 or a negative
 * errno, nothing changed.
 */
int probe_set_apply(struct probe_set *set, const struct probe_params *params, size_t count,
                    struct err *err);

/*
 * Whether the probe's object is meant to run here; false: NOT_APPLICABLE, not asked any more; true
 * again: UNKNOWN, asked at once. Does not call `changed`. By its place, as in probe_set_state(),
 * for reghad says it of all probes at each judgement.
 */
void probe_set_applicable(struct probe_set *set, size_t probe_index, bool applicable,
                          struct monotime now);

/*
 * Its object has just been started: as long as it has not answered once, a failure of an attempt
 * that begins before `until` does not count.
 */
void probe_set_grace_period(struct probe_set *set, const char *name, struct monotime until);

/*
 * Ask now instead of when it is due: the state of its object has changed. An attempt that is on its
 * way may have begun before the change, so another follows it. Cheap and safe to call often.
 */
void probe_set_run_now(struct probe_set *set, const char *name, struct monotime now);

/* Before probe_set_apply(). It is asked for the keys at each attempt. */
void probe_set_key_source(struct probe_set *set, struct probe_key_source keys);

/* Without a runner the results of exec probes are unknown. */
void probe_set_exec_runner(struct probe_set *set, struct probe_exec_runner runner);

/* How attempt `serial` of probe `name` ended; one that is over is passed over. */
void probe_set_exec_result(struct probe_set *set, const char *name, uint32_t serial,
                           const struct probe_exec_result *result, struct monotime now);

/* The attempt under way of the probe at `at`; 0: none, or no exec probe. */
uint32_t probe_set_exec_serial(const struct probe_set *set, size_t probe_index);

size_t probe_set_count(const struct probe_set *set);
const struct probe_state *probe_set_state(const struct probe_set *set, size_t probe_index);
const struct probe_state *probe_set_find(const struct probe_set *set, const char *name);

/* How long after they were due attempts began, of all probes since the set was made. */
const struct histogram *probe_set_lateness(const struct probe_set *set);

const char *probe_health_name(enum probe_health health);         /* "up" */
const char *probe_verdict_reason_name(enum probe_reason reason); /* "refused" */

#endif
