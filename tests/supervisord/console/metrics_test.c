/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/console/metrics.h"
#include "tests/supervisord/world_fixture.h"

static struct world_fixture fixture;
static struct metrics_input input;

static void reset_fixture(void)
{
    world_fixture_init(&fixture);
    fixture.settings.metrics.compat_mode = 1;
    fixture.settings.metrics.shows_names = true;
    input = (struct metrics_input){&fixture.world, fixture.now, 25, 1024};
}

static char *render_metrics(bool openmetrics)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    metrics_write(&input, openmetrics, out);
    fclose(out);
    return text;
}

static void test_output_matches_golden_files(void **state)
{
    char *text;

    (void)state;
    reset_fixture();
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    fixture.settings.metrics.compat_mode = 0;
    fixture.registries[0].access.reported_at = fixture.now;
    fixture.probes.states[3].certificate_expiry_s = 4000000000;
    fixture.world.previous_ca_expiry_s = 4000000000;
    fixture.probes.states[3].certificate_lifetime_s = 7776000;
    text = render_metrics(false);
    golden_check_parts("metrics.txt", text, "# HELP ");
    assert_null(strstr(text, "keepalived"));
    free(text);
    reset_fixture();
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_UP);
    text = render_metrics(true);
    golden_check_parts("metrics_open.txt", text, "# HELP ");
    free(text);
}

