/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/trouble.h"

#include <stdio.h>
#include <string.h>

#include "supervisord/console/trouble_router.h"
#include "supervisord/console/trouble_service.h"
#include "supervisord/world/world_ready.h"

#define PEERS_NS       (10 * NS_PER_S)      /* after a start, for all to be heard */
#define CLOCK_NS       (30 * NS_PER_S)      /* clocks that differ by less harm nobody */
#define CLOCK_WORST_NS (10 * 60 * NS_PER_S) /* S3 refuses requests at 15 minutes */
#define KEY_NS                                                                                     \
    (30 * NS_PER_S) /* since the last frame of another key; heartbeats may be 10 s apart */

/* An operator's settings hold until they are taken back, and are easily forgotten. */
static void operator(struct trouble_report *report)
{
    const struct operator_state *state = &report->world->operator;
    char ago[WORDS_SPAN_BYTES], when[WORDS_TIME_BYTES];

    if (state->mode != OPERATOR_READY)
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl ready",
                           "this node has been %s for %s, by uid %u: it takes no virtual address",
                           state->mode == OPERATOR_DRAINED ? "drained" : "in maintenance",
                           words_span(report->world->wall_ns - state->mode_wall_ns, ago),
                           (unsigned)state->mode_uid);
    if (operator_is_paused(state, report->world->wall_ns))
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl resume",
                           "paused for %s, by uid %u: nothing changes by itself until %s",
                           words_span(report->world->wall_ns - state->paused_wall_ns, ago),
                           (unsigned)state->paused_uid,
                           state->paused_until_wall_ns == OPERATOR_FOR_EVER
                               ? "it is resumed"
                               : words_time(state->paused_until_wall_ns, when));
    for (size_t at = 0; at < state->probe_count; at++)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "reghactl enable probe",
            "probe %s was disabled by uid %u, %s ago: it is not asked and counts for nothing",
            state->probes[at].name, (unsigned)state->probes[at].uid,
            words_span(report->world->wall_ns - state->probes[at].wall_ns, ago));
    if (report->world->operator_lost)
        trouble_report_add(report, TROUBLE_DEGRADED,
                           "reghactl show history; say it again, or reghactl ready",
                           "what operators said of this node before could not be read, so it takes "
                           "part, whether or not it was drained");
    if (report->world->operator_unsaved)
        trouble_report_add(report, TROUBLE_NOTE, "the disk of " PROCESS_STATE_DIR,
                           "the operator's settings for this node are not saved on the disk");
}

/* The command leaves regha's tables out; as long as regha runs the kernel has them without the file. */
static void saved_rules(struct trouble_report *report)
{
    const char *path = report->world->saved_rules.path;
    char look[120];

    if (!path)
        return;
    snprintf(look, sizeof(look), "sed -i '/^table [a-z0-9]* regha/,/^}/d' %s", path);
    trouble_report_add(
        report, TROUBLE_DEGRADED, look,
        "%s has regha's own rules: where one of their interfaces is missing when the "
        "host starts, nft refuses the whole file, and there is no packet filter",
        path);
}

/* With registries it is worse: the secret that they share is made of it. */
static void key(struct trouble_report *report)
{
    const struct world *world = report->world;

    if (world->has_no_key)
        trouble_report_add(report, world->registry_count > 0 ? TROUBLE_DEGRADED : TROUBLE_NOTE,
                           world->settings->cluster.key_file,
                           "this node has no cluster key: it neither hears the other nodes nor is "
                           "heard by them; copy the key of another node, and restart reghad");
}

static void node(struct trouble_report *report)
{
    const struct world *world = report->world;
    char text[WORDS_TIME_BYTES];

    trouble_report_object(report, "node", "");
    if (world->stopping)
        trouble_report_add(report, TROUBLE_DOWN, "journalctl -u reghad", "reghad is stopping");
    if (world->waiting_for_address)
        trouble_report_add(
            report, TROUBLE_DOWN, "ip address; nodes in the configuration",
            "this host has none of the addresses in nodes, so it does not know which node it is");
    if (world->reload.attempts > 0 && !world->reload.last_succeeded)
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl configcheck",
                           "the reload of %s was refused, the former configuration runs on",
                           words_time(world->reload.last_wall_ns, text));
    key(report);
    operator(report);
    saved_rules(report);
    if (world->router_count == 0 && world->registry_count == 0)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "regha.conf(5)",
            "the configuration has neither a virtual router nor a registry for this node");
}

/* The effect of a program that does not run. */
struct loss {
    enum trouble_level level;
    const char *effect;
};

