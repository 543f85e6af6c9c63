/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/address/wanted.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

void kernel_wanted_fini(struct kernel_wanted *wanted)
{
    free(wanted->goals);
    free(wanted->wants);
    free(wanted->paces);
    free(wanted->goal_of);
    free(wanted->interfaces);
    *wanted = (struct kernel_wanted){0};
}

static bool is_same_goal(const struct kernel_goal *a, const struct kernel_goal *b)
{
    return a->family == b->family && strcmp(a->name, b->name) == 0;
}

/* Searches the first `count` goals of the set. */
static const struct kernel_goal *find_goal(const struct kernel_wanted_set *set, size_t count,
                                           const struct kernel_goal *key)
{
    for (size_t i = 0; i < count; i++)
        if (is_same_goal(set->goals[i], key))
            return set->goals[i];
    return NULL;
}

/* Tries position `likely` first, because a goal is usually where it was in the previous set. */
static struct kernel_wanted_goal *find_old(const struct kernel_wanted *wanted, size_t likely,
                                           const struct kernel_goal *key)
{
    if (likely < wanted->goal_count && is_same_goal(&wanted->goals[likely].goal, key))
        return &wanted->goals[likely];
    for (size_t i = 0; i < wanted->goal_count; i++)
        if (is_same_goal(&wanted->goals[i].goal, key))
            return &wanted->goals[i];
    return NULL;
}

static int check_goal(const struct kernel_goal *goal, struct err *err)
{
    const unsigned max_bits = goal->family == AF_INET6 ? 128 : 32;

    if (goal->family != AF_INET && goal->family != AF_INET6)
        return err_set(err, EINVAL, "the goal %s is of address family %u", goal->name,
                       goal->family);
    if (goal->interface[0] == '\0')
        return err_set(err, EINVAL, "the goal %s names no interface", goal->name);
    for (size_t i = 0; i < goal->address_count; i++)
        if (goal->addresses[i].family != goal->family || goal->addresses[i].prefix_bits == 0 ||
            goal->addresses[i].prefix_bits > max_bits)
            return err_set(err, EINVAL,
                           "address %zu of the goal %s is of another family, or its "
                           "prefix length is wrong",
                           i + 1, goal->name);
    return 0;
}

static int check_set(const struct kernel_wanted_set *set, struct err *err)
{
    for (size_t i = 0; i < set->count; i++) {
        const int r = check_goal(set->goals[i], err);

        if (r < 0)
            return r;
        if (find_goal(set, i, set->goals[i]) != NULL)
            return err_set(err, EINVAL, "the goal %s comes twice in one set", set->goals[i]->name);
    }
    return 0;
}

static int allocate_tables(struct kernel_wanted *wanted, size_t goals, size_t wants)
{
    *wanted = (struct kernel_wanted){
        /* The + 1 ensures that NULL always means failure. */
        .goals = calloc(goals + 1, sizeof(*wanted->goals)),
        .wants = calloc(wants + 1, sizeof(*wanted->wants)),
        .paces = calloc(wants + 1, sizeof(*wanted->paces)),
        .goal_of = calloc(wants + 1, sizeof(*wanted->goal_of)),
        .interfaces = calloc(goals + 1, sizeof(*wanted->interfaces)),
    };
    if (wanted->goals != NULL && wanted->wants != NULL && wanted->paces != NULL &&
        wanted->goal_of != NULL && wanted->interfaces != NULL)
        return 0;
    kernel_wanted_fini(wanted);
    return -ENOMEM;
}

static const struct kernel_wanted_interface *find_interface(const struct kernel_wanted *wanted,
                                                            const char *name)
{
    for (size_t i = 0; i < wanted->interface_count; i++)
        if (strcmp(wanted->interfaces[i].name, name) == 0)
            return &wanted->interfaces[i];
    return NULL;
}

static void add_interface(struct kernel_wanted *wanted, const struct kernel_wanted *previous,
                          const char *name)
{
    if (find_interface(wanted, name) != NULL)
        return;

    const struct kernel_wanted_interface *old = find_interface(previous, name);
    struct kernel_wanted_interface *interface = &wanted->interfaces[wanted->interface_count++];
    if (old != NULL)
        *interface = *old;
    else
        memcpy(interface->name, name, sizeof(interface->name));
}

/* The same address on the same interface keeps its history, whatever else has changed. */
static void inherit_want(struct kernel_wanted *wanted, size_t want_index,
                         const struct kernel_wanted *previous, const struct kernel_wanted_goal *old)
{
    struct kernel_wanted_address *want = &wanted->wants[want_index];
    const struct kernel_goal *goal = &wanted->goals[wanted->goal_of[want_index]].goal;

    if (strcmp(old->goal.interface, goal->interface) != 0 ||
        old->goal.virtual_mac != goal->virtual_mac)
        return;
    for (size_t other = old->first_want; other < old->first_want + old->goal.address_count;
         other++) {
        const struct kernel_wanted_address *old_want = &previous->wants[other];

        if (!address_is_same(&old_want->address, &want->address) ||
            old_want->address.prefix_bits != want->address.prefix_bits)
            continue;
        *want = *old_want;
        want->hold = goal->hold;
        wanted->paces[want_index] = previous->paces[other];
    }
}

static bool has_same_layout(const struct kernel_goal *a, const struct kernel_goal *b)
{
    return strcmp(a->interface, b->interface) == 0 && a->vrid == b->vrid &&
           a->virtual_mac == b->virtual_mac && a->guard_ns == b->guard_ns &&
           a->address_count == b->address_count &&
           memcmp(a->addresses, b->addresses, a->address_count * sizeof(a->addresses[0])) == 0;
}

