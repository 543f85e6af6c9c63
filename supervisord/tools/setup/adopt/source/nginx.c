/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/nginx.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/distribution/yaml_value.h"
#include "supervisord/tools/setup/adopt/source/nginx_names.h"

#define HTTP_PORT 80

#define FOR_EACH_CHILD(child, parent)                                                              \
    for (const struct setup_nginx_directive *child = (parent)->first_child; child;                 \
         child = child->next)

struct search {
    const struct setup_nginx_directive *root, *http;
    const struct setup_nginx_backend *backend;
    struct arena *arena;
    struct err *err;
    const struct setup_nginx_directive *server, *location;
    struct setup_losses *losses;
    bool is_refused;
};

static bool is(const struct setup_nginx_directive *directive, const char *name)
{
    return strcmp(directive->name, name) == 0;
}

static const struct setup_nginx_directive *find_child(const struct setup_nginx_directive *parent,
                                                      const char *name)
{
    FOR_EACH_CHILD (child, parent)
        if (is(child, name))
            return child;
    return NULL;
}

/* Returns the first argument of a directive that `block` has or inherits, or NULL. */
static const char *find_inherited(const struct setup_nginx_directive *block, const char *name)
{
    for (; block; block = block->parent) {
        const struct setup_nginx_directive *directive = find_child(block, name);

        if (directive)
            return directive->arguments[0];
    }
    return NULL;
}

static bool has_argument(const struct setup_nginx_directive *directive, const char *argument)
{
    for (size_t i = 0; i < SETUP_NGINX_SYNTAX_ARGUMENTS_MAX; i++)
        if (strcmp(directive->arguments[i], argument) == 0)
            return true;
    return false;
}

/* The arguments of other directives can be secrets, such as a token that a condition compares. */
static size_t count_printable_arguments(const struct setup_nginx_directive *directive)
{
    const bool is_public =
        yaml_value_is_choice("location limit_except listen", directive->name, true) ||
        strcmp(directive->arguments[0], "($request_method") == 0;

    return MIN(directive->argument_count, is_public ? SETUP_NGINX_SYNTAX_ARGUMENTS_MAX : 1U);
}

static void add_loss(const struct search *search, const struct setup_nginx_directive *directive,
                     enum setup_loss_kind kind)
{
    char text[ERR_TEXT_BYTES];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));

    strbuf_add(&line, directive->name);
    for (size_t i = 0; i < count_printable_arguments(directive); i++)
        strbuf_format(&line, " %s", directive->arguments[i]);
    FOR_EACH_CHILD (child, directive)
        if (kind == SETUP_LOSS_RULE &&
            (!setup_nginx_names_is_harmless(child->name) || is(child, "auth_basic_user_file")))
            strbuf_format(&line, ", with %s %s", child->name, child->arguments[0]);
    setup_losses_add(search->losses, kind, "%s: %s", directive->file, text);
}

static void refuse(struct search *search, const struct setup_nginx_directive *directive,
                   enum setup_loss_kind kind)
{
    add_loss(search, directive, kind);
    if (!search->is_refused)
        (void)err_set(search->err, ENOTSUP,
                      "nginx does more than TLS and a login: %s has \"%s %s\"", directive->file,
                      directive->name, directive->arguments[0]);
    search->is_refused = true;
}

/* The site. */

static bool names_registry(const struct search *search, const char *target)
{
    const struct setup_nginx_backend *backend = search->backend;
    struct registry_endpoint endpoint;

    if (!registry_endpoint_parse(target, &endpoint))
        return false;
    const uint16_t port = endpoint.port != 0 ? endpoint.port : endpoint.default_port;
    return backend->is_registry(backend->owner, endpoint.host, port != 0 ? port : HTTP_PORT);
}

static bool has_registry_as_server(const struct search *search,
                                   const struct setup_nginx_directive *upstream)
{
    FOR_EACH_CHILD (server, upstream)
        if (is(server, "server") && names_registry(search, server->arguments[0]))
            return true;
    return false;
}

