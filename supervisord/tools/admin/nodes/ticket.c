/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/ticket.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/wall_clock.h"
#include "supervisord/settings/host.h"

#define FETCH_TIMEOUT_NS (30 * NS_PER_S)
#define REVOKE_TIMEOUT_S 3
#define SEND_TIMEOUT_S   10
#define REPLY_BYTES_MAX  (JOIN_FRAME_HEADER_BYTES_MAX + JOIN_FRAME_CIPHERTEXT_BYTES_MAX)
#define NEW_TOKEN_HINT   "for a new token, run `reghactl node add NAME ADDRESS` on a cluster node"

/* Issuing and removing tickets. */

static void remove_tickets_expired_at(const char *dir, int64_t time_s)
{
    DIR *stream = opendir(dir);

    if (!stream)
        return;
    for (const struct dirent *entry; (entry = readdir(stream));) {
        struct join_frame_header header;
        char path[PATH_MAX];

        if (entry->d_name[0] == '.')
            continue;
        snprintf(path, sizeof(path), "%s/%s", dir, entry->d_name);
        CLEANUP(cleanup_close)
        int fd = join_server_open_ticket(path, &header);
        if (fd >= 0 && header.expires_at_s <= time_s)
            (void)unlink(path);
    }
    closedir(stream);
}

void admin_ticket_revoke_all(const char *dir)
{
    remove_tickets_expired_at(dir, INT64_MAX);
}

static int write_ticket(const struct admin_ticket_params *params,
                        const struct admin_join_token *token, const uint8_t *bytes, size_t length,
                        struct err *err)
{
    const struct join_frame_id id = admin_join_token_derive_ticket_id(token);
    char path[PATH_MAX];
    const struct file_replace_params file = {
        .path = path,
        .mode = 0640,
        .flags = FILE_REPLACE_SET_OWNER | FILE_REPLACE_IGNORE_UMASK,
        .owner = geteuid(),
        .group = params->reader_group,
    };

    join_server_format_ticket_path(params->dirs.tickets, &id, path);
    (void)file_make_parent_dirs(path); /* After a failure, chown() fails too. */
    if (chown(params->dirs.tickets, file.owner, file.group) < 0 ||
        chmod(params->dirs.tickets, 0750) < 0)
        return err_set_from_errno(err, "cannot create %s", params->dirs.tickets);
    remove_tickets_expired_at(params->dirs.tickets, wall_clock_ns() / NS_PER_S);
    for (size_t i = 0; i < params->header.address_count; i++)
        join_server_revoke(&params->dirs, &params->header.addresses[i], false);
    return file_save_bytes(&file, bytes, length, err);
}

int admin_ticket_issue(const struct admin_ticket_params *params, const uint8_t *payload,
                       size_t payload_bytes, struct admin_join_token *ret_token, struct err *err)
{
    struct join_frame_header header = params->header;

    if (payload_bytes > JOIN_FRAME_CIPHERTEXT_BYTES_MAX - REQUEST_CRYPTO_AUTH_TAG_BYTES)
        return err_set(err, EFBIG, "the configuration is too large for a join token");
    if (request_crypto_init() < 0)
        return err_set(err, EIO, "no random source is available");
    header.ciphertext_bytes = (uint32_t)(payload_bytes + REQUEST_CRYPTO_AUTH_TAG_BYTES);
    uint8_t *bytes = malloc(JOIN_FRAME_HEADER_BYTES_MAX + header.ciphertext_bytes);
    if (!bytes)
        return err_set(err, ENOMEM, "out of memory");
    *ret_token = (struct admin_join_token){
        .server = params->server, .port = params->port, .expires_at_s = header.expires_at_s};
    randombytes_buf(ret_token->secret, sizeof(ret_token->secret));
    struct request_crypto_key key = admin_join_token_derive_key(ret_token);
    const size_t header_bytes = join_frame_encode_header(&header, bytes);
    /* The nonce is constant because the key encrypts only this message. */
    request_crypto_encrypt(&key, 0, payload, payload_bytes, bytes + header_bytes);
    explicit_bzero(&key, sizeof(key));
    const int r =
        write_ticket(params, ret_token, bytes, header_bytes + header.ciphertext_bytes, err);
    free(bytes);
    return r;
}

/* Fetching a ticket. */

struct fetch {
    const struct admin_join_token *token;
    char server[ADDRESS_TEXT_BYTES];
    struct address source; /* Local address of the connection; family 0 lets the kernel choose. */
    struct request_crypto_keypair keys;
    uint8_t *reply; /* REPLY_BYTES_MAX bytes. */
    struct join_frame_header header;
    const uint8_t *ciphertext; /* Points into `reply`. */
};

