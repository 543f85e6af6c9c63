/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/package.h"

#include <stdio.h>

#include "supervisord/tools/setup/system/command.h"

/* needrestart must not restart the node's services. */
#define APT_GET                                                                                    \
    "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qqy -o DPkg::Lock::Timeout=300"

static bool has_program(const char *name)
{
    char ignored[1];

    return setup_command_query(ignored, sizeof(ignored), "%s --version", name);
}

bool setup_package_can_install(void)
{
    return setup_command_has_systemd() && (has_program("apt-get") || has_program("dnf"));
}

static int install(const char *name, struct err *err)
{
    if (!has_program("apt-get"))
        return setup_command_run(err, "dnf -qy install %s", name);
    (void)setup_command_run(err, APT_GET " update"); /* The present lists may be sufficient. */
    return setup_command_run(
        err, APT_GET " -o DPkg::Options::=--force-confold --no-remove install %s", name);
}

void setup_package_install(const char *name)
{
    struct err cause;

    printf("Installing %s...\n", name);
    if (install(name, &cause) < 0)
        fprintf(stderr, "Warning: cannot install %s: %s\n", name, cause.text);
}
