/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/macvlan.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"
#include "vrrp/kernel/device.h"
#include "vrrp/kernel/netlink.h"
#include "vrrp/kernel/observe.h"
#include "vrrp/kernel/sysctl_keep.h"

/*
 * requests to the kernel that make, change and remove macvlans.
 *
 * The kernel answers within the call. Each function returns 0 or a negative errno. Source: rtnetlink(7),
 * linux/if_link.h, linux/ip.h.
 */

struct kernel_link_request;

struct kernel_link_request_device {
    uint32_t parent;
    char name[IFNAMSIZ];
    uint8_t mac[KERNEL_MAC_BYTES];
};

#define RECEIVE_BYTES (64 * 1024)
#define ROUTE_METRIC  1024 /* the kernel gives its own 256 */

struct kernel_link_request {
    struct nl_sock *socket;
};

static int kernel_link_request_open(struct kernel_link_request **ret_ask, struct err *err)
{
    struct kernel_link_request *ask = calloc(1, sizeof(*ask));

    if (ask == NULL)
        return err_set(err, ENOMEM, "no memory for requests to the kernel");
    ask->socket = kernel_netlink_open(NETLINK_ROUTE, RECEIVE_BYTES, err);
    if (ask->socket == NULL) {
        free(ask);
        return -EIO;
    }
    *ret_ask = ask;
    return 0;
}

/* NULL is fine */
static void kernel_link_request_close(struct kernel_link_request *ask)
{
    if (ask == NULL)
        return;
    kernel_netlink_close(ask->socket);
    free(ask);
}

static struct nl_msg *begin(int type, int flags, const struct ifinfomsg *header)
{
    return kernel_netlink_begin(type, flags, header, sizeof(*header));
}

static bool put_kind(struct nl_msg *message)
{
    struct nlattr *info = nla_nest_start(message, IFLA_LINKINFO);

    if (info == NULL || nla_put_string(message, IFLA_INFO_KIND, "macvlan") < 0)
        return false;
    struct nlattr *data = nla_nest_start(message, IFLA_INFO_DATA);
    if (data == NULL || nla_put_u32(message, IFLA_MACVLAN_MODE, MACVLAN_MODE_VEPA) < 0)
        return false;
    nla_nest_end(message, data);
    nla_nest_end(message, info);
    return true;
}

/* Make a macvlan of mode vepa, which is down. */
static int kernel_link_request_make(struct kernel_link_request *ask,
                                    const struct kernel_link_request_device *device)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC};
    struct nl_msg *message = begin(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &header);
    const bool whole = message != NULL && nla_put_string(message, IFLA_IFNAME, device->name) == 0 &&
                       nla_put_u32(message, IFLA_LINK, device->parent) == 0 &&
                       nla_put(message, IFLA_ADDRESS, sizeof(device->mac), device->mac) == 0 &&
                       put_kind(message);

    return kernel_netlink_ask(ask->socket, message, whole);
}

static int kernel_link_request_up(struct kernel_link_request *ask, uint32_t index)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC,
                                     .ifi_index = (int)index,
                                     .ifi_flags = IFF_UP,
                                     .ifi_change = IFF_UP};

    return kernel_netlink_ask(ask->socket, begin(RTM_SETLINK, 0, &header), true);
}

static int kernel_link_request_remove(struct kernel_link_request *ask, uint32_t index)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)index};

    return kernel_netlink_ask(ask->socket, begin(RTM_DELLINK, 0, &header), true);
}

/* Begin a change of settings of one address family. */
static struct nl_msg *begin_family(uint32_t index, int family, struct nlattr *nests[2])
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)index};
    struct nl_msg *message = begin(RTM_SETLINK, 0, &header);

    if (message == NULL)
        return NULL;
    nests[0] = nla_nest_start(message, IFLA_AF_SPEC);
    nests[1] = nests[0] != NULL ? nla_nest_start(message, family) : NULL;
    if (nests[1] != NULL)
        return message;
    nlmsg_free(message);
    return NULL;
}

static void end_family(struct nl_msg *message, struct nlattr *nests[2])
{
    nla_nest_end(message, nests[1]);
    nla_nest_end(message, nests[0]);
}

