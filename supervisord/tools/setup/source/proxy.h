/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy - this machine's nginx in front of an old registry. */
#ifndef SUPERVISORD_SETUP_SOURCE_PROXY_H
#define SUPERVISORD_SETUP_SOURCE_PROXY_H

#include "supervisord/tools/setup/machine.h"
#include "supervisord/tools/setup/source/source.h"

/*
 * If nginx forwards to the registry, takes the clients' settings from that site, and plans its removal.
 * Lists the losses, also of an nginx in a container. Fails if the cluster cannot replace the site.
 */
int setup_proxy_inspect(struct setup_source *source, const struct setup_machine *machine,
                        struct err *err);

#endif
