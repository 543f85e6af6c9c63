/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/s3_response - reads an S3 server's error response, and computes the delay of a retry.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_BASE_NET_S3_RESPONSE_H
#define SUPERVISORD_BASE_NET_S3_RESPONSE_H

#include <stdint.h>

/* Without Retry-After, the delays between this many throttled attempts add up to 13 to 26 s. */
#define S3_RESPONSE_THROTTLED_ATTEMPTS_MAX 11

enum s3_response_limit {
    S3_RESPONSE_NO_LIMIT,
    S3_RESPONSE_DRIVES_FULL,
    S3_RESPONSE_QUOTA_REACHED,
    S3_RESPONSE_THROTTLED,
};

struct s3_response_code {
    char text[40];
};

/* Returns the letters at the start of the first <Code> element, such as "NoSuchKey", or "". */
struct s3_response_code s3_response_get_code(const char *body);
/* Returns true if the first <Code> element contains exactly `code`. */
bool s3_response_has_code(const char *body, const char *code);

/* Returns the limit for which the server has refused a request. `body` may be only the start. */
enum s3_response_limit s3_response_get_limit(long status, const char *body);

/*
 * Returns the delay after `attempt_count` failed attempts, which doubles with each attempt, and of
 * which `random` selects 50 to 100 %. It is added to the value of the Retry-After header, or to 0.
 */
int64_t s3_response_get_retry_delay_ns(unsigned attempt_count, int64_t retry_after_s,
                                       uint32_t random);

#endif
