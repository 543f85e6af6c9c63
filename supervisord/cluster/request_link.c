/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/loop.h"
#include "base/macro.h"

/*
 * Maximum number of records per request_link_process_io(), so that a long body does not starve
 * other events.
 */
#define MAX_RECORDS_PER_IO_PASS 64

static enum request_link_event mark_link_failed(struct request_link *link,
                                                enum request_frame_drop_reason drop_reason)
{
    link->drop_reason = drop_reason;
    return REQUEST_LINK_FAILED;
}

static enum request_link_event mark_link_failed_with_errno(struct request_link *link)
{
    link->socket_errno = errno;
    return mark_link_failed(link, REQUEST_FRAME_TRUNCATED);
}

static uint8_t *get_local_hello_buffer(struct request_link *link)
{
    return link->is_client ? link->endpoints.client_hello : link->endpoints.server_hello;
}

static uint8_t *get_peer_hello_buffer(struct request_link *link)
{
    return link->is_client ? link->endpoints.server_hello : link->endpoints.client_hello;
}

static void queue_hello_message(struct request_link *link)
{
    memcpy(link->output.bytes, get_local_hello_buffer(link), REQUEST_FRAME_HELLO_BYTES);
    link->output.length_bytes = REQUEST_FRAME_HELLO_BYTES;
}

void request_link_init(struct request_link *link, int fd, bool is_client,
                       const struct request_link_keys *keys,
                       const struct request_crypto_handshake *endpoints)
{
    struct request_frame_hello hello = {.minor_version = REQUEST_FRAME_MINOR_VERSION};

    memset(link, 0, sizeof(*link));
    link->fd = fd;
    link->is_client = is_client;
    link->keys = *keys;
    link->endpoints = *endpoints;
    link->keypair = request_crypto_keypair();
    memcpy(hello.public_key, link->keypair.public_key, sizeof(hello.public_key));
    request_frame_encode_hello(&hello, get_local_hello_buffer(link));
    link->input.needed_bytes = REQUEST_FRAME_HELLO_BYTES;
    if (is_client)
        queue_hello_message(link);
}

void request_link_fini(struct request_link *link)
{
    cleanup_close(&link->fd);
    request_crypto_wipe_and_free(link->input.body, link->input.body_received_bytes);
    explicit_bzero(link, sizeof(*link));
    link->fd = -1;
}

void request_link_send(struct request_link *link, const struct request_frame_header *header,
                       const uint8_t *body)
{
    link->output.header = *header;
    link->output.body = body;
    link->output.has_message_to_send = true;
}

/* Encryption and sending of the outgoing message. */

static void encrypt_and_queue_record(struct request_link *link, const uint8_t *plaintext,
                                     size_t plaintext_bytes)
{
    struct request_link_output *output = &link->output;
    const struct request_crypto_key *key = link->is_client
                                               ? &link->session_keys.client_to_server_key
                                               : &link->session_keys.server_to_client_key;

    request_frame_encode_length(plaintext_bytes, output->bytes);
    request_crypto_encrypt(key, output->sequence++, plaintext, plaintext_bytes,
                           output->bytes + REQUEST_FRAME_LENGTH_PREFIX_BYTES);
    output->length_bytes =
        REQUEST_FRAME_LENGTH_PREFIX_BYTES + plaintext_bytes + REQUEST_CRYPTO_AUTH_TAG_BYTES;
}

/*
 * Whether a message is queued and the session keys are known. The server knows the keys once it has
 * decrypted the client's header.
 */
static bool can_send_message(const struct request_link *link)
{
    return link->output.has_message_to_send &&
           (link->is_client ? link->input.has_peer_hello : link->input.has_header);
}

/* Fills the output buffer with the next record. Returns false if there is nothing to send. */
static bool refill_output_buffer(struct request_link *link)
{
    struct request_link_output *output = &link->output;
    uint8_t header[REQUEST_FRAME_HEADER_BYTES];

    output->length_bytes = output->sent_bytes = 0;
    if (!can_send_message(link))
        return false;
    if (!output->is_header_queued) {
        output->is_header_queued = true;
        request_frame_encode_header(&output->header, header);
        encrypt_and_queue_record(link, header, sizeof(header));
        return true;
    }
    const size_t remaining_bytes = output->header.body_bytes - output->body_sent_bytes;
    const size_t chunk_bytes = MIN(remaining_bytes, REQUEST_FRAME_RECORD_BYTES_MAX);
    if (chunk_bytes > 0)
        encrypt_and_queue_record(link, output->body + output->body_sent_bytes, chunk_bytes);
    output->body_sent_bytes += chunk_bytes;
    return chunk_bytes > 0;
}

