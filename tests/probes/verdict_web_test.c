/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the verdicts for S3 storage, registries that require authentication, Harbor and HTTP body
 * checks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/request.h"
#include "probes/verdict/verdict.h"

#define SUCCESS          PROBE_OUTCOME_SUCCESS
#define FAILURE          PROBE_OUTCOME_FAILURE
#define UNKNOWN          PROBE_OUTCOME_UNKNOWN
#define PING             PROBE_STEP_FIRST_REQUEST
#define READ             PROBE_STEP_REGISTRY_READ
#define TOKEN            PROBE_STEP_GET_TOKEN
#define HEALTH           PROBE_STEP_GET_DEBUG_HEALTH
#define WRITE            PROBE_STEP_S3_WRITE
#define READ_BACK        PROBE_STEP_S3_READ_BACK
#define DELETE_VERSION   PROBE_STEP_S3_DELETE
#define NONE             PROBE_REASON_NONE
#define STATUS           PROBE_REASON_BAD_STATUS
#define CONTENT          PROBE_REASON_BAD_CONTENT
#define DENIED           PROBE_REASON_ACCESS_DENIED
#define YES              PROBE_STORAGE_ACCESS_WORKS
#define NO               PROBE_STORAGE_ACCESS_FAILS
#define MAYBE            PROBE_STORAGE_ACCESS_UNKNOWN
#define API_HEADER       "Docker-Distribution-Api-Version: registry/2.0\n"
#define BASIC            API_HEADER "WWW-Authenticate: Basic realm=\"lab\"\n"
#define BEARER           API_HEADER "WWW-Authenticate: Bearer realm=\"http://t/x\",service=\"s\"\n"
#define ERROR_BODY(c)    "\n{\"errors\":[{\"code\":\"" c "\"}]}"
#define S3_ERROR_BODY(c) "\n<?xml version=\"1.0\"?>\n<Error><Code>" c "</Code></Error>"

/* One test case: the input facts, then the expected verdict. */
struct verdict_case {
    const char *description;
    unsigned step;
    enum probe_transfer_result transfer;
    struct probe_http_observation web;
    const char *wire;
    /* The expected verdict. If `text` is NULL, the probe must continue with step `next`. */
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
    unsigned next;
    enum probe_storage_access readable, writable;
    bool shallow;
};

#define AFTER_READ                                                                                 \
    {                                                                                              \
        .s3_read_status = 404, .read_duration_ns = NS_PER_MS, .s3_read_error_code = "NoSuchKey"    \
    }

#define AFTER_VERSIONED_WRITE AFTER_WRITE(INTACT, "v")
#define AFTER_WRITE(result, version)                                                               \
    {                                                                                              \
        .s3_read_status = 404, .read_duration_ns = NS_PER_MS, .s3_read_error_code = "NoSuchKey",   \
        .write_duration_ns = 2 * NS_PER_MS, .version_id = {version},                               \
        .read_back = PROBE_READ_BACK_##result                                                      \
    }

