/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_keys.h"

#include <sys/un.h>

#include "supervisord/policy/role.h"
#include "supervisord/settings/settings_model.h"

#define PROBES_SPARE    (11 * SETTINGS_REGISTRIES_MAX + 1) /* and the gateway's */
#define DRIVES_MAX      1024
#define SOCKET_PATH_MAX (sizeof(((struct sockaddr_un *)0)->sun_path) - 1)

/* key_files is a list of two, one behind the other. */
_Static_assert(offsetof(struct settings_cluster, old_key_file) ==
                   offsetof(struct settings_cluster, key_file) + SETTINGS_PATH_BYTES,
               "the old key file must lie behind the key file");

static const char *const transports[] = {
    [VRRP_TRANSPORT_MULTICAST] = "multicast",
    [VRRP_TRANSPORT_UNICAST] = "unicast",
};

static const char *const checksums[] = {
    [VRRP_CHECKSUM_AUTO] = "auto",
    [VRRP_CHECKSUM_RFC5798] = "rfc5798",
    [VRRP_CHECKSUM_RFC9568] = "rfc9568",
};

static const char *const compats[] = {"none", "keepalived"};

static const struct key cluster_keys[] = {
    {"name", KEY_NAME(settings_cluster, name), KEY_DEFAULT("regha"),
     KEY_HELP("the name of this cluster")},
    {"key_files", .kind = KEY_KIND_PATH, .many = KEY_MANY_ARRAY,
     KEY_TYPED(settings_cluster, key_file, char *), KEY_COUNTED(settings_cluster, key_file_count),
     .element_bytes = SETTINGS_PATH_BYTES, KEY_COUNT(1, 2),
     KEY_RANGE(2, KEY_ROOM(settings_cluster, key_file)), KEY_DEFAULT("/etc/regha/cluster.key"),
     KEY_HELP("the secret that all nodes share, and the former one while it is replaced")},
    {"port", KEY_INT(settings_cluster, port), KEY_RANGE(1, 65535), KEY_DEFAULT("9652"),
     KEY_HELP("UDP and TCP port between the nodes")},
    {"heartbeat", KEY_DURATION(settings_cluster, heartbeat_ns),
     KEY_RANGE(50 * NS_PER_MS, 10 * NS_PER_S), KEY_DEFAULT("200ms"),
     KEY_HELP("time from one frame between the nodes to the next")},
    {.name = NULL},
};

static const struct key node_keys[] = {
    {"name", KEY_NAME(settings_node, name), KEY_REQUIRED, KEY_HELP("the name of this node")},
    {"address", KEY_HOST(settings_node, address), KEY_REQUIRED,
     KEY_HELP("its own address; the node on which it is local is this one")},
    {"addresses", KEY_ARRAY(KEY_KIND_HOST, settings_node, addresses, address_count),
     KEY_COUNT(0, SETTINGS_NODE_ADDRESSES), KEY_RULE("not known"), KEY_QUIET,
     KEY_HELP("its own addresses in other networks, where its adverts there come from")},
    {"link_local", KEY_HOST(settings_node, link_local), KEY_RULE("not known"), KEY_QUIET,
     KEY_HELP("its link-local address, where its adverts over IPv6 come from")},
    {"priority", KEY_INT(settings_node, priority),
     KEY_RANGE(VRRP_PRIORITY_MIN, VRRP_PRIORITY_OWNER),
     KEY_RULE("150, 140, ... by position in the list, never below 9"),
     KEY_HELP("the greatest one of the healthy nodes becomes Active")},
    {"interface", KEY_NAME(settings_node, interface),
     KEY_RULE("the one whose prefix holds the virtual address"),
     KEY_HELP("where this node holds virtual addresses")},
    {"witness", KEY_BOOL(settings_node, witness), KEY_DEFAULT("false"),
     KEY_HELP("whether this node never holds anything")},
    {"weight", KEY_INT(settings_node, weight), KEY_RANGE(0, 100), KEY_DEFAULT("10"),
     KEY_HELP("its part of the new connections at shared ports; 0: none")},
    {.name = NULL},
};

