/* SPDX-License-Identifier: GPL-2.0-or-later */
/* renewal - has root renew a certificate that has expired, as after a long shutdown. */
#ifndef SUPERVISORD_CORE_RENEWAL_H
#define SUPERVISORD_CORE_RENEWAL_H

#include "supervisord/core/state/state.h"

/* Call every second. Only the Active node requests the renewal, once a majority can commit it. */
void core_renewal_request_if_expired(struct core *core, struct monotime now);

#endif
