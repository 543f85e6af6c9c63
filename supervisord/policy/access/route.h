/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access/route - finds the step of a pull or push, and its object, in a request's method and URL.
 *
 * Pure: no I/O, clock or global state. The routes are those of the OCI Distribution Specification.
 */
#ifndef SUPERVISORD_POLICY_ACCESS_ROUTE_H
#define SUPERVISORD_POLICY_ACCESS_ROUTE_H

enum access_step {
    ACCESS_STEP_PULL_LOGIN,
    ACCESS_STEP_PULL_MANIFEST,
    ACCESS_STEP_PULL_BLOB,
    ACCESS_STEP_PUSH_LOGIN,
    ACCESS_STEP_BLOB_LOOKUP,
    ACCESS_STEP_UPLOAD_START,
    ACCESS_STEP_UPLOAD_DATA,
    ACCESS_STEP_UPLOAD_END,
    ACCESS_STEP_PUSH_MANIFEST,
    ACCESS_TRANSFER_STEP_COUNT, /* The following steps belong to no pull or push. */
    ACCESS_STEP_DELETE = ACCESS_TRANSFER_STEP_COUNT,
    ACCESS_STEP_OTHER,
    ACCESS_STEP_COUNT,
};

/* The groups of steps that the metrics distinguish. */
enum access_operation {
    ACCESS_OPERATION_PULL_MANIFEST,
    ACCESS_OPERATION_PULL_BLOB,
    ACCESS_OPERATION_PUSH_BLOB,
    ACCESS_OPERATION_PUSH_MANIFEST,
    ACCESS_OPERATION_DELETE,
    ACCESS_OPERATION_OTHER,
    ACCESS_OPERATION_COUNT,
};

struct access_route {
    enum access_step step;
    /* Both are "" if the URL has none. They contain only the characters of valid names. */
    char repository[256];
    char reference[136]; /* A tag or a digest. */
};

/* Returns false if the URL belongs to neither the registry's API nor the login. */
bool access_route_parse(const char *method, const char *uri, struct access_route *ret_route);

bool access_route_is_push(enum access_step step);
bool access_route_is_login(enum access_step step);
enum access_operation access_route_get_operation(enum access_step step);

const char *access_route_step_name(enum access_step step);
const char *access_route_operation_name(enum access_operation operation);

#endif
