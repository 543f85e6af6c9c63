/* SPDX-License-Identifier: GPL-2.0-or-later */
/* offer - keeps a first setup from abandoning the images of this machine's docker-registry. */
#ifndef SUPERVISORD_SETUP_ADOPT_OFFER_H
#define SUPERVISORD_SETUP_ADOPT_OFFER_H

#include "supervisord/tools/setup/facts/facts.h"

/*
 * Offers `reghactl adopt` on a terminal. Fails if setup would take the images of a running registry
 * out of service without a question.
 */
int setup_offer_adoption(const struct setup_options *options, bool *ret_is_accepted,
                         struct err *err);

/* Names the command that imports the images later, if the cluster gets another storage. */
void setup_offer_import(const struct setup_facts *facts);

#endif
