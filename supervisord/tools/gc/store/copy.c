/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/store/copy.h"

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
#define PART_LIST_BYTES      ((size_t)PARTS_MAX * (GC_STORE_HEADER_VALUE_BYTES + 64))
#define COPY_BYTES_PER_S_MIN (1024 * 1024)
#define EXTRA_TIMEOUT_MAX_S  86400

static int send_request(struct gc_http_client *http, const struct gc_http_request *request)
{
    int r = gc_store_wait_for_turn(http->store);

    if (r == 0)
        r = gc_http_perform(http, request);
    if (r < 0 || http->response.status == 200)
        return r;
    r = gc_http_set_error(http, request->key, "written as a copy");
    return gc_http_is_not_found(http) ? -ENOENT : r;
}

static int read_element(const struct gc_http_client *http, const char *name, char *ret_text,
                        size_t size_bytes)
{
    return gc_page_read_element(http->response.body, name, ret_text, size_bytes)
               ? 0
               : err_set(http->store->err, EBADMSG, "the storage's response to a copy has no %s",
                         name);
}

/* Copies each part, and appends its element of the CompleteMultipartUpload request to `list`. */
static int copy_parts(struct gc_http_client *http, struct gc_http_request request,
                      uint64_t size_bytes, struct strbuf *list)
{
    const uint64_t part_bytes = MAX(PART_BYTES_MIN, (size_bytes + PARTS_MAX - 1) / PARTS_MAX);
    char range[80], number[24], etag[GC_STORE_HEADER_VALUE_BYTES];

    request.extra_header = range;
    request.more_parameters[0] = (struct s3_parameter){"partNumber", number};
    for (uint64_t offset = 0; offset < size_bytes; offset += part_bytes) {
        snprintf(number, sizeof(number), "%" PRIu64, offset / part_bytes + 1);
        snprintf(range, sizeof(range), "x-amz-copy-source-range: bytes=%" PRIu64 "-%" PRIu64,
                 offset, MIN(offset + part_bytes, size_bytes) - 1);
        int r = send_request(http, &request);
        if (r == 0)
            r = read_element(http, "ETag", etag, sizeof(etag));
        if (r < 0)
            return r;
        strbuf_format(list, "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag></Part>", number,
                      etag);
    }
    return 0;
}

static int fill_upload(struct gc_http_client *http, struct gc_http_request request,
                       uint64_t size_bytes)
{
    CLEANUP(cleanup_free_string) char *body = malloc(PART_LIST_BYTES);

    if (!body)
        return err_set(http->store->err, ENOMEM, "out of memory");
    struct strbuf list = strbuf_from_buffer(body, PART_LIST_BYTES);
    strbuf_add(&list, "<CompleteMultipartUpload>");
    int r = copy_parts(http, request, size_bytes, &list);
    strbuf_add(&list, "</CompleteMultipartUpload>");
    request.method = "POST";
    request.body = body;
    request.copy_source = NULL;
    return r < 0 ? r : send_request(http, &request);
}

static int copy_in_parts(struct gc_http_client *http, struct gc_http_request request,
                         uint64_t size_bytes)
{
    char id[GC_PAGE_UPLOAD_ID_BYTES];
    int r = send_request(http,
                         &(struct gc_http_request){"POST", request.key,
                                                   .query_parameter = {"uploads", ""}, .body = ""});

    if (r == 0)
        r = read_element(http, "UploadId", id, sizeof(id));
    if (r < 0)
        return r;
    request.query_parameter = (struct s3_parameter){"uploadId", id};
    r = fill_upload(http, request, size_bytes);
    if (r < 0) { /* The parts take space until the upload is aborted. */
        const struct err cause = *http->store->err;

        (void)gc_http_perform(
            http, &(struct gc_http_request){"DELETE", request.key,
                                            .query_parameter = request.query_parameter});
        *http->store->err = cause;
    }
    return r;
}

/* Amazon S3 and Ceph limit a single copy to 5 GiB. Without a limit, one copy is much cheaper. */
static bool is_rejected_as_too_large(const struct gc_http_response *response)
{
    return response->status == 400 && (s3_response_has_code(response->body, "EntityTooLarge") ||
                                       s3_response_has_code(response->body, "InvalidRequest"));
}

int gc_copy_object(struct gc_http_client *http, const char *source_key, const char *target_key,
                   uint64_t size_bytes)
{
    char path[S3_NAME_BYTES + 2 * GC_KEY_BYTES], source[3 * sizeof(path)];
    struct strbuf encoded = strbuf_from_buffer(source, sizeof(source));
    const int64_t extra_s =
        (int64_t)MIN(size_bytes / COPY_BYTES_PER_S_MIN + 1, (uint64_t)EXTRA_TIMEOUT_MAX_S);
    const struct gc_http_request request = {"PUT", target_key, .body = "", .copy_source = source,
                                            .extra_timeout_ns = extra_s * NS_PER_S};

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
