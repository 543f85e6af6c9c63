/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/trouble_router.h"

#include <string.h>

#include "base/macro.h"

/* A host with our address is reported for this long after it was last seen. */
#define RIVAL_NS (90 * NS_PER_S)
/* And a standstill for this long. */
#define STANDSTILL_NS (600 * NS_PER_S)

static void list_missing(const struct kernel_status *kernel, char *text, size_t size_bytes)
{
    size_t used = 0;

    text[0] = '\0';
    for (int i = 0; i < kernel->address_count && i < KERNEL_ADDRESSES; i++) {
        char address[ADDRESS_TEXT_BYTES];

        if (kernel->present[i] == kernel->hold || used >= size_bytes)
            continue;
        used += (size_t)snprintf(text + used, size_bytes - used, "%s%s", used ? ", " : "",
                                 address_format(&kernel->addresses[i], address));
    }
}

static void kernel(struct trouble_report *report, const struct world_router *router)
{
    const struct kernel_status *status = &router->kernel;
    char addresses[256], look[64];

    if (!router->kernel_known || status->settled ||
        monotime_since((struct monotime){status->changed_ns}, report->now) <
            TROUBLE_REPORT_SETTLE_NS)
        return;
    list_missing(status, addresses, sizeof(addresses));
    snprintf(look, sizeof(look), "ip address show dev %s; journalctl -u regha-net",
             status->interface);
    if (status->hold)
        trouble_report_add(report, TROUBLE_DOWN, look,
                           "virtual router %s is to hold %s on %s, but cannot: %s", status->name,
                           addresses, status->interface,
                           status->error ? strerror(status->error) : "not there yet");
    else
        trouble_report_add(
            report, TROUBLE_DEGRADED, look,
            "virtual router %s is not to hold %s on %s, but the address is still there: %s",
            status->name, addresses, status->interface,
            status->error ? strerror(status->error) : "somebody else may have put it there");
}

/* While an address moves, both nodes may seem to be Active for this long. */
static int64_t patience_ns(const struct world *world)
{
    return TROUBLE_REPORT_SETTLE_NS + 3 * world->settings->cluster.heartbeat_ns;
}

/* The nodes hear each other's frames. If adverts passed, too, one of them would yield. */
static void other_active(struct trouble_report *report, const struct world_router *router,
                         const struct world_node *node)
{
    const struct vrrp_params *params = &router->settings.params;
    const struct monotime theirs = world_node_active_since(node, params);
    const struct monotime here = {router->status.since_ns};
    const struct monotime both = monotime_later(theirs, here);
    char ago[WORDS_SPAN_BYTES + 8], look[256];

    if (router->status.state != VRRP_ACTIVE || theirs.ns == 0 ||
        monotime_since(both, report->now) < patience_ns(report->world))
        return;
    snprintf(look, sizeof(look),
             "%sIP protocol 112 %s on %s, at firewalls and switches; reghad -t says what to open",
             params->virtual_mac ? "virtual_mac, for hypervisors drop MAC addresses that are not "
                                   "the machine's; "
                                 : "",
             params->transport == VRRP_TRANSPORT_UNICAST ? "between the nodes"
             : params->family == AF_INET6                ? "to ff02::12"
                                                         : "to 224.0.0.18",
             params->interface);
    trouble_report_add(
        report, TROUBLE_DOWN, look,
        "virtual router %s is Active here and on node %s %s: both hold its addresses, "
        "for adverts do not pass between them",
        params->name, node->settings.name, trouble_report_since(both.ns, report->now, ago));
}