static const struct verdict_case s3_cases[] = {
    {"a read, then a write",
     PING,
     0,
     {0},
     "HTTP/1.1 200 OK\n\nx",
     0,
     0,
     NULL,
     WRITE,
     MAYBE,
     MAYBE,
     false},
    {"no such key: it was asked",
     PING,
     0,
     {0},
     "HTTP/1.1 404 Not Found\n" S3_ERROR_BODY("NoSuchKey"),
     0,
     0,
     NULL,
     WRITE,
     MAYBE,
     MAYBE,
     false},
    {"no such bucket",
     PING,
     0,
     {0},
     "HTTP/1.1 404 Not Found\n" S3_ERROR_BODY("NoSuchBucket"),
     FAILURE,
     STATUS,
     "HTTP 404 in 3 ms, NoSuchBucket: the bucket does not exist",
     0,
     NO,
     MAYBE,
     false},
    {"a code that only begins so",
     PING,
     0,
     {0},
     "HTTP/1.1 404 Not Found\n" S3_ERROR_BODY("NoSuchKeyX"),
     FAILURE,
     STATUS,
     "HTTP 404 in 3 ms, NoSuchKeyX",
     0,
     NO,
     MAYBE,
     false},
    {"read quorum lost",
     PING,
     0,
     {0},
     "HTTP/1.1 503 Slow Down\n" S3_ERROR_BODY("SlowDownRead"),
     FAILURE,
     STATUS,
     "HTTP 503 in 3 ms, SlowDownRead: not enough drives to read",
     0,
     NO,
     MAYBE,
     false},
    {"another store's word for it",
     PING,
     0,
     {0},
     "HTTP/1.1 503 Slow Down\n" S3_ERROR_BODY("SlowDown"),
     FAILURE,
     STATUS,
     "HTTP 503 in 3 ms, SlowDown: the storage is throttling requests or has lost quorum",
     0,
     NO,
     MAYBE,
     false},
    {"starting; a long code is cut",
     PING,
     0,
     {0},
     "HTTP/1.1 503 No\n" S3_ERROR_BODY("XMinioBucketMetadataNotInitialized"),
     FAILURE,
     STATUS,
     "HTTP 503 in 3 ms, XMinioBucketMetadataNotInitiali: the storage is starting",
     0,
     NO,
     MAYBE,
     false},
    {"clocks",
     PING,
     0,
     {0},
     "HTTP/1.1 403 Forbidden\n" S3_ERROR_BODY("RequestTimeTooSkewed"),
     FAILURE,
     DENIED,
     "HTTP 403 in 3 ms, RequestTimeTooSkewed: clock skew between this node and the storage",
     0,
     NO,
     MAYBE,
     false},
    {"a secret",
     PING,
     0,
     {0},
     "HTTP/1.1 403 Forbidden\n" S3_ERROR_BODY("SignatureDoesNotMatch"),
     UNKNOWN,
     DENIED,
     "HTTP 403 in 3 ms, SignatureDoesNotMatch: the secret key is wrong",
     0,
     MAYBE,
     MAYBE,
     false},
    {"a code in a header",
     PING,
     0,
     {0},
     "HTTP/1.1 503 No\nX-Minio-Error-Code: SlowDownRead\n",
     FAILURE,
     STATUS,
     "HTTP 503 in 3 ms, SlowDownRead: not enough drives to read",
     0,
     NO,
     MAYBE,
     false},
    {"a web server",
     PING,
     0,
     {0},
     "HTTP/1.1 404 Not Found\nServer: nginx\nContent-Type: text/html\n",
     FAILURE,
     CONTENT,
     "HTTP 404 from \"nginx\" with an HTML page, expected an S3 response",
     0,
     MAYBE,
     MAYBE,
     false},
    {"a redirect",
     PING,
     0,
     {0},
     "HTTP/1.1 301 Moved\nServer: nginx\n",
     FAILURE,
     CONTENT,
     "HTTP 301 from \"nginx\", expected an S3 response",
     0,
     MAYBE,
     MAYBE,
     false},
    {"another region",
     PING,
     0,
     {0},
     "HTTP/1.1 301 Moved\n" S3_ERROR_BODY("PermanentRedirect"),
     UNKNOWN,
     DENIED,
     "HTTP 301 in 3 ms, PermanentRedirect: the bucket is in another region",
     0,
     MAYBE,
     MAYBE,
     false},
    {"signed for another region",
     PING,
     0,
     {0},
     "HTTP/1.1 400 No\n" S3_ERROR_BODY("AuthorizationHeaderMalformed"),
     UNKNOWN,
     DENIED,
     "HTTP 400 in 3 ms, AuthorizationHeaderMalformed: the region is probably wrong",
     0,
     MAYBE,
     MAYBE,
     false},
    {"written", WRITE, 0, AFTER_READ, "HTTP/1.1 200 OK\n", 0, 0, NULL, READ_BACK, MAYBE, MAYBE,
     false},
    {"a read-back that hangs is inconclusive", READ_BACK, PROBE_TRANSFER_TIMEOUT, AFTER_READ, "",
     UNKNOWN, PROBE_REASON_TIMEOUT,
     "read 404 in 1 ms (NoSuchKey), write 200, but no response when reading it back", 0, YES, MAYBE,
     false},
    {"a lost object is deleted too", READ_BACK, PROBE_TRANSFER_CONNECTION_RESET,
     AFTER_WRITE(LOST, "v"), "", 0, 0, NULL, DELETE_VERSION, MAYBE, MAYBE, false},
    {"and fails the attempt", DELETE_VERSION, 0, AFTER_WRITE(LOST, "v"),
     "HTTP/1.1 204 No Content\n", FAILURE, CONTENT,
     "read 404 in 1 ms (NoSuchKey), write 200 in 2 ms, but the written object cannot be read back",
     0, YES, NO, false},
    {"read back", READ_BACK, 0, AFTER_WRITE(INTACT, ""), "HTTP/1.1 200 OK\n", SUCCESS, NONE,
     "read 404 in 1 ms (NoSuchKey), write 200 in 2 ms", 0, YES, YES, false},
    {"a write that the bucket would keep", READ_BACK, 0, AFTER_VERSIONED_WRITE, "HTTP/1.1 200 OK\n",
     0, 0, NULL, DELETE_VERSION, MAYBE, MAYBE, false},
    {"is deleted", DELETE_VERSION, 0, AFTER_VERSIONED_WRITE, "HTTP/1.1 204 No Content\n", SUCCESS,
     NONE, "read 404 in 1 ms (NoSuchKey), write 200 in 2 ms", 0, YES, YES, false},
    {"if that is allowed", DELETE_VERSION, 0, AFTER_VERSIONED_WRITE,
     "HTTP/1.1 403 No\n" S3_ERROR_BODY("AccessDenied"), SUCCESS, DENIED,
     "read 404 in 1 ms (NoSuchKey), write 200 in 2 ms, but version delete failed: 403, AccessDenied: the key lacks permission",
     0, YES, YES, false},
    {"or ends in time", DELETE_VERSION, PROBE_TRANSFER_TIMEOUT, AFTER_VERSIONED_WRITE, "", SUCCESS,
     NONE, "read 404 in 1 ms (NoSuchKey), write 200 in 2 ms, but version delete failed", 0, YES,
     YES, false},
    {"write quorum lost", WRITE, 0, AFTER_READ,
     "HTTP/1.1 503 Slow Down\n" S3_ERROR_BODY("SlowDownWrite"), FAILURE, STATUS,
     "read 404 in 1 ms (NoSuchKey), but write 503 in 2 ms, SlowDownWrite: not enough drives to write",
     0, YES, NO, false},
    {"write throttled", WRITE, 0, AFTER_READ, "HTTP/1.1 429 No\n", FAILURE, STATUS,
     "read 404 in 1 ms (NoSuchKey), but write 429 in 2 ms", 0, YES, NO, false},
    {"may not write", WRITE, 0, AFTER_READ, "HTTP/1.1 403 No\n" S3_ERROR_BODY("AccessDenied"),
     UNKNOWN, DENIED,
     "read 404 in 1 ms (NoSuchKey), but write 403 in 2 ms, AccessDenied: the key lacks permission",
     0, YES, MAYBE, false},
    {"clocks drift apart", WRITE, 0, AFTER_READ,
     "HTTP/1.1 403 No\n" S3_ERROR_BODY("RequestTimeTooSkewed"), FAILURE, DENIED,
     "read 404 in 1 ms (NoSuchKey), but write 403 in 2 ms, RequestTimeTooSkewed: clock skew between this node and the storage",
     0, YES, NO, false},
    {"full", WRITE, 0, AFTER_READ, "HTTP/1.1 507 No\n" S3_ERROR_BODY("XMinioStorageFull"), FAILURE,
     STATUS,
     "read 404 in 1 ms (NoSuchKey), but write 507 in 2 ms, XMinioStorageFull: the storage is full",
     0, YES, NO, false},
    {"a quota of Garage is no denial", WRITE, 0, AFTER_READ,
     "HTTP/1.1 403 No\n\n<Error><Code>AccessDenied</Code><Message>Forbidden: Bucket size quota is reached",
     FAILURE, STATUS,
     "read 404 in 1 ms (NoSuchKey), but write 403 in 2 ms, AccessDenied: the quota is exceeded", 0,
     YES, NO, false},
    {"a write that hangs says nothing", WRITE, PROBE_TRANSFER_TIMEOUT, AFTER_READ, "", UNKNOWN,
     PROBE_REASON_TIMEOUT,
     "read 404 in 1 ms (NoSuchKey), but the write timed out; a storage server may be unreachable",
     0, YES, MAYBE, false},
    {"nor one that is cut", WRITE, PROBE_TRANSFER_CONNECTION_RESET, AFTER_READ, "", UNKNOWN,
     PROBE_REASON_CONNECTION_RESET,
     "read 404 in 1 ms (NoSuchKey), but the write was interrupted; its result is unknown", 0, YES,
     MAYBE, false},
    {"a read that hangs",
     PING,
     PROBE_TRANSFER_TIMEOUT,
     {0},
     "",
     FAILURE,
     PROBE_REASON_TIMEOUT,
     "connected, but no response in 1 s",
     0,
     NO,
     MAYBE,
     false},
    {"nobody there",
     PING,
     PROBE_TRANSFER_CONNECTION_REFUSED,
     {0},
     "",
     FAILURE,
     PROBE_REASON_CONNECTION_REFUSED,
     "connection refused",
     0,
     NO,
     MAYBE,
     false},
    {"no secret, no word",
     PING,
     PROBE_TRANSFER_LOCAL_ERROR,
     {0},
     "",
     UNKNOWN,
     PROBE_REASON_OTHER,
     "cannot run the check: x does not exist",
     0,
     MAYBE,
     MAYBE,
     false},
};

