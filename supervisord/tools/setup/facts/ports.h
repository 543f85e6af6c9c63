/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ports - checks that the TCP ports which a node needs are free.
 *
 * The functions return 0, or -EADDRINUSE with the port's owner in `err`. A port counts as free if its
 * owner is docker-registry.service, which setup stops, or one of regha's units. Without systemd they
 * only warn, because the operator starts regha later and can free the port before that.
 */
#ifndef SUPERVISORD_SETUP_FACTS_PORTS_H
#define SUPERVISORD_SETUP_FACTS_PORTS_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/requirements.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/setup/facts/machine.h"

/* For a machine that does not run regha yet. `registry` is the first one's config.yml, or zero. */
int setup_ports_check_node(const struct settings *settings,
                           const struct registry_config_info *registry, struct err *err);

/* Checks only the port for the registry's clients. */
int setup_ports_check_registry(const struct settings *settings,
                               const struct registry_config_info *registry, struct err *err);

/* Fails if a program on another node accepts connections at this port. */
int setup_ports_check_other_nodes(const struct setup_machine *machine,
                                  const struct setup_answers *answers, uint16_t port,
                                  struct err *err);

/* Checks only port 443, if `list` has the node proxy. */
int setup_ports_check_node_proxy(const struct requirements *list, struct err *err);

/* Fails unless the program for the node proxy is installed. */
int setup_ports_check_nginx(struct err *err);

#endif
