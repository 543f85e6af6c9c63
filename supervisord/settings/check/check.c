/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/check/check.h"

#include <string.h>

#include "base/fnv.h"
#include "base/string_list.h"
#include "supervisord/settings/check/probe.h"
#include "supervisord/settings/check/retention.h"
#include "supervisord/settings/model/router_family.h"

/* VRRP version 2 (RFC 3768). */

#define VRRP_PROTOCOL_VERSION_2 2

static bool has_common_family(const struct vrrp_params *a, const struct vrrp_params *b)
{
    for (size_t i = 0; i < ROUTER_FAMILY_COUNT; i++)
        if (router_family_count_addresses(a, router_address_families[i]) > 0 &&
            router_family_count_addresses(b, router_address_families[i]) > 0)
            return true;
    return false;
}

/*
 * A VRID must be unique per network and address family (RFC 9568 section 1.2). The check is skipped
 * if this host has none of the node addresses, because the routers' interfaces are then unknown.
 */
static void check_vrid(struct settings_checker *checker, size_t router_index)
{
    const struct settings_router *routers = checker->settings->routers;
    const struct vrrp_params *params = &routers[router_index].params;

    for (size_t earlier_index = 0;
         earlier_index < router_index && params->vrid != 0 && params->interface[0]; earlier_index++)
        if (!routers[router_index].interface_missing && !routers[earlier_index].interface_missing &&
            routers[earlier_index].params.vrid == params->vrid &&
            has_common_family(&routers[earlier_index].params, params) &&
            strcmp(routers[earlier_index].params.interface, params->interface) == 0) {
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, &params->vrid,
                                       &routers[earlier_index].params.vrid);
            return;
        }
}

static const struct settings_priority_override *
find_earlier_priority_entry(const struct settings_router *router, size_t end)
{
    const char *name = router->priorities[end].node;

    for (size_t i = 0; i < end; i++)
        if (strcmp(router->priorities[i].node, name) == 0)
            return &router->priorities[i];
    return NULL;
}

static void check_priorities(struct settings_checker *checker, const struct settings_router *router)
{
    for (size_t i = 0; i < router->priority_count; i++) {
        const struct settings_priority_override *entry = &router->priorities[i];
        const struct settings_priority_override *earlier_entry =
            find_earlier_priority_entry(router, i);

        if (earlier_entry)
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, entry->node,
                                       earlier_entry->node);
        else if (entry->node[0] &&
                 settings_find_node(checker->settings, entry->node) == SETTINGS_NO_NODE)
            settings_check_add_finding(checker, SETTINGS_FAULT_UNKNOWN_NODE, entry->node, NULL);
        if (entry->priority == VRRP_PRIORITY_ADDRESS_OWNER)
            settings_check_add_finding(checker, SETTINGS_FAULT_OWNER_PRIORITY, &entry->priority,
                                       NULL);
    }
}

/*
 * Returns a pointer to another node's priority for this virtual router that equals the priority in
 * `entry`, or NULL.
 */
static const int *find_equal_priority(const struct settings *settings,
                                      const struct settings_router *router,
                                      const struct settings_priority_override *entry)
{
    for (const struct settings_priority_override *other = router->priorities; other < entry;
         other++)
        if (other->priority == entry->priority)
            return &other->priority;
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        if (router_family_get_node_priority(router, node) == &node->priority && !node->is_witness &&
            node->priority == entry->priority)
            return &node->priority;
    }
    return NULL;
}

/*
 * With equal priorities the higher address wins, which is rarely intended. One warning per router
 * is enough.
 */
static void warn_equal_priorities(struct settings_checker *checker,
                                  const struct settings_router *router)
{
    for (size_t i = 0; i < router->priority_count; i++) {
        const struct settings_priority_override *entry = &router->priorities[i];
        const int *equal_priority = find_equal_priority(checker->settings, router, entry);

        if (equal_priority && entry->priority > VRRP_PRIORITY_HEALTHY_MIN &&
            !find_earlier_priority_entry(router, i) &&
            settings_find_node(checker->settings, entry->node) != SETTINGS_NO_NODE) {
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE_PRIORITY, &entry->priority,
                                       equal_priority);
            return;
        }
    }
}