/* Returns the connected socket or a negative errno. Sets `source` unless it has a family. */
static int connect_to(const struct address *server, uint16_t port, struct address *source,
                      time_t timeout_s)
{
    const struct timeval timeout = {.tv_sec = timeout_s};
    struct sockaddr_storage local, remote;
    socklen_t length = address_to_sockaddr(server, port, 0, &remote);
    CLEANUP(cleanup_close)
    int fd = socket(remote.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    /* SO_SNDTIMEO also limits connect(). */
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0)
        return -errno;
    if (source->family != 0 &&
        bind(fd, (struct sockaddr *)&local, address_to_sockaddr(source, 0, 0, &local)) < 0)
        return -errno;
    if (connect(fd, (struct sockaddr *)&remote, length) < 0 ||
        getsockname(fd, (struct sockaddr *)&local, &length) < 0)
        return errno == EINPROGRESS ? -ETIMEDOUT : -errno;
    *source = address_from_sockaddr(&local);
    return cleanup_take_fd(&fd);
}

int admin_ticket_revoke_at(const struct address *server, uint16_t port,
                           const struct address *source, const struct address *address)
{
    const struct join_frame_request request = {.kind = JOIN_FRAME_REVOCATION, .address = *address};
    uint8_t bytes[JOIN_FRAME_REQUEST_BYTES];
    struct address local = *source;
    CLEANUP(cleanup_close) int fd = connect_to(server, port, &local, REVOKE_TIMEOUT_S);

    if (fd < 0)
        return fd;
    join_frame_encode_request(&request, bytes);
    if (send(fd, bytes, sizeof(bytes), MSG_NOSIGNAL) < 0)
        return -errno;
    return recv(fd, bytes, sizeof(bytes), 0) > 0 ? 0 : -ECONNRESET;
}

/* Returns the connected socket or a negative errno. */
static int send_request(struct fetch *fetch)
{
    const struct admin_join_token *token = fetch->token;
    const struct join_frame_id id = admin_join_token_derive_ticket_id(token);
    struct join_frame_request request = {.kind = JOIN_FRAME_SEALED};
    uint8_t bytes[JOIN_FRAME_SEALED_REQUEST_BYTES];
    CLEANUP(cleanup_close)
    int fd = connect_to(&token->server, token->port, &fetch->source, SEND_TIMEOUT_S);

    if (fd < 0)
        return fd;
    (void)crypto_auth(request.id.bytes, fetch->keys.public_key, crypto_box_PUBLICKEYBYTES,
                      id.bytes);
    join_frame_encode_request(&request, bytes);
    memcpy(bytes + JOIN_FRAME_REQUEST_BYTES, fetch->keys.public_key, crypto_box_PUBLICKEYBYTES);
    if (send(fd, bytes, sizeof(bytes), MSG_NOSIGNAL) < 0)
        return -errno;
    return cleanup_take_fd(&fd);
}

/* Reads until the server closes the connection. Returns the length or a negative errno. */
static ssize_t receive_reply(int fd, uint8_t *reply)
{
    const struct monotime deadline = monotime_add(monotime_now(), FETCH_TIMEOUT_NS);
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    size_t used_bytes = 0;

    while (used_bytes < REPLY_BYTES_MAX) {
        const int64_t remaining_ms = (deadline.ns - monotime_now().ns) / NS_PER_MS;

        if (remaining_ms <= 0 || poll(&readable, 1, (int)remaining_ms) == 0)
            return -ETIMEDOUT;
        const ssize_t length = recv(fd, reply + used_bytes, REPLY_BYTES_MAX - used_bytes, 0);
        if (length == 0 || (length < 0 && errno == ECONNRESET))
            break;
        if (length < 0)
            return -errno;
        used_bytes += (size_t)length;
    }
    return (ssize_t)used_bytes;
}

static int parse_reply(struct fetch *fetch, const uint8_t *bytes, size_t length, struct err *err)
{
    const int header_bytes = join_frame_parse_header(bytes, length, &fetch->header);

    if (header_bytes < 0 || length - (size_t)header_bytes != fetch->header.ciphertext_bytes)
        return err_set(err, EPROTO, "the reply from %s is incomplete or invalid", fetch->server);
    fetch->ciphertext = bytes + header_bytes;
    return 0;
}

/* Replaces the reply to a sealed request with the ticket in it. */
static int unseal_reply(struct fetch *fetch, struct err *err)
{
    const size_t length = fetch->header.ciphertext_bytes;
    uint8_t *ticket = malloc(length + 1);

    if (!ticket || crypto_box_seal_open(ticket, fetch->ciphertext, length, fetch->keys.public_key,
                                        fetch->keys.secret_key) < 0) {
        free(ticket);
        return err_set(err, EBADMSG, "cannot decrypt the reply from %s", fetch->server);
    }
    free(fetch->reply);
    fetch->reply = ticket;
    return parse_reply(fetch, ticket, length - crypto_box_SEALBYTES, err);
}

