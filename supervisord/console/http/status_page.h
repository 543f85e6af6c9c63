/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/status_page - the HTML status page, with the same content as the `show` commands.
 *
 * The page starts with the verdict, one row per node and the problems. All other tables are inside
 * <details> elements. Reloading would close those, so a script updates the page in place; without
 * scripts the page reloads itself. All text is escaped.
 */
#ifndef SUPERVISORD_CONSOLE_HTTP_STATUS_PAGE_H
#define SUPERVISORD_CONSOLE_HTTP_STATUS_PAGE_H

#include <stdio.h>

#include "supervisord/console/show.h"

#define STATUS_PAGE_SCRIPT_PATH "/status.js"

/* `wall_ns` is the CLOCK_REALTIME time shown in the footer. Returns 0 or -ENOMEM. */
int status_page_write(const struct show_request *request, int64_t wall_ns, FILE *out);

void status_page_write_script(FILE *out);

#endif
