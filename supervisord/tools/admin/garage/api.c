/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/api.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/net/http_client.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/garage/reader.h"
#include "supervisord/tools/admin/garage/version.h"

#define TIMEOUT_S        30L
#define ANSWER_BYTES_MAX (16 * 1024 * 1024)
#define BODY_BYTES       (ADMIN_LAYOUT_SERVERS_MAX * 256)

void admin_api_free_answer(struct json_object **answer)
{
    json_object_put(*answer);
    *answer = NULL;
}

bool admin_api_is_port_open(const char *host, uint16_t port)
{
    char url[ADMIN_API_CALL_BYTES];
    const struct http_client_request request = {.url = url, .timeout_s = 2, .connects_only = true};
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    struct err ignored_err;

    snprintf(url, sizeof(url), strchr(host, ':') ? "http://[%s]:%d" : "http://%s:%d", host, port);
    return http_client_send(&request, &response, &ignored_err) == 0;
}

static int fail(struct err *err, int code, const char *call, const char *message)
{
    const int r =
        err_set(err, code, "Garage refused %.*s: %s", (int)strcspn(call, "?"), call, message);

    for (char *c = err->text; *c != '\0'; c++)
        if ((unsigned char)*c < ' ')
            *c = ' ';
    return r;
}

/* `call` may also be an absolute path. The caller always frees the response. */
static int send_call(const struct admin_api *api, const char *call, const char *body,
                     struct http_client_response *ret_response, struct err *err)
{
    char url[ADMIN_API_CALL_BYTES + 32];
    const struct http_client_request request = {.url = url,
                                                .body = body,
                                                .token = api->token,
                                                .timeout_s = TIMEOUT_S,
                                                .response_bytes_max = ANSWER_BYTES_MAX};

    snprintf(url, sizeof(url), "http://127.0.0.1:%d%s%s", MANAGED_STORE_ADMIN_PORT,
             call[0] == '/' ? "" : "/v2/", call);
    if (http_client_send(&request, ret_response, err) == 0)
        return 0;
    if (ret_response->result == CURLE_WRITE_ERROR)
        return err_set(err, EMSGSIZE, "Garage's answer to %.*s is too long",
                       (int)strcspn(call, "?"), call);
    return err_set(err, ECONNREFUSED,
                   "this node's storage server does not answer (%s); see journalctl -u garage",
                   curl_easy_strerror(ret_response->result));
}

int admin_api_get_counts(const struct admin_api *api, struct admin_api_counts *ret_counts,
                         struct err *err)
{
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    const int r = send_call(api, "/metrics", NULL, &response, err);

    if (r < 0)
        return r;
    const char *text = response.body;
    ret_counts->block_count = admin_reader_get_metric(text, "block_rc_size", "");
    ret_counts->corrupt_block_count = admin_reader_get_metric(text, "block_corruption_count", "");
    ret_counts->object_count = admin_reader_get_metric(text, "table_size", "table_name=\"object\"");
    ret_counts->is_patched = admin_version_names_patched_build(text); /* In build_info. */
    return 0;
}

int admin_api_call(const struct admin_api *api, const char *call, const char *body,
                   struct json_object **ret_answer, struct err *err)
{
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    const int r = send_call(api, call, body, &response, err);

    if (r < 0)
        return r;
    CLEANUP(admin_api_free_answer) struct json_object *answer = json_tokener_parse(response.body);
    if (response.status / 100 != 2)
        return fail(err, response.status == 404 ? ENOENT : EIO, call,
                    admin_reader_get_text(answer, "message"));
    if (ret_answer)
        *ret_answer = json_object_get(answer);
    return 0;
}

int admin_api_call_server(const struct admin_api *api, struct admin_api_server_call request,
                          struct json_object **ret_answer, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *answer = NULL;
    const char *call = request.call, *id = request.id;
    struct json_object *part;
    char line[ADMIN_API_CALL_BYTES];

    snprintf(line, sizeof(line), "%s?node=%s", call, id);
    const int r = admin_api_call(api, line, request.body, &answer, err);
    if (r < 0)
        return r;
    if (!json_object_object_get_ex(admin_reader_get(answer, "success"), id, &part))
        return fail(err, EIO, call, admin_reader_get_text(admin_reader_get(answer, "error"), id));
    if (ret_answer)
        *ret_answer = json_object_get(part);
    return 0;
}

