/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_here - what this machine has already: files of ours, of the registry, and of MinIO. */
#ifndef SUPERVISORD_SETUP_HERE_H
#define SUPERVISORD_SETUP_HERE_H

#include "supervisord/settings/host.h"
#include "supervisord/setup/setup_answers.h"
#include "supervisord/setup/setup_parts.h"

struct setup_here {
    const struct setup_parts *given; /* files that options name */
    struct host *host;
    struct settings_host questions;  /* to `host`; the registry's file is not looked at */
    struct setup_answers configured; /* by regha.conf and the registry's file, as far as they go;
                                        those of another node where they are given */
    struct setup_answers guessed;    /* else: MinIO's nodes, and what is usual */
    struct registry_params registry; /* from regha.conf; zero if there is none */
    bool has_storage_overrides;      /* its environment changes the storage settings of its file */
    bool has_images;                 /* the registry stores in a folder of this machine */
    bool has_tls;                    /* the registry has certificates */
};

int setup_here_look(struct setup_here *here, const struct setup_parts *given, struct err *err);
void setup_here_free(struct setup_here *here);

#endif
