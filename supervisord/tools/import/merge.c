/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/merge.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/import/notify.h"
#include "vrrp/params.h"

/* Appends a node to the merged configuration. Returns NULL if out of memory. */

static struct import_cluster_node *add_node(struct import_merged_config *config,
                                            struct arena *arena, const char *name)
{
    struct import_cluster_node *const node = arena_allocate(arena, 1, sizeof(*node));
    struct import_cluster_node **tail = &config->nodes;

    if (node == NULL)
        return NULL;
    node->name = name;
    while (*tail != NULL)
        tail = &(*tail)->next;
    *tail = node;
    return node;
}

/*
 * Returns the IPv4 address of the virtual router's interface if the keepalived.conf belongs to this
 * machine, otherwise NULL.
 */
static const char *find_local_address(const struct import_source_file *source,
                                      const struct import_router *router)
{
    const char *const quoted_interface = router->values[IMPORT_SETTING_INTERFACE].text;
    char interface[KEEPALIVED_HOST_NAME_BYTES], text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (!source->is_local || quoted_interface == NULL ||
        strlen(quoted_interface) - 2 >= sizeof(interface))
        return NULL;
    memcpy(interface, quoted_interface + 1, strlen(quoted_interface) - 2);
    interface[strlen(quoted_interface) - 2] = '\0';
    if (source->host->find_interface_address(source->host->owner, interface, &address) < 0)
        return NULL;
    return arena_strdup(source->arena, address_format_host(&address, text));
}

static bool is_link_local(const char *text)
{
    struct address address;

    return address_parse(text, &address) == 0 && address_is_link_local(&address);
}

/* The first address becomes the node's main address, unless the command line gave one. */
static void add_node_address(const struct import_source_file *source,
                             struct import_cluster_node *node, struct import_value address)
{
    if (address.text == NULL ||
        (node->address.text != NULL && strcmp(node->address.text, address.text) == 0))
        return;
    if (is_link_local(address.text))
        node->link_local_address =
            node->link_local_address.text ? node->link_local_address : address;
    else if (node->address.text == NULL)
        node->address = address;
    else
        import_model_list_append(source->arena, &node->addresses, address.text, address.loc);
}

/*
 * Adds the node that `source` describes. A machine may send from one address in each of its
 * networks; all of them identify the same node.
 */
static void add_node_for_source_file(struct import_merged_config *config,
                                     const struct import_source_file *source)
{
    struct import_cluster_node *const node = add_node(config, source->arena, source->node_name);

    if (node == NULL)
        return;
    if (source->routers != NULL)
        node->priority = source->routers->priority;
    node->address.text = source->address;
    for (const struct import_router *router = source->routers; router; router = router->next)
        add_node_address(source, node, router->source_address);
    for (const struct import_router *router = source->routers; router; router = router->next)
        if (router->source_address.text == NULL && !router->has_ipv6)
            add_node_address(
                source, node,
                (struct import_value){find_local_address(source, router), router->loc});
}

static bool is_known_node_address(const struct import_merged_config *config, const char *address)
{
    for (const struct import_cluster_node *node = config->nodes; node != NULL; node = node->next)
        if ((node->address.text != NULL && strcmp(node->address.text, address) == 0) ||
            (node->link_local_address.text != NULL &&
             strcmp(node->link_local_address.text, address) == 0) ||
            import_model_list_contains(&node->addresses, address))
            return true;
    return false;
}

static bool has_unicast_peer(const struct import_source_file *source, const char *address)
{
    for (const struct import_router *router = source->routers; router; router = router->next)
        if (import_model_list_contains(&router->unicast_peers, address))
            return true;
    return false;
}

/*
 * Infers a node's address from the unicast_peer lists. A candidate appears in another node's list,
 * is missing from this node's list, and belongs to no known node. The result is empty unless there
 * is exactly one candidate.
 */
