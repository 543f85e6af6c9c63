/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What adopt reads from an old registry's variables, its container, its unit and its nginx. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/names.h"
#include "supervisord/tools/setup/adopt/reply.h"
#include "supervisord/tools/setup/adopt/source/config.h"
#include "supervisord/tools/setup/adopt/source/nginx.h"
#include "supervisord/tools/setup/adopt/source/starter.h"

#define assert_contains(text, part)                                                                \
    do {                                                                                           \
        if (!strstr(text, part))                                                                   \
            fail_msg("\"%s\" lacks \"%s\"", text, part);                                           \
    } while (0)

/* Settings. */

#define IMAGE_CONFIG                                                                               \
    "version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: /var/lib/registry\n"                \
    "http:\n  addr: :5000\n  headers:\n    X-Content-Type-Options: [nosniff]\n"

static int parse_config(const char *const *environment, struct setup_source_config *config,
                        struct err *err)
{
    const struct registry_config_source source = {IMAGE_CONFIG, strlen(IMAGE_CONFIG), environment,
                                                  0};

    return setup_source_config_parse(&source, "/srv", config, err);
}

static void test_variables_override_the_file(void **unused)
{
    static const char *const environment[] = {"REGISTRY_AUTH_HTPASSWD_PATH=/auth/htpasswd",
                                              "REGISTRY_AUTH=htpasswd",
                                              "REGISTRY_AUTH_HTPASSWD_REALM=Registry Realm",
                                              "REGISTRY_HTTP_ADDR=0.0.0.0:443",
                                              "REGISTRY_HTTP_SECRET=: {not YAML",
                                              "REGISTRY_HTTP_TLS_CERTIFICATE=certs/site.crt",
                                              "REGISTRY_HTTP_TLS_KEY=/certs/site.key",
                                              "REGISTRY_PORT_5000_TCP=tcp://192.0.2.1:5000",
                                              "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY=/data",
                                              NULL};
    CLEANUP(setup_source_config_fini) struct setup_source_config config = {.arena = NULL};
    struct err err;

    (void)unused;
    assert_int_equal(parse_config(environment, &config, &err), 0);
    assert_int_equal(config.info.port, 443);
    assert_string_equal(config.info.htpasswd_path, "/auth/htpasswd");
    assert_string_equal(config.info.certificate_path, "/srv/certs/site.crt");
    assert_string_equal(config.storage.directory, "/data");
}

static void test_settings_that_clients_notice_are_carried_over(void **unused)
{
    static const char *const environment[] = {
        "REGISTRY_HTTP_HEADERS_Access-Control-Allow-Origin=['https://ui.example.org']",
        "REGISTRY_NOTIFICATIONS_ENDPOINTS=- name: \"a \\\"b\\\"\"\n  url: http://ci.example.org\n  threshold: 5\n",
        "REGISTRY_LOG_LEVEL=debug", "REGISTRY_LOG_ACCESSLOG_DISABLED=false", NULL};
    CLEANUP(setup_source_config_fini) struct setup_source_config config = {.arena = NULL};
    CLEANUP(cleanup_free_string)
    char *text = strdup("storage:\n  delete:\n    enabled: true\nhttp:\n  addr: :5003\n");
    struct err err;

    (void)unused;
    assert_int_equal(parse_config(environment, &config, &err), 0);
    assert_int_equal(setup_source_config_carry_over(&config, &text, &err), 0);
    assert_string_equal(
        text,
        "storage:\n  delete:\n    enabled: false\nhttp:\n  addr: :5003\n  headers:\n"
        "    X-Content-Type-Options: [\"nosniff\"]\n"
        "    access-control-allow-origin: [\"https://ui.example.org\"]\n"
        "notifications:\n"
        "  endpoints: [{\"name\": \"a \\\"b\\\"\", \"url\": \"http://ci.example.org\", \"threshold\": 5}]\n"
        "log:\n  accesslog:\n    disabled: false\n");
}

