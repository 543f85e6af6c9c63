/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adoption - what `reghactl adopt` adds to the plan of a new cluster. */
#ifndef SUPERVISORD_SETUP_ADOPT_ADOPTION_H
#define SUPERVISORD_SETUP_ADOPT_ADOPTION_H

#include "supervisord/tools/setup/adopt/access.h"
#include "supervisord/tools/setup/adopt/images.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/machine.h"

/* To initialize it, zero it. */
struct setup_adoption {
    struct setup_source source;
    struct setup_adopt_access access;
    struct setup_adopt_record record;
    struct setup_adopt_images_summary images;
};

/* Makes setup write a new config.yml, on a port and at a path that the old registry does not use. */
int setup_adoption_prepare(struct setup_adoption *adoption, struct setup_machine *machine,
                           struct setup_choices *choices, struct err *err);

/* Records the VIP. Fails if the choices would disturb the old registry, or leave no room for its images. */
int setup_adoption_complete(const struct setup_machine *machine,
                            const struct setup_choices *choices, struct err *err);

/* Adds the old registry's settings and users, and the refusal of pushes. Set the certificate first. */
int setup_adoption_stage(const struct setup_adoption *adoption, struct admin_change *change,
                         struct err *err);

void setup_adoption_fini(struct setup_adoption *adoption);

#endif
