/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the derived defaults of the settings on a simulated host. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "tests/supervisord/host_fixture.h"

#define GOLDEN_DIR "../../golden/settings"
#define NODES                                                                                      \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; }, "                                      \
    "{ name = \"n2\"; address = \"10.0.0.12\"; } );\n"
#define ROUTER "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); } );\n"
#define REGISTRY                                                                                   \
    "registries = ( { config = \"/etc/docker/registry/config.yml\"; require_login = false; } );\n"

static FILE *warnings; /* NULL: they are discarded */

/* Parses a configuration. Returns NULL if it is rejected; the caller frees the result. */
static struct settings *parse_settings(const char *text, struct host_fixture *fixture)
{
    const struct settings_host_ops host = host_fixture_settings(fixture);
    char path[] = "/tmp/regha-derive-XXXXXX";
    struct settings *settings = NULL;
    const int fd = mkstemp(path);

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    (void)settings_read(path, &host, stderr, warnings, &settings);
    unlink(path);
    return settings;
}

static const struct probe_params *find_probe(const struct settings *settings, const char *name)
{
    size_t i = 0;

    while (i < settings->probe_count && strcmp(settings->probes[i].name, name) != 0)
        i++;
    if (i == settings->probe_count)
        fail_msg("there is no probe %s", name);
    return &settings->probes[i];
}

static void test_router_defaults_of_minimal_config(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);

    (void)state;
    assert_non_null(settings);
    const struct vrrp_params *params = &settings->routers[0].params;
    assert_int_equal(settings->self_index, 0);
    assert_int_equal(params->priority, 150);
    assert_int_equal(settings->nodes[1].priority, 140);
    assert_string_equal(params->interface, "eth0");
    assert_int_equal(params->family, AF_INET);
    assert_int_equal(params->version, 3);
    assert_int_equal(params->advert_interval_ns, 100 * NS_PER_MS);
    assert_int_equal(params->addresses[0].prefix_bits, 32);
    assert_int_equal(params->transport, VRRP_TRANSPORT_MULTICAST);
    assert_false(params->preempt);
    assert_int_equal(settings->routers[0].required_probe_count, 1);
    assert_string_equal(settings->routers[0].required_probes[0], "registry-read");
    assert_int_equal(settings->cluster.port, 9652);
    assert_int_equal(settings->metrics.port, 9651);
    settings_free(settings);
}

static void test_registry_defaults_of_minimal_config(void **state)
{
    static const char argv[] = "/usr/bin/docker-registry\0serve\0{bundle}/registry.yml";
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);
    const struct settings_registry *registry = &settings->registries[0];

    (void)state;
    assert_string_equal(registry->params.name, "registry");
    assert_string_equal(registry->router_name, settings->routers[0].params.name);
    assert_string_equal(registry->user, "docker-registry");
    assert_string_equal(registry->params.listen_address, ":5000");
    assert_string_equal(registry->readiness_probe, "registry-read");
    assert_int_equal(registry->params.argv_bytes, sizeof(argv));
    assert_memory_equal(registry->params.argv, argv, sizeof(argv));
    /* The draintimeout of 20 s plus 5 s. */
    assert_int_equal(registry->params.drain_timeout_ns, 25 * NS_PER_S);
    /* The registry drains and uses the default command. */
    assert_true(registry->params.supports_overlapping_restart);
    assert_true(registry->is_config_parsed && registry->has_generated_secret);
    settings_free(settings);
}

static void test_vip_probe_ignores_unverified_server_name(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(
        NODES ROUTER
        "probes = ( { name = \"own\"; type = \"registry\"; url = \"https://localhost:5000\"; "
        "tls_verify = false; } );\n"
        "registries = ( { config = \"/etc/docker/registry/config.yml\"; require_login = false; ready = \"own\"; } );\n",
        &fixture);

    (void)state;
    assert_non_null(settings);
    assert_string_equal(find_probe(settings, "registry-vip")->server_name, "");
    settings_free(settings);
}

/*
 * A command with other arguments may hold more resources than a port, so handover is off unless it is enabled
 * explicitly.
 */
