/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * garage_toml - reads the few settings of garage.toml that no API of Garage reports.
 *
 * Pure: no I/O, clock or global state. This is not a full TOML parser: it reads sections and
 * single-line `key = value` pairs. It fails closed, so a consistency setting in any other form
 * counts as not consistent. Source: Garage's reference manual, "Configuration file format".
 */
#ifndef SUPERVISORD_SETTINGS_GARAGE_TOML_H
#define SUPERVISORD_SETTINGS_GARAGE_TOML_H

#include <stdbool.h>
#include <stdint.h>

#define GARAGE_TOML_PATH          "/etc/garage.toml"
#define GARAGE_TOML_BYTES_MAX     65536
#define GARAGE_TOML_ADDRESS_BYTES 64

/* A setting that is absent or unreadable is 0 or "". */
struct garage_toml {
    unsigned replication_factor;
    bool is_consistent;
    bool has_metadata_fsync;
    bool is_lmdb; /* Only this db_engine flushes on every commit. */
    /* "host:port", or the path of a Unix socket. */
    char s3_address[GARAGE_TOML_ADDRESS_BYTES];
    char rpc_address[GARAGE_TOML_ADDRESS_BYTES];
    char rpc_public_address[GARAGE_TOML_ADDRESS_BYTES];
    char admin_address[GARAGE_TOML_ADDRESS_BYTES];
};

struct garage_toml garage_toml_parse(const char *text);

/* Returns the port of one of the addresses above, or 0 if it has none. */
uint16_t garage_toml_get_port(const char *address);

/* Returns how many nodes may be down while the write quorum holds. */
int garage_toml_count_spare_nodes(const struct garage_toml *garage);

#endif
