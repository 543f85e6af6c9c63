/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/filter/link.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/core/filter/plan.h"
#include "supervisord/core/filter/record.h"
#include "supervisord/settings/proxy_gate.h"

#define CONFIRMATION_TIMEOUT_NS (5 * NS_PER_S) /* Longer than regha-net's watchdog. */
#define RETRY_INTERVAL_NS       NS_PER_S
/* The launcher and the issuer get this long to close a port that is no longer configured. */
#define RETENTION_NS (3 * NS_PER_S)

struct filter_link {
    struct net_filter_list needed;  /* What the current configuration listens on. */
    struct net_filter_list desired; /* Also has the former listeners. */
    struct monotime retain_until;
    bool is_in_use; /* The kernel has rules, or should have. */
    bool is_confirmed, is_rejected, must_send;
    uint32_t serial; /* Of `desired`. */
    struct monotime sent_at;
    int owner_fd;
};

static bool has_network_list(const struct world *world, const struct world_registry *registry)
{
    return registry->settings.allowed_networks.is_set &&
           !settings_is_local_node_witness(world->settings);
}

/* Clients could evade nginx's access rules on the registry's own ports. */
static bool must_prevent_bypass(const struct world *world)
{
    return world->registry_count > 0 && world->registries[0]->settings.has_node_proxy &&
           !settings_is_local_node_witness(world->settings) && proxy_gate_is_mandatory();
}

static bool needs_filter(const struct world *world, const struct world_registry *registry)
{
    return has_network_list(world, registry) ||
           (registry == world->registries[0] && must_prevent_bypass(world));
}

/* A host name stands for all addresses. */
static struct net_filter_listener parse_listener(const char *listen_address)
{
    struct net_filter_listener listener = {.port = 0};
    const char *colon = strrchr(listen_address, ':');
    const char *start = listen_address + (listen_address[0] == '[');
    char host[ADDRESS_TEXT_BYTES];

    if (!colon)
        return listener;
    listener.port = url_parse_port(colon + 1, strlen(colon + 1));
    const size_t length = MIN(strcspn(start, "]"), (size_t)(colon - start));
    if (strbuf_format_exact(host, sizeof(host), "%.*s", (int)length, start) == 0)
        (void)address_parse(host, &listener.address);
    return listener;
}

/* The digest of the files with which the launcher starts the next process. */
static const char *get_next_digest(const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    if (registry->bundle.digest[0] != '\0')
        return registry->bundle.digest;
    /* While the local files are unreadable, the launcher reuses those of the running process. */
    return status->config_read_error[0] == '\0' ? status->local_config_digest
                                                : status->running_config_digest;
}

/* The settings follow a bundle only after the restart, when its ports are already open. */
static void read_bundle_listeners(struct world_registry *registry)
{
    struct world_filter *filter = &registry->filter;
    const char *digest = get_next_digest(registry);
    struct registry_config_info info;
    struct err ignored_err;

    if (!registry->bundle_consensus || strcmp(filter->bundle_digest, digest) == 0)
        return;
    const struct bundle_buffer *buffer =
        bundle_agreement_find_by_digest(registry->bundle_consensus, digest);
    if (!buffer ||
        registry_cache_parse_bundle(buffer->bytes, buffer->length_bytes, &info, &ignored_err) < 0)
        return;
    filter->bundle_listener = parse_listener(info.listen_address);
    filter->bundle_debug_listener = parse_listener(info.debug_address);
    filter->bundle_issuer_listener = (struct net_filter_listener){.port = info.issuer_port};
    memcpy(filter->bundle_digest, digest, sizeof(filter->bundle_digest));
}

/* A process that keeps running with the last readable files needs no other port. */
static bool are_listeners_known(const struct world_registry *registry)
{
    const char *digest = registry->filter.bundle_digest;

    return digest[0] != '\0' && (strcmp(digest, get_next_digest(registry)) == 0 ||
                                 (registry->bundle.digest[0] == '\0' && registry->status.pid != 0 &&
                                  strcmp(digest, registry->status.running_config_digest) == 0));
}

