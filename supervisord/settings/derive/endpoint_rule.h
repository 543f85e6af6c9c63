/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive/endpoint_rule - what goes wrong if a registry's configuration names an endpoint that does
 * not fail over.
 *
 * Pure. There is one rule per kind of endpoint. It describes the problem if the endpoint is a
 * loopback address, which means a different machine to each client and node, or if it is one
 * particular node. It also suggests what to configure instead.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H
#define SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H

#include "supervisord/distribution/registry_endpoint.h"

enum endpoint_location {
    ENDPOINT_AT_LOOPBACK, /* A loopback address. */
    ENDPOINT_AT_NODE,
    ENDPOINT_AT_VIP,
    ENDPOINT_ELSEWHERE,
    ENDPOINT_LOCATION_COUNT,
};

enum endpoint_advice {
    ENDPOINT_ADVISE_WILDCARD,     /* Suggest listening on all addresses. */
    ENDPOINT_ADVISE_VIP,          /* Suggest the virtual address that clients use. */
    ENDPOINT_ADVISE_LOCAL_OR_VIP, /* Suggest each node's own instance, or a virtual address. */
};

struct endpoint_rule {
    const char *key;
    /* The problem for each location, as a sentence fragment; NULL if there is none. */
    const char *problems[ENDPOINT_LOCATION_COUNT];
    enum endpoint_advice advice;
};

const struct endpoint_rule *endpoint_rule_get(enum registry_endpoint_kind kind);

#endif
