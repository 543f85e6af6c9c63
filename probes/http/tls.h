/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http_tls - the certificates of a handle of libcurl: those it trusts, shows and was shown.
 */
#ifndef PROBES_HTTP_TLS_H
#define PROBES_HTTP_TLS_H

#include "base/net/curl_options.h"
#include "probes/params.h"

/* Returns 0 or -ENOMEM. */
int probe_http_tls_setup(CURL *easy, const struct probe_params *params);

/*
 * True for the system's CA bundle if libcurl also has a directory of the same CAs. Parsing the bundle
 * for each connection would stall the event loop.
 */
bool probe_http_tls_is_redundant(const char *ca_file);

/* Restores the trusted CAs that probe_http_tls_open() set. Returns 0 or -ENOMEM. */
int probe_http_tls_reset(CURL *easy, const struct probe_params *params);

/* Whether the next requests show the probe's own certificate. Returns 0 or -ENOMEM. */
int probe_http_tls_use_client_cert(CURL *easy, const struct probe_params *params, bool enable);

/* The server's as PEM, for a probe that pulls; NULL: the last request made no handshake. */
const char *probe_http_tls_certificate(CURL *easy);

#endif
