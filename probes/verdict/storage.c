/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Evaluates the object storage probes: reading from and writing to a bucket, and the health endpoints
 * of MinIO and Garage.
 *
 * A "no such key" error proves that the storage is readable. A write that times out is
 * inconclusive, because one unreachable MinIO server delays all writes of an otherwise healthy
 * MinIO cluster. Sources: the S3 API, "Error responses"; MinIO's cmd/api-errors.go; Ceph's
 * rgw_common.cc.
 */
#include <string.h>

#include "base/macro.h"
#include "base/net/s3_response.h"
#include "base/strbuf.h"
#include "probes/request.h"
#include "probes/verdict/observation.h"
#include "probes/verdict/outcome.h"

/* Explanations of S3 error codes. */
static const struct {
    const char *code, *description;
} error_descriptions[] = {
    {"NoSuchKey", ""},
    {"NoSuchBucket", "the bucket does not exist"},
    {"SlowDown", "the storage is throttling requests or has lost quorum"},
    {"SlowDownRead", "not enough drives to read"},
    {"SlowDownWrite", "not enough drives to write"},
    {"ServiceUnavailable", "the storage is not ready"},
    {"ServerBusy", "the storage is overloaded"},
    {"TooManyRequests", "the storage is overloaded"},
    {"RequestTimeout", "the storage timed out locking the object"},
    {"XMinioServerNotInitialized", "the storage is starting"},
    {"XMinioIAMNotInitialized", "the storage is starting"},
    {"XMinioBucketMetadataNotInitialized", "the storage is starting"},
    {"XMinioStorageFull", "the storage is full"},
    {"RequestTimeTooSkewed", "clock skew between this node and the storage"},
    {"SignatureDoesNotMatch", "the secret key is wrong"},
    {"InvalidAccessKeyId", "the access key is unknown"},
    {"AccessDenied", "the key lacks permission"},
    {"AuthorizationHeaderMalformed", "the region is probably wrong"},
    {"PermanentRedirect", "the bucket is in another region"},
};

/*
 * Returns the explanation of an S3 error code, or "". A code that fills its buffer may be
 * truncated, so it is also matched as a prefix.
 */
static const char *describe_error_code(const char *code)
{
    for (size_t i = 0; i < ARRAY_SIZE(error_descriptions); i++)
        if (strcmp(error_descriptions[i].code, code) == 0 ||
            (strlen(code) == PROBE_REPLY_HEADER_VALUE_BYTES - 1 &&
             string_has_prefix(error_descriptions[i].code, code)))
            return error_descriptions[i].description;
    return "";
}

/* The error code is in the body or, in MinIO's response to HEAD, in a header. */
static const char *get_error_code(const struct probe_reply *reply,
                                  char code[PROBE_REPLY_HEADER_VALUE_BYTES])
{
    return probe_reply_get_s3_error(reply, code) ? code : reply->minio_error_code;
}

static void copy_body(const struct probe_reply *reply,
                      char ret_body[PROBE_REPLY_BODY_PREFIX_BYTES + 1])
{
    memcpy(ret_body, reply->body_prefix, reply->body_prefix_bytes);
    ret_body[reply->body_prefix_bytes] = '\0';
}

static enum s3_response_limit get_limit(const struct probe_reply *reply)
{
    char body[PROBE_REPLY_BODY_PREFIX_BYTES + 1];

    copy_body(reply, body);
    return s3_response_get_limit(reply->status, body);
}

static void append_error_code(struct probe_verdict *verdict, const struct probe_reply *reply)
{
    char code_buffer[PROBE_REPLY_HEADER_VALUE_BYTES];
    const char *const code = get_error_code(reply, code_buffer);
    const char *const description = get_limit(reply) == S3_RESPONSE_QUOTA_REACHED
                                        ? "the quota is exceeded"
                                        : describe_error_code(code);

    if (code[0] != '\0') {
        verdict->cause_text_offset = strlen(verdict->text) + strlen(", ");
        probe_outcome_append_message(verdict, ", %s", probe_outcome_sanitize_text(code).text);
    }
    if (description[0] != '\0')
        probe_outcome_append_message(verdict, ": %s", description);
}

