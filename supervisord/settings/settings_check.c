/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_check.h"

#include <string.h>

#include "base/fnv.h"
#include "base/macro.h"
#include "probes/message.h"
#include "supervisord/settings/router_family.h"
#include "supervisord/settings/settings_check_probe.h"

/* Checks that VRRP versions and address families require. */

#define VERSION_2 2

static bool shares_family(const struct vrrp_params *a, const struct vrrp_params *b)
{
    for (size_t at = 0; at < ROUTER_FAMILIES; at++)
        if (router_family_count(a, router_families[at]) > 0 &&
            router_family_count(b, router_families[at]) > 0)
            return true;
    return false;
}

/*
 * A VRID is unique in its network and family (RFC 9568 section 1.2). On a host that is no node, or
 * not yet, the networks of the virtual routers are not known.
 */
static void check_vrid(struct settings_check *check, size_t at)
{
    const struct settings_router *routers = check->settings->routers;
    const struct vrrp_params *params = &routers[at].params;

    for (size_t before = 0; before < at && params->vrid != 0 && params->interface[0]; before++)
        if (!routers[at].is_homeless && !routers[before].is_homeless &&
            routers[before].params.vrid == params->vrid &&
            shares_family(&routers[before].params, params) &&
            strcmp(routers[before].params.interface, params->interface) == 0) {
            settings_check_find(check, SETTINGS_FAULT_TWICE, &params->vrid,
                                &routers[before].params.vrid);
            return;
        }
}

static bool is_node(const struct settings *settings, const char *name)
{
    for (size_t at = 0; at < settings->node_count; at++)
        if (strcmp(settings->nodes[at].name, name) == 0)
            return true;
    return false;
}

static const struct settings_priority *find_before(const struct settings_router *router, size_t end)
{
    const char *name = router->priorities[end].node;

    for (size_t at = 0; at < end; at++)
        if (strcmp(router->priorities[at].node, name) == 0)
            return &router->priorities[at];
    return NULL;
}

static void check_priorities(struct settings_check *check, const struct settings_router *router)
{
    for (size_t at = 0; at < router->priority_count; at++) {
        const struct settings_priority *entry = &router->priorities[at];
        const struct settings_priority *before = find_before(router, at);

        if (before)
            settings_check_find(check, SETTINGS_FAULT_TWICE, entry->node, before->node);
        else if (entry->node[0] && !is_node(check->settings, entry->node))
            settings_check_find(check, SETTINGS_FAULT_UNKNOWN_NODE, entry->node, NULL);
        if (entry->priority == VRRP_PRIORITY_OWNER)
            settings_check_find(check, SETTINGS_FAULT_OWNER, &entry->priority, NULL);
    }
}

/* Another node's priority for this virtual router that is the same; NULL: there is none. */
static const int *find_equal(const struct settings *settings, const struct settings_router *router,
                             const struct settings_priority *entry)
{
    for (const struct settings_priority *at = router->priorities; at < entry; at++)
        if (at->priority == entry->priority)
            return &at->priority;
    for (size_t at = 0; at < settings->node_count; at++) {
        const struct settings_node *node = &settings->nodes[at];
        if (router_family_priority(router, node) == &node->priority && !node->witness &&
            node->priority == entry->priority)
            return &node->priority;
    }
    return NULL;
}

/*
 * With equal priorities the greater address wins, which is hardly ever meant. One warning is
 * enough.
 */
static void warn_of_equals(struct settings_check *check, const struct settings_router *router)
{
    for (size_t at = 0; at < router->priority_count; at++) {
        const struct settings_priority *entry = &router->priorities[at];
        const int *equal = find_equal(check->settings, router, entry);

        if (equal && entry->priority > VRRP_PRIORITY_MIN && !find_before(router, at) &&
            is_node(check->settings, entry->node)) {
            settings_check_find(check, SETTINGS_FAULT_PRIORITY_TWICE, &entry->priority, equal);
            return;
        }
    }
}

static const struct address *first_ipv6(const struct vrrp_params *params)
{
    for (size_t at = 0; at < params->address_count; at++)
        if (params->addresses[at].family == AF_INET6)
            return &params->addresses[at];
    return NULL;
}

static void check_version(struct settings_check *check, const struct vrrp_params *params)
{
    if (params->version != VERSION_2)
        return;
    if (first_ipv6(params))
        settings_check_find(check, SETTINGS_FAULT_VERSION_2_IPV6, first_ipv6(params), NULL);
    if (params->advert_interval_ns % NS_PER_S != 0)
        settings_check_find(check, SETTINGS_FAULT_INTERVAL_SECONDS, &params->advert_interval_ns,
                            NULL);
}

/* A link-local address comes first; where there is none it is derived, and needs room. */
static void check_link_local(struct settings_check *check, const struct vrrp_params *params)
{
    const struct address *first = first_ipv6(params);

    if (!first || params->version == VERSION_2 || address_is_link_local(first))
        return;
    for (size_t at = 0; at < params->address_count; at++) {
        if (address_is_link_local(&params->addresses[at])) {
            settings_check_find(check, SETTINGS_FAULT_LINK_LOCAL_ORDER, &params->addresses[at],
                                NULL);
            return;
        }
    }
    if (router_family_count(params, AF_INET6) == VRRP_PARAMS_ADDRESSES)
        settings_check_find(check, SETTINGS_FAULT_LINK_LOCAL_ROOM, first, NULL);
}

