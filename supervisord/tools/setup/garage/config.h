/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - the texts of garage.toml and of the unit for the Garage that regha creates.
 *
 * Pure: no I/O, clock or global state. Both are self-contained, so that the operator can take over.
 */
#ifndef SUPERVISORD_SETUP_GARAGE_CONFIG_H
#define SUPERVISORD_SETUP_GARAGE_CONFIG_H

#include "base/strbuf.h"

/* The first line of both files. Setup replaces no file that lacks it. */
#define SETUP_GARAGE_MARKER     "# Written by reghactl setup.\n"
#define SETUP_GARAGE_PEERS_KEY  "bootstrap_peers = "
#define SETUP_GARAGE_REGION     "garage"
#define SETUP_GARAGE_TEXT_BYTES 8192

struct setup_garage_config {
    const char *program, *directory;
    const char *host; /* This node's address. */
    const char *rpc_secret, *admin_token;
    const char *peers; /* The line with SETUP_GARAGE_PEERS_KEY, or "". */
};

/* Returns what is wrong with a path for these files, or NULL. */
const char *setup_garage_config_validate_path(const char *path);

void setup_garage_config_format_toml(const struct setup_garage_config *config, struct strbuf *text);
void setup_garage_config_format_unit(const struct setup_garage_config *config, struct strbuf *text);

/* Appends "HOST:PORT" for Garage's RPC port. */
void setup_garage_config_format_rpc_address(const char *host, struct strbuf *text);

/* Whether `text` has each line of `wanted`. The operator may have added others. */
bool setup_garage_config_has_lines(const char *text, const char *wanted);

#endif
