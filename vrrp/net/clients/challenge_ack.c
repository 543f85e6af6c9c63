/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/clients/challenge_ack.h"

struct segment
net_challenge_ack_build_syn_ack(const struct net_challenge_ack_connection *connection)
{
    return (struct segment){
        .from = connection->peer,
        .to = connection->target,
        .from_port = connection->peer_port,
        .to_port = connection->target_port,
        .flags = TCP_SEGMENT_SYN | TCP_SEGMENT_ACK,
    };
}

size_t
net_challenge_ack_send_spoofed_syn_acks(const struct raw_sockets *raw_sockets,
                                        const struct net_challenge_ack_connection connections[],
                                        size_t count, int *ret_error)
{
    size_t sent_count = 0;

    *ret_error = 0;
    for (size_t i = 0; i < count; i++) {
        const struct segment segment = net_challenge_ack_build_syn_ack(&connections[i]);
        const int r = raw_sockets_send(raw_sockets, &segment, &segment.to);

        if (r < 0)
            *ret_error = -r;
        else
            sent_count++;
    }
    return sent_count;
}