static void check_password(struct settings_check *check, const struct settings_router *router)
{
    const bool has_text = router->legacy_password[0] != '\0';
    const bool has_file = router->legacy_password_file[0] != '\0';
    const void *field = has_text ? router->legacy_password : router->legacy_password_file;

    if (!has_text && !has_file)
        return;
    if (has_text && has_file)
        settings_check_find(check, SETTINGS_FAULT_PASSWORD_TWICE, router->legacy_password_file,
                            NULL);
    else if (router->params.version == VERSION_2)
        settings_check_find(check, SETTINGS_FAULT_PASSWORD_WEAK, field, NULL);
    else
        settings_check_find(check, SETTINGS_FAULT_PASSWORD_VERSION, field, NULL);
}

static bool is_of_group(const struct settings_router *router, const char *group)
{
    return strcmp(router->params.group, group) == 0;
}

static const struct vrrp_params *first_of_group(const struct settings *settings, const char *group)
{
    for (size_t at = 0; at < settings->router_count; at++)
        if (is_of_group(&settings->routers[at], group))
            return &settings->routers[at].params;
    return NULL;
}

static bool requires_before(const struct settings_router *router, size_t end, const char *probe)
{
    for (size_t at = 0; at < end; at++)
        if (strcmp(router->requires[at], probe) == 0)
            return true;
    return false;
}

/* How many probes routers[at] requires that no router of the group before it does. */
static size_t count_new(const struct settings *settings, size_t at, const char *group)
{
    const struct settings_router *router = &settings->routers[at];
    size_t count = 0;

    for (size_t which = 0; which < router->require_count; which++) {
        bool is_known = requires_before(router, which, router->requires[which]);

        for (size_t before = 0; before < at && !is_known; before++)
            is_known =
                is_of_group(&settings->routers[before], group) &&
                requires_before(&settings->routers[before], settings->routers[before].require_count,
                                router->requires[which]);
        count += !is_known;
    }
    return count;
}

/* `first` is the first virtual router of its group. */
static void check_group_requires(struct settings_check *check, const struct vrrp_params *first)
{
    const struct settings *settings = check->settings;
    size_t count = 0;

    for (size_t at = 0; at < settings->router_count; at++)
        if (is_of_group(&settings->routers[at], first->group))
            count += count_new(settings, at, first->group);
    if (count > SETTINGS_GROUP_REQUIRES_MAX)
        settings_check_find(check, SETTINGS_FAULT_GROUP_REQUIRES, first->group, NULL);
}

/* One election has one interval. */
static void check_group(struct settings_check *check, const struct vrrp_params *params)
{
    const struct vrrp_params *first =
        params->group[0] != '\0' ? first_of_group(check->settings, params->group) : NULL;

    if (!first)
        return;
    if (params == first)
        check_group_requires(check, first);
    if (params->advert_interval_ns != first->advert_interval_ns)
        settings_check_find(check, SETTINGS_FAULT_GROUP, &params->advert_interval_ns, NULL);
}

/* Whether the same has been said of the nodes for a virtual router before this one. */
static bool is_known_of_nodes(const struct settings *settings, const struct vrrp_params *params,
                              uint8_t family)
{
    for (size_t at = 0; &settings->routers[at].params != params; at++)
        if (settings->routers[at].params.transport == VRRP_TRANSPORT_MULTICAST &&
            router_family_count(&settings->routers[at].params, family) > 0)
            return true;
    return false;
}

/* Adverts cannot be sent to an unknown address, nor can a node's be told from a stranger's. */
static void check_nodes_of(struct settings_check *check, const struct vrrp_params *params,
                           uint8_t family)
{
    const struct settings *settings = check->settings;
    const bool is_unicast = params->transport == VRRP_TRANSPORT_UNICAST;

    if (router_family_count(params, family) == 0 || settings->node_count < 2 ||
        (family == AF_INET6 && params->version == VERSION_2))
        return;
    for (size_t at = 0; at < settings->node_count; at++) {
        const struct settings_node *node = &settings->nodes[at];
        if (node->address.family == 0 || address_is_link_local(&node->address) ||
            router_family_address(node, family, params->transport).family != 0)
            continue;
        if (is_unicast)
            settings_check_find(check, SETTINGS_FAULT_NO_FAMILY, &params->transport, NULL);
        else if (!is_known_of_nodes(settings, params, family))
            settings_check_find(
                check, family == AF_INET6 ? SETTINGS_FAULT_NO_LINK_LOCAL : SETTINGS_FAULT_NO_IPV4,
                &node->address, NULL);
        return;
    }
}

static void settings_check_vrrp_router(struct settings_check *check, size_t at)
{
    const struct settings_router *router = &check->settings->routers[at];

    check_vrid(check, at);
    check_priorities(check, router);
    check_version(check, &router->params);
    check_link_local(check, &router->params);
    check_password(check, router);
    check_group(check, &router->params);
    for (size_t family = 0; family < ROUTER_FAMILIES; family++)
        check_nodes_of(check, &router->params, router_families[family]);
    warn_of_equals(check, router);
}

static void settings_check_vrrp_node(struct settings_check *check, const struct settings_node *node)
{
    if (address_is_link_local(&node->address))
        settings_check_find(check, SETTINGS_FAULT_NODE_LINK_LOCAL, &node->address, NULL);
    for (size_t which = 0; which < node->address_count; which++)
        if (address_is_link_local(&node->addresses[which]))
            settings_check_find(check, SETTINGS_FAULT_NODE_LINK_LOCAL, &node->addresses[which],
                                NULL);
    if (node->link_local.family != 0 && !address_is_link_local(&node->link_local))
        settings_check_find(check, SETTINGS_FAULT_NOT_LINK_LOCAL, &node->link_local, NULL);
    if (node->priority == VRRP_PRIORITY_OWNER)
        settings_check_find(check, SETTINGS_FAULT_OWNER, &node->priority, NULL);
}

/* Checks of names, references and limits. */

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
    const uint32_t hash = fnv32_add(FNV32_INIT, address->bytes, address_bytes(address));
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
    settings_check_probe_url(check, probe);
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
