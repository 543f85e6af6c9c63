/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/launcher - sends one-off requests to regha-launcher, outside the regular updates of its
 * desired state.
 */
#ifndef SUPERVISORD_CORE_STATE_LAUNCHER_H
#define SUPERVISORD_CORE_STATE_LAUNCHER_H

#include "supervisord/core/state/state.h"

/*
 * Sends a one-off request to regha-launcher. Returns -ENOTCONN until the launcher has received its
 * complete desired state, because the launcher would stop every registry that its first update
 * omits.
 */
int launcher_send_request(struct core *core, const struct wire_layout *layout, const void *request);

/* Like launcher_send_request(), but also passes `fd`. The caller keeps ownership of `fd`. */
int launcher_send_request_with_fd(struct core *core, const struct wire_layout *layout,
                                  const void *request, int fd);

/*
 * Makes regha-launcher reread a registry's configuration files now. The request and its effects are
 * complete once `config_read_request_id` in the registry's status reaches `*ret_serial`. Returns
 * -ENOTCONN if the launcher is unavailable.
 */
int launcher_request_config_reread(struct core *core, struct world_registry *registry,
                                   uint32_t *ret_serial, struct err *err);

#endif
