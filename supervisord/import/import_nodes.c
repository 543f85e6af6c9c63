/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_merge.h"

#include <string.h>

static struct import_node_line *add_node(struct import_config *config, struct arena *arena,
                                         const char *name)
{
    struct import_node_line *const node = arena_allocate(arena, 1, sizeof(*node));
    struct import_node_line **end = &config->nodes;

    if (node == NULL)
        return NULL;
    node->name = name;
    while (*end != NULL)
        end = &(*end)->next;
    *end = node;
    return node;
}

/* If the file is this machine's own, the address of its interface; NULL: not known. */
static const char *ask_host(const struct import_source *source, const struct import_router *router)
{
    const char *const quoted = router->values[IMPORT_KEY_INTERFACE].text;
    char interface[IMPORT_HOST_NAME_BYTES], text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (!source->is_here || quoted == NULL || strlen(quoted) - 2 >= sizeof(interface))
        return NULL;
    memcpy(interface, quoted + 1, strlen(quoted) - 2);
    interface[strlen(quoted) - 2] = '\0';
    if (source->host->find_address(source->host->owner, interface, &address) < 0)
        return NULL;
    return arena_text(source->arena, address_format_host(&address, text));
}

static bool is_link_local(const char *text)
{
    struct address address;

    return address_parse(text, &address) == 0 && address_is_link_local(&address);
}

/* The first one is what the other nodes know it by, if the command line names none. */
static void take_address(const struct import_source *source, struct import_node_line *node,
                         struct import_value address)
{
    if (address.text == NULL ||
        (node->address.text != NULL && strcmp(node->address.text, address.text) == 0))
        return;
    if (is_link_local(address.text))
        node->link_local = node->link_local.text ? node->link_local : address;
    else if (node->address.text == NULL)
        node->address = address;
    else
        import_model_append(source->arena, &node->addresses, address.text, address.place);
}

void import_nodes_add(struct import_config *config, const struct import_source *source)
{
    struct import_node_line *const node = add_node(config, source->arena, source->node);

    if (node == NULL)
        return;
    if (source->routers != NULL)
        node->priority = source->routers->priority;
    node->address.text = source->address;
    for (const struct import_router *router = source->routers; router; router = router->next)
        take_address(source, node, router->address);
    for (const struct import_router *router = source->routers; router; router = router->next)
        if (router->address.text == NULL && !router->has_ipv6)
            take_address(source, node,
                         (struct import_value){ask_host(source, router), router->place});
}

static bool is_node(const struct import_config *config, const char *address)
{
    for (const struct import_node_line *node = config->nodes; node != NULL; node = node->next)
        if ((node->address.text != NULL && strcmp(node->address.text, address) == 0) ||
            (node->link_local.text != NULL && strcmp(node->link_local.text, address) == 0) ||
            import_model_has(&node->addresses, address))
            return true;
    return false;
}

static bool is_peer_of(const struct import_source *source, const char *address)
{
    for (const struct import_router *router = source->routers; router; router = router->next)
        if (import_model_has(&router->peers, address))
            return true;
    return false;
}

/* The only peer of other nodes that is none of its own, and that no other node has; NULL: no such. */
static struct import_value find_own(const struct import_config *config,
                                    const struct import_source *sources, size_t count, size_t own)
{
    struct import_value found = {0};

    for (size_t at = 0; at < count; at++)
        for (const struct import_router *router = sources[at].routers; at != own && router;
             router = router->next)
            for (const struct import_item *peer = router->peers.first; peer; peer = peer->next) {
                if (is_peer_of(&sources[own], peer->text) || is_node(config, peer->text) ||
                    (found.text != NULL && strcmp(found.text, peer->text) == 0))
                    continue;
                if (found.text != NULL)
                    return (struct import_value){0};
                found = (struct import_value){peer->text, peer->place};
            }
    return found;
}

void import_nodes_complete(struct import_config *config, const struct import_source *sources,
                           size_t count)
{
    struct import_node_line *node = config->nodes;

    for (size_t at = 0; at < count && node != NULL; at++, node = node->next) {
        if (node->address.text == NULL)
            node->address = find_own(config, sources, count, at);
        if (node->address.text == NULL)
            import_note_add(sources->notes, IMPORT_NOTE_BY_HAND, node->address.place, node->name,
                            "its address is not in the file: complete it, or say "
                            "NAME@ADDRESS=FILE");
    }
}

static void add_peer(struct import_config *config, const struct import_source *source,
                     const struct import_item *peer)
{
    const char *const name = import_model_format(source->arena, "node-%s", peer->text);
    struct import_node_line *const node =
        add_node(config, source->arena, name ? import_model_name(source->arena, name) : NULL);

    if (node == NULL)
        return;
    node->address = (struct import_value){peer->text, peer->place};
    import_note_add(source->notes, IMPORT_NOTE_BY_HAND, peer->place, peer->text,
                    "a node of which this file says no more: complete its name and its "
                    "priority, or give its file, too");
}

/* In each network a machine has another address, and one file does not say which belong together. */
static void judge_peer(const struct import_source *source, const struct import_router *own,
                       const struct import_item *peer)
{
    const struct import_router *other = source->routers;

    while (other != NULL && (other->peers.count == 0 || other->family != own->family ||
                             import_model_has(&other->peers, peer->text)))
        other = other->next;
    if (other != NULL)
        import_note_add(source->notes, IMPORT_NOTE_BY_HAND, peer->place, peer->text,
                        "is not a peer of every instance, but each node runs all virtual routers: "
                        "if it is a further address of another node, move it to the addresses of "
                        "that one");
}

void import_nodes_add_peers(struct import_config *config, const struct import_source *source)
{
    for (const struct import_router *router = source->routers; router; router = router->next)
        for (const struct import_item *peer = router->peers.first; peer; peer = peer->next)
            if (!is_node(config, peer->text)) {
                add_peer(config, source, peer);
                judge_peer(source, router, peer);
            }
}
