/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/resolve.h"

#include <string.h>

#include "vrrp/params.h"

#define US_PER_CENTISECOND     10000
#define US_PER_S               1000000
#define PRIORITY_ADDRESS_OWNER 255
#define PRIORITY_DEFAULT       100
#define REQUIRED_TTL           255

/*
 * Sets the priority of an instance that has none. "state MASTER" implies the owner priority 255,
 * which is imported as 254; otherwise it is 100.
 */
static void apply_default_priority(struct import_source_file *source, struct import_router *router,
                                   const struct keepalived_statement *instance)
{
    if (router->priority.text != NULL)
        return;
    router->is_address_owner = router->is_initial_state_master;
    router->original_priority =
        router->is_initial_state_master ? PRIORITY_ADDRESS_OWNER : PRIORITY_DEFAULT;
    router->priority =
        (struct import_value){router->is_initial_state_master ? "254" : "100", router->loc};
    if (router->is_initial_state_master)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, instance,
            "imported with priority 254; keepalived uses 255 (the address owner) for \"state "
            "MASTER\" without a priority; set 255 to keep that");
}

/* Fills in missing values from global_defs, or else from keepalived's defaults. */
static void apply_defaults(struct import_source_file *source, struct import_router *router,
                           const struct keepalived_statement *instance)
{
    const struct import_value *const globals = source->global_defaults.values;
    struct import_value *const values = router->values;

    if (values[IMPORT_SETTING_VRRP_VERSION].text == NULL && router->has_ipv6)
        values[IMPORT_SETTING_VRRP_VERSION] =
            (struct import_value){"3", globals[IMPORT_SETTING_VRRP_VERSION].text
                                           ? globals[IMPORT_SETTING_VRRP_VERSION].loc
                                           : router->loc};
    for (size_t key = 0; key < IMPORT_SETTING_COUNT; key++)
        if (values[key].text == NULL && globals[key].text != NULL)
            values[key] = globals[key];
    if (values[IMPORT_SETTING_VRRP_VERSION].text == NULL)
        values[IMPORT_SETTING_VRRP_VERSION] = (struct import_value){"2", router->loc};
    if (values[IMPORT_SETTING_PREEMPT].text == NULL)
        values[IMPORT_SETTING_PREEMPT] = (struct import_value){"true", router->loc};
    apply_default_priority(source, router, instance);
}

/* Rounds the advert interval: VRRPv2 uses seconds and VRRPv3 centiseconds. */
static void round_advert_interval(struct import_source_file *source, struct import_router *router,
                                  const struct keepalived_statement *instance)
{
    struct import_value *const value = &router->values[IMPORT_SETTING_ADVERT_INTERVAL];
    const bool uses_whole_seconds =
        strcmp(router->values[IMPORT_SETTING_VRRP_VERSION].text, "2") == 0;
    const int64_t resolution_us = uses_whole_seconds ? US_PER_S : US_PER_CENTISECOND;
    const int64_t configured_interval_us =
        router->advert_interval_us > 0 ? router->advert_interval_us : US_PER_S;
    int64_t interval_us =
        (configured_interval_us + resolution_us / 2) / resolution_us * resolution_us;

    if (interval_us == 0)
        interval_us = resolution_us;
    if (interval_us != configured_interval_us)
        keepalived_diag_add(
            source->diags, KEEPALIVED_DIAG_SETTING_CHANGED, value->loc, "advert_int",
            uses_whole_seconds ? "rounded to whole seconds, which VRRP version 2 requires"
                               : "rounded to a multiple of 10ms");
    if (interval_us * 1000 > VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS)
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
                             "advert_int must be at most 40s");
    if (value->loc.file == NULL)
        value->loc = router->loc;
    value->text = import_model_format_duration(source->arena, interval_us);
}

/*
 * Reports each virtual_ipaddress_excluded address as not imported. regha would list the address in
 * its adverts, and a keepalived peer drops adverts whose address list differs from its own.
 */
static void report_excluded_addresses(struct import_source_file *source,
                                      const struct import_router *router)
{
    for (const struct import_list_item *item = router->excluded_addresses.first; item;
         item = item->next)
        keepalived_diag_add(
            source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, item->loc, item->text,
            (strchr(item->text, ':') != NULL) != router->has_ipv6
                ? "this excluded address is not imported, because a keepalived instance "
                  "advertises only one address family; add it to the addresses list in "
                  "regha.conf after the migration"
                : "this excluded address is not imported, because regha advertises all VIPs "
                  "and keepalived would drop those advertisements; move it to "
                  "virtual_ipaddress in every keepalived.conf, or add it after the migration");
}

/*
 * RFC 9568 section 7.1 requires receivers to check for TTL 255. keepalived sends unicast adverts
 * with TTL 255 over IPv4, but with the host's default hop limit over IPv6.
 */
