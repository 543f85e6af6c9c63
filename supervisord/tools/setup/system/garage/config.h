/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - the settings in garage.toml of the Garage that regha creates.
 *
 * Pure: no I/O, clock or global state. The file is self-contained, so that the operator can take over.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_GARAGE_CONFIG_H
#define SUPERVISORD_SETUP_SYSTEM_GARAGE_CONFIG_H

#include "base/err.h"
#include "base/strbuf.h"

/* The first line of garage.toml and of the unit. Setup replaces no file that lacks it. */
#define SETUP_GARAGE_MARKER_TEXT "# Written by reghactl setup."
#define SETUP_GARAGE_MARKER      SETUP_GARAGE_MARKER_TEXT "\n"
#define SETUP_GARAGE_REGION      "garage"
#define SETUP_GARAGE_TEXT_BYTES  65536

struct setup_garage_config {
    const char *directory;
    const char *host; /* This node's address. */
    const char *rpc_secret, *admin_token;
};

/* Returns what is wrong with a path for these files, or NULL. */
const char *setup_garage_config_validate_path(const char *path);

/*
 * Sets what regha relies on, and adds its defaults. The operator's other settings and comments stay.
 * `text` may be empty. Returns like toml_edit_set().
 */
int setup_garage_config_update(const struct setup_garage_config *config, struct strbuf *text,
                               struct err *err);

/* Appends "HOST:PORT" for Garage's RPC port. */
void setup_garage_config_format_rpc_address(const char *host, struct strbuf *text);

/* Whether `text` has each line of `wanted`. The operator may have added others. */
bool setup_garage_config_has_lines(const char *text, const char *wanted);

#endif
