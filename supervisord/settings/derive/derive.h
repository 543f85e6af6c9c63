/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive - fills in values that are not written: by position, host and the registry's
 * configuration.
 *
 * settings_read() makes one struct derive for each reading, and calls derive_all_complete() once
 * the parser is done. That takes the steps below in their order, each in the file of its name, for
 * each needs what those before it found. They work on what the parser left, mistakes included, so
 * that all mistakes come at once; what is written in the file stays as it is. Each value that they
 * set is noted with where it comes from (derive_note), which the dump shows.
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
    size_t configured_probe_count; /* the first so many are the file's */
    char interface[IFNAMSIZ];      /* of this node's address */
    bool has_key;
    bool is_key_unreadable; /* this user may not read it: it is not known whether there is one */
    uint8_t key[DERIVE_KEY_BYTES]; /* the cluster's; cleared before derive_all_complete() ends */
};

void derive_all_complete(struct derive *derive);

/* In which network of this host each address of the nodes is. */
void derive_attachments_complete(struct derive *derive);

/* A virtual router's name, interface, priority, password and guard. */
void derive_router_complete(struct derive *derive, struct settings_router *router);

/* A guess is no reason to refuse what is right once the other network is there. */
void derive_router_mark_vrid_clashes(struct settings *settings);

/*
 * The port, files and secret of the registry at this place of the list, by its own configuration.
 */
void derive_registry_complete(struct derive *derive, size_t registry_index);

/* Refuse or warn where a registry cannot listen at what its configuration says. */
void derive_listen_check(struct derive *derive, const struct settings_registry *registry,
                         const struct registry_facts *facts);

/*
 * Hold the places that its configuration names against the nodes, the virtual addresses and the
 * clients: put right what the environment can, and warn of the rest.
 */
void derive_endpoints_check(struct derive *derive, struct settings_registry *registry,
                            const struct registry_facts *facts);

/* Warn of files that the registry's user cannot read, and of certificates that end. */
void derive_files_check(struct derive *derive, const struct settings_registry *registry,
                        const struct registry_facts *facts);

/*
 * The probes of a registry and of the storage behind it, where none are written. A registry is
 * asked for a manifest, for /v2/ is answered without the storage: with 200 while every pull hangs.
 * A virtual router requires that probe of the registry that follows it, and MinIO on this node if
 * it holds the address at which registries find MinIO.
 */
void derive_probes_add_backends(struct derive *derive, struct settings_registry *registry,
                                const struct registry_facts *facts);
/* The registry's own comes last: it depends on `store`, which derive_store_add() names. */
void derive_probes_add_read(struct derive *derive, struct settings_registry *registry,
                            const struct registry_facts *facts, const char *storage_probe);

/*
 * A probe of each registry at its virtual address, as clients ask it there; after all others, for it
 * is the ready probe, aimed elsewhere.
 */
void derive_clients_add(struct derive *derive);

/* Take in a probe that a registry brings; its name gets a number if there is one of that name. */
struct probe_params *derive_probes_add_for_registry(struct derive *derive,
                                                    const struct settings_registry *registry,
                                                    const struct probe_params *probe);

#define DERIVE_BUCKET_PROBE       "bucket"
#define DERIVE_BUCKET_WRITE_PROBE "bucket-write"
#define DERIVE_DIR_PROBE          "folder"

/*
 * The probes that use the storage as the registry does, with its own keys. Returns the name of the one
 * that reads; "": such a storage, or one whose keys are not in the configuration, cannot be asked, or
 * the file has a probe of a bucket.
 */
const char *derive_store_add(struct derive *derive, const struct settings_registry *registry,
                             const struct registry_facts *facts);

/* The probe of policy.gateway, if there is one: a node that is alone asks whether it is cut off. */
void derive_probes_add_gateway(struct derive *derive);

/* How often, how long and whom a probe asks; and whether its files can be read. */
void derive_probe_keys_complete(struct derive *derive, struct probe_params *probe);

/* Leave out names of probes that a registry will bring whose configuration is not known yet. */
void derive_registry_drop_pending_probes(struct derive *derive);

/* Share the port of a registry out if it runs on every node; or warn why that cannot be. */
void derive_share_registry(struct derive *derive, struct settings_registry *registry,
                           const struct registry_facts *facts);

/* And the ports that are written with virtual routers. */
void derive_share_ports(struct derive *derive);

/* Which storage peers are watched: those that are written, or the nodes where the store listens. */
void derive_breaker_complete(struct derive *derive);

/*
 * Warn of interfaces and programs that the configuration names and this host has not. They may
 * come; on a host that is no node nothing is missing.
 */
void derive_missing_warn(struct derive *derive);

/* Shared by the steps. */

/*
 * Take `probe` into the list, at the place and line of `from`. It has its own address there; what
 * is missing is derive_probe_keys_complete()'s, as for all.
 */
struct probe_params *derive_append_probe(struct derive *derive, const struct probe_params *probe,
                                         const struct origin *from, const char *because);

/* Whether a registry whose configuration is not known yet could bring a probe of that name. */
bool derive_probes_may_appear(const struct settings *settings, const char *name);

/* Whether the value at `field` is written in the file, or has been derived before. */
bool derive_is_set(const struct derive *derive, const void *field);

bool derive_has_probe(const struct derive *derive, const char *name);

/* The virtual router whose address it is; NULL: none. */
struct settings_router *derive_find_router(const struct derive *derive,
                                           const struct address *address);

/* A sentence about `field`, in the manner of printf(3): a mistake, or a warning. */
#define derive_error(derive, field, ...)                                                           \
    settings_report_field(&(derive)->reporter, (derive)->reporter.errors, field, __VA_ARGS__)
#define derive_warn(derive, field, ...)                                                            \
    settings_report_field(&(derive)->reporter, (derive)->reporter.warnings, field, __VA_ARGS__)

/*
 * Note that the value of the key `name` in the struct at `base` (an element of a list of groups)
 * is a default, if `because` is NULL, or comes of something.
 */
void derive_record_origin(struct derive *derive, const void *base, const char *name,
                          const char *because);

#endif
