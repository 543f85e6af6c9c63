/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the complete verdicts for raw HTTP responses and for failed transfers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/request.h"
#include "probes/verdict/verdict.h"

#define SUCCESS       PROBE_OUTCOME_SUCCESS
#define FAILURE       PROBE_OUTCOME_FAILURE
#define UNKNOWN       PROBE_OUTCOME_UNKNOWN
#define PING          PROBE_STEP_FIRST_REQUEST
#define READ          PROBE_STEP_REGISTRY_READ
#define API_HEADER    "Docker-Distribution-Api-Version: registry/2.0\n"
#define JSON          "Content-Type: application/json\n"
#define ERROR_BODY(c) "\n{\"errors\":[{\"code\":\"" c "\",\"message\":\"m\"}]}"
#define NO_VERDICT    NULL /* No verdict yet; the probe continues with the next step. */

struct response_case {
    const char *description;
    unsigned step_or_check; /* The step of a registry probe, or the check of a MinIO probe. */
    const char *wire;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
};

static const struct response_case minio_cases[] = {
    {"live", PROBE_MINIO_CHECK_LIVE, "HTTP/1.1 200 OK\nServer: MinIO\n", SUCCESS, PROBE_REASON_NONE,
     "HTTP 200 in 2 ms"},
    {"a server like MinIO is fine", PROBE_MINIO_CHECK_READY,
     "HTTP/1.1 200 OK\nServer: RustFS\n" JSON "\n{}", SUCCESS, PROBE_REASON_NONE,
     "HTTP 200 in 2 ms"},
    {"HTTP 200 with all drives gone", PROBE_MINIO_CHECK_LIVE,
     "HTTP/1.1 200 OK\nServer: MinIO\nX-Minio-Server-Status: offline\n", FAILURE,
     PROBE_REASON_BAD_CONTENT, "HTTP 200 in 2 ms, but MinIO reports the status \"offline\""},
    {"online is no complaint", PROBE_MINIO_CHECK_LIVE,
     "HTTP/1.1 200 OK\nX-Minio-Server-Status: online\n", SUCCESS, PROBE_REASON_NONE,
     "HTTP 200 in 2 ms"},
    {"overloaded", PROBE_MINIO_CHECK_LIVE, "HTTP/1.1 503 Service Unavailable\nServer: MinIO\n",
     FAILURE, PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms"},
    {"write quorum", PROBE_MINIO_CHECK_CLUSTER, "HTTP/1.1 200 OK\nX-Minio-Write-Quorum: 3\n",
     SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms, write quorum 3"},
    {"read quorum", PROBE_MINIO_CHECK_CLUSTER_READ, "HTTP/1.1 200 OK\nX-Minio-Read-Quorum: 2\n",
     SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms, read quorum 2"},
    {"quorum lost", PROBE_MINIO_CHECK_CLUSTER,
     "HTTP/1.1 503 Service Unavailable\nServer: MinIO\nX-Minio-Write-Quorum: 3\n", FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms, not enough drives online, write quorum 3"},
    {"starting", PROBE_MINIO_CHECK_CLUSTER,
     "HTTP/1.1 503 Service Unavailable\nX-Minio-Server-Status: iam-offline\n", FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms, but MinIO reports the status \"iam-offline\""},
    {"may not leave", PROBE_MINIO_CHECK_MAINTENANCE,
     "HTTP/1.1 412 Precondition Failed\nX-Minio-Write-Quorum: 3\n", FAILURE,
     PROBE_REASON_BAD_STATUS,
     "HTTP 412 in 2 ms, stopping this server would lose quorum, write quorum 3"},
    {"may leave", PROBE_MINIO_CHECK_MAINTENANCE, "HTTP/1.1 200 OK\nX-Minio-Write-Quorum: 3\n",
     SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms, write quorum 3"},
    {"drives of another node heal", PROBE_MINIO_CHECK_MAINTENANCE,
     "HTTP/1.1 412 Precondition Failed\nX-Minio-Write-Quorum: 3\nX-Minio-Healing-Drives: 2\n",
     FAILURE, PROBE_REASON_BAD_STATUS,
     "HTTP 412 in 2 ms, 2 drives healing, stopping this server would lose quorum, write quorum 3"},
    {"one that ignores the question has not agreed", PROBE_MINIO_CHECK_MAINTENANCE,
     "HTTP/1.1 200 OK\nServer: RustFS\n" JSON "\n{}", UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "HTTP 200 from \"RustFS\", expected MinIO's health API"},
    {"nor counted its drives", PROBE_MINIO_CHECK_CLUSTER_READ, "HTTP/1.1 200 OK\nServer: RustFS\n",
     UNKNOWN, PROBE_REASON_BAD_CONTENT, "HTTP 200 from \"RustFS\", expected MinIO's health API"},
    {"another store refuses what it has not", PROBE_MINIO_CHECK_CLUSTER_READ,
     "HTTP/1.1 403 Forbidden\nServer: AmazonS3\n\n<Error><Code>AccessDenied</Code></Error>",
     UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "the server is Amazon S3: set store.kind = \"amazon-s3\" in regha.conf"},
    {"Garage is recognized by its error message", PROBE_MINIO_CHECK_LIVE,
     "HTTP/1.1 403 Forbidden\n\n<Message>Garage does not support anonymous access yet</Message>",
     UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "the server is Garage: set store.kind = \"garage\" in regha.conf"},
    {"Silo has the endpoints of MinIO", PROBE_MINIO_CHECK_CLUSTER,
     "HTTP/1.1 200 OK\nServer: Silo\n", SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms"},
    {"or takes it for a bucket", PROBE_MINIO_CHECK_CLUSTER,
     "HTTP/1.1 404 Not Found\n\n<Error><Code>NoSuchBucket</Code></Error>", UNKNOWN,
     PROBE_REASON_BAD_CONTENT, "HTTP 404, expected MinIO's health API"},
    {"a web server on the port", PROBE_MINIO_CHECK_LIVE, "HTTP/1.1 404 Not Found\nServer: nginx\n",
     UNKNOWN, PROBE_REASON_BAD_CONTENT, "HTTP 404 from \"nginx\", expected MinIO's health API"},
    {"a web page on the port", PROBE_MINIO_CHECK_LIVE,
     "HTTP/1.1 200 OK\nContent-Type: text/html\n\n<html>", UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "HTTP 200 with an HTML page, expected MinIO's health API"},
    {"http where https is spoken", PROBE_MINIO_CHECK_LIVE,
     "HTTP/1.0 400 Bad Request\n\nClient sent an HTTP request to an HTTPS server.\n", UNKNOWN,
     PROBE_REASON_BAD_CONTENT, "HTTP 400 (the server requires https), expected MinIO's health API"},
    {"a proxy that closes the page", PROBE_MINIO_CHECK_READY,
     "HTTP/1.1 403 Forbidden\nServer: MinIO\n", UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "HTTP 403 from \"MinIO\", expected MinIO's health API"},
    {"a name that steers terminals", PROBE_MINIO_CHECK_LIVE, "HTTP/1.1 404 \nServer: a\x1b[2J\"b\n",
     UNKNOWN, PROBE_REASON_BAD_CONTENT, "HTTP 404 from \"a?[2J?b\", expected MinIO's health API"},
};

static const struct response_case garage_cases[] = {
    {"healthy", 0, "HTTP/1.1 200 OK\n\nGarage is fully operational\n", SUCCESS, PROBE_REASON_NONE,
     "HTTP 200 in 2 ms, all Garage nodes are online"},
    {"degraded", 0,
     "HTTP/1.1 200 OK\n\nGarage is operational but some storage nodes are unavailable", SUCCESS,
     PROBE_REASON_NONE, "HTTP 200 in 2 ms, some Garage nodes are offline"},
    {"unavailable", 0, "HTTP/1.1 503 Service Unavailable\n\nQuorum is not available", FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms, no write quorum"},
    {"another server", 0, "HTTP/1.1 200 OK\n\nok", UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "HTTP 200, expected Garage's admin API"},
    {"the S3 port", 0, "HTTP/1.1 403 Forbidden\n", UNKNOWN, PROBE_REASON_BAD_CONTENT,
     "HTTP 403, expected Garage's admin API"},
};

static const struct response_case registry_cases[] = {
    {"/v2/ alone proves nothing", PING, "HTTP/1.1 200 OK\n" API_HEADER "\n{}", 0, 0, NO_VERDICT},
    {"credentials wanted", PING, "HTTP/1.1 401 Unauthorized\n" API_HEADER, SUCCESS,
     PROBE_REASON_NONE, "HTTP 401 in 2 ms, authentication required; storage not checked"},
    {"no API header", PING, "HTTP/1.1 200 OK\nServer: nginx\nContent-Type: text/html\n", FAILURE,
     PROBE_REASON_BAD_CONTENT,
     "HTTP 200 from \"nginx\" with an HTML page, expected a registry's /v2/ endpoint"},
    {"401 of something else", PING, "HTTP/1.1 401 Unauthorized\nServer: squid\n", FAILURE,
     PROBE_REASON_BAD_CONTENT, "HTTP 401 from \"squid\", expected a registry's /v2/ endpoint"},
    {"another version of the API", PING,
     "HTTP/1.1 200 OK\nDocker-Distribution-Api-Version: registry/1.0\n", FAILURE,
     PROBE_REASON_BAD_CONTENT, "HTTP 200, expected a registry's /v2/ endpoint"},
    {"404 of anything", PING, "HTTP/1.1 404 Not Found\n" API_HEADER, FAILURE,
     PROBE_REASON_BAD_CONTENT, "HTTP 404, expected a registry's /v2/ endpoint"},
    {"its health check fails", PING,
     "HTTP/1.1 503 Service Unavailable\n" JSON ERROR_BODY("UNAVAILABLE"), FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms, UNAVAILABLE"},
    {"a proxy without registry", PING, "HTTP/1.1 502 Bad Gateway\nServer: nginx\n", FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 502 in 2 ms"},
    {"too many requests", PING,
     "HTTP/1.1 429 Too Many Requests\n" API_HEADER ERROR_BODY("TOOMANYREQUESTS"), FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 429 in 2 ms, TOOMANYREQUESTS"},
    {"read", READ, "HTTP/1.1 200 OK\n" API_HEADER, SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms"},
    {"read without API header", READ, "HTTP/1.1 200 OK\nDocker-Content-Digest: sha256:0\n", SUCCESS,
     PROBE_REASON_NONE, "HTTP 200 in 2 ms"},
    {"read of a stranger", READ, "HTTP/1.1 200 OK\nContent-Type: text/html\n", FAILURE,
     PROBE_REASON_BAD_CONTENT,
     "HTTP 200 with an HTML page, expected a manifest or blob from a registry"},
    {"no such image asks storage too", READ,
     "HTTP/1.1 404 Not Found\n" API_HEADER ERROR_BODY("MANIFEST_UNKNOWN"), SUCCESS,
     PROBE_REASON_NONE, "HTTP 404 in 2 ms, MANIFEST_UNKNOWN"},
    {"no such repository too", READ, "HTTP/1.1 404 Not Found\n" JSON ERROR_BODY("NAME_UNKNOWN"),
     SUCCESS, PROBE_REASON_NONE, "HTTP 404 in 2 ms, NAME_UNKNOWN"},
    {"Harbor has no such project", READ, "HTTP/1.1 404 Not Found\n" JSON ERROR_BODY("NOT_FOUND"),
     SUCCESS, PROBE_REASON_NONE, "HTTP 404 in 2 ms, NOT_FOUND"},
    {"404 not of the API", READ, "HTTP/1.1 404 Not Found\n" API_HEADER "\n404 page not found\n",
     FAILURE, PROBE_REASON_BAD_CONTENT, "HTTP 404, expected a manifest or blob from a registry"},
    {"404 of another code", READ, "HTTP/1.1 404 Not Found\n" API_HEADER ERROR_BODY("BLOB_UNKNOWN"),
     FAILURE, PROBE_REASON_BAD_CONTENT, "HTTP 404, expected a manifest or blob from a registry"},
    {"a code that only begins so", READ,
     "HTTP/1.1 404 Not Found\n" API_HEADER ERROR_BODY("NAME_UNKNOWN_X"), FAILURE,
     PROBE_REASON_BAD_CONTENT, "HTTP 404, expected a manifest or blob from a registry"},
    {"the read wants credentials", READ,
     "HTTP/1.1 401 Unauthorized\n" API_HEADER ERROR_BODY("UNAUTHORIZED"), SUCCESS,
     PROBE_REASON_NONE, "HTTP 401 in 2 ms, authentication required; storage not checked"},
    {"storage fails", READ, "HTTP/1.1 500 Internal Server Error\n" API_HEADER ERROR_BODY("UNKNOWN"),
     FAILURE, PROBE_REASON_BAD_STATUS, "HTTP 500 in 2 ms, UNKNOWN"},
    {"storage fails, the code is unknown", READ,
     "HTTP/1.1 503 Service Unavailable\n" API_HEADER ERROR_BODY("MANIFEST_UNKNOWN"), FAILURE,
     PROBE_REASON_BAD_STATUS, "HTTP 503 in 2 ms, MANIFEST_UNKNOWN"},
};

static const struct response_case http_cases[] = {
    {"within", 0, "HTTP/1.1 200 OK\n", SUCCESS, PROBE_REASON_NONE, "HTTP 200 in 2 ms"},
    {"the last one", 0, "HTTP/1.1 299 Fine\n", SUCCESS, PROBE_REASON_NONE, "HTTP 299 in 2 ms"},
    {"above", 0, "HTTP/1.1 300 Choices\n", FAILURE, PROBE_REASON_BAD_STATUS,
     "HTTP 300 in 2 ms, expected 200 to 299"},
    {"below", 0, "HTTP/1.1 199 Odd\n", FAILURE, PROBE_REASON_BAD_STATUS,
     "HTTP 199 in 2 ms, expected 200 to 299"},
};

static void feed_response(struct probe_reply *reply, const char *wire)
{
    probe_reply_clear(reply);
    while (*wire != '\0' && *wire != '\n') {
        const char *const end = strchr(wire, '\n');
        const size_t bytes = end != NULL ? (size_t)(end - wire) : strlen(wire);

        assert_true(probe_reply_add_header(reply, wire, bytes));
        wire += bytes + (end != NULL);
    }
    if (*wire == '\n')
        assert_true(probe_reply_add_body(reply, wire + 1, strlen(wire + 1)));
}

static void check_response(const struct response_case *row, const struct probe_observation *facts)
{
    struct probe_verdict verdict;
    const bool is_final = probe_verdict_evaluate(facts, &verdict);

    if (is_final != (row->text != NO_VERDICT))
        fail_msg("%s: %s", row->description, is_final ? verdict.text : "goes on");
    if (!is_final)
        return;
    if (verdict.outcome != row->outcome || verdict.reason != row->reason ||
        !verdict.server_responded)
        fail_msg("%s: outcome %d, reason %s: %s", row->description, (int)verdict.outcome,
                 probe_verdict_reason_name(verdict.reason), verdict.text);
    assert_string_equal(verdict.text, row->text);
    assert_int_equal(verdict.storage_test_skipped,
                     facts->reply->status == 401 && verdict.outcome == PROBE_OUTCOME_SUCCESS);
    assert_int_equal(verdict.write_quorum, facts->reply->write_quorum);
    assert_string_equal(verdict.minio_server_status, facts->reply->minio_server_status);
}

static void check_responses(const struct response_case *rows, size_t count, enum probe_type type)
{
    for (size_t i = 0; i < count; i++) {
        const struct probe_params params = {.type = (uint8_t)type,
                                            .minio_check = (uint8_t)rows[i].step_or_check,
                                            .status_range_count = 1,
                                            .status_ranges = {{200, 299}}};
        struct probe_reply reply = {.status = 0};
        const struct probe_observation facts = {
            .params = &params,
            .step = type == PROBE_TYPE_REGISTRY ? rows[i].step_or_check : 0,
            .transfer = PROBE_TRANSFER_DONE,
            .elapsed_ns = 2 * NS_PER_MS,
            .detail = "",
            .reply = &reply,
        };

        feed_response(&reply, rows[i].wire);
        check_response(&rows[i], &facts);
    }
}

#define CHECK_RESPONSES(rows, type) check_responses(rows, ARRAY_SIZE(rows), type)

static void test_http_response_verdicts(void **unused)
{
    (void)unused;
    CHECK_RESPONSES(minio_cases, PROBE_TYPE_MINIO);
    CHECK_RESPONSES(garage_cases, PROBE_TYPE_GARAGE);
    CHECK_RESPONSES(registry_cases, PROBE_TYPE_REGISTRY);
    CHECK_RESPONSES(http_cases, PROBE_TYPE_HTTP);
}

static const struct {
    enum probe_type type;
    unsigned step_or_check;
    enum probe_transfer_result transfer;
    enum probe_transfer_stage stage;
    int64_t stall_ms;
    const char *detail;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
} transfer_cases[] = {
    {PROBE_TYPE_TCP, 0, PROBE_TRANSFER_DONE, 0, 0, "", SUCCESS, PROBE_REASON_NONE,
     "connected in 2 ms"},
    {PROBE_TYPE_TCP, 0, PROBE_TRANSFER_CONNECTION_REFUSED, PROBE_STAGE_CONNECT, 0,
     "Failed to connect", FAILURE, PROBE_REASON_CONNECTION_REFUSED, "connection refused"},
    {PROBE_TYPE_TCP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_CONNECT, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT, "no connection in 500 ms"},
    {PROBE_TYPE_TCP, 0, PROBE_TRANSFER_UNREACHABLE, PROBE_STAGE_CONNECT, 0, "No route to host",
     FAILURE, PROBE_REASON_UNREACHABLE, "unreachable: No route to host"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_DNS_LOOKUP, 0, "", FAILURE,
     PROBE_REASON_DNS_ERROR, "no DNS response in 500 ms"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_DNS_ERROR, PROBE_STAGE_DNS_LOOKUP, 0, "", FAILURE,
     PROBE_REASON_DNS_ERROR, "cannot resolve the host name"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_TLS_HANDSHAKE, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no TLS handshake in 500 ms"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TLS_ERROR, PROBE_STAGE_TLS_HANDSHAKE, 0,
     "self-signed certificate", FAILURE, PROBE_REASON_TLS_ERROR,
     "TLS failed: self-signed certificate"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_CONNECTION_RESET, PROBE_STAGE_AWAIT_RESPONSE, 0,
     "Empty reply", FAILURE, PROBE_REASON_CONNECTION_RESET,
     "connection closed before the response was complete: Empty reply"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_BAD_PROTOCOL, PROBE_STAGE_AWAIT_RESPONSE, 0, "", FAILURE,
     PROBE_REASON_BAD_CONTENT, "the response is not HTTP"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_HEADERS_TOO_LONG, PROBE_STAGE_AWAIT_RESPONSE, 0, "",
     FAILURE, PROBE_REASON_BAD_CONTENT, "the response headers are too long"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_LOCAL_ERROR, PROBE_STAGE_CONNECT, 0, "Failed to connect",
     UNKNOWN, PROBE_REASON_OTHER, "cannot run the check: Failed to connect"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_OTHER_ERROR, PROBE_STAGE_AWAIT_RESPONSE, 0, "odd", FAILURE,
     PROBE_REASON_OTHER, "failed: odd"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no response in 500 ms"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_READ_BODY, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT, "HTTP 200, but the body did not complete in 500 ms"},
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, 125, "", FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no response in 500 ms"},
    /* If the probing process itself was stalled, a timeout is inconclusive. */
    {PROBE_TYPE_HTTP, 0, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, 126, "", UNKNOWN,
     PROBE_REASON_TIMEOUT,
     "connected, but no response in 500 ms; inconclusive: reghad stalled for 126 ms"},
    {PROBE_TYPE_REGISTRY, PING, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no response in 500 ms"},
    {PROBE_TYPE_REGISTRY, READ, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, 0, "", FAILURE,
     PROBE_REASON_TIMEOUT,
     "/v2/ is OK, the storage read hangs: connected, but no response in 500 ms"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_LIVE, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE,
     0, "", FAILURE, PROBE_REASON_TIMEOUT, "connected, but no response in 500 ms"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_READY, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE,
     0, "", FAILURE, PROBE_REASON_TIMEOUT, "connected, but no response in 500 ms"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_CLUSTER, PROBE_TRANSFER_TIMEOUT,
     PROBE_STAGE_AWAIT_RESPONSE, 0, "", UNKNOWN, PROBE_REASON_TIMEOUT,
     "connected, but no response in 500 ms; an unreachable MinIO server can delay this check"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_CLUSTER_READ, PROBE_TRANSFER_TIMEOUT,
     PROBE_STAGE_AWAIT_RESPONSE, 0, "", UNKNOWN, PROBE_REASON_TIMEOUT,
     "connected, but no response in 500 ms; an unreachable MinIO server can delay this check"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_MAINTENANCE, PROBE_TRANSFER_TIMEOUT,
     PROBE_STAGE_AWAIT_RESPONSE, 0, "", UNKNOWN, PROBE_REASON_TIMEOUT,
     "connected, but no response in 500 ms; an unreachable MinIO server can delay this check"},
    {PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_CLUSTER, PROBE_TRANSFER_CONNECTION_REFUSED,
     PROBE_STAGE_CONNECT, 0, "", FAILURE, PROBE_REASON_CONNECTION_REFUSED, "connection refused"},
};

static void test_failed_transfer_verdicts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(transfer_cases); i++) {
        const struct probe_params params = {.type = (uint8_t)transfer_cases[i].type,
                                            .minio_check = (uint8_t)transfer_cases[i].step_or_check,
                                            .timeout_ns = 500 * NS_PER_MS};
        const struct probe_reply reply = {
            .status = transfer_cases[i].stage == PROBE_STAGE_READ_BODY ? 200 : 0};
        const struct probe_observation facts = {
            .params = &params,
            .step =
                transfer_cases[i].type == PROBE_TYPE_REGISTRY ? transfer_cases[i].step_or_check : 0,
            .transfer = transfer_cases[i].transfer,
            .stage = transfer_cases[i].stage,
            .elapsed_ns = 2 * NS_PER_MS,
            .timeout_lateness_ns = transfer_cases[i].stall_ms * NS_PER_MS,
            .detail = transfer_cases[i].detail,
            .reply = &reply,
        };
        struct probe_verdict verdict;

        assert_true(probe_verdict_evaluate(&facts, &verdict));
        assert_string_equal(verdict.text, transfer_cases[i].text);
        assert_int_equal(verdict.outcome, transfer_cases[i].outcome);
        assert_int_equal(verdict.reason, transfer_cases[i].reason);
        assert_int_equal(verdict.server_responded,
                         transfer_cases[i].transfer == PROBE_TRANSFER_DONE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_http_response_verdicts),
        cmocka_unit_test(test_failed_transfer_verdicts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
