/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/http.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include <sodium.h>

#include "base/macro.h"
#include "base/net/ca_store_curl.h"
#include "base/net/trace_curl.h"
#include "base/strbuf.h"

#define REQUEST_TIMEOUT_NS     (30 * NS_PER_S)
#define DATA_BYTES_PER_S_MIN   (16 * 1024) /* Extends the timeout of a request with much data. */
#define RECEIVE_BUFFER_BYTES   (256L * 1024)
#define CHANGE_IDLE_TIME_MAX_S 1L
#define ATTEMPTS_MAX           4 /* Unless the storage is throttling, or outages are tolerated. */
/* The lock is not renewed during a blocking request, so this is less than its shortest lifetime. */
#define BLOCKING_RETRY_TIMEOUT_NS (10 * NS_PER_S)
/* Longest validity of a presigned request that AWS Signature Version 4 allows. */
#define PRESIGNED_EXPIRY_MAX_S 604800

/*
 * Makes the request a presigned one that expires at `store->storage_deadline_ns`. A proxy may
 * deliver a DELETE minutes after we closed the connection, and the storage must then reject it.
 */
static void set_presigned_expiry(struct s3_request *request, const struct store *store)
{
    const int64_t remaining_s = (store->storage_deadline_ns - store->storage_time_ns) / NS_PER_S;

    request->signing_time_s = store->storage_time_ns / NS_PER_S;
    request->presigned_lifetime_s =
        (unsigned)(remaining_s < 1 ? 1 : MIN(remaining_s, PRESIGNED_EXPIRY_MAX_S));
}

static const char *null_if_empty(const char *string)
{
    return string[0] != '\0' ? string : NULL;
}

static void set_listing_query(struct s3_request *s3_request,
                              const struct store_http_request *request, const char *prefix)
{
    const struct store_page_cursor *cursor = request->cursor;
    const char *token = cursor ? null_if_empty(cursor->token) : NULL;

    s3_request->query[1] = (struct s3_parameter){"prefix", prefix};
    s3_request->query[2] =
        (struct s3_parameter){"delimiter", request->is_non_recursive ? "/" : NULL};
    if (request->listing_kind == STORE_HTTP_LIST_OBJECTS) {
        s3_request->query[3] = (struct s3_parameter){"list-type", "2"};
        s3_request->query[4] = (struct s3_parameter){
            token && cursor->is_key ? "start-after" : "continuation-token", token};
        return;
    }
    s3_request->query[3] = (struct s3_parameter){"versions", ""};
    s3_request->query[4] = (struct s3_parameter){"key-marker", token};
    s3_request->query[5] = (struct s3_parameter){"version-id-marker",
                                                 token ? null_if_empty(cursor->version_id) : NULL};
}

static int set_request_options(struct store_http_client *http,
                               const struct store_http_request *request)
{
    const struct store *store = http->store;
    char key[2 * STORE_KEY_BYTES], nonce[17];
    struct s3_request s3 = {.method = request->method ? request->method : "GET",
                            .query = {request->query_parameter, request->more_parameters[0],
                                      request->more_parameters[1], request->more_parameters[2]},
                            .body = request->body,
                            .body_bytes = request->body ? request->data_bytes : 0,
                            .extra_header = request->extra_header,
                            .copy_source = request->copy_source};

    if (strbuf_format_exact(key, sizeof(key), "%s%s", store->prefix,
                            request->key ? request->key : "") < 0)
        return err_set(store->err, ENAMETOOLONG, "an object key is too long");
    if (request->listing_kind != STORE_HTTP_NO_LISTING)
        set_listing_query(&s3, request, key);
    else if (request->key)
        s3.object_key = key;
    if (request->listing_kind != STORE_HTTP_NO_LISTING && store->refuses_new_objects) {
        snprintf(nonce, sizeof(nonce), "%08x%08x", randombytes_random(), randombytes_random());
        s3.query[S3_QUERY_PARAMETERS_MAX - 1] = (struct s3_parameter){"x-regha-nonce", nonce};
    }
    if (request->expires_at_storage_deadline && store->storage_deadline_ns != 0 &&
        s3_uses_proxy(http->config))
        set_presigned_expiry(&s3, store);
    const int r = s3_prepare_request(http->curl, http->config, &s3, &http->headers, store->err);
    if (request->is_unsigned)
        curl_easy_setopt(http->curl, CURLOPT_HTTPHEADER, NULL);
    return r;
}

