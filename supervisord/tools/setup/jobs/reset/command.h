/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - `reghactl reset`: refuses a node that its cluster still needs, and gets the confirmation. */
#ifndef SUPERVISORD_SETUP_JOBS_RESET_COMMAND_H
#define SUPERVISORD_SETUP_JOBS_RESET_COMMAND_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/model/options.h"

int setup_reset_command_run(const struct setup_options *options, struct admin_call *call,
                            struct err *err);

#endif