static void test_custom_command_disables_handover_default(void **state)
{
    static const struct {
        const char *extra_keys;
        bool handover;
    } rows[] = {
        {"", true},
        {"command = ( \"/usr/bin/docker-registry\", \"serve\", \"{bundle}/registry.yml\" );", true},
        {"command = ( \"/usr/bin/docker-registry\", \"run\", \"{bundle}/registry.yml\" );", false},
        {"command = ( \"/usr/bin/docker-registry\", \"run\", \"{bundle}/registry.yml\" ); "
         "handover = true;",
         true},
        {"handover = false;", false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct host_fixture fixture = {.dir = "."};
        char text[1024];

        snprintf(
            text, sizeof(text),
            NODES ROUTER
            "registries = ( { config = \"/etc/docker/registry/config.yml\"; require_login = false; %s } );",
            rows[i].extra_keys);
        struct settings *settings = parse_settings(text, &fixture);
        assert_int_equal(settings->registries[0].params.supports_overlapping_restart,
                         rows[i].handover);
        settings_free(settings);
    }
}

static void test_probes_derived_from_minimal_config(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);
    const struct probe_params *live = find_probe(settings, "minio");
    const struct probe_params *cluster = find_probe(settings, "cluster");
    const struct probe_params *cluster_read = find_probe(settings, "cluster-read");
    const struct probe_params *registry = find_probe(settings, "registry-read");

    (void)state;
    assert_int_equal(settings->probe_count, 7);
    assert_string_equal(settings->registries[0].vip_probe_name, "registry-vip");
    assert_string_equal(find_probe(settings, "registry-vip")->url, "http://10.0.0.100:5000");
    assert_int_equal(find_probe(settings, "registry-vip")->failure_scope,
                     PROBE_FAILURE_SCOPE_SHARED);
    assert_string_equal(live->url, "http://127.0.0.1:9000");
    assert_int_equal(live->minio_check, PROBE_MINIO_CHECK_LIVE);
    assert_int_equal(live->failure_scope, PROBE_FAILURE_SCOPE_LOCAL);
    assert_int_equal(cluster->minio_check, PROBE_MINIO_CHECK_CLUSTER);
    assert_int_equal(cluster->failure_scope, PROBE_FAILURE_SCOPE_SHARED);
    assert_int_equal(cluster->interval_ns, 15 * NS_PER_S);
    assert_int_equal(cluster->timeout_ns, 12 * NS_PER_S);
    assert_int_equal(cluster_read->minio_check, PROBE_MINIO_CHECK_CLUSTER_READ);
    assert_int_equal(registry->type, PROBE_TYPE_REGISTRY);
    assert_string_equal(registry->url, "http://127.0.0.1:5000");
    assert_string_equal(registry->storage_probe_name, "bucket");
    assert_int_equal(registry->failure_scope, PROBE_FAILURE_SCOPE_LOCAL);
    assert_int_equal(registry->interval_ns, NS_PER_S);
    assert_int_equal(registry->timeout_ns, 2 * NS_PER_S);
    settings_free(settings);
}

/*
 * reghad starts before the launcher has read the registry's file, and rereads its settings
 * afterwards.
 */
static void test_probes_are_derived_once_facts_are_known(void **state)
{
    static const char text[] =
        NODES "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); "
              "requires = ( \"port\", \"registry-read\" ); } );\n"
              "probes = ( { name = \"port\"; type = \"tcp\"; url = \"tcp://127.0.0.1:1\"; "
              "depends = \"cluster\"; } );\n" REGISTRY;
    struct host_fixture fixture = {.dir = ".", .facts_are_unknown = true};
    struct settings *settings = parse_settings(text, &fixture);

    (void)state;
    assert_non_null(settings);
    assert_false(settings->registries[0].is_config_parsed);
    assert_int_equal(settings->probe_count, 1);
    assert_int_equal(settings->routers[0].required_probe_count, 1);
    assert_string_equal(settings->routers[0].required_probes[0], "port");
    assert_string_equal(settings->probes[0].storage_probe_name, "");
    assert_string_equal(settings->registries[0].readiness_probe, "");
    assert_int_equal(settings->registries[0].params.environment_bytes, 0);
    settings_free(settings);

    fixture.facts_are_unknown = false;
    settings = parse_settings(text, &fixture);
    assert_non_null(settings);
    assert_int_equal(settings->probe_count, 8);
    assert_int_equal(settings->routers[0].required_probe_count, 2);
    assert_string_equal(settings->routers[0].required_probes[1], "registry-read");
    assert_string_equal(settings->probes[0].storage_probe_name, "cluster");
    settings_free(settings);
}

/* A probe name that no registry could derive is an error even before the facts are known. */
static void test_rejects_unknown_probe_without_facts(void **state)
{
    struct host_fixture fixture = {.dir = ".", .facts_are_unknown = true};

    (void)state;
    assert_null(parse_settings(NODES
                               "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); "
                               "requires = ( \"nobody\" ); } );\n" REGISTRY,
                               &fixture));
}