static int get_own_id(const struct admin_api *api, char id[ADMIN_LAYOUT_ID_BYTES], struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *answer = NULL;
    const int r = admin_api_call(api, "GetNodeInfo?node=self", NULL, &answer, err);
    struct json_object *servers = admin_reader_get(answer, "success");

    if (r < 0)
        return r;
    if (!json_object_is_type(servers, json_type_object) || json_object_object_length(servers) != 1)
        return err_set(err, EPROTO, "Garage does not report its ID");
    const struct json_object_iterator first = json_object_iter_begin(servers);
    snprintf(id, ADMIN_LAYOUT_ID_BYTES, "%s", json_object_iter_peek_name(&first));
    return 0;
}

static int get_bucket(const struct admin_api *api, const char *name,
                      struct json_object **ret_answer, struct err *err)
{
    char call[ADMIN_API_CALL_BYTES];

    snprintf(call, sizeof(call), "GetBucketInfo?globalAlias=%.63s", name);
    return admin_api_call(api, call, NULL, ret_answer, err);
}

int admin_api_get_status(const struct admin_api *api, const char *bucket,
                         struct admin_layout_status *ret_status, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *status = NULL;
    CLEANUP(admin_api_free_answer) struct json_object *history = NULL;
    CLEANUP(admin_api_free_answer) struct json_object *info = NULL;
    int r = get_own_id(api, ret_status->own_id, err);

    if (r == 0)
        r = admin_api_call(api, "GetClusterStatus", NULL, &status, err);
    if (r == 0)
        r = admin_api_call(api, "GetClusterLayoutHistory", NULL, &history, err);
    if (r < 0)
        return r;
    if (!admin_reader_read_status(status, ret_status))
        return err_set(err, EPROTO, "Garage's status is malformed, or a zone has an unusual name");
    struct json_object *versions = admin_reader_get(history, "versions");
    ret_status->is_acknowledged = admin_reader_get_number(history, "minAck") == ret_status->version;
    ret_status->is_moving = false;
    for (size_t i = 0; i < admin_reader_count(versions); i++)
        ret_status->is_moving |=
            strcmp(admin_reader_get_text(json_object_array_get_idx(versions, i), "status"),
                   "Draining") == 0;
    /* The size only refines a check, and is unknown while the storage lacks its quorum. */
    if (bucket && ret_status->version > 0)
        (void)get_bucket(api, bucket, &info, err);
    ret_status->stored_bytes = admin_reader_get_number(info, "bytes");
    return 0;
}

int admin_api_apply_layout(const struct admin_api *api, const struct admin_layout_record *record,
                           const struct admin_layout_status *status, struct err *err)
{
    char body[BODY_BYTES];
    struct strbuf roles = strbuf_from_buffer(body, sizeof(body));
    const char *separator = "";

    strbuf_add(&roles, "{\"roles\":[");
    for (size_t i = 0; i < record->role_count; i++, separator = ",")
        strbuf_format(&roles, "%s{\"id\":\"%s\",\"zone\":\"%s\",\"capacity\":%llu,\"tags\":[]}",
                      separator, record->roles[i].id, record->roles[i].node,
                      (unsigned long long)record->roles[i].capacity_bytes);
    for (size_t i = 0; i < status->server_count; i++) {
        const struct admin_layout_role *role = &status->servers[i].role;

        if (role->node[0] != '\0' && !admin_layout_find_role(record, role->id))
            strbuf_format(&roles, ",{\"id\":\"%s\",\"remove\":true}", role->id);
    }
    strbuf_add(&roles, "]}");
    int r = admin_api_call(api, "RevertClusterLayout", "", NULL, err);
    if (r == 0)
        r = admin_api_call(api, "UpdateClusterLayout", body, NULL, err);
    snprintf(body, sizeof(body), "{\"version\":%llu}", (unsigned long long)record->version);
    return r < 0 ? r : admin_api_call(api, "ApplyClusterLayout", body, NULL, err);
}

static bool is_plain_word(const char *text)
{
    size_t length = 0;

    while (ascii_is_alnum_or(text[length], ".-"))
        length++;
    return length > 0 && length < ADMIN_API_SECRET_BYTES && text[length] == '\0';
}

