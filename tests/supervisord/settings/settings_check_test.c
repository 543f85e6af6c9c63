/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the checks that span several settings. Every fault must have a row; some rows show valid
 * variants.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/check/check.h"

#define NODES      2
#define ROUTERS    2
#define PROBES     3
#define REGISTRIES 1

struct fixture {
    struct settings settings;
    struct settings_node nodes[NODES];
    struct settings_router routers[ROUTERS];
    struct probe_params probes[PROBES];
    struct settings_registry registries[REGISTRIES];
};

static struct address ipv4(uint8_t last)
{
    return (struct address){.family = AF_INET, .prefix_bits = 32, .bytes = {10, 0, 0, last}};
}

/* Initializes valid settings. */
static void init_valid_settings(struct fixture *fixture)
{
    *fixture = (struct fixture){
        .settings = {.node_count = NODES,
                     .router_count = ROUTERS,
                     .probe_count = PROBES,
                     .registry_count = REGISTRIES,
                     .cluster.port = 9652,
                     .metrics.port = 9651},
        .nodes = {{.name = "n1", .address = ipv4(11), .priority = 150},
                  {.name = "n2", .address = ipv4(12), .priority = 140}},
        .probes = {{.name = "live",
                    .type = PROBE_TYPE_MINIO,
                    .url = "http://10.0.0.11:9000",
                    .interval_ns = NS_PER_S,
                    .timeout_ns = NS_PER_S},
                   {.name = "read",
                    .type = PROBE_TYPE_REGISTRY,
                    .url = "https://10.0.0.11:5000",
                    .image_reference = "a/b:c",
                    .storage_probe_name = "live",
                    .interval_ns = NS_PER_S,
                    .timeout_ns = 2 * NS_PER_S},
                   {.name = "page",
                    .type = PROBE_TYPE_HTTP,
                    .url = "http://[::1]/path?query",
                    .status_range_count = 1,
                    .status_ranges = {{200, 399}}}},
        .registries = {{.params = {.name = "registry",
                                   .config_path = "/config.yml",
                                   .argv = "/bin/registry",
                                   .argv_bytes = sizeof("/bin/registry"),
                                   .restart_policy = {.initial_delay_ns = 1, .max_delay_ns = 1}},
                        .router_name = "b",
                        .readiness_probe = "read",
                        .user = "registry"}},
    };
    for (size_t i = 0; i < PROBES; i++)
        fixture->probes[i].tls_verify = true;
    for (uint8_t i = 0; i < ROUTERS; i++) {
        struct vrrp_params *params = &fixture->routers[i].params;
        params->name[0] = (char)('a' + i);
        params->vrid = (uint8_t)(i + 1);
        params->advert_interval_ns = NS_PER_CENTISECOND;
        params->address_count = 1;
        params->addresses[0] = ipv4((uint8_t)(100 + i));
        params->foreign_router_count = 1;
        params->foreign_routers[0] = ipv4(1);
    }
    fixture->routers[0].required_probe_count = 1;
    memcpy(fixture->routers[0].required_probes[0], "live", sizeof("live"));
    fixture->settings.nodes = fixture->nodes;
    fixture->settings.routers = fixture->routers;
    fixture->settings.probes = fixture->probes;
    fixture->settings.registries = fixture->registries;
}

#define SET(field, text) snprintf(field, sizeof(field), "%s", text)

static void duplicate_node_name(struct fixture *fixture)
{
    SET(fixture->nodes[1].name, "n1");
}

static void vip_is_node_address(struct fixture *fixture)
{
    fixture->routers[1].params.addresses[0] = ipv4(12);
}

static void second_address_twice(struct fixture *fixture)
{
    fixture->nodes[0].address_count = fixture->nodes[1].address_count = 1;
    fixture->nodes[0].addresses[0] = fixture->nodes[1].addresses[0] = ipv4(21);
}

static void vip_is_second_node_address(struct fixture *fixture)
{
    fixture->nodes[0].address_count = 1;
    fixture->nodes[0].addresses[0] = fixture->routers[1].params.addresses[0];
}

static void vrid_twice(struct fixture *fixture)
{
    fixture->routers[1].params.vrid = fixture->routers[0].params.vrid;
    SET(fixture->routers[0].params.interface, "eth0");
    SET(fixture->routers[1].params.interface, "eth0");
}

static void vrid_in_two_networks(struct fixture *fixture)
{
    vrid_twice(fixture);
    SET(fixture->routers[1].params.interface, "eth1");
}

/* The interfaces are unknown, as on a host that is not a node. */
static void same_vrid_without_interfaces(struct fixture *fixture)
{
    fixture->routers[1].params.vrid = fixture->routers[0].params.vrid;
}

static struct settings_priority_override crossed[] = {{"n1", 100}, {"n2", 150}};
static struct settings_priority_override equal[] = {{"n1", 120}, {"n2", 120}};
static struct settings_priority_override same_as_other_node[] = {{"n1", 140}};
static struct settings_priority_override of_unknown_node[] = {{"n9", 100}};
static struct settings_priority_override twice[] = {{"n1", 100}, {"n1", 101}};

#define PRIORITIES(name)                                                                           \
    static void priorities_##name(struct fixture *fixture)                                         \
    {                                                                                              \
        fixture->routers[0].priorities = name;                                                     \
        fixture->routers[0].priority_count = ARRAY_SIZE(name);                                     \
    }
PRIORITIES(crossed)
PRIORITIES(equal)
PRIORITIES(same_as_other_node)
PRIORITIES(of_unknown_node)
PRIORITIES(twice)

static void foreign_router_is_node(struct fixture *fixture)
{
    fixture->routers[1].params.foreign_routers[0] = ipv4(12);
}

