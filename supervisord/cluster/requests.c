/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/requests.h"

#include <errno.h>
#include <stdlib.h>

#include "base/macro.h"
#include "supervisord/cluster/request_client.h"
#include "supervisord/cluster/request_server.h"

struct requests {
    struct request_context context;
    struct request_server server;
    struct request_client client;
};

int requests_new(struct loop *loop, requests_handler *handle, void *owner,
                 struct requests **ret_requests, struct err *err)
{
    struct requests *requests;

    if (request_crypto_init() < 0)
        return err_set(err, EIO, "there is no randomness to be had");
    requests = calloc(1, sizeof(*requests));
    if (!requests)
        return err_set(err, ENOMEM, "no memory for requests");
    requests->context.loop = loop;
    request_server_init(&requests->server, &requests->context, handle, owner);
    request_client_init(&requests->client, &requests->context);
    *ret_requests = requests;
    return 0;
}

void requests_free(struct requests *requests)
{
    if (!requests)
        return;
    request_client_fini(&requests->client);
    request_server_fini(&requests->server);
    request_crypto_wipe(&requests->context.keys, sizeof(requests->context.keys));
    free(requests);
}

static void fill_context(const struct settings *settings, const uint8_t (*keys)[32],
                         size_t key_count, struct request_context *context)
{
    context->port = (uint16_t)settings->cluster.port;
    context->node_count = MIN(settings->node_count, SETTINGS_NODES_MAX);
    for (size_t i = 0; i < context->node_count; i++)
        context->nodes[i] = settings->nodes[i].address;
    request_crypto_wipe(&context->keys,
                        sizeof(context->keys)); /* Also wipes a key that is no longer in use. */
    if (settings->self == SETTINGS_NO_NODE || settings->node_count < 2)
        return;
    context->self_index = (size_t)settings->self;
    for (size_t i = 0; i < key_count && i < REQUEST_LINK_KEYS_MAX; i++)
        context->keys.keys[context->keys.count++] = request_crypto_derive_subkey(keys[i]);
}

static bool has_same_listener(const struct request_context *a, const struct request_context *b)
{
    return (a->keys.count > 0) == (b->keys.count > 0) && a->port == b->port &&
           address_is_same(&a->nodes[a->self_index], &b->nodes[b->self_index]);
}

void requests_apply_settings(struct requests *requests, const struct settings *settings,
                             const uint8_t (*keys)[32], size_t key_count)
{
    struct request_context next_context = requests->context;

    fill_context(settings, keys, key_count, &next_context);
    const bool keep_listener =
        has_same_listener(&requests->context, &next_context) && requests->server.io.fd >= 0;
    request_client_reconfigure(&requests->client, &next_context);
    requests->context = next_context;
    request_crypto_wipe(&next_context.keys, sizeof(next_context.keys));
    if (!keep_listener)
        request_server_reopen(&requests->server, monotime_now());
}

int requests_send(struct requests *requests, const struct requests_outgoing *request)
{
    const struct request_context *context = &requests->context;

    if (context->keys.count == 0)
        return -ENOKEY;
    if (request->node >= context->node_count || request->node == context->self_index)
        return -EINVAL;
    if (request->body_bytes > REQUESTS_BODY_BYTES_MAX)
        return -EMSGSIZE;
    return request_client_send(&requests->client, request);
}

void requests_send_reply(struct requests *requests, uint64_t call, int32_t result,
                         const uint8_t *body, size_t body_bytes)
{
    if (body_bytes > REQUESTS_BODY_BYTES_MAX)
        request_server_reply(&requests->server, call, -EMSGSIZE, NULL, 0);
    else
        request_server_reply(&requests->server, call, result, body, body_bytes);
}

void requests_set_handshake_timeout(struct requests *requests, int64_t handshake_ns)
{
    requests->server.handshake_timeout_ns = handshake_ns;
}

const struct requests_counters *requests_counters(const struct requests *requests)
{
    return &requests->context.counters;
}

const char *requests_outcome_name(enum requests_outcome outcome)
{
    static const char *const names[REQUESTS_OUTCOME_COUNT] = {"done", "refused", "repeated",
                                                              "failed"};

    return names[outcome];
}

const char *requests_type_name(enum requests_type type)
{
    static const char *const names[REQUESTS_TYPE_COUNT + 1] = {
        "echo",         "verb",          "bundle-state", "bundle-offer",
        "bundle-fetch", "bundle-commit", "gc",           "unknown",
    };

    return names[type < REQUESTS_TYPE_COUNT ? type : REQUESTS_TYPE_COUNT];
}
