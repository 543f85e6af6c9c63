/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * target_url - parses the URLs of non-HTTP probes: ping://ADDRESS, file:///PATH and
 * exec:///PROGRAM.
 *
 * Pure: no I/O, clock or global state. A ping takes an address rather than a name, because it tests
 * the network path and not DNS.
 */
#ifndef PROBES_TARGET_URL_H
#define PROBES_TARGET_URL_H

#include "probes/message.h"

#define PROBE_TARGET_URL_HOST_BYTES 64 /* Fits an IPv6 address with an interface name. */

/*
 * Validates the URL of a ping, file or exec probe. Returns an error message, or NULL if the URL is
 * valid. A ping address is only checked for invalid characters, not parsed.
 */
const char *probe_target_url_validate(const struct probe_params *params);

/* Gets the address of a ping probe without brackets, such as "10.0.0.1" or "fe80::1%eth0". */
void probe_target_url_get_ping_address(const struct probe_params *params,
                                       char ret_host[PROBE_TARGET_URL_HOST_BYTES]);

/* Returns the path that a file probe checks. */
const char *probe_target_url_get_file_path(const struct probe_params *params);

#endif
