/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_ask - questions on the terminal. Ctrl-C ends them, with the terminal as it was. */
#ifndef SUPERVISORD_SETUP_PROMPT_H
#define SUPERVISORD_SETUP_PROMPT_H

#include <stdbool.h>
#include <stddef.h>

/* Whether there is somebody to ask. */
bool setup_prompt_is_possible(void);

/*
 * Put `question`, with what is in `answer` as the default; an empty line takes it. False: the input
 * has ended, or the answer is too long.
 */
bool setup_prompt_text(const char *prompt, char *answer, size_t size_bytes);

/* The same without an echo and without a default. */
bool setup_prompt_secret(const char *prompt, char *answer, size_t size_bytes);

/* "y" or "yes" is yes. */
bool setup_prompt_confirm(const char *prompt);

#endif
