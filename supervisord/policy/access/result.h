/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access/result - classifies the result of a client's request, and decides whether health may use it.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_ACCESS_RESULT_H
#define SUPERVISORD_POLICY_ACCESS_RESULT_H

#include "supervisord/policy/access/record.h"
#include "supervisord/policy/access/route.h"

enum access_result {
    ACCESS_RESULT_SUCCESS,
    ACCESS_RESULT_NOT_FOUND,
    ACCESS_RESULT_CHALLENGE, /* Status 401, which the registry also sends for a lack of rights. */
    ACCESS_RESULT_CANCELLED,
    ACCESS_RESULT_INVALID, /* The request is wrong. */
    ACCESS_RESULT_REFUSED,
    ACCESS_RESULT_FAILED,
    ACCESS_RESULT_COUNT,
};

enum access_result access_result_classify(const struct access_record *record,
                                          enum access_step step);

/* Whether a refused or failed request shows that a real client cannot pull or push. */
bool access_result_is_evidence(const struct access_record *record, enum access_step step,
                               enum access_result result);

bool access_result_can_come_from_proxy(enum access_result result);

const char *access_result_name(enum access_result result);

#endif