static bool may_use_former_listeners(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];
        const struct registry_status *status = &registry->status;

        if (!needs_filter(world, registry))
            continue;
        if (!registry->has_launcher_status || status->draining_pid != 0 ||
            (status->pid != 0 &&
             strcmp(status->running_config_digest, registry->filter.bundle_digest) != 0))
            return true;
    }
    return !world->processes[WORLD_PROCESS_LAUNCHER].is_connected;
}

/* Adds the registry's and the issuer's ports. `list_owner` is NULL to admit only the nodes. */
static void plan_client_ports(const struct world *world, struct world_registry *registry,
                              const struct settings_registry *list_owner,
                              struct net_filter_desired_state *ret_filter)
{
    const struct settings_registry *settings = &registry->settings;
    const struct settings_router *router =
        settings_find_router(world->settings, settings->router_name);

    filter_plan_begin(world->settings, list_owner, router ? &router->params : NULL, ret_filter);
    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->is_local)
            filter_plan_admit_peer(ret_filter, &world->nodes[i]->status);
    read_bundle_listeners(registry);
    filter_plan_add_listener(ret_filter, registry->filter.bundle_listener);
    filter_plan_add_listener(ret_filter, registry->filter.bundle_issuer_listener);
    filter_plan_add_listener(ret_filter, parse_listener(settings->params.listen_address));
    filter_plan_add_listener(ret_filter,
                             (struct net_filter_listener){.port = settings->issuer_port});
}

static void plan_registry(const struct world *world, struct world_registry *registry,
                          bool has_proxy, struct net_filter_desired_state *ret_filter)
{
    plan_client_ports(world, registry, &registry->settings, ret_filter);
    filter_plan_add_listener(ret_filter, registry->filter.bundle_debug_listener);
    filter_plan_add_listener(ret_filter, parse_listener(registry->settings.params.debug_address));
    if (has_proxy)
        filter_plan_add_listener(ret_filter, (struct net_filter_listener){.port = NODE_PROXY_PORT});
}

static void set_desired(struct filter_link *link, const struct net_filter_list *list)
{
    const int r = filter_record_save(list);

    if (r < 0)
        log_warning("cannot save the filtered ports for the next start of reghad", "reason=\"%s\"",
                    strerror(-r));
    link->desired = *list;
    link->serial++;
    link->is_in_use = link->must_send = true;
    link->is_confirmed = link->is_rejected = false;
}

static void update_desired(struct filter_link *link, struct world *world, bool has_proxy,
                           struct monotime now)
{
    struct net_filter_list list = {.count = 0};

    for (size_t i = 0; i < world->registry_count; i++)
        if (has_network_list(world, world->registries[i]))
            plan_registry(world, world->registries[i], has_proxy && i == 0,
                          &list.items[list.count++]);
    if (must_prevent_bypass(world))
        plan_client_ports(world, world->registries[0], NULL, &list.items[list.count++]);
    if (!filter_plan_is_equal(&list, &link->needed) || may_use_former_listeners(world)) {
        link->needed = list;
        link->retain_until = monotime_add(now, RETENTION_NS);
    }
    if (!monotime_is_deadline_reached(link->retain_until, now))
        filter_plan_retain(&list, &link->desired, world->settings);
    if (!filter_plan_is_equal(&list, &link->desired))
        set_desired(link, &list);
}

static int send_list(const struct filter_link *link, struct channel_client *client)
{
    const struct net_filter_update update = {.serial = link->serial};
    int r = channel_client_send_desired_state(client, &net_message_filter_update, &update);

    for (size_t i = 0; r >= 0 && i < link->desired.count; i++)
        r = channel_client_send_desired_state(client, &net_message_filter_desired_state,
                                              &link->desired.items[i]);
    return r < 0 ? r : channel_client_commit_desired_states(client, true);
}

static void send_if_due(struct core *core, struct monotime now)
{
    struct filter_link *link = core->filter_link;
    struct channel_client *client = core->ipc_clients[WORLD_PROCESS_NET];

    if (!channel_client_is_ready(client)) {
        link->must_send = true;
        link->is_rejected = false;
        link->is_confirmed &= link->owner_fd >= 0; /* Nothing would repair a plain table. */
        return;
    }
    link->must_send |= link->is_rejected && monotime_since(link->sent_at, now) >= RETRY_INTERVAL_NS;
    if (!link->must_send || send_list(link, client) < 0)
        return;
    link->must_send = false;
    link->sent_at = now;
}