static enum request_link_event send_until_blocked(struct request_link *link)
{
    struct request_link_output *output = &link->output;

    for (int record_count = 0; record_count < MAX_RECORDS_PER_IO_PASS; record_count++) {
        while (output->sent_bytes < output->length_bytes) {
            const ssize_t sent_bytes =
                send(link->fd, output->bytes + output->sent_bytes,
                     output->length_bytes - output->sent_bytes, MSG_NOSIGNAL);
            if (sent_bytes < 0 && (errno == EAGAIN || errno == EINTR))
                return REQUEST_LINK_WOULD_BLOCK;
            if (sent_bytes < 0)
                return mark_link_failed_with_errno(link);
            output->sent_bytes += (size_t)sent_bytes;
        }
        const bool header_was_queued = output->is_header_queued;
        if (!refill_output_buffer(link) && header_was_queued && output->has_message_to_send) {
            output->has_message_to_send = false;
            return REQUEST_LINK_MESSAGE_SENT;
        }
        if (output->length_bytes == 0)
            return REQUEST_LINK_WOULD_BLOCK;
    }
    return REQUEST_LINK_WOULD_BLOCK;
}

/* Receiving the hello message and encrypted records. */

static enum request_link_event handle_peer_hello_message(struct request_link *link)
{
    struct request_frame_hello hello;
    const enum request_frame_drop_reason drop_reason =
        request_frame_parse_hello(link->input.bytes, &hello);

    if (drop_reason == REQUEST_FRAME_BAD_VERSION && !link->is_client) {
        /*
         * Send the server's hello message anyway, so that the client detects the version mismatch
         * too.
         */
        queue_hello_message(link);
        (void)send_until_blocked(link);
    }
    if (drop_reason != REQUEST_FRAME_ACCEPTED)
        return mark_link_failed(link, drop_reason);
    memcpy(get_peer_hello_buffer(link), link->input.bytes, REQUEST_FRAME_HELLO_BYTES);
    if (request_crypto_compute_shared_secret(&link->keypair, hello.public_key,
                                             link->shared_secret) < 0)
        return mark_link_failed(link, REQUEST_FRAME_BAD_HELLO);
    link->session_keys =
        request_crypto_session(&link->keys.keys[0], link->shared_secret, &link->endpoints);
    link->input.has_peer_hello = true;
    link->input.needed_bytes = REQUEST_FRAME_LENGTH_PREFIX_BYTES;
    if (!link->is_client)
        queue_hello_message(link);
    return REQUEST_LINK_WOULD_BLOCK;
}

static bool decrypt_record(struct request_link *link, size_t plaintext_bytes, uint8_t *plaintext)
{
    const struct request_crypto_key *key = link->is_client
                                               ? &link->session_keys.server_to_client_key
                                               : &link->session_keys.client_to_server_key;

    return request_crypto_decrypt(key, link->input.sequence,
                                  link->input.bytes + REQUEST_FRAME_LENGTH_PREFIX_BYTES,
                                  plaintext_bytes, plaintext);
}

/*
 * Decrypts the first record. The server tries each cluster key, and keeps the matching key for its
 * reply.
 */
static bool decrypt_first_record(struct request_link *link, size_t plaintext_bytes,
                                 uint8_t *plaintext)
{
    if (link->is_client)
        return decrypt_record(link, plaintext_bytes, plaintext);
    const size_t count = link->keys.count;
    for (size_t i = 0; i < count + (link->retired ? link->retired->key_count : 0); i++) {
        link->key_index = i;
        link->session_keys = request_crypto_session(i < count ? &link->keys.keys[i]
                                                              : &link->retired->keys[i - count],
                                                    link->shared_secret, &link->endpoints);
        if (decrypt_record(link, plaintext_bytes, plaintext))
            return true;
    }
    return false;
}

static enum request_link_event handle_header_record(struct request_link *link,
                                                    size_t plaintext_bytes)
{
    struct request_link_input *input = &link->input;
    uint8_t plaintext[REQUEST_FRAME_HEADER_BYTES_MAX];

    if (!decrypt_first_record(link, plaintext_bytes, plaintext))
        return mark_link_failed(link, REQUEST_FRAME_AUTH_FAILED);
    const enum request_frame_drop_reason drop_reason = request_frame_parse_header(
        plaintext, plaintext_bytes, link->max_body_bytes, &input->header);
    if (drop_reason != REQUEST_FRAME_ACCEPTED)
        return mark_link_failed(link, drop_reason);
    if (input->header.kind !=
        (link->is_client ? REQUEST_FRAME_KIND_REPLY : REQUEST_FRAME_KIND_REQUEST))
        return mark_link_failed(link, REQUEST_FRAME_MALFORMED);
    input->has_header = true;
    return REQUEST_LINK_HEADER_RECEIVED;
}

