/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/rights.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/users/htpasswd.h"

struct parser {
    struct strbuf items;
    size_t role_count;
    enum htpasswd_role first_role, role;
    bool has_pattern; /* The current role has one. */
    bool begins_with_pattern;
};

static int add_pattern(struct parser *parser, const char *pattern, struct err *err)
{
    if (admin_htpasswd_validate_pattern(pattern, err) < 0)
        return -EINVAL;
    if (parser->role == parser->first_role)
        strbuf_add_item(&parser->items, ",", "%s", pattern);
    else
        strbuf_add_item(&parser->items, ",", "%s=%s", htpasswd_get_role_name(parser->role),
                        pattern);
    parser->has_pattern = true;
    parser->begins_with_pattern |= parser->role_count == 0;
    return 0;
}

/* Otherwise a wrong order of the options could grant a role on all repositories. */
static int check_role_has_own_patterns(const struct parser *parser, struct err *err)
{
    if (parser->has_pattern && !parser->begins_with_pattern)
        return 0;
    return err_set(
        err, EINVAL,
        "with several roles, each --role must be followed by its --repository; '*' matches all");
}

static int add_role(struct parser *parser, const char *name, struct err *err)
{
    parser->role = htpasswd_parse_role(name, strlen(name));
    if (parser->role == HTPASSWD_ROLE_COUNT)
        return err_set(err, EINVAL, "the role \"%s\" is not pull, push or admin", name);
    if (++parser->role_count == 1) {
        parser->first_role = parser->role;
        return 0;
    }
    const int r = check_role_has_own_patterns(parser, err);
    parser->has_pattern = false;
    return r;
}

static int add_roles_and_patterns(struct parser *parser, const struct cli_line *line,
                                  struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < line->option_count; i++) {
        const struct cli_line_option *given = &line->options[i];

        if (strcmp(given->option->name, "--role") == 0)
            r = add_role(parser, given->value, err);
        else if (strcmp(given->option->name, "--repository") == 0)
            r = add_pattern(parser, given->value, err);
    }
    return r == 0 && parser->role_count > 1 ? check_role_has_own_patterns(parser, err) : r;
}

static void add_catalog(struct parser *parser)
{
    if (parser->has_pattern)
        strbuf_add(&parser->items, "," HTPASSWD_CATALOG_ITEM);
    else if (parser->role != HTPASSWD_ROLE_ADMIN) /* An admin without patterns already has it. */
        strbuf_add(&parser->items, "*," HTPASSWD_CATALOG_ITEM);
}

int admin_rights_read_options(const struct cli_line *line, struct admin_rights *ret_rights,
                              struct err *err)
{
    struct parser parser = {
        .items = strbuf_from_buffer(ret_rights->patterns, sizeof(ret_rights->patterns))};
    const int r = add_roles_and_patterns(&parser, line, err);

    if (r < 0)
        return r;
    if (cli_line_has(line, "--catalog"))
        add_catalog(&parser);
    if (parser.items.is_truncated)
        return err_set(err, E2BIG, "a user's patterns must be shorter than %zu bytes together",
                       parser.items.size);
    if (parser.role_count == 0 && parser.items.length > 0)
        return err_set(err, EINVAL, "%s needs --role",
                       parser.has_pattern ? "--repository" : "--catalog");
    ret_rights->is_given = parser.role_count > 0;
    ret_rights->value =
        (struct htpasswd_rights){parser.first_role, ret_rights->patterns, parser.items.length};
    return 0;
}

void admin_rights_warn_of_hosts(const struct htpasswd_rights *rights, FILE *out)
{
    struct htpasswd_grant grant;

    for (size_t offset = 0; htpasswd_next_grant(rights, &offset, &grant);) {
        const char *slash = memchr(grant.pattern, '/', grant.pattern_length);
        const size_t length = slash ? (size_t)(slash - grant.pattern) : 0;

        if (memchr(grant.pattern, '.', length))
            fprintf(out, "Warning: if %.*s is this registry's host, omit it from --repository.\n",
                    (int)length, grant.pattern);
    }
}

void admin_rights_print(const struct htpasswd_rights *rights, FILE *out)
{
    enum htpasswd_role printed_role = HTPASSWD_ROLE_COUNT;
    const char *separator = "";
    struct htpasswd_grant grant;

    if (rights->patterns_length == 0) {
        fputs(htpasswd_get_role_name(rights->role), out);
        return;
    }
    for (size_t offset = 0; htpasswd_next_grant(rights, &offset, &grant);) {
        if (grant.role == printed_role)
            fputc(',', out);
        else
            fprintf(out, "%s%s on ", separator, htpasswd_get_role_name(grant.role));
        fprintf(out, "%.*s", (int)grant.pattern_length, grant.pattern);
        printed_role = grant.role;
        separator = "; ";
    }
    if (htpasswd_may_list_catalog(rights))
        fprintf(out, "%scatalog", separator);
}

static void add_role_to_json(enum htpasswd_role role, struct json_object *object)
{
    json_object_object_add(object, "role", json_object_new_string(htpasswd_get_role_name(role)));
}

/* "role" and "repositories" describe only the first role. */
void admin_rights_add_to_json(const struct htpasswd_rights *rights, struct json_object *user)
{
    struct json_object *repositories = json_object_new_array(), *grants = json_object_new_array();
    struct htpasswd_grant grant;

    for (size_t offset = 0; htpasswd_next_grant(rights, &offset, &grant);) {
        struct json_object *item = json_object_new_object();
        struct json_object *pattern =
            json_object_new_string_len(grant.pattern, (int)grant.pattern_length);

        add_role_to_json(grant.role, item);
        json_object_object_add(item, "repository", pattern);
        json_object_array_add(grants, item);
        if (grant.role == rights->role && rights->patterns_length > 0)
            json_object_array_add(repositories, json_object_get(pattern));
    }
    add_role_to_json(rights->role, user);
    json_object_object_add(user, "repositories", repositories);
    json_object_object_add(user, "grants", grants);
    json_object_object_add(user, "catalog",
                           json_object_new_boolean(htpasswd_may_list_catalog(rights)));
}
