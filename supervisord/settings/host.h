/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host - implements struct settings_host for this machine: its addresses, users, programs and
 * files.
 *
 * The addresses are a snapshot taken at creation, so create a new host for each configuration load.
 * It reads only what the current user may read. A caller that gets the registries' configurations
 * from the launcher supplies those facts itself.
 */
#ifndef SUPERVISORD_HOST_H
#define SUPERVISORD_HOST_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

#define HOST_KEY_BYTES 32

struct host;

int host_new(struct host **ret_host, struct err *err);
void host_free(struct host *host); /* Accepts NULL. */

/*
 * Returns the callbacks for this host. Its find_facts reads a registry's file on demand. A caller
 * may replace find_facts and facts_error; the replacements receive the host as `owner` and get the
 * caller's data from host_owner().
 */
struct settings_host host_settings(struct host *host);

/*
 * A find_facts that always returns -EAGAIN, for uses that do not depend on the registries'
 * configurations.
 */
int host_no_facts(void *owner, const struct registry_params *params,
                  const struct registry_facts **ret_facts);

/*
 * Resolves the registry of `params` with the configuration `yaml`, or with its file if `yaml` is NULL.
 * Either result may be NULL. Returns 0, a negative errno, or HOST_WITHOUT_ENVIRONMENT_FILE: that file
 * cannot be read, `err` has the reason, and the results lack its variables.
 */
#define HOST_WITHOUT_ENVIRONMENT_FILE 1
int host_resolve_registry(const struct registry_params *params, const char *yaml,
                          struct registry_facts *ret_facts, struct registry_storage *ret_storage,
                          struct err *err);

/* Stores user data for the caller's own find_facts. */
void host_set_owner(struct host *host, void *owner);
void *host_owner(const struct host *host);

/*
 * Reads the key in the file `path`: 64 hexadecimal digits, readable only by the owner. A systemd
 * credential with the file's name takes precedence. Returns 0, -ENOENT, -EACCES, -EPERM for a wrong
 * mode, or -EINVAL for wrong content.
 */
int host_read_key(const char *path, uint8_t key[HOST_KEY_BYTES]);

#endif
