/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive/derive - computes defaults for the values that regha.conf omits, from list positions, the
 * host and each registry's config.yml.
 *
 * settings_read() creates one struct derive_context per load and calls derive_all_defaults() after
 * parsing. That function runs the steps declared below in a fixed order, because each step needs
 * the results of earlier ones. Each step is implemented in the file of its name.
 *
 * The steps also run on a configuration that has errors, so that all errors are reported at once.
 * They never change a value that is set in the file. The source of each computed default is
 * recorded with derive_record_origin(), and the configuration dump shows it.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_DERIVE_H
#define SUPERVISORD_SETTINGS_DERIVE_DERIVE_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/check/report.h"

#define CLUSTER_SECRET_KEY_BYTES 32

struct derive_context {
    struct settings *settings;
    const struct settings_host_ops *host;
    struct settings_reporter reporter;
    /* Number of probes defined in regha.conf. They precede the generated probes in the list. */
    size_t configured_probe_count;
    char node_interface[IFNAMSIZ]; /* The interface that has this node's address. */
    bool has_cluster_key;
    /* The current user may not read the cluster key file, so it is unknown whether a key exists. */
    bool is_key_unreadable;
    /* The cluster key. Wiped before derive_all_defaults() returns. */
    uint8_t cluster_key[CLUSTER_SECRET_KEY_BYTES];
};

void derive_all_defaults(struct derive_context *derive);

/* Determines which network of this host contains each node address. */
void derive_node_networks_resolve(struct derive_context *derive);

/* Fills in a virtual router's name, interface, priority, password and self-fencing timeout. */
void derive_router_defaults(struct derive_context *derive, struct settings_router *router);

/*
 * Marks each virtual router whose guessed interface already has a router with the same VRID. This
 * is not an error: the guess is replaced once the network of the router's VIPs is configured on
 * this host.
 */
void derive_router_mark_vrid_clashes(struct settings *settings);

/* Fills in the registry's port, file list and HTTP secret from its config.yml. */
void derive_registry_defaults(struct derive_context *derive, size_t registry_index);

/* Reports an error or warning if a registry cannot listen on its configured address. */
void derive_listen_check(struct derive_context *derive, const struct settings_registry *registry,
                         const struct registry_config_info *info);

/*
 * Checks that the endpoints in a registry's config.yml remain reachable for clients and after a
 * failover. Where possible, a bad setting is overridden with an environment variable; otherwise
 * there is a warning.
 */
void derive_endpoints_check(struct derive_context *derive, struct settings_registry *registry,
                            const struct registry_config_info *info);

/* Warns about files that the registry's user cannot read, and about expiring certificates. */
void derive_files_check(struct derive_context *derive, const struct settings_registry *registry,
                        const struct registry_config_info *info);

/*
 * Adds probes for the registry's MinIO and Redis servers, unless regha.conf defines probes of those
 * types. If such a server is reached at a VIP, a node may own that VIP only while its local server
 * passes the probe.
 */
void derive_probes_add_minio_and_redis(struct derive_context *derive,
                                       struct settings_registry *registry,
                                       const struct registry_config_info *info);
/*
 * Adds the registry's default readiness probe and makes its virtual router require that probe. The
 * probe reads a manifest, because /v2/ returns 200 even while the storage hangs. Call this after
 * derive_storage_probes_add(), and pass that function's result as `storage_probe`.
 */
void derive_probes_add_readiness_probe(struct derive_context *derive,
                                       struct settings_registry *registry,
                                       const struct registry_config_info *info,
                                       const char *storage_probe);

/*
 * Adds a probe that checks each registry at its VIP, as clients reach it. The probe is a copy of
 * the readiness probe, so call this after all other probes have been generated.
 */
void derive_vip_probes_add(struct derive_context *derive);

/*
 * Adds a probe that was generated from a registry's config.yml. A number is appended to the name if
 * it is already taken.
 */
struct probe_params *derive_probes_add_for_registry(struct derive_context *derive,
                                                    const struct settings_registry *registry,
                                                    const struct probe_params *probe);

#define BUCKET_READ_PROBE_NAME  "bucket"
#define BUCKET_WRITE_PROBE_NAME "bucket-write"
#define STORAGE_DIR_PROBE_NAME  "folder"

/*
 * Adds probes that access the storage with the registry's credentials, and returns the name of the
 * probe that reads. Returns "" if the storage driver cannot be probed, the credentials are
 * unavailable, or regha.conf already has an s3 probe.
 */
const char *derive_storage_probes_add(struct derive_context *derive,
                                      const struct settings_registry *registry,
                                      const struct registry_config_info *info);

/*
 * Adds a ping probe for policy.gateway, if set. A node that has lost all peers uses this probe to
 * detect that it is isolated.
 */
void derive_probes_add_gateway(struct derive_context *derive);

/*
 * Sets a probe's defaults for interval, timeout and target, and checks that its files are readable.
 */
void derive_probe_keys_set_defaults(struct derive_context *derive, struct probe_params *probe);

/*
 * Removes references to automatic probes that cannot be generated yet, because their registry's
 * config.yml has not been read.
 */
void derive_registry_drop_pending_probes(struct derive_context *derive);

/*
 * Load-balances the port of a registry that runs on every node, or warns why that is not possible.
 */
void derive_lb_add_registry_port(struct derive_context *derive, struct settings_registry *registry,
                                 const struct registry_config_info *info);

/* Adds the load-balanced ports that are configured on virtual routers. */
void derive_lb_add_configured_ports(struct derive_context *derive);

/*
 * Determines the storage peers that the circuit breaker monitors: those in breaker.peers, or the
 * cluster's nodes if the storage runs on them.
 */
void derive_breaker_peers(struct derive_context *derive);

/*
 * Warns about interfaces and programs that the configuration names but this host lacks. They may
 * appear later. Does nothing on a host that is not a node.
 */
void derive_host_resources_check(struct derive_context *derive);

/*
 * Appends a copy of `probe` to the settings and returns the copy. Messages about it will cite the
 * file and line in `origin`. derive_probe_keys_set_defaults() fills in the defaults later.
 */
struct probe_params *derive_append_probe(struct derive_context *derive,
                                         const struct probe_params *probe,
                                         const struct value_origin *origin,
                                         const char *derived_from);

/*
 * Returns true if a probe of this name may still be generated from a registry's config.yml that has
 * not been read yet.
 */
bool derive_probes_may_be_added_later(const struct settings *settings, const char *name);

/* Returns true if the setting at `field` already has a value, from regha.conf or as a default. */
bool derive_is_field_set(const struct derive_context *derive, const void *field);

bool derive_has_probe(const struct derive_context *derive, const char *name);

/* Returns the virtual router that has this address, or NULL. */
struct settings_router *derive_find_router_by_vip(const struct derive_context *derive,
                                                  const struct address *address);

/* Report an error or a warning about `field`, with a printf(3) format. */
#define derive_report_error(derive, field, ...)                                                    \
    settings_report_field(&(derive)->reporter, (derive)->reporter.errors, field, __VA_ARGS__)
#define derive_warn(derive, field, ...)                                                            \
    settings_report_field(&(derive)->reporter, (derive)->reporter.warnings, field, __VA_ARGS__)

/*
 * Records where the value of the configuration key `name` comes from. `base` is the node, router,
 * probe or registry that contains the key. `derived_from` describes what a default was computed
 * from; NULL means a fixed default.
 */
void derive_record_origin(struct derive_context *derive, const void *base, const char *name,
                          const char *derived_from);

#endif