static size_t receive_body(const char *bytes, size_t size, size_t count, void *owner)
{
    struct store_http_response *response = owner;
    const size_t total_bytes = response->body_bytes + size * count;
    char *body =
        total_bytes <= STORE_OBJECT_BYTES_MAX ? realloc(response->body, total_bytes + 1) : NULL;

    if (!body)
        return 0;
    memcpy(body + response->body_bytes, bytes, size * count);
    body[total_bytes] = '\0';
    response->body = body;
    response->body_bytes = total_bytes;
    return size * count;
}

static size_t receive_into_buffer(const char *bytes, size_t size, size_t count, void *owner)
{
    struct store_http_client *http = owner;
    struct store_http_response *response = &http->response;
    long status = 0;

    curl_easy_getinfo(http->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status / 100 != 2)
        return receive_body(bytes, size, count, response);
    if (size * count > response->buffer_bytes - response->buffered_bytes)
        return 0;
    memcpy(response->buffer + response->buffered_bytes, bytes, size * count);
    response->buffered_bytes += size * count;
    return size * count;
}

static size_t receive_header(const char *bytes, size_t size, size_t count, void *owner)
{
    struct store_http_response *response = owner;
    char line[STORE_HEADER_VALUE_BYTES] = "", *value = line;

    if (size * count < sizeof(line))
        memcpy(line, bytes, size * count);
    line[strcspn(line, "\r\n")] = '\0';
    const char *name = strsep(&value, ":");
    if (!value)
        return size * count;
    value += strspn(value, " ");
    if (strcasecmp(name, "ETag") == 0)
        snprintf(response->etag, sizeof(response->etag), "%s", value);
    else if (strcasecmp(name, "x-amz-version-id") == 0)
        snprintf(response->version_id, sizeof(response->version_id), "%s", value);
    else if (strcasecmp(name, "Server") == 0)
        snprintf(response->server_header, sizeof(response->server_header), "%s", value);
    else if (strcasecmp(name, "x-minio-error-code") == 0)
        response->has_minio_error_header = true;
    else if (strcasecmp(name, "x-amz-delete-marker") == 0)
        response->is_delete_marker = strcmp(value, "true") == 0;
    else if (strcasecmp(name, "Date") == 0)
        response->date_header_s = curl_getdate(value, NULL);
    else if (strcasecmp(name, "Last-Modified") == 0)
        response->last_modified_s = curl_getdate(value, NULL);
    return size * count;
}

/*
 * Makes close() discard unsent data. Otherwise the kernel retransmits for minutes, and a DELETE
 * could arrive when a network partition heals.
 */
static int enable_reset_on_close(void *owner, curl_socket_t socket, curlsocktype purpose)
{
    const struct linger no_linger = {.l_onoff = 1, .l_linger = 0};

    (void)owner;
    (void)purpose;
    return setsockopt(socket, SOL_SOCKET, SO_LINGER, &no_linger, sizeof(no_linger)) < 0
               ? CURL_SOCKOPT_ERROR
               : CURL_SOCKOPT_OK;
}

static int report_progress(void *owner, curl_off_t download_total, curl_off_t downloaded,
                           curl_off_t upload_total, curl_off_t uploaded)
{
    struct store_http_client *http = owner;

    (void)download_total, (void)downloaded, (void)upload_total, (void)uploaded;
    if (http->response.progress_error == 0)
        http->response.progress_error = http->store->on_progress(http->store->owner);
    return http->response.progress_error != 0;
}

