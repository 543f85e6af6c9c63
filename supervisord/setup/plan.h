/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_plan - what has to be changed on this machine: listed first, then done. */
#ifndef SUPERVISORD_SETUP_PLAN_H
#define SUPERVISORD_SETUP_PLAN_H

#include <stdio.h>

#include "supervisord/setup/config.h"
#include "supervisord/setup/machine.h"

struct setup_plan {
    bool make_bucket, make_key;
    struct setup_plan_part {
        const char *text;    /* NULL: regha has nothing to say about this file */
        bool write, replace; /* replace: another one is there */
    } parts[SETUP_PART_COUNT];
    bool disable_registry; /* its own service, which would hold the port */
    const char
        *reghad_action; /* "enable --now", "restart" or "reload"; NULL: it may go on as it is */
    bool publish;       /* the nodes agree on another configuration of the registry */
    bool push_image;    /* an image for its probe, when the registry answers */
    char registry_config[SETUP_CONFIG_BYTES],
        regha_config[SETUP_CONFIG_BYTES]; /* the files' texts */
};

/* Returns 0, or -EINVAL with the sentence of what reghad would refuse in the files. */
int setup_plan_make(const struct setup_machine *machine, const struct setup_answers *answers,
                    bool has_bucket, struct setup_plan *ret_plan, struct err *err);

/* Choose how reghad and the other nodes hear of the files that are to be written. */
void setup_plan_choose_reghad(struct setup_plan *plan, bool is_active, bool is_join);

/* A line for each change. Returns how many there are. */
size_t setup_plan_list(const struct setup_plan *plan, const struct setup_machine *machine,
                       const struct setup_answers *answers, FILE *out);

/* Each change is told once it is made; the first one that fails is the last. */
int setup_plan_apply(const struct setup_plan *plan, const struct setup_answers *answers, FILE *out,
                     struct err *err);

#endif
