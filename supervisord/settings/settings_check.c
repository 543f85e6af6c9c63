/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_check.h"

#include <string.h>

#include "probes/message.h"
#include "supervisord/settings/url.h"

/* Names of structs in an array, `step` bytes apart; the ones before `at` are compared. */
static void check_name(struct settings_check *check, const char *names, size_t step, size_t at)
{
    const char *name = names + at * step;

    for (size_t before = 0; *name && before < at; before++) {
        if (strcmp(names + before * step, name) == 0) {
            settings_check_find(check, SETTINGS_FAULT_TWICE, name, names + before * step);
            return;
        }
    }
}

/* RFC 4291 sections 2.5.2, 2.5.3, 2.5.5 and 2.7. */
static bool is_host_ipv6(const struct address *address)
{
    static const uint8_t zeros[ADDRESS_IPV6_BYTES];

    return address->bytes[0] != 0xff && memcmp(address->bytes, zeros, 10) != 0;
}

/* One host's, to be sent from and to; RFC 1122 section 3.2.1.3. */
static void check_host(struct settings_check *check, const struct address *address)
{
    if (address->family == AF_INET6 && !is_host_ipv6(address))
        settings_check_find(check, SETTINGS_FAULT_NO_HOST_ADDRESS_IPV6, address, NULL);
    if (address->family != AF_INET)
        return;
    const uint8_t first = address->bytes[0];
    if (first == 0 || first == 127 || first >= 224)
        settings_check_find(check, SETTINGS_FAULT_NO_HOST_ADDRESS, address, NULL);
}

/* Where a node is said to have it; NULL: none is. */
static const struct address *node_address(const struct settings *settings,
                                          const struct address *address)
{
    for (size_t at = 0; address->family && at < settings->node_count; at++) {
        const struct settings_node *node = &settings->nodes[at];
        if (address_is_same(&node->address, address))
            return &node->address;
        for (size_t which = 0; which < node->address_count; which++)
            if (address_is_same(&node->addresses[which], address))
                return &node->addresses[which];
    }
    return NULL;
}

/* An address that two nodes have is the second one's mistake. */
static void check_own(struct settings_check *check, const struct address *address)
{
    const struct address *first = node_address(check->settings, address);

    check_host(check, address);
    if (first && first != address)
        settings_check_find(check, SETTINGS_FAULT_TWICE, address, first);
}

static void check_node(struct settings_check *check, size_t at)
{
    const struct settings_node *nodes = check->settings->nodes;
    const struct settings_node *node = &nodes[at];

    check_name(check, nodes->name, sizeof(*nodes), at);
    check_own(check, &node->address);
    for (size_t which = 0; which < node->address_count; which++)
        check_own(check, &node->addresses[which]);
    for (size_t before = 0; before < at; before++) {
        if (!node->witness && !nodes[before].witness && node->priority > VRRP_PRIORITY_MIN &&
            nodes[before].priority == node->priority) {
            settings_check_find(check, SETTINGS_FAULT_PRIORITY_TWICE, &node->priority,
                                &nodes[before].priority);
            break;
        }
    }
}

static void check_nodes(struct settings_check *check)
{
    const struct settings *settings = check->settings;
    size_t witnesses = 0;

    for (size_t at = 0; at < settings->node_count; at++) {
        check_node(check, at);
        settings_check_vrrp_node(check, &settings->nodes[at]);
        witnesses += settings->nodes[at].witness;
    }
    if (settings->node_count > 0 && witnesses == settings->node_count)
        settings_check_find(check, SETTINGS_FAULT_ONLY_WITNESSES, &settings->nodes[0].witness,
                            NULL);
}

