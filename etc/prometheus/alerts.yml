# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for regha, for Prometheus. The label job is "regha", as scrape.yml sets it. Severities:
# critical is for somebody's sleep, warning for the next morning. The label cluster tells several
# clusters apart, as scrape.yml sets it; a single one needs none.
groups:
  - name: regha
    rules:
      # Who is gone says nothing: without any node there is no series that the rules below could judge.
      - alert: ReghaAllAway
        expr: sum by (cluster) (up{job="regha"}) == 0 or absent(up{job="regha"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No reghad answers, on any node{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "All nodes are off, or Prometheus does not reach them or has no target of the job regha. Nothing else is judged meanwhile."
      - alert: ReghaNobodyActive
        expr: sum by (cluster, vrouter, family) (regha_vrrp_state{state="active"}) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Nobody is Active for virtual router {{ $labels.vrouter }} ({{ $labels.family }}){{ with $labels.cluster }} of cluster {{ . }}{{ end }}: its address is not served"
          description: "reghactl show routers on each node says why it does not take over."
      - alert: ReghaTwoActive
        expr: sum by (cluster, vrouter, family) (regha_vrrp_state{state="active"}) > 1
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes are Active for virtual router {{ $labels.vrouter }} ({{ $labels.family }}){{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "They do not hear each other: look at the network between them, and at a firewall that drops protocol 112."
      - alert: ReghaClustersMixed
        expr: count by (cluster) (regha_peers_expected) > max by (cluster) (regha_peers_expected) + 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes answer, more than there are in one cluster{{ with $labels.cluster }}: {{ . }}{{ end }}"
          description: "Two clusters are taken for one, so that these rules are wrong: give the targets of each its own label cluster, as in scrape.yml."
      - alert: ReghaNodeAway
        expr: up{job="regha"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "reghad on {{ $labels.instance }} does not answer"
          description: "The node is off, reghad is stopped, or its port is not open."
      - alert: ReghaNodeDown
        expr: regha_health{state="down"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve what it ought to"
          description: "reghactl show health on it says what is wrong, worst first."
      - alert: ReghaNodeDegraded
        expr: regha_health{state="degraded"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is degraded"
          description: "reghactl show health on it says what is wrong."
      # Every node lists the problems of the others. This rule fires once per cluster, and only for a
      # problem that the two rules above do not report.
      - alert: ReghaClusterDegraded
        expr: max by (cluster) (regha_cluster_health{state="degraded"}) == 1 unless on (cluster) regha_health{state!="well"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The nodes{{ with $labels.cluster }} of cluster {{ . }}{{ end }} see a problem on another node"
          description: "Run reghactl show cluster and reghactl show health on any node."
      - alert: ReghaProcessAway
        expr: regha_process_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} on {{ $labels.instance }} is away"
          description: "journalctl -u {{ $labels.process }}"
      - alert: ReghaProcessRestarts
        expr: increase(regha_process_restarts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} on {{ $labels.instance }} is restarted again and again"
          description: "journalctl -u {{ $labels.process }}"
      - alert: ReghaAddressUnsettled
        expr: regha_vip_settled == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The kernel of {{ $labels.instance }} does not have the addresses of {{ $labels.vrouter }} as it should"
          description: "reghactl show vips names the address and the kernel's error."
      - alert: ReghaAddressRemoved
        expr: increase(regha_address_restored_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Somebody else removes the addresses of {{ $labels.vrouter }} on {{ $labels.instance }}"
          description: "regha put them back. Network managers do this: leave the interface to one of them."
      - alert: ReghaUnguarded
        expr: regha_guard_active == 0 and on (cluster, instance, vrouter, family) regha_vrrp_state{state="active"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds the addresses of {{ $labels.vrouter }} unguarded"
          description: "If it stands still, two nodes answer for them. reghactl show guard; journalctl -u regha-net."
      - alert: ReghaGuardRemoved
        expr: increase(regha_guard_rebuilt_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Somebody removes the guard's rules on {{ $labels.instance }}"
          description: "regha put them back. A service that loads rules with \"flush ruleset\" does this."
      - alert: ReghaAddressConflict
        expr: increase(regha_address_conflicts_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Another host answers for {{ $labels.vip }}"
          description: "Clients reach it or us by chance. reghactl show vips has its MAC address."
      - alert: ReghaGroupGap
        expr: regha_vrrp_gap == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears nobody for {{ $labels.vrouter }}, VRID {{ $labels.vrid }}, while others of its group have an Active"
          description: "Its segment is cut between this node and the Active, or that one lacks a part of the group. reghactl show routers on both."
      - alert: ReghaFlapping
        expr: sum by (cluster, vrouter, family) (changes(regha_vrrp_state{state="active"}[10m])) > 6
        labels: {severity: warning}
        annotations:
          summary: "Virtual router {{ $labels.vrouter }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} moves to and fro"
          description: "reghactl show history gives the cause of each move."
      - alert: ReghaNoSuccessor
        expr: sum by (cluster, vrouter, family) (regha_vrrp_eligible) < 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} nodes may be Active for {{ $labels.vrouter }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the next fault ends the service"
          description: "reghactl show routers on the other nodes says why they may not."
      - alert: ReghaProbeDown
        expr: regha_probe_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Probe {{ $labels.probe }} on {{ $labels.instance }} is down"
          description: "reghactl show probes {{ $labels.probe }}"
      - alert: ReghaStoreUnreadable
        expr: max without (instance, probe) (regha_store_readable) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The storage{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has no read quorum: no image can be pulled"
          description: "The nodes agree on it, so no address moves. Look at the storage servers."
      - alert: ReghaStoreUnwritable
        expr: max without (instance, probe) (regha_store_writable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The storage{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has no write quorum: no image can be pushed"
          description: "Look at the storage servers."
      - alert: ReghaRegistryNotRunning
        expr: regha_registry_wanted == 1 and on (cluster, instance, registry) regha_registry_state{state="running"} == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Registry {{ $labels.registry }} is to run on {{ $labels.instance }} and does not"
          description: "reghactl show registries gives the last cause of death."
      - alert: ReghaRegistryDies
        expr: sum by (cluster, instance, registry) (increase(regha_registry_exits_total{cause!="asked"}[15m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "Registry {{ $labels.registry }} on {{ $labels.instance }} dies again and again"
          description: "reghactl show registries; journalctl"
      - alert: ReghaConfigurationDiffers
        expr: count by (cluster, registry) (count by (cluster, registry, digest) (regha_bundle_info)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The nodes do not have the same configuration for registry {{ $labels.registry }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "After a failover clients would meet another one. reghactl show registries on each node gives the digests."
      - alert: ReghaConfigurationReturned
        expr: max by (cluster, registry) (regha_bundle_returned) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Registry {{ $labels.registry }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} did not serve with its new configuration and has the former one back"
          description: "reghactl show health on any node names the file and the reason."
      - alert: ReghaReloadRefused
        expr: regha_reload_success == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The configuration file on {{ $labels.instance }} was refused; the former one runs on"
          description: "reghactl configcheck names each mistake, with which reghad would not come back after a restart, and what only root may allow."
      - alert: ReghaForeignAdverts
        expr: sum by (cluster, instance, interface) (increase(regha_vrrp_packets_discarded_total{reason="foreign-source"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A router that is no node sends adverts of ours on {{ $labels.interface }} of {{ $labels.instance }}"
          description: "They are ignored. Give it another VRID, or list it in foreign."
      - alert: ReghaAddressInUse
        expr: sum by (cluster, instance, interface) (increase(regha_vrrp_packets_discarded_total{reason="own-source"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Somebody uses the address of {{ $labels.instance }}, or its adverts come back to it"
          description: "Look for a second host with this address, and for a loop between switches."
      - alert: ReghaLateAdverts
        expr: rate(regha_vrrp_advert_late_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sends its adverts late: a needless failover is near"
          description: "The host is overloaded, or stands still now and then. reghactl show processes"
      - alert: ReghaPeerSilent
        expr: regha_peer_last_seen_seconds > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not heard node {{ $labels.node }} for {{ $value }} s"
          description: "The node is off, or the network between them is cut."
      - alert: ReghaOtherKey
        expr: increase(regha_peer_frames_rejected_total{reason="seal"}[5m]) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read the frames of node {{ $labels.node }}"
          description: "One of them has another cluster key. reghactl key check on both gives the fingerprints."
      - alert: ReghaStoragePeerSilent
        expr: max by (cluster, peer) (regha_breaker_state{state="open"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Storage peer {{ $labels.peer }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} does not answer and is cut off"
          description: "Its host is off, or its storage server hangs. The store works without it; it may not lose another one. reghactl show breakers tells more."
      - alert: ReghaBreakerWithoutEffect
        expr: min by (cluster, instance) (regha_breaker_effective) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.instance }} the circuit breaker sees no connection to a storage peer"
          description: "If that host loses power, reads here stall for half a minute. The storage may reach its peers by other addresses than those in reghactl show breakers."
