/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * transfer - what an error of a socket means for a probe.
 *
 * Pure.
 */
#ifndef PROBES_TRANSFER_H
#define PROBES_TRANSFER_H

#include "probes/verdict/verdict.h"

/* Errors that the other side did not cause are PROBE_TRANSFER_OTHER. */
enum probe_transfer probe_transfer_from_errno(int error);

#endif
