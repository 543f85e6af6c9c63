/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * operator - what operators have said about this node: ready, drained, in maintenance, paused.
 *
 * Pure. core/operator_save stores them across restarts, with the user id and time of each command.
 */
#ifndef SUPERVISORD_OPERATOR_H
#define SUPERVISORD_OPERATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum operator_mode {
    OPERATOR_READY,
    OPERATOR_DRAINED,     /* holds nothing, after a hand-over; until ready */
    OPERATOR_MAINTENANCE, /* the same, and MinIO was asked whether it may leave */
    OPERATOR_MODES,
};

#define OPERATOR_FOREVER INT64_MAX

/* An operator's word on one registry of this node, which goes before the policy. */
enum operator_run {
    OPERATOR_RUN_AUTO,
    OPERATOR_RUN_STOP, /* does not run here until it is told to start */
};

enum operator_write {
    OPERATOR_WRITE_AUTO,
    OPERATOR_WRITE_READONLY,  /* until readwrite */
    OPERATOR_WRITE_READWRITE, /* whatever the store is like, until it is well again */
};

#define OPERATOR_NAME_BYTES 32
#define OPERATOR_REGISTRIES 16
#define OPERATOR_PROBES     24

struct operator_registry {
    char name[OPERATOR_NAME_BYTES];
    enum operator_run run;
    enum operator_write write;
    int64_t wall_ns;
    uid_t uid;
};

/* One that is not asked, and counts for nothing. */
struct operator_probe {
    char name[OPERATOR_NAME_BYTES];
    int64_t wall_ns;
    uid_t uid;
};

struct operator_state {
    enum operator_mode mode;
    bool mode_is_transient; /* only until reghad starts again: for a shutdown of the host */
    int64_t mode_wall_ns;   /* CLOCK_REALTIME when it was said; 0: never */
    uid_t mode_uid;
    int64_t paused_until_wall_ns; /* 0: not paused; OPERATOR_FOR_EVER: until resumed */
    int64_t paused_wall_ns;
    uid_t paused_uid;
    size_t registry_count; /* those of which something was said */
    struct operator_registry registries[OPERATOR_REGISTRIES];
    size_t probe_count; /* those that are disabled */
    struct operator_probe probes[OPERATOR_PROBES];
};

bool operator_is_paused(const struct operator_state *state, int64_t wall_ns);

/* The operator's word on this registry; NULL: there is none. */
const struct operator_registry *operator_registry(const struct operator_state *state,
                                                  const char *name);

/* Whether people keep this registry stopped here. */
bool operator_has_stopped(const struct operator_state *state, const char *name);

/*
 * Its entry, to be changed, made if there is none; NULL: there is no room. One that says nothing any
 * more goes with operator_tidy().
 */
struct operator_registry *operator_add_registry(struct operator_state *state, const char *name);
void operator_prune(struct operator_state *state);

/* The word that disables this probe; NULL: it is enabled. */
const struct operator_probe *operator_probe(const struct operator_state *state, const char *name);

/* Disable what `probe` names, or enable it again. False: there is no room. */
bool operator_disable_probe(struct operator_state *state, const struct operator_probe *probe);
void operator_enable_probe(struct operator_state *state, const char *name);

const char *operator_mode_name(enum operator_mode mode); /* "ready" "drained" "maintenance" */

#endif