static struct address ipv6(uint8_t first, uint8_t second, uint8_t last)
{
    return (struct address){AF_INET6, 128, {first, second, [15] = last}};
}

static void set_link_locals(struct fixture *fixture)
{
    for (size_t i = 0; i < fixture->settings.node_count; i++)
        fixture->nodes[i].link_local = ipv6(0xfe, 0x80, (uint8_t)(10 + i));
}

static void ipv6_loopback_vip(struct fixture *fixture)
{
    set_link_locals(fixture);
    fixture->routers[0].params.addresses[0] = ipv6(0, 0, 1);
}

static void ipv6_multicast_vip(struct fixture *fixture)
{
    set_link_locals(fixture);
    fixture->routers[0].params.addresses[0] = ipv6(0xff, 0x02, 1);
}

static void vrid_of_each_family(struct fixture *fixture)
{
    vrid_twice(fixture);
    set_link_locals(fixture);
    fixture->routers[1].params.addresses[0] = ipv6(0xfd, 0, 1);
}

static void version_2_ipv6(struct fixture *fixture)
{
    fixture->routers[0].params.version = 2;
    fixture->routers[0].params.advert_interval_ns = NS_PER_S;
    fixture->routers[0].params.addresses[0] = ipv6(0xfd, 0, 1);
}

static void version_2_fractional_interval(struct fixture *fixture)
{
    fixture->routers[0].params.version = 2;
    fixture->routers[0].params.advert_interval_ns = 1500 * NS_PER_MS;
}

/* An IPv6-only virtual router whose link-local address is not the first. */
static void link_local_last(struct fixture *fixture)
{
    fixture->routers[0].params.address_count = 2;
    fixture->routers[0].params.addresses[0] = ipv6(0xfd, 0, 1);
    fixture->routers[0].params.addresses[1] = ipv6(0xfe, 0x80, 1);
    set_link_locals(fixture);
}

static void no_slot_for_link_local(struct fixture *fixture)
{
    link_local_last(fixture);
    fixture->routers[0].params.address_count = VRRP_PARAMS_ADDRESSES_MAX;
    for (uint8_t i = 0; i < VRRP_PARAMS_ADDRESSES_MAX; i++)
        fixture->routers[0].params.addresses[i] = ipv6(0xfd, 0, (uint8_t)(i + 1));
}

static void group_of_two_intervals(struct fixture *fixture)
{
    memcpy(fixture->routers[0].params.group, "g", 2);
    memcpy(fixture->routers[1].params.group, "g", 2);
    fixture->routers[1].params.advert_interval_ns =
        2 * fixture->routers[0].params.advert_interval_ns;
}

#define MANY_ROUTERS (SETTINGS_GROUP_REQUIRED_PROBES_MAX / SETTINGS_REQUIRED_PROBES_MAX + 2)
#define MANY_PROBES  (SETTINGS_GROUP_REQUIRED_PROBES_MAX + 1)

/*
 * Spreads `count` required probes over the routers of one group. The last router requires the first
 * probe again.
 */
static void require_many(struct fixture *fixture, size_t count)
{
    static struct settings_router routers[MANY_ROUTERS];
    static struct probe_params probes[MANY_PROBES];

    memset(routers, 0, sizeof(routers));
    memset(probes, 0, sizeof(probes));
    for (size_t i = 0; i < count; i++) {
        struct settings_router *router = &routers[i / SETTINGS_REQUIRED_PROBES_MAX];

        probes[i] = fixture->probes[2];
        snprintf(probes[i].name, sizeof(probes[i].name), "p%zu", i);
        memcpy(router->required_probes[router->required_probe_count++], probes[i].name,
               PROBE_NAME_BYTES);
    }
    for (size_t i = 0; i < MANY_ROUTERS; i++) {
        const struct settings_router saved = routers[i];

        routers[i] = fixture->routers[0];
        routers[i].required_probe_count = saved.required_probe_count;
        memcpy(routers[i].required_probes, saved.required_probes, sizeof(saved.required_probes));
        routers[i].params.name[0] = (char)('a' + i);
        routers[i].params.vrid = (uint8_t)(i + 1);
        routers[i].params.addresses[0] = ipv4((uint8_t)(100 + i));
        routers[i].params.group[0] = 'g';
    }
    routers[MANY_ROUTERS - 1].required_probe_count = 1;
    memcpy(routers[MANY_ROUTERS - 1].required_probes[0], "p0", 3);
    fixture->settings.routers = routers;
    fixture->settings.router_count = MANY_ROUTERS;
    fixture->settings.probes = probes;
    fixture->settings.probe_count = count;
    fixture->settings.registry_count = 0;
}

static void group_of_many_probes(struct fixture *fixture)
{
    require_many(fixture, SETTINGS_GROUP_REQUIRED_PROBES_MAX);
}

static void group_of_too_many_probes(struct fixture *fixture)
{
    require_many(fixture, SETTINGS_GROUP_REQUIRED_PROBES_MAX + 1);
}

static void no_link_local(struct fixture *fixture)
{
    link_local_last(fixture);
    fixture->routers[0].params.address_count = 1;
    fixture->nodes[1].link_local.family = 0;
}

static void ipv6_node(struct fixture *fixture)
{
    fixture->nodes[1].address = ipv6(0xfd, 0, 1);
}

static void no_ipv6_unicast(struct fixture *fixture)
{
    no_link_local(fixture);
    fixture->routers[0].params.transport = VRRP_TRANSPORT_UNICAST;
}

static void password_twice(struct fixture *fixture)
{
    memcpy(fixture->routers[0].legacy_password, "a", 2);
    memcpy(fixture->routers[0].legacy_password_file, "/a", 3);
}

