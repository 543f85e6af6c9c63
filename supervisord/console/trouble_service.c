/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/trouble_service.h"

#include <string.h>

#include "base/net/certificate.h"
#include "supervisord/world/world_clients.h"
#include "supervisord/world/world_ready.h"

#define EFFECT_NS       (60 * NS_PER_S) /* for connections to storage peers to be seen */
#define PROBE_UNKNOWN_S 30

/* The probe fails on every node that reports it, or no other node is heard. */
static bool fails_everywhere(struct trouble_report *report, const char *probe)
{
    size_t others = 0, down = 0;

    for (size_t at = 0; at < report->world->node_count; at++) {
        const struct world_node *node = report->world->nodes[at];
        const struct peer_status_probe *theirs =
            world_node_is_fresh(node, report->now) ? peer_status_probe(&node->news, probe) : NULL;

        if (node->self || (!node->reachable && node->seen.ns != 0) ||
            (node->settings.witness && !theirs))
            continue;
        if (theirs && theirs->health == PROBE_UP)
            return false;
        others++;
        down += theirs && theirs->health == PROBE_DOWN;
    }
    return others == 0 || down > 0;
}

/* A page that only MinIO has says nothing of another store, whose bucket is seen to work. */
static bool is_other_store(struct trouble_report *report, const struct probe_state *page)
{
    const struct probe_set *probes = report->world->probes;

    if (page->params.type != PROBE_TYPE_MINIO || page->reason != PROBE_REASON_CONTENT)
        return false;
    for (size_t at = 0; at < probe_set_count(probes); at++) {
        const struct probe_state *state = probe_set_state(probes, at);

        if (state->params.type == PROBE_TYPE_S3 && state->health == PROBE_UP)
            return true;
    }
    return false;
}

/* No node that is heard can read from the storage that this probe, which is down, asks. */
static bool is_unreadable(struct trouble_report *report, const struct probe_state *probe)
{
    const bool is_read = probe->params.type == PROBE_TYPE_S3 || probe->params.file.require_space
                             ? probe->readable != PROBE_ABILITY_YES
                             : probe->params.type == PROBE_TYPE_MINIO &&
                                   probe->params.check == PROBE_CHECK_CLUSTER_READ;

    return is_read && probe->params.scope == PROBE_SCOPE_SHARED &&
           fails_everywhere(report, probe->params.name);
}

static void probe(struct trouble_report *report, const struct probe_state *probe)
{
    char ago[WORDS_SPAN_BYTES + 8], look[64];

    if (world_clients_asked_by(report->world, probe->params.name))
        return; /* told with its registry, by the word of all nodes */
    trouble_report_object(report, "probe", probe->params.name);
    snprintf(look, sizeof(look), "reghactl show probes %s", probe->params.name);
    if (probe->health == PROBE_DOWN && is_unreadable(report, probe))
        trouble_report_add(
            report, TROUBLE_DOWN, look,
            "no node that is heard can read the storage %s, so no image can be pulled: %s: %s",
            trouble_report_since(probe->health_changed_at.ns, report->now, ago), probe->params.name,
            probe->text);
    else if (probe->health == PROBE_DOWN && probe->writable == PROBE_ABILITY_NO &&
             probe->readable == PROBE_ABILITY_YES)
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "pushes fail: %s; probe %s can read the storage, and not write to it %s",
                           probe->text + probe->cause_offset, probe->params.name,
                           trouble_report_since(probe->health_changed_at.ns, report->now, ago));
    else if (probe->health == PROBE_DOWN)
        trouble_report_add(
            report, TROUBLE_DEGRADED, look, "probe %s (%s, %s) is down %s: %s", probe->params.name,
            probe_params_type_name((enum probe_type)probe->params.type),
            probe_params_scope_name((enum probe_scope)probe->params.scope),
            trouble_report_since(probe->health_changed_at.ns, report->now, ago), probe->text);
    else if (probe->blocker != PROBE_BLOCKER_NONE)
        trouble_report_add(report, TROUBLE_DEGRADED, look, "pulls may fail: probe %s: %s",
                           probe->params.name, probe->text);
    else if (probe->health == PROBE_UNKNOWN && probe->attempts > 0 &&
             monotime_since(report->world->started, report->now) > PROBE_UNKNOWN_S * NS_PER_S &&
             !is_other_store(report, probe))
        trouble_report_add(report, TROUBLE_NOTE, look, "probe %s has no clear result: %s",
                           probe->params.name, probe->text);
    if (probe->shallow && probe->health != PROBE_NOT_APPLICABLE)
        trouble_report_add(
            report, TROUBLE_NOTE, look,
            "probe %s is shallow: the registry asks for credentials, so nothing is read from "
            "storage (%s)",
            probe->params.name, probe->text);
}

