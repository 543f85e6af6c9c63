/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive.h"

#include <string.h>

#include "base/texts.h"
#include "supervisord/settings/place_rule.h"
#include "supervisord/settings/registry_key.h"

#define REDIRECT_OFF "REGISTRY_STORAGE_REDIRECT_DISABLE=true"

/* One registry's configuration. */
struct judged {
    struct derive *derive;
    struct settings_registry *registry;
    const struct registry_facts *facts;
};

static bool is_address_of(const struct settings_node *node, const struct address *address)
{
    if (address_is_same(&node->address, address))
        return true;
    for (size_t at = 0; at < node->address_count; at++)
        if (address_is_same(&node->addresses[at], address))
            return true;
    return false;
}

/* A node's name may have that of its domain behind it. */
static bool is_name_of(const struct settings_node *node, const char *host)
{
    const size_t length = strlen(node->name);

    return length > 0 && strncasecmp(host, node->name, length) == 0 &&
           (host[length] == '\0' || host[length] == '.');
}

static const struct settings_node *find_node(const struct settings *settings, const char *host)
{
    struct address address;
    const bool is_address = address_parse(host, &address) == 0;

    for (size_t at = 0; at < settings->node_count; at++) {
        const struct settings_node *node = &settings->nodes[at];
        if (is_address ? is_address_of(node, &address) : is_name_of(node, host))
            return node;
    }
    return NULL;
}

static enum place_rule_where find_where(const struct derive *derive,
                                        const struct registry_place *place,
                                        const struct settings_node **ret_node)
{
    struct address address;

    *ret_node = NULL;
    if (registry_place_is_loopback(place->host))
        return PLACE_RULE_HERE;
    if (address_parse(place->host, &address) == 0 && derive_find_router(derive, &address))
        return PLACE_RULE_VIRTUAL;
    *ret_node = find_node(derive->settings, place->host);
    return *ret_node ? PLACE_RULE_NODE : PLACE_RULE_ELSEWHERE;
}

/* The address at which clients find this registry. */
static void write_client_address(const struct judged *judged, char text[ADDRESS_TEXT_BYTES])
{
    const struct settings *settings = judged->derive->settings;

    snprintf(text, ADDRESS_TEXT_BYTES, "the virtual address");
    for (size_t at = 0; at < settings->router_count; at++) {
        const struct vrrp_params *params = &settings->routers[at].params;
        if (strcmp(params->name, judged->registry->follows) == 0 && params->address_count > 0)
            (void)address_format_host(vrrp_params_client_address(params), text);
    }
}

static void write_advice(const struct judged *judged, enum place_rule_advice advice,
                         char text[ADDRESS_TEXT_BYTES + 64])
{
    char address[ADDRESS_TEXT_BYTES];

    write_client_address(judged, address);
    if (advice == PLACE_RULE_ALL)
        snprintf(text, ADDRESS_TEXT_BYTES + 64, "addr: :%u", judged->facts->port);
    else if (advice == PLACE_RULE_CLIENT)
        snprintf(text, ADDRESS_TEXT_BYTES + 64, "%s there", address);
    else
        snprintf(text, ADDRESS_TEXT_BYTES + 64,
                 "127.0.0.1 there if each node has its own, else a virtual address");
}

/* To listen at all addresses is to name none; an unknown name may be another address on each node. */
static bool is_nowhere(const struct registry_place *place, enum place_rule_where where)
{
    struct address address;

    return place->kind == REGISTRY_PLACE_LISTEN &&
           (strcmp(place->host, "0.0.0.0") == 0 || strcmp(place->host, "::") == 0 ||
            (where == PLACE_RULE_ELSEWHERE && address_parse(place->host, &address) < 0));
}

static void judge_place(const struct judged *judged, const struct registry_place *place)
{
    const struct place_rule *rule = place_rule_of((enum registry_place_kind)place->kind);
    const char *config = judged->registry->params.config;
    const struct settings_node *node;
    const enum place_rule_where where = find_where(judged->derive, place, &node);
    char advice[ADDRESS_TEXT_BYTES + 64], origin[24] = "environment";

    /* The only node has no other one that would miss it. */
    if (!rule->faults[where] || is_nowhere(place, where) ||
        (where != PLACE_RULE_HERE && judged->derive->settings->node_count < 2))
        return;
    write_advice(judged, rule->advice, advice);
    if (place->line != 0)
        snprintf(origin, sizeof(origin), "line %u", place->line);
    derive_warn(judged->derive, config, "%s, %s: %s is %s%s%s%s, and %s: write %s", config, origin,
                rule->key, place->host, node ? " (node " : "", node ? node->name : "",
                node ? ")" : "", rule->faults[where], advice);
}

