/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/netfilter/walk.h"

#include <stdlib.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "supervisord/tools/setup/adopt/netfilter/rule.h"

#define UNKNOWN       (SETUP_WALK_ADMITTED | SETUP_WALK_REFUSED)
#define RETURNED      4u
#define DEPTH_MAX     16 /* NFT_JUMP_STACK_SIZE */
#define DNAT_PRIORITY (-100)

enum stage { STAGE_BEFORE_NAT, STAGE_NAT, STAGE_AFTER_NAT, STAGE_NONE };

struct position {
    struct setup_walk *walk;
    struct setup_match_packet packet;
    unsigned outcomes; /* Of the base chains so far. */
    enum stage stage;
    bool is_nftables;
    struct setup_span table;
    int depth;
};

static unsigned walk_chain(struct position *position, struct setup_span name);

static void note_rule(const struct position *position, const char *origin, struct setup_span chain,
                      struct setup_span rule)
{
    char line[256];

    strbuf_format_message(line, sizeof(line), "    %s %.*s: %.*s\n", origin, (int)chain.length,
                          chain.start, (int)MIN(rule.length, 2 * sizeof(line)), rule.start);
    if (!strstr(position->walk->rules->data, line))
        strbuf_add(position->walk->rules, line);
}

static const char *get_program(const struct position *position)
{
    if (position->is_nftables)
        return "nftables";
    return position->packet.source.family == AF_INET6 ? "ip6tables" : "iptables";
}

/* `target` is "10.0.0.2:5000" or "[fd00::2]:5000". */
static bool translate(struct position *position, struct setup_span target)
{
    const struct setup_walk *walk = position->walk;
    struct setup_match_endpoint container;
    struct setup_span host;
    char text[ADDRESS_TEXT_BYTES];

    if (setup_span_contains(target, "[")) {
        setup_span_take_until(&target, '[');
        host = setup_span_take_until(&target, ']');
        setup_span_take_until(&target, ':');
    } else {
        host = setup_span_take_until(&target, ':');
    }
    container.port = url_parse_port(target.start, target.length);
    if (container.port == 0 || !setup_span_copy(host, text, sizeof(text)) ||
        address_parse(text, &container.address) < 0)
        return false;
    container.interface = walk->find_bridge(walk->context, &container.address);
    if (!container.interface && container.port != walk->container_port)
        return false;
    position->packet.container = container;
    return true;
}

static unsigned run_action(struct position *position, const struct setup_rule *rule,
                           bool is_certain)
{
    switch (rule->action) {
    case SETUP_RULE_ACCEPT:
        return SETUP_WALK_ADMITTED;
    case SETUP_RULE_REFUSE:
        return SETUP_WALK_REFUSED;
    case SETUP_RULE_CONTINUE:
    case SETUP_RULE_RETURN:
        return RETURNED;
    case SETUP_RULE_JUMP:
    case SETUP_RULE_GOTO:
        return walk_chain(position, rule->target);
    case SETUP_RULE_DNAT:
        return is_certain && translate(position, rule->target) ? SETUP_WALK_ADMITTED : UNKNOWN;
    case SETUP_RULE_UNKNOWN:
        break;
    }
    return UNKNOWN;
}

static struct setup_rule apply_rule(const struct position *position, struct setup_span line)
{
    struct setup_match_networks *sources = position->packet.sources;
    const size_t source_count = sources->count;
    const bool was_incomplete = sources->is_incomplete;
    const struct setup_rule rule =
        position->is_nftables ? setup_rule_apply_nftables(line, position->table, &position->packet)
                              : setup_rule_apply_iptables(line, &position->packet);

    /* The sources of a rule for other traffic need no walk of their own. */
    if (rule.other_match == SETUP_MATCH_NO) {
        sources->count = source_count;
        sources->is_incomplete = was_incomplete;
    }
    return rule;
}

