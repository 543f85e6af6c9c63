/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive/defaults - computes defaults for the values that regha.conf omits, from the order of its
 * list entries, the host and each registry's config.yml.
 *
 * settings_read() creates one struct defaults_context per load and calls
 * settings_all_fill_defaults() after parsing. That function runs the steps declared below in a
 * fixed order, because each step needs the results of earlier ones. A step named settings_X_... is
 * implemented in X.c.
 *
 * The steps also run on a configuration that has errors, so that all errors are reported at once.
 * They never change a value that is set in the file. The source of each computed default is
 * recorded with defaults_record_origin(), and the configuration dump shows it.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_DEFAULTS_H
#define SUPERVISORD_SETTINGS_DERIVE_DEFAULTS_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/check/report.h"

#define CLUSTER_SECRET_KEY_BYTES 32

struct defaults_context {
    struct settings *settings;
    const struct settings_host_ops *host;
    struct settings_reporter reporter;
    /* Number of probes defined in regha.conf. They precede the generated probes in the list. */
    size_t configured_probe_count;
    char node_interface[IFNAMSIZ]; /* The interface that has this node's address. */
    bool has_cluster_key;
    /* The current user may not read the cluster key file, so it is unknown whether a key exists. */
    bool is_cluster_key_unreadable;
    /* The cluster key. Wiped before settings_all_fill_defaults() returns. */
    uint8_t cluster_key[CLUSTER_SECRET_KEY_BYTES];
};

void settings_all_fill_defaults(struct defaults_context *defaults);

/* Determines which network of this host contains each node address. */
void settings_node_networks_resolve(struct defaults_context *defaults);

/* Fills in a virtual router's name, interface, priority, password and self-fencing timeout. */
void settings_router_fill_defaults(struct defaults_context *defaults,
                                   struct settings_router *router);

/*
 * Marks each virtual router whose interface regha had to guess, if another router on that interface
 * has the same VRID. This is not an error: the guess is replaced once the network of the router's
 * VIPs is configured on this host.
 */
void settings_router_mark_vrid_clashes(struct settings *settings);

/* Fills in the registry's port, file list and HTTP secret from its config.yml. */
void settings_registry_fill_defaults(struct defaults_context *defaults, size_t registry_index);

/* Reports an error or warning if a registry cannot listen on its configured address. */
void settings_listen_check_address(struct defaults_context *defaults,
                                   const struct settings_registry *registry,
                                   const struct registry_config_info *info);

/* Sets the issuer's port, and reports settings with which nobody could log in. */
void settings_roles_derive(struct defaults_context *defaults, struct settings_registry *registry,
                           const struct registry_config_info *info);

/*
 * Checks that the endpoints in a registry's config.yml remain reachable for clients and after a
 * failover. Where possible, a bad setting is overridden with an environment variable; otherwise
 * there is a warning.
 */
void settings_endpoints_check_reachability(struct defaults_context *defaults,
                                           struct settings_registry *registry,
                                           const struct registry_config_info *info);

/* Warns about files that the registry's user cannot read, and about expiring certificates. */
void settings_files_check_readable(struct defaults_context *defaults,
                                   const struct settings_registry *registry,
                                   const struct registry_config_info *info);

/*
 * Adds probes for the registry's MinIO and Redis servers, unless regha.conf defines probes of those
 * types. If such a server is reached at a VIP, a node may own that VIP only while its local server
 * passes the probe.
 */
void settings_probes_add_for_backends(struct defaults_context *defaults,
                                      struct settings_registry *registry,
                                      const struct registry_config_info *info);
/*
 * Adds the registry's default readiness probe and makes its virtual router require that probe. The
 * probe reads a manifest, because /v2/ returns 200 even while the storage hangs. Call this after
 * settings_storage_probes_generate(), and pass that function's result as `storage_probe`.
 */
void settings_probes_add_readiness_probe(struct defaults_context *defaults,
                                         struct settings_registry *registry,
                                         const struct registry_config_info *info,
                                         const char *storage_probe);

/*
 * Adds a probe that checks each registry at its VIP, as clients reach it. The probe is a copy of
 * the readiness probe, so call this after all other probes have been generated.
 */
void settings_vip_probes_generate(struct defaults_context *defaults);

/*
 * Adds a probe that was generated from a registry's config.yml. A number is appended to the name if
 * it is already taken.
 */
struct probe_params *settings_probes_add_for_registry(struct defaults_context *defaults,
                                                      const struct settings_registry *registry,
                                                      const struct probe_params *probe);

/* Makes the virtual router require the probe, even without `requires_derived`. */
void settings_probes_require(struct defaults_context *defaults, struct settings_router *router,
                             const char *name);

/* Sets `client_url`, and adds the probes of the node's proxy, the public name and the realm. */
void settings_client_path_derive(struct defaults_context *defaults,
                                 struct settings_registry *registry,
                                 const struct registry_config_info *info);

