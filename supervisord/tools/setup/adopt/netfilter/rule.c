/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/netfilter/rule.h"

#include "base/macro.h"

/* A value follows the phrase. */
struct selector {
    const char *phrase;
    enum setup_match_field field;
    uint8_t family; /* That the phrase implies, or 0. */
};

static const struct selector iptables_selectors[] = {
    {"-s", SETUP_FIELD_SOURCE, 0},
    {"--ctorigsrc", SETUP_FIELD_SOURCE, 0},
    {"-d", SETUP_FIELD_DESTINATION, 0},
    {"--ctorigdst", SETUP_FIELD_ORIGINAL_DESTINATION, 0},
    {"--dst-type", SETUP_FIELD_DESTINATION_TYPE, 0},
    {"--dport", SETUP_FIELD_PORT, 0},
    {"--dports", SETUP_FIELD_PORT, 0},
    {"--ctorigdstport", SETUP_FIELD_ORIGINAL_PORT, 0},
    {"-i", SETUP_FIELD_INPUT, 0},
    {"-o", SETUP_FIELD_OUTPUT, 0},
    {"-p", SETUP_FIELD_PROTOCOL, 0},
    {"--state", SETUP_FIELD_STATE, 0},
    {"--ctstate", SETUP_FIELD_STATE, 0},
    {"--ctdir", SETUP_FIELD_DIRECTION, 0},
    {"--rt-type", SETUP_FIELD_ABSENT, 0},
    {"-m", SETUP_FIELD_IRRELEVANT, 0},
    {"--comment", SETUP_FIELD_IRRELEVANT, 0},
    {.phrase = NULL},
};

static const struct selector nftables_selectors[] = {
    {"ip saddr", SETUP_FIELD_SOURCE, AF_INET},
    {"ip6 saddr", SETUP_FIELD_SOURCE, AF_INET6},
    {"ip daddr", SETUP_FIELD_DESTINATION, AF_INET},
    {"ip6 daddr", SETUP_FIELD_DESTINATION, AF_INET6},
    {"ct original ip daddr", SETUP_FIELD_ORIGINAL_DESTINATION, AF_INET},
    {"ct original ip6 daddr", SETUP_FIELD_ORIGINAL_DESTINATION, AF_INET6},
    {"fib daddr type", SETUP_FIELD_DESTINATION_TYPE, 0},
    {"tcp dport", SETUP_FIELD_PORT, 0},
    {"th dport", SETUP_FIELD_PORT, 0},
    {"ct original proto-dst", SETUP_FIELD_ORIGINAL_PORT, 0},
    {"iif", SETUP_FIELD_INPUT, 0},
    {"iifname", SETUP_FIELD_INPUT, 0},
    {"oif", SETUP_FIELD_OUTPUT, 0},
    {"oifname", SETUP_FIELD_OUTPUT, 0},
    {"meta nfproto", SETUP_FIELD_FAMILY, 0},
    {"meta l4proto", SETUP_FIELD_PROTOCOL, 0},
    {"ip protocol", SETUP_FIELD_PROTOCOL, AF_INET},
    {"ip6 nexthdr", SETUP_FIELD_PROTOCOL, AF_INET6},
    {"ct state", SETUP_FIELD_STATE, 0},
    {"ct status", SETUP_FIELD_STATE, 0},
    {"ct direction", SETUP_FIELD_DIRECTION, 0},
    {"udp", SETUP_FIELD_ABSENT, 0},
    {"icmp", SETUP_FIELD_ABSENT, 0},
    {"icmpv6", SETUP_FIELD_ABSENT, 0},
    {"comment", SETUP_FIELD_IRRELEVANT, 0},
    {"log prefix", SETUP_FIELD_IRRELEVANT, 0},
    {.phrase = NULL},
};

static const struct {
    const char *words;
    enum setup_rule_action action;
} actions[] = {
    {"ACCEPT accept", SETUP_RULE_ACCEPT},
    {"DROP REJECT drop reject", SETUP_RULE_REFUSE},
    {"RETURN return", SETUP_RULE_RETURN},
    {"jump", SETUP_RULE_JUMP},
    {"goto", SETUP_RULE_GOTO},
    {"DNAT dnat", SETUP_RULE_DNAT},
    {"queue vmap redirect tproxy synproxy fwd target #", SETUP_RULE_UNKNOWN},
};

static enum setup_rule_action find_action(struct setup_span word)
{
    for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
        if (setup_span_is_one_of(word, actions[i].words))
            return actions[i].action;
    return SETUP_RULE_CONTINUE;
}

static const struct selector *take_selector(struct setup_span *line, const struct selector *list)
{
    for (; list->phrase; list++)
        if (setup_span_skip(line, list->phrase))
            return list;
    return NULL;
}

static void add_condition(struct setup_rule *rule, const struct selector *selector,
                          enum setup_match match, bool is_negated)
{
    const bool is_source = selector && selector->field == SETUP_FIELD_SOURCE;
    enum setup_match *result = is_source ? &rule->source_match : &rule->other_match;

    if (is_negated && match != SETUP_MATCH_MAYBE)
        match = match == SETUP_MATCH_YES ? SETUP_MATCH_NO : SETUP_MATCH_YES;
    *result = MIN(*result, match);
    rule->has_source |= is_source;
}

static enum setup_match take_tcp_flags(struct setup_span *line)
{
    const bool examines_syn = setup_span_contains(setup_span_take_word(line), "SYN");

