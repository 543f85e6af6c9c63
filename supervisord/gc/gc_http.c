/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define PATIENCE_NS   (30 * NS_PER_S)
#define EXPIRES_MAX_S 604800 /* the limit of SigV4 */

bool gc_http_prefix(const struct s3_config *config, char ret_prefix[GC_KEY_BYTES])
{
    const char *root = config->root_directory + strspn(config->root_directory, "/");
    size_t length = strlen(root);

    while (length > 0 && root[length - 1] == '/')
        length--;
    return snprintf(ret_prefix, GC_KEY_BYTES, "%.*s%sdocker/registry/v2/", (int)length, root,
                    length > 0 ? "/" : "") < GC_KEY_BYTES;
}

/*
 * Closing a connection discards an unsent DELETE only up to the proxy, which may deliver it minutes
 * later. A presigned request expires, so the store itself rejects a late one.
 */
static void limit_lifetime(struct s3_request *s3, const struct gc_http_request *request)
{
    const int64_t left_s = (request->store_deadline_ns - request->store_time_ns) / NS_PER_S;

    s3->time_s = request->store_time_ns / NS_PER_S;
    s3->expires_s = (unsigned)(left_s < 1 ? 1 : left_s < EXPIRES_MAX_S ? left_s : EXPIRES_MAX_S);
}

static int set_request(struct gc_http *http, const struct s3_config *config,
                       const struct gc_http_request *request, struct err *err)
{
    char prefix[GC_KEY_BYTES], key[2 * GC_KEY_BYTES];
    struct s3_request s3 = {
        .method = request->method, .body = request->body, .header = request->condition};
    size_t count = 0;

    if (!gc_http_prefix(config, prefix) ||
        (size_t)snprintf(key, sizeof(key), "%s%s", prefix, request->key ? request->key : "") >=
            sizeof(key))
        return err_set(err, ENAMETOOLONG, "a storage setting or an object key is too long");
    for (; count < GC_HTTP_QUERY_MAX; count++)
        s3.query[count] = request->query[count];
    if (request->is_list) {
        const bool has_token = request->token && request->token[0];

        s3.query[count++] = (struct s3_parameter){"list-type", "2"};
        s3.query[count++] = (struct s3_parameter){"prefix", key};
        s3.query[count++] = (struct s3_parameter){"delimiter", request->is_one_level ? "/" : NULL};
        s3.query[count] =
            (struct s3_parameter){"continuation-token", has_token ? request->token : NULL};
    } else if (request->key) {
        s3.key = key;
    }
    if (request->store_deadline_ns != 0 && s3_uses_proxy(config))
        limit_lifetime(&s3, request);
    return s3_prepare(http->easy, config, &s3, &http->headers, err);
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

static void set_transport(struct gc_http *http, struct monotime deadline)
{
    const int64_t left_ns = monotime_since(monotime_now(), deadline);
    const long limit_ms = (long)((left_ns < PATIENCE_NS ? left_ns : PATIENCE_NS) / NS_PER_MS);
    CURL *easy = http->easy;

    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, limit_ms > 0 ? limit_ms : 1L);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    /* With HTTP/2 the connection of a request that was given up would stay. */
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, discard_on_close);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "regha-gc/" REGHA_VERSION);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, http);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, http);
}

int gc_http_prepare(struct gc_http *http, const struct s3_config *config,
                    const struct gc_http_request *request, struct err *err)
{
    CURL *easy = http->easy ? http->easy : curl_easy_init();

    if (!easy)
        return err_set(err, ENOMEM, "out of memory");
    curl_easy_reset(easy);
    curl_slist_free_all(http->headers);
    free(http->body);
    *http = (struct gc_http){.easy = easy, .body = calloc(1, 1)};
    if (!http->body)
        return err_set(err, ENOMEM, "out of memory");
    set_transport(http, request->deadline);
    return set_request(http, config, request, err);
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
