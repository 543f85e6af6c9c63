/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/add.h"

#include <errno.h>
#include <json-c/json.h>
#include <netinet/in.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/distribution/registry_version.h"
#include "supervisord/tools/admin/cache/clients.h"
#include "supervisord/tools/admin/cache/contents.h"
#include "supervisord/tools/admin/cache/files.h"
#include "supervisord/tools/admin/cache/upstream.h"
#include "supervisord/tools/admin/check/check.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/admin/users/login.h"

#define FIRST_PORT 5003
#define LAST_PORT  5099
#define USERS_MAX  32

struct users {
    size_t count;
    const char *names[USERS_MAX];
    struct admin_htpasswd_password passwords[USERS_MAX];
};

/* A new registry's first bundle needs the vote of every node. */
static int check_nodes(const struct admin_change *change, struct err *err)
{
    const struct settings *settings = change->settings;

    if (!change->is_shared)
        return err_set(
            err, EPERM,
            "this command needs a shared configuration; create it with reghactl setup --shared-config");
    if (!settings_may_local_node_serve(settings))
        return err_set(err, EPERM, "a witness has no storage; run this on another node");
    for (size_t i = 0; i < settings->node_count; i++)
        if (!admin_cluster_is_reachable(&change->writer.cluster, settings->nodes[i].name))
            return err_set(err, EPERM, "a new cache needs every node, but %s is not reachable",
                           settings->nodes[i].name);
    return 0;
}

static int check_registries(const struct admin_target *first,
                            const struct admin_cache_request *request, struct err *err)
{
    if (settings_find_registry(first->settings, request->name))
        return err_set(err, EEXIST, "regha.conf already has a registry or cache \"%s\"",
                       request->name);
    /* The shared configuration takes the place of one registry. */
    if (first->settings->registry_count >= SETTINGS_REGISTRIES_MAX - 1)
        return err_set(err, EPERM, "a cluster can have at most %d registries and caches",
                       SETTINGS_REGISTRIES_MAX - 1);
    if (first->info.is_pull_through_cache)
        return err_set(
            err, EPERM,
            "a new cache uses the storage of the first registry, which must not be a cache");
    if (first->info.uses_letsencrypt)
        return err_set(
            err, EPERM,
            "a cache cannot share a certificate from http.tls.letsencrypt; use reghactl certificate certbot");
    if (first->info.s3_uses_http_proxy && request->http_proxy[0] == '\0')
        return err_set(err, EPERM,
                       "the storage is behind an HTTP proxy; name it with --http-proxy");
    if (access(admin_cache_files_get_program(first->registry), X_OK) < 0)
        return err_set(
            err, EPERM,
            "a cache needs Distribution 3, because 2.8 does not start without its upstream; install %s on every node",
            registry_version_get(3)->package);
    return 0;
}

static bool is_port_configured(const struct admin_change *change, uint16_t port)
{
    const struct settings *settings = change->settings;
    struct registry_config_info info;
    struct err ignored_err;

    for (size_t i = 0; i < settings->registry_count; i++)
        if (admin_stage_parse_registry(&change->files, &settings->registries[i].params, &info,
                                       &ignored_err) == 0 &&
            (port == info.port || port == info.debug_port || port == info.issuer_port))
            return true;
    return port == settings->cluster.port || port == settings->metrics.port;
}

static bool is_port_free(const struct admin_change *change, uint16_t port)
{
    CLEANUP(cleanup_close) const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};

    return fd >= 0 && !is_port_configured(change, port) &&
           setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
           bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

static int choose_port(const struct admin_change *change, uint16_t *port, struct err *err)
{
    if (*port != 0)
        return is_port_free(change, *port) ? 0
                                           : err_set(err, EADDRINUSE, "port %u is in use", *port);
    for (*port = FIRST_PORT; *port <= LAST_PORT; ++*port)
        if (is_port_free(change, *port))
            return 0;
    return err_set(err, EADDRINUSE, "ports %d to %d are in use; choose one with --port", FIRST_PORT,
                   LAST_PORT);
}

static int add_user(struct admin_login *login, const char *name, struct users *users,
                    struct err *err)
{
    if (admin_htpasswd_validate_name(name, err) < 0)
        return -ADMIN_CALL_EUSAGE;
    if (admin_htpasswd_has_user(login->htpasswd, name))
        return 0;
    if (users->count == USERS_MAX)
        return err_set(err, ADMIN_CALL_EUSAGE,
                       "give at most %d users, and add others with reghactl user add", USERS_MAX);
    struct admin_htpasswd_password *password = &users->passwords[users->count];
    users->names[users->count++] = name;
    admin_htpasswd_generate_password(password);
    return admin_htpasswd_set_user(&login->htpasswd, name, password, err);
}

static int add_users(struct admin_target *cache, struct users *users, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = cache};
    const struct cli_line *line = cache->change->call->line;
    size_t cursor = 0;
    int r = admin_login_load(&login, err);

    if (r == 0 && login.htpasswd)
        return err_set(err, EEXIST, "the file %s-htpasswd exists; choose another name",
                       cache->registry->params.name);
    for (const char *name; r >= 0 && (name = cli_line_get_next(line, "--user", &cursor));)
        r = add_user(&login, name, users, err);
    if (r >= 0)
        r = admin_login_store(&login, err);
    return r < 0 ? r : 0;
}

