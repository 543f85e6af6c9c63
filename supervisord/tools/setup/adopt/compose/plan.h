/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan - decides how a Compose project changes when the cluster replaces its registry.
 *
 * Pure: no I/O, clock or global state.
 *
 * Other containers find the registry by its name, port and labels, so a TCP relay takes its place:
 *
 *     container -> relay -> Unix socket -> uplink, in the host's network -> VIP
 *
 * The uplink connects from a node's address. It therefore works for an internal network too, and after
 * `compose down` has changed the subnet. Both run the host's systemd-socket-proxyd, so no image is pulled.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_PLAN_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_PLAN_H

#include <limits.h>
#include <stddef.h>

#define SETUP_COMPOSE_NAME_BYTES  256
#define SETUP_COMPOSE_RELAY_NAME  "regha-relay"
#define SETUP_COMPOSE_UPLINK_NAME "regha-uplink"

/* The adoption's record stores the numbers of these three enums. */
enum setup_compose_relay {
    SETUP_COMPOSE_RELAY_NONE,
    SETUP_COMPOSE_RELAY_IN_PLACE, /* The registry's service becomes the relay, and keeps its ports. */
    SETUP_COMPOSE_RELAY_SEPARATE, /* Not every Compose lets an override file remove a port. */
    SETUP_COMPOSE_RELAY_COUNT,
};

enum setup_compose_file {
    SETUP_COMPOSE_FILE_OVERRIDE, /* A new file that Compose loads by default. */
    SETUP_COMPOSE_FILE_LISTED,   /* A new file, which COMPOSE_FILE in .env names. */
    SETUP_COMPOSE_FILE_EDITED,   /* The last file of a list that adopt cannot extend. */
    SETUP_COMPOSE_FILE_COUNT,
};

enum setup_compose_driver {
    SETUP_COMPOSE_DRIVER_COMMAND, /* Adopt runs Compose, and the other services keep running. */
    SETUP_COMPOSE_DRIVER_UNIT,    /* Adopt restarts the project's unit. */
    SETUP_COMPOSE_DRIVER_BLOCKED_UNIT, /* The unit has nothing left to start; see source/stop.h. */
    SETUP_COMPOSE_DRIVER_COUNT,
};

struct setup_compose_plan {
    char project[SETUP_COMPOSE_NAME_BYTES]; /* "" if adopt changes no project. */
    char service[SETUP_COMPOSE_NAME_BYTES], container[SETUP_COMPOSE_NAME_BYTES];
    char unit[SETUP_COMPOSE_NAME_BYTES];
    char program[sizeof("docker-compose")]; /* That, or "docker". */
    char directory[PATH_MAX];
    char files[PATH_MAX], env_files[PATH_MAX]; /* Absolute paths, separated by commas. */

    enum setup_compose_relay relay;
    enum setup_compose_file file;
    enum setup_compose_driver driver;
    char path[PATH_MAX];                    /* Of the file that receives the change. */
    char change[8192];                      /* YAML, without the uplink's target; see override.h. */
    char address[SETUP_COMPOSE_NAME_BYTES]; /* The old container's first one. */
    char dependents[1024];         /* The services that name the registry, separated by commas. */
    char unnamed_volume[PATH_MAX]; /* "HOST_PATH:PATH" if the images are in one. */
};

struct setup_compose_facts {
    bool has_other_services, has_neighbors, has_network_mode, keeps_local_proxy;
    bool has_file_list_in_env, cannot_extend_env, has_unused_override, script_selects_files;
    size_t unit_start_count; /* 0 without a unit. */
    bool unit_selects_files, unit_is_in_foreground, unit_ends_with_any_container,
        unit_has_environment;
};

/* Sets `relay`, `file`, `driver` and `path`. Returns 0 or -ENAMETOOLONG. */
int setup_compose_plan_decide(const struct setup_compose_facts *facts,
                              struct setup_compose_plan *plan);

#endif
