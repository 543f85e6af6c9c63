/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/registry_environment.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_schema.h"
#include "supervisord/settings/derive/endpoint_rule.h"

#define ADVICE_BYTES (ADDRESS_TEXT_BYTES + 64)

/* The registry whose configuration is being checked. */
struct endpoint_check_context {
    struct defaults_context *defaults;
    struct settings_registry *registry;
    const struct registry_config_info *info;
};

static bool is_node_address(const struct settings_node *node, const struct address *address)
{
    return address_is_same(&node->address, address) ||
           address_find(node->addresses, node->address_count, address);
}

/* Matches the node's name with or without a domain suffix. */
static bool is_node_name(const struct settings_node *node, const char *host)
{
    const size_t length = strlen(node->name);

    return length > 0 && strncasecmp(host, node->name, length) == 0 &&
           (host[length] == '\0' || host[length] == '.');
}

static const struct settings_node *find_node(const struct settings *settings, const char *host)
{
    struct address address;
    const bool is_address = address_parse(host, &address) == 0;

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        if (is_address ? is_node_address(node, &address) : is_node_name(node, host))
            return node;
    }
    return NULL;
}

static enum endpoint_location classify_endpoint_location(const struct defaults_context *defaults,
                                                         const struct registry_endpoint *endpoint,
                                                         const struct settings_node **ret_node)
{
    struct address address;

    *ret_node = NULL;
    if (registry_endpoint_is_loopback(endpoint->host))
        return ENDPOINT_AT_LOOPBACK;
    if (address_parse(endpoint->host, &address) == 0 &&
        defaults_find_router_by_vip(defaults, &address))
        return ENDPOINT_AT_VIP;
    *ret_node = find_node(defaults->settings, endpoint->host);
    return *ret_node ? ENDPOINT_AT_SINGLE_NODE : ENDPOINT_AT_EXTERNAL_HOST;
}

static void format_advice(const struct endpoint_check_context *context, enum endpoint_advice advice,
                          char text[ADVICE_BYTES])
{
    const struct settings_router *router =
        settings_find_router(context->defaults->settings, context->registry->router_name);
    char vip[ADDRESS_TEXT_BYTES] = "";

    if (router && router->params.address_count > 0)
        address_format_host(vrrp_params_client_facing_address(&router->params), vip);
    if (advice == ENDPOINT_ADVICE_USE_WILDCARD)
        snprintf(text, ADVICE_BYTES, "addr: :%u", context->info->port);
    else if (advice == ENDPOINT_ADVICE_USE_VIP)
        snprintf(text, ADVICE_BYTES, "the VIP%s%s", vip[0] ? " " : "", vip);
    else
        snprintf(text, ADVICE_BYTES,
                 "127.0.0.1 if the service runs on every node, otherwise a VIP");
}

/*
 * Returns true for a listen address that is not tied to one host: a wildcard, or an unknown name,
 * which may resolve differently on each node.
 */
static bool is_listen_address_host_neutral(const struct registry_endpoint *endpoint,
                                           enum endpoint_location location)
{
    struct address address;

    return endpoint->kind == REGISTRY_ENDPOINT_LISTEN &&
           (strcmp(endpoint->host, "0.0.0.0") == 0 || strcmp(endpoint->host, "::") == 0 ||
            (location == ENDPOINT_AT_EXTERNAL_HOST && address_parse(endpoint->host, &address) < 0));
}

static void check_endpoint(const struct endpoint_check_context *context,
                           const struct registry_endpoint *endpoint)
{
    const struct endpoint_warning_rule *rule =
        endpoint_rule_get((enum registry_endpoint_kind)endpoint->kind);
    const char *config_path = context->registry->params.config_path;
    const struct settings_node *node;
    const enum endpoint_location location =
        classify_endpoint_location(context->defaults, endpoint, &node);
    char advice[ADVICE_BYTES], origin[24] = "environment";

    /* In a single-node cluster, depending on one node is not a problem. */
    if (!rule->warning_by_location[location] ||
        is_listen_address_host_neutral(endpoint, location) ||
        (location != ENDPOINT_AT_LOOPBACK && context->defaults->settings->node_count < 2))
        return;
    format_advice(context, rule->advice, advice);
    if (endpoint->line != 0)
        snprintf(origin, sizeof(origin), "line %u", endpoint->line);
    report_config_warning(context->defaults, config_path, "%s, %s: %s is %s%s%s%s, so %s; use %s",
                          config_path, origin, rule->key, endpoint->host, node ? " (node " : "",
                          node ? node->name : "", node ? ")" : "",
                          rule->warning_by_location[location], advice);
}

/*
 * Returns true if regha.conf sets a REGISTRY_STORAGE_REDIRECT* variable. regha then leaves
 * redirects to the operator.
 */
static bool has_redirect_override(const struct settings_registry *registry)
{
    static const char name[] = "REGISTRY_STORAGE_REDIRECT";

    STRING_LIST_FOR_EACH (variable, registry->environment, registry->environment_bytes)
        if (strncmp(variable, name, sizeof(name) - 1) == 0)
            return true;
    return false;
}

/*
 * Warns if the installed registry version may ignore the redirectendpoint option. Returns false if
 * it is known to ignore the option.
 */
static bool check_redirect_endpoint(const struct endpoint_check_context *context)
{
    const struct settings_host_ops *host = context->defaults->host;
    const struct registry_params *params = &context->registry->params;
    const int version = host->detect_registry_version
                            ? host->detect_registry_version(host->owner, params->argv)
                            : 0;

    if (version == 2)
        report_config_warning(
            context->defaults, params->config_path,
            "%s sets redirectendpoint, which docker-registry 2.8 ignores: use the "
            "storage middleware \"redirect\" with a baseurl instead",
            params->config_path);
    if (version == 0 && !context->info->has_explicit_redirect_setting)
        report_config_warning(
            context->defaults, params->config_path,
            "%s sets redirectendpoint, but versions before Distribution 3 ignore it and "
            "redirect clients to %s: set storage.redirect.disable to true, or to false "
            "with Distribution 3",
            params->config_path, context->info->download_redirect_target.host);
    return version != 2;
}

