/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/router.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"

/* An address conflict is reported for this long after it was last seen. */
#define ADDRESS_CONFLICT_REPORT_DURATION_NS (90 * NS_PER_S)
/* A stall of regha-vrrp is reported as a health issue for this long afterward. */
#define VRRP_STALL_REPORT_DURATION_NS (600 * NS_PER_S)

static void format_mismatched_addresses(const struct net_status *status, char *text,
                                        size_t size_bytes)
{
    struct strbuf list = strbuf_from_buffer(text, size_bytes);
    char address[ADDRESS_TEXT_BYTES];

    for (int i = 0; i < status->address_count && i < NET_ADDRESSES_MAX; i++)
        if (status->is_address_present[i] != status->should_own_addresses)
            strbuf_add_item(&list, ", ", "%s", address_format(&status->addresses[i], address));
}

static void check_kernel_addresses(struct health_report *report, const struct world_router *router)
{
    const struct net_status *status = &router->address_status;
    char addresses[256];

    if (!router->has_address_status || status->is_converged ||
        monotime_since((struct monotime){status->converged_at_ns}, report->now) <
            HEALTH_STATE_MISMATCH_GRACE_NS)
        return;
    format_mismatched_addresses(status, addresses, sizeof(addresses));
    health_report_set_hint_detail(report, "%s", status->interface);
    if (status->should_own_addresses)
        health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_VIP_NOT_ADDED,
                                "virtual router \"%s\" cannot add VIP %s to %s: %s", status->name,
                                addresses, status->interface,
                                status->error ? strerror(status->error)
                                              : "the kernel has not confirmed the address yet");
    else
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_VIP_NOT_REMOVED,
            "virtual router \"%s\" is not Active here, but VIP %s is still on %s: %s", status->name,
            addresses, status->interface,
            status->error ? strerror(status->error)
                          : "another program or a user may have added it");
}

/*
 * Heartbeats lag behind VRRP state changes, so after a failover two nodes may appear Active for
 * this long without a real split brain.
 */
static int64_t get_split_brain_grace_ns(const struct world *world)
{
    return HEALTH_STATE_MISMATCH_GRACE_NS + 3 * world->settings->cluster.heartbeat_interval_ns;
}

/*
 * Reports split brain: the virtual router is Active both here and on `node`. The peer's heartbeats
 * arrive, so it must be the VRRP adverts that are blocked.
 */
static void check_split_brain(struct health_report *report, const struct world_router *router,
                              const struct world_node *node)
{
    const struct vrrp_params *params = &router->settings.params;
    const struct monotime peer_active_since = world_node_active_since(node, params);
    const struct monotime own_active_since = {router->status.state_changed_ns};
    const struct monotime both_active_since = monotime_max(peer_active_since, own_active_since);

    if (router->status.state != VRRP_ACTIVE || peer_active_since.ns == 0 ||
        monotime_since(both_active_since, report->now) < get_split_brain_grace_ns(report->world))
        return;
    health_report_set_hint_detail(
        report, "%sIP protocol 112 %s on %s",
        params->virtual_mac
            ? "the virtual_mac setting, because hypervisors can drop unknown MAC addresses; "
            : "",
        params->transport == VRRP_TRANSPORT_UNICAST ? "between the nodes"
        : params->family == AF_INET6                ? "to ff02::12"
                                                    : "to 224.0.0.18",
        params->interface);
    health_report_add_issue(
        report, HEALTH_DOWN, HEALTH_CODE_SPLIT_BRAIN,
        "split brain: virtual router \"%s\" has been Active here and on node %s %s, because "
        "VRRP advertisements do not pass between them",
        params->name, node->settings.name,
        health_report_format_since(report, both_active_since.ns).text);
}

/*
 * Reports another host that uses a virtual address of this node. If the conflict has ended, as it
 * does when the previous Active node releases the address, the issue is only informational.
 */