/* Adds the rule's outcomes. Returns true if the packet may reach the next rule. */
static bool walk_rule(struct position *position, struct setup_span chain, struct setup_span line,
                      unsigned *outcomes)
{
    const struct setup_rule rule = apply_rule(position, line);
    const enum setup_match match = MIN(rule.source_match, rule.other_match);

    if (match == SETUP_MATCH_NO || rule.action == SETUP_RULE_CONTINUE)
        return true;
    const unsigned result = run_action(position, &rule, match == SETUP_MATCH_YES);
    const bool is_jump = rule.action == SETUP_RULE_JUMP;
    const bool is_selective = rule.has_source || match == SETUP_MATCH_MAYBE;
    const bool has_no_effect = is_jump && result == RETURNED;
    const bool has_chain = is_jump || rule.action == SETUP_RULE_GOTO;

    if ((is_selective && !has_no_effect) || (!has_chain && (result & SETUP_WALK_REFUSED)))
        note_rule(position, get_program(position), chain, line);
    *outcomes |= is_jump ? result & ~RETURNED : result;
    return match == SETUP_MATCH_MAYBE || (is_jump && (result & RETURNED));
}

/* Returns what follows ":CHAIN" in a table of iptables; `start` is NULL without that chain. */
static struct setup_span find_iptables_chain(struct setup_span table, struct setup_span name)
{
    while (table.length > 0 && table.start[0] == ':') {
        setup_span_take_until(&table, ':');
        if (setup_span_equals(setup_span_take_word(&table), name))
            return table;
        setup_span_take_until(&table, '\n');
    }
    return (struct setup_span){.start = NULL};
}

static unsigned walk_chain(struct position *position, struct setup_span name)
{
    struct setup_walk *walk = position->walk;
    struct setup_span lines = {.start = NULL};
    unsigned outcomes = 0;
    bool goes_on = true;

    if (position->depth <= DEPTH_MAX && walk->budget_bytes > position->table.length) {
        walk->budget_bytes -= position->table.length;
        lines = position->is_nftables ? setup_span_find_block(position->table, "chain", name)
                                      : find_iptables_chain(position->table, name);
    }
    if (!lines.start) {
        note_rule(position, get_program(position), name,
                  setup_span_from_string("cannot be evaluated"));
        return UNKNOWN;
    }
    position->depth++;
    while (goes_on && lines.length > 0) {
        struct setup_span line = setup_span_take_until(&lines, '\n');

        if (position->is_nftables ||
            (setup_span_skip(&line, "-A") && setup_span_equals(setup_span_take_word(&line), name)))
            goes_on = walk_rule(position, name, line, &outcomes);
    }
    position->depth--;
    return goes_on ? outcomes | RETURNED : outcomes;
}

/* A packet must pass every filter. */
static void add_filter(struct position *position, unsigned outcomes)
{
    if (position->outcomes & SETUP_WALK_ADMITTED)
        position->outcomes = (position->outcomes & SETUP_WALK_REFUSED) | outcomes;
}

static void walk_base_chain(struct position *position, struct setup_span name, bool drops)
{
    unsigned outcomes = walk_chain(position, name);

    if (outcomes & RETURNED)
        outcomes |= drops ? SETUP_WALK_REFUSED : SETUP_WALK_ADMITTED;
    if ((outcomes & RETURNED) && drops)
        note_rule(position, get_program(position), name, setup_span_from_string("policy drop"));
    add_filter(position, outcomes & ~RETURNED);
}

static void walk_iptables(struct position *position, const char *listing)
{
    const char *last_hook = position->packet.is_translated ? "FORWARD" : "INPUT";
    const bool is_routed = position->stage == STAGE_AFTER_NAT;
    const struct setup_span hook = setup_span_from_string(is_routed ? last_hook : "PREROUTING");

    position->is_nftables = false;
    for (const char *end; (end = strstr(listing, "\nCOMMIT\n")); listing = end + 1) {
        position->table = (struct setup_span){listing, (size_t)(end - listing)};
        setup_span_take_until(&position->table, '*');
        const struct setup_span name = setup_span_take_until(&position->table, '\n');
        struct setup_span policy = find_iptables_chain(position->table, hook);

        if (policy.start && setup_span_is_one_of(name, "nat") == (position->stage == STAGE_NAT))
            walk_base_chain(position, hook, setup_span_skip(&policy, "DROP"));
    }
}

/* `header` is as in "filter hook input priority filter + 10; policy accept;". */
static enum stage get_stage(const struct position *position, struct setup_span header)
{
    char priority[16];

