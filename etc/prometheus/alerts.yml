# SPDX-License-Identifier: GPL-2.0-or-later
# Prometheus alert rules for regha. They expect the label job="regha" and, with several clusters, the
# label "cluster"; scrape.yml sets both. Page on "critical"; "warning" can wait for working hours.
# runbook is a command that works on any node. runbook_url is a path in regha's source tree; to make it a
# link, put the URL of your copy of the repository before man/.
groups:
  - name: regha
    rules:
      # Without a reachable node there are no series, so none of the rules below can fire.
      - alert: ReghaAllAway
        expr: sum by (cluster) (up{job="regha"}) == 0 or absent(up{job="regha"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach reghad on any node{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "All nodes are down or unreachable, or the job regha has no targets. The other regha alerts cannot fire meanwhile."
          runbook: "man regha-troubleshoot, entry ReghaAllAway"
          runbook_url: "man/regha-troubleshoot.7.md#reghaallaway"
      - alert: ReghaNobodyActive
        expr: sum by (cluster, vrouter, family) (regha_vrrp_state{state="active"}) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No node is Active for virtual router {{ $labels.vrouter }} ({{ $labels.family }}){{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the VIP is down"
          description: "Run 'reghactl show routers' on each node to see why it does not take over."
          runbook: "man regha-troubleshoot, entry ReghaNobodyActive"
          runbook_url: "man/regha-troubleshoot.7.md#reghanobodyactive"
      # A node that is cut off reports 0 by itself, so all nodes that have a result must agree.
      - alert: ReghaNobodyServed
        expr: max by (cluster, registry) (regha_registry_clients_served) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No client is served at the VIP of registry {{ $labels.registry }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "The nodes' own requests to the VIP fail. Run 'reghactl show health' on any node."
          runbook: "man regha-troubleshoot, entry ReghaNobodyServed"
          runbook_url: "man/regha-troubleshoot.7.md#reghanobodyserved"
      # Pulls must fail on all nodes. The nodes repeat their uploads minutes apart, so one is enough for pushes.
      - alert: ReghaClientCheckFails
        expr: (max by (cluster, registry, operation) (regha_client_check_success{operation="pull"}) == 0 or on (cluster, registry) min by (cluster, registry, operation) (regha_client_check_success{operation="push"} unless ignoring (operation) regha_client_check_success{operation="pull"} == 0) == 0) unless on (cluster, registry) max by (cluster, registry) (regha_registry_clients_served) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A {{ $labels.operation }} fails at the clients' URL of registry {{ $labels.registry }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "It has worked before. 'reghactl check' on any node names the failing step."
          runbook: "man regha-troubleshoot, entry ReghaClientCheckFails"
          runbook_url: "man/regha-troubleshoot.7.md#reghaclientcheckfails"
      # Refusals can be intended. To ignore them, silence this alert for code="clients-refused".
      - alert: ReghaClientsGetErrors
        expr: max by (cluster, code) (regha_health_issues{code=~"clients-failing|clients-refused"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Pulls or pushes of real clients repeatedly get errors{{ with $labels.cluster }} in cluster {{ . }}{{ end }} ({{ $labels.code }})"
          description: "'reghactl show health' on any node names the step, the status and the latest example."
          runbook: "man regha-troubleshoot, entry ReghaClientsGetErrors"
          runbook_url: "man/regha-troubleshoot.7.md#reghaclientsgeterrors"
      - alert: ReghaTwoActive
        expr: sum by (cluster, vrouter, family) (regha_vrrp_state{state="active"}) > 1
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: "Split brain: {{ $value }} nodes are Active for virtual router {{ $labels.vrouter }} ({{ $labels.family }}){{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "VRRP advertisements do not pass between the nodes. Check the network, and that the firewalls allow IP protocol 112."
          runbook: "man regha-troubleshoot, entry ReghaTwoActive"
          runbook_url: "man/regha-troubleshoot.7.md#reghatwoactive"
      - alert: ReghaClustersMixed
        expr: count by (cluster) (regha_peers_expected) > max by (cluster) (regha_peers_expected) + 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus scrapes {{ $value }} nodes, more than the node list{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has"
          description: "Two clusters are treated as one, so the other regha alerts are unreliable. Give each cluster's targets their own 'cluster' label, as in scrape.yml."
          runbook: "man regha-troubleshoot, entry ReghaClustersMixed"
          runbook_url: "man/regha-troubleshoot.7.md#reghaclustersmixed"
      - alert: ReghaNodeAway
        expr: up{job="regha"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot reach reghad on {{ $labels.instance }}"
          description: "The node is down, reghad is stopped, or a firewall blocks the metrics port."
          runbook: "man regha-troubleshoot, entry ReghaNodeAway"
          runbook_url: "man/regha-troubleshoot.7.md#reghanodeaway"
      - alert: ReghaNodeDown
        expr: regha_health{state="down"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not serving a VIP or registry that it should serve"
          description: "Run 'reghactl show health' on that node. It lists the problems, worst first."
          runbook: "man regha-troubleshoot, entry ReghaNodeDown"
          runbook_url: "man/regha-troubleshoot.7.md#reghanodedown"
      - alert: ReghaNodeDegraded
        expr: regha_health{state="degraded"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is degraded"
          description: "The node can serve, but has a problem. Run 'reghactl show health' on it."
          runbook: "man regha-troubleshoot, entry ReghaNodeDegraded"
          runbook_url: "man/regha-troubleshoot.7.md#reghanodedegraded"
      # Every node lists the problems of the others. This rule fires once per cluster, and only for a
      # problem that the two rules above do not report.
      - alert: ReghaClusterDegraded
        expr: max by (cluster) (regha_cluster_health{state="degraded"}) == 1 unless on (cluster) regha_health{state!="well"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The nodes{{ with $labels.cluster }} of cluster {{ . }}{{ end }} report a problem on another node"
          description: "That node raises no health alert itself and may be unreachable. Run 'reghactl show cluster' and 'reghactl show health' on any node."
          runbook: "man regha-troubleshoot, entry ReghaClusterDegraded"
          runbook_url: "man/regha-troubleshoot.7.md#reghaclusterdegraded"
      - alert: ReghaProcessAway
        expr: regha_process_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} on {{ $labels.instance }} is unavailable"
          description: "reghad has no connection to this daemon. Read 'journalctl -u {{ $labels.process }}'."
          runbook: "man regha-troubleshoot, entry ReghaProcessAway"
          runbook_url: "man/regha-troubleshoot.7.md#reghaprocessaway"
      - alert: ReghaProcessRestarts
        expr: increase(regha_process_restarts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} on {{ $labels.instance }} restarts repeatedly"
          description: "The daemon restarted more than 3 times in 15 minutes. Read 'journalctl -u {{ $labels.process }}'."
          runbook: "man regha-troubleshoot, entry ReghaProcessRestarts"
          runbook_url: "man/regha-troubleshoot.7.md#reghaprocessrestarts"
      - alert: ReghaAddressUnsettled
        expr: regha_vip_settled == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot add or remove a VIP of virtual router {{ $labels.vrouter }}"
          description: "'reghactl show vips' shows the address and the kernel's error."
          runbook: "man regha-troubleshoot, entry ReghaAddressUnsettled"
          runbook_url: "man/regha-troubleshoot.7.md#reghaaddressunsettled"
      - alert: ReghaAddressRemoved
        expr: increase(regha_address_restored_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Another program removed a VIP of virtual router {{ $labels.vrouter }} on {{ $labels.instance }}"
          description: "regha restored the VIP. The usual cause is a network manager; configure it to keep foreign addresses."
          runbook: "man regha-troubleshoot, entry ReghaAddressRemoved"
          runbook_url: "man/regha-troubleshoot.7.md#reghaaddressremoved"
      - alert: ReghaUnguarded
        expr: regha_guard_active == 0 and on (cluster, instance, vrouter, family) regha_vrrp_state{state="active"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Virtual router {{ $labels.vrouter }} is Active on {{ $labels.instance }} without self-fencing"
          description: "If regha hangs on this node, two nodes will have the VIP. Check 'reghactl show guard' and 'journalctl -u regha-net'."
          runbook: "man regha-troubleshoot, entry ReghaUnguarded"
          runbook_url: "man/regha-troubleshoot.7.md#reghaunguarded"
      - alert: ReghaGuardRemoved
        expr: increase(regha_guard_rebuilt_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Another program removed the self-fencing rules on {{ $labels.instance }}"
          description: "regha restored the rules. The usual cause is a service that runs 'nft flush ruleset'."
          runbook: "man regha-troubleshoot, entry ReghaGuardRemoved"
          runbook_url: "man/regha-troubleshoot.7.md#reghaguardremoved"
      - alert: ReghaAddressConflict
        expr: increase(regha_address_conflicts_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Address conflict: another host also uses VIP {{ $labels.vip }}"
          description: "Clients may reach either host. 'reghactl show vips' shows the other host's MAC address."
          runbook: "man regha-troubleshoot, entry ReghaAddressConflict"
          runbook_url: "man/regha-troubleshoot.7.md#reghaaddressconflict"
      - alert: ReghaGroupGap
        expr: regha_vrrp_gap == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives no VRRP advertisements for virtual router {{ $labels.vrouter }} (VRID {{ $labels.vrid }}), but does for others in its group"
          description: "The network segment to the Active node is interrupted, or that node's configuration lacks this virtual router. Compare 'reghactl show routers' on both nodes."
          runbook: "man regha-troubleshoot, entry ReghaGroupGap"
          runbook_url: "man/regha-troubleshoot.7.md#reghagroupgap"
      - alert: ReghaFlapping
        expr: sum by (cluster, vrouter, family) (changes(regha_vrrp_state{state="active"}[10m])) > 6
        labels: {severity: warning}
        annotations:
          summary: "Virtual router {{ $labels.vrouter }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is flapping"
          description: "The VIP moved more than 3 times in 10 minutes. 'reghactl show history' gives the cause of each failover."
          runbook: "man regha-troubleshoot, entry ReghaFlapping"
          runbook_url: "man/regha-troubleshoot.7.md#reghaflapping"
      - alert: ReghaNoSuccessor
        expr: sum by (cluster, vrouter, family) (regha_vrrp_eligible) < 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Virtual router {{ $labels.vrouter }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has no failover target (eligible nodes: {{ $value }})"
          description: "The next failure causes an outage. Run 'reghactl show routers' on the other nodes to see why they cannot become Active."
          runbook: "man regha-troubleshoot, entry ReghaNoSuccessor"
          runbook_url: "man/regha-troubleshoot.7.md#reghanosuccessor"
      - alert: ReghaProbeDown
        expr: regha_probe_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Probe {{ $labels.probe }} on {{ $labels.instance }} is down"
          description: "This health check has been failing for a minute. 'reghactl show probes {{ $labels.probe }}' gives the error."
          runbook: "man regha-troubleshoot, entry ReghaProbeDown"
          runbook_url: "man/regha-troubleshoot.7.md#reghaprobedown"
      - alert: ReghaStoreUnreadable
        expr: max without (instance, probe) (regha_store_readable) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No node can read from the storage{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: all pulls fail"
          description: "A failover would not help, because all nodes are affected. Check the storage servers and their read quorum."
          runbook: "man regha-troubleshoot, entry ReghaStoreUnreadable"
          runbook_url: "man/regha-troubleshoot.7.md#reghastoreunreadable"
      - alert: ReghaStoreUnwritable
        expr: max without (instance, probe) (regha_store_writable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node can write to the storage{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: all pushes fail"
          description: "The storage has lost its write quorum, is full, or rejects the key. 'reghactl show probes' gives the error."
          runbook: "man regha-troubleshoot, entry ReghaStoreUnwritable"
          runbook_url: "man/regha-troubleshoot.7.md#reghastoreunwritable"
      - alert: ReghaStoreSpaceLow
        expr: regha_store_space{state="low"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A disk of the storage on {{ $labels.instance }} is nearly full"
          description: "Pushes will be refused soon. 'reghactl show health' names the disk; delete images or enlarge it."
          runbook: "man regha-troubleshoot, entry ReghaStoreSpaceLow"
          runbook_url: "man/regha-troubleshoot.7.md#reghastorespacelow"
      - alert: ReghaStoreFull
        expr: max without (state) (regha_store_space{state=~"full|critical|losing-writes"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The storage on {{ $labels.instance }} is full or loses writes: all pushes are refused"
          description: "Pulls still work. 'reghactl show health' names the disk; delete images with 'reghactl gc --keep-deleted 0' or enlarge it."
          runbook: "man regha-troubleshoot, entry ReghaStoreFull"
          runbook_url: "man/regha-troubleshoot.7.md#reghastorefull"
      - alert: ReghaStoreDiskFailed
        expr: regha_health_issues{code="storage-disk-failed"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk of the storage on {{ $labels.instance }} has failed"
          description: "The storage cannot lose another node. 'reghactl show health' names the disk and the error."
          runbook: "man regha-troubleshoot, entry ReghaStoreDiskFailed"
          runbook_url: "man/regha-troubleshoot.7.md#reghastorediskfailed"
      - alert: ReghaStoreBlocksDamaged
        expr: regha_health_issues{code=~"storage-blocks-missing|storage-blocks-corrupt"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The storage server on {{ $labels.instance }} has corrupt or missing blocks"
          description: "Its disk may be failing. 'reghactl verify --deep' shows whether an image is damaged."
          runbook: "man regha-troubleshoot, entry ReghaStoreBlocksDamaged"
          runbook_url: "man/regha-troubleshoot.7.md#reghastoreblocksdamaged"
      - alert: ReghaLoginLost
        expr: regha_health_issues{code="registry-login-lost"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The registry on {{ $labels.instance }} no longer requires a login"
          description: "It is open to anyone, or regha no longer starts it. Restore the auth section of config.yml."
          runbook: "man regha-troubleshoot, entry ReghaLoginLost"
          runbook_url: "man/regha-troubleshoot.7.md#reghaloginlost"
      - alert: ReghaCertificateExpiring
        expr: regha_certificate_expiry_timestamp_seconds - time() < clamp_max(0.35 * regha_certificate_lifetime_seconds, 21 * 86400)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of registry {{ $labels.registry }} on {{ $labels.instance }} expires soon"
          description: "Clients reject an expired certificate. 'reghactl show health' gives the cause of a failed renewal."
          runbook: "man regha-troubleshoot, entry ReghaCertificateExpiring"
          runbook_url: "man/regha-troubleshoot.7.md#reghacertificateexpiring"
      - alert: ReghaCaExpiring
        expr: min by (cluster) (regha_previous_ca_expiry_timestamp_seconds) - time() < 90 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The clients' copy of the CA certificate{{ with $labels.cluster }} of cluster {{ . }}{{ end }} expires soon"
          description: "Install the output of 'reghactl certificate ca' on all clients, then run 'reghactl certificate replace-ca --finish'."
          runbook: "man regha-troubleshoot, entry ReghaCaExpiring"
          runbook_url: "man/regha-troubleshoot.7.md#reghacaexpiring"
      - alert: ReghaRenewalFailed
        expr: regha_health_issues{code="renewal-failed"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has failed to renew the certificate"
          description: "No other node has renewed it since. 'reghactl show health' gives the reason."
          runbook: "man regha-troubleshoot, entry ReghaRenewalFailed"
          runbook_url: "man/regha-troubleshoot.7.md#regharenewalfailed"
      - alert: ReghaBackupFailed
        expr: regha_health_issues{code=~"backup-failed|backup-overdue|second-site-behind"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup on {{ $labels.instance }} has failed or is overdue"
          description: "Recent images have no backup. 'reghactl show health' on that node gives the reason."
          runbook: "man regha-troubleshoot, entry ReghaBackupFailed"
          runbook_url: "man/regha-troubleshoot.7.md#reghabackupfailed"
      - alert: ReghaBackupSpaceLow
        expr: regha_health_issues{code="backup-space-low"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup's file system on {{ $labels.instance }} is nearly full"
          description: "The next snapshots may not fit. Enlarge the file system, or keep fewer snapshots."
          runbook: "man regha-troubleshoot, entry ReghaBackupSpaceLow"
          runbook_url: "man/regha-troubleshoot.7.md#reghabackupspacelow"
      - alert: ReghaBackupDamaged
        expr: regha_health_issues{code=~"backup-damaged|backup-archived"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found snapshots that cannot be restored"
          description: "The cluster could not heal its backup. 'reghactl backup check' lists the affected images."
          runbook: "man regha-troubleshoot, entry ReghaBackupDamaged"
          runbook_url: "man/regha-troubleshoot.7.md#reghabackupdamaged"
      - alert: ReghaTagBroken
        expr: max by (cluster) (regha_health_issues{code="tag-broken"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A client has deleted a part of a tagged image{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"
          description: "Pulls of that tag can fail. 'reghactl show health' names the tag and the command that repairs it."
          runbook: "man regha-troubleshoot, entry ReghaTagBroken"
          runbook_url: "man/regha-troubleshoot.7.md#reghatagbroken"
      - alert: ReghaGcFailed
        expr: regha_health_issues{code="gc-failed"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last garbage collection on {{ $labels.instance }} failed"
          description: "Unused data accumulates. 'reghactl show gc' on that node gives the reason."
          runbook: "man regha-troubleshoot, entry ReghaGcFailed"
          runbook_url: "man/regha-troubleshoot.7.md#reghagcfailed"
      - alert: ReghaGcOverdue
        expr: max by (cluster) (regha_health_issues{code="gc-overdue"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Two scheduled garbage collections{{ with $labels.cluster }} of cluster {{ . }}{{ end }} in a row were not completed"
          description: "Unused data accumulates. 'reghactl show gc' on the Active node gives the reason."
          runbook: "man regha-troubleshoot, entry ReghaGcOverdue"
          runbook_url: "man/regha-troubleshoot.7.md#reghagcoverdue"
      - alert: ReghaGcPostponed
        expr: regha_gc_postponed == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The scheduled garbage collection of registry {{ $labels.registry }} cannot start on {{ $labels.instance }}"
          description: "Unused data accumulates. 'reghactl show gc' on that node gives the reason."
          runbook: "man regha-troubleshoot, entry ReghaGcPostponed"
          runbook_url: "man/regha-troubleshoot.7.md#reghagcpostponed"
      - alert: ReghaGcRetentionSkipped
        expr: regha_gc_retention_skipped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Garbage collection on {{ $labels.instance }} skipped the retention rules of registry {{ $labels.registry }}"
          description: "Old tags stay until you review 'reghactl gc --dry-run' and run 'reghactl gc --confirm' on that node."
          runbook: "man regha-troubleshoot, entry ReghaGcRetentionSkipped"
          runbook_url: "man/regha-troubleshoot.7.md#reghagcretentionskipped"
      - alert: ReghaRegistryNotRunning
        expr: regha_registry_wanted == 1 and on (cluster, instance, registry) regha_registry_state{state="running"} == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Registry {{ $labels.registry }} should be running on {{ $labels.instance }}, but is not"
          description: "'reghactl show registries' gives the cause of the last exit."
          runbook: "man regha-troubleshoot, entry ReghaRegistryNotRunning"
          runbook_url: "man/regha-troubleshoot.7.md#regharegistrynotrunning"
      - alert: ReghaRegistryDies
        expr: sum by (cluster, instance, registry) (increase(regha_registry_exits_total{cause!="asked"}[15m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "Registry {{ $labels.registry }} on {{ $labels.instance }} crashes repeatedly"
          description: "The registry exited unexpectedly more than twice in 15 minutes. Check 'reghactl show registries' and the registry's log."
          runbook: "man regha-troubleshoot, entry ReghaRegistryDies"
          runbook_url: "man/regha-troubleshoot.7.md#regharegistrydies"
      - alert: ReghaConfigurationDiffers
        expr: count by (cluster, registry) (count by (cluster, registry, digest) (regha_bundle_info)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The nodes{{ with $labels.cluster }} of cluster {{ . }}{{ end }} have different configurations for registry {{ $labels.registry }}"
          description: "A failover could change what clients get. Compare 'reghactl show registries' on the nodes."
          runbook: "man regha-troubleshoot, entry ReghaConfigurationDiffers"
          runbook_url: "man/regha-troubleshoot.7.md#reghaconfigurationdiffers"
      - alert: ReghaConfigurationReturned
        expr: max by (cluster, registry) (regha_bundle_returned) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Registry {{ $labels.registry }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} failed with its new configuration and was rolled back"
          description: "'reghactl show health' on any node names the file and the reason."
          runbook: "man regha-troubleshoot, entry ReghaConfigurationReturned"
          runbook_url: "man/regha-troubleshoot.7.md#reghaconfigurationreturned"
      - alert: ReghaReloadRefused
        expr: regha_reload_success == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The configuration reload on {{ $labels.instance }} failed"
          description: "The previous configuration is still active, but reghad may not start after a restart. 'reghactl configcheck' prints each error, and each change that only root may allow."
          runbook: "man regha-troubleshoot, entry ReghaReloadRefused"
          runbook_url: "man/regha-troubleshoot.7.md#reghareloadrefused"
      - alert: ReghaForeignAdverts
        expr: sum by (cluster, instance, interface) (increase(regha_vrrp_packets_discarded_total{reason="foreign-source"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A VRRP router outside the cluster uses the same VRID on {{ $labels.interface }} of {{ $labels.instance }}"
          description: "regha ignores its advertisements. Give that router another VRID, or list it in virtual_routers.foreign."
          runbook: "man regha-troubleshoot, entry ReghaForeignAdverts"
          runbook_url: "man/regha-troubleshoot.7.md#reghaforeignadverts"
      - alert: ReghaAddressInUse
        expr: sum by (cluster, instance, interface) (increase(regha_vrrp_packets_discarded_total{reason="own-source"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} receives VRRP advertisements from its own address"
          description: "Another host uses this node's address, or the network has a loop."
          runbook: "man regha-troubleshoot, entry ReghaAddressInUse"
          runbook_url: "man/regha-troubleshoot.7.md#reghaaddressinuse"
      - alert: ReghaLateAdverts
        expr: rate(regha_vrrp_advert_late_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sends its VRRP advertisements late, which can cause a needless failover"
          description: "The host is overloaded or is paused at times. 'reghactl show processes' shows the delays."
          runbook: "man regha-troubleshoot, entry ReghaLateAdverts"
          runbook_url: "man/regha-troubleshoot.7.md#reghalateadverts"
      - alert: ReghaPeerSilent
        expr: regha_peer_last_seen_seconds > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has received no heartbeat from node {{ $labels.node }} for {{ $value | humanizeDuration }}"
          description: "That node is down, or the network between the nodes is interrupted."
          runbook: "man regha-troubleshoot, entry ReghaPeerSilent"
          runbook_url: "man/regha-troubleshoot.7.md#reghapeersilent"
      - alert: ReghaClockSkewed
        expr: max by (cluster) (regha_health_issues{code="peer-clock-skewed"} > 0 and on (cluster, instance) regha_health{state!="well"} == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of the nodes{{ with $labels.cluster }} of cluster {{ . }}{{ end }} differ"
          description: "Logins or requests to the storage can fail. 'reghactl show health' names the node; synchronize its clock with NTP."
          runbook: "man regha-troubleshoot, entry ReghaClockSkewed"
          runbook_url: "man/regha-troubleshoot.7.md#reghaclockskewed"
      - alert: ReghaOtherKey
        expr: increase(regha_peer_frames_rejected_total{reason="seal"}[5m]) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects the heartbeats of node {{ $labels.node }}"
          description: "The nodes have different cluster keys. Compare 'reghactl key check /etc/regha/cluster.key' on both."
          runbook: "man regha-troubleshoot, entry ReghaOtherKey"
          runbook_url: "man/regha-troubleshoot.7.md#reghaotherkey"
      - alert: ReghaStoragePeerSilent
        expr: max by (cluster, peer) (regha_breaker_state{state="open"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Storage server {{ $labels.peer }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} does not respond; its circuit breaker is open"
          description: "Its host is down, or the server hangs. The storage may not survive the loss of a second server. Check 'reghactl show breakers'."
          runbook: "man regha-troubleshoot, entry ReghaStoragePeerSilent"
          runbook_url: "man/regha-troubleshoot.7.md#reghastoragepeersilent"
      - alert: ReghaBreakerWithoutEffect
        expr: min by (cluster, instance) (regha_breaker_effective) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The circuit breaker on {{ $labels.instance }} sees no connection to a storage server"
          description: "The breaker could not prevent stalled pulls if that server died. The storage may use other addresses than those in 'reghactl show breakers'."
          runbook: "man regha-troubleshoot, entry ReghaBreakerWithoutEffect"
          runbook_url: "man/regha-troubleshoot.7.md#reghabreakerwithouteffect"