static enum request_link_event handle_body_record(struct request_link *link, size_t plaintext_bytes)
{
    struct request_link_input *input = &link->input;

    if (!input->body)
        input->body = malloc(input->header.body_bytes);
    if (!input->body)
        return mark_link_failed(link, REQUEST_FRAME_SERVER_BUSY);
    if (!decrypt_record(link, plaintext_bytes, input->body + input->body_received_bytes))
        return mark_link_failed(link, REQUEST_FRAME_AUTH_FAILED);
    input->body_received_bytes += plaintext_bytes;
    return REQUEST_LINK_WOULD_BLOCK;
}

static size_t get_max_next_record_bytes(const struct request_link_input *input)
{
    return input->has_header ? input->header.body_bytes - input->body_received_bytes
                             : REQUEST_FRAME_HEADER_BYTES_MAX;
}

/* Processes the input buffer once it holds a complete hello, record length or record. */
static enum request_link_event process_input_buffer(struct request_link *link)
{
    struct request_link_input *input = &link->input;

    if (!input->has_peer_hello)
        return handle_peer_hello_message(link);
    const size_t plaintext_bytes =
        request_frame_parse_length(input->bytes, get_max_next_record_bytes(input));
    if (plaintext_bytes == 0)
        return mark_link_failed(link, REQUEST_FRAME_BAD_LENGTH);
    if (input->needed_bytes == REQUEST_FRAME_LENGTH_PREFIX_BYTES) {
        input->needed_bytes += plaintext_bytes + REQUEST_CRYPTO_AUTH_TAG_BYTES;
        return REQUEST_LINK_WOULD_BLOCK;
    }
    const enum request_link_event event = input->has_header
                                              ? handle_body_record(link, plaintext_bytes)
                                              : handle_header_record(link, plaintext_bytes);
    input->sequence++;
    input->needed_bytes = REQUEST_FRAME_LENGTH_PREFIX_BYTES;
    return event;
}

static bool is_message_complete(const struct request_link_input *input)
{
    return input->has_header && input->body_received_bytes == input->header.body_bytes;
}

static enum request_link_event receive_until_blocked(struct request_link *link)
{
    struct request_link_input *input = &link->input;

    for (int count = 0; count < 3 * MAX_RECORDS_PER_IO_PASS; count++) {
        if (is_message_complete(input)) {
            input->is_message_received = true;
            return REQUEST_LINK_MESSAGE_RECEIVED;
        }
        const ssize_t received_bytes = recv(link->fd, input->bytes + input->used_bytes,
                                            input->needed_bytes - input->used_bytes, 0);
        if (received_bytes < 0 && (errno == EAGAIN || errno == EINTR))
            return REQUEST_LINK_WOULD_BLOCK;
        if (received_bytes < 0)
            return mark_link_failed_with_errno(link);
        if (received_bytes == 0)
            return mark_link_failed(link, REQUEST_FRAME_TRUNCATED);
        input->used_bytes += (size_t)received_bytes;
        if (input->used_bytes < input->needed_bytes)
            continue;
        const bool should_reset_buffer = input->needed_bytes != REQUEST_FRAME_LENGTH_PREFIX_BYTES;
        const enum request_link_event event = process_input_buffer(link);
        input->used_bytes = should_reset_buffer ? 0 : input->used_bytes;
        if (event != REQUEST_LINK_WOULD_BLOCK)
            return event;
        if (link->output.sent_bytes < link->output.length_bytes)
            break; /* Stop reading until the queued hello message has been sent. */
    }
    return REQUEST_LINK_WOULD_BLOCK;
}

enum request_link_event request_link_process_io(struct request_link *link)
{
    enum request_link_event event = send_until_blocked(link);

    if (event != REQUEST_LINK_WOULD_BLOCK || link->input.is_message_received)
        return event;
    const bool had_peer_hello = link->input.has_peer_hello;
    event = receive_until_blocked(link);
    /*
     * The peer's hello message has just completed the key exchange, so queued data may now be
     * sendable.
     */
    if (event == REQUEST_LINK_WOULD_BLOCK && !had_peer_hello && link->input.has_peer_hello)
        return send_until_blocked(link);
    return event;
}

unsigned request_link_get_poll_events(const struct request_link *link)
{
    const bool has_output =
        link->output.sent_bytes < link->output.length_bytes || can_send_message(link);

    return (has_output ? LOOP_WRITE : 0) | (link->input.is_message_received ? 0 : LOOP_READ);
}
