/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * container - determines whether a registry that podman starts has the storage that regha-gc opens.
 *
 * regha-gc runs outside that container. It accepts a command only if every option is known to leave
 * the registry with the host's network, with the host's files at the same paths, and with no
 * variable from the image.
 */
#ifndef SUPERVISORD_GC_CONTAINER_H
#define SUPERVISORD_GC_CONTAINER_H

#include <stddef.h>

#include "base/err.h"
#include "base/registry_environment.h"

/* All strings belong to the arguments of gc_container_parse(). */
struct gc_container {
    const char *config_path;
    struct registry_environment environment; /* What the registry in the container receives. */
    const char *volumes[REGISTRY_STRING_LIST_ITEMS_MAX]; /* SOURCE:TARGET[:OPTIONS] */
    size_t volume_count;
    /* regha turns the in-memory cache off with a variable, which must arrive and not be overridden. */
    bool passes_cache_variable, sets_cache_variable;
};

/*
 * Parses "[OPTION]... run [OPTION]... IMAGE [PROGRAM] serve FILE". `arguments` follow the name of
 * podman, `environment` is podman's, and both end with NULL. Returns 0, or -ENOTSUP with the cause.
 */
int gc_container_parse(const char *const *arguments, const char *const *environment,
                       struct gc_container *ret_container, struct err *err);

/* Returns -ENOTSUP with the cause if a volume can change how the registry resolves host names. */
int gc_container_check_resolver(const struct gc_container *container, struct err *err);

/*
 * Returns 0 if `path`, and everything below it, is the same inside and outside the container.
 * Otherwise returns -ENOTSUP with the cause.
 */
int gc_container_check_path(const struct gc_container *container, const char *path,
                            struct err *err);

#endif
