/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/vmac/macvlan.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"
#include "base/strbuf.h"
#include "vrrp/net/address/observer.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/vmac/device.h"
#include "vrrp/net/vmac/saved_sysctls.h"

/*
 * Netlink requests that create, configure and remove macvlan devices.
 *
 * The requests are synchronous. Each function returns 0 or a negative errno. Source: rtnetlink(7),
 * linux/if_link.h, linux/ip.h.
 */

#define RECEIVE_BUFFER_BYTES (64 * 1024)
/* Higher than the metric 256 of the kernel's own link-local routes, so that those are preferred. */
#define LINK_LOCAL_ROUTE_METRIC 1024

static struct nl_msg *new_link_message(int type, int flags, uint32_t ifindex)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)ifindex};

    return net_netlink_new_request(type, flags, &header, sizeof(header));
}

static bool append_macvlan_info(struct nl_msg *message)
{
    struct nlattr *link_info_attr = nla_nest_start(message, IFLA_LINKINFO);

    if (link_info_attr == NULL || nla_put_string(message, IFLA_INFO_KIND, "macvlan") < 0)
        return false;
    struct nlattr *data = nla_nest_start(message, IFLA_INFO_DATA);
    return data != NULL && nla_put_u32(message, IFLA_MACVLAN_MODE, MACVLAN_MODE_VEPA) == 0 &&
           nla_nest_end(message, data) == 0 && nla_nest_end(message, link_info_attr) == 0;
}

/* Creates a macvlan in vepa mode; it is initially down. */
static int create_macvlan_link(struct nl_sock *socket, const struct net_link_info *device)
{
    struct nl_msg *message = new_link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, 0);
    const bool is_complete =
        message != NULL && nla_put_string(message, IFLA_IFNAME, device->name) == 0 &&
        nla_put_u32(message, IFLA_LINK, device->parent_ifindex) == 0 &&
        nla_put(message, IFLA_ADDRESS, sizeof(device->mac), device->mac) == 0 &&
        append_macvlan_info(message);

    return net_netlink_send_and_wait(socket, message, is_complete);
}

static int set_link_up(struct nl_sock *socket, uint32_t ifindex)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC,
                                     .ifi_index = (int)ifindex,
                                     .ifi_flags = IFF_UP,
                                     .ifi_change = IFF_UP};

    return net_netlink_send_and_wait(
        socket, net_netlink_new_request(RTM_SETLINK, 0, &header, sizeof(header)), true);
}

/* Sets arp_ignore and arp_announce on an interface, and rp_filter if its value is not 0. */
static int set_link_sysctls(struct nl_sock *socket, uint32_t ifindex,
                            const struct net_link_sysctls *sysctls)
{
    const struct net_netlink_sysctl values[] = {
        {IPV4_DEVCONF_ARP_IGNORE, sysctls->arp_ignore},
        {IPV4_DEVCONF_ARP_ANNOUNCE, sysctls->arp_announce},
        {IPV4_DEVCONF_RP_FILTER, sysctls->rp_filter}, /* Last, because 0 leaves it unchanged. */
    };
    struct nl_msg *message = new_link_message(RTM_SETLINK, 0, ifindex);
    const bool is_complete =
        message != NULL &&
        net_netlink_put_ipv4_sysctls(message, values, sysctls->rp_filter != 0 ? 3 : 2);

    return net_netlink_send_and_wait(socket, message, is_complete);
}

/*
 * Disables automatic IPv6 addresses. The kernel then also omits the route to link-local neighbours.
 */
static int disable_ipv6_address_generation(struct nl_sock *socket, uint32_t ifindex)
{
    struct nl_msg *message = new_link_message(RTM_SETLINK, 0, ifindex);
    struct nlattr *af_spec_attr = message != NULL ? nla_nest_start(message, IFLA_AF_SPEC) : NULL;
    struct nlattr *ipv6_attr = af_spec_attr != NULL ? nla_nest_start(message, AF_INET6) : NULL;
    const bool is_complete =
        ipv6_attr != NULL &&
        nla_put_u8(message, IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE) == 0 &&
        nla_nest_end(message, ipv6_attr) == 0 && nla_nest_end(message, af_spec_attr) == 0;

    return net_netlink_send_and_wait(socket, message, is_complete);
}

