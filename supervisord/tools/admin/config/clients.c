/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/clients.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/net/tcp_probe.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/settings/networks.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"

#define FORCE_HINT "; use --force if that is intended"

struct edit {
    const struct admin_call *call;
    const struct admin_snapshot *files, *shared;
    const struct settings *settings; /* Parsed from `files`. */
};

/* A closed port answers with a reset unless a firewall blocks it. */
static int check_firewalls(const struct settings *settings, uint16_t open_port, uint16_t new_port,
                           struct err *err)
{
    for (const struct settings_node *node = settings->nodes;
         node < settings->nodes + settings->node_count; node++)
        if (!node->is_witness &&
            tcp_probe_connect(&node->address, open_port) == TCP_PROBE_CONNECTED &&
            tcp_probe_connect(&node->address, new_port) == TCP_PROBE_NO_RESPONSE)
            return err_set(
                err, EPERM,
                "a firewall blocks TCP port %u of node %s; open it on all nodes" FORCE_HINT,
                new_port, node->name);
    return 0;
}

static int check_listener(const struct edit *edit, const struct registry_config_info *info,
                          uint16_t open_port, struct err *err)
{
    const bool is_wildcard = strcmp(info->host, "0.0.0.0") == 0 || strcmp(info->host, "::") == 0;
    struct address host;

    if (edit->call->is_forced ||
        !admin_daemon_is_true(edit->settings, "bundle admin new %s", info->listen_address))
        return 0;
    if (address_parse(info->host, &host) == 0
            ? !is_wildcard && !router_family_is_vip(edit->settings, &host)
            : registry_endpoint_is_loopback(info->host))
        return err_set(
            err, EPERM,
            "clients cannot reach http.addr %s through the VIP: write \":%u\"" FORCE_HINT,
            info->listen_address, info->port);
    return check_firewalls(edit->settings, open_port, info->port, err);
}

static int check_registry(const struct edit *edit, const struct settings_registry *registry,
                          struct err *err)
{
    const struct registry_params *params = &registry->params;
    struct registry_config_info info, old;
    const bool has_old = admin_snapshot_find(edit->shared, params->config_path) &&
                         admin_stage_parse_registry(edit->shared, params, &old, err) == 0;

    if (admin_stage_parse_registry(edit->files, params, &info, err) < 0)
        return -EINVAL;
    if (info.has_ignored_login && has_old && !old.is_open)
        return err_set(err, EPERM, "%s " REGISTRY_YAML_IGNORED_LOGIN_TEXT, params->config_path);
    if (info.is_open && has_old && !old.is_open)
        fprintf(stderr,
                "Warning: %s turns the login off, so anyone can pull, push and delete images\n",
                params->config_path);
    return check_listener(edit, &info, has_old ? old.port : (uint16_t)edit->settings->cluster.port,
                          err);
}

static const char *find_vip_problem(const struct edit *edit, const struct networks *networks,
                                    const struct vrrp_params *router, const struct address *vip)
{
    char interface[IFNAMSIZ];
    /* Otherwise a router that already has the new VIP may be the one that answers. */
    const bool is_first_router = router->foreign_router_count == 0;

    if (networks_find_interface_by_prefix(networks, vip, interface) < 0)
        return "is not in any subnet of this machine";
    if (networks_is_reserved_address(vip))
        return "is a network or broadcast address";
    if (is_first_router &&
        tcp_probe_connect(vip, (uint16_t)edit->settings->cluster.port) != TCP_PROBE_NO_RESPONSE)
        return "is already in use";
    return NULL;
}

static int check_vips(const struct edit *edit, struct err *err)
{
    struct networks *networks = NULL;
    char text[ADDRESS_TEXT_BYTES];
    int r = networks_new(&networks, err);

    for (size_t i = 0; r == 0 && i < edit->settings->router_count; i++) {
        const struct vrrp_params *router = &edit->settings->routers[i].params;
        const struct address *vip = vrrp_params_client_facing_address(router);
        const bool is_new = !address_is_link_local(vip) &&
                            admin_daemon_is_true(edit->settings, "bundle admin new %s",
                                                 address_format_host(vip, text));
        const char *problem = is_new ? find_vip_problem(edit, networks, router, vip) : NULL;

        if (problem)
            r = err_set(err, EPERM, "the VIP %s %s" FORCE_HINT, text, problem);
    }
    networks_free(networks);
    return r;
}

int admin_clients_check_edits(const struct admin_call *call, const struct admin_snapshot *files,
                              const struct admin_snapshot *shared, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    int r = admin_stage_validate(files, call->out, &settings, err);
    const struct edit edit = {call, files, shared, settings};

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = check_registry(&edit, &settings->registries[i], err);
    return r < 0 || call->is_forced ? r : check_vips(&edit, err);
}
