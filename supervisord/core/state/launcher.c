/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/launcher.h"

#include <errno.h>
#include <string.h>

int launcher_send_request(struct core *core, const struct wire_layout *layout, const void *request)
{
    return launcher_send_request_with_fd(core, layout, request, -1);
}

int launcher_send_request_with_fd(struct core *core, const struct wire_layout *layout,
                                  const void *request, int fd)
{
    struct channel_client *client = core->ipc_clients[WORLD_PROCESS_LAUNCHER];

    if (!core->may_send_desired_state || core->needs_full_state_resend[WORLD_PROCESS_LAUNCHER] ||
        !client || !channel_client_is_ready(client) ||
        channel_client_send_desired_state_with_fd(client, layout, request, fd) < 0)
        return -ENOTCONN;
    return channel_client_commit_desired_states(client, true);
}

int launcher_request_config_reread(struct core *core, struct world_registry *registry,
                                   uint32_t *ret_serial, struct err *err)
{
    struct registry_read_config_request request = {.request_id = 0};

    /*
     * A restarted reghad counts its requests from 0 again, so skip the serial numbers that the
     * launcher has already seen.
     */
    if (registry->config_reread_serial < registry->status.config_read_request_id)
        registry->config_reread_serial = registry->status.config_read_request_id;
    memcpy(request.name, registry->settings.params.name, sizeof(request.name));
    *ret_serial = request.request_id = ++registry->config_reread_serial;
    return launcher_send_request(core, &registry_message_read_config_layout, &request) < 0
               ? err_set(err, ENOTCONN,
                         "cannot read the registry's files, because regha-launcher is not running")
               : 0;
}