/* Another host answers for what is held here, or did: the last words of a former Active are over. */
static void rivals(struct trouble_report *report, const struct world_router *router)
{
    for (int at = 0;
         router->kernel_known && router->kernel.hold && at < router->kernel.address_count; at++) {
        const struct address *held = &router->kernel.addresses[at];
        const struct vrrp_address_conflict *rival = world_rival(router, held);
        const bool stays = world_rival_stays(router, held, report->now);
        char address[ADDRESS_TEXT_BYTES], ago[WORDS_SPAN_BYTES];

        if (!rival || !rival->held ||
            monotime_since((struct monotime){rival->at_ns}, report->now) > RIVAL_NS)
            continue;
        trouble_report_add(
            report, stays ? TROUBLE_DOWN : TROUBLE_NOTE,
            "reghactl show vips; vrid and addresses in reghad -t --dump on every node",
            "another host %s %s, too, which is held here%s, last seen %s ago",
            stays ? "has" : "had", address_format_host(held, address),
            stays ? ": clients reach it or this node by chance" : "",
            words_span(monotime_since((struct monotime){rival->at_ns}, report->now), ago));
    }
}

static void twin(struct trouble_report *report, const struct world_router *router)
{
    char address[ADDRESS_TEXT_BYTES];

    if (world_rival_stays(router, &router->status.source, report->now))
        trouble_report_add(report, TROUBLE_DOWN, "reghactl show events, for the other MAC address",
                           "this node's address %s is used by two machines: was one cloned?",
                           address_format_host(&router->status.source, address));
}

static void standstill(struct trouble_report *report, const struct vrrp_status *status)
{
    const int64_t ago_ns = monotime_since((struct monotime){status->stood_still_ns}, report->now);
    char ago[WORDS_SPAN_BYTES];

    if (status->stood_still_ns != 0 && ago_ns < STANDSTILL_NS)
        trouble_report_add(report, TROUBLE_NOTE,
                           "journalctl -u regha-vrrp; VIRTUAL MACHINES in reghad(8)",
                           "virtual router %s stood still %s ago: was this machine paused?",
                           status->name, words_span(ago_ns, ago));
}

/* The guard is renewed shortly after a change of goal, interface or ruleset. */
static void guard(struct trouble_report *report, const struct world_router *router)
{
    const struct kernel_status *status = &router->kernel;

    if (!router->kernel_known || !status->hold || status->guarded ||
        router->settings.params.guard_ns == 0 ||
        monotime_since((struct monotime){status->changed_ns}, report->now) <
            TROUBLE_REPORT_SETTLE_NS)
        return;
    trouble_report_add(
        report, TROUBLE_DEGRADED, "reghactl show guard; journalctl -u regha-net -u regha-vrrp",
        "virtual router %s holds its addresses on %s unguarded: if its processes stand still, two "
        "nodes answer for them",
        status->name, status->interface);
}

/* Rejected adverts that point to a mistake; with version 2 they can make two routers Active. */
static const struct {
    enum vrrp_drop drop, too; /* VRRP_ACCEPTED is never counted */
    const char *look, *what;  /* "N adverts for VRID N ..." */
} refused[] = {
    {VRRP_DROP_FOREIGN_SOURCE, VRRP_ACCEPTED, "reghactl show errors; another keepalived or router",
     "came from no node and were ignored"},
    {VRRP_DROP_OWN_SOURCE, VRRP_ACCEPTED, "ip neighbour; switch loops",
     "came from this node's own address: another machine uses it, too, or a switch loops"},
    {VRRP_DROP_CHECKSUM, VRRP_DROP_VERSION_MISMATCH, "reghactl show errors; version, checksum",
     "had a wrong checksum or another version"},
    {VRRP_DROP_AUTHENTICATION, VRRP_ACCEPTED, "reghactl show errors; legacy_password, auth_type",
     "had another password than this node, or only one of both has one"},
    {VRRP_DROP_INTERVAL_MISMATCH, VRRP_DROP_ADDRESSES, "reghactl show errors; advert_interval",
     "had another interval or other addresses, which version 2 forbids"},
};

/* Only an Active advertises. A keepalived sends no frames, so nothing else shows the second holder. */
static void misfit(struct trouble_report *report, const struct world_router *router)
{
    const int64_t lasts_ns =
        TROUBLE_REPORT_SETTLE_NS + 3 * router->settings.params.advert_interval_ns;

    if (router->status.state == VRRP_ACTIVE && router->misfit_at.ns != 0 &&
        monotime_since(router->misfit_at, report->now) < lasts_ns)
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl show errors; regha-migrate(7)",
                           "virtual router %s is Active here and on a router whose adverts are "
                           "refused: both may hold its addresses",
                           router->status.name);
}

