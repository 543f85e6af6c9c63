/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/desired.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

void net_desired_fini(struct net_desired_state *desired)
{
    free(desired->routers);
    free(desired->addresses);
    free(desired->announce_schedules);
    free(desired->router_indexes);
    free(desired->interfaces);
    *desired = (struct net_desired_state){0};
}

static bool is_same_router(const struct net_address_desired_state *a,
                           const struct net_address_desired_state *b)
{
    return a->family == b->family && strcmp(a->name, b->name) == 0;
}

/*
 * Finds the virtual router with the name and family of `key` among the first `count` entries of
 * `update`.
 */
static const struct net_address_desired_state *
find_router_in_update(const struct net_desired_update *update, size_t count,
                      const struct net_address_desired_state *key)
{
    for (size_t i = 0; i < count; i++)
        if (is_same_router(update->desired_states[i], key))
            return update->desired_states[i];
    return NULL;
}

/*
 * Finds the existing entry for a virtual router. Index `index_hint` is tried first, because the
 * order rarely changes between updates.
 */
static struct net_desired_router *find_existing_router(const struct net_desired_state *desired,
                                                       size_t index_hint,
                                                       const struct net_address_desired_state *key)
{
    if (index_hint < desired->router_count &&
        is_same_router(&desired->routers[index_hint].desired_state, key))
        return &desired->routers[index_hint];
    for (size_t i = 0; i < desired->router_count; i++)
        if (is_same_router(&desired->routers[i].desired_state, key))
            return &desired->routers[i];
    return NULL;
}

static int validate_desired_state(const struct net_address_desired_state *desired_state,
                                  struct err *err)
{
    const unsigned max_prefix_bits = desired_state->family == AF_INET6 ? 128 : 32;

    if (desired_state->family != AF_INET && desired_state->family != AF_INET6)
        return err_set(err, EINVAL, "virtual router \"%s\" has the unknown address family %u",
                       desired_state->name, desired_state->family);
    if (desired_state->interface[0] == '\0')
        return err_set(err, EINVAL, "virtual router \"%s\" has no interface", desired_state->name);
    for (size_t i = 0; i < desired_state->address_count; i++)
        if (desired_state->addresses[i].family != desired_state->family ||
            desired_state->addresses[i].prefix_bits == 0 ||
            desired_state->addresses[i].prefix_bits > max_prefix_bits)
            return err_set(
                err, EINVAL,
                "address %zu of virtual router \"%s\" has the wrong family or prefix length", i + 1,
                desired_state->name);
    return 0;
}

static int validate_update(const struct net_desired_update *update, struct err *err)
{
    for (size_t i = 0; i < update->count; i++) {
        const int r = validate_desired_state(update->desired_states[i], err);

        if (r < 0)
            return r;
        if (find_router_in_update(update, i, update->desired_states[i]) != NULL)
            return err_set(err, EINVAL, "virtual router \"%s\" is listed twice",
                           update->desired_states[i]->name);
    }
    return 0;
}

static int allocate_tables(struct net_desired_state *desired, size_t router_count,
                           size_t address_count)
{
    *desired = (struct net_desired_state){
        /*
         * Allocate one extra element, so that an empty table does not get NULL, which would look
         * like a failure.
         */
        .routers = calloc(router_count + 1, sizeof(*desired->routers)),
        .addresses = calloc(address_count + 1, sizeof(*desired->addresses)),
        .announce_schedules = calloc(address_count + 1, sizeof(*desired->announce_schedules)),
        .router_indexes = calloc(address_count + 1, sizeof(*desired->router_indexes)),
        .interfaces = calloc(router_count + 1, sizeof(*desired->interfaces)),
    };
    if (desired->routers != NULL && desired->addresses != NULL &&
        desired->announce_schedules != NULL && desired->router_indexes != NULL &&
        desired->interfaces != NULL)
        return 0;
    net_desired_fini(desired);
    return -ENOMEM;
}

static const struct net_desired_interface *find_interface(const struct net_desired_state *desired,
                                                          const char *name)
{
    for (size_t i = 0; i < desired->interface_count; i++)
        if (strcmp(desired->interfaces[i].name, name) == 0)
            return &desired->interfaces[i];
    return NULL;
}