static struct loss loss_of(struct trouble_report *report, int kind)
{
    static const struct loss losses[WORLD_PROCESSES] = {
        [WORLD_VRRP] = {TROUBLE_DOWN, "this node can neither take nor keep a virtual address"},
        [WORLD_NET] = {TROUBLE_DOWN, "no address can be taken, and those held here move after 3 s"},
        [WORLD_LAUNCHER] = {TROUBLE_DEGRADED,
                            "registries run on, but are neither started nor stopped"},
    };

    for (size_t at = 0; kind == WORLD_LAUNCHER && at < report->world->registry_count; at++)
        if (world_ready_is_lost(report->world, report->world->registries[at], report->now))
            return (struct loss){TROUBLE_DOWN,
                                 "a registry that is to run here does not, and cannot be started"};
    return losses[kind];
}

static void processes(struct trouble_report *report)
{
    for (int kind = WORLD_VRRP; kind < WORLD_PROCESSES; kind++) {
        const struct world_process *process = &report->world->processes[kind];
        const char *name = world_process_name((enum world_process_kind)kind);
        const struct loss loss = loss_of(report, kind);
        char ago[WORDS_SPAN_BYTES + 8], times[WORDS_SPAN_BYTES], look[64];

        trouble_report_object(report, "process", name);
        snprintf(look, sizeof(look), "journalctl -u %s", name);
        if (!process->connected)
            trouble_report_add(report, loss.level, look, "%s is away %s: %s", name,
                               trouble_report_since(process->changed.ns, report->now, ago),
                               loss.effect);
        else if (process->restarts > 0)
            trouble_report_add(report, TROUBLE_NOTE, look, "%s came back %s, last %s ago", name,
                               words_times(process->restarts, times),
                               words_span(monotime_since(process->changed, report->now), ago));
    }
}

/* Its frames arrive, but cannot be read. */
static bool has_other_key(struct trouble_report *report, const struct world_node *node)
{
    return !node->self && !node->reachable && node->other_key.ns != 0 &&
           monotime_since(node->other_key, report->now) < KEY_NS;
}

/* regha.conf is the same file on every node. */
static void compare_settings(struct trouble_report *report, const struct world_node *node)
{
    const uint32_t theirs = node->news.settings_hash;

    if (theirs != 0 && theirs != report->world->settings->text_hash)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "reghad -t --dump and reghactl show info on both",
            "node %s runs with another regha.conf than this one", node->settings.name);
}

/* The news are a second old at most, and a heartbeat under way. */
static void compare_clocks(struct trouble_report *report, const struct world_node *node)
{
    const int64_t ahead_ns = node->clock_ahead_ns;
    const int64_t apart_ns = ahead_ns < 0 ? -ahead_ns : ahead_ns;
    char span[WORDS_SPAN_BYTES];

    if (apart_ns >= CLOCK_NS)
        trouble_report_add(report, apart_ns < CLOCK_WORST_NS ? TROUBLE_NOTE : TROUBLE_DEGRADED,
                           "timedatectl on both",
                           "the clock of node %s is %s %s this node's: S3 refuses requests of a "
                           "clock that is 15 minutes off",
                           node->settings.name, words_span(apart_ns, span),
                           ahead_ns < 0 ? "behind" : "ahead of");
}

/* The others' files, or this one's, lack a node. */
static void outsider(struct trouble_report *report, const struct world_node *self)
{
    char address[ADDRESS_TEXT_BYTES];

    if (self->outsider_at.ns != 0 && monotime_since(self->outsider_at, report->now) < KEY_NS)
        trouble_report_add(report, TROUBLE_DEGRADED, "nodes in regha.conf on every node",
                           "%s speaks with our cluster key and is not in nodes: its frames are "
                           "refused",
                           address_format_host(&self->outsider, address));
}

/* The Active that a virtual router follows is this node: only the way of its frames is closed. */
static bool is_heard_by_adverts(const struct world *world, const struct world_node *node)
{
    for (size_t at = 0; at < world->router_count; at++) {
        const struct vrrp_status *status = &world->routers[at]->status;

        if (world->routers[at]->known && status->state == VRRP_BACKUP &&
            status->active.family != 0 && world_node_sends_from(node, &status->active))
            return true;
    }
    return false;
}

