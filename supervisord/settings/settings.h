/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings - the configuration as checked, typed values: what this node does.
 *
 * settings_read() makes them of a file: settings_text joins the files, settings_parse fills the
 * structs by the tables of settings_keys, derive completes them, settings_check and settings_judge
 * find what is wrong. A struct settings has been checked, and never changes: a reload makes another
 * one. All its memory is in one arena, and is freed by settings_free(). The name is not config, for
 * config_* is libconfig's.
 */
#ifndef SUPERVISORD_SETTINGS_H
#define SUPERVISORD_SETTINGS_H

#include "supervisord/settings/model/model.h"

/*
 * Read the file at `path`, judge it, and complete it with defaults and what is derived. Returns 0,
 * or -EINVAL once every mistake is written to `mistakes`, a line each: where, what it is, what it
 * must be. A syntax error comes alone. `warnings` gets what is allowed but unwise. No memory is
 * kept on failure.
 */
int settings_read(const char *path, const struct settings_host *host, FILE *errors, FILE *warnings,
                  struct settings **ret_settings);
void settings_free(struct settings *settings); /* NULL is fine */

/* The mistakes in a configuration that is in no file yet: "line N: KEY: SENTENCE", a line each. */
void settings_validate_text(const char *text, const struct settings_host *host, FILE *out);

/* The whole effective configuration as a configuration file, each value with its origin. */
void settings_dump(const struct settings *settings, FILE *out);

/* Write every key: what it is for, what it may be, its default. The manual's table. */
void settings_describe(FILE *out);

/* The local policy of REGISTRY_POLICY_PATH: "NAME USER BINARY", a line each. */
void settings_write_policy(const struct settings *settings, FILE *out);

/* The ports to open between the nodes and towards the scraper, a line each. */
void settings_write_ports(const struct settings *settings, FILE *out);

#endif
