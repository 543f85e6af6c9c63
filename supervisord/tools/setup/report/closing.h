/* SPDX-License-Identifier: GPL-2.0-or-later */
/* closing - ends a command: with one screen after an interactive setup, or else with one line. */
#ifndef SUPERVISORD_SETUP_REPORT_CLOSING_H
#define SUPERVISORD_SETUP_REPORT_CLOSING_H

#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/report/last_line.h"

#define SETUP_CLOSING_NEXT_JOIN                                                                    \
    "Next: join the other nodes, and then paste the client commands on a client."
#define SETUP_CLOSING_NEXT_PUSH "Next: paste the client commands on a client, and push an image."

/* Outlives the facts, because the other nodes may first join over ssh. */
struct setup_closing {
    struct setup_last_line last_line;
    bool has_screen, has_invited_nodes;
    bool is_rebuild;
    struct url client_url;
    struct setup_secrets secrets;
};

/* Whether new secrets wait for the end of the command. Every screen has them. */
bool setup_closing_has_secrets(const struct setup_options *options);
bool setup_closing_has_screen(const struct setup_facts *facts);
void setup_closing_prepare(struct setup_closing *closing, const struct setup_execution *run);

/* Wipes the secrets. `have_joined`: the invited nodes have joined since the preparation. */
void setup_closing_print(struct setup_closing *closing, bool have_joined, struct admin_call *call);

/* Prints and wipes only the secrets. Call this if the command fails after the preparation. */
void setup_closing_print_secrets(struct setup_closing *closing, struct admin_call *call);

#endif
