/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/code - the table of health codes, each with its hint.
 *
 * A code names one kind of health issue, whatever its level, object or wording. Programs and alert
 * rules select issues by it, so a released code is never renamed or given another meaning.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_CODE_H
#define SUPERVISORD_CONSOLE_HEALTH_CODE_H

#include "supervisord/console/health/storage_codes.h"

/*
 * Each row has the suffix of a HEALTH_CODE_ constant, the code as SUBJECT-CONDITION, and the hint.
 * A hint is shown after "look at:" and must give a command or an action that leads to the repair.
 * {name} stands for the object, {detail} for the text of health_report_set_hint_detail(),
 * and {free} for the option of gc that ends the undo period, if a registry has one.
 */
#define HEALTH_CODE_TABLE(CODE)                                                                    \
    /* This node */                                                                                \
    CODE(REGHAD_STOPPING, "reghad-stopping",                                                       \
         "journalctl -u reghad; if the stop is not intended, run systemctl start reghad")          \
    CODE(PROCESS_UNAVAILABLE, "process-unavailable",                                               \
         "journalctl -u {name}, then run systemctl restart {name}")                                \
    CODE(PROCESS_RESTARTED, "process-restarted",                                                   \
         "journalctl -u {name}; report a crash with the output of reghactl dump support")          \
    CODE(PROCESS_OOM_KILLED, "process-oom-killed",                                                 \
         "journalctl -k -g oom, then add memory or raise the unit's MemoryMax=")                   \
    CODE(RESTART_NEEDED, "restart-needed", "update all nodes, then run reghactl node restart")     \
    CODE(NODE_ADDRESS_MISSING, "node-address-missing",                                             \
         "ip address, then restore the node's address or correct \"nodes\" in regha.conf")         \
    CODE(CONFIG_RELOAD_FAILED, "config-reload-failed",                                             \
         "reghactl configcheck, then correct regha.conf and run systemctl reload reghad")          \
    CODE(CONFIG_EMPTY, "config-empty",                                                             \
         "regha.conf(5), then complete regha.conf or run reghactl setup")                          \
    CODE(REQUIREMENT_UNMET, "requirement-unmet", "(on {name}) {detail}")                           \
    CODE(CONFIG_OUTDATED, "config-outdated",                                                       \
         "journalctl -u regha-sync, then run systemctl start regha-sync")                          \
    CODE(CONFIG_NOT_APPLIED, "config-not-applied",                                                 \
         "reghactl apply --dry-run, then run reghactl apply or reghactl apply --discard")          \
    CODE(CONFIG_CONFLICT, "config-conflict",                                                       \
         "reghactl node replace {detail} on a node whose configuration is right")                  \
    CODE(NODE_OUTDATED, "node-outdated",                                                           \
         "journalctl -u regha-sync; unless this node catches up, run reghactl node replace "       \
         "{detail} on a current node, and paste the join command here")                            \
    CODE(NODE_REMOVED, "node-removed",                                                             \
         "systemctl disable --now reghad, or run reghactl node add or reghactl node replace on a " \
         "current node, and paste the join command here")                                          \
    CODE(CLUSTER_KEY_MISSING, "cluster-key-missing",                                               \
         "{detail}; copy that file from another node, then run systemctl restart reghad")          \
    CODE(CLUSTER_UNFINISHED, "cluster-unfinished",                                                 \
         "reghactl setup prints a new join line, and corrects a wrong address")                    \
    CODE(STORE_UNFINISHED, "store-unfinished",                                                     \
         "join the missing nodes (reghactl setup on the first node corrects them), or, if the "    \
         "command has ended, run reghactl setup --yes on the node that is named")                  \
    CODE(ROTATION_UNFINISHED, "rotation-unfinished", "reghactl key rotate --resume")               \
    CODE(FIREWALL_HAS_REGHA_TABLES, "firewall-has-regha-tables",                                   \
         "sed -i '/^table [a-z0-9]* regha/,/^}/d' {detail}")                                       \
    /* Operator overrides */                                                                       \
    CODE(NODE_DRAINED, "node-drained", "reghactl ready")                                           \
    CODE(NODE_PAUSED, "node-paused", "reghactl resume")                                            \
    CODE(PROBE_DISABLED, "probe-disabled", "reghactl enable probe {detail}")                       \
    CODE(REGISTRY_OVERRIDDEN, "registry-overridden", "reghactl registry {name} {detail}")          \
    CODE(OVERRIDES_LOST, "overrides-lost",                                                         \
         "reghactl show history, then repeat the lost commands or run reghactl ready")             \
    CODE(OVERRIDES_UNSAVED, "overrides-unsaved",                                                   \
         "df {detail}, then free space there or make it writable")                                 \
    /* Other nodes */                                                                              \
    CODE(PEER_PROBLEM, "peer-problem",                                                             \
         "reghactl show health on {name}, then follow the hint there")                             \
    CODE(PEER_MORE_PROBLEMS, "peer-more-problems",                                                 \
         "reghactl show health on {name}, then follow the hints there")                            \
    CODE(PEER_UNREACHABLE, "peer-unreachable",                                                     \
         "systemctl status reghad on {name}; start that node, or repair the network and allow "    \
         "UDP port {detail} in the firewalls")                                                     \
    CODE(PEER_HEARTBEATS_BLOCKED, "peer-heartbeats-blocked",                                       \
         "reghactl show health on {name}; allow UDP port {detail} in the firewalls of both "       \
         "nodes, or finish the migration from keepalived")                                         \
    CODE(PEERS_NEVER_SEEN, "peers-never-seen",                                                     \
         "reghactl show nodes, then start the other nodes or open the heartbeat port")             \
    CODE(PEER_SHUT_DOWN, "peer-shut-down", "systemctl start reghad on {name}")                     \
    CODE(PEER_STATUS_MISSING, "peer-status-missing",                                               \
         "journalctl -u reghad on {name}, then run systemctl restart reghad there")                \
    CODE(PEER_KEY_DIFFERS, "peer-key-differs",                                                     \
         "reghactl key check {detail} on both nodes, then replace the wrong key and restart "      \
         "reghad")                                                                                 \
    CODE(PEER_OUTDATED, "peer-outdated",                                                           \
         "reghactl node replace {name}, then paste the join command on that node")                 \
    CODE(PEER_REMOVED, "peer-removed",                                                             \
         "systemctl disable --now reghad on that host, or have it join again with reghactl node "  \
         "add or reghactl node replace")                                                           \
    CODE(PEER_UNLISTED, "peer-unlisted",                                                           \
         "\"nodes\" in regha.conf; stop regha on that host, or add it with reghactl node add")     \
    CODE(PEER_CONFIG_DIFFERS, "peer-config-differs",                                               \
         "reghad -t --dump on both nodes, then run reghactl apply on the node with the right "     \
         "file, or copy that file and reload")                                                     \
    CODE(PEER_CLOCK_SKEWED, "peer-clock-skewed",                                                   \
         "timedatectl on both nodes, then synchronize their clocks with NTP")                      \
    /* VIP and VRRP */                                                                             \
    CODE(ROUTER_STATE_UNKNOWN, "router-state-unknown",                                             \
         "journalctl -u regha-vrrp, then fix the logged error and run reghactl reload")            \
    CODE(ROUTER_ORPHANED, "router-orphaned",                                                       \
         "journalctl -u reghad, then fix the error that stopped reghad")                           \
    CODE(ROUTER_OUT_OF_ELECTION, "router-out-of-election",                                         \
         "ip address show dev {detail}, then bring the interface up with the node's address")      \
    CODE(ROUTER_NO_ACTIVE_NODE, "router-no-active-node",                                           \
         "reghactl show routers on every node, then repair a node or run reghactl ready")          \
    CODE(ROUTER_INELIGIBLE, "router-ineligible", "{detail}")                                       \
    CODE(ROUTER_NO_SUCCESSOR, "router-no-successor", "{detail}")                                   \
    CODE(ROUTER_DEPENDENCY_FAILED, "router-dependency-failed", "{detail}")                         \
    CODE(ROUTER_ADVERTS_MISSING, "router-adverts-missing",                                         \
         "ip link show {detail}, then repair that network, or give all nodes the same group")      \
    CODE(ROUTER_STALLED, "router-stalled",                                                         \
         "journalctl -u regha-vrrp, then reduce the load or raise advert_interval; see VIRTUAL "   \
         "MACHINES in regha-install(7)")                                                           \
    CODE(SPLIT_BRAIN, "split-brain",                                                               \
         "{detail}; allow that traffic in firewalls and switches, and run reghad -t to list all "  \
         "required ports")                                                                         \
    CODE(SPLIT_BRAIN_SUSPECTED, "split-brain-suspected",                                           \
         "reghactl show errors, then give both routers the same settings; see regha-migrate(7)")   \
    CODE(ADVERT_SENDER_UNKNOWN, "advert-sender-unknown",                                           \
         "tcpdump -n vrrp, then change the sender's VRID or list it in virtual_routers.foreign")   \
    CODE(ADVERT_OWN_ADDRESS, "advert-own-address",                                                 \
         "ip neighbour, then give the other machine its own address or remove the switch loop")    \
    CODE(ADVERT_VERSION_MISMATCH, "advert-version-mismatch",                                       \
         "reghactl show errors, then set version and checksum in regha.conf to match the sender")  \
    CODE(ADVERT_PASSWORD_MISMATCH, "advert-password-mismatch",                                     \
         "reghactl show errors, then set legacy_password in regha.conf to match the sender")       \
    CODE(ADVERT_SETTINGS_MISMATCH, "advert-settings-mismatch",                                     \
         "reghactl show errors, then set advert_interval and addresses to match the sender")       \
    CODE(NODE_ADDRESS_CONFLICT, "node-address-conflict",                                           \
         "reghactl show events for its MAC address, then stop or readdress the other machine")     \
    CODE(VIP_CONFLICT, "vip-conflict",                                                             \
         "reghactl show vips for the other host's MAC address, then remove the VIP there, or "     \
         "give all nodes the same vrid and addresses")                                             \
    CODE(VIP_NOT_ADDED, "vip-not-added",                                                           \
         "ip address show dev {detail}; journalctl -u regha-net, then fix the kernel's error")     \
    CODE(VIP_NOT_REMOVED, "vip-not-removed",                                                       \
         "ip address show dev {detail}, then remove the VIP with ip address del")                  \
    CODE(VIP_NOT_SERVED, "vip-not-served",                                                         \
         "the other problems; if there are none, allow the VIP's ports in firewalls and switches") \
    CODE(CLIENT_PORT_BLOCKED, "client-port-blocked",                                               \
         "this node's firewall; allow the port for clients and nodes, see regha-install(7)")       \
    CODE(VIP_PING_UNANSWERED, "vip-ping-unanswered",                                               \
         "the address filters of switches or the cloud and the Active node's firewall; allow "     \
         "traffic for the VIP there")                                                              \
    CODE(SELF_FENCING_MISSING, "self-fencing-missing",                                             \
         "reghactl show guard; journalctl -u regha-net -u regha-vrrp, then fix the logged error,"  \
         " or boot Linux 5.16 or later with nftables, such as Ubuntu's HWE kernel; reghactl setup" \
         " --dry-run lists what the kernel lacks")                                                 \
    /* Load balancing */                                                                           \
    CODE(LB_SETUP_FAILED, "lb-setup-failed",                                                       \
         "journalctl -u regha-net, then fix the named cause and run reghactl reload")              \
    CODE(LB_SUSPENDED, "lb-suspended",                                                             \
         "this node's firewall and routes; repair them, then run reghactl reload to retry at "     \
         "once")                                                                                   \
    CODE(LB_MEMORY_FULL, "lb-memory-full",                                                         \
         "free -m; if this lasts beyond a rollout, add memory or a node")                          \
    CODE(LB_PEER_SUSPENDED, "lb-peer-suspended",                                                   \
         "reghactl show health on {detail}, then repair that node's firewall or routes")           \
    CODE(LB_PEER_NOT_SET_UP, "lb-peer-not-set-up",                                                 \
         "reghactl show health on {detail}, then upgrade it or give it the same regha.conf")       \
    CODE(LB_FORWARDING_BLOCKED, "lb-forwarding-blocked",                                           \
         "anti-spoofing filters in switches or the cloud and the outbound firewall rules on both"  \
         " nodes; allow any source address from the nodes, or set share = false")                  \
    CODE(LB_ACTIVE_NOT_RECEIVING, "lb-active-not-receiving",                                       \
         "that node's link and inbound firewall rules; repair them, and set policy.gateway so "    \
         "that an isolated node releases the VIP")                                                 \
    CODE(LB_NODE_EJECTED, "lb-node-ejected", "reghactl show shares, then {detail}")                \
    /* Registry */                                                                                 \
    CODE(REGISTRY_STARTING, "registry-starting", "reghactl wait 1m ready {name}")                  \
    CODE(REGISTRY_NOT_READY, "registry-not-ready",                                                 \
         "reghactl show probes, then wait for the next probe or fix the error that it reports")    \
    CODE(REGISTRY_NOT_RUNNING, "registry-not-running",                                             \
         "reghactl show registries; journalctl -t regha-registry-{name}, then fix the error and "  \
         "run reghactl clear failures")                                                            \
    CODE(REGISTRY_FAILED, "registry-failed",                                                       \
         "reghactl show registries; journalctl -t regha-registry-{name}, then fix the error and "  \
         "run reghactl clear failures")                                                            \
    CODE(REGISTRY_CANNOT_START, "registry-cannot-start",                                           \
         "reghactl show registries; journalctl -t regha-registry-{name}, then remove the named "   \
         "cause and run reghactl clear failures")                                                  \
    CODE(REGISTRY_UNHEALTHY, "registry-unhealthy",                                                 \
         "journalctl -t regha-registry-{name}, then run reghactl registry {name} restart")         \
    CODE(REGISTRY_SLOW, "registry-slow",                                                           \
         "reghactl show probes, then reduce the load on the storage or on this node")              \
    CODE(REGISTRY_UNMAINTAINED, "registry-unmaintained",                                           \
         "reghactl registry upgrade --dry-run --registry {name}")                                  \
    CODE(REDIRECT_UNENCRYPTED, "redirect-unencrypted",                                             \
         "set storage.redirect.disable to true in config.yml, then run reghactl apply")            \
    CODE(REGISTRY_READ_ONLY, "registry-read-only",                                                 \
         "reghactl show history, then repair the storage or run reghactl registry {name} "         \
         "readwrite")                                                                              \
    CODE(REGISTRY_VIP_UNREACHABLE, "registry-vip-unreachable",                                     \
         "reghactl show probes {detail}, then repair the registry, or allow traffic for the VIP "  \
         "in firewalls and switches")                                                              \
    CODE(REGISTRY_VIP_PULLS_FAILING, "registry-vip-pulls-failing",                                 \
         "reghactl show probes {detail}, then fix the named cause")                                \
    CODE(REGISTRY_LOGIN_LOST, "registry-login-lost",                                               \
         "auth in config.yml, then restore it, or set require_login = false in regha.conf")        \
    CODE(REGISTRY_NO_LOGIN, "registry-no-login",                                                   \
         "reghactl user add{detail}, which turns the login on")                                    \
    CODE(REGISTRY_LOGIN_NOT_ENFORCED, "registry-login-not-enforced",                               \
         "the registry's command in regha.conf; it must use the auth section of {detail}")         \
    CODE(CERTIFICATE_UNUSABLE, "certificate-unusable",                                             \
         "reghactl certificate show and the clock, then install or renew the certificate")         \
    CODE(CERTIFICATE_EXPIRING, "certificate-expiring",                                             \
         "reghactl certificate renew, or replace the certificate that {detail} names")             \
    CODE(CERTIFICATE_EXPIRED, "certificate-expired",                                               \
         "reghactl certificate renew, or replace the certificate that {detail} names")             \
    CODE(CA_EXPIRING, "ca-expiring",                                                               \
         "reghactl certificate ca; install its output on all clients, then run reghactl "          \
         "certificate replace-ca --finish")                                                        \
    CODE(RENEWAL_FAILED, "renewal-failed",                                                         \
         "journalctl -u regha-renew -u regha-certbot, then run reghactl certificate renew")        \
    CODE(NAME_MISSING, "name-missing",                                                             \
         "CLIENTS in regha-install(7), then run reghactl setup --public-name NAME")                \
    CODE(NAME_UNRESOLVED, "name-unresolved",                                                       \
         "getent hosts {detail}, then correct DNS or /etc/hosts, or run reghactl setup "           \
         "--public-name NAME")                                                                     \
    CODE(PUBLIC_URL_FAILING, "public-url-failing",                                                 \
         "reghactl check --registry {detail}, then repair the DNS record, the firewall, or the "   \
         "proxy and its rules")                                                                    \
    CODE(PUBLIC_URL_UNCHECKED, "public-url-unchecked",                                             \
         "reghactl check --registry {detail}, then try that URL from a client")                    \
    CODE(CLIENTS_FAILING, "clients-failing",                                                       \
         "journalctl -t {detail}, then repair the storage, the image or the proxy's rules")        \
    CODE(CLIENTS_REFUSED, "clients-refused",                                                       \
         "journalctl -t {detail}; if this is not intended, correct the rules or config.yml")       \
    CODE(CLIENT_FILTER_MISSING, "client-filter-missing",                                           \
         "journalctl -u regha-net, then fix the logged error or start that unit")                  \
    CODE(CLIENT_FILTER_FLUSHABLE, "client-filter-flushable",                                       \
         "uname -r; nft -v, then install Linux 5.12 and nftables 0.9.9 or later")                  \
    CODE(PROXY_DOWN, "proxy-down",                                                                 \
         "journalctl -u regha-proxy -u regha-issuer, then run systemctl restart regha-proxy")      \
    CODE(PROXY_RULES_REJECTED, "proxy-rules-rejected",                                             \
         "journalctl -u 'regha-proxy*', then fix the cause and run systemctl reload regha-proxy")  \
    CODE(PROXY_RULES_UNUSED, "proxy-rules-unused",                                                 \
         "reghactl setup --node-proxy, or reghactl proxy rules --off")                             \
    CODE(PROXY_WEB_MISSING, "proxy-web-missing",                                                   \
         "wait for the storage, or run reghactl proxy web DIRECTORY again")                        \
    CODE(PROXY_FILES_DIFFER, "proxy-files-differ",                                                 \
         "move the local files away on every node, then run reghactl proxy {detail}")              \
    CODE(UPSTREAM_UNREACHABLE, "upstream-unreachable",                                             \
         "proxy.remoteurl in config.yml, then restore the connection to that registry")            \
    CODE(UPSTREAM_LOGIN_FAILED, "upstream-login-failed",                                           \
         "correct the login in {detail}, then run reghactl apply")                                 \
    CODE(CACHE_SIZE, "cache-size", "reghactl cache list; no action is needed")                     \
    CODE(CACHE_UNTRIMMED, "cache-untrimmed", "reghactl gc {detail}, then remove the named cause")  \
    CODE(CACHE_GIVES_WAY, "cache-gives-way", "free or add space, and lower cache_size_mib")        \
    /* Registry configuration */                                                                   \
    CODE(REGISTRY_FILES_UNREADABLE, "registry-files-unreadable",                                   \
         "reghactl show registries, then restore the named file or correct its permissions")       \
    CODE(REGISTRY_CONFIG_INVALID, "registry-config-invalid",                                       \
         "{detail}; correct that file before the registry next starts")                            \
    CODE(REGISTRY_CONFIG_DIFFERS, "registry-config-differs",                                       \
         "{detail}, then run reghactl apply on the node with the right files; without a shared "   \
         "configuration, also copy them to the other nodes")                                       \
    CODE(REGISTRY_CONFIG_ROLLED_BACK, "registry-config-rolled-back",                               \
         "reghactl bundle diff; to try again, run reghactl bundle retry, or reghactl bundle "      \
         "publish to apply it without rollback")                                                   \
    CODE(REGISTRY_ROLLBACK_FAILED, "registry-rollback-failed",                                     \
         "journalctl -t regha-registry-{name}, then fix the logged error or repair the storage")   \
    CODE(REGISTRY_CONFIG_UNSAVED, "registry-config-unsaved",                                       \
         "reghactl show bundle, then free space in {detail} or make it writable")                  \
    HEALTH_STORAGE_CODE_ROWS(CODE)

#define HEALTH_CODE_CONSTANT(suffix, name, hint) HEALTH_CODE_##suffix,

/* The values are neither stored nor sent, so rows can be inserted anywhere. */
enum health_code { HEALTH_CODE_TABLE(HEALTH_CODE_CONSTANT) HEALTH_CODE_COUNT };

const char *health_code_name(enum health_code code);
const char *health_code_hint(enum health_code code);
enum health_code health_code_find(const char *name); /* HEALTH_CODE_COUNT if it is unknown. */

#endif
