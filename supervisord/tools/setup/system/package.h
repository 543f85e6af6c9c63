/* SPDX-License-Identifier: GPL-2.0-or-later */
/* package - installs a package from the system's mirror. Only an operator's command may do that. */
#ifndef SUPERVISORD_SETUP_SYSTEM_PACKAGE_H
#define SUPERVISORD_SETUP_SYSTEM_PACKAGE_H

/* Needs apt-get or dnf, and systemd, which runs the installed programs. */
bool setup_package_can_install(void);

/* A failure is only a warning, because the machine may have no mirror. */
void setup_package_install(const char *name);

#endif