static const struct address *find_first_ipv6(const struct vrrp_params *params)
{
    for (size_t i = 0; i < params->address_count; i++)
        if (params->addresses[i].family == AF_INET6)
            return &params->addresses[i];
    return NULL;
}

static void check_vrrp_version(struct settings_checker *checker, const struct vrrp_params *params)
{
    if (params->version != VRRP_PROTOCOL_VERSION_2)
        return;
    if (find_first_ipv6(params))
        settings_check_add_finding(checker, SETTINGS_FAULT_VERSION_2_IPV6, find_first_ipv6(params),
                                   NULL);
    if (params->advert_interval_ns % NS_PER_S != 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_INTERVAL_SECONDS,
                                   &params->advert_interval_ns, NULL);
}

/*
 * The first IPv6 address must be link-local. If none is configured, regha generates one, which
 * needs a free entry in the address list.
 */
static void check_link_local_vip(struct settings_checker *checker, const struct vrrp_params *params)
{
    const struct address *first_ipv6 = find_first_ipv6(params);

    if (!first_ipv6 || params->version == VRRP_PROTOCOL_VERSION_2 ||
        address_is_link_local(first_ipv6))
        return;
    for (size_t i = 0; i < params->address_count; i++) {
        if (address_is_link_local(&params->addresses[i])) {
            settings_check_add_finding(checker, SETTINGS_FAULT_LINK_LOCAL_ORDER,
                                       &params->addresses[i], NULL);
            return;
        }
    }
    if (router_family_count_addresses(params, AF_INET6) == VRRP_PARAMS_ADDRESSES_MAX)
        settings_check_add_finding(checker, SETTINGS_FAULT_LINK_LOCAL_NO_SPACE, first_ipv6, NULL);
}

static void check_password(struct settings_checker *checker, const struct settings_router *router)
{
    const bool has_inline_password = router->legacy_password[0] != '\0';
    const bool has_file = router->legacy_password_file[0] != '\0';
    const void *field =
        has_inline_password ? router->legacy_password : router->legacy_password_file;

    if (!has_inline_password && !has_file)
        return;
    if (has_inline_password && has_file)
        settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE_PASSWORD,
                                   router->legacy_password_file, NULL);
    else if (router->params.version == VRRP_PROTOCOL_VERSION_2)
        settings_check_add_finding(checker, SETTINGS_FAULT_PASSWORD_WEAK, field, NULL);
    else
        settings_check_add_finding(checker, SETTINGS_FAULT_PASSWORD_VERSION, field, NULL);
}

static bool is_in_group(const struct settings_router *router, const char *group)
{
    return strcmp(router->params.group, group) == 0;
}

static const struct vrrp_params *find_first_router_in_group(const struct settings *settings,
                                                            const char *group)
{
    for (size_t i = 0; i < settings->router_count; i++)
        if (is_in_group(&settings->routers[i], group))
            return &settings->routers[i].params;
    return NULL;
}

static bool is_probe_required_earlier(const struct settings_router *router, size_t end,
                                      const char *probe)
{
    for (size_t i = 0; i < end; i++)
        if (strcmp(router->required_probes[i], probe) == 0)
            return true;
    return false;
}

/*
 * Counts the probes that this virtual router requires, excluding those already required by an
 * earlier router in the group.
 */
static size_t count_new_required_probes(const struct settings *settings, size_t router_index,
                                        const char *group)
{
    const struct settings_router *router = &settings->routers[router_index];
    size_t count = 0;

    for (size_t j = 0; j < router->required_probe_count; j++) {
        bool is_already_counted = is_probe_required_earlier(router, j, router->required_probes[j]);

        for (size_t earlier_index = 0; earlier_index < router_index && !is_already_counted;
             earlier_index++)
            is_already_counted =
                is_in_group(&settings->routers[earlier_index], group) &&
                is_probe_required_earlier(&settings->routers[earlier_index],
                                          settings->routers[earlier_index].required_probe_count,
                                          router->required_probes[j]);
        count += !is_already_counted;
    }
    return count;
}

