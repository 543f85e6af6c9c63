/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instance_state - all that the launcher knows of one registry.
 */
#ifndef REGISTRY_LAUNCHER_INSTANCE_STATE_H
#define REGISTRY_LAUNCHER_INSTANCE_STATE_H

#include "registry-launcher/backend/process_pair.h"
#include "registry-launcher/backend/state_file.h"
#include "registry-launcher/backend/unit.h"
#include "registry-launcher/bundle/choice.h"
#include "registry-launcher/fsm.h"
#include "registry-launcher/port/port.h"

struct registry_instance {
    const struct registry_context *context;
    struct registry_goal goal;
    bool wanted;           /* it is in the set of goals */
    bool has_goal;         /* a goal has come */
    bool was_starting;     /* the launcher before this one had asked for its unit when it ended */
    bool waits_for_bundle; /* for its bundle to be in its folder */
    struct registry_fsm fsm;
    struct registry_process_pair pair;
    struct registry_unit unit;
    struct registry_capture capture;
    struct registry_bundle_choice bundle;
    struct registry_port port;
    struct monotime next_startable_check; /* when a registry that is stopped is looked at next */
    struct loop_timer timer;              /* the state machine's */
    struct registry_state_file saved;
    struct registry_status status;
    struct registry_status last_sent;
};

#endif
