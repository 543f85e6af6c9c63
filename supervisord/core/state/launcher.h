/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/launcher - one-off requests to regha-launcher, as opposed to its standing goals.
 */
#ifndef SUPERVISORD_CORE_STATE_LAUNCHER_H
#define SUPERVISORD_CORE_STATE_LAUNCHER_H

#include "supervisord/core/state/state.h"

/*
 * Sends a one-off goal that is not part of a goal set. Returns -ENOTCONN until the launcher has
 * received its first set, because it would stop everything missing from that.
 */
int launcher_send(struct core *core, const struct wire_layout *layout, const void *goal);

/* Like launcher_send(), with a file descriptor that the caller keeps. */
int launcher_send_with_fd(struct core *core, const struct wire_layout *layout, const void *goal,
                          int fd);

/*
 * Makes the launcher reread a registry's files now. This is complete, with all its consequences,
 * once the registry's status has `ret_serial` or a higher serial. Returns -ENOTCONN if the launcher
 * is unavailable.
 */
int launcher_request_file_reread(struct core *core, struct world_registry *registry,
                                 uint32_t *ret_serial, struct err *err);

#endif
