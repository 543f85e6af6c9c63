/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * garage_toml - reads the settings of garage.toml that no API of Garage reports. None is a secret.
 *
 * Pure: no I/O, clock or global state. Source: Garage's reference manual, "Configuration file
 * format".
 */
#ifndef SUPERVISORD_SETTINGS_GARAGE_TOML_H
#define SUPERVISORD_SETTINGS_GARAGE_TOML_H

#include <stdint.h>

#include "base/err.h"
#include "supervisord/settings/syntax/toml.h"

#define GARAGE_TOML_PATH          "/etc/garage.toml"
#define GARAGE_TOML_BYTES_MAX     (1024 * 1024)
#define GARAGE_TOML_DATA_DIRS_MAX 64

/* A string that the file omits is "". */
struct garage_toml {
    uint8_t replication_factor;
    bool is_consistent;
    bool has_data_fsync, has_metadata_fsync;
    bool is_lmdb;
    bool has_snapshots;
    bool has_peer_discovery; /* Through bootstrap_peers, Consul or Kubernetes. */
    uint32_t rpc_timeout_ms; /* 0 if the file omits it. */
    /* "address:port", or the path of a Unix socket. */
    char s3_address[TOML_VALUE_BYTES], admin_address[TOML_VALUE_BYTES];
    char rpc_address[TOML_VALUE_BYTES], rpc_public_address[TOML_VALUE_BYTES];
    char metadata_dir[TOML_VALUE_BYTES];
    uint8_t data_dir_count;
    struct garage_toml_data_dir {
        char path[TOML_VALUE_BYTES];
        bool is_read_only;
    } data_dirs[GARAGE_TOML_DATA_DIRS_MAX];
};

/*
 * text[length] must be NUL. Returns 0, or -EINVAL and a message that omits the file's path and
 * quotes none of its values.
 */
int garage_toml_parse(const char *text, size_t length, struct garage_toml *ret_garage,
                      struct err *err);

/* Returns the port of one of the addresses above, or 0 if it has none. */
uint16_t garage_toml_get_port(const char *address);

/* Returns how many nodes may be down while the write quorum, a majority of the copies, holds. */
static inline int garage_toml_count_spare_nodes(const struct garage_toml *garage)
{
    return (garage->replication_factor - 1) / 2;
}

#endif