/* The same address earlier, in this virtual router or in one before. */
static const struct address *address_before(const struct settings *settings, size_t router_at,
                                            size_t address_at)
{
    const struct address *address = &settings->routers[router_at].params.addresses[address_at];

    for (size_t at = 0; address->family && at <= router_at; at++) {
        const struct vrrp_params *params = &settings->routers[at].params;
        const size_t count = at == router_at ? address_at : params->address_count;
        for (size_t before = 0; before < count; before++)
            if (address_is_same(&params->addresses[before], address))
                return &params->addresses[before];
    }
    return NULL;
}

/* Notes it, by FNV-1a. False: it is new for certain, and needs no search among thousands. */
static bool may_be_seen(struct settings_check *check, const struct address *address)
{
    uint32_t hash = UINT32_C(2166136261);

    for (size_t at = 0; at < address_bytes(address); at++)
        hash = (hash ^ address->bytes[at]) * UINT32_C(16777619);
    uint8_t *const byte = &check->seen[hash / 8 % sizeof(check->seen)];
    const uint8_t before = *byte;
    *byte |= (uint8_t)(1u << hash % 8);
    return *byte == before;
}

static void check_addresses(struct settings_check *check, size_t router_at)
{
    const struct vrrp_params *params = &check->settings->routers[router_at].params;

    for (size_t at = 0; at < params->address_count; at++) {
        const struct address *address = &params->addresses[at];
        const struct address *own = node_address(check->settings, address);
        const struct address *before =
            may_be_seen(check, address) ? address_before(check->settings, router_at, at) : NULL;
        check_host(check, address);
        if (own)
            settings_check_find(check, SETTINGS_FAULT_NODE_ADDRESS, address, own);
        if (before)
            settings_check_find(check, SETTINGS_FAULT_TWICE, address, before);
    }
    for (size_t at = 0; at < params->foreign_count; at++) {
        const struct address *own = node_address(check->settings, &params->foreign[at]);
        check_host(check, &params->foreign[at]);
        if (own)
            settings_check_find(check, SETTINGS_FAULT_NODE_ADDRESS, &params->foreign[at], own);
    }
}

static const struct probe_params *probe_named(const struct settings *settings, const char *name)
{
    for (size_t at = 0; at < settings->probe_count; at++)
        if (strcmp(settings->probes[at].name, name) == 0)
            return &settings->probes[at];
    return NULL;
}

/* A probe without a name was refused before, and may be the one that is meant. */
static void check_probe_name(struct settings_check *check, const char *name)
{
    if (*name && !probe_named(check->settings, name) && !probe_named(check->settings, ""))
        settings_check_find(check, SETTINGS_FAULT_UNKNOWN_PROBE, name, NULL);
}

static void check_requires(struct settings_check *check, const struct settings_router *router)
{
    for (size_t at = 0; at < router->require_count; at++) {
        const struct probe_params *probe = probe_named(check->settings, router->requires[at]);
        check_probe_name(check, router->requires[at]);
        check_name(check, router->requires[0], sizeof(router->requires[0]), at);
        if (probe && probe->name[0] && probe->scope == PROBE_SCOPE_SHARED)
            settings_check_find(check, SETTINGS_FAULT_SHARED_REQUIRED, router->requires[at],
                                &probe -> scope);
    }
}

static void check_router(struct settings_check *check, size_t at)
{
    const struct settings_router *routers = check->settings->routers;
    const struct settings_router *router = &routers[at];

    settings_check_vrrp_router(check, at);
    check_name(check, routers->params.name, sizeof(*routers), at);
    if (router->params.advert_interval_ns % NS_PER_CS != 0)
        settings_check_find(check, SETTINGS_FAULT_INTERVAL_STEP, &router->params.advert_interval_ns,
                            NULL);
    if (router->params.transport == VRRP_TRANSPORT_UNICAST && check->settings->node_count == 1 &&
        router->params.foreign_count == 0)
        settings_check_find(check, SETTINGS_FAULT_NO_PEERS, &router->params.transport, NULL);
    check_addresses(check, at);
    check_requires(check, router);
}

