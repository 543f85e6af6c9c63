/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_upstream.h"

#include <stdio.h>
#include <string.h>

#include "base/net/proxy.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_value.h"

/* `prefix` is "NAME=". */
static const char *find_variable(const char *const *environment, const char *prefix)
{
    for (; environment && *environment; environment++)
        if (string_has_prefix(*environment, prefix))
            return *environment + strlen(prefix);
    return "";
}

static const char *find_either(const char *const *environment, const char *first,
                               const char *second)
{
    const char *value = find_variable(environment, first);

    return value[0] != '\0' ? value : find_variable(environment, second);
}

static uint16_t get_port(const char *url)
{
    const struct url_substring port = url_split(url).port;

    if (port.start)
        return url_parse_port(port.start, port.length);
    return string_has_prefix(url, "https:") ? 443 : 80;
}

static void copy_host(const char *url, char ret_host[URL_HOST_BYTES])
{
    const struct url_substring host = url_split(url).unbracketed_host;

    strbuf_format_message(ret_host, URL_HOST_BYTES, "%.*s", (int)host.length, host.start);
}

static void extract_route(const char *url, const char *const *environment,
                          struct registry_upstream *upstream)
{
    const bool uses_tls = string_has_prefix(url, "https:");
    const char *proxy = uses_tls ? find_either(environment, "HTTPS_PROXY=", "https_proxy=")
                                 : find_either(environment, "HTTP_PROXY=", "http_proxy=");
    char host[URL_HOST_BYTES], port[sizeof("65535")];

    copy_host(url, host);
    snprintf(port, sizeof(port), "%u", get_port(url));
    strbuf_format_message(
        upstream->origin, sizeof(upstream->origin), "%s://%s", uses_tls ? "https" : "http",
        url_format_authority(host, url_split(url).port.start ? get_port(url) : 0).text);
    if (proxy[0] == '\0' ||
        proxy_is_bypassed(find_either(environment, "NO_PROXY=", "no_proxy="), host, port))
        return;
    copy_host(proxy, upstream->proxy_host);
    upstream->proxy_port = get_port(proxy);
}

static bool has_text(const struct yaml_tree_node *node)
{
    return !yaml_tree_is_null(node) && node->text[0] != '\0';
}

static bool has_login(const struct yaml_tree_node *section, const char *const *environment)
{
    const struct yaml_tree_node *helper =
        yaml_tree_find(yaml_tree_find(section, "exec"), "command");

    if (!has_text(helper))
        return has_text(yaml_tree_find(section, "username"));
    return strcmp(basename(helper->text), REGISTRY_UPSTREAM_LOGIN_HELPER) != 0 ||
           find_variable(environment, REGISTRY_UPSTREAM_LOGIN_VARIABLE "=")[0] != '\0';
}

struct registry_upstream registry_upstream_extract(const struct yaml_tree_node *section,
                                                   const char *const *environment)
{
    const struct yaml_tree_node *url = yaml_tree_find(section, "remoteurl");
    const struct yaml_tree_node *ttl = yaml_tree_find(section, "ttl");
    struct registry_upstream upstream = {.origin = ""};
    int64_t ttl_ns;

    if (!has_text(url))
        return upstream;
    extract_route(url->text, environment, &upstream);
    upstream.has_credential_helper = !yaml_tree_is_null(yaml_tree_find(section, "exec"));
    upstream.has_login = has_login(section, environment);
    upstream.is_expiry_disabled =
        ttl && yaml_value_parse_duration(ttl->text, &ttl_ns) && ttl_ns <= 0;
    return upstream;
}
