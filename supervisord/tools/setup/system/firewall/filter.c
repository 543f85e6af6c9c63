/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/filter.h"

#include <string.h>

#include "base/net/url.h"
#include "base/strbuf.h"

#define TEXT_BYTES SETUP_FILTER_TEXT_BYTES
#define DIGITS     "0123456789"

/* An empty text matches everything. */
struct filter {
    bool allows, denies; /* A rate limit does both. */
    bool has_condition;  /* Such as an interface or a destination. */
    char source[TEXT_BYTES], ports[TEXT_BYTES], protocol[TEXT_BYTES], profile[TEXT_BYTES];
};

static bool is_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

/* Splits at blanks and "=", and removes quotes. Returns false at the end of the line. */
static bool read_word(const char **line, char ret_word[TEXT_BYTES])
{
    const char *start = *line + strspn(*line, " \t=");
    const bool is_quoted = *start == '\'' || *start == '"';
    struct strbuf word = strbuf_from_buffer(ret_word, TEXT_BYTES);

    start += is_quoted;
    const size_t length = strcspn(start, is_quoted ? "'\"\n" : " =\n");
    strbuf_add_bytes(&word, start, length);
    *line = start + length;
    if (**line == '\'' || **line == '"')
        (*line)++;
    return length > 0;
}

static const char *skip_line(const char *text)
{
    text += strcspn(text, "\n");
    return *text == '\n' ? text + 1 : text;
}

static int read_port(const char **text)
{
    const char *start = *text;

    *text += strspn(start, DIGITS);
    return url_parse_port(start, (size_t)(*text - start));
}

static bool has_ports(const char *list, const struct setup_filter_query *query)
{
    while (*list != '\0') {
        const char *suffix = list + strcspn(list, "/|");
        const bool has_protocol =
            *suffix != '/' || strncmp(suffix + 1, query->protocol, strlen("tcp")) == 0;
        const int first = read_port(&list);
        int last = first;

        if (*list == ':' || *list == '-') {
            list++;
            last = read_port(&list);
        }
        if (has_protocol && first <= query->port && query->last_port <= last)
            return true;
        list += strcspn(list, ",|");
        list += strspn(list, ",| ");
    }
    return false;
}

static bool is_node(const char *source, const struct settings *settings)
{
    struct address address;

    if (strchr(source, '/') || address_parse(source, &address) < 0)
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if (address_is_same(&settings->nodes[i].address, &address))
            return true;
    return false;
}

/* `line` begins with the action. Returns false if the rule is not for connections to this machine. */
static bool parse_ufw_rule(const char *line, struct filter *filter)
{
    char word[TEXT_BYTES];
    bool is_destination = false;

    if (!read_word(&line, word) || is_equal(word, "route"))
        return false;
    filter->denies = !is_equal(word, "allow");
    filter->allows = !filter->denies || is_equal(word, "limit");
    while (read_word(&line, word) && !is_equal(word, "comment")) {
        if (is_equal(word, "out"))
            return false;
        if (is_equal(word, "from")) {
            if (read_word(&line, filter->source) && is_equal(filter->source, "any"))
                filter->source[0] = '\0';
        } else if (is_equal(word, "to")) {
            is_destination = read_word(&line, word);
            if (string_has_prefix(word, "224.") || string_has_prefix(word, "ff02:"))
                return false;
            filter->has_condition |= !is_equal(word, "any");
        } else if (is_equal(word, "proto")) {
            read_word(&line, filter->protocol);
        } else if (is_destination && is_equal(word, "port")) {
            read_word(&line, filter->ports);
        } else if (is_destination && is_equal(word, "app")) {
            read_word(&line, filter->profile);
        } else if (is_equal(word, "on") || is_equal(word, "port") || is_equal(word, "app")) {
            filter->has_condition |= read_word(&line, word);
        } else if (!is_equal(word, "in") && !is_equal(word, "log") && !is_equal(word, "log-all")) {
            const bool is_number = strspn(word, DIGITS ",:") == strcspn(word, "/");

            memcpy(is_number ? filter->ports : filter->profile, word, TEXT_BYTES);
        }
    }
    return true;
}

/* Reads the value if `*line` continues with `key`. */
static bool read_attribute(const char **line, const char *key, char ret_value[TEXT_BYTES])
{
    if (!string_has_prefix(*line, key))
        return false;
    *line += strlen(key);
    return read_word(line, ret_value);
}

/* `line` is what follows "rule"; see firewalld.richlanguage(5). */
static void parse_rich_rule(const char *line, struct filter *filter)
{
    char word[TEXT_BYTES], family[TEXT_BYTES] = "";

    for (;;) {
        if (read_attribute(&line, " family=", family) ||
            read_attribute(&line, " source address=", filter->source) ||
            read_attribute(&line, " port port=", filter->ports) ||
            read_attribute(&line, " protocol=", filter->protocol) ||
            read_attribute(&line, " service name=", filter->profile))
            continue;
        if (!read_word(&line, word))
            break;
        if (is_equal(word, "accept"))
            filter->allows = true;
        else if (is_equal(word, "reject") || is_equal(word, "drop"))
            filter->denies = true;
        else
            filter->has_condition = true;
    }
    filter->has_condition |= family[0] != '\0' && filter->source[0] == '\0';
}

