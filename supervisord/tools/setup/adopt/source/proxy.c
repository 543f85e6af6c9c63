/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/proxy.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/port_owner.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/adopt/source/nginx.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/command.h"

#define NGINX_PATH "/usr/sbin/nginx"
#define HTTPS_PORT 443
#define NGINX_UNIT "nginx.service"

struct registry_matcher {
    const struct setup_source *source;
    const struct setup_machine *machine;
};

static bool is_registry(const void *owner, const char *host, uint16_t port)
{
    const struct registry_matcher *matcher = owner;
    const struct setup_source *source = matcher->source;
    const struct setup_process *process = source->process;

    if (process->engine && setup_inspect_has_address(&process->container, host))
        return port == source->config.info.port;
    return port == source->own_port && (registry_endpoint_is_loopback(host) ||
                                        setup_check_is_local_address(matcher->machine, host));
}

static int plan_removal(struct setup_source *source, const struct setup_nginx_site *site,
                        struct err *err)
{
    if (site->removal == SETUP_NGINX_REMOVAL_BY_HAND) {
        setup_stop_add_manual_step(&source->proxy_stop,
                                   "remove the registry's site from %s, and reload nginx",
                                   site->file);
        return 0;
    }
    const struct setup_stop_action *action =
        site->removal == SETUP_NGINX_REMOVAL_OF_FILE
            ? setup_stop_add(&source->proxy_stop, SETUP_STOP_NGINX_SITE, site->file, err)
            : setup_stop_add(&source->proxy_stop, SETUP_STOP_UNIT, NGINX_UNIT, err);
    return action ? 0 : -ENAMETOOLONG;
}

static int use_site(struct setup_source *source, const struct setup_nginx_site *site,
                    struct err *err)
{
    if (site->users_path && !source->config.info.is_open &&
        (!source->users_path || strcmp(source->users_path, site->users_path) != 0))
        return err_set(err, ENOTSUP,
                       "both nginx and the registry check logins, with different users");
    source->proxy_file = site->file;
    source->has_unknown_proxy = false;
    source->port = site->port;
    source->public_name = site->name;
    source->site_names = site->names;
    source->client_host = site->host;
    source->certificate_path = site->certificate_path;
    source->key_path = site->key_path;
    source->has_users_in_proxy = site->users_path && !source->users_path;
    if (source->has_users_in_proxy)
        source->users_path = site->users_path;
    return plan_removal(source, site, err);
}

static int inspect_nginx(struct setup_source *source, const struct setup_machine *machine,
                         struct err *err)
{
    const char *const command[] = {NGINX_PATH, "-T", NULL};
    const struct registry_matcher matcher = {source, machine};
    const struct setup_nginx_backend backend = {&matcher, is_registry};
    CLEANUP(cleanup_free_string) char *dump = NULL;
    const struct setup_nginx_directive *root = NULL;
    struct setup_nginx_site site = {.file = NULL};

    if (!source->process || access(NGINX_PATH, X_OK) < 0 ||
        !setup_command_check_unit_state("is-active", NGINX_UNIT))
        return 0;
    int r = setup_command_capture(command, &dump, err);
    if (r == 0)
        r = setup_nginx_syntax_parse(dump, source->arena, &root, err);
    if (r == 0)
        r = setup_nginx_find_site(root, &backend, &source->losses, &site, err);
    if (r == 1)
        r = use_site(source, &site, err);
    source->may_have_login_in_proxy = r < 0 && (!dump || strstr(dump, "auth_"));
    return r;
}

/* A container may know the registry by any alias, so only the port identifies it. */
static bool has_registry_port(const void *owner, const char *host, uint16_t port)
{
    const struct setup_source *source = owner;

    (void)host;
    return port == source->config.info.port;
}

static bool runs_nginx(const struct setup_inspect *container)
{
    char path[sizeof("/proc/2147483647/comm")], name[32];

    snprintf(path, sizeof(path), "/proc/%d/comm", (int)container->pid);
    return strstr(container->image, "nginx") ||
           (file_read_start(path, name, sizeof(name)) > 0 && strcmp(name, "nginx\n") == 0);
}

/* Adopt cannot turn off a site in a container, but it can list what the site does. */
static bool inspect_container(void *owner, const char *engine, struct setup_inspect *container)
{
    struct setup_source *source = owner;
    const char *const command[] = {engine, "exec", container->name, "nginx", "-T", NULL};
    const struct setup_nginx_backend backend = {source, has_registry_port};
    CLEANUP(cleanup_free_string) char *dump = NULL;
    const struct setup_nginx_directive *root = NULL;
    struct setup_nginx_site site;
    struct err ignored_err;

    if (setup_inspect_is_neighbor(&source->process->container, container) &&
        runs_nginx(container) && setup_command_capture(command, &dump, &ignored_err) == 0 &&
        setup_nginx_syntax_parse(dump, source->arena, &root, &ignored_err) == 0)
        (void)setup_nginx_find_site(root, &backend, &source->losses, &site, &ignored_err);
    return true;
}

int setup_proxy_inspect(struct setup_source *source, const struct setup_machine *machine,
                        struct err *err)
{
    const int r = inspect_nginx(source, machine, err);

    if (source->has_unknown_proxy && source->neighbors[0] != '\0')
        setup_containers_for_each(inspect_container, source);
    /* The owner of that port may be a proxy that adopt cannot read, so the operator must name the port. */
    if (source->process && !source->proxy_file && !source->certificate_path &&
        source->own_port != HTTPS_PORT && port_owner_exists("", HTTPS_PORT))
        source->port = 0;
    return r;
}

void setup_proxy_inspect_for_port(struct setup_source *source, uint16_t client_port)
{
    if (!source->has_unknown_proxy && !source->proxy_file && source->neighbors[0] != '\0' &&
        client_port != source->own_port)
        setup_containers_for_each(inspect_container, source);
}

static bool reload_publisher(void *owner, const char *engine, struct setup_inspect *container)
{
    const uint16_t *port = owner;
    const char *const command[] = {engine, "exec", container->name, "nginx", "-s", "reload", NULL};
    struct err ignored_err;

    if (setup_inspect_find_inner_port(container, *port) != 0 && runs_nginx(container))
        (void)setup_command_capture(command, NULL, &ignored_err);
    return true;
}

void setup_proxy_reload_container(uint16_t client_port)
{
    setup_containers_for_each(reload_publisher, &client_port);
}
