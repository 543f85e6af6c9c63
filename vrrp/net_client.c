/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net_client.h"

#include "base/os/process.h"

#define KEEPALIVE_INTERVAL_NS          NS_PER_S
#define KEEPALIVE_DELAY_AFTER_STALL_NS (10 * NS_PER_MS)

static void handle_regha_net_message(void *owner, struct channel_message *message,
                                     struct monotime now)
{
    struct vrrp_net_client *client = owner;
    struct vrrp_routers *routers = client->routers;
    struct vrrp_net_cache *net_cache = &routers->context.net_cache;
    int r = 0;

    if (message->layout == &net_message_address_status)
        r = vrrp_net_cache_store_address_status(net_cache, message->value);
    if (message->layout == &net_message_link_status)
        r = vrrp_net_cache_store_link(net_cache, message->value);
    if (message->layout == &net_message_mac_addresses)
        memcpy(&client->conflicts.local_macs, message->value, sizeof(client->conflicts.local_macs));
    if (r < 0)
        log_err("out of memory for a status message from regha-net", "message=%s",
                message->layout->name);
    /* Work that depends on regha-net's report is done at the end of the event loop iteration. */
    routers->context.has_pending_messages = true;
    /*
     * `is_regha_net_ready` is false while regha-net sends its initial state after connecting. That
     * state is evaluated only once it is complete.
     */
    if (routers->context.is_regha_net_ready && message->layout == &net_message_link_status)
        vrrp_routers_reconcile(routers, now);
    else if (routers->context.is_regha_net_ready && message->layout == &net_message_address_status)
        vrrp_routers_handle_address_status(routers, message->value, now);
}

static void handle_connected(void *owner, struct monotime now)
{
    struct vrrp_net_client *client = owner;

    log_info("connected to regha-net", "");
    client->routers->context.is_regha_net_ready = true;
    client->routers->needs_full_address_update = client->routers->context.has_pending_messages =
        true;
    vrrp_routers_reconcile(client->routers, now);
}

static void handle_disconnected(void *owner, struct monotime now)
{
    struct vrrp_net_client *client = owner;

    log_warning(
        "lost the connection to regha-net; Active virtual routers resign unless it reconnects soon" LOG_ID(
            "regha-net is gone: what is active resigns unless it is back soon"),
        "");
    client->routers->context.is_regha_net_ready = false;
    vrrp_net_cache_clear_address_statuses(&client->routers->context.net_cache);
    vrrp_routers_reconcile(client->routers, now);
}

/*
 * Sends the keepalive that makes regha-net keep the addresses. It is skipped in two cases:
 * - reghad has not sent the desired state yet, so addresses left by a previous regha-vrrp must not
 *   be kept;
 * - this process has just stalled, so another node may have taken over and the expired timers must
 *   run first.
 */
static void handle_keepalive_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_net_client *client = timer->owner;

    const bool has_stalled =
        monotime_since(client->last_keepalive_at, now) > 2 * KEEPALIVE_INTERVAL_NS;

    client->last_keepalive_at = now;
    /*
     * A send error is ignored, because the complete desired state is sent again after reconnecting.
     */
    if (!has_stalled && client->routers->has_received_desired_states &&
        channel_client_is_ready(client->channel))
        (void)channel_client_commit_desired_states(client->channel, true);
    vrrp_conflicts_check(&client->conflicts, now);
    /*
     * A failure to set the timer (-ENOMEM) is ignored, because regha-net also counts each address
     * update as a keepalive.
     */
    (void)loop_timer_set(
        client->routers->context.loop, timer,
        monotime_add(now, has_stalled ? KEEPALIVE_DELAY_AFTER_STALL_NS : KEEPALIVE_INTERVAL_NS));
}

int vrrp_net_client_open(struct vrrp_net_client *client, struct vrrp_routers *routers,
                         const char *path, uid_t server_uid, struct err *err)
{
    static const struct wire_layout *const message_layouts[] = {
        &process_stats_layout, &net_message_address_status, &net_message_link_status,
        &net_message_mac_addresses, NULL};
    const struct channel_client_params params = {
        .path = path,
        .server_uid = server_uid,
        .actual_state_layouts = message_layouts,
        .owner = client,
        .on_actual_state_received = handle_regha_net_message,
        .on_ready = handle_connected,
        .on_disconnected = handle_disconnected,
    };

    client->routers = routers;
    loop_timer_init(&client->keepalive_timer, "sign of life to regha-net", handle_keepalive_timer,
                    client);
    client->conflicts = (struct vrrp_conflict_monitor){.routers = routers};
    int r = vrrp_arp_socket_open(&client->conflicts.socket, err);
    if (r == 0)
        r = channel_client_open(routers->context.loop, &params, &client->channel, err);
    if (r == 0)
        handle_keepalive_timer(&client->keepalive_timer, monotime_now());
    return r;
}

void vrrp_net_client_close(struct vrrp_net_client *client)
{
    loop_timer_cancel(client->routers->context.loop, &client->keepalive_timer);
    channel_client_close(client->channel);
    vrrp_arp_socket_close(&client->conflicts.socket);
}

void vrrp_net_client_flush(struct vrrp_net_client *client)
{
    struct vrrp_routers *routers = client->routers;
    const bool is_full_update = routers->needs_full_address_update;
    size_t count = 0;

    /*
     * Send nothing until reghad has configured the routers. An empty update would remove the
     * addresses that a restarted regha-vrrp needs to resume as Active.
     */
    if (!routers->has_received_desired_states || !channel_client_is_ready(client->channel))
        return;
    for (struct vrrp_router *router = routers->first_router; router; router = router->next) {
        if (!router->may_send_address_desired_state ||
            !(is_full_update || router->is_address_desired_state_dirty))
            continue;
        /* The connection failed; the complete desired state is sent again after reconnecting. */
        if (channel_client_send_desired_state(client->channel, &net_message_address_desired_state,
                                              &router->address_desired_state) < 0)
            return;
        router->is_address_desired_state_dirty = false;
        count++;
    }
    if (count == 0 && !is_full_update)
        return;
    if (channel_client_commit_desired_states(client->channel, !is_full_update) == 0)
        routers->needs_full_address_update = false;
}