static const struct key announce_keys[] = {
    {"repeat", KEY_INT(settings_router, params.announce_repeat), KEY_RANGE(1, 20), KEY_DEFAULT("5"),
     KEY_HELP("announcements in a row after becoming Active")},
    {"refresh", KEY_DURATION(settings_router, params.announce_refresh_ns),
     KEY_RANGE(0, NS_PER_HOUR), KEY_DEFAULT("60s"),
     KEY_HELP("time from one announcement to the next while Active; 0s: none")},
    {.name = NULL},
};

static const struct key priority_keys[] = {
    {"node", KEY_NAME(settings_priority, node), KEY_REQUIRED, KEY_HELP("the name of the node")},
    {"priority", KEY_INT(settings_priority, priority),
     KEY_RANGE(VRRP_PRIORITY_MIN, VRRP_PRIORITY_OWNER), KEY_REQUIRED,
     KEY_HELP("the priority that it has here instead of its own")},
    {.name = NULL},
};

static const struct key port_keys[] = {
    {"port", KEY_INT(settings_port, port), KEY_RANGE(1, 65535), KEY_REQUIRED,
     KEY_HELP("the TCP port, at which a service listens on every node")},
    {"probe", KEY_NAME(settings_port, probe), KEY_REQUIRED,
     KEY_HELP("a probe of scope local: a node gets connections while it is up there")},
    {.name = NULL},
};

static const struct key router_keys[] = {
    {"name", KEY_NAME(settings_router, params.name), KEY_RULE("vr and the vrid, as in vr51"),
     KEY_HELP("its name, for people and metrics")},
    {"vrid", KEY_INT(settings_router, params.vrid), KEY_RANGE(1, 255), KEY_REQUIRED,
     KEY_HELP("number of the virtual router, unique in its network for each family")},
    {"addresses",
     KEY_ARRAY(KEY_KIND_ADDRESS, settings_router, params.addresses, params.address_count),
     KEY_COUNT(1, VRRP_PARAMS_ADDRESSES), KEY_REQUIRED,
     KEY_HELP("the virtual addresses, of either family; /32 and /128 if no prefix is given")},
    {"interface", KEY_NAME(settings_router, params.interface),
     KEY_RULE("the node's, else auto: the one whose prefix holds the first address"),
     KEY_HELP("where adverts and addresses are, on every node")},
    {"version", KEY_INT(settings_router, params.version), KEY_RANGE(2, 3), KEY_DEFAULT("3"),
     KEY_HELP("the version of VRRP; 2 is for IPv4 alone, and counts whole seconds")},
    {"advert_interval", KEY_DURATION(settings_router, params.advert_interval_ns),
     KEY_RANGE(VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS),
     KEY_DEFAULT("100ms"),
     KEY_HELP("time from one advert to the next, a multiple of 10ms, in version 2 of 1s")},
    {"priorities",
     KEY_GROUPS(settings_router, priorities, priority_count, settings_priority, priority_keys),
     KEY_COUNT(0, SETTINGS_NODES_MAX), KEY_RULE("the nodes' own"), KEY_QUIET,
     KEY_HELP("which node is to have this one, where that is not the same for all")},
    {"preempt", KEY_BOOL(settings_router, params.preempt), KEY_DEFAULT("false"),
     KEY_HELP("whether to depose a healthy Active node of lower priority")},
    {"preempt_delay", KEY_DURATION(settings_router, params.preempt_delay_ns),
     KEY_RANGE(0, NS_PER_HOUR), KEY_DEFAULT("0s"), KEY_HELP("how long to wait before deposing it")},
    {"link_delay", KEY_DURATION(settings_router, params.link_delay_ns), KEY_RANGE(0, NS_PER_HOUR),
     KEY_DEFAULT("0s"),
     KEY_HELP("how much longer to listen first, after a start and after the link came up")},
    {"group", KEY_NAME(settings_router, params.group), KEY_RULE("none"), KEY_QUIET,
     KEY_HELP("virtual routers of one group move as one, with one election")},
    {"transport", KEY_ENUM(settings_router, params.transport), KEY_CHOICES(transports),
     KEY_DEFAULT("multicast"), KEY_HELP("how adverts travel; unicast goes to the other nodes")},
    {"checksum", KEY_ENUM(settings_router, params.checksum), KEY_CHOICES(checksums),
     KEY_DEFAULT("auto"), KEY_HELP("how adverts are summed; auto understands both")},
    {"virtual_mac", KEY_BOOL(settings_router, params.virtual_mac), KEY_DEFAULT("false"),
     KEY_HELP("whether the addresses have a MAC address that moves along")},
    {"foreign", KEY_ARRAY(KEY_KIND_HOST, settings_router, params.foreign, params.foreign_count),
     KEY_COUNT(0, VRRP_PARAMS_FOREIGN), KEY_RULE("none"),
     KEY_HELP("routers that are no nodes and may send adverts")},
    {"legacy_password", KEY_TEXT(settings_router, legacy_password), KEY_RULE("none"), KEY_QUIET,
     KEY_SECRET,
     KEY_HELP(
         "password of version 2, sent in clear: to get along with old routers, no protection")},
    {"legacy_password_file", KEY_PATH(settings_router, legacy_password_file), KEY_RULE("none"),
     KEY_QUIET, KEY_HELP("a file that holds it instead, and that others may not read")},
    {"announce", KEY_INLINE(announce_keys), KEY_HELP("gratuitous ARP")},
    {"share", KEY_GROUPS(settings_router, ports, port_count, settings_port, port_keys),
     KEY_COUNT(0, SETTINGS_SHARES_MAX), KEY_RULE("none"), KEY_QUIET,
     KEY_HELP("ports whose connections are shared out to all nodes, besides those of registries")},
    {"requires", KEY_ARRAY(KEY_KIND_NAME, settings_router, requires, require_count),
     KEY_COUNT(0, SETTINGS_REQUIRES_MAX), KEY_RANGE(1, PROBE_NAME_BYTES - 1),
     KEY_RULE("the read probes of the registries that follow it"),
     KEY_HELP("probes that must not fail on the Active node")},
    {"on_transition",
     KEY_PACKED(KEY_KIND_PATH, settings_router, on_transition, on_transition_bytes),
     KEY_COUNT(0, SETTINGS_HOOKS_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1), KEY_RULE("none"),
     KEY_HELP("programs that are told when its state changes")},
    {.name = NULL},
};

