/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command - `reghactl proxy rules` and `reghactl proxy web`.
 *
 * The key `proxy_rules` accompanies the rules. Release 0.4.0 would ignore their file, but it rejects
 * that key, so it neither joins the cluster nor starts its proxy.
 */
#ifndef SUPERVISORD_ADMIN_PROXY_COMMAND_H
#define SUPERVISORD_ADMIN_PROXY_COMMAND_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_proxy_command_rules, admin_proxy_command_web;

#endif