#define WITH_CREDENTIALS(...)                                                                      \
    {                                                                                              \
        .credential_state = PROBE_HTTP_CREDENTIALS_LOADED, __VA_ARGS__                             \
    }
#define BY_BASIC .auth_challenge.scheme = PROBE_AUTH_SCHEME_BASIC
#define BY_BEARER                                                                                  \
    .auth_challenge.scheme = PROBE_AUTH_SCHEME_BEARER, .auth_challenge.realm = "http://t/x"
#define VALID_TOKEN    .token_state = PROBE_HTTP_TOKEN_VALID
#define EXPIRING_TOKEN .token_state = PROBE_HTTP_TOKEN_EXPIRING

static const struct verdict_case registry_cases[] = {
    {"nobody asks", PING, 0, WITH_CREDENTIALS(.token_state = 0),
     "HTTP/1.1 200 OK\n" API_HEADER "\n{}", 0, 0, NULL, READ, 0, 0, false},
    {"Basic", PING, 0, WITH_CREDENTIALS(BY_BASIC), "HTTP/1.1 401 No\n" BASIC, 0, 0, NULL, READ, 0,
     0, false},
    {"Bearer", PING, 0, WITH_CREDENTIALS(BY_BEARER), "HTTP/1.1 401 No\n" BEARER, 0, 0, NULL, TOKEN,
     0, 0, false},
    {"Bearer, with a token", PING, 0, WITH_CREDENTIALS(BY_BEARER, VALID_TOKEN),
     "HTTP/1.1 401 No\n" BEARER, 0, 0, NULL, READ, 0, 0, false},
    {"renewed before its end", PING, 0, WITH_CREDENTIALS(BY_BEARER, EXPIRING_TOKEN),
     "HTTP/1.1 401 No\n" BEARER, 0, 0, NULL, TOKEN, 0, 0, false},
    {"no credentials",
     PING,
     0,
     {BY_BASIC},
     "HTTP/1.1 401 No\n" BASIC,
     SUCCESS,
     NONE,
     "HTTP 401 in 3 ms, authentication required; storage not checked",
     0,
     0,
     0,
     true},
    {"credentials that are not there",
     PING,
     0,
     {.credential_state = PROBE_HTTP_CREDENTIALS_UNREADABLE, BY_BASIC},
     "HTTP/1.1 401 No\n" BASIC,
     SUCCESS,
     NONE,
     "HTTP 401 in 3 ms, authentication required, but the probe's credentials are unreadable; storage not checked",
     0,
     0,
     0,
     true},
    {"a scheme of others", PING, 0, WITH_CREDENTIALS(.token_state = 0),
     "HTTP/1.1 401 No\n" API_HEADER, SUCCESS, NONE,
     "HTTP 401 in 3 ms, unsupported authentication scheme (not Basic or Bearer); storage not checked",
     0, 0, 0, true},
    {"a realm that is none", PING, 0,
     WITH_CREDENTIALS(.auth_challenge = {PROBE_AUTH_SCHEME_BEARER, "lab", ""}),
     "HTTP/1.1 401 No\n" API_HEADER, SUCCESS, NONE,
     "HTTP 401 in 3 ms, but token realm \"lab\" is not an http(s) URL; storage not checked", 0, 0,
     0, true},
    {"a token", TOKEN, 0, WITH_CREDENTIALS(BY_BEARER, VALID_TOKEN), "HTTP/1.1 200 OK\n", 0, 0, NULL,
     READ, 0, 0, false},
    {"an old one is better than none", TOKEN, 0, WITH_CREDENTIALS(BY_BEARER, EXPIRING_TOKEN),
     "HTTP/1.1 500 No\n", 0, 0, NULL, READ, 0, 0, false},
    {"also where nobody answers", TOKEN, PROBE_TRANSFER_CONNECTION_REFUSED,
     WITH_CREDENTIALS(BY_BEARER, EXPIRING_TOKEN), "", 0, 0, NULL, READ, 0, 0, false},
    {"refused", TOKEN, 0, WITH_CREDENTIALS(BY_BEARER), "HTTP/1.1 401 No\n", SUCCESS, NONE,
     "/v2/ is OK, but the token server returned 401 (credentials rejected); storage not checked", 0,
     0, 0, true},
    {"no token in it", TOKEN, 0, WITH_CREDENTIALS(BY_BEARER), "HTTP/1.1 200 OK\n", SUCCESS, NONE,
     "/v2/ is OK, but the token server returned 200 without a token; storage not checked", 0, 0, 0,
     true},
    {"the token server is gone", TOKEN, PROBE_TRANSFER_CONNECTION_REFUSED,
     WITH_CREDENTIALS(BY_BEARER), "", SUCCESS, NONE,
     "/v2/ is OK, but the token request failed; storage not checked", 0, 0, 0, true},
    {"the token server is not trusted", TOKEN, PROBE_TRANSFER_TLS_ERROR,
     WITH_CREDENTIALS(BY_BEARER), "", SUCCESS, NONE,
     "/v2/ is OK, token request failed: no trust; storage not checked", 0, 0, 0, true},
    {"whom to trust cannot be read", TOKEN, PROBE_TRANSFER_LOCAL_ERROR, WITH_CREDENTIALS(BY_BEARER),
     "", SUCCESS, NONE, "/v2/ is OK, token request failed: x does not exist; storage not checked",
     0, 0, 0, true},
    {"the token server hangs", TOKEN, PROBE_TRANSFER_TIMEOUT,
     WITH_CREDENTIALS(BY_BEARER, EXPIRING_TOKEN), "", SUCCESS, NONE,
     "/v2/ is OK, but the token server timed out; storage not checked", 0, 0, 0, true},
    {"a real read", READ, 0, WITH_CREDENTIALS(BY_BASIC), "HTTP/1.1 200 OK\n" API_HEADER, SUCCESS,
     NONE, "HTTP 200 in 3 ms", 0, 0, 0, false},
    {"a token that was taken back", READ, 0, WITH_CREDENTIALS(BY_BEARER, VALID_TOKEN),
     "HTTP/1.1 401 No\n" API_HEADER, 0, 0, NULL, TOKEN, 0, 0, false},
    {"only once in an attempt", READ, 0,
     WITH_CREDENTIALS(BY_BEARER, VALID_TOKEN, .token_requested = true),
     "HTTP/1.1 401 No\n" API_HEADER, SUCCESS, NONE,
     "HTTP 401 in 3 ms, credentials rejected; storage not checked", 0, 0, 0, true},
    {"a wrong password", READ, 0, WITH_CREDENTIALS(BY_BASIC), "HTTP/1.1 401 No\n" API_HEADER,
     SUCCESS, NONE, "HTTP 401 in 3 ms, credentials rejected; storage not checked", 0, 0, 0, true},
    {"not for this repository", READ, 0, WITH_CREDENTIALS(BY_BASIC),
     "HTTP/1.1 403 No\n" API_HEADER ERROR_BODY("DENIED"), SUCCESS, NONE,
     "HTTP 403 in 3 ms, credentials rejected; storage not checked", 0, 0, 0, true},
    {"who is not asked for credentials is not refused",
     READ,
     0,
     {0},
     "HTTP/1.1 403 No\n" API_HEADER ERROR_BODY("DENIED"),
     FAILURE,
     STATUS,
     "HTTP 403 in 3 ms, DENIED",
     0,
     0,
     0,
     false},
    {"/debug/health",
     HEALTH,
     0,
     {0},
     "HTTP/1.1 200 OK\n\n{}",
     SUCCESS,
     NONE,
     "HTTP 200 in 3 ms, read and /debug/health are OK",
     0,
     0,
     0,
     false},
    {"/debug/health complains",
     HEALTH,
     0,
     {0},
     "HTTP/1.1 503 No\n",
     FAILURE,
     STATUS,
     "the read is OK, but /debug/health returned 503",
     0,
     0,
     0,
     false},
    {"no debug server",
     HEALTH,
     PROBE_TRANSFER_CONNECTION_REFUSED,
     {0},
     "",
     FAILURE,
     PROBE_REASON_CONNECTION_REFUSED,
     "the read is OK, but /debug/health failed: connection refused",
     0,
     0,
     0,
     false},
};

