/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the parsing of a registry's configuration in the formats of versions 2.8 and 3, and the
 * rejection of invalid ones.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "supervisord/distribution/registry_schema.h"
#include "supervisord/distribution/registry_yaml.h"

#define VERSION_LINE "version: 0.1\n"
#define S3_LINE      "storage: {s3: {region: r, bucket: b, regionendpoint: \"127.0.0.1:9000\"}}\n"
#define HTTP_LINE    "http: {addr: \":5000\"}\n"

static struct registry_config_info parse_valid(const char *text)
{
    struct registry_config_info facts;
    struct err err = {""};

    if (registry_yaml_parse(text, strlen(text), &facts, &err) != 0)
        fail_msg("%s in\n%s", err.text, text);
    return facts;
}

struct invalid_row {
    const char *rule;
    const char *text;
    const char *message;
};

static void test_reports_invalid_configs(void **state)
{
    static const struct invalid_row rows[] = {
        {"empty", "", "is empty"},
        {"a comment", "# nothing\n",
         "line 1: version: is missing, so this file is not a registry configuration"},
        {"another file", "nodes: 3\n",
         "line 1: version: is missing, so this file is not a registry configuration"},
        {"a list", "- a\n", "line 1: is a list, must be a mapping of registry settings"},
        {"a word", "registry\n",
         "line 1: is a single value, must be a mapping of registry settings"},
        {"empty storage class",
         VERSION_LINE "storage: {s3: {region: us-east-1, bucket: b, storageclass: ''}}\n",
         "line 2: storage.s3.storageclass: must be one of NONE STANDARD REDUCED_REDUNDANCY"},
        {"no addr", VERSION_LINE S3_LINE,
         "line 1: http.addr: is missing, must be host:port, such as \":5000\""},
        {"addr without port", VERSION_LINE S3_LINE "http:\n  addr: localhost\n",
         "line 4: http.addr: is \"localhost\", must be host:port, such as \":5000\""},
        {"addr with a port that has no such name", VERSION_LINE S3_LINE "http: {addr: \":gopher\"}",
         "line 3: http.addr: is \":gopher\", must be host:port, such as \":5000\""},
        {"addr with a blank", VERSION_LINE S3_LINE "http: {addr: \"my host:5000\"}",
         "line 3: http.addr: is \"my host:5000\", must be host:port, such as \":5000\""},
        {"a socket file", VERSION_LINE S3_LINE "http: {net: unix}",
         "line 3: http.net: is \"unix\", must be tcp"},
        {"no storage", VERSION_LINE HTTP_LINE,
         "line 1: storage: is missing, must name a storage driver"},
        {"two drivers", VERSION_LINE "storage: {inmemory: , filesystem: {rootdirectory: /a}}",
         "line 2: storage: has both inmemory and filesystem, must have one"},
        {"an alias of nothing", VERSION_LINE "b: *x\n",
         "line 2: alias *x: no anchor &x is defined before it"},
        {"an alias of itself", VERSION_LINE "b: &x [*x]\n",
         "line 2: alias *x: refers to a value that contains the alias itself"},
        {"a merge of no mapping", VERSION_LINE "a: {<<: 5}\n",
         "line 2: <<: must be a mapping or a list of mappings"},
        {"a tab", VERSION_LINE "http:\n\taddr: :5000\n",
         "line 3: invalid YAML: found character that cannot start any token"},
        {"a secret is not shown", VERSION_LINE "http:\n  secret: \"abc\n",
         "line 4: invalid YAML: found unexpected end of stream"},
        {"a relative path",
         VERSION_LINE S3_LINE "http: {addr: ':1', tls: {certificate: tls.pem, key: /k}}",
         "line 3: http.tls.certificate: is \"tls.pem\", must be an absolute path"},
        {"no span", VERSION_LINE "http: {draintimeout: soon}",
         "line 2: http.draintimeout: must be a duration such as \"30s\""},
        {"a mapping as a name", VERSION_LINE "? {a: b}\n: c\n",
         "line 2: a list or a mapping cannot be used as a key"},
        {"not UTF-8", VERSION_LINE "a: 1\nb: \xff\n",
         "line 3: invalid YAML: invalid leading UTF-8 octet; save the file as UTF-8"},
        {"no such word", VERSION_LINE "log: {level: trace}",
         "line 2: log.level: must be one of error warn info debug"},
        {"control characters",
         VERSION_LINE HTTP_LINE "storage: {s3: {region: r, regionendpoint: e, bucket: \"a\\nb\"}}",
         "line 3: storage.s3.bucket: contains a control character"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct registry_config_info facts;
        struct err err = {""};
        const int result = registry_yaml_parse(rows[i].text, strlen(rows[i].text), &facts, &err);
        if (result != -EINVAL || strcmp(err.text, rows[i].message) != 0)
            fail_msg("%s: got %d, %s; want %s", rows[i].rule, result, err.text, rows[i].message);
    }
}

static void check_refused(const char *rule, const char *text, size_t length_bytes,
                          const char *message)
{
    struct registry_config_info facts;
    struct err err = {""};

    if (registry_yaml_parse(text, length_bytes, &facts, &err) != -EINVAL ||
        !strstr(err.text, message))
        fail_msg("%s: got %s, want %s", rule, err.text, message);
}

static void test_limits_size_depth_and_alias_expansion(void **state)
{
    static const char bomb[] =
        "a: &a [1,1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\n"
        "c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]\nd: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c,*c]\n"
        "e: [*d,*d,*d,*d,*d,*d,*d,*d,*d,*d]\n";
    const size_t size_bytes = REGISTRY_YAML_BYTES_MAX + 1;
    char *text = malloc(size_bytes);

    (void)state;
    assert_non_null(text);
    memset(text, ' ', size_bytes);
    check_refused("too big", text, size_bytes, "has 1048577 bytes");
    memset(text, '[', 1000);
    memcpy(text, "a: ", 3);
    check_refused("too deep", text, 1000, "nested more than 24 levels");
    for (size_t i = 1; i + 1 < size_bytes; i += 2)
        memcpy(text + i, "1,", 2);
    memcpy(text, "a: [1", 5);
    check_refused("too many", text, size_bytes - 1, "has more than 20000 values");
    /* Each line expands the previous one tenfold ("billion laughs"). */
    check_refused("a bomb", bomb, strlen(bomb), "line 5: the file has more than 20000 values");
    check_refused("NUL", "version: \"a\\0b\"", 15, "contains a NUL character");
    free(text);
}

static void test_parses_distribution_2_config(void **state)
{
    const struct registry_config_info facts = parse_valid(
        "version: 0.1\n"
        "log: {fields: {service: registry}}\n"
        "storage:\n"
        "  cache: {blobdescriptor: inmemory}\n"
        "  s3:\n"
        "    region: us-east-1\n"
        "    regionendpoint: https://minio.example.org:9000/\n"
        "    skipverify: true\n"
        "    bucket: registry\n"
        "    accesskey: A\n"
        "    secretkey: hidden\n"
        "  maintenance:\n"
        "    uploadpurging: {enabled: true, age: 1h, interval: 1h, dryrun: false}\n"
        "    readonly: {enabled: true}\n"
        "http:\n"
        "  addr: 10.0.0.100:5000\n"
        "  secret: hidden\n"
        "  draintimeout: 1m30s\n"
        "  tls: {certificate: /c.pem, key: /k.pem, clientcas: [/a.pem, /b.pem]}\n"
        "  debug: {addr: localhost:5001}\n"
        "auth: {htpasswd: {realm: r, path: /htpasswd}}\n"
        "middleware: {storage: [{name: cloudfront, options: {baseurl: 'https://c.net',\n"
        "             privatekey: /cf.pem, keypairid: K}}]}\n"
        "proxy: {remoteurl: https://registry-1.docker.io}\n");
    static const char files[] = "/c.pem\0/k.pem\0/a.pem\0/b.pem\0/htpasswd\0/cf.pem";

    (void)state;
    assert_string_equal(facts.listen_address, "10.0.0.100:5000");
    assert_string_equal(facts.host, "10.0.0.100");
    assert_int_equal(facts.port, 5000);
    assert_true(facts.uses_tls && facts.requires_client_certificate && facts.has_http_secret &&
                facts.readonly);
    assert_true(facts.is_pull_through_cache && !facts.s3_tls_verify);
    assert_int_equal(facts.drain_timeout_ns, 90 * NS_PER_S);
    assert_string_equal(facts.auth_backend, "htpasswd");
    assert_string_equal(facts.storage_driver, "s3");
    assert_string_equal(facts.s3_url, "https://minio.example.org:9000");
    assert_string_equal(facts.bucket, "registry");
    assert_int_equal(facts.referenced_files_bytes, sizeof(files));
    assert_memory_equal(facts.referenced_files, files, sizeof(files));
}

/* A custom build may have a storage driver that no release has. */
static void test_flags_unknown_storage_driver(void **state)
{
    const struct registry_config_info facts =
        parse_valid(VERSION_LINE HTTP_LINE "storage: {s4: {a: b}}\n");

    (void)state;
    assert_int_equal(facts.rejecting_version_mask, REGISTRY_ANY);
    assert_string_equal(facts.reject_reason,
                        "line 3: storage.s4: is unknown, must be one of s3, s3aws, "
                        "filesystem, inmemory, gcs, azure, swift, oss");
    assert_string_equal(facts.storage_driver, "s4");
}

/* YAML aliases, merge keys, and keys that override merged ones. */
static void test_resolves_aliases_and_merge_keys(void **state)
{
    struct registry_config_info facts = parse_valid(
        VERSION_LINE "x-store: &store {region: r, bucket: b, regionendpoint: 'http://a:1'}\n"
                     "storage: {s3: {<<: *store, bucket: c, secure: }}\n"
                     "http: {<<: [{addr: ':1', draintimeout: 0}, {addr: ':2', secret: s}]}\n");

    (void)state;
    assert_string_equal(facts.s3_url, "http://a:1");
    assert_string_equal(facts.bucket, "c");
    assert_int_equal(facts.port, 1);
    assert_true(facts.has_http_secret);
    assert_int_equal(facts.drain_timeout_ns, 0);
    /* A quoted "<<" is an ordinary key. */
    facts = parse_valid(VERSION_LINE S3_LINE "http: {'<<': {addr: ':1'}, addr: ':https'}\n");
    assert_int_equal(facts.port, 443);
    assert_string_equal(facts.listen_address, ":443");
}

/* A server with a certificate for specific names answers only clients that request one of them. */
static void test_derives_tls_server_name(void **state)
{
    static const struct {
        const char *http, *name;
        bool letsencrypt;
    } rows[] = {
        {"tls: {letsencrypt: {cachefile: /x, hosts: [a.b, c.d]}}, host: 'https://e.f'", "a.b",
         true},
        {"host: 'https://e.f:5000', tls: {letsencrypt: {cachefile: /x, hosts: []}}", "e.f", true},
        {"host: 'https://10.0.0.1', tls: {letsencrypt: {cachefile: /x}}", "", true},
        {"host: 'a b', tls: {letsencrypt: {cachefile: /x, hosts: [a/b]}}", "", true},
        {"tls: {letsencrypt: {cachefile: '', email: a@b}}", "", false},
        {"host: 'https://e.f:5000'", "e.f", false},
        {"host: 'https://proxy.f'", "", false},
    };
    char text[512];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        snprintf(text, sizeof(text), VERSION_LINE S3_LINE "http: {addr: ':5000', %s}\n",
                 rows[i].http);
        const struct registry_config_info facts = parse_valid(text);
        if (strcmp(facts.tls_server_name, rows[i].name) != 0 ||
            facts.uses_letsencrypt != rows[i].letsencrypt ||
            facts.uses_tls != facts.uses_letsencrypt)
            fail_msg("%s: %s", rows[i].http, facts.tls_server_name);
    }
}