/* If promtool is installed, it must accept the output. */
static void test_promtool_accepts_output(void **state)
{
    char *text;
    int pipes[2], status;
    pid_t child;

    (void)state;
    if (access("/usr/bin/promtool", X_OK) != 0) {
        print_message("skipped: no promtool (package prometheus)\n");
        skip();
    }
    reset_fixture();
    text = render_metrics(false);
    assert_int_equal(pipe(pipes), 0);
    child = fork();
    if (child == 0) {
        dup2(pipes[0], STDIN_FILENO);
        close(pipes[0]);
        close(pipes[1]);
        execl("/usr/bin/promtool", "promtool", "check", "metrics", NULL);
        _exit(127);
    }
    close(pipes[0]);
    assert_int_equal(write(pipes[1], text, strlen(text)), strlen(text));
    close(pipes[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    free(text);
}

#define ROUTER          fixture.routers[0]
#define PROBE           fixture.probes.states[1]
#define LB_LABELS(node) "{vrouter=\"registry\",family=\"ipv4\",port=\"9000\",node=\"" node "\""
#define REGISTRY        fixture.registries[0]
#define LAUNCHER        fixture.world.processes[WORLD_PROCESS_LAUNCHER]

/* Defines a function that changes one field, as the corresponding event would. */
#define DEFINE_CHANGE(name, change)                                                                \
    static void change_##name(void)                                                                \
    {                                                                                              \
        change;                                                                                    \
    }

DEFINE_CHANGE(space, fixture.registries[0].space.level = FREE_SPACE_FULL)
DEFINE_CHANGE(disk, fixture.registries[0].space.disks[0].usage = ((struct probe_disk_usage){
                        {5, 2000}, {3, 80}}))
DEFINE_CHANGE(client_errors, world_fixture_add_client_errors(&fixture, 500, "alice"))
DEFINE_CHANGE(client_transfer, REGISTRY.access.reported_at = fixture.now;
              REGISTRY.access.ledger.bytes[ACCESS_OPERATION_PULL_BLOB] = 7;
              histogram_add(&REGISTRY.access.ledger.durations[ACCESS_OPERATION_PULL_BLOB],
                            NS_PER_S))
DEFINE_CHANGE(mode, fixture.world.overrides.mode = OPERATOR_MODE_DRAINED)
DEFINE_CHANGE(pause, fixture.world.overrides.paused_until_wall_ns = OPERATOR_PAUSE_FOREVER)
DEFINE_CHANGE(state, ROUTER.status.state = VRRP_BACKUP)
DEFINE_CHANGE(priority, ROUTER.status.priority = 5)
DEFINE_CHANGE(left_active, ROUTER.left_active_at.ns = fixture.now.ns - 5 * NS_PER_S)
DEFINE_CHANGE(eligible, ROUTER.is_eligible = false)
DEFINE_CHANGE(gap, ROUTER.status.is_missing_adverts = true)
DEFINE_CHANGE(group, ROUTER.settings.params.group[0] = 'x')
DEFINE_CHANGE(virtual_mac, fixture.routers[1].address_status.device[5] = '3')
DEFINE_CHANGE(orphaned, ROUTER.status.is_reghad_lost = true)
DEFINE_CHANGE(sent, ROUTER.counters.adverts_sent++)
DEFINE_CHANGE(received, ROUTER.counters.adverts_received++)
DEFINE_CHANGE(late, ROUTER.counters.adverts_late++)
DEFINE_CHANGE(resigned, ROUTER.counters.resignations_sent++)
DEFINE_CHANGE(resignations_received, ROUTER.counters.resignations_received++)
DEFINE_CHANGE(send_errors, ROUTER.counters.send_errors++)
DEFINE_CHANGE(hook_runs, ROUTER.hook_status.run_count++)
DEFINE_CHANGE(hook_failures, ROUTER.hook_status.failure_count++)
DEFINE_CHANGE(registry_hook_runs, REGISTRY.hook_status.run_count++)
DEFINE_CHANGE(registry_hook_failures, REGISTRY.hook_status.failure_count++)
DEFINE_CHANGE(discarded, ROUTER.counters.discarded[VRRP_DROP_BAD_TTL]++)
DEFINE_CHANGE(length, ROUTER.counters.discarded[VRRP_DROP_BAD_LENGTH]++)
DEFINE_CHANGE(interval, ROUTER.counters.discarded[VRRP_DROP_ZERO_INTERVAL]++)
DEFINE_CHANGE(type, ROUTER.counters.discarded[VRRP_DROP_BAD_TYPE]++)
DEFINE_CHANGE(list, ROUTER.counters.discarded[VRRP_DROP_NO_ADDRESSES]++)
DEFINE_CHANGE(stray, fixture.world.unmatched_counters[0].discarded[VRRP_DROP_CARP]++)
DEFINE_CHANGE(transition,
              ROUTER.transition_counts[VRRP_ACTIVE][VRRP_BACKUP][VRRP_REASON_PREEMPTED]++)
DEFINE_CHANGE(became,
              ROUTER.transition_counts[VRRP_BACKUP][VRRP_ACTIVE][VRRP_REASON_ACTIVE_TIMED_OUT]++)
DEFINE_CHANGE(failover, histogram_add(&ROUTER.failover_durations, 200 * NS_PER_MS))
DEFINE_CHANGE(present, ROUTER.address_status.is_address_present[0] = false)
DEFINE_CHANGE(settled, ROUTER.address_status.is_converged = false)
DEFINE_CHANGE(announced, ROUTER.address_status.announcement_count++)
DEFINE_CHANGE(restored, ROUTER.address_status.readded_address_count++)
DEFINE_CHANGE(strays_removed, ROUTER.address_status.removed_stale_address_count++)
DEFINE_CHANGE(conflict, ROUTER.conflicts[0].last_report = ((struct vrrp_address_conflict){
                            .address = ROUTER.address_status.addresses[0], .count = 3}))
DEFINE_CHANGE(unguarded, ROUTER.address_status.has_self_fencing = false)
DEFINE_CHANGE(guard_rebuilt, ROUTER.address_status.fencing_rebuild_count++)
DEFINE_CHANGE(lb_state, fixture.world.lb_ports[0].nodes[0].state = LB_NODE_STANDBY)
DEFINE_CHANGE(lb_connections, fixture.world.lb_ports[0].nodes[1].port_status.connection_count++)
DEFINE_CHANGE(lb_sent, fixture.world.lb_ports[0].nodes[1].port_status.sent_bytes++)
DEFINE_CHANGE(lb_received, fixture.world.lb_ports[0].nodes[1].port_status.received_bytes++)
DEFINE_CHANGE(lb_ended,
              fixture.world.lb_ports[0].nodes[1].port_status.orphaned_connection_reset_count++)
DEFINE_CHANGE(lb_lost, fixture.world.lb_ports[0].nodes[2].lost_connection_count++)
DEFINE_CHANGE(probe_up, PROBE.health = PROBE_HEALTH_UP)
DEFINE_CHANGE(probe_unknown, PROBE.health = PROBE_HEALTH_UNKNOWN)
DEFINE_CHANGE(readable, fixture.probes.states[2].health = PROBE_HEALTH_DOWN)
DEFINE_CHANGE(duration, histogram_add(&PROBE.duration_histogram, 3 * NS_PER_MS))
DEFINE_CHANGE(probe_late, histogram_add(&fixture.probes.lateness, 3 * NS_PER_MS))
DEFINE_CHANGE(failed, PROBE.failure_counts[PROBE_REASON_CONNECTION_REFUSED]++)
DEFINE_CHANGE(shallow, PROBE.storage_test_skipped = true)
DEFINE_CHANGE(registry_state, REGISTRY.status.state = REGISTRY_BACKOFF)
DEFINE_CHANGE(wanted, REGISTRY.should_run = false)
DEFINE_CHANGE(draining_processes, REGISTRY.drain_status.process_count = 2)
DEFINE_CHANGE(starts, REGISTRY.status.start_count++)

/* Another node's probe of the virtual address fails. */
DEFINE_CHANGE(client_check, fixture.registries[0].check.upload.state = CHECK_VERDICT_FAILS)
DEFINE_CHANGE(clients, world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN))
DEFINE_CHANGE(exits, REGISTRY.status.exit_counts[REGISTRY_EXIT_PORT_IN_USE]++)
DEFINE_CHANGE(ready, histogram_add(&REGISTRY.time_to_ready, 50 * NS_PER_MS))
DEFINE_CHANGE(digest, REGISTRY.status.running_config_digest[0] = '0')
DEFINE_CHANGE(votes, (REGISTRY.bundle.is_consensus_possible = true))
DEFINE_CHANGE(binary,
              (REGISTRY.bundle.binary_digest[0] = 'e', REGISTRY.bundle.binary_digest[1] = 0))
DEFINE_CHANGE(binary_differs, REGISTRY.bundle.binary_mismatch_count++)
DEFINE_CHANGE(returned, REGISTRY.bundle.differs_from_local_files = true;
              REGISTRY.bundle.config_trial.state = BUNDLE_CONFIG_TRIAL_ROLLED_BACK)
DEFINE_CHANGE(gc, (REGISTRY.gc = (struct world_gc){.report = {.phase = GC_PHASE_SWEEPING,
                                                              .stored.bytes = 900,
                                                              .garbage.bytes = 300},
                                                   .is_running = true,
                                                   .outcome_counts[GC_PHASE_FAILED] = 1,
                                                   .freed_bytes = 200,
                                                   .last_success_wall_ns = 1000 * NS_PER_S}))
DEFINE_CHANGE(usage, (REGISTRY.gc = (struct world_gc){
                          .report = {.phase = GC_PHASE_DONE, .abandoned_upload_bytes = 70},
                          .removed_tag_count = 4,
                          .is_retention_skipped = true,
                          .postponement_reason = "a node is down",
                          .largest_repositories = {{"a/b", 3, 900, 500, 1000 * NS_PER_S}},
                          .largest_repository_count = 1}))
DEFINE_CHANGE(unfinished, REGISTRY.gc.interrupted_at = fixture.now)
DEFINE_CHANGE(cache, (REGISTRY.cache.size_mib = REGISTRY.cache.measured_s = 1,
                      REGISTRY.settings.cache.size_mib = 2))
DEFINE_CHANGE(gc_lag, REGISTRY.gc.lag.completed_ns = 2000 * NS_PER_S)
DEFINE_CHANGE(ca, fixture.world.previous_ca_expiry_s = 2000)
DEFINE_CHANGE(backup, REGISTRY.backup.success_wall_ns = 2000 * NS_PER_S)
DEFINE_CHANGE(backup_check, REGISTRY.backup_findings.checked_wall_ns = 2000 * NS_PER_S)
DEFINE_CHANGE(certificate, (fixture.probes.states[3].certificate_expiry_s = 2000,
                            fixture.probes.states[3].certificate_lifetime_s = 500))
DEFINE_CHANGE(followed, REGISTRY.followed_wall_ns = 2000 * NS_PER_S)
DEFINE_CHANGE(node_list_mismatches, REGISTRY.bundle.node_list_mismatch_count++)
DEFINE_CHANGE(offers, REGISTRY.bundle.offer_result_counts[BUNDLE_CONSENSUS_VOTE_CONFLICT]++)
DEFINE_CHANGE(damaged, REGISTRY.bundle.corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_IN_FETCH]++)
DEFINE_CHANGE(confirmed,
              (REGISTRY.bundle.generation = 1, REGISTRY.bundle.is_confirmed_by_majority = true))
