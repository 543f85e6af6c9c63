/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_version - the major versions of Distribution that a cluster can run, and their programs.
 *
 * Pure: no I/O, clock or global state. A cluster's version is that of `registries.command`. Setup
 * always writes that key, so that no installation changes the version.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_VERSION_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_VERSION_H

#define REGISTRY_VERSION_2_PACKAGE       "docker-registry"
#define REGISTRY_VERSION_2_PROGRAM       "/usr/bin/docker-registry" /* Of that package. */
#define REGISTRY_VERSION_2_OTHER_PROGRAM "/usr/bin/registry"
#define REGISTRY_VERSION_3_PROGRAM       "/usr/lib/regha/registry"

struct registry_version {
    int major;
    const char *name;
    const char *programs[3]; /* In the order of preference, up to a NULL. */
    const char *package;     /* Completes the sentence "install ...". */
};

/* `major` is 2 or 3. */
const struct registry_version *registry_version_get(int major);

/* Returns the version that is usually installed as `program`, or NULL. */
const struct registry_version *registry_version_find_by_program(const char *program);

#endif
