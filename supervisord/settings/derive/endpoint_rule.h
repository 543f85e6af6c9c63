/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * derive/endpoint_rule - warning texts for endpoints in a registry's config.yml that do not survive
 * a failover.
 *
 * Pure: no I/O, clock or global state. There is one rule per kind of endpoint. A rule describes the
 * problem with a loopback address, which is a different machine for each client and node, and the
 * problem with the address of one particular node. It also suggests what to configure instead.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H
#define SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H

#include "supervisord/distribution/registry_endpoint.h"

enum endpoint_location {
    ENDPOINT_AT_LOOPBACK, /* A loopback address. */
    ENDPOINT_AT_SINGLE_NODE,
    ENDPOINT_AT_VIP,
    ENDPOINT_AT_EXTERNAL_HOST,
    ENDPOINT_LOCATION_COUNT,
};

enum endpoint_advice {
    ENDPOINT_ADVICE_USE_WILDCARD, /* Suggest listening on all addresses. */
    ENDPOINT_ADVICE_USE_VIP,      /* Suggest the virtual address that clients use. */
    /* Suggest running the server on each node at 127.0.0.1, or reaching it through a VIP. */
    ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP,
};

struct endpoint_warning_rule {
    const char *key;
    /* Warning text for each endpoint location; NULL if that location is fine. */
    const char *warning_by_location[ENDPOINT_LOCATION_COUNT];
    enum endpoint_advice advice;
};

const struct endpoint_warning_rule *endpoint_rule_get(enum registry_endpoint_kind kind);

#endif
