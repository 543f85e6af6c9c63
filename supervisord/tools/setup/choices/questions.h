/* SPDX-License-Identifier: GPL-2.0-or-later */
/* questions - completes the choices from the existing files, from defaults and from prompts. */
#ifndef SUPERVISORD_SETUP_CHOICES_QUESTIONS_H
#define SUPERVISORD_SETUP_CHOICES_QUESTIONS_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"
#include "supervisord/tools/setup/model/step.h"

/*
 * Completes and validates `choices`, and checks that the storage accepts the keys. If
 * `is_interactive`, prompts for missing and invalid values. Returns 1 if the bucket exists, 0 if
 * not, or a negative errno with `err` set.
 */
int setup_questions_complete(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices, bool is_interactive, struct err *err);

/* Prompts again for the answers in `choices`, which are the defaults. The caller validates them. */
int setup_questions_revise(const struct setup_machine *machine, struct setup_choices *choices,
                           struct err *err);

/* On any other store, each run of gc would fail until the operator sets gc.consistent_listing. */
bool setup_questions_supports_gc(const struct setup_machine *machine,
                                 const struct setup_answers *answers);

#endif
