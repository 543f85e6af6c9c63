/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/keys.h"

#include <sys/un.h>

#include "base/monotime.h"
#include "probes/params.h"
#include "supervisord/policy/failover.h"
#include "supervisord/settings/model/model.h"

/* Names of the probe types in regha.conf. */

static const char *const probe_type_names[PROBE_TYPE_COUNT] = {
    [PROBE_TYPE_EXEC] = "exec",     [PROBE_TYPE_FILE] = "file",
    [PROBE_TYPE_HARBOR] = "harbor", [PROBE_TYPE_HTTP] = "http",
    [PROBE_TYPE_MINIO] = "minio",   [PROBE_TYPE_PING] = "ping",
    [PROBE_TYPE_REDIS] = "redis",   [PROBE_TYPE_REGISTRY] = "registry",
    [PROBE_TYPE_S3] = "s3",         [PROBE_TYPE_TCP] = "tcp",
};

static const char *const probe_scope_names[] = {
    [PROBE_FAILURE_SCOPE_LOCAL] = "local",
    [PROBE_FAILURE_SCOPE_SHARED] = "shared",
};

static const char *const minio_check_names[] = {
    [PROBE_MINIO_CHECK_LIVE] = "live",
    [PROBE_MINIO_CHECK_READY] = "ready",
    [PROBE_MINIO_CHECK_CLUSTER] = "cluster",
    [PROBE_MINIO_CHECK_CLUSTER_READ] = "cluster-read",
    [PROBE_MINIO_CHECK_MAINTENANCE] = "maintenance",
};

static const char *const http_method_names[] = {
    [PROBE_METHOD_GET] = "GET",
    [PROBE_METHOD_HEAD] = "HEAD",
};

