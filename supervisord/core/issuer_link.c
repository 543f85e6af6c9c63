/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/issuer_link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/ipc/sealed_memfd.h"
#include "base/os/privileges.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/issuer/message.h"

/* After this time without an issuer, clients and the probe are refused instead of left waiting. */
#define SOCKET_HOLD_NS (3 * NS_PER_S)
#define RETRY_DELAY_NS (5 * NS_PER_S) /* For a port that the issuer could not open. */

static_assert(ISSUER_SERVICES_MAX == SETTINGS_REGISTRIES_MAX, "every registry can have roles");

/* reghad's copy of a listening socket. */
struct held_socket {
    struct issuer_socket message;
    int fd;
    bool is_served; /* The connected issuer has listed it. */
    struct monotime unserved_since;
};

struct issuer_link {
    struct core *core;
    struct channel_client *client;
    uint64_t sent_inputs_hash; /* 0 if nothing was sent on this connection. */
    struct monotime sent_at;
    size_t service_count, socket_count, desired_port_count;
    struct held_socket sockets[ISSUER_SERVICES_MAX];
    uint16_t desired_ports[ISSUER_SERVICES_MAX]; /* 0 while a port is not yet known. */
};

/* Moves the last socket to `index`. */
static void close_socket(struct issuer_link *link, size_t index)
{
    close(link->sockets[index].fd);
    link->sockets[index] = link->sockets[--link->socket_count];
}

static void mark_sockets_unserved(struct issuer_link *link, struct monotime now)
{
    for (size_t i = 0; i < link->socket_count; i++) {
        if (link->sockets[i].is_served)
            link->sockets[i].unserved_since = now;
        link->sockets[i].is_served = false;
    }
}

static void close_expired_sockets(struct issuer_link *link, struct monotime now)
{
    for (size_t i = link->socket_count; i-- > 0;)
        if (!link->sockets[i].is_served &&
            monotime_since(link->sockets[i].unserved_since, now) > SOCKET_HOLD_NS)
            close_socket(link, i);
}

static bool may_port_be_desired(const struct issuer_link *link, uint16_t port)
{
    for (size_t i = 0; i < link->desired_port_count; i++)
        if (link->desired_ports[i] == port || link->desired_ports[i] == 0)
            return true;
    return false;
}

/*
 * The copy of a desired socket stays open, because it can be the last one: the issuer may die in
 * the middle of its list, and a new issuer lists nothing until reghad knows the files.
 */
static void start_socket_list(struct issuer_link *link, struct monotime now)
{
    mark_sockets_unserved(link, now);
    for (size_t i = link->socket_count; i-- > 0;)
        if (!may_port_be_desired(link, link->sockets[i].message.port))
            close_socket(link, i);
}

static void handle_socket(struct issuer_link *link, struct channel_message *message,
                          struct monotime now)
{
    const struct issuer_socket *socket = message->value;

    if (socket->port == 0) {
        start_socket_list(link, now);
        return;
    }
    for (size_t i = 0; i < link->socket_count; i++) {
        if (link->sockets[i].message.port == socket->port) {
            link->sockets[i].is_served = true;
            return;
        }
    }
    if (message->fd >= 0 && link->socket_count < ISSUER_SERVICES_MAX)
        link->sockets[link->socket_count++] = (struct held_socket){
            .message = *socket, .fd = channel_take_fd(message), .is_served = true};
}

/* Tokens stay valid when the issuer restarts and forgets them. */
static void handle_push_report(struct core *core, const struct issuer_push_report *report,
                               struct monotime now)
{
    /* A new token announces a push, which must not meet a store that refuses writes unnoticed. */
    if (report->valid_until_ns > core->push_tokens_expire_at.ns)
        probe_set_interrupt_rest(core->world.probes, now);
    core->has_push_report = true;
    core->push_tokens_expire_at.ns = MAX(core->push_tokens_expire_at.ns, report->valid_until_ns);
    core->needs_reconcile = true;
}

static void handle_counters(const struct issuer_link *link, const struct issuer_counters *counters)
{
    link->core->world.issuer_counters = *counters;
    link->core->world.has_issuer_counters = link->service_count > 0;
}

static void handle_message(void *owner, struct channel_message *message, struct monotime now)
{
    struct issuer_link *link = owner;

    if (message->layout == &issuer_message_push_report_layout)
        handle_push_report(link->core, message->value, now);
    else if (message->layout == &issuer_message_counters_layout)
        handle_counters(link, message->value);
    else
        handle_socket(link, message, now);
}

static void handle_connection_change(void *owner, struct monotime now)
{
    struct issuer_link *link = owner;

    (void)now;
    link->sent_inputs_hash = 0;
    link->core->has_push_report = false;
    link->core->needs_reconcile = true;
}

