/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * front - decides whether the proxy in front of the old registry stays, and who may reach the cluster.
 *
 * Without a terminal, only --keep-proxy keeps a proxy.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_FRONT_H
#define SUPERVISORD_SETUP_ADOPT_FRONT_H

#include "supervisord/tools/setup/adopt/adoption.h"

/* Completes the adoption's access, and the proxy and the networks of its record. */
int setup_adopt_front_decide(const struct setup_options *options,
                             const struct setup_machine *machine, struct setup_adoption *adoption,
                             struct err *err);

/* Replaces the kept proxy's URL with that of --keep-proxy, which must be given. */
int setup_adopt_front_correct_url(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err);

#endif
