/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/source/inspect.h"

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

bool setup_inspect_has_address(const struct setup_inspect *inspect, const char *address)
{
    struct json_object *networks = get(get(inspect->container, "NetworkSettings", json_type_object),
                                       "Networks", json_type_object);

    if (!networks)
        return false;
    const struct json_object_iterator end = json_object_iter_end(networks);
    for (struct json_object_iterator i = json_object_iter_begin(networks);
         !json_object_iter_equal(&i, &end); json_object_iter_next(&i))
        if (strcmp(get_string(json_object_iter_peek_value(&i), "IPAddress"), address) == 0)
            return true;
    return false;
}
