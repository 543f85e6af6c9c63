/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * launcher - what regha-launcher is asked for besides what it keeps running.
 */
#ifndef SUPERVISORD_CORE_STATE_LAUNCHER_H
#define SUPERVISORD_CORE_STATE_LAUNCHER_H

#include "supervisord/core/state/state.h"

/*
 * For something that is no part of a set and is over once it is done. Not before the launcher was
 * steered, for it would stop what is not in its first set: -ENOTCONN.
 */
int launcher_send(struct core *core, const struct wire_layout *layout, const void *goal);

/* The same with a descriptor, which stays the caller's. */
int launcher_send_with_fd(struct core *core, const struct wire_layout *layout, const void *goal,
                          int fd);

/*
 * Have it read the files of a registry now. That is done, with all that follows, once the registry's
 * status has this serial or a greater one. -ENOTCONN: the launcher is away.
 */
int launcher_read_files(struct core *core, struct world_registry *registry, uint32_t *ret_serial,
                        struct err *err);

#endif
