/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first line is a scope and an X-Forwarded-For header, the rest an htpasswd file. */
#include <assert.h>
#include <fnmatch.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/htpasswd_fault.h"
#include "supervisord/issuer/forwarded.h"
#include "supervisord/issuer/grant.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Compares the matching with that of the C library, unless a pattern has its other wildcards. */
static void check_patterns(const struct htpasswd_rights *rights, const char *name, bool is_granted)
{
    char *patterns = strndup(rights->patterns, rights->patterns_length), *rest = patterns;
    bool is_matched = rights->patterns_length == 0;

    assert(patterns);
    const bool is_comparable = !strpbrk(patterns, "?[\\");
    for (const char *pattern; is_comparable && (pattern = strsep(&rest, ","));) {
        const char *sign = strchr(pattern, '=');
        const bool has_role =
            sign && htpasswd_parse_role(pattern, (size_t)(sign - pattern)) != HTPASSWD_ROLE_COUNT;

        is_matched |= fnmatch(has_role ? sign + 1 : pattern, name, 0) == 0;
    }
    assert(!is_comparable || is_matched == is_granted);
    free(patterns);
}

static bool contains(const struct htpasswd_rights *rights, const char *text)
{
    return memmem(rights->patterns, rights->patterns_length, text, strlen(text));
}

static void check_scope(const struct issuer_scope *scope, const char *users)
{
    static const struct issuer_desired_state settings = {.probe_repositories = "regha/probe"};
    const char *name = scope->name;
    struct htpasswd_entry user;

    assert(name[0] != '\0' && !strpbrk(name, " =+*,\"\\%\n") && !strstr(name, "/.") &&
           !strstr(name, "//"));
    assert(!(scope->actions & ISSUER_ACTION_CATALOG) || scope->actions == ISSUER_ACTION_CATALOG);
    assert(issuer_grant_decide(&settings, NULL, scope) == 0);
    while (htpasswd_next(&users, &user)) {
        const unsigned actions = issuer_grant_decide(&settings, &user, scope);
        const bool is_admin =
            user.rights.role == HTPASSWD_ROLE_ADMIN || contains(&user.rights, "admin=");
        const bool is_pusher =
            user.rights.role == HTPASSWD_ROLE_PUSH || contains(&user.rights, "push=");

        assert((actions & ~scope->actions) == 0);
        assert(!(actions & ISSUER_ACTION_PUSH) || is_pusher || is_admin);
        assert(!(actions & ISSUER_ACTION_DELETE) || is_admin);
        assert(!(actions & ISSUER_ACTION_CATALOG) || htpasswd_is_unlimited(&user.rights) ||
               contains(&user.rights, HTPASSWD_CATALOG_ITEM));
        if (htpasswd_has_name(&user, HTPASSWD_PROBE_USER))
            assert(actions == 0 ||
                   (actions == ISSUER_ACTION_PULL && strcmp(name, "regha/probe") == 0));
        else if (scope->actions & ISSUER_ACTION_PULL)
            check_patterns(&user.rights, name, actions != 0);
    }
}

static void check_forwarded_header(const char *text, size_t length)
{
    static const struct issuer_desired_state settings = {.trusted_proxy_count = 1,
                                                         .trusted_proxies = {{.family = AF_INET6}}};
    const struct address proxy = {AF_INET6, 128, {0xfd}}, other = {AF_INET, 32, {10}};
    char *header = strndup(text, length);

    assert(header);
    struct address client = issuer_forwarded_find_client(&settings, proxy, header);
    assert(client.family != 0 && !address_is_loopback(&client));
    client = issuer_forwarded_find_client(&settings, other, header);
    assert(address_is_same(&client, &other));
    free(header);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const uint8_t *newline = memchr(bytes, '\n', size);
    const size_t length = newline ? (size_t)(newline - bytes) : size;
    char *users = strndup((const char *)bytes + length, size - length);
    struct issuer_scopes scopes = {.count = 0};

    assert(users);
    check_forwarded_header((const char *)bytes, length);
    issuer_scope_parse((const char *)bytes, length, &scopes);
    for (size_t i = 0; i < scopes.count; i++)
        check_scope(&scopes.items[i], users);
    const struct htpasswd_fault fault = htpasswd_fault_find(users, strlen(users));
    assert(fault.reason ? fault.line > 0 : !fault.is_fatal);
    free(users);
    return 0;
}
