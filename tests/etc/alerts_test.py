# SPDX-License-Identifier: GPL-2.0-or-later
"""Every alert rule fires on what it is for, and is silent on a cluster that is well; of two each counts by itself.

A table of series becomes a test for promtool (package prometheus). A rule without a row fails.
"""
import json, re, subprocess, tempfile

import pytest

from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes]

RULES = ROOT / "etc/prometheus/alerts.yml"
NODES = ("n1", "n2", "n3")

def each(metric, values, /, **labels):
    """One series per node; `values` for all of them, or by node."""
    for where in NODES:
        value = values[where] if isinstance(values, dict) else values
        words = "".join(f',{key}="{text}"' for key, text in labels.items())
        yield f'{metric}{{instance="{where}:9651",job="regha"{words}}}', value

R = {"vrouter": "registry", "vrid": "51", "family": "ipv4"}
R6 = {**R, "family": "ipv6"} # a virtual router of both is two
D = "regha_vrrp_packets_discarded_total"
# A cluster that is well, n1 Active: series by name.
WELL = dict(
    series for part in (
        each("up", "1x100"), each("regha_peers_expected", "2x100"),
        each("regha_vrrp_state", {"n1": "1x100", "n2": "0x100", "n3": "0x100"}, **R, state="active"),
        each("regha_vrrp_state", {"n1": "1x100", "n2": "0x100", "n3": "0x100"}, **R6, state="active"),
        each("regha_vrrp_eligible", "1x100", **R), each("regha_vrrp_eligible", "1x100", **R6),
        each("regha_health", "1x100", state="well"), each("regha_health", "0x100", state="degraded"),
        each("regha_health", "0x100", state="down"), each("regha_cluster_health", "0x100", state="degraded"),
        each("regha_process_up", "1x100", process="regha-net"),
        each("regha_process_restarts_total", "2x100", process="regha-net"),
        each("regha_vip_settled", "1x100", **R), each("regha_address_restored_total", "3x100", **R),
        each("regha_guard_active", "1x100", **R), each("regha_vrrp_gap", "0x100", **R),
        each("regha_guard_rebuilt_total", "1x100", **R),
        each("regha_address_conflicts_total", "2x100", **R, vip="10.0.0.100"),
        each("regha_registry_clients_served", {"n1": "1x100", "n2": "1x100", "n3": "0x100"}, registry="registry"),
        each("regha_client_check_success", {"n1": "1x100", "n2": "1x100", "n3": "0x100"}, registry="registry", operation="pull"),
        each("regha_client_check_success", {"n1": "1x100", "n2": "1x100", "n3": "0x100"}, registry="registry", operation="push"),
        each("regha_probe_up", "1x100", probe="p", type="http", scope="local"),
        each("regha_store_readable", "1x100", probe="r"), each("regha_store_writable", "1x100", probe="w"),
        each("regha_registry_wanted", {"n1": "1x100", "n2": "0x100", "n3": "0x100"}, registry="registry"),
        each("regha_registry_state", {"n1": "1x100", "n2": "0x100", "n3": "0x100"}, registry="registry", state="running"),
        each("regha_registry_exits_total", "1x100", registry="registry", cause="signalled"),
        each("regha_registry_exits_total", "0+1x100", registry="registry", cause="asked"),
        each("regha_health_issues", "0x100", code="gc-failed"), each("regha_health_issues", "1x100", code="process-restarted"),
        each("regha_gc_postponed", "0x70 1x30", registry="registry"),  # a short delay is normal
        each("regha_certificate_expiry_timestamp_seconds", f"{3 * 86400}x100", registry="registry"),
        each("regha_certificate_lifetime_seconds", f"{6 * 86400}x100", registry="registry"),
        each("regha_previous_ca_expiry_timestamp_seconds", f"{91 * 86400}x100"),
        each("regha_gc_retention_skipped", "0x100", registry="registry"),
        each("regha_bundle_info", "1x100", registry="registry", digest="a"),
        each("regha_reload_success", "1x100"), each("regha_bundle_returned", "0x100", registry="registry"),
        each(D, "7x100", **R, interface="eth0", reason="foreign-source"),
        each(D, "7x100", **R, interface="eth0", reason="own-source"),
        each("regha_vrrp_advert_late_total", "5x100", **R),
        each("regha_breaker_state", "0x100", peer="10.0.0.12:9000", state="open"),
        each("regha_breaker_effective", "1x100", peer="10.0.0.12:9000"),
        each("regha_peer_frames_rejected_total", "3x100", node="n2", reason="seal"),
        each("regha_peer_last_seen_seconds", "0x100", node="n2")) for series in part)

