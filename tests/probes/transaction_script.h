/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Feeds a transaction with one line of text per response. '|' separates the parts of a line: a status
 * or a transfer's error, headers, a body, and words for what check.c would have found.
 */
#ifndef TESTS_PROBES_TRANSACTION_SCRIPT_H
#define TESTS_PROBES_TRANSACTION_SCRIPT_H

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "probes/check/transaction.h"

static inline void script_apply_word(const char *word, struct probe_transaction_response *response)
{
    static const char *const errors[] = {"done",     "timeout", "refused",   "no-route",
                                         "dns",      "tls",     "wrong-key", "reset",
                                         "not-http", "long",    "local"};

    for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
        if (strcmp(word, errors[i]) == 0)
            response->transfer = (enum probe_transfer_result)i;
    response->has_registry_key |= strcmp(word, "key") == 0;
    response->has_token |= strcmp(word, "token") == 0;
    if (string_has_prefix(word, "vip"))
        response->server = (struct address){AF_INET, 32, {10, 0, 0, word[3] == '2' ? 2 : 1}};
    if (strcmp(word, "connecting") == 0)
        response->stage = PROBE_STAGE_CONNECT;
    if (strcmp(word, "expired") == 0)
        response->certificate = (struct certificate_report){CERTIFICATE_EXPIRED, "expired"};
    if (strcmp(word, "image") == 0)
        response->next_object = PROBE_JSON_PULL_BLOB;
    if (strcmp(word, "index") == 0)
        response->next_object = PROBE_JSON_PULL_MANIFEST;
    if (strcmp(word, "corrupt") == 0)
        response->body_digest[0] = 'x';
}

static inline void script_respond(struct probe_transaction *transaction, char *line)
{
    char location[PROBE_REDIRECT_URL_BYTES] = "", body[64], status[32];
    struct probe_reply reply = {.location = location,
                                .location_capacity_bytes = sizeof(location),
                                .body_buffer = body,
                                .body_buffer_capacity_bytes = sizeof(body)};
    struct probe_transaction_response response = {.stage = PROBE_STAGE_AWAIT_RESPONSE,
                                                  .detail = "",
                                                  .reply = &reply,
                                                  .body_digest = "sha256:1",
                                                  .next_digest = "sha256:1"};

    snprintf(status, sizeof(status), "HTTP/1.1 %.3s", line);
    (void)probe_reply_add_header(&reply, status, strlen(status));
    while (line) {
        const char *part = strsep(&line, "|");

        script_apply_word(part, &response);
        if (part[0] == '{' || part[0] == '<')
            (void)probe_reply_add_body(&reply, part, strlen(part));
        else
            (void)probe_reply_add_header(&reply, part, strlen(part));
    }
    probe_transaction_advance(transaction, &response);
}

#endif
