/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storage model. storage_test.py compares the S3 settings with real registries. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/distribution/registry_yaml.h"

#define HEAD "version: 0.1\nhttp: {addr: ':5000'}\n"
#define S3(options)                                                                                \
    HEAD "storage: {s3: {region: us-east-1, bucket: b, accesskey: a, secretkey: s, " options "}}\n"
#define NAMED    "regionendpoint: 'http://store:9000', "
#define ENV(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct registry_config_info facts;
static struct registry_storage storage;
static struct err err;

static int try_resolve(const char *yaml, const char *const *environment, int release)
{
    const struct registry_config_source source = {yaml, strlen(yaml), environment, release};

    return registry_yaml_parse_with_environment(&source, &facts, &storage, &err);
}

static void resolve(const char *yaml, const char *const *environment, int release)
{
    if (try_resolve(yaml, environment, release) < 0)
        fail_msg("%s", err.text);
}

static void facts_include_the_environment(void **unused)
{
    (void)unused;
    resolve(HEAD "storage: inmemory\n",
            ENV("REGISTRY_STORAGE_S3_BUCKET=images", "REGISTRY_STORAGE_S3_REGION=r",
                "REGISTRY_STORAGE=s3", "REGISTRY_STORAGE_S3_REGIONENDPOINT=store:9000",
                "REGISTRY_STORAGE_S3_SECURE=false", "REGISTRY_STORAGE_CACHE_LAYERINFO=inmemory",
                "REGISTRY_PROXY_REMOTEURL=https://remote"),
            2);
    assert_string_equal(facts.bucket, "images");
    assert_string_equal(facts.s3_url, "http://store:9000");
    assert_true(facts.has_inmemory_cache && facts.is_pull_through_cache &&
                storage.is_pull_through_cache);
    assert_false(facts.is_storage_accessible);
    assert_non_null(strstr(storage.inaccessible_reason, "instance role"));
}

static void errors_name_the_variable_but_not_the_value(void **unused)
{
    (void)unused;
    assert_int_equal(try_resolve(S3(""), ENV("REGISTRY_STORAGE_S3_SECRETKEY=*hidden"), 0), -EINVAL);
    assert_non_null(strstr(err.text, "REGISTRY_STORAGE_S3_SECRETKEY: "));
    assert_null(strstr(err.text, "hidden"));
    assert_int_equal(try_resolve(S3(""), ENV("REGISTRY_STORAGE_S3_SECURE=hidden"), 0), -EINVAL);
    assert_string_equal(err.text,
                        "REGISTRY_STORAGE_S3_SECURE: storage.s3.secure: must be true or false");
}

/* Otherwise a derived variable would remove its own cause, and old nodes would disagree. */
static void bundle_inputs_ignore_the_environment(void **unused)
{
    (void)unused;
    resolve(S3("regionendpoint: 'http://127.0.0.1:9000'"),
            ENV("REGISTRY_STORAGE_REDIRECT_DISABLE=true", "REGISTRY_HTTP_SECRET=derived",
                "REGISTRY_REDIS_TLS_KEY={bundle}/1-key"),
            3);
    assert_string_equal(facts.download_redirect_target.host, "127.0.0.1");
    assert_false(facts.has_explicit_redirect_setting || facts.has_http_secret);
    assert_int_equal(facts.referenced_files_bytes, 0);
    resolve(S3(""), ENV("REGISTRY_STORAGE_S3_REGIONENDPOINT=http://127.0.0.1:9000"), 2);
    assert_int_equal(facts.download_redirect_target.kind, REGISTRY_ENDPOINT_NONE);
    assert_non_null(strstr(facts.warnings, "clients cannot follow redirects"));
}

#define KEPT(http, storage, options)                                                               \
    "version: 0.1\nhttp: {addr: ':5000', " http "}\nstorage: {" storage                            \
    "s3: {region: us-east-1, bucket: b, accesskey: a, secretkey: s, " options "}}\n"
#define TLS             "tls: {certificate: /c, key: /k}"
#define MIDDLEWARE(url) "middleware: {storage: [{name: redirect, options: {baseurl: '" url "'}}]}\n"
#define PROXY                                                                                      \
    "auth: {token: {realm: 'https://r/auth/token', service: regha-issuer, issuer: regha-issuer, "  \
    "rootcertbundle: /b, port: 5002}}\n"

static void redirects_that_leave_tls_are_found(void **unused)
{
    constexpr auto none = REGISTRY_PLAIN_REDIRECT_NONE;
    constexpr auto by_default = REGISTRY_PLAIN_REDIRECT_BY_DEFAULT;
    constexpr auto requested = REGISTRY_PLAIN_REDIRECT_REQUESTED;
    static const struct {
        const char *yaml, *variable;
        enum registry_plain_redirect with_version_2, with_version_3;
    } rows[] = {
        {KEPT("", "", NAMED), NULL, none, none},
        {KEPT(TLS, "", NAMED), NULL, by_default, by_default},
        {KEPT("host: 'https://r'", "", NAMED), NULL, by_default, by_default},
        {KEPT("headers: {X-Regha-Proxy: ['https://r']}", "", NAMED), NULL, by_default, by_default},
        {KEPT("", "", NAMED) PROXY, NULL, by_default, by_default},
        {KEPT(TLS, "", "regionendpoint: 'store:9000', secure: false"), NULL, by_default,
         by_default},
        {KEPT(TLS, "", "regionendpoint: 'store:9000'"), NULL, none, none},
        {KEPT(TLS, "", "regionendpoint: 'https://store', secure: false"), NULL, none, none},
        {KEPT(TLS, "", "secure: false"), NULL, by_default, by_default},
        {KEPT(TLS, "", ""), NULL, none, none},
        {KEPT(TLS, "", ""), "REGISTRY_STORAGE_S3_REGIONENDPOINT=http://s", by_default, by_default},
        {KEPT(TLS, "redirect: {disable: true}, ", NAMED), NULL, none, none},
        {KEPT(TLS, "redirect: {disable: false}, ", NAMED), NULL, requested, requested},
        {KEPT(TLS, "", NAMED), "REGISTRY_STORAGE_REDIRECT_DISABLE=false", requested, requested},
        {KEPT(TLS, "", NAMED), "REGISTRY_STORAGE_REDIRECT_DISABLE=true", none, none},
        {KEPT(TLS, "", NAMED "redirectendpoint: 'https://cdn'"), NULL, by_default, none},
        {KEPT(TLS, "", NAMED "redirectendpoint: 'http://cdn'"), NULL, by_default, requested},
        {KEPT(TLS, "", NAMED) MIDDLEWARE("https://cdn"), NULL, none, none},
        {KEPT(TLS, "", NAMED) MIDDLEWARE("http://cdn"), NULL, requested, requested},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        for (int version = 2; version <= 3; version++) {
            resolve(rows[i].yaml, ENV(rows[i].variable), version);
            if (facts.plain_redirect !=
                (version == 2 ? rows[i].with_version_2 : rows[i].with_version_3))
                fail_msg("row %zu with version %d: %d", i, version, facts.plain_redirect);
        }
    }
}

