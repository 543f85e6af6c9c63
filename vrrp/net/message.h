/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the desired state that regha-net receives and the status messages that it sends.
 *
 * regha-vrrp sends a net_address_desired_state for each virtual router and family. reghad sends
 * a net_breaker_desired_state and, to delay new connections during a handover, a
 * net_syn_hold_desired_state.
 *
 * On connect and after each change, both clients receive a net_link for each interface in use, a
 * net_status for each virtual router, and net_macs. reghad also receives
 * net_breaker_status.
 */
#ifndef VRRP_NET_MESSAGE_H
#define VRRP_NET_MESSAGE_H

#include <net/if.h>

#include "base/ipc/wire.h"
#include "base/net/address.h"
#include "vrrp/net/params.h"

/*
 * Messages for TCP ports of a virtual IP address that are load-balanced across all nodes.
 *
 * reghad sends one net_lb_desired_state per port, all in one update, to both regha-net and
 * regha-vrrp. A single message with port 0 means that no port is load-balanced.
 */

struct net_lb_node {
    uint32_t id; /* Node ID; all nodes compute the same ID for a given node. */
    /*
     * The node's non-virtual address on the link. The family is 0 if the address is unknown or the
     * entry describes the local node.
     */
    struct address address;
    uint8_t weight;
    /* The node may have open connections, so packets of unknown connections are passed to it. */
    bool is_in_forwarding_ring;
    bool accepts_new_connections; /* The node is ready for new connections. */
    /* Outlier detection keeps remote clients away from the node although it is ready. */
    bool is_ejected;
    bool is_on_trial; /* The node gets only a small part of its share. */
};

struct net_lb_desired_state {
    uint32_t id; /* ID of the load-balanced port; identical on all nodes. */
    char interface[IFNAMSIZ];
    uint16_t port;
    uint8_t address_count;
    struct address addresses[NET_LB_ADDRESSES_MAX]; /* All of the same family. */
    /*
     * Set until reghad has seen all nodes. While it is set, regha-net leaves its rules unchanged
     * and only reports a status.
     */
    bool is_node_list_incomplete;
    bool is_draining; /* This node is draining; count its connections with unacknowledged data. */
    /*
     * Failover counter. A change means that packets sent to the previous Active node may have been
     * lost.
     */
    uint8_t failover_count;
    uint8_t self_index;
    uint8_t node_count;
    /* In the order in which the nodes pass on packets of unknown connections. */
    struct net_lb_node nodes[NET_LB_NODES_MAX];
    /* The smallest MTU of all nodes if it is below this node's, otherwise 0. */
    uint16_t smaller_peer_mtu;
    /* Some new connections bypass the rules, to find out whether the rules make the others fail. */
    bool has_control_group;
    /*
     * reghad accepts net_lb_measurements and vrrp_lb_test_loss. The reghad of an earlier release
     * does not, and an upgrade replaces reghad last.
     */
    bool wants_measurements;
    /* This node's address in regha.conf; its family is 0 if there is none for the VIPs' family. */
    struct address configured_address;
    uint32_t download_mib; /* See lb/capacity.h. With 0, the port has no limit. */
    bool queues_uploads;   /* The server itself makes uploads wait for memory. */
};

struct net_lb_desired_states {
    size_t count;
    const struct net_lb_desired_state *items[NET_LB_PORTS_MAX];
};

enum net_lb_state {
    NET_LB_WAITING_FOR_NODES, /* Waiting until reghad has seen all nodes and sends a final node list. */
    NET_LB_RULES_INSTALLED,
    /* The interface has no non-virtual address from which the clients can be reached. */
    NET_LB_NO_NODE_ADDRESS,
    NET_LB_ROUTES_REJECTED, /* The kernel rejected the routes. */
    NET_LB_RULES_REJECTED,  /* The kernel rejected the rules. */
    NET_LB_STATE_COUNT,
};

/* Load-balanced traffic that this node has handled since regha-net started. */
struct net_lb_counters {
    uint64_t connections;
    uint64_t sent_bytes, received_bytes; /* Including IP and TCP headers. */
};

/*
 * Status of one load-balanced port. regha-net sends it when the rules change, and once a second.
 */
