/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup - takes a node from installed packages to a working registry. It prompts for settings,
 * inspects the machine, lists and applies the changes, and prints instructions for clients and the
 * other nodes.
 */
#ifndef SUPERVISORD_SETUP_H
#define SUPERVISORD_SETUP_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/options.h"

/*
 * Returns 0, or a negative errno with `err` set. Changes made before a failure have already been
 * printed.
 */
int setup_run(struct setup_options *options, struct admin_call *call, struct err *err);

#endif
