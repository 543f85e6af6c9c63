/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_policy - the group policy of the configuration; a part of settings.h.
 */
#ifndef SUPERVISORD_SETTINGS_POLICY_H
#define SUPERVISORD_SETTINGS_POLICY_H

#include <stdint.h>

#include "base/address.h"

enum settings_on_down {
    SETTINGS_ON_DOWN_KEEP,
    SETTINGS_ON_DOWN_STOP,
};

struct settings_policy {
    int64_t startup_hold_ns;
    int64_t forget_ns;
    int64_t orphan_grace_ns;
    unsigned on_store_readonly; /* enum role_on_store */
    unsigned on_store_down;     /* enum settings_on_down */
    int64_t readonly_hold_ns;
    unsigned on_isolated; /* enum role_on_isolated */
    int64_t handover_hold_ns;
    int64_t share_drain_ns;
    struct address gateway; /* family 0: none */
};

#endif
