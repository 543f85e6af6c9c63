/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup - runs the step that model/step.h chooses for a command, and the steps that follow from it.
 * README.md lists them.
 */
#ifndef SUPERVISORD_SETUP_H
#define SUPERVISORD_SETUP_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/model/options.h"
#include "supervisord/tools/setup/report/closing.h"

/*
 * Returns 0, or a negative errno with `err` set. Changes made before a failure have already been
 * printed. The caller zeroes `closing`, and prints it after all other output.
 */
int setup_run(const struct setup_options *options, struct admin_call *call,
              struct setup_closing *closing, struct err *err);

#endif