/*
 * Checks that a sync group does not require too many probes in total. `first_router` is the group's
 * first virtual router.
 */
static void check_group_required_probes(struct settings_checker *checker,
                                        const struct vrrp_params *first_router)
{
    const struct settings *settings = checker->settings;
    size_t count = 0;

    for (size_t i = 0; i < settings->router_count; i++)
        if (is_in_group(&settings->routers[i], first_router->group))
            count += count_new_required_probes(settings, i, first_router->group);
    if (count > SETTINGS_GROUP_REQUIRED_PROBES_MAX)
        settings_check_add_finding(checker, SETTINGS_FAULT_GROUP_REQUIRES, first_router->group,
                                   NULL);
}

/*
 * The routers of a sync group fail over together in one election, so they must have the same advert
 * interval.
 */
static void check_sync_group(struct settings_checker *checker, const struct vrrp_params *params)
{
    const struct vrrp_params *first_router =
        params->group[0] != '\0' ? find_first_router_in_group(checker->settings, params->group)
                                 : NULL;

    if (!first_router)
        return;
    if (params == first_router)
        check_group_required_probes(checker, first_router);
    if (params->advert_interval_ns != first_router->advert_interval_ns)
        settings_check_add_finding(checker, SETTINGS_FAULT_GROUP_MISMATCH,
                                   &params->advert_interval_ns, NULL);
}

/*
 * Returns true if an earlier multicast virtual router uses this address family. Used to warn only
 * once about a node that has no address of the family.
 */
static bool has_earlier_multicast_router(const struct settings *settings,
                                         const struct vrrp_params *params, uint8_t family)
{
    for (size_t i = 0; &settings->routers[i].params != params; i++)
        if (settings->routers[i].params.transport == VRRP_TRANSPORT_MULTICAST &&
            router_family_count_addresses(&settings->routers[i].params, family) > 0)
            return true;
    return false;
}

/*
 * Checks that every node has an address of this family. A node without one cannot receive unicast
 * adverts, and its own adverts look like those of an unknown sender.
 */
static void check_nodes_have_address_family(struct settings_checker *checker,
                                            const struct vrrp_params *params, uint8_t family)
{
    const struct settings *settings = checker->settings;
    const bool is_unicast = params->transport == VRRP_TRANSPORT_UNICAST;

    if (router_family_count_addresses(params, family) == 0 || settings->node_count < 2 ||
        (family == AF_INET6 && params->version == VRRP_PROTOCOL_VERSION_2))
        return;
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        if (node->address.family == 0 || address_is_link_local(&node->address) ||
            router_family_find_node_address(node, family, params->transport).family != 0)
            continue;
        if (is_unicast)
            settings_check_add_finding(checker, SETTINGS_FAULT_NO_FAMILY, &params->transport, NULL);
        else if (!has_earlier_multicast_router(settings, params, family))
            settings_check_add_finding(
                checker, family == AF_INET6 ? SETTINGS_FAULT_NO_LINK_LOCAL : SETTINGS_FAULT_NO_IPV4,
                &node->address, NULL);
        return;
    }
}

static void check_router_vrrp_rules(struct settings_checker *checker, size_t router_index)
{
    const struct settings_router *router = &checker->settings->routers[router_index];

    check_vrid(checker, router_index);
    check_priorities(checker, router);
    check_vrrp_version(checker, &router->params);
    check_link_local_vip(checker, &router->params);
    check_password(checker, router);
    check_sync_group(checker, &router->params);
    for (size_t family = 0; family < ROUTER_FAMILY_COUNT; family++)
        check_nodes_have_address_family(checker, &router->params, router_address_families[family]);
    warn_equal_priorities(checker, router);
}

