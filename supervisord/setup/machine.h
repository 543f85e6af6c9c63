/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_here - what this machine has already: files of ours, of the registry, and of MinIO. */
#ifndef SUPERVISORD_SETUP_MACHINE_H
#define SUPERVISORD_SETUP_MACHINE_H

#include "supervisord/settings/host.h"
#include "supervisord/setup/answers.h"
#include "supervisord/setup/parts.h"

struct setup_machine {
    const struct setup_parts *given; /* files that options name */
    struct host *host;
    struct settings_host host_ops;   /* to `host`; the registry's file is not looked at */
    struct setup_answers configured; /* by regha.conf and the registry's file, as far as they go;
                                        those of another node where they are given */
    struct setup_answers guessed;    /* else: MinIO's nodes, and what is usual */
    struct registry_params registry; /* from regha.conf; zero if there is none */
    bool has_storage_overrides;      /* its environment changes the storage settings of its file */
    bool has_local_images;           /* the registry stores in a folder of this machine */
    bool has_tls;                    /* the registry has certificates */
};

int setup_machine_inspect(struct setup_machine *machine, const struct setup_parts *given,
                          struct err *err);
void setup_machine_free(struct setup_machine *machine);

#endif
