/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * transfer - maps a socket errno to the transfer result of a probe.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef PROBES_TRANSFER_H
#define PROBES_TRANSFER_H

#include "probes/verdict/verdict.h"

/* Errors that the remote side did not cause map to PROBE_TRANSFER_OTHER_ERROR. */
enum probe_transfer_result probe_transfer_from_errno(int error);

#endif
