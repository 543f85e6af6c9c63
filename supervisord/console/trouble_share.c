/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/trouble_share.h"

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

void trouble_share_report(struct trouble_report *report, const struct world_share *share)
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
