/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * edits - puts the requested values into a change of the configuration.
 *
 * An existing file keeps everything but the keys whose values differ from the answers.
 */
#ifndef SUPERVISORD_SETUP_PLAN_EDITS_H
#define SUPERVISORD_SETUP_PLAN_EDITS_H

#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"

/* `ret_password` is that of a new user, and empty if no user was added. */
int setup_edits_stage(const struct setup_machine *machine, const struct setup_choices *choices,
                      struct admin_change *change, struct admin_htpasswd_password *ret_password,
                      struct err *err);

/* Passes the operator's DNS names to a change. setup_edits_stage() does that too. */
void setup_edits_set_names(const struct setup_choices *choices, struct admin_change *change);

#endif