static void discards(struct trouble_report *report, const struct world_router *router)
{
    const uint64_t *discarded = router->counters.discarded;

    for (size_t at = 0; at < ARRAY_SIZE(refused); at++) {
        const unsigned long long count = discarded[refused[at].drop] + discarded[refused[at].too];
        if (count > 0)
            trouble_report_add(report, TROUBLE_NOTE, refused[at].look,
                               "%llu advert%s for VRID %u %s", count, count == 1 ? "" : "s",
                               router->status.vrid, refused[at].what);
    }
}

/* Where it shows why this node may not be Active. */
static const char *const causes[ROLE_CAUSES] = {
    [ROLE_WELL] = "reghactl show history",
    [ROLE_WITNESS] = "witness in regha.conf(5)",
    [ROLE_RIVAL] = "systemctl status keepalived; regha-migrate(7)",
    [ROLE_STARTING] = "reghactl show probes",
    [ROLE_REQUIREMENT_DOWN] = "reghactl show probes",
    [ROLE_STORAGE_DOWN] = "reghactl show probes",
    [ROLE_STORAGE_LOST] = "reghactl show probes",
    [ROLE_SERVICE_FAILED] = "reghactl show registries",
    [ROLE_FAILED_EVERYWHERE] = "reghactl show registries on every node",
    [ROLE_SERVICE_UNKNOWN] = "journalctl -u regha-launcher",
    [ROLE_SERVICE_UNREADABLE] = "journalctl -u regha-launcher",
    [ROLE_SERVICE_STOPPED] = "reghactl show registries",
    [ROLE_ISOLATED] = "reghactl show nodes; the network",
    [ROLE_ASTRAY] = "ip address; interface in regha.conf(5)",
    [ROLE_DRAINED] = "reghactl ready",
    [ROLE_MAINTENANCE] = "reghactl ready",
    [ROLE_HANDS_OVER] = "reghactl show history",
    [ROLE_STEPS_ASIDE] = "reghactl show history",
    [ROLE_READS_FAIL] = "reghactl show probes",
};

/* Also where other nodes are not heard: this one cannot know better. */
static bool is_held_anywhere(const struct trouble_report *report, const struct world_router *router)
{
    size_t heard = 0;

    for (size_t at = 0; at < report->world->node_count; at++) {
        const struct world_node *node = report->world->nodes[at];

        if (node->self || !node->reachable)
            continue;
        heard++;
        if (world_node_active_since(node, &router->settings.params).ns != 0)
            return true;
    }
    return heard == 0;
}

void trouble_router_report(struct trouble_report *report, const struct world_router *router)
{
    const struct vrrp_status *status = &router->status;
    const char *name = router->settings.params.name;
    char ago[WORDS_SPAN_BYTES + 8], look[64], why[128];

    trouble_report_object(report, "router", name);
    snprintf(look, sizeof(look), "ip link show %s; journalctl -u regha-vrrp", status->interface);
    if (!router->known) {
        if (report->world->processes[WORLD_VRRP].connected &&
            monotime_since(report->world->started, report->now) > TROUBLE_REPORT_SETTLE_NS)
            trouble_report_add(report, TROUBLE_DEGRADED, "journalctl -u regha-vrrp",
                               "regha-vrrp has not reported virtual router %s", name);
        return;
    }
    const char *lack = world_router_lack(router, why);
    const bool is_held = is_held_anywhere(report, router);
    if (status->state == VRRP_INITIALIZE)
        trouble_report_add(
            report, is_held ? TROUBLE_DEGRADED : TROUBLE_DOWN, look,
            "virtual router %s takes no part in the election on %s %s%s%s%s", name,
            status->interface, trouble_report_since(status->since_ns, report->now, ago),
            is_held ? "" : ", and no node holds its addresses", lack ? ": " : "", lack ? lack : "");
    else if (status->gap)
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "virtual router %s hears no advert on %s, but others of its group do",
                           name, status->interface);
    else if (status->state == VRRP_BACKUP && status->active.family == 0 &&
             monotime_since((struct monotime){status->since_ns}, report->now) >
                 TROUBLE_REPORT_SETTLE_NS)
        trouble_report_add(report, TROUBLE_DOWN, "reghactl show routers on every node",
                           "virtual router %s is Backup here, and no Active is heard", name);
    if (router->cause == ROLE_READS_FAIL && status->state == VRRP_ACTIVE)
        trouble_report_add(report, TROUBLE_DOWN, causes[router->cause],
                           "virtual router %s stays here: %s", name, router->why);
    else if (!router->eligible)
        trouble_report_add(
            report, status->state == VRRP_ACTIVE ? TROUBLE_DOWN : TROUBLE_DEGRADED,
            causes[router->cause],
            status->state == VRRP_ACTIVE
                ? "virtual router %s should be Active on another node, but none takes over: %s"
                : "virtual router %s may not become Active here: %s",
            name, router->why);
    if (status->orphaned)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "journalctl -u reghad",
            "regha-vrrp had no reghad for too long and advertises virtual router %s with "
            "priority %u",
            name, status->priority);
    for (size_t at = 0; at < report->world->node_count; at++)
        other_active(report, router, report->world->nodes[at]);
    twin(report, router);
    standstill(report, status);
    misfit(report, router);
    rivals(report, router);
    kernel(report, router);
    guard(report, router);
    discards(report, router);
}

