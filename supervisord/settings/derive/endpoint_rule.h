/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * place_rule - what it means when a registry's configuration names a place that does not move along.
 *
 * Pure. A row for each kind of place: what goes wrong where it is this machine, as each client and
 * each node understands it, or where it is one node; and what to write instead.
 */
#ifndef SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H
#define SUPERVISORD_SETTINGS_DERIVE_ENDPOINT_RULE_H

#include "supervisord/distribution/registry_endpoint.h"

enum endpoint_location {
    ENDPOINT_AT_LOOPBACK, /* loopback */
    ENDPOINT_AT_NODE,
    ENDPOINT_AT_VIP,
    ENDPOINT_ELSEWHERE,
    ENDPOINT_LOCATION_COUNT,
};

enum endpoint_advice {
    ENDPOINT_ADVISE_WILDCARD,     /* listen at every address */
    ENDPOINT_ADVISE_VIP,          /* the virtual address that clients use */
    ENDPOINT_ADVISE_LOCAL_OR_VIP, /* each node's own, or a virtual address */
};

struct endpoint_rule {
    const char *key;
    const char *problems[ENDPOINT_LOCATION_COUNT]; /* half a sentence; NULL: it is right there */
    enum endpoint_advice advice;
};

const struct endpoint_rule *endpoint_rule_of(enum registry_endpoint_kind kind);

#endif