static void test_parses_distribution_3_config(void **state)
{
    const struct registry_config_info facts =
        parse_valid("version: 0.1\n"
                    "storage:\n"
                    "  s3: {region: us-east-1, regionendpoint: 'minio:9000', bucket: registry,\n"
                    "       forcepathstyle: true, secure: false}\n"
                    "  tag: {concurrencylimit: 8}\n"
                    "http: {addr: '[::]:5000', tls: {letsencrypt: {cachefile: /x, email: a@b}}}\n"
                    "auth: {token: {realm: 'https://a/t', issuer: i, service: s,\n"
                    "               rootcertbundle: /root.pem, jwks: /jwks.json}}\n"
                    "redis: {tls: {certificate: /r.pem, key: /rk.pem, rootcas: [/ra.pem]}}\n");

    (void)state;
    assert_string_equal(facts.host, "::");
    assert_true(facts.uses_tls && !facts.requires_client_certificate && !facts.has_http_secret &&
                !facts.readonly);
    assert_string_equal(facts.s3_url, "http://minio:9000");
    assert_true(facts.s3_tls_verify);
    assert_string_equal(facts.auth_backend, "token");
    assert_string_equal(facts.referenced_files, "/root.pem");
    /* docker-registry 2.8 treats the tag section as a second driver. */
    assert_int_equal(facts.rejecting_version_mask, REGISTRY_2);
    assert_string_equal(
        facts.reject_reason,
        "line 5: storage.tag: is not supported by this version, which treats it as a second driver");
    assert_int_equal(facts.referenced_files_bytes,
                     sizeof("/root.pem\0/jwks.json\0/r.pem\0/rk.pem\0/ra.pem"));
}