static bool leads_to_registry(const struct search *search, const char *target)
{
    struct registry_endpoint endpoint;

    if (!registry_endpoint_parse(target, &endpoint))
        return false;
    FOR_EACH_CHILD (upstream, search->http)
        if (is(upstream, "upstream") && strcmp(upstream->arguments[0], endpoint.host) == 0)
            return has_registry_as_server(search, upstream);
    return names_registry(search, target);
}

/* Variables are not evaluated, so each value that `set` or `map` can give them counts. */
static bool assigns_registry(const struct search *search,
                             const struct setup_nginx_directive *directive, const char *target)
{
    if (is(directive, "set"))
        return strstr(target, directive->arguments[0]) &&
               leads_to_registry(search, directive->arguments[1]);
    if (!is(directive, "map") || !strstr(target, directive->arguments[1]))
        return false;
    FOR_EACH_CHILD (entry, directive)
        if (leads_to_registry(search, entry->arguments[0]))
            return true;
    return false;
}

static bool may_lead_to_registry(const struct search *search,
                                 const struct setup_nginx_directive *pass)
{
    const char *target = pass->arguments[0];
    const char *colon = strrchr(target, ':');
    const uint16_t port = colon ? url_parse_port(colon + 1, strspn(colon + 1, "0123456789")) : 0;

    for (const struct setup_nginx_directive *block = pass->parent; block; block = block->parent)
        FOR_EACH_CHILD (directive, block)
            if (assigns_registry(search, directive, target))
                return true;
    if (port != 0)
        return search->backend->is_registry(search->backend->owner, "127.0.0.1", port);
    return has_argument(pass->parent, "/v2/") || has_argument(pass->parent, "/v2");
}

static bool forwards_to_registry(const struct search *search,
                                 const struct setup_nginx_directive *location)
{
    if (!is(location, "location") && !is(location, "if") && !is(location, "limit_except"))
        return false;
    FOR_EACH_CHILD (child, location)
        if (forwards_to_registry(search, child))
            return true;
    const struct setup_nginx_directive *pass = find_child(location, "proxy_pass");
    return pass && (leads_to_registry(search, pass->arguments[0]) ||
                    (strchr(pass->arguments[0], '$') && may_lead_to_registry(search, pass)));
}

static bool is_server_of_registry(const struct search *search,
                                  const struct setup_nginx_directive *server)
{
    FOR_EACH_CHILD (location, server)
        if (forwards_to_registry(search, location))
            return true;
    return false;
}

/* Returns the `listen` with TLS, or else the first one, or NULL. */
static const struct setup_nginx_directive *find_listen(const struct setup_nginx_directive *server)
{
    FOR_EACH_CHILD (listen, server)
        if (is(listen, "listen") && has_argument(listen, "ssl"))
            return listen;
    return find_child(server, "listen");
}

static bool uses_tls(const struct setup_nginx_directive *server)
{
    const struct setup_nginx_directive *listen = find_listen(server);
    const char *former_switch = find_inherited(server, "ssl");

    return (listen && has_argument(listen, "ssl")) ||
           (former_switch && strcmp(former_switch, "on") == 0);
}

static uint16_t get_port(const struct setup_nginx_directive *listen)
{
    const char *address = listen ? listen->arguments[0] : "";
    const char *colon = strrchr(address, ':');
    const char *digits = colon ? colon + 1 : address;
    const uint16_t port = url_parse_port(digits, strlen(digits));

    return port != 0 ? port : HTTP_PORT;
}

static const char *get_host(const struct setup_nginx_directive *listen)
{
    const char *address = listen ? listen->arguments[0] : "";
    const bool is_wildcard = address[strspn(address, "0123456789")] == '\0' || address[0] == '*' ||
                             string_has_prefix(address, "0.0.0.0") ||
                             string_has_prefix(address, "[::]");

    return is_wildcard ? "" : address;
}

