/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends the request that the environment describes, for http_client_test.py. Prints libcurl's
 * result, the status, the header X-Test and the body, on one line each.
 */
#include <stdlib.h>

#include "base/net/http_client.h"

static long get_number(const char *name, long default_value)
{
    const char *text = getenv(name);

    return text ? strtol(text, NULL, 10) : default_value;
}

int main(void)
{
    const struct http_client_request request = {
        .url = getenv("url"),
        .method = getenv("method"),
        .headers = {NULL, getenv("header")},
        .body = getenv("body"),
        .token = getenv("token"),
        .verification = (enum http_client_verification)get_number("verification", 0),
        .ca_path = getenv("ca_path"),
        .timeout_s = 60,
        .redirects_max = get_number("redirects_max", 0),
        .response_bytes_max = (size_t)get_number("response_bytes_max", 1024),
        .truncates_response = get_number("truncates_response", 0),
        .connects_only = get_number("connects_only", 0)};
    struct http_client_response response;
    char header[16];
    struct err err;
    const int r = http_client_send(&request, &response, &err);
    const bool has_header = http_client_get_header(&response, "X-Test", header, sizeof(header));

    printf("%d\n%ld\n%s\n%s\n", (int)response.result, response.status, has_header ? header : "-",
           response.body);
    http_client_free_response(&response);
    return r < 0;
}
