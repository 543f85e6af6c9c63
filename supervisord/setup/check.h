/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_check - whether answers can be true on this machine; says why not. */
#ifndef SUPERVISORD_SETUP_CHECK_H
#define SUPERVISORD_SETUP_CHECK_H

#include "supervisord/setup/machine.h"

/* Each judges one answer, so that a person is asked again at once. 0, or negative with a sentence. */
int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err);
int setup_check_address(const struct setup_machine *machine, struct setup_answers *answers,
                        struct err *err);
int setup_check_rest(const struct setup_machine *machine, struct setup_answers *answers,
                     struct err *err);

/* Which node this machine is; node_count if none. */
size_t setup_check_self(const struct setup_machine *machine, const struct setup_answers *answers);

#endif