/* The secret is derived from the cluster key, unless the registry has its own. */
static void test_http_secret_is_derived_from_cluster_key(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);
    /*
     * crypto_kdf of 32 bytes 0x5a with subkey 1 and context "registry". This value must never
     * change.
     */
    static const char want[] = "REGISTRY_HTTP_SECRET="
                               "bd0965544c11079cd8d670b7b1f5f53fdfc638ac5b0cfa303c11835e56a317b6";

    (void)state;
    assert_string_equal(settings->registries[0].params.environment, want);
    settings_free(settings);
    settings = parse_settings(
        NODES ROUTER
        "registries = ( { config = \"/etc/docker/registry/proxy.yml\"; require_login = false; } );\n",
        &fixture);
    assert_int_equal(settings->registries[0].params.environment_bytes, 0);
    assert_false(settings->registries[0].has_generated_secret);
    settings_free(settings);
}

static void test_priority_never_below_9(void **state)
{
    char text[4096] = "nodes = (";
    struct host_fixture fixture = {.dir = "."};

    (void)state;
    for (int i = 0; i < 20; i++) {
        const size_t used = strlen(text);
        snprintf(text + used, sizeof(text) - used, "%s{ name = \"n%d\"; address = \"10.0.0.%d\"; }",
                 i > 0 ? "," : "", i, i + 11);
    }
    const size_t used = strlen(text);
    snprintf(text + used, sizeof(text) - used, ");\n" ROUTER);
    struct settings *settings = parse_settings(text, &fixture);
    assert_non_null(settings);
    assert_int_equal(settings->nodes[14].priority, 10);
    assert_int_equal(settings->nodes[15].priority, VRRP_PRIORITY_HEALTHY_MIN);
    assert_int_equal(settings->nodes[19].priority, VRRP_PRIORITY_HEALTHY_MIN);
    settings_free(settings);
}

static void test_router_inherits_interface_of_node(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(
        "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; interface = \"br0\"; } );\n"
        "virtual_routers = ( { vrid = 1; addresses = ( \"10.0.0.100\" ); },\n"
        "{ vrid = 2; addresses = ( \"10.0.0.101\" ); interface = \"eth7\"; },\n"
        "{ vrid = 3; addresses = ( \"10.0.0.102\" ); interface = \"auto\"; } );\n",
        &fixture);

    (void)state;
    assert_non_null(settings);
    assert_string_equal(settings->routers[0].params.interface, "br0");
    assert_string_equal(settings->routers[1].params.interface, "eth7");
    assert_string_equal(settings->routers[2].params.interface, "br0");
    settings_free(settings);
}

/*
 * An alternative name is resolved to the primary name, which adverts, addresses and kernel messages
 * use.
 */
static void test_resolves_alternative_interface_name(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings =
        parse_settings(NODES "virtual_routers = ( { vrid = 51; addresses = ( \"10.1.0.100\" ); "
                             "interface = \"enp7s0\"; } );\n",
                       &fixture);

    (void)state;
    assert_non_null(settings);
    assert_string_equal(settings->routers[0].params.interface, "eth1");
    settings_free(settings);
}

static void test_accepts_host_that_is_not_a_node(void **state)
{
    struct host_fixture fixture = {.dir = ".", .lacks_node_address = true};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);

    (void)state;
    assert_non_null(settings);
    assert_int_equal(settings->self_index, SETTINGS_NO_NODE);
    assert_string_equal(settings->routers[0].params.interface, "");
    settings_free(settings);
}

/* A configured MinIO probe does not check the bucket, so the bucket probes are still derived. */
static void test_configured_probes_replace_derived_ones(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(
        NODES ROUTER "probes = ( { name = \"mine\"; type = \"minio\"; check = \"cluster-read\"; "
                     "url = \"http://127.0.0.1:9000\"; } );\n" REGISTRY,
        &fixture);

    (void)state;
    assert_non_null(settings);
    assert_int_equal(settings->probe_count, 5);
    assert_string_equal(find_probe(settings, "registry-read")->storage_probe_name, "bucket");
    settings_free(settings);
    settings = parse_settings(
        NODES ROUTER
        "probes = ( { name = \"mine\"; type = \"s3\"; url = \"http://127.0.0.1:9000\"; "
        "bucket = \"registry\"; read_key = \"any\"; credentials = \"store\"; } );\n" REGISTRY,
        &fixture);
    assert_non_null(settings);
    assert_int_equal(settings->probe_count, 3);
    assert_string_equal(find_probe(settings, "registry-read")->storage_probe_name, "mine");
    settings_free(settings);
}

