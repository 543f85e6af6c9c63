/* SPDX-License-Identifier: GPL-2.0-or-later */
/* survey - collects the facts for a plan, and refuses choices that cannot work. Changes nothing. */
#ifndef SUPERVISORD_SETUP_PLAN_SURVEY_H
#define SUPERVISORD_SETUP_PLAN_SURVEY_H

#include "supervisord/tools/setup/facts/facts.h"

/* The caller sets the first four members and `lacks_bucket`, and frees the facts even after a failure. */
int setup_survey_run(struct setup_facts *facts, struct err *err);
void setup_survey_free(struct setup_facts *facts);

#endif
