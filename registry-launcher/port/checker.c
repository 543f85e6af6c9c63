/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/port/checker.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/port_owner.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/allowlist.h"

/*
 * Minimum interval between searches for the process that occupies a port. A search scans all of
 * /proc, and its result rarely changes.
 */
#define PORT_OWNER_SEARCH_INTERVAL_NS (10 * NS_PER_S)
#define PORT_OWNER_SEARCH_TIMEOUT_NS  (2 * NS_PER_S)

#define LISTEN_ADDRESS_COUNT ARRAY_SIZE(((struct registry_port_checker *)0)->listen_addresses)

bool registry_port_checker_is_address_busy(const struct registry_listen_address *listen_address)
{
    return port_owner_exists(listen_address->host, listen_address->port);
}

/*
 * Checks both the client and the debug port, because a draining registry closes its client port at
 * once but its debug port last.
 */
bool registry_port_checker_is_any_port_busy(struct registry_port_checker *checker)
{
    for (size_t i = 0; i < LISTEN_ADDRESS_COUNT; i++) {
        if (checker->listen_addresses[i].port == 0 ||
            !registry_port_checker_is_address_busy(&checker->listen_addresses[i]))
            continue;
        checker->busy_address = checker->listen_addresses[i];
        return true;
    }
    return false;
}

/* Runs in the helper process. */
static void find_port_owner_in_child(const void *argument, int socket)
{
    const struct registry_listen_address *address = argument;
    char description[REGISTRY_PORT_OWNER_DESCRIPTION_BYTES];
    struct port_owner owner;

    port_owner_find(address->host, address->port, &owner);
    port_owner_describe(&owner, description, sizeof(description));
    registry_helper_process_send_reply(socket, description, strlen(description) + 1, -1);
}

static void handle_port_owner_reply(void *owner, struct registry_helper_process_reply *reply,
                                    struct monotime now)
{
    struct registry_port_checker *checker = owner;

    if (reply->error_message == NULL && reply->length_bytes > 1)
        snprintf(checker->owner_description, sizeof(checker->owner_description), "%.*s",
                 (int)reply->length_bytes, (const char *)reply->bytes);
    /* The search failed, so repeat it at the next attempt to start the registry. */
    else
        checker->next_owner_search_at = now;
    checker->on_port_owner_found(checker->owner, now);
}

void registry_port_checker_init(struct registry_port_checker *checker,
                                const struct registry_launcher_context *context, const char *name,
                                void *owner)
{
    *checker =
        (struct registry_port_checker){.context = context, .registry_name = name, .owner = owner};
    registry_helper_process_init(&checker->owner_search_helper, context->loop, "registry-port",
                                 checker);
    checker->owner_search_helper.on_done = handle_port_owner_reply;
}

void registry_port_checker_set_addresses(struct registry_port_checker *checker,
                                         const struct registry_params *params)
{
    const char *const addresses[LISTEN_ADDRESS_COUNT] = {params->listen_address,
                                                         params->debug_address};

    for (size_t i = 0; i < LISTEN_ADDRESS_COUNT; i++)
        if (registry_params_is_container_engine(params->argv) ||
            !registry_listen_parse(addresses[i], &checker->listen_addresses[i]))
            checker->listen_addresses[i].port = 0;
}

const char *registry_port_checker_describe_port_owner(struct registry_port_checker *checker,
                                                      struct monotime now)
{
    struct registry_allowlist_entry allowlist_entry;
    const struct registry_helper_process_job job = {allowlist_entry.user, find_port_owner_in_child,
                                                    &checker->busy_address, NULL};
    struct err err;

    if (checker->owner_description[0] == '\0')
        snprintf(checker->owner_description, sizeof(checker->owner_description),
                 "port %u is in use", checker->busy_address.port);
    if (!monotime_is_deadline_reached(checker->next_owner_search_at, now) ||
        registry_helper_process_is_busy(&checker->owner_search_helper))
        return checker->owner_description;
    checker->next_owner_search_at = monotime_add(now, PORT_OWNER_SEARCH_INTERVAL_NS);
    if (registry_allowlist_lookup(checker->context->allowlist_path, checker->registry_name, NULL,
                                  &allowlist_entry, &err) == 0)
        (void)registry_helper_process_start(&checker->owner_search_helper, &job,
                                            PORT_OWNER_SEARCH_TIMEOUT_NS, now, &err);
    return checker->owner_description;
}

void registry_port_checker_forget_port_owner(struct registry_port_checker *checker,
                                             struct monotime now)
{
    checker->owner_description[0] = '\0';
    checker->next_owner_search_at = now;
}
