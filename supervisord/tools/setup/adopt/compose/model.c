/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/model.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "base/strbuf.h"

const struct yaml_tree_item *setup_compose_model_get_first(const struct yaml_tree_node *node)
{
    return node ? node->first_item : NULL;
}

static size_t count_items(const struct yaml_tree_node *node)
{
    size_t count = 0;

    SETUP_COMPOSE_FOR_EACH (item, node)
        count++;
    return count;
}

static const struct yaml_tree_node *find_in(const struct yaml_tree_node *map, const char *section,
                                            const char *key)
{
    return yaml_tree_find(yaml_tree_find(map, section), key);
}

static const char *get_text(const struct yaml_tree_node *map, const char *key)
{
    const struct yaml_tree_node *value = yaml_tree_find(map, key);

    return yaml_tree_is_null(value) ? "" : value->text;
}

/* Some versions of Compose print each dollar sign twice. */
static bool is_same_text(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "$");
        b += strspn(b, "$");
        if (*a != *b || *a == '\0')
            return *a == *b;
    }
}

static bool is_same_path(const char *a, const char *b)
{
    for (; *a != '\0' && *a == *b; a++)
        b++;
    return a[strspn(a, "/")] == '\0' && b[strspn(b, "/")] == '\0';
}

/* `pairs` is a map, or a list of "NAME=VALUE". */
static const char *get_value(const struct yaml_tree_node *pairs, const char *name)
{
    SETUP_COMPOSE_FOR_EACH (pair, pairs)
        if (!pair->key && string_has_prefix(pair->value->text, name) &&
            pair->value->text[strlen(name)] == '=')
            return pair->value->text + strlen(name) + 1;
    return get_text(pairs, name);
}

static bool has_same_pairs(const struct yaml_tree_node *wanted,
                           const struct setup_compose_model_instance *instance, const char *key)
{
    const struct yaml_tree_node *actual = find_in(instance->container, "Config", key);
    const struct yaml_tree_node *inherited = find_in(instance->image, "Config", key);
    char name[PATH_MAX];

    SETUP_COMPOSE_FOR_EACH (pair, wanted)
        if (!pair->key ||
            !is_same_text(get_text(wanted, pair->key->text), get_value(actual, pair->key->text)))
            return false;
    SETUP_COMPOSE_FOR_EACH (pair, actual) {
        const char *text = (pair->key ? pair->key : pair->value)->text;

        snprintf(name, sizeof(name), "%.*s", (int)strcspn(text, "="), text);
        /* Compose adds its own labels, and the HTTP proxy of the client's configuration. */
        if (yaml_tree_find(wanted, name) || string_has_prefix(name, "com.docker.compose.") ||
            (strcasestr(name, "_proxy") && !string_has_prefix(name, "REGISTRY_")))
            continue;
        if (strcmp(get_value(actual, name), get_value(inherited, name)) != 0)
            return false;
    }
    return true;
}

static bool has_binding(const struct yaml_tree_node *bindings, const struct yaml_tree_node *port)
{
    const char *protocol = get_text(port, "protocol");
    char key[sizeof("65535/sctp")];

    if (strbuf_format_exact(key, sizeof(key), "%s/%s", get_text(port, "target"),
                            protocol[0] != '\0' ? protocol : "tcp") < 0)
        return false;
    SETUP_COMPOSE_FOR_EACH (binding, yaml_tree_find(bindings, key))
        if (strcmp(get_text(binding->value, "HostIp"), get_text(port, "host_ip")) == 0 &&
            strcmp(get_text(binding->value, "HostPort"), get_text(port, "published")) == 0)
            return true;
    return false;
}

static bool has_same_ports(const struct yaml_tree_node *ports,
                           const struct yaml_tree_node *container)
{
    const struct yaml_tree_node *bindings = find_in(container, "HostConfig", "PortBindings");
    size_t count = 0;

    SETUP_COMPOSE_FOR_EACH (port, ports)
        if (!has_binding(bindings, port->value))
            return false;
    SETUP_COMPOSE_FOR_EACH (port, bindings)
        count += count_items(port->value);
    return count == count_items(ports);
}

static bool is_same_mount(const struct yaml_tree_node *root, const struct yaml_tree_node *volume,
                          const struct yaml_tree_node *mount)
{
    const char *source = get_text(volume, "source");

    if (!is_same_path(get_text(volume, "target"), get_text(mount, "Destination")) ||
        strcmp(get_text(volume, "type"), get_text(mount, "Type")) != 0)
        return false;
    if (source[0] == '/')
        return is_same_path(source, get_text(mount, "Source"));
    return source[0] == '\0' ||
           strcmp(get_text(find_in(root, "volumes", source), "name"), get_text(mount, "Name")) == 0;
}