static void test_other_settings_are_refused_with_the_reason(void **unused)
{
    static const char *const cases[][2] = {
        {"REGISTRY_PROXY_REMOTEURL=https://registry.example.org", "pull-through cache"},
        {"REGISTRY_HTTP_NET=unix", "Unix socket"},
        {"REGISTRY_HTTP_TLS_CLIENTCAS=[/certs/ca.crt]", "client certificates"},
        {"REGISTRY_HTTP_TLS_LETSENCRYPT_CACHEFILE=/cache", "certbot"},
        {"REGISTRY_AUTH={silly: {realm: a, service: b}}", "neither htpasswd nor token"},
        {"REGISTRY_NOTIFICATIONS_ENDPOINTS_0_URL=http://hidden",
         "ENDPOINTS_0_URL cannot be converted"},
    };
    struct err err;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP(setup_source_config_fini) struct setup_source_config config = {.arena = NULL};

        assert_int_equal(parse_config((const char *[]){cases[i][0], NULL}, &config, &err),
                         -ENOTSUP);
        assert_contains(err.text, cases[i][1]);
        assert_null(strstr(err.text, "hidden"));
    }
}

/* Containers. */

static void test_a_docker_container_shows_its_mounts_and_ports(void **unused)
{
    static const char text[] =
        "[{\"Name\": \"/registry\", \"State\": {\"Pid\": 42},"
        " \"HostConfig\": {\"RestartPolicy\": {\"Name\": \"always\"}},"
        " \"Mounts\": [{\"Type\": \"bind\", \"Source\": \"/srv\", \"Destination\": \"/var/lib\"},"
        "  {\"Type\": \"volume\", \"Driver\": \"local\", \"Source\": \"/v/_data\", \"Destination\": \"/var/lib/registry\","
        "   \"Name\": \"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}],"
        " \"NetworkSettings\": {\"Networks\": {\"bridge\": {\"IPAddress\": \"172.17.0.2\"}}, \"Ports\": {\"443/tcp\": null,"
        "  \"5000/tcp\": [{\"HostIp\": \"127.0.0.1\", \"HostPort\": \"5001\"}, {\"HostIp\": \"0.0.0.0\", \"HostPort\": \"443\"}]}}}]";
    CLEANUP(setup_inspect_fini) struct setup_inspect container = {.document = NULL};
    struct setup_inspect_mount mount;
    const char *host;
    struct err err;

    (void)unused;
    assert_int_equal(setup_inspect_parse(text, &container, &err), 0);
    assert_string_equal(container.name, "registry");
    assert_string_equal(container.restart_policy, "always");
    assert_true(setup_inspect_find_mount(&container, "/var/lib/registry", &mount) &&
                mount.is_anonymous_volume);
    assert_string_equal(mount.host_path, "/v/_data");
    assert_true(setup_inspect_find_mount(&container, "/var/lib/registry2/a", &mount));
    assert_string_equal(mount.host_path, "/srv/registry2/a");
    assert_false(setup_inspect_find_mount(&container, "/etc/config.yml", &mount));
    assert_int_equal(setup_inspect_find_published_port(&container, 5000, &host), 443);
    assert_string_equal(host, "");
    assert_int_equal(setup_inspect_find_published_port(&container, 443, &host), 0);
    assert_true(setup_inspect_has_address(&container, "172.17.0.2"));
}

static void test_only_a_unit_that_starts_the_container_counts(void **unused)
{
    static const char *const starting[] = {
        "argv[]=/usr/bin/docker run --rm --name registry registry:2 ; ignore_errors=no",
        "argv[]=docker run --name=registry registry:2 ;",
        "argv[]=/usr/bin/docker start -a registry ;",
        "argv[]=/bin/sh -c exec docker run --name 'registry' registry:2 ;"};
    static const char *const others[] = {
        "argv[]=/usr/bin/docker run --name ui --link registry --network=registry ui ;",
        "argv[]=/usr/bin/docker run --name registry2 registry ;",
        "argv[]=/usr/bin/docker exec registry gc ;", "argv[]=/usr/bin/podman start registry ;",
        "argv[]=/usr/bin/docker start ui ; argv[]=/bin/echo registry ;"};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(starting); i++)
        assert_true(setup_starter_starts_container(starting[i], "docker", "registry"));
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        assert_false(setup_starter_starts_container(others[i], "docker", "registry"));
}

