/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store - finds and recognizes the S3 server, and generates the `store` group of regha.conf for it.
 *
 * MinIO and Silo need no such group. Garage is refused unless its consistent mode is confirmed.
 */
#ifndef SUPERVISORD_SETUP_CHOICES_STORE_H
#define SUPERVISORD_SETUP_CHOICES_STORE_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"

/* If nothing listens at the guessed URL, tries the ports of the other stores on loopback. */
int setup_store_guess_url(struct setup_choices *choices, struct err *err);

/* For a run of setup that does not call setup_store_identify(). */
void setup_store_warn_about_configured_garage(const struct setup_machine *machine);

/*
 * Recognizes the server at the storage's URL without credentials, and fills in `answers.store`.
 * Replaces a guessed region by the one that Garage reports.
 */
int setup_store_identify(const struct setup_machine *machine, struct setup_choices *choices,
                         struct err *err);

/*
 * Writes the `store` group of the first registry into `text`, as settings_edit_set() does. A group
 * that regha.conf already has is kept unless the storage's URL changes.
 */
int setup_store_edit_config(char **text, const struct setup_machine *machine,
                            const struct setup_answers *answers, struct err *err);

/* Nobody has the VIP before a rebuild, so a storage behind it is replaced by each node's own server. */
void setup_store_avoid_lost_vip(const struct setup_machine *machine, struct setup_answers *answers);

#endif