static void password_version_3(struct fixture *fixture)
{
    memcpy(fixture->routers[0].legacy_password, "a", 2);
}

static void password_version_2(struct fixture *fixture)
{
    memcpy(fixture->routers[0].legacy_password_file, "/a", 3);
    fixture->routers[0].params.version = 2;
    fixture->routers[0].params.advert_interval_ns = NS_PER_S;
    fixture->settings.guard.timeout_ns = 0;
}

static void node_link_local(struct fixture *fixture)
{
    fixture->nodes[0].address = ipv6(0xfe, 0x80, 1);
}

static void link_local_global(struct fixture *fixture)
{
    fixture->nodes[0].link_local = ipv6(0xfd, 0, 1);
}

static void owner_priority(struct fixture *fixture)
{
    fixture->nodes[0].priority = 255;
}

static void loopback_node_address(struct fixture *fixture)
{
    fixture->nodes[0].address.bytes[0] = 127;
}

static void unicast_without_peers(struct fixture *fixture)
{
    fixture->settings.node_count = 1;
    fixture->routers[1].params.transport = VRRP_TRANSPORT_UNICAST;
    fixture->routers[1].params.foreign_router_count = 0;
}

static void only_witnesses(struct fixture *fixture)
{
    fixture->nodes[0].is_witness = fixture->nodes[1].is_witness = true;
}

static void duplicate_priority(struct fixture *fixture)
{
    fixture->nodes[1].priority = 150;
}

static void interval_not_in_centiseconds(struct fixture *fixture)
{
    fixture->routers[0].params.advert_interval_ns = NS_PER_CENTISECOND + NS_PER_MS;
}

static void short_guard(struct fixture *fixture)
{
    fixture->settings.guard.timeout_ns = 3 * fixture->routers[0].params.advert_interval_ns - 1;
}

static void unknown_probe(struct fixture *fixture)
{
    SET(fixture->routers[0].required_probes[0], "lives");
}

static void unknown_ready(struct fixture *fixture)
{
    SET(fixture->registries[0].readiness_probe, "ready");
}

static void required_probe_is_shared(struct fixture *fixture)
{
    fixture->probes[0].failure_scope = PROBE_FAILURE_SCOPE_SHARED;
}

static void unknown_router(struct fixture *fixture)
{
    SET(fixture->registries[0].router_name, "c");
}

static void no_router(struct fixture *fixture)
{
    SET(fixture->registries[0].router_name, "");
}

static void probe_depends_on_itself(struct fixture *fixture)
{
    SET(fixture->probes[1].storage_probe_name, "read");
}

static void probe_dependency_cycle(struct fixture *fixture)
{
    SET(fixture->probes[0].storage_probe_name, "read");
}

static void url_without_scheme(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "10.0.0.11:9000");
}

static void url_without_host(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "http://:9000");
}

static void url_with_space(struct fixture *fixture)
{
    SET(fixture->probes[2].url, "http://h/a b");
}

static void url_with_bad_port(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "http://h:0");
}

static void tcp_without_port(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_TCP;
    SET(fixture->probes[0].url, "tcp://h");
}

static void url_with_credentials(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "http://me:secret@h");
}

static void url_with_query(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "http://h/?q");
}

static void url_with_path(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "http://h/minio");
}

static void http_probe_with_tcp_url(struct fixture *fixture)
{
    SET(fixture->probes[0].url, "tcp://h:1");
}

static void tcp_probe_with_http_url(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_TCP;
}

static void redis_url_without_port(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_REDIS;
    SET(fixture->probes[0].url, "redis://h");
}

static void valid_redis_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_REDIS;
    SET(fixture->probes[0].url, "redis://h:6379");
    SET(fixture->probes[0].credential_name, "key");
}

static void ping_url_with_host_name(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_PING;
    SET(fixture->probes[0].url, "ping://gateway");
}

static void valid_ping_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_PING;
    SET(fixture->probes[0].url, "ping://[fe80::1%eth0]");
}

static void exec_url_with_relative_path(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_EXEC;
    SET(fixture->probes[0].url, "exec://check");
}

static void exec_url_with_hash_sign(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_EXEC;
    SET(fixture->probes[0].url, "exec:///a#b");
}

static void arguments_on_non_exec_probe(struct fixture *fixture)
{
    SET(fixture->probes[0].arguments, "-v");
    fixture->probes[0].arguments_bytes = sizeof("-v");
}

/* Appends `count` copies of a probe that differ only in their names. */
static void add_probes(struct fixture *fixture, const struct probe_params *model, size_t count)
{
    static struct probe_params probes[PROBES + REGISTRY_EXEC_PROBES_MAX + 1];

    memcpy(probes, fixture->probes, sizeof(fixture->probes));
    for (size_t i = PROBES; i < PROBES + count; i++) {
        probes[i] = *model;
        snprintf(probes[i].name, sizeof(probes[i].name), "more-%zu", i);
    }
    fixture->settings.probes = probes;
    fixture->settings.probe_count = PROBES + count;
}

static const struct probe_params exec_probe = {
    .type = PROBE_TYPE_EXEC, .url = "exec:///bin/true", .tls_verify = true};

static void many_execs(struct fixture *fixture)
{
    add_probes(fixture, &exec_probe, REGISTRY_EXEC_PROBES_MAX);
}

static void too_many_execs(struct fixture *fixture)
{
    add_probes(fixture, &exec_probe, REGISTRY_EXEC_PROBES_MAX + 1);
}

static void file_url_with_relative_path(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_FILE;
    SET(fixture->probes[0].url, "file://srv");
}

static void valid_file_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_FILE;
    SET(fixture->probes[0].url, "file:///srv");
    fixture->probes[0].file.require_mount_point = true;
    fixture->probes[0].file.max_age_ns = NS_PER_S;
}