static bool put_sysctls(struct nl_msg *message, const struct kernel_observe_sysctls *sysctls)
{
    struct nlattr *values = nla_nest_start(message, IFLA_INET_CONF);

    if (values == NULL || nla_put_u32(message, IPV4_DEVCONF_ARP_IGNORE, sysctls->arp_ignore) < 0 ||
        nla_put_u32(message, IPV4_DEVCONF_ARP_ANNOUNCE, sysctls->arp_announce) < 0)
        return false;
    if (sysctls->rp_filter != 0 &&
        nla_put_u32(message, IPV4_DEVCONF_RP_FILTER, sysctls->rp_filter) < 0)
        return false;
    nla_nest_end(message, values);
    return true;
}

/* Set all of them; rp_filter only if it is not 0. */
static int kernel_link_request_sysctls(struct kernel_link_request *ask, uint32_t index,
                                       const struct kernel_observe_sysctls *sysctls)
{
    struct nlattr *nests[2];
    struct nl_msg *message = begin_family(index, AF_INET, nests);
    const bool whole = message != NULL && put_sysctls(message, sysctls);

    if (whole)
        end_family(message, nests);
    return kernel_netlink_ask(ask->socket, message, whole);
}

/* No IPv6 address by itself; with it the kernel leaves out the route to neighbours, too. */
static int kernel_link_request_no_addresses(struct kernel_link_request *ask, uint32_t index)
{
    struct nlattr *nests[2];
    struct nl_msg *message = begin_family(index, AF_INET6, nests);
    const bool whole = message != NULL &&
                       nla_put_u8(message, IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE) == 0;

    if (whole)
        end_family(message, nests);
    return kernel_netlink_ask(ask->socket, message, whole);
}

/* Add the route to link-local neighbours (RFC 4291 section 2.5.6), if there is none. */
/*
 * Without this route the device could not answer neighbours by their link-local addresses. The kernel
 * removes it with the device, and when that goes down. Its metric is above that of the interface's own
 * route. Only NLM_F_CREATE: NLM_F_REPLACE would take the route of another device.
 */
static int kernel_link_request_route(struct kernel_link_request *ask, uint32_t index)
{
    static const uint8_t link_local[16] = {0xfe, 0x80};
    struct rtmsg header = {.rtm_family = AF_INET6,
                           .rtm_dst_len = 64,
                           .rtm_table = RT_TABLE_MAIN,
                           .rtm_protocol = RTPROT_KERNEL,
                           .rtm_scope = RT_SCOPE_UNIVERSE,
                           .rtm_type = RTN_UNICAST};
    struct nl_msg *message =
        nlmsg_alloc_simple(RTM_NEWROUTE, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE);
    const bool whole = message != NULL &&
                       nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO) == 0 &&
                       nla_put(message, RTA_DST, sizeof(link_local), link_local) == 0 &&
                       nla_put_u32(message, RTA_OIF, index) == 0 &&
                       nla_put_u32(message, RTA_PRIORITY, ROUTE_METRIC) == 0;
    const int failed = kernel_netlink_ask(ask->socket, message, whole);

    return failed == -EEXIST ? 0 : failed;
}

/* Life cycle and sysctls of the devices. */

#define RETRY_NS  NS_PER_S
#define ROUNDS    8 /* in one call */
#define BOOT_ID   "/proc/sys/kernel/random/boot_id"
#define BOOT_SIZE 64

struct kernel_macvlan {
    struct kernel_macvlan_params params;
    struct kernel_link_request *ask;
    bool outdated;       /* goals or links have changed */
    bool did;            /* something was changed in this step */
    struct monotime now; /* of this call */
    char boot[BOOT_SIZE];
    struct kernel_sysctl_keep keep;
    char text[KERNEL_SYSCTL_KEEP_BYTES];
    struct monotime next;             /* when to try again what failed */
    struct monotime clean_not_before; /* after a failure */
    struct log_limit failed, sysctl_failed;
};

/* The file with the former values of sysctls. */