static const struct bundle_buffer *find_active_bundle(const struct world_registry *registry)
{
    const struct agreement *agreement = registry->bundle_consensus;

    if (!agreement || !registry->bundle.is_startup_bundle_known)
        return NULL;
    return registry->bundle.digest[0] != '\0'
               ? bundle_agreement_find_by_digest(agreement, registry->bundle.digest)
               : agreement->local_bundle;
}

/* As for the registry's processes, an isolated node must not return to former users. */
static bool is_unconfirmed(const struct world_registry *registry)
{
    const struct bundle_buffer *buffer = find_active_bundle(registry);

    return registry->bundle.is_consensus_possible && !registry->bundle.is_confirmed_by_majority &&
           !(buffer && strcmp(buffer->digest, registry->status.running_config_digest) == 0);
}

/* Returns a memfd with the files, or a negative errno. */
static int pack_files(const struct bundle_buffer *buffer, const struct registry_config_info *info,
                      uint32_t *ret_bytes)
{
    const char *const paths[ISSUER_FILE_COUNT] = {
        [ISSUER_FILE_USERS] = info->htpasswd_path,
        [ISSUER_FILE_SIGNING_KEY] = info->signing_key_path,
        [ISSUER_FILE_TLS_CERTIFICATE] = info->certificate_path,
        [ISSUER_FILE_TLS_KEY] = info->key_path};
    struct bundle bundle;
    size_t length = 0;

    if (bundle_decode(buffer->bytes, buffer->length_bytes, &bundle) < 0)
        return -EPROTO;
    if (info->uses_tls && bundle_find_file(&bundle, info->certificate_path) == 0)
        return -ENOENT; /* The issuer would serve plain HTTP. */
    char *bytes = malloc(ISSUER_FILE_COUNT * buffer->length_bytes);
    if (!bytes)
        return -ENOMEM;
    for (size_t i = 0; i < ISSUER_FILE_COUNT; i++) {
        const size_t item = bundle_find_file(&bundle, paths[i]);
        const char *text = item != 0 ? bundle.items[item].data : "";

        memcpy(bytes + length, text, strlen(text) + 1);
        length += strlen(text) + 1;
    }
    const int fd = sealed_memfd_new(bytes, length);
    explicit_bzero(bytes, length);
    free(bytes);
    *ret_bytes = fd < 0 ? 0 : (uint32_t)length;
    return fd;
}

static void list_probe_repositories(const struct settings *settings,
                                    struct issuer_desired_state *state)
{
    struct strbuf list =
        strbuf_from_buffer(state->probe_repositories, sizeof(state->probe_repositories));

    strbuf_add(&list, ISSUER_PROBE_REPOSITORY);
    for (size_t i = 0; i < settings->probe_count; i++) {
        const char *image = settings->probes[i].image_reference;
        const size_t length = strcspn(image, ":@");

        if (length > 0 && list.length + length + 1 < list.size)
            strbuf_format(&list, ",%.*s", (int)length, image);
    }
}

static void list_anonymous_repositories(const struct settings_registry *registry,
                                        struct issuer_desired_state *state)
{
    static_assert(sizeof(state->anonymous_repositories) >= sizeof(registry->anonymous_repositories),
                  "a truncated pattern could match other repositories");
    struct strbuf list =
        strbuf_from_buffer(state->anonymous_repositories, sizeof(state->anonymous_repositories));

    STRING_LIST_FOR_EACH (pattern, registry->anonymous_repositories,
                          registry->anonymous_repositories_bytes)
        strbuf_add_item(&list, ",", "%s", pattern);
}

static void list_trusted_proxies(const struct settings_registry *registry,
                                 struct issuer_desired_state *state)
{
    for (size_t i = 0; i < registry->trusted_proxy_count; i++)
        state->trusted_proxies[state->trusted_proxy_count++] = registry->trusted_proxies[i];
    if (registry->has_node_proxy)
        (void)address_parse(NODE_PROXY_ADDRESS,
                            &state->trusted_proxies[state->trusted_proxy_count++]);
}

/*
 * The settings follow a bundle only after this node's restart, but another node's registry may
 * already need tokens, so the bundle is parsed here. For the same reason a service stays open until
 * the settings have lost their roles too.
 */
