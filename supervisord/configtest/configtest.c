/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/configtest.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/net/tcp_probe.h"
#include "supervisord/configtest/shutdown_order.h"
#include "supervisord/configtest/storage.h"
#include "supervisord/configtest/tls.h"
#include "supervisord/configtest/users.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/keepalived/other_daemon.h"
#include "supervisord/settings/host.h"

/*
 * At most this many virtual addresses are tested for use by another host, because each test may
 * take half a second.
 */
#define MAX_VIPS_CHECKED_FOR_CONFLICT 4

/* Prints each line of `text` as a warning. */
static void write_warnings(char *text, FILE *err)
{
    char *remaining_text = text;

    for (char *line = strsep(&remaining_text, "\n"); line; line = strsep(&remaining_text, "\n"))
        if (*line)
            fprintf(err, "warning: %s\n", line);
}

/*
 * Prints which cluster key file is used for sending and which old key file is also accepted. This
 * helps during key rotation.
 */
static void write_cluster_key_summary(const struct settings *settings, FILE *out)
{
    const struct settings_cluster *cluster = &settings->cluster;

    /*
     * Nothing to print: a single node needs no key, and a missing key file has already caused a
     * warning.
     */
    if (settings->node_count < 2 || access(cluster->key_file, F_OK) < 0)
        return;
    fprintf(out, "cluster key: this node encrypts its messages with %s", cluster->key_file);
    if (cluster->old_key_file[0] != '\0')
        fprintf(out, "; it also accepts messages encrypted with %s", cluster->old_key_file);
    fputc('\n', out);
}

static void write_success_summary(const char *path, const struct settings *settings,
                                  const struct settings_host_ops *host, FILE *out)
{
    if (settings->self_index == SETTINGS_NO_NODE)
        fprintf(out, "%s: configuration is valid\n", path);
    else
        fprintf(out, "%s: configuration is valid, this node is %s\n", path,
                settings->nodes[settings->self_index].name);
    write_cluster_key_summary(settings, out);
    fputs("ports to open:\n", out);
    settings_write_firewall_ports(settings, host, out);
}

/*
 * Warns if another VRRP daemon on this host uses one of regha's VRIDs. Two daemons on the same host
 * do not receive each other's adverts, so both would become Active.
 */
static void warn_about_other_vrrp_daemon(const struct settings *settings, FILE *err)
{
    struct keepalived_other_vrrp_daemon other_daemon = {.is_running = false};

    (void)keepalived_other_daemon_poll(&other_daemon);
    if (other_daemon.is_running && !other_daemon.has_vrids)
        fputs("warning: another VRRP daemon runs on this machine, and its VRIDs are "
              "unknown because " KEEPALIVED_CONF " cannot be read\n",
              err);
    for (size_t i = 0; i < settings->router_count; i++)
        if (keepalived_other_daemon_uses_vrid(&other_daemon, &settings->routers[i].params))
            fprintf(err,
                    "warning: keepalived on this machine uses VRID %u, so virtual router \"%s\" "
                    "stays inactive on this node until keepalived stops; if the user regha cannot "
                    "read " KEEPALIVED_CONF
                    ", stop keepalived before you start reghad, or both can become Active\n",
                    settings->routers[i].params.vrid, settings->routers[i].params.name);
}

static bool is_any_peer_listening(const struct settings *settings)
{
    for (int i = 0; i < (int)settings->node_count; i++)
        if (i != settings->self_index &&
            tcp_probe_connect(&settings->nodes[i].address, (uint16_t)settings->cluster.port) ==
                TCP_PROBE_CONNECTED)
            return true;
    return false;
}

/* Whether another host answers on a virtual address that this host does not have. */
static bool is_address_used_by_other_host(const struct settings *settings,
                                          const struct settings_host_ops *host,
                                          const struct address *address)
{
    char interface[IFNAMSIZ];

    return !address_is_link_local(address) &&
           host->find_interface_by_address(host->owner, address, interface) < 0 &&
           host->find_interface_by_prefix(host->owner, address, interface) == 0 &&
           tcp_probe_connect(address, (uint16_t)settings->cluster.port) != TCP_PROBE_NO_RESPONSE;
}