/* guard.timeout is for all virtual routers, so it must suit the slowest one. */
static void check_guard(struct settings_check *check)
{
    const struct settings *settings = check->settings;
    const int64_t *slowest_ns = NULL;

    for (size_t at = 0; at < settings->router_count; at++) {
        const int64_t *interval_ns = &settings->routers[at].params.advert_interval_ns;
        if (!slowest_ns || *interval_ns > *slowest_ns)
            slowest_ns = interval_ns;
    }
    if (slowest_ns && settings->guard.timeout_ns > 0 &&
        settings->guard.timeout_ns < SETTINGS_GUARD_INTERVALS * *slowest_ns)
        settings_check_find(check, SETTINGS_FAULT_GUARD, &settings->guard.timeout_ns, slowest_ns);
}

static const enum settings_fault url_faults[URL_FAULTS] = {
    [URL_NO_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_UNKNOWN_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_NO_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_PORT] = SETTINGS_FAULT_URL_PORT,
    [URL_HAS_USER] = SETTINGS_FAULT_URL_USER,
    [URL_HAS_QUERY] = SETTINGS_FAULT_URL_QUERY,
};

/* Whether the text can stand in the first line of an HTTP request. */
static bool is_ascii_word(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return *text == '\0';
}

/* The fault of a wrong url, for types that ask no web server; SETTINGS_FAULTS: it is one. */
static enum settings_fault own_url_fault(const struct probe_params *probe)
{
    if (probe->type == PROBE_TYPE_EXEC)
        return SETTINGS_FAULT_URL_NOT_EXEC;
    if (probe->type == PROBE_TYPE_FILE)
        return SETTINGS_FAULT_URL_NOT_FILE;
    if (probe->type == PROBE_TYPE_PING)
        return SETTINGS_FAULT_URL_NOT_PING;
    return probe->type == PROBE_TYPE_REDIS ? SETTINGS_FAULT_URL_NOT_REDIS : SETTINGS_FAULTS;
}

static void check_url(struct settings_check *check, const struct probe_params *probe)
{
    const enum settings_fault own = own_url_fault(probe);

    struct url url;
    const enum url_fault fault = url_parse(probe->url, &url);

    if (probe->url[0] == '\0')
        return;
    if (!is_ascii_word(probe->url)) {
        settings_check_find(check, SETTINGS_FAULT_URL_BYTES, probe->url, NULL);
        return;
    }
    if (own != SETTINGS_FAULTS) {
        if (probe_request_url_mistake(probe) != NULL ||
            (probe->type == PROBE_TYPE_EXEC && strstr(probe->url, "#")))
            settings_check_find(check, own, probe->url, NULL);
        return;
    }
    /* An http probe asks what it is told to. */
    if (fault == URL_HAS_QUERY && probe->type == PROBE_TYPE_HTTP)
        return;
    if (fault != URL_FINE) {
        settings_check_find(check, url_faults[fault], probe->url, NULL);
        return;
    }
    const bool is_tcp = strcmp(url.scheme, "tcp") == 0;
    if (is_tcp != (probe->type == PROBE_TYPE_TCP))
        settings_check_find(check,
                            is_tcp ? SETTINGS_FAULT_URL_NOT_HTTP : SETTINGS_FAULT_URL_NOT_TCP,
                            probe->url, NULL);
    else if (url.port == 0)
        settings_check_find(check, SETTINGS_FAULT_URL_PORT, probe->url, NULL);
    if (url.has_path && probe->type != PROBE_TYPE_HTTP && probe->type != PROBE_TYPE_REGISTRY)
        settings_check_find(check, SETTINGS_FAULT_URL_PATH, probe->url, NULL);
}

/*
 * An attempt should be over when the next one is due, but for those that wait for others: MinIO's
 * cluster checks take 10 s while a peer is silent, a read takes as long as the storage.
 */
