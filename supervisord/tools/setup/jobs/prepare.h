/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare - `setup --prepare`: meets the requirements of the installed shared configuration. */
#ifndef SUPERVISORD_SETUP_JOBS_PREPARE_H
#define SUPERVISORD_SETUP_JOBS_PREPARE_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/model/options.h"

/* Fails if a requirement stays unmet. */
int setup_prepare_run(const struct setup_options *options, struct admin_call *call,
                      struct err *err);

#endif
