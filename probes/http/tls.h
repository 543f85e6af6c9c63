/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/tls - certificate handling of a libcurl handle: trusted CAs, client certificate and server
 * certificate.
 */
#ifndef PROBES_HTTP_TLS_H
#define PROBES_HTTP_TLS_H

#include "base/net/curl_options.h"
#include "probes/params.h"

/* Sets the TLS options of a new handle. Returns 0 or -ENOMEM. */
int probe_http_tls_setup(CURL *easy, const struct probe_params *params);

/*
 * Returns true if `ca_file` is the system's CA bundle and the host also has a directory with the
 * same CAs. The directory is preferable, because parsing the bundle for each connection would stall
 * the event loop.
 */
bool probe_http_tls_is_ca_file_redundant(const char *ca_file);

/* Restores the trusted CAs that probe_http_tls_setup() set. Returns 0 or -ENOMEM. */
int probe_http_tls_reset_trusted_cas(CURL *easy, const struct probe_params *params);

/* Sets whether subsequent requests present the probe's client certificate. Returns 0 or -ENOMEM. */
int probe_http_tls_use_client_cert(CURL *easy, const struct probe_params *params,
                                   bool send_client_cert);

/*
 * Returns the server's certificates as PEM, which the caller frees. Available only for registry and
 * http probes; NULL if the last request made no TLS handshake.
 */
char *probe_http_tls_copy_chain(CURL *easy);

#endif