static void check_node_vrrp_rules(struct settings_checker *checker,
                                  const struct settings_node *node)
{
    if (address_is_link_local(&node->address))
        settings_check_add_finding(checker, SETTINGS_FAULT_NODE_LINK_LOCAL, &node->address, NULL);
    for (size_t j = 0; j < node->address_count; j++)
        if (address_is_link_local(&node->addresses[j]))
            settings_check_add_finding(checker, SETTINGS_FAULT_NODE_LINK_LOCAL, &node->addresses[j],
                                       NULL);
    if (node->link_local.family != 0 && !address_is_link_local(&node->link_local))
        settings_check_add_finding(checker, SETTINGS_FAULT_NOT_LINK_LOCAL, &node->link_local, NULL);
    if (node->priority == VRRP_PRIORITY_ADDRESS_OWNER)
        settings_check_add_finding(checker, SETTINGS_FAULT_OWNER_PRIORITY, &node->priority, NULL);
}

/*
 * Reports the name at `position` if an earlier array element has it too. The names are `stride`
 * bytes apart.
 */
static void check_unique_name(struct settings_checker *checker, const char *names, size_t stride,
                              size_t position)
{
    const char *name = names + position * stride;

    for (size_t earlier_index = 0; *name && earlier_index < position; earlier_index++) {
        if (strcmp(names + earlier_index * stride, name) == 0) {
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, name,
                                       names + earlier_index * stride);
            return;
        }
    }
}

/*
 * Rejects the unspecified, loopback, IPv4-mapped and multicast addresses (RFC 4291 sections 2.5.2,
 * 2.5.3, 2.5.5 and 2.7).
 */
static bool is_ipv6_host_address(const struct address *address)
{
    static const uint8_t zeros[ADDRESS_IPV6_BYTES];

    return address->bytes[0] != 0xff && memcmp(address->bytes, zeros, 10) != 0;
}

/*
 * Requires a unicast address that is valid as both source and destination (RFC 1122 section
 * 3.2.1.3).
 */
static void check_host_address(struct settings_checker *checker, const struct address *address)
{
    if (address->family == AF_INET6 && !is_ipv6_host_address(address))
        settings_check_add_finding(checker, SETTINGS_FAULT_NO_HOST_ADDRESS_IPV6, address, NULL);
    if (address->family != AF_INET)
        return;
    const uint8_t first_octet = address->bytes[0];
    if (first_octet == 0 || first_octet == 127 || first_octet >= 224)
        settings_check_add_finding(checker, SETTINGS_FAULT_NO_HOST_ADDRESS, address, NULL);
}

/* Returns the first node address in the settings that equals `address`, or NULL. */
static const struct address *find_node_address(const struct settings *settings,
                                               const struct address *address)
{
    for (size_t i = 0; address->family && i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        const struct address *match =
            address_is_same(&node->address, address)
                ? &node->address
                : address_find(node->addresses, node->address_count, address);
        if (match)
            return match;
    }
    return NULL;
}

/* If two nodes have the same address, the error is reported for the second one. */
static void check_node_address(struct settings_checker *checker, const struct address *address)
{
    const struct address *first_match = find_node_address(checker->settings, address);

    check_host_address(checker, address);
    if (first_match && first_match != address)
        settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, address, first_match);
}

static void check_node(struct settings_checker *checker, size_t node_index)
{
    const struct settings_node *nodes = checker->settings->nodes;
    const struct settings_node *node = &nodes[node_index];

    check_unique_name(checker, nodes->name, sizeof(*nodes), node_index);
    check_node_address(checker, &node->address);
    for (size_t j = 0; j < node->address_count; j++)
        check_node_address(checker, &node->addresses[j]);
    for (size_t earlier_index = 0; earlier_index < node_index; earlier_index++) {
        if (!node->is_witness && !nodes[earlier_index].is_witness &&
            node->priority > VRRP_PRIORITY_HEALTHY_MIN &&
            nodes[earlier_index].priority == node->priority) {
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE_PRIORITY, &node->priority,
                                       &nodes[earlier_index].priority);
            break;
        }
    }
}