static bool has_same_mounts(const struct yaml_tree_node *root, const struct yaml_tree_node *service,
                            const struct yaml_tree_node *container)
{
    const struct yaml_tree_node *volumes = yaml_tree_find(service, "volumes");
    const size_t file_count = count_items(yaml_tree_find(service, "secrets")) +
                              count_items(yaml_tree_find(service, "configs"));
    size_t listed_count = 0, other_count = 0;

    SETUP_COMPOSE_FOR_EACH (mount, yaml_tree_find(container, "Mounts")) {
        bool is_listed = false;

        SETUP_COMPOSE_FOR_EACH (volume, volumes)
            is_listed |= is_same_mount(root, volume->value, mount->value);
        listed_count += is_listed;
        /* The image can add unnamed volumes. */
        other_count += !is_listed && !digest_is_valid(get_text(mount->value, "Name"));
    }
    return listed_count == count_items(volumes) &&
           (other_count <= file_count || yaml_tree_find(service, "volumes_from"));
}

static bool has_same_networks(const struct yaml_tree_node *root,
                              const struct yaml_tree_node *service,
                              const struct yaml_tree_node *container)
{
    const struct yaml_tree_node *actual = find_in(container, "NetworkSettings", "Networks");
    const char *mode = get_text(service, "network_mode");

    if (mode[0] != '\0')
        return strchr(mode, ':') ? count_items(actual) == 0 : yaml_tree_find(actual, mode) != NULL;
    SETUP_COMPOSE_FOR_EACH (network, yaml_tree_find(service, "networks"))
        if (!network->key ||
            !yaml_tree_find(actual,
                            get_text(find_in(root, "networks", network->key->text), "name")))
            return false;
    return count_items(actual) == count_items(yaml_tree_find(service, "networks"));
}

static bool has_same_words(const struct yaml_tree_node *wanted, const struct yaml_tree_node *actual)
{
    const struct yaml_tree_item *other = setup_compose_model_get_first(actual);

    SETUP_COMPOSE_FOR_EACH (word, wanted) {
        if (!other || !is_same_text(word->value->text, other->value->text))
            return false;
        other = other->next;
    }
    return !other || yaml_tree_is_null(wanted);
}

const char *setup_compose_model_find_difference(const struct yaml_tree_node *root,
                                                const char *service_name,
                                                const struct setup_compose_model_instance *instance)
{
    const struct yaml_tree_node *service = find_in(root, "services", service_name);
    const struct yaml_tree_node *config = yaml_tree_find(instance->container, "Config");
    const char *image = get_text(service, "image");

    if (!has_same_pairs(yaml_tree_find(service, "environment"), instance, "Env"))
        return "environment";
    if (!has_same_pairs(yaml_tree_find(service, "labels"), instance, "Labels"))
        return "labels";
    if (!has_same_ports(yaml_tree_find(service, "ports"), instance->container))
        return "ports";
    if (!has_same_mounts(root, service, instance->container))
        return "volumes";
    if (!has_same_networks(root, service, instance->container))
        return "networks";
    if (!has_same_words(yaml_tree_find(service, "command"), yaml_tree_find(config, "Cmd")))
        return "command";
    if (!has_same_words(yaml_tree_find(service, "entrypoint"),
                        yaml_tree_find(config, "Entrypoint")))
        return "entrypoint";
    return image[0] != '\0' && strcmp(image, get_text(config, "Image")) != 0 ? "image" : NULL;
}

const char *setup_compose_model_find_side_effect(const struct yaml_tree_node *old_services,
                                                 const struct yaml_tree_node *new_services,
                                                 const char *registry)
{
    SETUP_COMPOSE_FOR_EACH (service, old_services) {
        if (!service->key || strcmp(service->key->text, registry) == 0)
            continue;
        const struct yaml_tree_node *changed = yaml_tree_find(new_services, service->key->text);
        if (setup_compose_model_is_started(changed) !=
                setup_compose_model_is_started(service->value) ||
            !has_same_words(yaml_tree_find(changed, "entrypoint"),
                            yaml_tree_find(service->value, "entrypoint")) ||
            !has_same_words(yaml_tree_find(changed, "command"),
                            yaml_tree_find(service->value, "command")))
            return service->key->text;
    }
    return NULL;
}

bool setup_compose_model_is_external_volume(const struct yaml_tree_node *root, const char *name)
{
    SETUP_COMPOSE_FOR_EACH (volume, yaml_tree_find(root, "volumes"))
        if (strcmp(get_text(volume->value, "name"), name) == 0)
            return strcmp(get_text(volume->value, "external"), "true") == 0;
    return false;
}

bool setup_compose_model_is_started(const struct yaml_tree_node *service)
{
    return service && strcmp(get_text(service, "scale"), "0") != 0 &&
           strcmp(get_text(yaml_tree_find(service, "deploy"), "replicas"), "0") != 0;
}

bool setup_compose_model_publishes(const struct yaml_tree_node *service, uint16_t host_port)
{
    char number[sizeof("65535")], infix[sizeof(":65535:")];

    snprintf(number, sizeof(number), "%u", host_port);
    snprintf(infix, sizeof(infix), ":%u:", host_port);
    SETUP_COMPOSE_FOR_EACH (port, yaml_tree_find(service, "ports")) {
        const char *text = port->value->text; /* Compose 1 prints "[HOST:]PORT:PORT/tcp". */

        if (strstr(text, "/udp") || strcmp(get_text(port->value, "protocol"), "udp") == 0)
            continue;
        if (strcmp(get_text(port->value, "published"), number) == 0 || strstr(text, infix) ||
            string_has_prefix(text, infix + 1))
            return true;
    }
    return false;
}