struct net_lb_status {
    uint32_t id;
    uint8_t state;          /* An enum net_lb_state. */
    struct address address; /* This node's non-virtual address on the link. */
    /*
     * While this node is draining: number of connections with data that the client has not
     * acknowledged.
     */
    uint32_t unacked_connections;
    uint64_t reserved; /* Always 0; keeps the layout that the reghad of earlier releases expects. */
    struct net_lb_counters counters;
};

/* TCP handshakes since the previous message, as seen by the node that distributes the packets. */
struct net_lb_handshakes {
    uint32_t started;
    uint32_t completed; /* The client acknowledged the SYN-ACK before any retransmission was due. */
};

/* Running totals of the connections of remote clients that have a socket on this node. */
struct net_lb_transfers {
    uint32_t total;
    uint32_t slow; /* The network, not the client or the service, kept the delivery rate low. */
    uint32_t retransmitting;
    uint32_t refused; /* Resets from behind a port mapping; they are not part of `total`. */
};

/* The inputs of outlier detection for one port. regha-net sends them once a second. */
struct net_lb_measurements {
    uint32_t id;
    uint16_t mtu;
    /* Packets since the previous message whose TTL the host's own rules have changed. */
    uint32_t rewritten_ttl_count;
    struct net_lb_transfers transfers;
    struct net_lb_handshakes control_group;
    uint8_t node_count;
    /* Indexed like the nodes of the desired state. */
    struct net_lb_handshakes nodes[NET_LB_NODES_MAX];
};

/* For all ports together. regha-net sends it once a second, if a port has a `download_mib`. */
struct net_lb_admission_status {
    uint32_t limit; /* Of busy connections. */
    bool is_full;
    bool has_delayed; /* SYNs or requests were dropped since the previous message. */
};

static inline bool
net_lb_desired_state_has_endpoint(const struct net_lb_desired_state *desired_state,
                                  const struct address *address, uint16_t port)
{
    for (size_t i = 0; i < desired_state->address_count && port == desired_state->port; i++)
        if (address_is_same(&desired_state->addresses[i], address))
            return true;
    return false;
}

/* Messages for addresses, interfaces and the circuit breaker. */

#define NET_ROUTER_NAME_BYTES 32
#define NET_ADDRESSES_MAX     20
#define NET_MAC_BYTES         6

/*
 * The two tags that identify an address as regha's.
 * - The priority (IFA_RT_PRIORITY, since Linux 4.18) is the metric of the address's prefix route.
 *   No other program uses this value, and a replace request can set it on an existing address.
 * - The protocol (IFA_PROTO, since 5.18) is shown by ip(8), and earlier versions of regha checked
 *   only this tag. Linux 5.18 to 6.3 cannot set it on an existing IPv4 address.
 */
#define NET_ADDRESS_TAG_METRIC   0x72656761
#define NET_ADDRESS_TAG_PROTOCOL 0x72

/*
 * Base of the firewall mark (SO_MARK) on adverts; the VRID and a bit for IPv6 are added to it.
 * Adverts with priority 0 are not marked. The self-fencing rules let a virtual router's traffic
 * pass only while its marked adverts are being sent.
 */
#define NET_ADVERT_MARK_BASE     0x72000000
#define NET_ADVERT_MARK_IPV6_BIT 0x00000100
/*
 * A packet with this mark bit is a dummy advert that only renews the self-fencing timeout. The
 * rules then drop it, so that it never reaches the link.
 */
#define NET_ADVERT_MARK_KEEPALIVE_BIT 0x00000200

/* Name format of a virtual router's macvlan: 4 or 6, the VRID, and the parent interface's index. */
#define NET_MACVLAN_NAME_FORMAT "rg%u-%u-%x"