#define BUCKET_READ_PROBE_NAME  "bucket"
#define BUCKET_WRITE_PROBE_NAME "bucket-write"
#define STORAGE_DIR_PROBE_NAME  "folder"

/*
 * Adds probes that access the storage with the registry's credentials, and returns the name of the
 * probe that reads. Returns "" if the storage driver cannot be probed, the credentials are
 * unavailable, or regha.conf already has an s3 probe.
 */
const char *settings_storage_probes_generate(struct defaults_context *defaults,
                                             const struct settings_registry *registry,
                                             const struct registry_config_info *info);
/* Sets `directory_probe_name` to the generated or configured file probe of the root directory. */
void settings_storage_probes_link_directory(const struct defaults_context *defaults,
                                            struct settings_registry *registry,
                                            const struct registry_config_info *info);

/*
 * Adds a ping probe for policy.gateway, if set. A node that has lost all peers uses this probe to
 * detect that it is isolated.
 */
void settings_probes_add_gateway_ping(struct defaults_context *defaults);

/*
 * Sets a probe's defaults for interval, timeout and target, and checks that its files are readable.
 */
void settings_probe_keys_fill_defaults(struct defaults_context *defaults,
                                       struct probe_params *probe);

/*
 * Removes references to automatic probes that cannot be generated yet, because their registry's
 * config.yml has not been read.
 */
void settings_registry_drop_pending_probes(struct defaults_context *defaults);

/*
 * Load-balances the port of a registry that runs on every node, or warns why that is not possible.
 */
void settings_lb_add_registry_port(struct defaults_context *defaults,
                                   struct settings_registry *registry,
                                   const struct registry_config_info *info);

/* Adds the load-balanced ports that are configured on virtual routers. */
void settings_lb_add_configured_ports(struct defaults_context *defaults);

/*
 * Determines the storage peers that the circuit breaker monitors: those in breaker.peers, or the
 * cluster's nodes if the storage runs on them.
 */
void settings_breaker_resolve_peers(struct defaults_context *defaults);

/*
 * Returns true if the storage endpoint `host` is one of the cluster's nodes or VIPs. Only then can
 * regha assume that the nodes are the storage servers. Names are not resolved, because DNS may be
 * down or change later.
 */
bool settings_breaker_is_storage_on_nodes(const struct defaults_context *defaults,
                                          const char *host);

/* Sets `store.uploads`. */
void settings_store_describe_uploads(const struct defaults_context *defaults,
                                     struct settings_registry *registry,
                                     const struct registry_config_info *info);

void settings_store_fill_defaults(struct defaults_context *defaults,
                                  struct settings_registry *registry,
                                  const struct registry_config_info *info);

/*
 * Warns about interfaces and programs that the configuration names but this host lacks. They may
 * appear later. Does nothing on a host that is not a node.
 */
void settings_host_resources_check_exist(struct defaults_context *defaults);

/*
 * Appends a copy of `probe` to the settings and returns the copy. Messages about it will cite the
 * file and line in `origin`. settings_probe_keys_fill_defaults() fills in the defaults later.
 */
struct probe_params *defaults_append_probe(struct defaults_context *defaults,
                                           const struct probe_params *probe,
                                           const struct value_origin *origin,
                                           const char *computed_from);

/*
 * Returns true if a probe of this name may still be generated from a registry's config.yml that has
 * not been read yet.
 */
bool settings_probes_may_be_added_later(const struct settings *settings, const char *name);

/* Returns true if the setting at `field` already has a value, from regha.conf or as a default. */
bool defaults_is_field_set(const struct defaults_context *defaults, const void *field);

/* Whether regha.conf has a probe of this type, so the operator has chosen how to monitor that. */
bool defaults_has_configured_probe(const struct defaults_context *defaults, enum probe_type type);

bool defaults_is_probe_required(const struct settings_router *router, const char *name);

/* Returns the virtual router that has this address, or NULL. */
struct settings_router *defaults_find_router_by_vip(const struct defaults_context *defaults,
                                                    const struct address *address);

/* Report an error or a warning about `field`, with a printf(3) format. */
#define report_config_error(defaults, field, ...)                                                  \
    settings_report_field_problem(&(defaults)->reporter, (defaults)->reporter.errors, field,       \
                                  __VA_ARGS__)
#define report_config_warning(defaults, field, ...)                                                \
    settings_report_field_problem(&(defaults)->reporter, (defaults)->reporter.warnings, field,     \
                                  __VA_ARGS__)

/*
 * Records where the value of the configuration key `name` comes from. `parent_struct` is the node,
 * router, probe or registry that contains the key. `computed_from` describes what a default was
 * computed from; NULL means a fixed default.
 */
void defaults_record_origin(struct defaults_context *defaults, const void *parent_struct,
                            const char *name, const char *computed_from);

#endif
