/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_cors.h"

#include <string.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"

#define NAME_PREFIX "Access-Control-"

struct collector {
    const struct yaml_tree_node *headers;
    struct strbuf lines;
    bool has_control_character;
};

static void add_text(struct collector *collector, const char *text, const char *separator)
{
    for (const char *p = text; *p != '\0'; p++)
        collector->has_control_character |= ascii_is_control(*p);
    strbuf_format(&collector->lines, "%s%s", text, separator);
}

static void add_header(void *owner, const struct yaml_tree_item *header)
{
    struct collector *collector = owner;
    const char *name = header->key->text;

    if (collector->lines.is_truncated || strncasecmp(name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0 ||
        !header->value->first_item)
        return;
    const bool is_overridden = yaml_tree_find(collector->headers, name) != header->value;
    if (is_overridden)
        return;
    add_text(collector, name, ":");
    for (const struct yaml_tree_item *item = header->value->first_item; item; item = item->next)
        add_text(collector, item->value->text, item->next ? "," : "\n");
}

/* Any page can get the origin "null" from a sandboxed frame. Browsers themselves refuse "*". */
static bool allows_credentials_for_any_origin(const char *lines)
{
    return strcasestr(lines, NAME_PREFIX "Allow-Credentials:true\n") &&
           strcasestr(lines, NAME_PREFIX "Allow-Origin:null\n");
}

void registry_cors_extract(struct registry_validator *validator, char *ret_lines, size_t size_bytes)
{
    struct collector collector = {
        .headers = registry_validator_next_value(validator, REGISTRY_SETTING_HTTP_HEADERS, NULL),
        .lines = strbuf_from_buffer(ret_lines, size_bytes)};

    if (!collector.headers || collector.headers->kind != YAML_TREE_MAP)
        return;
    yaml_tree_for_each(collector.headers, add_header, &collector);
    if (allows_credentials_for_any_origin(ret_lines)) {
        ret_lines[0] = '\0';
        registry_validator_warn(
            validator, collector.headers,
            "http.headers: browsers cannot log in, because the origin \"null\" would let any page use their credentials: name the origin");
        return;
    }
    if (!collector.lines.is_truncated && !collector.has_control_character)
        return;
    ret_lines[0] = '\0';
    registry_validator_warn(validator, collector.headers,
                            "http.headers: browsers cannot log in, because the " NAME_PREFIX
                            "* headers have a control character or more than %zu bytes",
                            size_bytes - 1);
}
