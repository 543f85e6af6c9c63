/* SPDX-License-Identifier: GPL-2.0-or-later */
/* filter - whether a registry's allowed_networks is in effect on this node. See core/filter/link.h. */
#ifndef SUPERVISORD_WORLD_FILTER_H
#define SUPERVISORD_WORLD_FILTER_H

#include "base/digest.h"
#include "base/monotime.h"
#include "vrrp/net/message.h"

/* All zero for a registry without a list. */
struct world_filter {
    bool is_pending;     /* The registry and the issuer get no new configuration yet. */
    const char *failure; /* Why they must not run, or NULL. */
    bool is_flushable;   /* A reload of the firewall interrupts the rules. */
    struct monotime unconfirmed_since;
    char bundle_digest[DIGEST_TEXT_BYTES];
    struct net_filter_listener bundle_listener, bundle_debug_listener, bundle_issuer_listener;
};

#endif