DEFINE_CHANGE(drift, REGISTRY.has_config_drift = true)
DEFINE_CHANGE(peers, fixture.world.node_count--)
DEFINE_CHANGE(reachable, fixture.peers[2].is_reachable = true)
DEFINE_CHANGE(seen, fixture.peers[2].last_seen_at = fixture.now)
DEFINE_CHANGE(rejected, fixture.peers[2].rejected_heartbeat_counts[VRRP_HEARTBEAT_AUTH_FAILED]++)
DEFINE_CHANGE(reload, fixture.world.reload_stats.last_succeeded = false)
DEFINE_CHANGE(refused, fixture.world.reload_stats.failure_count++)
DEFINE_CHANGE(event, (void)world_fixture_event(&fixture, WORLD_EVENT_PROBE, "p", "t"))
DEFINE_CHANGE(issuer, fixture.world.has_issuer_counters = true;
              fixture.world.issuer_counters.outcomes[ISSUER_OUTCOME_REPEATED] = 3;
              fixture.world.issuer_counters.limits[ISSUER_LIMIT_SCOPES] = 2)
DEFINE_CHANGE(command, fixture.world.command_result_counts[1][WORLD_COMMAND_DENIED]++)
DEFINE_CHANGE(
    unknown_command,
    fixture.world.command_result_counts[WORLD_COMMANDS_MAX - 1][WORLD_COMMAND_USAGE_ERROR]++)
DEFINE_CHANGE(lost, LAUNCHER.is_connected = false)
DEFINE_CHANGE(lost_vrrp, fixture.world.processes[WORLD_PROCESS_VRRP].is_connected = false)
DEFINE_CHANGE(restarted, LAUNCHER.restart_count++)
DEFINE_CHANGE(cpu, LAUNCHER.stats.cpu_time_ns += 1000)
DEFINE_CHANGE(resident, LAUNCHER.stats.resident_memory_bytes++)
DEFINE_CHANGE(lag, LAUNCHER.stats.timer_lateness_count++)
DEFINE_CHANGE(stalled, LAUNCHER.stats.loop_stall_count++)
DEFINE_CHANGE(stalled_callback,
              fixture.world.processes[WORLD_PROCESS_NET].stats.stalled_callbacks[0].count++)
DEFINE_CHANGE(own_cpu, fixture.world.processes[WORLD_PROCESS_REGHAD].stats.cpu_time_ns += NS_PER_S)
DEFINE_CHANGE(own_resident,
              fixture.world.processes[WORLD_PROCESS_REGHAD].stats.resident_memory_bytes++)
DEFINE_CHANGE(open_files, input.open_fd_count++)
DEFINE_CHANGE(max_files, input.max_open_fds++)
DEFINE_CHANGE(requests_sent,
              fixture.requests.outgoing_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_SUCCEEDED]++)
DEFINE_CHANGE(request_rejected,
              fixture.requests.rejected_connection_counts[REQUEST_FRAME_AUTH_FAILED]++)
DEFINE_CHANGE(started, fixture.world.started_wall_ns++)
DEFINE_CHANGE(breaker_peers, fixture.world.breakers.peer_count = 0)
DEFINE_CHANGE(breaker_state, fixture.world.breakers.peers[0].verdict.state = BREAKER_OPEN)
DEFINE_CHANGE(breaker_opened,
              fixture.world.breakers.peers[0].breaker_open_counts[BREAKER_REASON_HOST_FROZEN]++)
DEFINE_CHANGE(breaker_effect, fixture.world.breakers.peers[0].has_seen_connection = false)
DEFINE_CHANGE(breaker_refusing, fixture.world.breakers.peers[0].is_refusing_connections = true)

#define VROUTER_LABELS      "{vrouter=\"registry\",vrid=\"51\",family=\"ipv4\""
#define KEEPALIVED_LABELS   "{iname=\"registry\",intf=\"eth0\",vrid=\"51\""
#define STORAGE_PEER_LABELS "{peer=\"10.0.0.11:9000\""
#define LAUNCHER_LABELS     "{process=\"regha-launcher\""
#define DISK_LABELS         "{registry=\"registry\",path=\"/srv/minio\"} "
#define WRITE_PROBE_LABELS  "{probe=\"minio-write\",type=\"minio\",scope=\"shared\""

static void change_disabled(void)
{
    const struct operator_probe_override override = {.name = "minio-read"};

    assert_true(operator_disable_probe(&fixture.world.overrides, &override));
}

