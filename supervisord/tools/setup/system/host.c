/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/host.h"

#include <stdio.h>
#include <string.h>

#include <systemd/sd-bus.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/setup/system/command.h"

#define SYSTEMD_VERSION_MIN 247 /* For LoadCredential=. */

static bool responds(sd_bus *bus, const char *service)
{
    return sd_bus_call_method(bus, service, "/", "org.freedesktop.DBus.Peer", "Ping", NULL, NULL,
                              NULL) >= 0;
}

static void warn_about_services(void)
{
    CLEANUP(sd_bus_flush_close_unrefp) sd_bus *bus = NULL;
    CLEANUP(cleanup_free_string) char *version = NULL;

    if (sd_bus_open_system(&bus) < 0 ||
        sd_bus_get_property_string(bus, "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
                                   "org.freedesktop.systemd1.Manager", "Version", NULL,
                                   &version) < 0) {
        fputs("Warning: this machine has no working D-Bus, so regha cannot start a registry; "
              "install dbus and polkit, and run `systemctl start dbus`.\n",
              stderr);
        return;
    }
    if (strtol(version + strspn(version, "v"), NULL, 10) < SYSTEMD_VERSION_MIN)
        fprintf(stderr,
                "Warning: this machine has systemd %s, which cannot pass the cluster key to "
                "reghad; use a system with systemd %d or later.\n",
                version, SYSTEMD_VERSION_MIN);
    /* D-Bus starts polkit on demand, so this also detects a masked or broken service. */
    if (!responds(bus, "org.freedesktop.PolicyKit1"))
        fputs("Warning: this machine has no working polkit, so regha cannot start a registry; "
              "install the package polkitd, polkit or policykit-1, and check "
              "`systemctl start polkit`.\n",
              stderr);
}

static void warn_about_kernel(void)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    char program[PATH_MAX], *rest;
    const char *const arguments[] = {program, "--check-kernel", NULL};
    struct err err;

    if (process_find_program("", "regha-net", program, &err) < 0 ||
        setup_command_capture(arguments, &output, &err) < 0) {
        fprintf(stderr, "Warning: this machine's kernel was not checked: %s.\n", err.text);
        return;
    }
    for (char *line = strtok_r(output, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        fprintf(stderr, "Warning: %s.\n", line);
}

void setup_host_warn(void)
{
    if (setup_command_has_systemd())
        warn_about_services();
    warn_about_kernel();
}
