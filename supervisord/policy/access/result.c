/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/access/result.h"

#include <string.h>

enum status {
    STATUS_BAD_REQUEST = 400,
    STATUS_UNAUTHORIZED = 401,
    STATUS_FORBIDDEN = 403,
    STATUS_NOT_FOUND = 404,
    STATUS_METHOD_NOT_ALLOWED = 405,
    STATUS_CONTENT_TOO_LARGE = 413,
    STATUS_URI_TOO_LONG = 414,
    STATUS_TOO_MANY_REQUESTS = 429,
    STATUS_SERVER_ERROR = 500,
    STATUS_NOT_IMPLEMENTED = 501,
    STATUS_BAD_GATEWAY = 502,
    STATUS_VERSION_NOT_SUPPORTED = 505,
};

/* A login needs no large body, and containerd repeats its POST as a GET after these statuses. */
static bool is_harmless_login_error(const struct access_record *record)
{
    const unsigned status = record->status;
    const bool is_post = strcmp(record->method, "POST") == 0;

    return status == STATUS_CONTENT_TOO_LARGE ||
           (is_post && (status == STATUS_NOT_FOUND || status == STATUS_METHOD_NOT_ALLOWED));
}

static enum access_result classify_proxy_error(const struct access_record *record,
                                               enum access_step step)
{
    const unsigned status = record->status;
    /* nginx sends these for a malformed request, but a rule can send them too. */
    const bool may_be_malformed = status == STATUS_BAD_REQUEST || status == STATUS_URI_TOO_LONG ||
                                  status == STATUS_NOT_IMPLEMENTED ||
                                  status == STATUS_VERSION_NOT_SUPPORTED;

    if ((may_be_malformed && record->login != ACCESS_LOGIN_VALID) ||
        (access_route_is_login(step) && is_harmless_login_error(record)))
        return ACCESS_RESULT_INVALID;
    if (status >= STATUS_SERVER_ERROR)
        return ACCESS_RESULT_FAILED;
    /* A client with a token cannot answer the challenge of a rule, because both use one header. */
    if (status == STATUS_UNAUTHORIZED && record->token_suffix[0] == '\0')
        return ACCESS_RESULT_CHALLENGE;
    return ACCESS_RESULT_REFUSED;
}

static enum access_result classify_registry_error(const struct access_record *record,
                                                  enum access_step step)
{
    const unsigned status = record->status;
    const bool is_write = access_route_is_push(step) && step != ACCESS_STEP_BLOB_LOOKUP;

    if (record->cause == ACCESS_CAUSE_MALFORMED)
        return ACCESS_RESULT_INVALID;
    if (record->cause == ACCESS_CAUSE_POLICY)
        return ACCESS_RESULT_REFUSED;
    if (status >= STATUS_SERVER_ERROR || status < STATUS_BAD_REQUEST)
        return ACCESS_RESULT_FAILED;
    if (status == STATUS_UNAUTHORIZED)
        return ACCESS_RESULT_CHALLENGE;
    /* A user downloads only the blobs that a manifest has named, so that image is incomplete. */
    if (status == STATUS_NOT_FOUND && step == ACCESS_STEP_PULL_BLOB &&
        record->login == ACCESS_LOGIN_VALID && record->cause != ACCESS_CAUSE_UPSTREAM)
        return ACCESS_RESULT_REFUSED;
    if (status == STATUS_NOT_FOUND && !is_write)
        return ACCESS_RESULT_NOT_FOUND;
    /* A user's program rarely sends a wrong upload, but a rule of a proxy can make it wrong. */
    if (status == STATUS_FORBIDDEN || status == STATUS_TOO_MANY_REQUESTS ||
        (is_write && (status == STATUS_METHOD_NOT_ALLOWED || record->login == ACCESS_LOGIN_VALID)))
        return ACCESS_RESULT_REFUSED;
    return ACCESS_RESULT_INVALID;
}

enum access_result access_result_classify(const struct access_record *record, enum access_step step)
{
    if (record->cause == ACCESS_CAUSE_CANCELLED)
        return ACCESS_RESULT_CANCELLED;
    if (record->status < STATUS_BAD_REQUEST && record->cause == ACCESS_CAUSE_NONE)
        return ACCESS_RESULT_SUCCESS;
    return record->source == ACCESS_SOURCE_PROXY ? classify_proxy_error(record, step)
                                                 : classify_registry_error(record, step);
}

static bool is_proxy_evidence(const struct access_record *record)
{
    /* The registry closes the connection during an upload that it has not authorized. */
    const bool may_be_unauthorized =
        record->status == STATUS_BAD_GATEWAY && record->cause == ACCESS_CAUSE_CONNECTED;

    return record->login == ACCESS_LOGIN_VALID ||
           (record->login == ACCESS_LOGIN_PRESENTED && !may_be_unauthorized);
}

bool access_result_is_evidence(const struct access_record *record, enum access_step step,
                               enum access_result result)
{
    if (step >= ACCESS_TRANSFER_STEP_COUNT || record->cause == ACCESS_CAUSE_UPSTREAM ||
        (result != ACCESS_RESULT_REFUSED && result != ACCESS_RESULT_FAILED))
        return false;
    if (record->source == ACCESS_SOURCE_PROXY)
        return is_proxy_evidence(record);
    return result == ACCESS_RESULT_FAILED ? record->login != ACCESS_LOGIN_NONE
                                          : record->login == ACCESS_LOGIN_VALID;
}

bool access_result_can_come_from_proxy(enum access_result result)
{
    return result == ACCESS_RESULT_CHALLENGE || result >= ACCESS_RESULT_INVALID;
}

const char *access_result_name(enum access_result result)
{
    static const char *const names[ACCESS_RESULT_COUNT] = {
        [ACCESS_RESULT_SUCCESS] = "success",     [ACCESS_RESULT_NOT_FOUND] = "not-found",
        [ACCESS_RESULT_CHALLENGE] = "challenge", [ACCESS_RESULT_CANCELLED] = "cancelled",
        [ACCESS_RESULT_INVALID] = "invalid",     [ACCESS_RESULT_REFUSED] = "refused",
        [ACCESS_RESULT_FAILED] = "failed",
    };

    return names[result];
}