/*
 * Adds the route to link-local neighbours (RFC 4291 section 2.5.6) if it is missing.
 * Without this route the device could not reply to neighbours' link-local addresses. The kernel
 * removes it when the device is deleted or goes down. Its metric is higher than that of the parent
 * interface's route. NLM_F_REPLACE is not used, because it would replace another device's route.
 */
static int add_link_local_route(struct nl_sock *socket, uint32_t ifindex)
{
    static const uint8_t link_local_prefix[16] = {0xfe, 0x80};
    struct rtmsg header = {.rtm_family = AF_INET6,
                           .rtm_dst_len = 64,
                           .rtm_table = RT_TABLE_MAIN,
                           .rtm_protocol = RTPROT_KERNEL,
                           .rtm_scope = RT_SCOPE_UNIVERSE,
                           .rtm_type = RTN_UNICAST};
    struct nl_msg *message =
        net_netlink_new_request(RTM_NEWROUTE, NLM_F_CREATE, &header, sizeof(header));
    const bool is_complete =
        message != NULL &&
        nla_put(message, RTA_DST, sizeof(link_local_prefix), link_local_prefix) == 0 &&
        nla_put_u32(message, RTA_OIF, ifindex) == 0 &&
        nla_put_u32(message, RTA_PRIORITY, LINK_LOCAL_ROUTE_METRIC) == 0;
    const int r = net_netlink_send_and_wait(socket, message, is_complete);

    return r == -EEXIST ? 0 : r;
}

/* State of the module that manages regha's macvlan devices. */

#define RETRY_DELAY_NS       NS_PER_S
#define RECONCILE_ROUNDS_MAX 8 /* Limit on reconciliation rounds per call. */
#define BOOT_ID_BYTES        64

struct net_macvlan_manager {
    struct net_macvlan_params params;
    struct nl_sock *socket;
    bool needs_reconcile; /* Virtual routers or links have changed since the last reconciliation. */
    /* The current reconciliation round has changed something in the kernel. */
    bool has_changed_kernel_state;
    struct monotime now; /* Time of the current call. */
    char boot_id[BOOT_ID_BYTES];
    struct net_saved_sysctls saved_sysctls;
    char text[NET_SAVED_SYSCTLS_FILE_BYTES];
    struct monotime retry_at; /* When to retry failed steps. */
    /* After a failure, the earliest time to retry removing unused devices and restoring sysctls. */
    struct monotime cleanup_retry_at;
    struct log_limit failure_log_limit, sysctl_failure_log_limit;
};

/* Saving and loading the original sysctl values. */

/*
 * Writes the original values to the file; it is called before any sysctl is changed. The file is on
 * a tmpfs, so it lasts until reboot, like the sysctl changes.
 */
static int save_sysctls(struct net_macvlan_manager *manager, struct err *err)
{
    const struct file_replace_params target = {.path = manager->params.saved_sysctls_path,
                                               .mode = 0600};
    const size_t length =
        net_saved_sysctls_format(&manager->saved_sysctls, manager->boot_id, manager->text);

    if (manager->saved_sysctls.count == 0) {
        if (unlink(manager->params.saved_sysctls_path) < 0 && errno != ENOENT)
            return err_set_from_errno(err, "cannot remove %s", manager->params.saved_sysctls_path);
        return 0;
    }
    const int r = file_replace(AT_FDCWD, &target, manager->text, length);
    return r < 0 ? err_set(err, -r, "cannot write %s: %s", target.path, strerror(-r)) : 0;
}

static void load_sysctls(struct net_macvlan_manager *manager)
{
    struct file file;
    struct err err;

    if (file_read(manager->params.saved_sysctls_path, NET_SAVED_SYSCTLS_FILE_BYTES, &file, &err) <
        0)
        return;
    if (!net_saved_sysctls_parse(&manager->saved_sysctls, manager->boot_id, file.bytes))
        log_info("ignoring sysctl values that were saved before the last reboot", "file=%s",
                 manager->params.saved_sysctls_path);
    file_free(&file);
}