def only(metric, where, values, /, **labels):
    """What another world has instead on the node `where`."""
    words = "".join(f',{key}="{text}"' for key, text in labels.items())
    return {f'{metric}{{instance="{where}:9651",job="regha"{words}}}': values}

# alert: (what is different from WELL, how many of it fire, and what else does)
ROWS = {
    "ReghaAllAway": ({**{name: "_x100" for name in WELL}, **dict(each("up", "0x100"))}, 1, {"ReghaNodeAway": 3}),
    "ReghaNobodyActive": (only("regha_vrrp_state", "n1", "0x100", **R, state="active"), 1),
    "ReghaNobodyServed": (dict(each("regha_registry_clients_served", "0x100", registry="registry")), 1),
    "ReghaClientCheckFails": (only("regha_client_check_success", "n1", "0x100", registry="registry", operation="push"), 1),
    "ReghaTwoActive": (only("regha_vrrp_state", "n2", "1x100", **R, state="active"), 1),
    "ReghaClustersMixed": (dict(each("regha_peers_expected", "1x100")), 1),
    "ReghaNodeAway": (only("up", "n1", "0x100"), 1),
    "ReghaNodeDown": (only("regha_health", "n1", "1x100", state="down"), 1),
    "ReghaNodeDegraded": ({**only("regha_health", "n3", "1x100", state="degraded"),
                           **dict(each("regha_cluster_health", "1x100", state="degraded"))}, 1),
    "ReghaClusterDegraded": (dict(each("regha_cluster_health", "1x100", state="degraded")), 1),
    "ReghaProcessAway": (only("regha_process_up", "n2", "0x100", process="regha-net"), 1),
    "ReghaProcessRestarts": (only("regha_process_restarts_total", "n2", "0+0.1x100", process="regha-net"), 1),
    "ReghaAddressUnsettled": (only("regha_vip_settled", "n1", "0x100", **R), 1),
    "ReghaAddressRemoved": (only("regha_address_restored_total", "n1", "0+0.1x100", **R), 1),
    "ReghaUnguarded": (only("regha_guard_active", "n1", "0x100", **R), 1),
    "ReghaGuardRemoved": (only("regha_guard_rebuilt_total", "n1", "0+0.1x100", **R), 1),
    "ReghaAddressConflict": (only("regha_address_conflicts_total", "n1", "0+0.1x100", **R, vip="10.0.0.100"), 1),
    "ReghaGroupGap": (only("regha_vrrp_gap", "n2", "1x100", **R), 1),
    "ReghaFlapping": (only("regha_vrrp_state", "n1", " ".join("0 0 1 1" for _ in range(25)), **R, state="active"), 1),
    "ReghaNoSuccessor": ({**only("regha_vrrp_eligible", "n2", "0x100", **R),
                          **only("regha_vrrp_eligible", "n3", "0x100", **R)}, 1),
    "ReghaProbeDown": (only("regha_probe_up", "n2", "0x100", probe="p", type="http", scope="local"), 1),
    "ReghaStoreUnreadable": (dict(each("regha_store_readable", "0x100", probe="r")), 1),
    "ReghaStoreUnwritable": (dict(each("regha_store_writable", "0x100", probe="w")), 1),
    "ReghaStoreSpaceLow": (only("regha_store_space", "n2", "1x100", registry="registry", state="low"), 1),
    "ReghaStoreFull": (only("regha_store_space", "n2", "1x100", registry="registry", state="critical"), 1),
    "ReghaStoreDiskFailed": (only("regha_health_issues", "n1", "1x100", code="storage-disk-failed"), 1),
    "ReghaStoreBlocksDamaged": (only("regha_health_issues", "n1", "1x100", code="storage-blocks-missing"), 1),
    "ReghaLoginLost": (only("regha_health_issues", "n1", "1x100", code="registry-login-lost"), 1),
    "ReghaBackupSpaceLow": (only("regha_health_issues", "n1", "1x100", code="backup-space-low"), 1),
    "ReghaBackupDamaged": (only("regha_health_issues", "n1", "1x100", code="backup-damaged"), 1),
    "ReghaBackupFailed": (only("regha_health_issues", "n1", "1x100", code="backup-overdue"), 1),
    "ReghaCertificateExpiring": (only("regha_certificate_expiry_timestamp_seconds", "n1", f"{2 * 86400}x100", registry="registry"), 1),
    "ReghaCaExpiring": (only("regha_previous_ca_expiry_timestamp_seconds", "n1", f"{89 * 86400}x100"), 1),
    "ReghaRenewalFailed": (only("regha_health_issues", "n1", "1x100", code="renewal-failed"), 1),
    "ReghaClientsGetErrors": (dict(each("regha_health_issues", "1x100", code="clients-refused")), 1),
    "ReghaTagBroken": (only("regha_health_issues", "n1", "1x100", code="tag-broken"), 1),
    "ReghaGcFailed": (only("regha_health_issues", "n1", "1x100", code="gc-failed"), 1),
    "ReghaGcOverdue": (only("regha_health_issues", "n1", "1x100", code="gc-overdue"), 1),
    "ReghaGcPostponed": (only("regha_gc_postponed", "n1", "1x100", registry="registry"), 1),
    "ReghaGcRetentionSkipped": (only("regha_gc_retention_skipped", "n1", "1x100", registry="registry"), 1),
    "ReghaRegistryNotRunning": (only("regha_registry_state", "n1", "0x100", registry="registry", state="running"), 1),
    "ReghaRegistryDies": (only("regha_registry_exits_total", "n1", "0+0.1x100", registry="registry", cause="signalled"), 1),
    "ReghaConfigurationDiffers": (only("regha_bundle_info", "n3", "1x100", registry="registry", digest="b"), 1),
    "ReghaConfigurationReturned": (dict(each("regha_bundle_returned", "1x100", registry="registry")), 1),
    "ReghaReloadRefused": (only("regha_reload_success", "n2", "0x100"), 1),
    "ReghaForeignAdverts": (only(D, "n1", "0+1x100", **R, interface="eth0", reason="foreign-source"), 1),
    "ReghaAddressInUse": (only(D, "n1", "0+1x100", **R, interface="eth0", reason="own-source"), 1),
    "ReghaLateAdverts": (only("regha_vrrp_advert_late_total", "n1", "0+1x100", **R), 1),
    "ReghaStoragePeerSilent": (only("regha_breaker_state", "n1", "1x100", peer="10.0.0.12:9000", state="open"), 1),
    "ReghaBreakerWithoutEffect": (only("regha_breaker_effective", "n1", "0x100", peer="10.0.0.12:9000"), 1),
    "ReghaClockSkewed": ({**only("regha_health_issues", "n1", "1x100", code="peer-clock-skewed"),
                          **only("regha_health", "n1", "1x100", state="degraded")}, 1, {"ReghaNodeDegraded": 1}),
    "ReghaOtherKey": (only("regha_peer_frames_rejected_total", "n1", "0+15x100", node="n2", reason="seal"), 1),
    "ReghaPeerSilent": (only("regha_peer_last_seen_seconds", "n1", "60x100", node="n2"), 1),
}

