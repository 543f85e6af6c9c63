/* SPDX-License-Identifier: GPL-2.0-or-later */
/* steps - lists the secrets on a former node's disk that only the operator can replace. */
#ifndef SUPERVISORD_ADMIN_KEYS_STEPS_H
#define SUPERVISORD_ADMIN_KEYS_STEPS_H

#include "supervisord/tools/admin/change/change.h"

/* Prints a numbered step for each kind of secret in the change's files. With -j, also as "steps". */
void admin_steps_print(struct admin_change *change);

#endif