static void check_address_conflicts(struct health_report *report, const struct world_router *router)
{
    for (int i = 0; router->has_address_status && router->address_status.should_own_addresses &&
                    i < router->address_status.address_count;
         i++) {
        const struct address *own_address = &router->address_status.addresses[i];
        const struct vrrp_address_conflict *conflict =
            world_find_conflicting_host(router, own_address);
        const bool conflict_persists =
            world_is_address_conflict_persistent(router, own_address, report->now);
        char address[ADDRESS_TEXT_BYTES], duration_text[DISPLAY_DURATION_TEXT_BYTES];

        if (!conflict || !conflict->was_local_address ||
            monotime_since((struct monotime){conflict->detected_ns}, report->now) >
                ADDRESS_CONFLICT_REPORT_DURATION_NS)
            continue;
        health_report_add_issue(
            report, conflict_persists ? HEALTH_DOWN : HEALTH_NOTICE, HEALTH_CODE_VIP_CONFLICT,
            "address conflict: another host also %s this node's VIP %s%s (last seen %s ago)",
            conflict_persists ? "has" : "had", address_format_host(own_address, address),
            conflict_persists ? ", so clients may reach either host" : "",
            display_format_duration(
                monotime_since((struct monotime){conflict->detected_ns}, report->now),
                duration_text));
    }
}

static void check_duplicate_node_address(struct health_report *report,
                                         const struct world_router *router)
{
    char address[ADDRESS_TEXT_BYTES];

    if (world_is_address_conflict_persistent(router, &router->status.source, report->now))
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_NODE_ADDRESS_CONFLICT,
            "this node's address %s is used by two machines; one may be a clone of the other",
            address_format_host(&router->status.source, address));
}

static void check_recent_vrrp_stall(struct health_report *report, const struct vrrp_status *status)
{
    const int64_t time_since_stall_ns =
        monotime_since((struct monotime){status->last_stall_at_ns}, report->now);
    char duration_text[DISPLAY_DURATION_TEXT_BYTES];

    if (status->last_stall_at_ns != 0 && time_since_stall_ns < VRRP_STALL_REPORT_DURATION_NS)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_ROUTER_STALLED,
            "virtual router \"%s\" stalled %s ago; this machine may have been paused or "
            "overloaded",
            status->name, display_format_duration(time_since_stall_ns, duration_text));
}

/*
 * Reports virtual addresses that lack self-fencing. Self-fencing makes the kernel drop an address's
 * traffic if this node stops sending adverts. It is briefly absent after a change of state,
 * interface or ruleset, so nothing is reported right after a change.
 */
static void check_for_missing_self_fencing(struct health_report *report,
                                           const struct world_router *router)
{
    const struct net_status *status = &router->address_status;

    if (!router->has_address_status || !status->should_own_addresses || status->has_self_fencing ||
        router->settings.params.fencing_timeout_ns == 0 ||
        monotime_since((struct monotime){status->converged_at_ns}, report->now) <
            HEALTH_STATE_MISMATCH_GRACE_NS)
        return;
    health_report_add_issue(
        report, HEALTH_DEGRADED, HEALTH_CODE_SELF_FENCING_MISSING,
        "virtual router \"%s\" has no self-fencing on %s: if regha hangs on this node, two "
        "nodes will have the VIP",
        status->name, status->interface);
}

/*
 * Reasons for rejecting adverts that indicate a misconfiguration. With VRRPv2, the rejections can
 * cause split brain.
 */
static const struct {
    /*
     * The drop counters of these two reasons are reported as one sum. A row that needs only one
     * reason uses VRRP_ACCEPTED as the second, because that counter is always 0.
     */
    enum vrrp_drop_reason drop_reason, second_drop_reason;
    enum health_code code;
    const char *message; /* Follows "discarded N VRRP advertisements for VRID N: ". */
} misconfiguration_drop_reasons[] = {
    {VRRP_DROP_UNKNOWN_SOURCE, VRRP_ACCEPTED, HEALTH_CODE_ADVERT_SENDER_UNKNOWN,
     "the sender is not a node of this cluster"},
    {VRRP_DROP_OWN_SOURCE, VRRP_ACCEPTED, HEALTH_CODE_ADVERT_OWN_ADDRESS,
     "the source is this node's own address, so another machine uses it or the network "
     "has a loop"},
    {VRRP_DROP_BAD_CHECKSUM, VRRP_DROP_VERSION_MISMATCH, HEALTH_CODE_ADVERT_VERSION_MISMATCH,
     "wrong checksum or different VRRP version"},
    {VRRP_DROP_AUTHENTICATION, VRRP_ACCEPTED, HEALTH_CODE_ADVERT_PASSWORD_MISMATCH,
     "the password differs from this node's, or only one side has a password"},
    {VRRP_DROP_INTERVAL_MISMATCH, VRRP_DROP_ADDRESS_MISMATCH, HEALTH_CODE_ADVERT_SETTINGS_MISMATCH,
     "the interval or the addresses differ from this node's, which VRRP version 2 forbids"},
};

