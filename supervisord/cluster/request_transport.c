/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_transport.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/cluster/request_client.h"
#include "supervisord/cluster/request_server.h"

struct request_transport {
    struct request_context context;
    struct request_server server;
    struct request_client client;
};

int request_transport_new(struct loop *loop, request_handler_fn *handler, void *owner,
                          struct request_transport **ret_transport, struct err *err)
{
    struct request_transport *transport;

    if (request_crypto_init() < 0)
        return err_set(err, EIO, "cannot initialize libsodium: no random source is available");
    transport = calloc(1, sizeof(*transport));
    if (!transport)
        return err_set(err, ENOMEM, "cannot set up requests between nodes: out of memory");
    transport->context.loop = loop;
    request_server_init(&transport->server, &transport->context, handler, owner);
    request_client_init(&transport->client, &transport->context);
    *ret_transport = transport;
    return 0;
}

void request_transport_free(struct request_transport *transport)
{
    if (!transport)
        return;
    request_client_fini(&transport->client);
    request_server_fini(&transport->server);
    explicit_bzero(&transport->context.keys, sizeof(transport->context.keys));
    free(transport);
}

static void fill_context_from_settings(const struct settings *settings, const uint8_t (*keys)[32],
                                       size_t key_count, struct request_context *context)
{
    context->port = (uint16_t)settings->cluster.port;
    context->node_count = MIN(settings->node_count, SETTINGS_NODES_MAX);
    for (size_t i = 0; i < context->node_count; i++)
        context->node_addresses[i] = settings->nodes[i].address;
    /* Wipe all keys first, so that a key removed from the configuration does not stay in memory. */
    explicit_bzero(&context->keys, sizeof(context->keys));
    if (settings->self_index == SETTINGS_NO_NODE)
        return;
    context->self_index = (size_t)settings->self_index;
    for (size_t i = 0; i < key_count && i < REQUEST_LINK_MAX_CLUSTER_KEYS; i++)
        context->keys.keys[context->keys.count++] = request_crypto_derive_subkey(keys[i]);
}

static bool has_same_listen_settings(const struct request_context *a,
                                     const struct request_context *b)
{
    return (a->keys.count > 0) == (b->keys.count > 0) && a->port == b->port &&
           address_is_same(&a->node_addresses[a->self_index], &b->node_addresses[b->self_index]);
}

void request_transport_apply_settings(struct request_transport *transport,
                                      const struct settings *settings, const uint8_t (*keys)[32],
                                      size_t key_count)
{
    struct request_context new_context = transport->context;

    fill_context_from_settings(settings, keys, key_count, &new_context);
    const bool keep_listener = has_same_listen_settings(&transport->context, &new_context) &&
                               listener_is_started(&transport->server.listener);
    request_client_reconfigure(&transport->client, &new_context);
    transport->context = new_context;
    explicit_bzero(&new_context.keys, sizeof(new_context.keys));
    if (!keep_listener)
        request_server_reopen_listener(&transport->server, monotime_now());
}

int request_transport_send(struct request_transport *transport,
                           const struct outgoing_request *request)
{
    const struct request_context *context = &transport->context;

    if (context->keys.count == 0)
        return -ENOKEY;
    if (request->node >= context->node_count || request->node == context->self_index)
        return -EINVAL;
    if (request->body_bytes > REQUEST_BODY_BYTES_MAX)
        return -EMSGSIZE;
    return request_client_send(&transport->client, request);
}

void request_transport_send_reply(struct request_transport *transport, uint64_t call_id,
                                  int32_t result, const uint8_t *body, size_t body_bytes)
{
    if (body_bytes > REQUEST_BODY_BYTES_MAX)
        request_server_send_reply(&transport->server, call_id, -EMSGSIZE, NULL, 0);
    else
        request_server_send_reply(&transport->server, call_id, result, body, body_bytes);
}

void request_transport_set_retired(struct request_transport *transport,
                                   const struct retired *retired, request_former_member_fn *handler)
{
    transport->server.retired = retired;
    transport->server.on_former_member = handler;
}

void request_transport_set_handshake_timeout(struct request_transport *transport,
                                             int64_t timeout_ns)
{
    transport->server.handshake_timeout_ns = timeout_ns;
}

void request_transport_set_ticket_dir(struct request_transport *transport, const char *dir)
{
    transport->server.join_server.dirs = (struct join_server_dirs){dir, dir};
}

const struct request_counters *
request_transport_get_counters(const struct request_transport *transport)
{
    return &transport->context.counters;
}

const char *request_transport_outcome_name(enum request_outcome outcome)
{
    static const char *const names[REQUEST_OUTCOME_COUNT] = {"done", "refused", "repeated",
                                                             "failed"};

    return names[outcome];
}

const char *request_transport_type_name(enum request_type type)
{
    static const char *const names[REQUEST_TYPE_COUNT + 1] = {
        "echo",         "verb",          "bundle-state", "bundle-offer",
        "bundle-fetch", "bundle-commit", "gc",           "unknown",
    };

    return names[type < REQUEST_TYPE_COUNT ? type : REQUEST_TYPE_COUNT];
}