/* The low byte of NS_PER_S is 0, so a check of only the first byte would miss it. */
static void max_age_on_non_file_probe(struct fixture *fixture)
{
    fixture->probes[0].file.max_age_ns = NS_PER_S;
}

static void mount_on_non_file_probe(struct fixture *fixture)
{
    fixture->probes[0].file.require_mount_point = true;
}

static void check_on_non_minio_probe(struct fixture *fixture)
{
    fixture->probes[1].minio_check = PROBE_MINIO_CHECK_CLUSTER;
}

static void read_on_non_registry_probe(struct fixture *fixture)
{
    SET(fixture->probes[2].image_reference, "a:b");
}

static void pull_on_non_registry_probe(struct fixture *fixture)
{
    fixture->probes[2].test_image_pull = true;
}

static void status_on_non_http_probe(struct fixture *fixture)
{
    fixture->probes[1].status_range_count = 1;
}

static void image_reference_without_tag(struct fixture *fixture)
{
    SET(fixture->probes[1].image_reference, "library/any:");
}

static void timeout_above_interval(struct fixture *fixture)
{
    fixture->probes[0].timeout_ns++;
}

static void long_timeout_on_cluster_check(struct fixture *fixture)
{
    fixture->probes[0].minio_check = PROBE_MINIO_CHECK_CLUSTER_READ;
    fixture->probes[0].timeout_ns++;
}

static void set_s3_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_S3;
    SET(fixture->probes[0].bucket.name, "registry");
    SET(fixture->probes[0].bucket.read_key, "regha/read");
    SET(fixture->probes[0].bucket.write_key, "regha/write");
    SET(fixture->probes[0].credential_name, "store");
}

static void method_on_minio_probe(struct fixture *fixture)
{
    fixture->probes[0].method = PROBE_METHOD_HEAD;
}

static void bucket_on_non_s3_probe(struct fixture *fixture)
{
    SET(fixture->probes[2].bucket.write_key, "a");
}

static void components_on_non_harbor_probe(struct fixture *fixture)
{
    SET(fixture->probes[0].harbor_components, "core");
}

static void credentials_on_minio_probe(struct fixture *fixture)
{
    SET(fixture->probes[0].credential_name, "key");
}

static void server_name_on_tcp_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_TCP;
    SET(fixture->probes[0].url, "tcp://h:1");
    SET(fixture->probes[0].server_name, "h");
}

static void ca_file_on_tcp_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_TCP;
    SET(fixture->probes[0].url, "tcp://h:1");
    SET(fixture->probes[0].ca_file, "/ca.pem");
}

static void redis_tls(struct fixture *fixture)
{
    valid_redis_probe(fixture);
    SET(fixture->probes[0].url, "rediss://h:6379");
    SET(fixture->probes[0].ca_file, "/ca.pem");
    SET(fixture->probes[0].cert_file, "/own.pem");
    SET(fixture->probes[0].server_name, "redis");
}

static void cert_on_plain_redis_probe(struct fixture *fixture)
{
    valid_redis_probe(fixture);
    SET(fixture->probes[0].cert_file, "/own.pem");
}

static void tls_verify_off_on_tcp_probe(struct fixture *fixture)
{
    fixture->probes[0].type = PROBE_TYPE_TCP;
    SET(fixture->probes[0].url, "tcp://h:1");
    fixture->probes[0].tls_verify = false;
}

static void cert_on_plain_http_probe(struct fixture *fixture)
{
    SET(fixture->probes[0].cert_file, "/c");
}

static void key_without_certificate(struct fixture *fixture)
{
    SET(fixture->probes[1].key_file, "/k");
}

static void s3_probe_without_credentials(struct fixture *fixture)
{
    set_s3_probe(fixture);
    SET(fixture->probes[0].credential_name, "");
}

static void keys_of_unknown_config(struct fixture *fixture)
{
    set_s3_probe(fixture);
    SET(fixture->probes[0].registry_config_path, "/etc/other.yml");
}

static void invalid_object_key(struct fixture *fixture)
{
    set_s3_probe(fixture);
    SET(fixture->probes[0].bucket.read_key, "a//b");
}

static void invalid_header(struct fixture *fixture)
{
    SET(fixture->probes[2].expected.header, "X y");
}

static void invalid_json_pointer(struct fixture *fixture)
{
    SET(fixture->probes[2].expected.json_pointer, "status");
}

static void json_value_without_pointer(struct fixture *fixture)
{
    SET(fixture->probes[2].expected.json_value, "up");
}

static void body_check_with_head_method(struct fixture *fixture)
{
    fixture->probes[2].method = PROBE_METHOD_HEAD;
    SET(fixture->probes[2].expected.body_pattern, "up");
}

static void debug_url_with_path(struct fixture *fixture)
{
    SET(fixture->probes[1].debug_url, "http://h:1/debug");
}

static void same_read_and_write_key(struct fixture *fixture)
{
    set_s3_probe(fixture);
    SET(fixture->probes[0].bucket.write_key, "regha/read");
}

static void valid_s3_probe(struct fixture *fixture)
{
    set_s3_probe(fixture);
}

static void image_reference_with_digest(struct fixture *fixture)
{
    SET(fixture->probes[1].image_reference, "a/b@sha256:00");
}

static void restart_delay_above_max(struct fixture *fixture)
{
    fixture->registries[0].params.restart_policy.initial_delay_ns = 2;
}

static struct settings_retention_rule *
add_retention_rule(struct fixture *fixture, const char *repositories, const char *tags)
{
    static struct settings_retention_rule rule;

    rule = (struct settings_retention_rule){.tag_patterns_bytes = (uint16_t)(strlen(tags) + 1)};
    SET(rule.repository_pattern, repositories);
    SET(rule.tag_patterns, tags);
    fixture->registries[0].gc.retention_rules = &rule;
    fixture->registries[0].gc.retention_rule_count = 1;
    return &rule;
}

