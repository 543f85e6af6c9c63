/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nodes - parses and formats a list of nodes such as "10.0.0.11 n2=10.0.0.12 host3". */
#ifndef SUPERVISORD_SETUP_MODEL_NODES_H
#define SUPERVISORD_SETUP_MODEL_NODES_H

#include "base/err.h"
#include "supervisord/tools/setup/model/answers.h"

#define SETUP_NODES_LIST_BYTES (SETUP_ANSWERS_NODES_MAX * sizeof(struct setup_answers_node))

/*
 * Parses a list of nodes separated by spaces or commas. Returns 0, or -EINVAL with `err` set and
 * `answers` unchanged.
 */
int setup_nodes_parse(const char *text, struct setup_answers *answers, struct err *err);

/* Writes the nodes to `text` as a list that setup_nodes_parse() accepts. */
void setup_nodes_format(const struct setup_answers *answers, char *text, size_t size_bytes);

/*
 * Names each unnamed node. It gets the name that `configured_values` has for its address, or else
 * the first label of its host name, or the first unused one of n1, n2, ..., starting at its position.
 */
void setup_nodes_assign_names(struct setup_answers *answers,
                              const struct setup_answers *configured_values);

#endif
