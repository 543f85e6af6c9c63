/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/ca_store_curl.h"

#include <errno.h>

#include "base/net/ca_store.h"

int ca_store_curl_apply(CURL *easy)
{
    const struct ca_store store = ca_store_find();

    if (curl_easy_setopt(easy, CURLOPT_CAINFO, store.bundle) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_CAPATH, store.directory) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, store.bundle) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_PROXY_CAPATH, store.directory) != CURLE_OK)
        return -ENOMEM;
    return 0;
}