static const char *describe_failure(const struct filter_link *link)
{
    if (link->is_confirmed)
        return "the ports in config.yml cannot be read";
    return link->is_rejected ? "the kernel rejects the nftables rules"
                             : "regha-net does not respond";
}

static void update_registry(const struct filter_link *link, struct world_registry *registry,
                            struct monotime now)
{
    struct world_filter *filter = &registry->filter;

    filter->is_pending = false;
    filter->failure = NULL;
    filter->is_flushable = link->is_confirmed && link->owner_fd < 0;
    if (link->is_confirmed && are_listeners_known(registry)) {
        filter->unconfirmed_since = (struct monotime){0};
        return;
    }
    if (filter->unconfirmed_since.ns == 0)
        filter->unconfirmed_since = now;
    if (monotime_since(filter->unconfirmed_since, now) >= CONFIRMATION_TIMEOUT_NS)
        filter->failure = describe_failure(link);
    else
        filter->is_pending = true;
}

static void update_proxy_gate(const struct filter_link *link, const struct world_registry *registry,
                              bool has_proxy)
{
    if (has_proxy && link->is_confirmed)
        proxy_gate_set_filtered(true);
    else if (!has_proxy || registry->filter.failure)
        proxy_gate_set_filtered(false);
}

void filter_link_reconcile(struct core *core, struct monotime now)
{
    struct filter_link *link = core->filter_link;
    struct world *world = &core->world;

    if (!link || world->is_waiting_for_node_address ||
        (!link->is_in_use && !settings_has_allowed_networks(world->settings) &&
         !must_prevent_bypass(world)))
        return;
    const struct world_registry *first = world->registry_count > 0 ? world->registries[0] : NULL;
    /* nginx forwards to the first registry whenever it runs, even if config.yml does not name it. */
    const bool has_proxy =
        first && (first->settings.has_node_proxy || proxy_gate_is_proxy_started());

    /* The confirmation outlasts a removed list, because nginx demands it until its next reload. */
    if (first && first->settings.allowed_networks.is_set &&
        !filter_plan_has_port(&link->desired, NODE_PROXY_PORT))
        proxy_gate_set_filtered(false);
    update_desired(link, world, has_proxy, now);
    for (size_t i = 0; i < world->registry_count; i++) {
        struct world_registry *registry = world->registries[i];

        if (needs_filter(world, registry))
            update_registry(link, registry, now);
        else
            registry->filter = (struct world_filter){.failure = NULL};
    }
    if (first && first->settings.allowed_networks.is_set)
        update_proxy_gate(link, first, has_proxy);
    send_if_due(core, now);
}

void filter_link_handle_status(struct core *core, struct channel_message *message)
{
    const struct net_filter_status *status = message->value;
    struct filter_link *link = core->filter_link;

    core->needs_reconcile = true;
    if (status->is_installed) {
        if (link->owner_fd >= 0)
            close(link->owner_fd);
        link->owner_fd = message->fd >= 0 ? channel_take_fd(message) : -1;
    }
    if (status->serial != link->serial)
        return;
    link->is_confirmed = status->is_installed;
    link->is_rejected = !status->is_installed;
    if (link->is_confirmed && link->desired.count == 0) {
        link->is_in_use = false;
        filter_record_remove();
    }
}

bool filter_link_is_pending(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->filter.is_pending)
            return true;
    return false;
}

bool filter_link_has_failed(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->filter.failure)
            return true;
    return false;
}

int filter_link_new(struct core *core, struct err *err)
{
    struct filter_link *link = calloc(1, sizeof(*link));

    if (!link)
        return err_set(err, ENOMEM, "out of memory");
    link->owner_fd = -1;
    link->is_in_use = link->must_send = filter_record_load(&link->desired);
    core->filter_link = link;
    return 0;
}

void filter_link_free(struct core *core)
{
    if (core->filter_link && core->filter_link->owner_fd >= 0)
        close(core->filter_link->owner_fd);
    free(core->filter_link);
}