/* Of a site with TLS and one without, clients use the first. */
static void find_server(struct search *search)
{
    FOR_EACH_CHILD (server, search->http) {
        if (!is(server, "server") || !is_server_of_registry(search, server))
            continue;
        if (search->server && uses_tls(search->server) == uses_tls(server)) {
            (void)err_set(search->err, ENOTSUP,
                          "nginx has several sites for the registry, in %s and %s",
                          search->server->file, server->file);
            search->is_refused = true;
        } else if (!search->server || uses_tls(server)) {
            search->server = server;
        }
    }
}

/* What the site does. */

static bool has_only_return(const struct setup_nginx_directive *block)
{
    return block->first_child && is(block->first_child, "return") && !block->first_child->next;
}

/* Common recipes reject ancient clients, and redirect to HTTPS. */
static bool is_harmless_condition(const struct setup_nginx_directive *condition)
{
    const char *first = condition->arguments[strcmp(condition->arguments[0], "(") == 0];

    if (strstr(first, "$http_user_agent") && has_argument(condition, "!="))
        return false;
    return has_only_return(condition) && !has_argument(condition, "!~") &&
           !has_argument(condition, "!~*") &&
           yaml_value_is_choice("$http_user_agent $host $scheme", first + (first[0] == '('), true);
}

static bool is_harmless(const struct setup_nginx_directive *directive)
{
    if (is(directive, "if"))
        return is_harmless_condition(directive);
    if (is(directive, "proxy_set_header") &&
        strcasecmp(directive->arguments[0], "Authorization") == 0)
        return directive->arguments[1][0] == '\0' ||
               strcmp(directive->arguments[1], "$http_authorization") == 0;
    return setup_nginx_names_is_harmless(directive->name);
}

static enum setup_loss_kind classify(const struct setup_nginx_directive *directive)
{
    return setup_nginx_names_is_feature(directive->name) ? SETUP_LOSS_FEATURE : SETUP_LOSS_RULE;
}

/* Returns the path of a location, or "" if that is a regular expression. */
static const char *get_path(const struct setup_nginx_directive *location)
{
    if (location->argument_count == 1)
        return location->arguments[0];
    return location->arguments[0][0] == '~' ? "" : location->arguments[1];
}

static const char *find_users(const struct setup_nginx_directive *location)
{
    const char *realm = find_inherited(location, "auth_basic");

    return realm && strcmp(realm, "off") != 0 ? find_inherited(location, "auth_basic_user_file")
                                              : NULL;
}

static bool have_same_users(const struct setup_nginx_directive *a,
                            const struct setup_nginx_directive *b)
{
    const char *users_a = find_users(a), *users_b = find_users(b);

    return users_a && users_b ? strcmp(users_a, users_b) == 0 : users_a == users_b;
}

/* A variable turns the login off for some addresses or methods, or selects their users. */
static void check_login(const struct search *search, const struct setup_nginx_directive *location)
{
    const char *realm = find_inherited(location, "auth_basic"), *users = find_users(location);

    if (realm && strchr(realm, '$'))
        setup_losses_add(search->losses, SETUP_LOSS_RULE,
                         "%s: auth_basic %s, so only some requests need a login", location->file,
                         realm);
    if (users && strchr(users, '$'))
        setup_losses_add(search->losses, SETUP_LOSS_RULE, "%s: auth_basic_user_file %s",
                         location->file, users);
}

static void check_registry_location(struct search *search,
                                    const struct setup_nginx_directive *location)
{
    const struct setup_nginx_directive *pass = find_child(location, "proxy_pass");
    const char *new_path = pass ? url_split(pass->arguments[0]).path_and_query : "";
    const char *path = get_path(location);

    /* Older recipes have these for Docker 1.x. */
    if (yaml_value_is_choice("/_ping /v1/_ping", path, true))
        return;
    if (!yaml_value_is_choice("/ /v2 /v2/", path, true) ||
        (search->location && !have_same_users(search->location, location)))
        refuse(search, location, SETUP_LOSS_RULE);
    else
        search->location = location;
    if (pass &&
        (strchr(pass->arguments[0], '$') || (new_path[0] != '\0' && strcmp(new_path, path) != 0)))
        refuse(search, pass, SETUP_LOSS_FEATURE);
    check_login(search, location);
    FOR_EACH_CHILD (directive, location) {
        if (is(directive, "location") && forwards_to_registry(search, directive))
            check_registry_location(search, directive);
        if (!is_harmless(directive))
            refuse(search, directive, classify(directive));
    }
}