static void check_unicast_ttl(struct import_source_file *source, const struct import_router *router,
                              const struct keepalived_statement *instance)
{
    if (router->unicast_peers.count == 0 || router->unicast_ttl == REQUIRED_TTL)
        return;
    if (router->unicast_ttl == 0 && router->has_ipv6)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
            "keepalived sends IPv6 unicast with the host's hop limit (usually 64), which "
            "regha drops: set unicast_ttl 255 in every keepalived.conf before you "
            "migrate, to avoid a split brain");
    if (router->unicast_ttl != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
            "regha drops advertisements unless unicast_ttl is 255: change it in every "
            "keepalived.conf before you migrate, to avoid a split brain");
}

/* keepalived ignores nopreempt and preempt_delay if they conflict with other settings. */
static void check_preempt_conflicts(struct import_source_file *source, struct import_router *router,
                                    const struct keepalived_statement *instance, bool is_strict)
{
    const bool starts_as_master = router->has_initial_state && !is_strict
                                      ? router->is_initial_state_master
                                      : router->is_address_owner;
    struct import_value *const preempt = &router->values[IMPORT_SETTING_PREEMPT];
    struct import_value *const preempt_delay = &router->values[IMPORT_SETTING_PREEMPT_DELAY];

    if ((starts_as_master || router->is_address_owner) &&
        keepalived_diag_streq(preempt->text, "false")) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, instance,
            "imported with preempt = true, because keepalived ignores nopreempt with "
            "\"state MASTER\" or priority 255");
        preempt->text = "true";
    }
    if (preempt_delay->text == NULL ||
        !(starts_as_master || is_strict || keepalived_diag_streq(preempt->text, "false")))
        return;
    keepalived_diag_add(source->diags, KEEPALIVED_DIAG_SETTING_DROPPED, preempt_delay->loc,
                        "preempt_delay",
                        "ignored, as keepalived does with \"state MASTER\", with nopreempt and in "
                        "strict mode");
    *preempt_delay = (struct import_value){0};
}

/*
 * Checks the settings of a vrrp_instance for conflicts and omissions. For example, keepalived
 * ignores a password with VRRPv3.
 */
static void check_instance_settings(struct import_source_file *source, struct import_router *router,
                                    const struct keepalived_statement *instance)
{
    struct import_value *const password = &router->values[IMPORT_SETTING_VRRPV2_PASSWORD];
    const bool is_strict =
        router->has_strict_mode_setting ? router->is_strict_mode : source->is_strict_mode;

    if (password->text != NULL && is_strict) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, instance,
            "the password is ignored, because keepalived 2 sends none in strict mode; if your "
            "keepalived does send one, \"reghactl show errors\" counts authentication errors");
        password->text = NULL;
    }
    check_preempt_conflicts(source, router, instance, is_strict);
    if (router->required_probes.count > 0 &&
        router->notify_scripts[IMPORT_NOTIFY_STATE_FAULT].text != NULL)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, instance,
            "notify_fault runs only when the link is lost; if a check fails, the node "
            "becomes a Backup and notify_backup runs");
    round_advert_interval(source, router, instance);
    report_excluded_addresses(source, router);
    check_unicast_ttl(source, router, instance);
    if (password->text != NULL &&
        strcmp(router->values[IMPORT_SETTING_VRRP_VERSION].text, "2") != 0) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, instance,
            "authentication is ignored, as in keepalived, because VRRP version 3 has none");
        password->text = NULL;
    }
    if (router->values[IMPORT_SETTING_INTERFACE].text == NULL && router->unicast_peers.count == 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
            "has no interface, so keepalived would not start: check that this is the "
            "right file and that the node name matches its @ lines; by default regha "
            "uses the interface whose subnet contains the first VIP");
    if (router->vrid.text == NULL)
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
                             "has no virtual_router_id");
    if (router->has_ipv6 && strcmp(router->values[IMPORT_SETTING_VRRP_VERSION].text, "2") == 0)
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
                             "VRRP version 2 does not support IPv6; set version 3");
    if (router->addresses.count == 0)
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
                             "has no virtual IP address");
    if (router->addresses.count > VRRP_PARAMS_ADDRESSES_MAX)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, instance,
            "has more than 20 addresses; split it into two virtual routers after the "
            "migration");
}

void import_resolve_instance_settings(struct import_source_file *source,
                                      struct import_router *router,
                                      const struct keepalived_statement *instance)
{
    apply_defaults(source, router, instance);
    check_instance_settings(source, router, instance);
}

/*
 * keepalived ignores tracked scripts with a weight at priority 255 and in sync groups. They are
 * still imported as required probes, because the operator evidently meant them to take effect.
 */
void import_resolve_report_ignored_weights(struct import_source_file *source)
{
    for (const struct import_router *router = source->routers; router; router = router->next) {
        const bool group_ignores_weights = router->values[IMPORT_SETTING_SYNC_GROUP].text != NULL &&
                                           !router->has_sync_group_tracking_weight;
        for (const struct import_list_item *item = router->weighted_scripts.first;
             item != NULL && (router->is_address_owner || group_ignores_weights); item = item->next)
            keepalived_diag_add(
                source->diags, KEEPALIVED_DIAG_SETTING_CHANGED, item->loc, item->text,
                "imported as a required probe, although keepalived ignores a script with a "
                "weight at priority 255 or in a vrrp_sync_group");
    }
}