/*
 * Returns true if the read succeeded or the object does not exist. A response to HEAD has no body
 * that distinguishes a missing object from a missing bucket.
 */
static bool read_succeeded(const struct probe_params *params, const struct probe_reply *reply,
                           const char *code)
{
    if (reply->status == 200)
        return true;
    return reply->status == 404 && !reply->is_html &&
           (strcmp(code, "NoSuchKey") == 0 ||
            (code[0] == '\0' && params->method == PROBE_METHOD_HEAD));
}

/*
 * Evaluates an S3 error response, and returns whether the tested operation (read or write) works.
 * Rejected credentials are inconclusive unless the probe uses the registry's own credentials. A
 * clock skew error always counts as a failure, because the registry uses the same clock as the
 * probe.
 */
static enum probe_storage_access
evaluate_error_response(const struct probe_observation *observation, const char *code,
                        struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;
    const bool uses_registry_credentials = observation->params->registry_config_path[0] != '\0';
    const bool is_denied =
        reply->status == 401 ||
        (reply->status == 403 && get_limit(reply) != S3_RESPONSE_QUOTA_REACHED) ||
        strcmp(code, "AuthorizationHeaderMalformed") == 0 || strcmp(code, "PermanentRedirect") == 0;

    if (is_denied && !uses_registry_credentials && strcmp(code, "RequestTimeTooSkewed") != 0) {
        (void)probe_outcome_set_unknown(verdict, PROBE_REASON_ACCESS_DENIED, "");
        return PROBE_STORAGE_ACCESS_UNKNOWN;
    }
    (void)probe_outcome_set_failure(
        verdict, is_denied ? PROBE_REASON_ACCESS_DENIED : PROBE_REASON_BAD_STATUS, "");
    return PROBE_STORAGE_ACCESS_FAILS;
}

/* Returns true if the response is not from S3 storage, which would send an S3 error code. */
static bool is_non_s3_response(const struct probe_reply *reply, const char *code)
{
    return reply->is_html || (reply->status >= 300 && reply->status < 500 && code[0] == '\0');
}

static bool evaluate_s3_read(const struct probe_observation *observation,
                             struct probe_verdict *verdict)
{
    const struct probe_params *const params = observation->params;
    char code_buffer[PROBE_REPLY_HEADER_VALUE_BYTES];
    const char *const code = get_error_code(observation->reply, code_buffer);
    const bool is_ok = read_succeeded(params, observation->reply, code);

    if (is_ok && params->bucket.write_key[0] != '\0') {
        verdict->next_step = PROBE_STEP_S3_WRITE;
        return false;
    }
    if (!is_ok && params->method == PROBE_METHOD_GET &&
        is_non_s3_response(observation->reply, code))
        return probe_outcome_fail_as_wrong_server(verdict, observation->reply, "an S3 response");
    probe_outcome_append_status(verdict, observation);
    append_error_code(verdict, observation->reply);
    verdict->read_access =
        is_ok ? PROBE_STORAGE_ACCESS_WORKS : evaluate_error_response(observation, code, verdict);
    return is_ok ? probe_outcome_set_success(verdict, "") : true;
}

/* Appends the result of the preceding successful read, such as "read 200 in 5 ms, ". */
static void append_read_result(const struct probe_observation *observation,
                               struct probe_verdict *verdict)
{
    const struct probe_http_observation *const http = observation->http;

    verdict->read_access = PROBE_STORAGE_ACCESS_WORKS;
    probe_outcome_append_message(verdict, "read %d in %s", http->s3_read_status,
                                 probe_outcome_format_duration(http->read_duration_ns).text);
    if (http->s3_read_error_code[0] != '\0')
        probe_outcome_append_message(verdict, " (%s)",
                                     probe_outcome_sanitize_text(http->s3_read_error_code).text);
    probe_outcome_append_message(verdict, ", ");
}

static bool is_storage_full(const struct probe_reply *reply)
{
    return get_limit(reply) == S3_RESPONSE_DRIVES_FULL ||
           get_limit(reply) == S3_RESPONSE_QUOTA_REACHED;
}

