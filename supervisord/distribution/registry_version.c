/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_version.h"

#include <string.h>

#include "base/macro.h"

static const struct registry_version versions[] = {
    {.major = 2,
     .name = "Distribution 2.8",
     .programs = {REGISTRY_VERSION_2_PROGRAM, REGISTRY_VERSION_2_OTHER_PROGRAM},
     .package = "the package " REGISTRY_VERSION_2_PACKAGE},
    {.major = 3,
     .name = "Distribution 3",
     .programs = {REGISTRY_VERSION_3_PROGRAM},
     .package = "regha's self-contained package or the package regha-distribution"},
};

const struct registry_version *registry_version_get(int major)
{
    return major == 2 ? &versions[0] : &versions[1];
}

const struct registry_version *registry_version_find_by_program(const char *program)
{
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++)
        for (const char *const *path = versions[i].programs; *path; path++)
            if (strcmp(*path, program) == 0)
                return &versions[i];
    return NULL;
}