static const struct {
    const char *metric; /* Metric name in the field table. */
    void (*change)(void);
    const char *before, *after; /* Expected output lines; NULL means none. */
} rows[] = {
    {"regha_build_info", NULL, "regha_build_info{version=\"" REGHA_VERSION "\"} 1", NULL},
    {"regha_breaker_peers", change_breaker_peers, NULL, "regha_breaker_peers 0"},
    {"regha_breaker_state", change_breaker_state,
     "regha_breaker_state" STORAGE_PEER_LABELS ",state=\"closed\"} 1",
     "regha_breaker_state" STORAGE_PEER_LABELS ",state=\"open\"} 1"},
    {"regha_breaker_opened_total", change_breaker_opened,
     "regha_breaker_opened_total" STORAGE_PEER_LABELS ",reason=\"host-frozen\"} 0",
     "regha_breaker_opened_total" STORAGE_PEER_LABELS ",reason=\"host-frozen\"} 1"},
    {"regha_breaker_effective", change_breaker_effect,
     "regha_breaker_effective" STORAGE_PEER_LABELS "} 1",
     "regha_breaker_effective" STORAGE_PEER_LABELS "} 0"},
    {"regha_breaker_peer_answering", change_breaker_refusing,
     "regha_breaker_peer_answering" STORAGE_PEER_LABELS "} 1",
     "regha_breaker_peer_answering" STORAGE_PEER_LABELS "} 0"},
    {"regha_cluster_health", change_lost_vrrp, "regha_cluster_health{state=\"down\"} 0",
     "regha_cluster_health{state=\"down\"} 1"},
    {"regha_health", change_lost_vrrp, "regha_health{state=\"down\"} 0",
     "regha_health{state=\"down\"} 1"},
    {"regha_health_issues", change_lost_vrrp, "regha_health_issues{code=\"process-unavailable\"} 0",
     "regha_health_issues{code=\"process-unavailable\"} 1"},
    {"regha_vrrp_state", change_state, "regha_vrrp_state" VROUTER_LABELS ",state=\"active\"} 1",
     "regha_vrrp_state" VROUTER_LABELS ",state=\"backup\"} 1"},
    {"regha_vrrp_priority", change_priority, "regha_vrrp_priority" VROUTER_LABELS "} 140",
     "regha_vrrp_priority" VROUTER_LABELS "} 5"},
    {"regha_vrrp_left_active_seconds", change_left_active, NULL,
     "regha_vrrp_left_active_seconds" VROUTER_LABELS "} 5"},
    {"regha_vrrp_eligible", change_eligible, "regha_vrrp_eligible" VROUTER_LABELS "} 1",
     "regha_vrrp_eligible" VROUTER_LABELS "} 0"},
    {"regha_vrrp_gap", change_gap, "regha_vrrp_gap" VROUTER_LABELS "} 0",
     "regha_vrrp_gap" VROUTER_LABELS "} 1"},
    {"regha_vrrp_group_info", change_group,
     "regha_vrrp_group_info" VROUTER_LABELS ",group=\"edge\"} 1",
     "regha_vrrp_group_info" VROUTER_LABELS ",group=\"xdge\"} 1"},
    {"regha_vrrp_virtual_mac_info", change_virtual_mac,
     "regha_vrrp_virtual_mac_info{vrouter=\"storage\",vrid=\"52\",family=\"ipv4\",device=\"rg4-52-2\","
     "mac=\"00:00:5e:00:01:34\"} 1",
     "regha_vrrp_virtual_mac_info{vrouter=\"storage\",vrid=\"52\",family=\"ipv4\",device=\"rg4-53-2\","
     "mac=\"00:00:5e:00:01:34\"} 1"},
    {"regha_orphaned", change_orphaned, "regha_orphaned" VROUTER_LABELS "} 0",
     "regha_orphaned" VROUTER_LABELS "} 1"},
    {"regha_vrrp_adverts_sent_total", change_sent,
     "regha_vrrp_adverts_sent_total" VROUTER_LABELS "} 1920",
     "regha_vrrp_adverts_sent_total" VROUTER_LABELS "} 1921"},
    {"regha_vrrp_adverts_received_total", change_received,
     "regha_vrrp_adverts_received_total" VROUTER_LABELS "} 7011",
     "regha_vrrp_adverts_received_total" VROUTER_LABELS "} 7012"},
    {"regha_vrrp_advert_late_total", change_late,
     "regha_vrrp_advert_late_total" VROUTER_LABELS "} 2",
     "regha_vrrp_advert_late_total" VROUTER_LABELS "} 3"},
    {"regha_vrrp_resignations_sent_total", change_resigned,
     "regha_vrrp_resignations_sent_total" VROUTER_LABELS "} 0",
     "regha_vrrp_resignations_sent_total" VROUTER_LABELS "} 1"},
    {"regha_vrrp_resignations_received_total", change_resignations_received,
     "regha_vrrp_resignations_received_total" VROUTER_LABELS "} 0",
     "regha_vrrp_resignations_received_total" VROUTER_LABELS "} 1"},
    {"regha_vrrp_send_errors_total", change_send_errors,
     "regha_vrrp_send_errors_total" VROUTER_LABELS "} 0",
     "regha_vrrp_send_errors_total" VROUTER_LABELS "} 1"},
    {"regha_hook_runs_total", change_hook_runs, "regha_hook_runs_total" VROUTER_LABELS "} 0",
     "regha_hook_runs_total" VROUTER_LABELS "} 1"},
    {"regha_hook_failures_total", change_hook_failures,
     "regha_hook_failures_total" VROUTER_LABELS "} 0",
     "regha_hook_failures_total" VROUTER_LABELS "} 1"},
    {"regha_registry_hook_runs_total", change_registry_hook_runs,
     "regha_registry_hook_runs_total{registry=\"registry\"} 0",
     "regha_registry_hook_runs_total{registry=\"registry\"} 1"},
    {"regha_registry_hook_failures_total", change_registry_hook_failures,
     "regha_registry_hook_failures_total{registry=\"registry\"} 0",
     "regha_registry_hook_failures_total{registry=\"registry\"} 1"},
    {"regha_vrrp_packets_discarded_total", change_discarded,
     "regha_vrrp_packets_discarded_total" VROUTER_LABELS ",interface=\"eth0\",reason=\"ttl\"} 0",
     "regha_vrrp_packets_discarded_total" VROUTER_LABELS ",interface=\"eth0\",reason=\"ttl\"} 1"},
    {"regha_vrrp_packets_discarded_total", change_stray,
     "regha_vrrp_packets_discarded_total{interface=\"eth0\",reason=\"carp\"} 0",
     "regha_vrrp_packets_discarded_total{interface=\"eth0\",reason=\"carp\"} 1"},
    {"regha_vrrp_transitions_total", change_transition, NULL,
     "regha_vrrp_transitions_total" VROUTER_LABELS
     ",from=\"active\",to=\"backup\",reason=\"preempted\"} 1"},
    {"regha_failover_duration_seconds", change_failover,
     "regha_failover_duration_seconds_sum" VROUTER_LABELS "} 0.372",
     "regha_failover_duration_seconds_sum" VROUTER_LABELS "} 0.572"},
    {"regha_vip_present", change_present,
     "regha_vip_present" VROUTER_LABELS ",vip=\"10.0.0.100\"} 1",
     "regha_vip_present" VROUTER_LABELS ",vip=\"10.0.0.100\"} 0"},
    {"regha_vip_settled", change_settled, "regha_vip_settled" VROUTER_LABELS "} 1",
     "regha_vip_settled" VROUTER_LABELS "} 0"},
    {"regha_announcements_sent_total", change_announced,
     "regha_announcements_sent_total" VROUTER_LABELS "} 8",
     "regha_announcements_sent_total" VROUTER_LABELS "} 9"},
    {"regha_address_restored_total", change_restored,
     "regha_address_restored_total" VROUTER_LABELS "} 1",
     "regha_address_restored_total" VROUTER_LABELS "} 2"},
    {"regha_address_conflicts_total", change_conflict,
     "regha_address_conflicts_total" VROUTER_LABELS ",vip=\"10.0.0.100\"} 0",
     "regha_address_conflicts_total" VROUTER_LABELS ",vip=\"10.0.0.100\"} 3"},
    {"regha_guard_active", change_unguarded, "regha_guard_active" VROUTER_LABELS "} 1",
     "regha_guard_active" VROUTER_LABELS "} 0"},
    {"regha_guard_rebuilt_total", change_guard_rebuilt,
     "regha_guard_rebuilt_total" VROUTER_LABELS "} 0",
     "regha_guard_rebuilt_total" VROUTER_LABELS "} 1"},
    {"regha_address_strays_removed_total", change_strays_removed,
     "regha_address_strays_removed_total" VROUTER_LABELS "} 0",
     "regha_address_strays_removed_total" VROUTER_LABELS "} 1"},
    {"regha_share_state", change_lb_state,
     "regha_share_state" LB_LABELS("n1") ",state=\"serves\"} 1",
     "regha_share_state" LB_LABELS("n1") ",state=\"rests\"} 1"},
    {"regha_share_connections_total", change_lb_connections,
     "regha_share_connections_total" LB_LABELS("n2") "} 401",
     "regha_share_connections_total" LB_LABELS("n2") "} 402"},
    {"regha_share_sent_bytes_total", change_lb_sent,
     "regha_share_sent_bytes_total" LB_LABELS("n2") "} 2684354560",
     "regha_share_sent_bytes_total" LB_LABELS("n2") "} 2684354561"},
    {"regha_share_received_bytes_total", change_lb_received,
     "regha_share_received_bytes_total" LB_LABELS("n2") "} 16777216",
     "regha_share_received_bytes_total" LB_LABELS("n2") "} 16777217"},
    {"regha_share_ended_connections_total", change_lb_ended,
     "regha_share_ended_connections_total" LB_LABELS("n2") "} 4",
     "regha_share_ended_connections_total" LB_LABELS("n2") "} 5"},
    {"regha_share_lost_connections", change_lb_lost,
     "regha_share_lost_connections" LB_LABELS("n3") "} 12",
     "regha_share_lost_connections" LB_LABELS("n3") "} 13"},
    {"regha_probe_up", change_probe_up, "regha_probe_up" WRITE_PROBE_LABELS "} 0",
     "regha_probe_up" WRITE_PROBE_LABELS "} 1"},
    {"regha_probe_up", change_probe_unknown, "regha_probe_up" WRITE_PROBE_LABELS "} 0", NULL},
    {"regha_probe_state", change_probe_unknown,
     "regha_probe_state" WRITE_PROBE_LABELS ",state=\"down\"} 1",
     "regha_probe_state" WRITE_PROBE_LABELS ",state=\"unknown\"} 1"},
    {"regha_probe_duration_seconds", change_duration,
     "regha_probe_duration_seconds_bucket" WRITE_PROBE_LABELS ",le=\"0.005\"} 1",
     "regha_probe_duration_seconds_bucket" WRITE_PROBE_LABELS ",le=\"0.005\"} 2"},
    {"regha_probe_lateness_seconds", change_probe_late,
     "regha_probe_lateness_seconds_bucket{le=\"0.1\"} 1",
     "regha_probe_lateness_seconds_bucket{le=\"0.1\"} 2"},
    {"regha_probe_failures_total", change_failed,
     "regha_probe_failures_total" WRITE_PROBE_LABELS ",reason=\"refused\"} 0",
     "regha_probe_failures_total" WRITE_PROBE_LABELS ",reason=\"refused\"} 1"},
    {"regha_probe_disabled", change_disabled, NULL, "regha_probe_disabled{probe=\"minio-read\"} 1"},
    {"regha_probe_shallow", change_shallow, "regha_probe_shallow" WRITE_PROBE_LABELS "} 0",
     "regha_probe_shallow" WRITE_PROBE_LABELS "} 1"},
    {"regha_store_writable", change_probe_up, "regha_store_writable{probe=\"minio-write\"} 0",
     "regha_store_writable{probe=\"minio-write\"} 1"},
    {"regha_store_space", change_space, "regha_store_space{registry=\"registry\",state=\"full\"} 0",
     "regha_store_space{registry=\"registry\",state=\"full\"} 1"},
    {"regha_client_requests_total", change_client_errors, NULL,
     "regha_client_requests_total{registry=\"registry\",operation=\"push-manifest\",source=\"registry\",result=\"failed\"} 4"},
    {"regha_client_bytes_total", change_client_transfer, NULL,
     "regha_client_bytes_total{registry=\"registry\",operation=\"pull-blob\"} 7"},
    {"regha_client_request_duration_seconds", change_client_transfer, NULL,
     "regha_client_request_duration_seconds_count{registry=\"registry\",operation=\"pull-blob\"} 1"},
    {"regha_store_free_bytes", change_disk, "regha_store_free_bytes" DISK_LABELS "600",
     "regha_store_free_bytes" DISK_LABELS "5"},
    {"regha_store_size_bytes", change_disk, "regha_store_size_bytes" DISK_LABELS "1000",
     "regha_store_size_bytes" DISK_LABELS "2000"},
    {"regha_store_free_inodes", change_disk, "regha_store_free_inodes" DISK_LABELS "70",
     "regha_store_free_inodes" DISK_LABELS "3"},
    {"regha_store_readable", change_readable, "regha_store_readable{probe=\"minio-read\"} 1",
     "regha_store_readable{probe=\"minio-read\"} 0"},
    {"regha_registry_state", change_registry_state,
     "regha_registry_state{registry=\"registry\",state=\"running\"} 1",
     "regha_registry_state{registry=\"registry\",state=\"running\"} 0"},
    {"regha_registry_wanted", change_wanted, "regha_registry_wanted{registry=\"registry\"} 1",
     "regha_registry_wanted{registry=\"registry\"} 0"},
    {"regha_client_check_success", change_client_check,
     "regha_client_check_success{registry=\"registry\",operation=\"push\"} 1",
     "regha_client_check_success{registry=\"registry\",operation=\"push\"} 0"},
    {"regha_registry_clients_served", change_clients, NULL,
     "regha_registry_clients_served{registry=\"registry\"} 0"},
    {"regha_registry_draining_processes", change_draining_processes,
     "regha_registry_draining_processes{registry=\"registry\"} 0",
     "regha_registry_draining_processes{registry=\"registry\"} 2"},
    {"regha_registry_starts_total", change_starts,
     "regha_registry_starts_total{registry=\"registry\"} 2",
     "regha_registry_starts_total{registry=\"registry\"} 3"},
    {"regha_registry_exits_total", change_exits,
     "regha_registry_exits_total{registry=\"registry\",cause=\"port-taken\"} 0",
     "regha_registry_exits_total{registry=\"registry\",cause=\"port-taken\"} 1"},
    {"regha_registry_ready_seconds", change_ready,
     "regha_registry_ready_seconds_count{registry=\"registry\"} 1",
     "regha_registry_ready_seconds_count{registry=\"registry\"} 2"},
    {"regha_bundle_info", change_digest,
     "regha_bundle_info{registry=\"registry\",digest=\"3f2a9c0de1b24f6788990a1b2c3d4e5f60718293a4b5"
     "c6d7e8f9010203040506\",generation=\"0\"} 1",
     "regha_bundle_info{registry=\"registry\",digest=\"0f2a9c0de1b24f6788990a1b2c3d4e5f60718293a4b5"
     "c6d7e8f9010203040506\",generation=\"0\"} 1"},
    {"regha_bundle_confirmed", change_confirmed, "regha_bundle_confirmed{registry=\"registry\"} 0",
     "regha_bundle_confirmed{registry=\"registry\"} 1"},
    {"regha_bundle_drift", change_drift, "regha_bundle_drift{registry=\"registry\"} 0",
     "regha_bundle_drift{registry=\"registry\"} 1"},
    {"regha_bundle_votes", change_votes, "regha_bundle_votes{registry=\"registry\"} 0",
     "regha_bundle_votes{registry=\"registry\"} 1"},
    {"regha_registry_binary_info", change_binary, NULL,
     "regha_registry_binary_info{registry=\"registry\",digest=\"e\"} 1"},
    {"regha_registry_binary_differs", change_binary_differs,
     "regha_registry_binary_differs{registry=\"registry\"} 0",
     "regha_registry_binary_differs{registry=\"registry\"} 1"},
    {"regha_bundle_returned", change_returned, "regha_bundle_returned{registry=\"registry\"} 0",
     "regha_bundle_returned{registry=\"registry\"} 1"},
    {"regha_gc_running", change_gc, "regha_gc_running{registry=\"registry\"} 0",
     "regha_gc_running{registry=\"registry\"} 1"},
    {"regha_gc_unfinished", change_unfinished, "regha_gc_unfinished{registry=\"registry\"} 0",
     "regha_gc_unfinished{registry=\"registry\"} 1"},
    {"regha_gc_stored_bytes", change_gc, NULL, "regha_gc_stored_bytes{registry=\"registry\"} 900"},
    {"regha_cache_bytes", change_cache, NULL, "regha_cache_bytes{registry=\"registry\"} 1048576"},
    {"regha_cache_limit_bytes", change_cache, NULL,
     "regha_cache_limit_bytes{registry=\"registry\"} 2097152"},
    {"regha_gc_garbage_bytes", change_gc, NULL,
     "regha_gc_garbage_bytes{registry=\"registry\"} 300"},
    {"regha_gc_collections_total", change_gc,
     "regha_gc_collections_total{registry=\"registry\",result=\"failed\"} 0",
     "regha_gc_collections_total{registry=\"registry\",result=\"failed\"} 1"},
    {"regha_gc_freed_bytes_total", change_gc, "regha_gc_freed_bytes_total{registry=\"registry\"} 0",
     "regha_gc_freed_bytes_total{registry=\"registry\"} 200"},
    {"regha_gc_removed_tags_total", change_usage,
     "regha_gc_removed_tags_total{registry=\"registry\"} 0",
     "regha_gc_removed_tags_total{registry=\"registry\"} 4"},
    {"regha_gc_abandoned_upload_bytes", change_usage, NULL,
     "regha_gc_abandoned_upload_bytes{registry=\"registry\"} 70"},
    {"regha_gc_retention_skipped", change_usage,
     "regha_gc_retention_skipped{registry=\"registry\"} 0",
     "regha_gc_retention_skipped{registry=\"registry\"} 1"},
    {"regha_gc_postponed", change_usage, "regha_gc_postponed{registry=\"registry\"} 0",
     "regha_gc_postponed{registry=\"registry\"} 1"},
    {"regha_repository_bytes", change_usage, NULL,
     "regha_repository_bytes{registry=\"registry\",repository=\"a/b\"} 900"},
    {"regha_repository_exclusive_bytes", change_usage, NULL,
     "regha_repository_exclusive_bytes{registry=\"registry\",repository=\"a/b\"} 500"},
    {"regha_repository_tags", change_usage, NULL,
     "regha_repository_tags{registry=\"registry\",repository=\"a/b\"} 3"},
    {"regha_repository_last_push_timestamp_seconds", change_usage, NULL,
     "regha_repository_last_push_timestamp_seconds{registry=\"registry\",repository=\"a/b\"} 1000"},
    {"regha_gc_last_success_timestamp_seconds", change_gc, NULL,
     "regha_gc_last_success_timestamp_seconds{registry=\"registry\"} 1000"},
    {"regha_gc_last_complete_timestamp_seconds", change_gc_lag, NULL,
     "regha_gc_last_complete_timestamp_seconds{registry=\"registry\"} 2000"},
    {"regha_previous_ca_expiry_timestamp_seconds", change_ca, NULL,
     "regha_previous_ca_expiry_timestamp_seconds 2000"},
    {"regha_certificate_expiry_timestamp_seconds", change_certificate, NULL,
     "regha_certificate_expiry_timestamp_seconds{registry=\"registry\"} 2000"},
    {"regha_certificate_lifetime_seconds", change_certificate, NULL,
     "regha_certificate_lifetime_seconds{registry=\"registry\"} 500"},
    {"regha_backup_followed_timestamp_seconds", change_followed, NULL,
     "regha_backup_followed_timestamp_seconds{registry=\"registry\"} 2000"},
    {"regha_backup_last_check_timestamp_seconds", change_backup_check, NULL,
     "regha_backup_last_check_timestamp_seconds{registry=\"registry\"} 2000"},
    {"regha_backup_last_success_timestamp_seconds", change_backup, NULL,
     "regha_backup_last_success_timestamp_seconds{registry=\"registry\"} 2000"},
    {"regha_bundle_strangers", change_node_list_mismatches,
     "regha_bundle_strangers{registry=\"registry\"} 0",
     "regha_bundle_strangers{registry=\"registry\"} 1"},
    {"regha_bundle_offers_total", change_offers,
     "regha_bundle_offers_total{registry=\"registry\",result=\"other\"} 0",
     "regha_bundle_offers_total{registry=\"registry\",result=\"other\"} 1"},
    {"regha_bundle_damaged_total", change_damaged,
     "regha_bundle_damaged_total{registry=\"registry\",where=\"fetched\"} 0",
     "regha_bundle_damaged_total{registry=\"registry\",where=\"fetched\"} 1"},
    {"regha_peers_expected", change_peers, "regha_peers_expected 3", "regha_peers_expected 2"},
    {"regha_peers_reachable", change_reachable, "regha_peers_reachable 2",
     "regha_peers_reachable 3"},
    {"regha_peer_last_seen_seconds", change_seen, "regha_peer_last_seen_seconds{node=\"n3\"} 75",
     "regha_peer_last_seen_seconds{node=\"n3\"} 0"},
    {"regha_peer_frames_rejected_total", change_rejected,
     "regha_peer_frames_rejected_total{node=\"n3\",reason=\"seal\"} 0",
     "regha_peer_frames_rejected_total{node=\"n3\",reason=\"seal\"} 1"},
    {"regha_maintenance", change_mode, "regha_maintenance{state=\"drained\"} 0",
     "regha_maintenance{state=\"drained\"} 1"},
    {"regha_paused", change_pause, "regha_paused 0", "regha_paused 1"},
    {"regha_requests_total", change_requests_sent,
     "regha_requests_total{side=\"asked\",type=\"verb\",result=\"done\"} 3",
     "regha_requests_total{side=\"asked\",type=\"verb\",result=\"done\"} 4"},
    {"regha_requests_rejected_total", change_request_rejected,
     "regha_requests_rejected_total{reason=\"seal\"} 4",
     "regha_requests_rejected_total{reason=\"seal\"} 5"},
    {"regha_logins_total", change_issuer, NULL, "regha_logins_total{result=\"repeated\"} 3"},
    {"regha_issuer_limits_reached_total", change_issuer, NULL,
     "regha_issuer_limits_reached_total{limit=\"scopes\"} 2"},
    {"regha_reload_success", change_reload, "regha_reload_success 1", "regha_reload_success 0"},
    {"regha_reload_failures_total", change_refused, "regha_reload_failures_total 0",
     "regha_reload_failures_total 1"},
    {"regha_events_total", change_event, "regha_events_total 5", "regha_events_total 6"},
    {"regha_control_commands_total", change_command, NULL,
     "regha_control_commands_total{verb=\"show health\",result=\"denied\"} 1"},
    {"regha_control_commands_total", change_unknown_command,
     "regha_control_commands_total{verb=\"unknown\",result=\"usage\"} 1",
     "regha_control_commands_total{verb=\"unknown\",result=\"usage\"} 2"},
    {"regha_process_up", change_lost, "regha_process_up" LAUNCHER_LABELS "} 1",
     "regha_process_up" LAUNCHER_LABELS "} 0"},
    {"regha_process_restarts_total", change_restarted,
     "regha_process_restarts_total" LAUNCHER_LABELS "} 2",
     "regha_process_restarts_total" LAUNCHER_LABELS "} 3"},
    {"regha_process_cpu_seconds_total", change_cpu,
     "regha_process_cpu_seconds_total" LAUNCHER_LABELS "} 1.25",
     "regha_process_cpu_seconds_total" LAUNCHER_LABELS "} 1.250001"},
    {"regha_process_resident_memory_bytes", change_resident,
     "regha_process_resident_memory_bytes" LAUNCHER_LABELS "} 5242880",
     "regha_process_resident_memory_bytes" LAUNCHER_LABELS "} 5242881"},
    {"regha_loop_lag_seconds", change_lag,
     "regha_loop_lag_seconds_bucket" LAUNCHER_LABELS ",le=\"+Inf\"} 100",
     "regha_loop_lag_seconds_bucket" LAUNCHER_LABELS ",le=\"+Inf\"} 101"},
    {"regha_loop_stalls_total", change_stalled, "regha_loop_stalls_total" LAUNCHER_LABELS "} 0",
     "regha_loop_stalls_total" LAUNCHER_LABELS "} 1"},
    {"regha_loop_stalled_callbacks_total", change_stalled_callback,
     "regha_loop_stalled_callbacks_total{process=\"regha-net\",callback=\"netlink\"} 1",
     "regha_loop_stalled_callbacks_total{process=\"regha-net\",callback=\"netlink\"} 2"},
    {"process_cpu_seconds_total", change_own_cpu, "process_cpu_seconds_total 1.25",
     "process_cpu_seconds_total 2.25"},
    {"process_resident_memory_bytes", change_own_resident, "process_resident_memory_bytes 5242880",
     "process_resident_memory_bytes 5242881"},
    {"process_open_fds", change_open_files, "process_open_fds 25", "process_open_fds 26"},
    {"process_max_fds", change_max_files, "process_max_fds 1024", "process_max_fds 1025"},
    {"process_start_time_seconds", change_started, "process_start_time_seconds 1795360800",
     "process_start_time_seconds 1795360800.000000001"},
    {"keepalived_up", change_lost_vrrp, "keepalived_up 1", "keepalived_up 0"},
    {"keepalived_vrrp_state", change_state,
     "keepalived_vrrp_state" KEEPALIVED_LABELS ",ip_address=\"10.0.0.100\"} 2",
     "keepalived_vrrp_state" KEEPALIVED_LABELS ",ip_address=\"10.0.0.100\"} 1"},
    {"keepalived_advertisements_received_total", change_received,
     "keepalived_advertisements_received_total" KEEPALIVED_LABELS "} 7011",
     "keepalived_advertisements_received_total" KEEPALIVED_LABELS "} 7012"},
    {"keepalived_advertisements_sent_total", change_sent,
     "keepalived_advertisements_sent_total" KEEPALIVED_LABELS "} 1920",
     "keepalived_advertisements_sent_total" KEEPALIVED_LABELS "} 1921"},
    {"keepalived_become_master_total", change_became,
     "keepalived_become_master_total" KEEPALIVED_LABELS "} 1",
     "keepalived_become_master_total" KEEPALIVED_LABELS "} 2"},
    {"keepalived_release_master_total", change_transition,
     "keepalived_release_master_total" KEEPALIVED_LABELS "} 0",
     "keepalived_release_master_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_packet_length_errors_total", change_length,
     "keepalived_packet_length_errors_total" KEEPALIVED_LABELS "} 0",
     "keepalived_packet_length_errors_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_advertisements_interval_errors_total", change_interval,
     "keepalived_advertisements_interval_errors_total" KEEPALIVED_LABELS "} 0",
     "keepalived_advertisements_interval_errors_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_ip_ttl_errors_total", change_discarded,
     "keepalived_ip_ttl_errors_total" KEEPALIVED_LABELS "} 0",
     "keepalived_ip_ttl_errors_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_invalid_type_received_total", change_type,
     "keepalived_invalid_type_received_total" KEEPALIVED_LABELS "} 0",
     "keepalived_invalid_type_received_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_address_list_errors_total", change_list,
     "keepalived_address_list_errors_total" KEEPALIVED_LABELS "} 0",
     "keepalived_address_list_errors_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_priority_zero_received_total", change_resignations_received,
     "keepalived_priority_zero_received_total" KEEPALIVED_LABELS "} 0",
     "keepalived_priority_zero_received_total" KEEPALIVED_LABELS "} 1"},
    {"keepalived_priority_zero_sent_total", change_resigned,
     "keepalived_priority_zero_sent_total" KEEPALIVED_LABELS "} 0",
     "keepalived_priority_zero_sent_total" KEEPALIVED_LABELS "} 1"},
};