static void silent_peer(struct trouble_report *report, const struct world_node *node,
                        const char *address)
{
    const int port = report->world->settings->cluster.port;
    char ago[WORDS_SPAN_BYTES + 8], look[128];

    snprintf(look, sizeof(look), "firewalls on both; reghactl show health on that node");
    if (is_heard_by_adverts(report->world, node)) {
        trouble_report_add(
            report, TROUBLE_DEGRADED, look,
            "node %s (%s) is heard by its adverts alone: UDP %d does not pass, or it "
            "has no cluster key",
            node->settings.name, address, port);
        return;
    }
    snprintf(look, sizeof(look), "the network, UDP %d at firewalls, and reghad on that node", port);
    trouble_report_add(report, TROUBLE_DEGRADED, look, "node %s (%s) is silent %s",
                       node->settings.name, address,
                       trouble_report_since(node->seen.ns, report->now, ago));
}

static void peer(struct trouble_report *report, const struct world_node *node)
{
    const struct settings_cluster *cluster = &report->world->settings->cluster;
    char address[ADDRESS_TEXT_BYTES], ago[WORDS_SPAN_BYTES + 8], look[SETTINGS_PATH_BYTES + 96];

    trouble_report_object(report, "node", node->settings.name);
    if (node->self)
        outsider(report, node);
    if (!node->self && node->reachable) {
        compare_settings(report, node);
        compare_clocks(report, node);
    }
    if (node->self || node->reachable)
        return;
    address_format_host(&node->settings.address, address);
    snprintf(look, sizeof(look),
             "reghactl key check %s on both, and restart reghad where it was changed",
             cluster->key_file);
    if (has_other_key(report, node))
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "node %s (%s) has another cluster key: its frames come and are refused",
                           node->settings.name, address);
    else if (node->leaving)
        trouble_report_add(report, TROUBLE_DEGRADED, "systemctl status regha-vrrp on that node",
                           "regha on node %s (%s) was stopped in order, and has been silent %s",
                           node->settings.name, address,
                           trouble_report_since(node->seen.ns, report->now, ago));
    else
        silent_peer(report, node, address);
}

static void peers(struct trouble_report *report)
{
    const struct world *world = report->world;
    size_t others = 0, known = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        others += !world->nodes[i]->self;
        known += !world->nodes[i]->self &&
                 (world->nodes[i]->seen.ns != 0 || has_other_key(report, world->nodes[i]));
    }
    if (others == 0 || world->has_no_key || monotime_since(world->started, report->now) < PEERS_NS)
        return;
    trouble_report_object(report, "node", "");
    if (known == 0)
        trouble_report_add(
            report, TROUBLE_NOTE,
            "journalctl -u reghad -u regha-vrrp; the cluster key; UDP between the nodes",
            "no other node has been heard: plain VRRP goes on, but configurations are not compared");
    for (size_t i = 0; known > 0 && i < world->node_count; i++)
        peer(report, world->nodes[i]);
}

static void one_pass(struct trouble_report *report)
{
    const struct world *world = report->world;

    node(report);
    processes(report);
    for (size_t i = 0; i < world->router_count; i++)
        trouble_router_report(report, world->routers[i]);
    for (size_t i = 0; i < world->share_count; i++)
        trouble_router_report_share(report, &world->shares[i]);
    trouble_service_registries(report);
    trouble_service_probes(report);
    peers(report);
    trouble_service_breakers(report);
}

void trouble_list(const struct world *world, struct monotime now,
                  void (*add)(void *owner, const struct trouble *trouble), void *owner)
{
    for (int level = TROUBLE_DOWN; level >= TROUBLE_NOTE; level--) {
        struct trouble_report report = {
            .world = world, .now = now, .level = (enum trouble_level)level, add, owner};

        one_pass(&report);
    }
}

const char *trouble_level_name(enum trouble_level level)
{
    static const char *const names[] = {"note", "degraded", "down"};

    return names[level];
}

const char *trouble_health_name(enum trouble_level worst)
{
    return worst == TROUBLE_NOTE ? "well" : trouble_level_name(worst);
}

struct writer {
    FILE *out;
    enum trouble_level worst;
};

static void write_line(void *owner, const struct trouble *trouble)
{
    struct writer *writer = owner;

    if (trouble->level > writer->worst)
        writer->worst = trouble->level;
    if (!writer->out)
        return;
    fprintf(writer->out, "%s: %s", trouble_level_name(trouble->level), trouble->what);
    if (trouble->look[0])
        fprintf(writer->out, "; look at: %s", trouble->look);
    fputc('\n', writer->out);
}

int trouble_write(const struct world *world, struct monotime now, FILE *out)
{
    struct writer writer = {out, TROUBLE_NOTE};

    trouble_list(world, now, write_line, &writer);
    return (int)writer.worst;
}
