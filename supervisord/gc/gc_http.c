/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_http.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define PATIENCE_NS (30 * NS_PER_S)

bool gc_http_prefix(const struct gc_config *config, char ret_prefix[GC_KEY_BYTES])
{
    const char *root = config->root + strspn(config->root, "/");
    size_t length = strlen(root);

    while (length > 0 && root[length - 1] == '/')
        length--;
    return snprintf(ret_prefix, GC_KEY_BYTES, "%.*s%sdocker/registry/v2/", (int)length, root,
                    length > 0 ? "/" : "") < GC_KEY_BYTES;
}

static void escape(FILE *out, const char *text, bool is_path)
{
    for (; *text; text++)
        if (isalnum((unsigned char)*text) || strchr("-._~", *text) || (is_path && *text == '/'))
            fputc(*text, out);
        else
            fprintf(out, "%%%02X", (unsigned char)*text);
}

static void write_bucket(FILE *out, const struct gc_config *config)
{
    const char *endpoint = config->endpoint;

    if (!strstr(endpoint, "://"))
        fputs(config->is_secure ? "https://" : "http://", out);
    if (endpoint[0])
        fprintf(out, "%s%s", endpoint, endpoint[strlen(endpoint) - 1] == '/' ? "" : "/");
    else
        fprintf(out, "s3.%s.amazonaws.com%s/", config->region,
                strncmp(config->region, "cn-", 3) == 0 ? ".cn" : "");
    escape(out, config->bucket, false);
}

/* libcurl before 8.3 signs a query as it stands, so it is written sorted and escaped. */
static void write_target(FILE *out, const char *prefix, const struct gc_http_request *request)
{
    fputc(request->query || request->is_list ? '?' : '/', out);
    if (request->query) {
        fputs(request->query, out);
        return;
    }
    if (request->token && request->token[0]) {
        fputs("continuation-token=", out);
        escape(out, request->token, false);
        fputc('&', out);
    }
    if (request->is_list)
        fprintf(out, "%slist-type=2&prefix=", request->is_one_level ? "delimiter=%2F&" : "");
    escape(out, prefix, !request->is_list);
    escape(out, request->key, !request->is_list);
}

static bool set_url(CURL *easy, const struct gc_config *config,
                    const struct gc_http_request *request)
{
    char prefix[GC_KEY_BYTES], *url = NULL;
    size_t length;
    FILE *out = gc_http_prefix(config, prefix) ? open_memstream(&url, &length) : NULL;

    if (!out)
        return false;
    write_bucket(out, config);
    write_target(out, prefix, request);
    const bool is_set = fclose(out) == 0 && curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK;
    free(url);
    return is_set;
}

static bool add_header(struct gc_http *http, const char *name, const char *value)
{
    char *line;

    if (!value || !value[0])
        return true;
    if (asprintf(&line, "%s%s", name, value) < 0)
        return false;
    struct curl_slist *headers = curl_slist_append(http->headers, line);
    free(line);
    if (headers)
        http->headers = headers;
    return headers;
}

static bool set_headers(struct gc_http *http, const struct gc_config *config,
                        const struct gc_http_request *request)
{
    const char *body = request->body ? request->body : "";
    char digest[DIGEST_TEXT_BYTES];

    digest_of(body, strlen(body), digest);
    return add_header(http, "x-amz-content-sha256: ", digest) &&
           add_header(http, "x-amz-security-token: ", config->session_token) &&
           add_header(http, "Content-Type: ", request->body ? "text/plain" : NULL) &&
           add_header(http, "", request->condition) &&
           curl_easy_setopt(http->easy, CURLOPT_HTTPHEADER, http->headers) == CURLE_OK;
}

static size_t take_body(const char *bytes, size_t size, size_t count, void *owner)
{
    struct gc_http *http = owner;
    const size_t total = http->body_bytes + size * count;
    char *body = total <= GC_STORE_BODY_BYTES ? realloc(http->body, total + 1) : NULL;

    if (!body)
        return 0;
    memcpy(body + http->body_bytes, bytes, size * count);
    body[total] = '\0';
    http->body = body;
    http->body_bytes = total;
    return size * count;
}

static size_t take_header(const char *bytes, size_t size, size_t count, void *owner)
{
    struct gc_http *http = owner;
    char line[GC_STORE_VERSION_BYTES] = "", *value = line;

    if (size * count < sizeof(line))
        memcpy(line, bytes, size * count);
    line[strcspn(line, "\r\n")] = '\0';
    const char *name = strsep(&value, ":");
    if (value && strcasecmp(name, "ETag") == 0)
        snprintf(http->etag, sizeof(http->etag), "%s", value + strspn(value, " "));
    else if (value && strcasecmp(name, "Date") == 0)
        http->date_s = curl_getdate(value, NULL);
    else if (value && strcasecmp(name, "Last-Modified") == 0)
        http->modified_s = curl_getdate(value, NULL);
    return size * count;
}