const struct config_key settings_keys_probe_table[] = {
    {"name", KEY_NAME(probe_params, name), KEY_REQUIRED,
     KEY_HELP("its name, for people, metrics and other keys")},
    {"type", KEY_ENUM(probe_params, type), KEY_CHOICES(probe_type_names), KEY_REQUIRED,
     KEY_HELP("the kind of service that is asked")},
    {"url", KEY_TEXT(probe_params, url), KEY_REQUIRED,
     KEY_HELP(
         "http://host:port or https://host:port; of other types tcp://host:port, "
         "redis://host:port, rediss://host:port, ping://address, file:///path, exec:///program")},
    {"check", KEY_ENUM(probe_params, minio_check), KEY_CHOICES(minio_check_names),
     KEY_DEFAULT_HELP("live, of a minio probe"),
     KEY_HELP("the health page that MinIO is asked for, of a minio probe only")},
    {"read",
     KEY_BOUNDED_STRING(KEY_KIND_TEXT, probe_params, image_reference, 3,
                        KEY_MAX_LENGTH(probe_params, image_reference)),
     KEY_DEFAULT_HELP("regha/any:latest, of a registry probe"),
     KEY_HELP("repository:tag of the manifest or repository@digest of the blob to ask for, of a "
              "registry probe only")},
    {"pull", KEY_BOOL(probe_params, test_image_pull),
     KEY_DEFAULT_HELP("false, of a registry probe"), KEY_OMIT_IF_UNSET,
     KEY_HELP("whether to go on to a blob as a client does, of a registry probe only")},
    {"debug_url", KEY_TEXT(probe_params, debug_url), KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the registry's debug server, whose /debug/health must be well, too, of a registry "
              "probe only")},
    {"status", KEY_ARRAY(KEY_KIND_INTEGER_RANGE, probe_params, status_ranges, status_range_count),
     KEY_LIST_LENGTH(1, PROBE_STATUS_RANGES_MAX), KEY_RANGE(100, 599),
     KEY_DEFAULT_HELP("200-399, of an http probe"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the status codes that are up, of an http probe only")},
    {"method", KEY_ENUM(probe_params, method), KEY_CHOICES(http_method_names),
     KEY_DEFAULT_HELP("GET, of an http or s3 probe"), KEY_OMIT_IF_UNSET,
     KEY_HELP("how to ask, of an http or s3 probe only")},
    {"host", KEY_TEXT(probe_params, host_header), KEY_DEFAULT_HELP("the url's"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the Host header, of an http probe only")},
    {"header", KEY_TEXT(probe_params, expected.header), KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("a header that the answer must have, as \"Name\" or \"Name: value\", of an http "
              "probe only")},
    {"body", KEY_REGEX(probe_params, expected.body_pattern), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("a pattern to be found in the first 16 KB of the body, of an http probe only")},
    {"json", KEY_TEXT(probe_params, expected.json_pointer), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("a JSON pointer to what must be in the body, as in \"/status\", of an http probe "
              "only")},
    {"json_value", KEY_TEXT(probe_params, expected.json_value), KEY_DEFAULT_HELP("anything"),
     KEY_OMIT_IF_UNSET, KEY_HELP("the value that must be there, of an http probe only")},
    {"components",
     KEY_PACKED_STRINGS(KEY_KIND_NAME, probe_params, harbor_components, harbor_components_bytes),
     KEY_LIST_LENGTH(1, 16), KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     KEY_DEFAULT_HELP("all that Harbor names"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the components that must be healthy, of a harbor probe only")},
    {"bucket",
     KEY_BOUNDED_STRING(KEY_KIND_TEXT, probe_params, bucket.name, 3,
                        KEY_MAX_LENGTH(probe_params, bucket.name)),
     KEY_DEFAULT_HELP("none; an s3 probe needs one"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the bucket to ask for, of an s3 probe only")},
    {"region", KEY_NAME(probe_params, bucket.region), KEY_DEFAULT_HELP("us-east-1, of an s3 probe"),
     KEY_OMIT_IF_UNSET, KEY_HELP("the region to sign for, of an s3 probe only")},
    {"read_key", KEY_TEXT(probe_params, bucket.read_key),
     KEY_DEFAULT_HELP("none; an s3 probe needs one"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the object to read, which need not be there, of an s3 probe only")},
    {"write_key", KEY_TEXT(probe_params, bucket.write_key),
     KEY_DEFAULT_HELP("none: nothing is written"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the object to write at each attempt, another one than read_key, of an s3 probe "
              "only")},
    {"credentials", KEY_NAME(probe_params, credential_name), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP(
         "name of the secret file with user:password, of an http, redis, registry or s3 probe")},
    {"keys_of", KEY_PATH(probe_params, registry_config_path), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("in place of credentials: the config of the registry whose keys are shown, of an s3 "
              "probe only")},
    {"arguments", KEY_PACKED_STRINGS(KEY_KIND_TEXT, probe_params, arguments, arguments_bytes),
     KEY_LIST_LENGTH(1, 16), KEY_RANGE(1, PROBE_PATH_BYTES - 1), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET, KEY_HELP("the arguments of the program, of an exec probe only")},
    {"max_age", KEY_DURATION(probe_params, file.max_age_ns),
     KEY_RANGE(NS_PER_S, 365 * 24 * NS_PER_HOUR), KEY_DEFAULT_HELP("any, of a file probe"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("how long ago its content may have changed, of a file probe only")},
    {"mount", KEY_BOOL(probe_params, file.require_mount_point),
     KEY_DEFAULT_HELP("false, of a file probe"), KEY_OMIT_IF_UNSET,
     KEY_HELP("whether something must be mounted there, of a file probe only")},
    {"room", KEY_BOOL(probe_params, file.require_free_space),
     KEY_DEFAULT_HELP("false, of a file probe"), KEY_OMIT_IF_UNSET,
     KEY_HELP("whether its file system must take more, of a file probe only")},
    {"scope", KEY_ENUM(probe_params, failure_scope), KEY_CHOICES(probe_scope_names),
     KEY_DEFAULT_HELP("shared for s3 and the cluster checks of MinIO, else local"),
     KEY_HELP("whether a failure is this node's, or that of something that all nodes share")},
    {"ca_file", KEY_PATH(probe_params, ca_file), KEY_DEFAULT_HELP("the system's"),
     KEY_HELP("certificates to trust")},
    {"cert_file", KEY_PATH(probe_params, cert_file), KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("the certificate to show, and those that sign it")},
    {"key_file", KEY_PATH(probe_params, key_file), KEY_DEFAULT_HELP("in cert_file"),
     KEY_OMIT_IF_UNSET, KEY_HELP("its private key")},
    {"server_name", KEY_NAME(probe_params, server_name), KEY_DEFAULT_HELP("the host of the url"),
     KEY_OMIT_IF_UNSET, KEY_HELP("the name to ask for in TLS, which the certificate must have")},
    {"tls_verify", KEY_BOOL(probe_params, tls_verify), KEY_DEFAULT("true"),
     KEY_HELP("whether a certificate must be right")},
    {"depends", KEY_NAME(probe_params, storage_probe_name), KEY_DEFAULT_HELP("none"),
     KEY_HELP("the probe of the storage behind it, which may be to blame")},
    {"interval", KEY_DURATION(probe_params, interval_ns), KEY_RANGE(100 * NS_PER_MS, NS_PER_HOUR),
     KEY_DEFAULT_HELP("1s; 5s for harbor; 10s for s3; 15s for the cluster checks of MinIO"),
     KEY_HELP("time from one attempt to the next")},
    {"timeout", KEY_DURATION(probe_params, timeout_ns),
     KEY_RANGE(10 * NS_PER_MS, 5 * NS_PER_MINUTE),
     KEY_DEFAULT_HELP(
         "500ms; 2s for a registry and harbor; 5s for s3; 12s for the cluster checks of "
         "MinIO"),
     KEY_HELP("how long one attempt may take")},
    {"rise", KEY_INT(probe_params, rise), KEY_RANGE(1, 100), KEY_DEFAULT("2"),
     KEY_HELP("successes in a row until it is up")},
    {"fall", KEY_INT(probe_params, fall), KEY_RANGE(1, 100), KEY_DEFAULT("3"),
     KEY_HELP("failures in a row until it is down")},
    {.name = NULL},
};

/* Limits for the configuration keys of a registry. */

#define READ_PROBE_SUFFIX_LENGTH                                                                   \
    5 /* Length of "-read". A registry's default probe is named after the registry plus this suffix. */
#define COMMAND_ARGUMENTS_MAX     32
#define REGISTRY_FILE_ENTRIES_MAX 32
#define ENVIRONMENT_ENTRIES_MAX   32

static const char *const publish_mode_names[] = {"when-all-agree", "manual"};

static const char *const run_mode_names[] = {
    [RUN_MODE_ACTIVE_STANDBY] = "active-standby",
    [RUN_MODE_ACTIVE_ACTIVE] = "active-active",
};

static const char *const launch_backend_names[] = {
    [REGISTRY_BACKEND_AUTO] = "auto",
    [REGISTRY_BACKEND_EXEC] = "exec",
    [REGISTRY_BACKEND_SYSTEMD] = "systemd",
};

static const struct config_key file_entry_keys[] = {
    {"path", KEY_PATH(key_path_entry, path), KEY_REQUIRED, KEY_HELP("the file")},
    {"local", KEY_BOOL(key_path_entry, is_node_local), KEY_DEFAULT("false"),
     KEY_HELP("whether it is this node's alone")},
    {.name = NULL},
};

static const struct config_key restart_keys[] = {
    {"budget", KEY_INT(registry_restart_policy, max_restarts), KEY_RANGE(1, 1000), KEY_DEFAULT("5"),
     KEY_HELP("how many restarts after crashes are tried")},
    {"window", KEY_DURATION(registry_restart_policy, window_ns),
     KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), KEY_DEFAULT("60s"),
     KEY_HELP("the time they are counted in; then it has failed and the node gives way")},
    {"first", KEY_DURATION(registry_restart_policy, initial_delay_ns),
     KEY_RANGE(NS_PER_MS, NS_PER_MINUTE), KEY_DEFAULT("100ms"),
     KEY_HELP("wait before the second restart, then twice as long; the first one is at once")},
    {"max", KEY_DURATION(registry_restart_policy, max_delay_ns),
     KEY_RANGE(NS_PER_MS, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"), KEY_HELP("the longest wait")},
    {.name = NULL},
};

#define YEAR_NS (365 * 24 * NS_PER_HOUR)

static const struct config_key gc_keys[] = {
    {"every", KEY_DURATION(settings_gc, interval_ns), KEY_RANGE(0, YEAR_NS), KEY_DEFAULT("0s"),
     KEY_HELP("how often the Active node collects garbage; 0s: on command only")},
    {"offset", KEY_DURATION(settings_gc, schedule_offset_ns), KEY_RANGE(0, YEAR_NS),
     KEY_DEFAULT("0s"), KEY_HELP("shifts those times, which count from midnight UTC")},
    {"untagged", KEY_DURATION(settings_gc, untagged_retention_ns), KEY_RANGE(0, 10 * YEAR_NS),
     KEY_DEFAULT("0s"), KEY_HELP("manifests without a tag for so long are deleted; 0s: never")},
    {"grace", KEY_DURATION(settings_gc, min_blob_age_ns), KEY_RANGE(NS_PER_S, YEAR_NS),
     KEY_DEFAULT("2h"), KEY_HELP("younger blobs stay, for their push may be under way")},
    {"rate", KEY_INT(settings_gc, max_requests_per_s), KEY_RANGE(0, 100000), KEY_DEFAULT("500"),
     KEY_HELP("requests a second to the storage while clients are served; 0: no limit")},
    {"closed", KEY_DURATION(settings_gc, registry_pause_ns), KEY_RANGE(NS_PER_S, NS_PER_MINUTE),
     KEY_DEFAULT("2s"), KEY_HELP("how long the registry is closed at a time")},
    {"settle", KEY_DURATION(settings_gc, unanswered_request_wait_ns),
     KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), KEY_DEFAULT("30s"),
     KEY_HELP("how long the storage may take to carry out a request that it did not answer")},
    {"consistent_listing", KEY_BOOL(settings_gc, has_consistent_listing), KEY_DEFAULT("false"),
     KEY_HELP("declares that the bucket lists strongly consistently across all endpoints")},
    {.name = NULL},
};

/* Configuration keys of struct settings_registry. */
static const struct config_key registry_keys[] = {
    {"name",
     KEY_BOUNDED_STRING(KEY_KIND_NAME, settings_registry, params.name, 1,
                        KEY_MAX_LENGTH(settings_registry, params.name) - READ_PROBE_SUFFIX_LENGTH),
     KEY_DEFAULT_HELP("registry; registry2, registry3, ... by position in the list"),
     KEY_HELP("its name, for people and metrics")},
    {"config", KEY_PATH(settings_registry, params.config_path), KEY_REQUIRED,
     KEY_HELP("the registry's own configuration, the same on every node")},
    {"follows", KEY_NAME(settings_registry, router_name),
     KEY_DEFAULT_HELP("the only virtual router"),
     KEY_HELP("the virtual router on whose Active node it runs")},
    {"mode", KEY_ENUM(settings_registry, mode), KEY_CHOICES(run_mode_names),
     KEY_DEFAULT("active-standby"),
     KEY_HELP("where it runs: on the Active node, or on every node")},
    {"share", KEY_BOOL(settings_registry, is_load_balanced),
     KEY_DEFAULT_HELP("whether it is active-active, and its storage is the same for all nodes"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("whether connections to the virtual address are shared out to all nodes")},
    {"command",
     KEY_PACKED_STRINGS(KEY_KIND_TEXT, settings_registry, params.argv, params.argv_bytes),
     KEY_LIST_LENGTH(1, COMMAND_ARGUMENTS_MAX), KEY_RANGE(1, REGISTRY_PATH_BYTES - 1),
     KEY_DEFAULT_HELP(
         "/usr/bin/docker-registry or /usr/bin/registry, serve, and {bundle}/registry.yml"),
     KEY_HELP("how it is started, an absolute path and its arguments")},
    {"files",
     KEY_PACKED_STRINGS(KEY_KIND_PATH, settings_registry, params.files, params.files_bytes),
     KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     KEY_ALLOW_GROUP_ELEMENTS(file_entry_keys, "local_files"),
     KEY_DEFAULT_HELP("those named in its own configuration"),
     KEY_HELP("files that must be the same on every node")},
    /*
     * The environment is empty by default, because an inherited AWS_CA_BUNDLE makes docker-registry
     * 2.8.2 panic.
     */
    {"environment",
     KEY_PACKED_STRINGS(KEY_KIND_TEXT, settings_registry, environment, environment_bytes),
     KEY_LIST_LENGTH(0, ENVIRONMENT_ENTRIES_MAX), KEY_RANGE(2, REGISTRY_STRING_LIST_BYTES - 1),
     KEY_DEFAULT_HELP("none"),
     KEY_HELP("NAME=value that it finds in its environment, which is empty otherwise")},
    {"environment_file", KEY_PATH(settings_registry, params.environment_file),
     KEY_DEFAULT_HELP("none"),
     KEY_HELP(
         "lines of NAME=value, for secrets; its user's alone to read, the same on every node")},
    {"user", KEY_NAME(settings_registry, user),
     KEY_DEFAULT_HELP("docker-registry or registry, whichever exists"),
     KEY_HELP("the user that runs it; never root")},
    {"backend", KEY_ENUM(settings_registry, params.backend), KEY_CHOICES(launch_backend_names),
     KEY_DEFAULT("auto"),
     KEY_HELP("by whom it is started; auto: systemd where it runs, else exec")},
    {"ready", KEY_NAME(settings_registry, readiness_probe),
     KEY_DEFAULT_HELP("its derived read probe"), KEY_HELP("the probe that says that it serves")},
    {"credentials", KEY_NAME(settings_registry, credentials), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("name of the secret file with which its derived read probe reads")},
    {"start_timeout", KEY_DURATION(settings_registry, start_timeout_ns),
     KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"),
     KEY_HELP("from when on a failing probe counts against it")},
    {"drain_timeout", KEY_DURATION(settings_registry, params.drain_timeout_ns),
     KEY_RANGE(NS_PER_S, NS_PER_HOUR), KEY_DEFAULT_HELP("its http.draintimeout and 5s, else 30s"),
     KEY_HELP("how long requests may go on when it is stopped")},
    {"handover", KEY_BOOL(settings_registry, params.supports_overlapping_restart),
     KEY_DEFAULT_HELP("whether its http.draintimeout is set, and command is not"),
     KEY_HELP(
         "whether a restart starts the next one as soon as the port is free, while it drains")},
    {"restart",
     KEY_GROUP(settings_registry, params.restart_policy, registry_restart_policy, restart_keys),
     KEY_HELP("after a crash")},
    {"gc", KEY_GROUP(settings_registry, gc, settings_gc, gc_keys),
     KEY_HELP("the collection of garbage in its storage")},
    {"publish", KEY_ENUM(settings_registry, publish_mode), KEY_CHOICES(publish_mode_names),
     KEY_DEFAULT("when-all-agree"),
     KEY_HELP("when changed files become the current bundle: by themselves once all nodes have "
              "them, or by reghactl bundle publish")},
    {"bundle_wait", KEY_DURATION(settings_registry, bundle_quorum_wait_ns),
     KEY_RANGE(0, 10 * NS_PER_MINUTE), KEY_DEFAULT("5s"),
     KEY_HELP("how long a start of reghad waits for a majority to say which bundle is current")},
    {"local_files",
     KEY_PACKED_STRINGS(KEY_KIND_PATH, settings_registry, local_files, local_files_bytes),
     KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     KEY_DEFAULT_HELP("none"),
     KEY_HELP("files of this node alone, as its certificate: neither compared nor replicated")},
    {"on_transition",
     KEY_PACKED_STRINGS(KEY_KIND_PATH, settings_registry, hook_paths, hook_paths_bytes),
     KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     KEY_DEFAULT_HELP("none"),
     KEY_HELP("programs that are told when its state on this node changes")},
    {.name = NULL},
};

/*
 * Extra capacity for automatically generated probes: up to 11 per registry, and one for the
 * gateway.
 */
#define GENERATED_PROBES_MAX (11 * SETTINGS_REGISTRIES_MAX + 1)
#define DRIVES_MAX           1024
#define SOCKET_PATH_MAX      (sizeof(((struct sockaddr_un *)0)->sun_path) - 1)

/* key_files is parsed as an array of two, so both members must be adjacent. */
_Static_assert(offsetof(struct settings_cluster, old_key_file) ==
                   offsetof(struct settings_cluster, key_file) + SETTINGS_PATH_BYTES,
               "the old key file must lie behind the key file");

static const char *const transport_names[] = {
    [VRRP_TRANSPORT_MULTICAST] = "multicast",
    [VRRP_TRANSPORT_UNICAST] = "unicast",
};

static const char *const checksum_mode_names[] = {
    [VRRP_CHECKSUM_AUTO] = "auto",
    [VRRP_CHECKSUM_RFC5798] = "rfc5798",
    [VRRP_CHECKSUM_RFC9568] = "rfc9568",
};

static const char *const metrics_compat_names[] = {"none", "keepalived"};

static const struct config_key cluster_keys[] = {
    {"name", KEY_NAME(settings_cluster, name), KEY_DEFAULT("regha"),
     KEY_HELP("the name of this cluster")},
    {"key_files", .kind = KEY_KIND_PATH, .arity = KEY_ARITY_ARRAY,
     KEY_TYPE_CHECKED_FIELD(settings_cluster, key_file, char *),
     KEY_LIST_COUNT_FIELD(settings_cluster, key_file_count), .element_bytes = SETTINGS_PATH_BYTES,
     KEY_LIST_LENGTH(1, 2), KEY_RANGE(2, KEY_MAX_LENGTH(settings_cluster, key_file)),
     KEY_DEFAULT("/etc/regha/cluster.key"),
     KEY_HELP("the secret that all nodes share, and the former one while it is replaced")},
    {"port", KEY_INT(settings_cluster, port), KEY_RANGE(1, 65535), KEY_DEFAULT("9652"),
     KEY_HELP("UDP and TCP port between the nodes")},
    {"heartbeat", KEY_DURATION(settings_cluster, heartbeat_interval_ns),
     KEY_RANGE(50 * NS_PER_MS, 10 * NS_PER_S), KEY_DEFAULT("200ms"),
     KEY_HELP("time from one frame between the nodes to the next")},
    {.name = NULL},
};

static const struct config_key node_keys[] = {
    {"name", KEY_NAME(settings_node, name), KEY_REQUIRED, KEY_HELP("the name of this node")},
    {"address", KEY_HOST_ADDRESS(settings_node, address), KEY_REQUIRED,
     KEY_HELP("its own address; the node on which it is local is this one")},
    {"addresses", KEY_ARRAY(KEY_KIND_HOST_ADDRESS, settings_node, addresses, address_count),
     KEY_LIST_LENGTH(0, SETTINGS_NODE_ADDRESSES_MAX), KEY_DEFAULT_HELP("not known"),
     KEY_OMIT_IF_UNSET,
     KEY_HELP("its own addresses in other networks, where its adverts there come from")},
    {"link_local", KEY_HOST_ADDRESS(settings_node, link_local), KEY_DEFAULT_HELP("not known"),
     KEY_OMIT_IF_UNSET, KEY_HELP("its link-local address, where its adverts over IPv6 come from")},
    {"priority", KEY_INT(settings_node, priority),
     KEY_RANGE(VRRP_PRIORITY_MIN, VRRP_PRIORITY_OWNER),
     KEY_DEFAULT_HELP("150, 140, ... by position in the list, never below 9"),
     KEY_HELP("the greatest one of the healthy nodes becomes Active")},
    {"interface", KEY_NAME(settings_node, interface),
     KEY_DEFAULT_HELP("the one whose prefix holds the virtual address"),
     KEY_HELP("where this node holds virtual addresses")},
    {"witness", KEY_BOOL(settings_node, is_witness), KEY_DEFAULT("false"),
     KEY_HELP("whether this node never holds anything")},
    {"weight", KEY_INT(settings_node, lb_weight), KEY_RANGE(0, 100), KEY_DEFAULT("10"),
     KEY_HELP("its part of the new connections at shared ports; 0: none")},
    {.name = NULL},
};

static const struct config_key gratuitous_arp_keys[] = {
    {"repeat", KEY_INT(settings_router, params.announce_repeat_count), KEY_RANGE(1, 20),
     KEY_DEFAULT("5"), KEY_HELP("announcements in a row after becoming Active")},
    {"refresh", KEY_DURATION(settings_router, params.announce_refresh_ns),
     KEY_RANGE(0, NS_PER_HOUR), KEY_DEFAULT("60s"),
     KEY_HELP("time from one announcement to the next while Active; 0s: none")},
    {.name = NULL},
};

static const struct config_key priority_keys[] = {
    {"node", KEY_NAME(settings_priority_override, node), KEY_REQUIRED,
     KEY_HELP("the name of the node")},
    {"priority", KEY_INT(settings_priority_override, priority),
     KEY_RANGE(VRRP_PRIORITY_MIN, VRRP_PRIORITY_OWNER), KEY_REQUIRED,
     KEY_HELP("the priority that it has here instead of its own")},
    {.name = NULL},
};

static const struct config_key lb_port_keys[] = {
    {"port", KEY_INT(settings_lb_port_config, port), KEY_RANGE(1, 65535), KEY_REQUIRED,
     KEY_HELP("the TCP port, at which a service listens on every node")},
    {"probe", KEY_NAME(settings_lb_port_config, probe), KEY_REQUIRED,
     KEY_HELP("a probe of scope local: a node gets connections while it is up there")},
    {.name = NULL},
};

static const struct config_key router_keys[] = {
    {"name", KEY_NAME(settings_router, params.name),
     KEY_DEFAULT_HELP("vr and the vrid, as in vr51"), KEY_HELP("its name, for people and metrics")},
    {"vrid", KEY_INT(settings_router, params.vrid), KEY_RANGE(1, 255), KEY_REQUIRED,
     KEY_HELP("number of the virtual router, unique in its network for each family")},
    {"addresses",
     KEY_ARRAY(KEY_KIND_CIDR_ADDRESS, settings_router, params.addresses, params.address_count),
     KEY_LIST_LENGTH(1, VRRP_PARAMS_ADDRESSES_MAX), KEY_REQUIRED,
     KEY_HELP("the virtual addresses, of either family; /32 and /128 if no prefix is given")},
    {"interface", KEY_NAME(settings_router, params.interface),
     KEY_DEFAULT_HELP("the node's, else auto: the one whose prefix holds the first address"),
     KEY_HELP("where adverts and addresses are, on every node")},
    {"version", KEY_INT(settings_router, params.version), KEY_RANGE(2, 3), KEY_DEFAULT("3"),
     KEY_HELP("the version of VRRP; 2 is for IPv4 alone, and counts whole seconds")},
    {"advert_interval", KEY_DURATION(settings_router, params.advert_interval_ns),
     KEY_RANGE(VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS),
     KEY_DEFAULT("100ms"),
     KEY_HELP("time from one advert to the next, a multiple of 10ms, in version 2 of 1s")},
    {"priorities",
     KEY_GROUP_LIST(settings_router, priorities, priority_count, settings_priority_override,
                    priority_keys),
     KEY_LIST_LENGTH(0, SETTINGS_NODES_MAX), KEY_DEFAULT_HELP("the nodes' own"), KEY_OMIT_IF_UNSET,
     KEY_HELP("which node is to have this one, where that is not the same for all")},
    {"preempt", KEY_BOOL(settings_router, params.preempt), KEY_DEFAULT("false"),
     KEY_HELP("whether to depose a healthy Active node of lower priority")},
    {"preempt_delay", KEY_DURATION(settings_router, params.preempt_delay_ns),
     KEY_RANGE(0, NS_PER_HOUR), KEY_DEFAULT("0s"), KEY_HELP("how long to wait before deposing it")},
    {"link_delay", KEY_DURATION(settings_router, params.link_up_delay_ns),
     KEY_RANGE(0, NS_PER_HOUR), KEY_DEFAULT("0s"),
     KEY_HELP("how much longer to listen first, after a start and after the link came up")},
    {"group", KEY_NAME(settings_router, params.group), KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("virtual routers of one group move as one, with one election")},
    {"transport", KEY_ENUM(settings_router, params.transport), KEY_CHOICES(transport_names),
     KEY_DEFAULT("multicast"), KEY_HELP("how adverts travel; unicast goes to the other nodes")},
    {"checksum", KEY_ENUM(settings_router, params.checksum_mode), KEY_CHOICES(checksum_mode_names),
     KEY_DEFAULT("auto"), KEY_HELP("how adverts are summed; auto understands both")},
    {"virtual_mac", KEY_BOOL(settings_router, params.virtual_mac), KEY_DEFAULT("false"),
     KEY_HELP("whether the addresses have a MAC address that moves along")},
    {"foreign",
     KEY_ARRAY(KEY_KIND_HOST_ADDRESS, settings_router, params.foreign_routers,
               params.foreign_router_count),
     KEY_LIST_LENGTH(0, VRRP_PARAMS_FOREIGN_ROUTERS_MAX), KEY_DEFAULT_HELP("none"),
     KEY_HELP("routers that are no nodes and may send adverts")},
    {"legacy_password", KEY_TEXT(settings_router, legacy_password), KEY_DEFAULT_HELP("none"),
     KEY_OMIT_IF_UNSET, KEY_SECRET,
     KEY_HELP(
         "password of version 2, sent in clear: to get along with old routers, no protection")},
    {"legacy_password_file", KEY_PATH(settings_router, legacy_password_file),
     KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("a file that holds it instead, and that others may not read")},
    {"announce", KEY_INLINE_GROUP(gratuitous_arp_keys), KEY_HELP("gratuitous ARP")},
    {"share",
     KEY_GROUP_LIST(settings_router, lb_ports, lb_port_count, settings_lb_port_config,
                    lb_port_keys),
     KEY_LIST_LENGTH(0, SETTINGS_LB_PORTS_MAX), KEY_DEFAULT_HELP("none"), KEY_OMIT_IF_UNSET,
     KEY_HELP("ports whose connections are shared out to all nodes, besides those of registries")},
    {"requires", KEY_ARRAY(KEY_KIND_NAME, settings_router, required_probes, required_probe_count),
     KEY_LIST_LENGTH(0, SETTINGS_REQUIRED_PROBES_MAX), KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     KEY_DEFAULT_HELP("the read probes of the registries that follow it"),
     KEY_HELP("probes that must not fail on the Active node")},
    {"on_transition",
     KEY_PACKED_STRINGS(KEY_KIND_PATH, settings_router, hook_paths, hook_paths_bytes),
     KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     KEY_DEFAULT_HELP("none"), KEY_HELP("programs that are told when its state changes")},
    {.name = NULL},
};

static const struct config_key self_fencing_keys[] = {
    {"enabled", KEY_BOOL(settings_self_fencing, enabled), KEY_DEFAULT("true"),
     KEY_HELP("whether the kernel silences addresses whose holder stops advertising")},
    {"timeout", KEY_DURATION(settings_self_fencing, timeout_ns),
     KEY_RANGE(SETTINGS_SELF_FENCING_MIN_NS, 180 * NS_PER_S),
     KEY_DEFAULT_HELP("3 advert intervals of the virtual router, at least 50ms"),
     KEY_HELP("how long after its last advert")},
    {.name = NULL},
};

static const char *const storage_readonly_action_names[] = {
    [ON_STORAGE_FAILURE_GO_READONLY] = "readonly",
    [ON_STORAGE_FAILURE_KEEP_RUNNING] = "keep",
    [ON_STORAGE_FAILURE_STOP_REGISTRY] = "stop",
};

/*
 * policy.on_store_down has no "readonly" choice, because read-only mode is pointless if storage
 * reads fail too.
 */
static const char *const storage_down_action_names[] = {
    [SETTINGS_STORAGE_DOWN_KEEP_RUNNING] = "keep",
    [SETTINGS_STORAGE_DOWN_STOP_REGISTRY] = "stop",
};

/*
 * policy.on_isolated offers no majority rule, because a split brain corrupts no data: the object
 * storage allows registries on both sides of a partition to write.
 */
static const char *const isolation_action_names[] = {
    [ON_ISOLATION_KEEP_VIPS_IF_GATEWAY_UP] = "hold-if-gateway",
    [ON_ISOLATION_RELEASE_VIPS] = "release",
    [ON_ISOLATION_KEEP_VIPS] = "hold",
};

static const struct config_key policy_keys[] = {
    {"startup_hold", KEY_DURATION(settings_policy, startup_wait_ns), KEY_RANGE(0, NS_PER_MINUTE),
     KEY_DEFAULT("2s"), KEY_HELP("how long the election waits for the first probe results")},
    {"forget", KEY_DURATION(settings_policy, failure_lifetime_ns),
     KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), KEY_DEFAULT("5m"),
     KEY_HELP("after how long a node may be tried again that failed")},
    {"orphan_grace", KEY_DURATION(settings_policy, supervisor_loss_grace_ns),
     KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"),
     KEY_HELP("how long regha-vrrp goes on without reghad before it yields")},
    {"on_store_readonly", KEY_ENUM(settings_policy, on_storage_readonly),
     KEY_CHOICES(storage_readonly_action_names), KEY_DEFAULT("readonly"),
     KEY_HELP("how registries behave while the storage can be read, but not written")},
    {"on_store_down", KEY_ENUM(settings_policy, on_storage_down),
     KEY_CHOICES(storage_down_action_names), KEY_DEFAULT("keep"),
     KEY_HELP("how registries behave while the storage cannot be read")},
    {"readonly_hold", KEY_DURATION(settings_policy, readonly_delay_ns),
     KEY_RANGE(0, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"),
     KEY_HELP("how long the storage is so, or well again, before registries follow")},
    {"on_isolated", KEY_ENUM(settings_policy, on_isolated), KEY_CHOICES(isolation_action_names),
     KEY_DEFAULT("hold-if-gateway"),
     KEY_HELP("whether a node that hears no other one any more keeps its addresses")},
    {"gateway", KEY_HOST_ADDRESS(settings_policy, gateway),
     KEY_DEFAULT_HELP("none: taken as there"),
     KEY_HELP("a router that tells a node that is alone whether the network or it is cut off")},
    {"handover_hold", KEY_DURATION(settings_policy, handover_syn_hold_ns),
     KEY_RANGE(0, 10 * NS_PER_S), KEY_DEFAULT("600ms"),
     KEY_HELP("how long at most new connections wait before a hand-over while answers end")},
    {"share_drain", KEY_DURATION(settings_policy, lb_drain_timeout_ns), KEY_RANGE(0, NS_PER_HOUR),
     KEY_DEFAULT("2m"),
     KEY_HELP("how long at most a drained node goes on with its connections at shared ports")},
    {.name = NULL},
};

static const struct config_key breaker_keys[] = {
    {"peers", KEY_ARRAY(KEY_KIND_TEXT, settings_breaker, peers, peer_count),
     .allows_bare_value = true, KEY_LIST_LENGTH(0, SETTINGS_BREAKER_PEERS_MAX),
     KEY_RANGE(1, SETTINGS_BREAKER_PEER_BYTES - 1), KEY_DEFAULT(SETTINGS_BREAKER_ALL_NODES_KEYWORD),
     KEY_HELP("address:port of the storage peers; storage: each node but witnesses, at the port of "
              "the registries' regionendpoint; () for none")},
    {"connect_timeout", KEY_DURATION(settings_breaker, connect_timeout_ns),
     KEY_RANGE(20 * NS_PER_MS, 10 * NS_PER_S), KEY_DEFAULT("150ms"),
     KEY_HELP("how long a connection to a peer may take to be made")},
    {"answer_timeout", KEY_DURATION(settings_breaker, answer_timeout_ns),
     KEY_RANGE(200 * NS_PER_MS, NS_PER_MINUTE), KEY_DEFAULT("1500ms"),
     KEY_HELP("after how long without answer a peer is cut off although its host is heard")},
    {"silence", KEY_DURATION(settings_breaker, min_host_silence_ns), KEY_RANGE(0, NS_PER_MINUTE),
     KEY_DEFAULT("500ms"),
     KEY_HELP("how long nothing of its host must have been heard; a link that is away for less "
              "cuts nobody off")},
    {"max_open", KEY_INT(settings_breaker, max_blocked_peers),
     KEY_RANGE(0, SETTINGS_BREAKER_PEERS_MAX), KEY_DEFAULT("1"),
     KEY_HELP("how many peers may be cut off or lost at a time; 0: none is ever cut off")},
    /*
     * The drive counts are needed because MinIO's read quorum counts drives, not nodes. For
     * example, four nodes with 16 drives need 12 drives, so every GET fails with 503 if two nodes
     * are cut off.
     */
    {"drives_per_node", KEY_INT(settings_breaker, drives_per_node), KEY_RANGE(1, DRIVES_MAX),
     KEY_DEFAULT_HELP("not known"),
     KEY_HELP("drives of one erasure set on each node, for more than one")},
    {"drives_per_set", KEY_INT(settings_breaker, drives_per_set), KEY_RANGE(1, DRIVES_MAX),
     KEY_DEFAULT_HELP("not known"), KEY_HELP("drives of an erasure set")},
    {.name = NULL},
};

static const struct config_key control_socket_keys[] = {
    {"socket",
     KEY_BOUNDED_STRING(KEY_KIND_PATH, settings_control_socket, socket_path, 2, SOCKET_PATH_MAX),
     KEY_DEFAULT("/run/regha/control.sock"), KEY_HELP("where reghactl is answered")},
    {.name = NULL},
};

static const struct config_key metrics_keys[] = {
    {"port", KEY_INT(settings_metrics, port), KEY_RANGE(0, 65535), KEY_DEFAULT("9651"),
     KEY_HELP("TCP port of metrics and status, on the node's address and loopback; 0: none")},
    {"compat", KEY_ENUM(settings_metrics, compat_mode), KEY_CHOICES(metrics_compat_names),
     KEY_DEFAULT("none"), KEY_HELP("whose metrics to offer, too")},
    {.name = NULL},
};

static const struct config_key root_keys[] = {
    {"cluster", KEY_GROUP(settings, cluster, settings_cluster, cluster_keys),
     KEY_HELP("the settings that the nodes share")},
    {"nodes", KEY_GROUP_LIST(settings, nodes, node_count, settings_node, node_keys),
     KEY_LIST_LENGTH(1, SETTINGS_NODES_MAX), KEY_REQUIRED, KEY_HELP("the machines that run regha")},
    {"virtual_routers",
     KEY_GROUP_LIST(settings, routers, router_count, settings_router, router_keys),
     KEY_LIST_LENGTH(1, SETTINGS_ROUTERS_MAX), KEY_REQUIRED,
     KEY_HELP("addresses that are held by one node at a time")},
    {"probes",
     KEY_GROUP_LIST(settings, probes, probe_count, probe_params, settings_keys_probe_table),
     KEY_LIST_LENGTH(0, SETTINGS_PROBES_MAX), .spare_capacity = GENERATED_PROBES_MAX,
     KEY_DEFAULT_HELP("derived from the registries' own configuration"),
     KEY_HELP("the probes that watch registries, storage and other services")},
    {"registries",
     KEY_GROUP_LIST(settings, registries, registry_count, settings_registry, registry_keys),
     KEY_LIST_LENGTH(0, SETTINGS_REGISTRIES_MAX), KEY_DEFAULT_HELP("none"),
     KEY_HELP("the registries that regha runs")},
    {"policy", KEY_GROUP(settings, policy, settings_policy, policy_keys),
     KEY_HELP("how a node acts on the results of its probes")},
    {"control", KEY_GROUP(settings, control, settings_control_socket, control_socket_keys),
     KEY_HELP("the command line's door")},
    {"metrics", KEY_GROUP(settings, metrics, settings_metrics, metrics_keys),
     KEY_HELP("the monitoring's door")},
    {"guard", KEY_GROUP(settings, guard, settings_self_fencing, self_fencing_keys),
     KEY_HELP("silences a holder that has stopped")},
    {"breaker", KEY_GROUP(settings, breaker, settings_breaker, breaker_keys),
     KEY_HELP("cuts off storage peers that are silent")},
    {"on_transition",
     KEY_PACKED_STRINGS(KEY_KIND_PATH, settings, hooks.hook_paths, hooks.hook_paths_bytes),
     KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     KEY_DEFAULT_HELP("none"),
     KEY_HELP("programs that are told when the state of any virtual router changes")},
    {"hook_user", KEY_NAME(settings, hooks.user), KEY_DEFAULT("regha-hook"),
     KEY_HELP("the user that runs them, and the commands of probes; never root")},
    {"hook_timeout", KEY_DURATION(settings, hooks.timeout_ns),
     KEY_RANGE(100 * NS_PER_MS, 10 * NS_PER_MINUTE), KEY_DEFAULT("30s"),
     KEY_HELP("how long one of them may take before it is killed")},
    {.name = NULL},
};

const struct config_key *settings_keys_get_root_table(void)
{
    return root_keys;
}