/* Written before any sysctl is changed. The folder is a tmpfs: like sysctls, it ends with this boot. */
static int save(struct kernel_macvlan *macvlan, struct err *err)
{
    const struct file_target target = {.path = macvlan->params.path, .mode = 0600};
    const size_t length = kernel_sysctl_keep_write(&macvlan->keep, macvlan->boot, macvlan->text);

    if (macvlan->keep.count == 0) {
        if (unlink(macvlan->params.path) < 0 && errno != ENOENT)
            return err_errno(err, "cannot remove %s", macvlan->params.path);
        return 0;
    }
    const int r = file_replace(AT_FDCWD, &target, macvlan->text, length);
    return r < 0 ? err_set(err, -r, "cannot write %s: %s", target.path, strerror(-r)) : 0;
}

static void load(struct kernel_macvlan *macvlan)
{
    struct file file;
    struct err err;

    if (file_read(macvlan->params.path, KERNEL_SYSCTL_KEEP_BYTES, &file, &err) < 0)
        return;
    if (!kernel_sysctl_keep_read(&macvlan->keep, macvlan->boot, file.bytes))
        log_info("former values of sysctls are of another boot, and ignored" LOG_ID(
                     "what sysctls were is of another boot, and is forgotten"),
                 "file=%s", macvlan->params.path);
    file_free(&file);
}

static int read_boot(char boot[BOOT_SIZE], struct err *err)
{
    CLEANUP(cleanup_close) int fd = open(BOOT_ID, O_RDONLY | O_CLOEXEC);

    memset(boot, 0, BOOT_SIZE);
    if (fd < 0 || read(fd, boot, BOOT_SIZE - 1) <= 0)
        return err_errno(err, "cannot read %s", BOOT_ID);
    boot[strcspn(boot, "\n")] = '\0';
    return 0;
}

int kernel_macvlan_open(const struct kernel_macvlan_params *params,
                        struct kernel_macvlan **ret_macvlan, struct err *err)
{
    struct kernel_macvlan *macvlan = calloc(1, sizeof(*macvlan));

    if (macvlan == NULL)
        return err_set(err, ENOMEM, "no memory for virtual MAC addresses");
    macvlan->params = *params;
    macvlan->next = MONOTIME_NEVER;
    int failed = read_boot(macvlan->boot, err);
    if (failed == 0)
        failed = kernel_link_request_open(&macvlan->ask, err);
    if (failed < 0) {
        kernel_macvlan_close(macvlan);
        return failed;
    }
    load(macvlan);
    *ret_macvlan = macvlan;
    return 0;
}

void kernel_macvlan_close(struct kernel_macvlan *macvlan)
{
    if (macvlan == NULL)
        return;
    kernel_link_request_close(macvlan->ask);
    free(macvlan);
}

/* Sysctls of the interface itself. */

static int set_interface(struct kernel_macvlan *macvlan, const struct kernel_observe_link *link,
                         struct err *err)
{
    const struct kernel_observe_sysctls recipe = kernel_sysctl_keep_recipe(&link->sysctls);

    if (kernel_sysctl_keep_is_same(&recipe, &link->sysctls))
        return 0;
    if (kernel_sysctl_keep_find(&macvlan->keep, link->index) == NULL) {
        if (!kernel_sysctl_keep_note(&macvlan->keep, link))
            return err_set(err, ENOSPC, "too many interfaces with virtual MAC addresses");
        const int failed = save(macvlan, err);
        if (failed < 0) {
            kernel_sysctl_keep_forget(&macvlan->keep, macvlan->keep.count - 1);
            return failed;
        }
    }
    const int failed = kernel_link_request_sysctls(macvlan->ask, link->index, &recipe);
    if (failed < 0)
        return err_set(err, -failed, "cannot set arp_ignore and arp_announce of %s: %s", link->name,
                       strerror(-failed));
    log_info("an interface is prepared for virtual MAC addresses",
             "interface=%s arp_ignore=%u arp_announce=%u before=%u,%u", link->name,
             recipe.arp_ignore, recipe.arp_announce, link->sysctls.arp_ignore,
             link->sysctls.arp_announce);
    macvlan->did = true;
    return 0;
}