static const struct key guard_keys[] = {
    {"enabled", KEY_BOOL(settings_guard, enabled), KEY_DEFAULT("true"),
     KEY_HELP("whether the kernel silences addresses whose holder stops advertising")},
    {"timeout", KEY_DURATION(settings_guard, timeout_ns),
     KEY_RANGE(SETTINGS_GUARD_MIN_NS, 180 * NS_PER_S),
     KEY_RULE("3 advert intervals of the virtual router, at least 50ms"),
     KEY_HELP("how long after its last advert")},
    {.name = NULL},
};

static const char *const on_stores[] = {
    [ROLE_ON_STORE_READONLY] = "readonly",
    [ROLE_ON_STORE_KEEP] = "keep",
    [ROLE_ON_STORE_STOP] = "stop",
};

/* Where reads fail, too, there is nothing to be read-only for. */
static const char *const on_downs[] = {
    [SETTINGS_ON_DOWN_KEEP] = "keep",
    [SETTINGS_ON_DOWN_STOP] = "stop",
};

/*
 * No majority is asked: many may write to a shared store, so both sides of a partition may serve.
 */
static const char *const on_isolateds[] = {
    [ROLE_ON_ISOLATED_HOLD_IF_GATEWAY] = "hold-if-gateway",
    [ROLE_ON_ISOLATED_RELEASE] = "release",
    [ROLE_ON_ISOLATED_HOLD] = "hold",
};

