/* SPDX-License-Identifier: GPL-2.0-or-later */
/* line - builds a command line of Compose that selects the project from any directory. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_LINE_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_LINE_H

#include "base/err.h"
#include "supervisord/tools/setup/adopt/compose/plan.h"

#define SETUP_COMPOSE_LINE_WORDS_MAX 128

struct setup_compose_line {
    const char *words[SETUP_COMPOSE_LINE_WORDS_MAX + 1];
    size_t word_count, used_bytes;
    char text[4 * PATH_MAX];
    bool is_truncated;
};

/* `extra_file`, unless NULL, follows the project's own files. */
void setup_compose_line_init(struct setup_compose_line *line, const struct setup_compose_plan *plan,
                             const char *extra_file);

/* Adds each word of a list with commas. */
void setup_compose_line_add(struct setup_compose_line *line, const char *list);

/* Returns like setup_command_capture(). */
int setup_compose_line_run(const struct setup_compose_line *line, char **ret_output,
                           struct err *err);

#endif
