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
     CONFIG_KEY_HELP("the name that identifies the probe in commands, metrics and other keys")},
    {"type", CONFIG_KEY_ENUM(probe_params, type), CONFIG_KEY_CHOICES(probe_type_names),
     CONFIG_KEY_REQUIRED, CONFIG_KEY_HELP("the kind of check that the probe performs")},
    {"url", CONFIG_KEY_TEXT(probe_params, url), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the URL of the service, file or program to check")},
    {"check", CONFIG_KEY_ENUM(probe_params, minio_check), CONFIG_KEY_CHOICES(minio_check_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"live\" for a minio probe"),
     CONFIG_KEY_HELP("the health endpoint that a minio probe requests")},
    {"read",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_TEXT, probe_params, image_reference, 3,
                               CONFIG_KEY_MAX_LENGTH(probe_params, image_reference)),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"regha/any:latest\" for a registry probe"),
     CONFIG_KEY_HELP(
         "the manifest (repository:tag) or blob (repository@digest) that a registry or harbor probe requests")},
    {"pull", CONFIG_KEY_BOOL(probe_params, test_image_pull),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false for a registry probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether a registry probe also requests a blob, as a client's pull does")},
    {"debug_url", CONFIG_KEY_TEXT(probe_params, debug_url), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the URL of the debug server on which a registry probe also checks /debug/health")},
    {"status",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_INTEGER_RANGE, probe_params, status_ranges,
                      status_range_count),
     CONFIG_KEY_LIST_LENGTH(1, PROBE_STATUS_RANGES_MAX), CONFIG_KEY_RANGE(100, 599),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"200-399\" for an http probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the status codes that an http probe accepts")},
    {"method", CONFIG_KEY_ENUM(probe_params, method), CONFIG_KEY_CHOICES(http_method_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"GET\" for an http or s3 probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the request method of an http or s3 probe")},
    {"host", CONFIG_KEY_TEXT(probe_params, host_header),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the host name in the probe's url"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the Host header that an http probe sends")},
    {"header", CONFIG_KEY_TEXT(probe_params, expected.header),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a response header that an http probe requires, written as \"Name\" or \"Name: value\"")},
    {"body", CONFIG_KEY_REGEX(probe_params, expected.body_pattern),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a pattern that an http probe requires in the first 16 KB of the response body")},
    {"json", CONFIG_KEY_TEXT(probe_params, expected.json_pointer),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "a JSON pointer (RFC 6901) to a value that an http probe requires in the response body")},
    {"json_value", CONFIG_KEY_TEXT(probe_params, expected.json_value),
     CONFIG_KEY_DEFAULT_DESCRIPTION("any value"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the value that an http probe requires at the JSON pointer")},
    {"components",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_NAME, probe_params, harbor_components,
                               harbor_components_bytes),
     CONFIG_KEY_LIST_LENGTH(1, 16), CONFIG_KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("all components that Harbor reports"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the Harbor components that a harbor probe requires to be healthy")},
    {"bucket",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_TEXT, probe_params, bucket.name, 3,
                               CONFIG_KEY_MAX_LENGTH(probe_params, bucket.name)),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none, but an s3 probe requires it"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the bucket that an s3 probe checks")},
    {"region", CONFIG_KEY_NAME(probe_params, bucket.region),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"us-east-1\" for an s3 probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the region with which an s3 probe signs its requests")},
    {"read_key", CONFIG_KEY_TEXT(probe_params, bucket.read_key),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none, but an s3 probe requires it"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the object that an s3 probe reads")},
    {"write_key", CONFIG_KEY_TEXT(probe_params, bucket.write_key),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none, so the probe only reads"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the object that an s3 probe writes in each check")},
    {"credentials", CONFIG_KEY_NAME(probe_params, credential_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the secret file with which a harbor, http, redis, registry or s3 probe logs in")},
    {"keys_of", CONFIG_KEY_PATH(probe_params, registry_config_path),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the config.yml from which an s3 probe takes its S3 keys, instead of a secret file")},
    {"arguments",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, probe_params, arguments, arguments_bytes),
     CONFIG_KEY_LIST_LENGTH(1, 16), CONFIG_KEY_RANGE(1, PROBE_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the arguments that an exec probe passes to its program")},
    {"max_age", CONFIG_KEY_DURATION(probe_params, file.max_age_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 365 * 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT_DESCRIPTION("no limit"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how long a file may remain unmodified before a file probe fails")},
    {"mount", CONFIG_KEY_BOOL(probe_params, file.require_mount_point),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false for a file probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether a file probe requires the path to be a mount point")},
    {"room", CONFIG_KEY_BOOL(probe_params, file.require_free_space),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false for a file probe"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether a file probe requires a writable file system with free space")},
    {"scope", CONFIG_KEY_ENUM(probe_params, failure_scope), CONFIG_KEY_CHOICES(probe_scope_names),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "\"shared\" for s3 probes and MinIO's cluster checks, otherwise \"local\""),
     CONFIG_KEY_HELP(
         "whether a failure of the probe concerns only this node or a service that all nodes use")},
    {"ca_file", CONFIG_KEY_PATH(probe_params, ca_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the system's trust store"),
     CONFIG_KEY_HELP("the file with the CA certificates that the probe trusts")},
    {"cert_file", CONFIG_KEY_PATH(probe_params, cert_file), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the PEM file with the probe's client certificate and its chain")},
    {"key_file", CONFIG_KEY_PATH(probe_params, key_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the private key inside cert_file"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the file with the private key of the client certificate")},
    {"server_name", CONFIG_KEY_NAME(probe_params, server_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the host name in the probe's url"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the TLS server name that the probe sends and requires in the certificate")},
    {"tls_verify", CONFIG_KEY_BOOL(probe_params, tls_verify), CONFIG_KEY_DEFAULT("true"),
     CONFIG_KEY_HELP("whether the probe verifies the server's TLS certificate")},
    {"depends", CONFIG_KEY_NAME(probe_params, storage_probe_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the probe that checks the storage behind the probed service")},
    {"interval", CONFIG_KEY_DURATION(probe_params, interval_ns),
     CONFIG_KEY_RANGE(100 * NS_PER_MS, NS_PER_HOUR),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "1s, but 5s for garage and harbor, 10s for s3, and 15s for MinIO's cluster checks"),
     CONFIG_KEY_HELP("the time between two checks")},
    {"timeout", CONFIG_KEY_DURATION(probe_params, timeout_ns),
     CONFIG_KEY_RANGE(10 * NS_PER_MS, 5 * NS_PER_MINUTE),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "500ms, but 2s for registry, garage and harbor, 5s for s3, and 12s for "
         "MinIO's cluster checks"),
     CONFIG_KEY_HELP("the time limit for one check")},
    {"rise", CONFIG_KEY_INT(probe_params, rise), CONFIG_KEY_RANGE(1, 100), CONFIG_KEY_DEFAULT("2"),
     CONFIG_KEY_HELP("how many consecutive successes mark the probe as up")},
    {"fall", CONFIG_KEY_INT(probe_params, fall), CONFIG_KEY_RANGE(1, 100), CONFIG_KEY_DEFAULT("3"),
     CONFIG_KEY_HELP("how many consecutive failures mark the probe as down")},
    {.name = NULL},
};

/* Limits for the configuration keys of a registry. */

/* Length of "-read". A registry's default probe is named after the registry plus this suffix. */
#define READ_PROBE_NAME_SUFFIX_LENGTH 5
#define COMMAND_ARGUMENTS_MAX         32
#define REGISTRY_FILE_ENTRIES_MAX     32
#define ENVIRONMENT_ENTRIES_MAX       32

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
     CONFIG_KEY_HELP("the path of the file")},
    {"local", CONFIG_KEY_BOOL(config_path_list_entry, is_node_local), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether the file differs between nodes and is not replicated")},
    {.name = NULL},
};

static const struct config_key restart_config_keys[] = {
    {"budget", CONFIG_KEY_INT(registry_restart_policy, max_restarts), CONFIG_KEY_RANGE(1, 1000),
     CONFIG_KEY_DEFAULT("5"),
     CONFIG_KEY_HELP("how many times a crashed registry is restarted within restart.window")},
    {"window", CONFIG_KEY_DURATION(registry_restart_policy, window_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP("the period in which restarts count against restart.budget")},
    {"first", CONFIG_KEY_DURATION(registry_restart_policy, initial_delay_ns),
     CONFIG_KEY_RANGE(NS_PER_MS, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("100ms"),
     CONFIG_KEY_HELP("the delay before the second restart of a registry that keeps crashing")},
    {"max", CONFIG_KEY_DURATION(registry_restart_policy, max_delay_ns),
     CONFIG_KEY_RANGE(NS_PER_MS, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("the longest delay between two restarts")},
    {.name = NULL},
};

#define YEAR_NS (365 * 24 * NS_PER_HOUR)

static const struct config_key retention_rule_keys[] = {
    {"repositories", CONFIG_KEY_TEXT(settings_retention_rule, repository_pattern),
     CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the wildcard pattern of the repositories to which the rule applies")},
    {"exclude_repositories",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_retention_rule, excluded_repositories,
                               excluded_repositories_bytes),
     CONFIG_KEY_LIST_LENGTH(0, 64), CONFIG_KEY_RANGE(1, SETTINGS_GC_PATTERN_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the wildcard patterns of the repositories to which the rule does not apply")},
    {"tags",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_retention_rule, selected_tags,
                               selected_tags_bytes),
     CONFIG_KEY_LIST_LENGTH(1, 64), CONFIG_KEY_RANGE(1, SETTINGS_GC_PATTERN_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("all"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the wildcard patterns of the tags that the rule counts and removes")},
    {"group_separator", CONFIG_KEY_TEXT(settings_retention_rule, group_separator),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the character that ends the prefix by which the rule groups tags")},
    {"keep_images", CONFIG_KEY_INT(settings_retention_rule, keep_images),
     CONFIG_KEY_RANGE(1, 1000000), CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how many of the most recently pushed images are kept in each repository")},
    {"keep_last", CONFIG_KEY_INT(settings_retention_rule, keep_last), CONFIG_KEY_RANGE(1, 1000000),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how many of the most recently pushed tags are kept in each repository")},
    {"keep_younger_than", CONFIG_KEY_DURATION(settings_retention_rule, keep_younger_than_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 100 * YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("how long a tag is kept after it was pushed")},
    {"keep_tags",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_retention_rule, tag_patterns,
                               tag_patterns_bytes),
     CONFIG_KEY_LIST_LENGTH(0, 64), CONFIG_KEY_RANGE(1, SETTINGS_GC_PATTERN_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the wildcard patterns of the tags that are always kept")},
    {"untagged", CONFIG_KEY_DURATION(settings_retention_rule, untagged_retention_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 100 * YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("gc.untagged"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how long a manifest in the rule's repositories may have no tag")},
    {.name = NULL},
};

static const struct config_key backup_config_keys[] = {
    {"to", CONFIG_KEY_PATH(settings_backup, location), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the backup's directory, or a file that describes its bucket")},
    {"every", CONFIG_KEY_DURATION(settings_backup, interval_ns), CONFIG_KEY_RANGE(0, YEAR_NS),
     CONFIG_KEY_DEFAULT_DESCRIPTION("0s"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the interval at which the Active node writes a snapshot")},
    {"offset", CONFIG_KEY_DURATION(settings_backup, schedule_offset_ns),
     CONFIG_KEY_RANGE(0, YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("0s"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the offset of the backup schedule from midnight UTC")},
    {"keep", CONFIG_KEY_INT(settings_backup, retention.newest_count), CONFIG_KEY_RANGE(1, 10000),
     CONFIG_KEY_DEFAULT_DESCRIPTION("14"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how many of the newest complete snapshots are kept")},
    {"keep_daily", CONFIG_KEY_INT(settings_backup, retention.period_counts[BACKUP_PERIOD_DAY]),
     CONFIG_KEY_RANGE(0, 10000), CONFIG_KEY_DEFAULT_DESCRIPTION("14"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the number of past days whose first snapshot is kept")},
    {"keep_weekly", CONFIG_KEY_INT(settings_backup, retention.period_counts[BACKUP_PERIOD_WEEK]),
     CONFIG_KEY_RANGE(0, 10000), CONFIG_KEY_DEFAULT_DESCRIPTION("4"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the number of past weeks whose first snapshot is kept")},
    {"keep_monthly", CONFIG_KEY_INT(settings_backup, retention.period_counts[BACKUP_PERIOD_MONTH]),
     CONFIG_KEY_RANGE(0, 10000), CONFIG_KEY_DEFAULT_DESCRIPTION("3"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the number of past months whose first snapshot is kept")},
    {"check_every", CONFIG_KEY_DURATION(settings_backup, check_period_ns),
     CONFIG_KEY_RANGE(0, YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("720h"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the period within which the scheduled backups verify all data in the backup")},
    {"follow", CONFIG_KEY_BOOL(settings_backup, is_followed),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "whether this cluster is a second site, which reads snapshots but writes none")},
    {"max_lag", CONFIG_KEY_DURATION(settings_backup, max_lag_ns),
     CONFIG_KEY_RANGE(NS_PER_S, YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("48h"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "how old a second site's current snapshot may be before the site is degraded")},
    {"rebuild_from", CONFIG_KEY_PATH(settings_backup, rebuild_location),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the backup from which this cluster is being rebuilt")},
    {"rebuild_snapshot", CONFIG_KEY_TEXT(settings_backup, rebuild_snapshot),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the newest"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the snapshot from which this cluster is being rebuilt")},
    {"drill", CONFIG_KEY_BOOL(settings_backup, is_drill), CONFIG_KEY_DEFAULT_DESCRIPTION("false"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether this cluster is a recovery drill, which never writes to a backup")},
    {.name = NULL},
};

static const struct config_key gc_config_keys[] = {
    {"every", CONFIG_KEY_DURATION(settings_gc, interval_ns), CONFIG_KEY_RANGE(0, YEAR_NS),
     CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("the interval at which the Active node runs garbage collection")},
    {"offset", CONFIG_KEY_DURATION(settings_gc, schedule_offset_ns), CONFIG_KEY_RANGE(0, YEAR_NS),
     CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("the offset of the garbage collection schedule from midnight UTC")},
    {"daily_at", CONFIG_KEY_DURATION(settings_gc, daily_at_ns),
     CONFIG_KEY_RANGE(0, 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the time of the daily garbage collection, counted from midnight UTC")},
    {"untagged", CONFIG_KEY_DURATION(settings_gc, untagged_retention_ns),
     CONFIG_KEY_RANGE(0, 10 * YEAR_NS), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("how long a manifest may have no tag before garbage collection deletes it")},
    {"grace", CONFIG_KEY_DURATION(settings_gc, min_blob_age_ns),
     CONFIG_KEY_RANGE(NS_PER_S, YEAR_NS), CONFIG_KEY_DEFAULT("2h"),
     CONFIG_KEY_HELP(
         "how long garbage collection keeps a new blob, whose push may still be in progress")},
    {"keep_deleted", CONFIG_KEY_DURATION(settings_gc, keep_deleted_ns),
     CONFIG_KEY_RANGE(0, YEAR_NS), CONFIG_KEY_DEFAULT_DESCRIPTION("72h, and 0s for a cache"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "how long the data of a removed image stays, so that reghactl undelete can restore it")},
    {"rate", CONFIG_KEY_INT(settings_gc, max_requests_per_s), CONFIG_KEY_RANGE(0, 100000),
     CONFIG_KEY_DEFAULT("500"),
     CONFIG_KEY_HELP("the limit on garbage collection's storage requests per second")},
    {"closed", CONFIG_KEY_DURATION(settings_gc, registry_pause_duration_ns),
     CONFIG_KEY_RANGE(NS_PER_S, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("2s"),
     CONFIG_KEY_HELP("an obsolete key that has no effect")},
    {"settle", CONFIG_KEY_DURATION(settings_gc, unanswered_request_wait_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("30s"),
     CONFIG_KEY_HELP("how long garbage collection pauses after each batch of deletions")},
    {"consistent_listing", CONFIG_KEY_BOOL(settings_gc, has_consistent_listing),
     CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP(
         "whether the bucket's listings are known to be strongly consistent across all endpoints")},
    {"verify_rate", CONFIG_KEY_INT(settings_gc, verify_mib_per_s), CONFIG_KEY_RANGE(0, 100000),
     CONFIG_KEY_DEFAULT("50"),
     CONFIG_KEY_HELP("the limit in MiB per second at which reghactl verify reads blobs")},
    {"keep_file", CONFIG_KEY_PATH(settings_gc, keep_file), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the file that lists the tags and digests that must not be deleted")},
    {"retention",
     CONFIG_KEY_GROUP_LIST(settings_gc, retention_rules, retention_rule_count,
                           settings_retention_rule, retention_rule_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_GC_RETENTION_RULES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the rules that select which tags garbage collection keeps")},
    {.name = NULL},
};

static const struct config_key store_config_keys[] = {
    {"kind", CONFIG_KEY_ENUM(settings_store, kind), CONFIG_KEY_CHOICES(store_kind_names),
     CONFIG_KEY_DEFAULT("auto"),
     CONFIG_KEY_HELP(
         "the storage product, which determines the health probes, peer ports and maintenance checks")},
    {"consistent", CONFIG_KEY_BOOL(settings_store, is_consistent),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "whether every Garage node is known to run with consistency_mode \"consistent\"")},
    {"single_copy", CONFIG_KEY_BOOL(settings_store, has_single_copy),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether Garage is known to run with replication_factor = 1")},
    {"spare_nodes", CONFIG_KEY_INT(settings_store, spare_node_count),
     CONFIG_KEY_RANGE(0, SETTINGS_NODES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("0"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("how many storage nodes can be down while reads and writes still work")},
    {"health_url", CONFIG_KEY_TEXT(settings_store, health_url),
     CONFIG_KEY_DEFAULT_DESCRIPTION("port 3903 for Garage, the S3 endpoint for SeaweedFS"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the URL of the server that has the store's health endpoint")},
    {"peer_ports",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_INT, settings_store, peer_ports, peer_port_count),
     CONFIG_KEY_LIST_LENGTH(0, STORE_KIND_PEER_PORTS_MAX), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the default ports of store.kind"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the TCP ports that the storage nodes use among themselves, besides the S3 port")},
    {"managed_directory", CONFIG_KEY_PATH(settings_store, managed_directory),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the directory for Garage's data on each node, if setup created Garage")},
    {"download_mib", CONFIG_KEY_INT(settings_store, download_mib), CONFIG_KEY_RANGE(0, 1024),
     CONFIG_KEY_DEFAULT_DESCRIPTION("56 with store.managed_directory, otherwise 0"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the memory in MiB that a download needs on a node")},
    {"disks", CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_store, disks, disks_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_STORE_DISKS_MAX), CONFIG_KEY_RANGE(1, PROBE_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "the storage directory, or the directories of this node's Garage or MinIO"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the directories on each node whose file systems hold the store's data")},
    {"reserve_mib", CONFIG_KEY_INT(settings_store, reserve_mib), CONFIG_KEY_RANGE(0, 100000000),
     CONFIG_KEY_DEFAULT_DESCRIPTION("3% of the disk, at least 1 GiB and at most 64 GiB"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "how many MiB must be free on each of the store's disks for pushes to be accepted")},
    {"warning_percent", CONFIG_KEY_INT(settings_store, warning_percent), CONFIG_KEY_RANGE(0, 90),
     CONFIG_KEY_DEFAULT_DESCRIPTION("10"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the percentage of free space or inodes below which a disk gets a warning")},
    {.name = NULL},
};

/* Configuration keys of struct settings_registry. */
static const struct config_key registry_config_keys[] = {
    {"name",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_NAME, settings_registry, params.name, 1,
                               CONFIG_KEY_MAX_LENGTH(settings_registry, params.name) -
                                   READ_PROBE_NAME_SUFFIX_LENGTH),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "\"registry\" for the first entry, then \"registry2\", \"registry3\" and so on"),
     CONFIG_KEY_HELP("the name that identifies the registry in commands and metrics")},
    {"config", CONFIG_KEY_PATH(settings_registry, params.config_path), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP(
         "the registry's own configuration file (config.yml), which is the same on every node")},
    {"follows", CONFIG_KEY_NAME(settings_registry, router_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the virtual router, if there is only one"),
     CONFIG_KEY_HELP("the virtual router through whose VIPs clients reach the registry")},
    {"mode", CONFIG_KEY_ENUM(settings_registry, mode), CONFIG_KEY_CHOICES(run_mode_names),
     CONFIG_KEY_DEFAULT("active-standby"),
     CONFIG_KEY_HELP("whether the registry runs only on the Active node or on every node")},
    {"share", CONFIG_KEY_BOOL(settings_registry, is_load_balanced),
     CONFIG_KEY_DEFAULT_DESCRIPTION("true in active-active mode if all nodes use the same storage"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "whether connections to the registry's port on the VIP are load-balanced across the nodes")},
    {"command",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_registry, params.argv,
                               params.argv_bytes),
     CONFIG_KEY_LIST_LENGTH(1, COMMAND_ARGUMENTS_MAX), CONFIG_KEY_RANGE(1, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "/usr/lib/regha/registry (or /usr/bin/docker-registry, or /usr/bin/registry) serve {bundle}/registry.yml"),
     CONFIG_KEY_HELP("the absolute path and the arguments of the program that runs the registry")},
    {"files",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, params.files,
                               params.files_bytes),
     CONFIG_KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_ALLOW_GROUP_ELEMENTS(file_entry_keys, "local_files"),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the files that config.yml refers to"),
     CONFIG_KEY_HELP(
         "the files that belong to the registry's bundle and must be the same on every node")},
    /*
     * The environment is empty by default, because an inherited AWS_CA_BUNDLE makes docker-registry
     * 2.8.2 panic.
     */
    {"environment",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_registry, environment,
                               environment_bytes),
     CONFIG_KEY_LIST_LENGTH(0, ENVIRONMENT_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_STRING_LIST_BYTES - 1), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the registry's environment variables, each written as NAME=value")},
    {"environment_file", CONFIG_KEY_PATH(settings_registry, params.environment_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("a file of NAME=value lines that adds secrets to the registry's environment")},
    {"user", CONFIG_KEY_NAME(settings_registry, user),
     CONFIG_KEY_DEFAULT_DESCRIPTION("docker-registry or registry, whichever exists"),
     CONFIG_KEY_HELP("the non-root Unix account that runs the registry")},
    {"backend", CONFIG_KEY_ENUM(settings_registry, params.backend),
     CONFIG_KEY_CHOICES(launch_backend_names), CONFIG_KEY_DEFAULT("auto"),
     CONFIG_KEY_HELP("how regha-launcher starts the registry")},
    {"ready", CONFIG_KEY_NAME(settings_registry, readiness_probe),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the derived probe NAME-read"),
     CONFIG_KEY_HELP("the readiness probe, which shows that the registry is serving")},
    {"credentials", CONFIG_KEY_NAME(settings_registry, credential_name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the secret file with which the registry's derived read probe logs in")},
    {"proxy_rules", CONFIG_KEY_BOOL(settings_registry, has_proxy_rules),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether the node proxy must have the cluster's nginx rules")},
    {"anonymous_pull", CONFIG_KEY_BOOL(settings_registry, allows_anonymous_pull),
     CONFIG_KEY_DEFAULT_DESCRIPTION("false"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("whether a registry with roles lets clients pull without a login")},
    {"anonymous_repositories",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_TEXT, settings_registry, anonymous_repositories,
                               anonymous_repositories_bytes),
     CONFIG_KEY_LIST_LENGTH(0, 64), CONFIG_KEY_RANGE(1, 255),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the patterns of the repositories that clients may pull without a login")},
    {"allowed_networks",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_CIDR_ADDRESS, settings_registry, allowed_networks.networks,
                      allowed_networks.count),
     CONFIG_KEY_LIST_LENGTH(0, ALLOWED_NETWORKS_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("all networks"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the networks whose clients may connect to the registry")},
    {"trusted_proxies",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_CIDR_ADDRESS, settings_registry, trusted_proxies,
                      trusted_proxy_count),
     CONFIG_KEY_LIST_LENGTH(0, ISSUER_TRUSTED_PROXIES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the reverse proxies whose X-Forwarded-For header identifies a client")},
    {"token_lifetime", CONFIG_KEY_DURATION(settings_registry, token_lifetime_ns),
     CONFIG_KEY_RANGE(NS_PER_S, NS_PER_HOUR), CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP("how long a client of a registry with roles may use a token")},
    {"start_timeout", CONFIG_KEY_DURATION(settings_registry, start_timeout_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("how long a starting registry may fail its probe before it counts as failed")},
    {"drain_timeout", CONFIG_KEY_DURATION(settings_registry, params.drain_timeout_ns),
     CONFIG_KEY_RANGE(NS_PER_S, REGISTRY_DRAIN_TIMEOUT_MAX_H *NS_PER_HOUR),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "http.draintimeout plus 5s, or 30s if config.yml does not set it"),
     CONFIG_KEY_HELP("how long a stopping registry may take to finish its requests")},
    {"stall_timeout", CONFIG_KEY_DURATION(settings_registry, params.stall_timeout_ns),
     CONFIG_KEY_RANGE(NS_PER_S, REGISTRY_DRAIN_TIMEOUT_MAX_H *NS_PER_HOUR),
     CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP("how long a stopping registry waits for connections that make no progress")},
    {"handover", CONFIG_KEY_BOOL(settings_registry, params.supports_overlapping_restart),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "true if config.yml sets http.draintimeout and command only replaces the program"),
     CONFIG_KEY_HELP(
         "whether a restart starts the new process while the old one is still finishing its requests")},
    {"restart",
     CONFIG_KEY_GROUP(settings_registry, params.restart_policy, registry_restart_policy,
                      restart_config_keys),
     CONFIG_KEY_HELP("how a crashed registry is restarted")},
    {"gc", CONFIG_KEY_GROUP(settings_registry, gc, settings_gc, gc_config_keys),
     CONFIG_KEY_HELP("the schedule and limits of garbage collection")},
    {"backup", CONFIG_KEY_GROUP(settings_registry, backup, settings_backup, backup_config_keys),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("the location and schedule of the backup")},
    {"store", CONFIG_KEY_GROUP(settings_registry, store, settings_store, store_config_keys),
     CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_HELP("the storage that holds the registry's images")},
    {"cache_size_mib", CONFIG_KEY_INT(settings_registry, cache.size_mib),
     CONFIG_KEY_RANGE(1, SETTINGS_CACHE_SIZE_MIB_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the size in MiB above which a pull-through cache removes images")},
    {"require_login", CONFIG_KEY_BOOL(settings_registry, requires_login), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_DEFAULT_DESCRIPTION("true, except for a cache without an upstream login"),
     CONFIG_KEY_HELP("whether regha refuses a configuration without a login")},
    {"publish", CONFIG_KEY_ENUM(settings_registry, publish_mode),
     CONFIG_KEY_CHOICES(publish_mode_names), CONFIG_KEY_DEFAULT("when-all-agree"),
     CONFIG_KEY_HELP(
         "whether changes to the registry's files are published automatically or on command")},
    {"bundle_wait", CONFIG_KEY_DURATION(settings_registry, bundle_quorum_wait_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("5s"),
     CONFIG_KEY_HELP(
         "how long a starting reghad waits for a majority to confirm the current bundle")},
    {"local_files",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, local_files,
                               local_files_bytes),
     CONFIG_KEY_LIST_LENGTH(0, REGISTRY_FILE_ENTRIES_MAX),
     CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP(
         "the files that differ between nodes and are neither compared nor replicated")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_registry, hook_paths,
                               hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the hooks that run when the registry changes state on this node")},
    {.name = NULL},
};

/*
 * Extra capacity for automatically generated probes: up to 18 per registry, and one for the
 * gateway.
 */
#define GENERATED_PROBES_MAX   (18 * SETTINGS_REGISTRIES_MAX + 1)
#define ERASURE_SET_DRIVES_MAX 1024
#define SOCKET_PATH_MAX        (sizeof(((struct sockaddr_un *)0)->sun_path) - 1)

/* key_files is parsed as an array of two, so both members must be adjacent. */
static_assert(offsetof(struct settings_cluster, old_key_file) ==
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
     CONFIG_KEY_HELP("the name of the cluster")},
    {"key_files", .kind = CONFIG_KEY_KIND_PATH, .arity = CONFIG_KEY_ARITY_ARRAY,
     CONFIG_KEY_TYPE_CHECKED_FIELD(settings_cluster, key_file, char *),
     CONFIG_KEY_LIST_COUNT_FIELD(settings_cluster, key_file_count),
     .element_bytes = SETTINGS_PATH_BYTES, CONFIG_KEY_LIST_LENGTH(1, 2),
     CONFIG_KEY_RANGE(2, CONFIG_KEY_MAX_LENGTH(settings_cluster, key_file)),
     CONFIG_KEY_DEFAULT("/etc/regha/cluster.key"),
     CONFIG_KEY_HELP(
         "the files with the cluster key, which encrypts and authenticates messages between nodes")},
    {"port", CONFIG_KEY_INT(settings_cluster, port), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_DEFAULT("9652"),
     CONFIG_KEY_HELP("the UDP and TCP port for heartbeats and requests between nodes")},
    {"heartbeat", CONFIG_KEY_DURATION(settings_cluster, heartbeat_interval_ns),
     CONFIG_KEY_RANGE(50 * NS_PER_MS, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("200ms"),
     CONFIG_KEY_HELP("the interval between the heartbeats that a node sends to the other nodes")},
    {.name = NULL},
};

static const struct config_key node_config_keys[] = {
    {"name", CONFIG_KEY_NAME(settings_node, name), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the name that identifies the node in commands and output")},
    {"address", CONFIG_KEY_HOST_ADDRESS(settings_node, address), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the node's own IP address, by which a machine recognises its entry")},
    {"addresses",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_HOST_ADDRESS, settings_node, addresses, address_count),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_NODE_ADDRESSES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("unknown"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the node's additional IP addresses, for sending adverts in other networks")},
    {"link_local", CONFIG_KEY_HOST_ADDRESS(settings_node, link_local),
     .allowed_description = "an IPv6 link-local address such as \"fe80::11\"",
     CONFIG_KEY_DEFAULT_DESCRIPTION("unknown"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the node's IPv6 link-local address, which is the source of its IPv6 adverts")},
    {"priority", CONFIG_KEY_INT(settings_node, priority),
     CONFIG_KEY_RANGE(VRRP_PRIORITY_HEALTHY_MIN, VRRP_PRIORITY_ADDRESS_OWNER),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "150 for the first node, 140 for the second and so on, but at least 9"),
     CONFIG_KEY_HELP("the node's VRRP priority, by which the election ranks the healthy nodes")},
    {"interface", CONFIG_KEY_NAME(settings_node, interface),
     CONFIG_KEY_DEFAULT_DESCRIPTION("the interface whose subnet contains the VIP"),
     CONFIG_KEY_HELP("the network interface to which this node adds the VIPs")},
    {"witness", CONFIG_KEY_BOOL(settings_node, is_witness), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP(
         "whether the node only votes on configuration changes, and never takes a VIP or runs a registry")},
    {"weight", CONFIG_KEY_INT(settings_node, lb_weight), CONFIG_KEY_RANGE(0, 100),
     CONFIG_KEY_DEFAULT("10"),
     CONFIG_KEY_HELP("the node's relative share of new connections on load-balanced ports")},
    {.name = NULL},
};

static const struct config_key gratuitous_arp_keys[] = {
    {"repeat", CONFIG_KEY_INT(settings_router, params.announce_repeat_count),
     CONFIG_KEY_RANGE(1, 20), CONFIG_KEY_DEFAULT("5"),
     CONFIG_KEY_HELP(
         "how many gratuitous ARP packets or unsolicited neighbour advertisements a new Active node sends")},
    {"refresh", CONFIG_KEY_DURATION(settings_router, params.announce_interval_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("60s"),
     CONFIG_KEY_HELP(
         "the interval at which the Active node repeats its gratuitous ARP or neighbour advertisement")},
    {.name = NULL},
};

static const struct config_key priority_config_keys[] = {
    {"node", CONFIG_KEY_NAME(settings_priority_override, node), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the node whose priority is overridden")},
    {"priority", CONFIG_KEY_INT(settings_priority_override, priority),
     CONFIG_KEY_RANGE(VRRP_PRIORITY_HEALTHY_MIN, VRRP_PRIORITY_ADDRESS_OWNER), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the node's priority in this virtual router")},
    {.name = NULL},
};

static const struct config_key lb_port_keys[] = {
    {"port", CONFIG_KEY_INT(settings_lb_port_config, port), CONFIG_KEY_RANGE(1, 65535),
     CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the TCP port on which the service listens on every node")},
    {"probe", CONFIG_KEY_NAME(settings_lb_port_config, probe), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the probe of local scope that must be up for a node to get new connections")},
    {.name = NULL},
};

static const struct config_key router_config_keys[] = {
    {"name", CONFIG_KEY_NAME(settings_router, params.name),
     CONFIG_KEY_DEFAULT_DESCRIPTION("\"vr\" followed by the VRID, such as \"vr51\""),
     CONFIG_KEY_HELP("the name that identifies the virtual router in commands and metrics")},
    {"vrid", CONFIG_KEY_INT(settings_router, params.vrid), CONFIG_KEY_RANGE(1, 255),
     CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP(
         "the VRRP virtual router ID, which must be unique per network and address family")},
    {"addresses",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_CIDR_ADDRESS, settings_router, params.addresses,
                      params.address_count),
     CONFIG_KEY_LIST_LENGTH(1, VRRP_PARAMS_ADDRESSES_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the IPv4 and IPv6 VIPs of the virtual router")},
    {"interface", CONFIG_KEY_NAME(settings_router, params.interface),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "nodes.interface, or else the interface whose subnet contains the first VIP"),
     CONFIG_KEY_HELP("the network interface for the adverts and VIPs on every node")},
    {"version", CONFIG_KEY_INT(settings_router, params.version), CONFIG_KEY_RANGE(2, 3),
     CONFIG_KEY_DEFAULT("3"),
     CONFIG_KEY_HELP("the VRRP version, which must be the same on all routers with this VRID")},
    {"advert_interval", CONFIG_KEY_DURATION(settings_router, params.advert_interval_ns),
     CONFIG_KEY_RANGE(VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS),
     CONFIG_KEY_DEFAULT("100ms"),
     CONFIG_KEY_HELP("the interval between the Active node's VRRP advertisements")},
    {"priorities",
     CONFIG_KEY_GROUP_LIST(settings_router, priorities, priority_count, settings_priority_override,
                           priority_config_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_NODES_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("each node's priority in the nodes list"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the node priorities that override nodes.priority for this virtual router")},
    {"preempt", CONFIG_KEY_BOOL(settings_router, params.preempt), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP(
         "whether a node takes the VIPs from a healthy Active node that has a lower priority")},
    {"preempt_delay", CONFIG_KEY_DURATION(settings_router, params.preempt_delay_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP("how long a node waits before it preempts the Active node")},
    {"link_delay", CONFIG_KEY_DURATION(settings_router, params.link_up_delay_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("0s"),
     CONFIG_KEY_HELP(
         "the additional time that a node listens for adverts after it starts or its link comes up")},
    {"group", CONFIG_KEY_NAME(settings_router, params.group),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("the sync group, whose virtual routers share one election and move together")},
    {"transport", CONFIG_KEY_ENUM(settings_router, params.transport),
     CONFIG_KEY_CHOICES(transport_names), CONFIG_KEY_DEFAULT("multicast"),
     CONFIG_KEY_HELP("how adverts are sent to the other nodes")},
    {"checksum", CONFIG_KEY_ENUM(settings_router, params.checksum_mode),
     CONFIG_KEY_CHOICES(checksum_mode_names), CONFIG_KEY_DEFAULT("auto"),
     CONFIG_KEY_HELP("the form of the checksum in IPv4 adverts of VRRP version 3")},
    {"virtual_mac", CONFIG_KEY_BOOL(settings_router, params.virtual_mac),
     CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP("whether the VIPs use the VRRP virtual MAC address, which moves with them")},
    {"foreign",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_HOST_ADDRESS, settings_router, params.foreign_routers,
                      params.foreign_router_count),
     CONFIG_KEY_LIST_LENGTH(0, VRRP_PARAMS_FOREIGN_ROUTERS_MAX),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the VRRP routers outside the cluster whose adverts are accepted")},
    {"legacy_password", CONFIG_KEY_TEXT(settings_router, legacy_password),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET, CONFIG_KEY_SECRET,
     CONFIG_KEY_HELP(
         "the plain-text password of VRRP version 2, for compatibility with existing routers")},
    {"legacy_password_file", CONFIG_KEY_PATH(settings_router, legacy_password_file),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"), CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP("a file whose first line is used in place of legacy_password")},
    {"announce", CONFIG_KEY_INLINE_GROUP(gratuitous_arp_keys),
     CONFIG_KEY_HELP("how the Active node sends gratuitous ARP")},
    {"share",
     CONFIG_KEY_GROUP_LIST(settings_router, lb_ports, lb_port_count, settings_lb_port_config,
                           lb_port_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_LB_PORTS_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_OMIT_IF_UNSET,
     CONFIG_KEY_HELP(
         "the TCP ports that are load-balanced across the nodes, in addition to the registries' ports")},
    {"requires",
     CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_NAME, settings_router, required_probes, required_probe_count),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_REQUIRED_PROBES_MAX),
     CONFIG_KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION(
         "the read probes of the registries that use this virtual router"),
     CONFIG_KEY_HELP("the probes whose failure makes a node give the VIPs to a healthy node")},
    {"requires_derived", CONFIG_KEY_BOOL(settings_router, requires_derived_probes),
     CONFIG_KEY_DEFAULT("true"),
     CONFIG_KEY_HELP("whether the derived probes are required in addition to those in requires")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings_router, hook_paths, hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the hooks that run when this virtual router changes state")},
    {.name = NULL},
};

static const struct config_key self_fencing_keys[] = {
    {"enabled", CONFIG_KEY_BOOL(settings_self_fencing, enabled), CONFIG_KEY_DEFAULT("true"),
     CONFIG_KEY_HELP(
         "whether the kernel blocks a VIP's traffic when the node stops sending adverts")},
    {"timeout", CONFIG_KEY_DURATION(settings_self_fencing, timeout_ns),
     CONFIG_KEY_RANGE(SETTINGS_FENCING_TIMEOUT_MIN_NS, 180 * NS_PER_S),
     CONFIG_KEY_DEFAULT_DESCRIPTION("3 times advert_interval, but at least 50ms"),
     CONFIG_KEY_HELP("how long after the last advert the kernel blocks the VIP's traffic")},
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
     CONFIG_KEY_HELP(
         "how long a starting node waits for its first probe results before it joins the election")},
    {"forget", CONFIG_KEY_DURATION(settings_failover_policy, failure_expiry_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR), CONFIG_KEY_DEFAULT("5m"),
     CONFIG_KEY_HELP(
         "how long a failure lowers a node's priority before the node may be tried again")},
    {"orphan_grace", CONFIG_KEY_DURATION(settings_failover_policy, supervisor_loss_grace_ns),
     CONFIG_KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP("how long regha-vrrp keeps its priority while reghad is not running")},
    {"on_store_readonly", CONFIG_KEY_ENUM(settings_failover_policy, on_storage_readonly),
     CONFIG_KEY_CHOICES(storage_readonly_action_names), CONFIG_KEY_DEFAULT("readonly"),
     CONFIG_KEY_HELP(
         "what happens to the registries while the storage can be read but not written")},
    {"on_store_down", CONFIG_KEY_ENUM(settings_failover_policy, on_storage_down),
     CONFIG_KEY_CHOICES(storage_down_action_names), CONFIG_KEY_DEFAULT("keep"),
     CONFIG_KEY_HELP("what happens to the registries while the storage cannot be read")},
    {"readonly_hold", CONFIG_KEY_DURATION(settings_failover_policy, readonly_delay_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("10s"),
     CONFIG_KEY_HELP(
         "how long a storage failure or recovery must last before the registries enter or leave read-only mode")},
    {"on_isolated", CONFIG_KEY_ENUM(settings_failover_policy, on_isolated),
     CONFIG_KEY_CHOICES(isolation_action_names), CONFIG_KEY_DEFAULT("hold-if-gateway"),
     CONFIG_KEY_HELP("what a node does with its VIPs when it can reach no other node")},
    {"gateway", CONFIG_KEY_HOST_ADDRESS(settings_failover_policy, gateway),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none, so the node's network connection is assumed to work"),
     CONFIG_KEY_HELP("the address that an isolated node pings to test its own network connection")},
    {"handover_hold", CONFIG_KEY_DURATION(settings_failover_policy, handover_max_syn_drop_ns),
     CONFIG_KEY_RANGE(0, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("600ms"),
     CONFIG_KEY_HELP(
         "how long a planned move of the VIPs may wait for running requests to finish")},
    {"share_drain", CONFIG_KEY_DURATION(settings_failover_policy, lb_drain_timeout_ns),
     CONFIG_KEY_RANGE(0, NS_PER_HOUR), CONFIG_KEY_DEFAULT("2m"),
     CONFIG_KEY_HELP(
         "how long a drained node accepts further requests on its load-balanced connections")},
    {.name = NULL},
};

static const struct config_key breaker_config_keys[] = {
    {"peers", CONFIG_KEY_ARRAY(CONFIG_KEY_KIND_TEXT, settings_circuit_breaker, peers, peer_count),
     .allows_value_without_brackets = true, CONFIG_KEY_LIST_LENGTH(0, SETTINGS_BREAKER_PEERS_MAX),
     CONFIG_KEY_RANGE(1, SETTINGS_BREAKER_PEER_BYTES - 1),
     CONFIG_KEY_DEFAULT(SETTINGS_BREAKER_ALL_NODES_KEYWORD),
     CONFIG_KEY_HELP(
         "the storage servers that the circuit breaker watches, each written as address:port")},
    {"connect_timeout", CONFIG_KEY_DURATION(settings_circuit_breaker, connect_timeout_ns),
     CONFIG_KEY_RANGE(20 * NS_PER_MS, 10 * NS_PER_S), CONFIG_KEY_DEFAULT("150ms"),
     CONFIG_KEY_HELP("the time limit for opening a test connection to a peer")},
    {"answer_timeout", CONFIG_KEY_DURATION(settings_circuit_breaker, response_timeout_ns),
     CONFIG_KEY_RANGE(200 * NS_PER_MS, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("1500ms"),
     CONFIG_KEY_HELP(
         "how long a peer on a reachable host may fail to answer before its breaker opens")},
    {"silence", CONFIG_KEY_DURATION(settings_circuit_breaker, min_host_unreachable_ns),
     CONFIG_KEY_RANGE(0, NS_PER_MINUTE), CONFIG_KEY_DEFAULT("500ms"),
     CONFIG_KEY_HELP(
         "how long a host's heartbeats and adverts must be overdue before its breaker opens")},
    {"max_open", CONFIG_KEY_INT(settings_circuit_breaker, max_blocked_peers),
     CONFIG_KEY_RANGE(0, SETTINGS_BREAKER_PEERS_MAX), CONFIG_KEY_DEFAULT("1"),
     CONFIG_KEY_HELP("how many peers may be blocked or lost at the same time")},
    /*
     * The drive counts are needed because MinIO's read quorum counts drives, not nodes. For
     * example, four nodes with 16 drives in total need 12 drives for a read, so every GET fails
     * with 503 if two nodes are cut off.
     */
    {"drives_per_node", CONFIG_KEY_INT(settings_circuit_breaker, drives_per_node),
     CONFIG_KEY_RANGE(1, ERASURE_SET_DRIVES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("unknown"),
     CONFIG_KEY_HELP("how many drives of one MinIO erasure set are on each node")},
    {"drives_per_set", CONFIG_KEY_INT(settings_circuit_breaker, drives_per_set),
     CONFIG_KEY_RANGE(1, ERASURE_SET_DRIVES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("unknown"),
     CONFIG_KEY_HELP("how many drives one MinIO erasure set has in total")},
    {.name = NULL},
};

static const struct config_key control_socket_keys[] = {
    {"socket",
     CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_PATH, settings_control_socket, socket_path, 2,
                               SOCKET_PATH_MAX),
     CONFIG_KEY_DEFAULT("/run/regha/control.sock"),
     CONFIG_KEY_HELP("the path of the Unix socket on which reghad accepts commands from reghactl")},
    {.name = NULL},
};

static const struct config_key metrics_config_keys[] = {
    {"port", CONFIG_KEY_INT(settings_metrics, port), CONFIG_KEY_RANGE(0, 65535),
     CONFIG_KEY_DEFAULT("9651"),
     CONFIG_KEY_HELP(
         "the TCP port of the metrics and the status page, on the node's address and on loopback")},
    {"compat", CONFIG_KEY_ENUM(settings_metrics, compat_mode),
     CONFIG_KEY_CHOICES(metrics_compat_names), CONFIG_KEY_DEFAULT("none"),
     CONFIG_KEY_HELP(
         "the additional metrics that are exported for compatibility with existing dashboards")},
    {"names", CONFIG_KEY_BOOL(settings_metrics, shows_names), CONFIG_KEY_DEFAULT("false"),
     CONFIG_KEY_HELP(
         "whether the metrics and the status page name repositories, tags, users and clients")},
    {.name = NULL},
};

static const struct config_key top_level_config_keys[] = {
    {"cluster", CONFIG_KEY_GROUP(settings, cluster, settings_cluster, cluster_config_keys),
     CONFIG_KEY_HELP("how the nodes communicate with each other")},
    {"nodes", CONFIG_KEY_GROUP_LIST(settings, nodes, node_count, settings_node, node_config_keys),
     CONFIG_KEY_LIST_LENGTH(1, SETTINGS_NODES_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the machines that form the cluster")},
    {"virtual_routers",
     CONFIG_KEY_GROUP_LIST(settings, routers, router_count, settings_router, router_config_keys),
     CONFIG_KEY_LIST_LENGTH(1, SETTINGS_ROUTERS_MAX), CONFIG_KEY_REQUIRED,
     CONFIG_KEY_HELP("the VRRP instances, each of which moves a set of VIPs between the nodes")},
    {"probes",
     CONFIG_KEY_GROUP_LIST(settings, probes, probe_count, probe_params, settings_keys_for_probe),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_PROBES_MAX), .extra_list_capacity = GENERATED_PROBES_MAX,
     CONFIG_KEY_DEFAULT_DESCRIPTION("derived from each registry's config.yml"),
     CONFIG_KEY_HELP("the health checks of registries, storage and other services")},
    {"registries",
     CONFIG_KEY_GROUP_LIST(settings, registries, registry_count, settings_registry,
                           registry_config_keys),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_REGISTRIES_MAX), CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the container registries that regha starts and supervises")},
    {"policy", CONFIG_KEY_GROUP(settings, policy, settings_failover_policy, policy_config_keys),
     CONFIG_KEY_HELP("how a node reacts to failures and planned moves")},
    {"control", CONFIG_KEY_GROUP(settings, control, settings_control_socket, control_socket_keys),
     CONFIG_KEY_HELP("the local interface for reghactl")},
    {"metrics", CONFIG_KEY_GROUP(settings, metrics, settings_metrics, metrics_config_keys),
     CONFIG_KEY_HELP("the HTTP listener for monitoring")},
    {"guard", CONFIG_KEY_GROUP(settings, guard, settings_self_fencing, self_fencing_keys),
     CONFIG_KEY_HELP("the self-fencing of a node that stops sending adverts")},
    {"breaker", CONFIG_KEY_GROUP(settings, breaker, settings_circuit_breaker, breaker_config_keys),
     CONFIG_KEY_HELP("the circuit breaker for unresponsive storage servers")},
    {"on_transition",
     CONFIG_KEY_PACKED_STRINGS(CONFIG_KEY_KIND_PATH, settings, hooks.hook_paths,
                               hooks.hook_paths_bytes),
     CONFIG_KEY_LIST_LENGTH(0, SETTINGS_HOOKS_MAX), CONFIG_KEY_RANGE(2, REGISTRY_PATH_BYTES - 1),
     CONFIG_KEY_DEFAULT_DESCRIPTION("none"),
     CONFIG_KEY_HELP("the hooks that run when any virtual router changes state")},
    {"hook_user", CONFIG_KEY_NAME(settings, hooks.user), CONFIG_KEY_DEFAULT("regha-hook"),
     CONFIG_KEY_HELP("the non-root Unix account that runs hooks and exec probes")},
    {"hook_timeout", CONFIG_KEY_DURATION(settings, hooks.timeout_ns),
     CONFIG_KEY_RANGE(100 * NS_PER_MS, 10 * NS_PER_MINUTE), CONFIG_KEY_DEFAULT("30s"),
     CONFIG_KEY_HELP("how long a hook may run before it is killed with its process group")},
    {.name = NULL},
};

const struct config_key *settings_keys_get_root_table(void)
{
    return top_level_config_keys;
}
