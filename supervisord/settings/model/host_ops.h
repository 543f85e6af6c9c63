/* SPDX-License-Identifier: GPL-2.0-or-later */
/* model/host_ops - the queries about this host that complete a configuration. */
#ifndef SUPERVISORD_SETTINGS_MODEL_HOST_OPS_H
#define SUPERVISORD_SETTINGS_MODEL_HOST_OPS_H

#include <net/if.h>

#include "base/err.h"
#include "registry-launcher/params.h"
#include "vrrp/params.h"

struct settings;
struct settings_registry;
/* Values read from a registry's config.yml; see distribution/registry_yaml.h. */
struct registry_config_info;

/*
 * Callbacks that query this host. Tests replace them to fake the kernel and the disk. Unless noted
 * otherwise, they return 0 or a negative errno.
 */
struct settings_host_ops {
    void *owner;
    /* Finds the interface that has `address`. */
    int (*find_interface_by_address)(void *owner, const struct address *address,
                                     char interface[IFNAMSIZ]);
    /* Finds the interface with an on-link prefix that contains `address`. */
    int (*find_interface_by_prefix)(void *owner, const struct address *address,
                                    char interface[IFNAMSIZ]);
    /* Resolves an interface name, possibly an alternative one, to its primary name. Optional. */
    int (*resolve_interface_name)(void *owner, const char *name, char ret_name[IFNAMSIZ]);
    /*
     * Makes later network lookups ignore the VIPs in `settings`. Returns a hash of the host's
     * networks, or 0 if unknown. May be NULL if the host has no VIPs.
     */
    uint32_t (*exclude_vips)(void *owner, const struct settings *settings);
    /*
     * Gets the values from a registry's config.yml and environment. Returns -EAGAIN if they are not
     * available yet.
     */
    int (*get_registry_info)(void *owner, const struct registry_params *params,
                             const struct registry_config_info **ret_info);
    /* get_registry_info() describes the running registry, which may lag behind regha.conf. */
    bool is_registry_info_cached;
    /*
     * Returns the message for a get_registry_info() error other than -EAGAIN, or NULL if only the
     * errno is known.
     */
    const char *(*get_registry_error)(void *owner, const char *path);
    /*
     * Reads the cluster key. Returns -ENOENT if there is none, -EACCES if this user may not read
     * it, -EPERM if it is readable by others, or -EINVAL if it is malformed.
     */
    int (*read_cluster_key)(void *owner, const char *path, uint8_t key[32]);
    /* Reads PROCESS_HTTP_SECRET_PATH, which has the format of a cluster key. Optional. */
    int (*read_http_secret)(void *owner, const char *path, uint8_t secret[32]);
    /* Reads a password of 1 to 8 characters from a file, or sets `err`. Optional. */
    int (*read_password)(void *owner, const char *path,
                         char password[VRRP_PARAMS_PASSWORD_BYTES + 1], struct err *err);
    /*
     * Checks the secret file for a probe's `credentials`. On failure sets `err` and returns, for
     * example, -EPERM if others may read it or -EINVAL if it is malformed. Optional.
     */
    int (*check_credential_file)(void *owner, const char *name, struct err *err);
    /* Checks that a file used by a probe is readable, or sets `err`. Optional. */
    int (*check_file_readable)(void *owner, const char *path, struct err *err);
    /*
     * Checks that `user` can read a file of the registry. Returns 0, -ENOENT, -EACCES, -EISDIR, or
     * -ENOSYS if the check is not possible. `ret_cert_validity_s` is a certificate's remaining
     * validity if that deserves a warning, or INT64_MAX. Optional.
     */
    int (*check_file_as_user)(void *owner, const char *user, const char *path,
                              int64_t *ret_cert_validity_s);
    /*
     * check_non_root_user checks that the user exists, and returns -EPERM for root.
     * check_executable checks that the path is an executable file.
     */
    int (*check_non_root_user)(void *owner, const char *name);
    int (*check_executable)(void *owner, const char *path);
    /*
     * Returns true if the permissions of the program and its directories let `user` execute it.
     * Optional.
     */
    bool (*can_user_execute)(void *owner, const char *user, const char *path);
    /* Returns the registry version of a binary: 2, 3, or 0 if unknown. Optional. */
    int (*detect_registry_version)(void *owner, const char *path);
    bool (*queues_uploads)(const char *path); /* See registry_binary.h. May be NULL. */
    /* Returns true if a registry binary includes the storage driver. Optional. */
    bool (*has_storage_driver)(void *owner, const char *path, const char *driver);
    /* Returns the number in /proc/sys/`name`, or a negative errno. */
    int (*read_sysctl)(void *owner, const char *name);
};

#endif
