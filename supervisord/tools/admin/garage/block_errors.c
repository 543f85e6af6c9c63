/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/block_errors.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/tools/admin/garage/reader.h"

/* After this many confirmed blocks, the other referenced ones are counted without more requests. */
#define CONFIRMED_BLOCKS_MAX 20
/* Garage flushes its database for each retried block, and a call must end within its timeout. */
#define RETRIES_PER_CALL 200U

static int check_reference(const struct admin_api *api, struct json_object *reference,
                           bool *ret_is_needed, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *answer = NULL;
    struct json_object *object =
        admin_reader_get(admin_reader_get(reference, "backlink"), "object");
    const char *bucket = admin_reader_get_text(object, "bucketId");
    const char *key = admin_reader_get_text(object, "key");
    char text[ADMIN_API_CALL_BYTES];
    struct strbuf call = strbuf_from_buffer(text, sizeof(text));

    *ret_is_needed = strstr(key, "/v2/blobs/") != NULL;
    strbuf_format(&call, "InspectObject?bucketId=%s&key=", bucket);
    for (const char *c = key; *c != '\0'; c++)
        strbuf_format(&call, ascii_is_alnum_or(*c, "/") ? "%c" : "%%%02X", (unsigned char)*c);
    if (!*ret_is_needed || !digest_is_valid(bucket) || call.is_truncated)
        return 0;
    const int r = admin_api_call(api, text, NULL, &answer, err);
    *ret_is_needed =
        admin_reader_has_complete_version(answer, admin_reader_get_text(reference, "versionId"));
    return r == -ENOENT ? 0 : r;
}

static int check_block(const struct admin_api *api, const char *server_id, const char *hash,
                       bool *ret_is_needed, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *info = NULL;
    char body[DIGEST_TEXT_BYTES + 32];

    if (!digest_is_valid(hash))
        return err_set(err, EPROTO, "Garage lists a block error without a valid hash");
    snprintf(body, sizeof(body), "{\"blockHash\":\"%.64s\"}", hash);
    int r = admin_api_call_server(
        api, (struct admin_api_server_call){"GetBlockInfo", server_id, body}, &info, err);
    struct json_object *references = admin_reader_get(info, "versions");

    *ret_is_needed = false;
    for (size_t i = 0; r == 0 && !*ret_is_needed && i < admin_reader_count(references); i++)
        r = check_reference(api, json_object_array_get_idx(references, i), ret_is_needed, err);
    return r;
}

static int list_errors(const struct admin_api *api, const char *server_id,
                       struct json_object **ret_errors, struct err *err)
{
    return admin_api_call_server(
        api, (struct admin_api_server_call){"ListBlockErrors", server_id, NULL}, ret_errors, err);
}

static int request_retry(const struct admin_api *api, const char *server_id, const char *body,
                         struct err *err)
{
    return admin_api_call_server(
        api, (struct admin_api_server_call){"RetryBlockResync", server_id, body}, NULL, err);
}

static int retry_batch(const struct admin_api *api, const char *server_id,
                       struct json_object *errors, size_t first, struct err *err)
{
    const size_t end = MIN(first + RETRIES_PER_CALL, admin_reader_count(errors));
    char text[RETRIES_PER_CALL * (DIGEST_TEXT_BYTES + 3) + 32];
    struct strbuf body = strbuf_from_buffer(text, sizeof(text));

    strbuf_add(&body, "{\"blockHashes\":[");
    for (size_t i = first; i < end; i++) {
        const char *hash = admin_reader_get_text(json_object_array_get_idx(errors, i), "blockHash");

        if (!digest_is_valid(hash))
            return err_set(err, EPROTO, "Garage lists a block error without a valid hash");
        strbuf_format(&body, "%s\"%s\"", i > first ? "," : "", hash);
    }
    strbuf_add(&body, "]}");
    return request_retry(api, server_id, text, err);
}

int admin_block_errors_retry(const struct admin_api *api, const char *server_id,
                             uint64_t error_count, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *errors = NULL;

    if (error_count == 0 || error_count > ADMIN_BLOCK_ERRORS_LISTED_MAX)
        return 0;
    if (error_count <= RETRIES_PER_CALL)
        return request_retry(api, server_id, "{\"all\":true}", err);
    int r = list_errors(api, server_id, &errors, err);
    for (size_t i = 0; r == 0 && i < admin_reader_count(errors); i += RETRIES_PER_CALL)
        r = retry_batch(api, server_id, errors, i, err);
    return r;
}

int admin_block_errors_count(const struct admin_api *api, const char *server_id,
                             uint64_t error_count, uint32_t *ret_count, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *errors = NULL;

    if (error_count == 0 || error_count > ADMIN_BLOCK_ERRORS_LISTED_MAX) {
        *ret_count = (uint32_t)MIN(error_count, UINT32_MAX);
        return 0;
    }
    int r = list_errors(api, server_id, &errors, err);
    *ret_count = 0;
    for (size_t i = 0; r == 0 && i < admin_reader_count(errors); i++) {
        struct json_object *error = json_object_array_get_idx(errors, i);
        bool is_needed = admin_reader_get_number(error, "refcount") > 0;

        if (is_needed && *ret_count < CONFIRMED_BLOCKS_MAX)
            r = check_block(api, server_id, admin_reader_get_text(error, "blockHash"), &is_needed,
                            err);
        *ret_count += is_needed;
    }
    return r;
}