/* nginx. */

#define TLS                                                                                        \
    "listen 443 ssl; server_name r.example.org; ssl_certificate c.pem; ssl_certificate_key /k.pem;"
#define LOGIN "auth_basic \"Our {registry};\"; auth_basic_user_file users; # allow all;\n"
#define PASS  "proxy_pass http://backend;"

static bool is_registry(const void *owner, const char *host, uint16_t port)
{
    (void)owner;
    return strcmp(host, "127.0.0.1") == 0 && port == 5000;
}

static int inspect_site(struct setup_losses *losses, const char *in_main_file,
                        const char *in_site_file, struct setup_nginx_site *site, struct err *err)
{
    const struct setup_nginx_directive *root;
    char dump[2048];

    snprintf(dump, sizeof(dump),
             "# configuration file /etc/nginx/nginx.conf:\n"
             "http { upstream backend { server 127.0.0.1:5000; } include sites/*; %s }\n\n"
             "# configuration file /etc/nginx/sites/registry:\n%s\n",
             in_main_file, in_site_file);
    const int r = setup_nginx_syntax_parse(dump, losses->arena, &root, err);
    return r < 0 ? r
                 : setup_nginx_find_site(root, &(struct setup_nginx_backend){NULL, is_registry},
                                         losses, site, err);
}

static int find_site(void **arena, const char *in_main_file, const char *in_site_file,
                     struct setup_nginx_site *site, struct err *err)
{
    return inspect_site(&(struct setup_losses){.arena = *arena}, in_main_file, in_site_file, site,
                        err);
}

static void test_tuning_in_the_http_block_is_no_rule(void **arena)
{
    static const char tuning[] =
        "limit_req_log_level warn; limit_conn_log_level warn; msie_padding off; aio_write on; "
        "if_modified_since before; postpone_output 1460; connection_pool_size 512; "
        "request_pool_size 8k; source_charset utf-8; recursive_error_pages on; "
        "grpc_read_timeout 300s;";
    struct setup_losses losses = {.arena = *arena};
    struct setup_nginx_site site;
    struct err err;

    assert_int_equal(
        inspect_site(&losses, tuning, "server { " TLS "location / { " PASS "} }", &site, &err), 1);
    assert_true(setup_losses_has(&losses, SETUP_LOSS_FEATURE));
    assert_false(setup_losses_has(&losses, SETUP_LOSS_RULE));
}

