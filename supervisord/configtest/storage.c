/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/storage.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/loop.h"
#include "base/net/tcp_probe.h"
#include "base/net/url.h"
#include "probes/message.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/host.h"

static int get_s3_credentials(void *owner, const char *config, struct s3_config *ret_s3_config)
{
    (void)config;
    *ret_s3_config = *(const struct s3_config *)owner;
    return 0;
}

static void stop_loop_on_probe_result(void *owner, const struct probe_state *state,
                                      bool health_changed, struct monotime now)
{
    (void)state;
    (void)health_changed;
    (void)now;
    loop_stop(owner, 0);
}

/* Runs a probe once, within its timeout. Only an s3 probe needs `s3_config`. */
static int run_probe_once(const struct probe_params *probe, struct s3_config *s3_config,
                          struct probe_state *ret_state, struct err *err)
{
    struct loop *loop = NULL;
    struct probe_set *probe_set = NULL;
    int r = loop_new(NS_PER_S, &loop, err);

    *ret_state = (struct probe_state){.outcome = PROBE_OUTCOME_UNKNOWN};
    if (r == 0)
        r = probe_set_new(loop, stop_loop_on_probe_result, loop, &probe_set, err);
    if (r == 0) {
        probe_set_use_s3_config_source(
            probe_set, (struct probe_s3_config_source){.owner = s3_config,
                                                       .get_s3_config = get_s3_credentials});
        r = probe_set_reconfigure(probe_set, probe, 1, err);
    }
    if (r == 0 && loop_run(loop) == 0)
        *ret_state = *probe_set_get_state(probe_set, 0);
    probe_set_free(probe_set);
    loop_free(loop);
    return r;
}

static void probe_bucket_once(const struct probe_params *probe, struct s3_config *s3_config,
                              FILE *err)
{
    struct probe_state state;
    struct err error;

    if (run_probe_once(probe, s3_config, &state, &error) < 0)
        fprintf(err, "warning: cannot test bucket %s: %s\n", probe->bucket.name, error.text);
    else if (state.outcome == PROBE_OUTCOME_FAILURE)
        fprintf(err, "warning: bucket %s at %s cannot be read with the keys of %s: %s\n",
                probe->bucket.name, probe->url, probe->registry_config_path, state.text);
}

/* The probe accesses the directory in another process, so a hung server cannot block a reload. */
static void probe_directory_once(const struct probe_params *probe, FILE *err)
{
    struct probe_state state;
    struct err error;

    if (run_probe_once(probe, NULL, &state, &error) < 0)
        fprintf(err, "warning: cannot test %s: %s\n", probe->url, error.text);
    else if (state.reason == PROBE_REASON_TIMEOUT)
        fprintf(err, "warning: cannot test %s: %s\n", probe->url, state.text);
    else if (state.mount.nfs.faults != 0)
        fprintf(err, "warning: " NFS_UNSAFE_FORMAT "\n", state.mount.nfs.source,
                nfs_format_remedy(state.mount.nfs.faults).text);
}

/*
 * Warns if the registry's S3 bucket cannot be read. Skips the check if the registry's environment
 * file is unreadable, because that file may set other S3 credentials.
 */
static void warn_if_bucket_unreadable(const struct settings *settings,
                                      const struct settings_registry *registry, FILE *err)
{
    struct registry_storage storage;
    struct err ignored_error;

    if (host_parse_registry_config(&registry->params, NULL, NULL, &storage, &ignored_error) != 0 ||
        storage.inaccessible_reason[0] != '\0')
        return;
    for (size_t i = 0; i < settings->probe_count; i++) {
        const struct probe_params *probe = &settings->probes[i];

        if (strcmp(probe->registry_config_path, registry->params.config_path) == 0 &&
            probe->bucket.write_key[0] == '\0')
            probe_bucket_once(probe, &storage.s3, err);
    }
    explicit_bzero(&storage, sizeof(storage));
}

/*
 * Checks the registry's S3 storage if it runs on this host. Remote storage is checked only by the
 * running daemon's probes.
 */
static void check_local_s3_storage(const struct settings *settings,
                                   const struct settings_registry *registry,
                                   const struct settings_host_ops *host, FILE *err)
{
    const struct registry_config_info *registry_info;
    char interface[IFNAMSIZ];
    struct address address;
    struct url url;

    if (host->get_registry_info(host->owner, &registry->params, &registry_info) < 0 ||
        url_parse(registry_info->s3_url, &url) != URL_OK || address_parse(url.host, &address) < 0 ||
        host->find_interface_by_address(host->owner, &address, interface) < 0)
        return;
    if (tcp_probe_connect(&address, url.port) == TCP_PROBE_CONNECTED)
        warn_if_bucket_unreadable(settings, registry, err);
    else
        fprintf(err,
                "warning: cannot connect to %s, the storage endpoint in %s: is the storage "
                "server running?\n",
                registry_info->s3_url, registry->params.config_path);
}

void configtest_storage_check(const struct settings *settings, const struct settings_host_ops *host,
                              FILE *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];
        const struct probe_params *probe =
            settings_find_probe(settings, registry->directory_probe_name);

        check_local_s3_storage(settings, registry, host, err);
        if (probe)
            probe_directory_once(probe, err);
    }
}

bool configtest_storage_check_garage_examine(const struct settings *settings, FILE *err)
{
    const size_t node_count = garage_server_count_nodes(settings);
    struct garage_server server;
    bool expects_single_copy = false;

    if (node_count == 0)
        return true;
    /* A reload runs this check as reghad's user, and must not fail because of Garage. */
    const bool is_saved = geteuid() != 0 && garage_server_load(&server) == 0;
    const int r = is_saved ? 0 : garage_server_inspect(NULL, &server);
    if (r == -EACCES) {
        fputs("warning: Garage's durability is unchecked; run reghad -t as root\n", err);
        return true;
    }
    garage_server_print_warnings(&server, node_count, "warning", err);
    if (r < 0 || is_saved)
        return true;
    if (!server.toml.is_consistent) {
        fprintf(err, "%s: consistency_mode must be \"consistent\"\n", server.config_path);
        return false;
    }
    for (size_t i = 0; i < settings->registry_count; i++)
        expects_single_copy |= settings->registries[i].store.has_single_copy &&
                               settings->registries[i].store.is_on_nodes;
    if (expects_single_copy && server.toml.replication_factor != 1) {
        fprintf(err,
                "%s: replication_factor is not 1, so remove store.single_copy from regha.conf\n",
                server.config_path);
        return false;
    }
    return true;
}