static void check_nodes(struct settings_checker *checker)
{
    const struct settings *settings = checker->settings;
    size_t witness_count = 0;

    for (size_t i = 0; i < settings->node_count; i++) {
        check_node(checker, i);
        check_node_vrrp_rules(checker, &settings->nodes[i]);
        witness_count += settings->nodes[i].is_witness;
    }
    if (settings->node_count > 0 && witness_count == settings->node_count)
        settings_check_add_finding(checker, SETTINGS_FAULT_ONLY_WITNESSES,
                                   &settings->nodes[0].is_witness, NULL);
}

/* Returns an earlier occurrence of the address, in this or a preceding virtual router, or NULL. */
static const struct address *find_earlier_duplicate_vip(const struct settings *settings,
                                                        size_t router_index, size_t address_index)
{
    const struct address *address =
        &settings->routers[router_index].params.addresses[address_index];

    for (size_t i = 0; address->family && i <= router_index; i++) {
        const struct vrrp_params *params = &settings->routers[i].params;
        const size_t count = i == router_index ? address_index : params->address_count;
        const struct address *match = address_find(params->addresses, count, address);
        if (match)
            return match;
    }
    return NULL;
}

/*
 * Adds the address to the Bloom filter. Returns false if the address is certainly new, which saves
 * a search through thousands of addresses.
 */
static bool bloom_test_and_add_address(struct settings_checker *checker,
                                       const struct address *address)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, address->bytes, address_size_bytes(address));
    uint8_t *const byte =
        &checker->seen_vips_bloom_filter[hash / 8 % sizeof(checker->seen_vips_bloom_filter)];
    const uint8_t old_bits = *byte;
    *byte |= (uint8_t)(1u << hash % 8);
    return *byte == old_bits;
}

static void check_router_addresses(struct settings_checker *checker, size_t router_index)
{
    const struct vrrp_params *params = &checker->settings->routers[router_index].params;

    for (size_t i = 0; i < params->address_count; i++) {
        const struct address *address = &params->addresses[i];
        const struct address *node_address = find_node_address(checker->settings, address);
        const struct address *earlier_address =
            bloom_test_and_add_address(checker, address)
                ? find_earlier_duplicate_vip(checker->settings, router_index, i)
                : NULL;
        check_host_address(checker, address);
        if (node_address)
            settings_check_add_finding(checker, SETTINGS_FAULT_NODE_ADDRESS, address, node_address);
        if (earlier_address)
            settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, address, earlier_address);
    }
    for (size_t i = 0; i < params->foreign_router_count; i++) {
        const struct address *node_address =
            find_node_address(checker->settings, &params->foreign_routers[i]);
        check_host_address(checker, &params->foreign_routers[i]);
        if (node_address)
            settings_check_add_finding(checker, SETTINGS_FAULT_NODE_ADDRESS,
                                       &params->foreign_routers[i], node_address);
    }
}

/*
 * Checks that a probe with this name exists. No error is reported if some probe's name was rejected
 * and is empty, because that probe may be the intended one.
 */
static void check_probe_exists(struct settings_checker *checker, const char *name)
{
    if (*name && !settings_find_probe(checker->settings, name) &&
        !settings_find_probe(checker->settings, ""))
        settings_check_add_finding(checker, SETTINGS_FAULT_UNKNOWN_PROBE, name, NULL);
}

static void check_required_probes(struct settings_checker *checker,
                                  const struct settings_router *router)
{
    for (size_t i = 0; i < router->required_probe_count; i++) {
        const struct probe_params *probe =
            settings_find_probe(checker->settings, router->required_probes[i]);
        check_probe_exists(checker, router->required_probes[i]);
        check_unique_name(checker, router->required_probes[0], sizeof(router->required_probes[0]),
                          i);
        if (probe && probe->name[0] && probe->failure_scope == PROBE_FAILURE_SCOPE_SHARED)
            settings_check_add_finding(checker, SETTINGS_FAULT_SHARED_REQUIRED,
                                       router->required_probes[i], &probe->failure_scope);
    }
}

