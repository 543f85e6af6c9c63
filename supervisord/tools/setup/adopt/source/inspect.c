/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/inspect.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <json.h>

#include "base/digest.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_endpoint.h"

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

/* Returns NULL unless the member has this type. Accepts NULL. */
static struct json_object *get(struct json_object *object, const char *key, enum json_type type)
{
    struct json_object *member = NULL;

    return json_object_object_get_ex(object, key, &member) && json_object_is_type(member, type)
               ? member
               : NULL;
}

static const char *get_string(struct json_object *object, const char *key)
{
    struct json_object *member = get(object, key, json_type_string);

    return member ? json_object_get_string(member) : "";
}

static size_t get_length(struct json_object *array)
{
    return json_object_is_type(array, json_type_array) ? json_object_array_length(array) : 0;
}

static const char *find_orchestrator(struct json_object *container, struct json_object *labels)
{
    if (get_string(labels, "com.docker.swarm.service.id")[0] != '\0')
        return "Swarm";
    if (get_string(labels, "io.kubernetes.pod.name")[0] != '\0')
        return "Kubernetes";
    return get_string(container, "Pod")[0] != '\0' ? "a pod" : "";
}

int setup_inspect_parse(const char *text, struct setup_inspect *ret_inspect, struct err *err)
{
    struct json_object *document = json_tokener_parse(text);
    struct json_object *container =
        get_length(document) == 1 ? json_object_array_get_idx(document, 0) : NULL;
    struct json_object *host = get(container, "HostConfig", json_type_object);
    struct json_object *labels =
        get(get(container, "Config", json_type_object), "Labels", json_type_object);
    const char *policy = get_string(get(host, "RestartPolicy", json_type_object), "Name");
    const char *name = get_string(container, "Name");

    *ret_inspect = (struct setup_inspect){
        .document = document,
        .container = container,
        .id = get_string(container, "Id"),
        .image = get_string(get(container, "Config", json_type_object), "Image"),
        .has_health_check =
            get(get(container, "State", json_type_object), "Health", json_type_object) != NULL,
        .name = name + (name[0] == '/'), /* Docker writes the slash. */
        .pid = json_object_get_int(
            get(get(container, "State", json_type_object), "Pid", json_type_int)),
        .restart_policy = strcmp(policy, "no") == 0 ? "" : policy,
        .is_removed_at_stop = json_object_get_boolean(get(host, "AutoRemove", json_type_boolean)),
        .uses_host_network = strcmp(get_string(host, "NetworkMode"), "host") == 0,
        .systemd_unit = get_string(labels, "PODMAN_SYSTEMD_UNIT"),
        .compose_files = get_string(labels, "com.docker.compose.project.config_files"),
        .orchestrator = find_orchestrator(container, labels),
    };
    name = ret_inspect->name;
    if (name[0] == '\0' || name[0] == '-' || name[strspn(name, NAME_CHARS)] != '\0')
        return err_set(err, EINVAL, "the container engine's reply describes no container");
    return 0;
}

void setup_inspect_fini(struct setup_inspect *inspect)
{
    json_object_put(inspect->document);
    inspect->document = inspect->container = NULL;
}

/* Returns the length of `directory` without a final slash, or -1 if `path` is not in it. */
static int match_directory(const char *directory, const char *path)
{
    size_t length = strnlen(directory, PATH_MAX);

    while (length > 0 && directory[length - 1] == '/')
        length--;
    if (directory[0] != '/' || strncmp(path, directory, length) != 0 || !strchr("/", path[length]))
        return -1;
    return (int)length;
}

bool setup_inspect_find_mount(const struct setup_inspect *inspect, const char *path,
                              struct setup_inspect_mount *ret_mount)
{
    struct json_object *mounts = get(inspect->container, "Mounts", json_type_array),
                       *deepest = NULL;
    int deepest_length = -1;

    for (size_t i = 0; i < get_length(mounts); i++) {
        struct json_object *mount = json_object_array_get_idx(mounts, i);
        const int length = match_directory(get_string(mount, "Destination"), path);

        if (length > deepest_length) {
            deepest = mount;
            deepest_length = length;
        }
    }
    const char *source = get_string(deepest, "Source");
    if (source[0] != '/')
        return false;
    const bool is_volume = strcmp(get_string(deepest, "Type"), "volume") == 0;
    ret_mount->volume = is_volume ? get_string(deepest, "Name") : "";
    ret_mount->is_anonymous_volume = is_volume && digest_is_valid(get_string(deepest, "Name"));
    ret_mount->is_temporary = is_volume && strcmp(get_string(deepest, "Driver"), "local") != 0;
    return strbuf_format_exact(ret_mount->host_path, sizeof(ret_mount->host_path), "%s%s", source,
                               path + deepest_length) >= 0;
}