static const struct verdict_case blob_cases[] = {
    {"found", READ, 0, {0}, "HTTP/1.1 200 OK\n" API_HEADER, 0, 0, NULL, HEALTH, 0, 0, false},
    {"to be had from the storage",
     READ,
     0,
     {0},
     "HTTP/1.1 307 There\n" API_HEADER,
     0,
     0,
     NULL,
     HEALTH,
     0,
     0,
     false},
    {"not known, and HEAD has no body",
     READ,
     0,
     {0},
     "HTTP/1.1 404 No\n" API_HEADER,
     0,
     0,
     NULL,
     HEALTH,
     0,
     0,
     false},
    {"not known to something else",
     READ,
     0,
     {0},
     "HTTP/1.1 404 No\nServer: nginx\n",
     FAILURE,
     CONTENT,
     "HTTP 404 from \"nginx\", expected a manifest or blob from a registry",
     0,
     0,
     0,
     false},
};

static const struct verdict_case harbor_cases[] = {
    {"well", PING, 0, {0}, "HTTP/1.1 200 OK\n", SUCCESS, NONE, "HTTP 200 in 3 ms", 0, 0, 0, false},
    {"200, and ill",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_JSON_VALUE_MISMATCH, .found_json_value = "redis"},
     "HTTP/1.1 200 OK\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, unhealthy: redis",
     0,
     0,
     0,
     false},
    {"without one that is wanted",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_JSON_MEMBER_MISSING, .found_json_value = "trivy"},
     "HTTP/1.1 200 OK\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, but Harbor reports no component \"trivy\"",
     0,
     0,
     0,
     false},
    {"something else",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_INVALID_JSON},
     "HTTP/1.1 200 OK\nServer: nginx\n",
     FAILURE,
     CONTENT,
     "HTTP 200 from \"nginx\", expected Harbor's health API",
     0,
     0,
     0,
     false},
    {"down",
     PING,
     0,
     {0},
     "HTTP/1.1 502 No\n",
     FAILURE,
     STATUS,
     "HTTP 502 in 3 ms",
     0,
     0,
     0,
     false},
};

