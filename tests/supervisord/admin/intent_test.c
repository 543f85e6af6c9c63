/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which changes the client check must not undo. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/admin/check/intent.h"
#include "supervisord/tools/admin/proxy/access.h"
#include "supervisord/tools/admin/revisions/rule.h"

static void rules_for_the_protocol_control_no_access(void **state)
{
    static const char *const texts[] = {
        "",
        "proxy_set_header X-Real-IP $remote_addr;",
        "add_header X-Robots-Tag noindex always;\r\n\tproxy_hide_header\nWWW-Authenticate ;",
        "add_header Strict-Transport-Security \"max-age=60; includeSubDomains\";",
        "# deny all; isn't needed\ngzip on; # allow",
        "location /v2/{proxy_set_header Host $host;proxy_pass https://$regha_upstream;}",
        "client_max_body_size 0; access_log syslog:server=unix:/dev/log,nohostname;",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (admin_proxy_access_may_be_controlled(texts[i]))
            fail_msg("%s", texts[i]);
}

static void any_other_rule_may_control_access(void **state)
{
    static const char *const texts[] = {
        "location ~ ^/v2/(?!$|team/) { return 404; }",
        "location /v2/internal/ { }",
        "location /v2/ { proxy_pass https://$regha_upstream/v2/team/; }",
        "location /v2/ { limit_except GET { deny all; } proxy_pass https://$regha_upstream; }",
        "gzip on; allow 10.0.0.1;",
        "rewrite ^/v2/internal/ /missing last;",
        "error_page 401 =404 /missing;",
        "set $regha_upstream issuer;",
        "proxy_method GET;",
        "client_max_body_size 1;",
        "proxy_set_header authorization '';",
        "proxy_hide_header Access-Control-Allow-Origin;",
        "include /etc/nginx/hidden.conf;",
        "\"deny\" all;",
        "add_header A b#c; deny all;",
        "add_header A \"#\"; deny all;",
        "add_header A it's; deny all; add_header B it's;",
        "add_header A \"\\\"\"; deny all; add_header B \"\\\"\";",
        "add_header A \"unfinished\\",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (!admin_proxy_access_may_be_controlled(texts[i]))
            fail_msg("%s", texts[i]);
}

static void settings_that_hide_images_or_close_ports_affect_access(void **state)
{
    (void)state;
    assert_true(admin_rule_affects_access("config.yml.http.headers.Access-Control-Allow-Origin"));
    assert_true(admin_rule_affects_access("config.yml.http.debug.addr"));
    assert_true(admin_rule_affects_access("config.yml.catalog.maxentries"));
    assert_true(admin_rule_affects_access("config.yml.storage.s3.rootdirectory"));
    assert_true(admin_rule_affects_access("config.yml.storage.s3.objectacl"));
    assert_true(admin_rule_affects_access("config.yml.storage.azure.container"));
    assert_true(admin_rule_affects_access("registries[hub].name"));
    assert_true(admin_rule_affects_access("metrics.port"));
    assert_false(admin_rule_affects_access("config.yml.http.headers.Content-Encoding"));
    assert_true(admin_rule_affects_access("registries[registry].store.reserve_mib"));
    assert_false(admin_rule_affects_access("config.yml.storage.s3.encrypt"));
    assert_false(admin_rule_affects_access("config.yml.middleware.storage"));
    assert_false(admin_rule_affects_access("registries[registry].command"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rules_for_the_protocol_control_no_access),
        cmocka_unit_test(any_other_rule_may_control_access),
        cmocka_unit_test(settings_that_hide_images_or_close_ports_affect_access),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
