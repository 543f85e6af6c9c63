/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/keys.h"

#include <sys/un.h>

#include "base/monotime.h"
#include "probes/params.h"
#include "supervisord/policy/failover.h"
#include "supervisord/settings/model/model.h"

/* Names of the probe types in regha.conf. */

static const char *const probe_type_names[PROBE_TYPE_COUNT] = {
    [PROBE_TYPE_EXEC] = "exec",         [PROBE_TYPE_FILE] = "file",
    [PROBE_TYPE_GARAGE] = "garage",     [PROBE_TYPE_HARBOR] = "harbor",
    [PROBE_TYPE_HTTP] = "http",         [PROBE_TYPE_MINIO] = "minio",
    [PROBE_TYPE_PING] = "ping",         [PROBE_TYPE_REDIS] = "redis",
    [PROBE_TYPE_REGISTRY] = "registry", [PROBE_TYPE_S3] = "s3",
    [PROBE_TYPE_TCP] = "tcp",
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

const struct config_key settings_keys_for_probe[] = {
    {"name", CONFIG_KEY_NAME(probe_params, name), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("its name, for people, metrics and other keys")},
    {"type", CONFIG_KEY_ENUM(probe_params, type), CONFIG_KEY_CHOICES(probe_type_names),
     CONFIG_KEY_REQUIRED, CONFIG_KEY_HELP("the kind of service that is asked")},
    {"url", CONFIG_KEY_TEXT(probe_params, url), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP(
         "http://host:port or https://host:port; of other types tcp://host:port, "
         "redis://host:port, rediss://host:port, ping://address, file:///path, exec:///program")},
    {"check", CONFIG_KEY_ENUM(probe_params, minio_check), CONFIG_KEY_CHOICES(minio_check_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION("live, of a minio probe"),
     CONFIG_KEY_HELP("the health page that MinIO is asked for, of a minio probe only")},
    {"read",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_TEXT, probe_params, image_reference, 3,
                               CONFIG_KEY_MAX_LENGTH(probe_params, image_reference)),
     CONFIG_KEY_DEFAULT_DESCRIPTION("regha/any:latest, of a registry probe"),
     CONFIG_KEY_HELP(
         "repository:tag of the manifest or repository@digest of the blob to ask for, of a "
         "registry probe only")},
    {"pull", CONFIG_KEY_BOOL(probe_params, test_image_pull),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false, of a registry probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether to go on to a blob as a client does, of a registry probe only")},
    {"debug_url", CONFIG_KEY_TEXT(probe_params, debug_url), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the registry's debug server, whose /debug/health must be well, too, of a registry "
         "probe only")},
    {"status",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_INTEGER_RANGE, probe_params, status_ranges,
                      status_range_count),
     CONFIG_KEY_LIST_LENGTH(1, PROBE_STATUS_RANGES_MAX), CONFIG_KEY_RANGE(100, 599),
     CONFIG_KEY_DEFAULT_DESCRIPTION("200-399, of an http probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the status codes that are up, of an http probe only")},
    {"method", CONFIG_KEY_ENUM(probe_params, method), CONFIG_KEY_CHOICES(http_method_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION("GET, of an http or s3 probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how to ask, of an http or s3 probe only")},
    {"host", CONFIG_KEY_TEXT(probe_params, host_header),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the url's"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the Host header, of an http probe only")},
    {"header", CONFIG_KEY_TEXT(probe_params, expected.header),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a header that the answer must have, as \"Name\" or \"Name: value\", of an http "
         "probe only")},
    {"body", CONFIG_KEY_REGEX(probe_params, expected.body_pattern),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a pattern to be found in the first 16 KB of the body, of an http probe only")},
    {"json", CONFIG_KEY_TEXT(probe_params, expected.json_pointer),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a JSON pointer to what must be in the body, as in \"/status\", of an http probe "
         "only")},
    {"json_value", CONFIG_KEY_TEXT(probe_params, expected.json_value),
     CONFIG_KEY_DEFAULT_DESCRIPTION("anything"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the value that must be there, of an http probe only")},
    {"components",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_NAME, probe_params, harbor_components,
                               harbor_components_bytes),
     CONFIG_KEY_LIST_LENGTH(1, 16), CONFIG_KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("all that Harbor names"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the components that must be healthy, of a harbor probe only")},
    {"bucket",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_TEXT, probe_params, bucket.name, 3,
                               CONFIG_KEY_MAX_LENGTH(probe_params, bucket.name)),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none; an s3 probe needs one"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the bucket to ask for, of an s3 probe only")},
    {"region", CONFIG_KEY_NAME(probe_params, bucket.region),
     CONFIG_KEY_DEFAULT_DESCRIPTION("us-east-1, of an s3 probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the region to sign for, of an s3 probe only")},
    {"read_key", CONFIG_KEY_TEXT(probe_params, bucket.read_key),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none; an s3 probe needs one"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the object to read, which need not be there, of an s3 probe only")},
    {"write_key", CONFIG_KEY_TEXT(probe_params, bucket.write_key),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none: nothing is written"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the object to write at each attempt, another one than read_key, of an s3 probe "
         "only")},
    {"credentials", CONFIG_KEY_NAME(probe_params, credential_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "name of the secret file with user:password, of an http, redis, registry or s3 probe")},
    {"keys_of", CONFIG_KEY_PATH(probe_params, registry_config_path),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "in place of credentials: the config of the registry whose keys are shown, of an s3 "
         "probe only")},
    {"arguments",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, probe_params, arguments, arguments_bytes),
     CONFIG_KEY_LIST_LENGTH(1, 16), CONFIG_KEY_RANGE(1, PROBE_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the arguments of the program, of an exec probe only")},
    {"max_age", CONFIG_KEY_DURATION(probe_params, file.max_age_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 365 * 24 * NS_PER_HOUR),
     CONFIG_KEY_DEFAULT_DESCRIPTION("any, of a file probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how long ago its content may have changed, of a file probe only")},
    {"mount", CONFIG_KEY_BOOL(probe_params, file.require_mount_point),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false, of a file probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether something must be mounted there, of a file probe only")},
    {"room", CONFIG_KEY_BOOL(probe_params, file.require_free_space),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false, of a file probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether its file system must take more, of a file probe only")},
    {"scope", CONFIG_KEY_ENUM(probe_params, failure_scope), CONFIG_KEY_CHOICES(probe_scope_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION("shared for s3 and the cluster checks of MinIO, else local"),
     CONFIG_KEY_HELP(
         "whether a failure is this node's, or that of something that all nodes share")},
    {"ca_file", CONFIG_KEY_PATH(probe_params, ca_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the system's"), CONFIG_KEY_HELP("certificates to trust")},
    {"cert_file", CONFIG_KEY_PATH(probe_params, cert_file), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("the certificate to show, and those that sign it")},
    {"key_file", CONFIG_KEY_PATH(probe_params, key_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("in cert_file"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("its private key")},
    {"server_name", CONFIG_KEY_NAME(probe_params, server_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the host of the url"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the name to ask for in TLS, which the certificate must have")},
    {"tls_verify", CONFIG_KEY_BOOL(probe_params, tls_verify), CONFIG_KEY_DEFAULT("true"),
     CONFIG_KEY_HELP("whether a certificate must be right")},
    {"depends", CONFIG_KEY_NAME(probe_params, storage_probe_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the probe of the storage behind it, which may be to blame")},
    {"interval", CONFIG_KEY_DURATION(probe_params, interval_ns),
     CONFIG_KEY_RANGE(100 * NS_PER_MS, NS_PER_HOUR),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "1s; 5s for garage and harbor; 10s for s3; 15s for the cluster checks of MinIO"),
     CONFIG_KEY_HELP("time from one attempt to the next")},
    {"timeout", CONFIG_KEY_DURATION(probe_params, timeout_ns),
     CONFIG_KEY_RANGE(10 * NS_PER_MS, 5 * NS_PER_MINUTE),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "500ms; 2s for a registry, garage and harbor; 5s for s3; 12s for the cluster checks of "
         "MinIO"),
     CONFIG_KEY_HELP("how long one attempt may take")},
    {"rise", CONFIG_KEY_INT(probe_params, rise), CONFIG_KEY_RANGE(1, 100), CONFIG_KEY_DEFAULT("2"),
     CONFIG_KEY_HELP("successes in a row until it is up")},
    {"fall", CONFIG_KEY_INT(probe_params, fall), CONFIG_KEY_RANGE(1, 100), CONFIG_KEY_DEFAULT("3"),
     CONFIG_KEY_HELP("failures in a row until it is down")},
    {.name = NULL},
};

/* Limits for the configuration keys of a registry. */

#define READ_PROBE_NAME_SUFFIX_LENGTH                                                              \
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
    {"path", CONFIG_KEY_PATH(config_path_list_entry, path), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the file")},
    {"local", CONFIG_KEY_BOOL(config_path_list_entry, is_node_local), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether it is this node's alone")},
    {.name = NULL},
};

static const struct config_key restart_config_keys[] = {
    {"budget", CONFIG_KEY_INT(registry_restart_policy, max_restarts), CONFIG_KEY_RANGE(1, 1000),
     CONFIG_KEY_DEFAULT("5"), CONFIG_KEY_HELP("how many restarts after crashes are tried")},
    {"window", CONFIG_KEY_DURATION(registry_restart_policy, window_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP("the time they are counted in; then it has failed and the node gives way")},
    {"first", CONFIG_KEY_DURATION(registry_restart_policy, initial_delay_ns),
     CONFIG_KEY_RANGE(NS_PER_MS, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("100ms"),
     CONFIG_KEY_HELP(
         "wait before the second restart, then twice as long; the first one is at once")},
    {"max", CONFIG_KEY_DURATION(registry_restart_policy, max_delay_ns),
     CONFIG_KEY_RANGE(NS_PER_MS, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("the longest wait")},
    {.name = NULL},
};

#define YEAR_NS (365 * 24 * NS_PER_HOUR)

static const struct config_key retention_rule_keys[] = {
    {"repositories", CONFIG_KEY_TEXT(settings_retention_rule, repository_pattern),
     CONFIG_KEY_REQUIRED, CONFIG_KEY_HELP("pattern of the repositories that the rule applies to")},
    {"keep_last", CONFIG_KEY_INT(settings_retention_rule, keep_last), CONFIG_KEY_RANGE(1, 1000000),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("keeps this many of the most recently pushed tags in each repository")},
    {"keep_younger_than", CONFIG_KEY_DURATION(settings_retention_rule, keep_younger_than_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 100 * YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("keeps the tags that were pushed within this time")},
    {"keep_tags",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_retention_rule, tag_patterns,
                               tag_patterns_bytes),
     CONFIG_KEY_LIST_LENGTH(0, 64), CONFIG_KEY_RANGE(1, SETTINGS_GC_PATTERN_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("keeps the tags that match one of these patterns")},
    {.name = NULL},
};

static const struct config_key gc_config_keys[] = {
    {"every", CONFIG_KEY_DURATION(settings_gc, interval_ns), CONFIG_KEY_RANGE(0, YEAR_NS),
     CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("how often the Active node collects garbage; 0s: on command only")},
    {"offset", CONFIG_KEY_DURATION(settings_gc, schedule_offset_ns), CONFIG_KEY_RANGE(0, YEAR_NS),
     CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("shifts those times, which count from midnight UTC")},
    {"untagged", CONFIG_KEY_DURATION(settings_gc, untagged_retention_ns),
     CONFIG_KEY_RANGE(0, 10 * YEAR_NS), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("manifests without a tag for so long are deleted; 0s: never")},
    {"grace", CONFIG_KEY_DURATION(settings_gc, min_blob_age_ns),
     CONFIG_KEY_RANGE(NS_PER_S, YEAR_NS), CONFIG_KEY_DEFAULT("2h"),
     CONFIG_KEY_HELP("younger blobs stay, for their push may be under way")},
    {"rate", CONFIG_KEY_INT(settings_gc, max_requests_per_s), CONFIG_KEY_RANGE(0, 100000),
     CONFIG_KEY_DEFAULT("500"),
     CONFIG_KEY_HELP("requests a second to the storage while clients are served; 0: no limit")},
    {"closed", CONFIG_KEY_DURATION(settings_gc, registry_pause_duration_ns),
     CONFIG_KEY_RANGE(NS_PER_S, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("2s"),
     CONFIG_KEY_HELP("how long the registry is closed at a time")},
    {"settle", CONFIG_KEY_DURATION(settings_gc, unanswered_request_wait_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("30s"),
     CONFIG_KEY_HELP(
         "how long the storage may take to carry out a request that it did not answer")},
    {"consistent_listing", CONFIG_KEY_BOOL(settings_gc, has_consistent_listing),
     CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("declares that the bucket lists strongly consistently across all endpoints")},
    {"verify_rate", CONFIG_KEY_INT(settings_gc, verify_mib_per_s), CONFIG_KEY_RANGE(0, 100000),
     CONFIG_KEY_DEFAULT("50"),
     CONFIG_KEY_HELP("MiB per second at which verify reads blobs; 0: no limit")},
    {"retention",
     CONFIG_KEY_GROUP_LIST(settings_gc, retention_rules, retention_rule_count,
                           settings_retention_rule, retention_rule_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_GC_RETENTION_RULES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "rules for the tags to keep; gc removes the other tags of their repositories")},
    {.name = NULL},
};

static const struct config_key store_config_keys[] = {
    {"kind", CONFIG_KEY_ENUM(settings_store, kind), CONFIG_KEY_CHOICES(store_kind_names),
     CONFIG_KEY_DEFAULT("auto"), CONFIG_KEY_HELP("the storage product")},
    {"consistent", CONFIG_KEY_BOOL(settings_store, is_consistent),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("confirms that every Garage node runs in the consistent mode")},
    {"single_copy", CONFIG_KEY_BOOL(settings_store, has_single_copy),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("confirms that Garage has replication_factor = 1")},
    {"spare_nodes", CONFIG_KEY_INT(settings_store, spare_node_count),
     CONFIG_KEY_RANGE(0, SETTINGS_NODES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("0"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how many storage nodes may be down while reads and writes still work")},
    {"health_url", CONFIG_KEY_TEXT(settings_store, health_url),
     CONFIG_KEY_DEFAULT_DESCRIPTION("port 3903 for Garage, the S3 endpoint for SeaweedFS"),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("the server with the store's health endpoint")},
    {"peer_ports",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_INT, settings_store, peer_ports, peer_port_count),
     CONFIG_KEY_LIST_LENGTH(0, STORE_KIND_PEER_PORTS_MAX), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the default ports of the kind"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the TCP ports between storage nodes, in addition to the S3 port")},
    {.name = NULL},
};

/* Configuration keys of struct settings_registry. */
static const struct config_key registry_config_keys[] = {
    {"name",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_NAME, settings_registry, params.name, 1,
                               CONFIG_KEY_MAX_LENGTH(settings_registry, params.name) -
                                   READ_PROBE_NAME_SUFFIX_LENGTH),
     CONFIG_KEY_DEFAULT_DESCRIPTION("registry; registry2, registry3, ... by position in the list"),
     CONFIG_KEY_HELP("its name, for people and metrics")},
    {"config", CONFIG_KEY_PATH(settings_registry, params.config_path), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the registry's own configuration, the same on every node")},
    {"follows", CONFIG_KEY_NAME(settings_registry, router_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the only virtual router"),
     CONFIG_KEY_HELP("the virtual router on whose Active node it runs")},
    {"mode", CONFIG_KEY_ENUM(settings_registry, mode), CONFIG_KEY_CHOICES(run_mode_names),
     CONFIG_KEY_DEFAULT("active-standby"),
     CONFIG_KEY_HELP("where it runs: on the Active node, or on every node")},
    {"share", CONFIG_KEY_BOOL(settings_registry, is_load_balanced),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "whether it is active-active, and its storage is the same for all nodes"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether connections to the virtual address are shared out to all nodes")},
    {"command",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_registry, params.argv,
                               params.argv_bytes),
     CONFIG_KEY_LIST_LENGTH(1, COMMAND_ARGUMENTS_MAX), CONFIG_KEY_RANGE(1, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "/usr/bin/docker-registry or /usr/bin/registry, serve, and {bundle}/registry.yml"),
     CONFIG_KEY_HELP("how it is started, an absolute path and its arguments")},
    {"files",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, params.files,
                               params.files_bytes),
     CONFIG_KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_ALLOW_GROUP_ELEMENTS(file_entry_keys, "local_files"),
     CONFIG_KEY_DEFAULT_DESCRIPTION("those named in its own configuration"),
     CONFIG_KEY_HELP("files that must be the same on every node")},
    /*
     * The environment is empty by default, because an inherited AWS_CA_BUNDLE makes docker-registry
     * 2.8.2 panic.
     */
    {"environment",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_registry, environment,
                               environment_bytes),
     CONFIG_KEY_LIST_LENGTH(0, ENVIRONMENT_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_STRING_LIST_BYTES - 1), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("NAME=value that it finds in its environment, which is empty otherwise")},
    {"environment_file", CONFIG_KEY_PATH(settings_registry, params.environment_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP(
         "lines of NAME=value, for secrets; its user's alone to read, the same on every node")},
    {"user", CONFIG_KEY_NAME(settings_registry, user),
     CONFIG_KEY_DEFAULT_DESCRIPTION("docker-registry or registry, whichever exists"),
     CONFIG_KEY_HELP("the user that runs it; never root")},
    {"backend", CONFIG_KEY_ENUM(settings_registry, params.backend),
     CONFIG_KEY_CHOICES(launch_backend_names), CONFIG_KEY_DEFAULT("auto"),
     CONFIG_KEY_HELP("by whom it is started; auto: systemd where it runs, else exec")},
    {"ready", CONFIG_KEY_NAME(settings_registry, readiness_probe),
     CONFIG_KEY_DEFAULT_DESCRIPTION("its derived read probe"),
     CONFIG_KEY_HELP("the probe that says that it serves")},
    {"credentials", CONFIG_KEY_NAME(settings_registry, credential_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("name of the secret file with which its derived read probe reads")},
    {"start_timeout", CONFIG_KEY_DURATION(settings_registry, start_timeout_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("from when on a failing probe counts against it")},
    {"drain_timeout", CONFIG_KEY_DURATION(settings_registry, params.drain_timeout_ns),
     CONFIG_KEY_RANGE(NS_PER_S, NS_PER_HOUR),
     CONFIG_KEY_DEFAULT_DESCRIPTION("its http.draintimeout and 5s, else 30s"),
     CONFIG_KEY_HELP("how long requests may go on when it is stopped")},
    {"handover", CONFIG_KEY_BOOL(settings_registry, params.supports_overlapping_restart),
     CONFIG_KEY_DEFAULT_DESCRIPTION("whether its http.draintimeout is set, and command is not"),
     CONFIG_KEY_HELP(
         "whether a restart starts the next one as soon as the port is free, while it drains")},
    {"restart",
     CONFIG_KEY_GROUP(settings_registry, params.restart_policy, registry_restart_policy,
                      restart_config_keys),
     CONFIG_KEY_HELP("after a crash")},
    {"gc", CONFIG_KEY_GROUP(settings_registry, gc, settings_gc, gc_config_keys),
     CONFIG_KEY_HELP("the collection of garbage in its storage")},
    {"store", CONFIG_KEY_GROUP(settings_registry, store, settings_store, store_config_keys),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("the product that stores its images")},
    {"publish", CONFIG_KEY_ENUM(settings_registry, publish_mode),
     CONFIG_KEY_CHOICES(publish_mode_names), CONFIG_KEY_DEFAULT("when-all-agree"),
     CONFIG_KEY_HELP(
         "when changed files become the current bundle: by themselves once all nodes have "
         "them, or by reghactl bundle publish")},
    {"bundle_wait", CONFIG_KEY_DURATION(settings_registry, bundle_quorum_wait_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("5s"),
     CONFIG_KEY_HELP(
         "how long a start of reghad waits for a majority to say which bundle is current")},
    {"local_files",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, local_files,
                               local_files_bytes),
     CONFIG_KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP(
         "files of this node alone, as its certificate: neither compared nor replicated")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, hook_paths,
                               hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("programs that are told when its state on this node changes")},
    {.name = NULL},
};

/*
 * Extra capacity for automatically generated probes: up to 11 per registry, and one for the
 * gateway.
 */
#define GENERATED_PROBES_MAX   (13 * SETTINGS_REGISTRIES_MAX + 1)
#define ERASURE_SET_DRIVES_MAX 1024
#define SOCKET_PATH_MAX        (sizeof(((struct sockaddr_un *)0)->sun_path) - 1)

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

static const struct config_key cluster_config_keys[] = {
    {"name", CONFIG_KEY_NAME(settings_cluster, name), CONFIG_KEY_DEFAULT("regha"),
     CONFIG_KEY_HELP("the name of this cluster")},
    {"key_files", .kind = CONFIG_KEY_KIND_PATH, .arity = CONFIG_KEY_ARITY_ARRAY,
     CONFIG_KEY_TYPE_CHECKED_FIELD(settings_cluster, key_file, char *),
     CONFIG_KEY_LIST_COUNT_FIELD(settings_cluster, key_file_count),
     .element_bytes = SETTINGS_PATH_BYTES, CONFIG_KEY_LIST_LENGTH(1, 2),
     CONFIG_KEY_RANGE(2, CONFIG_KEY_MAX_LENGTH(settings_cluster, key_file)),
     CONFIG_KEY_DEFAULT("/etc/regha/cluster.key"),
     CONFIG_KEY_HELP("the secret that all nodes share, and the former one while it is replaced")},
    {"port", CONFIG_KEY_INT(settings_cluster, port), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_DEFAULT("9652"), CONFIG_KEY_HELP("UDP and TCP port between the nodes")},
    {"heartbeat", CONFIG_KEY_DURATION(settings_cluster, heartbeat_interval_ns),
     CONFIG_KEY_RANGE(50 * NS_PER_MS, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("200ms"),
     CONFIG_KEY_HELP("time from one frame between the nodes to the next")},
    {.name = NULL},
};

static const struct config_key node_config_keys[] = {
    {"name", CONFIG_KEY_NAME(settings_node, name), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the name of this node")},
    {"address", CONFIG_KEY_HOST_ADDRESS(settings_node, address), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("its own address; the node on which it is local is this one")},
    {"addresses",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_HOST_ADDRESS, settings_node, addresses, address_count),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_NODE_ADDRESSES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("not known"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("its own addresses in other networks, where its adverts there come from")},
    {"link_local", CONFIG_KEY_HOST_ADDRESS(settings_node, link_local),
     CONFIG_KEY_DEFAULT_DESCRIPTION("not known"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("its link-local address, where its adverts over IPv6 come from")},
    {"priority", CONFIG_KEY_INT(settings_node, priority),
     CONFIG_KEY_RANGE(VRRP_PRIORITY_HEALTHY_MIN, VRRP_PRIORITY_ADDRESS_OWNER),
     CONFIG_KEY_DEFAULT_DESCRIPTION("150, 140, ... by position in the list, never below 9"),
     CONFIG_KEY_HELP("the greatest one of the healthy nodes becomes Active")},
    {"interface", CONFIG_KEY_NAME(settings_node, interface),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the one whose prefix holds the virtual address"),
     CONFIG_KEY_HELP("where this node holds virtual addresses")},
    {"witness", CONFIG_KEY_BOOL(settings_node, is_witness), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether this node never holds anything")},
    {"weight", CONFIG_KEY_INT(settings_node, lb_weight), CONFIG_KEY_RANGE(0, 100),
     CONFIG_KEY_DEFAULT("10"),
     CONFIG_KEY_HELP("its part of the new connections at shared ports; 0: none")},
    {.name = NULL},
};

static const struct config_key gratuitous_arp_keys[] = {
    {"repeat", CONFIG_KEY_INT(settings_router, params.announce_repeat_count),
     CONFIG_KEY_RANGE(1, 20), CONFIG_KEY_DEFAULT("5"),
     CONFIG_KEY_HELP("announcements in a row after becoming Active")},
    {"refresh", CONFIG_KEY_DURATION(settings_router, params.announce_interval_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP("time from one announcement to the next while Active; 0s: none")},
    {.name = NULL},
};

static const struct config_key priority_config_keys[] = {
    {"node", CONFIG_KEY_NAME(settings_priority_override, node), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the name of the node")},
    {"priority", CONFIG_KEY_INT(settings_priority_override, priority),
     CONFIG_KEY_RANGE(VRRP_PRIORITY_HEALTHY_MIN, VRRP_PRIORITY_ADDRESS_OWNER), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the priority that it has here instead of its own")},
    {.name = NULL},
};

static const struct config_key lb_port_keys[] = {
    {"port", CONFIG_KEY_INT(settings_lb_port_config, port), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the TCP port, at which a service listens on every node")},
    {"probe", CONFIG_KEY_NAME(settings_lb_port_config, probe), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("a probe of scope local: a node gets connections while it is up there")},
    {.name = NULL},
};

static const struct config_key router_config_keys[] = {
    {"name", CONFIG_KEY_NAME(settings_router, params.name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("vr and the vrid, as in vr51"),
     CONFIG_KEY_HELP("its name, for people and metrics")},
    {"vrid", CONFIG_KEY_INT(settings_router, params.vrid), CONFIG_KEY_RANGE(1, 255),
     CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("number of the virtual router, unique in its network for each family")},
    {"addresses",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_CIDR_ADDRESS, settings_router, params.addresses,
                      params.address_count),
     CONFIG_KEY_LIST_LENGTH(1, VRRP_PARAMS_ADDRESSES_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP(
         "the virtual addresses, of either family; /32 and /128 if no prefix is given")},
    {"interface", CONFIG_KEY_NAME(settings_router, params.interface),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "the node's, else auto: the one whose prefix holds the first address"),
     CONFIG_KEY_HELP("where adverts and addresses are, on every node")},
    {"version", CONFIG_KEY_INT(settings_router, params.version), CONFIG_KEY_RANGE(2, 3),
     CONFIG_KEY_DEFAULT("3"),
     CONFIG_KEY_HELP("the version of VRRP; 2 is for IPv4 alone, and counts whole seconds")},
    {"advert_interval", CONFIG_KEY_DURATION(settings_router, params.advert_interval_ns),
     CONFIG_KEY_RANGE(VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS),
     CONFIG_KEY_DEFAULT("100ms"),
     CONFIG_KEY_HELP("time from one advert to the next, a multiple of 10ms, in version 2 of 1s")},
    {"priorities",
     CONFIG_KEY_GROUP_LIST(settings_router, priorities, priority_count, settings_priority_override,
                           priority_config_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_NODES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the nodes' own"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("which node is to have this one, where that is not the same for all")},
    {"preempt", CONFIG_KEY_BOOL(settings_router, params.preempt), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether to depose a healthy Active node of lower priority")},
    {"preempt_delay", CONFIG_KEY_DURATION(settings_router, params.preempt_delay_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("how long to wait before deposing it")},
    {"link_delay", CONFIG_KEY_DURATION(settings_router, params.link_up_delay_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("how much longer to listen first, after a start and after the link came up")},
    {"group", CONFIG_KEY_NAME(settings_router, params.group),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("virtual routers of one group move as one, with one election")},
    {"transport", CONFIG_KEY_ENUM(settings_router, params.transport),
     CONFIG_KEY_CHOICES(transport_names), CONFIG_KEY_DEFAULT("multicast"),
     CONFIG_KEY_HELP("how adverts travel; unicast goes to the other nodes")},
    {"checksum", CONFIG_KEY_ENUM(settings_router, params.checksum_mode),
     CONFIG_KEY_CHOICES(checksum_mode_names), CONFIG_KEY_DEFAULT("auto"),
     CONFIG_KEY_HELP("how adverts are summed; auto understands both")},
    {"virtual_mac", CONFIG_KEY_BOOL(settings_router, params.virtual_mac),
     CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether the addresses have a MAC address that moves along")},
    {"foreign",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_HOST_ADDRESS, settings_router, params.foreign_routers,
                      params.foreign_router_count),
     CONFIG_KEY_LIST_LENGTH(0, VRRP_PARAMS_FOREIGN_ROUTERS_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("routers that are no nodes and may send adverts")},
    {"legacy_password", CONFIG_KEY_TEXT(settings_router, legacy_password),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_SECRET,
     CONFIG_KEY_HELP(
         "password of version 2, sent in clear: to get along with old routers, no protection")},
    {"legacy_password_file", CONFIG_KEY_PATH(settings_router, legacy_password_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("a file that holds it instead, and that others may not read")},
    {"announce", CONFIG_KEY_INLINE_GROUP(gratuitous_arp_keys), CONFIG_KEY_HELP("gratuitous ARP")},
    {"share",
     CONFIG_KEY_GROUP_LIST(settings_router, lb_ports, lb_port_count, settings_lb_port_config,
                           lb_port_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_LB_PORTS_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "ports whose connections are shared out to all nodes, besides those of registries")},
    {"requires",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_NAME, settings_router, required_probes, required_probe_count),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_REQUIRED_PROBES_MAX),
     CONFIG_KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the read probes of the registries that follow it"),
     CONFIG_KEY_HELP("probes that must not fail on the Active node")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_router, hook_paths, hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("programs that are told when its state changes")},
    {.name = NULL},
};

static const struct config_key self_fencing_keys[] = {
    {"enabled", CONFIG_KEY_BOOL(settings_self_fencing, enabled), CONFIG_KEY_DEFAULT("true"),
     CONFIG_KEY_HELP("whether the kernel silences addresses whose holder stops advertising")},
    {"timeout", CONFIG_KEY_DURATION(settings_self_fencing, timeout_ns),
     CONFIG_KEY_RANGE(SETTINGS_FENCING_TIMEOUT_MIN_NS, 180 * NS_PER_S),
     CONFIG_KEY_DEFAULT_DESCRIPTION("3 advert intervals of the virtual router, at least 50ms"),
     CONFIG_KEY_HELP("how long after its last advert")},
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

static const struct config_key policy_config_keys[] = {
    {"startup_hold", CONFIG_KEY_DURATION(settings_failover_policy, startup_wait_ns),
     CONFIG_KEY_RANGE(0, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("2s"),
     CONFIG_KEY_HELP("how long the election waits for the first probe results")},
    {"forget", CONFIG_KEY_DURATION(settings_failover_policy, failure_expiry_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT("5m"),
     CONFIG_KEY_HELP("after how long a node may be tried again that failed")},
    {"orphan_grace", CONFIG_KEY_DURATION(settings_failover_policy, supervisor_loss_grace_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("how long regha-vrrp goes on without reghad before it yields")},
    {"on_store_readonly", CONFIG_KEY_ENUM(settings_failover_policy, on_storage_readonly),
     CONFIG_KEY_CHOICES(storage_readonly_action_names), CONFIG_KEY_DEFAULT("readonly"),
     CONFIG_KEY_HELP("how registries behave while the storage can be read, but not written")},
    {"on_store_down", CONFIG_KEY_ENUM(settings_failover_policy, on_storage_down),
     CONFIG_KEY_CHOICES(storage_down_action_names), CONFIG_KEY_DEFAULT("keep"),
     CONFIG_KEY_HELP("how registries behave while the storage cannot be read")},
    {"readonly_hold", CONFIG_KEY_DURATION(settings_failover_policy, readonly_delay_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("how long the storage is so, or well again, before registries follow")},
    {"on_isolated", CONFIG_KEY_ENUM(settings_failover_policy, on_isolated),
     CONFIG_KEY_CHOICES(isolation_action_names), CONFIG_KEY_DEFAULT("hold-if-gateway"),
     CONFIG_KEY_HELP("whether a node that hears no other one any more keeps its addresses")},
    {"gateway", CONFIG_KEY_HOST_ADDRESS(settings_failover_policy, gateway),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none: taken as there"),
     CONFIG_KEY_HELP(
         "a router that tells a node that is alone whether the network or it is cut off")},
    {"handover_hold", CONFIG_KEY_DURATION(settings_failover_policy, handover_max_syn_drop_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("600ms"),
     CONFIG_KEY_HELP("how long at most new connections wait before a hand-over while answers end")},
    {"share_drain", CONFIG_KEY_DURATION(settings_failover_policy, lb_drain_timeout_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("2m"),
     CONFIG_KEY_HELP(
         "how long at most a drained node goes on with its connections at shared ports")},
    {.name = NULL},
};

static const struct config_key breaker_config_keys[] = {
    {"peers", CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_TEXT, settings_circuit_breaker, peers, peer_count),
     .allows_value_without_brackets = true, CONFIG_KEY_LIST_LENGTH(0, SETTINGS_BREAKER_PEERS_MAX),
     CONFIG_KEY_RANGE(1, SETTINGS_BREAKER_PEER_BYTES - 1),
     CONFIG_KEY_DEFAULT(SETTINGS_BREAKER_ALL_NODES_KEYWORD),
     CONFIG_KEY_HELP(
         "address:port of the storage peers; storage: each node but witnesses, at the port of "
         "the registries' regionendpoint; () for none")},
    {"connect_timeout", CONFIG_KEY_DURATION(settings_circuit_breaker, connect_timeout_ns),
     CONFIG_KEY_RANGE(20 * NS_PER_MS, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("150ms"),
     CONFIG_KEY_HELP("how long a connection to a peer may take to be made")},
    {"answer_timeout", CONFIG_KEY_DURATION(settings_circuit_breaker, response_timeout_ns),
     CONFIG_KEY_RANGE(200 * NS_PER_MS, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("1500ms"),
     CONFIG_KEY_HELP("after how long without answer a peer is cut off although its host is heard")},
    {"silence", CONFIG_KEY_DURATION(settings_circuit_breaker, min_host_unreachable_ns),
     CONFIG_KEY_RANGE(0, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("500ms"),
     CONFIG_KEY_HELP(
         "how long nothing of its host must have been heard; a link that is away for less "
         "cuts nobody off")},
    {"max_open", CONFIG_KEY_INT(settings_circuit_breaker, max_blocked_peers),
     CONFIG_KEY_RANGE(0, SETTINGS_BREAKER_PEERS_MAX), CONFIG_KEY_DEFAULT("1"),
     CONFIG_KEY_HELP("how many peers may be cut off or lost at a time; 0: none is ever cut off")},
    /*
     * The drive counts are needed because MinIO's read quorum counts drives, not nodes. For
     * example, four nodes with 16 drives in total need 12 drives for a read, so every GET fails
     * with 503 if two nodes are cut off.
     */
    {"drives_per_node", CONFIG_KEY_INT(settings_circuit_breaker, drives_per_node),
     CONFIG_KEY_RANGE(1, ERASURE_SET_DRIVES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("not known"),
     CONFIG_KEY_HELP("drives of one erasure set on each node, for more than one")},
    {"drives_per_set", CONFIG_KEY_INT(settings_circuit_breaker, drives_per_set),
     CONFIG_KEY_RANGE(1, ERASURE_SET_DRIVES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("not known"),
     CONFIG_KEY_HELP("drives of an erasure set")},
    {.name = NULL},
};

static const struct config_key control_socket_keys[] = {
    {"socket",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_PATH, settings_control_socket, socket_path, 2,
                               SOCKET_PATH_MAX),
     CONFIG_KEY_DEFAULT("/run/regha/control.sock"), CONFIG_KEY_HELP("where reghactl is answered")},
    {.name = NULL},
};

static const struct config_key metrics_config_keys[] = {
    {"port", CONFIG_KEY_INT(settings_metrics, port), CONFIG_KEY_RANGE(0, 65535),
     CONFIG_KEY_DEFAULT("9651"),
     CONFIG_KEY_HELP(
         "TCP port of metrics and status, on the node's address and loopback; 0: none")},
    {"compat", CONFIG_KEY_ENUM(settings_metrics, compat_mode),
     CONFIG_KEY_CHOICES(metrics_compat_names), CONFIG_KEY_DEFAULT("none"),
     CONFIG_KEY_HELP("whose metrics to offer, too")},
    {.name = NULL},
};

static const struct config_key top_level_config_keys[] = {
    {"cluster", CONFIG_KEY_GROUP(settings, cluster, settings_cluster, cluster_config_keys),
     CONFIG_KEY_HELP("the settings that the nodes share")},
    {"nodes", CONFIG_KEY_GROUP_LIST(settings, nodes, node_count, settings_node, node_config_keys),
     CONFIG_KEY_LIST_LENGTH(1, SETTINGS_NODES_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the machines that run regha")},
    {"virtual_routers",
     CONFIG_KEY_GROUP_LIST(settings, routers, router_count, settings_router, router_config_keys),
     CONFIG_KEY_LIST_LENGTH(1, SETTINGS_ROUTERS_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("addresses that are held by one node at a time")},
    {"probes",
     CONFIG_KEY_GROUP_LIST(settings, probes, probe_count, probe_params, settings_keys_for_probe),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_PROBES_MAX), .extra_list_capacity = GENERATED_PROBES_MAX,
     CONFIG_KEY_DEFAULT_DESCRIPTION("derived from the registries' own configuration"),
     CONFIG_KEY_HELP("the probes that watch registries, storage and other services")},
    {"registries",
     CONFIG_KEY_GROUP_LIST(settings, registries, registry_count, settings_registry,
                           registry_config_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_REGISTRIES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the registries that regha runs")},
    {"policy", CONFIG_KEY_GROUP(settings, policy, settings_failover_policy, policy_config_keys),
     CONFIG_KEY_HELP("how a node acts on the results of its probes")},
    {"control", CONFIG_KEY_GROUP(settings, control, settings_control_socket, control_socket_keys),
     CONFIG_KEY_HELP("the command line's door")},
    {"metrics", CONFIG_KEY_GROUP(settings, metrics, settings_metrics, metrics_config_keys),
     CONFIG_KEY_HELP("the monitoring's door")},
    {"guard", CONFIG_KEY_GROUP(settings, guard, settings_self_fencing, self_fencing_keys),
     CONFIG_KEY_HELP("silences a holder that has stopped")},
    {"breaker", CONFIG_KEY_GROUP(settings, breaker, settings_circuit_breaker, breaker_config_keys),
     CONFIG_KEY_HELP("cuts off storage peers that are silent")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings, hooks.hook_paths,
                               hooks.hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("programs that are told when the state of any virtual router changes")},
    {"hook_user", CONFIG_KEY_NAME(settings, hooks.user), CONFIG_KEY_DEFAULT("regha-hook"),
     CONFIG_KEY_HELP("the user that runs them, and the commands of probes; never root")},
    {"hook_timeout", CONFIG_KEY_DURATION(settings, hooks.timeout_ns),
     CONFIG_KEY_RANGE(100 * NS_PER_MS, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("30s"),
     CONFIG_KEY_HELP("how long one of them may take before it is killed")},
    {.name = NULL},
};

const struct config_key *settings_keys_get_root_table(void)
{
    return top_level_config_keys;
}