/*
 * Checks that clients can reach the storage, because by default a registry redirects blob downloads
 * to it.
 */
static void check_redirects(const struct endpoint_check_context *context)
{
    const struct registry_endpoint *storage_endpoint = &context->info->download_redirect_target;
    struct registry_params *params = &context->registry->params;
    const char *config_path = params->config_path;

    if (storage_endpoint->kind == REGISTRY_ENDPOINT_NONE ||
        has_redirect_override(context->registry))
        return;
    if (context->info->has_redirect_endpoint && check_redirect_endpoint(context))
        return;
    if (!registry_endpoint_is_loopback(storage_endpoint->host)) {
        if (!context->info->has_explicit_redirect_setting &&
            context->info->plain_redirect == REGISTRY_PLAIN_REDIRECT_NONE)
            report_config_warning(
                context->defaults, config_path,
                "%s, line %u: clients are redirected to %s to download images: set "
                "storage.redirect.disable to true, or to false if all clients can reach that host "
                "without going from HTTPS to HTTP",
                config_path, storage_endpoint->line, storage_endpoint->host);
        return;
    }
    context->registry->redirects_disabled =
        string_list_add(params->environment, &params->environment_bytes,
                        sizeof(params->environment), REGISTRY_ENVIRONMENT_NO_REDIRECTS);
    if (!context->registry->redirects_disabled)
        report_config_error(context->defaults, context->registry->environment,
                            "is too long for regha to add " REGISTRY_ENVIRONMENT_NO_REDIRECTS);
    else
        report_config_warning(
            context->defaults, config_path,
            "%s, line %u: clients cannot follow redirects to %s, so regha starts the "
            "registry with " REGISTRY_ENVIRONMENT_NO_REDIRECTS
            "; set storage.redirect.disable to true to remove this warning",
            config_path, storage_endpoint->line, storage_endpoint->host);
}

static void check_plain_redirect(const struct endpoint_check_context *context)
{
    const char *config_path = context->registry->params.config_path;

    if (context->info->plain_redirect == REGISTRY_PLAIN_REDIRECT_REQUESTED &&
        !context->registry->redirects_disabled)
        report_config_warning(
            context->defaults, config_path,
            "%s redirects downloads from HTTPS to plain HTTP, which containerd refuses: set "
            "storage.redirect.disable to true, or redirect to an HTTPS address",
            config_path);
}

/*
 * Reports a config.yml that the installed registry version would reject. In the running daemon this
 * is only a warning, because the registry keeps its current configuration.
 */
static void check_version_accepts_config(const struct endpoint_check_context *context)
{
    static const char *const names[] = {
        [REGISTRY_2] = "docker-registry 2.8 rejects this file",
        [REGISTRY_3] = "Distribution 3 rejects this file",
        [REGISTRY_ANY] = "docker-registry 2.8 and Distribution 3 both reject this file"};
    const struct settings_host_ops *host = context->defaults->host;
    const struct registry_config_info *info = context->info;
    const struct registry_params *params = &context->registry->params;
    const int version = info->rejecting_version_mask != 0 && host->detect_registry_version
                            ? host->detect_registry_version(host->owner, params->argv)
                            : 0;
    const unsigned installed_versions = version == 2   ? REGISTRY_2
                                        : version == 3 ? REGISTRY_3
                                                       : REGISTRY_ANY;

    if ((info->rejecting_version_mask & installed_versions) == 0)
        return;
    if (version != 0 && host->get_registry_error)
        report_config_error(context->defaults, params->config_path, "%s: %s: %s",
                            params->config_path, names[info->rejecting_version_mask],
                            info->reject_reason);
    else
        report_config_warning(context->defaults, params->config_path, "%s: %s: %s",
                              params->config_path, names[info->rejecting_version_mask],
                              info->reject_reason);
}

/*
 * Reports a storage driver that the registry binary lacks. Debian's package includes only S3, Swift
 * and filesystem.
 */
static void check_storage_driver(const struct endpoint_check_context *context)
{
    const struct settings_host_ops *host = context->defaults->host;
    const struct registry_params *params = &context->registry->params;
    const char *driver = context->info->storage_driver;

    if (context->info->rejecting_version_mask != 0 || !host->has_storage_driver ||
        !host->detect_registry_version ||
        host->detect_registry_version(host->owner, params->argv) == 0 ||
        host->has_storage_driver(host->owner, params->argv, driver))
        return;
    report_config_error(
        context->defaults, params->config_path,
        "%s uses the storage driver \"%s\", but %s was built without that driver and "
        "cannot start",
        params->config_path, driver, params->argv);
}

void settings_endpoints_check_reachability(struct defaults_context *defaults,
                                           struct settings_registry *registry,
                                           const struct registry_config_info *info)
{
    const struct endpoint_check_context context = {defaults, registry, info};
    const char *config_path = registry->params.config_path;

    check_version_accepts_config(&context);
    check_storage_driver(&context);
    STRING_LIST_FOR_EACH (warning, info->warnings, info->warnings_bytes)
        report_config_warning(defaults, config_path, "%s, %s", config_path, warning);
    for (size_t i = 0; i < info->endpoint_count; i++)
        check_endpoint(&context, &info->endpoints[i]);
    check_redirects(&context);
    check_plain_redirect(&context);
}
