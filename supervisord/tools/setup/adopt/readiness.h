/* SPDX-License-Identifier: GPL-2.0-or-later */
/* readiness - the checks before a cutover, which can be days after the adoption began. */
#ifndef SUPERVISORD_SETUP_ADOPT_READINESS_H
#define SUPERVISORD_SETUP_ADOPT_READINESS_H

#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"

/* Sets the record's stop. `port` is the one that the cluster has yet to get, or 0. */
void setup_adopt_readiness_plan_stop(const struct setup_source *source, uint16_t port,
                                     struct setup_adopt_record *record);

/*
 * Fails if the old registry has another storage, port, TLS or kind of login by now, or a rule that the
 * operator does not give up. Updates its stop and the change of its Compose project.
 */
int setup_adopt_readiness_check_source(const struct setup_machine *machine,
                                       const struct setup_options *options,
                                       struct setup_adopt_record *record, struct err *err);

/* Plans the change of a Compose project again. Returns 1 if it is another one now. */
int setup_adopt_readiness_check_project(const struct setup_machine *machine,
                                        struct setup_adopt_record *record, struct err *err);

/* Fails if the cutover would stop something, and then wait for a manual step. */
int setup_adopt_readiness_check_steps(const struct setup_machine *machine,
                                      const struct setup_adopt_record *record, struct err *err);

/* Warns and returns 1 if the users file has changed since the last call. Otherwise returns 0, or a negative errno. */
int setup_adopt_readiness_check_users(struct setup_adopt_record *record, struct err *err);

/* Only a push could show that a registry on another machine is read-only, so the operator confirms that. */
int setup_adopt_readiness_check_remote_stop(const struct setup_machine *machine,
                                            const struct setup_options *options,
                                            const struct setup_adopt_record *record,
                                            struct err *err);

#endif
