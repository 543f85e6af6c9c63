/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_translate.h"

#include <string.h>

#include "supervisord/import/import_judge.h"
#include "supervisord/import/import_rule.h"
#include "supervisord/import/import_user.h"
#include "supervisord/import/import_word.h"

#define REPEAT_MOST 20

static void read_repeat(struct import_source *source, const struct import_node *node,
                        struct import_value *value)
{
    int64_t repeat;

    if (!import_rule_number(source, node, &repeat))
        return;
    repeat = repeat < 1 ? 1 : repeat > REPEAT_MOST ? REPEAT_MOST : repeat;
    import_model_set(value, import_model_number(source->arena, repeat), node->place);
}

static void take_script_user(struct import_source *source, const struct import_node *node,
                             void *target)
{
    (void)target;
    source->script_user = import_tree_word(node, 1);
}

static void take_security(struct import_source *source, const struct import_node *node,
                          void *target)
{
    (void)target;
    source->secure = node->place;
}

static void take_strict(struct import_source *source, const struct import_node *node, void *target)
{
    (void)target;
    source->is_strict = true;
    if (!import_word_is_on(import_tree_word(node, 1)))
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                         "taken as on, as by keepalived 2.2.7, which then sends no password; for "
                         "2.3.0 and later it is off: if yours is one of them, delete the line and "
                         "import again, else write vrrp_strict alone");
}

#define NO_LVS                                                                                     \
    "no LVS: leave it to a keepalived without vrrp_instance on this machine, or to "               \
    "HAProxy"
#define NO_MAIL "no mail is sent: alert rules for Prometheus are shipped"
#define AS_USER "scripts run as hook_user, regha-hook if nothing is said, never as root"

static const struct import_rule global_rules[] = {
    {"router_id", .why = "the names are those of nodes"},
    {"vrrp_version", .read = import_rule_read_version, .key = IMPORT_KEY_VERSION},
    {"vrrp_garp_master_repeat", .read = read_repeat, .key = IMPORT_KEY_ANNOUNCE_REPEAT},
    {"vrrp_garp_master_refresh", .read = import_rule_read_span, .key = IMPORT_KEY_ANNOUNCE_REFRESH},
    {"vrrp_garp_*", .why = "announcements are repeated and paced by themselves"},
    {"vrrp_gna_interval", .why = "announcements are paced by themselves"},
    {"vrrp_min_garp", .why = "announce.repeat"},
    {"vrrp_mcast_group*", .take = import_rule_group_address},
    {"auth_hmac*", .take = import_rule_hmac, .may_have_block = true},
    {"script_user", .take = take_script_user, .why = AS_USER},
    {"enable_script_security", .take = take_security, .why = AS_USER},
    {"notification_email", .why = NO_MAIL, .has_block = true},
    {"notification_email* smtp_* no_email_faults", .why = NO_MAIL},
    {"vrrp_strict", .take = take_strict,
     .why = "RFC 9568 is kept, and addresses are always answered for"},
    {"vrrp_skip_check_adv_addr", .why = "lists are compared and counted without delay"},
    {"vrrp_check_unicast_src", .why = "always: only nodes and what is in foreign is heard"},
    {"vrrp_lower_prio_no_advert",
     .why = "a lower router is answered at once, RFC 9568 section 6.4.3"},
    {"vrrp_higher_prio_send_advert", .why = "always, so that the winner announces last"},
    {"vrrp_down_timer_adverts", .kind = IMPORT_NOTE_BY_HAND,
     .why =
         "always 3, RFC 9568 section 6.1: make it 3 in every keepalived.conf before you migrate"},
    {"vrrp_startup_delay", .read = import_rule_read_delay, .key = IMPORT_KEY_LINK_DELAY},
    {"vrrp_notify_fifo* notify_fifo*", .why = "on_transition, in order and one at a time"},
    {"vrrp_notify_priority_changes", .why = "show history and the metrics tell them"},
    {"vrrp_iptables vrrp_ipsets nftables*",
     .why = "no rules but those of the guard, which needs nothing"},
    {"vrrp_priority vrrp_no_swap vrrp_rt_priority vrrp_rlimit_rttime",
     .why = "set by the units and by itself"},
    {"vrrp_cpu_affinity", .why = "CPUAffinity= of regha-vrrp.service"},
    {"max_auto_priority min_auto_priority_delay", .why = "set by the units and by itself"},
    {"vrrp_rx_bufs_*", .why = "sized by itself"},
    {"vrrp_netlink_*", .why = "sized by itself; after a loss everything is read anew"},
    {"dynamic_interfaces", .why = "always: an interface may come later"},
    {"enable_snmp* snmp_*", .why = "metrics for Prometheus, port 9651"},
    {"enable_traps", .why = "alert rules for Prometheus are shipped"},
    {"enable_dbus dbus_*", .why = "reghactl, and its socket"},
    {"json_*", .why = "reghactl -j show, /api/v1/status"},
    {"reload_*", .why = "a reload is checked in full, and refused if it is wrong"},
    {"startup_script*", .why = "a unit of systemd before reghad.service"},
    {"shutdown_script*", .why = "a unit of systemd"},
    {"lvs_* checker_*", .why = NO_LVS},
    {"bfd_*", .why = "no BFD: a short advert_interval finds a silent node as fast"},
    {.keyword = NULL},
};

