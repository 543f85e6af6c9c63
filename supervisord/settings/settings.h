/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings - the validated configuration of this node, as typed values.
 *
 * settings_read() builds the settings from a file in these stages:
 *
 * 1. Join the file and its includes (syntax/text.h).
 * 2. Parse the text into structs, driven by the key tables (syntax/parse.h).
 * 3. Compute defaults for omitted values (derive/defaults.h).
 * 4. Find and report errors (check/check.h).
 *
 * A struct settings is always valid and never changes; a reload creates a new one. All of its
 * memory is in one arena, which settings_free() releases. The module is not called "config" because
 * libconfig owns the config_ prefix.
 */
#ifndef SUPERVISORD_SETTINGS_H
#define SUPERVISORD_SETTINGS_H

#include "supervisord/settings/model/model.h"

/*
 * Reads and validates the regha.conf at `path`, and fills in fixed and computed defaults. Warnings
 * about valid but unwise settings go to `warnings`. Returns 0, or -EINVAL after writing all errors
 * to `errors`, one per line. After a syntax error no further errors are reported. Nothing stays
 * allocated on failure.
 */
int settings_read(const char *path, const struct settings_host_ops *host, FILE *errors,
                  FILE *warnings, struct settings **ret_settings);
void settings_free(struct settings *settings); /* Accepts NULL. */

/* Validates a configuration given as a string, and writes each error as "line N: KEY: MESSAGE". */
void settings_validate_text(const char *text, const struct settings_host_ops *host, FILE *out);

/* Writes the effective configuration as a configuration file, with the origin of each value. */
void settings_dump(const struct settings *settings, FILE *out);

/*
 * Writes every key with its purpose, allowed values and default. This is the table in the manual.
 */
void settings_write_key_reference(FILE *out);

/*
 * Writes the launcher's allowlist of programs (the content of REGISTRY_ALLOWLIST_PATH) as lines of
 * "NAME USER BINARY".
 */
void settings_write_allowlist(const struct settings *settings, FILE *out);

/*
 * Writes the ports that a firewall must open between the nodes and for the metrics scraper, one per
 * line.
 */
void settings_write_firewall_ports(const struct settings *settings,
                                   const struct settings_host_ops *host, FILE *out);

/* Returns true if any registry restricts its clients. Accepts NULL. */
bool settings_has_allowed_networks(const struct settings *settings);

/* Whether only auxiliary caches use the storage that the probe checks. */
bool settings_is_auxiliary_storage_probe(const struct settings *settings,
                                         const struct probe_params *probe);

/* These return NULL if there is no such registry, or if `settings` is NULL. */
const struct settings_registry *settings_find_registry(const struct settings *settings,
                                                       const char *name);
const struct settings_registry *settings_find_managed_cache(const struct settings *settings);

#endif