void trouble_service_probes(struct trouble_report *report)
{
    const struct probe_set *probes = report->world->probes;

    for (size_t at = 0; probes && at < probe_set_count(probes); at++)
        probe(report, probe_set_state(probes, at));
}

/* A fresh process is not known to live yet, but a probe may have found it serving already. */
static bool runs(const struct world *world, const struct world_registry *registry)
{
    return registry->status.state == REGISTRY_RUNNING ||
           (registry->status.state == REGISTRY_STARTING && world_ready_serves(world, registry));
}

/* A registry has its start timeout to serve, but not if it dies again and again. */
static bool is_coming(const struct world_registry *registry, struct monotime now)
{
    const struct registry_status *status = &registry->status;
    const int64_t since_ns = monotime_since((struct monotime){status->started_ns}, now);

    return status->state == REGISTRY_STARTING && since_ns < registry->settings.start_timeout_ns;
}

/*
 * The registry answers, and its storage fails. Twice is enough to say so, and once after a start: who
 * pulls now gets an error.
 */
static bool do_reads_fail(const struct probe_state *ready)
{
    return ready && ready->outcome == PROBE_OUTCOME_FAILURE &&
           (ready->fault == PROBE_FAULT_READ_FAILS || ready->fault == PROBE_FAULT_READ_HANGS) &&
           (ready->health != PROBE_UP || ready->streak > 1);
}

/* The storage's own word on it, if it has one, for the registry's is seldom more than "UNKNOWN". */
static const char *cause_of(const struct trouble_report *report, const struct probe_state *ready)
{
    const struct probe_state *store =
        ready->params.depends[0] ? probe_set_find(report->world->probes, ready->params.depends)
                                 : NULL;
    const struct probe_state *told =
        store && store->outcome == PROBE_OUTCOME_FAILURE ? store : ready;

    return told->text + told->cause_offset;
}

static void collection(struct trouble_report *report, const struct world_registry *registry)
{
    const struct world_gc_close *close = &report->world->gc_close;
    const char *name = registry->settings.params.name;
    char span[WORDS_SPAN_BYTES];

    if (world_gc_is(close, name, WORLD_GC_STOPPED))
        trouble_report_add(report, TROUBLE_NOTE, "reghactl show gc",
                           "registry %s is closed for gc, and opens within %s", name,
                           words_span(monotime_since(report->now, close->until), span));
    if (registry->gc.report.phase == GC_PHASE_FAILED && !registry->gc.dry_run)
        trouble_report_add(report, TROUBLE_NOTE, "reghactl show gc",
                           "the last gc of registry %s failed", name);
}

/* A cache ends at its start if its remote does not answer, and the launcher sees only the status. */
static const char *hint_of(const struct world_registry *registry)
{
    return registry->settings.is_cache && registry->status.cause == REGISTRY_CAUSE_EXITED
               ? "; a pull-through cache starts only while its proxy.remoteurl answers"
               : "";
}

static void wanted_registry(struct trouble_report *report, const struct world_registry *registry,
                            const char *look)
{
    const struct registry_status *status = &registry->status;
    const struct probe_state *ready = world_ready_probe(report->world, registry);
    const char *name = registry->settings.params.name;
    char ago[WORDS_SPAN_BYTES + 8];

    if (runs(report->world, registry) && do_reads_fail(ready))
        trouble_report_add(
            report, TROUBLE_DOWN, look,
            "reads fail: %s; registry %s answers, and its storage does not serve it %s",
            cause_of(report, ready), name,
            trouble_report_since(ready->failure_started.ns != 0 ? ready->failure_started.ns
                                                                : registry->status.started_ns,
                                 report->now, ago));
    else if (runs(report->world, registry) && ready && ready->health == PROBE_DOWN)
        trouble_report_add(report, TROUBLE_DOWN, look,
                           "registry %s runs here and does not serve %s: probe %s: %s", name,
                           trouble_report_since(ready->health_changed_at.ns, report->now, ago),
                           ready->params.name, ready->text);
    else if (runs(report->world, registry) && ready && !world_ready_serves(report->world, registry))
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "registry %s runs here, and whether it serves is not known yet%s%s",
                           name, ready->text[0] != '\0' ? ": " : "", ready->text);
    else if (runs(report->world, registry))
        return;
    else if (is_coming(registry, report->now))
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "registry %s has been started and does not serve yet", name);
    else
        trouble_report_add(report, TROUBLE_DOWN, look, "registry %s is to run here and is %s: %s%s",
                           name, registry_message_state_name((enum registry_state)status->state),
                           status->detail[0] ? status->detail : "it has not been started",
                           hint_of(registry));
}