static const struct verdict_case http_cases[] = {
    {"as wanted",
     PING,
     0,
     {0},
     "HTTP/1.1 401 No\nX-Role:  primary \n",
     SUCCESS,
     NONE,
     "HTTP 401 in 3 ms",
     0,
     0,
     0,
     false},
    {"another status",
     PING,
     0,
     {0},
     "HTTP/1.1 302 No\n",
     FAILURE,
     STATUS,
     "HTTP 302 in 3 ms, expected 200 to 299 or 401",
     0,
     0,
     0,
     false},
    {"another value",
     PING,
     0,
     {0},
     "HTTP/1.1 200 No\nx-role: Primary\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, but a header does not match X-Role: primary",
     0,
     0,
     0,
     false},
    {"no such header",
     PING,
     0,
     {0},
     "HTTP/1.1 200 No\nX-Roles: primary\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, but a header is missing: X-Role: primary",
     0,
     0,
     0,
     false},
    {"one of two",
     PING,
     0,
     {0},
     "HTTP/1.1 200 No\nX-Role: a\nX-Role: primary\n",
     SUCCESS,
     NONE,
     "HTTP 200 in 3 ms",
     0,
     0,
     0,
     false},
    {"another body",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_PATTERN_MISMATCH},
     "HTTP/1.1 200 No\nX-Role: primary\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, but the body does not match the expected pattern",
     0,
     0,
     0,
     false},
    {"another value in it",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_JSON_VALUE_MISMATCH, .found_json_value = "down"},
     "HTTP/1.1 200 No\nX-Role: primary\n",
     FAILURE,
     CONTENT,
     "HTTP 200 in 3 ms, but /status is \"down\"",
     0,
     0,
     0,
     false},
    {"our memory is no fault of theirs",
     PING,
     0,
     {.body_check = PROBE_HTTP_BODY_CHECK_NO_MEMORY},
     "HTTP/1.1 200 No\nX-Role: primary\n",
     UNKNOWN,
     PROBE_REASON_OTHER,
     "HTTP 200 in 3 ms, but regha ran out of memory while checking the body",
     0,
     0,
     0,
     false},
};