static void check_router(struct settings_checker *checker, size_t router_index)
{
    const struct settings_router *routers = checker->settings->routers;
    const struct settings_router *router = &routers[router_index];

    check_router_vrrp_rules(checker, router_index);
    check_unique_name(checker, routers->params.name, sizeof(*routers), router_index);
    if (router->params.advert_interval_ns % NS_PER_CENTISECOND != 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_INTERVAL_STEP,
                                   &router->params.advert_interval_ns, NULL);
    if (router->params.transport == VRRP_TRANSPORT_UNICAST && checker->settings->node_count == 1 &&
        router->params.foreign_router_count == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_NO_PEERS, &router->params.transport,
                                   NULL);
    check_router_addresses(checker, router_index);
    check_required_probes(checker, router);
}

/*
 * The self-fencing timeout (guard.timeout) applies to all virtual routers, so it must suit the one
 * with the longest advert interval.
 */
static void check_self_fencing_timeout(struct settings_checker *checker)
{
    const struct settings *settings = checker->settings;
    const int64_t *longest_interval_ns = NULL;

    for (size_t i = 0; i < settings->router_count; i++) {
        const int64_t *interval_ns = &settings->routers[i].params.advert_interval_ns;
        if (!longest_interval_ns || *interval_ns > *longest_interval_ns)
            longest_interval_ns = interval_ns;
    }
    if (longest_interval_ns && settings->guard.timeout_ns > 0 &&
        settings->guard.timeout_ns < SETTINGS_FENCING_TIMEOUT_IN_ADVERTS * *longest_interval_ns)
        settings_check_add_finding(checker, SETTINGS_FAULT_GUARD_TOO_SHORT,
                                   &settings->guard.timeout_ns, longest_interval_ns);
}

/*
 * Normally the timeout must not exceed the interval. Probes that depend on other servers are
 * exempt: MinIO's cluster checks take 10 s while a peer is unreachable, and a read takes as long as
 * the storage needs.
 */
static bool may_timeout_exceed_interval(const struct probe_params *probe)
{
    return probe->type == PROBE_TYPE_REGISTRY || probe->type == PROBE_TYPE_S3 ||
           probe_params_reads_harbor_image(probe) ||
           (probe->type == PROBE_TYPE_MINIO && probe->minio_check != PROBE_MINIO_CHECK_LIVE &&
            probe->minio_check != PROBE_MINIO_CHECK_READY);
}

/*
 * Checks the probe's `depends` setting. If two probes depend on each other, the error is reported
 * for the second probe.
 */
static void check_probe_dependency(struct settings_checker *checker,
                                   const struct probe_params *probe)
{
    const struct probe_params *dependency =
        probe->storage_probe_name[0]
            ? settings_find_probe(checker->settings, probe->storage_probe_name)
            : NULL;

    check_probe_exists(checker, probe->storage_probe_name);
    if (dependency == probe)
        settings_check_add_finding(checker, SETTINGS_FAULT_DEPENDS_ON_ITSELF,
                                   probe->storage_probe_name, NULL);
    else if (dependency && dependency < probe &&
             strcmp(dependency->storage_probe_name, probe->name) == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_DEPENDENCY_CYCLE,
                                   probe->storage_probe_name, dependency->storage_probe_name);
}

static void check_probe(struct settings_checker *checker, size_t probe_index)
{
    const struct probe_params *probes = checker->settings->probes;
    const struct probe_params *probe = &probes[probe_index];

    check_unique_name(checker, probes->name, sizeof(*probes), probe_index);
    settings_check_probe_url(checker, probe);
    settings_check_probe_keys(checker, probe);
    if (probe->interval_ns > 0 && probe->timeout_ns > probe->interval_ns &&
        !may_timeout_exceed_interval(probe))
        settings_check_add_finding(checker, SETTINGS_FAULT_TIMEOUT_EXCEEDS_INTERVAL,
                                   &probe->timeout_ns, &probe->interval_ns);
    check_probe_dependency(checker, probe);
}

