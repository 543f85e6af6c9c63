/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - settings for running, restarting and stopping a supervised registry.
 */
#ifndef REGISTRY_LAUNCHER_PARAMS_H
#define REGISTRY_LAUNCHER_PARAMS_H

#include <stdbool.h>
#include <stdint.h>

#define REGISTRY_NAME_BYTES        32
#define REGISTRY_PATH_BYTES        256
#define REGISTRY_LIST_BYTES        1024 /* A list is a sequence of NUL-terminated strings. */
#define REGISTRY_DIGEST_BYTES      65   /* 64 hexadecimal digits and a NUL. */
#define REGISTRY_LISTEN_BYTES      64
#define REGISTRY_CERTIFICATE_BYTES 200 /* Limited by the space left in a goal message. */

/*
 * Placeholders in the command line and environment for the bundle directory and the configuration
 * file in it.
 */
#define REGISTRY_BUNDLE_PLACEHOLDER "{bundle}"
#define REGISTRY_BUNDLE_FILE        "registry.yml"
#define REGISTRY_BUNDLE_CONFIG      REGISTRY_BUNDLE_PLACEHOLDER "/" REGISTRY_BUNDLE_FILE

/* Limits for hooks and probe commands. */
#define REGISTRY_HOOK_NAME_BYTES   32
#define REGISTRY_HOOK_TEXT_BYTES   512
#define REGISTRY_HOOK_PROGRAMS_MAX 8
#define REGISTRY_HOOK_ERROR_BYTES  192
#define REGISTRY_HOOK_OUTPUT_BYTES 128
/* One per virtual router and address family, and one per registry. */
#define REGISTRY_HOOKS_MAX 528
#define REGISTRY_EXECS_MAX 256 /* Maximum number of exec probes. */

enum registry_backend {
    REGISTRY_BACKEND_AUTO, /* systemd if available, otherwise exec. */
    REGISTRY_BACKEND_EXEC,
    REGISTRY_BACKEND_SYSTEMD,
};

struct registry_restart {
    uint32_t budget; /* Maximum number of restarts after crashes within `window_ns`. */
    /* If the budget is exceeded, the registry stays failed until its goal changes. */
    int64_t window_ns;
    int64_t first_delay_ns; /* Delay before the second restart; the first is immediate. */
    int64_t max_delay_ns;   /* The delay doubles up to this maximum. */
};

struct registry_params {
    char name[REGISTRY_NAME_BYTES];
    char config[REGISTRY_PATH_BYTES]; /* Path of the registry's configuration file. */
    uint16_t files_bytes;
    char files[REGISTRY_LIST_BYTES]; /* Paths of the files that the configuration refers to. */
    uint16_t argv_bytes;
    char argv[REGISTRY_LIST_BYTES]; /* argv[0] is checked against the allowlist. */
    uint16_t environment_bytes;
    /* NAME=value list; with `environment_file`, the entire environment. */
    char environment[REGISTRY_LIST_BYTES];
    /* File of NAME=value lines, for secrets; "" if none. */
    char environment_file[REGISTRY_PATH_BYTES];
    uint8_t backend;
    int64_t drain_ns; /* Time from SIGTERM to SIGKILL. */
    /*
     * The registry releases its port when it starts draining, so its successor can start at once.
     */
    bool handover;
    struct registry_restart restart;
    /* host:port that the registry binds; used to check that it is free. */
    char listen[REGISTRY_LISTEN_BYTES];
    char debug[REGISTRY_LISTEN_BYTES]; /* host:port of the debug server; "" if none. */
    /* Certificate whose expiry is reported; "" if none or if the path is too long. */
    char certificate[REGISTRY_CERTIFICATE_BYTES];
};

/* The argument of registry_environment_file_compose(). */
#define REGISTRY_PARAMS_ENVIRONMENT(params)                                                        \
    ((struct registry_environment_source){(params)->environment, (params)->environment_bytes,      \
                                          (params)->environment_file})

#endif