static void set_transport_options(struct store_http_client *http, int64_t extra_timeout_ns)
{
    const int64_t remaining_ns = monotime_since(monotime_now(), http->store->deadline);
    const long timeout_ms =
        (long)(MIN(remaining_ns, REQUEST_TIMEOUT_NS + extra_timeout_ns) / NS_PER_MS);
    CURL *curl = http->curl;

    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, MAX(timeout_ms, 1L));
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    /*
     * Use HTTP/1.1, so that abandoning a request closes its connection. With HTTP/2 the connection
     * would stay open and could still deliver the request.
     */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, enable_reset_on_close);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "regha-gc/" REGHA_VERSION);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &http->response);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, receive_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, &http->response);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, report_progress);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, http);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, (long)!http->response.is_slow);
}

static int count_send(void *owner, char *server_address, char *local_address, int server_port,
                      int local_port)
{
    struct store_http_response *response = owner;

    (void)server_address, (void)local_address, (void)server_port, (void)local_port;
    response->send_count++;
    return CURL_PREREQFUNC_OK;
}

/* For a request that changes the bucket, and whose repetition therefore matters. */
static void set_change_options(struct store_http_client *http)
{
    CURL *curl = http->curl;

    /* An idle connection may lead to a server that has since lost the VIP. */
    curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, CHANGE_IDLE_TIME_MAX_S);
    curl_easy_setopt(curl, CURLOPT_PREREQDATA, &http->response);
    if (curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, count_send) == CURLE_OK)
        return;
    /* libcurl repeats no request on a new connection. */
    curl_easy_setopt(curl, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(curl, CURLOPT_FORBID_REUSE, 1L);
}

static bool is_change(const struct store_http_request *request)
{
    return request->method && strcmp(request->method, "GET") != 0 &&
           strcmp(request->method, "HEAD") != 0;
}

