/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/vmac/device.h"

#include <linux/if_link.h>
#include <string.h>
#include <sys/socket.h>

#include "base/strbuf.h"

bool net_vmac_device_format_name(uint8_t family, uint8_t vrid, uint32_t parent_ifindex,
                                 char name[IFNAMSIZ])
{
    return strbuf_format_exact(name, IFNAMSIZ, NET_MACVLAN_NAME_FORMAT,
                               family == AF_INET6 ? 6U : 4U, vrid, parent_ifindex) == 0;
}

bool net_vmac_device_is_ours(const struct net_link_info *link)
{
    const uint8_t family = link->mac[4] == 0x02 ? AF_INET6 : AF_INET;
    uint8_t mac[NET_MAC_BYTES];
    char name[IFNAMSIZ];

    net_message_get_virtual_mac(family, link->mac[5], mac);
    return link->macvlan_mode == MACVLAN_MODE_VEPA && memcmp(mac, link->mac, sizeof(mac)) == 0 &&
           net_vmac_device_format_name(family, link->mac[5], link->parent_ifindex, name) &&
           strcmp(name, link->name) == 0;
}

enum net_vmac_device_state net_vmac_device_state(const struct net_link_info *link)
{
    if (!link->is_admin_up)
        return NET_VMAC_DEVICE_DOWN;
    if (link->sysctls.arp_ignore != NET_VMAC_DEVICE_ARP_IGNORE ||
        link->sysctls.rp_filter != NET_VMAC_DEVICE_RP_FILTER)
        return NET_VMAC_DEVICE_MISCONFIGURED;
    return NET_VMAC_DEVICE_READY;
}
