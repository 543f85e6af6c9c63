/* SPDX-License-Identifier: GPL-2.0-or-later */
/* outline - describes a new cluster in the terms of setup's questions. */
#ifndef SUPERVISORD_SETUP_REPORT_OUTLINE_H
#define SUPERVISORD_SETUP_REPORT_OUTLINE_H

#include <stdio.h>

#include "supervisord/tools/setup/model/choices.h"

void setup_outline_print(const struct setup_choices *choices, FILE *out);

#endif
