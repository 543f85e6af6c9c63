/* SPDX-License-Identifier: GPL-2.0-or-later */
/* warnings - what would stop working around an adopted registry, although its clients are served. */
#ifndef SUPERVISORD_SETUP_ADOPT_WARNINGS_H
#define SUPERVISORD_SETUP_ADOPT_WARNINGS_H

#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/facts.h"

/* Connects to each notification endpoint, but sends nothing. */
void setup_adopt_warnings_print(const struct setup_facts *facts);

/* A part of the above. It stays true after the cutover, until the operator acts. */
void setup_adopt_warnings_print_links(struct setup_adopt_record *record);

#endif