static void valid_retention_rule(struct fixture *fixture)
{
    add_retention_rule(fixture, "ci/[!x]*", "v[0-9]*.?");
}

static void retention_keeps_nothing(struct fixture *fixture)
{
    add_retention_rule(fixture, "*", "")->tag_patterns_bytes = 0;
}

static void retention_regex(struct fixture *fixture)
{
    add_retention_rule(fixture, "*", ".*-stable");
}

static void retention_of_minutes(struct fixture *fixture)
{
    add_retention_rule(fixture, "*", "v*")->keep_younger_than_ns = 6 * NS_PER_MINUTE;
}

static void retention_of_untagged_only(struct fixture *fixture)
{
    struct settings_retention_rule *rule = add_retention_rule(fixture, "*", "");

    rule->tag_patterns_bytes = 0;
    rule->untagged_retention_ns = NS_PER_HOUR;
}

static void retention_groups_without_count(struct fixture *fixture)
{
    SET(add_retention_rule(fixture, "*", "v*")->group_separator, "-");
}

static void retention_open_set(struct fixture *fixture)
{
    add_retention_rule(fixture, "*", "v[0-9");
}

static void retention_reversed_range(struct fixture *fixture)
{
    add_retention_rule(fixture, "*", "v[9-0]");
}

static void retention_directory(struct fixture *fixture)
{
    add_retention_rule(fixture, "ci/", "v*");
}

static void relative_command_path(struct fixture *fixture)
{
    SET(fixture->registries[0].params.argv, "bin/registry");
}

static void command_path_with_space(struct fixture *fixture)
{
    SET(fixture->registries[0].params.argv, "/bin/my prog");
}

static void bundle_placeholder_in_config_path(struct fixture *fixture)
{
    SET(fixture->registries[0].params.config_path, "/{bundle}/a");
}

static void set_environment(struct fixture *fixture, const char *texts, size_t texts_bytes)
{
    memcpy(fixture->registries[0].environment, texts, texts_bytes);
    fixture->registries[0].environment_bytes = (uint16_t)texts_bytes;
}

static void environment_with_ld_preload(struct fixture *fixture)
{
    set_environment(fixture, "A=1\0LD_PRELOAD=x", sizeof("A=1\0LD_PRELOAD=x"));
}

static void environment_secret(struct fixture *fixture)
{
    set_environment(fixture, "AWS_SESSION_TOKEN=x", sizeof("AWS_SESSION_TOKEN=x"));
}

static void environment_realm(struct fixture *fixture)
{
    set_environment(fixture, "AUTH_TOKEN_REALM=SECRET", sizeof("AUTH_TOKEN_REALM=SECRET"));
}

static void environment_reserved(struct fixture *fixture)
{
    set_environment(fixture,
                    "REGISTRY_STORAGE_MAINTENANCE=", sizeof("REGISTRY_STORAGE_MAINTENANCE="));
}

static void environment_overrides_parsed_key(struct fixture *fixture)
{
    set_environment(fixture, "REGISTRY_HTTP_TLS_KEY=/k", sizeof("REGISTRY_HTTP_TLS_KEY=/k"));
}

static void environment_harmless(struct fixture *fixture)
{
    set_environment(fixture, "REGISTRY_LOG_LEVEL=debug", sizeof("REGISTRY_LOG_LEVEL=debug"));
}

static void environment_beside_file(struct fixture *fixture)
{
    set_environment(fixture, "REGISTRY_HTTP_PREFIX=/r/", sizeof("REGISTRY_HTTP_PREFIX=/r/"));
}

static void environment_twice(struct fixture *fixture)
{
    set_environment(fixture, "A=1\0AB=1\0A=2", sizeof("A=1\0AB=1\0A=2"));
}

static void hook_user_is_root(struct fixture *fixture)
{
    SET(fixture->settings.hooks.user, "root");
}

static void hook_path_with_space(struct fixture *fixture)
{
    SET(fixture->settings.hooks.hook_paths, "/a b");
    fixture->settings.hooks.hook_paths_bytes = sizeof("/a b");
}

static void registry_hook_path_with_space(struct fixture *fixture)
{
    SET(fixture->registries[0].hook_paths, "/a b");
    fixture->registries[0].hook_paths_bytes = sizeof("/a b");
}

static void registry_user_is_root(struct fixture *fixture)
{
    SET(fixture->registries[0].user, "root");
}

static void duplicate_port(struct fixture *fixture)
{
    fixture->settings.metrics.port = 9652;
}

static void metrics_off(struct fixture *fixture)
{
    fixture->settings.metrics.port = fixture->settings.cluster.port = 0;
}

static void too_many_shared_probes(struct fixture *fixture)
{
    struct probe_params shared_probe = fixture->probes[0];

    shared_probe.failure_scope = PROBE_FAILURE_SCOPE_SHARED;
    add_probes(fixture, &shared_probe, SETTINGS_SHARED_SCOPE_PROBES_MAX + 1);
}

static void max_open_without_drive_counts(struct fixture *fixture)
{
    fixture->settings.breaker.max_blocked_peers = 2;
}

static void only_one_drive_count(struct fixture *fixture)
{
    fixture->settings.breaker.drives_per_set = 16;
}

static void node_has_more_drives_than_set(struct fixture *fixture)
{
    fixture->settings.breaker.drives_per_set = 4;
    fixture->settings.breaker.drives_per_node = 5;
}

