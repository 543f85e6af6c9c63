/* SPDX-License-Identifier: GPL-2.0-or-later */
/* last_line - ends a command with the result of the client check. */
#ifndef SUPERVISORD_SETUP_REPORT_LAST_LINE_H
#define SUPERVISORD_SETUP_REPORT_LAST_LINE_H

#include "supervisord/tools/setup/actions/action.h"

/* All zero if the command has no such line. */
struct setup_last_line {
    bool should_serve, awaits_nodes;
    bool bypasses_dns;    /* The name is not in DNS yet, or still belongs to another registry. */
    bool has_proxy;       /* Of the operator, who may have yet to configure it. */
    const char *firewall; /* The name of one that lacks rules, or NULL. */
};

struct setup_last_line setup_last_line_derive(const struct setup_execution *run);

/* Prints to standard error, because scripts read the standard output. */
void setup_last_line_print(const struct setup_last_line *line);

#endif
