/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/override.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_copy.h"
#include "supervisord/tools/setup/adopt/compose/model.h"

#define SOCKET_DIR  "/run/regha-relay"
#define SOCKET_PATH SOCKET_DIR "/socket"

/* The other services. */

/* Whether `text` has `name` as a host, as in "NAME", "NAME:alias" or "http://NAME:5000". */
static bool has_host(const char *text, const char *name)
{
    if (name[0] == '\0')
        return false;
    for (const char *hit = strstr(text, name); hit; hit = strstr(hit + 1, name))
        if ((hit == text || strchr("/:=@ ", hit[-1])) && strchr(":/ ", hit[strlen(name)]))
            return true;
    return false;
}

static bool names_registry(const struct setup_compose_plan *plan, const struct yaml_tree_node *node)
{
    SETUP_COMPOSE_FOR_EACH (item, node)
        if (names_registry(plan, item->key) || names_registry(plan, item->value))
            return true;
    return node && (has_host(node->text, plan->service) || has_host(node->text, plan->container));
}

static bool uses_registry(const struct setup_compose_plan *plan,
                          const struct yaml_tree_item *service, const char *key)
{
    return names_registry(plan, yaml_tree_find(service->value, key));
}

/* Returns the key with which a service needs the registry's own container, or NULL. */
static const char *find_blocker(const struct setup_compose_plan *plan,
                                const struct yaml_tree_item *service)
{
    if (uses_registry(plan, service, "network_mode"))
        return "network_mode";
    if (uses_registry(plan, service, "volumes_from"))
        return "volumes_from";
    if (plan->relay == SETUP_COMPOSE_RELAY_NONE && uses_registry(plan, service, "links"))
        return "links";
    return NULL;
}

static int find_dependents(const struct yaml_tree_node *services, struct setup_compose_plan *plan,
                           struct err *err)
{
    struct strbuf list = strbuf_from_buffer(plan->dependents, sizeof(plan->dependents));

    SETUP_COMPOSE_FOR_EACH (service, services) {
        if (strcmp(service->key->text, plan->service) == 0)
            continue;
        const char *blocker = find_blocker(plan, service);
        if (blocker)
            return err_set(err, ENOTSUP, "the service %s needs the registry's container for its %s",
                           service->key->text, blocker);
        if (uses_registry(plan, service, "depends_on") || uses_registry(plan, service, "links") ||
            uses_registry(plan, service, "environment") || uses_registry(plan, service, "command"))
            strbuf_add_item(&list, ",", "%s", service->key->text);
    }
    return list.is_truncated ? err_set(err, E2BIG, "too many services use the registry") : 0;
}

bool setup_compose_override_is_dependent(const struct setup_compose_plan *plan,
                                         const struct setup_inspect *container)
{
    const char *service = setup_inspect_get_label(container, "com.docker.compose.service");
    char list[sizeof(plan->dependents)];

    if (strcmp(setup_inspect_get_label(container, "com.docker.compose.project"), plan->project) !=
            0 ||
        strcmp(setup_inspect_get_label(container, "com.docker.compose.oneoff"), "True") == 0)
        return false;
    memcpy(list, plan->dependents, sizeof(list));
    for (char *rest = list; rest;)
        if (strcmp(strsep(&rest, ","), service) == 0)
            return true;
    return false;
}

/* The change. */

/* The service's command names the target. As process 1, the forwarder would ignore SIGTERM. */
static void add_forwarder(const struct setup_compose_override_input *input, const char *address,
                          struct strbuf *text)
{
    strbuf_format(text,
                  "    entrypoint: [" SETUP_COMPOSE_OVERRIDE_ACTIVATOR ", \"--listen=%s\",\n"
                  "      " SETUP_COMPOSE_OVERRIDE_FORWARDER ", \"--connections-max=4096\"]\n"
                  "    user: \"0\"\n"
                  "    stop_signal: SIGKILL\n"
                  "    volumes: [\"" SOCKET_DIR ":" SOCKET_DIR "\",\n     ",
                  address);
    for (const char *const *mount = input->mounts; *mount; mount++)
        strbuf_format(text, " \"%s\"%s", *mount, mount[1] ? "," : "");
    strbuf_add(text, "]\n");
    if (input->container->has_health_check)
        strbuf_add(text, "    healthcheck: {test: [CMD, /usr/bin/true], interval: 5s}\n");
}

/* By default, Traefik routes to every container, and without the registry's rules. */
static void add_service(const struct setup_compose_override_input *input,
                        const struct setup_compose_plan *plan, const char *name,
                        struct strbuf *text)
{
    const struct yaml_tree_node *registry = yaml_tree_find(input->services, plan->service);

    strbuf_format(text,
                  "  %s:\n"
                  "    container_name: %s\n"
                  "    image: \"%s\"\n"
                  "    restart: unless-stopped\n"
                  "    read_only: true\n"
                  "    labels: [traefik.enable=false]\n",
                  name, name, input->container->image);
    /* `compose pull` would fail for an image that exists only here. */
    if (yaml_tree_find(registry, "build") || yaml_tree_find(registry, "pull_policy"))
        strbuf_add(text, "    pull_policy: never\n");
}

static void add_alias(struct strbuf *list, const char *name)
{
    char quoted[SETUP_COMPOSE_NAME_BYTES + 2];

    /* No client can resolve a name with a character that would need an escape. */
    if (!strpbrk(name, "\"\\$\n") &&
        strbuf_format_exact(quoted, sizeof(quoted), "\"%s\"", name) == 0 &&
        !strstr(list->data, quoted))
        strbuf_add_item(list, ", ", "%s", quoted);
}