/* An operator's settings hold until they are taken back, and are easily forgotten. */
static void set_registry(struct trouble_report *report, const char *name)
{
    const struct operator_registry *word = operator_registry(&report->world->operator, name);
    char look[64];

    if (!word)
        return;
    snprintf(look, sizeof(look), "reghactl registry %s %s", name,
             word->run == OPERATOR_RUN_STOP ? "start" : "readwrite");
    trouble_report_add(report, TROUBLE_DEGRADED, look, "registry %s was set to%s%s by uid %u", name,
                       word->run == OPERATOR_RUN_STOP ? " stop" : "",
                       word->write == OPERATOR_WRITE_READONLY    ? " readonly"
                       : word->write == OPERATOR_WRITE_READWRITE ? " readwrite"
                                                                 : "",
                       (unsigned)word->uid);
}

/* A new configuration did not serve. Once the files are others, or it does, there is no trouble. */
static void trial(struct trouble_report *report, const struct world_registry *registry)
{
    const struct bundle_order_trial *trial = &registry->bundle.trial;
    const bool is_back =
        trial->state == BUNDLE_ORDER_TRIAL_BACK || trial->state == BUNDLE_ORDER_TRIAL_RETURNED;
    const char *name = registry->settings.params.name;

    if (is_back && registry->bundle.differs)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "reghactl bundle diff; bundle publish tries it again",
            "registry %s did not serve with generation %llu of its configuration, and "
            "has the former one back: %s",
            name, (unsigned long long)trial->other.generation, trial->reason);
    if (trial->state == BUNDLE_ORDER_TRIAL_NEITHER)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "reghactl bundle history",
            "registry %s serves neither with generation %llu of its configuration nor "
            "with the former one: %s",
            name, (unsigned long long)trial->generation, trial->reason);
}

/* A registry that is not to run here now may still be unable to. */
static void idle_registry(struct trouble_report *report, const struct world_registry *registry,
                          const char *look)
{
    const struct registry_status *status = &registry->status;
    const char *name = registry->settings.params.name;

    if (status->state == REGISTRY_FAILED)
        trouble_report_add(report, TROUBLE_DEGRADED, look, "registry %s failed: %s%s", name,
                           status->detail, hint_of(registry));
    else if (status->state == REGISTRY_STOPPED && (status->cause == REGISTRY_CAUSE_PORT_TAKEN ||
                                                   status->cause == REGISTRY_CAUSE_REFUSED))
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "registry %s does not run here, and could not be started: %s", name,
                           status->detail);
}

/* The registry answers at its address, and a pull gets no further. False: no node says so. */
static bool obstacle(struct trouble_report *report, const struct world_registry *registry,
                     const struct probe_state *own, enum world_clients seen)
{
    const bool is_down = seen == WORLD_CLIENTS_NONE;
    const char *cause = own && own->blocker != PROBE_BLOCKER_NONE ? own->text : NULL;
    const struct world_node *other =
        cause ? NULL : world_clients_obstacle(report->world, registry, report->now, &cause);
    char look[128];

    if (!cause)
        return false;
    snprintf(look, sizeof(look), "reghactl show probes %s%s%s", registry->settings.clients,
             other ? " on " : "", other ? other->settings.name : "");
    trouble_report_add(report, is_down ? TROUBLE_DOWN : TROUBLE_DEGRADED, look,
                       "pulls from registry %s %s at its virtual address: %s",
                       registry->settings.params.name, is_down ? "fail" : "may fail", cause);
    return true;
}

/* The holder cannot see that its address reaches nobody; the others can. */
static void clients(struct trouble_report *report, const struct world_registry *registry)
{
    const struct probe_state *own =
        report->world->probes ? probe_set_find(report->world->probes, registry->settings.clients)
                              : NULL;
    const bool is_ours = own && own->health == PROBE_DOWN;
    char names[128], look[80];
    const enum world_clients seen =
        world_clients_judge(report->world, registry, report->now, names);

    if (obstacle(report, registry, own, seen) && seen == WORLD_CLIENTS_NONE)
        return;
    if (names[0] == '\0')
        return;
    snprintf(look, sizeof(look), "reghactl show probes %s%s", registry->settings.clients,
             is_ours ? "" : " on these nodes");
    trouble_report_add(report, seen == WORLD_CLIENTS_NONE ? TROUBLE_DOWN : TROUBLE_DEGRADED, look,
                       "registry %s does not answer at its virtual address when %s ask%s%s%s%s",
                       registry->settings.params.name, names, strchr(names, ',') ? "" : "s",
                       seen == WORLD_CLIENTS_SOME ? ", though it answers others" : "",
                       is_ours ? ": " : "", is_ours ? own->text : "");
}

