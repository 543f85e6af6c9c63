/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/space.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/policy/free_space.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/tools/admin/config/daemon.h"

#define MANAGED_GARAGE_COPIES 3

struct disks {
    uint16_t paths_bytes;
    char paths[4 * SETTINGS_STORE_DISKS_BYTES];
};

static void add_disk(struct disks *disks, const char *path)
{
    if (path[0] != '\0')
        (void)string_list_add(disks->paths, &disks->paths_bytes, sizeof(disks->paths), path);
}

/* Lists the store's directories on this node. */
static void list_disks(const struct admin_backup_store *store, struct disks *ret_disks)
{
    const struct settings_store *settings = &store->registry->store;
    struct garage_server garage;
    struct minio_server minio;

    ret_disks->paths_bytes = 0;
    add_disk(ret_disks, settings->managed_directory);
    if (backup_location_is_directory(&store->location))
        add_disk(ret_disks, store->location.storage.directory);
    STRING_LIST_FOR_EACH (path, settings->disks, settings->disks_bytes)
        add_disk(ret_disks, path);
    if (!settings->needs_disk_discovery)
        return;
    if (settings->kind == STORE_KIND_GARAGE && garage_server_load(&garage) == 0) {
        add_disk(ret_disks, garage.toml.metadata_dir);
        for (size_t i = 0; i < garage.toml.data_dir_count; i++)
            if (!garage.toml.data_dirs[i].is_read_only)
                add_disk(ret_disks, garage.toml.data_dirs[i].path);
    } else if (settings->kind != STORE_KIND_GARAGE && minio_server_load(&minio) == 0) {
        STRING_LIST_FOR_EACH (path, minio.drives, minio.drives_bytes)
            add_disk(ret_disks, path);
    }
}

static bool is_cluster_host(const struct admin_backup_store *store, const char *host)
{
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < store->settings->node_count; i++)
        if (strcmp(host, address_format_host(&store->settings->nodes[i].address, text)) == 0)
            return true;
    if (store->registry->vip.family != 0 &&
        strcmp(host, address_format_host(&store->registry->vip, text)) == 0)
        return true;
    return strcmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
           string_has_prefix(host, "127.");
}

/* Another bucket of an external service is acceptable, but not one of the nodes' own servers. */
static bool is_same_s3_store(const struct admin_backup_store *store, const struct s3_config *backup)
{
    const struct s3_config *own = &store->location.storage.s3;
    const bool is_on_nodes = store->registry->store.is_on_nodes;
    struct url own_url, url;

    if (backup_location_is_directory(&store->location))
        return false;
    if (strcmp(own->endpoint, backup->endpoint) == 0)
        return is_on_nodes || strcmp(own->bucket, backup->bucket) == 0;
    return is_on_nodes && url_parse(own->endpoint, &own_url) == URL_OK &&
           url_parse(backup->endpoint, &url) == URL_OK && url.port == own_url.port &&
           is_cluster_host(store, url.host);
}

int admin_backup_space_check_separate(const struct admin_backup_store *store,
                                      const struct backup_location *backup, struct err *err)
{
    struct stat backup_stat, disk_stat;
    struct disks disks;

    if (!backup_location_is_directory(backup))
        return is_same_s3_store(store, &backup->storage.s3)
                   ? err_set(err, EPERM,
                             "%s is in the registry's own store; a backup needs another one",
                             backup->name)
                   : 0;
    if (stat(backup->storage.directory, &backup_stat) < 0)
        return err_set_from_errno(err, "cannot access %s", backup->name);
    list_disks(store, &disks);
    STRING_LIST_FOR_EACH (path, disks.paths, disks.paths_bytes)
        if (stat(path, &disk_stat) == 0 && disk_stat.st_dev == backup_stat.st_dev)
            return err_set(
                err, EPERM,
                "%s is on the store's own disk, with %s; mount another file system there",
                backup->name, path);
    return 0;
}

/* Returns the usage after `size_bytes` more. Its totals are 0 if they are unknown. */
static struct probe_disk_usage predict_usage(const char *path, uint64_t size_bytes)
{
    struct statvfs status;

    if (statvfs(path, &status) < 0)
        return (struct probe_disk_usage){.bytes.total = 0};
    const uint64_t free_bytes = (uint64_t)status.f_bavail * status.f_frsize;
    return (struct probe_disk_usage){.bytes = {free_bytes - MIN(free_bytes, size_bytes),
                                               (uint64_t)status.f_blocks * status.f_frsize},
                                     .inodes = {status.f_favail, status.f_files}};
}

bool admin_backup_space_is_predictable(const struct admin_backup_store *store)
{
    return backup_location_is_directory(&store->location) ||
           (store->registry->store.managed_directory[0] != '\0' &&
            store->settings->node_count <= MANAGED_GARAGE_COPIES);
}

int admin_backup_space_check_store(const struct admin_backup_store *store, uint64_t size_bytes,
                                   struct err *err)
{
    const struct settings_store *settings = &store->registry->store;
    const struct free_space_limits limits = {settings->reserve_mib, settings->warning_percent,
                                             store_kind_get(settings->kind)->unusable_percent};
    CLEANUP(cleanup_free_string) char *health = NULL;
    struct err ignored_err;
    struct disks disks;

    list_disks(store, &disks);
    STRING_LIST_FOR_EACH (path, disks.paths, disks.paths_bytes) {
        const struct probe_disk_usage usage = predict_usage(path, size_bytes);

        /* This level's higher threshold leaves room for some pushes. */
        if (free_space_evaluate_disk(&limits, &usage, FREE_SPACE_FULL).level >= FREE_SPACE_FULL)
            return err_set(err, ENOSPC, "the storage is too full: %s would fall below its reserve",
                           path);
    }
    /* Only reghad knows the other nodes' disks. */
    if (settings->is_on_nodes && !store->is_unwatched &&
        admin_daemon_command(store->settings, &health, &ignored_err, "-j show health") == 0 &&
        (strstr(health, "\"storage-full\"") || strstr(health, "\"storage-loses-writes\"")))
        return err_set(err, ENOSPC,
                       "the storage is full or loses writes; see reghactl show health");
    return 0;
}

struct backup_space admin_backup_space_measure(const struct backup_location *backup)
{
    if (!backup_location_is_directory(backup))
        return (struct backup_space){.total_bytes = 0};
    const struct probe_disk_amount bytes = predict_usage(backup->storage.directory, 0).bytes;
    return (struct backup_space){.free_bytes = bytes.free, .total_bytes = bytes.total};
}

int admin_backup_space_check_backup(const struct backup_location *backup, uint64_t size_bytes,
                                    struct err *err)
{
    if (backup_space_get_shortfall(admin_backup_space_measure(backup), size_bytes) == 0)
        return 0;
    return err_set(err, ENOSPC, "the file system is full; " ADMIN_BACKUP_SPACE_ADVICE);
}
