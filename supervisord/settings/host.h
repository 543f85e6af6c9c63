/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host - implements struct settings_host_ops for this machine: its addresses, users, programs and
 * files.
 *
 * The addresses are a snapshot taken at creation, so create a new struct host for each
 * configuration load. Files are read with the current user's permissions. A caller that cannot read
 * a registry's config.yml supplies the parsed values through its own callback.
 */
#ifndef SUPERVISORD_HOST_H
#define SUPERVISORD_HOST_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

#define HOST_CLUSTER_KEY_BYTES 32

struct host;

int host_new(struct host **ret_host, struct err *err);
void host_free(struct host *host); /* Accepts NULL. */

/*
 * Returns the callbacks through which the settings code queries this machine. By default,
 * get_registry_info reads a registry's config.yml on demand. A caller may replace get_registry_info
 * and get_registry_error. The replacements receive `host` as `owner` and can get their own data
 * from host_get_user_data().
 */
struct settings_host_ops host_get_callbacks(struct host *host);

/*
 * A get_registry_info callback that always returns -EAGAIN, for callers that do not need the
 * registries' config.yml.
 */
int host_get_registry_info_stub(void *owner, const struct registry_params *params,
                                const struct registry_config_info **ret_info);

/*
 * host_parse_registry_config() parses a registry's config.yml together with its environment. A
 * non-NULL `yaml` replaces the file's content. `ret_info` and `ret_storage` may each be NULL.
 * Returns 0, a negative errno, or HOST_ENVIRONMENT_FILE_UNREADABLE. In the last case `err` has the
 * reason, and the results omit that file's variables.
 */
#define HOST_ENVIRONMENT_FILE_UNREADABLE 1
int host_parse_registry_config(const struct registry_params *params, const char *yaml,
                               struct registry_config_info *ret_info,
                               struct registry_storage *ret_storage, struct err *err);

/* Stores user data for a caller-supplied get_registry_info callback. */
void host_set_user_data(struct host *host, void *owner);
void *host_get_user_data(const struct host *host);

/*
 * Reads the cluster key from `path`: 64 hexadecimal digits in a file that only its owner can read.
 * A systemd credential with the same file name takes precedence. Returns 0, -ENOENT, -EACCES,
 * -EPERM for a wrong mode, or -EINVAL for invalid content.
 */
int host_read_cluster_key(const char *path, uint8_t key[HOST_CLUSTER_KEY_BYTES]);

/* Like settings_read() for this host, but does not read the registries' files. */
int host_read_settings(const char *path, FILE *errors, FILE *warnings,
                       struct settings **ret_settings);

#endif