static void test_every_loss_is_listed(void **arena)
{
    /* The http block, the server block, and the losses. "!" marks a rule. */
    static const char *const cases[][3] = {
        {"sendfile on; types { text/html html; } gzip on;", LOGIN "location / { " PASS " }", ""},
        {"",
         "location / { root /www; } location /v2/ { allow 10.0.0.1; deny all; limit_except GET { " LOGIN
         "} " PASS "}",
         "location /|!allow 10.0.0.1|!deny all|!limit_except GET, with auth_basic_user_file users"},
        {"geo $realm { default on; }",
         "auth_basic $realm; auth_basic_user_file u; location / { " PASS "}",
         "!auth_basic $realm, so only some requests need a login"},
        {"map $host $b { default backend; }", "location / { deny all; proxy_pass http://$b; }",
         "proxy_pass http://$b|!deny all"},
        {"", "set $b 127.0.0.1; location / { proxy_pass http://$b:5000; }",
         "set $b|proxy_pass http://$b:5000"},
        {"", "listen 8443 ssl; listen [::]:443 ssl proxy_protocol; location / { " PASS "}",
         "listen 8443 ssl|listen [::]:443 ssl proxy_protocol"},
        {"server { listen 81; location / { deny all; " PASS "} }", "location / { " PASS "}",
         "a further site for the registry, on port 81|!deny all"},
        {"passenger_root /a; lua_package_path b;", "location / { proxy_store off; " PASS "}", ""},
        {"rewrite_by_lua_file a; ssl_crl b; MainRule c; other { d; }", "location / { " PASS "}",
         "!rewrite_by_lua_file a|!ssl_crl b|!MainRule c|!other, with d "},
        {"proxy_set_header Authorization a;", "location / { msie_padding off; " PASS "}",
         "!msie_padding off|!proxy_set_header Authorization"},
        {"auth_gss on;", "location / { proxy_method GET; " PASS "}",
         "!proxy_method GET|!auth_gss on"},
        {"", "if ($http_token != secret) { return 403; } location / { " PASS "}",
         "!if ($http_token, with return 403"},
    };
    struct setup_nginx_site site;
    char server[1024], text[1024];
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct setup_losses losses = {.arena = *arena};
        struct strbuf list = strbuf_from_buffer(text, sizeof(text));

        snprintf(server, sizeof(server), "server { " TLS " %s }", cases[i][1]);
        assert_int_not_equal(inspect_site(&losses, cases[i][0], server, &site, &err), 0);
        for (const struct setup_loss *loss = losses.first; loss; loss = loss->next)
            strbuf_add_item(&list, "|", "%s%s", loss->kind == SETUP_LOSS_RULE ? "!" : "",
                            strchr(loss->text, ' ') + 1);
        assert_string_equal(text, cases[i][2]);
    }
}

static void test_only_the_code_proves_that_a_proxy_reaches_the_cluster(void **unused)
{
    static const struct {
        struct setup_adopt_reply reply;
        enum setup_adopt_reply_verdict verdict;
    } cases[] = {
        {{401, .has_code = true}, SETUP_ADOPT_REPLY_FROM_CLUSTER},
        {{503, .has_code = true}, SETUP_ADOPT_REPLY_NO_BACKEND},
        {{401, .has_api_header = true}, SETUP_ADOPT_REPLY_NEEDS_LOGIN},
        {{401, .body = "{\"errors\":[{\"code\":\"UNAUTHORIZED\""}, SETUP_ADOPT_REPLY_FROM_REGISTRY},
        {{200, .body = "{}"}, SETUP_ADOPT_REPLY_FROM_REGISTRY},
        {{200, .body = "<html>"}, SETUP_ADOPT_REPLY_OTHER_SITE},
        {{.status = 403}, SETUP_ADOPT_REPLY_DENIED},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(setup_adopt_reply_classify(&cases[i].reply), cases[i].verdict);
}

static void test_a_site_with_tls_and_a_login_is_replaced(void **arena)
{
    struct setup_nginx_site site = {.file = NULL};
    struct err err;

    assert_int_equal(
        find_site(
            arena, "server { listen 80; }",
            "server { listen 80; server_name r.example.org; return 301 https://$host; }"
            "server { " TLS LOGIN " location ~ /\\.well-known { root /var/www; } location /v2/ {"
            " if ($http_user_agent ~ \"^(docker\\/1\\.(3|4))|Go \") { return 404; } " PASS " } }",
            &site, &err),
        1);
    assert_int_equal(site.port, 443);
    assert_string_equal(site.name, "r.example.org");
    assert_string_equal(site.certificate_path, "/etc/nginx/c.pem");
    assert_string_equal(site.users_path, "/etc/nginx/users");
    assert_int_equal(site.removal, SETUP_NGINX_REMOVAL_OF_FILE);

    assert_int_equal(find_site(arena,
                               "server { " LOGIN " location / { auth_basic off; " PASS " } }", "",
                               &site, &err),
                     1);
    assert_true(site.port == 80 && !site.users_path && !site.certificate_path);
    assert_int_equal(site.removal, SETUP_NGINX_REMOVAL_OF_SERVICE);
    assert_int_equal(find_site(arena, "server { " TLS " location / { " PASS " } }",
                               "server { listen 8080; }", &site, &err),
                     1);
    assert_int_equal(site.removal, SETUP_NGINX_REMOVAL_BY_HAND);
    assert_int_equal(find_site(arena, "",
                               "server { location / { proxy_pass http://127.0.0.1:8080; } }", &site,
                               &err),
                     0);
}

static void test_a_site_that_does_more_is_refused(void **arena)
{
    static const char *const cases[][3] = {
        {"", "location / { allow 10.0.0.0/8; " PASS " }", "allow"},
        {"", "ssl_verify_client on; location / { " PASS " }", "ssl_verify_client"},
        {"", "location / { if ($http_user_agent !~ ours) { return 403; } " PASS " }", "if"},
        {"", "location / { if ($http_user_agent != ours) { return 403; } " PASS " }", "if"},
        {"deny all;", "location / { " PASS " }", "deny"},
        {"", "location / { limit_except GET { " LOGIN " } " PASS " }", "limit_except"},
        {"", "location / { if ($request_method = DELETE) { return 403; } " PASS " }", "if"},
        {"", "ssl_client_certificate ca.pem; location / { " PASS " }", "ssl_client_certificate"},
        {"", "location / { " PASS " } location /v2/private/ { " LOGIN PASS " }", "/v2/private/"},
        {"", "location / { " PASS " } location /v2/_catalog { return 403; }", "_catalog"},
        {"", "location /v2/ { " PASS " } location / { proxy_pass http://ui; }", "location /"},
        {"", "location / { proxy_set_header Authorization \"Basic abc\"; " PASS " }",
         "Authorization"},
        {"server { listen [::]:443 ssl; }", "location / { " PASS " }", "another site on port 443"},
    };
    struct setup_nginx_site site;
    char server[1024];
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        snprintf(server, sizeof(server), "server { " TLS " %s }", cases[i][1]);
        assert_int_equal(find_site(arena, cases[i][0], server, &site, &err), -ENOTSUP);
        assert_contains(err.text, cases[i][2]);
    }
    assert_int_equal(find_site(arena, "", "include sites/*;", &site, &err), -EINVAL);
    assert_contains(err.text, "nested too deeply");
}