static bool may_outlast_interval(const struct probe_params *probe)
{
    return probe->type == PROBE_TYPE_REGISTRY || probe->type == PROBE_TYPE_S3 ||
           (probe->type == PROBE_TYPE_MINIO && probe->check != PROBE_CHECK_LIVE &&
            probe->check != PROBE_CHECK_READY);
}

/* Two probes cannot each explain the failure of the other; the second one is named. */
static void check_depends(struct settings_check *check, const struct probe_params *probe)
{
    const struct probe_params *behind =
        probe->depends[0] ? probe_named(check->settings, probe->depends) : NULL;

    check_probe_name(check, probe->depends);
    if (behind == probe)
        settings_check_find(check, SETTINGS_FAULT_ITSELF, probe->depends, NULL);
    else if (behind && behind < probe && strcmp(behind->depends, probe->name) == 0)
        settings_check_find(check, SETTINGS_FAULT_EACH_OTHER, probe->depends, behind->depends);
}

static void check_probe(struct settings_check *check, size_t at)
{
    const struct probe_params *probes = check->settings->probes;
    const struct probe_params *probe = &probes[at];

    check_name(check, probes->name, sizeof(*probes), at);
    check_url(check, probe);
    settings_check_probe_keys(check, probe);
    if (probe->interval_ns > 0 && probe->timeout_ns > probe->interval_ns &&
        !may_outlast_interval(probe))
        settings_check_find(check, SETTINGS_FAULT_TIMEOUT, &probe->timeout_ns, &probe->interval_ns);
    check_depends(check, probe);
}

/* Shared and exec probes have limits of their own; the first one too many is named. */
static void check_counts(struct settings_check *check)
{
    const struct settings *settings = check->settings;
    size_t shared = 0, execs = 0;

    for (size_t at = 0; at < settings->probe_count; at++) {
        const struct probe_params *probe = &settings->probes[at];
        if (probe->scope == PROBE_SCOPE_SHARED && ++shared == SETTINGS_SHARED_MAX + 1)
            settings_check_find(check, SETTINGS_FAULT_SHARED_MANY, &probe->scope, NULL);
        if (probe->type == PROBE_TYPE_EXEC && ++execs == REGISTRY_EXECS_MAX + 1)
            settings_check_find(check, SETTINGS_FAULT_EXECS, &probe->type, NULL);
    }
}

static bool is_router(const struct settings *settings, const char *name)
{
    for (size_t at = 0; at < settings->router_count; at++)
        if (strcmp(settings->routers[at].params.name, name) == 0 ||
            !settings->routers[at].params.name[0])
            return true;
    return false;
}

static void check_follows(struct settings_check *check, const struct settings_registry *registry)
{
    if (registry->follows[0] == '\0' && check->settings->router_count > 1)
        settings_check_find(check, SETTINGS_FAULT_WHICH_ROUTER, registry->follows, NULL);
    else if (registry->follows[0] && !is_router(check->settings, registry->follows))
        settings_check_find(check, SETTINGS_FAULT_UNKNOWN_ROUTER, registry->follows, NULL);
}

/* Texts one after the other. */
static void check_bundle(struct settings_check *check, const char *texts, size_t texts_bytes)
{
    for (size_t at = 0; at < texts_bytes; at += strlen(texts + at) + 1)
        if (strstr(texts + at, "{bundle}"))
            settings_check_find(check, SETTINGS_FAULT_BUNDLE, texts + at, NULL);
}

/* The launcher splits the lines of its local policy at blanks, and # begins a comment. */
static bool is_one_word_path(const char *text)
{
    for (const char *at = text; *at; at++)
        if (*at == ' ' || *at == '#')
            return false;
    return text[0] == '/';
}

static void check_environment(struct settings_check *check,
                              const struct settings_registry *registry)
{
    for (const char *text = registry->environment;
         text < registry->environment + registry->environment_bytes; text += strlen(text) + 1) {
        const enum settings_fault fault = settings_check_environment_variable(registry, text);
        if (fault != SETTINGS_FAULTS)
            settings_check_find(check, fault, text, NULL);
    }
}