/* An interface that is gone has no sysctls to restore. */
static int restore_interface(struct kernel_macvlan *macvlan, const struct kernel_state *state,
                             size_t at, struct err *err)
{
    const struct kernel_sysctl_kept *kept = &macvlan->keep.entries[at];
    const struct kernel_link_entry *entry = kernel_link_at(&state->links, kept->index);

    if (entry != NULL) {
        const struct kernel_observe_sysctls undone =
            kernel_sysctl_keep_undo(&kept->before, &entry->link.sysctls);
        const int failed = kernel_link_request_sysctls(macvlan->ask, kept->index, &undone);
        if (failed < 0 && failed != -ENODEV)
            return err_set(err, -failed, "cannot restore the sysctls of %s: %s", entry->link.name,
                           strerror(-failed));
        log_info("the sysctls of an interface are restored" LOG_ID(
                     "the sysctls of an interface are as they were"),
                 "interface=%s arp_ignore=%u arp_announce=%u", entry->link.name, undone.arp_ignore,
                 undone.arp_announce);
    }
    kernel_sysctl_keep_forget(&macvlan->keep, at);
    return save(macvlan, err);
}

/* Devices. */

static void warn_sysctl(struct kernel_macvlan *macvlan, const char *path)
{
    uint64_t suppressed;

    if (log_limit_pass(&macvlan->sysctl_failed, NS_PER_S, macvlan->now, &suppressed))
        log_warning("a sysctl of the virtual MAC address's device cannot be set",
                    "sysctl=%s error=\"%s\" suppressed=%llu", path, strerror(errno),
                    (unsigned long long)suppressed);
}

static bool write_sysctl(struct kernel_macvlan *macvlan, const char *device, const char *name,
                         const char *value)
{
    char path[128];

    snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/%s", device, name);
    CLEANUP(cleanup_close) int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return false; /* a kernel without IPv6 */
    if (fd >= 0 && write(fd, value, strlen(value)) >= 0)
        return true;
    warn_sysctl(macvlan, path);
    return false;
}

/* The device is a router to its neighbours (RFC 4861 section 7.2.4) if its interface is one. */
static bool follow_router(struct kernel_macvlan *macvlan, const struct kernel_observe_link *device,
                          const struct kernel_observe_link *parent)
{
    return write_sysctl(macvlan, device->name, "forwarding", parent->router ? "1" : "0");
}

/* No address by itself: neither from the MAC address, which two hosts have, nor from an advertisement. */
static void set_ipv6(struct kernel_macvlan *macvlan, const struct kernel_goal *goal,
                     const struct kernel_observe_link *device,
                     const struct kernel_observe_link *parent)
{
    if (goal->family != AF_INET6) {
        (void)write_sysctl(macvlan, device->name, "disable_ipv6",
                           "1"); /* a failure is logged there */
        return;
    }
    (void)write_sysctl(macvlan, device->name, "accept_ra", "0");
    (void)write_sysctl(macvlan, device->name, "autoconf", "0");
    (void)follow_router(macvlan, device, parent);
}

/* Settings that the device may lose while it is up. A sysctl that cannot be set is not tried again. */
static int keep_ipv6(struct kernel_macvlan *macvlan, struct kernel_link_entry *device,
                     const struct kernel_observe_link *parent)
{
    if (device->link.router != parent->router)
        macvlan->did |= follow_router(macvlan, &device->link, parent);
    if (device->routed)
        return 0;
    const int failed = kernel_link_request_route(macvlan->ask, device->link.index);
    if (failed == 0)
        device->routed = true;
    return failed;
}

