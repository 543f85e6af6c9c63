/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/trace_curl - adds an HTTP request to the trace of --verbose. */
#ifndef SUPERVISORD_BASE_NET_TRACE_CURL_H
#define SUPERVISORD_BASE_NET_TRACE_CURL_H

#include <curl/curl.h>

/* Call it after the transfer. It omits all headers, both bodies, and the URL's user. */
void trace_curl_write(CURL *curl, CURLcode code, bool shows_query);

#endif