#define ROWS ARRAY_SIZE(rows)

static bool has_line(const char *text, const char *line)
{
    const size_t length = strlen(line);

    for (const char *match = text; (match = strstr(match, line)) != NULL; match += length) {
        if ((match == text || match[-1] == '\n') && match[length] == '\n')
            return true;
    }
    return false;
}

static void test_each_metric_follows_its_field(void **state)
{
    (void)state;
    for (size_t i = 0; i < ROWS; i++) {
        char *text;

        reset_fixture();
        print_message("%s\n", rows[i].metric);
        text = render_metrics(false);
        if (rows[i].before)
            assert_true(has_line(text, rows[i].before));
        if (rows[i].after)
            assert_false(has_line(text, rows[i].after));
        free(text);
        if (!rows[i].change)
            continue;
        rows[i].change();
        text = render_metrics(false);
        if (rows[i].before)
            assert_false(has_line(text, rows[i].before));
        if (rows[i].after)
            assert_true(has_line(text, rows[i].after));
        free(text);
    }
}

/* Calls `check` for every field that has a metric, and returns their number. */
static size_t each_metric(void (*check)(const struct field *field))
{
    const struct field_table *table;
    size_t count = 0;

    for (size_t i = 0; (table = fields_get_table_by_index(i)) != NULL; i++)
        for (const struct field *field = table->fields; field->help; field++)
            if (field->metric.name) {
                check(field);
                count++;
            }
    return count;
}