/* Each storage is probed the way its registry accesses it. */
static void test_derives_probe_for_each_storage_type(void **state)
{
    static const struct {
        /* Name of the probe; NULL if there is none because the registry has no keys. */
        const char *config, *name;
        const char *url, *read_key, *write_key;
    } rows[] = {
        {"config.yml", "bucket", "http://127.0.0.1:9000",
         "docker/registry/v2/repositories/regha/any/_manifests/tags/latest/current/link", ""},
        {"config.yml", "bucket-write", "http://127.0.0.1:9000",
         "docker/registry/v2/repositories/regha/any/_manifests/tags/latest/current/link",
         "docker/registry/v2/regha/write"},
        {"amazon.yml", "bucket-write", "https://s3.eu-central-1.amazonaws.com",
         "images/all/docker/registry/v2/repositories/regha/any/_manifests/tags/latest/current/link",
         "images/all/docker/registry/v2/regha/write"},
        {"folder.yml", "folder", "file:///srv/images", "", ""},
        {"token.yml", NULL, NULL, NULL, NULL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct host_fixture fixture = {.dir = "."};
        char text[1024];

        snprintf(
            text, sizeof(text),
            NODES ROUTER
            "registries = ( { config = \"/etc/docker/registry/%s\"; require_login = false; %s } );",
            rows[i].config,
            strcmp(rows[i].config, "folder.yml") == 0 ? "store = { kind = \"directory\"; };" : "");
        struct settings *settings = parse_settings(text, &fixture);
        assert_non_null(settings);
        const struct probe_params *registry = find_probe(settings, "registry-read");
        if (!rows[i].name) {
            assert_string_equal(registry->storage_probe_name, "cluster-read");
            settings_free(settings);
            continue;
        }
        const struct probe_params *probe = find_probe(settings, rows[i].name);
        assert_string_equal(probe->url, rows[i].url);
        assert_string_equal(probe->bucket.read_key, rows[i].read_key);
        assert_string_equal(probe->bucket.write_key, rows[i].write_key);
        assert_int_equal(probe->rests_when_idle, rows[i].write_key[0] != '\0');
        assert_int_equal(probe->failure_scope, PROBE_FAILURE_SCOPE_SHARED);
        assert_non_null(find_probe(settings, registry->storage_probe_name));
        settings_free(settings);
    }
}

static void test_router_requires_local_token_server(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(
        NODES ROUTER
        "registries = ( { config = \"/etc/docker/registry/token-at-vip.yml\"; require_login = false; } );",
        &fixture);

    (void)state;
    assert_non_null(settings);
    assert_string_equal(find_probe(settings, "token")->url, "https://10.0.0.11:5001");
    assert_int_equal(settings->routers[0].required_probe_count, 2);
    assert_string_equal(settings->routers[0].required_probes[1], "token");
    assert_false(settings->registries[0].is_open);
    settings_free(settings);
}

static void test_local_minio_is_probed_at_node_address(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    struct settings *settings = NULL;

    (void)state;
    assert_int_equal(settings_read("storage.conf", &host, stderr, NULL, &settings), 0);
    /*
     * The local MinIO is probed at this node's address, and the cluster at the registry's endpoint.
     */
    assert_string_equal(find_probe(settings, "minio")->url, "http://10.0.0.11:9000");
    assert_int_equal(find_probe(settings, "minio")->failure_scope, PROBE_FAILURE_SCOPE_LOCAL);
    assert_string_equal(find_probe(settings, "cluster")->url, "http://10.0.0.101:9000");
    const struct probe_params *quorum = find_probe(settings, "quorum"),
                              *quorum_read = find_probe(settings, "quorum-read");
    assert_string_equal(quorum->url, "http://10.0.0.11:9000");
    assert_string_equal(quorum_read->url, quorum->url);
    assert_int_equal(quorum->minio_check, PROBE_MINIO_CHECK_CLUSTER);
    assert_int_equal(quorum_read->minio_check, PROBE_MINIO_CHECK_CLUSTER_READ);
    assert_int_equal(quorum->failure_scope, PROBE_FAILURE_SCOPE_LOCAL);
    assert_int_equal(quorum->interval_ns, NS_PER_S);
    assert_true(quorum->timeout_ns > 10 * NS_PER_S); /* MinIO's wait for a silent server. */
    assert_int_equal(settings->routers[0].required_probe_count, 1);
    assert_string_equal(settings->routers[0].required_probes[0], "registry-read");
    assert_int_equal(settings->routers[1].required_probe_count, 1);
    assert_string_equal(settings->routers[1].required_probes[0], "minio");
    settings_free(settings);
}

/* Like the previous test, with IPv6 node addresses. */
static void test_local_minio_is_probed_at_ipv6_address(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(
        "nodes = ( { name = \"n1\"; address = \"fd00::11\"; }, "
        "{ name = \"n2\"; address = \"fd00::12\"; } );\n"
        "virtual_routers = ( { name = \"registry\"; vrid = 51; interface = \"eth0\"; "
        "addresses = ( \"10.0.0.100\" ); },\n"
        "{ name = \"storage\"; vrid = 52; interface = \"eth0\"; "
        "addresses = ( \"10.0.0.101\" ); } );\n"
        "registries = ( { config = \"/etc/docker/registry/storage.yml\"; require_login = false; "
        "follows = \"registry\"; } );\n",
        &fixture);

    (void)state;
    assert_non_null(settings);
    assert_string_equal(find_probe(settings, "minio")->url, "http://[fd00::11]:9000");
    settings_free(settings);
}

static void check_watched(const char *text, size_t count, const char *first, uint16_t port)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(text, &fixture);
    char address[ADDRESS_TEXT_BYTES];

    assert_non_null(settings);
    const struct settings_circuit_breaker *breaker = &settings->breaker;
    if (breaker->monitored_peer_count != count)
        fail_msg("%s: %zu are watched", text, breaker->monitored_peer_count);
    if (count > 0) {
        assert_string_equal(address_format_host(&breaker->monitored_peers[0].address, address),
                            first);
        assert_int_equal(breaker->monitored_peers[0].port, port);
    }
    settings_free(settings);
}