static struct import_value infer_node_address(const struct import_merged_config *config,
                                              const struct import_source_file *sources,
                                              size_t count, size_t node_index)
{
    struct import_value found = {0};

    for (size_t i = 0; i < count; i++)
        for (const struct import_router *router = sources[i].routers; i != node_index && router;
             router = router->next)
            for (const struct import_list_item *peer = router->unicast_peers.first; peer;
                 peer = peer->next) {
                if (has_unicast_peer(&sources[node_index], peer->text) ||
                    is_known_node_address(config, peer->text) ||
                    (found.text != NULL && strcmp(found.text, peer->text) == 0))
                    continue;
                if (found.text != NULL)
                    return (struct import_value){0};
                found = (struct import_value){peer->text, peer->loc};
            }
    return found;
}

/*
 * Fills in missing node addresses from the unicast_peer lists of the other nodes. Adds a diagnostic
 * if an address cannot be inferred.
 */
static void infer_missing_node_addresses(struct import_merged_config *config,
                                         const struct import_source_file *sources, size_t count)
{
    struct import_cluster_node *node = config->nodes;

    for (size_t i = 0; i < count && node != NULL; i++, node = node->next) {
        if (node->address.text == NULL)
            node->address = infer_node_address(config, sources, count, i);
        if (node->address.text == NULL)
            keepalived_diag_add(
                sources->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, node->address.loc, node->name,
                "the file does not contain this node's IP address; fill it in, or import the "
                "file as NAME@ADDRESS=FILE");
    }
}

static void add_unicast_peer_node(struct import_merged_config *config,
                                  const struct import_source_file *source,
                                  const struct import_list_item *peer)
{
    const char *const name = import_model_format_string(source->arena, "node-%s", peer->text);
    struct import_cluster_node *const node = add_node(
        config, source->arena, name ? import_model_sanitize_name(source->arena, name) : NULL);

    if (node == NULL)
        return;
    node->address = (struct import_value){peer->text, peer->loc};
    keepalived_diag_add(
        source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, peer->loc, peer->text,
        "the name and priority of this peer are unknown; fill them in, or import its "
        "keepalived.conf too");
}

/*
 * Warns about a unicast peer that only some instances list. The peer may be a second address of a
 * known node.
 */
static void warn_if_peer_not_in_all_instances(const struct import_source_file *source,
                                              const struct import_router *router,
                                              const struct import_list_item *peer)
{
    const struct import_router *other = source->routers;

    while (other != NULL && (other->unicast_peers.count == 0 || other->family != router->family ||
                             import_model_list_contains(&other->unicast_peers, peer->text)))
        other = other->next;
    if (other != NULL)
        keepalived_diag_add(
            source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, peer->loc, peer->text,
            "is a unicast peer of only some instances, but in regha every node runs all virtual "
            "routers; if this is a second address of another node, move it to that node's "
            "addresses");
}

/* Adds nodes that appear only as unicast peers, for which only an address is known. */
static void add_unicast_peer_nodes(struct import_merged_config *config,
                                   const struct import_source_file *source)
{
    for (const struct import_router *router = source->routers; router; router = router->next)
        for (const struct import_list_item *peer = router->unicast_peers.first; peer;
             peer = peer->next)
            if (!is_known_node_address(config, peer->text)) {
                add_unicast_peer_node(config, source, peer);
                warn_if_peer_not_in_all_instances(source, router, peer);
            }
}

/* Buffer size for the text of a diagnostic. */

#define DIAG_REASON_BYTES 512

struct merge_state {
    struct arena *arena;
    struct keepalived_diag_list *diags;
    struct import_merged_config *config;
    /*
     * The interfaces cannot be set per node, because some node would need different interfaces for
     * different virtual routers.
     */
    bool has_interface_conflict;
};

