/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the evaluation of server responses for each probe type. The verdict's text must be short
 * and printable, and success requires a successful transfer.
 *
 * Input: one byte each for type, check or step, transfer result, stage and further facts; header
 * lines; an empty line; the body.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "probes/health.h"
#include "probes/http/reply.h"
#include "probes/prober/redis_reply.h"
#include "probes/request.h"
#include "probes/verdict/verdict.h"

#define HEAD_BYTES 5

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Allocates exactly this size, so that ASan detects over-reads. */
static char *copy_of(const uint8_t *bytes, size_t size)
{
    char *const copy = malloc(size != 0 ? size : 1);

    assert(copy != NULL);
    memcpy(copy, bytes, size);
    return copy;
}

static void feed_response(struct probe_reply *reply, const uint8_t *bytes, size_t size)
{
    bool more = true;

    probe_reply_clear(reply);
    while (more && size > 0 && *bytes != '\n') {
        const uint8_t *const end = memchr(bytes, '\n', size);
        const size_t length = end != NULL ? (size_t)(end - bytes) + 1 : size;
        char *const line = copy_of(bytes, length);

        more = probe_reply_add_header(reply, line, length);
        free(line);
        bytes += length;
        size -= length;
    }
    while (more && size > 0) {
        const size_t length = MIN(size, 100);
        char *const chunk = copy_of(bytes, length);

        more = probe_reply_add_body(reply, chunk, length);
        free(chunk);
        bytes += length;
        size -= length;
    }
}

static void check_verdict(const struct probe_observation *facts,
                          const struct probe_verdict *verdict)
{
    const size_t length = strnlen(verdict->text, sizeof(verdict->text));

    assert(length > 0 && length < sizeof(verdict->text));
    for (size_t i = 0; i < length; i++)
        assert(verdict->text[i] >= ' ' && verdict->text[i] <= '~');
    assert(verdict->outcome == PROBE_OUTCOME_SUCCESS || verdict->reason != PROBE_REASON_NONE);
    /*
     * Exceptions: a registry counts as up even if its token server fails, and a write counts even
     * if its cleanup fails.
     */
    assert(verdict->outcome != PROBE_OUTCOME_SUCCESS || verdict->storage_test_skipped ||
           verdict->pull_error != PROBE_PULL_ERROR_NONE || facts->step == PROBE_STEP_S3_DELETE ||
           (verdict->reason == PROBE_REASON_NONE && facts->transfer == PROBE_TRANSFER_DONE));
    assert(memchr(verdict->minio_server_status, '\0', sizeof(verdict->minio_server_status)) !=
           NULL);
    assert(verdict->write_quorum >= 0 && verdict->read_quorum >= 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size < HEAD_BYTES)
        return 0;

    static const uint8_t types[] = {PROBE_TYPE_HARBOR,   PROBE_TYPE_HTTP, PROBE_TYPE_MINIO,
                                    PROBE_TYPE_REGISTRY, PROBE_TYPE_S3,   PROBE_TYPE_TCP};
    const struct probe_params params = {
        .type = types[bytes[0] % sizeof(types)],
        .minio_check = bytes[1] % (PROBE_MINIO_CHECK_MAINTENANCE + 1),
        .test_image_pull = bytes[3] & 0x80,
        .image_reference = {bytes[3] & 0x40 ? 'a' : '\0'},
        .status_range_count = 1,
        .status_ranges = {{200, 299}},
        .timeout_ns = NS_PER_S,
        .rise = 1,
        .fall = 1,
    };
    static const uint8_t steps[] = {PROBE_STEP_FIRST_REQUEST, PROBE_STEP_S3_WRITE,
                                    PROBE_STEP_S3_DELETE, PROBE_STEP_S3_READ_BACK};
    struct probe_http_observation web = {
        .credential_state = bytes[4] % (PROBE_HTTP_CREDENTIALS_LOADED + 1),
        .token_state = bytes[4] / 4 % (PROBE_HTTP_TOKEN_VALID + 1),
        .token_requested = bytes[4] & 0x80,
        .body_check = bytes[4] % (PROBE_HTTP_BODY_CHECK_NO_MEMORY + 1),
        .s3_read_status = 404,
        .s3_read_error_code = "NoSuchKey",
        .version_id = {(char)(bytes[4] & 1)},
        .found_json_value = "found",
        .next_pull_object = bytes[0] / 8 % (PROBE_JSON_PULL_BLOB + 1),
        .redirect = {bytes[0] / 64, {(char)bytes[4]}},
        .redirect_count = bytes[2] / 16,
    };
    struct probe_state state = {.params = params};
    struct probe_reply reply = {.status = 0};
    struct probe_verdict verdict;
    struct probe_redis_reply redis;
    const struct probe_file_observation file = {.error = bytes[1],
                                                .is_mount_point = bytes[4] & 1,
                                                .is_readonly = bytes[4] & 2,
                                                .is_full = bytes[4] & 4,
                                                .age_ns = bytes[4] * NS_PER_S};
    const struct probe_observation facts = {
        .params = &params,
        .step = params.type == PROBE_TYPE_REGISTRY
                    ? bytes[1] % (params.test_image_pull ? PROBE_STEP_COUNT : PROBE_STEP_S3_WRITE)
                : probe_params_reads_harbor_image(&params) ? bytes[1] % (PROBE_STEP_GET_TOKEN + 1)
                : params.type == PROBE_TYPE_S3             ? steps[bytes[1] % sizeof(steps)]
                                                           : 0,
        .transfer = bytes[2] % (PROBE_TRANSFER_OTHER_ERROR + 1),
        .stage = bytes[3] % (PROBE_STAGE_ACCESS_FILE + 1),
        .is_image_expected = bytes[3] & 0x20,
        .elapsed_ns = NS_PER_MS,
        .detail = "words of the library",
        .reply = &reply,
        .http = &web,
        .redis = &redis,
        .file = &file,
    };

    probe_redis_reply_clear(&redis, bytes[1] & 1);
    (void)probe_redis_reply_feed(&redis, (const char *)bytes + HEAD_BYTES, size - HEAD_BYTES);
    feed_response(&reply, bytes + HEAD_BYTES, size - HEAD_BYTES);
    probe_challenge_parse_www_authenticate(reply.www_authenticate, &web.auth_challenge);
    if (probe_verdict_evaluate(&facts, &verdict)) {
        check_verdict(&facts, &verdict);
        probe_health_reset(&state, true, (struct monotime){1});
        (void)probe_health_record_attempt(&state, &verdict, (struct monotime){1},
                                          (struct monotime){2});
        if (verdict.outcome == PROBE_OUTCOME_UNKNOWN)
            return 0;
        assert((state.health == PROBE_HEALTH_UP) == (verdict.outcome == PROBE_OUTCOME_SUCCESS));
    }
    return 0;
}
