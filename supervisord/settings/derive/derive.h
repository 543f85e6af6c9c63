/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive/derive - fills in the values that the configuration file omits, from list positions, the
 * host and each registry's own configuration.
 *
 * settings_read() creates one struct derive per load and calls derive_all_complete() after parsing.
 * That function runs the steps declared below in a fixed order, because each step needs the results
 * of earlier ones. Each step is implemented in the file of its name.
 *
 * The steps also run on a configuration that has errors, so that all errors are reported at once.
 * They never change a value that is set in the file. The origin of each derived value is recorded
 * with derive_record_origin(), and the dump shows it.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_DERIVE_H
#define SUPERVISORD_SETTINGS_DERIVE_DERIVE_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/check/report.h"

#define DERIVE_KEY_BYTES 32

struct derive {
    struct settings *settings;
    const struct settings_host *host;
    struct settings_reporter reporter;
    /* Number of probes from the file. They come first in the list. */
    size_t configured_probe_count;
    char interface[IFNAMSIZ]; /* The interface that has this node's address. */
    bool has_key;
    /* This user may not read the key file, so it is unknown whether there is a key. */
    bool is_key_unreadable;
    /* The cluster key. Wiped before derive_all_complete() returns. */
    uint8_t key[DERIVE_KEY_BYTES];
};

void derive_all_complete(struct derive *derive);

/* Determines which network of this host contains each node address. */
void derive_attachments_complete(struct derive *derive);

/* Completes a virtual router's name, interface, priority, password and guard. */
void derive_router_complete(struct derive *derive, struct settings_router *router);

/*
 * Marks routers whose guessed interface already has a router with the same VRID. That is not an
 * error, because the configuration becomes valid once the missing network appears.
 */
void derive_router_mark_vrid_clashes(struct settings *settings);

/*
 * Completes the port, files and secret of the registry with this index, from its own configuration.
 */
void derive_registry_complete(struct derive *derive, size_t registry_index);

/* Reports an error or warning if a registry cannot listen on its configured address. */
void derive_listen_check(struct derive *derive, const struct settings_registry *registry,
                         const struct registry_facts *facts);

/*
 * Checks the endpoints in a registry's configuration against the nodes, the virtual addresses and
 * the clients. Fixes what an environment variable can fix, and warns about the rest.
 */
void derive_endpoints_check(struct derive *derive, struct settings_registry *registry,
                            const struct registry_facts *facts);

/* Warns about files that the registry's user cannot read, and about expiring certificates. */
void derive_files_check(struct derive *derive, const struct settings_registry *registry,
                        const struct registry_facts *facts);

/*
 * Adds probes for the MinIO and Redis behind a registry, unless the file defines such probes. A
 * virtual router that carries the address of MinIO or Redis requires the probe of this node's own
 * instance.
 */
void derive_probes_add_backends(struct derive *derive, struct settings_registry *registry,
                                const struct registry_facts *facts);
/*
 * Adds the registry's read probe, which the virtual router that it follows then requires. The probe
 * reads a manifest, because /v2/ does not touch the storage and returns 200 even while every pull
 * hangs. Call this last: the probe depends on `storage_probe`, the name returned by
 * derive_store_add().
 */
void derive_probes_add_read(struct derive *derive, struct settings_registry *registry,
                            const struct registry_facts *facts, const char *storage_probe);

/*
 * Adds a probe of each registry at its virtual address, as clients reach it. This is a retargeted
 * copy of the ready probe, so it runs after all other probes have been derived.
 */
void derive_clients_add(struct derive *derive);

/*
 * Adds a probe derived from a registry's configuration. A number is appended to the name if it is
 * already taken.
 */
struct probe_params *derive_probes_add_for_registry(struct derive *derive,
                                                    const struct settings_registry *registry,
                                                    const struct probe_params *probe);

#define DERIVE_BUCKET_PROBE       "bucket"
#define DERIVE_BUCKET_WRITE_PROBE "bucket-write"
#define DERIVE_DIR_PROBE          "folder"

/*
 * Adds the probes that access the storage as the registry does, with the registry's keys. Returns
 * the name of the read probe. Returns "" if this kind of storage cannot be probed, its keys are not
 * in the configuration, or the file already has an s3 probe.
 */
const char *derive_store_add(struct derive *derive, const struct settings_registry *registry,
                             const struct registry_facts *facts);

/*
 * Adds a ping probe for policy.gateway, if set. A node that has lost all peers uses it to detect
 * that it is isolated.
 */
void derive_probes_add_gateway(struct derive *derive);

/*
 * Sets a probe's defaults for interval, timeout and target, and checks that its files are readable.
 */
void derive_probe_keys_complete(struct derive *derive, struct probe_params *probe);

/*
 * Removes references to probes that will be derived from a registry whose configuration is not
 * known yet.
 */
void derive_registry_drop_pending_probes(struct derive *derive);

/*
 * Load-balances the port of a registry that runs on every node, or warns why that is not possible.
 */
void derive_share_registry(struct derive *derive, struct settings_registry *registry,
                           const struct registry_facts *facts);

/* Adds the shared ports that are configured on virtual routers. */
void derive_share_ports(struct derive *derive);

/*
 * Determines the storage peers to watch: the configured ones, or the nodes if the storage runs on
 * them.
 */
void derive_breaker_complete(struct derive *derive);

/*
 * Warns about interfaces and programs that the configuration names but this host lacks. They may
 * appear later. Does nothing on a host that is not a node.
 */
void derive_missing_warn(struct derive *derive);

/* Helpers shared by the steps. */

/*
 * Appends a copy of `probe` to the list, attributed to the file and line of `from`, and returns the
 * copy. derive_probe_keys_complete() fills in its defaults later, as for every probe.
 */
struct probe_params *derive_append_probe(struct derive *derive, const struct probe_params *probe,
                                         const struct origin *origin, const char *derived_from);

/*
 * Returns true if a probe of this name could still be derived from a registry whose configuration
 * is not known yet.
 */
bool derive_probes_may_appear(const struct settings *settings, const char *name);

/* Returns true if the value at `field` is set in the file or has already been derived. */
bool derive_is_set(const struct derive *derive, const void *field);

bool derive_has_probe(const struct derive *derive, const char *name);

/* Returns the virtual router that has this address, or NULL. */
struct settings_router *derive_find_router(const struct derive *derive,
                                           const struct address *address);

/* Report an error or a warning about `field`, with a printf(3) format. */
#define derive_error(derive, field, ...)                                                           \
    settings_report_field(&(derive)->reporter, (derive)->reporter.errors, field, __VA_ARGS__)
#define derive_warn(derive, field, ...)                                                            \
    settings_report_field(&(derive)->reporter, (derive)->reporter.warnings, field, __VA_ARGS__)

/*
 * Records the origin of the key `name` in the struct at `base`, an element of a list of groups. The
 * value is a default if `because` is NULL; otherwise `because` describes what it was derived from.
 */
void derive_record_origin(struct derive *derive, const void *base, const char *name,
                          const char *derived_from);

#endif
