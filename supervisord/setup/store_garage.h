/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_garage - reads the few settings of garage.toml that no API of Garage reports.
 *
 * Pure: no I/O, clock or global state. This is not a full TOML parser: it reads sections and
 * single-line `key = value` pairs. It fails closed, so a consistency setting in any other form
 * counts as not consistent. Source: Garage's reference manual, "Configuration file format".
 */
#ifndef SUPERVISORD_SETUP_STORE_GARAGE_H
#define SUPERVISORD_SETUP_STORE_GARAGE_H

#include <stdbool.h>
#include <stdint.h>

#define SETUP_STORE_GARAGE_PATH          "/etc/garage.toml"
#define SETUP_STORE_GARAGE_BYTES_MAX     65536
#define SETUP_STORE_GARAGE_ADDRESS_BYTES 64

/* A setting that is absent or unreadable is 0 or "". */
struct setup_store_garage {
    unsigned replication_factor;
    bool is_consistent;
    bool has_metadata_fsync;
    bool is_lmdb; /* Only this db_engine flushes on every commit. */
    /* "host:port", or the path of a Unix socket. */
    char s3_address[SETUP_STORE_GARAGE_ADDRESS_BYTES];
    char rpc_address[SETUP_STORE_GARAGE_ADDRESS_BYTES];
    char rpc_public_address[SETUP_STORE_GARAGE_ADDRESS_BYTES];
    char admin_address[SETUP_STORE_GARAGE_ADDRESS_BYTES];
};

struct setup_store_garage setup_store_garage_parse(const char *text);

/* Returns the port of one of the addresses above, or 0 if it has none. */
uint16_t setup_store_garage_get_port(const char *address);

/* Returns how many nodes may be down while the write quorum holds. */
int setup_store_garage_count_spare_nodes(const struct setup_store_garage *garage);

#endif
