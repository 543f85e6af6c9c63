/* SPDX-License-Identifier: GPL-2.0-or-later */
/* summary - prints what clients and the other nodes need after a plan has run. */
#ifndef SUPERVISORD_SETUP_REPORT_SUMMARY_H
#define SUPERVISORD_SETUP_REPORT_SUMMARY_H

#include "supervisord/tools/setup/actions/action.h"

int setup_summary_print(struct setup_execution *run, struct err *err);

/* Prints only the summary's warnings. Setup calls this in a dry run and after a failure. */
void setup_summary_warn(const struct setup_facts *facts);

#endif