static void set_data_options(struct store_http_client *http,
                             const struct store_http_request *request)
{
    /* A stalled transfer must not use up the time that a slow one gets. */
    curl_easy_setopt(http->curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(http->curl, CURLOPT_LOW_SPEED_TIME, (long)(REQUEST_TIMEOUT_NS / NS_PER_S));
    if (!request->buffer)
        return;
    http->response.buffer = request->buffer;
    http->response.buffer_bytes = request->data_bytes;
    curl_easy_setopt(http->curl, CURLOPT_BUFFERSIZE, RECEIVE_BUFFER_BYTES);
    curl_easy_setopt(http->curl, CURLOPT_WRITEFUNCTION, receive_into_buffer);
    curl_easy_setopt(http->curl, CURLOPT_WRITEDATA, http);
}

int store_http_prepare(struct store_http_client *http, const struct store_http_request *request)
{
    free(http->response.body);
    http->response = (struct store_http_response){.body = calloc(1, 1),
                                                  .is_slow = request->extra_timeout_ns > 0};
    if (!http->response.body || (!http->curl && !(http->curl = curl_easy_init())))
        return err_set(http->store->err, ENOMEM, "out of memory");
    curl_easy_reset(http->curl);
    if (ca_store_curl_apply(http->curl) < 0)
        return err_set(http->store->err, ENOMEM, "out of memory");
    const int64_t transfer_ns = (int64_t)(request->data_bytes / DATA_BYTES_PER_S_MIN) * NS_PER_S;
    set_transport_options(http, request->extra_timeout_ns + transfer_ns);
    if (request->data_bytes > 0)
        set_data_options(http, request);
    if (is_change(request))
        set_change_options(http);
    return set_request_options(http, request);
}

void store_http_finish(struct store_http_client *http, CURLcode code)
{
    int64_t time_ns;

    trace_curl_write(http->curl, code, true); /* The signature is in a header. */
    http->response.curl_result = code;
    if (code == CURLE_OK)
        curl_easy_getinfo(http->curl, CURLINFO_RESPONSE_CODE, &http->response.status);
    if (http->response.is_slow && http->response.status == 200 &&
        !strstr(http->response.body, "</ETag>"))
        http->response.status = strstr(http->response.body, "StorageFull</Code>") ? 507 : 500;
    http->response.limit = s3_response_get_limit(http->response.status, http->response.body);
    if (!ckd_mul(&time_ns, http->response.date_header_s, NS_PER_S))
        store_record_storage_time(http->store, time_ns);
}

bool store_http_may_still_execute(const struct store_http_client *http)
{
    const struct store_http_response *response = &http->response;
    const struct store_kind_info *kind = http->store->kind;

    if (response->send_count > 1)
        return true;
    if (response->status == 0)
        return response->send_count > 0 || response->curl_result != CURLE_COULDNT_CONNECT;
    if (response->status < 500)
        return false;
    return !strstr(response->body, "<Code>") || (kind && kind->failed_writes_may_persist);
}

static bool is_transient_error(const struct store_http_client *http)
{
    const struct store_http_response *response = &http->response;

    if (response->status == 0)
        return response->curl_result != CURLE_OPERATION_TIMEDOUT;
    if (response->limit != S3_RESPONSE_NO_LIMIT)
        return response->limit == S3_RESPONSE_THROTTLED;
    return response->status == 409 || (response->status >= 500 && response->status != 501);
}

/* Waiting does not correct a certificate, or a response that is too large. */
static bool may_be_outage(const struct store_http_client *http)
{
    const struct store_http_response *response = &http->response;
    const CURLcode code = response->curl_result;

    if (response->status == 0)
        return code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_SSL_CACERT_BADFILE &&
               code != CURLE_WRITE_ERROR;
    return is_transient_error(http) || response->status == 408 ||
           (response->status == 400 && s3_response_has_code(response->body, "RequestTimeout"));
}

/* Returns true if the request waits for the end of an outage. */
static bool track_outage(struct store_http_client *http, unsigned attempt_count,
                         struct monotime retry_at)
{
    struct store *store = http->store;

    if (attempt_count == 1)
        http->first_failure_at = monotime_now();
    if (!may_be_outage(http)) {
        store->availability = STORE_AVAILABLE;
        return false;
    }
    if (monotime_since(http->first_failure_at, retry_at) > store->policy.tolerated_outage_ns)
        store->availability = STORE_UNAVAILABLE;
    else if (store->availability == STORE_AVAILABLE && attempt_count >= ATTEMPTS_MAX)
        store->availability = STORE_FAILING;
    return store->availability != STORE_UNAVAILABLE;
}

struct monotime store_http_get_retry_time(struct store_http_client *http, unsigned attempt_count,
                                          struct monotime give_up_at)
{
    const bool is_throttled = http->response.limit == S3_RESPONSE_THROTTLED;
    const unsigned attempts_max = is_throttled ? S3_RESPONSE_THROTTLED_ATTEMPTS_MAX : ATTEMPTS_MAX;
    curl_off_t retry_after_s = 0;

    if (is_throttled)
        curl_easy_getinfo(http->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    const struct monotime retry_at =
        monotime_add(monotime_now(), s3_response_get_retry_delay_ns(attempt_count, retry_after_s,
                                                                    randombytes_random()));
    if (monotime_is_deadline_reached(http->store->deadline, retry_at))
        return MONOTIME_NEVER;
    if (http->store->policy.tolerated_outage_ns > 0)
        return track_outage(http, attempt_count, retry_at) ? retry_at : MONOTIME_NEVER;
    if (!is_transient_error(http) || attempt_count >= attempts_max)
        return MONOTIME_NEVER;
    return monotime_is_deadline_reached(give_up_at, retry_at) ? MONOTIME_NEVER : retry_at;
}

/* A tolerated outage can outlast the caller's lock on another store, which on_progress() renews. */
static int wait_for_retry(struct store *store, struct monotime retry_at)
{
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(retry_at, monotime_now())) {
        store_sleep_until(monotime_min(retry_at, monotime_add(monotime_now(), NS_PER_S)));
        if (store->policy.tolerated_outage_ns > 0)
            r = store->on_progress(store->owner);
    }
    return r;
}

int store_http_perform(struct store_http_client *http, const struct store_http_request *request)
{
    struct monotime send_at = monotime_now();
    const struct monotime give_up_at = monotime_add(send_at, BLOCKING_RETRY_TIMEOUT_NS);

    http->has_pending_attempt = false;
    for (unsigned count = 1; send_at.ns != MONOTIME_NEVER.ns; count++) {
        int r = wait_for_retry(http->store, send_at);

        if (r == 0)
            r = store_http_prepare(http, request);
        if (r < 0)
            return r;
        http->store->request_count++;
        store_http_finish(http, curl_easy_perform(http->curl));
        http->has_pending_attempt |= store_http_may_still_execute(http);
        if (http->response.progress_error < 0)
            return http->response.progress_error;
        send_at = store_http_get_retry_time(http, count, give_up_at);
        if (request->is_single_attempt)
            break;
    }
    if (http->response.status != 0 && !is_transient_error(http))
        return 0;
    return store_http_set_error(http, request->key ? request->key : "the bucket",
                                request->body ? "written" : "read");
}

int store_http_put(struct store_http_client *http, const char *key, const char *content,
                   const char *condition)
{
    const struct store_http_response *response = &http->response;
    const int r = store_http_perform(
        http, &(struct store_http_request){"PUT", key, .body = content, .extra_header = condition});

    if (r < 0 || response->status == 200)
        return r;
    if (response->status == 412)
        return err_set(http->store->err, EBUSY,
                       "another garbage collector has taken the lock, or the storage failed while "
                       "the lock was written");
    if (response->status == 501 && condition) /* Swift. */
        return err_set(http->store->err, ENOLCK,
                       "the storage cannot provide a lock, because it has no conditional writes");
    const int error = store_http_set_error(http, key, "written");
    http->store->refuses_new_objects |= content[0] == '\0' && store_is_out_of_space(error);
    return error;
}

bool store_http_try_delete(struct store_http_client *http, const char *key, const char *version_id)
{
    const struct store_http_request request = {"DELETE", key,
                                               .query_parameter = {"versionId", version_id}};
    const struct err saved_err = *http->store->err;
    const int r = store_http_perform(http, &request);

    *http->store->err = saved_err;
    return r == 0 && http->response.status / 100 == 2;
}

bool store_http_is_not_found(const struct store_http_client *http)
{
    return http->response.status == 404 && s3_response_has_code(http->response.body, "NoSuchKey");
}

static int describe_failure(const struct store_http_client *http, const char *key,
                            const char *action)
{
    static const struct {
        int error;
        const char *explanation;
    } limits[] = {
        [S3_RESPONSE_NO_LIMIT] = {EIO, ""},
        [S3_RESPONSE_DRIVES_FULL] = {ENOSPC, "; the storage is full: enlarge its drives"},
        [S3_RESPONSE_QUOTA_REACHED] = {EDQUOT, "; the bucket's quota is reached: raise it"},
        [S3_RESPONSE_THROTTLED] = {EAGAIN, "; the storage is throttling: lower gc.rate"},
    };
    const struct store_http_response *response = &http->response;
    const struct s3_response_code code = s3_response_get_code(response->body);

    if (response->status == 0)
        return err_set(
            http->store->err, response->curl_result == CURLE_OPERATION_TIMEDOUT ? ETIME : EIO,
            "%s cannot be %s: %s", key, action, curl_easy_strerror(response->curl_result));
    /* Report only the S3 error code, because the error message may contain the access key. */
    return err_set(http->store->err, limits[response->limit].error,
                   "%s cannot be %s: status %ld%s%s%s", key, action, response->status,
                   code.text[0] ? " " : "", code.text, limits[response->limit].explanation);
}

void store_http_fini(struct store_http_client *http)
{
    curl_easy_cleanup(http->curl);
    curl_slist_free_all(http->headers);
    free(http->response.body);
}

int store_http_set_error(const struct store_http_client *http, const char *key, const char *action)
{
    const struct store *store = http->store;
    const int r = describe_failure(http, key, action);

    return store->route ? err_set(store->err, -r, "%s (with %s)", store->err->text, store->route)
                        : r;
}
