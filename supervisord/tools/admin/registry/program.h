/* SPDX-License-Identifier: GPL-2.0-or-later */
/* program - finds the installed versions of Distribution, and gives one of them to a registry. */
#ifndef SUPERVISORD_ADMIN_REGISTRY_PROGRAM_H
#define SUPERVISORD_ADMIN_REGISTRY_PROGRAM_H

#include "supervisord/distribution/registry_version.h"
#include "supervisord/tools/admin/change/target.h"

#define ADMIN_REGISTRY_PROGRAM_LEGACY_HINT                                                         \
    "`reghactl registry upgrade --dry-run` lists the stored images that only 2.8 can serve"

/* That cache is an index of layers, and version 3 accepts only manifests in an index. */
#define ADMIN_REGISTRY_PROGRAM_BUILD_CACHE_HINT                                                    \
    "Distribution 3 refuses the build cache of BuildKit before 0.21, unless you append\n"          \
    "    ,image-manifest=true,oci-mediatypes=true to --cache-to type=registry."

/* The file in which setup gives a token server's keys the IDs of 2.8. */
#define ADMIN_REGISTRY_PROGRAM_KEY_SET "token-2.8.jwks"

/* Whether this node has the program that admin_registry_program_select() would select. */
bool admin_registry_program_is_installed(int major_version);

/* Returns the version's installed program, or else the path at which its package installs it. */
const char *admin_registry_program_find(int major_version);

struct admin_registry_program_command {
    char text[128];
};

/* Returns the value of `registries.command` for one of the programs in registry_version.h. */
struct admin_registry_program_command admin_registry_program_format_command(const char *program);

/*
 * Returns the major version that a registry is configured for, even if this node lacks the program.
 * Returns 0 for a command that regha cannot replace, such as a container's.
 */
int admin_registry_program_get_version(const struct settings_registry *registry);

/* The value of store.download_mib for a Garage that setup creates. */
int admin_registry_program_get_download_mib(int major_version);

/*
 * Edits the registry's command, its memory per download, and whatever the new version needs to reach
 * the same storage. The target then describes the result, and earlier pointers into its settings
 * are invalid.
 */
int admin_registry_program_select(struct admin_target *target, int major_version, struct err *err);

/*
 * Prints the settings that the selected version does not treat as the other version does. Returns
 * their number, or -EPERM if the registry would not start.
 */
int admin_registry_program_check_settings(const struct admin_target *target, int major_version,
                                          struct err *err);

#endif
