/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rules - keeps an adoption from widening the access, unless the operator accepts each lost rule. */
#ifndef SUPERVISORD_SETUP_ADOPT_RULES_H
#define SUPERVISORD_SETUP_ADOPT_RULES_H

#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"

struct setup_adopt_rules_input {
    const struct setup_options *options;
    const struct setup_machine *machine;
    const struct setup_source *source;
    uint16_t port; /* That clients use. */
};

/* Adds --allow-from to the record. Fails if regha.conf has received another list. */
int setup_adopt_rules_read_option(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err);

/* Lists the losses of one kind under a heading, if there are any. */
void setup_adopt_rules_print(const struct setup_losses *losses, enum setup_loss_kind kind,
                             const char *heading, FILE *out);

/* Unless a proxy stays: offers a list of networks, and has the operator give up the remaining rules. */
int setup_adopt_rules_confirm(const struct setup_adopt_rules_input *input,
                              struct setup_adopt_record *record, struct err *err);

/* Adds the record's networks to allowed_networks. Returns 1 after a change. */
int setup_adopt_rules_stage(const struct setup_adopt_record *record,
                            const struct admin_target *target, struct err *err);

/* Lifts a limit that was only for the time before the cutover. Returns 1 after a change. */
int setup_adopt_rules_stage_final(const struct setup_adopt_record *record,
                                  const struct admin_target *target, struct err *err);

/* Handlers for admin_target_run(). The check fails if a limit would stay that no plan has announced. */
int setup_adopt_rules_print_final(struct admin_target *target, const void *record, struct err *err);
int setup_adopt_rules_check_final(struct admin_target *target, const void *record, struct err *err);

#endif
