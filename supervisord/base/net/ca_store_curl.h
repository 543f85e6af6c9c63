/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/ca_store_curl - makes libcurl use the host's CA store. */
#ifndef SUPERVISORD_BASE_NET_CA_STORE_CURL_H
#define SUPERVISORD_BASE_NET_CA_STORE_CURL_H

#include <curl/curl.h>

/* Call this for each new or reset handle that verifies a server or a proxy. Returns 0 or -ENOMEM. */
int ca_store_curl_apply(CURL *easy);

#endif