static const char *wanted_metric;
static bool metric_found;

static void match_wanted_metric(const struct field *field)
{
    metric_found = metric_found || strcmp(field->metric.name, wanted_metric) == 0;
}

static void check_has_row(const struct field *field)
{
    bool has_row = false;

    for (size_t i = 0; i < ROWS; i++)
        has_row = has_row || strcmp(rows[i].metric, field->metric.name) == 0;
    if (!has_row)
        fail_msg("%s is moved by no row", field->metric.name);
}

/* Every metric must have a row above, and every row a metric. */
static void test_every_metric_has_a_test_row(void **state)
{
    (void)state;
    assert_true(each_metric(check_has_row) > 60);
    for (size_t i = 0; i < ROWS; i++) {
        wanted_metric = rows[i].metric;
        metric_found = false;
        (void)each_metric(match_wanted_metric);
        assert_true(metric_found);
    }
}

static void test_escapes_labels_and_drops_unusable_ones(void **state)
{
    char text[4096] = "";
    struct metric_labels labels = {0};
    struct metric metric = {fmemopen(text, sizeof(text), "w"), false, "m"};
    char longest[3000];

    (void)state;
    metric_add_label(&labels, "a", "x\"y\\z\nend");
    metric_add_label(&labels, "empty", "");
    memset(longest, 'l', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    metric_add_label(&labels, "too_long", longest);
    metric_add_label(&labels, "b", "2");
    metric_write_integer(&metric, &labels, 7);
    metric_write_seconds(&metric, NULL, -1500 * NS_PER_MS);
    fclose(metric.out);
    assert_string_equal(text, "m{a=\"x\\\"y\\\\z\\nend\",b=\"2\"} 7\nm -1.5\n");
}

static void test_counts_open_files(void **state)
{
    struct metrics_input first = {0}, second = {0};
    int fd;

    (void)state;
    metrics_read_fd_usage(&first);
    fd = dup(0);
    metrics_read_fd_usage(&second);
    close(fd);
    assert_int_equal(second.open_fd_count, first.open_fd_count + 1);
    assert_true(first.max_open_fds > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output_matches_golden_files),
        cmocka_unit_test(test_promtool_accepts_output),
        cmocka_unit_test(test_each_metric_follows_its_field),
        cmocka_unit_test(test_every_metric_has_a_test_row),
        cmocka_unit_test(test_escapes_labels_and_drops_unusable_ones),
        cmocka_unit_test(test_counts_open_files),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