/*
 * Checks the limits on the number of shared-scope probes and of exec probes. Only the first probe
 * over each limit is reported.
 */
static void check_probe_counts(struct settings_checker *checker)
{
    const struct settings *settings = checker->settings;
    size_t shared_probe_count = 0, exec_probe_count = 0;

    for (size_t i = 0; i < settings->probe_count; i++) {
        const struct probe_params *probe = &settings->probes[i];
        if (probe->failure_scope == PROBE_FAILURE_SCOPE_SHARED &&
            ++shared_probe_count == SETTINGS_SHARED_SCOPE_PROBES_MAX + 1)
            settings_check_add_finding(checker, SETTINGS_FAULT_TOO_MANY_SHARED_PROBES,
                                       &probe->failure_scope, NULL);
        if (probe->type == PROBE_TYPE_EXEC && ++exec_probe_count == REGISTRY_EXEC_PROBES_MAX + 1)
            settings_check_add_finding(checker, SETTINGS_FAULT_TOO_MANY_EXEC_PROBES, &probe->type,
                                       NULL);
    }
}

static bool is_router_name(const struct settings *settings, const char *name)
{
    /* A router whose name was rejected may be the intended one. */
    return settings_find_router(settings, name) || settings_find_router(settings, "");
}

static void check_registry_router(struct settings_checker *checker,
                                  const struct settings_registry *registry)
{
    if (registry->router_name[0] == '\0' && checker->settings->router_count > 1)
        settings_check_add_finding(checker, SETTINGS_FAULT_AMBIGUOUS_ROUTER, registry->router_name,
                                   NULL);
    else if (registry->router_name[0] && !is_router_name(checker->settings, registry->router_name))
        settings_check_add_finding(checker, SETTINGS_FAULT_UNKNOWN_ROUTER, registry->router_name,
                                   NULL);
}

/*
 * Rejects any of the consecutive NUL-terminated strings that contains the placeholder "{bundle}".
 * That placeholder is allowed only in a registry's command.
 */
static void check_no_bundle_placeholder(struct settings_checker *checker,
                                        const char *packed_strings, size_t packed_bytes)
{
    STRING_LIST_FOR_EACH (string, packed_strings, packed_bytes)
        if (strstr(string, "{bundle}"))
            settings_check_add_finding(checker, SETTINGS_FAULT_BUNDLE_PLACEHOLDER, string, NULL);
}

/*
 * Returns true if the path is absolute and can be written to the launcher's allowlist, where a
 * space separates fields and # starts a comment.
 */
static bool is_valid_allowlist_path(const char *text)
{
    return text[0] == '/' && !strpbrk(text, " #");
}

static void check_environment(struct settings_checker *checker,
                              const struct settings_registry *registry)
{
    STRING_LIST_FOR_EACH (text, registry->environment, registry->environment_bytes) {
        const enum settings_fault fault = settings_check_environment_variable(registry, text);
        if (fault != SETTINGS_FAULT_NONE)
            settings_check_add_finding(checker, fault, text, NULL);
    }
}

static void check_hooks(struct settings_checker *checker, const char *paths, size_t paths_bytes)
{
    STRING_LIST_FOR_EACH (path, paths, paths_bytes)
        if (!is_valid_allowlist_path(path))
            settings_check_add_finding(checker, SETTINGS_FAULT_COMMAND_PATH, path, NULL);
}

