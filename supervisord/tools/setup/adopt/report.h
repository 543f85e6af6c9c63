/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report - what `reghactl adopt` prints before it begins, before the cutover and at the end. */
#ifndef SUPERVISORD_SETUP_ADOPT_REPORT_H
#define SUPERVISORD_SETUP_ADOPT_REPORT_H

#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/facts/facts.h"

/* Continues the plan of the new cluster. */
void setup_adopt_report_plan(const struct setup_facts *facts, FILE *out);

void setup_adopt_report_cutover(const struct setup_adopt_record *record);
void setup_adopt_report_way_back(const struct setup_adopt_record *record);

/* Prints what `reghactl reset` leaves to the operator, if this node has adopted a registry. */
void setup_adopt_report_reset(void);

#endif