def of(cluster, series):
    """The same with a label that the targets of this cluster have."""
    return {name.replace("{", f'{{cluster="{cluster}",', 1): values for name, values in series.items()}

# Rules that look at a cluster as a whole.
WHOLE = ("ReghaAllAway", "ReghaNobodyActive", "ReghaTwoActive", "ReghaNoSuccessor", "ReghaStoreUnreadable",
         "ReghaConfigurationDiffers", "ReghaClusterDegraded", "ReghaNobodyServed")

def count_test(changes, wanted, well=WELL):
    series = [{"series": name, "values": values} for name, values in {**well, **changes}.items()]
    # How many alerts of each name fire after 20 minutes; those that are silent are absent.
    samples = [{"labels": f'{{alertname="{name}"}}', "value": count} for name, count in sorted(wanted.items())]
    return {"interval": "15s", "input_series": series, "promql_expr_test": [{
        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "20m", "exp_samples": samples}]}

def test_each_rule_has_a_row():
    assert set(re.findall(r"^ *- alert: (\w+)", RULES.read_text(), re.M)) == set(ROWS)

@pytest.mark.needs("promtool")
def test_rules_fire_as_the_rows_say():
    tests = [count_test({}, {})]
    tests += [count_test(changes, {name: count, **dict(*more)}) for name, (changes, count, *more) in ROWS.items()]
    both = {**of("a", WELL), **of("b", WELL)}
    tests += [count_test({}, {}, both)]
    for name in WHOLE:
        changes, count, *more = ROWS[name]
        tests.append(count_test(of("b", changes), {name: count, **dict(*more)}, both))
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"rule_files": [str(RULES)], "evaluation_interval": "15s", "tests": tests}, file)
        file.flush()
        done = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