static void test_accepts_alternative_notations(void **state)
{
    struct registry_config_info facts = parse_valid(
        VERSION_LINE "storage: inmemory\n" HTTP_LINE "auth: {silly: {realm: r, service: s}}\n");

    (void)state;
    assert_string_equal(facts.storage_driver, "inmemory");
    assert_string_equal(
        parse_valid("version: 0.1\nstorage: {cache: {}, filesystem: {}}\nhttp: {addr: ':5000'}\n")
            .storage_driver,
        "filesystem");
    assert_string_equal(facts.auth_backend, "silly");
    assert_string_equal(facts.host, "");
    facts = parse_valid(VERSION_LINE S3_LINE HTTP_LINE "auth: {none: {}}\n");
    assert_string_equal(facts.auth_backend, "");
    /* Without a scheme the endpoint defaults to https, as in the driver. */
    assert_string_equal(facts.s3_url, "https://127.0.0.1:9000");
    facts = parse_valid(
        VERSION_LINE
        "storage: {s3: {bucket: b, region: eu-west-1}}\nhttp: {addr: \":5000\", secret: ~, "
        "tls: {certificate: , key: null}}\n");
    assert_string_equal(facts.s3_url, "");
    assert_false(facts.has_http_secret || facts.uses_tls);
    /* Only the first YAML document is used. */
    facts =
        parse_valid(VERSION_LINE S3_LINE HTTP_LINE "---\nversion: 0.2\nhttp: {addr: nonsense}\n");
    assert_int_equal(facts.port, 5000);
    /* This configuration refers to no files. */
    assert_int_equal(facts.referenced_files_bytes, 0);
}

