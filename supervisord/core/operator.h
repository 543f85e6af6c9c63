/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * operator - applies, logs and persists the overrides that an operator sets with reghactl.
 *
 * Each setter changes the in-memory state immediately and schedules a write to
 * /var/lib/regha/operator. `has_unsaved_overrides` is set until that write succeeds. The failover
 * policy (policy/failover.h) acts on the overrides.
 */
#ifndef SUPERVISORD_CORE_OPERATOR_H
#define SUPERVISORD_CORE_OPERATOR_H

#include "supervisord/core/state/state.h"

enum core_operator_mode_flags {
    /* The operator mode (drained or maintenance) lasts only until reghad restarts. */
    CORE_OPERATOR_MODE_UNTIL_RESTART = 1 << 0,
    /* Apply the operator mode even if no other node can take over the virtual addresses. */
    CORE_OPERATOR_MODE_FORCED = 1 << 1,
};

/*
 * Loads the saved operator overrides from `path`, and logs an error if they are invalid. If `path`
 * is NULL, overrides are not persisted.
 */
void core_operator_load_overrides(struct core *core, const char *path);
void core_operator_fini(struct core *core);

/*
 * Call every second. If the wall clock has jumped, moves the end of an operator's pause by the same
 * amount, so that the pause keeps its requested duration.
 */
void core_operator_handle_clock_jump(struct core *core, int64_t wall_ns, struct monotime now);

/*
 * Sets the node's operator mode: ready, drained or maintenance. `flags` is a mask of enum
 * core_operator_mode_flags.
 */
void core_operator_set_mode(struct core *core, enum operator_mode mode, uid_t uid, unsigned flags,
                            struct monotime now);

/*
 * Sets the operator's pause (reghactl pause) to end at the wall clock time `until_wall_ns`. 0 ends
 * the pause now, and OPERATOR_PAUSE_FOREVER pauses indefinitely.
 */
void core_operator_set_pause_deadline(struct core *core, int64_t until_wall_ns, uid_t uid,
                                      struct monotime now);

/*
 * Set the start/stop override and the read-only/read-write override of registry `name`. Both
 * functions return -ENOENT if the registry does not exist or too many registries have overrides.
 */
int core_operator_set_start_stop_override(struct core *core, const char *name,
                                          enum operator_run_override run_override, uid_t uid,
                                          struct err *err);
int core_operator_set_readonly_override(struct core *core, const char *name,
                                        enum operator_write_override write_override, uid_t uid,
                                        struct err *err);

/*
 * Enables or disables probe `name`. Returns -ENOENT if it does not exist, or -ENOSPC if too many
 * are disabled.
 */
int core_operator_set_probe_enabled(struct core *core, const char *name, bool enabled, uid_t uid,
                                    struct err *err);

/* Restarts registry `name` and clears its failures. Returns -ENOENT if it does not exist. */
int core_operator_restart_registry(struct core *core, const char *name, struct err *err);

/*
 * Clears the recorded failures of registry `name` on this node, or of all registries if `name` is
 * NULL.
 */
void core_operator_clear_registry_failures(struct core *core, const char *name, uid_t uid);

/* Removes the read-only/read-write override of registry `name` when it is no longer needed. */
void core_operator_clear_readonly_override(struct core *core, const char *name,
                                           struct monotime now);

#endif