/*
 * The kernel goes on sending for a closed socket, for minutes. A request to delete must not arrive
 * when a partition heals, so closing discards it.
 */
static int discard_on_close(void *owner, curl_socket_t socket, curlsocktype purpose)
{
    const struct linger none = {.l_onoff = 1, .l_linger = 0};

    (void)owner;
    (void)purpose;
    return setsockopt(socket, SOL_SOCKET, SO_LINGER, &none, sizeof(none)) < 0 ? CURL_SOCKOPT_ERROR
                                                                              : CURL_SOCKOPT_OK;
}

static void set_transport(struct gc_http *http, const struct gc_config *config,
                          struct monotime deadline)
{
    const int64_t left_ns = monotime_since(monotime_now(), deadline);
    const long limit_ms = (long)((left_ns < PATIENCE_NS ? left_ns : PATIENCE_NS) / NS_PER_MS);
    CURL *easy = http->easy;

    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, limit_ms > 0 ? limit_ms : 1L);
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    /* With HTTP/2 the connection of a request that was given up would stay. */
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, discard_on_close);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "regha-gc/" REGHA_VERSION);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, config->skips_verify ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, config->skips_verify ? 0L : 2L);
    if (config->ca_file[0])
        curl_easy_setopt(easy, CURLOPT_CAINFO, config->ca_file);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, http);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, http);
}

int gc_http_prepare(struct gc_http *http, const struct gc_config *config,
                    const struct gc_http_request *request, struct err *err)
{
    CURL *easy = http->easy ? http->easy : curl_easy_init();
    char provider[96];

    if (!easy)
        return err_set(err, ENOMEM, "out of memory");
    curl_easy_reset(easy);
    curl_slist_free_all(http->headers);
    free(http->body);
    *http = (struct gc_http){.easy = easy, .body = calloc(1, 1)};
    if (!http->body || !set_url(easy, config, request) || !set_headers(http, config, request) ||
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) != CURLE_OK)
        return err_set(err, ENOMEM, "out of memory");
    snprintf(provider, sizeof(provider), "aws:amz:%s:s3", config->region);
    if (curl_easy_setopt(easy, CURLOPT_AWS_SIGV4, provider) != CURLE_OK)
        return err_set(err, ENOTSUP, "this libcurl cannot sign requests to S3");
    curl_easy_setopt(easy, CURLOPT_USERNAME, config->access_key);
    curl_easy_setopt(easy, CURLOPT_PASSWORD, config->secret_key);
    if (request->body)
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body);
    set_transport(http, config, request->deadline);
    return 0;
}

void gc_http_finish(struct gc_http *http, CURLcode code)
{
    http->code = code;
    if (code == CURLE_OK)
        curl_easy_getinfo(http->easy, CURLINFO_RESPONSE_CODE, &http->status);
}

bool gc_http_is_missing(const struct gc_http *http)
{
    return http->status == 404 && strstr(http->body, "<Code>NoSuchKey</Code>");
}

bool gc_http_is_full(const struct gc_http *http)
{
    return http->status == 507 ||
           (http->status >= 400 && strstr(http->body, "QuotaExceeded</Code>"));
}

bool gc_http_may_pass(const struct gc_http *http)
{
    if (http->status == 0)
        return http->code != CURLE_OPERATION_TIMEDOUT;
    return http->status == 409 || http->status == 429 ||
           (http->status >= 500 && http->status != 501 && !gc_http_is_full(http));
}

int gc_http_explain(const struct gc_http *http, const char *key, const char *done, struct err *err)
{
    const char *element = strstr(http->body, "<Code>");
    char code[40] = "";

    if (http->status == 0)
        return err_set(err, http->code == CURLE_OPERATION_TIMEDOUT ? ETIME : EIO,
                       "%.160s cannot be %s: %s", key, done, curl_easy_strerror(http->code));
    if (element) /* only the code: the message may repeat the access key */
        (void)sscanf(element, "<Code>%39[A-Za-z]", code);
    return err_set(err, EIO, "%.160s cannot be %s: status %ld%s%s", key, done, http->status,
                   code[0] ? " " : "", code);
}

void gc_http_fini(struct gc_http *http)
{
    curl_easy_cleanup(http->easy);
    curl_slist_free_all(http->headers);
    free(http->body);
}
