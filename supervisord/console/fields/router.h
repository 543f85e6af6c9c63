/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fields/router - functions shared by the `show` and metrics tables of virtual routers and
 * addresses.
 */
#ifndef SUPERVISORD_CONSOLE_FIELDS_ROUTER_H
#define SUPERVISORD_CONSOLE_FIELDS_ROUTER_H

#include "supervisord/console/fields/fields.h"

#define FIELDS_ROUTER_METRIC_LABEL_NAMES "vrouter, vrid, family"
/* Field condition: regha-net has reported the kernel state of the virtual router's addresses. */
#define FIELDS_ROUTER_IF_KERNEL_STATUS_KNOWN                                                       \
    FIELD_IF_MEMBER_NONZERO(world_router, has_address_status)
#define FIELDS_ROUTER_IF_HAS_VIRTUAL_MAC                                                           \
    FIELD_IF_MEMBER_NONZERO(world_router, settings.params.virtual_mac)

void fields_router_visit_all_routers(struct field_iterator *iterator);

/* Adds the Prometheus labels that identify a virtual router: its name, VRID and address family. */
void fields_router_add_metric_labels(const struct field_context *ctx, struct metric_labels *labels);

const char *fields_router_get_ip_family_name(int family); /* Returns "ipv4" or "ipv6". */

void fields_router_write_virtual_mac(const struct field_context *ctx, FILE *out);
void fields_router_write_mac_address(const uint8_t mac[NET_MAC_BYTES], FILE *out);

#endif
