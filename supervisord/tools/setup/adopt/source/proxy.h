/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy - this machine's nginx in front of an old registry. */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_PROXY_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_PROXY_H

#include "supervisord/tools/setup/adopt/source/source.h"
#include "supervisord/tools/setup/facts/machine.h"

/*
 * If nginx forwards to the registry, takes the clients' settings from that site, and plans its removal.
 * Lists the losses, also of an nginx in a container. Fails if the cluster cannot replace the site.
 */
int setup_proxy_inspect(struct setup_source *source, const struct setup_machine *machine,
                        struct err *err);

/* Adds the losses of a proxy in a container, if only the clients' port shows that they use one. */
void setup_proxy_inspect_for_port(struct setup_source *source, uint16_t client_port);

/*
 * Reloads an nginx in a container that publishes the port. nginx resolves its backend only then, and a new
 * container can have another address. The caller must check the result through the clients' URL.
 */
void setup_proxy_reload_container(uint16_t client_port);

#endif