static void answer_timeout_too_short(struct fixture *fixture)
{
    fixture->settings.breaker.connect_timeout_ns = 800 * NS_PER_MS;
    fixture->settings.breaker.response_timeout_ns = 1500 * NS_PER_MS;
}

static void max_open_with_drive_counts(struct fixture *fixture)
{
    fixture->settings.breaker.max_blocked_peers = 2;
    fixture->settings.breaker.drives_per_set = 16;
    fixture->settings.breaker.drives_per_node = 2;
}

static void unknown_probe_beside_unnamed_one(struct fixture *fixture)
{
    SET(fixture->probes[2].name, "");
    SET(fixture->routers[0].required_probes[0], "lost");
}

#define NO_FAULT SETTINGS_FAULT_NONE

static const struct row {
    const char *rule;
    void (*modify)(struct fixture *fixture);
    enum settings_fault fault;
} rows[] = {
    {"names differ", duplicate_node_name, SETTINGS_FAULT_DUPLICATE},
    {"a virtual address is no node's", vip_is_node_address, SETTINGS_FAULT_NODE_ADDRESS},
    {"a virtual address is no node's anywhere", vip_is_second_node_address,
     SETTINGS_FAULT_NODE_ADDRESS},
    {"a node's address is no other one's", second_address_twice, SETTINGS_FAULT_DUPLICATE},
    {"a VRID is unique in its network", vrid_twice, SETTINGS_FAULT_DUPLICATE},
    {"and free in another one", vrid_in_two_networks, NO_FAULT},
    {"and to an instance of the other family", vrid_of_each_family, NO_FAULT},
    {"and nobody's where networks are not known", same_vrid_without_interfaces, NO_FAULT},
    {"a virtual router has its own priorities", priorities_crossed, NO_FAULT},
    {"which should differ", priorities_equal, SETTINGS_FAULT_DUPLICATE_PRIORITY},
    {"also from a node's own", priorities_same_as_other_node, SETTINGS_FAULT_DUPLICATE_PRIORITY},
    {"and are of nodes", priorities_of_unknown_node, SETTINGS_FAULT_UNKNOWN_NODE},
    {"one of each", priorities_twice, SETTINGS_FAULT_DUPLICATE},
    {"a foreign router is no node", foreign_router_is_node, SETTINGS_FAULT_NODE_ADDRESS},
    {"no IPv6 loopback", ipv6_loopback_vip, SETTINGS_FAULT_NO_HOST_ADDRESS_IPV6},
    {"no IPv6 group", ipv6_multicast_vip, SETTINGS_FAULT_NO_HOST_ADDRESS_IPV6},
    {"RFC 3768: no IPv6", version_2_ipv6, SETTINGS_FAULT_VERSION_2_IPV6},
    {"RFC 3768 5.3.7: seconds", version_2_fractional_interval, SETTINGS_FAULT_INTERVAL_SECONDS},
    {"5.2.9: link-local first", link_local_last, SETTINGS_FAULT_LINK_LOCAL_ORDER},
    {"5.2.9: room for it", no_slot_for_link_local, SETTINGS_FAULT_LINK_LOCAL_NO_SPACE},
    {"who a node is over IPv4", ipv6_node, SETTINGS_FAULT_NO_IPV4},
    {"who a node is over IPv6", no_link_local, SETTINGS_FAULT_NO_LINK_LOCAL},
    {"unicast needs an address of the family", no_ipv6_unicast, SETTINGS_FAULT_NO_FAMILY},
    {"one password", password_twice, SETTINGS_FAULT_DUPLICATE_PASSWORD},
    {"version 3 has none", password_version_3, SETTINGS_FAULT_PASSWORD_VERSION},
    {"a password is no protection", password_version_2, SETTINGS_FAULT_PASSWORD_WEAK},
    {"a node has no link-local address", node_link_local, SETTINGS_FAULT_NODE_LINK_LOCAL},
    {"link_local is that", link_local_global, SETTINGS_FAULT_NOT_LINK_LOCAL},
    {"a group has one interval", group_of_two_intervals, SETTINGS_FAULT_GROUP_MISMATCH},
    {"a group requires many probes, each once", group_of_many_probes, NO_FAULT},
    {"and no more than that", group_of_too_many_probes, SETTINGS_FAULT_GROUP_REQUIRES},
    {"an owner is warned of", owner_priority, SETTINGS_FAULT_OWNER_PRIORITY},
    {"loopback is no node", loopback_node_address, SETTINGS_FAULT_NO_HOST_ADDRESS},
    {"unicast needs somebody", unicast_without_peers, SETTINGS_FAULT_NO_PEERS},
    {"somebody holds it", only_witnesses, SETTINGS_FAULT_ONLY_WITNESSES},
    {"priorities should differ", duplicate_priority, SETTINGS_FAULT_DUPLICATE_PRIORITY},
    {"5.2.7 centiseconds", interval_not_in_centiseconds, SETTINGS_FAULT_INTERVAL_STEP},
    {"guard >= 3 * advert_interval", short_guard, SETTINGS_FAULT_GUARD_TOO_SHORT},
    {"requires is a probe", unknown_probe, SETTINGS_FAULT_UNKNOWN_PROBE},
    {"ready is a probe", unknown_ready, SETTINGS_FAULT_UNKNOWN_PROBE},
    {"shared moves nothing", required_probe_is_shared, SETTINGS_FAULT_SHARED_REQUIRED},
    {"follows is a virtual router", unknown_router, SETTINGS_FAULT_UNKNOWN_ROUTER},
    {"one of several", no_router, SETTINGS_FAULT_AMBIGUOUS_ROUTER},
    {"depends on another", probe_depends_on_itself, SETTINGS_FAULT_DEPENDS_ON_ITSELF},
    {"depends: not on each other", probe_dependency_cycle, SETTINGS_FAULT_DEPENDENCY_CYCLE},
    {"url: scheme", url_without_scheme, SETTINGS_FAULT_URL_SCHEME_MISSING},
    {"url: host", url_without_host, SETTINGS_FAULT_URL_HOST},
    {"url: as it travels", url_with_space, SETTINGS_FAULT_URL_BYTES},
    {"url: port", url_with_bad_port, SETTINGS_FAULT_URL_PORT},
    {"url: tcp has no usual port", tcp_without_port, SETTINGS_FAULT_URL_PORT},
    {"url: password", url_with_credentials, SETTINGS_FAULT_URL_USER},
    {"url: query", url_with_query, SETTINGS_FAULT_URL_QUERY},
    {"url: path", url_with_path, SETTINGS_FAULT_URL_PATH},
    {"url: tcp for http", http_probe_with_tcp_url, SETTINGS_FAULT_URL_NOT_HTTP},
    {"url: http for tcp", tcp_probe_with_http_url, SETTINGS_FAULT_URL_NOT_TCP},
    {"url: redis has a port", redis_url_without_port, SETTINGS_FAULT_URL_NOT_REDIS},
    {"redis", valid_redis_probe, NO_FAULT},
    {"redis with TLS", redis_tls, NO_FAULT},
    {"redis without TLS shows no certificate", cert_on_plain_redis_probe, SETTINGS_FAULT_NOT_HTTPS},
    {"url: ping has no name", ping_url_with_host_name, SETTINGS_FAULT_URL_NOT_PING},
    {"ping", valid_ping_probe, NO_FAULT},
    {"url: a program is absolute", exec_url_with_relative_path, SETTINGS_FAULT_URL_NOT_EXEC},
    {"url: one word of the policy", exec_url_with_hash_sign, SETTINGS_FAULT_URL_NOT_EXEC},
    {"arguments are an exec probe's", arguments_on_non_exec_probe, SETTINGS_FAULT_ONLY_EXEC},
    {"many programs", many_execs, NO_FAULT},
    {"and no more than that", too_many_execs, SETTINGS_FAULT_TOO_MANY_EXEC_PROBES},
    {"url: a path is absolute", file_url_with_relative_path, SETTINGS_FAULT_URL_NOT_FILE},
    {"file", valid_file_probe, NO_FAULT},
    {"max_age is a file's", max_age_on_non_file_probe, SETTINGS_FAULT_ONLY_FILE},
    {"mount is a file's", mount_on_non_file_probe, SETTINGS_FAULT_ONLY_FILE},
    {"check is MinIO's", check_on_non_minio_probe, SETTINGS_FAULT_ONLY_MINIO},
    {"pull is a registry's", pull_on_non_registry_probe, SETTINGS_FAULT_ONLY_REGISTRY},
    {"read is a registry's", read_on_non_registry_probe, SETTINGS_FAULT_ONLY_HARBOR_REGISTRY},
    {"status is http's", status_on_non_http_probe, SETTINGS_FAULT_ONLY_HTTP},
    {"repository:tag", image_reference_without_tag, SETTINGS_FAULT_READ_FORM},
    {"timeout <= interval", timeout_above_interval, SETTINGS_FAULT_TIMEOUT_EXCEEDS_INTERVAL},
    {"but for cluster checks", long_timeout_on_cluster_check, NO_FAULT},
    {"method is http's and s3's", method_on_minio_probe, SETTINGS_FAULT_ONLY_HTTP_S3},
    {"a bucket is s3's", bucket_on_non_s3_probe, SETTINGS_FAULT_ONLY_S3},
    {"components are Harbor's", components_on_non_harbor_probe, SETTINGS_FAULT_ONLY_HARBOR},
    {"MinIO answers everybody", credentials_on_minio_probe, SETTINGS_FAULT_NO_CREDENTIALS},
    {"a connection has no TLS", server_name_on_tcp_probe, SETTINGS_FAULT_NO_TLS},
    {"and trusts nobody", ca_file_on_tcp_probe, SETTINGS_FAULT_NO_TLS},
    {"nor anybody unseen", tls_verify_off_on_tcp_probe, SETTINGS_FAULT_NO_TLS},
    {"a certificate is for TLS", cert_on_plain_http_probe, SETTINGS_FAULT_NOT_HTTPS},
    {"a key has a certificate", key_without_certificate, SETTINGS_FAULT_KEY_WITHOUT_CERTIFICATE},
    {"a store is signed for", s3_probe_without_credentials, SETTINGS_FAULT_S3_INCOMPLETE},
    {"keys are a registry's", keys_of_unknown_config, SETTINGS_FAULT_NO_CONFIG},
    {"a key as it is signed", invalid_object_key, SETTINGS_FAULT_OBJECT_FORM},
    {"a header", invalid_header, SETTINGS_FAULT_HEADER_FORM},
    {"a JSON pointer", invalid_json_pointer, SETTINGS_FAULT_POINTER_FORM},
    {"a value is somewhere", json_value_without_pointer, SETTINGS_FAULT_VALUE_WITHOUT_JSON},
    {"HEAD has no body", body_check_with_head_method, SETTINGS_FAULT_HEAD_BODY},
    {"the debug server's url", debug_url_with_path, SETTINGS_FAULT_DEBUG_URL},
    {"two objects", same_read_and_write_key, SETTINGS_FAULT_DUPLICATE},
    {"a store", valid_s3_probe, NO_FAULT},
    {"repository@digest", image_reference_with_digest, NO_FAULT},
    {"first <= max", restart_delay_above_max, SETTINGS_FAULT_RESTART_MAX},
    {"a retention rule", valid_retention_rule, NO_FAULT},
    {"a rule keeps something", retention_keeps_nothing, SETTINGS_FAULT_RETENTION_KEEPS_NOTHING},
    {"no regular expression", retention_regex, SETTINGS_FAULT_RETENTION_PATTERN},
    {"minutes are not months", retention_of_minutes, SETTINGS_FAULT_RETENTION_SHORT_AGE},
    {"a rule for untagged manifests", retention_of_untagged_only, NO_FAULT},
    {"groups need a count", retention_groups_without_count, SETTINGS_FAULT_RETENTION_SEPARATOR},
    {"a set is closed", retention_open_set, SETTINGS_FAULT_RETENTION_PATTERN},
    {"a range ascends", retention_reversed_range, SETTINGS_FAULT_RETENTION_PATTERN},
    {"no trailing slash", retention_directory, SETTINGS_FAULT_RETENTION_PATTERN},
    {"an absolute path", relative_command_path, SETTINGS_FAULT_COMMAND_PATH},
    {"one word of the policy", command_path_with_space, SETTINGS_FAULT_COMMAND_PATH},
    {"no bundle yet", bundle_placeholder_in_config_path, SETTINGS_FAULT_BUNDLE_PLACEHOLDER},
    {"never root", registry_user_is_root, SETTINGS_FAULT_REGISTRY_USER_ROOT},
    {"no hook as root", hook_user_is_root, SETTINGS_FAULT_HOOK_ROOT},
    {"a hook is one word of the policy", hook_path_with_space, SETTINGS_FAULT_COMMAND_PATH},
    {"a registry's hook, too", registry_hook_path_with_space, SETTINGS_FAULT_COMMAND_PATH},
    {"no loader's variable", environment_with_ld_preload, SETTINGS_FAULT_ENVIRONMENT},
    {"no secret in this file", environment_secret, SETTINGS_FAULT_ENVIRONMENT_SECRET},
    {"a realm is no secret", environment_realm, NO_FAULT},
    {"what regha says", environment_reserved, SETTINGS_FAULT_ENVIRONMENT_RESERVED},
    {"nothing that is read of the file", environment_overrides_parsed_key,
     SETTINGS_FAULT_ENVIRONMENT_OF_FILE},
    {"better in the file", environment_beside_file, SETTINGS_FAULT_ENVIRONMENT_BESIDE_FILE},
    {"anything else", environment_harmless, NO_FAULT},
    {"no variable twice", environment_twice, SETTINGS_FAULT_DUPLICATE_VARIABLE},
    {"ports differ", duplicate_port, SETTINGS_FAULT_DUPLICATE_PORT},
    {"no port is no conflict", metrics_off, NO_FAULT},
    {"other nodes hear of so many", too_many_shared_probes, SETTINGS_FAULT_TOO_MANY_SHARED_PROBES},
    {"more than one needs drives", max_open_without_drive_counts, SETTINGS_FAULT_MAX_OPEN},
    {"drives come in pairs", only_one_drive_count, SETTINGS_FAULT_DRIVES_INCOMPLETE},
    {"a node has no more drives than a set", node_has_more_drives_than_set,
     SETTINGS_FAULT_DRIVES_EXCEED_SET},
    {"two connections before an answer", answer_timeout_too_short,
     SETTINGS_FAULT_ANSWER_TIMEOUT_TOO_SHORT},
    {"drives and two", max_open_with_drive_counts, NO_FAULT},
    {"a nameless probe may be meant", unknown_probe_beside_unnamed_one, NO_FAULT},
};