static void add_goal(struct kernel_wanted *wanted, const struct kernel_wanted *previous,
                     const struct kernel_goal *goal)
{
    const struct kernel_wanted_goal *old = find_old(previous, wanted->goal_count, goal);
    struct kernel_wanted_goal *new = &wanted->goals[wanted->goal_count];

    if (old != NULL)
        *new = *old;
    if (old == NULL || !has_same_layout(&old->goal, goal))
        wanted->generation = previous->generation + 1;
    new->goal = *goal;
    new->first_want = (uint32_t)wanted->want_count;
    new->announce_again = old != NULL && old->goal.announce_serial != goal->announce_serial;
    for (size_t i = 0; i < goal->address_count; i++) {
        const size_t want_index = wanted->want_count++;

        wanted->goal_of[want_index] = (uint32_t)wanted->goal_count;
        wanted->wants[want_index] =
            (struct kernel_wanted_address){.address = goal->addresses[i], .hold = goal->hold};
        if (old != NULL)
            inherit_want(wanted, want_index, previous, old);
    }
    wanted->goal_count++;
    add_interface(wanted, previous, goal->interface);
}

/*
 * Whether the set only changes `hold` and counters of existing goals, so that all wants can be
 * updated in place.
 */
static bool can_update_in_place(const struct kernel_wanted *wanted,
                                const struct kernel_wanted_set *set)
{
    for (size_t i = 0; set->partial && i < set->count; i++) {
        const struct kernel_wanted_goal *old = find_old(wanted, i, set->goals[i]);

        if (old == NULL || !has_same_layout(&old->goal, set->goals[i]))
            return false;
    }
    return set->partial;
}

static void update_in_place(struct kernel_wanted *wanted, const struct kernel_wanted_set *set)
{
    for (size_t i = 0; i < wanted->goal_count; i++)
        wanted->goals[i].announce_again = false;
    for (size_t i = 0; i < set->count; i++) {
        const struct kernel_goal *goal = set->goals[i];
        struct kernel_wanted_goal *old = find_old(wanted, i, goal);

        old->announce_again = old->goal.announce_serial != goal->announce_serial;
        for (size_t j = 0; j < goal->address_count; j++) {
            wanted->wants[old->first_want + j].hold = goal->hold;
            if (old->goal.defend_serials[j] != goal->defend_serials[j])
                kernel_pace_announce_now(&wanted->paces[old->first_want + j]);
        }
        old->goal = *goal;
    }
}

int kernel_wanted_apply(struct kernel_wanted *wanted, const struct kernel_wanted_set *set,
                        struct err *err)
{
    struct kernel_wanted new;
    const size_t kept = set->partial ? wanted->goal_count : 0;
    size_t wants = set->partial ? wanted->want_count : 0;
    const int r = check_set(set, err);

    if (r < 0)
        return r;
    if (can_update_in_place(wanted, set)) {
        update_in_place(wanted, set);
        return 0;
    }
    for (size_t i = 0; i < set->count; i++)
        wants += set->goals[i]->address_count;
    if (allocate_tables(&new, kept + set->count, wants) < 0)
        return err_set(err, ENOMEM, "no memory for %zu goals", kept + set->count);
    new.generation = wanted->generation;
    for (size_t i = 0; i < kept; i++) {
        const struct kernel_goal *replacement = find_goal(set, set->count, &wanted->goals[i].goal);
        add_goal(&new, wanted, replacement != NULL ? replacement : &wanted->goals[i].goal);
    }
    for (size_t i = 0; i < set->count; i++)
        if (!set->partial || find_old(wanted, i, set->goals[i]) == NULL)
            add_goal(&new, wanted, set->goals[i]);
    if (new.goal_count != wanted->goal_count)
        new.generation = wanted->generation + 1;
    kernel_wanted_fini(wanted);
    *wanted = new;
    return 0;
}

/* An address that moves to another interface loses its history. */
static void resolve_want(struct kernel_wanted_address *want, struct kernel_pace *pace,
                         uint32_t ifindex)
{
    if (want->ifindex == ifindex)
        return;
    kernel_pace_stop(pace);
    want->ifindex = ifindex;
    want->was_present = false;
    want->error = 0;
    want->not_before = (struct monotime){0};
}

void kernel_wanted_resolve(struct kernel_wanted *wanted, const struct kernel_links *links)
{
    for (size_t i = 0; i < wanted->goal_count; i++) {
        struct kernel_wanted_goal *goal = &wanted->goals[i];
        const struct kernel_link_entry *link = kernel_link_of_goal(links, &goal->goal);
        const uint32_t ifindex = link != NULL ? link->link.ifindex : 0;

        wanted->generation += goal->device_ifindex != ifindex;
        goal->device_ifindex = ifindex;
        /*
         * With arp_ignore, as on our devices, the kernel answers ARP only for real addresses, not
         * for routes.
         */
        const bool routable = goal->goal.family == AF_INET && link != NULL &&
                              link->link.sysctls.arp_ignore == 0 && !goal->goal.virtual_mac;
        assert(goal->first_want + goal->goal.address_count <= wanted->want_count);
        for (size_t j = 0; j < goal->goal.address_count; j++) {
            struct kernel_wanted_address *want = &wanted->wants[goal->first_want + j];

            want->routable = routable && want->address.prefix_bits == 32;
            resolve_want(want, &wanted->paces[goal->first_want + j], ifindex);
        }
    }
}
