/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/transfer.h"

#include <errno.h>

enum probe_transfer_result probe_transfer_from_errno(int error)
{
    switch (error) {
    case ECONNREFUSED:
        return PROBE_TRANSFER_CONNECTION_REFUSED;
    case ENETUNREACH:
    case EHOSTUNREACH:
    case ENETDOWN:
    case EHOSTDOWN:
    case EADDRNOTAVAIL:
    case EPERM: /* Blocked by a packet filter on this host. */
    case EACCES:
        return PROBE_TRANSFER_UNREACHABLE;
    case ETIMEDOUT:
        return PROBE_TRANSFER_TIMEOUT;
    case ECONNRESET:
    case EPIPE:
        return PROBE_TRANSFER_CONNECTION_RESET;
    default:
        return PROBE_TRANSFER_OTHER_ERROR;
    }
}
