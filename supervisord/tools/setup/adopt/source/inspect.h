/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inspect - reads the description of a container that `docker inspect` or `podman inspect` prints.
 *
 * The strings point into the parsed document, and are "" if a member is missing.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_INSPECT_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_INSPECT_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/net/address.h"

struct json_object;

struct setup_inspect {
    struct json_object *document, *container;
    const char *name, *id, *image;
    pid_t pid;
    const char *restart_policy; /* As an argument of --restart; "" if there is none. */
    bool is_removed_at_stop, uses_host_network, has_health_check;
    const char *systemd_unit;  /* That podman has recorded. */
    const char *compose_files; /* Of the Compose project. */
    const char *orchestrator; /* "Swarm", "Kubernetes" or "a pod", if one controls the container. */
};

struct setup_inspect_mount {
    char host_path[PATH_MAX]; /* Of the file that was looked up. */
    const char *volume;       /* Its name; "" for a bind mount. */
    /* The engine removes, or may unmount, the directory when the container is gone. */
    bool is_anonymous_volume, is_temporary;
};

/* Call setup_inspect_fini() even after a failure. */
int setup_inspect_parse(const char *text, struct setup_inspect *ret_inspect, struct err *err);
void setup_inspect_fini(struct setup_inspect *inspect);

/* Finds a file of the container on the host. Returns false if no mount has it. */
bool setup_inspect_find_mount(const struct setup_inspect *inspect, const char *path,
                              struct setup_inspect_mount *ret_mount);

/* Returns the host's port for a port of the container, or 0. `*ret_host` is "" for all addresses. */
uint16_t setup_inspect_find_published_port(const struct setup_inspect *inspect, uint16_t port,
                                           const char **ret_host);

/* Returns the container's TCP port for a port of the host, or 0. */
uint16_t setup_inspect_find_inner_port(const struct setup_inspect *inspect, uint16_t host_port);
const char *setup_inspect_get_label(const struct setup_inspect *inspect, const char *name);

struct setup_inspect_network {
    const char *name, *address, *gateway;
    struct address subnet; /* Its family is 0 if the container has no IPv4 address there. */
};

/* Returns false after the last network. */
bool setup_inspect_get_network(const struct setup_inspect *inspect, size_t index,
                               struct setup_inspect_network *ret_network);

/* Whether another container can reach this one by its name or its address. */
bool setup_inspect_is_neighbor(const struct setup_inspect *inspect,
                               const struct setup_inspect *other);

/* Whether the container was created with `--link NAME`, and so starts only while NAME runs. */
bool setup_inspect_has_link(const struct setup_inspect *inspect, const char *name);

/* Whether the container has this address in one of its networks. */
bool setup_inspect_has_address(const struct setup_inspect *inspect, const char *address);

#endif
