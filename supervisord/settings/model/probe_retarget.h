/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/probe_retarget - copies one of this node's probes and points it at another address.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_PROBE_RETARGET_H
#define SUPERVISORD_SETTINGS_MODEL_PROBE_RETARGET_H

#include "base/net/address.h"
#include "probes/params.h"

/*
 * Copies `source` with its host replaced by `address`. The scheme, the port and the conditions on
 * the response are kept. Returns false if the URL cannot be retargeted.
 */
bool probe_retarget_to_address(const struct probe_params *source, const struct address *address,
                               struct probe_params *ret_params);

#endif