/*
 * The breaker watches neither this host, nor witnesses, nor the unknown peers of an external
 * storage.
 */
static void test_derives_peers_that_breaker_watches(void **state)
{
    (void)state;
    check_watched(NODES ROUTER REGISTRY, 1, "10.0.0.12", 9000);
    check_watched(
        "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; }, "
        "{ name = \"n2\"; address = \"10.0.0.12\"; witness = true; } );\n" ROUTER REGISTRY,
        0, "", 0);
    check_watched(
        NODES ROUTER
        "registries = ( { config = \"/etc/docker/registry/far.yml\"; require_login = false; } );\n",
        0, "", 0);
    check_watched(
        NODES ROUTER
        "registries = ( { config = \"/etc/docker/registry/named.yml\"; require_login = false; } );\n",
        0, "", 0);
    check_watched(
        NODES ROUTER
        "registries = ( { config = \"/etc/docker/registry/node.yml\"; require_login = false; } );\n",
        1, "10.0.0.12", 9000);
    check_watched(NODES ROUTER REGISTRY "breaker = { peers = (); };\n", 0, "", 0);
    check_watched(NODES ROUTER "breaker = { peers = ( \"127.0.0.1:1\", \"10.0.0.11:1\", "
                               "\"[fd00::9]:7480\", \"[fd00::9]:7480\" ); };\n",
                  1, "fd00::9", 7480);
}

static int enter_golden_dir(void **state)
{
    (void)state;
    return chdir(GOLDEN_DIR);
}

/* Nodes compare their configurations by this hash, which ignores comments and whitespace. */
static void test_config_hash_ignores_comments(void **state)
{
    static const struct {
        const char *text;
        bool is_same;
    } rows[] = {
        {"# ours\n\n" NODES ROUTER "\n " REGISTRY " // and so on\n", true},
        {NODES ROUTER REGISTRY "policy = { forget = \"5s\"; };", false},
    };
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct settings *other = parse_settings(rows[i].text, &fixture);
        assert_int_equal(other->config_text_hash == settings->config_text_hash, rows[i].is_same);
        settings_free(other);
    }
    settings_free(settings);
}