static void add_interface(struct net_desired_state *desired,
                          const struct net_desired_state *previous_state, const char *name)
{
    if (find_interface(desired, name) != NULL)
        return;

    const struct net_desired_interface *old_entry = find_interface(previous_state, name);
    struct net_desired_interface *interface = &desired->interfaces[desired->interface_count++];
    if (old_entry != NULL)
        *interface = *old_entry;
    else
        memcpy(interface->name, name, sizeof(interface->name));
}

/*
 * Copies an address's history from the previous desired state, if the address and its interface are
 * unchanged.
 */
static void inherit_address_history(struct net_desired_state *desired, size_t address_index,
                                    const struct net_desired_state *previous_state,
                                    const struct net_desired_router *old_entry)
{
    struct net_desired_address *desired_address = &desired->addresses[address_index];
    const struct net_desired_router *router =
        &desired->routers[desired->router_indexes[address_index]];
    const struct net_address_desired_state *desired_state = &router->desired_state;

    if (strcmp(old_entry->desired_state.interface, desired_state->interface) != 0 ||
        old_entry->desired_state.virtual_mac != desired_state->virtual_mac)
        return;
    for (size_t i = 0; i < old_entry->desired_state.address_count; i++) {
        const size_t old_index = old_entry->first_address_index + i;
        const struct net_desired_address *old_address = &previous_state->addresses[old_index];

        if (!address_is_same(&old_address->address, &desired_address->address) ||
            old_address->address.prefix_bits != desired_address->address.prefix_bits)
            continue;
        *desired_address = *old_address;
        desired_address->should_be_present = desired_state->should_own_addresses;
        desired->announce_schedules[address_index] = previous_state->announce_schedules[old_index];
        net_announce_rate_set_refresh_interval(&desired->announce_schedules[address_index],
                                               desired_state->announce_interval_ns);
        if (old_entry->desired_state.reannounce_counters[i] !=
            desired_state->reannounce_counters[address_index - router->first_address_index])
            net_announce_rate_make_due_now(&desired->announce_schedules[address_index]);
    }
}

static bool has_same_config(const struct net_address_desired_state *a,
                            const struct net_address_desired_state *b)
{
    return strcmp(a->interface, b->interface) == 0 && a->vrid == b->vrid &&
           a->virtual_mac == b->virtual_mac && a->fencing_timeout_ns == b->fencing_timeout_ns &&
           a->address_count == b->address_count &&
           memcmp(a->addresses, b->addresses, a->address_count * sizeof(a->addresses[0])) == 0;
}

static void add_router(struct net_desired_state *desired,
                       const struct net_desired_state *previous_state,
                       const struct net_address_desired_state *desired_state)
{
    const struct net_desired_router *old_entry =
        find_existing_router(previous_state, desired->router_count, desired_state);
    struct net_desired_router *new_router = &desired->routers[desired->router_count];

    if (old_entry != NULL)
        *new_router = *old_entry;
    if (old_entry == NULL || !has_same_config(&old_entry->desired_state, desired_state))
        desired->generation = previous_state->generation + 1;
    new_router->desired_state = *desired_state;
    new_router->first_address_index = (uint32_t)desired->address_count;
    new_router->needs_announce =
        old_entry != NULL && old_entry->desired_state.announce_request_counter !=
                                 desired_state->announce_request_counter;
    for (size_t i = 0; i < desired_state->address_count; i++) {
        const size_t address_index = desired->address_count++;

        desired->router_indexes[address_index] = (uint32_t)desired->router_count;
        desired->addresses[address_index] =
            (struct net_desired_address){.address = desired_state->addresses[i],
                                         .should_be_present = desired_state->should_own_addresses};
        if (old_entry != NULL)
            inherit_address_history(desired, address_index, previous_state, old_entry);
    }
    desired->router_count++;
    add_interface(desired, previous_state, desired_state->interface);
}

/*
 * Whether the update is partial and changes only `should_own_addresses` and counters of existing
 * virtual routers. In that case the tables need not be rebuilt.
 */
static bool can_update_in_place(const struct net_desired_state *desired,
                                const struct net_desired_update *update)
{
    for (size_t i = 0; update->is_partial && i < update->count; i++) {
        const struct net_desired_router *old_entry =
            find_existing_router(desired, i, update->desired_states[i]);

        if (old_entry == NULL ||
            !has_same_config(&old_entry->desired_state, update->desired_states[i]))
            return false;
    }
    return update->is_partial;
}

