/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_nodes - the nodes of the answers as people write them: "10.0.0.11 n2=10.0.0.12". */
#ifndef SUPERVISORD_SETUP_NODES_H
#define SUPERVISORD_SETUP_NODES_H

#include "base/err.h"
#include "supervisord/setup/answers.h"

/* Blanks and commas separate them. Returns 0, or -EINVAL with a sentence and `answers` as before. */
int setup_nodes_parse(const char *text, struct setup_answers *answers, struct err *err);

/* Addresses alone, separated by blanks. */
void setup_nodes_format(const struct setup_answers *answers, char *text, size_t size_bytes);

/* A node without a name gets that of its address in `known`, else n1, n2, ... by its place. */
void setup_nodes_assign_names(struct setup_answers *answers, const struct setup_answers *known);

#endif