/*
 * Reports that this Active router is rejecting another router's adverts because their settings
 * differ. Only Active routers send adverts, so both routers are Active (split brain).
 * check_split_brain() relies on regha's heartbeats, so it misses this case if the other router is
 * keepalived.
 */
static void check_mismatched_adverts(struct health_report *report,
                                     const struct world_router *router)
{
    const int64_t report_duration_ns =
        HEALTH_STATE_MISMATCH_GRACE_NS + 3 * router->settings.params.advert_interval_ns;

    if (router->status.state == VRRP_ACTIVE && router->last_advert_mismatch_at.ns != 0 &&
        monotime_since(router->last_advert_mismatch_at, report->now) < report_duration_ns)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_SPLIT_BRAIN_SUSPECTED,
            "possible split brain: virtual router \"%s\" is Active here and on a VRRP router "
            "with mismatched settings, whose advertisements are rejected",
            router->status.name);
}

static void check_discarded_adverts(struct health_report *report, const struct world_router *router)
{
    const uint64_t *discard_counts = router->counters.discarded;

    for (size_t i = 0; i < ARRAY_SIZE(misconfiguration_drop_reasons); i++) {
        const unsigned long long count =
            discard_counts[misconfiguration_drop_reasons[i].drop_reason] +
            discard_counts[misconfiguration_drop_reasons[i].second_drop_reason];
        if (count > 0)
            health_report_add_issue(report, HEALTH_NOTICE, misconfiguration_drop_reasons[i].code,
                                    "discarded %llu VRRP advertisement%s for VRID %u: %s", count,
                                    count == 1 ? "" : "s", router->status.vrid,
                                    misconfiguration_drop_reasons[i].message);
    }
}

/* Hints for the operator, indexed by the reason why this node may not become Active. */
static const char *const ineligibility_hints[FAILOVER_REASON_COUNT] = {
    [FAILOVER_REASON_HEALTHY] = "reghactl show history; wait for the next election",
    [FAILOVER_REASON_WITNESS] = "the key witness in regha.conf(5); start a node that is no witness",
    [FAILOVER_REASON_VRID_IN_USE] =
        "systemctl status keepalived, then stop it or change its VRID; see regha-migrate(7)",
    [FAILOVER_REASON_STARTING] = "reghactl show probes; wait for their first results",
    [FAILOVER_REASON_REQUIRED_PROBE_DOWN] = "reghactl show probes, then repair the probed service",
    [FAILOVER_REASON_LOCAL_STORAGE_DOWN] =
        "reghactl show probes, then start or repair this node's storage server",
    [FAILOVER_REASON_STORAGE_UNREACHABLE] =
        "reghactl show probes, then repair this node's connection to the storage",
    [FAILOVER_REASON_REGISTRY_FAILED] =
        "reghactl show registries, then fix the error and run reghactl clear failures",
    [FAILOVER_REASON_FAILED_ON_ALL_NODES] =
        "reghactl show registries on every node, then fix the error and run reghactl clear failures",
    [FAILOVER_REASON_LAUNCHER_UNAVAILABLE] =
        "journalctl -u regha-launcher, then run systemctl restart regha-launcher",
    [FAILOVER_REASON_NO_FILTER] = "journalctl -u regha-net, then fix the logged error",
    [FAILOVER_REASON_CONFIG_UNREADABLE] =
        "reghactl show registries, then restore the named file or correct its permissions",
    [FAILOVER_REASON_REGISTRY_STOPPED] =
        "reghactl show registries, then run reghactl registry NAME start",
    [FAILOVER_REASON_ISOLATED] = "reghactl show nodes, then repair the network between the nodes",
    [FAILOVER_REASON_WRONG_NETWORK] =
        "ip address, then add an address in the VIP's network or correct interface in regha.conf",
    [FAILOVER_REASON_DRAINED] = "reghactl ready",
    [FAILOVER_REASON_MAINTENANCE] = "reghactl ready",
    [FAILOVER_REASON_HANDING_OVER] = "reghactl show history; wait for the handover to end",
    [FAILOVER_REASON_PEER_HANDOVER] = "reghactl show history; wait for the handover to end",
    [FAILOVER_REASON_DEPENDENCY_FAILED] = "reghactl show probes, then repair the storage",
    [FAILOVER_REASON_OUTDATED] = "reghactl show health, then follow the hint for this node",
    [FAILOVER_REASON_CLIENTS_BLOCKED] =
        "this node's firewall; admit the clients and VRRP, then wait or run reghactl clear failures",
};

