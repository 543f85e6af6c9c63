/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/s3_response.h"

#include <string.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

#define FIRST_DELAY_NS    (50 * NS_PER_MS)
#define DOUBLINGS_MAX     7U
#define RETRY_AFTER_MAX_S 86400

static const char *find_code(const char *body)
{
    const char *element = strstr(body, "<Code>");

    return element ? element + strlen("<Code>") : "";
}

struct s3_response_code s3_response_get_code(const char *body)
{
    const char *text = find_code(body);
    struct s3_response_code code = {""};

    for (size_t i = 0; i + 1 < sizeof(code.text) && ascii_is_letter(text[i]); i++)
        code.text[i] = text[i];
    return code;
}

bool s3_response_has_code(const char *body, const char *code)
{
    const char *text = find_code(body);

    return string_has_prefix(text, code) && string_has_prefix(text + strlen(code), "</Code>");
}

enum s3_response_limit s3_response_get_limit(long status, const char *body)
{
    /* MinIO's code has a prefix. Garage sends AccessDenied, and the cause only in the message. */
    if (status >= 400 && (strstr(body, "QuotaExceeded</Code>") || strstr(body, "quota is reached")))
        return S3_RESPONSE_QUOTA_REACHED;
    if (status == 507)
        return S3_RESPONSE_DRIVES_FULL;
    /* MinIO's SlowDownRead and SlowDownWrite are not included, because they mean a lost quorum. */
    if (status == 429 || (status == 503 && s3_response_has_code(body, "SlowDown")))
        return S3_RESPONSE_THROTTLED;
    return S3_RESPONSE_NO_LIMIT;
}

int64_t s3_response_get_retry_delay_ns(unsigned attempt_count, int64_t retry_after_s,
                                       uint32_t random)
{
    const int64_t half_ns = FIRST_DELAY_NS / 2 << MIN(attempt_count - 1, DOUBLINGS_MAX);
    const int64_t requested_s = MAX(retry_after_s, 0);

    return MIN(requested_s, RETRY_AFTER_MAX_S) * NS_PER_S + half_ns + random % half_ns;
}