/*
 * Warns if another host already uses a virtual address. The warning is skipped if regha runs on a
 * peer, because that peer may rightly own the address as the Active node.
 */
static void warn_if_vip_in_use(const struct settings *settings,
                               const struct settings_host_ops *host, FILE *err)
{
    const struct address *address = NULL;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < settings->router_count && i < MAX_VIPS_CHECKED_FOR_CONFLICT && !address;
         i++) {
        address = vrrp_params_client_facing_address(&settings->routers[i].params);
        address = is_address_used_by_other_host(settings, host, address) ? address : NULL;
    }
    if (address && !is_any_peer_listening(settings))
        fprintf(err,
                "warning: another host already uses the VIP %s, and regha is not running on "
                "any other node\n",
                address_format_host(address, text));
}

/*
 * Warns about problems with the local storage, the virtual addresses and the shutdown order. Does
 * nothing if this host is not one of the configured nodes.
 */
static void warn_about_host_problems(const struct settings *settings,
                                     const struct settings_host_ops *host, FILE *err)
{
    if (settings->self_index == SETTINGS_NO_NODE)
        return;
    configtest_storage_check(settings, host, err);
    warn_if_vip_in_use(settings, host, err);
    shutdown_order_warn_if_store_stops_early(err);
}

/* Names the settings that setup writes for a new cluster, unless config.yml has its own values. */
static void suggest_registry_tuning(const struct settings_registry *registry,
                                    const struct settings_host_ops *host, FILE *err)
{
    const struct store_kind_info *store = store_kind_get(registry->store.kind);
    const struct registry_config_info *info;

    if (host->get_registry_info(host->owner, &registry->params, &info) < 0)
        return;
    if (info->uses_tls && !info->has_http2_setting)
        fprintf(err,
                "note: %s: set http.http2.disabled to true, because HTTP/1.1 takes less CPU "
                "time than HTTP/2\n",
                registry->params.config_path);
    if (store->copy_threshold_bytes > 0 && !info->has_copy_threshold)
        fprintf(err,
                "note: %s: set storage.%s.multipartcopythresholdsize to %" PRId64
                ", or %s reads each large layer again at the end of its push\n",
                registry->params.config_path, info->storage_driver, store->copy_threshold_bytes,
                store->product);
}

static int validate_config(const char *path, const struct settings_host_ops *host,
                           bool should_dump_config, FILE *output_streams[2])
{
    struct settings *settings;
    char *warnings = NULL;
    size_t warnings_bytes = 0;
    FILE *out = output_streams[0], *err = output_streams[1];
    FILE *warnings_stream = open_memstream(&warnings, &warnings_bytes);

    const int result = settings_read(path, host, err, warnings_stream, &settings);
    if (warnings_stream && fclose(warnings_stream) == 0)
        write_warnings(warnings, err);
    free(warnings);
    if (result < 0)
        return CONFIGTEST_EXIT_INVALID;
    if (!configtest_tls_check(settings, host, err) ||
        !configtest_storage_check_garage_examine(settings, err)) {
        settings_free(settings);
        return CONFIGTEST_EXIT_INVALID;
    }
    configtest_users_warn(settings, host, err);
    warn_about_other_vrrp_daemon(settings, err);
    warn_about_host_problems(settings, host, err);
    for (size_t i = 0; i < settings->registry_count; i++)
        suggest_registry_tuning(&settings->registries[i], host, err);
    write_success_summary(path, settings, host, should_dump_config ? err : out);
    if (should_dump_config)
        settings_dump(settings, out);
    settings_free(settings);
    return CONFIGTEST_EXIT_VALID;
}

int configtest_run(const char *path, bool should_dump_config, FILE *out, FILE *err)
{
    struct host *host;
    struct err error;

    if (host_new(&host, &error) < 0) {
        fprintf(err, "%s\n", error.text);
        return CONFIGTEST_EXIT_INVALID;
    }
    const struct settings_host_ops host_callbacks = host_get_callbacks(host);
    FILE *output_streams[2] = {out, err};
    const int status = validate_config(path, &host_callbacks, should_dump_config, output_streams);
    host_free(host);
    return status;
}