static void take_globals(struct import_source *source, const struct import_node *node, void *target)
{
    (void)target;
    import_rule_apply_all(global_rules, source, node, &source->globals);
}

#define NO_STATIC "not moved by regha: ifupdown, systemd-networkd or whatever sets your network"

/* Globals, scripts and what else instances refer to. */
static const struct import_rule first_rules[] = {
    {"global_defs", .take = take_globals},
    {"vrrp_script", .take = import_track_take_script},
    {"vrrp_track_process", .take = import_track_take_process},
    {.keyword = "vrrp_instance"},
    {.keyword = "vrrp_sync_group"},
    {"vrrp_track_file track_file", .kind = IMPORT_NOTE_BY_HAND,
     .why =
         "no number in a file changes a priority: a probe of type file looks at a file's age, one "
         "of type exec at anything"},
    {"virtual_server*", .kind = IMPORT_NOTE_BY_HAND, .why = NO_LVS},
    {"SSL", .why = NO_LVS},
    {"static_*", .kind = IMPORT_NOTE_BY_HAND, .why = NO_STATIC},
    {"track_group", .why = "no such groups"},
    {"bfd_instance", .why = "no BFD: a short advert_interval finds a silent node as fast"},
    {"garp_group", .why = "announcements are paced by themselves"},
    {"linkbeat_*", .why = "the kernel tells of links"},
    {"interface_up_down_delays", .kind = IMPORT_NOTE_BY_HAND,
     .why = "link_delay is the second number, of the virtual routers there; a link that goes down "
            "counts at once"},
    {"net_namespace*", .kind = IMPORT_NOTE_BY_HAND,
     .why = "NetworkNamespacePath= of the units, or a container"},
    {"instance", .kind = IMPORT_NOTE_BY_HAND,
     .why = "one regha per machine or container: all virtual routers in one configuration"},
    {"use_pid_dir", .why = "no pid files"},
    {"child_wait_time", .why = "TimeoutStopSec= of the units"},
    {.keyword = NULL},
};

static const struct import_rule second_rules[] = {
    {"vrrp_instance", .take = import_instance_take},
    {.keyword = "*"},
    {.keyword = NULL},
};

static const struct import_rule third_rules[] = {
    {"vrrp_sync_group", .take = import_group_take},
    {.keyword = "*"},
    {.keyword = NULL},
};

static bool is_carried_block(const struct import_node *node)
{
    static const char *const keywords[] = {"global_defs", "vrrp_instance", "vrrp_sync_group",
                                           "vrrp_script", "vrrp_track_process"};

    for (size_t at = 0; at < sizeof(keywords) / sizeof(keywords[0]); at++)
        if (strcmp(node->words[0], keywords[at]) == 0)
            return true;
    return false;
}

/* keepalived skips only the first line of a block that it does not know. */
static void note_wrapped(struct import_source *source, const struct import_node *block)
{
    for (const struct import_node *node = block->first; node != NULL; node = node->next) {
        if (!is_carried_block(node))
            note_wrapped(source, node);
        else if (block->parent != NULL)
            import_rule_note(
                source, IMPORT_NOTE_BROKEN, node,
                "left out, for it stands within another block; keepalived reads it "
                "all the same if it does not know that one: move it out, and import again");
    }
}

void import_translate_all(struct import_source *source, const struct import_node *root)
{
    import_rule_apply_all(first_rules, source, root, NULL);
    import_rule_apply_all(second_rules, source, root, NULL);
    import_rule_apply_all(third_rules, source, root, NULL);
    note_wrapped(source, root);
    import_judge_weights(source);
    import_user_judge(source);
    if (source->routers == NULL)
        import_note_add(source->notes, IMPORT_NOTE_BY_HAND, root->place, source->node,
                        "has no vrrp_instance");
}