/*
 * Returns true if the virtual router is Active on a reachable peer. Also returns true if no peer is
 * reachable, because the answer is unknown then.
 */
static bool is_active_on_peer(const struct health_report *report, const struct world_router *router)
{
    size_t reachable_count = 0;

    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];

        if (node->is_local || !node->is_reachable)
            continue;
        reachable_count++;
        if (world_node_active_since(node, &router->settings.params).ns != 0)
            return true;
    }
    return reachable_count == 0;
}

static const enum health_fault ineligibility_faults[FAILOVER_REASON_COUNT] = {
    [FAILOVER_REASON_REQUIRED_PROBE_DOWN] = HEALTH_FAULT_ROUTER_LACKS_PROBE,
    [FAILOVER_REASON_LOCAL_STORAGE_DOWN] = HEALTH_FAULT_ROUTER_LACKS_STORE,
    [FAILOVER_REASON_STORAGE_UNREACHABLE] = HEALTH_FAULT_ROUTER_LACKS_STORE,
    [FAILOVER_REASON_DEPENDENCY_FAILED] = HEALTH_FAULT_ROUTER_LACKS_STORE,
    [FAILOVER_REASON_REGISTRY_FAILED] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_FAILED_ON_ALL_NODES] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_LAUNCHER_UNAVAILABLE] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_NO_FILTER] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_CONFIG_UNREADABLE] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_REGISTRY_STOPPED] = HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    [FAILOVER_REASON_DRAINED] = HEALTH_FAULT_ROUTER_WITHDRAWN,
    [FAILOVER_REASON_MAINTENANCE] = HEALTH_FAULT_ROUTER_WITHDRAWN,
    [FAILOVER_REASON_OUTDATED] = HEALTH_FAULT_ROUTER_WITHDRAWN,
    [FAILOVER_REASON_CLIENTS_BLOCKED] = HEALTH_FAULT_ROUTER_WITHDRAWN,
};

static void check_eligibility_to_be_active(struct health_report *report,
                                           const struct world_router *router)
{
    const struct vrrp_status *status = &router->status;
    const char *name = router->settings.params.name;

    if (router->eligibility_cause == FAILOVER_REASON_WITNESS && status->state != VRRP_ACTIVE)
        return; /* A witness is ineligible by design. */
    health_report_set_hint_detail(report, "%s", ineligibility_hints[router->eligibility_cause]);
    report->fault = ineligibility_faults[router->eligibility_cause];
    if (router->eligibility_cause == FAILOVER_REASON_DEPENDENCY_FAILED &&
        status->state == VRRP_ACTIVE)
        health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_ROUTER_DEPENDENCY_FAILED,
                                "virtual router \"%s\" stays Active here despite a failure: %s",
                                name, router->ineligible_reason);
    else if (!router->is_eligible && status->state == VRRP_ACTIVE)
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_ROUTER_NO_SUCCESSOR,
            "virtual router \"%s\" should fail over, but no other node takes over: %s", name,
            router->ineligible_reason);
    else if (!router->is_eligible)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_ROUTER_INELIGIBLE,
                                "virtual router \"%s\" cannot become Active here: %s", name,
                                router->ineligible_reason);
    report->fault = HEALTH_FAULT_UNRELATED;
}

/* A VIP is reported after this many pings in a row got no reply. */
#define VIP_PING_MISS_THRESHOLD 3

/* A VIP that has never replied is only a note, because a firewall may drop pings to it alone. */
static void check_vip_ping(struct health_report *report, const struct world_router *router)
{
    const struct vrrp_params *params = &router->settings.params;
    char address[ADDRESS_TEXT_BYTES];

    if (router->vip_ping.miss_count < VIP_PING_MISS_THRESHOLD)
        return;
    health_report_set_peer_object(report, "router", params->name);
    health_report_add_issue(
        report, router->vip_ping.has_replied ? HEALTH_DEGRADED : HEALTH_NOTICE,
        HEALTH_CODE_VIP_PING_UNANSWERED,
        "VIP %s of virtual router \"%s\" does not answer pings, although the Active node's "
        "own address does",
        address_format_host(vrrp_params_client_facing_address(params), address), params->name);
}

