/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes VRRP packets of both versions and address families. The decoder must not over-read, and an
 * accepted packet must survive an encode/decode round trip.
 */
#include <assert.h>

#include "tests/fuzz/vrrp_packet_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* The re-encoded advert must be accepted and decode to the same values. */
static void check_round_trip(const struct vrrp_packet_input *input)
{
    const struct vrrp_advert *packet = &input->packet;
    struct vrrp_params sender = input->params;
    struct vrrp_datagram reencoded = input->datagram;
    struct vrrp_advert decoded_again;
    uint8_t bytes[VRRP_PACKET_BYTES_MAX];

    sender.source = input->datagram.source;
    sender.advert_interval_ns = packet->advert_interval_ns;
    reencoded.bytes = bytes;
    reencoded.length_bytes = vrrp_packet_encode(&sender, packet, &reencoded.destination, bytes);
    assert(vrrp_packet_decode(&reencoded, &input->params, &decoded_again) == VRRP_ACCEPTED);
    assert(decoded_again.priority == packet->priority &&
           decoded_again.checksum_form == packet->checksum_form);
    assert(decoded_again.advert_interval_ns == packet->advert_interval_ns);
}

static void check_accepted(const struct vrrp_packet_input *input)
{
    const struct vrrp_params *params = &input->params;
    const int64_t interval_ns = input->packet.advert_interval_ns;

    assert(interval_ns >= VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS);
    assert(interval_ns <= VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS);
    assert(params->version == 3 || interval_ns == params->advert_interval_ns);
    check_round_trip(input);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct vrrp_packet_input input;

    if (vrrp_packet_input_validate(bytes, size, &input) == VRRP_ACCEPTED)
        check_accepted(&input);
    free(input.bytes);
    return 0;
}