static int exchange(struct fetch *fetch, struct err *err)
{
    CLEANUP(cleanup_close)
    int fd = send_request(fetch);
    const ssize_t length = fd < 0 ? fd : receive_reply(fd, fetch->reply);

    if (length < 0)
        return err_set(err, (int)-length,
                       "cannot reach %s on TCP port %u: %s; check that reghad runs there and that "
                       "the firewall allows the port",
                       fetch->server, fetch->token->port, strerror((int)-length));
    /* A node without any ticket closes connections from outside the cluster unread. */
    if (length == 0) {
        fetch->header = (struct join_frame_header){.status = JOIN_FRAME_UNKNOWN_TICKET};
        return 0;
    }
    return parse_reply(fetch, fetch->reply, (size_t)length, err);
}

/* A host with several addresses may have connected from one that is not its node address. */
static bool choose_allowed_source(struct fetch *fetch)
{
    char interface[IFNAMSIZ];
    struct host *host;
    struct err ignored;
    bool is_found = false;

    if (host_new(&host, &ignored) < 0)
        return false;
    const struct settings_host_ops ops = host_get_callbacks(host);
    for (size_t i = 0; i < fetch->header.address_count && !is_found; i++) {
        const struct address *address = &fetch->header.addresses[i];

        is_found = address->family == fetch->source.family &&
                   ops.find_interface_by_address(ops.owner, address, interface) == 0;
        if (is_found)
            fetch->source = *address;
    }
    host_free(host);
    return is_found;
}

static int explain_refusal(const struct fetch *fetch, struct err *err)
{
    const struct join_frame_header *header = &fetch->header;
    char source[ADDRESS_TEXT_BYTES], allowed[ADDRESS_TEXT_BYTES];

    if (header->status == JOIN_FRAME_WRONG_ADDRESS)
        return err_set(
            err, EACCES,
            "the token was issued for %s%s, not for this host's address %s; to correct an address, run `reghactl setup` on %s if the cluster is new, or else `reghactl node replace`",
            address_format_host(&header->addresses[0], allowed),
            header->address_count > 1 ? " and other nodes" : "",
            address_format_host(&fetch->source, source), fetch->server);
    if (header->is_used)
        return err_set(err, EALREADY, "the token has already been used; " NEW_TOKEN_HINT);
    if (header->status == JOIN_FRAME_EXPIRED ||
        wall_clock_ns() / NS_PER_S >= fetch->token->expires_at_s)
        return err_set(err, EKEYEXPIRED, "the token has expired; " NEW_TOKEN_HINT);
    return err_set(err, ENOKEY,
                   "the token is no longer valid, because a newer one exists, %s has rebooted or "
                   "the cluster has changed its nodes or keys; " NEW_TOKEN_HINT,
                   fetch->server);
}

static int decrypt_payload(const struct fetch *fetch, uint8_t **ret_payload,
                           size_t *ret_payload_bytes, struct err *err)
{
    if (fetch->header.ciphertext_bytes <= REQUEST_CRYPTO_AUTH_TAG_BYTES)
        return err_set(err, EPROTO, "the reply from %s is empty", fetch->server);
    const size_t length = fetch->header.ciphertext_bytes - REQUEST_CRYPTO_AUTH_TAG_BYTES;
    uint8_t *payload = malloc(length);
    if (!payload)
        return err_set(err, ENOMEM, "out of memory");
    struct request_crypto_key key = admin_join_token_derive_key(fetch->token);
    const bool is_authentic = request_crypto_decrypt(&key, 0, fetch->ciphertext, length, payload);
    explicit_bzero(&key, sizeof(key));
    if (!is_authentic) {
        free(payload);
        return err_set(err, EBADMSG, "the reply from %s was not encrypted with this token",
                       fetch->server);
    }
    *ret_payload = payload;
    *ret_payload_bytes = length;
    return 0;
}

int admin_ticket_fetch(const struct admin_join_token *token, uint8_t **ret_payload,
                       size_t *ret_payload_bytes, struct err *err)
{
    if (request_crypto_init() < 0)
        return err_set(err, EIO, "no random source is available");
    struct fetch fetch = {
        .token = token, .keys = request_crypto_keypair(), .reply = malloc(REPLY_BYTES_MAX)};
    if (!fetch.reply)
        return err_set(err, ENOMEM, "out of memory");
    address_format_host(&token->server, fetch.server);
    int r = exchange(&fetch, err);
    if (r == 0 && fetch.header.status == JOIN_FRAME_WRONG_ADDRESS && choose_allowed_source(&fetch))
        r = exchange(&fetch, err);
    if (r == 0 && fetch.header.status == JOIN_FRAME_GRANTED)
        r = unseal_reply(&fetch, err);
    explicit_bzero(&fetch.keys, sizeof(fetch.keys));
    if (r == 0)
        r = fetch.header.status == JOIN_FRAME_GRANTED
                ? decrypt_payload(&fetch, ret_payload, ret_payload_bytes, err)
                : explain_refusal(&fetch, err);
    free(fetch.reply);
    return r;
}