static bool is_harmless_location(const struct setup_nginx_directive *location)
{
    const char *path = get_path(location);

    return strstr(location->arguments[location->argument_count > 1], ".well-known") ||
           (path[0] != '\0' && !string_has_prefix(path, "/v2") && has_only_return(location));
}

/* A location that takes requests of the registry's API keeps them from the registry. */
static enum setup_loss_kind classify_location(const struct setup_nginx_directive *location)
{
    const char *path = get_path(location);
    const bool may_deny = find_child(location, "deny") || find_child(location, "return") ||
                          strstr(location->arguments[1], "v2");

    return string_has_prefix(path, "/v2") || (path[0] == '\0' && may_deny) ? SETUP_LOSS_RULE
                                                                           : SETUP_LOSS_FEATURE;
}

static void check_listen(const struct search *search, const struct setup_nginx_directive *listen)
{
    if (get_port(listen) != get_port(find_listen(listen->parent)) ||
        has_argument(listen, "proxy_protocol"))
        add_loss(search, listen, SETUP_LOSS_FEATURE);
}

static void check_server(struct search *search)
{
    FOR_EACH_CHILD (directive, search->server) {
        if (is(directive, "listen"))
            check_listen(search, directive);
        else if (forwards_to_registry(search, directive))
            check_registry_location(search, directive);
        else if (is(directive, "location") && !is_harmless_location(directive))
            refuse(search, directive, classify_location(directive));
        else if (!is(directive, "location") && !is_harmless(directive))
            refuse(search, directive, classify(directive));
    }
    if (!search->location && !search->is_refused)
        refuse(search, search->server, SETUP_LOSS_FEATURE);
}

/* The cluster has one port and one login, so a further site of the registry ends with its rules. */
static void check_further_server(const struct search *search,
                                 const struct setup_nginx_directive *server)
{
    struct search further = *search;

    setup_losses_add(search->losses, SETUP_LOSS_FEATURE,
                     "%s: a further site for the registry, on port %u", server->file,
                     get_port(find_listen(server)));
    further.server = server;
    further.is_refused = true; /* Keeps the reason of the main site. */
    if (uses_tls(server) != uses_tls(search->server))
        further.location = NULL;
    check_server(&further);
}

static void check_http_setting(const struct search *search,
                               const struct setup_nginx_directive *directive)
{
    if (directive->first_child || is(directive, "proxy_set_header") ||
        setup_nginx_names_is_feature(directive->name) ||
        setup_nginx_names_may_restrict(directive->name))
        add_loss(search, directive, classify(directive));
    else
        setup_losses_add(search->losses, SETUP_LOSS_FEATURE,
                         "%s: %s (check that it restricts no client)", directive->file,
                         directive->name);
}

static void check_http(struct search *search)
{
    FOR_EACH_CHILD (directive, search->http) {
        if (is(directive, "server")) {
            if (directive != search->server && is_server_of_registry(search, directive))
                check_further_server(search, directive);
        } else if (setup_nginx_names_is_restricting(directive->name)) {
            refuse(search, directive, SETUP_LOSS_RULE);
        } else if (!is_harmless(directive)) {
            check_http_setting(search, directive);
        }
    }
}

/* The other sites. */

static const char *get_name(const struct setup_nginx_directive *server)
{
    const struct setup_nginx_directive *name = find_child(server, "server_name");

    return name ? name->arguments[0] : "";
}

