/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - settings for running, restarting and stopping a supervised registry.
 */
#ifndef REGISTRY_LAUNCHER_PARAMS_H
#define REGISTRY_LAUNCHER_PARAMS_H

#include <stdint.h>
#include <string.h>

#define REGISTRY_NAME_BYTES 32
#define REGISTRY_PATH_BYTES 256
/* Size of a string list, which is a sequence of NUL-terminated strings. */
#define REGISTRY_STRING_LIST_BYTES    1024
#define REGISTRY_DIGEST_BYTES         65 /* 64 hexadecimal digits and a NUL. */
#define REGISTRY_LISTEN_ADDRESS_BYTES 64
/*
 * Maximum size of the certificate path, limited by the space left in a registry_desired_state
 * message.
 */
#define REGISTRY_CERTIFICATE_PATH_BYTES 200

/*
 * In the registry's command line and environment, "{bundle}" expands to the directory of the
 * configuration bundle. REGISTRY_BUNDLE_CONFIG_NAME is the configuration file in that directory.
 */
#define REGISTRY_BUNDLE_PLACEHOLDER "{bundle}"
#define REGISTRY_BUNDLE_CONFIG_NAME "registry.yml"
#define REGISTRY_BUNDLE_CONFIG_PATH REGISTRY_BUNDLE_PLACEHOLDER "/" REGISTRY_BUNDLE_CONFIG_NAME

/* Limits for hooks and probe commands. */
#define REGISTRY_HOOK_NAME_BYTES      32
#define REGISTRY_HOOK_ADDRESSES_BYTES 512
#define REGISTRY_HOOK_PROGRAMS_MAX    8
#define REGISTRY_HOOK_ERROR_BYTES     192
#define REGISTRY_HOOK_OUTPUT_BYTES    128
/* Maximum number of hooks: one per virtual router and address family, and one per registry. */
#define REGISTRY_HOOKS_MAX       528
#define REGISTRY_EXEC_PROBES_MAX 256 /* Maximum number of exec probes. */

/*
 * Maximum number of processes of one registry: the current one and the old ones that drain. The
 * slot of a process names its cgroup or systemd unit.
 */
#define REGISTRY_SLOT_COUNT 9

#define REGISTRY_DRAIN_TIMEOUT_MAX_H 24
/* Limits a drain that holds up something urgent, such as a new process that cannot start before. */
#define REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS (35 * NS_PER_S)

enum registry_backend {
    REGISTRY_BACKEND_AUTO, /* systemd if available, otherwise exec. */
    REGISTRY_BACKEND_EXEC,
    REGISTRY_BACKEND_SYSTEMD,
};

struct registry_restart_policy {
    uint32_t max_restarts; /* Maximum number of restarts after crashes within `window_ns`. */
    /*
     * Time window for counting restarts. After `max_restarts` within it, the next crash leaves the
     * registry failed until reghad changes its desired state.
     */
    int64_t window_ns;
    int64_t initial_delay_ns; /* Delay before the second restart; the first is immediate. */
    int64_t max_delay_ns;     /* The delay doubles up to this maximum. */
};

struct registry_params {
    char name[REGISTRY_NAME_BYTES];
    char config_path[REGISTRY_PATH_BYTES]; /* Path of the registry's configuration file. */
    uint16_t files_bytes;
    /* Paths of the files that the configuration refers to. */
    char files[REGISTRY_STRING_LIST_BYTES];
    uint16_t argv_bytes;
    /* The registry's command line as a string list; argv[0] is checked against the allowlist. */
    char argv[REGISTRY_STRING_LIST_BYTES];
    uint16_t environment_bytes;
    /*
     * List of NAME=value strings. The registry gets only these variables and those of
     * `environment_file`.
     */
    char environment[REGISTRY_STRING_LIST_BYTES];
    /* File of NAME=value lines, for secrets; "" if none. */
    char environment_file[REGISTRY_PATH_BYTES];
    uint8_t backend;
    int64_t drain_timeout_ns; /* Maximum time from SIGTERM to SIGKILL. */
    /* SIGKILL comes early if no connection makes progress for this long; 0 disables that. */
    int64_t stall_timeout_ns;
    /*
     * The registry releases its port when it starts draining, so during a restart the new process
     * can start at once.
     */
    bool supports_overlapping_restart;
    bool has_created_store; /* See REGISTRY_ENVIRONMENT_CREATED_STORE. */
    struct registry_restart_policy restart_policy;
    /* host:port that the registry binds; used to check that it is free. */
    char listen_address[REGISTRY_LISTEN_ADDRESS_BYTES];
    /* host:port of the debug server; "" if none. */
    char debug_address[REGISTRY_LISTEN_ADDRESS_BYTES];
    /*
     * Path of the TLS certificate whose expiry is reported; "" if there is none or the path is too
     * long.
     */
    char certificate_path[REGISTRY_CERTIFICATE_PATH_BYTES];
};

/*
 * Collects the environment settings of `params` as the argument for
 * registry_environment_file_load_and_merge().
 */
#define REGISTRY_PARAMS_ENVIRONMENT_SOURCE(params)                                                 \
    ((struct registry_environment_source){(params)->environment, (params)->environment_bytes,      \
                                          (params)->environment_file})

/*
 * Returns true if `program` is a container engine (podman, docker, nerdctl). If the engine is
 * killed, its container keeps listening on the port until the next "run --replace" removes it. A
 * busy port must therefore not block the start.
 */
static inline bool registry_params_is_container_engine(const char *program)
{
    const char *slash = strrchr(program, '/');
    const char *name = slash ? slash + 1 : program;

    return strcmp(name, "podman") == 0 || strcmp(name, "docker") == 0 ||
           strcmp(name, "nerdctl") == 0;
}

#endif
