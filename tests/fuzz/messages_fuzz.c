/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes all message layouts between the processes. A decoded message must survive an encode/decode
 * round trip.
 *
 * Input: one byte that selects the layout; one byte of flags (prepend a valid header, pad with
 * zeros until the message decodes); the message.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "registry-launcher/message.h"
#include "vrrp/message.h"
#include "vrrp/net/message.h"

#define HEAD_BYTES 2
/*
 * Maximum zero padding. Exceeds the largest array element, so that padding can complete one more
 * element.
 */
#define MAX_PADDING_BYTES 32

static const struct wire_layout *const layouts[] = {
    &process_stats_layout,
    &vrrp_message_desired_state,
    &vrrp_message_status,
    &vrrp_message_transition,
    &vrrp_message_counters,
    &vrrp_message_unmatched_counters,
    &net_message_address_desired_state,
    &net_message_address_status,
    &net_message_link_status,
    &registry_message_desired_state_layout,
    &registry_message_status_layout,
    &net_message_breaker_desired_state,
    &net_message_breaker_status,
    &net_message_syn_hold_desired_state,
    &net_message_syn_hold_status,
    &net_message_filter_update,
    &net_message_filter_desired_state,
    &net_message_filter_status,
    &registry_message_hook_desired_state_layout,
    &registry_message_hook_status_layout,
    &registry_message_exec_probe_desired_state_layout,
    &registry_message_exec_probe_status_layout,
    &registry_message_read_config_layout,
    &registry_message_run_gc_layout,
    &net_message_mac_addresses,
    &vrrp_message_cluster,
    &vrrp_message_peer,
    &vrrp_message_address_conflict,
    &registry_message_bundle_layout,
    &net_message_lb_desired_state,
    &net_message_lb_status,
    &vrrp_message_lb_state,
};

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void *alloc_poisoned(size_t size)
{
    void *const memory = malloc(size != 0 ? size : 1);

    assert(memory != NULL);
    memset(memory, 0xa5, size);
    return memory;
}

/* Strings must be NUL-terminated, or printing them would read out of bounds. */
static void check_texts(const struct wire_layout *layout, const char *value)
{
    for (const struct wire_field *field = layout->fields; field->size > 0; field++)
        if (field->kind == WIRE_KIND_TEXT)
            assert(memchr(value + field->offset, '\0', field->size) != NULL);
}

static bool check_round_trip(const struct wire_layout *layout, const uint8_t *message,
                             size_t length)
{
    uint8_t encoded[WIRE_MESSAGE_BYTES_MAX];
    char *const value = alloc_poisoned(layout->struct_bytes);
    char *const decoded_again = alloc_poisoned(layout->struct_bytes);
    const bool is_valid = wire_decode(layout, message, length, value, layout->struct_bytes) == 0;

    if (is_valid) {
        const int written = wire_encode(layout, value, encoded, sizeof(encoded));

        check_texts(layout, value);
        assert(written > 0);
        assert(wire_decode(layout, encoded, (size_t)written, decoded_again, layout->struct_bytes) ==
               0);
        assert(memcmp(value, decoded_again, layout->struct_bytes) == 0);
    }
    free(value);
    free(decoded_again);
    return is_valid;
}

/* Decodes the message from a buffer of exactly its size, so that ASan detects over-reads. */
static bool deliver(const struct wire_layout *layout, bool with_header, const uint8_t *body,
                    size_t bytes, size_t zeros)
{
    const size_t header_bytes = with_header ? WIRE_HEADER_BYTES : 0;
    const size_t length = header_bytes + bytes + zeros;
    uint8_t *const message = alloc_poisoned(length);

    if (with_header) {
        message[0] = layout->type;
        message[1] = layout->version;
        message[2] = (uint8_t)(bytes + zeros);
        message[3] = (uint8_t)((bytes + zeros) >> 8);
    }
    memcpy(message + header_bytes, body, bytes);
    memset(message + header_bytes + bytes, 0, zeros);
    const bool is_valid = check_round_trip(layout, message, length);
    free(message);
    return is_valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size < HEAD_BYTES || size > WIRE_MESSAGE_BYTES_MAX - MAX_PADDING_BYTES)
        return 0;

    const struct wire_layout *const layout = layouts[bytes[0] % ARRAY_SIZE(layouts)];
    const bool with_header = bytes[1] & 1;
    const size_t max_padding = bytes[1] & 2 ? MAX_PADDING_BYTES : 0;

    for (size_t zeros = 0; zeros <= max_padding; zeros++)
        if (deliver(layout, with_header, bytes + HEAD_BYTES, size - HEAD_BYTES, zeros))
            break;
    return 0;
}