static const char *const keepalived_keywords[IMPORT_SETTING_COUNT] = {
    [IMPORT_SETTING_INTERFACE] = "interface",
    [IMPORT_SETTING_VRRP_VERSION] = "version",
    [IMPORT_SETTING_ADVERT_INTERVAL] = "advert_int",
    [IMPORT_SETTING_PREEMPT] = "nopreempt",
    [IMPORT_SETTING_PREEMPT_DELAY] = "preempt_delay",
    [IMPORT_SETTING_LINK_UP_DELAY] = "vrrp_startup_delay",
    [IMPORT_SETTING_TRANSPORT] = "unicast_peer",
    [IMPORT_SETTING_VRRPV2_PASSWORD] = "auth_pass",
    [IMPORT_SETTING_VIRTUAL_MAC] = "use_vmac",
    [IMPORT_SETTING_SYNC_GROUP] = "vrrp_sync_group",
    [IMPORT_SETTING_GARP_REPEAT] = "garp_master_repeat",
    [IMPORT_SETTING_GARP_REFRESH] = "garp_master_refresh",
};

/*
 * Reports that two keepalived.conf files disagree about `keyword`. The diagnostic points to the
 * line in the second file, and omits the values because they may be secret.
 */
static void report_difference_between_nodes(struct merge_state *merge_state, const char *keyword,
                                            struct keepalived_source_location first,
                                            struct keepalived_source_location other,
                                            bool is_setting_dropped)
{
    char reason[DIAG_REASON_BYTES];

    strbuf_format_message(
        reason, sizeof(reason),
        is_setting_dropped
            ? "not imported: it is missing from %s:%u, and must be the same on every node"
            : "differs from %s:%u, whose value is used because it must be the same on "
              "every node",
        first.file ? first.file : "", first.line);
    keepalived_diag_add(merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, other, keyword, reason);
}

/* Adds a diagnostic if two nodes have different values for `keyword`. */
static void report_if_value_differs(struct merge_state *merge_state, const char *keyword,
                                    struct import_value first, struct import_value other)
{
    if (!keepalived_diag_streq(first.text, other.text))
        report_difference_between_nodes(merge_state, keyword, first.loc, other.loc,
                                        first.text == NULL);
}

static struct import_value get_value_with_fallback_location(const struct import_router *router,
                                                            const struct import_value *value)
{
    return (struct import_value){value->text, value->loc.file ? value->loc : router->loc};
}

/*
 * Reports each setting in which two nodes' copies of a virtual router differ. The first node's
 * values are used. The interface may differ.
 */
static void report_setting_differences(struct merge_state *merge_state,
                                       const struct import_router *first,
                                       const struct import_router *other)
{
    for (size_t key = 0; key < IMPORT_SETTING_COUNT; key++)
        if (key != IMPORT_SETTING_INTERFACE)
            report_if_value_differs(merge_state, keepalived_keywords[key],
                                    get_value_with_fallback_location(first, &first->values[key]),
                                    get_value_with_fallback_location(other, &other->values[key]));
    for (size_t state = 0; state < IMPORT_NOTIFY_STATE_COUNT; state++)
        report_if_value_differs(
            merge_state, import_notify_get_keyword((enum import_notify_state)state),
            get_value_with_fallback_location(first, &first->notify_scripts[state]),
            get_value_with_fallback_location(other, &other->notify_scripts[state]));
}

static void report_list_differences(struct merge_state *merge_state, const char *keyword,
                                    const struct import_list *first,
                                    const struct import_list *other)
{
    for (const struct import_list_item *item = other->first; item != NULL; item = item->next)
        if (!import_model_list_contains(first, item->text))
            keepalived_diag_add(
                merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, item->loc, keyword,
                "not imported: this entry is missing on the first node, and the list must be "
                "the same on every node");
    for (const struct import_list_item *item = first->first; item != NULL; item = item->next)
        if (!import_model_list_contains(other, item->text))
            keepalived_diag_add(
                merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, item->loc, keyword,
                "imported for all nodes, although this entry is missing on another node");
}

static bool is_same_vrid(const struct import_router *a, const struct import_router *b)
{
    return keepalived_diag_streq(a->vrid.text, b->vrid.text) && a->has_ipv6 == b->has_ipv6;
}

static size_t count_routers_with_same_vrid(const struct import_router *routers,
                                           const struct import_router *reference)
{
    size_t count = 0;

    for (; routers != NULL; routers = routers->next)
        count += is_same_vrid(routers, reference);
    return count;
}