/*
 * why a node gets no connections of a shared port.
 */

/* A node that has booted has told of its ports, and answers, by then. */
#define SETTLE_NS (10 * NS_PER_S)

/* A node that is not heard has a trouble of its own. */
static void report_node(const struct trouble_report *report, const struct world_share_node *node,
                        const char *port)
{
    const struct world_node *of = node->node;

    if (of->self || of->settings.witness || !of->reachable ||
        monotime_since(of->since, report->now) < SETTLE_NS)
        return;
    if (node->state == SHARE_UNREACHED)
        trouble_report_add(
            report, TROUBLE_DEGRADED,
            "checks of source addresses in switches or the cloud; output rules of "
            "both firewalls; SHARED PORTS in reghad(8)",
            "%s gets no connections of %s: packets with a client's source address do "
            "not get there and back",
            of->settings.name, port);
    if (node->state == SHARE_ABSENT && monotime_since(node->since, report->now) >= SETTLE_NS)
        trouble_report_add(report, TROUBLE_NOTE, "its version, configuration and health",
                           "%s gets no connections of %s: it does not share that port",
                           of->settings.name, port);
}

void trouble_router_report_share(struct trouble_report *report, const struct world_share *share)
{
    static const char *const lacks[KERNEL_SHARE_STATES] = {
        [KERNEL_SHARE_NO_ADDRESS] = "its interface has no address of its own in that network",
        [KERNEL_SHARE_NO_ROUTES] = "the kernel refuses the routes",
        [KERNEL_SHARE_NO_RULES] = "the kernel refuses the rules",
    };
    const char *lack = lacks[share->status.state];
    char port[2 * SETTINGS_NAME_BYTES];

    snprintf(port, sizeof(port), "port %u of %s%s", share->settings.port, share->settings.router,
             share->settings.family == AF_INET6 ? " (IPv6)" : "");
    trouble_report_object(report, "share", share->settings.router);
    if (lack)
        trouble_report_add(report, TROUBLE_NOTE,
                           "journalctl -u regha-net; SHARED PORTS in reghad(8)",
                           "%s is not shared out here, so this node serves it only while it is "
                           "Active, and alone: %s",
                           port, lack);
    if (!monotime_reached(share->deaf.until, report->now))
        trouble_report_add(
            report, TROUBLE_NOTE,
            "the firewall here; SHARED PORTS in reghad(8); then reghactl reload",
            "this node takes no connections of %s for a while: the last %llu that it "
            "was handed got no answer",
            port, (unsigned long long)share->status.unanswered);
    for (size_t at = 0; at < share->node_count && !lack; at++)
        report_node(report, &share->nodes[at], port);
}