    if (setup_span_skip(&header, "nat hook prerouting"))
        return STAGE_NAT;
    if (!setup_span_skip(&header, "filter hook"))
        return STAGE_NONE;
    if (setup_span_skip(&header, position->packet.is_translated ? "forward" : "input"))
        return STAGE_AFTER_NAT;
    if (setup_span_skip(&header, "ingress"))
        return STAGE_BEFORE_NAT;
    if (!setup_span_skip(&header, "prerouting priority"))
        return STAGE_NONE;
    if (!setup_span_copy(setup_span_take_until(&header, ';'), priority, sizeof(priority)))
        return STAGE_AFTER_NAT;
    return string_has_prefix(priority, "raw") || string_has_prefix(priority, "mangle") ||
                   string_has_prefix(priority, "dstnat -") ||
                   strtol(priority, NULL, 10) < DNAT_PRIORITY
               ? STAGE_BEFORE_NAT
               : STAGE_AFTER_NAT;
}

static void walk_nftables_table(struct position *position, bool is_listed_by_iptables)
{
    struct setup_span chain = setup_span_from_string("");

    for (struct setup_span lines = position->table; lines.length > 0;) {
        struct setup_span line = setup_span_take_until(&lines, '\n');

        if (setup_span_skip(&line, "chain"))
            chain = setup_span_take_word(&line);
        if (is_listed_by_iptables && setup_span_is_one_of(chain, "PREROUTING INPUT FORWARD"))
            continue;
        if (setup_span_skip(&line, "type") && get_stage(position, line) == position->stage)
            walk_base_chain(position, chain, setup_span_contains(line, "policy drop"));
    }
}

static void walk_nftables(struct position *position)
{
    const char *own_family = position->packet.source.family == AF_INET6 ? "ip6" : "ip";
    struct setup_span rest = setup_span_from_string(position->walk->nftables);
    char heading[32];

    position->is_nftables = true;
    while (rest.length > 0) {
        if (!setup_span_skip(&rest, "table")) {
            setup_span_take_until(&rest, '\n');
            continue;
        }
        const struct setup_span family = setup_span_take_word(&rest);
        const struct setup_span name = setup_span_take_word(&rest);

        position->table = setup_span_unwrap(setup_span_take_word(&rest));
        strbuf_format_message(heading, sizeof(heading), "\n*%.*s\n", (int)name.length, name.start);
        if (string_has_prefix(name.start, "regha"))
            continue;
        if (setup_span_is_one_of(family, own_family))
            walk_nftables_table(position, strstr(position->walk->iptables, heading) != NULL);
        else if (setup_span_is_one_of(family, "inet netdev bridge"))
            walk_nftables_table(position, false);
    }
}

static enum setup_match match_unit_list(const struct position *position, const char *key)
{
    enum setup_match result = SETUP_MATCH_NO;

    for (struct setup_span rest = setup_span_from_string(position->walk->units); rest.length > 0;) {
        struct setup_span line = setup_span_take_until(&rest, '\n');
        const struct setup_span name = setup_span_take_until(&line, '=');

        if (!setup_span_is_one_of(name, key) || line.length == 0)
            continue;
        note_rule(position, "systemd", name, line);
        while (line.length > 0) {
            const enum setup_match match = setup_match_compare(
                &position->packet, SETUP_FIELD_SOURCE, setup_span_take_word(&line));

            result = MAX(result, match);
        }
    }
    return result;
}

/* See IPAddressAllow in systemd.resource-control(5). */
static void walk_units(struct position *position)
{
    if (match_unit_list(position, "IPAddressDeny") != SETUP_MATCH_NO &&
        match_unit_list(position, "IPAddressAllow") != SETUP_MATCH_YES)
        add_filter(position, SETUP_WALK_REFUSED);
}

unsigned setup_walk_run(struct setup_walk *walk, struct setup_match_packet packet)
{
    struct position position = {.walk = walk, .packet = packet, .outcomes = SETUP_WALK_ADMITTED};

    for (position.stage = STAGE_BEFORE_NAT; position.stage < STAGE_NONE; position.stage++) {
        position.packet.is_translated = position.packet.container.port != 0;
        walk_iptables(&position, walk->iptables);
        walk_iptables(&position, walk->legacy_iptables);
        walk_nftables(&position);
    }
    walk_units(&position);
    return position.outcomes;
}