static bool has_common_address(const struct import_router *a, const struct import_router *b)
{
    for (const struct import_list_item *item = a->addresses.first; item != NULL; item = item->next)
        if (import_model_list_contains(&b->addresses, item->text))
            return true;
    return false;
}

static bool is_same_interface(const struct import_router *a, const struct import_router *b)
{
    return keepalived_diag_streq(a->values[IMPORT_SETTING_INTERFACE].text,
                                 b->values[IMPORT_SETTING_INTERFACE].text);
}

/*
 * Finds the already merged virtual router that corresponds to `router`. A VRID is unique only per
 * network, and interface names may differ between nodes. Among routers with the same VRID, prefer
 * one with a common address, then one on the same interface. The VRID alone suffices only if it is
 * unambiguous.
 */
static struct import_router *find_matching_merged_router(const struct merge_state *merge_state,
                                                         const struct import_source_file *source,
                                                         const struct import_router *router)
{
    static bool (*const match_functions[])(const struct import_router *,
                                           const struct import_router *) = {
        has_common_address, is_same_interface, is_same_vrid};
    const bool is_vrid_unambiguous =
        count_routers_with_same_vrid(merge_state->config->routers, router) +
            count_routers_with_same_vrid(source->routers, router) ==
        2;

    for (size_t i = 0; i < (is_vrid_unambiguous ? 3 : 2); i++)
        for (struct import_router *found = merge_state->config->routers; found; found = found->next)
            if (is_same_vrid(found, router) && match_functions[i](found, router))
                return found;
    return NULL;
}

/*
 * Merges `router` into the cluster configuration and returns the merged virtual router. `source` is
 * NULL for the first node's file.
 */
static struct import_router *merge_router(struct merge_state *merge_state,
                                          struct import_router *router,
                                          const struct import_source_file *source)
{
    struct import_router *const first =
        source ? find_matching_merged_router(merge_state, source, router) : NULL;

    if (first == NULL) {
        if (source)
            keepalived_diag_add(
                merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, router->loc,
                router->original_name,
                "this instance is missing from the first node's file, but regha runs it on "
                "every node");
        import_model_add_router(&merge_state->config->routers, router);
        return router;
    }
    report_setting_differences(merge_state, first, router);
    /* Without a location, assign_node_interface() sets the interface per node. */
    if (!is_same_interface(first, router))
        first->values[IMPORT_SETTING_INTERFACE].loc.file = NULL;
    report_list_differences(merge_state, "virtual_ipaddress", &first->addresses,
                            &router->addresses);
    report_list_differences(merge_state, "track_script", &first->required_probes,
                            &router->required_probes);
    return first;
}

static bool is_same_probe(const struct import_probe *a, const struct import_probe *b)
{
    const struct import_list_item *left = a->arguments.first, *right = b->arguments.first;

    while (left != NULL && right != NULL && keepalived_diag_streq(left->text, right->text)) {
        left = left->next;
        right = right->next;
    }
    return left == NULL && right == NULL && keepalived_diag_streq(a->program, b->program) &&
           a->interval_us == b->interval_us && a->timeout_us == b->timeout_us &&
           a->rise == b->rise && a->fall == b->fall;
}

static void merge_probe(struct merge_state *merge_state, struct import_probe *probe)
{
    struct import_probe *first = merge_state->config->probes;

    while (first != NULL && !keepalived_diag_streq(first->name, probe->name))
        first = first->next;
    if (first == NULL) {
        import_model_add_probe(&merge_state->config->probes, probe);
    } else if (!is_same_probe(first, probe)) {
        report_difference_between_nodes(merge_state, probe->original_name, first->loc, probe->loc,
                                        false);
    }
}

/*
 * Returns the first virtual router of `router`'s sync group, or `router` if it has no group. In
 * regha, a group elects one Active node for all its routers, using the first router's priority.
 */