    return setup_span_is_one_of(setup_span_take_word(line), examines_syn ? "SYN" : "NONE")
               ? SETUP_MATCH_YES
               : SETUP_MATCH_NO;
}

static void read_iptables_target(struct setup_rule *rule, struct setup_span line, bool is_goto)
{
    rule->target = setup_span_take_word(&line);
    if (setup_span_is_one_of(rule->target, "ACCEPT DROP REJECT RETURN DNAT"))
        rule->action = find_action(rule->target);
    else if (!setup_span_is_one_of(rule->target,
                                   "LOG NFLOG MARK CONNMARK TCPMSS CHECKSUM DSCP TOS TRACE"))
        rule->action = is_goto ? SETUP_RULE_GOTO : SETUP_RULE_JUMP;
    if (setup_span_skip(&line, "--to-destination"))
        rule->target = setup_span_take_word(&line);
}

struct setup_rule setup_rule_apply_iptables(struct setup_span line,
                                            const struct setup_match_packet *packet)
{
    struct setup_rule rule = {.source_match = SETUP_MATCH_YES, .other_match = SETUP_MATCH_YES};

    while (line.length > 0) {
        const bool is_negated = setup_span_skip(&line, "!");
        const struct selector *selector = take_selector(&line, iptables_selectors);
        const struct setup_span word = setup_span_take_word(&line);
        enum setup_match match = SETUP_MATCH_MAYBE;

        if (selector) {
            match = setup_match_compare(packet, selector->field, word);
        } else if (setup_span_is_one_of(word, "--tcp-flags")) {
            match = take_tcp_flags(&line);
        } else if (setup_span_is_one_of(word, "-j -g")) {
            read_iptables_target(&rule, line, setup_span_is_one_of(word, "-g"));
            break;
        }
        add_condition(&rule, selector, match, is_negated);
    }
    return rule;
}

/* Returns the elements of "{ ... }" or "@name", or the value itself. */
static struct setup_span get_elements(struct setup_span value, struct setup_span table)
{
    if (value.length == 0 || value.start[0] != '@')
        return setup_span_unwrap(value);
    const struct setup_span name = {value.start + 1, value.length - 1};
    const struct setup_span set = setup_span_find_block(table, "set map", name);
    if (!set.start)
        return value;
    const struct setup_span elements =
        setup_span_find_block(set, "elements", setup_span_from_string("="));
    return elements.start ? elements : setup_span_from_string("");
}

/* Removes one word, or a verdict with its target. */
static void take_nftables_verdict(struct setup_rule *rule, struct setup_span *line)
{
    rule->action = find_action(setup_span_take_word(line));
    if (rule->action == SETUP_RULE_CONTINUE)
        return;
    do
        rule->target = setup_span_take_word(line);
    while (rule->action == SETUP_RULE_DNAT && setup_span_is_one_of(rule->target, "ip ip6 to"));
}

static void apply_verdict_map(struct setup_rule *rule, enum setup_match_field field,
                              struct setup_span elements, const struct setup_match_packet *packet)
{
    rule->has_source |= field == SETUP_FIELD_SOURCE;
    while (elements.length > 0 && rule->action != SETUP_RULE_UNKNOWN) {
        struct setup_span element = setup_span_take_until(&elements, ',');
        const enum setup_match match =
            setup_match_compare(packet, field, setup_span_take_word(&element));

        if (match == SETUP_MATCH_MAYBE || !setup_span_skip(&element, ":"))
            rule->action = SETUP_RULE_UNKNOWN;
        else if (match == SETUP_MATCH_YES)
            take_nftables_verdict(rule, &element);
    }
}

static void take_nftables_condition(struct setup_rule *rule, const struct selector *selector,
                                    struct setup_span *line, struct setup_span table,
                                    const struct setup_match_packet *packet)
{
    const bool is_map = setup_span_skip(line, "vmap");
    const bool is_negated = setup_span_skip(line, "!=");
    const struct setup_span values = get_elements(setup_span_take_word(line), table);

    if (selector->family != 0 && selector->family != packet->source.family)
        rule->other_match = SETUP_MATCH_NO;
    else if (is_map)
        apply_verdict_map(rule, selector->field, values, packet);
    else
        add_condition(rule, selector, setup_match_compare(packet, selector->field, values),
                      is_negated);
}

struct setup_rule setup_rule_apply_nftables(struct setup_span line, struct setup_span table,
                                            const struct setup_match_packet *packet)
{
    struct setup_rule rule = {.source_match = SETUP_MATCH_YES, .other_match = SETUP_MATCH_YES};
    bool is_understood = true;

    while (line.length > 0 && rule.action == SETUP_RULE_CONTINUE) {
        /* After an unknown word, a selector may be part of a longer expression, as in "ct reply ip saddr". */
        const struct selector *selector =
            is_understood ? take_selector(&line, nftables_selectors) : NULL;

        if (selector) {
            take_nftables_condition(&rule, selector, &line, table, packet);
        } else if (setup_span_skip(&line, "fib saddr . mark . iif oif missing") ||
                   setup_span_skip(&line, "fib saddr . iif oif missing")) {
            rule.other_match = SETUP_MATCH_NO; /* Only a forged source has no route back. */
        } else if (!setup_span_skip(&line, "counter") && !setup_span_skip(&line, "log")) {
            take_nftables_verdict(&rule, &line);
            is_understood &= rule.action != SETUP_RULE_CONTINUE;
        }
    }
    if (!is_understood)
        add_condition(&rule, NULL, SETUP_MATCH_MAYBE, false);
    return rule;
}
