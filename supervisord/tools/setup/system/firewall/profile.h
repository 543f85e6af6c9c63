/* SPDX-License-Identifier: GPL-2.0-or-later */
/* profile - reads the ports of ufw's applications and firewalld's services, for filter.h. */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_PROFILE_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_PROFILE_H

#include "supervisord/tools/setup/system/firewall/filter.h"

bool setup_profile_read_application(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES]);
bool setup_profile_read_service(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES]);

#endif