static bool evaluate_s3_write(const struct probe_observation *observation,
                              struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;
    const int64_t elapsed_ns = observation->elapsed_ns - observation->http->read_duration_ns;
    char code_buffer[PROBE_REPLY_HEADER_VALUE_BYTES];
    const char *const code = get_error_code(reply, code_buffer);

    /*
     * While an old version of the test object cannot be deleted, the probe writes with a wrong
     * checksum so that nothing is stored. Status 400 is the expected reply; the error code varies
     * by product (BadDigest or InvalidDigest).
     */
    if (observation->http->is_dry_run_write && reply->status == 400 && !is_storage_full(reply)) {
        verdict->next_step = PROBE_STEP_S3_DELETE;
        return false;
    }
    if (reply->status == 200) {
        verdict->next_step = PROBE_STEP_S3_READ_BACK;
        return false;
    }
    append_read_result(observation, verdict);
    probe_outcome_append_message(verdict, "but write %d in %s", reply->status,
                                 probe_outcome_format_duration(elapsed_ns).text);
    append_error_code(verdict, reply);
    verdict->write_access = evaluate_error_response(observation, code, verdict);
    verdict->is_storage_full =
        observation->params->registry_config_path[0] != '\0' && is_storage_full(reply);
    verdict->is_quota_reached = get_limit(reply) == S3_RESPONSE_QUOTA_REACHED;
    verdict->is_write_throttled = get_limit(reply) == S3_RESPONSE_THROTTLED;
    return true;
}

static bool evaluate_interrupted_write(const struct probe_observation *observation,
                                       struct probe_verdict *verdict)
{
    append_read_result(observation, verdict);
    if (observation->transfer == PROBE_TRANSFER_TIMEOUT)
        return probe_outcome_set_unknown(
            verdict, PROBE_REASON_TIMEOUT,
            "but the write timed out; a storage server may be unreachable");
    return probe_outcome_set_unknown(verdict, PROBE_REASON_CONNECTION_RESET,
                                     "but the write was interrupted; its result is unknown");
}

/* Garage with a full disk acknowledges the write, and then closes the connection of the read. */
enum probe_read_back probe_verdict_storage_classify_read_back(const struct probe_params *params,
                                                              enum probe_transfer_result transfer,
                                                              const struct probe_reply *reply,
                                                              bool is_written_content)
{
    if (transfer == PROBE_TRANSFER_CONNECTION_RESET)
        return PROBE_READ_BACK_LOST;
    if (transfer != PROBE_TRANSFER_DONE)
        return PROBE_READ_BACK_INCONCLUSIVE;
    if (reply->status == 200 && is_written_content)
        return PROBE_READ_BACK_INTACT;
    if (reply->status == 500)
        return PROBE_READ_BACK_LOST;
    return (reply->status == 200 || reply->status == 404) && params->bucket.writer_name[0] != '\0'
               ? PROBE_READ_BACK_LOST
               : PROBE_READ_BACK_INCONCLUSIVE;
}

/* Sets the outcome of an attempt whose write was acknowledged. */
static bool evaluate_acknowledged_write(const struct probe_observation *observation,
                                        struct probe_verdict *verdict)
{
    const struct probe_http_observation *const http = observation->http;

    append_read_result(observation, verdict);
    probe_outcome_append_message(verdict, "%s in %s",
                                 http->is_dry_run_write ? "dry-run write" : "write 200",
                                 probe_outcome_format_duration(http->write_duration_ns).text);
    verdict->read_back = http->read_back;
    if (http->read_back != PROBE_READ_BACK_LOST) {
        verdict->write_access = PROBE_STORAGE_ACCESS_WORKS;
        return probe_outcome_set_success(verdict, "");
    }
    verdict->write_access = PROBE_STORAGE_ACCESS_FAILS;
    verdict->cause_text_offset = strlen(verdict->text) + strlen(", but ");
    return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                     ", but the written object cannot be read back");
}