/* Of several bindings, clients use the one that is not on loopback. */
uint16_t setup_inspect_find_published_port(const struct setup_inspect *inspect, uint16_t port,
                                           const char **ret_host)
{
    struct json_object *network = get(inspect->container, "NetworkSettings", json_type_object);
    char key[sizeof("65535/tcp")];
    uint16_t host_port = 0;

    snprintf(key, sizeof(key), "%u/tcp", port);
    struct json_object *bindings =
        get(get(network, "Ports", json_type_object), key, json_type_array);
    *ret_host = "";
    for (size_t i = 0; i < get_length(bindings); i++) {
        struct json_object *binding = json_object_array_get_idx(bindings, i);
        const char *host = get_string(binding, "HostIp"), *text = get_string(binding, "HostPort");
        const bool is_wildcard =
            host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;

        host_port = url_parse_port(text, strlen(text));
        *ret_host = is_wildcard ? "" : host;
        if (is_wildcard || !registry_endpoint_is_loopback(host))
            break;
    }
    return host_port;
}

const char *setup_inspect_get_label(const struct setup_inspect *inspect, const char *name)
{
    struct json_object *config = get(inspect->container, "Config", json_type_object);

    return get_string(get(config, "Labels", json_type_object), name);
}

static struct json_object *get_network_setting(const struct setup_inspect *inspect, const char *key)
{
    return get(get(inspect->container, "NetworkSettings", json_type_object), key, json_type_object);
}

/* Returns NULL after the last member. Accepts NULL. */
static const char *get_key(struct json_object *object, size_t index)
{
    if (!object || index >= (size_t)json_object_object_length(object))
        return NULL;
    struct json_object_iterator member = json_object_iter_begin(object);
    for (size_t i = 0; i < index; i++)
        json_object_iter_next(&member);
    return json_object_iter_peek_name(&member);
}

uint16_t setup_inspect_find_inner_port(const struct setup_inspect *inspect, uint16_t host_port)
{
    struct json_object *ports = get_network_setting(inspect, "Ports");
    const char *key;

    for (size_t i = 0; (key = get_key(ports, i)); i++) {
        struct json_object *bindings = get(ports, key, json_type_array);

        for (size_t k = 0; k < get_length(bindings); k++) {
            const char *text = get_string(json_object_array_get_idx(bindings, k), "HostPort");

            if (url_parse_port(text, strlen(text)) == host_port && strstr(key, "/tcp"))
                return url_parse_port(key, strcspn(key, "/"));
        }
    }
    return 0;
}

static struct address parse_subnet(const char *host, int prefix_bits)
{
    struct address subnet;

    if (address_parse(host, &subnet) < 0 || prefix_bits <= 0 || prefix_bits > subnet.prefix_bits)
        return (struct address){.family = 0};
    for (int bit = prefix_bits; bit < subnet.prefix_bits; bit++)
        subnet.bytes[bit / CHAR_BIT] &= (uint8_t) ~(0x80U >> bit % CHAR_BIT);
    subnet.prefix_bits = (uint8_t)prefix_bits;
    return subnet;
}

bool setup_inspect_get_network(const struct setup_inspect *inspect, size_t index,
                               struct setup_inspect_network *ret_network)
{
    struct json_object *networks = get_network_setting(inspect, "Networks");

    ret_network->name = get_key(networks, index);
    if (!ret_network->name)
        return false;
    struct json_object *network = get(networks, ret_network->name, json_type_object);
    ret_network->address = get_string(network, "IPAddress");
    ret_network->gateway = get_string(network, "Gateway");
    ret_network->subnet = parse_subnet(
        ret_network->address, json_object_get_int(get(network, "IPPrefixLen", json_type_int)));
    return true;
}

bool setup_inspect_is_neighbor(const struct setup_inspect *inspect,
                               const struct setup_inspect *other)
{
    struct setup_inspect_network network;

    if (strcmp(inspect->name, other->name) == 0)
        return false;
    for (size_t i = 0; setup_inspect_get_network(inspect, i, &network); i++)
        if (network.address[0] != '\0' &&
            get(get_network_setting(other, "Networks"), network.name, json_type_object))
            return true;
    return false;
}

bool setup_inspect_has_link(const struct setup_inspect *inspect, const char *name)
{
    struct json_object *links =
        get(get(inspect->container, "HostConfig", json_type_object), "Links", json_type_array);

    for (size_t i = 0; i < get_length(links); i++) {
        /* Such as "/registry:/proxy/alias". */
        const char *link = json_object_get_string(json_object_array_get_idx(links, i));

        if (link && link[0] == '/' && string_has_prefix(link + 1, name) &&
            link[1 + strlen(name)] == ':')
            return true;
    }
    return false;
}

bool setup_inspect_has_address(const struct setup_inspect *inspect, const char *address)
{
    struct setup_inspect_network network;

    for (size_t i = 0; setup_inspect_get_network(inspect, i, &network); i++)
        if (strcmp(network.address, address) == 0)
            return true;
    return false;
}