static void add_link_aliases(const struct yaml_tree_node *service, const char *registry,
                             struct strbuf *list)
{
    SETUP_COMPOSE_FOR_EACH (link, yaml_tree_find(service, "links"))
        if (string_has_prefix(link->value->text, registry) &&
            link->value->text[strlen(registry)] == ':')
            add_alias(list, link->value->text + strlen(registry) + 1);
}

static void add_network(const struct yaml_tree_node *services,
                        const struct setup_compose_plan *plan, const char *name,
                        struct strbuf *text)
{
    const struct yaml_tree_node *service = yaml_tree_find(services, plan->service);
    const struct yaml_tree_node *network =
        yaml_tree_find(yaml_tree_find(service, "networks"), name);
    const struct yaml_tree_node *address = yaml_tree_find(network, "ipv4_address");
    const struct yaml_tree_node *host_name = yaml_tree_find(service, "hostname");
    char aliases[sizeof(plan->change)];
    struct strbuf list = strbuf_from_buffer(aliases, sizeof(aliases));

    add_alias(&list, plan->service);
    add_alias(&list, plan->container);
    if (host_name)
        add_alias(&list, host_name->text);
    SETUP_COMPOSE_FOR_EACH (alias, yaml_tree_find(network, "aliases"))
        add_alias(&list, alias->value->text);
    SETUP_COMPOSE_FOR_EACH (other, services)
        add_link_aliases(other->value, plan->service, &list);
    strbuf_format(text, "      \"%s\":\n        aliases: [%s]\n", name, aliases);
    if (address)
        strbuf_format(text, "        ipv4_address: %s\n", address->text);
}

static void add_separate_relay(const struct setup_compose_override_input *input,
                               const struct setup_compose_plan *plan, struct strbuf *text)
{
    const struct yaml_tree_node *networks =
        yaml_tree_find(yaml_tree_find(input->services, plan->service), "networks");

    /* The services that wait for the registry then also wait for its name. */
    strbuf_add(text, "    depends_on: [" SETUP_COMPOSE_RELAY_NAME "]\n");
    add_service(input, plan, SETUP_COMPOSE_RELAY_NAME, text);
    strbuf_add(text, "    networks:\n");
    if (!setup_compose_model_get_first(networks))
        add_network(input->services, plan, "default", text);
    SETUP_COMPOSE_FOR_EACH (network, networks)
        add_network(input->services, plan, (network->key ? network->key : network->value)->text,
                    text);
}

static void add_change(const struct setup_compose_override_input *input,
                       const struct setup_compose_plan *plan, struct strbuf *text)
{
    strbuf_format(text, "services:\n  \"%s\":\n", plan->service);
    if (plan->relay != SETUP_COMPOSE_RELAY_IN_PLACE)
        strbuf_add(text, "    deploy:\n      replicas: 0\n");
    if (plan->relay == SETUP_COMPOSE_RELAY_NONE)
        return;
    if (plan->relay == SETUP_COMPOSE_RELAY_SEPARATE)
        add_separate_relay(input, plan, text);
    strbuf_add(text, "    depends_on: [" SETUP_COMPOSE_UPLINK_NAME "]\n");
    add_forwarder(input, input->listen_address, text);
    strbuf_add(text, "    command: [" SOCKET_PATH "]\n");
    add_service(input, plan, SETUP_COMPOSE_UPLINK_NAME, text);
    strbuf_add(text, "    network_mode: host\n    cap_drop: [ALL]\n");
    add_forwarder(input, SOCKET_PATH, text);
}

int setup_compose_override_plan(const struct setup_compose_override_input *input,
                                struct setup_compose_plan *plan, struct err *err)
{
    const struct yaml_tree_node *service = yaml_tree_find(input->services, plan->service);
    struct strbuf text = strbuf_from_buffer(plan->change, sizeof(plan->change));

    if (!service)
        return err_set(err, ENOENT,
                       "its files have no service %s; if that has a profile, set COMPOSE_PROFILES",
                       plan->service);
    if (plan->file == SETUP_COMPOSE_FILE_EDITED && !yaml_copy_is_plain_key(plan->service))
        return err_set(err, ENOTSUP, "a service with the name %s cannot be edited", plan->service);
    const int r = find_dependents(input->services, plan, err);
    if (r < 0)
        return r;
    add_change(input, plan, &text);
    return text.is_truncated ? err_set(err, E2BIG, "the registry has too many networks or aliases")
                             : 0;
}

char *setup_compose_override_format(const struct setup_compose_plan *plan, const char *target)
{
    char *text;

    if (plan->relay == SETUP_COMPOSE_RELAY_NONE)
        return strdup(plan->change);
    return asprintf(&text, "%s    command: [\"%s\"]\n", plan->change, target) < 0 ? NULL : text;
}

int setup_compose_override_merge(char **text, const char *change, struct err *err)
{
    struct arena *arena = arena_new();
    const struct yaml_tree_node *root = NULL;
    int r = arena ? yaml_tree_parse(change, strlen(change), arena, &root, err)
                  : err_set(err, ENOMEM, "out of memory");
    const struct yaml_tree_node *services = yaml_tree_find(root, "services");

    if (r == 0)
        r = services ? yaml_copy_value(text, "services", services, err)
                     : err_set(err, EINVAL, "the change has no services");
    arena_free(arena);
    return r;
}