int net_macvlan_open(const struct net_macvlan_params *params,
                     struct net_macvlan_manager **ret_manager, struct err *err)
{
    struct net_macvlan_manager *manager = calloc(1, sizeof(*manager));

    if (manager == NULL)
        return err_set(err, ENOMEM, "out of memory for virtual MAC addresses");
    manager->params = *params;
    manager->retry_at = MONOTIME_NEVER;
    const int r = file_read_boot_id(manager->boot_id, sizeof(manager->boot_id), err);
    if (r == 0)
        manager->socket = net_netlink_open(NETLINK_ROUTE, RECEIVE_BUFFER_BYTES, err);
    if (manager->socket == NULL) {
        free(manager);
        return r < 0 ? r : -EIO;
    }
    manager->boot_id[strcspn(manager->boot_id, "\n")] = '\0';
    load_sysctls(manager);
    *ret_manager = manager;
    return 0;
}

void net_macvlan_close(struct net_macvlan_manager *manager)
{
    if (manager == NULL)
        return;
    net_netlink_close(manager->socket);
    free(manager);
}

/* Setting and restoring the ARP sysctls of a macvlan's parent interface. */

static int set_parent_arp_sysctls(struct net_macvlan_manager *manager,
                                  const struct net_link_info *link, struct err *err)
{
    const struct net_link_sysctls required_sysctls =
        net_saved_sysctls_required_values(&link->sysctls);

    if (net_saved_sysctls_are_equal(&required_sysctls, &link->sysctls))
        return 0;
    if (net_saved_sysctls_find(&manager->saved_sysctls, link->ifindex) == NULL) {
        if (!net_saved_sysctls_save(&manager->saved_sysctls, link))
            return err_set(err, ENOSPC, "too many interfaces with virtual MAC addresses");
        const int r = save_sysctls(manager, err);
        if (r < 0) {
            net_saved_sysctls_remove_entry(&manager->saved_sysctls,
                                           manager->saved_sysctls.count - 1);
            return r;
        }
    }
    const int r = set_link_sysctls(manager->socket, link->ifindex, &required_sysctls);
    if (r < 0)
        return err_set(err, -r, "cannot set arp_ignore and arp_announce of %s: %s", link->name,
                       strerror(-r));
    log_info("set the ARP sysctls of an interface for virtual MAC addresses",
             "interface=%s arp_ignore=%u arp_announce=%u before=%u,%u", link->name,
             required_sysctls.arp_ignore, required_sysctls.arp_announce, link->sysctls.arp_ignore,
             link->sysctls.arp_announce);
    manager->has_changed_kernel_state = true;
    return 0;
}

/*
 * Restores an interface's original sysctls, if the interface still exists, and removes its saved
 * entry.
 */
static int restore_interface_sysctls(struct net_macvlan_manager *manager,
                                     const struct net_state *state, size_t position,
                                     struct err *err)
{
    const struct net_saved_sysctls_entry *saved_entry = &manager->saved_sysctls.entries[position];
    const struct net_link_entry *entry =
        net_link_find_by_index(&state->links, saved_entry->ifindex);

    if (entry != NULL) {
        const struct net_link_sysctls restored_sysctls = net_saved_sysctls_values_to_restore(
            &saved_entry->original_values, &entry->link.sysctls);
        const int r = set_link_sysctls(manager->socket, saved_entry->ifindex, &restored_sysctls);
        if (r < 0 && r != -ENODEV)
            return err_set(err, -r, "cannot restore the sysctls of %s: %s", entry->link.name,
                           strerror(-r));
        log_info("restored the ARP sysctls of an interface",
                 "interface=%s arp_ignore=%u arp_announce=%u", entry->link.name,
                 restored_sysctls.arp_ignore, restored_sysctls.arp_announce);
    }
    net_saved_sysctls_remove_entry(&manager->saved_sysctls, position);
    return save_sysctls(manager, err);
}