static const struct key policy_keys[] = {
    {"startup_hold", KEY_DURATION(settings_policy, startup_hold_ns), KEY_RANGE(0, NS_PER_MINUTE),
     KEY_DEFAULT("2s"), KEY_HELP("how long the election waits for the first probe results")},
    {"forget", KEY_DURATION(settings_policy, forget_ns), KEY_RANGE(NS_PER_S, 24 * NS_PER_HOUR),
     KEY_DEFAULT("5m"), KEY_HELP("after how long a node may be tried again that failed")},
    {"orphan_grace", KEY_DURATION(settings_policy, orphan_grace_ns),
     KEY_RANGE(NS_PER_S, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"),
     KEY_HELP("how long regha-vrrp goes on without reghad before it yields")},
    {"on_store_readonly", KEY_ENUM(settings_policy, on_store_readonly), KEY_CHOICES(on_stores),
     KEY_DEFAULT("readonly"),
     KEY_HELP("how registries behave while the storage can be read, but not written")},
    {"on_store_down", KEY_ENUM(settings_policy, on_store_down), KEY_CHOICES(on_downs),
     KEY_DEFAULT("keep"), KEY_HELP("how registries behave while the storage cannot be read")},
    {"readonly_hold", KEY_DURATION(settings_policy, readonly_hold_ns),
     KEY_RANGE(0, 10 * NS_PER_MINUTE), KEY_DEFAULT("10s"),
     KEY_HELP("how long the storage is so, or well again, before registries follow")},
    {"on_isolated", KEY_ENUM(settings_policy, on_isolated), KEY_CHOICES(on_isolateds),
     KEY_DEFAULT("hold-if-gateway"),
     KEY_HELP("whether a node that hears no other one any more keeps its addresses")},
    {"gateway", KEY_HOST(settings_policy, gateway), KEY_RULE("none: taken as there"),
     KEY_HELP("a router that tells a node that is alone whether the network or it is cut off")},
    {"handover_hold", KEY_DURATION(settings_policy, handover_hold_ns), KEY_RANGE(0, 10 * NS_PER_S),
     KEY_DEFAULT("600ms"),
     KEY_HELP("how long at most new connections wait before a hand-over while answers end")},
    {"share_drain", KEY_DURATION(settings_policy, share_drain_ns), KEY_RANGE(0, NS_PER_HOUR),
     KEY_DEFAULT("2m"),
     KEY_HELP("how long at most a drained node goes on with its connections at shared ports")},
    {.name = NULL},
};

static const struct key breaker_keys[] = {
    {"peers", KEY_ARRAY(KEY_KIND_TEXT, settings_breaker, peers, peer_count), .may_be_lone = true,
     KEY_COUNT(0, SETTINGS_BREAKER_PEERS), KEY_RANGE(1, SETTINGS_BREAKER_PEER_BYTES - 1),
     KEY_DEFAULT(SETTINGS_BREAKER_STORAGE),
     KEY_HELP("address:port of the storage peers; storage: each node but witnesses, at the port of "
              "the registries' regionendpoint; () for none")},
    {"connect_timeout", KEY_DURATION(settings_breaker, connect_timeout_ns),
     KEY_RANGE(20 * NS_PER_MS, 10 * NS_PER_S), KEY_DEFAULT("150ms"),
     KEY_HELP("how long a connection to a peer may take to be made")},
    {"answer_timeout", KEY_DURATION(settings_breaker, answer_timeout_ns),
     KEY_RANGE(200 * NS_PER_MS, NS_PER_MINUTE), KEY_DEFAULT("1500ms"),
     KEY_HELP("after how long without answer a peer is cut off although its host is heard")},
    {"silence", KEY_DURATION(settings_breaker, silence_ns), KEY_RANGE(0, NS_PER_MINUTE),
     KEY_DEFAULT("500ms"),
     KEY_HELP("how long nothing of its host must have been heard; a link that is away for less "
              "cuts nobody off")},
    {"max_open", KEY_INT(settings_breaker, max_open), KEY_RANGE(0, SETTINGS_BREAKER_PEERS),
     KEY_DEFAULT("1"),
     KEY_HELP("how many peers may be cut off or lost at a time; 0: none is ever cut off")},
    /*
     * MinIO's read quorum counts drives: 12 of the 16 of four nodes. With two of these nodes cut
     * off every GET ends in 503.
     */
    {"drives_per_node", KEY_INT(settings_breaker, drives_per_node), KEY_RANGE(1, DRIVES_MAX),
     KEY_RULE("not known"), KEY_HELP("drives of one erasure set on each node, for more than one")},
    {"drives_per_set", KEY_INT(settings_breaker, drives_per_set), KEY_RANGE(1, DRIVES_MAX),
     KEY_RULE("not known"), KEY_HELP("drives of an erasure set")},
    {.name = NULL},
};

static const struct key control_keys[] = {
    {"socket", KEY_TEXTUAL(KEY_KIND_PATH, settings_control, socket, 2, SOCKET_PATH_MAX),
     KEY_DEFAULT("/run/regha/control.sock"), KEY_HELP("where reghactl is answered")},
    {.name = NULL},
};

static const struct key metrics_keys[] = {
    {"port", KEY_INT(settings_metrics, port), KEY_RANGE(0, 65535), KEY_DEFAULT("9651"),
     KEY_HELP("TCP port of metrics and status, on the node's address and loopback; 0: none")},
    {"compat", KEY_ENUM(settings_metrics, compat), KEY_CHOICES(compats), KEY_DEFAULT("none"),
     KEY_HELP("whose metrics to offer, too")},
    {.name = NULL},
};

static const struct key root_keys[] = {
    {"cluster", KEY_GROUP(settings, cluster, settings_cluster, cluster_keys),
     KEY_HELP("the settings that the nodes share")},
    {"nodes", KEY_GROUPS(settings, nodes, node_count, settings_node, node_keys),
     KEY_COUNT(1, SETTINGS_NODES_MAX), KEY_REQUIRED, KEY_HELP("the machines that run regha")},
    {"virtual_routers", KEY_GROUPS(settings, routers, router_count, settings_router, router_keys),
     KEY_COUNT(1, SETTINGS_ROUTERS_MAX), KEY_REQUIRED,
     KEY_HELP("addresses that are held by one node at a time")},
    {"probes", KEY_GROUPS(settings, probes, probe_count, probe_params, settings_keys_probe),
     KEY_COUNT(0, SETTINGS_PROBES_MAX), .spare = PROBES_SPARE,
     KEY_RULE("derived from the registries' own configuration"),
     KEY_HELP("the probes that watch registries, storage and other services")},
    {"registries",
     KEY_GROUPS(settings, registries, registry_count, settings_registry, settings_keys_registry),
     KEY_COUNT(0, SETTINGS_REGISTRIES_MAX), KEY_RULE("none"),
     KEY_HELP("the registries that regha runs")},
    {"policy", KEY_GROUP(settings, policy, settings_policy, policy_keys),
     KEY_HELP("how a node acts on the results of its probes")},
    {"control", KEY_GROUP(settings, control, settings_control, control_keys),
     KEY_HELP("the command line's door")},
    {"metrics", KEY_GROUP(settings, metrics, settings_metrics, metrics_keys),
     KEY_HELP("the monitoring's door")},
    {"guard", KEY_GROUP(settings, guard, settings_guard, guard_keys),
     KEY_HELP("silences a holder that has stopped")},
    {"breaker", KEY_GROUP(settings, breaker, settings_breaker, breaker_keys),
     KEY_HELP("cuts off storage peers that are silent")},
    {"on_transition",
     KEY_PACKED(KEY_KIND_PATH, settings, hooks.on_transition, hooks.on_transition_bytes),
     KEY_COUNT(0, SETTINGS_HOOKS_MAX), KEY_RANGE(2, REGISTRY_PATH_BYTES - 1), KEY_RULE("none"),
     KEY_HELP("programs that are told when the state of any virtual router changes")},
    {"hook_user", KEY_NAME(settings, hooks.user), KEY_DEFAULT("regha-hook"),
     KEY_HELP("the user that runs them, and the commands of probes; never root")},
    {"hook_timeout", KEY_DURATION(settings, hooks.timeout_ns),
     KEY_RANGE(100 * NS_PER_MS, 10 * NS_PER_MINUTE), KEY_DEFAULT("30s"),
     KEY_HELP("how long one of them may take before it is killed")},
    {.name = NULL},
};

const struct key *settings_keys_root(void)
{
    return root_keys;
}