static void update_in_place(struct net_desired_state *desired,
                            const struct net_desired_update *update)
{
    for (size_t i = 0; i < desired->router_count; i++)
        desired->routers[i].needs_announce = false;
    for (size_t i = 0; i < update->count; i++) {
        const struct net_address_desired_state *desired_state = update->desired_states[i];
        struct net_desired_router *old_entry = find_existing_router(desired, i, desired_state);

        old_entry->needs_announce = old_entry->desired_state.announce_request_counter !=
                                    desired_state->announce_request_counter;
        for (size_t j = 0; j < desired_state->address_count; j++) {
            desired->addresses[old_entry->first_address_index + j].should_be_present =
                desired_state->should_own_addresses;
            net_announce_rate_set_refresh_interval(
                &desired->announce_schedules[old_entry->first_address_index + j],
                desired_state->announce_interval_ns);
            if (old_entry->desired_state.reannounce_counters[j] !=
                desired_state->reannounce_counters[j])
                net_announce_rate_make_due_now(
                    &desired->announce_schedules[old_entry->first_address_index + j]);
        }
        old_entry->desired_state = *desired_state;
    }
}

int net_desired_apply_update(struct net_desired_state *desired,
                             const struct net_desired_update *update, struct err *err)
{
    struct net_desired_state new_state;
    const size_t kept_router_count = update->is_partial ? desired->router_count : 0;
    size_t address_count = update->is_partial ? desired->address_count : 0;
    const int r = validate_update(update, err);

    if (r < 0)
        return r;
    if (can_update_in_place(desired, update)) {
        update_in_place(desired, update);
        return 0;
    }
    for (size_t i = 0; i < update->count; i++)
        address_count += update->desired_states[i]->address_count;
    if (allocate_tables(&new_state, kept_router_count + update->count, address_count) < 0)
        return err_set(err, ENOMEM, "out of memory for %zu virtual routers",
                       kept_router_count + update->count);
    new_state.generation = desired->generation;
    for (size_t i = 0; i < kept_router_count; i++) {
        const struct net_address_desired_state *updated_desired_state =
            find_router_in_update(update, update->count, &desired->routers[i].desired_state);
        add_router(&new_state, desired,
                   updated_desired_state != NULL ? updated_desired_state
                                                 : &desired->routers[i].desired_state);
    }
    for (size_t i = 0; i < update->count; i++)
        if (!update->is_partial ||
            find_existing_router(desired, i, update->desired_states[i]) == NULL)
            add_router(&new_state, desired, update->desired_states[i]);
    if (new_state.router_count != desired->router_count)
        new_state.generation = desired->generation + 1;
    net_desired_fini(desired);
    *desired = new_state;
    return 0;
}

/* Assigns the address to an interface. If the interface changed, the address's history is reset. */
static void set_address_interface(struct net_desired_address *desired_address,
                                  struct net_announce_schedule *schedule, uint32_t ifindex)
{
    if (desired_address->ifindex == ifindex)
        return;
    net_announce_rate_stop_schedule(schedule);
    desired_address->ifindex = ifindex;
    desired_address->was_present = false;
    desired_address->error = 0;
    desired_address->retry_not_before = (struct monotime){0};
}

void net_desired_resolve_devices(struct net_desired_state *desired, const struct net_links *links)
{
    for (size_t i = 0; i < desired->router_count; i++) {
        struct net_desired_router *router = &desired->routers[i];
        const struct net_link_entry *link =
            net_link_find_router_device(links, &router->desired_state);
        const uint32_t ifindex = link != NULL ? link->link.ifindex : 0;

        desired->generation += router->device_ifindex != ifindex;
        router->device_ifindex = ifindex;
        /*
         * A local route can act as a placeholder until the address itself is added. That does not
         * work if arp_ignore is set, as on regha's macvlan devices, because the kernel then answers
         * ARP only for real addresses.
         */
        const bool allows_placeholder_route = router->desired_state.family == AF_INET &&
                                              link != NULL && link->link.sysctls.arp_ignore == 0 &&
                                              !router->desired_state.virtual_mac;
        assert(router->first_address_index + router->desired_state.address_count <=
               desired->address_count);
        for (size_t j = 0; j < router->desired_state.address_count; j++) {
            struct net_desired_address *desired_address =
                &desired->addresses[router->first_address_index + j];

            desired_address->allows_placeholder_route =
                allows_placeholder_route && desired_address->address.prefix_bits == 32;
            set_address_interface(desired_address,
                                  &desired->announce_schedules[router->first_address_index + j],
                                  ifindex);
        }
    }
}
