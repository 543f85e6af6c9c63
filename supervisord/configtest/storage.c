/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/storage.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/loop.h"
#include "base/net/tcp_probe.h"
#include "base/net/url.h"
#include "probes/message.h"
#include "supervisord/settings/garage_toml.h"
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

/* Runs the S3 bucket probe once, within the probe's timeout, and prints a warning if it fails. */
static void probe_bucket_once(const struct probe_params *probe, struct s3_config *s3_config,
                              FILE *err)
{
    struct loop *loop = NULL;
    struct probe_set *probe_set = NULL;
    struct err error;

    if (loop_new(NS_PER_S, &loop, &error) == 0 &&
        probe_set_new(loop, stop_loop_on_probe_result, loop, &probe_set, &error) == 0)
        probe_set_use_s3_config_source(
            probe_set, (struct probe_s3_config_source){.owner = s3_config,
                                                       .get_s3_config = get_s3_credentials});
    if (!probe_set || probe_set_reconfigure(probe_set, probe, 1, &error) < 0)
        fprintf(err, "warning: cannot test bucket %s: %s\n", probe->bucket.name, error.text);
    else if (loop_run(loop) == 0 &&
             probe_set_get_state(probe_set, 0)->outcome == PROBE_OUTCOME_FAILURE)
        fprintf(err, "warning: bucket %s at %s cannot be read with the keys of %s: %s\n",
                probe->bucket.name, probe->url, probe->registry_config_path,
                probe_set_get_state(probe_set, 0)->text);
    probe_set_free(probe_set);
    loop_free(loop);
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
    for (size_t i = 0; i < settings->registry_count; i++)
        check_local_s3_storage(settings, &settings->registries[i], host, err);
}

bool configtest_storage_check_consistency(const struct settings *settings, FILE *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;
    bool has_local_garage = false, expects_single_copy = false;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_store *store = &settings->registries[i].store;

        has_local_garage |= store->kind == STORE_KIND_GARAGE && store->is_on_nodes;
        expects_single_copy |= store->has_single_copy && store->is_on_nodes;
    }
    if (!has_local_garage ||
        file_read(GARAGE_TOML_PATH, GARAGE_TOML_BYTES_MAX, &file, &ignored_err) < 0)
        return true;
    const struct garage_toml garage = garage_toml_parse(file.bytes);
    if (!garage.is_consistent) {
        fputs(GARAGE_TOML_PATH ": consistency_mode must be \"consistent\", because Garage "
                               "can lose images in any other mode\n",
              err);
        return false;
    }
    if (expects_single_copy && garage.replication_factor != 1) {
        fputs(GARAGE_TOML_PATH ": replication_factor is not 1, so remove store.single_copy "
                               "from regha.conf\n",
              err);
        return false;
    }
    return true;
}