#define ROWS ARRAY_SIZE(rows)

static void test_each_change_yields_expected_fault(void **state)
{
    struct fixture *fixture = malloc(sizeof(*fixture));

    (void)state;
    assert_non_null(fixture);
    init_valid_settings(fixture);
    assert_int_equal(settings_check_all(&fixture->settings, NULL, 0), 0);
    for (size_t i = 0; i < ROWS; i++) {
        struct settings_finding findings[4];
        init_valid_settings(fixture);
        rows[i].modify(fixture);
        const size_t found = settings_check_all(&fixture->settings, findings, 4);
        const size_t want = rows[i].fault == NO_FAULT ? 0 : 1;
        if (found != want || (want == 1 && findings[0].fault != rows[i].fault))
            fail_msg("%s: %zu findings, the first is %d, want %d", rows[i].rule, found,
                     found > 0 ? (int)findings[0].fault : -1, (int)rows[i].fault);
    }
    free(fixture);
}

static void test_every_fault_has_a_row(void **state)
{
    bool seen[SETTINGS_FAULT_NONE + 1] = {false};

    (void)state;
    for (size_t i = 0; i < ROWS; i++)
        seen[rows[i].fault] = true;
    for (size_t fault = 0; fault < SETTINGS_FAULT_NONE; fault++)
        if (!seen[fault])
            fail_msg("fault %zu has no row", fault);
}

/* All findings are counted, but only as many as fit are stored. */
static void test_counts_findings_beyond_capacity(void **state)
{
    struct fixture *fixture = malloc(sizeof(*fixture));
    struct settings_finding findings[2] = {{.fault = SETTINGS_FAULT_NONE},
                                           {.fault = SETTINGS_FAULT_NONE}};

    (void)state;
    assert_non_null(fixture);
    init_valid_settings(fixture);
    duplicate_node_name(fixture);
    duplicate_port(fixture);
    assert_int_equal(settings_check_all(&fixture->settings, findings, 1), 2);
    assert_int_equal(findings[0].fault, SETTINGS_FAULT_DUPLICATE);
    assert_int_equal(findings[1].fault, SETTINGS_FAULT_NONE);
    free(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_change_yields_expected_fault),
        cmocka_unit_test(test_every_fault_has_a_row),
        cmocka_unit_test(test_counts_findings_beyond_capacity),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
