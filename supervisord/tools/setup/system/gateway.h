/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gateway - finds a value for policy.gateway, with which an isolated node notices a dead link. */
#ifndef SUPERVISORD_SETUP_SYSTEM_GATEWAY_H
#define SUPERVISORD_SETUP_SYSTEM_GATEWAY_H

#include "supervisord/tools/setup/model/answers.h"

/*
 * Sets `answers->gateway` to the IPv4 default gateway on `interface`, if that responds to a ping
 * and is not one of the nodes. Blocks for up to a second.
 */
void setup_gateway_detect(const char *interface, struct setup_answers *answers);

#endif