static bool evaluate_s3_read_back(const struct probe_observation *observation,
                                  struct probe_verdict *verdict)
{
    if (observation->transfer != PROBE_TRANSFER_DONE &&
        observation->http->read_back != PROBE_READ_BACK_LOST) {
        append_read_result(observation, verdict);
        return probe_outcome_set_unknown(verdict, PROBE_REASON_TIMEOUT,
                                         "write 200, but no response when reading it back");
    }
    /*
     * Delete the test object if the bucket keeps old versions, or if the probe uses a registry's
     * credentials. In other cases the object stays in the bucket.
     */
    if (observation->http->version_id[0] == '\0' &&
        observation->params->registry_config_path[0] == '\0')
        return evaluate_acknowledged_write(observation, verdict);
    verdict->next_step = PROBE_STEP_S3_DELETE;
    return false;
}

/*
 * Evaluates the deletion of the test object, which does not change the outcome. A refused deletion
 * is reported for an operator to fix.
 */
static bool evaluate_s3_delete(const struct probe_observation *observation,
                               struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;
    const bool has_response = observation->transfer == PROBE_TRANSFER_DONE;

    (void)evaluate_acknowledged_write(observation, verdict);
    if (verdict->outcome != PROBE_OUTCOME_SUCCESS ||
        (has_response && (reply->status / 100 == 2 || reply->status == 404)))
        return true;
    probe_outcome_append_message(verdict, observation->http->version_id[0] != '\0'
                                              ? ", but version delete failed"
                                              : ", but delete failed");
    if (!has_response)
        return true;
    probe_outcome_append_message(verdict, ": %d", reply->status);
    append_error_code(verdict, reply);
    if (reply->status < 500)
        verdict->reason = PROBE_REASON_ACCESS_DENIED;
    return true;
}

bool probe_verdict_storage_evaluate_s3(const struct probe_observation *observation,
                                       struct probe_verdict *verdict)
{
    if (observation->step == PROBE_STEP_S3_DELETE)
        return evaluate_s3_delete(observation, verdict);
    if (observation->step == PROBE_STEP_S3_READ_BACK)
        return evaluate_s3_read_back(observation, verdict);
    if (observation->step != PROBE_STEP_S3_WRITE)
        return evaluate_s3_read(observation, verdict);
    return observation->transfer == PROBE_TRANSFER_DONE
               ? evaluate_s3_write(observation, verdict)
               : evaluate_interrupted_write(observation, verdict);
}

static enum store_kind recognize_store(const struct probe_reply *reply)
{
    char body[PROBE_REPLY_BODY_PREFIX_BYTES + 1];

    copy_body(reply, body);
    return store_kind_recognize(reply->server_header, body);
}

static bool is_minio_response(const struct probe_reply *reply)
{
    const enum store_kind kind = recognize_store(reply);

    return string_has_prefix(reply->server_header, "MinIO") ||
           (kind != STORE_KIND_AUTO &&
            store_kind_get(kind)->health_api == STORE_HEALTH_API_MINIO) ||
           reply->minio_server_status[0] != '\0' || reply->write_quorum > 0 ||
           reply->read_quorum > 0;
}

/*
 * Returns true if the response really is MinIO's answer to the health check. Other S3 servers have
 * no health endpoints and respond with a denial or a missing bucket, and proxies may block the
 * endpoints. Some servers return 200 for everything, but only MinIO reports a quorum.
 */
static bool is_minio_health_response(const struct probe_reply *reply,
                                     enum probe_minio_check minio_check)
{
    if (reply->status >= 500)
        return true; /* A server that returns 5xx serves no clients, whether or not it is MinIO. */
    if (reply->is_html || reply->status == 401 || reply->status == 403)
        return false;
    if (reply->status == 200 &&
        (minio_check == PROBE_MINIO_CHECK_LIVE || minio_check == PROBE_MINIO_CHECK_READY))
        return true;
    return reply->status == 200 && minio_check == PROBE_MINIO_CHECK_MAINTENANCE
               ? reply->write_quorum > 0
               : is_minio_response(reply);
}

static void append_quorum(const struct probe_reply *reply, struct probe_verdict *verdict)
{
    if (reply->write_quorum > 0)
        probe_outcome_append_message(verdict, ", write quorum %d", reply->write_quorum);
    if (reply->read_quorum > 0)
        probe_outcome_append_message(verdict, ", read quorum %d", reply->read_quorum);
}