static void test_registry_ca_file(void **state)
{
    struct host_fixture fixture = {.dir = ".", .ca_file = "/etc/ca.pem"};
    struct settings *settings = parse_settings(NODES ROUTER REGISTRY, &fixture);

    (void)state;
    assert_true(find_probe(settings, "minio")->tls_verify &&
                find_probe(settings, "minio")->also_trust_system_cas);
    assert_true(find_probe(settings, "bucket")->tls_verify);
    settings_free(settings);
    /* If the file is unreadable, no probe may send keys to the unverified store. */
    fixture.ca_file = "/lost/ca.pem";
    settings = parse_settings(NODES ROUTER REGISTRY, &fixture);
    assert_false(find_probe(settings, "minio")->tls_verify);
    for (size_t i = 0; i < settings->probe_count; i++)
        if (strstr(settings->probes[i].url, "10.0.0.50"))
            assert_true(!settings->probes[i].registry_config_path[0] &&
                        !settings->probes[i].credential_name[0]);
    settings_free(settings);
}

static void test_shared_config_with_another_environment(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    char text[4096] = "";

    (void)state;
    warnings = fmemopen(text, sizeof(text) - 1, "w");
    settings_free(parse_settings(
        NODES ROUTER
        "registries = ( { name = \"a\"; config = \"/etc/docker/registry/config.yml\"; require_login = false; },"
        "{ name = \"b\"; config = \"/etc/docker/registry/config.yml\"; require_login = false;"
        "environment = ( \"REGISTRY_STORAGE_S3_BUCKET=other\" ); } );\n",
        &fixture));
    assert_int_equal(fclose(warnings), 0);
    warnings = NULL;
    assert_non_null(strstr(text, "give each registry its own file"));
}

static void test_derived_probes_beside_configured_requirements(void **state)
{
    static const struct {
        const char *keys, *required;
    } rows[] = {
        {"", "minio registry-read"},
        {"requires = ( \"own\" );", "own minio registry-read"},
        {"requires = ();", "minio registry-read"},
        {"requires = ( \"own\", \"minio\" );", "own minio registry-read"},
        {"requires = ( \"registry-read\" );", "registry-read minio"},
        {"requires = ( \"own\" ); requires_derived = true;", "own minio registry-read"},
        {"requires = ( \"own\" ); requires_derived = false;", "own"},
        {"requires_derived = false;", ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct host_fixture fixture = {.dir = "."};
        char text[1024], required[128] = "";
        struct strbuf names = strbuf_from_buffer(required, sizeof(required));

        snprintf(
            text, sizeof(text),
            NODES
            "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.101\" ); %s } );\n"
            "probes = ( { name = \"own\"; type = \"tcp\"; url = \"tcp://127.0.0.1:1\"; } );\n"
            "registries = ( { config = \"/etc/docker/registry/storage.yml\"; require_login = false; } );\n",
            rows[i].keys);
        struct settings *settings = parse_settings(text, &fixture);
        assert_non_null(settings);
        const struct settings_router *router = &settings->routers[0];
        for (size_t j = 0; j < router->required_probe_count; j++)
            strbuf_add_item(&names, " ", "%s", router->required_probes[j]);
        assert_string_equal(required, rows[i].required);
        settings_free(settings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_config_hash_ignores_comments),
        cmocka_unit_test(test_router_defaults_of_minimal_config),
        cmocka_unit_test(test_registry_defaults_of_minimal_config),
        cmocka_unit_test(test_custom_command_disables_handover_default),
        cmocka_unit_test(test_vip_probe_ignores_unverified_server_name),
        cmocka_unit_test(test_probes_derived_from_minimal_config),
        cmocka_unit_test(test_probes_are_derived_once_facts_are_known),
        cmocka_unit_test(test_rejects_unknown_probe_without_facts),
        cmocka_unit_test(test_http_secret_is_derived_from_cluster_key),
        cmocka_unit_test(test_priority_never_below_9),
        cmocka_unit_test(test_router_inherits_interface_of_node),
        cmocka_unit_test(test_resolves_alternative_interface_name),
        cmocka_unit_test(test_accepts_host_that_is_not_a_node),
        cmocka_unit_test(test_configured_probes_replace_derived_ones),
        cmocka_unit_test(test_derives_probe_for_each_storage_type),
        cmocka_unit_test(test_shared_config_with_another_environment),
        cmocka_unit_test(test_registry_ca_file),
        cmocka_unit_test(test_router_requires_local_token_server),
        cmocka_unit_test(test_local_minio_is_probed_at_node_address),
        cmocka_unit_test(test_local_minio_is_probed_at_ipv6_address),
        cmocka_unit_test(test_derived_probes_beside_configured_requirements),
        cmocka_unit_test(test_derives_peers_that_breaker_watches),
    };

    return cmocka_run_group_tests(tests, enter_golden_dir, NULL);
}