/* A variable of that name in regha.conf is a decision. */
static bool is_decided(const struct settings_registry *registry)
{
    static const char name[] = "REGISTRY_STORAGE_REDIRECT";

    for (size_t at = 0; at < registry->environment_bytes;
         at += strlen(registry->environment + at) + 1)
        if (strncmp(registry->environment + at, name, sizeof(name) - 1) == 0)
            return true;
    return false;
}

/* Whether clients are, or may be, sent to the redirectendpoint instead of the storage. */
static bool judge_redirect_endpoint(const struct judged *judged)
{
    const struct settings_host *host = judged->derive->host;
    const struct registry_params *params = &judged->registry->params;
    const int release = host->find_release ? host->find_release(host->owner, params->argv) : 0;

    if (release == 2)
        derive_warn(
            judged->derive, params->config,
            "%s has a redirectendpoint, which docker-registry 2.8 passes over: write a storage "
            "middleware named redirect, with a baseurl, instead",
            params->config);
    if (release == 0 && !judged->facts->redirect_written)
        derive_warn(
            judged->derive, params->config,
            "%s has a redirectendpoint, and a registry before Distribution 3 sends clients to "
            "%s all the same: write redirect: {disable: true} under storage, or false if it is a later one",
            params->config, judged->facts->redirect.host);
    return release != 2;
}

/* Without a word on it a registry sends its clients to the storage for images. */
static void judge_redirects(const struct judged *judged)
{
    const struct registry_place *store = &judged->facts->redirect;
    struct registry_params *params = &judged->registry->params;
    const char *config = params->config;

    if (store->kind == REGISTRY_PLACE_NONE || is_decided(judged->registry))
        return;
    if (judged->facts->has_redirect_endpoint && judge_redirect_endpoint(judged))
        return;
    if (!registry_place_is_loopback(store->host)) {
        if (!judged->facts->redirect_written)
            derive_warn(judged->derive, config,
                        "%s, line %u: clients are sent to %s for images: write redirect: "
                        "{disable: true} under storage, or false if all of them reach it",
                        config, store->line, store->host);
        return;
    }
    judged->registry->redirects_off = texts_add(params->environment, &params->environment_bytes,
                                                sizeof(params->environment), REDIRECT_OFF);
    if (!judged->registry->redirects_off)
        derive_refuse(judged->derive, judged->registry->environment,
                      "leaves no room for " REDIRECT_OFF);
    else
        derive_warn(judged->derive, config,
                    "%s, line %u: no client can follow to %s for images, so the registry is "
                    "started with " REDIRECT_OFF ": write redirect: {disable: true} under storage",
                    config, store->line, store->host);
}

/*
 * Not every registry starts with this configuration. The daemon keeps what it has, so there it is
 * no mistake.
 */
static void judge_release(const struct judged *judged)
{
    static const char *const names[] = {[REGISTRY_2] = "docker-registry 2.8 refuses it",
                                        [REGISTRY_3] = "Distribution 3 refuses it",
                                        [REGISTRY_ANY] =
                                            "no release of the registry starts with it"};
    const struct settings_host *host = judged->derive->host;
    const struct registry_facts *facts = judged->facts;
    const struct registry_params *params = &judged->registry->params;
    const int release = facts->refused_by != 0 && host->find_release
                            ? host->find_release(host->owner, params->argv)
                            : 0;
    const unsigned ours = release == 2 ? REGISTRY_2 : release == 3 ? REGISTRY_3 : REGISTRY_ANY;

    if ((facts->refused_by & ours) == 0)
        return;
    if (release != 0 && host->facts_error)
        derive_refuse(judged->derive, params->config, "%s: %s: %s", params->config,
                      names[facts->refused_by], facts->refusal);
    else
        derive_warn(judged->derive, params->config, "%s: %s: %s", params->config,
                    names[facts->refused_by], facts->refusal);
}

/* Debian's package has S3, Swift and the file system. */
static void judge_driver(const struct judged *judged)
{
    const struct settings_host *host = judged->derive->host;
    const struct registry_params *params = &judged->registry->params;
    const char *driver = judged->facts->storage;

    if (judged->facts->refused_by != 0 || !host->has_driver || !host->find_release ||
        host->find_release(host->owner, params->argv) == 0 ||
        host->has_driver(host->owner, params->argv, driver))
        return;
    derive_refuse(judged->derive, params->config,
                  "%s stores in %s, and %s was built without that: it does not start",
                  params->config, driver, params->argv);
}

void derive_places_judge(struct derive *derive, struct settings_registry *registry,
                         const struct registry_facts *facts)
{
    const struct judged judged = {derive, registry, facts};
    const char *config = registry->params.config;

    judge_release(&judged);
    judge_driver(&judged);
    for (size_t at = 0; at < facts->remarks_bytes; at += strlen(facts->remarks + at) + 1)
        derive_warn(derive, config, "%s, %s", config, facts->remarks + at);
    for (size_t at = 0; at < facts->place_count; at++)
        judge_place(&judged, &facts->places[at]);
    judge_redirects(&judged);
}