void health_router_report_issues(struct health_report *report, const struct world_router *router)
{
    const struct vrrp_status *status = &router->status;
    const char *name = router->settings.params.name;
    char reason_buffer[128];

    health_report_set_current_object(report, "router", name);
    health_report_set_hint_detail(report, "%s", status->interface);
    if (!router->has_vrrp_status) {
        if (report->world->processes[WORLD_PROCESS_VRRP].is_connected &&
            monotime_since(report->world->started_at, report->now) > HEALTH_STATE_MISMATCH_GRACE_NS)
            health_report_add_issue(
                report, HEALTH_DEGRADED, HEALTH_CODE_ROUTER_STATE_UNKNOWN,
                "regha-vrrp has not reported the state of virtual router \"%s\"", name);
        return;
    }
    const char *link_issue = world_router_interface_issue(router, reason_buffer);
    const bool peer_is_active = is_active_on_peer(report, router);
    if (status->state == VRRP_INITIALIZE)
        health_report_add_issue(
            report, peer_is_active ? HEALTH_DEGRADED : HEALTH_DOWN,
            HEALTH_CODE_ROUTER_OUT_OF_ELECTION,
            "virtual router \"%s\" has been out of the VRRP election on %s %s%s%s%s", name,
            status->interface, health_report_format_since(report, status->state_changed_ns).text,
            peer_is_active ? "" : ", and no node has its VIP", link_issue ? ": " : "",
            link_issue ? link_issue : "");
    else if (status->is_missing_adverts)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_ROUTER_ADVERTS_MISSING,
            "virtual router \"%s\" receives no VRRP advertisements on %s, but others in its "
            "group do",
            name, status->interface);
    else if (status->state == VRRP_BACKUP && status->active_address.family == 0 &&
             !(peer_is_active && router->eligibility_cause == FAILOVER_REASON_CLIENTS_BLOCKED) &&
             monotime_since((struct monotime){status->state_changed_ns}, report->now) >
                 HEALTH_STATE_MISMATCH_GRACE_NS)
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_ROUTER_NO_ACTIVE_NODE,
            "virtual router \"%s\" has no Active node: this node is Backup and receives no VRRP "
            "advertisements",
            name);
    check_eligibility_to_be_active(report, router);
    if (status->is_reghad_lost)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_ROUTER_ORPHANED,
            "regha-vrrp was disconnected from reghad for too long and lowered the priority of "
            "virtual router \"%s\" to %u",
            name, status->priority);
    for (size_t i = 0; i < report->world->node_count; i++)
        check_split_brain(report, router, report->world->nodes[i]);
    check_duplicate_node_address(report, router);
    check_recent_vrrp_stall(report, status);
    check_mismatched_adverts(report, router);
    check_address_conflicts(report, router);
    check_kernel_addresses(report, router);
    check_for_missing_self_fencing(report, router);
    check_discarded_adverts(report, router);
    check_vip_ping(report, router);
}

/* Health checks for load-balanced ports. */

/*
 * After a peer becomes reachable, it has this long to report its load-balanced ports and to answer
 * the test packets that check the forwarding path.
 */
#define LB_PEER_STARTUP_GRACE_NS (10 * NS_PER_S)

/*
 * Reports why no connections to a load-balanced port are forwarded to a peer. Unreachable peers are
 * skipped, because they are reported separately.
 */
static void check_lb_forwarding_to_peer(struct health_report *report,
                                        const struct world_router *router,
                                        const struct world_lb_node *node, const char *port)
{
    const struct world_node *peer = node->node;

    if (peer->is_local || peer->settings.is_witness || !peer->is_reachable ||
        monotime_since(peer->reachability_changed_at, report->now) < LB_PEER_STARTUP_GRACE_NS)
        return;
    health_report_set_hint_detail(report, "%s", peer->settings.name);
    report->host_name = peer->settings.name;
    if (node->state == LB_NODE_FORWARDING_PATH_DOWN && router->status.state != VRRP_ACTIVE &&
        world_node_has_source_address(peer, &router->status.active_address))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_LB_ACTIVE_NOT_RECEIVING,
            "node %s is Active but answers no test packets for %s: it may be able to send but "
            "not receive",
            peer->settings.name, port);
    if (node->state == LB_NODE_FORWARDING_PATH_DOWN)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_LB_FORWARDING_BLOCKED,
            "node %s gets no load-balanced connections for %s: test packets with a foreign "
            "source address are dropped on the way to it or back",
            peer->settings.name, port);
    if (node->port_status.quality.suspension_cause != LB_SUSPENSION_NONE)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_LB_PEER_SUSPENDED,
            "node %s has suspended load balancing for %s: %s", peer->settings.name, port,
            lb_outlier_suspension_text(node->port_status.quality.suspension_cause));
    else if (node->state == LB_NODE_NOT_PARTICIPATING &&
             monotime_since(node->state_entered_at, report->now) >= LB_PEER_STARTUP_GRACE_NS)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_LB_PEER_NOT_SET_UP,
            "node %s gets no load-balanced connections for %s: load balancing of that port is "
            "not set up there",
            peer->settings.name, port);
}

