/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/backend - interface shared by the two ways to run a registry: exec (a child process) and
 * unit (a systemd unit).
 *
 * Both backends can start the registry and send it SIGTERM and SIGKILL. They report the outcome
 * through struct registry_backend_callbacks.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_BACKEND_H
#define REGISTRY_LAUNCHER_BACKEND_BACKEND_H

#include "base/monotime.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/allowlist_parse.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_BACKEND_DETAIL_BYTES 192

/*
 * How the registry exited, as far as the backend can determine. Only the state machine assigns
 * REGISTRY_EXIT_STOP_REQUESTED and REGISTRY_EXIT_KILLED_BY_LAUNCHER.
 */
struct registry_backend_exit_info {
    enum registry_exit_cause cause;
    int code;
    const char *detail;      /* Details beyond `cause` and `code`, or "". */
    bool failed_before_exec; /* The process failed before it executed the registry binary. */
};

struct registry_backend_callbacks {
    /*
     * Called as soon as the process exists; if possible, the backend pauses it before exec. The
     * callback saves the PID so that a restarted launcher can adopt the process.
     */
    void (*on_forked)(void *owner, const struct registry_process *process);
    /* The process has executed the registry binary. */
    void (*on_spawned)(void *owner, struct monotime now);
    void (*on_exited)(void *owner, const struct registry_backend_exit_info *exit_info,
                      struct monotime now);
};

/* Describes the registry to start. The pointers need to be valid only during the call. */
struct registry_backend_start_params {
    const struct registry_params *params;
    const struct registry_allowlist_entry *allowlist_entry;
    const char *bundle_dir; /* Base directory of all configuration bundles. */
    /* Digest of the configuration bundle to run; "" uses the command and files in `params`. */
    const char *bundle_digest;
    bool readonly, disable_upload_purging, disable_descriptor_cache, disable_debug_server;
    bool disable_redirects;
};

#endif