struct net_address_desired_state {
    char name[NET_ROUTER_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    bool should_own_addresses; /* Whether this host should have the addresses and announce them. */
    uint8_t address_count;
    struct address addresses[NET_ADDRESSES_MAX];
    /* Number of gratuitous ARP packets or Neighbor Advertisements per address in each burst. */
    uint8_t announce_repeat_count;
    /* Interval of the periodic gratuitous ARP that follows the initial bursts; 0 means none. */
    int64_t announce_interval_ns;
    /* regha-vrrp increments this to have all addresses announced again. */
    uint32_t announce_request_counter;
    /*
     * Self-fencing timeout: traffic of the addresses is blocked this long after the last advert. 0
     * disables self-fencing.
     */
    int64_t fencing_timeout_ns;
    /*
     * One counter per address. After an address conflict, regha-vrrp increments it to have that
     * address announced once more.
     */
    uint8_t reannounce_counters[NET_ADDRESSES_MAX];
    /* Put the addresses on a macvlan device that has the virtual router's MAC address. */
    bool virtual_mac;
};

struct net_status {
    char name[NET_ROUTER_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    /* Whether this host should have the addresses; copied from the desired state. */
    bool should_own_addresses;
    uint8_t address_count;
    struct address addresses[NET_ADDRESSES_MAX];
    /* The kernel has the address, whichever program added it. */
    bool is_address_present[NET_ADDRESSES_MAX];
    bool is_converged;              /* The addresses in the kernel match the desired state. */
    int32_t error;                  /* errno of the last failed change, or 0. */
    uint64_t announcement_count;    /* Number of announcements sent. */
    uint64_t readded_address_count; /* Addresses added back after another program removed them. */
    /* Leftover addresses of a previous regha-net that were removed. */
    uint64_t removed_stale_address_count;
    bool has_self_fencing; /* The self-fencing rules are installed. */
    /* Number of times that another program removed the self-fencing rules. */
    uint64_t fencing_rebuild_count;
    int64_t converged_at_ns; /* CLOCK_MONOTONIC time at which `is_converged` last became true. */
    /* Device that carries the addresses: the interface, or a macvlan on it. */
    char device[IFNAMSIZ];
    uint32_t device_ifindex; /* 0 if the device does not exist. */
};

struct net_link {
    char interface[IFNAMSIZ];
    uint32_t ifindex; /* 0 if the interface does not exist. */
    bool is_up;       /* Administratively up, with carrier. */
    uint8_t mac[NET_MAC_BYTES];
    uint32_t mtu;
    /* The interface's first non-virtual IPv4 address; family 0 if there is none. */
    struct address ipv4;
    struct address ipv6; /* The first link-local address. */
};

/*
 * The MAC addresses of this host's interfaces, used to recognize this host's own packets. If there
 * are more than NET_MACS_MAX, the newest interfaces are omitted.
 *
 * The message is resent whenever an interface or a non-virtual address changes. reghad then checks
 * again on which interfaces the virtual addresses belong.
 */
#define NET_MACS_MAX 512

struct net_macs {
    uint16_t used_bytes; /* Number of bytes used in `addresses`. */
    uint8_t addresses[NET_MACS_MAX * NET_MAC_BYTES];
};

#define NET_BREAKER_PEERS_MAX 64
/*
 * How long a storage peer stays blocked after reghad's last request. The peer must be reachable
 * again within a second after reghad exits; the 100 ms margin covers message delivery and late
 * timers.
 */
#define NET_BREAKER_BLOCK_LIFETIME_NS INT64_C(900000000)

/*
 * A storage node that the circuit breaker watches. While its breaker is open, local and forwarded
 * connections to the node are reset.
 */
struct net_breaker_peer {
    struct address address;
    uint16_t port;
    bool is_breaker_open;
};

/*
 * Desired state of the circuit breaker: all watched storage peers. A peer stays blocked for
 * NET_BREAKER_BLOCK_LIFETIME_NS after the last message in which its breaker is open. reghad
 * repeats the message four times in that period.
 */
struct net_breaker_desired_state {
    uint8_t peer_count;
    struct net_breaker_peer peers[NET_BREAKER_PEERS_MAX];
};

/* The state of one watched storage peer. */
struct net_breaker_peer_status {
    struct address address;
    uint16_t port;
    bool is_breaker_open; /* The circuit breaker is open: connections to the peer are reset. */
    /* Sockets connected to the peer in this network namespace, at the last count. */
    uint16_t socket_count;
    bool has_forwarded_traffic; /* Other hosts are known to reach the peer through this host. */
    uint64_t destroyed_socket_count; /* Sockets destroyed since regha-net started. */
};

struct net_breaker_status {
    bool is_supported; /* The nftables rules and sock_diag(7) work on this host. */
    int32_t error;     /* errno of the last failed change, or 0. */
    uint8_t peer_count;
    struct net_breaker_peer_status peers[NET_BREAKER_PEERS_MAX];
};

#define NET_SYN_HOLD_ENDPOINTS_MAX 64
/*
 * New connections are delayed, by dropping their SYNs, for this long after reghad's last request to
 * do so.
 */
#define NET_SYN_HOLD_LIFETIME_NS INT64_C(1000000000)

struct net_syn_hold_endpoint {
    struct address address;
    uint16_t port;
};

/*
 * SYN hold: delays new connections to these endpoints by dropping their SYNs. The client
 * retransmits the SYN a second later, and it reaches the node that has the address by then. An
 * empty list ends the hold.
 */
struct net_syn_hold_desired_state {
    uint32_t serial;
    uint8_t endpoint_count;
    struct net_syn_hold_endpoint endpoints[NET_SYN_HOLD_ENDPOINTS_MAX];
};

/*
 * regha-net's reply to each request to delay new connections (struct
 * net_syn_hold_desired_state).
 */
struct net_syn_hold_status {
    uint32_t serial;   /* Serial number of the request that this message replies to. */
    bool is_installed; /* The rules that drop the SYNs are installed. */
    int32_t error;     /* An errno, or 0. */
    /* Connections to the endpoints that have data the client has not acknowledged. */
    uint32_t unacked_connections;
};

enum net_message_type {
    NET_MESSAGE_ADDRESS_DESIRED_STATE = 32,
    NET_MESSAGE_ADDRESS_STATUS,
    NET_MESSAGE_LINK_STATUS,
    NET_MESSAGE_BREAKER_DESIRED_STATE,
    NET_MESSAGE_BREAKER_STATUS,
    NET_MESSAGE_MAC_ADDRESSES,
    NET_MESSAGE_SYN_HOLD_DESIRED_STATE,
    NET_MESSAGE_SYN_HOLD_STATUS,
    NET_MESSAGE_LB_STATUS,
    NET_MESSAGE_LB_MEASUREMENTS,
    NET_MESSAGE_LB_ADMISSION_STATUS,
    NET_MESSAGE_FILTER_UPDATE,
    NET_MESSAGE_FILTER_DESIRED_STATE,
    NET_MESSAGE_FILTER_STATUS,
    /* Also sent to regha-vrrp, so the value must differ from its message types. */
    NET_MESSAGE_LB_DESIRED_STATE = 64,
};

extern const struct wire_layout net_message_address_desired_state;
extern const struct wire_layout net_message_address_status;
extern const struct wire_layout net_message_link_status;
extern const struct wire_layout net_message_mac_addresses;
extern const struct wire_layout net_message_breaker_desired_state;
extern const struct wire_layout net_message_breaker_status;
extern const struct wire_layout net_message_syn_hold_desired_state;
extern const struct wire_layout net_message_syn_hold_status;
extern const struct wire_layout net_message_lb_desired_state, net_message_lb_status;
extern const struct wire_layout net_message_lb_measurements, net_message_lb_admission_status;
extern const struct wire_layout net_message_filter_update, net_message_filter_desired_state;
extern const struct wire_layout net_message_filter_status;

/*
 * Returns 00-00-5E-00-01-{VRID} for IPv4 or 00-00-5E-00-02-{VRID} for IPv6 (RFC 9568 section 7.3).
 */
void net_message_get_virtual_mac(uint8_t family, uint8_t vrid, uint8_t ret_mac[NET_MAC_BYTES]);

/*
 * Returns true if `received_desired_states` contains the desired state of load-balanced ports, and
 * stores the valid messages in `ret_desired_states`.
 */
struct channel_desired_state;
bool net_message_extract_lb_desired_states(
    const struct channel_desired_state *received_desired_states,
    struct net_lb_desired_states *ret_desired_states);

#endif
