/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * operator - the overrides that operators have set for this node: its mode (ready, drained,
 * maintenance), a pause of automatic decisions, stopped or read-only registries, and disabled
 * probes.
 *
 * Pure: no I/O, clock or global state. The overrides are saved across restarts (see
 * core/state/override_file.h), with the user ID and time of each command.
 */
#ifndef SUPERVISORD_OPERATOR_H
#define SUPERVISORD_OPERATOR_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum operator_mode {
    OPERATOR_MODE_READY,
    /*
     * The node hands over its virtual routers and does not become Active until it is set to ready.
     */
    OPERATOR_MODE_DRAINED,
    /*
     * Like OPERATOR_MODE_DRAINED, but after a check that the storage keeps its quorum
     * without this node.
     */
    OPERATOR_MODE_MAINTENANCE,
    OPERATOR_MODE_COUNT,
};

#define OPERATOR_PAUSE_FOREVER INT64_MAX

/*
 * Operator override for running one registry on this node. It takes precedence over the automatic
 * decision.
 */
enum operator_run_override {
    OPERATOR_RUN_OVERRIDE_AUTO,
    OPERATOR_RUN_OVERRIDE_STOP, /* The registry stays stopped here until an operator starts it. */
};

enum operator_write_override {
    OPERATOR_WRITE_OVERRIDE_AUTO,
    OPERATOR_WRITE_OVERRIDE_READONLY, /* Read-only until an operator sets it to readwrite. */
    /*
     * The registry accepts pushes although the storage is unhealthy. This override ends when the
     * storage recovers.
     */
    OPERATOR_WRITE_OVERRIDE_READWRITE,
};

#define OPERATOR_NAME_BYTES             32
#define OPERATOR_REGISTRY_OVERRIDES_MAX 16
#define OPERATOR_DISABLED_PROBES_MAX    24

struct operator_registry_override {
    char name[OPERATOR_NAME_BYTES];
    enum operator_run_override run_override;
    enum operator_write_override write_override;
    int64_t set_at_wall_ns;
    uid_t set_by_uid;
};

/* A disabled probe: it is not run and affects no decision. */
struct operator_probe_override {
    char name[OPERATOR_NAME_BYTES];
    int64_t disabled_at_wall_ns;
    uid_t disabled_by_uid;
};

struct operator_overrides {
    enum operator_mode mode;
    /* The mode lasts only until reghad restarts; used for a host shutdown. */
    bool mode_is_transient;
    int64_t mode_set_at_wall_ns; /* CLOCK_REALTIME when the mode was set; 0 means never. */
    uid_t mode_set_by_uid;
    /*
     * CLOCK_REALTIME when the pause of automatic decisions ends; 0 if not paused,
     * OPERATOR_PAUSE_FOREVER if it has no end.
     */
    int64_t paused_until_wall_ns;
    int64_t paused_at_wall_ns;
    uid_t paused_by_uid;
    size_t registry_override_count; /* Number of registries that have an override. */
    struct operator_registry_override registry_overrides[OPERATOR_REGISTRY_OVERRIDES_MAX];
    size_t disabled_probe_count; /* Number of disabled probes. */
    struct operator_probe_override disabled_probes[OPERATOR_DISABLED_PROBES_MAX];
};

bool operator_is_paused(const struct operator_overrides *overrides, int64_t now_wall_ns);

/* Returns the override for this registry, or NULL if there is none. */
const struct operator_registry_override *
operator_registry_override(const struct operator_overrides *overrides, const char *name);

/* Whether an operator has stopped this registry on this node. */
bool operator_has_stopped_registry(const struct operator_overrides *overrides, const char *name);

/*
 * Returns the registry's entry for modification, creating it if needed; NULL if the table is full.
 * operator_prune_overrides() removes entries that no longer override anything.
 */
struct operator_registry_override *
operator_add_registry_override(struct operator_overrides *overrides, const char *name);
void operator_prune_overrides(struct operator_overrides *overrides);

/* Returns the override that disables this probe, or NULL if it is enabled. */
const struct operator_probe_override *
operator_probe_override(const struct operator_overrides *overrides, const char *name);

/* Disables or re-enables a probe. Disabling returns false if the table is full. */
bool operator_disable_probe(struct operator_overrides *overrides,
                            const struct operator_probe_override *probe);
void operator_enable_probe(struct operator_overrides *overrides, const char *name);

const char *operator_mode_name(enum operator_mode mode); /* "ready", "drained" or "maintenance". */

#endif
