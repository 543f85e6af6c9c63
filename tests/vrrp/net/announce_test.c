/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests how many addresses are announced in one burst. The limit applies per physical interface,
 * not per macvlan device.
 */
#include "vrrp/net/address/announce.h"

#include <linux/if_link.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/net/vmac/device.h"

#define ROUTERS            120
#define FIRST_DEVICE_INDEX 100 /* Interface index of the first virtual MAC device. */
#define INTERFACES         2
#define TOTAL_ADDRESSES    (ROUTERS * NET_ADDRESSES_MAX)
#define MAX_BURST          (NET_ANNOUNCE_INITIAL_BUCKET_FRAMES + 1)

static const struct monotime now = {1000 * NS_PER_S};

struct row {
    const char *description;
    bool virtual_mac;
    uint8_t interfaces;
};

static const struct row rows[] = {
    {"addresses of one interface share its limit", false, 1},
    {"each interface has one of its own", false, 2},
    {"virtual MAC addresses of one interface share its limit, too", true, 1},
    {"and so on each interface", true, 2},
};

static void put_link(struct net_state *state, const struct net_link_info *link)
{
    assert_true(net_link_upsert(&state->links, link, 1) >= 0);
}

static void put_device(struct net_state *state,
                       const struct net_address_desired_state *desired_state, uint32_t parent)
{
    struct net_link_info device = {
        .ifindex = FIRST_DEVICE_INDEX + desired_state->vrid,
        .is_oper_up = true,
        .is_admin_up = true,
        .parent_ifindex = parent,
        .macvlan_mode = MACVLAN_MODE_VEPA,
    };

    assert_true(net_vmac_device_format_name(desired_state->family, desired_state->vrid, parent,
                                            device.name));
    net_message_get_virtual_mac(desired_state->family, desired_state->vrid, device.mac);
    put_link(state, &device);
}

static void write_desired_state(struct net_address_desired_state *desired_state,
                                const struct row *row, uint8_t vrid)
{
    *desired_state = (struct net_address_desired_state){.vrid = vrid,
                                                        .family = AF_INET,
                                                        .should_own_addresses = true,
                                                        .address_count = NET_ADDRESSES_MAX,
                                                        .announce_repeat_count = 1,
                                                        .virtual_mac = row->virtual_mac};
    snprintf(desired_state->name, sizeof(desired_state->name), "r%u", vrid);
    snprintf(desired_state->interface, sizeof(desired_state->interface), "eth%u",
             1U + vrid % row->interfaces);
    for (uint8_t i = 0; i < NET_ADDRESSES_MAX; i++)
        desired_state->addresses[i] = (struct address){AF_INET, 32, {10, 0, vrid, i}};
}

/* Sets up a state in which all addresses are wanted and present. */
static void set_up(struct net_state *state, const struct row *row)
{
    static struct net_address_desired_state desired_states[ROUTERS];
    const struct net_address_desired_state *desired_state_pointers[ROUTERS];
    const struct net_desired_update set = {desired_state_pointers, ROUTERS, false};
    struct err err;

    for (uint32_t i = 1; i <= INTERFACES; i++) {
        struct net_link_info link = {.ifindex = i, .is_oper_up = true, .is_admin_up = true};

        snprintf(link.name, sizeof(link.name), "eth%u", i);
        put_link(state, &link);
    }
    for (uint8_t i = 0; i < ROUTERS; i++) {
        write_desired_state(&desired_states[i], row, i + 1);
        desired_state_pointers[i] = &desired_states[i];
        if (row->virtual_mac)
            put_device(state, &desired_states[i], 1U + (i + 1U) % row->interfaces);
    }
    assert_int_equal(net_desired_apply_update(&state->desired, &set, &err), 0);
    net_desired_resolve_devices(&state->desired, &state->links);
    for (size_t i = 0; i < TOTAL_ADDRESSES; i++) {
        const struct net_desired_address *want = &state->desired.addresses[i];
        const struct net_observed_address entry = {.ifindex = want->ifindex,
                                                   .address = want->address,
                                                   .is_added_by_regha = true,
                                                   .is_usable_as_source = true};

        assert_true(net_state_reserve_address_slot(state));
        assert_non_null(net_observed_upsert_address(&state->observed_addresses, &entry));
    }
    state->reconciler.observed = &state->observed_addresses;
}

static void test_burst_limit_is_per_interface(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        /* Announcements count even if sending fails. */
        struct net_announcer announce = {.fd = -1};
        struct net_state state = {0};
        size_t sent = 0;

        print_message("%s\n", rows[i].description);
        set_up(&state, &rows[i]);
        net_announce_restart_requested_schedules(&state, now);
        (void)net_announce_send_initial(&announce, &state, now);
        for (size_t j = 0; j < TOTAL_ADDRESSES; j++)
            sent += state.desired.announce_schedules[j].sent_count;
        assert_in_range(sent, rows[i].interfaces * NET_ANNOUNCE_INITIAL_BUCKET_FRAMES,
                        rows[i].interfaces * MAX_BURST);
        net_desired_fini(&state.desired);
        net_link_free_table(&state.links);
        free(state.observed_addresses.entries);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_burst_limit_is_per_interface)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