static void feed_response(struct probe_reply *reply, const struct probe_params *params,
                          const char *wire)
{
    *reply = (struct probe_reply){
        .expected_header = params->type == PROBE_TYPE_HTTP ? params->expected.header : NULL};
    while (*wire != '\0' && *wire != '\n') {
        const char *const end = strchr(wire, '\n');
        const size_t bytes = end != NULL ? (size_t)(end - wire) : strlen(wire);

        assert_true(probe_reply_add_header(reply, wire, bytes));
        wire += bytes + (end != NULL);
    }
    if (*wire == '\n')
        assert_true(probe_reply_add_body(reply, wire + 1, strlen(wire + 1)));
}

static void check_case(const struct verdict_case *row, const struct probe_params *params)
{
    struct probe_reply reply;
    struct probe_verdict got;
    const struct probe_observation facts = {
        .params = params,
        .step = row->step,
        .transfer = row->transfer,
        .stage = PROBE_STAGE_AWAIT_RESPONSE,
        .elapsed_ns = 3 * NS_PER_MS,
        .timeout_lateness_ns = -1,
        .detail = row->transfer == PROBE_TRANSFER_LOCAL_ERROR ? "x does not exist"
                  : row->transfer == PROBE_TRANSFER_TLS_ERROR ? "no trust"
                                                              : "",
        .reply = &reply,
        .http = &row->web,
    };

    feed_response(&reply, params, row->wire);
    if (probe_verdict_evaluate(&facts, &got) != (row->text != NULL))
        fail_msg("%s: %s", row->description, row->text == NULL ? got.text : "goes on");
    if (row->text == NULL && got.next_step != row->next)
        fail_msg("%s: goes on with %u", row->description, got.next_step);
    if (row->text == NULL)
        return;
    if (got.outcome != row->outcome || got.reason != row->reason ||
        got.storage_test_skipped != row->shallow || got.read_access != row->readable ||
        got.write_access != row->writable)
        fail_msg("%s: %d %s %d, readable %d, writable %d: %s", row->description, (int)got.outcome,
                 probe_verdict_reason_name(got.reason), got.storage_test_skipped,
                 (int)got.read_access, (int)got.write_access, got.text);
    if (strcmp(got.text, row->text) != 0)
        fail_msg("%s: %s", row->description, got.text);
    assert_int_equal(got.is_write_throttled, strstr(row->text, "but write 429") != NULL);
    if (strstr(row->text, "token server timed out"))
        assert_true(got.has_token_server_failed);
    if (strstr(row->text, "credentials"))
        assert_false(got.has_token_server_failed);
}