static void check_hooks(struct settings_check *check, const char *paths, size_t paths_bytes)
{
    for (size_t at = 0; at < paths_bytes; at += strlen(paths + at) + 1)
        if (!is_one_word_path(paths + at))
            settings_check_find(check, SETTINGS_FAULT_COMMAND_PATH, paths + at, NULL);
}

static void check_registry(struct settings_check *check, size_t at)
{
    const struct settings_registry *registries = check->settings->registries;
    const struct settings_registry *registry = &registries[at];
    const struct registry_params *params = &registry->params;

    check_name(check, registries->params.name, sizeof(*registries), at);
    check_follows(check, registry);
    check_probe_name(check, registry->ready);
    check_environment(check, registry);
    check_bundle(check, params->files, params->files_bytes);
    check_hooks(check, registry->on_transition, registry->on_transition_bytes);
    if (strstr(params->config, "{bundle}"))
        settings_check_find(check, SETTINGS_FAULT_BUNDLE, params->config, NULL);
    if (params->argv_bytes > 0 && !is_one_word_path(params->argv))
        settings_check_find(check, SETTINGS_FAULT_COMMAND_PATH, params->argv, NULL);
    if (strcmp(registry->user, "root") == 0)
        settings_check_find(check, SETTINGS_FAULT_ROOT, registry->user, NULL);
    if (params->restart.max_ns > 0 && params->restart.first_ns > params->restart.max_ns)
        settings_check_find(check, SETTINGS_FAULT_RESTART_MAX, &params->restart.max_ns,
                            &params->restart.first_ns);
}

static void check_breaker(struct settings_check *check)
{
    const struct settings_breaker *breaker = &check->settings->breaker;
    const int *node = &breaker->drives_per_node, *set = &breaker->drives_per_set;

    if (breaker->max_open > 1 && (*node == 0 || *set == 0))
        settings_check_find(check, SETTINGS_FAULT_MAX_OPEN, &breaker->max_open, NULL);
    if ((*node == 0) != (*set == 0))
        settings_check_find(check, SETTINGS_FAULT_DRIVES_HALF, *node == 0 ? set : node, NULL);
    else if (*node > *set)
        settings_check_find(check, SETTINGS_FAULT_DRIVES, node, set);
    if (breaker->answer_timeout_ns > 0 &&
        breaker->answer_timeout_ns < 2 * breaker->connect_timeout_ns)
        settings_check_find(check, SETTINGS_FAULT_ANSWER, &breaker->answer_timeout_ns,
                            &breaker->connect_timeout_ns);
}

size_t settings_check_all(const struct settings *settings, struct settings_finding *findings,
                          size_t room)
{
    struct settings_check check = {.settings = settings, .findings = findings, .room = room};

    check_nodes(&check);
    for (size_t at = 0; at < settings->router_count; at++)
        check_router(&check, at);
    for (size_t at = 0; at < settings->probe_count; at++)
        check_probe(&check, at);
    check_counts(&check);
    for (size_t at = 0; at < settings->registry_count; at++)
        check_registry(&check, at);
    check_guard(&check);
    check_breaker(&check);
    check_hooks(&check, settings->hooks.on_transition, settings->hooks.on_transition_bytes);
    for (size_t at = 0; at < settings->router_count; at++)
        check_hooks(&check, settings->routers[at].on_transition,
                    settings->routers[at].on_transition_bytes);
    if (strcmp(settings->hooks.user, "root") == 0)
        settings_check_find(&check, SETTINGS_FAULT_HOOK_ROOT, settings->hooks.user, NULL);
    if (settings->metrics.port != 0 && settings->metrics.port == settings->cluster.port)
        settings_check_find(&check, SETTINGS_FAULT_PORT_TWICE, &settings->metrics.port,
                            &settings->cluster.port);
    return check.count;
}
