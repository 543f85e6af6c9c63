/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instance_state - the launcher's complete state for one registry.
 */
#ifndef REGISTRY_LAUNCHER_INSTANCE_STATE_H
#define REGISTRY_LAUNCHER_INSTANCE_STATE_H

#include "registry-launcher/backend/process_tracker.h"
#include "registry-launcher/backend/state_file.h"
#include "registry-launcher/backend/unit.h"
#include "registry-launcher/bundle/selector.h"
#include "registry-launcher/drain/meter.h"
#include "registry-launcher/fsm.h"
#include "registry-launcher/inert.h"
#include "registry-launcher/port/checker.h"

struct registry_instance {
    const struct registry_launcher_context *context;
    struct registry_desired_state desired_state;
    bool is_configured; /* The registry is part of the desired state that reghad sent last. */
    /* The member `desired_state` holds a desired state received from reghad. */
    bool has_desired_state;
    /*
     * The previous launcher exited while it was starting the registry's systemd unit, so this
     * launcher resumes that start.
     */
    bool unit_start_interrupted;
    /* A start is waiting for its configuration bundle to be written to disk. */
    bool waits_for_bundle;
    char restart_digest[REGISTRY_DIGEST_BYTES]; /* See struct registry_drain_status. */
    struct registry_fsm fsm;
    struct registry_process_tracker processes;
    struct registry_unit unit;
    struct registry_drain_meter drain_meter;
    struct registry_inert_check inert_check;
    struct registry_config_capture config_capture;
    struct registry_bundle_selector bundle_selector;
    struct registry_port_checker port_checker;
    /* Time of the next check whether the stopped registry could start. */
    struct monotime next_start_check_at;
    struct {
        int64_t pid,
            process_ns; /* The process that was measured last, and its part of the total. */
        int64_t total_ns;
    } start_cpu_wait;        /* See struct registry_drain_status. */
    struct loop_timer timer; /* Timer for the state machine's deadline. */
    struct registry_state_file saved_state;
    struct registry_status status;
    struct registry_status last_sent_status;
    struct registry_drain_status last_sent_drain_status;
};

#endif