static void append_minio_health_details(const struct probe_reply *reply,
                                        enum probe_minio_check minio_check,
                                        struct probe_verdict *verdict)
{
    if (reply->healing_drive_count > 0)
        probe_outcome_append_message(verdict, ", %d drives healing", reply->healing_drive_count);
    if (reply->status == 412 && minio_check == PROBE_MINIO_CHECK_MAINTENANCE)
        probe_outcome_append_message(verdict, ", stopping this server would lose quorum");
    else if (reply->status != 200 && minio_check != PROBE_MINIO_CHECK_LIVE &&
             minio_check != PROBE_MINIO_CHECK_READY)
        probe_outcome_append_message(verdict, ", not enough drives online");
}

/*
 * MinIO's live and ready endpoints return 200 even if the server is not ready. An unready server is
 * recognized by the X-Minio-Server-Status header.
 */
bool probe_verdict_storage_evaluate_minio(const struct probe_observation *observation,
                                          struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;
    const enum probe_minio_check minio_check =
        (enum probe_minio_check)observation->params->minio_check;
    const bool is_ready =
        reply->minio_server_status[0] == '\0' || strcmp(reply->minio_server_status, "online") == 0;
    const bool is_ok = reply->status == 200;
    const enum probe_storage_access access_result =
        is_ok && is_ready ? PROBE_STORAGE_ACCESS_WORKS : PROBE_STORAGE_ACCESS_FAILS;

    verdict->store_kind = recognize_store(reply);
    if (store_kind_get(verdict->store_kind)->health_api != STORE_HEALTH_API_MINIO &&
        reply->status < 500)
        return probe_outcome_set_unknown(verdict, PROBE_REASON_BAD_CONTENT,
                                         "the server is %s: set store.kind = \"%s\" in regha.conf",
                                         store_kind_get(verdict->store_kind)->product,
                                         store_kind_names[verdict->store_kind]);
    if (!is_minio_health_response(reply, minio_check)) {
        probe_outcome_append_wrong_server_text(verdict, reply, "MinIO's health API");
        return probe_outcome_set_unknown(verdict, PROBE_REASON_BAD_CONTENT, "");
    }
    if (minio_check == PROBE_MINIO_CHECK_CLUSTER)
        verdict->write_access = access_result;
    if (minio_check == PROBE_MINIO_CHECK_CLUSTER_READ)
        verdict->read_access = access_result;
    probe_outcome_append_status(verdict, observation);
    if (!is_ready)
        return probe_outcome_set_failure(
            verdict, is_ok ? PROBE_REASON_BAD_CONTENT : PROBE_REASON_BAD_STATUS,
            ", but MinIO reports the status \"%s\"",
            probe_outcome_sanitize_text(reply->minio_server_status).text);
    append_minio_health_details(reply, minio_check, verdict);
    append_quorum(reply, verdict);
    return is_ok ? probe_outcome_set_success(verdict, "")
                 : probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS, "");
}

/*
 * Garage's /health returns 200 while every partition has its write quorum. Only the body shows
 * whether all nodes are connected.
 */
bool probe_verdict_storage_evaluate_garage(const struct probe_observation *observation,
                                           struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;

    if (reply->status < 500 &&
        (reply->status != 200 || !probe_reply_body_starts_with(reply, "Garage is "))) {
        probe_outcome_append_wrong_server_text(verdict, reply, "Garage's admin API");
        return probe_outcome_set_unknown(verdict, PROBE_REASON_BAD_CONTENT, "");
    }
    verdict->store_kind = STORE_KIND_GARAGE;
    probe_outcome_append_status(verdict, observation);
    if (reply->status != 200)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS, ", no write quorum");
    verdict->has_offline_storage_nodes =
        !probe_reply_body_starts_with(reply, "Garage is fully operational");
    return probe_outcome_set_success(verdict, verdict->has_offline_storage_nodes
                                                  ? ", some Garage nodes are offline"
                                                  : ", all Garage nodes are online");
}
