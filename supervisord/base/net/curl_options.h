/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/curl_options - defines libcurl options and result codes that older headers lack.
 *
 * The numbers are those of curl/curl.h. An older libcurl rejects an unknown option with
 * CURLE_UNKNOWN_OPTION and works without it. The consequences are:
 * - A renewed ca_file takes effect up to a day later.
 * - reghad may wait for a DNS lookup when it exits.
 * - Before libcurl 7.80, a probe reuses its connection until the server closes it, and the tools
 *   open a connection for each change to a bucket.
 */
#ifndef SUPERVISORD_BASE_NET_CURL_OPTIONS_H
#define SUPERVISORD_BASE_NET_CURL_OPTIONS_H

#include <curl/curl.h>

#if LIBCURL_VERSION_NUM < 0x074d00
#define CURLE_SSL_CLIENTCERT ((CURLcode)98)
#endif

#if LIBCURL_VERSION_NUM < 0x075000
#define CURLOPT_MAXLIFETIME_CONN ((CURLoption)(CURLOPTTYPE_LONG + 314))
#define CURLOPT_PREREQFUNCTION   ((CURLoption)(CURLOPTTYPE_FUNCTIONPOINT + 312))
#define CURLOPT_PREREQDATA       ((CURLoption)(CURLOPTTYPE_CBPOINT + 313))
#define CURL_PREREQFUNC_OK       0
#endif

#if LIBCURL_VERSION_NUM < 0x075500
#define CURLOPT_PROTOCOLS_STR ((CURLoption)(CURLOPTTYPE_OBJECTPOINT + 318))
#endif

#if LIBCURL_VERSION_NUM < 0x075700
#define CURLOPT_CA_CACHE_TIMEOUT ((CURLoption)(CURLOPTTYPE_LONG + 321))
#define CURLOPT_QUICK_EXIT       ((CURLoption)(CURLOPTTYPE_LONG + 322))
#endif

#endif
