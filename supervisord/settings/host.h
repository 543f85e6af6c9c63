/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host - the settings_host of this machine: its addresses, users, programs and files.
 *
 * A snapshot of the addresses is taken when it is made; make a new one for each reading. Reads
 * what its user may read, and no more: the registry's own configuration comes from the launcher
 * where its facts are given from outside.
 */
#ifndef SUPERVISORD_HOST_H
#define SUPERVISORD_HOST_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

#define HOST_KEY_BYTES 32

struct host;

int host_new(struct host **ret_host, struct err *err);
void host_free(struct host *host); /* NULL is fine */

/*
 * Answers from this host, facts included: the registry's file is read when it is asked for. A
 * caller that has them from elsewhere puts in its own find_facts and facts_error; these get the
 * host as their owner, and find the caller's data at host_owner().
 */
struct settings_host host_settings(struct host *host);

/* A find_facts that knows nothing: for what does not depend on the registries' configurations. */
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

/* Data of the caller's, for its own find_facts. */
void host_set_owner(struct host *host, void *owner);
void *host_owner(const struct host *host);

/*
 * The key in the file at `path`: 64 hexadecimal digits, which only its owner may read. If
 * systemd has handed over a credential of the file's name, that one counts. -ENOENT, -EACCES,
 * -EPERM: wrong mode, -EINVAL: wrong content.
 */
int host_read_key(const char *path, uint8_t key[HOST_KEY_BYTES]);

#endif
