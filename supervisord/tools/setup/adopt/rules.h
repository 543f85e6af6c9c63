/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rules - keeps an adoption from widening the access, unless the operator accepts each lost rule. */
#ifndef SUPERVISORD_SETUP_ADOPT_RULES_H
#define SUPERVISORD_SETUP_ADOPT_RULES_H

#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/machine.h"
#include "supervisord/tools/setup/options.h"

struct setup_adopt_rules_input {
    const struct setup_options *options;
    const struct setup_machine *machine;
    const struct setup_source *source;
    uint16_t port; /* That clients use. */
};

/* Adds --allow-from to the record. */
int setup_adopt_rules_read_option(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err);

/* Lists the losses of one kind under a heading, if there are any. */
void setup_adopt_rules_print(const struct setup_losses *losses, enum setup_loss_kind kind,
                             const char *heading, FILE *out);

/* Unless a proxy stays: offers a list of networks, and has the operator give up the remaining rules. */
int setup_adopt_rules_confirm(const struct setup_adopt_rules_input *input,
                              struct setup_adopt_record *record, struct err *err);

/* Sets allowed_networks for the time before the cutover, or from then on. Returns 1 after a change. */
int setup_adopt_rules_stage(const struct setup_adopt_record *record, bool is_final,
                            const struct admin_target *target, struct err *err);

#endif
