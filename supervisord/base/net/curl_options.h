/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/curl_options - options and results that an older libcurl's header does not name yet.
 *
 * The numbers are those of curl/curl.h. A libcurl without an option answers CURLE_UNKNOWN_OPTION, and does
 * without it: a renewed ca_file then counts a day later, the end of reghad may wait for a lookup, and
 * before 7.80 a probe keeps its connection for as long as the server does.
 */
#ifndef SUPERVISORD_BASE_NET_CURL_OPTIONS_H
#define SUPERVISORD_BASE_NET_CURL_OPTIONS_H

#include <curl/curl.h>

#if LIBCURL_VERSION_NUM < 0x074d00
#define CURLE_SSL_CLIENTCERT ((CURLcode)98)
#endif

#if LIBCURL_VERSION_NUM < 0x075000
#define CURLOPT_MAXLIFETIME_CONN ((CURLoption)(CURLOPTTYPE_LONG + 314))
#endif

#if LIBCURL_VERSION_NUM < 0x075500
#define CURLOPT_PROTOCOLS_STR ((CURLoption)(CURLOPTTYPE_OBJECTPOINT + 318))
#endif

#if LIBCURL_VERSION_NUM < 0x075700
#define CURLOPT_CA_CACHE_TIMEOUT ((CURLoption)(CURLOPTTYPE_LONG + 321))
#define CURLOPT_QUICK_EXIT       ((CURLoption)(CURLOPTTYPE_LONG + 322))
#endif

#endif
