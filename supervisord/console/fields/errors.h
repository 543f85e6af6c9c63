/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fields_errors - counters of what should not happen, and what `clear counters` takes off them. */
#ifndef SUPERVISORD_CONSOLE_FIELDS_ERRORS_H
#define SUPERVISORD_CONSOLE_FIELDS_ERRORS_H

#include "supervisord/world/world.h"

struct show_baseline;

/*
 * The counters as they are now, for `clear counters`: metrics never go back, show errors counts
 * from here. NULL without memory.
 */
struct show_baseline *fields_errors_baseline(const struct world *world);
void fields_errors_free(struct show_baseline *baseline); /* NULL is fine */

#endif
