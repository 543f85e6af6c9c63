/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/trace_curl.h"

#include <string.h>

#include "base/net/url.h"
#include "base/os/trace.h"

void trace_curl_write(CURL *curl, CURLcode code, bool shows_query)
{
    char *method = NULL, *url = NULL;
    double seconds = 0;
    long status = 0;

    if (!trace_is_enabled())
        return;
    curl_easy_getinfo(curl, CURLINFO_EFFECTIVE_METHOD, &method);
    curl_easy_getinfo(curl, CURLINFO_EFFECTIVE_URL, &url);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(curl, CURLINFO_TOTAL_TIME, &seconds);
    const char *target = url_split(url ? url : "").host.start;
    trace_write("%s %.*s: status %ld after %.3f s%s%s", method ? method : "",
                (int)strcspn(target, shows_query ? "" : "?"), target, status, seconds,
                code == CURLE_OK ? "" : "; ", code == CURLE_OK ? "" : curl_easy_strerror(code));
}
