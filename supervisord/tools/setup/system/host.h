/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host - checks what regha needs from the operating system: systemd, D-Bus, polkit and the kernel. */
#ifndef SUPERVISORD_SETUP_SYSTEM_HOST_H
#define SUPERVISORD_SETUP_SYSTEM_HOST_H

/*
 * Prints a warning with the remedy for each missing part. None is an error, because a script may
 * add the part after setup. The Ansible playbook selects the lines by "Warning: this machine".
 */
void setup_host_warn(void);

#endif