#define CHECK_CASES(rows, params)                                                                  \
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)                                                  \
    check_case(&(rows)[i], params)

static void test_classifies_read_back(void **unused)
{
    static const struct {
        enum probe_transfer_result transfer;
        const char *wire;
        bool is_written_content;
        enum probe_read_back with_own_key, with_common_key;
    } rows[] = {
        {0, "HTTP/1.1 200 OK\n", true, PROBE_READ_BACK_INTACT, PROBE_READ_BACK_INTACT},
        {0, "HTTP/1.1 200 OK\n", false, PROBE_READ_BACK_LOST, PROBE_READ_BACK_INCONCLUSIVE},
        {0, "HTTP/1.1 404 No\n", false, PROBE_READ_BACK_LOST, PROBE_READ_BACK_INCONCLUSIVE},
        {0, "HTTP/1.1 500 No\n", false, PROBE_READ_BACK_LOST, PROBE_READ_BACK_LOST},
        {PROBE_TRANSFER_CONNECTION_RESET, "HTTP/1.1 200 OK\n", false, PROBE_READ_BACK_LOST,
         PROBE_READ_BACK_LOST},
        {0, "HTTP/1.1 503 No\n" S3_ERROR_BODY("SlowDown"), false, PROBE_READ_BACK_INCONCLUSIVE,
         PROBE_READ_BACK_INCONCLUSIVE},
        {0, "HTTP/1.1 502 No\n", false, PROBE_READ_BACK_INCONCLUSIVE, PROBE_READ_BACK_INCONCLUSIVE},
        {0, "HTTP/1.1 503 No\n", false, PROBE_READ_BACK_INCONCLUSIVE, PROBE_READ_BACK_INCONCLUSIVE},
        {0, "HTTP/1.1 403 No\n", false, PROBE_READ_BACK_INCONCLUSIVE, PROBE_READ_BACK_INCONCLUSIVE},
        {PROBE_TRANSFER_CONNECTION_REFUSED, "", false, PROBE_READ_BACK_INCONCLUSIVE,
         PROBE_READ_BACK_INCONCLUSIVE},
    };
    const struct probe_params own = {.type = PROBE_TYPE_S3, .bucket.writer_name = "n1"},
                              common = {.type = PROBE_TYPE_S3};
    struct probe_reply reply;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        feed_response(&reply, &own, rows[i].wire);
        assert_int_equal(probe_verdict_storage_classify_read_back(&own, rows[i].transfer, &reply,
                                                                  rows[i].is_written_content),
                         rows[i].with_own_key);
        assert_int_equal(probe_verdict_storage_classify_read_back(&common, rows[i].transfer, &reply,
                                                                  rows[i].is_written_content),
                         rows[i].with_common_key);
    }
}

static void test_s3_verdicts(void **unused)
{
    const struct probe_params params = {
        .type = PROBE_TYPE_S3, .timeout_ns = NS_PER_S, .bucket = {"b", "r", "read", "write", ""}};

    (void)unused;
    CHECK_CASES(s3_cases, &params);
}

/*
 * If storage rejects the registry's own keys, the registry cannot work, so that is a failure. The
 * probe also deletes what it wrote.
 */
static void test_s3_verdicts_with_registry_keys(void **unused)
{
    static const struct verdict_case cases[] = {
        {"a secret",
         PING,
         0,
         {0},
         "HTTP/1.1 403 Forbidden\n" S3_ERROR_BODY("SignatureDoesNotMatch"),
         FAILURE,
         DENIED,
         "HTTP 403 in 3 ms, SignatureDoesNotMatch: the secret key is wrong",
         0,
         NO,
         MAYBE,
         false},
        {"a write that the bucket does not keep", READ_BACK, 0, AFTER_READ, "HTTP/1.1 200 OK\n", 0,
         0, NULL, DELETE_VERSION, MAYBE, MAYBE, false},
        {"may not write", WRITE, 0, AFTER_READ, "HTTP/1.1 403 No\n" S3_ERROR_BODY("AccessDenied"),
         FAILURE, DENIED,
         "read 404 in 1 ms (NoSuchKey), but write 403 in 2 ms, AccessDenied: the key lacks permission",
         0, YES, NO, false},
    };
    const struct probe_params params = {.type = PROBE_TYPE_S3,
                                        .bucket = {"b", "r", "read", "write", ""},
                                        .registry_config_path = "/etc/docker/registry/config.yml"};

    (void)unused;
    CHECK_CASES(cases, &params);
}

/*
 * Checks the fault class, which determines whether a restart can help, and the cause text that the
 * health report shows.
 */