static bool listens_on(const struct setup_nginx_directive *server, uint16_t port)
{
    FOR_EACH_CHILD (listen, server)
        if (is(listen, "listen") && get_port(listen) == port)
            return true;
    return !find_child(server, "listen") && port == HTTP_PORT;
}

static int choose_removal(const struct search *search, struct setup_nginx_site *site)
{
    bool has_other_site = find_child(search->root, "stream") || find_child(search->root, "mail");
    bool has_own_file = search->server->is_file_optional;

    FOR_EACH_CHILD (server, search->http) {
        if (!is(server, "server") || server == search->server)
            continue;
        if (listens_on(server, site->port))
            return err_set(
                search->err, ENOTSUP,
                "nginx has another site on port %u, in %s, so the cluster cannot get that port here",
                site->port, server->file);
        const bool is_same_site =
            site->name[0] != '\0' && strcmp(get_name(server), site->name) == 0;
        has_other_site |= !is_same_site;
        has_own_file &= is_same_site || strcmp(server->file, site->file) != 0;
    }
    if (has_own_file)
        site->removal = SETUP_NGINX_REMOVAL_OF_FILE;
    else
        site->removal =
            has_other_site ? SETUP_NGINX_REMOVAL_BY_HAND : SETUP_NGINX_REMOVAL_OF_SERVICE;
    return 0;
}

static int resolve_file(const struct search *search, const char *path, const char **ret_path)
{
    if (!path || strchr(path, '$'))
        return err_set(search->err, ENOTSUP,
                       "%s does not name its certificate, key and users with fixed paths",
                       search->server->file);
    *ret_path = setup_nginx_syntax_resolve(search->root, path, search->arena);
    return *ret_path ? 0 : err_set(search->err, ENOMEM, "out of memory");
}

static int collect_names(const struct search *search, struct setup_nginx_site *site)
{
    size_t capacity = 1, count = 0;

    FOR_EACH_CHILD (directive, search->server)
        capacity += is(directive, "server_name") ? directive->argument_count : 0;
    const char **names = arena_allocate(search->arena, capacity, sizeof(*names));
    if (!names)
        return err_set(search->err, ENOMEM, "out of memory");
    FOR_EACH_CHILD (directive, search->server) {
        if (!is(directive, "server_name"))
            continue;
        for (size_t i = 0; i < directive->argument_count && i < SETUP_NGINX_SYNTAX_ARGUMENTS_MAX;
             i++)
            names[count++] = directive->arguments[i];
    }
    names[count] = NULL;
    site->names = names;
    return 0;
}

static int describe_site(const struct search *search, struct setup_nginx_site *site)
{
    const struct setup_nginx_directive *server = search->server;
    const char *users = find_users(search->location);
    int r = 0;

    *site = (struct setup_nginx_site){.file = server->file,
                                      .name = get_name(server),
                                      .host = get_host(find_listen(server)),
                                      .port = get_port(find_listen(server))};
    if (uses_tls(server))
        r = resolve_file(search, find_inherited(server, "ssl_certificate"),
                         &site->certificate_path);
    if (r == 0 && uses_tls(server))
        r = resolve_file(search, find_inherited(server, "ssl_certificate_key"), &site->key_path);
    if (r == 0 && users)
        r = resolve_file(search, users, &site->users_path);
    if (r == 0)
        r = collect_names(search, site);
    return r < 0 ? r : choose_removal(search, site);
}

int setup_nginx_find_site(const struct setup_nginx_directive *root,
                          const struct setup_nginx_backend *backend, struct setup_losses *losses,
                          struct setup_nginx_site *ret_site, struct err *err)
{
    struct search search = {root, find_child(root, "http"), backend, losses->arena,
                            err,  .losses = losses};

    if (search.http)
        find_server(&search);
    if (!search.server)
        return 0;
    check_server(&search);
    check_http(&search);
    const int r = search.is_refused ? -ENOTSUP : describe_site(&search, ret_site);
    return r < 0 ? r : 1;
}
