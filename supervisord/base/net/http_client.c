/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/http_client.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "base/macro.h"
#include "base/net/ca_store_curl.h"
#include "base/net/trace_curl.h"
#include "base/strbuf.h"

struct transfer {
    const struct http_client_request *request;
    CURL *curl;
    struct curl_slist *request_headers;
    struct strbuf headers;
    FILE *body;
    char error[CURL_ERROR_SIZE];
};

static size_t receive_header(const char *bytes, size_t size, size_t count, void *owner)
{
    struct strbuf *headers = owner;

    if (size * count > strlen("HTTP/") && string_has_prefix(bytes, "HTTP/"))
        *headers = strbuf_from_buffer(headers->data, headers->size);
    strbuf_add_bytes(headers, bytes, size * count);
    return size * count;
}

static size_t receive_body(const char *bytes, size_t size, size_t count, void *owner)
{
    const struct transfer *transfer = owner;
    const size_t free_bytes = transfer->request->response_bytes_max - (size_t)ftell(transfer->body);
    const size_t kept_bytes = fwrite(bytes, 1, MIN(size * count, free_bytes), transfer->body);

    return transfer->request->truncates_response ? size * count : kept_bytes;
}

static int prepare_unsigned(struct transfer *transfer, struct err *err)
{
    const struct http_client_request *request = transfer->request;
    CURL *curl = transfer->curl;

    for (size_t i = 0; i < ARRAY_SIZE(request->headers); i++) {
        if (!request->headers[i])
            continue;
        struct curl_slist *list = curl_slist_append(transfer->request_headers, request->headers[i]);
        if (!list)
            return err_set(err, ENOMEM, "out of memory");
        transfer->request_headers = list;
    }
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, transfer->request_headers);
    curl_easy_setopt(curl, CURLOPT_URL, request->url);
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method);
    if (request->body_bytes > 0)
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)request->body_bytes);
    if (request->body)
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->body);
    curl_easy_setopt(curl, CURLOPT_USERPWD, request->user_password);
    if (request->token) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, request->token);
    }
    if (request->ca_path)
        curl_easy_setopt(curl, CURLOPT_CAINFO, request->ca_path);
    if (request->verification != HTTP_CLIENT_VERIFY_ALL)
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    if (request->verification == HTTP_CLIENT_VERIFY_NOTHING)
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
    return 0;
}

static int prepare(struct transfer *transfer, struct err *err)
{
    const struct http_client_request *request = transfer->request;
    CURL *curl = transfer->curl;

    if (!curl || !transfer->body || ca_store_curl_apply(curl) < 0)
        return err_set(err, ENOMEM, "out of memory");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "regha/" REGHA_VERSION);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, request->timeout_s);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, request->connect_timeout_s);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, (long)(request->stall_timeout_s > 0));
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, request->stall_timeout_s);
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, (long)(request->redirects_max > 0));
    curl_easy_setopt(curl, CURLOPT_MAXREDIRS, request->redirects_max);
    curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, (long)request->connects_only);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, request->open_socket);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, receive_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, &transfer->headers);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer->error);
    if (!request->s3_request)
        return prepare_unsigned(transfer, err);
    return s3_prepare_request(curl, request->s3_config, request->s3_request,
                              &transfer->request_headers, err);
}

static int perform(struct transfer *transfer, struct http_client_response *response,
                   struct err *err)
{
    response->result = curl_easy_perform(transfer->curl);
    if (!transfer->request->connects_only)
        trace_curl_write(transfer->curl, response->result, false);
    curl_easy_getinfo(transfer->curl, CURLINFO_RESPONSE_CODE, &response->status);
    curl_easy_getinfo(transfer->curl, CURLINFO_RETRY_AFTER, &response->retry_after_s);
    if (response->result == CURLE_OK)
        return 0;
    return err_set(err, EIO, "%s",
                   transfer->error[0] ? transfer->error : curl_easy_strerror(response->result));
}

int http_client_send(const struct http_client_request *request,
                     struct http_client_response *ret_response, struct err *err)
{
    assert(request->timeout_s > 0);
    *ret_response = (struct http_client_response){.result = CURLE_FAILED_INIT};

    struct transfer transfer = {
        .request = request,
        .curl = curl_easy_init(),
        .headers = strbuf_from_buffer(ret_response->headers, sizeof(ret_response->headers)),
        .body = open_memstream(&ret_response->body, &ret_response->body_bytes)};
    int r = prepare(&transfer, err);

    if (r == 0)
        r = perform(&transfer, ret_response, err);
    curl_easy_cleanup(transfer.curl);
    curl_slist_free_all(transfer.request_headers);
    if (transfer.body && (fclose(transfer.body) != 0 || !ret_response->body)) {
        ret_response->result = CURLE_OUT_OF_MEMORY;
        return err_set(err, ENOMEM, "out of memory");
    }
    return r;
}

void http_client_free_response(struct http_client_response *response)
{
    free(response->body);
    response->body = NULL;
}

bool http_client_get_header(const struct http_client_response *response, const char *name,
                            char *value, size_t size_bytes)
{
    const char *start = NULL;
    char prefix[64];

    value[0] = '\0';
    snprintf(prefix, sizeof(prefix), "\n%s:", name);
    for (const char *next = response->headers; (next = strcasestr(next, prefix)); next++)
        start = next;
    if (!start)
        return false;
    start += strlen(prefix);
    start += strspn(start, " \t");
    const char *end = strpbrk(start, "\r\n");
    return end && strbuf_format_exact(value, size_bytes, "%.*s", (int)(end - start), start) == 0;
}