/* Creating, configuring and removing devices. */

static bool write_sysctl(struct net_macvlan_manager *manager, const char *device, const char *name,
                         const char *value)
{
    char path[128];

    if (strbuf_format_exact(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/%s", device, name) < 0)
        return false;
    CLEANUP(cleanup_close) int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return false; /* The kernel has no IPv6. */
    if (fd >= 0 && write(fd, value, strlen(value)) >= 0)
        return true;
    log_limited(LOG_LEVEL_WARNING, &manager->sysctl_failure_log_limit, NS_PER_S, manager->now,
                "cannot set a sysctl of the macvlan device for a virtual MAC address",
                "sysctl=%s error=\"%s\"", path, strerror(errno));
    return false;
}

/*
 * Copies the parent's IPv6 forwarding setting to the device, so that both send the same Router flag
 * to neighbours (RFC 4861 section 7.2.4).
 */
static bool copy_ipv6_forwarding_from_parent(struct net_macvlan_manager *manager,
                                             const struct net_link_info *device,
                                             const struct net_link_info *parent)
{
    return write_sysctl(manager, device->name, "forwarding", parent->is_ipv6_router ? "1" : "0");
}

/*
 * Sets the device's IPv6 sysctls. Address autoconfiguration is disabled, because several hosts use
 * the same virtual MAC address. On an IPv4 device, IPv6 is disabled entirely.
 */
static void set_ipv6_sysctls(struct net_macvlan_manager *manager,
                             const struct net_address_desired_state *desired_state,
                             const struct net_link_info *device, const struct net_link_info *parent)
{
    if (desired_state->family != AF_INET6) {
        /* The result is ignored, because write_sysctl() logs a failure. */
        (void)write_sysctl(manager, device->name, "disable_ipv6", "1");
        return;
    }
    (void)write_sysctl(manager, device->name, "accept_ra", "0");
    (void)write_sysctl(manager, device->name, "autoconf", "0");
    (void)copy_ipv6_forwarding_from_parent(manager, device, parent);
}

/*
 * Restores the IPv6 forwarding setting and the link-local route, which can change while the device
 * is up. A sysctl that cannot be set is not retried.
 */
static int reconcile_ipv6_settings(struct net_macvlan_manager *manager,
                                   struct net_link_entry *device,
                                   const struct net_link_info *parent)
{
    if (device->link.is_ipv6_router != parent->is_ipv6_router)
        manager->has_changed_kernel_state |=
            copy_ipv6_forwarding_from_parent(manager, &device->link, parent);
    if (device->has_link_local_route)
        return 0;
    const int r = add_link_local_route(manager->socket, device->link.ifindex);
    if (r == 0)
        device->has_link_local_route = true;
    return r;
}

static int configure_device(struct net_macvlan_manager *manager,
                            const struct net_address_desired_state *desired_state,
                            const struct net_link_info *device, const struct net_link_info *parent)
{
    const struct net_link_sysctls sysctls = {.arp_ignore = NET_VMAC_DEVICE_ARP_IGNORE,
                                             .rp_filter = NET_VMAC_DEVICE_RP_FILTER};
    const bool is_down = net_vmac_device_state(device) == NET_VMAC_DEVICE_DOWN;
    int r = set_link_sysctls(manager->socket, device->ifindex, &sysctls);

    if (r == 0 && is_down) {
        set_ipv6_sysctls(manager, desired_state, device, parent);
        r = disable_ipv6_address_generation(manager->socket, device->ifindex);
        if (r < 0 && desired_state->family != AF_INET6)
            r = 0; /* Ignore the error for an IPv4 device, because the kernel may have no IPv6. */
    }
    if (r == 0 && is_down)
        r = set_link_up(manager->socket, device->ifindex);
    return r;
}

static int create_device(struct net_macvlan_manager *manager,
                         const struct net_address_desired_state *desired_state,
                         const struct net_link_info *parent, struct err *err)
{
    struct net_link_info device = {.parent_ifindex = parent->ifindex};

    if (!net_vmac_device_format_name(desired_state->family, desired_state->vrid, parent->ifindex,
                                     device.name))
        return err_set(err, ENAMETOOLONG, "cannot derive a name for the macvlan device on %s",
                       parent->name);
    net_message_get_virtual_mac(desired_state->family, desired_state->vrid, device.mac);
    const int r = create_macvlan_link(manager->socket, &device);
    if (r < 0)
        return err_set(err, -r, "cannot create %s on %s: %s", device.name, parent->name,
                       strerror(-r));
    log_info("created the macvlan device for a virtual MAC address",
             "device=%s interface=%s vrouter=%s vrid=%u", device.name, parent->name,
             desired_state->name, desired_state->vrid);
    return 0;
}

static int reconcile_device(struct net_macvlan_manager *manager, const struct net_state *state,
                            const struct net_address_desired_state *desired_state, struct err *err)
{
    const struct net_link_entry *parent = net_link_find(&state->links, desired_state->interface);
    struct net_link_entry *device = net_link_find_router_device(&state->links, desired_state);

    if (parent == NULL)
        return 0;
    int r = set_parent_arp_sysctls(manager, &parent->link, err);
    if (r < 0)
        return r;
    if (device == NULL) {
        manager->has_changed_kernel_state = true;
        return create_device(manager, desired_state, &parent->link, err);
    }
    if (net_vmac_device_state(&device->link) != NET_VMAC_DEVICE_READY) {
        manager->has_changed_kernel_state = true;
        r = configure_device(manager, desired_state, &device->link, &parent->link);
    } else if (desired_state->family == AF_INET6) {
        r = reconcile_ipv6_settings(manager, device, &parent->link);
    }
    if (r == -ENODEV || r == -ENETDOWN)
        return 0; /* The device is being removed; the next event will report that. */
    if (r < 0)
        return err_set(err, -r, "cannot configure %s: %s", device->link.name,
                       r == -EADDRINUSE ? "another device on the interface has the same MAC address"
                                        : strerror(-r));
    return 0;
}

static bool is_device_in_use(const struct net_state *state, const struct net_link_entry *link)
{
    for (size_t i = 0; i < state->desired.router_count; i++) {
        const struct net_address_desired_state *desired_state =
            &state->desired.routers[i].desired_state;
        if (desired_state->virtual_mac &&
            net_link_find_router_device(&state->links, desired_state) == link)
            return true;
    }
    return false;
}

static int remove_device(struct net_macvlan_manager *manager, const struct net_link_info *link,
                         struct err *err)
{
    const int r = net_netlink_send_and_wait(manager->socket,
                                            new_link_message(RTM_DELLINK, 0, link->ifindex), true);

    if (r < 0 && r != -ENODEV)
        return err_set(err, -r, "cannot remove %s: %s", link->name, strerror(-r));
    log_info("removed the macvlan device for a virtual MAC address", "device=%s", link->name);
    return 0;
}

/*
 * Removes the macvlan devices that no virtual router uses, or all of them with `remove_all`.
 * Continues after a failure and returns the last error.
 */
static int remove_unused_devices(struct net_macvlan_manager *manager, const struct net_state *state,
                                 bool remove_all, struct err *err)
{
    int r = 0;

    for (size_t i = 0; i < state->links.count; i++) {
        const struct net_link_entry *entry = &state->links.entries[i];

        if (!net_vmac_device_is_ours(&entry->link) ||
            (!remove_all && is_device_in_use(state, entry)))
            continue;
        manager->has_changed_kernel_state = true;
        const int error = remove_device(manager, &entry->link, err);
        if (error < 0)
            r = error;
    }
    return r;
}

static bool is_macvlan_parent(const struct net_state *state, uint32_t ifindex)
{
    const struct net_link_entry *entry = net_link_find_by_index(&state->links, ifindex);

    for (size_t i = 0; entry != NULL && i < state->desired.router_count; i++) {
        const struct net_address_desired_state *desired_state =
            &state->desired.routers[i].desired_state;
        if (desired_state->virtual_mac && strcmp(desired_state->interface, entry->link.name) == 0)
            return true;
    }
    return false;
}

/*
 * Restores the sysctls of parent interfaces that no longer need the changes. Call it after removing
 * the devices, or the parent would briefly answer ARP for their addresses.
 */
static int restore_unused_parent_sysctls(struct net_macvlan_manager *manager,
                                         const struct net_state *state, bool restore_all,
                                         struct err *err)
{
    for (size_t i = 0; i < manager->saved_sysctls.count;) {
        if (!restore_all && is_macvlan_parent(state, manager->saved_sysctls.entries[i].ifindex)) {
            i++;
            continue;
        }
        manager->has_changed_kernel_state = true;
        const int r = restore_interface_sysctls(manager, state, i, err);
        if (r < 0)
            return r;
    }
    return 0;
}

void net_macvlan_request_reconcile(struct net_macvlan_manager *manager)
{
    manager->needs_reconcile = true;
}

static struct monotime log_and_get_retry_time(struct net_macvlan_manager *manager,
                                              const struct err *err)
{
    log_limited(LOG_LEVEL_ERR, &manager->failure_log_limit, NS_PER_S, manager->now,
                "cannot configure a virtual MAC address, retrying", "reason=\"%s\"", err->text);
    return monotime_add(manager->now, RETRY_DELAY_NS);
}

/*
 * Creates or updates the device of each virtual router. A failure is retried later and does not
 * block the other devices.
 */
static void reconcile_devices(struct net_macvlan_manager *manager, const struct net_state *state)
{
    struct err err;

    for (size_t i = 0; i < state->desired.router_count; i++) {
        struct net_desired_router *desired_router = &state->desired.routers[i];

        if (!desired_router->desired_state.virtual_mac)
            continue;
        if (monotime_is_deadline_reached(desired_router->device_retry_at, manager->now) &&
            reconcile_device(manager, state, &desired_router->desired_state, &err) < 0)
            desired_router->device_retry_at = log_and_get_retry_time(manager, &err);
        if (!monotime_is_deadline_reached(desired_router->device_retry_at, manager->now))
            manager->retry_at = monotime_min(manager->retry_at, desired_router->device_retry_at);
    }
}

static void clean_up_unused_devices(struct net_macvlan_manager *manager,
                                    const struct net_state *state)
{
    struct err err;

    if (monotime_is_deadline_reached(manager->cleanup_retry_at, manager->now) &&
        (remove_unused_devices(manager, state, false, &err) < 0 ||
         restore_unused_parent_sysctls(manager, state, false, &err) < 0))
        manager->cleanup_retry_at = log_and_get_retry_time(manager, &err);
    if (!monotime_is_deadline_reached(manager->cleanup_retry_at, manager->now))
        manager->retry_at = monotime_min(manager->retry_at, manager->cleanup_retry_at);
}

struct monotime net_macvlan_reconcile(struct net_macvlan_manager *manager, struct monotime now)
{
    const struct net_state *state = manager->params.state;

    manager->now = now;
    manager->needs_reconcile |= monotime_is_deadline_reached(manager->retry_at, now);
    for (int round = 0; round < RECONCILE_ROUNDS_MAX; round++) {
        if (!manager->needs_reconcile)
            return manager->retry_at;
        manager->needs_reconcile = manager->has_changed_kernel_state = false;
        manager->retry_at = MONOTIME_NEVER;
        reconcile_devices(manager, state);
        if (state->reconciler.has_complete_desired_state)
            clean_up_unused_devices(manager, state);
        if (manager->has_changed_kernel_state)
            manager->params.read_events(manager->params.owner);
    }
    return now;
}

void net_macvlan_remove_all(struct net_macvlan_manager *manager)
{
    struct err err;

    if (remove_unused_devices(manager, manager->params.state, true, &err) < 0 ||
        restore_unused_parent_sysctls(manager, manager->params.state, true, &err) < 0)
        log_err("cannot clean up the devices or sysctls of virtual MAC addresses", "reason=\"%s\"",
                err.text);
}