/* Some weeks before, for people must renew it; from the day on no client trusts the registry. */
static void certificate(struct trouble_report *report, const struct world_registry *registry)
{
    const int64_t end_s = registry->status.certificate_expiry_s;
    const int64_t left_s = end_s - report->world->wall_ns / NS_PER_S;
    const char *name = registry->settings.params.name;
    char span[WORDS_SPAN_BYTES];

    if (end_s == 0 || left_s >= CERTIFICATE_SOON_S)
        return;
    if (left_s < 0)
        trouble_report_add(report, registry->wanted ? TROUBLE_DOWN : TROUBLE_DEGRADED,
                           registry->settings.params.config,
                           "the certificate of registry %s ended %s ago: clients refuse it", name,
                           words_span(-left_s * NS_PER_S, span));
    else
        trouble_report_add(report, left_s < CERTIFICATE_LATE_S ? TROUBLE_DEGRADED : TROUBLE_NOTE,
                           registry->settings.params.config,
                           "the certificate of registry %s ends in %s", name,
                           words_span(left_s * NS_PER_S, span));
}

static void registry(struct trouble_report *report, const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;
    const char *name = registry->settings.params.name;
    char look[128];

    trouble_report_object(report, "registry", name);
    snprintf(look, sizeof(look), "reghactl show registries; journalctl -t regha-registry-%s", name);
    set_registry(report, name);
    trial(report, registry);
    if (registry->bundle.is_unwritable)
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl show bundle",
                           "this node cannot vote on the configuration of registry %s: %s", name,
                           registry->bundle.trouble);
    if (registry->known && registry->status.readonly)
        trouble_report_add(report, TROUBLE_DEGRADED, "reghactl show history",
                           "registry %s is read-only: pushes are refused", name);
    if (registry->known && registry->wanted)
        wanted_registry(report, registry, look);
    else if (registry->known)
        idle_registry(report, registry, look);
    clients(report, registry);
    certificate(report, registry);
    collection(report, registry);
    if (registry->known && status->capture_error[0])
        trouble_report_add(report, TROUBLE_DEGRADED, look,
                           "what registry %s would start with cannot be read: %s", name,
                           status->capture_error);
    if (registry->facts_error[0])
        trouble_report_add(report, TROUBLE_DEGRADED, registry->settings.params.config,
                           "the configuration of registry %s cannot be understood: %s", name,
                           registry->facts_error);
    /* Without the cluster's key its secret is another one: that is told as what it is. */
    if (registry->drifted && !report->world->has_no_key)
        trouble_report_add(report, TROUBLE_DEGRADED,
                           registry->bundle.differs ? "reghactl bundle diff"
                                                    : "reghactl show registries on every node",
                           "registry %s is not configured identically: %s", name, registry->drift);
}

void trouble_service_registries(struct trouble_report *report)
{
    for (size_t at = 0; at < report->world->registry_count; at++)
        registry(report, report->world->registries[at]);
}

/* Connections to a storage peer are seen some time after a start, so their lack is no trouble at once. */
static void breaker(struct trouble_report *report, const struct breaker_view_peer *peer)
{
    const struct breaker_view *view = &report->world->breakers;
    const bool is_young = monotime_since(report->world->started, report->now) < EFFECT_NS;
    char text[WORDS_SPAN_BYTES + 8];

    trouble_report_object(report, "breaker", peer->label);
    if (peer->verdict.state == BREAKER_OPEN)
        trouble_report_add(report, TROUBLE_DEGRADED, "its host, and MinIO there",
                           "storage peer %s (%s) does not answer and is cut off %s", peer->label,
                           peer->node, trouble_report_since(peer->since.ns, report->now, text));
    else if (peer->asked.ns != 0 && peer->verdict.is_doubted &&
             monotime_since(peer->asked, report->now) >= TROUBLE_REPORT_SETTLE_NS)
        trouble_report_add(report, TROUBLE_DEGRADED, "its host, and MinIO there",
                           "storage peer %s (%s) does not answer %s and is not cut off: %s",
                           peer->label, peer->node,
                           trouble_report_since(peer->asked.ns, report->now, text),
                           breaker_reason_name(peer->verdict.reason));
    if (view->is_known && view->is_supported && !is_young && peer->answered.ns != 0 &&
        !world_breaker_has_effect(view, peer))
        trouble_report_add(
            report, TROUBLE_NOTE, "reghactl show breakers",
            "no connection from here to storage peer %s is seen: cutting it off would have no "
            "effect here",
            peer->label);
}

void trouble_service_breakers(struct trouble_report *report)
{
    const struct breaker_view *view = &report->world->breakers;

    trouble_report_object(report, "breaker", "");
    if (view->peer_count > 0 && view->is_known && !view->is_supported)
        trouble_report_add(
            report, TROUBLE_DEGRADED, "journalctl -u regha-net",
            "silent storage peers cannot be cut off on this kernel: a dead host stalls reads");
    for (size_t at = 0; at < view->peer_count; at++)
        breaker(report, &view->peers[at]);
}