static void unknown_version_is_reported_only_if_it_matters(void **unused)
{
    (void)unused;
    resolve(S3(NAMED), NULL, 0);
    assert_true(!storage.version_dependent_setting && !storage.s3.use_virtual_hosted_style);
    resolve(S3(NAMED), NULL, 3);
    assert_true(!storage.version_dependent_setting && storage.s3.use_virtual_hosted_style);
    resolve(S3(NAMED), NULL, 2);
    assert_true(!storage.version_dependent_setting && !storage.s3.use_virtual_hosted_style);
    resolve(S3(NAMED "forcepathstyle: true"), NULL, 0);
    assert_null(storage.version_dependent_setting);
    resolve(S3("regionendpoint: 'http://192.0.2.1'"), NULL, 0);
    assert_true(!storage.version_dependent_setting && !storage.s3.use_virtual_hosted_style);
    resolve(S3("skipverify: true"), ENV("https_proxy=proxy:3128"), 0);
    assert_non_null(strstr(storage.version_dependent_setting, "skipverify"));
}

static void redis_includes_the_environment(void **unused)
{
    static const char yaml[] =
        HEAD "storage: {inmemory: , cache: {blobdescriptor: redis}}\n"
             "redis: {addr: 'old:1', addrs: ['new:1'], password: p, db: 1}\n";

    (void)unused;
    resolve(yaml, NULL, 0);
    assert_string_equal(storage.version_dependent_setting, "the redis section");
    resolve(yaml, ENV("REGISTRY_REDIS_DB=010", "REGISTRY_REDIS_addr=ignored:1"), 2);
    assert_string_equal(storage.redis.address, "old:1");
    assert_string_equal(storage.redis.password, "p");
    assert_string_equal(storage.redis.database, "8");
    resolve(yaml, ENV("REGISTRY_REDIS_OPTIONS_DB=2", "REGISTRY_REDIS={addrs: ['other:1']}"), 3);
    assert_string_equal(storage.redis.address, "other:1");
    assert_string_equal(storage.redis.password, "");
    assert_string_equal(storage.redis.database, "2");
    assert_true(storage.redis.is_standalone_without_tls);
    resolve(yaml, ENV("REGISTRY_REDIS_ADDRS=['a:1', 'b:1']"), 3);
    assert_false(storage.redis.is_standalone_without_tls);
}

static void directory_follows_the_driver(void **unused)
{
    (void)unused;
    resolve(HEAD "storage: filesystem\n", NULL, 0);
    assert_string_equal(facts.root_directory, "/var/lib/registry");
    resolve(HEAD "storage: filesystem\n", ENV("REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY=''"), 0);
    assert_string_equal(storage.directory, "/");
    resolve(HEAD "storage: filesystem\n", ENV("REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY="), 0);
    assert_non_null(strstr(storage.inaccessible_reason, "absolute path"));
}

static void proxy_use_follows_no_proxy(void **unused)
{
    (void)unused;
    resolve(S3(NAMED), ENV("HTTP_PROXY=proxy:3128", "NO_PROXY=store:9001"), 2);
    assert_true(facts.s3_uses_http_proxy);
    resolve(S3(NAMED), ENV("HTTP_PROXY=proxy:3128", "NO_PROXY=store:9000"), 2);
    assert_false(facts.s3_uses_http_proxy);
    resolve(S3(NAMED), ENV("HTTPS_PROXY=proxy:3128"), 2);
    assert_false(facts.s3_uses_http_proxy);
}

static void an_alias_is_not_modified(void **unused)
{
    (void)unused;
    resolve(HEAD "storage: {s3: &a {region: us-east-1, bucket: b}, cache: *a}\n",
            ENV("REGISTRY_STORAGE_CACHE_BUCKET=other"), 0);
    assert_string_equal(storage.s3.bucket, "b");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(facts_include_the_environment),
        cmocka_unit_test(errors_name_the_variable_but_not_the_value),
        cmocka_unit_test(bundle_inputs_ignore_the_environment),
        cmocka_unit_test(redirects_that_leave_tls_are_found),
        cmocka_unit_test(unknown_version_is_reported_only_if_it_matters),
        cmocka_unit_test(redis_includes_the_environment),
        cmocka_unit_test(directory_follows_the_driver),
        cmocka_unit_test(proxy_use_follows_no_proxy),
        cmocka_unit_test(an_alias_is_not_modified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