static int prepare(struct kernel_macvlan *macvlan, const struct kernel_goal *goal,
                   const struct kernel_observe_link *device,
                   const struct kernel_observe_link *parent)
{
    const struct kernel_observe_sysctls sysctls = {.arp_ignore = KERNEL_DEVICE_ARP_IGNORE,
                                                   .rp_filter = KERNEL_DEVICE_RP_FILTER};
    const bool down = kernel_device_lack(device) == KERNEL_DEVICE_DOWN;
    int failed = kernel_link_request_sysctls(macvlan->ask, device->index, &sysctls);

    if (failed == 0 && down) {
        set_ipv6(macvlan, goal, device, parent);
        failed = kernel_link_request_no_addresses(macvlan->ask, device->index);
        if (failed < 0 && goal->family != AF_INET6)
            failed = 0; /* a kernel without IPv6 */
    }
    if (failed == 0 && down)
        failed = kernel_link_request_up(macvlan->ask, device->index);
    return failed;
}

static int make(struct kernel_macvlan *macvlan, const struct kernel_goal *goal,
                const struct kernel_observe_link *parent, struct err *err)
{
    struct kernel_link_request_device device = {.parent = parent->index};

    if (!kernel_device_name(goal->family, goal->vrid, parent->index, device.name))
        return err_set(err, ENAMETOOLONG, "no name for a device on %s", parent->name);
    kernel_message_virtual_mac(goal->family, goal->vrid, device.mac);
    const int failed = kernel_link_request_make(macvlan->ask, &device);
    if (failed < 0)
        return err_set(err, -failed, "cannot make %s on %s: %s", device.name, parent->name,
                       strerror(-failed));
    log_info("a device for a virtual MAC address is made",
             "device=%s interface=%s vrouter=%s vrid=%u", device.name, parent->name, goal->name,
             goal->vrid);
    return 0;
}

static int fit(struct kernel_macvlan *macvlan, const struct kernel_state *state,
               const struct kernel_goal *goal, struct err *err)
{
    const struct kernel_link_entry *parent = kernel_link_find(&state->links, goal->interface);
    struct kernel_link_entry *device = kernel_link_of_goal(&state->links, goal);

    if (parent == NULL)
        return 0;
    int failed = set_interface(macvlan, &parent->link, err);
    if (failed < 0)
        return failed;
    if (device == NULL) {
        macvlan->did = true;
        return make(macvlan, goal, &parent->link, err);
    }
    if (kernel_device_lack(&device->link) != KERNEL_DEVICE_COMPLETE) {
        macvlan->did = true;
        failed = prepare(macvlan, goal, &device->link, &parent->link);
    } else if (goal->family == AF_INET6) {
        failed = keep_ipv6(macvlan, device, &parent->link);
    }
    if (failed == -ENODEV || failed == -ENETDOWN)
        return 0; /* it is being removed: the next event says so */
    if (failed < 0)
        return err_set(err, -failed, "cannot prepare %s: %s", device->link.name,
                       failed == -EADDRINUSE
                           ? "another device of the interface has that MAC address"
                           : strerror(-failed));
    return 0;
}

static bool is_named(const struct kernel_state *state, const struct kernel_link_entry *link)
{
    for (size_t at = 0; at < state->wanted.goal_count; at++) {
        const struct kernel_goal *goal = &state->wanted.goals[at].goal;
        if (goal->virtual_mac && kernel_link_of_goal(&state->links, goal) == link)
            return true;
    }
    return false;
}

static int remove_device(struct kernel_macvlan *macvlan, const struct kernel_observe_link *link,
                         struct err *err)
{
    const int failed = kernel_link_request_remove(macvlan->ask, link->index);

    if (failed < 0 && failed != -ENODEV)
        return err_set(err, -failed, "cannot remove %s: %s", link->name, strerror(-failed));
    log_info("the device of a virtual MAC address is removed", "device=%s", link->name);
    return 0;
}

/* Goes on after a failure. Returns the last one. */
static int remove_leftovers(struct kernel_macvlan *macvlan, const struct kernel_state *state,
                            bool all, struct err *err)
{
    int failed = 0;

    for (size_t at = 0; at < state->links.count; at++) {
        const struct kernel_link_entry *entry = &state->links.entries[at];

        if (!kernel_device_is_ours(&entry->link) || (!all && is_named(state, entry)))
            continue;
        macvlan->did = true;
        const int kept = remove_device(macvlan, &entry->link, err);
        if (kept < 0)
            failed = kept;
    }
    return failed;
}