#define WITH_ROLES_AND_HEADERS                                                                                             \
    VERSION_LINE S3_LINE                                                                                                   \
        "auth: {token: {realm: 'http://a:5002/token', service: regha-issuer, issuer: regha-issuer, rootcertbundle: /a}}\n" \
        "http:\n  addr: :5000\n  headers:\n"

static void test_extracts_only_usable_cors_headers(void **state)
{
    char text[2048];
    struct registry_config_info info = parse_valid(
        WITH_ROLES_AND_HEADERS "    X-Content-Type-Options: [nosniff]\n"
                               "    Access-Control-Allow-Origin: ['*']\n"
                               "    Access-Control-Allow-Origin: ['https://ui:8443']\n"
                               "    Access-Control-Max-Age: []\n"
                               "    access-control-allow-headers: [Authorization, Accept]\n");

    (void)state;
    assert_string_equal(info.cors_headers, "Access-Control-Allow-Origin:https://ui:8443\n"
                                           "access-control-allow-headers:Authorization,Accept\n");
    info = parse_valid(WITH_ROLES_AND_HEADERS "    Access-Control-A: [\"a\\nOther: b\"]\n");
    assert_string_equal(info.cors_headers, "");
    info = parse_valid(WITH_ROLES_AND_HEADERS "    Access-Control-Allow-Origin: ['null']\n"
                                              "    Access-Control-Allow-Credentials: [true]\n");
    assert_string_equal(info.cors_headers, "");
    snprintf(text, sizeof(text), WITH_ROLES_AND_HEADERS "    Access-Control-A: [a%0800d]\n", 0);
    info = parse_valid(text);
    assert_string_equal(info.cors_headers, "");
    assert_non_null(memmem(info.warnings, info.warnings_bytes, "browsers", strlen("browsers")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_extracts_only_usable_cors_headers),
        cmocka_unit_test(test_reports_invalid_configs),
        cmocka_unit_test(test_limits_size_depth_and_alias_expansion),
        cmocka_unit_test(test_parses_distribution_2_config),
        cmocka_unit_test(test_parses_distribution_3_config),
        cmocka_unit_test(test_derives_tls_server_name),
        cmocka_unit_test(test_accepts_alternative_notations),
        cmocka_unit_test(test_resolves_aliases_and_merge_keys),
        cmocka_unit_test(test_flags_unknown_storage_driver),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