static int send_service(struct issuer_link *link, const struct world_registry *registry)
{
    const struct bundle_buffer *buffer = find_active_bundle(registry);
    struct issuer_desired_state state = {
        .wants_push_report = true,
        .wants_counters = true,
        .is_unconfirmed = is_unconfirmed(registry),
        .allows_anonymous_pull = registry->settings.allows_anonymous_pull,
        .token_lifetime_s = (uint32_t)(registry->settings.token_lifetime_ns / NS_PER_S)};
    CLEANUP(cleanup_close) int fd = -1;
    struct registry_config_info info;
    struct err ignored_err;

    if (registry->filter.failure)
        return 0;
    if (buffer && memmem(buffer->bytes, buffer->length_bytes, ISSUER_NAME, strlen(ISSUER_NAME)) &&
        registry_cache_parse_bundle(buffer->bytes, buffer->length_bytes, &info, &ignored_err) ==
            0 &&
        info.issuer_port != 0) {
        state.port = info.issuer_port;
        memcpy(state.cors_headers, info.cors_headers, sizeof(state.cors_headers));
        fd = pack_files(buffer, &info, &state.files_bytes);
        link->service_count++;
    } else if (buffer && registry->settings.issuer_port == 0) {
        return 0;
    }
    link->desired_ports[link->desired_port_count++] =
        state.port != 0 ? state.port : registry->settings.issuer_port;
    snprintf(state.name, sizeof(state.name), "%s", registry->settings.params.name);
    list_probe_repositories(link->core->world.settings, &state);
    list_anonymous_repositories(&registry->settings, &state);
    list_trusted_proxies(&registry->settings, &state);
    return channel_client_send_desired_state_with_fd(
        link->client, &issuer_message_desired_state_layout, &state, MAX(fd, -1));
}

static uint64_t hash_inputs(const struct world *world)
{
    uint64_t hash = fnv64_add_value(FNV64_INIT, world->settings->config_text_hash);

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];
        const struct bundle_buffer *buffer = find_active_bundle(registry);

        if (buffer)
            hash = fnv64_add(hash, buffer->digest, strlen(buffer->digest));
        hash = fnv64_add_value(hash, registry->settings.issuer_port);
        hash = fnv64_add_value(hash, registry->settings.has_node_proxy);
        hash = fnv64_add_value(hash, is_unconfirmed(registry));
        hash = fnv64_add_value(hash, registry->filter.failure != NULL);
    }
    return fnv64_add_value(hash, world->registry_count);
}

static void send_desired_state(struct issuer_link *link, struct monotime now)
{
    const struct core *core = link->core;
    const uint64_t hash = hash_inputs(&core->world);
    int r = 0;

    if (filter_link_is_pending(&core->world))
        return;
    if (hash == link->sent_inputs_hash && (link->socket_count >= link->service_count ||
                                           monotime_since(link->sent_at, now) < RETRY_DELAY_NS))
        return;
    link->service_count = 0;
    link->desired_port_count = 0;
    for (size_t i = 0; r >= 0 && i < link->socket_count; i++)
        r = channel_client_send_desired_state_with_fd(link->client, &issuer_message_socket_layout,
                                                      &link->sockets[i].message,
                                                      link->sockets[i].fd);
    for (size_t i = 0; r >= 0 && i < core->world.registry_count && !core->is_removed_from_cluster;
         i++)
        r = send_service(link, core->world.registries[i]);
    if (r >= 0 && channel_client_commit_desired_states(link->client, false) >= 0)
        link->sent_inputs_hash = hash;
    link->sent_at = now;
}

void issuer_link_reconcile(struct core *core, struct monotime now)
{
    struct issuer_link *link = core->issuer_link;

    if (!link)
        return;
    if (issuer_link_is_connected(core))
        send_desired_state(link, now);
    else
        mark_sockets_unserved(link, now);
    close_expired_sockets(link, now);
}

bool issuer_link_is_connected(const struct core *core)
{
    return core->issuer_link && channel_client_is_ready(core->issuer_link->client);
}

int issuer_link_new(struct core *core, struct err *err)
{
    static const struct wire_layout *const layouts[] = {&issuer_message_socket_layout,
                                                        &issuer_message_push_report_layout,
                                                        &issuer_message_counters_layout, NULL};
    struct channel_client_params params = {.path = ISSUER_SOCKET,
                                           .actual_state_layouts = layouts,
                                           .on_actual_state_received = handle_message,
                                           .on_ready = handle_connection_change,
                                           .on_disconnected = handle_connection_change};
    gid_t gid;

    /* A node without roles keeps working if its upgrade has not created the user. */
    if (privileges_lookup_user(ISSUER_NAME, &params.server_uid, &gid, err) < 0)
        return 0;
    params.owner = core->issuer_link = calloc(1, sizeof(*core->issuer_link));
    if (!core->issuer_link)
        return err_set(err, ENOMEM, "out of memory");
    core->issuer_link->core = core;
    return channel_client_open(core->loop, &params, &core->issuer_link->client, err);
}

void issuer_link_free(struct core *core)
{
    if (!core->issuer_link)
        return;
    channel_client_close(core->issuer_link->client);
    while (core->issuer_link->socket_count > 0)
        close_socket(core->issuer_link, 0);
    free(core->issuer_link);
}