static int report(const struct admin_target *cache, const struct users *users, struct err *err)
{
    const struct admin_call *call = cache->change->call;
    const struct allowed_networks *networks = &cache->registry->allowed_networks;
    struct json_object *passwords = call->json ? json_object_new_object() : NULL;
    char url[REGISTRY_UPSTREAM_ORIGIN_BYTES], text[ALLOWED_NETWORKS_TEXT_BYTES];

    admin_cache_clients_format_url(cache, url);
    fprintf(call->out, "Cache \"%s\" serves %s at %s. Clients and nodes must reach TCP port %u.\n",
            cache->registry->params.name, cache->info.upstream.origin, url, cache->info.port);
    if (networks->is_set)
        fprintf(call->out, "It admits only the nodes%s%s (allowed_networks).\n",
                networks->count > 0 ? " and " : "", allowed_networks_format(networks, text));
    for (size_t i = 0; i < users->count; i++)
        if (passwords)
            json_object_object_add(passwords, users->names[i],
                                   json_object_new_string(users->passwords[i].text));
        else
            fprintf(call->out, "Password of %s, shown only now: %s\n", users->names[i],
                    users->passwords[i].text);
    if (call->json) {
        json_object_object_add(call->json, "url", json_object_new_string(url));
        json_object_object_add(call->json, "passwords", passwords);
    }
    fputs("\nOn each client:\n\n", call->out);
    return admin_cache_clients_print(cache, users->names[0], err);
}

/* The lines are comments, because they follow the commands that the operator pastes. */
static int pull_image(const struct admin_call *call, const struct admin_cache_request *request,
                      const struct users *users, struct err *err)
{
    const struct admin_check_request check = {.registry = request->name,
                                              .image = request->image,
                                              .user = users->names[0],
                                              .password = users->passwords[0].text,
                                              .connects_to_vip = true};
    struct probe_check_result result = {.url = ""};
    const int r = request->image ? admin_check_run(&check, &result, err) : 0;
    const bool is_verified = result.steps[PROBE_CHECK_BLOB].state == PROBE_CHECK_WORKS;

    if (call->json)
        json_object_object_add(call->json, "layers_verified", json_object_new_boolean(is_verified));
    if (is_verified)
        fprintf(call->out, "\n# The cache has fetched the manifest and a blob of %s.\n",
                request->image);
    else
        fprintf(call->out,
                "\n# Layers are not verified; test them with reghactl check %s --registry %s\n",
                request->image ? request->image : "IMAGE", request->name);
    if (!is_verified && request->http_proxy[0] != '\0')
        fputs(
            "# The nodes must resolve public names, and the proxy must admit tunnels to IP addresses.\n",
            call->out);
    /* A step before the manifest can fail because a firewall lacks the new port. */
    const enum probe_check_step step = probe_check_result_find_pull_step(&result);
    if (call->is_forced || step < PROBE_CHECK_MANIFEST ||
        result.steps[step].state != PROBE_CHECK_FAILS)
        return r;
    if (step == PROBE_CHECK_BLOB)
        fputs(
            "# The upstream must answer HEAD for layers, and redirect only to public addresses.\n",
            call->out);
    return err_set(
        err, EIO,
        "the new cache cannot serve %s (%s: %s); repair that, or run reghactl cache remove %s",
        request->image, probe_check_result_step_name(step), result.steps[step].text, request->name);
}

/* Images of an earlier cache may be private ones, which the new cache's clients must not get. */
static int prepare_storage(const struct admin_change *change, const struct admin_cache_place *place,
                           const char *name, struct err *err)
{
    const int r = admin_cache_contents_prepare(change, place, err);

    if (r == -ENOTEMPTY)
        return err_set(
            err, EPERM,
            "the storage has images of an earlier cache; delete them with reghactl cache remove %s",
            name);
    return r;
}

static int create(const struct admin_target *first, const struct admin_cache_request *request,
                  struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target cache = {.change = NULL};
    struct admin_change *change = first->change;
    struct admin_cache_place place;
    struct users users = {.count = 0};
    int r = admin_cache_place_find(&change->files, change->settings, request->name, &place, err);

    if (r == 0)
        r = admin_cache_place_check_overlap(&change->files, change->settings, request->name,
                                            &place.storage, err);
    if (r == 0)
        r = admin_cache_files_add(first, request, &place, err);
    if (r == 0)
        r = admin_target_open(change, request->name, &cache, err);
    if (r == 0 && request->has_users)
        r = add_users(&cache, &users, err);
    if (r == 0 && !change->call->is_dry_run)
        r = prepare_storage(change, &place, request->name, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    if (r == 0 && !change->call->is_dry_run)
        r = report(&cache, &users, err);
    if (r == 0 && !change->call->is_dry_run)
        r = pull_image(change->call, request, &users, err);
    explicit_bzero(&users, sizeof(users));
    return r;
}

static int check_upstream(const struct admin_call *call, struct admin_cache_request *request,
                          struct err *err)
{
    const int r = admin_cache_upstream_check(request, err);

    if (r == 0 || !call->is_forced)
        return r;
    fprintf(call->out, "Warning: %s\n", err->text);
    return 0;
}

int admin_cache_add_run(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_cache_request_fini) struct admin_cache_request request = {.name = NULL};
    struct admin_target first = {.change = NULL};
    int r = admin_cache_request_read(call->line, &request, err);

    if (r == 0)
        r = check_upstream(call, &request, err);
    if (r == 0)
        r = admin_change_begin(call, &first.change, err);
    if (r == 0)
        r = admin_change_check_confirmed(first.change, err);
    if (r == 0)
        r = admin_target_open(first.change, NULL, &first, err);
    if (r == 0)
        r = check_nodes(first.change, err);
    if (r == 0)
        r = check_registries(&first, &request, err);
    if (r == 0)
        r = choose_port(first.change, &request.port, err);
    if (r == 0 && !request.networks.is_set && !request.is_open)
        request.networks = first.registry->allowed_networks;
    if (r == 0)
        r = create(&first, &request, err);
    admin_target_close(&first);
    admin_change_free(first.change);
    return r;
}