int admin_api_create_bucket(const struct admin_api *api, const struct admin_api_bucket *bucket,
                            struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *info = NULL;
    char text[ADMIN_API_CALL_BYTES];

    if (!is_plain_word(bucket->name) || !is_plain_word(bucket->access_key) ||
        !is_plain_word(bucket->secret_key))
        return err_set(err, EINVAL, "config.yml has a bucket or a key that Garage does not accept");
    snprintf(text, sizeof(text), "GetKeyInfo?id=%s", bucket->access_key);
    int r = admin_api_call(api, text, NULL, NULL, err);
    snprintf(text, sizeof(text),
             "{\"name\":\"%s\",\"accessKeyId\":\"%s\",\"secretAccessKey\":\"%s\"}", bucket->name,
             bucket->access_key, bucket->secret_key);
    if (r == -ENOENT)
        r = admin_api_call(api, "ImportKey", text, NULL, err);
    explicit_bzero(text, sizeof(text));
    if (r < 0)
        return r;
    snprintf(text, sizeof(text), "{\"globalAlias\":\"%s\"}", bucket->name);
    r = get_bucket(api, bucket->name, &info, err);
    if (r == -ENOENT)
        r = admin_api_call(api, "CreateBucket", text, &info, err);
    if (r == 0 && !is_plain_word(admin_reader_get_text(info, "id")))
        return err_set(err, EPROTO, "Garage does not report the bucket's ID");
    snprintf(text, sizeof(text),
             "{\"bucketId\":\"%.64s\",\"accessKeyId\":\"%s\",\"permissions\":{\"read\":true,"
             "\"write\":true}}",
             admin_reader_get_text(info, "id"), bucket->access_key);
    return r < 0 ? r : admin_api_call(api, "AllowBucketKey", text, NULL, err);
}

int admin_api_find_bucket(const struct admin_api *api, const char *name, struct err *err)
{
    return get_bucket(api, name, NULL, err);
}

static int delete_object(const struct admin_api *api, const char *call, struct json_object *object,
                         struct err *err)
{
    const char *id = admin_reader_get_text(object, "id");
    char line[ADMIN_API_CALL_BYTES];

    if (!is_plain_word(id))
        return err_set(err, EPROTO, "Garage reports no ID for %s", call);
    snprintf(line, sizeof(line), "%s?id=%s", call, id);
    return admin_api_call(api, line, "", NULL, err);
}

int admin_api_delete_keys(const struct admin_api *api, const char *bucket, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *keys = NULL;
    int r = admin_api_call(api, "ListKeys", NULL, &keys, err);

    for (size_t i = 0; r == 0 && i < admin_reader_count(keys); i++) {
        struct json_object *key = json_object_array_get_idx(keys, i);

        if (strcmp(admin_reader_get_text(key, "name"), bucket) == 0)
            r = delete_object(api, "DeleteKey", key, err);
    }
    return r;
}

static int abort_uploads(const struct admin_api *api, struct json_object *bucket, uint32_t age_s,
                         struct err *err)
{
    char body[ADMIN_API_CALL_BYTES];

    snprintf(body, sizeof(body), "{\"bucketId\":\"%.64s\",\"olderThanSecs\":%" PRIu32 "}",
             admin_reader_get_text(bucket, "id"), age_s);
    return admin_api_call(api, "CleanupIncompleteUploads", body, NULL, err);
}

static int check_aborts_are_safe(const struct admin_api *api, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *status = NULL;
    const int r = admin_api_call(api, "GetClusterStatus", NULL, &status, err);

    if (r == 0 && admin_reader_may_have_stuck_server(status))
        return err_set(err, EPERM,
                       "Garage before " MANAGED_STORE_SAFE_VERSION
                       " could abort a finished upload; upgrade the storage");
    return r;
}

int admin_api_abort_uploads(const struct admin_api *api, const char *bucket, uint32_t age_s,
                            struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *info = NULL;

    if (!is_plain_word(bucket))
        return err_set(err, EINVAL, "config.yml has a bucket that Garage does not accept");
    int r = get_bucket(api, bucket, &info, err);
    /* Garage would scan the whole bucket. */
    if (r < 0 || admin_reader_get_number(info, "unfinishedUploads") == 0)
        return r;
    r = check_aborts_are_safe(api, err);
    return r < 0 ? r : abort_uploads(api, info, age_s, err);
}

int admin_api_delete_bucket(const struct admin_api *api, const char *name, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *info = NULL;
    int r = get_bucket(api, name, &info, err);

    if (r == 0)
        r = abort_uploads(api, info, 0, err);
    return r < 0 ? r : delete_object(api, "DeleteBucket", info, err);
}