static void check_lb_outlier(struct health_report *report, const struct world_lb_port *lb_port,
                             size_t node_index, const char *port)
{
    static const char *const hints[LB_OUTLIER_CAUSE_COUNT] = {
        [LB_OUTLIER_NO_SYN_ACK] =
            "open the port in that node's firewall and repair its route to the clients; see "
            "FIREWALL in regha-install(7)",
        [LB_OUTLIER_HANDSHAKES] =
            "repair that node's route to the clients, its firewall or its link",
    };
    const struct lb_outlier_verdict verdict = lb_port->outliers.nodes[node_index].verdict;
    const char *hint = verdict.cause < LB_OUTLIER_CAUSE_COUNT ? hints[verdict.cause] : NULL;

    health_report_set_hint_detail(
        report, "%s",
        hint ? hint
             : "repair that node's link or switch port; ip -s link, ethtool "
               "and tc qdisc there help to find the fault");
    report->host_name = lb_port->nodes[node_index].node->settings.name;
    if (verdict.cause != LB_OUTLIER_NONE)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_LB_NODE_EJECTED,
                                "node %s gets %s for %s: %s (ejected as an outlier)",
                                lb_port->nodes[node_index].node->settings.name,
                                verdict.is_on_trial ? "only a trial share of the connections"
                                                    : "no load-balanced connections",
                                port, lb_outlier_cause_text(verdict.cause));
}

static void check_lb_admission(struct health_report *report, const struct lb_admission *admission,
                               const char *port)
{
    if (admission->clients_wait_until.ns > report->now.ns)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_LB_MEMORY_FULL,
            "clients of %s have to wait, because the memory suffices for only %u downloads", port,
            admission->limit);
    else if (lb_admission_get_state(admission, report->now) != LB_ADMISSION_OPEN)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_LB_MEMORY_FULL,
            "the memory suffices for %u downloads, so further connections to %s go to other nodes or wait",
            admission->limit, port);
}

void health_router_report_lb_port_issues(struct health_report *report,
                                         const struct world_lb_port *lb_port)
{
    static const char *const failure_reasons[NET_LB_STATE_COUNT] = {
        [NET_LB_NO_NODE_ADDRESS] = "the interface has no address of its own in the VIP's network",
        [NET_LB_ROUTES_REJECTED] = "the kernel rejected the routes",
        [NET_LB_RULES_REJECTED] = "the kernel rejected the nftables rules",
    };
    const char *failure_reason = failure_reasons[lb_port->status.state];
    char port[SETTINGS_NAME_BYTES + 48];

    snprintf(port, sizeof(port), "port %u of virtual router \"%s\"%s", lb_port->settings.port,
             lb_port->settings.router, lb_port->settings.family == AF_INET6 ? " (IPv6)" : "");
    health_report_set_current_object(report, "share", lb_port->settings.router);
    if (failure_reason)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_LB_SETUP_FAILED,
            "cannot set up load balancing for %s: %s; this node serves it only while Active", port,
            failure_reason);
    if (lb_port->suspension.cause != LB_SUSPENSION_NONE) {
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_LB_SUSPENDED,
            "load balancing is suspended for %s: %s; this node serves the port only while "
            "Active, without the other nodes",
            port, lb_outlier_suspension_text(lb_port->suspension.cause));
        return;
    }
    check_lb_admission(report, &lb_port->admission, port);
    for (size_t i = 0; i < lb_port->node_count; i++)
        check_lb_outlier(report, lb_port, i, port);
    for (size_t i = 0; i < lb_port->node_count && !failure_reason; i++)
        check_lb_forwarding_to_peer(report, lb_port->router, &lb_port->nodes[i], port);
}