static const struct import_router *
find_first_router_in_group(const struct import_source_file *source,
                           const struct import_router *router)
{
    const char *const group = router->values[IMPORT_SETTING_SYNC_GROUP].text;
    const struct import_router *first_router = source->routers;

    while (group != NULL && first_router != router &&
           !keepalived_diag_streq(first_router->values[IMPORT_SETTING_SYNC_GROUP].text, group))
        first_router = first_router->next;
    return group != NULL ? first_router : router;
}

/* Adds per-router priority overrides where they differ from the node's default priority. */
static void assign_node_priorities(struct merge_state *merge_state,
                                   const struct import_source_file *source,
                                   const struct import_cluster_node *node)
{
    for (const struct import_router *router = source->routers; router; router = router->next) {
        const char *const priority = find_first_router_in_group(source, router)->priority.text;

        if (!keepalived_diag_streq(router->priority.text, priority))
            keepalived_diag_add(
                merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, router->priority.loc,
                router->original_name,
                "the priority of the sync group's first instance is used instead of this "
                "one's, because a group has a single election");
        if (router->merged_router != NULL && !keepalived_diag_streq(priority, node->priority.text))
            import_model_list_append(merge_state->arena, &router->merged_router->node_priorities,
                                     import_model_format_string(
                                         merge_state->arena, "{ node = %s; priority = %s; }",
                                         import_model_quote_string(merge_state->arena, node->name),
                                         priority),
                                     router->priority.loc);
    }
}

/* Warns if clamping the priorities to 9..254 has given two nodes the same priority. */
static void warn_if_priorities_collide(struct merge_state *merge_state,
                                       const struct import_source_file *first,
                                       const struct import_source_file *other)
{
    for (const struct import_router *a = first->routers; a != NULL; a = a->next)
        for (const struct import_router *b = other->routers; b != NULL; b = b->next)
            if (a->merged_router == b->merged_router &&
                a->original_priority != b->original_priority &&
                keepalived_diag_streq(a->priority.text, b->priority.text))
                keepalived_diag_add(
                    merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, b->priority.loc,
                    b->original_name,
                    "two nodes had different priorities in keepalived but now have the same; "
                    "assign priorities from 9 to 254 that keep the nodes' original order");
}

/*
 * If a virtual router's interface name differs between nodes, stores this node's name for it in the
 * node's own settings.
 */
static void assign_node_interface(struct merge_state *merge_state,
                                  const struct import_source_file *source,
                                  struct import_cluster_node *node)
{
    for (const struct import_router *router = source->routers; router != NULL;
         router = router->next) {
        const struct import_router *const first = router->merged_router;
        const struct import_value *const node_interface = &router->values[IMPORT_SETTING_INTERFACE];
        if (first == NULL || node_interface->text == NULL ||
            first->values[IMPORT_SETTING_INTERFACE].loc.file != NULL)
            continue;
        if (node->interface.text == NULL)
            node->interface = *node_interface;
        else if (!keepalived_diag_streq(node->interface.text, node_interface->text))
            keepalived_diag_add(
                merge_state->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, router->loc,
                router->original_name,
                "several instances use different interfaces on different nodes, but a node "
                "has only one interface key; regha picks the interface whose subnet contains "
                "the first VIP");
        merge_state->has_interface_conflict |=
            !keepalived_diag_streq(node->interface.text, node_interface->text);
    }
}

static void clear_unused_interface_settings(const struct merge_state *merge_state)
{
    for (struct import_cluster_node *node = merge_state->config->nodes;
         merge_state->has_interface_conflict && node; node = node->next)
        node->interface.text = NULL;
    for (struct import_router *router = merge_state->config->routers; router;
         router = router->next) {
        struct import_value *const value = &router->values[IMPORT_SETTING_INTERFACE];
        if (value->loc.file == NULL)
            value->text = NULL;
    }
}

static bool has_same_items(const struct import_list *a, const struct import_list *b)
{
    bool has_all_items = a->count == b->count;

    for (const struct import_list_item *item = a->first; item != NULL; item = item->next)
        has_all_items &= import_model_list_contains(b, item->text);
    return has_all_items;
}

