/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/copy.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define PART_BYTES_MIN       ((uint64_t)32 * 1024 * 1024)
#define PARTS_MAX            1024 /* S3 allows objects of 5 TiB, and parts of 5 GiB. */
#define PART_ELEMENT_BYTES   (STORE_HEADER_VALUE_BYTES + 64)
#define COPY_BYTES_PER_S_MIN (1024 * 1024)
#define EXTRA_TIMEOUT_MAX_S  86400

static int send_request(struct store_http_client *http, const struct store_http_request *request)
{
    int r = store_wait_for_turn(http->store);

    if (r == 0)
        r = store_http_perform(http, request);
    if (r < 0 || http->response.status == 200)
        return r;
    r = store_http_set_error(http, request->key, "written as a copy");
    return store_http_is_not_found(http) ? -ENOENT : r;
}

static int read_element(const struct store_http_client *http, const char *name, char *ret_text,
                        size_t size_bytes)
{
    return store_page_read_element(http->response.body, name, ret_text, size_bytes)
               ? 0
               : err_set(http->store->err, EBADMSG, "the storage's response to a copy has no %s",
                         name);
}

static int64_t get_extra_timeout_ns(uint64_t size_bytes)
{
    return (int64_t)MIN(size_bytes / COPY_BYTES_PER_S_MIN + 1, (uint64_t)EXTRA_TIMEOUT_MAX_S) *
           NS_PER_S;
}

int store_copy_begin_upload(struct store_http_client *http, struct store_upload *upload)
{
    const struct store_http_request request = {"POST", upload->key,
                                               .query_parameter = {"uploads", ""}, .body = ""};
    const int r = send_request(http, &request);

    upload->begun_s = http->response.date_header_s;
    return r < 0 ? r : read_element(http, "UploadId", upload->id, sizeof(upload->id));
}

/* An earlier attempt may have completed the upload, and only its response was lost. */
static bool is_already_completed(struct store_http_client *http, const struct store_upload *upload)
{
    const struct store_http_request request = {"HEAD", .key = upload->key};

    /* Amazon S3 dates the object from the start of the upload, just before that response. */
    return http->store->policy.tolerated_outage_ns > 0 && http->response.status == 404 &&
           store_http_perform(http, &request) == 0 && http->response.status == 200 &&
           http->response.last_modified_s >= upload->begun_s - 1;
}

static bool is_refused(const struct store_http_response *response)
{
    return response->status / 100 == 4 || response->status == 507;
}

int store_copy_complete_upload(struct store_http_client *http, struct store_upload *upload,
                               uint64_t size_bytes)
{
    const size_t list_bytes = (upload->part_count + 1) * PART_ELEMENT_BYTES;
    CLEANUP(cleanup_free_string) char *body = malloc(list_bytes);

    if (!body)
        return err_set(http->store->err, ENOMEM, "out of memory");
    struct strbuf list = strbuf_from_buffer(body, list_bytes);
    strbuf_add(&list, "<CompleteMultipartUpload>");
    for (size_t i = 0; i < upload->part_count; i++)
        strbuf_format(&list, "<Part><PartNumber>%zu</PartNumber><ETag>%s</ETag></Part>", i + 1,
                      upload->etags[i]);
    strbuf_add(&list, "</CompleteMultipartUpload>");
    const struct store_http_request request = {
        "POST", upload->key, .query_parameter = {"uploadId", upload->id}, .body = body,
        .extra_timeout_ns = get_extra_timeout_ns(size_bytes)};
    const int r = send_request(http, &request);
    upload->may_be_completing = !is_refused(&http->response) || http->has_pending_attempt;
    return r < 0 && is_already_completed(http, upload) ? 0 : r;
}

void store_copy_abort_upload(struct store_http_client *http, const struct store_upload *upload)
{
    const struct store_http_request request = {"DELETE", upload->key,
                                               .query_parameter = {"uploadId", upload->id}};
    const struct err cause = *http->store->err;

    /*
     * In Garage, an abort overrides a running completion, which still displaces the key's previous
     * object. The parts are therefore left to the cleanup of abandoned uploads.
     */
    if (upload->may_be_completing)
        return;
    (void)store_http_perform(http, &request);
    *http->store->err = cause;
}

static int fill_upload(struct store_http_client *http, struct store_http_request request,
                       uint64_t size_bytes, struct store_upload *upload)
{
    const uint64_t part_bytes = MAX(PART_BYTES_MIN, (size_bytes + PARTS_MAX - 1) / PARTS_MAX);
    char range[80], number[24];

    request.extra_header = range;
    request.query_parameter = (struct s3_parameter){"uploadId", upload->id};
    request.more_parameters[0] = (struct s3_parameter){"partNumber", number};
    for (uint64_t offset = 0; offset < size_bytes; offset += part_bytes) {
        snprintf(number, sizeof(number), "%zu", upload->part_count + 1);
        snprintf(range, sizeof(range), "x-amz-copy-source-range: bytes=%" PRIu64 "-%" PRIu64,
                 offset, MIN(offset + part_bytes, size_bytes) - 1);
        int r = send_request(http, &request);
        if (r == 0)
            r = read_element(http, "ETag", upload->etags[upload->part_count++],
                             sizeof(upload->etags[0]));
        if (r < 0)
            return r;
    }
    return store_copy_complete_upload(http, upload, size_bytes);
}

static int copy_in_parts(struct store_http_client *http, struct store_http_request request,
                         uint64_t size_bytes)
{
    struct store_upload *upload = calloc(1, sizeof(*upload) + PARTS_MAX * sizeof(upload->etags[0]));

    if (!upload)
        return err_set(http->store->err, ENOMEM, "out of memory");
    snprintf(upload->key, sizeof(upload->key), "%s", request.key);
    int r = store_copy_begin_upload(http, upload);
    if (r == 0) {
        r = fill_upload(http, request, size_bytes, upload);
        if (r < 0) /* The parts take space until the upload is aborted. */
            store_copy_abort_upload(http, upload);
    }
    free(upload);
    return r;
}

/* Amazon S3 and Ceph limit a single copy to 5 GiB. Without a limit, one copy is much cheaper. */
static bool is_rejected_as_too_large(const struct store_http_response *response)
{
    return response->status == 400 && (s3_response_has_code(response->body, "EntityTooLarge") ||
                                       s3_response_has_code(response->body, "InvalidRequest"));
}

int store_copy_object(struct store_http_client *http, const char *source_key,
                      const char *target_key, uint64_t size_bytes)
{
    char path[S3_NAME_BYTES + 2 * STORE_KEY_BYTES], source[3 * sizeof(path)];
    struct strbuf encoded = strbuf_from_buffer(source, sizeof(source));
    const struct store_http_request request = {"PUT", target_key, .body = "", .copy_source = source,
                                               .extra_timeout_ns =
                                                   get_extra_timeout_ns(size_bytes)};

    if (strbuf_format_exact(path, sizeof(path), "/%s/%s%s", http->store->bucket,
                            http->store->prefix, source_key) < 0)
        return err_set(http->store->err, ENAMETOOLONG, "an object key is too long");
    strbuf_add_percent_encoded(&encoded, path, strlen(path), "/");
    http->response.status = 0;
    const int r = send_request(http, &request);
    return size_bytes > 0 && is_rejected_as_too_large(&http->response)
               ? copy_in_parts(http, request, size_bytes)
               : r;
}
