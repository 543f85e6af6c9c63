/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes user-supplied URLs and image names. Accepted input must yield a URL that has a scheme, has
 * no control characters and fits its buffer.
 *
 * Input: one byte each for type, check and step; the URL; NUL; the image to read.
 */
#include <assert.h>
#include <string.h>

#include "probes/message.h"
#include "probes/request.h"
#include "probes/target_url.h"

#define HEAD_BYTES 3

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void copy_truncated(char *text, size_t capacity, const uint8_t *bytes, size_t size)
{
    if (size > capacity - 1)
        size = capacity - 1;
    memcpy(text, bytes, size);
    text[size] = '\0';
}

static void check_locator(const struct probe_params *params)
{
    char host[PROBE_TARGET_URL_HOST_BYTES];

    if (params->type == PROBE_TYPE_FILE) {
        assert(probe_target_url_get_file_path(params)[0] == '/');
        return;
    }
    probe_target_url_get_ping_address(params, host);
    assert(host[0] != '\0' && strpbrk(host, "[]/") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size < HEAD_BYTES)
        return 0;

    const uint8_t *const separator = memchr(bytes + HEAD_BYTES, '\0', size - HEAD_BYTES);
    const size_t url_bytes =
        separator != NULL ? (size_t)(separator - bytes) - HEAD_BYTES : size - HEAD_BYTES;
    static const uint8_t types[] = {PROBE_TYPE_HARBOR,   PROBE_TYPE_HTTP, PROBE_TYPE_MINIO,
                                    PROBE_TYPE_REGISTRY, PROBE_TYPE_S3,   PROBE_TYPE_TCP};
    struct probe_params params = {
        .name = "probe",
        .type = types[bytes[0] % sizeof(types)],
        .minio_check = bytes[1] % (PROBE_MINIO_CHECK_MAINTENANCE + 1),
        .bucket = {.name = "registry", .region = "us-east-1", .read_key = "a/b", .write_key = "c"},
        .credential_name = "store",
        .interval_ns = 1,
        .timeout_ns = 1,
        .rise = 1,
        .fall = 1,
    };
    char url[PROBE_REQUEST_URL_BYTES], connect_to[PROBE_REQUEST_URL_BYTES];

    copy_truncated(params.url, sizeof(params.url), bytes + HEAD_BYTES, url_bytes);
    if (separator != NULL)
        copy_truncated(params.image_reference, sizeof(params.image_reference), separator + 1,
                       size - HEAD_BYTES - url_bytes - 1);
    if (probe_request_validate_params(&params) != NULL)
        return 0;
    if (params.type == PROBE_TYPE_FILE || params.type == PROBE_TYPE_PING) {
        check_locator(&params);
        return 0;
    }
    if (bytes[2] & 0x80 && params.type != PROBE_TYPE_TCP)
        memcpy(params.server_name, "name.example", sizeof("name.example"));
    memcpy(params.debug_url, "http://h:1/", sizeof("http://h:1/"));
    if (params.type != PROBE_TYPE_TCP)
        probe_request_build_curl_connect_to(&params, connect_to);
    probe_request_build_url(&params, bytes[2] % PROBE_STEP_COUNT, url);
    assert(strncmp(url, "http", 4) == 0 && strstr(url, "://") != NULL);
    assert(strlen(url) < sizeof(url) - 1); /* Not truncated. */
    for (const char *cursor = url; *cursor != '\0'; cursor++)
        assert(*cursor > ' ' && *cursor <= '~');
    return 0;
}