static void check_registry(struct settings_checker *checker, size_t i)
{
    const struct settings_registry *registries = checker->settings->registries;
    const struct settings_registry *registry = &registries[i];
    const struct registry_params *params = &registry->params;

    check_unique_name(checker, registries->params.name, sizeof(*registries), i);
    check_registry_router(checker, registry);
    check_probe_exists(checker, registry->readiness_probe);
    check_environment(checker, registry);
    settings_check_retention_rules(checker, &registry->gc);
    check_no_bundle_placeholder(checker, params->files, params->files_bytes);
    check_hooks(checker, registry->hook_paths, registry->hook_paths_bytes);
    if (strstr(params->config_path, "{bundle}"))
        settings_check_add_finding(checker, SETTINGS_FAULT_BUNDLE_PLACEHOLDER, params->config_path,
                                   NULL);
    if (params->argv_bytes > 0 && !is_valid_allowlist_path(params->argv))
        settings_check_add_finding(checker, SETTINGS_FAULT_COMMAND_PATH, params->argv, NULL);
    if (strcmp(registry->user, "root") == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_REGISTRY_USER_ROOT, registry->user,
                                   NULL);
    if (params->restart_policy.max_delay_ns > 0 &&
        params->restart_policy.initial_delay_ns > params->restart_policy.max_delay_ns)
        settings_check_add_finding(checker, SETTINGS_FAULT_RESTART_MAX,
                                   &params->restart_policy.max_delay_ns,
                                   &params->restart_policy.initial_delay_ns);
}

static void check_circuit_breaker(struct settings_checker *checker)
{
    const struct settings_circuit_breaker *breaker = &checker->settings->breaker;
    const int *drives_per_node = &breaker->drives_per_node,
              *drives_per_set = &breaker->drives_per_set;

    if (breaker->max_blocked_peers > 1 && (*drives_per_node == 0 || *drives_per_set == 0))
        settings_check_add_finding(checker, SETTINGS_FAULT_MAX_OPEN, &breaker->max_blocked_peers,
                                   NULL);
    if ((*drives_per_node == 0) != (*drives_per_set == 0))
        settings_check_add_finding(checker, SETTINGS_FAULT_DRIVES_INCOMPLETE,
                                   *drives_per_node == 0 ? drives_per_set : drives_per_node, NULL);
    else if (*drives_per_node > *drives_per_set)
        settings_check_add_finding(checker, SETTINGS_FAULT_DRIVES_EXCEED_SET, drives_per_node,
                                   drives_per_set);
    if (breaker->response_timeout_ns > 0 &&
        breaker->response_timeout_ns < 2 * breaker->connect_timeout_ns)
        settings_check_add_finding(checker, SETTINGS_FAULT_ANSWER_TIMEOUT_TOO_SHORT,
                                   &breaker->response_timeout_ns, &breaker->connect_timeout_ns);
}

size_t settings_check_all(const struct settings *settings, struct settings_finding *findings,
                          size_t capacity)
{
    struct settings_checker checker = {
        .settings = settings, .findings = findings, .capacity = capacity};

    check_nodes(&checker);
    for (size_t i = 0; i < settings->router_count; i++)
        check_router(&checker, i);
    for (size_t i = 0; i < settings->probe_count; i++)
        check_probe(&checker, i);
    check_probe_counts(&checker);
    for (size_t i = 0; i < settings->registry_count; i++)
        check_registry(&checker, i);
    check_self_fencing_timeout(&checker);
    check_circuit_breaker(&checker);
    check_hooks(&checker, settings->hooks.hook_paths, settings->hooks.hook_paths_bytes);
    for (size_t i = 0; i < settings->router_count; i++)
        check_hooks(&checker, settings->routers[i].hook_paths,
                    settings->routers[i].hook_paths_bytes);
    if (strcmp(settings->hooks.user, "root") == 0)
        settings_check_add_finding(&checker, SETTINGS_FAULT_HOOK_ROOT, settings->hooks.user, NULL);
    if (settings->metrics.port != 0 && settings->metrics.port == settings->cluster.port)
        settings_check_add_finding(&checker, SETTINGS_FAULT_DUPLICATE_PORT, &settings->metrics.port,
                                   &settings->cluster.port);
    return checker.count;
}