static bool is_needed(const struct kernel_state *state, uint32_t index)
{
    const struct kernel_link_entry *entry = kernel_link_at(&state->links, index);

    for (size_t at = 0; entry != NULL && at < state->wanted.goal_count; at++) {
        const struct kernel_goal *goal = &state->wanted.goals[at].goal;
        if (goal->virtual_mac && strcmp(goal->interface, entry->link.name) == 0)
            return true;
    }
    return false;
}

/* The devices first, or for a moment the interface would answer for what is on them. */
static int restore_unneeded(struct kernel_macvlan *macvlan, const struct kernel_state *state,
                            bool all, struct err *err)
{
    for (size_t at = 0; at < macvlan->keep.count;) {
        if (!all && is_needed(state, macvlan->keep.entries[at].index)) {
            at++;
            continue;
        }
        macvlan->did = true;
        const int failed = restore_interface(macvlan, state, at, err);
        if (failed < 0)
            return failed;
    }
    return 0;
}

void kernel_macvlan_note(struct kernel_macvlan *macvlan)
{
    macvlan->outdated = true;
}

static void report_failure(struct kernel_macvlan *macvlan, const struct err *err)
{
    uint64_t suppressed;

    if (log_limit_pass(&macvlan->failed, NS_PER_S, macvlan->now, &suppressed))
        log_err("a virtual MAC address is not as wanted, trying again",
                "reason=\"%s\" suppressed=%llu", err->text, (unsigned long long)suppressed);
}

static struct monotime try_later(struct kernel_macvlan *macvlan, const struct err *err)
{
    report_failure(macvlan, err);
    return monotime_add(macvlan->now, RETRY_NS);
}

/* A device that fails waits for its next try; others do not wait for it. */
static void fit_all(struct kernel_macvlan *macvlan, const struct kernel_state *state)
{
    struct err err;

    for (size_t at = 0; at < state->wanted.goal_count; at++) {
        struct kernel_wanted_goal *wanted = &state->wanted.goals[at];

        if (!wanted->goal.virtual_mac)
            continue;
        if (monotime_reached(wanted->device_not_before, macvlan->now) &&
            fit(macvlan, state, &wanted->goal, &err) < 0)
            wanted->device_not_before = try_later(macvlan, &err);
        if (!monotime_reached(wanted->device_not_before, macvlan->now))
            macvlan->next = monotime_earlier(macvlan->next, wanted->device_not_before);
    }
}

static void clean(struct kernel_macvlan *macvlan, const struct kernel_state *state)
{
    struct err err;

    if (monotime_reached(macvlan->clean_not_before, macvlan->now) &&
        (remove_leftovers(macvlan, state, false, &err) < 0 ||
         restore_unneeded(macvlan, state, false, &err) < 0))
        macvlan->clean_not_before = try_later(macvlan, &err);
    if (!monotime_reached(macvlan->clean_not_before, macvlan->now))
        macvlan->next = monotime_earlier(macvlan->next, macvlan->clean_not_before);
}

struct monotime kernel_macvlan_fit(struct kernel_macvlan *macvlan, struct monotime now)
{
    const struct kernel_state *state = macvlan->params.state;

    macvlan->now = now;
    macvlan->outdated |= monotime_reached(macvlan->next, now);
    for (int round = 0; round < ROUNDS; round++) {
        if (!macvlan->outdated)
            return macvlan->next;
        macvlan->outdated = macvlan->did = false;
        macvlan->next = MONOTIME_NEVER;
        fit_all(macvlan, state);
        if (state->reconcile.goals_known)
            clean(macvlan, state);
        if (macvlan->did)
            macvlan->params.read_events(macvlan->params.owner);
    }
    return now;
}

void kernel_macvlan_release(struct kernel_macvlan *macvlan)
{
    struct err err;

    if (remove_leftovers(macvlan, macvlan->params.state, true, &err) < 0 ||
        restore_unneeded(macvlan, macvlan->params.state, true, &err) < 0)
        log_err("devices or sysctls of virtual MAC addresses are left behind" LOG_ID(
                    "what virtual MAC addresses need is left behind"),
                "reason=\"%s\"", err.text);
}
