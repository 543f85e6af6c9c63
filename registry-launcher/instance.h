/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instance - keeps one registry on this host in its desired state.
 *
 * The supervisor (supervisor.c) owns the instances and passes each its desired state and
 * configuration. An instance feeds events to its state machine and performs the resulting actions.
 * Its components are:
 *
 * - `config_capture`: reads the registry's configuration files as the registry's user, for reghad;
 * - `bundle_selector`: selects the configuration to start with and writes it to a directory;
 * - `port_checker`: checks whether the listen port is free, and which process owns it if not;
 * - `drain_meter`: measures whether the connections of stopping processes make progress;
 * - `inert_check`: checks whether a process that does not answer has stopped running;
 * - `processes` or `unit`: the registry's processes, as children of the launcher or as systemd
 *   units.
 *
 * A component that has to wait calls back later, and the instance then resumes the start. The
 * instance keeps its state in `status` for reghad, and in `saved_state` for the next launcher,
 * which adopts the registry if this launcher is killed.
 */
#ifndef REGISTRY_LAUNCHER_INSTANCE_H
#define REGISTRY_LAUNCHER_INSTANCE_H

#include "registry-launcher/instance_state.h"

/*
 * Initializes `instance` without starting the registry. The caller must have validated
 * `desired_state`.
 */
void registry_instance_init(struct registry_instance *instance,
                            const struct registry_launcher_context *context,
                            const struct registry_desired_state *desired_state);

/*
 * Applies a new desired state. `is_first_since_connect` marks the first one since reghad connected,
 * whose restart_serial does not trigger a restart.
 */
void registry_instance_set_desired_state(struct registry_instance *instance,
                                         const struct registry_desired_state *desired_state,
                                         bool is_first_since_connect, struct monotime now);

/*
 * Passes in a configuration bundle from reghad, for the current or a future start. Takes ownership
 * of `fd`.
 */
void registry_instance_receive_bundle(struct registry_instance *instance,
                                      const struct registry_bundle_info *bundle, int fd,
                                      struct monotime now);

/* Stops a registry that reghad no longer lists in its desired state. */
void registry_instance_stop_for_removal(struct registry_instance *instance, struct monotime now);

/*
 * Takes over a registry from the state file that the previous launcher saved. The desired state
 * passed to registry_instance_init() applies.
 */
void registry_instance_adopt(struct registry_instance *instance,
                             const struct registry_state_file *saved_state, struct monotime now);

/* Does periodic housekeeping; call it once per second. */
void registry_instance_run_periodic_checks(struct registry_instance *instance, struct monotime now);

/* Returns true if the registry is stopped and none of its helper processes remains to be reaped. */
bool registry_instance_is_idle(const struct registry_instance *instance);

/* Releases the instance. A running registry keeps running. */
void registry_instance_fini(struct registry_instance *instance);

#endif
