/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * probe_aim - a probe of this node's, to be asked at another address.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_PROBE_RETARGET_H
#define SUPERVISORD_SETTINGS_MODEL_PROBE_RETARGET_H

#include "base/net/address.h"
#include "probes/params.h"

/*
 * `of` to be asked at `address`: the port, the scheme and what is wanted of the answer stay. False: its
 * url cannot be asked there.
 */
bool probe_retarget_to(const struct probe_params *source, const struct address *address,
                       struct probe_params *ret_params);

#endif