static bool is_own_node_rule(const struct filter *filter, const char *own_rules)
{
    if (!own_rules || filter->source[0] == '\0' || filter->denies || filter->has_condition)
        return false;
    for (const char *line = own_rules; *line != '\0'; line = skip_line(line)) {
        const char *quote = line + strcspn(line, "'\n");
        struct filter own = {.allows = false};

        if (string_has_prefix(line, "ufw "))
            parse_ufw_rule(line + strlen("ufw "), &own);
        else if (string_has_prefix(quote, "'rule "))
            parse_rich_rule(quote + strlen("'rule"), &own);
        if (is_equal(own.source, filter->source) && is_equal(own.ports, filter->ports))
            return true;
    }
    return false;
}

static bool concerns_clients(const struct filter *filter, const struct setup_filter_query *query)
{
    const bool denies_everyone =
        !filter->allows && !filter->has_condition && filter->source[0] == '\0';

    if (query->is_behind_proxy && (denies_everyone || is_node(filter->source, query->settings)))
        return false;
    return !is_own_node_rule(filter, query->own_rules);
}

static void evaluate_for_node(const struct filter *filter, const struct address *node,
                              struct setup_filter_result *result)
{
    struct address network;
    bool denies = false;

    if (filter->source[0] == '\0') {
        denies = filter->denies && filter->ports[0] != '\0';
    } else if (address_parse(filter->source, &network) == 0 &&
               address_network_contains(&network, node)) {
        result->is_open |= filter->allows && !filter->has_condition && !result->is_blocked;
        denies = filter->denies;
    }
    result->is_denied |= denies;
    result->is_blocked |= denies && !filter->allows && !filter->has_condition;
}

static void add_source(const struct filter *filter, const struct setup_filter_query *query,
                       struct setup_filter_result *result)
{
    if (!filter->allows || is_node(filter->source, query->settings))
        return;
    if (result->is_denied || filter->has_condition ||
        result->source_count == SETUP_FILTER_SOURCES_MAX ||
        address_parse(filter->source, &result->sources[result->source_count]) < 0)
        result->admits_others = true;
    else
        result->source_count++;
}

static void evaluate(struct filter *filter, const struct setup_filter_query *query,
                     struct setup_filter_result *result)
{
    if (filter->profile[0] != '\0' && !query->read_profile(filter->profile, filter->ports)) {
        filter->ports[0] = '\0';
        filter->has_condition = true;
    }
    if ((filter->protocol[0] != '\0' && !is_equal(filter->protocol, query->protocol)) ||
        (filter->ports[0] != '\0' && !has_ports(filter->ports, query)))
        return;
    if (!query->node && !concerns_clients(filter, query))
        return;
    if (query->node) {
        evaluate_for_node(filter, query->node, result);
    } else if (filter->ports[0] == '\0') {
        result->is_doubtful |= !is_node(filter->source, query->settings);
    } else if (filter->denies || filter->has_condition || filter->source[0] != '\0') {
        result->is_partly_open |= filter->allows;
        result->is_denied |= filter->denies;
        add_source(filter, query, result);
    } else {
        result->is_open |= filter->allows;
    }
}

struct setup_filter_result setup_filter_evaluate_ufw(const char *rules,
                                                     const struct setup_filter_query *query)
{
    struct setup_filter_result result = {.is_open = false};

    for (const char *line = rules; *line != '\0'; line = skip_line(line)) {
        struct filter filter = {.allows = false};

        if (string_has_prefix(line, "ufw ") && parse_ufw_rule(line + strlen("ufw "), &filter))
            evaluate(&filter, query, &result);
    }
    return result;
}

struct setup_filter_result setup_filter_evaluate_zone(const struct setup_zone *zone,
                                                      const struct setup_filter_query *query)
{
    const char *ports = setup_zone_get_values(zone, "ports");
    const char *services = setup_zone_get_values(zone, "services");
    const struct filter allowance = {.allows = true};
    struct setup_filter_result result = {.is_open = false};
    struct filter filter;

    for (filter = allowance; read_word(&ports, filter.ports); filter = allowance)
        evaluate(&filter, query, &result);
    for (filter = allowance; read_word(&services, filter.profile); filter = allowance)
        evaluate(&filter, query, &result);
    for (const char *line = zone->settings; *line == ' ' || *line == '\t'; line = skip_line(line)) {
        line += strspn(line, " \t");
        if (!string_has_prefix(line, "rule "))
            continue;
        filter = (struct filter){.allows = false};
        parse_rich_rule(line + strlen("rule"), &filter);
        evaluate(&filter, query, &result);
    }
    if (result.is_denied) /* Unlike ufw, firewalld applies a denial first wherever it is listed. */
        result.source_count = 0;
    return result;
}

bool setup_filter_has_rich_rule(const struct setup_zone *zone, const char *text)
{
    for (const char *line = zone->settings; *line == ' ' || *line == '\t'; line = skip_line(line)) {
        line += strspn(line, " \t");
        if (string_has_prefix(line, "rule ") &&
            memmem(line, strcspn(line, "\n"), text, strlen(text)))
            return true;
    }
    return false;
}
