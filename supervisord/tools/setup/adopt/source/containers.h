/* SPDX-License-Identifier: GPL-2.0-or-later */
/* containers - visits root's running containers of podman and Docker. */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_CONTAINERS_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_CONTAINERS_H

#include "supervisord/tools/setup/adopt/source/inspect.h"

/* Returns false to end the iteration. To keep the container, copy it and clear its `document`. */
typedef bool setup_containers_visitor(void *owner, const char *engine,
                                      struct setup_inspect *container);

/* An engine that is missing or does not run has no containers. */
void setup_containers_for_each(setup_containers_visitor *visit, void *owner);

/* Call setup_inspect_fini() even after a failure. */
int setup_containers_inspect(const char *engine, const char *name,
                             struct setup_inspect *ret_container, struct err *err);

#endif