static void test_classifies_registry_faults(void **unused)
{
    static const struct {
        const char *description;
        unsigned step;
        enum probe_transfer_result transfer;
        const char *wire;
        enum probe_failure_origin fault;
        const char *cause;
    } faults[] = {
        {"refused", PING, PROBE_TRANSFER_CONNECTION_REFUSED, "",
         PROBE_FAILURE_ORIGIN_REGISTRY_SERVER, "connection refused"},
        {"frozen", PING, PROBE_TRANSFER_TIMEOUT, "", PROBE_FAILURE_ORIGIN_REGISTRY_SERVER,
         "connected, but no response in 1 s"},
        {"a proxy without it", PING, 0, "HTTP/1.1 502 No\n", PROBE_FAILURE_ORIGIN_REGISTRY_SERVER,
         "HTTP 502 in 3 ms"},
        {"its own health checks", PING, 0,
         "HTTP/1.1 503 No\n\n{\"errors\":[{\"code\":\"UNAVAILABLE\"}]}",
         PROBE_FAILURE_ORIGIN_STORAGE_ERROR, "HTTP 503 in 3 ms, UNAVAILABLE"},
        {"a read", READ, 0, "HTTP/1.1 500 No\n\n{\"errors\":[{\"code\":\"UNKNOWN\"}]}",
         PROBE_FAILURE_ORIGIN_STORAGE_ERROR, "HTTP 500 in 3 ms, UNKNOWN"},
        {"a read that hangs", READ, PROBE_TRANSFER_TIMEOUT, "",
         PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT,
         "the storage read hangs: connected, but no response in 1 s"},
        {"it ends meanwhile", READ, PROBE_TRANSFER_CONNECTION_REFUSED, "",
         PROBE_FAILURE_ORIGIN_REGISTRY_SERVER, "connection refused"},
    };
    const struct probe_params params = {
        .type = PROBE_TYPE_REGISTRY, .url = "http://h:5000", .timeout_ns = NS_PER_S};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
        struct probe_reply reply;
        struct probe_verdict got;
        const struct probe_observation facts = {.params = &params,
                                                .step = faults[i].step,
                                                .transfer = faults[i].transfer,
                                                .stage = PROBE_STAGE_AWAIT_RESPONSE,
                                                .elapsed_ns = 3 * NS_PER_MS,
                                                .detail = "",
                                                .reply = &reply};

        feed_response(&reply, &params, faults[i].wire);
        assert_true(probe_verdict_evaluate(&facts, &got));
        if (got.outcome != FAILURE || got.failure_origin != faults[i].fault ||
            strcmp(got.text + got.cause_text_offset, faults[i].cause) != 0)
            fail_msg("%s: %d, %s", faults[i].description, (int)got.failure_origin, got.text);
    }
}

/* A HEAD response has no body, so 404 can mean a missing object or a missing bucket. */
static void test_s3_head_404_is_success(void **unused)
{
    static const struct verdict_case absent = {"404 to HEAD",
                                               PING,
                                               0,
                                               {0},
                                               "HTTP/1.1 404 Not Found\n",
                                               SUCCESS,
                                               NONE,
                                               "HTTP 404 in 3 ms",
                                               0,
                                               YES,
                                               MAYBE,
                                               false};
    const struct probe_params params = {
        .type = PROBE_TYPE_S3, .method = PROBE_METHOD_HEAD, .bucket = {"b", "r", "read", ""}};

    (void)unused;
    check_case(&absent, &params);
}

static void test_registry_auth_verdicts(void **unused)
{
    struct probe_params params = {.type = PROBE_TYPE_REGISTRY, .url = "http://h:5000"};

    (void)unused;
    CHECK_CASES(registry_cases, &params);
    memcpy(params.image_reference, "a@sha256:00", sizeof("a@sha256:00"));
    memcpy(params.debug_url, "http://h:1", sizeof("http://h:1"));
    CHECK_CASES(blob_cases, &params);
}

static void test_harbor_and_http_content_verdicts(void **unused)
{
    const struct probe_params harbor = {.type = PROBE_TYPE_HARBOR};
    const struct probe_params page = {
        .type = PROBE_TYPE_HTTP,
        .status_range_count = 2,
        .status_ranges = {{200, 299}, {401, 401}},
        .expected = {.header = "X-Role: primary", .json_pointer = "/status"}};

    (void)unused;
    CHECK_CASES(harbor_cases, &harbor);
    CHECK_CASES(http_cases, &page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_s3_verdicts),
        cmocka_unit_test(test_classifies_read_back),
        cmocka_unit_test(test_s3_verdicts_with_registry_keys),
        cmocka_unit_test(test_classifies_registry_faults),
        cmocka_unit_test(test_s3_head_404_is_success),
        cmocka_unit_test(test_registry_auth_verdicts),
        cmocka_unit_test(test_harbor_and_http_content_verdicts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
