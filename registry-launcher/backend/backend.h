/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend - what the two ways of running a registry have in common: exec (a child) and unit
 * (systemd).
 *
 * Both are told to start, to TERM and to KILL, and answer with these events.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_BACKEND_H
#define REGISTRY_LAUNCHER_BACKEND_BACKEND_H

#include "base/monotime.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/allowlist_parse.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_BACKEND_DETAIL_BYTES 192

/* How it ended, as far as the backend knows; ASKED and KILLED are found by the state machine. */
struct registry_backend_exit {
    enum registry_cause cause;
    int code;
    const char *detail; /* a sentence that says more than cause and code, or "" */
    bool never_started; /* it did not get to its program */
};

struct registry_backend_events {
    /* There is a process, held back where that is possible: note it, so that it can be adopted. */
    void (*forked)(void *owner, const struct registry_process *process);
    /* It has become its program. */
    void (*spawned)(void *owner, struct monotime now);
    void (*exited)(void *owner, const struct registry_backend_exit *exit_info, struct monotime now);
};

/* The program to be started; lives during the call. */
struct registry_backend_start {
    const struct registry_params *params;
    const struct registry_allowlist_entry *allowed;
    const char *bundle_dir; /* of bundles */
    const char *digest;     /* of the bundle there; "": none, the goal itself is started */
    bool readonly, no_purging, no_cache;
};

#endif