static bool has_same_settings(const struct import_router *a, const struct import_router *b)
{
    bool is_same = has_same_items(&a->node_priorities, &b->node_priorities) &&
                   has_same_items(&a->required_probes, &b->required_probes) &&
                   a->addresses.count + b->addresses.count <= VRRP_PARAMS_ADDRESSES_MAX;

    for (size_t key = 0; key < IMPORT_SETTING_COUNT; key++)
        is_same &= keepalived_diag_streq(a->values[key].text, b->values[key].text);
    for (size_t state = 0; state < IMPORT_NOTIFY_STATE_COUNT; state++)
        is_same &=
            keepalived_diag_streq(a->notify_scripts[state].text, b->notify_scripts[state].text);
    return is_same;
}

/* Joins an IPv4 and an IPv6 instance with the same VRID and settings into one virtual router. */
static void merge_ipv4_and_ipv6_routers(struct merge_state *merge_state,
                                        struct import_router *router,
                                        const struct import_router *other)
{
    for (const struct import_list_item *item = other->addresses.first; item; item = item->next)
        import_model_list_append(merge_state->arena, &router->addresses, item->text, item->loc);
    keepalived_diag_add(merge_state->diags, KEEPALIVED_DIAG_SETTING_CHANGED, other->loc,
                        other->original_name,
                        "merged into one dual-stack virtual router with the instance that has the "
                        "same VRID in the other address family");
}

static void join_dual_stack_routers(struct merge_state *merge_state)
{
    for (struct import_router *router = merge_state->config->routers; router;
         router = router->next) {
        struct import_router **link = &router->next;
        while (*link != NULL) {
            struct import_router *const other = *link;
            const bool is_dual_stack_pair =
                router->vrid.text && other->has_ipv6 != router->has_ipv6 &&
                keepalived_diag_streq(router->vrid.text, other->vrid.text) &&
                has_same_settings(router, other);
            if (!is_dual_stack_pair) {
                link = &other->next;
                continue;
            }
            merge_ipv4_and_ipv6_routers(merge_state, router, other);
            *link = other->next;
        }
    }
}

void import_merge_node_configs(struct import_source_file *sources, size_t count,
                               struct import_merged_config *ret_config)
{
    struct merge_state merge_state = {sources->arena, sources->diags, ret_config, false};

    *ret_config = (struct import_merged_config){NULL, NULL, NULL};
    for (size_t i = 0; i < count; i++)
        add_node_for_source_file(ret_config, &sources[i]);
    infer_missing_node_addresses(ret_config, sources, count);
    for (size_t i = 0; i < count; i++)
        add_unicast_peer_nodes(ret_config, &sources[i]);
    for (size_t i = 0; i < count; i++) {
        /*
         * Copy each router and probe before merging it, because merging changes its `next` pointer
         * and the source's lists are still needed.
         */
        for (struct import_router *router = sources[i].routers; router; router = router->next) {
            struct import_router *const copy = arena_allocate(merge_state.arena, 1, sizeof(*copy));
            if (copy == NULL)
                return;
            *copy = *router;
            copy->next = NULL;
            router->merged_router = merge_router(&merge_state, copy, i == 0 ? NULL : &sources[i]);
        }
        for (struct import_probe *probe = sources[i].probes; probe; probe = probe->next) {
            struct import_probe *const copy = arena_allocate(merge_state.arena, 1, sizeof(*copy));
            if (copy == NULL)
                return;
            *copy = *probe;
            copy->next = NULL;
            merge_probe(&merge_state, copy);
        }
    }
    struct import_cluster_node *node = ret_config->nodes;
    for (size_t i = 0; i < count && node != NULL; i++, node = node->next) {
        assign_node_interface(&merge_state, &sources[i], node);
        assign_node_priorities(&merge_state, &sources[i], node);
        for (size_t j = 0; j < i; j++)
            warn_if_priorities_collide(&merge_state, &sources[j], &sources[i]);
    }
    join_dual_stack_routers(&merge_state);
    clear_unused_interface_settings(&merge_state);
}
