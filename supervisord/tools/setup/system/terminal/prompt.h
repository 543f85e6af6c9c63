/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prompt - prompts for input on the terminal. Ctrl-C aborts and leaves the terminal as it was. */
#ifndef SUPERVISORD_SETUP_SYSTEM_TERMINAL_PROMPT_H
#define SUPERVISORD_SETUP_SYSTEM_TERMINAL_PROMPT_H

#include <stddef.h>

#include "base/err.h"
#include "supervisord/tools/setup/model/options.h"

/* Returns true if standard input is a terminal. */
bool setup_prompt_has_terminal(void);

/* Returns true if there is a terminal, and --yes is not given. */
bool setup_prompt_is_interactive(const struct setup_options *options);

/*
 * Prompts with the current content of `answer` as the default, which an empty line accepts. Returns
 * 0, or -ECANCELED at the end of input or if the answer is too long.
 */
int setup_prompt_text(const char *prompt, char *answer, size_t size_bytes, struct err *err);

/* Prompts for a secret, without echo and without a default. */
int setup_prompt_secret(const char *prompt, char *answer, size_t size_bytes, struct err *err);

/* Asks a yes-or-no question. An empty line selects `is_default_yes`, and the end of input "no". */
bool setup_prompt_confirm(const char *question, bool is_default_yes);

/* For a decision that --yes does not imply: without a prompt, the answer is "no". */
bool setup_prompt_confirm_if_interactive(const struct setup_options *options, const char *question,
                                         bool is_default_yes);

/* Returns -ECANCELED if the operator declines. --yes and --dry-run need no answer. */
int setup_prompt_confirm_plan(const struct setup_options *options, const char *question,
                              struct err *err);

/* Returns the prefix that the operator needs for a printed command: "sudo " or "". */
const char *setup_prompt_get_sudo_prefix(void);

/* Makes the terminal standard input again after a redirection. Returns false if there is none. */
bool setup_prompt_reopen_terminal(void);

#endif