static int create_arena(void **arena)
{
    return (*arena = arena_new()) ? 0 : -1;
}

static int free_arena(void **arena)
{
    arena_free(*arena);
    return 0;
}

static void test_renewal_keeps_the_names_of_the_site_only(void **unused)
{
    static const char *const site[] = {"a.test", "B.test",           "x.c.test", ".d.test",
                                       "_",      "uncertified.test", NULL};
    static const struct admin_ca_names certified = {
        {"a.test", "b.test", "*.c.test", "d.test", "x.d.test", "blog.test"}, 6};
    struct admin_ca_names names = {.count = 0};

    (void)unused;
    setup_adopt_names_add_common(site, &certified, &names);
    assert_int_equal(names.count, 5);
    assert_true(setup_adopt_names_cover(&names, "x.c.test"));
    assert_false(setup_adopt_names_cover(&names, "blog.test"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_renewal_keeps_the_names_of_the_site_only),
        cmocka_unit_test(test_variables_override_the_file),
        cmocka_unit_test(test_settings_that_clients_notice_are_carried_over),
        cmocka_unit_test(test_other_settings_are_refused_with_the_reason),
        cmocka_unit_test(test_a_docker_container_shows_its_mounts_and_ports),
        cmocka_unit_test(test_only_a_unit_that_starts_the_container_counts),
        cmocka_unit_test(test_a_site_with_tls_and_a_login_is_replaced),
        cmocka_unit_test(test_every_loss_is_listed),
        cmocka_unit_test(test_tuning_in_the_http_block_is_no_rule),
        cmocka_unit_test(test_only_the_code_proves_that_a_proxy_reaches_the_cluster),
        cmocka_unit_test(test_a_site_that_does_more_is_refused),
    };

    return cmocka_run_group_tests(tests, create_arena, free_arena);
}
